/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_FAULT_FAIL_ALLOCATION_H
#define TESTS_FAULT_FAIL_ALLOCATION_H

/*
 * Makes this thread's nth malloc, calloc or realloc fail, also in libraries. With a sanitizer,
 * which has an allocator of its own, only those of base/mem.h and of SQLite.
 *
 * Memory that cannot be had ends the process by abort(). The linker's --wrap=abort brings it here
 * instead, and it goes on where fail_allocation_try was called, as the process that comes next;
 * what was on the heap stays there.
 */

#include <stdbool.h>
#include <stddef.h>

/* Not 0: what this thread takes is the test's own. */
extern _Thread_local unsigned fail_allocation_paused;

enum fail_allocation_end {
	FAIL_ALLOCATION_THROUGH, /* run ended, and n allocations were not made */
	FAIL_ALLOCATION_DIED,    /* the nth failed and ended the process */
	FAIL_ALLOCATION_BORNE,   /* the nth failed, and run ended all the same */
};

/* n from 1; 0: none fails. ret_count: how many there were. */
enum fail_allocation_end fail_allocation_try(unsigned n, void (*run)(void *context), void *context,
					     unsigned *ret_count);

/* Before SQLite is used for the first time. */
void fail_allocation_watch_sqlite(void);
/* Whether there is memory that nothing points at; only a sanitizer knows. */
bool fail_allocation_leaks(void);

#endif

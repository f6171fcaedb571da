/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Clock: the time of this machine.
 *
 * A test that makes its own time defines the functions that it replaces; these here then give way.
 */
#ifndef PROCESS_CLOCK_H
#define PROCESS_CLOCK_H

#include <stdint.h>
#include <time.h>

/*
 * Since the machine booted, for all that is measured or waited for. This clock cannot be set, and
 * it goes on while the machine sleeps.
 */
uint64_t clock_ms(void);
uint64_t clock_us(void);

/* The CPU time that the calling thread has used. */
uint64_t clock_thread_ns(void);

/* The date, since 1970. It can be changed at any time, back as well. */
uint64_t clock_wall_ms(void);

/* The time left until a moment of clock_ms(), as poll() wants it; 0 when it has passed. */
int clock_until(uint64_t moment_ms);

/* The end of a wait that begins here, as pthread_cond_clockwait() takes it with CLOCK_MONOTONIC. */
struct timespec clock_deadline(uint64_t wait_ms);

/* Sleeps; a signal that is handled ends it early. */
void clock_sleep(uint64_t ms);
void clock_sleep_us(uint64_t us);

#endif

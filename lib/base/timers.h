/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A time for each of some ids, and the next one.
 *
 * It is a heap that knows the place of each id, so setting and removing need no search. Equal times
 * come in order of their ids, the same on every node. A value type: { 0 } is empty and owns
 * nothing; timers_clear() makes it so again. The caller chooses the unit of the times; all callers
 * use ms.
 */
#ifndef BASE_TIMERS_H
#define BASE_TIMERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/idmap.h"

struct timer;

struct timers {
	struct timer **heap;		/* none is before the one at (i - 1) / 2 */
	size_t count, cap;
	struct idmap ids;		/* to struct timer, which this map owns */
};

/* From now on that is the time of id; 0: it has none. */
void timers_set(struct timers *timers, uint64_t id, uint64_t at_ms);

/* The earliest time, 0 if there is none. */
uint64_t timers_next_ms(const struct timers *timers);

/* Takes out the first of those whose time is now_ms or earlier; false if there is none. */
bool timers_take(struct timers *timers, uint64_t now_ms, uint64_t *ret_id);

void timers_clear(struct timers *timers);

#endif

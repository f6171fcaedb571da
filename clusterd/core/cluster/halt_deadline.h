/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_CLUSTER_HALT_DEADLINE_H
#define CLUSTERD_CORE_CLUSTER_HALT_DEADLINE_H

/*
 * A cluster stop with a deadline, as on a battery. Less important VMs stop first, but a slow one
 * must not use up the time of the others.
 */

#include "clusterd/core/state/state.h"

enum halt_stage {
	HALT_IN_ORDER,		/* low, medium, high: each waits for those before; or no deadline */
	HALT_MEDIUM,		/* after a sixth of the time, medium waits for low no more */
	HALT_ALL,		/* after a third, no VM waits for another */
	HALT_SAVE_WINDOWS,	/* after two thirds, a Windows that is still not off is saved */
	HALT_FORCE,		/* at the deadline, the rest is powered off */
};

/* halt may be NULL. ret_next_ms: the wall clock of the next stage, or 0. */
static inline enum halt_stage halt_stage(const Wire__Halt *halt, uint64_t wall_ms,
					 uint64_t *ret_next_ms)
{
	static const uint64_t ends_sixths[] = { 1, 2, 4, 6 };

	*ret_next_ms = 0;
	if (!halt || !halt->for_s)
		return HALT_IN_ORDER;
	for (enum halt_stage stage = HALT_IN_ORDER; stage < HALT_FORCE; stage++) {
		uint64_t end_ms = halt->since_ms + ends_sixths[stage] * halt->for_s * 1000 / 6;

		if (wall_ms < end_ms) {
			*ret_next_ms = end_ms;
			return stage;
		}
	}
	return HALT_FORCE;
}

#endif

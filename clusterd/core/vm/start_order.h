/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_START_ORDER_H
#define CLUSTERD_CORE_VM_START_ORDER_H

/*
 * Start order: a VM names others after which it starts (Vm.after). It waits until each of them that
 * is wanted to run does so and is ready (readiness.h). This only orders, and starts no VM: one that
 * is wanted stopped, or is not the cluster's, is not waited for.
 *
 * No VM keeps others from starting for ever. One that is not ready restart.ready_timeout_s after it
 * began to run (and after the delay that it is given for that), or after its own turn to start had
 * come and it could not, is late; the start of one that was given up has failed for good. Both are
 * waited for no more, and a VM that starts without them says so.
 *
 * All of that is in the records and in the cluster's clock (clusterd/core/state/cluster_clock.h):
 * apply holds it, so that no start that was proposed a moment too early gets through, and a new
 * leader has nothing to learn. How many start at a time, and which of several first, is for
 * start_queue.h.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

enum { ORDER_AFTER_MAX = 16 };		/* VMs that one can name */

/* Knowledge beyond the records. */
struct start_order_view {
	uint64_t clock_ms;		/* the cluster's clock now */
	uint64_t heard;			/* bit n-1: what is on record as running on node n runs */
};

enum order_standing {
	ORDER_READY,			/* or no VM has to wait for it */
	ORDER_AWAITED,
	ORDER_LATE,
	ORDER_GIVEN_UP,
};
/* For a VM that others name. ret_late_ms: on the clock, when it will be late; 0: unknown. */
enum order_standing order_standing(const struct state *state, const Wire__Vm *vm,
				   struct start_order_view view, uint64_t *ret_late_ms);

/*
 * A VM for which this one still has to wait; NULL: none. until_ms may be NULL; it becomes the time
 * on the clock when the next of them will be late, if that is sooner or it was 0.
 */
const Wire__Vm *order_awaited(const struct state *state, const Wire__Vm *vm,
			      struct start_order_view view, uint64_t *until_ms);
/* A clause that says what the awaited VM still lacks. */
void order_say(const struct state *state, const Wire__Vm *awaited, struct start_order_view view,
	       char *ret_text, size_t size);

/* Would it wait for itself, with the VMs that vm names now? Then why names the circle. */
bool order_has_cycle(const struct state *state, const Wire__Vm *vm, char *ret_why, size_t size);

/*
 * All VMs of the cluster that run or are about to, in the order in which they can be stopped: none
 * before those that start after it. Those of one level can go together; level 0 is the first.
 * Sorted by level and id. Returns how many; the caller frees them.
 */
struct order_stop {
	uint64_t vm;
	uint32_t level;
};
size_t order_to_stop(const struct state *state, struct order_stop **ret_stops);

#endif

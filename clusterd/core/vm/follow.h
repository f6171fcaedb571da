/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_FOLLOW_H
#define CLUSTERD_CORE_VM_FOLLOW_H

/*
 * A VM follows a partner (together=) that has just been moved away from their node. That is read
 * from the operations on record, so it outlasts the death of any daemon, and nothing follows a move
 * that failed. A follower is tried once; after that the broken rule is a problem in the status.
 *
 * In the same way a VM stays with a partner whose move has failed or was cancelled, as long as no
 * other partner has arrived: the group is then still whole, and can try another node.
 */

#include "clusterd/core/state/state.h"

/* The VM has been moved that recently, and is still there; NULL: the operation is no such move. */
const Wire__Vm *follow_leader(const struct state *state, const Wire__Operation *op,
			      uint64_t wall_ms, uint64_t within_ms);
/* The VM was left behind by that move, and has not been sent anywhere since. */
bool follow_is_due(const struct state *state, const Wire__Operation *op, const Wire__Vm *vm);

/* The VM that remains on its node although that move was to take it away; else NULL. */
const Wire__Vm *follow_stayer(const struct state *state, const Wire__Operation *op);
/* Whether the running operation `own` is to be called off, for `failed` has a stayer. */
bool follow_stays_too(const struct state *state, const Wire__Operation *failed,
		      const Wire__Operation *own, char *ret_why, size_t size);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_UPLINK_H
#define CLUSTERD_CORE_VM_UPLINK_H

/*
 * The uplinks of a VM's bridges, as nodes report them. A VM avoids a node whose bridge has none.
 * That is never a reason to stop it, or not to start it: the switch may be off for all nodes.
 */

#include "clusterd/core/state/state.h"

/* A bridge of the VM that has no uplink on the node, or NULL; NULL with protect_network=no. */
const char *uplink_lost(const Wire__Vm *vm, const Wire__Node *node);
/* The nodes of which that is true: bit n-1 = node n. */
uint64_t uplink_lost_nodes(const struct state *state, const Wire__Vm *vm);
/* A bridge whose uplink the running VM would lose on that node, or NULL. */
const char *uplink_lost_by_move(const struct state *state, const Wire__Vm *vm,
				const Wire__Node *to);
/* And one whose uplink it would get back there. */
const char *uplink_gained_by_move(const struct state *state, const Wire__Vm *vm,
				  const Wire__Node *to);

#endif

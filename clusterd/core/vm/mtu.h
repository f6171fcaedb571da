/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_MTU_H
#define CLUSTERD_CORE_VM_MTU_H

/*
 * The MTUs of a VM's cards against those of the nodes' bridges. libvirt and the kernel accept a tap
 * with any MTU, and the bridge then drops large frames silently. So a running VM does not move to
 * such a node. A start only avoids it, because a VM without large frames is better than none.
 */

#include "clusterd/core/state/state.h"

/* The MTU of the card's bridge on the node; 0: unknown, or the card is not on a bridge. */
uint32_t mtu_of_bridge(const Wire__Nic *nic, const Wire__Node *node);
/* A card whose MTU is too large for its bridge on the node, or NULL. */
const Wire__Nic *mtu_too_large(const Wire__Essence *essence, const Wire__Node *node);
/* The same among the cards that had another MTU or bridge before. */
const Wire__Nic *mtu_newly_too_large(const Wire__Essence *before, const Wire__Essence *after,
				     const Wire__Node *node);
/* The nodes on which the VM has such a card: bit n-1 is node n. */
uint64_t mtu_small_nodes(const struct state *state, const Wire__Vm *vm);
/* A card of the running VM that would lose frames on that node which pass on its own, or NULL. */
const Wire__Nic *mtu_lost_by_move(const struct state *state, const Wire__Vm *vm,
				  const Wire__Node *to);
/* Whether the card has an MTU that it did not have on this bridge before; before may be NULL. */
bool mtu_is_new(const Wire__Essence *before, const Wire__Nic *nic);

#endif

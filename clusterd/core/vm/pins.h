/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_PINS_H
#define CLUSTERD_CORE_VM_PINS_H

/*
 * Pins collide if two VMs on one node are pinned to the same host CPU (domain/pinned_cpus.h). That
 * costs speed and stops no VM, so it is only a reason to warn. For a VM without pins these
 * functions return at once; for any other they make one pass over the VMs.
 */

#include "clusterd/core/state/state.h"

/* A VM on the node, or on its way there, whose pins collide with this VM's; or NULL. */
const Wire__Vm *pins_rival(const struct state *state, const Wire__Vm *vm, uint32_t node);
/* All nodes that have such a VM: bit n-1 is node n. */
uint64_t pins_rival_nodes(const struct state *state, const Wire__Vm *vm);

#endif

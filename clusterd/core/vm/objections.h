/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_OBJECTIONS_H
#define CLUSTERD_CORE_VM_OBJECTIONS_H

/*
 * A node objects to a VM's definition if its trial has failed (clusterd/control/trial/round.h).
 * Such a node protects the VM no longer, and other nodes are chosen before it. But a trial is not a
 * start, and may be wrong: a start that no other node can make is still tried there.
 */

#include <stdbool.h>
#include <stddef.h>

#include "clusterd/core/state/state.h"

/* A node with more objects to all later VMs, because nothing is known of those. */
enum { OBJECTIONS_MAX = 24 };

/* NULL: the node's record does not list the VM. */
const Wire__Objection *objection_listed(const Wire__Node *node, uint64_t vm);
/* The first node whose record does; NULL: there is none. */
const Wire__Node *objection_first_node(const struct state *state, uint64_t vm);
/* NULL, or the node's objection to a start, in words after its name. */
const char *objection_to_start(const Wire__Vm *vm, const Wire__Node *node, char *room, size_t size);
/* The same for the arrival of a guest. That has started, so only what the host lacks counts. */
const char *objection_to_arrival(const struct state *state, const Wire__Vm *vm,
				 const Wire__Node *node, char *room, size_t size);
/* The nodes that object to a start of the VM. */
uint64_t objections_nodes(const struct state *state, const Wire__Vm *vm);
bool objections_exist(const struct state *state);

#endif

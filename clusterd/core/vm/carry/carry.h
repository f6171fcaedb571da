/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_CARRY_CARRY_H
#define CLUSTERD_CORE_VM_CARRY_CARRY_H

/*
 * A carry is the part of a live migration that copies the VM's local disks, and afterwards deletes
 * the copy that is not the good one.
 *
 *   MEASURE --> MAKE --> COPY --> MOVED
 *                 |        |
 *                 +--------+----> STAYED
 *
 * MEASURE  the source lists its local disks; no file has changed
 * MAKE     the destination makes an empty file for each, under the same path
 * COPY     libvirt copies disks and memory, and the VM is handed over (migrate/phase.h)
 * MOVED    the destination has had the right to run the guest: its copy is the good one
 * STAYED   the migration has ended without that right: the source's copy is the good one
 *
 * Invariant: a carry is under way only while its VM is in COPYING, GO or ABORTING, where nothing
 * starts. The commit that ends these phases ends the carry, and sets Vm.ran_on to the good node.
 * The VM starts only there while the carry is on record. The other node deletes its copy only
 * after the good one has confirmed its own, and then the carry leaves the record.
 *
 * The carry of a plan changes no file, and is forgotten with its operation.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "clusterd/core/state/state.h"

enum { CARRIES_MAX = 4 };

bool carry_is_over(const Wire__Carry *carry);
/* NULL: there is none. */
Wire__Carry *carry_under_way(const Wire__Vm *vm);
/* Both are about a carry that is over; 0: the node was removed. */
uint32_t carry_good_node(const Wire__Carry *carry);
uint32_t carry_stale_node(const Wire__Carry *carry);
/* The node that has to act next, and its work; 0: none has. */
uint32_t carry_next(const Wire__Carry *carry, Wire__DomCarry__Work *ret_work);
/* The carry that waits for this node, the oldest first; NULL: none does. */
const Wire__Carry *carry_waiting_for(const Wire__Vm *vm, uint32_t node);
/* The oldest carry whose stale copy is on this node; NULL: there is none. */
Wire__Carry *carry_left_on(const Wire__Vm *vm, uint32_t node);

/*
 * The nodes that may see a stale copy of a disk that this hardware writes, bit n-1. These are all
 * but the good one, for a third node may have mounted the directory in which that copy lies.
 */
uint64_t carry_stale_nodes(const Wire__Vm *vm, const Wire__Essence *essence);

/* Does a node lack a disk of the running VM that a carry might bring? */
bool carry_would_help(const struct state *state, const Wire__Vm *vm, const Wire__Node *node);
/*
 * True, with an appended sentence, if that node (0: any) lacks a disk that no carry can bring,
 * because it has a backing file.
 */
bool carry_say_built_on(const struct state *state, const Wire__Vm *vm, uint32_t node,
			struct buf *out);

/* A VM as placement is to see it if its disks come along: without those that may be local. */
struct carry_view {
	Wire__Vm vm;
	Wire__Essence essence;
};
/* Gives the VM in ret, which refers to the record. */
const Wire__Vm *carry_view_make(const struct state *state, const Wire__Vm *vm,
				struct carry_view *ret);
void carry_view_free(struct carry_view *view);

#endif

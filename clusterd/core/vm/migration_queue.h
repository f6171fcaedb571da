/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_MIGRATION_QUEUE_H
#define CLUSTERD_CORE_VM_MIGRATION_QUEUE_H

/*
 * Migrations take turns. Two that share a link each take as long as both, and a guest's memory has
 * to go faster than the guest changes it. So one at a time goes out of a node and one comes in
 * (migration.parallel; two where both ends have 25 Gbit/s), and those that have no node in common
 * go side by side.
 *
 * One that is asked for while its links are taken waits in the VM's record (Vm.queued), and so does
 * one that turned out to be hopeless live and is to go by way of a file (Vm.quick_if_needed). The
 * guest runs on, and whatever is asked of it meanwhile takes the place of the move. The leader
 * begins it when its turn comes: the one with the least memory first, so that as many as possible
 * are soon over; but one that has waited for ten minutes goes before those that were asked for
 * later, and the VMs of a together= group go right after each other. None goes to a node while VMs
 * are restarted there after a failure, unless those wait for the locks of a stranded node.
 *
 * A migration begins with seconds in which nothing is copied: the destination's QEMU is started and
 * asked what it can do. So the next one from a node begins when the last one's copy is about to
 * end, and follows it: its source lets it copy when that is over.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

/* The load on the links. */
struct queue_load {
	uint16_t out[65], in[65];	/* moves under way, by node */
	uint64_t restarting;		/* bit n-1: VMs are restarted on node n */
	uint64_t to_leave, to_come;	/* bit n-1: some wait to leave node n, or to go there */
};
void queue_load(const struct state *state, struct queue_load *ret);
/* May one more go from here to there? */
bool queue_is_free(const struct state *state, const struct queue_load *load, uint32_t from,
		   uint32_t to);

/* The same for one that is to follow a VM, which is copied from there to any node. */
bool queue_may_follow(const struct state *state, const struct queue_load *load, uint32_t from,
		      uint32_t to, const Wire__Vm *last);
/* How many copies may leave a node together. */
uint32_t queue_at_once(const struct state *state, uint32_t from, uint32_t to);

struct queue_turn {
	const Wire__Vm *vm;
	uint64_t follows;	/* the VM whose copy is about to end; 0: none is in its way */
};
/*
 * The waiting VMs whose turn it is at that time (wall clock), in order; returns how many. All of
 * vms have queued. The copies of ending are about to end.
 */
size_t queue_turns(const struct state *state, const Wire__Vm *const *vms, size_t n,
		   const Wire__Vm *const *ending, size_t ending_n, uint64_t wall_ms,
		   struct queue_turn *ret);

/* A clause that says what a queued VM waits for. */
void queue_say(const struct state *state, const Wire__Vm *vm, char *ret_text, size_t size);

#endif

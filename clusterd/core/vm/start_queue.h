/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_START_QUEUE_H
#define CLUSTERD_CORE_VM_START_QUEUE_H

/*
 * Starts take turns, so that none takes too long when there are many: after the loss of a node, or
 * when power is back everywhere. Which VM needs which is for start_order.h; among those that need
 * not wait for others
 *
 *	more important ones go first: lower priorities begin when higher ones run. A VM is as
 *	important as those that wait for it. Only its first try holds others up, and only if
 *	nothing but its turn is missing: a VM that has no room, or does not start, waits alone.
 *
 *	a node starts vm.starts_per_node at a time,
 *
 *	and all nodes together volume.starts of those with disks on one volume.
 *
 * A place is free again when the start has ended, well or not, or has taken longer than
 * vm.start_timeout_s. A VM that arrives by migration needs none.
 *
 * A node has at most two new starts for each processor: more would only slow each other. Its free
 * places are filled when one for each processor is left, and together, which takes one placement
 * and one write to each node's log. Starts of a lower priority do not count for that, and a VM that
 * is hurried does not wait. While few VMs wait, a node without new starts fills all its places.
 *
 * The turns are made from the records, so any node can say what a VM waits for.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/vm/start_order.h"

enum { START_PRIORITIES = 3 };

struct start_queue {
	const struct state *state;
	struct start_order_view view;
	uint64_t until_ms;		/* on the cluster's clock: when a start that is under way
					 * loses its place or is new no more; 0 = never */
	uint32_t on_node[65];		/* starts, by node */
	uint32_t *on_volume;		/* and by position in the table of volumes */
	uint32_t computing[65][START_PRIORITIES]; /* by node: new starts that are on record
					 * already, and have at least that priority */
	uint32_t placed[65];		/* and those that start_queue_take() has added */
	size_t waiting;			/* VMs that are to start */
	uint8_t *ranks;			/* by position in the table of VMs */
	const Wire__Vm *first;		/* of the most important that are starting, or about to */
	unsigned wave;			/* its rank */
};

/* To be given back with start_queue_forget(). Good until the state changes. */
void start_queue_learn(const struct state *state, struct start_order_view view,
		       struct start_queue *ret);
void start_queue_forget(struct start_queue *turns);

/* Of VMs that are to start: do more important ones go first? */
bool start_queue_later(const struct start_queue *turns, const Wire__Vm *vm);
/* Do others wait for it, so that it had better go first among its equals? */
bool start_queue_named(const struct start_queue *turns, const Wire__Vm *vm);
/* Does its start take a place on that volume? */
bool start_queue_counts_on(const Wire__Vm *vm, const Wire__Volume *volume);
/* Is there no place for one more on its volumes, or on that node? */
bool start_queue_full(const struct start_queue *turns, const Wire__Vm *vm, uint32_t node);
/* The VM starts on that node: its places are taken. */
void start_queue_take(struct start_queue *turns, const Wire__Vm *vm, uint32_t node);

/* A clause that says what a VM waits for before its start; "" if it is none of these. */
void start_queue_say(const struct start_queue *turns, const Wire__Vm *vm, char *ret_text,
		     size_t size);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_OFFLOAD_H
#define PLACEMENT_OFFLOAD_H

/*
 * Moves VMs off nodes that have been too busy for a while, or on which they have to wait for
 * processors. A move must bring twice what it costs. It leads to a node that stays below `low` even
 * if the VM does the most that it has done lately.
 *
 * In the assignment, takes[PLAN_CPU] of a VM is its recent average load, and has[PLAN_CPU] of a
 * node all of its processors. A VM that is being moved counts on both nodes. One that must be
 * together with others stays with them.
 */

#include "placement/assignment.h"
#include "placement/load.h"
#include "placement/plan.h"

/* Thousandths of a node's processors that are busy; thousandths of the time that is waited. */
enum { OFFLOAD_HIGH = 800, OFFLOAD_LOW = 700, OFFLOAD_WAIT = 100 };

/* The facts about a VM that the board does not have. */
struct offload_vm {
	int64_t peak;			/* thousandths of a processor: the most it did lately */
	uint32_t wait;			/* thousandths of the time that it waits for processors … */
	bool waits;			/* … and that has been too much for a while */
	bool may;			/* it may be moved now: is permitted to, not busy, rested */
	uint32_t leaves;		/* the node from which it is being moved; 0: it is not */
	uint32_t move_ms, pause_ms;	/* what a move takes; for how long the guest stands still */
	uint64_t left;			/* nodes that it does not go back to: offload_left() */
};

struct offload {
	const struct offload_vm *vms;	/* by position, as in the cluster */
	uint64_t hot;			/* nodes that have been above `high` for a while */
	uint64_t pressed;		/* nodes on which VMs wait now: they take none */
	unsigned high, low;		/* thousandths; 0: the usual */
	unsigned moves;			/* no more than so many; 0: none */
};

/*
 * Adds moves to the plan, the best one first; the board has what comes of them. Only nodes in
 * board->nodes take VMs: leave out those whose load is not known. Reasons are PLAN_RELIEVES and
 * PLAN_WAITS.
 */
void offload_plan(struct assignment *assignment, const struct offload *offload, struct plan *plan);

/* Has a node with so many thousandths of processors been above `high` for a while? */
bool offload_is_hot(const struct load *load, int64_t has, unsigned high);
/* Has a VM waited for too long, for a while? wait: thousandths; 0: the usual. */
bool offload_waits(const struct load *load, unsigned wait);

/*
 * The earlier moves, as the VM's record keeps them. A VM that was moved stays for an hour, and does
 * not return to its old node for two. If it has to leave again within four, all times double: up to
 * a day, two and four.
 */
struct offload_past {
	uint64_t moved_ms;		/* by the cluster's clock; 0: never */
	uint32_t times;			/* in a row */
	uint64_t left;			/* nodes that it has left */
};

/* It has left the node. */
void offload_note(struct offload_past *past, uint32_t from, uint64_t now_ms);
/* For how long it is not to be moved again; 0: it may be. */
uint64_t offload_rests_ms(const struct offload_past *past, uint64_t now_ms);
/* The nodes that it does not go back to now. */
uint64_t offload_left(const struct offload_past *past, uint64_t now_ms);

#endif

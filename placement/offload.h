/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_OFFLOAD_H
#define PLACEMENT_OFFLOAD_H

/*
 * Offload finds the move that best meets a need: of a node that is overloaded or likely to be, or
 * of a node or a VM that waits for CPU or memory. The move leads to a node whose expected load
 * stays below `low`, and which really has the memory. A VM that must be together with others stays.
 *
 * The assignment answers for reserved capacity and for rules. CPU loads are thousandths of a
 * processor; waits, `high` and `low` are thousandths of the time.
 */

#include "placement/assignment.h"
#include "placement/forecast.h"
#include "placement/movable.h"
#include "placement/node_vms.h"

/* A need is assumed to last for another hour. */
enum { OFFLOAD_LASTS_MS = 3600 * 1000 };

enum { OFFLOAD_HIGH = 800, OFFLOAD_LOW = 700 };

/* The CPU load of a VM, or the sum on a node. */
struct offload_load {
	struct forecast forecast;
	int64_t now;			/* by the last report */
	int64_t booting;		/* the part of that which will soon pass */
	int64_t wanted;			/* by the last report, if nobody had to wait */
};

struct offload_vm {
	uint32_t node;			/* on which its load counts; 0: on none */
	bool stays;			/* it is unmeasured, boots, or is on its way already */
	struct offload_load load;
	int64_t resident_mib;
	uint32_t move_ms, pause_ms;	/* what a move takes; for how long the guest stands still */
};

struct offload_node {
	int64_t cpu;			/* all of its processors; 0: its load is not known */
	struct offload_load load;	/* its own; offload_begin() adds that of its VMs */
	uint32_t windows;		/* for which it has been measured */
	int64_t free_mib;		/* as measured */
	int64_t reserve_mib;		/* with less free memory than this, it is short */
};

struct offload {
	struct assignment *assignment;
	struct offload_vm *vms;		/* by position, as in the cluster */
	struct offload_node nodes[PLAN_NODES];	/* n-1 is node n */
	uint64_t pressed;		/* nodes on which VMs wait now: they take none */
	unsigned high, low;
	struct node_vms node_vms;	/* set by offload_begin() */
};

/* The most urgent kind comes first. */
enum offload_kind {
	OFFLOAD_MEMORY,			/* a node or a VM waits for memory */
	OFFLOAD_WAIT,			/* a VM waits for a CPU */
	OFFLOAD_SEVERE,			/* a node is saturated now */
	OFFLOAD_HOT,			/* a node has been above `high` for a while */
	OFFLOAD_RISK,			/* a node may exceed `high` */
};

#define OFFLOAD_NO_VM UINT32_MAX

struct offload_need {
	enum offload_kind kind;
	uint32_t node;
	uint32_t vm;			/* the one that waits, or OFFLOAD_NO_VM */
	uint32_t wait, limit;		/* of OFFLOAD_MEMORY and OFFLOAD_WAIT */
};

struct offload_move {
	uint32_t vm, to;
	uint32_t wait;			/* what is expected to remain of the need's */
};

enum offload_outcome {
	OFFLOAD_FOUND,
	OFFLOAD_NO_USE,			/* no VM's departure would be worth its cost */
	OFFLOAD_NO_ROOM,		/* no node could take a VM whose departure would be */
	OFFLOAD_NOT_MOVABLE,		/* some could, but a rule or `movable` forbids it */
};

void offload_begin(struct offload *offload);
void offload_done(struct offload *offload);

/* Moves nothing: offload_moved() does. */
enum offload_outcome offload_find(struct offload *offload, const struct offload_need *need,
				  const struct movable *movable, struct offload_move *ret);
void offload_moved(struct offload *offload, uint32_t vm, uint32_t to);

/* Returns those of the nodes that could run the VM without pressure, by measurements alone. */
uint64_t offload_calm(const struct offload *offload, uint32_t vm, uint64_t among);
/* Is there enough other load on the VM's node to explain why it waits for a CPU? */
bool offload_is_crowded(const struct offload *offload, uint32_t vm);
/* The chance that the node exceeds `high` in a window, without that VM (or OFFLOAD_NO_VM). */
int64_t offload_chance(const struct offload *offload, uint32_t node, uint32_t without);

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

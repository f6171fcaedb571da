/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_PLACE_H
#define CLUSTERD_CORE_PLACEMENT_PLACE_H

/*
 * From records to the planner and back: which nodes a VM may run on, with the reason for each that
 * it may not, and where the planner puts it. Memory decides which nodes have room, and CPU load
 * which of these is chosen (usage.h has what becomes of loads).
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/idmap.h"
#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"
#include "clusterd/core/vm/affinity.h"

/* NULL, or the first bridge or network of that hardware which the node lacks, in words. */
const char *place_missing_net(const Wire__Essence *essence, const Wire__NodeFacts *facts,
			      char *room, size_t size);
/* NULL, or why the node takes no VM at all, in words. */
const char *place_unfit(uint64_t ready, const Wire__Node *node, char *room, size_t size);
/*
 * NULL, or why the VM cannot run on the node, in words: every hard filter but capacity. For one
 * that runs or is saved, whether it can go on there; place_start_blocked() asks of each as if it
 * were off.
 */
const char *place_start_blocked(const struct state *state, uint64_t ready, const Wire__Vm *vm,
				const Wire__Node *node, char *room, size_t size);
const char *place_blocked(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			  const Wire__Node *node, char *room, size_t size);
/*
 * NULL, or why no node starts or restores it: the guest runs at both sites, and this one gives it
 * up as soon as it stands still. Its room for a failover is kept, for the site may take it back.
 */
const char *place_taken_over(const struct state *state, const Wire__Vm *vm, char *room,
			     size_t size);
/* The part of place_start_blocked() that is the same for all VMs with the same needs. */
const char *place_node_lacks(const struct state *state, uint64_t ready, const Wire__Vm *vm,
			     const Wire__Node *node, char *room, size_t size);
/* NULL, or the VM there from which it must be apart, for a rule, port or device, in words. */
const char *place_rival(const struct state *state, const Wire__Vm *vm, uint32_t node, char *room,
			size_t size);
/* Appends to a refusal that the VM can take its local disks along. */
void place_add_carry_hint(const struct state *state, const Wire__Vm *vm, char *why, size_t size);
/* Says that the rule at that position keeps a VM from a node, because of the other VM. */
void place_say_rule(const struct affinity_rules *rules, uint32_t at, const char *other, char *room,
		    size_t size);

/*
 * Is there a node, but those of `asked`, that can take it, or that may when it is back or takes VMs
 * again?
 */
bool place_may_come(const struct state *state, uint64_t ready, const Wire__Vm *vm, uint64_t asked);

/* Is there memory for the VM on the node? If not, room says how much, as after its name. */
bool place_has_room(const struct state *state, const struct loads *loads, const Wire__Vm *vm,
		    const Wire__Node *node, char *room, size_t size);
/* The same if so much of the node is promised to other VMs, which the records do not say yet. */
bool place_has_room_beside(const struct state *state, const struct loads *loads,
			   const Wire__Vm *vm, const Wire__Node *node,
			   const int64_t promised[PLAN_RESOURCES]);

/* Nodes to which the VM could go on live now, if they have room: bit n-1 is node n. */
uint64_t place_movable(const struct state *state, uint64_t ready, const Wire__Vm *vm);

struct placement_request {
	uint64_t vm;
	uint32_t node;			/* 0: nowhere, and why says so */
	bool waits;			/* until VMs that give way have left */
	char why[900];
};

/* The VMs that are to give way for a plan (clusterd/core/vm/yield.h). */
struct place_yielding {
	const struct idmap *tries;	/* by VM id: struct place_yield_tries; or NULL */
	struct place_yield {
		uint64_t vm, for_vm;	/* the same if the VM itself has no place */
		uint32_t to;		/* the node to which it migrates instead; else 0 */
	} *vms;				/* the caller frees them */
	size_t n;
};
/*
 * How often drains have asked a VM to give way. The first try is a migration if there is room for
 * that, and the others are saves. After the last one, other VMs are asked.
 */
struct place_yield_tries {
	unsigned n;
	uint64_t last_ms;
};
enum { PLACE_YIELD_TRIES = 3 };

/*
 * Places VMs that no node holds. ready: nodes whose daemons are in the open epoch (bit n-1);
 * shun[i]: nodes to avoid for the i-th VM while another has room, as all do with those in
 * quarantine; stay[i]: node to prefer; overdue[i]: its last try is no longer kept for a node on
 * which it has not failed. With yielding NULL, no VM gives way.
 */
void place_vms(const struct state *state, const struct loads *loads, uint64_t ready,
	       const Wire__Vm *const *vms, size_t n, const uint64_t *avoided, const uint32_t *stay,
	       const bool *overdue, struct placement_request *ret_places,
	       struct place_yielding *yielding);

/* A VM that runs, and is to leave its node that way. avoided and stay: as above. */
struct evicted_vm {
	const Wire__Vm *vm;
	Wire__Vm__Drain method;
	uint64_t avoided;
	uint32_t stay;
};
/* The other nodes that could take it by their facts and the mandatory rules, if they have room. */
uint64_t place_open_nodes(const struct state *state, uint64_t ready,
			  const struct evicted_vm *evacuee);
/* The nodes that place_evacuees() takes last, so that the plan of a drain can do the same. */
uint64_t place_avoided_by_drain(const struct state *state, uint64_t ready,
				const struct evicted_vm *evacuee);
/*
 * Other nodes for them. Those that must be together go together. Returns the number of places,
 * which is n without the VMs that give way themselves.
 */
size_t place_evacuees(const struct state *state, const struct loads *loads, uint64_t ready,
		      const struct evicted_vm *evacuees, size_t n,
		      struct placement_request *ret_places, struct place_yielding *yielding);

/* One VM, away from the nodes of `not`. 0 and why if there is no place. */
uint32_t place_one(const struct state *state, const struct loads *loads, uint64_t ready,
		   const Wire__Vm *vm, uint64_t not, char *ret_why, size_t size);
/*
 * Has this one node room for the VM, and no filter against it? VMs that must be together move one
 * after the other, so that rule is for judge.h, before the first of them moves.
 */
bool place_fits(const struct state *state, const struct loads *loads, uint64_t ready,
		const Wire__Vm *vm, uint32_t node, char *ret_why, size_t size);

/*
 * Can a VM that runs be changed so? Its node must have what it is to get while it runs, and some
 * node the room for it from its next start on. Always true of one that is off.
 */
bool place_changes(const struct state *state, const struct loads *loads, uint64_t ready,
		   const Wire__Vm *vm, const Wire__VmChange *change, char *ret_why, size_t size);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_USAGE_H
#define CLUSTERD_CORE_PLACEMENT_USAGE_H

/*
 * The usage of nodes by their VMs, from records to the planner's input (placement/cluster.h). The
 * nodes to which a VM may go are for place.h; here no VM may go anywhere.
 *
 * Measured usage counts, too: loads, or NULL for the records alone. Loads are no part of the state,
 * so all of this is for decisions and proposals, of the leader or of a node that an administrator
 * asks, and never for apply.
 */

#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"
#include "clusterd/core/vm/affinity.h"
#include "placement/cluster.h"

/*
 * By enum plan_resource: what a node has for VMs, and what a VM takes of that with its QEMU; as
 * much memory as its QEMU really has if that is more.
 */
void node_usage_has(const struct state *state, const Wire__Node *node, int64_t ret[PLAN_RESOURCES]);
void node_usage_takes(const struct state *state, const struct loads *loads, const Wire__Vm *vm,
		      int64_t ret[PLAN_RESOURCES]);
/* The same, and what it needs at its next start: an edit of one that runs may wait for that. */
void node_usage_takes_next(const struct state *state, const struct loads *loads, const Wire__Vm *vm,
			   int64_t ret[PLAN_RESOURCES]);

/* The resource from which a guest has its memory. */
enum plan_resource node_usage_memory_of(const Wire__Essence *essence);

/* Thousandths of a processor: a VM's expected load and its deviation, and a node's own load. */
int64_t node_usage_cpu(const struct loads *loads, const Wire__Vm *vm);
int64_t node_usage_deviation(const struct loads *loads, const Wire__Vm *vm);
int64_t node_usage_others(const struct loads *loads, const Wire__Node *node);

/* It changes when a report of load changes the memory that a VM takes. */
uint64_t node_usage_memory_digest(const struct state *state, const struct loads *loads);

/* 0 is the lowest. */
enum { NODE_USAGE_PRIORITY_MAX = 2 };
int node_usage_priority(const Wire__Vm *vm);

/*
 * Nodes where the VM is, may be, or has been promised a place for a migration. judged: the VM for
 * which that is asked, as promises to later ones do not count for it; NULL: for several.
 */
uint64_t node_usage_on(const Wire__Vm *vm, const Wire__Vm *judged);

/* The free part of a node; negative if there is too much on it. */
void node_usage_left(const struct state *state, const struct loads *loads, const Wire__Node *node,
		     const Wire__Vm *judged, int64_t ret[PLAN_RESOURCES]);

/* All of it. VMs have the positions that they have in the state's table. */
struct node_usage {
	struct plan_cluster cluster;
	struct plan_node nodes[PLAN_NODES];
	struct plan_vm *vms;
	struct affinity_rules rules;
	bool checks_devices, has_yielders;
};
void node_usage_make(const struct state *state, const struct loads *loads, const Wire__Vm *judged,
		     struct node_usage *ret);
/*
 * This VM is to be placed, and devices and fixed ports are given to one VM each: if it needs any,
 * the rules say so from now on. Before the planner has the cluster.
 */
void node_usage_check_devices(struct node_usage *layout, const struct state *state,
			      const Wire__Vm *vm);
void node_usage_done(struct node_usage *layout);
/* The position of a VM. */
uint32_t node_usage_at(const struct node_usage *layout, uint64_t vm);

/* The nodes of a node's failure domain; itself alone if it has none. */
uint64_t node_usage_domain(const struct state *state, uint32_t node);

#endif

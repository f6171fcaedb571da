/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_ASSIGNMENT_H
#define PLACEMENT_ASSIGNMENT_H

/*
 * Where VMs are while a plan is made. Moving a VM costs a few additions, and so does undoing it.
 * One assignment serves any number of questions; each leaves the VMs where its plan has put them,
 * and assignment_reset() puts all back.
 */

#include "placement/cluster.h"

struct assignment_node {
	int64_t has[PLAN_RESOURCES];
	int64_t scale[PLAN_RESOURCES];	/* 2^60 / has; 0: not known, or as much as is wanted */
};

/* Where the members of a rule are. */
struct assignment_rule {
	uint64_t on;			/* nodes that have one */
	int32_t placed;			/* members that are on any */
	int32_t members[PLAN_NODES];	/* … and on each, as n-1 of node n */
};

/*
 * The usage of VMs and of the nodes themselves; and the nodes by how full they are, the emptiest
 * first, as n-1 of node n.
 */
struct assignment_use {
	int64_t used[PLAN_NODES][PLAN_RESOURCES];
	int64_t fullness[PLAN_NODES];	/* how full, as it counts for that order */
	uint8_t order[PLAN_NODES];
	/* The room of VMs that give way counts as free, although they have yet to leave it. */
	int64_t leaving[PLAN_NODES][PLAN_HARD];
	uint64_t leaving_nodes;
};

/* A VM that gives way. */
struct assignment_leaver {
	uint32_t vm, for_vm;		/* the same, if it was leaving before any plan */
	uint32_t node;
};

struct assignment {
	const struct plan_cluster *of;
	uint64_t nodes;			/* that VMs may be placed on: all, until one is taken out */
	struct assignment_node node[PLAN_NODES];	/* n-1 is node n */
	struct assignment_node all;		/* together; of hard resources only */
	uint64_t domain[PLAN_NODES];	/* the nodes of each node's failure domain */
	struct assignment_use use;
	uint64_t *on;			/* by VM, as in struct plan_vm */
	struct assignment_rule *rule;
	uint32_t *bundle;		/* by VM: the first of those that must be together */
	uint64_t *turn;			/* by VM: the lower one is placed first */
	uint32_t *ties, *ties_of;	/* rules of VM v: ties[ties_of[v] … ties_of[v + 1] - 1] */
	uint32_t *yielders;		/* the VMs that yield, the largest first */
	size_t yielders_n;
	struct assignment_leaver *leavers;
	size_t leavers_n;
	uint64_t evaluations;		/* of a VM for a node, so far */
};

/* The cluster must live as long as the board. */
struct assignment *assignment_new(const struct plan_cluster *cluster);
void assignment_free(struct assignment *assignment);
void assignment_reset(struct assignment *assignment);

/* The VM is, or may be, on these nodes from now on; 0: on none. */
void assignment_set(struct assignment *assignment, uint32_t vm, uint64_t on);
/* Several are on none any more. */
void assignment_lift(struct assignment *assignment, const uint32_t *vms, size_t n);
/* The VM, which is on one node, gives way to another one. */
void assignment_push_out(struct assignment *assignment, uint32_t vm, uint32_t for_vm);
/* All VMs that give way have left. */
void assignment_forget_leavers(struct assignment *assignment);
/* Whether a mandatory rule keeps the VM apart from one that has yet to leave. */
bool assignment_meets_leaver(const struct assignment *assignment, uint32_t vm);
/* With a sign of +1, the node has so much more room; with -1, it gives that back. */
void assignment_lend(struct assignment *assignment, uint32_t node, const int64_t *amount, int sign);

/*
 * Tries something out with these VMs: between the two calls no others may change their places,
 * unless they are pushed out. Cheaper than to take back one by one.
 */
struct assignment_try {
	const uint32_t *vms;
	size_t vms_n;
	uint64_t *on;
	struct assignment_use use;
	size_t leavers_n;
};
void assignment_try(struct assignment *assignment, const uint32_t *vms, size_t n,
		    struct assignment_try *ret);
void assignment_end_try(struct assignment *assignment, struct assignment_try *tried);

/*
 * How much of what there is, is used: 2^20 is all of it. From four times that on, more is not told
 * from less.
 */
static inline int64_t assignment_part(const struct assignment_node *of, int resource, int64_t used)
{
	int64_t most = 4 * of->has[resource];

	return (used < most ? used : most) * of->scale[resource] >> 40;
}
/* For that. */
static inline int64_t assignment_scale(int64_t has)
{
	return has > 0 ? (INT64_C(1) << 60) / has : 0;
}

/* The largest part that it takes of any resource of all nodes; ret_mostly: of which, or NULL. */
int64_t assignment_size(const struct assignment *assignment, const int64_t *takes, int *ret_mostly);

/* The VM's priority, or the highest of its bundle. */
int assignment_priority(const struct assignment *assignment, uint32_t vm);
/* The VMs of one class are placed together, and the lower class first. */
uint64_t assignment_class(const struct assignment *assignment, uint32_t vm);
/* Whether a VM of its bundle is meek. */
bool assignment_is_meek(const struct assignment *assignment, uint32_t vm);
bool assignment_has_rules(const struct assignment *assignment, uint32_t vm);

/*
 * Of what has the node too little left for that, once it gives so much less of it? The first hard
 * resource; PLAN_HARD: of none.
 */
int assignment_lacks(const struct assignment *assignment, uint32_t node, const int64_t *takes,
		     const int64_t *less);

/* Which of the nodes have all of this left. */
uint64_t assignment_fitting(struct assignment *assignment, const int64_t *takes, uint64_t among);

/*
 * How full the node would be with this, by what it has least of: 2^20 is all of it. Counts memory
 * and what is measured.
 */
int64_t assignment_fullness(const struct assignment *assignment, uint32_t node,
			    const int64_t *takes);
/*
 * The node that has all of this left and would be least full with it; 0: none has. By memory, and
 * by what is measured the more the scarcer that is: a node that is full by that is the last choice.
 */
uint32_t assignment_emptiest(struct assignment *assignment, const int64_t *takes, uint64_t among);

/*
 * The nodes where the VM would keep this rule, as the others are; the best of these nodes for a
 * rule that shares out evenly.
 */
uint64_t assignment_keeping(const struct assignment *assignment, uint32_t rule, uint32_t vm,
			    uint64_t among);
/* … and all that are a must. */
uint64_t assignment_ruled(const struct assignment *assignment, uint32_t vm, uint64_t among);
/* The ones of them where all rules are kept; the same if there is none. */
uint64_t assignment_liked(const struct assignment *assignment, uint32_t vm, uint64_t among);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A question to the planner about a cluster model, and the answer as JSON. */
#ifndef CLUSTERCTL_PLAN_QUERY_H
#define CLUSTERCTL_PLAN_QUERY_H

#include "clusterctl/client/session.h"
#include "clusterctl/plan/cluster_model.h"
#include "placement/failover_check.h"
#include "placement/plan.h"

enum plan_query_kind {
	PLANNING_RESTART,		/* VMs of these nodes, and of ones that are not up */
	PLANNING_PLACE,			/* VMs that are nowhere */
	PLANNING_DRAIN,			/* these nodes */
	PLANNING_BALANCE,
	PLANNING_ADMISSION,		/* may any `losses` nodes die? */
	PLANNING_CONSOLIDATE,		/* as few nodes as can be, of which so many may die */
	PLANNING_KINDS
};
/* "restart", …; ends with NULL. */
extern const char *const plan_query_words[PLANNING_KINDS + 1];

struct plan_query {
	enum plan_query_kind kind;
	uint64_t nodes;
	unsigned losses;
	bool shutdown;			/* of PLANNING_DRAIN: they are to be switched off */
	bool is_planned;		/* of PLANNING_RESTART: they are emptied, and do not die */
	/* the answer */
	struct assignment *assignment;		/* as it is after the plan */
	struct plan plan;
	const char *no_failover;	/* NULL, or why no VM would restart, whatever the room */
	size_t new_n;			/* VMs that were nowhere, and are taken as started first */
	struct failover_check cover;		/* of PLANNING_ADMISSION and PLANNING_CONSOLIDATE */
	uint64_t empty;			/* of the latter: nodes that can be switched off then */
	int64_t cost, bound;		/* how even it is then, as of balance_cost() */
	uint64_t time_us;		/* of processor */
};

void plan_query_run(const struct cluster_model *snapshot, struct plan_query *planning);
/* The VMs without a place, except those that yield and may wait for one. */
size_t plan_query_missed(const struct plan_query *planning);
void plan_query_done(struct plan_query *planning);

/*
 * clusterctl/cmd/plan.c: asks it of the cluster, or of the file that --snapshot names, answers,
 * does it if --now is given, and returns the exit. of: names of the nodes that it is about, with
 * commas in between, or NULL.
 */
int plan_query_answer(struct ctl *ctl, struct plan_query *question, const char *of);

/*
 * Rules that are broken as things are, in words: "rule apart=dc: a and b are both on n1". An array
 * of texts.
 */
json_t *plan_query_broken(const struct cluster_model *snapshot);

/*
 * {"unplaced", "left", "split", "moves"} of the plan for a node's drain, for which it prepares the
 * model; NULL if the node is not up. "split" has a sentence for each rule together that the drain
 * breaks.
 */
json_t *plan_query_stayers(struct cluster_model *snapshot, const char *node, bool shutdown);

/* As doc/planning.md says, but for peak_kib. */
json_t *plan_query_json(const struct cluster_model *snapshot, const struct plan_query *planning);

/* Adds that: the most memory that it needs at once. Plans it once more to see it. */
void plan_query_add_peak(const struct cluster_model *snapshot, const struct plan_query *planning,
			 json_t *json);

#endif

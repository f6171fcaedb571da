/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_UNIT_PLANNER_RANDOM_H
#define TESTS_UNIT_PLANNER_RANDOM_H

/*
 * Small random clusters for the planner, made from a seed: whatever the headers of placement permit
 * is met in some of them. And a walk, which carries out a plan step by step and knows nothing of
 * how it was found.
 */

#include "placement/assignment.h"
#include "placement/plan.h"

enum { PLANNER_RANDOM_NODES = 8, PLANNER_RANDOM_VMS = 40, PLANNER_RANDOM_RULES = 4 };

struct planner_random {
	struct plan_cluster cluster;
	struct plan_node nodes[PLANNER_RANDOM_NODES];
	struct plan_vm vms[PLANNER_RANDOM_VMS];
	struct plan_rule rules[PLANNER_RANDOM_RULES];
	uint32_t members[PLANNER_RANDOM_RULES][PLANNER_RANDOM_VMS];
	uint64_t state; /* of chance */
};

struct planner_random_form {
	uint32_t nodes, vms; /* at most so many, and at least half of it */
	uint32_t rules;
	bool together; /* some of them are that; else all are apart */
	uint32_t full; /* percent of the memory that is used, about */
};

/* The same for the same seed, which is not 0. It must stay where it is in memory. */
void planner_random_make(struct planner_random *made, uint64_t seed,
			 const struct planner_random_form *form);
/* 0 … n - 1 */
uint32_t planner_random_chance(struct planner_random *made, uint32_t n);
/* Any one of its nodes, as a mask. */
uint64_t planner_random_node(struct planner_random *made);

/* VMs that are on no other nodes than these; returns how many. */
size_t planner_random_on(const struct planner_random *made, uint64_t nodes, uint32_t *ret_vms);

/*
 * Carries out the plan. `on` says by VM where they are, and then where they have gone; no VM may be
 * sent to a node that is not in `nodes`. Returns NULL, or what is wrong with a step, and which.
 */
const char *planner_random_walk(const struct plan_cluster *cluster, uint64_t nodes,
				const struct plan *plan, uint64_t *on, size_t *ret_step);

#endif

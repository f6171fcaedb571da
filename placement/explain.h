/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_EXPLAIN_H
#define PLACEMENT_EXPLAIN_H

/*
 * Why a VM goes to one node and not to the others: the planner's choice in the present assignment,
 * node by node.
 */

#include "placement/assignment.h"

/* In this order; what is asked first decides. */
enum explain_verdict {
	JUDGE_RULED_OUT,		/* the caller, which made the VM's masks, knows why */
	JUDGE_OUT_OF_IT,		/* no VM may be placed there */
	JUDGE_APART,			/* another VM is there from which it must be apart … */
	JUDGE_TOGETHER,			/* … or not there, with which it must be together */
	JUDGE_FULL,			/* left < takes of resource */
	JUDGE_BREAKS_RULE,		/* one that is no must, and kept on the chosen one */
	JUDGE_DEGRADED,			/* and the chosen one is not */
	JUDGE_LESS_PREFERRED,		/* than the chosen one */
	JUDGE_FULLER,			/* than the chosen one: fullness of this one */
	JUDGE_CHOSEN,
	JUDGE_VERDICTS
};

struct explain_node {
	uint32_t node;
	enum explain_verdict verdict;
	uint32_t rule, other;		/* positions of the rule and of the other VM */
	enum plan_resource resource;
	int64_t left, takes;
	unsigned fullness;		/* thousandths, with the VM there */
};

/*
 * One line for each node of the cluster, in their order, and there must be room for them; returns
 * the chosen one, or 0. A VM that is on a node is judged as if it were not; move: by where it could
 * go on, not by where it could start.
 */
uint32_t placement_explain_vm(struct assignment *assignment, uint32_t vm, bool move,
			      struct explain_node *ret);
/* The same for a running VM that is moved by hand: its partners on its node would follow it. */
uint32_t placement_explain_move(struct assignment *assignment, uint32_t vm,
				struct explain_node *ret);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/explain.h"

#include <stdlib.h>

#include "base/mem.h"
#include "placement/vm_group.h"

struct question {
	struct assignment *assignment;
	const struct vm_group *unit;
	uint32_t vm;
	uint32_t chosen;
	enum plan_reason reason;
};

/* Beside the chosen node, if the rule only compares them. */
static bool node_keeps_rule(const struct question *q, uint32_t rule, uint32_t node)
{
	return assignment_keeping(q->assignment, rule, q->vm,
				  plan_bit(node) | plan_bit(q->chosen)) &
	       plan_bit(node);
}

/* Another VM of the rule that is in that place, or is in others only if `there` is false. */
static uint32_t rule_other_vm(const struct question *q, uint32_t r, uint32_t node, bool there)
{
	const struct plan_rule *rule = &q->assignment->of->rules[r];
	uint64_t scope = plan_rule_scope(q->assignment->of, rule, node);

	for (size_t i = 0; i < rule->vms_n; i++) {
		uint64_t on = q->assignment->on[rule->vms[i]];

		if (rule->vms[i] != q->vm && on && !(on & scope) == !there)
			return rule->vms[i];
	}
	return q->vm;
}

/* The first rule of this kind that the VM would break on the node, and would not where it goes. */
static bool node_breaks_rule(const struct question *q, uint32_t node, bool must,
			     struct explain_node *ret)
{
	const struct assignment *assignment = q->assignment;

	for (uint32_t t = assignment->ties_of[q->vm]; t < assignment->ties_of[q->vm + 1]; t++) {
		uint32_t r = assignment->ties[t];
		const struct plan_rule *rule = &assignment->of->rules[r];

		if (rule->must != must || node_keeps_rule(q, r, node) ||
		    (!must && !node_keeps_rule(q, r, q->chosen)))
			continue;
		ret->verdict = !must	    ? JUDGE_BREAKS_RULE
			       : rule->apart ? JUDGE_APART
					     : JUDGE_TOGETHER;
		ret->rule = r;
		ret->other = rule_other_vm(q, r, node, rule->apart);
		return true;
	}
	return false;
}

static bool node_is_full(const struct question *q, uint32_t node, struct explain_node *ret)
{
	static const int64_t nothing[PLAN_RESOURCES];
	int r = assignment_lacks(q->assignment, node, q->unit->takes, nothing);

	if (r == PLAN_HARD)
		return false;
	ret->verdict = JUDGE_FULL;
	ret->resource = r;
	ret->left = q->assignment->node[node - 1].has[r] - q->assignment->use.used[node - 1][r];
	ret->takes = q->unit->takes[r];
	return true;
}

static void node_explain(const struct question *q, uint32_t node, struct explain_node *ret)
{
	uint64_t degraded = q->assignment->of->degraded;

	*ret = (struct explain_node){ .node = node, .verdict = JUDGE_RULED_OUT };
	ret->fullness =
		(unsigned)(assignment_fullness(q->assignment, node, q->unit->takes) * 1000 >> 20);
	if (!(q->unit->may & plan_bit(node)))
		return;
	ret->verdict = JUDGE_OUT_OF_IT;
	if (!(q->assignment->nodes & plan_bit(node)) || node_breaks_rule(q, node, true, ret) ||
	    node_is_full(q, node, ret))
		return;
	ret->verdict = JUDGE_CHOSEN;
	if (node == q->chosen || node_breaks_rule(q, node, false, ret))
		return;
	ret->verdict = q->reason == PLAN_IS_PREFERRED ? JUDGE_LESS_PREFERRED : JUDGE_FULLER;
	if ((degraded & plan_bit(node)) && !(degraded & plan_bit(q->chosen)))
		ret->verdict = JUDGE_DEGRADED;
}

uint32_t placement_explain_vm(struct assignment *assignment, uint32_t vm, bool move,
			      struct explain_node *ret)
{
	uint64_t on = assignment->on[vm];
	struct question q = { .assignment = assignment, .vm = vm };
	struct vm_groups units;

	vm_groups_make(assignment, &vm, 1, false, &units);
	if (move)
		units.all->may = assignment->of->vms[vm].moves | on;
	q.unit = units.all;
	q.chosen = vm_group_choose(assignment, q.unit, &q.reason);
	for (size_t i = 0; i < assignment->of->nodes_n; i++)
		node_explain(&q, assignment->of->nodes[i].node, &ret[i]);
	assignment_set(assignment, vm, on);
	vm_groups_free(&units);
	return q.chosen;
}

/* ---- a move by hand ---- */

static uint32_t rule_that_binds(const struct assignment *assignment, uint32_t vm)
{
	uint32_t t = assignment->ties_of[vm];

	while (assignment->of->rules[assignment->ties[t]].apart ||
	       !assignment->of->rules[assignment->ties[t]].must)
		t++;
	return assignment->ties[t];
}

uint32_t placement_explain_move(struct assignment *assignment, uint32_t vm,
				struct explain_node *ret)
{
	const struct plan_cluster *cluster = assignment->of;
	uint32_t *party = mem_new_array(uint32_t, cluster->vms_n), blocker[PLAN_NODES];
	struct question q = { .assignment = assignment, .vm = vm };
	uint64_t on = assignment->on[vm], blocked = 0, own;
	struct vm_groups units;
	size_t n = 0;

	for (uint32_t v = 0; v < cluster->vms_n; v++)
		if (v != vm && assignment->bundle[v] == assignment->bundle[vm] &&
		    assignment->on[v] == on)
			party[n++] = v;
	vm_groups_make(assignment, &vm, 1, false, &units);
	assignment_lift(assignment, party, n);
	for (size_t i = 0; i < n; i++) {
		const struct plan_vm *partner = &cluster->vms[party[i]];
		uint64_t barred = ~(assignment_ruled(assignment, party[i], partner->moves) | on);

		for (uint64_t left = barred & ~blocked; left; left &= left - 1)
			blocker[plan_lowest(left) - 1] = party[i];
		blocked |= barred;
		for (int r = 0; r < PLAN_RESOURCES; r++)
			units.all->takes[r] += partner->takes[r];
	}
	own = cluster->vms[vm].moves | on;
	units.all->may = own & ~blocked;
	q.unit = units.all;
	q.chosen = vm_group_choose(assignment, q.unit, &q.reason);
	units.all->may = own;
	for (size_t i = 0; i < cluster->nodes_n; i++) {
		uint32_t node = cluster->nodes[i].node;

		node_explain(&q, node, &ret[i]);
		if (ret[i].verdict < JUDGE_FULL || !n ||
		    (ret[i].verdict > JUDGE_FULL && !(blocked & plan_bit(node))))
			continue;
		ret[i].verdict = JUDGE_TOGETHER;
		ret[i].rule = rule_that_binds(assignment, vm);
		ret[i].other = blocked & plan_bit(node) ? blocker[node - 1] : party[0];
	}
	for (size_t i = 0; i < n; i++)
		assignment_set(assignment, party[i], on);
	assignment_set(assignment, vm, on);
	vm_groups_free(&units);
	free(party);
	return q.chosen;
}

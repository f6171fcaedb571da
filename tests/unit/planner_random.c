/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/planner_random.h"

#include <string.h>

#include "placement/rule_validation.h"

/* xorshift64: Marsaglia 2003 */
uint32_t planner_random_chance(struct planner_random *made, uint32_t n)
{
	made->state ^= made->state << 13;
	made->state ^= made->state >> 7;
	made->state ^= made->state << 17;
	return (uint32_t)(made->state >> 32) % n;
}

uint64_t planner_random_node(struct planner_random *made)
{
	return plan_bit(
		made->nodes[planner_random_chance(made, (uint32_t)made->cluster.nodes_n)].node);
}

static bool once_in(struct planner_random *made, uint32_t n)
{
	return planner_random_chance(made, n) == 0;
}

/* ---- making one up ---- */

static void make_nodes(struct planner_random *made, const struct planner_random_form *form)
{
	uint32_t number = 0;

	made->cluster.nodes_n = form->nodes - planner_random_chance(made, form->nodes / 2 + 1);
	for (size_t i = 0; i < made->cluster.nodes_n; i++) {
		struct plan_node *node = &made->nodes[i];

		number += 1 + once_in(made, 4);
		*node = (struct plan_node){ .node = number };
		node->has[PLAN_MEMORY] = 64 * (2 + planner_random_chance(made, 3));
		node->has[PLAN_PAGES_2M] = 16 * planner_random_chance(made, 3);
		node->has[PLAN_VCPUS] =
			once_in(made, 2) ? PLAN_ANY : 30 + planner_random_chance(made, 30);
		node->has[PLAN_CPU] = once_in(made, 4) ? 0 : 16000;
		node->has[PLAN_NET] = 10000;
	}
}

static uint64_t some_nodes(struct planner_random *made, uint32_t often)
{
	uint64_t some = UINT64_MAX;

	for (size_t i = 0; i < made->cluster.nodes_n; i++)
		if (once_in(made, often))
			some &= ~plan_bit(made->nodes[i].node);
	return some;
}

static int64_t used(const struct plan_cluster *cluster, const uint64_t *on, uint32_t node, int r)
{
	int64_t sum = 0;

	for (size_t v = 0; v < cluster->vms_n; v++)
		if (on[v] & plan_bit(node))
			sum += cluster->vms[v].takes[r];
	return sum;
}

static bool has_room(const struct plan_cluster *cluster, const uint64_t *on, uint32_t vm,
		     uint32_t node)
{
	const int64_t *takes = cluster->vms[vm].takes;
	const struct plan_node *at = cluster->nodes;

	while (at->node != node)
		at++;
	for (int r = 0; r < PLAN_HARD; r++)
		if (takes[r] && used(cluster, on, node, r) + takes[r] > at->has[r])
			return false;
	return true;
}

/* On a node that has room, as a rule; and on two while it moves. */
static void put(struct planner_random *made, uint32_t v, const struct planner_random_form *form)
{
	uint64_t on[PLANNER_RANDOM_VMS];
	struct plan_vm *vm = &made->vms[v];
	uint32_t n = (uint32_t)made->cluster.nodes_n;

	for (uint32_t i = 0; i < v; i++)
		on[i] = made->vms[i].on;
	made->cluster.vms_n = v;
	for (int tries = 0; tries < 6 && !vm->on; tries++) {
		const struct plan_node *node = &made->nodes[planner_random_chance(made, n)];
		int64_t left = node->has[PLAN_MEMORY] * form->full / 100 -
			       used(&made->cluster, on, node->node, PLAN_MEMORY);

		if (once_in(made, 200) || (left > 0 && has_room(&made->cluster, on, v, node->node)))
			vm->on = plan_bit(node->node);
	}
	if (vm->on && once_in(made, 30) && has_room(&made->cluster, on, v, made->nodes[0].node))
		vm->on |= plan_bit(made->nodes[0].node);
}

static void make_vms(struct planner_random *made, const struct planner_random_form *form)
{
	uint32_t n = form->vms - planner_random_chance(made, form->vms / 2 + 1);

	for (uint32_t v = 0; v < n; v++) {
		struct plan_vm *vm = &made->vms[v];

		*vm = (struct plan_vm){ .vm = 100 + v,
					.priority = (int)planner_random_chance(made, 3) };
		vm->starts = some_nodes(made, 12);
		vm->moves = once_in(made, 12) ? 0 : vm->starts & some_nodes(made, 12);
		vm->takes[PLAN_MEMORY] =
			4 + planner_random_chance(made, 4) * planner_random_chance(made, 20);
		vm->takes[PLAN_PAGES_2M] = once_in(made, 12) ? 8 : 0;
		vm->takes[PLAN_VCPUS] = 1 + planner_random_chance(made, 8);
		vm->takes[PLAN_CPU] = planner_random_chance(made, 3000);
		vm->takes[PLAN_NET] = planner_random_chance(made, 500);
		for (int p = 0; p < 2 && once_in(made, 5); p++)
			vm->preferred[p] = 1 + planner_random_chance(made, PLANNER_RANDOM_NODES);
		put(made, v, form);
	}
	made->cluster.vms_n = n;
}

static void make_rules(struct planner_random *made, const struct planner_random_form *form)
{
	struct rules_conflict conflict;

	for (uint32_t r = 0; r < form->rules; r++) {
		struct plan_rule *rule = &made->rules[made->cluster.rules_n];
		uint32_t *members = made->members[made->cluster.rules_n++];

		*rule = (struct plan_rule){ .rule = r + 1, .vms = members };
		rule->apart = !form->together || once_in(made, 2);
		rule->must = !once_in(made, 3);
		for (uint32_t v = 0; v < made->cluster.vms_n; v++)
			if (once_in(made, (uint32_t)made->cluster.vms_n / 3 + 1))
				members[rule->vms_n++] = v;
		/* The product refuses conflicting rules, too. */
		if (rules_conflict(&made->cluster, &conflict))
			made->cluster.rules_n--;
	}
}

void planner_random_make(struct planner_random *made, uint64_t seed,
			 const struct planner_random_form *form)
{
	*made = (struct planner_random){ .state = seed * UINT64_C(0x9e3779b97f4a7c15) };
	made->cluster = (struct plan_cluster){ made->nodes, 0, made->vms, 0, made->rules, 0 };
	make_nodes(made, form);
	make_vms(made, form);
	make_rules(made, form);
}

size_t planner_random_on(const struct planner_random *made, uint64_t nodes, uint32_t *ret_vms)
{
	size_t n = 0;

	for (uint32_t v = 0; v < made->cluster.vms_n; v++)
		if (made->vms[v].on && !(made->vms[v].on & ~nodes))
			ret_vms[n++] = v;
	return n;
}

/* ---- walking ---- */

static bool is_kept(const struct plan_rule *rule, const uint64_t *on)
{
	for (size_t i = 0; i < rule->vms_n; i++)
		for (size_t j = 0; j < i; j++) {
			uint64_t a = on[rule->vms[i]], b = on[rule->vms[j]];

			if (a && b && !(a & b) != rule->apart)
				return false;
		}
	return true;
}

/* VMs that must be together go one right after the other; on the way they are not. */
static bool goes_on(const struct plan *plan, size_t i)
{
	return i + 1 < plan->steps_n && plan->steps[i + 1].kind == PLAN_MOVE &&
	       plan->steps[i + 1].to == plan->steps[i].to;
}

static const char *find_fault(const struct plan_cluster *cluster, uint64_t nodes,
			      const struct plan_step *step, const uint64_t *on)
{
	const struct plan_vm *vm = &cluster->vms[step->vm];
	uint64_t may = step->kind == PLAN_START ? vm->starts : vm->moves;

	if (step->kind == PLAN_START ? on[step->vm] || step->from
				     : on[step->vm] != plan_bit(step->from) || !step->from)
		return "it is not there";
	if (step->kind == PLAN_STOP)
		return step->to ? "it stops, and goes somewhere" : NULL;
	if (!(plan_bit(step->to) & may & nodes))
		return "it may not go there";
	if (on[step->vm] & plan_bit(step->to))
		return "it is there already";
	return has_room(cluster, on, step->vm, step->to) ? NULL : "there is no room";
}

const char *planner_random_walk(const struct plan_cluster *cluster, uint64_t nodes,
				const struct plan *plan, uint64_t *on, size_t *ret_step)
{
	bool kept[PLANNER_RANDOM_RULES];

	for (size_t r = 0; r < cluster->rules_n; r++)
		kept[r] = is_kept(&cluster->rules[r], on);
	for (size_t i = 0; i < plan->steps_n; i++) {
		const struct plan_step *step = &plan->steps[i];
		const char *fault = find_fault(cluster, nodes, step, on);

		*ret_step = i;
		if (fault)
			return fault;
		on[step->vm] = plan_bit(step->to);
		for (size_t r = 0; r < cluster->rules_n; r++) {
			const struct plan_rule *rule = &cluster->rules[r];
			bool is = is_kept(rule, on);

			if (rule->must && kept[r] && !is && (rule->apart || !goes_on(plan, i)))
				return "it breaks a rule";
			/* On the way it counts as kept. */
			kept[r] = is || (kept[r] && !rule->apart);
		}
	}
	return NULL;
}

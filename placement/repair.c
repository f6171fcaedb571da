/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/repair.h"

/* A node has its share at this many thousandths of the average. */
enum { SHARE_ENOUGH = 900 };

/* Returns 0 for a VM that is on no node, or on several. */
static uint32_t only_node(const struct assignment *assignment, uint32_t vm)
{
	uint64_t on = assignment->on[vm];

	return on && !(on & (on - 1)) ? plan_lowest(on) : 0;
}

/* ---- rules ---- */

/*
 * How badly a member that is on `from` would keep the rule on `node`. Only differences matter. Each
 * is the change of one sum over all members, which is why two members never undo each other's move.
 */
static int64_t rule_strain(const struct assignment *assignment, uint32_t r, uint32_t from,
			   uint32_t node)
{
	const struct plan_rule *of = &assignment->of->rules[r];
	const struct assignment_rule *rule = &assignment->rule[r];
	uint64_t scope = plan_bit(node) | (of->by_domain ? assignment->domain[node - 1] : 0);
	int64_t peers = scope & plan_bit(from) ? -1 : 0, most = of->most ? of->most : 1;

	for (uint64_t left = scope & rule->on; left; left &= left - 1)
		peers += rule->members[plan_lowest(left) - 1];
	if (!of->apart)
		return -peers;
	if (plan_rule_is_even(of))
		return peers * PLAN_VMS + rule->members[node - 1] - (node == from);
	return peers >= most ? peers : 0;
}

/* The nodes on which the strain of a member of `from` would be lower by at least `by`. */
static uint64_t rule_eased_on(const struct assignment *assignment, uint32_t r, uint32_t from,
			      uint64_t among, int64_t by)
{
	int64_t most = rule_strain(assignment, r, from, from) - by;
	uint64_t found = 0;

	if (most < 0)
		among &= assignment->of->rules[r].apart ? 0 : assignment->rule[r].on;
	for (; among; among &= among - 1)
		if (rule_strain(assignment, r, from, plan_lowest(among)) <= most)
			found |= among & -among;
	return found;
}

static uint64_t harmless_but_to(const struct repair *repair, uint32_t vm, uint64_t among,
				bool only_musts, uint32_t ignored_rule)
{
	struct assignment *assignment = repair->assignment;
	uint32_t from = only_node(assignment, vm);

	if (!from)
		return 0;
	among = assignment_fitting(assignment, assignment->of->vms[vm].takes,
				   among & repair->targets & ~plan_bit(from));
	for (uint32_t t = assignment->ties_of[vm]; among && t < assignment->ties_of[vm + 1]; t++) {
		uint32_t r = assignment->ties[t];
		const struct plan_rule *rule = &assignment->of->rules[r];

		if (rule->must && rule->apart)
			among = assignment_keeping(assignment, r, vm, among);
		else if (r != ignored_rule && (rule->must || !only_musts))
			among = rule_eased_on(assignment, r, from, among, 0);
	}
	return among;
}

uint64_t repair_harmless(const struct repair *repair, uint32_t vm, uint64_t among, bool only_musts)
{
	return harmless_but_to(repair, vm, among, only_musts, UINT32_MAX);
}

/* The nodes that the VM prefers to this one. */
static uint64_t preferred_to(const struct plan_vm *vm, uint32_t node)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < PLAN_PREFERRED && vm->preferred[i] && vm->preferred[i] != node; i++)
		nodes |= plan_bit(vm->preferred[i]);
	return nodes;
}

bool repair_is_broken(const struct assignment *assignment, uint32_t r, uint32_t node)
{
	const struct plan_rule *rule = &assignment->of->rules[r];

	if (!rule->apart)
		return assignment->rule[r].on != plan_bit(node);
	return plan_rule_is_even(rule) ? rule_eased_on(assignment, r, node, assignment->nodes, 1)
				       : rule_strain(assignment, r, node, node) > 0;
}

uint32_t repair_count_broken(const struct assignment *assignment, uint32_t vm)
{
	uint32_t node = only_node(assignment, vm), n = 0;

	if (!node)
		return 0;
	for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++)
		n += repair_is_broken(assignment, assignment->ties[t], node);
	return n + (preferred_to(&assignment->of->vms[vm], node) != 0);
}

/* Chooses among the nodes as a start would. */
static bool choose_node(const struct repair *repair, uint32_t vm, uint64_t among, bool only_musts,
			struct repair_move *ret)
{
	struct assignment *assignment = repair->assignment;
	const struct plan_vm *of = &assignment->of->vms[vm];

	among = repair_harmless(repair, vm, among, only_musts);
	if (among)
		among &= movable_nodes(repair->movable, vm);
	if (!among)
		return false;
	among = assignment_liked(assignment, vm, among);
	for (size_t i = 0; i < PLAN_PREFERRED; i++)
		if (among & plan_bit(of->preferred[i]))
			among = plan_bit(of->preferred[i]);
	*ret = (struct repair_move){ vm, only_node(assignment, vm),
				     assignment_emptiest(assignment, of->takes, among) };
	return true;
}

static int64_t all_memory(const int64_t *amounts)
{
	return amounts[PLAN_MEMORY] + amounts[PLAN_PAGES_2M] + amounts[PLAN_PAGES_1G];
}

/*
 * Whether all members of a rule that keeps together can get to the node. ret is the first of their
 * moves. A group whose larger part cannot be joined must not be split in another way in vain.
 */
static bool gather_on(const struct repair *repair, uint32_t r, uint32_t node,
		      struct repair_move *ret)
{
	struct assignment *assignment = repair->assignment;
	const struct plan_rule *rule = &assignment->of->rules[r];
	struct repair_move first = { 0 };
	struct assignment_try trying;
	bool all = true;

	assignment_try(assignment, rule->vms, rule->vms_n, &trying);
	for (size_t i = 0; all && i < rule->vms_n; i++) {
		uint32_t vm = rule->vms[i];

		if (!(assignment->on[vm] & ~plan_bit(node)))
			continue;
		all = harmless_but_to(repair, vm, plan_bit(node), rule->must, r) &&
		      (movable_nodes(repair->movable, vm) & plan_bit(node));
		if (!first.to)
			first = (struct repair_move){ vm, only_node(assignment, vm), node };
		assignment_set(assignment, vm, plan_bit(node));
	}
	assignment_end_try(assignment, &trying);
	if (all)
		*ret = first;
	return all;
}

/* The group meets on the node that has most of its memory, of those that all of it can get to. */
static bool repair_together(const struct repair *repair, uint32_t r, struct repair_move *ret)
{
	const struct assignment *assignment = repair->assignment;
	const struct plan_rule *rule = &assignment->of->rules[r];
	uint64_t on = assignment->rule[r].on;
	int64_t most = -1;

	for (uint64_t left = on & (on - 1) ? on : 0; left; left &= left - 1) {
		int64_t there = 0;

		for (size_t i = 0; i < rule->vms_n; i++)
			if (assignment->on[rule->vms[i]] & left & -left)
				there += all_memory(assignment->of->vms[rule->vms[i]].takes);
		if (there > most && gather_on(repair, r, plan_lowest(left), ret))
			most = there;
	}
	return most >= 0;
}

/* The smallest member moves, but one that is on its favourite node only if no other can. */
static bool repair_apart(const struct repair *repair, uint32_t r, struct repair_move *ret)
{
	const struct assignment *assignment = repair->assignment;
	const struct plan_rule *rule = &assignment->of->rules[r];
	uint64_t better[PLAN_NODES] = { 0 };
	int64_t least = INT64_MAX;

	for (uint64_t left = assignment->rule[r].on; left; left &= left - 1)
		better[plan_lowest(left) - 1] =
			rule_eased_on(assignment, r, plan_lowest(left), repair->targets, 1);
	for (size_t i = 0; i < rule->vms_n; i++) {
		const struct plan_vm *vm = &assignment->of->vms[rule->vms[i]];
		uint32_t from = only_node(assignment, rule->vms[i]);
		int64_t cost = all_memory(vm->takes) + (vm->preferred[0] == from ? PLAN_ANY : 0);

		if (from && better[from - 1] && cost < least &&
		    choose_node(repair, rule->vms[i], better[from - 1], rule->must, ret))
			least = cost;
	}
	return least != INT64_MAX;
}

bool repair_rule(const struct repair *repair, bool must, struct repair_move *ret,
		 uint32_t *ret_rule)
{
	const struct plan_cluster *cluster = repair->assignment->of;

	for (uint32_t r = 0; r < cluster->rules_n; r++) {
		if (cluster->rules[r].must == must &&
		    (cluster->rules[r].apart ? repair_apart : repair_together)(repair, r, ret)) {
			*ret_rule = r;
			return true;
		}
	}
	return false;
}

bool repair_leave(const struct repair *repair, uint32_t vm, struct repair_move *ret)
{
	return choose_node(repair, vm, UINT64_MAX, true, ret);
}

bool repair_preference(const struct repair *repair, struct repair_move *ret)
{
	const struct plan_cluster *cluster = repair->assignment->of;
	const struct plan_vm *best = NULL;

	for (uint32_t v = 0; v < cluster->vms_n; v++) {
		const struct plan_vm *vm = &cluster->vms[v];
		uint64_t better = preferred_to(vm, only_node(repair->assignment, v));

		if (better && (!best || vm->priority > best->priority) &&
		    choose_node(repair, v, better, false, ret))
			best = vm;
	}
	return best;
}

/* ---- a node's share ---- */

static int64_t memory_part_with(const struct assignment *assignment, uint64_t nodes, int64_t more)
{
	int64_t has = 0, used = more;

	for (; nodes; nodes &= nodes - 1) {
		has += all_memory(assignment->node[plan_lowest(nodes) - 1].has);
		used += all_memory(assignment->use.used[plan_lowest(nodes) - 1]);
	}
	return has > 0 && used < has ? used * 1000 / has : 1000;
}

uint32_t repair_memory_part(const struct assignment *assignment, uint64_t nodes)
{
	return (uint32_t)memory_part_with(assignment, nodes, 0);
}

/* How much more even the two nodes get; 0 if the emptier one would become the fuller one. */
static int64_t share_gain(const struct assignment *assignment, uint32_t vm, uint32_t from,
			  uint32_t to)
{
	int64_t size = all_memory(assignment->of->vms[vm].takes);
	int64_t before = memory_part_with(assignment, plan_bit(from), 0) -
			 memory_part_with(assignment, plan_bit(to), 0);
	int64_t after = memory_part_with(assignment, plan_bit(from), -size) -
			memory_part_with(assignment, plan_bit(to), size);

	/* Nodes of one model differ by a few MiB, which must not keep two equal VMs together. */
	return after >= -before / 4 && before > 0 ? (before + after) * size : 0;
}

bool repair_share(const struct repair *repair, uint32_t node, uint64_t sources,
		  struct repair_move *ret)
{
	const struct assignment *assignment = repair->assignment;
	int64_t most = 0;

	if (repair_memory_part(assignment, plan_bit(node)) * 1000 >=
	    repair_memory_part(assignment, sources | plan_bit(node)) * SHARE_ENOUGH)
		return false;
	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		uint32_t from = only_node(assignment, v);
		int64_t gain;

		if (!(sources & ~preferred_to(&assignment->of->vms[v], node) & plan_bit(from)))
			continue;
		gain = share_gain(assignment, v, from, node);
		if (gain > most && choose_node(repair, v, plan_bit(node), false, ret))
			most = gain;
	}
	return most > 0;
}

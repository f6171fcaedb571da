/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/assignment.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "placement/forecast.h"

static const int64_t nothing[PLAN_RESOURCES];

bool assignment_has_rules(const struct assignment *assignment, uint32_t vm)
{
	return assignment->ties_of[vm] != assignment->ties_of[vm + 1];
}

/* ---- what does not change while plans are made ---- */

static void learn_nodes(struct assignment *assignment)
{
	static const struct plan_rule by_domain = { .by_domain = true };

	for (size_t i = 0; i < assignment->of->nodes_n; i++) {
		const struct plan_node *node = &assignment->of->nodes[i];
		struct assignment_node *here;

		assert(plan_bit(node->node));
		here = &assignment->node[node->node - 1];
		assignment->nodes |= plan_bit(node->node);
		assignment->domain[node->node - 1] =
			node->domain ? plan_rule_scope(assignment->of, &by_domain, node->node)
				     : plan_bit(node->node);
		for (int r = 0; r < PLAN_RESOURCES; r++) {
			here->has[r] = node->has[r];
			if (node->has[r] < PLAN_ANY)
				here->scale[r] = assignment_scale(node->has[r]);
			if (r < PLAN_HARD)
				assignment->all.has[r] += node->has[r];
		}
	}
	for (int r = 0; r < PLAN_HARD; r++)
		assignment->all.scale[r] = assignment_scale(assignment->all.has[r]);
}

static void learn_rules(struct assignment *assignment)
{
	const struct plan_cluster *of = assignment->of;
	size_t n = 0;
	uint32_t *next = mem_new_array(uint32_t, of->vms_n + 1);

	for (size_t r = 0; r < of->rules_n; r++) {
		for (size_t i = 0; i < of->rules[r].vms_n; i++)
			assignment->ties_of[of->rules[r].vms[i] + 1]++;
		n += of->rules[r].vms_n;
	}
	for (size_t v = 0; v < of->vms_n; v++)
		assignment->ties_of[v + 1] += assignment->ties_of[v];
	memcpy(next, assignment->ties_of, (of->vms_n + 1) * sizeof(*next));
	assignment->ties = mem_new_array(uint32_t, n);
	for (size_t r = 0; r < of->rules_n; r++)
		for (size_t i = 0; i < of->rules[r].vms_n; i++)
			assignment->ties[next[of->rules[r].vms[i]]++] = (uint32_t)r;
	free(next);
}

/* Shortens the path for the next lookup. */
static uint32_t first_of(uint32_t *bundle, uint32_t vm)
{
	while (bundle[vm] != vm)
		vm = bundle[vm] = bundle[bundle[vm]];
	return vm;
}

/* Rules that have a VM in common make one bundle. */
static void learn_bundles(struct assignment *assignment)
{
	const struct plan_cluster *of = assignment->of;

	for (uint32_t v = 0; v < of->vms_n; v++)
		assignment->bundle[v] = v;
	for (size_t r = 0; r < of->rules_n; r++) {
		const struct plan_rule *rule = &of->rules[r];

		for (size_t i = 1; i < rule->vms_n && rule->must && !rule->apart; i++) {
			uint32_t a = first_of(assignment->bundle, rule->vms[0]);
			uint32_t b = first_of(assignment->bundle, rule->vms[i]);

			assignment->bundle[a > b ? a : b] = a > b ? b : a;
		}
	}
	/* Each points at a lower one, which has its first already. */
	for (uint32_t v = 0; v < of->vms_n; v++)
		assignment->bundle[v] = assignment->bundle[assignment->bundle[v]];
}

int64_t assignment_size(const struct assignment *assignment, const int64_t *takes, int *ret_mostly)
{
	int64_t size = 0;

	if (ret_mostly)
		*ret_mostly = PLAN_MEMORY;
	for (int r = 0; r < PLAN_HARD; r++) {
		int64_t part = assignment_part(&assignment->all, r, takes[r]);

		if (part > size && ret_mostly)
			*ret_mostly = r;
		size = part > size ? part : size;
	}
	return size;
}

/*
 * The order in which VMs are placed: important ones first, of those the large ones; a bundle is as
 * important as its first member, and as large as all. In one number: 11 bits for the priority, 2
 * for its part in yielding, 27 for the size, 16 for the bundle.
 */
enum { PART_BITS = 2, SIZE_BITS = 27, BUNDLE_BITS = 16, PRIORITY_MAX = 1000 };
enum { PART_MEEK = 1, PART_YIELDS = 2 };

static void learn_order(struct assignment *assignment)
{
	const struct plan_cluster *of = assignment->of;
	static const int64_t size_max = (INT64_C(1) << SIZE_BITS) - 1;
	int64_t *size = mem_new_array(int64_t, of->vms_n);
	int *priority = mem_new_array(int, of->vms_n);
	uint8_t *part = mem_new_array(uint8_t, of->vms_n);

	for (uint32_t v = 0; v < of->vms_n; v++) {
		uint32_t first = assignment->bundle[v];

		size[first] += assignment_size(assignment, of->vms[v].takes, NULL);
		if (first == v || priority[first] < of->vms[v].priority)
			priority[first] = of->vms[v].priority;
		part[first] |= of->vms[v].yields ? PART_YIELDS : 0;
		part[first] |= of->vms[v].is_meek ? PART_MEEK : 0;
	}
	for (uint32_t v = 0; v < of->vms_n; v++) {
		uint32_t first = assignment->bundle[v];
		int64_t large = size[first] < size_max ? size[first] : size_max;
		uint64_t class;

		assert(abs(priority[first]) <= PRIORITY_MAX);
		class = (uint64_t)(PRIORITY_MAX - priority[first]) << PART_BITS | part[first];
		assignment->turn[v] = class << (SIZE_BITS + BUNDLE_BITS) |
				      (uint64_t)(size_max - large) << BUNDLE_BITS | first;
	}
	free(size);
	free(priority);
	free(part);
}

uint64_t assignment_class(const struct assignment *assignment, uint32_t vm)
{
	return assignment->turn[vm] >> (SIZE_BITS + BUNDLE_BITS);
}

bool assignment_is_meek(const struct assignment *assignment, uint32_t vm)
{
	return assignment_class(assignment, vm) & PART_MEEK;
}

static int compare_keys(const void *a, const void *b)
{
	return (*(const uint64_t *)a > *(const uint64_t *)b) -
	       (*(const uint64_t *)a < *(const uint64_t *)b);
}

static void learn_yielders(struct assignment *assignment)
{
	const struct plan_cluster *of = assignment->of;
	uint64_t *keys = mem_new_array(uint64_t, of->vms_n);
	size_t n = 0;

	for (uint32_t v = 0; v < of->vms_n; v++) {
		const int64_t *takes = of->vms[v].takes;
		int64_t mib = takes[PLAN_MEMORY] + takes[PLAN_PAGES_2M] + takes[PLAN_PAGES_1G];

		if (of->vms[v].yields)
			keys[n++] = (uint64_t)(3 * PLAN_ANY - mib) << BUNDLE_BITS | v;
	}
	if (n)
		qsort(keys, n, sizeof(*keys), compare_keys);
	assignment->yielders = mem_new_array(uint32_t, n);
	assignment->yielders_n = n;
	for (size_t i = 0; i < n; i++)
		assignment->yielders[i] = keys[i] & (PLAN_VMS - 1);
	free(keys);
}

int assignment_priority(const struct assignment *assignment, uint32_t vm)
{
	return PRIORITY_MAX - (int)(assignment_class(assignment, vm) >> PART_BITS);
}

struct assignment *assignment_new(const struct plan_cluster *cluster)
{
	struct assignment *assignment = mem_new(struct assignment);

	assert(cluster->nodes_n <= PLAN_NODES && cluster->vms_n <= PLAN_VMS);
	assignment->of = cluster;
	assignment->on = mem_new_array(uint64_t, cluster->vms_n);
	assignment->rule = mem_new_array(struct assignment_rule, cluster->rules_n);
	assignment->bundle = mem_new_array(uint32_t, cluster->vms_n);
	assignment->turn = mem_new_array(uint64_t, cluster->vms_n);
	assignment->ties_of = mem_new_array(uint32_t, cluster->vms_n + 1);
	learn_nodes(assignment);
	learn_rules(assignment);
	learn_bundles(assignment);
	learn_order(assignment);
	learn_yielders(assignment);
	assignment_reset(assignment);
	return assignment;
}

void assignment_free(struct assignment *assignment)
{
	free(assignment->on);
	free(assignment->rule);
	free(assignment->bundle);
	free(assignment->turn);
	free(assignment->ties);
	free(assignment->ties_of);
	free(assignment->yielders);
	free(assignment->leavers);
	free(assignment);
}

/* ---- where VMs are ---- */

static void usage_add(struct assignment *assignment, const int64_t *takes, uint64_t mask, int sign)
{
	for (; mask; mask &= mask - 1) {
		int64_t *used = assignment->use.used[__builtin_ctzll(mask)];

		for (int r = 0; r < PLAN_RESOURCES; r++)
			used[r] += sign * takes[r];
	}
}

static void count_member(struct assignment *assignment, uint32_t vm, uint64_t on, int sign)
{
	for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++) {
		struct assignment_rule *rule = &assignment->rule[assignment->ties[t]];

		rule->placed += on ? sign : 0;
		for (uint64_t left = on; left; left &= left - 1) {
			int32_t *members = &rule->members[__builtin_ctzll(left)];

			*members += sign;
			if (*members)
				rule->on |= left & -left;
			else
				rule->on &= ~(left & -left);
		}
	}
}

static int64_t part_of_memory(const struct assignment *assignment, uint32_t node,
			      const int64_t *takes)
{
	return assignment_part(&assignment->node[node - 1], PLAN_MEMORY,
			       assignment->use.used[node - 1][PLAN_MEMORY] + takes[PLAN_MEMORY]);
}

/* The load of its processors or its network, whichever is higher. */
static int64_t part_measured(const struct assignment *assignment, uint32_t n, const int64_t *takes)
{
	const struct assignment_node *node = &assignment->node[n - 1];
	const int64_t *used = assignment->use.used[n - 1];
	int64_t cpu = assignment_part(node, PLAN_CPU, used[PLAN_CPU] + takes[PLAN_CPU]);
	int64_t net = assignment_part(node, PLAN_NET, used[PLAN_NET] + takes[PLAN_NET]);

	return cpu > net ? cpu : net;
}

/*
 * The node with the lowest burden is the emptiest. Measured load changes every minute, and a little
 * of it does no harm, so it counts by its square. Memory always counts as well: otherwise all VMs
 * placed in that minute would go to one node. A node that is full by its load comes after all that
 * are not. Load counts in steps, the first at an eighth of the node: otherwise its noise would
 * decide between equal nodes, and a plan would be void with the next report.
 *
 * The CPU load that counts is the one which the node exceeds with a chance of about 3 %: its mean
 * and two deviations.
 */
enum { FULL = 1 << 20, BURDEN_STEP = FULL / 128, DEVIATIONS = 2 };

static int64_t node_fullness(const struct assignment *assignment, uint32_t node,
			     const int64_t *takes)
{
	const int64_t *used = assignment->use.used[node - 1];
	int64_t variance = used[PLAN_CPU_VARIANCE] + takes[PLAN_CPU_VARIANCE];
	int64_t memory = part_of_memory(assignment, node, takes);
	int64_t measured = part_measured(assignment, node, takes);

	if (measured >= FULL)
		return memory + 2 * (int64_t)FULL;
	if (variance)
		measured += assignment_part(&assignment->node[node - 1], PLAN_CPU,
					    DEVIATIONS * forecast_deviation(variance));
	measured = measured * measured / FULL / 2 / BURDEN_STEP * BURDEN_STEP;
	return memory + (measured < FULL ? measured : FULL);
}

/* Emptier ones first, of equals the lower number. */
static bool node_is_emptier(const struct assignment_use *use, uint8_t a, uint8_t b)
{
	return use->fullness[a] != use->fullness[b] ? use->fullness[a] < use->fullness[b] : a < b;
}

/* Nodes that have changed go to their places in the order. */
static void sort_in(struct assignment *assignment, uint64_t changed)
{
	struct assignment_use *use = &assignment->use;
	uint8_t *order = use->order;

	for (; changed; changed &= changed - 1) {
		uint8_t node = (uint8_t)__builtin_ctzll(changed);
		size_t i = 0;

		use->fullness[node] = node_fullness(assignment, node + 1u, nothing);
		while (order[i] != node)
			i++;
		for (; i > 0 && node_is_emptier(use, node, order[i - 1]); i--)
			order[i] = order[i - 1];
		for (; i + 1 < PLAN_NODES && node_is_emptier(use, order[i + 1], node); i++)
			order[i] = order[i + 1];
		order[i] = node;
	}
}

static void note_leaver(struct assignment *assignment, struct assignment_leaver leaver)
{
	size_t n = assignment->leavers_n++;

	if (!(n & (n - 1)))
		assignment->leavers = mem_resize(assignment->leavers, 2 * n + 1, sizeof(leaver));
	assignment->leavers[n] = leaver;
	assignment->use.leaving_nodes |= plan_bit(leaver.node);
	for (int r = 0; r < PLAN_HARD; r++)
		assignment->use.leaving[leaver.node - 1][r] +=
			assignment->of->vms[leaver.vm].takes[r];
}

void assignment_reset(struct assignment *assignment)
{
	const struct plan_cluster *of = assignment->of;

	memset(&assignment->use, 0, sizeof(assignment->use));
	for (size_t n = 0; n < PLAN_NODES; n++)
		assignment->use.order[n] = (uint8_t)n;
	for (size_t i = 0; i < of->nodes_n; i++)
		memcpy(assignment->use.used[of->nodes[i].node - 1], of->nodes[i].uses,
		       sizeof(of->nodes[i].uses));
	memset(assignment->rule, 0, of->rules_n * sizeof(*assignment->rule));
	assignment->leavers_n = 0;
	for (uint32_t v = 0; v < of->vms_n; v++) {
		for (uint64_t left = of->vms[v].on & of->vms[v].leaves; left; left &= left - 1)
			note_leaver(assignment,
				    (struct assignment_leaver){ v, v, plan_lowest(left) });
		assignment->on[v] = of->vms[v].on & ~of->vms[v].leaves;
		usage_add(assignment, of->vms[v].takes, assignment->on[v], +1);
		count_member(assignment, v, assignment->on[v], +1);
	}
	sort_in(assignment, UINT64_MAX);
}

void assignment_set(struct assignment *assignment, uint32_t vm, uint64_t on)
{
	const int64_t *takes = assignment->of->vms[vm].takes;
	uint64_t was = assignment->on[vm];

	usage_add(assignment, takes, was & ~on, -1);
	usage_add(assignment, takes, on & ~was, +1);
	sort_in(assignment, was ^ on);
	count_member(assignment, vm, was, -1);
	count_member(assignment, vm, on, +1);
	assignment->on[vm] = on;
}

void assignment_lift(struct assignment *assignment, const uint32_t *vms, size_t n)
{
	uint64_t changed = 0;

	for (size_t i = 0; i < n; i++) {
		uint64_t *on = &assignment->on[vms[i]];

		usage_add(assignment, assignment->of->vms[vms[i]].takes, *on, -1);
		count_member(assignment, vms[i], *on, -1);
		changed |= *on;
		*on = 0;
	}
	sort_in(assignment, changed);
}

void assignment_push_out(struct assignment *assignment, uint32_t vm, uint32_t for_vm)
{
	note_leaver(assignment,
		    (struct assignment_leaver){ vm, for_vm, plan_lowest(assignment->on[vm]) });
	assignment_set(assignment, vm, 0);
}

void assignment_forget_leavers(struct assignment *assignment)
{
	memset(assignment->use.leaving, 0, sizeof(assignment->use.leaving));
	assignment->use.leaving_nodes = 0;
	assignment->leavers_n = 0;
}

static bool is_member_of(const struct assignment *assignment, uint32_t vm, uint32_t rule)
{
	for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++)
		if (assignment->ties[t] == rule)
			return true;
	return false;
}

bool assignment_meets_leaver(const struct assignment *assignment, uint32_t vm)
{
	for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++) {
		const struct plan_rule *rule = &assignment->of->rules[assignment->ties[t]];

		for (size_t i = 0; rule->must && rule->apart && i < assignment->leavers_n; i++)
			if (is_member_of(assignment, assignment->leavers[i].vm,
					 assignment->ties[t]) &&
			    (plan_rule_scope(assignment->of, rule, assignment->leavers[i].node) &
			     assignment->on[vm]))
				return true;
	}
	return false;
}

void assignment_lend(struct assignment *assignment, uint32_t node, const int64_t *amount, int sign)
{
	usage_add(assignment, amount, plan_bit(node), -sign);
	sort_in(assignment, plan_bit(node));
}

void assignment_try(struct assignment *assignment, const uint32_t *vms, size_t n,
		    struct assignment_try *ret)
{
	*ret = (struct assignment_try){ .vms = vms, .vms_n = n, .use = assignment->use,
					.leavers_n = assignment->leavers_n };
	ret->on = mem_new_array(uint64_t, n);
	for (size_t i = 0; i < n; i++)
		ret->on[i] = assignment->on[vms[i]];
}

void assignment_end_try(struct assignment *assignment, struct assignment_try *tried)
{
	while (assignment->leavers_n > tried->leavers_n) {
		struct assignment_leaver leaver = assignment->leavers[--assignment->leavers_n];

		assignment_set(assignment, leaver.vm, plan_bit(leaver.node));
	}
	assignment->use = tried->use;
	for (size_t i = 0; i < tried->vms_n; i++) {
		uint64_t *on = &assignment->on[tried->vms[i]];

		count_member(assignment, tried->vms[i], *on, -1);
		count_member(assignment, tried->vms[i], tried->on[i], +1);
		*on = tried->on[i];
	}
	free(tried->on);
}

/* ---- where one could be ---- */

int assignment_lacks(const struct assignment *assignment, uint32_t node, const int64_t *takes,
		     const int64_t *less)
{
	const int64_t *has = assignment->node[node - 1].has, *used = assignment->use.used[node - 1];
	int r = 0;

	while (r < PLAN_HARD && (!takes[r] || used[r] - less[r] + takes[r] <= has[r]))
		r++;
	return r;
}

static bool node_has_room(const struct assignment *assignment, uint32_t node, const int64_t *takes)
{
	return assignment_lacks(assignment, node, takes, nothing) == PLAN_HARD;
}

uint64_t assignment_fitting(struct assignment *assignment, const int64_t *takes, uint64_t among)
{
	uint64_t fitting = 0;

	for (uint64_t left = among & assignment->nodes; left; left &= left - 1) {
		if (node_has_room(assignment, plan_lowest(left), takes))
			fitting |= left & -left;
		assignment->evaluations++;
	}
	return fitting;
}

int64_t assignment_fullness(const struct assignment *assignment, uint32_t node,
			    const int64_t *takes)
{
	int64_t memory = part_of_memory(assignment, node, takes);
	int64_t measured = part_measured(assignment, node, takes);

	return memory > measured ? memory : measured;
}

uint32_t assignment_emptiest(struct assignment *assignment, const int64_t *takes, uint64_t among)
{
	const struct assignment_use *use = &assignment->use;
	int64_t least = INT64_MAX;
	uint32_t best = 0;

	among &= assignment->nodes;
	/* With it on them, none gets emptier: once they are fuller than the best, the rest is. */
	for (size_t i = 0; i < PLAN_NODES && use->fullness[use->order[i]] <= least; i++) {
		uint32_t node = use->order[i] + 1u;
		int64_t then;

		if (!(among & plan_bit(node)))
			continue;
		assignment->evaluations++;
		if (!node_has_room(assignment, node, takes))
			continue;
		then = node_fullness(assignment, node, takes);
		if (then < least || (then == least && node < best)) {
			least = then;
			best = node;
		}
	}
	return best;
}

/* Nodes that have as many of the rule's other VMs as that, or more. */
static uint64_t nodes_having_peers(const struct assignment *assignment,
				   const struct assignment_rule *rule, uint32_t vm, int32_t others)
{
	uint64_t found = 0;

	for (uint64_t left = rule->on; left; left &= left - 1) {
		int n = __builtin_ctzll(left);

		if (rule->members[n] - (int32_t)(assignment->on[vm] >> n & 1) >= others)
			found |= left & -left;
	}
	return found;
}

/* The rule's other VMs on these nodes. One that moves between two of them counts twice. */
static int32_t count_peers(const struct assignment *assignment, const struct assignment_rule *rule,
			   uint32_t vm, uint64_t nodes)
{
	int32_t peers = -__builtin_popcountll(assignment->on[vm] & nodes);

	for (uint64_t left = rule->on & nodes; left; left &= left - 1)
		peers += rule->members[__builtin_ctzll(left)];
	return peers;
}

/* The nodes whose failure domain has the fewest; of those, the ones that have the fewest. */
static uint64_t nodes_least_crowded(const struct assignment *assignment,
				    const struct assignment_rule *rule, uint32_t vm, uint64_t among)
{
	int64_t least = INT64_MAX;
	uint64_t best = 0;

	for (; among; among &= among - 1) {
		uint64_t node = among & -among, domain = assignment->domain[__builtin_ctzll(among)];
		int64_t crowd = (int64_t)count_peers(assignment, rule, vm, domain) * 2 * PLAN_VMS +
				count_peers(assignment, rule, vm, node);

		best = crowd < least ? node : crowd == least ? best | node : best;
		least = crowd < least ? crowd : least;
	}
	return best;
}

static uint64_t nodes_below_most(const struct assignment *assignment, uint32_t r, uint32_t vm,
				 uint64_t among)
{
	const struct plan_rule *of = &assignment->of->rules[r];
	const struct assignment_rule *rule = &assignment->rule[r];
	uint64_t scope;

	for (uint64_t left = rule->on; left; left &= ~scope) {
		scope = (left & -left) |
			(of->by_domain ? assignment->domain[__builtin_ctzll(left)] : 0);
		if (count_peers(assignment, rule, vm, scope) >= (of->most ? (int32_t)of->most : 1))
			among &= ~scope;
	}
	return among;
}

uint64_t assignment_keeping(const struct assignment *assignment, uint32_t r, uint32_t vm,
			    uint64_t among)
{
	const struct plan_rule *of = &assignment->of->rules[r];
	const struct assignment_rule *rule = &assignment->rule[r];
	int32_t others = rule->placed - (assignment->on[vm] != 0);
	uint64_t all;

	if (!others)
		return among;
	if (plan_rule_is_even(of))
		return nodes_least_crowded(assignment, rule, vm, among);
	if (of->by_domain || of->most > 1)
		return nodes_below_most(assignment, r, vm, among);
	if (of->apart)
		return among & ~(assignment->on[vm] ? nodes_having_peers(assignment, rule, vm, 1)
						    : rule->on);
	all = nodes_having_peers(assignment, rule, vm, others);
	/* They are not together. One that is nowhere joins any of them, the rest stays. */
	if (!all)
		all = assignment->on[vm] ? assignment->on[vm] : rule->on;
	return among & all;
}

uint64_t assignment_ruled(const struct assignment *assignment, uint32_t vm, uint64_t among)
{
	for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++)
		if (assignment->of->rules[assignment->ties[t]].must)
			among = assignment_keeping(assignment, assignment->ties[t], vm, among);
	return among;
}

uint64_t assignment_liked(const struct assignment *assignment, uint32_t vm, uint64_t among)
{
	/* Being apart is what keeps a service alive; so that comes first. */
	for (int apart = 1; apart >= 0; apart--)
		for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++) {
			const struct plan_rule *rule = &assignment->of->rules[assignment->ties[t]];
			uint64_t good;

			if (rule->must || rule->apart != apart)
				continue;
			good = assignment_keeping(assignment, assignment->ties[t], vm, among);
			among = good ? good : among;
		}
	return among;
}

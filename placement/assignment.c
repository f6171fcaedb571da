/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/assignment.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

static const int64_t nothing[PLAN_RESOURCES];

bool assignment_has_rules(const struct assignment *board, uint32_t vm)
{
	return board->ties_of[vm] != board->ties_of[vm + 1];
}

/* ---- what does not change while plans are made ---- */

static void learn_nodes(struct assignment *board)
{
	for (size_t i = 0; i < board->of->nodes_n; i++) {
		const struct plan_node *node = &board->of->nodes[i];
		struct assignment_node *here;

		assert(plan_bit(node->node));
		here = &board->node[node->node - 1];
		board->nodes |= plan_bit(node->node);
		for (int r = 0; r < PLAN_RESOURCES; r++) {
			here->has[r] = node->has[r];
			if (node->has[r] < PLAN_ANY)
				here->scale[r] = assignment_scale(node->has[r]);
			if (r < PLAN_HARD)
				board->all.has[r] += node->has[r];
		}
	}
	for (int r = 0; r < PLAN_HARD; r++)
		board->all.scale[r] = assignment_scale(board->all.has[r]);
}

static void learn_rules(struct assignment *board)
{
	const struct plan_cluster *of = board->of;
	size_t n = 0;
	uint32_t *next = mem_new_array(uint32_t, of->vms_n + 1);

	for (size_t r = 0; r < of->rules_n; r++) {
		for (size_t i = 0; i < of->rules[r].vms_n; i++)
			board->ties_of[of->rules[r].vms[i] + 1]++;
		n += of->rules[r].vms_n;
	}
	for (size_t v = 0; v < of->vms_n; v++)
		board->ties_of[v + 1] += board->ties_of[v];
	memcpy(next, board->ties_of, (of->vms_n + 1) * sizeof(*next));
	board->ties = mem_new_array(uint32_t, n);
	for (size_t r = 0; r < of->rules_n; r++)
		for (size_t i = 0; i < of->rules[r].vms_n; i++)
			board->ties[next[of->rules[r].vms[i]]++] = (uint32_t)r;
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
static void learn_bundles(struct assignment *board)
{
	const struct plan_cluster *of = board->of;

	for (uint32_t v = 0; v < of->vms_n; v++)
		board->bundle[v] = v;
	for (size_t r = 0; r < of->rules_n; r++) {
		const struct plan_rule *rule = &of->rules[r];

		for (size_t i = 1; i < rule->vms_n && rule->must && !rule->apart; i++) {
			uint32_t a = first_of(board->bundle, rule->vms[0]);
			uint32_t b = first_of(board->bundle, rule->vms[i]);

			board->bundle[a > b ? a : b] = a > b ? b : a;
		}
	}
	/* Each points at a lower one, which has its first already. */
	for (uint32_t v = 0; v < of->vms_n; v++)
		board->bundle[v] = board->bundle[board->bundle[v]];
}

int64_t assignment_size(const struct assignment *board, const int64_t *takes, int *ret_mostly)
{
	int64_t size = 0;

	if (ret_mostly)
		*ret_mostly = PLAN_MEMORY;
	for (int r = 0; r < PLAN_HARD; r++) {
		int64_t part = assignment_part(&board->all, r, takes[r]);

		if (part > size && ret_mostly)
			*ret_mostly = r;
		size = part > size ? part : size;
	}
	return size;
}

/*
 * The order in which VMs are placed: important ones first, of those the large ones; a bundle is as
 * important as its first member, and as large as all. In one number: 11 bits for the priority, 27
 * for the size, 16 for the bundle.
 */
enum { SIZE_BITS = 27, BUNDLE_BITS = 16, PRIORITY_MAX = 1000 };

static void learn_order(struct assignment *board)
{
	const struct plan_cluster *of = board->of;
	static const int64_t size_max = (INT64_C(1) << SIZE_BITS) - 1;
	int64_t *size = mem_new_array(int64_t, of->vms_n);
	int *priority = mem_new_array(int, of->vms_n);

	for (uint32_t v = 0; v < of->vms_n; v++) {
		uint32_t first = board->bundle[v];

		size[first] += assignment_size(board, of->vms[v].takes, NULL);
		if (first == v || priority[first] < of->vms[v].priority)
			priority[first] = of->vms[v].priority;
	}
	for (uint32_t v = 0; v < of->vms_n; v++) {
		uint32_t first = board->bundle[v];
		int64_t large = size[first] < size_max ? size[first] : size_max;

		assert(abs(priority[first]) <= PRIORITY_MAX);
		board->turn[v] = (uint64_t)(PRIORITY_MAX - priority[first])
					 << (SIZE_BITS + BUNDLE_BITS) |
				 (uint64_t)(size_max - large) << BUNDLE_BITS | first;
	}
	free(size);
	free(priority);
}

int assignment_priority(const struct assignment *board, uint32_t vm)
{
	return PRIORITY_MAX - (int)(board->turn[vm] >> (SIZE_BITS + BUNDLE_BITS));
}

struct assignment *assignment_new(const struct plan_cluster *cluster)
{
	struct assignment *board = mem_new(struct assignment);

	assert(cluster->nodes_n <= PLAN_NODES && cluster->vms_n <= PLAN_VMS);
	board->of = cluster;
	board->on = mem_new_array(uint64_t, cluster->vms_n);
	board->rule = mem_new_array(struct assignment_rule, cluster->rules_n);
	board->bundle = mem_new_array(uint32_t, cluster->vms_n);
	board->turn = mem_new_array(uint64_t, cluster->vms_n);
	board->ties_of = mem_new_array(uint32_t, cluster->vms_n + 1);
	learn_nodes(board);
	learn_rules(board);
	learn_bundles(board);
	learn_order(board);
	assignment_reset(board);
	return board;
}

void assignment_free(struct assignment *board)
{
	free(board->on);
	free(board->rule);
	free(board->bundle);
	free(board->turn);
	free(board->ties);
	free(board->ties_of);
	free(board);
}

/* ---- where VMs are ---- */

static void usage_add(struct assignment *board, const int64_t *takes, uint64_t mask, int sign)
{
	for (; mask; mask &= mask - 1) {
		int64_t *used = board->use.used[__builtin_ctzll(mask)];

		for (int r = 0; r < PLAN_RESOURCES; r++)
			used[r] += sign * takes[r];
	}
}

static void count_member(struct assignment *board, uint32_t vm, uint64_t on, int sign)
{
	for (uint32_t t = board->ties_of[vm]; t < board->ties_of[vm + 1]; t++) {
		struct assignment_rule *rule = &board->rule[board->ties[t]];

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

static int64_t part_of_memory(const struct assignment *board, uint32_t node, const int64_t *takes)
{
	return assignment_part(&board->node[node - 1], PLAN_MEMORY,
			       board->use.used[node - 1][PLAN_MEMORY] + takes[PLAN_MEMORY]);
}

/* The load of its processors or its network, whichever is higher. */
static int64_t part_measured(const struct assignment *board, uint32_t n, const int64_t *takes)
{
	const struct assignment_node *node = &board->node[n - 1];
	const int64_t *used = board->use.used[n - 1];
	int64_t cpu = assignment_part(node, PLAN_CPU, used[PLAN_CPU] + takes[PLAN_CPU]);
	int64_t net = assignment_part(node, PLAN_NET, used[PLAN_NET] + takes[PLAN_NET]);

	return cpu > net ? cpu : net;
}

/*
 * The node with the lowest burden is the emptiest. Measured load changes every minute, and a little
 * of it does no harm, so it counts by its square. Memory always counts as well: otherwise all VMs
 * placed in that minute would go to one node. A node that is full by its load comes after all that
 * are not.
 */
enum { FULL = 1 << 20 };

static int64_t node_fullness(const struct assignment *board, uint32_t node, const int64_t *takes)
{
	int64_t measured = part_measured(board, node, takes);

	return part_of_memory(board, node, takes) +
	       (measured < FULL ? measured * measured / FULL / 2 : 2 * (int64_t)FULL);
}

/* Emptier ones first, of equals the lower number. */
static bool node_is_emptier(const struct assignment_use *use, uint8_t a, uint8_t b)
{
	return use->fullness[a] != use->fullness[b] ? use->fullness[a] < use->fullness[b] : a < b;
}

/* Nodes that have changed go to their places in the order. */
static void sort_in(struct assignment *board, uint64_t changed)
{
	struct assignment_use *use = &board->use;
	uint8_t *order = use->order;

	for (; changed; changed &= changed - 1) {
		uint8_t node = (uint8_t)__builtin_ctzll(changed);
		size_t i = 0;

		use->fullness[node] = node_fullness(board, node + 1u, nothing);
		while (order[i] != node)
			i++;
		for (; i > 0 && node_is_emptier(use, node, order[i - 1]); i--)
			order[i] = order[i - 1];
		for (; i + 1 < PLAN_NODES && node_is_emptier(use, order[i + 1], node); i++)
			order[i] = order[i + 1];
		order[i] = node;
	}
}

void assignment_reset(struct assignment *board)
{
	const struct plan_cluster *of = board->of;

	memset(&board->use, 0, sizeof(board->use));
	for (size_t n = 0; n < PLAN_NODES; n++)
		board->use.order[n] = (uint8_t)n;
	for (size_t i = 0; i < of->nodes_n; i++)
		memcpy(board->use.used[of->nodes[i].node - 1], of->nodes[i].uses,
		       sizeof(of->nodes[i].uses));
	memset(board->rule, 0, of->rules_n * sizeof(*board->rule));
	for (uint32_t v = 0; v < of->vms_n; v++) {
		board->on[v] = of->vms[v].on;
		usage_add(board, of->vms[v].takes, board->on[v], +1);
		count_member(board, v, board->on[v], +1);
	}
	sort_in(board, UINT64_MAX);
}

void assignment_set(struct assignment *board, uint32_t vm, uint64_t on)
{
	const int64_t *takes = board->of->vms[vm].takes;
	uint64_t was = board->on[vm];

	usage_add(board, takes, was & ~on, -1);
	usage_add(board, takes, on & ~was, +1);
	sort_in(board, was ^ on);
	count_member(board, vm, was, -1);
	count_member(board, vm, on, +1);
	board->on[vm] = on;
}

void assignment_lift(struct assignment *board, const uint32_t *vms, size_t n)
{
	uint64_t changed = 0;

	for (size_t i = 0; i < n; i++) {
		uint64_t *on = &board->on[vms[i]];

		usage_add(board, board->of->vms[vms[i]].takes, *on, -1);
		count_member(board, vms[i], *on, -1);
		changed |= *on;
		*on = 0;
	}
	sort_in(board, changed);
}

void assignment_try(struct assignment *board, const uint32_t *vms, size_t n,
		    struct assignment_try *ret)
{
	*ret = (struct assignment_try){ .vms = vms, .vms_n = n, .use = board->use };
	ret->on = mem_new_array(uint64_t, n);
	for (size_t i = 0; i < n; i++)
		ret->on[i] = board->on[vms[i]];
}

void assignment_end_try(struct assignment *board, struct assignment_try *tried)
{
	board->use = tried->use;
	for (size_t i = 0; i < tried->vms_n; i++) {
		uint64_t *on = &board->on[tried->vms[i]];

		count_member(board, tried->vms[i], *on, -1);
		count_member(board, tried->vms[i], tried->on[i], +1);
		*on = tried->on[i];
	}
	free(tried->on);
}

/* ---- where one could be ---- */

int assignment_lacks(const struct assignment *board, uint32_t node, const int64_t *takes,
		     const int64_t *less)
{
	const int64_t *has = board->node[node - 1].has, *used = board->use.used[node - 1];
	int r = 0;

	while (r < PLAN_HARD && (!takes[r] || used[r] - less[r] + takes[r] <= has[r]))
		r++;
	return r;
}

static bool node_has_room(const struct assignment *board, uint32_t node, const int64_t *takes)
{
	return assignment_lacks(board, node, takes, nothing) == PLAN_HARD;
}

uint64_t assignment_fitting(struct assignment *board, const int64_t *takes, uint64_t among)
{
	uint64_t fitting = 0;

	for (uint64_t left = among & board->nodes; left; left &= left - 1) {
		if (node_has_room(board, plan_lowest(left), takes))
			fitting |= left & -left;
		board->evaluations++;
	}
	return fitting;
}

int64_t assignment_fullness(const struct assignment *board, uint32_t node, const int64_t *takes)
{
	int64_t memory = part_of_memory(board, node, takes);
	int64_t measured = part_measured(board, node, takes);

	return memory > measured ? memory : measured;
}

uint32_t assignment_emptiest(struct assignment *board, const int64_t *takes, uint64_t among)
{
	const struct assignment_use *use = &board->use;
	int64_t least = INT64_MAX;
	uint32_t best = 0;

	among &= board->nodes;
	/* With it on them, none gets emptier: once they are fuller than the best, the rest is. */
	for (size_t i = 0; i < PLAN_NODES && use->fullness[use->order[i]] <= least; i++) {
		uint32_t node = use->order[i] + 1u;
		int64_t then;

		if (!(among & plan_bit(node)))
			continue;
		board->evaluations++;
		if (!node_has_room(board, node, takes))
			continue;
		then = node_fullness(board, node, takes);
		if (then < least || (then == least && node < best)) {
			least = then;
			best = node;
		}
	}
	return best;
}

/* Nodes that have as many of the rule's other VMs as that, or more. */
static uint64_t nodes_having_peers(const struct assignment *board,
				   const struct assignment_rule *rule, uint32_t vm, int32_t others)
{
	uint64_t found = 0;

	for (uint64_t left = rule->on; left; left &= left - 1) {
		int n = __builtin_ctzll(left);

		if (rule->members[n] - (int32_t)(board->on[vm] >> n & 1) >= others)
			found |= left & -left;
	}
	return found;
}

uint64_t assignment_keeping(const struct assignment *board, uint32_t r, uint32_t vm, uint64_t among)
{
	const struct assignment_rule *rule = &board->rule[r];
	int32_t others = rule->placed - (board->on[vm] != 0);
	uint64_t all;

	if (!others)
		return among;
	if (board->of->rules[r].apart)
		return among & ~(board->on[vm] ? nodes_having_peers(board, rule, vm, 1) : rule->on);
	all = nodes_having_peers(board, rule, vm, others);
	/* They are not together. One that is nowhere joins any of them, the rest stays. */
	if (!all)
		all = board->on[vm] ? board->on[vm] : rule->on;
	return among & all;
}

uint64_t assignment_ruled(const struct assignment *board, uint32_t vm, uint64_t among)
{
	for (uint32_t t = board->ties_of[vm]; t < board->ties_of[vm + 1]; t++)
		if (board->of->rules[board->ties[t]].must)
			among = assignment_keeping(board, board->ties[t], vm, among);
	return among;
}

uint64_t assignment_liked(const struct assignment *board, uint32_t vm, uint64_t among)
{
	/* Being apart is what keeps a service alive; so that comes first. */
	for (int apart = 1; apart >= 0; apart--)
		for (uint32_t t = board->ties_of[vm]; t < board->ties_of[vm + 1]; t++) {
			const struct plan_rule *rule = &board->of->rules[board->ties[t]];
			uint64_t good;

			if (rule->must || rule->apart != apart)
				continue;
			good = assignment_keeping(board, board->ties[t], vm, among);
			among = good ? good : among;
		}
	return among;
}

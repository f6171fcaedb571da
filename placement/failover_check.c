/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/failover_check.h"

#include <stdlib.h>

#include "base/mem.h"
#include "placement/node_vms.h"
#include "placement/place.h"

/* All pairs of 64 nodes are 2016, all threes of 24 are 2024. */
enum { CASES = 4096, QUICK = 20 * 1000, SECOND_LOOKS = 8 };
/*
 * Some hundred milliseconds: then, with an open case found, the exact number is not worth the wait.
 */
enum { ENOUGH = 50 * 1000 * 1000 };

/* The question that each case answers. */
struct question {
	struct assignment *assignment;
	struct node_vms node_vms;
	uint32_t *lost;			/* VMs that are nowhere else */
	size_t lost_n;
	size_t wanted_n;		/* the first of them; no other node ever takes the rest */
};

static void find_lost(struct question *q, uint64_t dead)
{
	q->lost_n = 0;
	q->wanted_n = 0;
	for (uint64_t left = dead; left; left &= left - 1) {
		uint32_t node = plan_lowest(left);

		for (size_t t = q->node_vms.first[node - 1]; t < q->node_vms.first[node]; t++) {
			uint32_t vm = q->node_vms.vms[t];
			uint64_t on = q->assignment->on[vm];

			if (on & ~dead)
				continue;
			q->lost[q->lost_n++] = vm;
			if (!(q->assignment->of->vms[vm].starts & q->assignment->nodes & ~on))
				continue;
			q->lost[q->lost_n - 1] = q->lost[q->wanted_n];
			q->lost[q->wanted_n++] = vm;
		}
	}
}

/* How many have no place if these die, and do not yield; the first of them. */
static size_t count_unplaced(struct question *q, uint64_t dead, uint64_t effort, uint32_t *ret_vm,
			     bool *ret_gave_up)
{
	struct placement_place restart = { .vms = q->lost, .vms_n = q->wanted_n, .effort = effort,
					   .yields = true };
	struct plan plan = { 0 };
	uint64_t nodes = q->assignment->nodes;
	struct assignment_try trying;
	size_t n = 0;

	assignment_try(q->assignment, q->lost, q->lost_n, &trying);
	assignment_lift(q->assignment, q->lost + q->wanted_n, q->lost_n - q->wanted_n);
	q->assignment->nodes &= ~dead;
	placement_place_plan(q->assignment, &restart, &plan);
	q->assignment->nodes = nodes;
	assignment_end_try(q->assignment, &trying);
	for (size_t i = 0; i < plan.unplaced_n; i++)
		if (!q->assignment->of->vms[plan.unplaced[i]].yields && n++ == 0)
			*ret_vm = plan.unplaced[i];
	*ret_gave_up = plan.gave_up;
	plan_free(&plan);
	return n;
}

/* ---- which sets of nodes ---- */

uint64_t failover_unit(const struct assignment *assignment, uint32_t node)
{
	return plan_bit(node) |
	       (assignment->of->fails_by_domain ? assignment->domain[node - 1] : 0);
}

unsigned failover_count_units(const struct assignment *assignment, uint64_t nodes)
{
	unsigned n = 0;

	for (; nodes; n++)
		nodes &= ~failover_unit(assignment, plan_lowest(nodes));
	return n;
}

struct sets {
	uint64_t units[PLAN_NODES];	/* the nodes that count as one loss */
	size_t units_n;
	unsigned size;
	size_t at[PLAN_NODES];		/* positions in units of the present set, ascending */
};

/* n over k, which is n at most; CASES + 1 for anything above that. */
static size_t binomial_capped(size_t n, size_t k)
{
	size_t combinations = 1;

	/* The same from the other side, where it only grows. */
	k = k < n - k ? k : n - k;
	for (size_t i = 0; i < k; i++) {
		combinations = combinations * (n - i) / (i + 1);
		if (combinations > CASES)
			return CASES + 1;
	}
	return combinations;
}

/* Adds the node's unit if it is among those that are left, and takes it from them. */
static void add_unit(const struct assignment *assignment, uint32_t node, uint64_t *left,
		     struct sets *sets)
{
	if (!(*left & plan_bit(node)))
		return;
	sets->units[sets->units_n++] = *left & failover_unit(assignment, node);
	*left &= ~failover_unit(assignment, node);
}

static int64_t memory_used_on(const struct assignment *assignment, uint64_t nodes)
{
	int64_t sum = 0;

	for (; nodes; nodes &= nodes - 1)
		sum += assignment->use.used[plan_lowest(nodes) - 1][PLAN_MEMORY];
	return sum;
}

static void leave_out_emptiest(const struct assignment *assignment, struct sets *sets)
{
	size_t worst = 0;

	for (size_t i = 1; i < sets->units_n; i++)
		if (memory_used_on(assignment, sets->units[i]) <
		    memory_used_on(assignment, sets->units[worst]))
			worst = i;
	for (sets->units_n--; worst < sets->units_n; worst++)
		sets->units[worst] = sets->units[worst + 1];
}

static uint64_t set_of(const struct sets *sets)
{
	uint64_t mask = 0;

	for (unsigned i = 0; i < sets->size; i++)
		mask |= sets->units[sets->at[i]];
	return mask;
}

static bool next_set(struct sets *sets)
{
	unsigned i = sets->size;

	while (i > 0 && sets->at[i - 1] == sets->units_n - sets->size + i - 1)
		i--;
	if (i == 0)
		return false;
	sets->at[i - 1]++;
	for (; i < sets->size; i++)
		sets->at[i] = sets->at[i - 1] + 1;
	return true;
}

/* false: there are no such sets. */
static bool first_set(const struct assignment *assignment, uint64_t alive, unsigned losses,
		      struct sets *sets, bool *ret_all)
{
	*sets = (struct sets){ .size = losses };
	for (size_t i = 0; i < assignment->of->nodes_n; i++)
		add_unit(assignment, assignment->of->nodes[i].node, &alive, sets);
	*ret_all = true;
	if (losses == 0 || losses > sets->units_n)
		return false;
	while (binomial_capped(sets->units_n, losses) > CASES) {
		leave_out_emptiest(assignment, sets);
		*ret_all = false;
	}
	for (unsigned i = 0; i < losses; i++)
		sets->at[i] = i;
	return true;
}

void failover_check_run(struct assignment *assignment, uint64_t alive, unsigned losses,
			struct failover_check *ret)
{
	struct question question = { .assignment = assignment };
	struct sets sets;
	uint64_t enough = assignment->evaluations + ENOUGH;
	unsigned second_looks = 0;
	bool more;

	*ret = (struct failover_check){ 0 };
	question.lost = mem_new_array(uint32_t, assignment->of->vms_n);
	node_vms_find(assignment, &question.node_vms);
	for (more = first_set(assignment, alive, losses, &sets, &ret->proven); more;
	     more = next_set(&sets)) {
		uint64_t dead = set_of(&sets);
		uint32_t vm = 0;
		bool gave_up;
		size_t n;

		find_lost(&question, dead);
		n = count_unplaced(&question, dead, QUICK, &vm, &gave_up);
		if (n && gave_up && second_looks++ < SECOND_LOOKS)
			n = count_unplaced(&question, dead, RESTART_EFFORT, &vm, &gave_up);
		ret->proven &= !n || !gave_up;
		ret->cases++;
		if (n && ret->cases_open++ == 0) {
			ret->nodes = dead;
			ret->vm = vm;
			ret->vms_n = n;
		}
		if (ret->cases_open && assignment->evaluations > enough) {
			ret->proven = false;
			break;
		}
	}
	free(question.lost);
	node_vms_free(&question.node_vms);
}

/* ---- set by set ---- */

size_t failover_check_sets(const struct assignment *assignment, uint64_t alive, unsigned losses,
			   uint32_t first, struct failover_set *ret, size_t max, bool *ret_all)
{
	struct sets sets = { .size = losses };
	uint64_t there = 0;
	bool more = true;
	size_t n = 0;

	for (size_t i = 0; i < assignment->of->nodes_n; i++)
		there |= plan_bit(assignment->of->nodes[i].node);
	alive &= there;
	add_unit(assignment, first, &alive, &sets);
	for (size_t i = PLAN_NODES; i-- > 0;)
		add_unit(assignment, assignment->use.order[i] + 1u, &alive, &sets);
	if (losses == 0 || losses > sets.units_n)
		more = false;
	for (unsigned i = 0; i < losses && more; i++)
		sets.at[i] = i;
	for (; more && n < max; more = next_set(&sets))
		ret[n++] = (struct failover_set){ .nodes = set_of(&sets) };
	*ret_all = !more;
	return n;
}

size_t failover_check_look(struct assignment *assignment, struct failover_set *sets, size_t n,
			   uint64_t effort)
{
	struct question question = { .assignment = assignment };
	uint64_t enough = assignment->evaluations + effort;
	size_t i;

	question.lost = mem_new_array(uint32_t, assignment->of->vms_n);
	node_vms_find(assignment, &question.node_vms);
	for (i = 0; i < n && assignment->evaluations < enough; i++) {
		find_lost(&question, sets[i].nodes);
		sets[i].lost = 0;
		for (size_t k = 0; k < question.wanted_n; k++)
			sets[i].lost += !assignment->of->vms[question.lost[k]].yields;
		sets[i].unplaced = count_unplaced(&question, sets[i].nodes, QUICK, &sets[i].vm,
						  &sets[i].gave_up);
	}
	free(question.lost);
	node_vms_free(&question.node_vms);
	return i;
}

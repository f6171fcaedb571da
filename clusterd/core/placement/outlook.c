/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/outlook.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "messages/cluster.h"
#include "messages/judge.h"
#include "placement/explain.h"
#include "placement/place.h"

enum {
	PLAN_EFFORT = 20 * 1000,	/* for one node, as in placement/failover_check.c */
	NODES_NAMED = 4,
	FRESH_MS = 10000,		/* loads change it, too */
	MANY_VMS = 1000,		/* from here on, making it takes many milliseconds, … */
	MANY_FRESH_MS = 2000,		/* … so that is not done after each change */
};

void outlook_cause_free(struct outlook_cause *cause)
{
	free(cause->nodes);
}

/* The death of some nodes, tried out on the projection. */
struct trial {
	const struct state *state;
	struct projected_usage *projected;
	const char *new_name;
	uint32_t *lost;
	uint64_t nodes;
	struct assignment_try trying;
	struct plan plan;
};

static void trial_begin(struct trial *trial, uint64_t dead)
{
	struct assignment *assignment = trial->projected->assignment;
	size_t all = assignment->of->vms_n, n = 0, wanted = 0;

	trial->lost = mem_new_array(uint32_t, all);
	for (uint32_t v = 0; v < all; v++) {
		uint64_t on = assignment->on[v];

		if (!on || (on & ~dead))
			continue;
		trial->lost[n++] = v;
		if (!(assignment->of->vms[v].starts & assignment->nodes & ~on))
			continue;
		trial->lost[n - 1] = trial->lost[wanted];
		trial->lost[wanted++] = v;
	}
	trial->nodes = assignment->nodes;
	assignment_try(assignment, trial->lost, n, &trial->trying);
	assignment_lift(assignment, trial->lost + wanted, n - wanted);
	assignment->nodes &= ~dead;
	placement_place_plan(assignment,
			     &(struct placement_place){ .vms = trial->lost, .vms_n = wanted,
							.effort = PLAN_EFFORT },
			     &trial->plan);
}

static void trial_end(struct trial *trial)
{
	trial->projected->assignment->nodes = trial->nodes;
	assignment_end_try(trial->projected->assignment, &trial->trying);
	plan_free(&trial->plan);
	free(trial->lost);
}

static const char *resource_text(enum plan_resource resource)
{
	return resource == PLAN_MEMORY	? MSG_JUDGE_MEMORY
	       : resource == PLAN_VCPUS ? MSG_JUDGE_VCPUS
					: MSG_JUDGE_PAGES;
}

static bool is_in_bundle(const struct assignment *assignment, uint32_t vm)
{
	for (uint32_t t = assignment->ties_of[vm]; t < assignment->ties_of[vm + 1]; t++) {
		const struct plan_rule *rule = &assignment->of->rules[assignment->ties[t]];

		if (rule->must && !rule->apart)
			return true;
	}
	return false;
}

static void trial_explain(const struct trial *trial, uint32_t vm, struct outlook_cause *ret)
{
	const struct node_usage *layout = &trial->projected->layout;
	struct assignment *assignment = trial->projected->assignment;
	_cleanup_(buf_free) struct buf nodes = { 0 };
	struct explain_node judged[PLAN_NODES];
	bool by_rule = false;
	size_t named = 0;

	*ret = (struct outlook_cause){ 0 };
	placement_explain_vm(assignment, vm, false, judged);
	for (size_t i = 0; i < layout->cluster.nodes_n; i++) {
		const Wire__Vm *other = state_vm(trial->state, layout->vms[judged[i].other].vm);
		bool is_rule = judged[i].verdict < JUDGE_FULL;
		char why[400];

		if (judged[i].verdict <= JUDGE_OUT_OF_IT)
			continue;
		if (is_rule) {
			place_say_rule(&layout->rules, judged[i].rule,
				       other ? other->name : trial->new_name, why, sizeof(why));
		} else if (judged[i].verdict > JUDGE_FULL && is_in_bundle(assignment, vm)) {
			record_linef(why, sizeof(why), MSG_JUDGE_GROUP);
			is_rule = true;
		} else {
			record_linef(why, sizeof(why), MSG_JUDGE_FULL,
				     resource_text(judged[i].resource));
			ret->lacking = ret->lacking ? ret->lacking
						    : resource_text(judged[i].resource);
		}
		/* The first rule is named however many nodes are full before it. */
		if (named++ < NODES_NAMED || (is_rule && !by_rule))
			buf_printf(&nodes, nodes.len ? MSG_PLACE_NEXT_NODE : MSG_PLACE_NODE,
				   node_name(trial->state, judged[i].node), why);
		by_rule |= is_rule;
	}
	if (by_rule)
		ret->nodes = buf_steal_str(&nodes);
}

void outlook_explain(const struct state *state, struct projected_usage *projected, uint64_t dead,
		     uint32_t vm, const char *new_name, struct outlook_cause *ret)
{
	struct trial trial = { state, projected, new_name };

	trial_begin(&trial, dead);
	trial_explain(&trial, vm, ret);
	trial_end(&trial);
}

/* ------------------------------------------------------------------ for all VMs */

static void kept_cause_free(void *cause)
{
	outlook_cause_free(cause);
	free(cause);
}

void outlook_free(struct outlook *outlook)
{
	idmap_free(&outlook->causes, kept_cause_free);
	*outlook = (struct outlook){ 0 };
}

static bool is_fresh(const struct outlook *outlook, const struct state *state, uint64_t ready,
		     uint64_t index, uint64_t now_ms)
{
	uint64_t age_ms = now_ms - outlook->made_ms;

	return outlook->is_made && outlook->ready == ready && age_ms < FRESH_MS &&
	       (outlook->index == index ||
		(state_count(state, WIRE__TABLE__TABLE_VM) >= MANY_VMS && age_ms < MANY_FRESH_MS));
}

void outlook_refresh(struct outlook *outlook, const struct state *state, const struct loads *loads,
		     uint64_t ready, uint64_t index, uint64_t now_ms)
{
	struct projected_usage now;

	if (is_fresh(outlook, state, ready, index, now_ms))
		return;
	outlook_free(outlook);
	*outlook = (struct outlook){ .index = index, .ready = ready, .made_ms = now_ms,
				     .is_made = true };
	projected_make(state, loads, ready, &now);
	for (uint64_t left = now.alive; left; left &= left - 1) {
		struct trial trial = { state, &now, "" };

		trial_begin(&trial, left & -left);
		for (size_t i = 0; i < trial.plan.unplaced_n; i++) {
			struct outlook_cause *cause = mem_new(struct outlook_cause);

			trial_explain(&trial, trial.plan.unplaced[i], cause);
			idmap_put(&outlook->causes, now.layout.vms[trial.plan.unplaced[i]].vm,
				  cause);
		}
		trial_end(&trial);
	}
	projected_free(&now);
}

const struct outlook_cause *outlook_of(const struct outlook *outlook, uint64_t vm)
{
	return idmap_get(&outlook->causes, vm);
}

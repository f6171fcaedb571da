/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/outlook.h"

#include <limits.h>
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
	RANKS_PER_LEAD = 16,		/* more than there are priorities */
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
	uint32_t *lost;			/* positions of the VMs that leave the dead nodes */
	size_t lost_n;
	uint64_t nodes;
	struct assignment_try trying;
	struct plan plan;
};

static void trial_place(struct trial *trial, const uint32_t *vms, size_t n, bool yields)
{
	plan_free(&trial->plan);
	trial->plan = (struct plan){ 0 };
	placement_place_plan(trial->projected->assignment,
			     &(struct placement_place){ .vms = vms, .vms_n = n,
							.effort = PLAN_EFFORT, .yields = yields },
			     &trial->plan);
}

/* Returns how many VMs can go elsewhere; they come first in trial->lost. */
static size_t trial_begin(struct trial *trial, uint64_t dead)
{
	struct assignment *assignment = trial->projected->assignment;
	size_t n = trial->lost_n, wanted = 0;

	for (size_t i = 0; i < n; i++) {
		uint32_t v = trial->lost[i];

		if (!(assignment->of->vms[v].starts & assignment->nodes & ~assignment->on[v]))
			continue;
		trial->lost[i] = trial->lost[wanted];
		trial->lost[wanted++] = v;
	}
	trial->nodes = assignment->nodes;
	assignment_try(assignment, trial->lost, n, &trial->trying);
	assignment_lift(assignment, trial->lost, n);
	assignment->nodes &= ~dead;
	return wanted;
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

/* A VM without a place is tried again with each later wave, and may keep its partners from one. */
static size_t add_waiting_partners(const struct trial *trial, size_t wanted, const bool *is_tried,
				   uint32_t *wave, size_t wave_n)
{
	const struct assignment *assignment = trial->projected->assignment;

	for (size_t i = 0; i < wanted; i++)
		if (is_tried[i] && !assignment->on[trial->lost[i]] &&
		    is_in_bundle(assignment, trial->lost[i]))
			wave[wave_n++] = trial->lost[i];
	return wave_n;
}

static struct fate *fate_at(const struct trial *trial, struct fate *fates, size_t n, uint32_t at)
{
	return &fates[outage_fate_of(fates, n, trial->projected->layout.vms[at].vm) - fates];
}

/* The leader places one priority after the other, and keeps no room for the later ones. */
static void trial_place_by_waves(struct trial *trial, size_t wanted, struct fate *fates, size_t n,
				 bool yields)
{
	_cleanup_(freep) uint32_t *wave = mem_new_array(uint32_t, wanted);
	_cleanup_(freep) int *ranks = outage_ranks(fates, n);
	_cleanup_(freep) bool *is_tried = mem_new_array(bool, wanted);
	int above = INT_MAX;

	for (size_t i = 0; i < n; i++) {
		const struct node_usage *layout = &trial->projected->layout;

		if (fates[i].vm->yielded &&
		    layout->vms[node_usage_at(layout, fates[i].vm->id)].is_meek)
			ranks[i] = -1;
		ranks[i] += fates[i].lead * RANKS_PER_LEAD;
	}
	for (size_t placed = 0, wave_n; placed < wanted; placed += wave_n) {
		int top = INT_MIN;

		wave_n = 0;
		for (size_t i = 0; i < wanted; i++) {
			int rank = ranks[fate_at(trial, fates, n, trial->lost[i]) - fates];

			is_tried[i] = rank >= above;
			if (is_tried[i] || rank < top)
				continue;
			wave_n = rank > top ? 0 : wave_n;
			top = rank;
			wave[wave_n++] = trial->lost[i];
		}
		trial_place(trial, wave,
			    add_waiting_partners(trial, wanted, is_tried, wave, wave_n),
			    yields && !fate_at(trial, fates, n, wave[0])->migrates);
		for (size_t i = 0; i < trial->plan.steps_n; i++) {
			const struct plan_step *step = &trial->plan.steps[i];

			if (step->waits)
				fate_at(trial, fates, n, step->vm)->awaits_room = true;
		}
		above = top;
	}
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

static void trial_explain(const struct trial *trial, uint32_t vm, struct outlook_cause *ret)
{
	const struct node_usage *layout = &trial->projected->layout;
	struct assignment *assignment = trial->projected->assignment;
	_cleanup_(buf_free) struct buf nodes = { 0 };
	struct explain_node judged[PLAN_NODES];
	bool by_rule = false;
	size_t named = 0;

	*ret = (struct outlook_cause){ .yields = layout->vms[vm].yields };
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
	const struct assignment *assignment = projected->assignment;

	trial.lost = mem_new_array(uint32_t, assignment->of->vms_n);
	for (uint32_t v = 0; v < assignment->of->vms_n; v++)
		if (assignment->on[v] && !(assignment->on[v] & ~dead))
			trial.lost[trial.lost_n++] = v;
	trial_place(&trial, trial.lost, trial_begin(&trial, dead), true);
	trial_explain(&trial, vm, ret);
	trial_end(&trial);
}

struct held_vm {
	uint32_t at;
	uint64_t on;
};

/* The node that has the newest memory of a VM on its way; 0: the VM is not on its way. */
static uint32_t source_of(const Wire__Vm *vm)
{
	if (vm->unmanaged)
		return 0;
	if (vm->phase == WIRE__VM__PHASE__GO)
		return vm->from;
	return vm->queued || vm->phase == WIRE__VM__PHASE__COPYING ||
			       vm->phase == WIRE__VM__PHASE__SAVING
		       ? vm->owner
		       : 0;
}

void outlook_hold(struct projected_usage *projected, uint32_t at, uint64_t on, struct buf *held)
{
	buf_append(held, &(struct held_vm){ at, projected->assignment->on[at] },
		   sizeof(struct held_vm));
	assignment_set(projected->assignment, at, on);
}

void outlook_hold_back(const struct state *state, struct projected_usage *projected,
		       const struct failure *failure, struct buf *held)
{
	struct assignment *assignment = projected->assignment;
	uint64_t sources = projected->alive & assignment->nodes;
	/* A migration can still arrive at a node that only loses a volume or an uplink. */
	bool are_dead = !failure->volume && failure->kind != FAILURE_UPLINK;

	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, v);
		uint64_t source = vm_phase_bit(source_of(vm)) & sources, on = assignment->on[v];

		if (!source || !projected_counts(vm))
			continue;
		/* The loss of a LUN does not stop the migration of a VM that has no disk there. */
		if (failure->volume && failure->volume->wwid[0] && !failure_hits(failure, vm))
			continue;
		/* A guest in a post-copy may not outlive either node. */
		if (on & failure->nodes ? !are_dead || vm->by_postcopy : !(source & failure->nodes))
			continue;
		outlook_hold(projected, v, source, held);
	}
}

void outlook_let_go(struct projected_usage *projected, struct buf *held)
{
	const struct held_vm *vms = (const void *)held->data;

	for (size_t i = held->len / sizeof(*vms); i-- > 0;)
		assignment_set(projected->assignment, vms[i].at, vms[i].on);
	buf_free(held);
}

size_t outlook_find_hit(const struct state *state, const struct projected_usage *projected,
			const struct failure *failure, struct fate **ret_fates)
{
	const struct assignment *assignment = projected->assignment;
	struct fate *fates = NULL;
	size_t n = 0;

	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		uint64_t on = assignment->on[v];
		const Wire__Vm *vm;

		if (!on || (on & ~failure->nodes))
			continue;
		vm = state_at(state, WIRE__TABLE__TABLE_VM, v);
		if (!failure_hits(failure, vm))
			continue;
		if (!(n & (n - 1)))
			fates = mem_resize(fates, 2 * n + 1, sizeof(*fates));
		fates[n++] = (struct fate){ vm, plan_lowest(on) };
	}
	*ret_fates = fates;
	return n;
}

void outlook_place(const struct state *state, struct projected_usage *projected,
		   const struct failure *failure, struct fate *fates, size_t n, const bool *stays,
		   struct outlook_cause *causes)
{
	struct trial trial = { state, projected, "", mem_new_array(uint32_t, n) };

	for (size_t i = 0; i < n; i++)
		if (!stays || !stays[i])
			trial.lost[trial.lost_n++] =
				node_usage_at(&projected->layout, fates[i].vm->id);
	trial_place_by_waves(&trial, trial_begin(&trial, failure->nodes), fates, n,
			     failure->kind != FAILURE_UPLINK);
	buf_reset(&projected->would_yield);
	buf_append(&projected->would_yield, projected->assignment->leavers,
		   projected->assignment->leavers_n * sizeof(struct assignment_leaver));
	for (size_t i = 0; i < n; i++) {
		uint32_t at = node_usage_at(&projected->layout, fates[i].vm->id);
		uint64_t on = projected->assignment->on[at] & ~failure->nodes;

		fates[i].to = on ? plan_lowest(on) : 0;
		if (!on && causes && !(stays && stays[i]))
			trial_explain(&trial, at, &causes[i]);
	}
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
	free(outlook->outages);
	for (size_t i = 0; i < PLAN_NODES; i++)
		free(outlook->yielders[i]);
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

static void keep_longer_outage(struct outlook_outage *kept, enum failure_kind kind,
			       const struct fate *fate)
{
	if (fate->to &&
	    (!kept->comes_back || outage_total(&fate->outage).ms > outage_total(&kept->times).ms))
		*kept = (struct outlook_outage){ fate->vm->id, true, kind, fate->outage,
						 fate->from };
}

static void look_at_death(struct outlook *outlook, const struct state *state,
			  struct projected_usage *now, uint64_t node)
{
	struct failure failure = { FAILURE_NODE, node };
	_cleanup_(freep) struct outlook_cause *causes = NULL;
	_cleanup_(freep) struct fate *fates = NULL;
	struct buf held = { 0 };
	size_t n;

	outlook_hold_back(state, now, &failure, &held);
	n = outlook_find_hit(state, now, &failure, &fates);
	causes = mem_new_array(struct outlook_cause, n);
	outlook_place(state, now, &failure, fates, n, NULL, causes);
	outlook_let_go(now, &held);
	if (now->would_yield.len) {
		struct buf names = { 0 };

		projected_name_leavers(state, now, &now->would_yield, &names);
		outlook->yielders[plan_lowest(node) - 1] = buf_steal_str(&names);
	}
	for (size_t i = 0; i < n; i++)
		if (causes[i].nodes || causes[i].lacking)
			idmap_put(&outlook->causes, fates[i].vm->id,
				  mem_dup(&causes[i], sizeof(*causes)));
	for (; failure.kind <= FAILURE_POWER; failure.kind++) {
		outage_forecast(state, &failure, fates, n);
		for (size_t i = 0; i < n; i++)
			keep_longer_outage(
				&outlook->outages[node_usage_at(&now->layout, fates[i].vm->id)],
				failure.kind, &fates[i]);
	}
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
	outlook->outages_n = now.layout.cluster.vms_n;
	outlook->outages = mem_new_array(struct outlook_outage, outlook->outages_n);
	for (size_t i = 0; i < outlook->outages_n; i++)
		outlook->outages[i].vm = now.layout.vms[i].vm;
	for (uint64_t left = now.alive; left; left &= left - 1)
		look_at_death(outlook, state, &now, left & -left);
	projected_free(&now);
}

const struct outlook_cause *outlook_of(const struct outlook *outlook, uint64_t vm)
{
	return idmap_get(&outlook->causes, vm);
}

static int compare_outages(const void *x, const void *y)
{
	const struct outlook_outage *a = x, *b = y;

	return a->vm < b->vm ? -1 : a->vm > b->vm;
}

const struct outlook_outage *outlook_outage_of(const struct outlook *outlook, uint64_t vm)
{
	const struct outlook_outage key = { vm }, *found = NULL;

	if (outlook->outages_n)
		found = bsearch(&key, outlook->outages, outlook->outages_n, sizeof(key),
				compare_outages);
	return found && found->comes_back ? found : NULL;
}

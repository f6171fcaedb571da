/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/query.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/mem.h"
#include "clusterctl/plan/explain.h"
#include "placement/balance.h"
#include "placement/consolidate.h"
#include "placement/move_time.h"
#include "placement/place.h"

const char *const plan_query_words[PLANNING_KINDS + 1] = {
	[PLANNING_RESTART] = "restart",     [PLANNING_PLACE] = "place",
	[PLANNING_DRAIN] = "drain",         [PLANNING_BALANCE] = "balance",
	[PLANNING_ADMISSION] = "admission", [PLANNING_CONSOLIDATE] = "consolidate",
};

static uint64_t now_us(void)
{
	struct timespec now;

	/* CPU time, so that other load on the machine does not count. */
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* VMs that are on no node but these; with an empty mask, those that are nowhere. */
static size_t vms_of(const struct assignment *assignment, uint64_t nodes, uint32_t *ret)
{
	size_t n = 0;

	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		uint64_t on = assignment->on[v];

		if (!nodes == !on && !(on & ~nodes))
			ret[n++] = v;
	}
	return n;
}

/*
 * The question what happens when a node dies covers all VMs, so those that are nowhere are taken as
 * started. Their placement is another question.
 */
static void start_new(struct plan_query *planning)
{
	uint32_t *vms = mem_new_array(uint32_t, planning->assignment->of->vms_n);
	struct placement_place restart = { .vms = vms,
					   .vms_n = vms_of(planning->assignment, 0, vms),
					   .yields = true };

	placement_place_plan(planning->assignment, &restart, &planning->plan);
	planning->new_n = planning->plan.steps_n - planning->assignment->leavers_n;
	assignment_forget_leavers(planning->assignment);
	planning->plan.steps_n = 0;
	free(vms);
}

/* These questions also count VMs without a place: new ones, and those of nodes already lost. */
static bool asks_for_cover(const struct plan_query *planning)
{
	return planning->kind == PLANNING_ADMISSION || planning->kind == PLANNING_CONSOLIDATE;
}

/* Without those that a drain leaves where they are. */
static size_t keep_evacuees(const struct cluster_model *snapshot, uint32_t *vms, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++)
		if (snapshot->drains[vms[i]] != SNAPSHOT_LEAVE)
			vms[kept++] = vms[i];
	return kept;
}

/* A migrating VM dies with its source until the hand-over, although it is on both nodes. */
static void end_migrations(const struct cluster_model *snapshot, struct plan_query *planning)
{
	struct assignment *assignment = planning->assignment;

	for (uint32_t v = 0; v < snapshot->cluster.vms_n; v++) {
		uint64_t source = assignment->on[v] & ~snapshot->guests[v].migrates_to;

		if (source != assignment->on[v] && source && !(source & ~planning->nodes))
			assignment_set(assignment, v, source);
	}
}

static void run_restart(const struct cluster_model *snapshot, struct plan_query *planning)
{
	uint32_t *vms = mem_new_array(uint32_t, snapshot->cluster.vms_n);
	struct placement_place restart = {
		.vms = vms,
		.move = planning->kind == PLANNING_DRAIN,
		.room = snapshot->room,
		.yields = true,
	};
	uint64_t nodes = planning->nodes;

	if (planning->kind == PLANNING_RESTART && !planning->is_planned)
		end_migrations(snapshot, planning);
	if (asks_for_cover(planning) || (planning->kind == PLANNING_RESTART && nodes))
		start_new(planning);
	if (planning->kind == PLANNING_RESTART || asks_for_cover(planning))
		nodes |= planning->assignment->nodes & ~snapshot->up;
	if (planning->kind != PLANNING_PLACE)
		planning->assignment->nodes &= ~nodes;
	if (planning->kind == PLANNING_PLACE || nodes)
		restart.vms_n = vms_of(planning->assignment, nodes, vms);
	if (restart.move)
		restart.vms_n = keep_evacuees(snapshot, vms, restart.vms_n);
	if (planning->kind == PLANNING_RESTART && !planning->is_planned)
		planning->no_failover = cluster_model_no_failover(snapshot, planning->nodes);
	for (size_t i = 0; planning->no_failover && i < restart.vms_n; i++)
		plan_add_unplaced(&planning->plan, vms[i]);
	if (!planning->no_failover)
		placement_place_plan(planning->assignment, &restart, &planning->plan);
	free(vms);
}

/* If all nodes that take VMs may die, that is no matter of room, and the answer is known. */
static bool may_lose_all(const struct cluster_model *snapshot, struct plan_query *planning)
{
	const struct assignment *assignment = planning->assignment;
	uint64_t taking = assignment->nodes & snapshot->takes_vms;
	struct failover_check *cover = &planning->cover;

	if (failover_count_units(assignment, taking) > planning->losses)
		return false;
	*cover = (struct failover_check){
		.cases = 1, .cases_open = 1, .proven = true, .nodes = taking
	};
	for (uint32_t v = 0; v < snapshot->cluster.vms_n; v++)
		if (assignment->on[v] && !(assignment->on[v] & ~taking) &&
		    !snapshot->cluster.vms[v].yields && cover->vms_n++ == 0)
			cover->vm = v;
	return cover->vms_n;
}

/* VMs of nodes that are lost already are placed before more losses are assumed. */
static void run_admission(const struct cluster_model *snapshot, struct plan_query *planning)
{
	run_restart(snapshot, planning);
	if (!may_lose_all(snapshot, planning))
		failover_check_run(planning->assignment, snapshot->up, planning->losses,
				   &planning->cover);
}

/* If a VM has no place, the cluster needs more nodes, not fewer. */
static void run_consolidate(const struct cluster_model *snapshot, struct plan_query *planning)
{
	struct consolidate consolidate = { planning->losses, snapshot->low };

	run_admission(snapshot, planning);
	if (!planning->plan.unplaced_n && !planning->cover.cases_open)
		planning->empty = consolidate_plan(planning->assignment, &consolidate,
						   &planning->plan, &planning->cover);
}

/* Nodes that are to be empty count, too, for the VMs that must stay on them. */
static void learn_cost(struct plan_query *planning)
{
	struct assignment *assignment = planning->assignment;
	uint64_t nodes = assignment->nodes;

	for (size_t i = 0; i < assignment->of->nodes_n; i++)
		assignment->nodes |= plan_bit(assignment->of->nodes[i].node);
	balance_cost(assignment, &planning->cost, &planning->bound);
	assignment->nodes = nodes;
}

void plan_query_run(const struct cluster_model *snapshot, struct plan_query *planning)
{
	static const struct balance moderately = { 0 };
	struct balance balance = moderately;
	uint64_t begun = now_us();

	planning->assignment = assignment_new(&snapshot->cluster);
	planning->plan = (struct plan){ 0 };
	planning->no_failover = NULL;
	balance.high = snapshot->high;
	switch (planning->kind) {
	case PLANNING_BALANCE:
		planning->assignment->nodes &= snapshot->up;
		balance_plan(planning->assignment, &balance, &planning->plan);
		break;
	case PLANNING_ADMISSION:
		run_admission(snapshot, planning);
		planning->no_failover =
			cluster_model_no_failover_of_any(snapshot, planning->losses);
		break;
	case PLANNING_CONSOLIDATE:
		run_consolidate(snapshot, planning);
		break;
	default:
		run_restart(snapshot, planning);
	}
	planning->time_us = now_us() - begun;
	learn_cost(planning);
}

size_t plan_query_missed(const struct plan_query *planning)
{
	size_t n = 0;

	for (size_t i = 0; i < planning->plan.unplaced_n; i++)
		n += planning->kind == PLANNING_DRAIN ||
		     !planning->assignment->of->vms[planning->plan.unplaced[i]].yields;
	return n;
}

void plan_query_done(struct plan_query *planning)
{
	assignment_free(planning->assignment);
	plan_free(&planning->plan);
}

/* ---- what it needs ---- */

/* "VmRSS", "VmHWM": memory now, and the most since it was cleared; 0 if that is not known. */
static uint64_t own_kib(const char *field)
{
	FILE *file = fopen("/proc/self/status", "re");
	char line[256];
	unsigned long long kib = 0;

	while (file && !kib && fgets(line, sizeof(line), file))
		if (strncmp(line, field, strlen(field)) == 0)
			sscanf(line + strlen(field), ": %llu", &kib);
	if (file)
		fclose(file);
	return kib;
}

/* From now on VmHWM is that of the planner: proc(5), clear_refs. */
static uint64_t begin_peak(void)
{
	FILE *file;

	malloc_trim(0);
	file = fopen("/proc/self/clear_refs", "we");
	if (file) {
		fputs("5\n", file);
		fclose(file);
	}
	return own_kib("VmRSS");
}

static uint64_t size_kib(const struct plan_cluster *cluster)
{
	return (cluster->nodes_n * sizeof(struct plan_node) +
		cluster->vms_n * sizeof(struct plan_vm) +
		cluster->rules_n * sizeof(struct plan_rule)) / 1024;
}

void plan_query_add_peak(const struct cluster_model *snapshot, const struct plan_query *planning,
			 json_t *json)
{
	struct plan_query again = {
		.kind = planning->kind,
		.nodes = planning->nodes,
		.losses = planning->losses,
	};
	uint64_t before = begin_peak(), most;

	plan_query_run(snapshot, &again);
	plan_query_done(&again);
	most = own_kib("VmHWM");
	most = size_kib(&snapshot->cluster) + (most > before ? most - before : 0);
	json_object_set_new(json, "peak_kib", json_integer((json_int_t)most));
}

/* ---- as JSON ---- */

static json_t *name_or_null(const char *name)
{
	return name ? json_string(name) : json_null();
}

/* For a VM that starts: the node that it was on. */
static uint32_t comes_from(const struct cluster_model *snapshot, const struct plan_step *step)
{
	uint64_t was = snapshot->cluster.vms[step->vm].on;

	return step->from || !was ? step->from : plan_lowest(was);
}

static json_t *step_of(const struct cluster_model *snapshot, const struct plan_step *step)
{
	uint32_t from = comes_from(snapshot, step);
	json_t *json = json_pack("{s:s, s:o, s:o, s:s, s:s}", "vm", snapshot->vm_names[step->vm],
				 "from", name_or_null(snapshot->node_names[from]), "to",
				 name_or_null(snapshot->node_names[step->to]), "kind",
				 plan_kind_text(step->kind), "reason",
				 plan_reason_text(step->reason));

	if (step->reason == PLAN_MAKES_ROOM ||
	    (step->reason == PLAN_GIVES_WAY && step->for_vm != step->vm))
		json_object_set_new(json, "for", json_string(snapshot->vm_names[step->for_vm]));
	return json;
}

/* In a drain, other VMs may have to make room; these migrate live. */
static enum cluster_model_drain step_drain_mode(const struct cluster_model *snapshot,
						const struct plan_query *planning,
						const struct plan_step *step)
{
	return planning->nodes & plan_bit(step->from) ? snapshot->drains[step->vm] : SNAPSHOT_LIVE;
}

/* The estimated time of the step alone; 0: not known, as for all that are not live migrations. */
static uint64_t takes_ms(const struct cluster_model *snapshot, const struct plan_query *planning,
			 const struct plan_step *step)
{
	if (step_drain_mode(snapshot, planning, step) != SNAPSHOT_LIVE)
		return 0;
	return move_time_of(snapshot->used_mib[step->vm],
			    snapshot->links[step->from][step->to] << 20);
}

static json_t *moves_of(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	json_t *moves = json_array();

	for (size_t i = 0; i < planning->plan.steps_n; i++) {
		const struct plan_step *step = &planning->plan.steps[i];
		json_t *json = step_of(snapshot, step);

		if (planning->kind == PLANNING_DRAIN && step->kind == PLAN_MOVE) {
			const char *how = cluster_model_drain_words[step_drain_mode(
				snapshot, planning, step)];
			uint64_t ms = takes_ms(snapshot, planning, step);

			json_object_set_new(json, "how", json_string(how));
			json_object_set_new(json, "about_ms", json_integer((json_int_t)ms));
		}
		if (planning->kind == PLANNING_DRAIN && step->kind == PLAN_STOP &&
		    step->reason == PLAN_GIVES_WAY)
			json_object_set_new(json, "how", json_string("save"));
		json_array_append_new(moves, json);
	}
	return moves;
}

/* How long all of a drain takes. */
static void add_pace(const struct cluster_model *snapshot, const struct plan_query *planning,
		     json_t *json)
{
	struct move_time pace = { 0 };

	for (size_t i = 0; i < planning->plan.steps_n; i++) {
		const struct plan_step *step = &planning->plan.steps[i];
		uint32_t from = snapshot->at_once[step->from], to = snapshot->at_once[step->to];

		if (step->kind == PLAN_MOVE)
			move_time_add(&pace, step->from, step->to,
				      takes_ms(snapshot, planning, step), from < to ? from : to);
		/* The time of a save is not known. */
		pace.partly |= step->kind == PLAN_STOP && step->reason == PLAN_GIVES_WAY;
	}
	json_object_set_new(json, "about_ms", json_integer((json_int_t)move_time_all(&pace)));
	json_object_set_new(json, "partly", json_boolean(pace.partly));
}

/* VMs of the nodes that are to be empty, and stay there because they are set to. */
static json_t *left_in(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	json_t *names = json_array();

	for (uint32_t v = 0; v < snapshot->cluster.vms_n; v++)
		if ((snapshot->cluster.vms[v].on & planning->nodes) &&
		    snapshot->drains[v] == SNAPSHOT_LEAVE)
			json_array_append_new(names, json_string(snapshot->vm_names[v]));
	return names;
}

static json_t *unplaced_of(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	json_t *unplaced = json_array();

	for (size_t i = 0; i < planning->plan.unplaced_n; i++) {
		uint32_t vm = planning->plan.unplaced[i];
		bool moves = planning->kind == PLANNING_DRAIN &&
			     snapshot->drains[vm] != SNAPSHOT_STOP;
		struct buf why = { 0 };

		if (planning->no_failover && planning->kind == PLANNING_RESTART)
			buf_append_str(&why, planning->no_failover);
		else
			plan_explain_write_all(snapshot, planning->assignment, vm, moves, &why);
		json_array_append_new(unplaced,
				      json_pack("{s:s, s:s}", "vm", snapshot->vm_names[vm], "why",
						buf_str(&why)));
		if (snapshot->cluster.vms[vm].yields)
			json_object_set_new(json_array_get(unplaced, i), "yields", json_true());
		buf_free(&why);
	}
	return unplaced;
}

/* False: neither a setting, the node nor a rule forbids that move. */
static bool write_why_held(const struct cluster_model *snapshot, struct assignment *assignment,
			   const struct plan_step *step, struct buf *out)
{
	struct explain_node judged[PLAN_NODES];

	if (snapshot->stays[step->vm]) {
		buf_append_str(out, "it has balance=no");
	} else if (snapshot->drains[step->vm] != SNAPSHOT_LIVE) {
		buf_printf(out, "it has drain=%s, and balancing only moves VMs live",
			   cluster_model_drain_words[snapshot->drains[step->vm]]);
	} else {
		placement_explain_vm(assignment, step->vm, true, judged);
		for (size_t i = 0; i < snapshot->cluster.nodes_n; i++)
			if (judged[i].node == step->to && judged[i].verdict != JUDGE_FULL &&
			    judged[i].verdict <= JUDGE_BREAKS_RULE) {
				buf_printf(out, "%s: ", snapshot->node_names[step->to]);
				plan_explain_write(snapshot, step->vm, true, &judged[i], out);
			}
	}
	return out->len;
}

/* The first moves that would follow a plan of balance if every VM could go to every node. */
static json_t *held_of(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	enum { HELD_MAX = 10 };
	const struct balance balance = { snapshot->high, HELD_MAX };
	struct plan_cluster unbound = snapshot->cluster;
	_cleanup_(freep) struct plan_vm *vms = mem_new_array(struct plan_vm, unbound.vms_n);
	struct assignment *assignment;
	json_t *held = json_array();
	struct plan plan = { 0 };

	for (size_t v = 0; v < unbound.vms_n; v++) {
		vms[v] = unbound.vms[v];
		vms[v].on = planning->assignment->on[v];
		vms[v].moves = planning->assignment->nodes;
	}
	unbound.vms = vms;
	unbound.rules_n = 0;
	assignment = assignment_new(&unbound);
	assignment->nodes = planning->assignment->nodes;
	balance_plan(assignment, &balance, &plan);
	for (size_t i = 0; i < plan.steps_n; i++) {
		const struct plan_step *step = &plan.steps[i];
		_cleanup_(buf_free) struct buf why = { 0 };

		if (!write_why_held(snapshot, planning->assignment, step, &why))
			continue;
		json_array_append_new(held, json_pack("{s:s, s:s, s:s, s:s}", "vm",
						      snapshot->vm_names[step->vm], "from",
						      snapshot->node_names[step->from], "to",
						      snapshot->node_names[step->to], "why",
						      buf_str(&why)));
	}
	plan_free(&plan);
	assignment_free(assignment);
	return held;
}

static bool stays_behind(const struct cluster_model *snapshot, const struct plan_query *drain,
			 uint32_t vm)
{
	for (size_t i = 0; i < drain->plan.unplaced_n; i++)
		if (drain->plan.unplaced[i] == vm)
			return true;
	return snapshot->drains[vm] == SNAPSHOT_LEAVE;
}

/* A rule together does not hold the others back if one of its VMs is bound to the node. */
static json_t *split_by(const struct cluster_model *snapshot, const struct plan_query *drain)
{
	json_t *split = json_array();

	for (size_t r = 0; r < snapshot->cluster.rules_n; r++) {
		const struct plan_rule *rule = &snapshot->cluster.rules[r];
		const char *names[2] = { 0 };

		for (size_t i = 0; i < rule->vms_n; i++)
			if (snapshot->cluster.vms[rule->vms[i]].on & drain->nodes)
				names[stays_behind(snapshot, drain, rule->vms[i])] =
					snapshot->vm_names[rule->vms[i]];
		if (names[0] && names[1] &&
		    strncmp(snapshot->rule_names[r], "together=", strlen("together=")) == 0)
			json_array_append_new(split, json_sprintf("%s moves without %s, which "
								  "breaks rule %s", names[0],
								  names[1],
								  snapshot->rule_names[r]));
	}
	return split;
}

static json_t *names_in(const struct cluster_model *snapshot, uint64_t nodes)
{
	json_t *names = json_array();

	for (; nodes; nodes &= nodes - 1)
		json_array_append_new(names,
				      json_string(snapshot->node_names[plan_lowest(nodes)]));
	return names;
}

/*
 * VMs that so many losses can leave without any node that may run them. Room is not their problem,
 * so the planner does not count them.
 */
static json_t *tied_in(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	const struct assignment *assignment = planning->assignment;
	bool all_lost = planning->cover.nodes == (assignment->nodes & snapshot->takes_vms);
	json_t *names = json_array();

	for (uint32_t v = 0; v < snapshot->cluster.vms_n && !all_lost; v++) {
		uint64_t may = snapshot->cluster.vms[v].starts & assignment->nodes;

		if (assignment->on[v] && !(assignment->on[v] & ~snapshot->up) &&
		    (unsigned)__builtin_popcountll(may | assignment->on[v]) <= planning->losses)
			json_array_append_new(names, json_string(snapshot->vm_names[v]));
	}
	return names;
}

static json_t *cover_of(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	const struct failover_check *cover = &planning->cover;
	json_t *json = json_pack("{s:i, s:b, s:I, s:I, s:o}", "losses", (int)planning->losses,
				 "covered", cover->cases_open == 0 && !planning->no_failover,
				 "cases", (json_int_t)cover->cases, "cases_open",
				 (json_int_t)cover->cases_open, "tied",
				 tied_in(snapshot, planning));

	if (cover->cases_open) {
		json_object_set_new(json, "nodes", names_in(snapshot, cover->nodes));
		json_object_set_new(json, "vm", json_string(snapshot->vm_names[cover->vm]));
		json_object_set_new(json, "vms", json_integer((json_int_t)cover->vms_n));
	}
	return json;
}

/* ---- rules that are broken ---- */

/* Two of the members that are too many in one place; false: no place has too many. */
static bool rule_is_crowded(const struct plan_cluster *cluster, const struct plan_rule *rule,
			    uint32_t ret_vms[2])
{
	for (size_t n = 0; n < cluster->nodes_n; n++) {
		uint64_t scope = plan_rule_scope(cluster, rule, cluster->nodes[n].node);
		uint32_t there = 0;

		for (size_t i = 0; i < rule->vms_n; i++)
			if (cluster->vms[rule->vms[i]].on & scope)
				ret_vms[there++ > 0] = rule->vms[i];
		if (there > (rule->most ? rule->most : 1))
			return true;
	}
	return false;
}

/* Two members of the rule that contradict it; false: there are none. */
static bool rule_is_broken(const struct plan_cluster *cluster, const struct plan_rule *rule,
			   uint32_t ret_vms[2])
{
	if (rule->by_domain || rule->most > 1)
		return rule->must && rule_is_crowded(cluster, rule, ret_vms);
	for (size_t i = 0; i < rule->vms_n && rule->must; i++)
		for (size_t k = 0; k < i; k++) {
			uint64_t a = cluster->vms[rule->vms[i]].on;
			uint64_t b = cluster->vms[rule->vms[k]].on;

			if (!a || !b || !(a & b) == rule->apart)
				continue;
			ret_vms[0] = rule->vms[k];
			ret_vms[1] = rule->vms[i];
			return true;
		}
	return false;
}

json_t *plan_query_broken(const struct cluster_model *snapshot)
{
	const struct plan_cluster *cluster = &snapshot->cluster;
	json_t *broken = json_array();
	uint32_t vms[2];

	for (size_t r = 0; r < cluster->rules_n; r++) {
		const struct plan_rule *rule = &cluster->rules[r];
		char *text;

		if (!rule_is_broken(cluster, rule, vms))
			continue;
		text = mem_printf("rule %s: %s and %s are %s%s", snapshot->rule_names[r],
				  snapshot->vm_names[vms[0]], snapshot->vm_names[vms[1]],
				  rule->most > 1 ? "among too many VMs " : "",
				  rule->by_domain ? "in the same failure domain"
				  : rule->apart	  ? "on the same node"
						  : "not on the same node");
		json_array_append_new(broken, json_string(text));
		free(text);
	}
	return broken;
}

/* ---- all of it ---- */

/* Why VMs would wait for an administrator after a failure that is asked about; NULL: none would. */
static const char *why_restart_waits(const struct cluster_model *snapshot,
				     const struct plan_query *planning)
{
	if (planning->kind == PLANNING_RESTART && planning->plan.steps_n)
		return cluster_model_failover_waits(snapshot, planning->nodes);
	if (planning->kind != PLANNING_ADMISSION || !snapshot->cluster.fails_by_domain)
		return NULL;
	for (size_t i = 0; i < snapshot->cluster.vms_n; i++) {
		uint64_t on = snapshot->cluster.vms[i].on;

		if (on && snapshot->domain_waits[plan_lowest(on)])
			return snapshot->domain_waits[plan_lowest(on)];
	}
	return NULL;
}

json_t *plan_query_json(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	static const double unit = 4294967296.0;
	bool covers = asks_for_cover(planning);
	bool unproven = planning->plan.gave_up || (covers && !planning->cover.proven);
	const char *waits = why_restart_waits(snapshot, planning);
	char digest[20];
	json_t *json;

	snprintf(digest, sizeof(digest), "%016" PRIx64,
		 plan_digest(&planning->plan, &snapshot->cluster));
	json = json_pack("{s:o, s:o, s:b, s:f, s:f, s:I, s:s}", "moves",
			 moves_of(snapshot, planning), "unplaced",
			 unplaced_of(snapshot, planning), "unproven", unproven, "cost",
			 (double)planning->cost / unit, "bound", (double)planning->bound / unit,
			 "time_us", (json_int_t)planning->time_us, "digest", digest);
	if (covers)
		json_object_set_new(json, "admission", cover_of(snapshot, planning));
	if (planning->kind == PLANNING_DRAIN) {
		json_object_set_new(json, "left", left_in(snapshot, planning));
		add_pace(snapshot, planning, json);
	}
	if (planning->kind == PLANNING_BALANCE)
		json_object_set_new(json, "held", held_of(snapshot, planning));
	if (planning->kind == PLANNING_CONSOLIDATE)
		json_object_set_new(json, "empty", names_in(snapshot, planning->empty));
	if (planning->no_failover)
		json_object_set_new(json, "no_failover", json_string(planning->no_failover));
	if (waits)
		json_object_set_new(json, "failover_waits", json_string(waits));
	json_object_set_new(json, "broken", plan_query_broken(snapshot));
	return json;
}

json_t *plan_query_stayers(struct cluster_model *snapshot, const char *node, bool shutdown)
{
	struct plan_query drain = { .kind = PLANNING_DRAIN };
	json_t *json;

	drain.nodes = plan_bit(cluster_model_node(snapshot, node)) & snapshot->up;
	if (!drain.nodes)
		return NULL;
	cluster_model_for_drain(snapshot, drain.nodes, shutdown);
	plan_query_run(snapshot, &drain);
	json = json_pack("{s:o, s:o, s:o, s:o}", "unplaced", unplaced_of(snapshot, &drain), "left",
			 left_in(snapshot, &drain), "split", split_by(snapshot, &drain), "moves",
			 moves_of(snapshot, &drain));
	plan_query_done(&drain);
	return json;
}

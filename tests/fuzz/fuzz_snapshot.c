/* SPDX-License-Identifier: GPL-2.0-or-later */
//
// Fuzzes snapshots of clusters, and the plans for accepted ones. An input that begins with '{' is
// the document; of any other one a document is made, so that most of them are taken.
//
// Each plan is carried out step by step, by rules that are written down here once more: after each
// step no node has given more than it has, no VM is where it may not be, and no two are together
// that must be apart.
//
// Covers: clusterctl/plan/json_strict.c clusterctl/plan/cluster_model.c
// clusterctl/plan/cluster_model_read.c clusterctl/plan/query.c clusterctl/plan/explain.c
// placement/assignment.c placement/balance.c placement/failover_check.c placement/explain.c
// placement/move_order.c placement/pack.c placement/plan.c placement/place.c placement/preempt.c
// placement/rule_validation.c placement/vm_group.c
#include "tests/fuzz/fuzz.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/plan/query.h"

const unsigned int fuzz_rounds = 3000;

/* ---------------------------------------------------------------- a document of bytes */

enum { NODES_MAX = 6, VMS_MAX = 14, RULES_MAX = 4, GIB = 1024 };

static json_t *name_of(char kind, uint32_t n)
{
	char name[16];

	snprintf(name, sizeof(name), "%c%u", kind, n);
	return json_string(name);
}

/* Some of the first ones, by the bits of a byte. */
static json_t *some(struct fuzz_in *in, char kind, uint32_t from_n)
{
	json_t *names = json_array();
	uint32_t mask = fuzz_byte(in);

	for (uint32_t i = 0; i < from_n && i < 8; i++)
		if (mask >> i & 1)
			json_array_append_new(names, name_of(kind, i));
	return names;
}

static json_t *make_node(struct fuzz_in *in, uint32_t n)
{
	uint8_t how = fuzz_byte(in);
	int gib = 1 + (int)fuzz_below(in, 16);

	return json_pack("{s:o, s:i, s:i, s:b, s:b, s:i, s:i, s:i, s:o}", "name", name_of('n', n),
			 "memory_mib", gib * GIB, "pages_2m_mib", how & 1 ? gib * GIB / 2 : 0, "up",
			 (how & 14) != 2, "takes_vms", (how & 48) != 16, "cpus", 1 + (how >> 6),
			 "cpu_mask", how & 64 ? 3 : 1, "load", how >> 7, "has",
			 some(in, 'h', 2));
}

static json_t *make_vm(struct fuzz_in *in, uint32_t n, uint32_t nodes_n)
{
	static const char *const priorities[] = { "low", "medium", "high", "medium" };
	uint8_t how = fuzz_byte(in), more = fuzz_byte(in);
	uint32_t node = fuzz_below(in, nodes_n + 1);
	json_t *vm = json_pack("{s:o, s:i, s:s, s:b, s:i, s:f, s:o}", "name", name_of('v', n),
			       "memory_mib", 256 * (1 + (int)fuzz_below(in, 32)), "priority",
			       priorities[how & 3], "movable", (how & 28) != 4, "cpu_mask",
			       how & 32 ? 0 : 1, "cpu_load", (how >> 6) / 4.0, "node",
			       node < nodes_n ? name_of('n', node) : json_null());

	if (more & 1)
		json_object_set_new(vm, "pages", json_string("2m"));
	if ((more & 6) == 6)
		json_object_set_new(vm, "owners", some(in, 'n', nodes_n));
	if ((more & 24) == 24)
		json_object_set_new(vm, "preferred", some(in, 'n', nodes_n));
	if ((more & 96) == 96)
		json_object_set_new(vm, "needs", some(in, 'h', 2));
	if ((more & 134) == 134)
		json_object_set_new(vm, "also", some(in, 'n', nodes_n));
	return vm;
}

static json_t *make_document(struct fuzz_in in)
{
	static const char *const rooms[] = { "none", "move", "stop" };
	json_t *nodes = json_array(), *vms = json_array(), *rules = json_array();
	uint32_t nodes_n = 1 + fuzz_below(&in, NODES_MAX), vms_n = fuzz_below(&in, VMS_MAX);
	uint32_t rules_n = fuzz_below(&in, RULES_MAX), room = fuzz_below(&in, 3);
	uint32_t ratio = fuzz_below(&in, 4);

	for (uint32_t i = 0; i < nodes_n; i++)
		json_array_append_new(nodes, make_node(&in, i));
	for (uint32_t i = 0; i < vms_n; i++)
		json_array_append_new(vms, make_vm(&in, i, nodes_n));
	for (uint32_t i = 0; i < rules_n; i++) {
		uint8_t how = fuzz_byte(&in);

		json_array_append_new(
			rules, json_pack("{s:o, s:s, s:b, s:o}", "name", name_of('r', i), "kind",
					 how & 1 ? "apart" : "together", "must", how & 2, "vms",
					 some(&in, 'v', vms_n)));
	}
	return json_pack("{s:{s:i, s:i, s:i, s:s, s:i}, s:o, s:o, s:o}", "settings", "overhead_mib",
			 0, "reserve_mib", 0, "reserve_percent", 0, "make_room", rooms[room],
			 "vcpu_ratio", (int)ratio, "nodes", nodes, "vms", vms, "rules", rules);
}

/* ---------------------------------------------------------------- a plan, step by step */

struct replay {
	const struct cluster_model *snapshot;
	const struct plan_query *planning;
	uint64_t *on;				/* by VM */
	uint64_t closed;			/* nodes that are dead, or to be empty */
	int64_t used[PLAN_NODES + 1][PLAN_HARD];
};

static void put(struct replay *replay, uint32_t vm, uint64_t on)
{
	const int64_t *takes = replay->snapshot->cluster.vms[vm].takes;

	for (uint32_t n = 1; n <= PLAN_NODES; n++)
		for (int r = 0; r < PLAN_HARD; r++)
			replay->used[n][r] += takes[r] * (int)((on >> (n - 1) & 1) -
							       (replay->on[vm] >> (n - 1) & 1));
	replay->on[vm] = on;
}

static bool is_dead(const struct replay *replay, uint64_t on)
{
	return replay->planning->kind != PLANNING_DRAIN && on && !(on & ~replay->closed);
}

static void begin(struct replay *replay)
{
	const struct plan_cluster *cluster = &replay->snapshot->cluster;
	enum plan_query_kind kind = replay->planning->kind;

	if (kind == PLANNING_RESTART || kind == PLANNING_DRAIN)
		replay->closed = replay->planning->nodes;
	if (kind == PLANNING_RESTART || kind == PLANNING_ADMISSION || kind == PLANNING_CONSOLIDATE)
		replay->closed |= ~replay->snapshot->up;
	replay->on = mem_new_array(uint64_t, cluster->vms_n);
	for (uint32_t v = 0; v < cluster->vms_n; v++)
		put(replay, v, is_dead(replay, cluster->vms[v].on) ? 0 : cluster->vms[v].on);
}

/* The VM has just come there. */
static void check_place(const struct replay *replay, uint32_t vm, uint32_t node)
{
	const struct plan_cluster *cluster = &replay->snapshot->cluster;
	const struct plan_node *at = cluster->nodes;

	fuzz_must(node && !(replay->closed & plan_bit(node)), "onto a node that is out of it");
	while (at->node != node)
		at++;
	for (int r = 0; r < PLAN_HARD; r++)
		fuzz_must(!cluster->vms[vm].takes[r] || replay->used[node][r] <= at->has[r],
			  "a node gives more than it has");
	for (size_t i = 0; i < cluster->rules_n; i++) {
		const struct plan_rule *rule = &cluster->rules[i];
		bool member = false, other = false;

		for (size_t m = 0; m < rule->vms_n; m++) {
			member |= rule->vms[m] == vm;
			other |= rule->vms[m] != vm &&
				 (replay->on[rule->vms[m]] & plan_bit(node));
		}
		fuzz_must(!rule->must || !rule->apart || !member || !other,
			  "two on a node that must be apart");
	}
}

static void check_step(struct replay *replay, const struct plan_step *step)
{
	const struct plan_vm *vm = &replay->snapshot->cluster.vms[step->vm];
	uint64_t on = replay->on[step->vm];

	switch (step->kind) {
	case PLAN_START:
		fuzz_must(!on && !step->from, "it starts twice");
		fuzz_must(vm->starts & plan_bit(step->to), "it starts where it may not");
		break;
	case PLAN_MOVE:
		fuzz_must(on & plan_bit(step->from), "it moves from where it is not");
		fuzz_must(vm->moves & plan_bit(step->to), "it moves to where it may not");
		break;
	case PLAN_STOP:
		fuzz_must(on == plan_bit(step->from) && !step->to, "it stops where it is not");
		fuzz_must(replay->snapshot->room == RESTART_STOPS, "nobody may be stopped");
		break;
	}
	put(replay, step->vm, plan_bit(step->to));
	if (step->to)
		check_place(replay, step->vm, step->to);
}

/* Where the VM is before the plan does something with it; where it ends if that does nothing. */
static uint64_t first_place(const struct plan_query *planning, uint32_t vm)
{
	for (size_t i = 0; i < planning->plan.steps_n; i++)
		if (planning->plan.steps[i].vm == vm)
			return plan_bit(planning->plan.steps[i].from);
	return planning->assignment->on[vm];
}

/* VMs that were nowhere, and are taken as started before anything else is planned. */
static void start_new(struct replay *replay)
{
	for (uint32_t v = 0; v < replay->snapshot->cluster.vms_n && replay->planning->new_n; v++)
		if (!replay->on[v])
			put(replay, v, first_place(replay->planning, v));
}

static void check_plan(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	struct replay replay = { .snapshot = snapshot, .planning = planning };

	begin(&replay);
	start_new(&replay);
	for (size_t i = 0; i < planning->plan.steps_n; i++)
		check_step(&replay, &planning->plan.steps[i]);
	for (uint32_t v = 0; v < snapshot->cluster.vms_n; v++)
		fuzz_must(replay.on[v] == planning->assignment->on[v],
			  "it is not where the plan ends");
	free(replay.on);
}

/* ---------------------------------------------------------------- what is asked */

static void check_answer(const json_t *json)
{
	const json_t *unplaced = json_object_get(json, "unplaced"), *item;
	size_t i;

	fuzz_must(json_is_object(json), "an answer that is no JSON");
	json_array_foreach(unplaced, i, item)
		fuzz_sentence(json_string_value(json_object_get(item, "why")), SIZE_MAX,
			      "a VM without a place and a reason");
}

static void ask(const struct cluster_model *snapshot, enum plan_query_kind kind, uint64_t nodes,
		unsigned losses)
{
	struct plan_query planning = { .kind = kind, .nodes = nodes, .losses = losses };
	json_t *json;

	plan_query_run(snapshot, &planning);
	check_plan(snapshot, &planning);
	json = plan_query_json(snapshot, &planning);
	check_answer(json);
	json_decref(json);
	plan_query_done(&planning);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	bool is_text = size && data[0] == '{';
	char why[SNAPSHOT_WHY_SIZE] = "";
	struct cluster_model *snapshot;
	json_t *json;

	json = is_text ? json_loadb((const char *)data, size, JSON_REJECT_DUPLICATES, NULL) :
			 make_document((struct fuzz_in){ data, size });
	if (!json)
		return 0;
	snapshot = cluster_model_read(json, why);
	if (!snapshot) {
		fuzz_sentence(why, SNAPSHOT_WHY_SIZE - 1, "a refusal");
		return 0;
	}
	ask(snapshot, PLANNING_RESTART, plan_bit(snapshot->cluster.nodes[0].node), 0);
	ask(snapshot, PLANNING_PLACE, 0, 0);
	if (snapshot->up)
		ask(snapshot, PLANNING_DRAIN, snapshot->up & -snapshot->up, 0);
	ask(snapshot, PLANNING_BALANCE, 0, 0);
	ask(snapshot, PLANNING_ADMISSION, 0, snapshot->losses);
	ask(snapshot, PLANNING_CONSOLIDATE, 0, snapshot->losses);
	cluster_model_free(snapshot);
	return 0;
}

bool fuzz_seed(unsigned int n, struct buf *out)
{
	static const char *const seeds[] = {
		"{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":16384,\"up\":false},{\"name\":\"n2\","
		"\"memory_mib\":16384}],\"vms\":[{\"name\":\"a\",\"node\":\"n1\",\"memory_mib\":"
		"4096}]}",
		"{\"version\":1,\"cluster\":\"c\",\"settings\":{\"vcpu_ratio\":2.5,\"overhead_mib\""
		":0,\"overhead_percent\":2,\"reserve_mib\":0,\"reserve_percent\":0.5,"
		"\"high_percent\":90,\"low_percent\":60,"
		"\"losses\":2,\"make_room\":\"stop\"},\"nodes\":[{\"id\":2,"
		"\"name\":\"n2\",\"memory_mib\":8192,\"reserve_mib\":9,\"pages_2m_mib\":1024,"
		"\"pages_1g_mib\":2048,\"cpus\":4,\"load\":1.5,\"net_mbit\":1000,\"cpu_mask\":"
		"\"0x1f\",\"has\":[\"x\"],\"takes_vms\":true},{\"id\":5,\"name\":\"n5\","
		"\"memory_mib\":8192,\"cpus\":4,\"cpu_mask\":31}],\"vms\":[{\"id\":7,\"name\":"
		"\"a\",\"node\":\"n2\",\"also\":[\"n5\"],\"memory_mib\":64,\"overhead_mib\":1,"
		"\"pages\":\"2m\",\"vcpus\":2,\"cpu_load\":0.5,\"net_load\":10,\"priority\":-5,"
		"\"group\":\"g\",\"owners\":[\"n2\",\"n5\"],\"preferred\":[\"n5\"],\"cpu_mask\":1,"
		"\"needs\":[\"x\"],\"barred\":{\"n5\":\"no\"},\"barred_moves\":{},\"movable\":"
		"false},{\"name\":\"b\",\"memory_mib\":4096,\"node\":\"n5\"}],\"rules\":["
		"{\"name\":\"r\",\"kind\":\"apart\",\"must\":false,\"groups\":[\"g\"],\"vms\":"
		"[\"b\"]}]}",
		"{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":4096}],\"vms\":[{\"name\":\"a\"}]}",
		/* Bytes from which a document is made. */
		"\2\5\1\1\1abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyz",
		"\5\15\3\2\1ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789abcdefghijklmnopqrstuvwxyz",
	};

	if (n >= ARRAY_SIZE(seeds))
		return false;
	buf_append_str(out, seeds[n]);
	return true;
}

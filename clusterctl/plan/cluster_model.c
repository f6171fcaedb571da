/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/plan/cluster_model.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/plan/json_strict.h"
#include "wire/utf8.h"

struct cluster_model *cluster_model_read(json_t *json, char *why)
{
	struct cluster_model *snapshot = mem_new(struct cluster_model);

	snapshot->json = json;
	if (cluster_model_read_into(snapshot, why))
		return snapshot;
	cluster_model_free(snapshot);
	return NULL;
}

/* False: why says what keeps it from being read. */
static bool model_read_text(FILE *file, struct buf *text, char *why)
{
	char part[64 * 1024];
	size_t n;

	while ((n = fread(part, 1, sizeof(part), file)) > 0 && text->len + n <= SNAPSHOT_BYTES)
		buf_append(text, part, n);
	if (ferror(file))
		snprintf(why, SNAPSHOT_WHY_SIZE, "the file cannot be read");
	else if (n > 0)
		snprintf(why, SNAPSHOT_WHY_SIZE,
			 "the file is larger than %d MiB, too large for a cluster description: is "
			 "it the right file?", SNAPSHOT_BYTES >> 20);
	else if (text->len == 0)
		snprintf(why, SNAPSHOT_WHY_SIZE, "the file is empty");
	else
		return true;
	return false;
}

static json_t *model_parse_json(const struct buf *text, char *why)
{
	json_error_t error;
	json_t *json = json_loadb(buf_str(text), text->len, JSON_REJECT_DUPLICATES, &error);

	if (json)
		return json;
	if (json_error_code(&error) == json_error_out_of_memory || error.line < 1)
		snprintf(why, SNAPSHOT_WHY_SIZE, "there is not enough memory to read the file");
	else
		snprintf(why, SNAPSHOT_WHY_SIZE, "line %d is not valid JSON: %s", error.line,
			 error.text);
	wire_text_line(why);
	return NULL;
}

struct cluster_model *cluster_model_load(const char *path, char *why)
{
	bool is_stdin = strcmp(path, "-") == 0;
	FILE *file = is_stdin ? stdin : fopen(path, "re");
	_cleanup_(buf_free) struct buf text = { 0 };
	json_t *json = NULL;

	if (!file) {
		snprintf(why, SNAPSHOT_WHY_SIZE, "%s", strerror(errno));
		return NULL;
	}
	if (model_read_text(file, &text, why))
		json = model_parse_json(&text, why);
	if (!is_stdin)
		fclose(file);
	return json ? cluster_model_read(json, why) : NULL;
}

void cluster_model_free(struct cluster_model *snapshot)
{
	for (size_t i = 0; i < snapshot->cluster.rules_n; i++)
		free((void *)snapshot->cluster.rules[i].vms);
	free((void *)snapshot->cluster.rules);
	free((void *)snapshot->cluster.vms);
	free((void *)snapshot->cluster.nodes);
	free(snapshot->vm_names);
	free(snapshot->drains);
	free(snapshot->used_mib);
	free(snapshot->guests);
	free(snapshot->stays);
	free(snapshot->rule_names);
	json_decref(snapshot->node_of);
	json_decref(snapshot->vm_of);
	json_decref(snapshot->having);
	json_decref(snapshot->json);
	free(snapshot);
}

const char *const cluster_model_drain_words[SNAPSHOT_DRAINS] = {
	[SNAPSHOT_LIVE] = "live",
	[SNAPSHOT_QUICK] = "quick",
	[SNAPSHOT_STOP] = "stop",
	[SNAPSHOT_LEAVE] = "leave",
};

void cluster_model_for_balance(struct cluster_model *snapshot)
{
	struct plan_vm *vms = (struct plan_vm *)snapshot->cluster.vms;

	for (size_t i = 0; i < snapshot->cluster.vms_n; i++) {
		uint64_t ahead = snapshot->guests[i].migrates_to;

		/* If it counted on its source, too, another VM would be sent after it. */
		if (ahead)
			vms[i].on = ahead;
		vms[i].moves &= ~snapshot->cluster.degraded | vms[i].on;
		if (ahead || snapshot->stays[i] || snapshot->drains[i] != SNAPSHOT_LIVE)
			vms[i].moves = 0;
	}
}

void cluster_model_for_drain(struct cluster_model *snapshot, uint64_t nodes, bool shutdown)
{
	struct plan_vm *vms = (struct plan_vm *)snapshot->cluster.vms;

	for (size_t i = 0; i < snapshot->cluster.vms_n; i++) {
		const struct cluster_model_guest *guest = &snapshot->guests[i];
		bool restarts;

		if (shutdown && snapshot->drains[i] == SNAPSHOT_LEAVE) {
			snapshot->drains[i] = SNAPSHOT_STOP;
			vms[i].is_stopped_anyway = true;
		}
		if (snapshot->drains[i] == SNAPSHOT_STOP && !guest->may_stop) {
			snapshot->drains[i] = SNAPSHOT_LIVE;
			vms[i].moves = 0;
		}
		if (snapshot->drains[i] == SNAPSHOT_STOP)
			vms[i].moves = vms[i].starts;
		if (vms[i].moves & ~guest->avoided & ~vms[i].on)
			vms[i].moves &= ~guest->avoided;
		vms[i].yields &= guest->may_save;
		/* A VM that gives way on another node migrates only live. */
		if (vms[i].yields && !(vms[i].on & nodes) && snapshot->drains[i] != SNAPSHOT_LIVE)
			vms[i].moves = 0;
		restarts = snapshot->drains[i] == SNAPSHOT_STOP && (vms[i].on & nodes);
		memcpy(vms[i].takes, restarts ? guest->next : guest->now,
		       PLAN_HARD * sizeof(*vms[i].takes));
		vms[i].on |= guest->queued_to;
	}
}

uint32_t cluster_model_node(const struct cluster_model *snapshot, const char *name)
{
	return (uint32_t)json_integer_value(json_object_get(snapshot->node_of, name));
}

int64_t cluster_model_vm(const struct cluster_model *snapshot, const char *name)
{
	const json_t *position = json_object_get(snapshot->vm_of, name);

	return position ? json_integer_value(position) : -1;
}

/* ---- which nodes a VM may be on ---- */

enum bar { BAR_UP, BAR_TAKES, BAR_MOVES, BAR_OWNERS, BAR_CPU, BAR_NEEDS, BAR_TOLD, BARS };

static uint64_t nodes_named(const struct cluster_model *snapshot, const json_t *list)
{
	uint64_t mask = 0;
	const json_t *name;
	size_t i;

	json_array_foreach(list, i, name)
		mask |= plan_bit(cluster_model_node(snapshot, json_string_value(name)));
	return mask;
}

static uint64_t nodes_having(const struct cluster_model *snapshot, const json_t *need)
{
	return (uint64_t)json_integer_value(
		json_object_get(snapshot->having, json_string_value(need)));
}

static const json_t *vm_bars_json(const json_t *vm, bool move)
{
	const json_t *moves = json_object_get(vm, "barred_moves");

	return move && json_is_object(moves) ? moves : json_object_get(vm, "barred");
}

/* For each bar the nodes that it leaves. */
static void find_bars(const struct cluster_model *snapshot, const json_t *vm, bool move,
		      uint64_t ret[BARS])
{
	const json_t *owners = json_object_get(vm, "owners"), *need;
	const json_t *movable = json_object_get(vm, "movable");
	struct json_strict ignored = { 0 };
	uint64_t cpu = json_strict_mask(&ignored, vm, "cpu_mask");
	json_t *barred = (json_t *)vm_bars_json(vm, move), *why;
	const char *name;
	size_t i;

	for (i = 0; i < BARS; i++)
		ret[i] = UINT64_MAX;
	ret[BAR_UP] = snapshot->up;
	ret[BAR_TAKES] = snapshot->takes_vms;
	ret[BAR_MOVES] = move && json_is_false(movable) ? 0 : UINT64_MAX;
	if (json_array_size(owners))
		ret[BAR_OWNERS] = nodes_named(snapshot, owners);
	for (uint32_t n = 1; n <= PLAN_NODES && cpu; n++)
		if (cpu & ~snapshot->cpu[n])
			ret[BAR_CPU] &= ~plan_bit(n);
	json_array_foreach(json_object_get(vm, "needs"), i, need)
		ret[BAR_NEEDS] &= nodes_having(snapshot, need);
	json_object_foreach(barred, name, why)
		ret[BAR_TOLD] &= ~plan_bit(cluster_model_node(snapshot, name));
}

uint64_t cluster_model_may(const struct cluster_model *snapshot, const json_t *vm, bool move)
{
	uint64_t bars[BARS], mask = UINT64_MAX;

	find_bars(snapshot, vm, move, bars);
	for (int b = 0; b < BARS; b++)
		mask &= bars[b];
	return mask;
}

static const char *missing_need(const struct cluster_model *snapshot, const json_t *vm,
				uint32_t node)
{
	const json_t *need;
	size_t i;

	json_array_foreach(json_object_get(vm, "needs"), i, need)
		if (!(nodes_having(snapshot, need) & plan_bit(node)))
			return json_string_value(need);
	return "";
}

static const json_t *vm_json(const struct cluster_model *snapshot, uint32_t vm)
{
	return json_array_get(json_object_get(snapshot->json, "vms"), vm);
}

bool cluster_model_is_unknown(const struct cluster_model *snapshot, uint32_t vm, uint32_t node)
{
	return nodes_named(snapshot, json_object_get(vm_json(snapshot, vm), "unknown")) &
	       plan_bit(node);
}

bool cluster_model_is_stranded(const struct cluster_model *snapshot, uint32_t vm)
{
	return field_true(vm_json(snapshot, vm), "stranded");
}

const char *cluster_model_barred(const struct cluster_model *snapshot, uint32_t vm, uint32_t node,
				 bool move, char *room)
{
	static const char *const texts[BARS] = {
		[BAR_UP] = "not up",
		[BAR_TAKES] = "accepts no VMs",
		[BAR_MOVES] = "the VM cannot be moved while it runs",
		[BAR_OWNERS] = "not among the VM's owners",
		[BAR_CPU] = "the CPU lacks a feature that the VM needs",
	};
	const json_t *json = vm_json(snapshot, vm);
	uint64_t bars[BARS];
	int b = 0;

	find_bars(snapshot, json, move, bars);
	if (cluster_model_is_unknown(snapshot, vm, node) && !(bars[BAR_TOLD] & plan_bit(node)))
		b = BAR_TOLD;
	while (b < BARS && (bars[b] & plan_bit(node)))
		b++;
	if (b == BARS)
		return NULL;
	if (b == BAR_TAKES && snapshot->why_none[node])
		return snapshot->why_none[node];
	if (texts[b])
		return texts[b];
	if (b == BAR_TOLD)
		return field_text(vm_bars_json(json, move), snapshot->node_names[node]);
	snprintf(room, SNAPSHOT_WHY_SIZE, "no %s", missing_need(snapshot, json, node));
	return room;
}

/* ---- whether the others would act ---- */

static const char *first_text(const char *const *by_node, uint64_t nodes)
{
	for (; nodes; nodes &= nodes - 1)
		if (by_node[plan_lowest(nodes)])
			return by_node[plan_lowest(nodes)];
	return NULL;
}

const char *cluster_model_no_failover(const struct cluster_model *snapshot, uint64_t dead)
{
	size_t nodes = snapshot->cluster.nodes_n;

	if ((unsigned)__builtin_popcountll(snapshot->voters) < snapshot->votes_needed)
		return "the queried node has no quorum";
	if ((unsigned)__builtin_popcountll(snapshot->voters & ~dead) < snapshot->votes_needed)
		return "the cluster would lose its quorum";
	if (snapshot->votes_needed && nodes > 2 && (dead & ~snapshot->self_fencing) &&
	    2 * (size_t)__builtin_popcountll(dead & snapshot->up) >= nodes)
		return "half of the cluster would be lost, so no node would be fenced";
	return first_text(snapshot->no_failover, dead);
}

/* Those of the nodes whose whole unit is among them. */
static uint64_t whole_units(const struct cluster_model *snapshot, uint64_t nodes)
{
	uint64_t whole = 0;

	for (uint64_t left = nodes; left; left &= left - 1)
		if (!(cluster_model_unit(snapshot, plan_lowest(left)) & snapshot->up & ~nodes))
			whole |= left & -left;
	return whole;
}

const char *cluster_model_failover_waits(const struct cluster_model *snapshot, uint64_t dead)
{
	const char *why = first_text(snapshot->failover_waits, dead);

	if (!why && snapshot->cluster.fails_by_domain)
		why = first_text(snapshot->domain_waits, whole_units(snapshot, dead));
	return why;
}

uint64_t cluster_model_domain(const struct cluster_model *snapshot, const char *name)
{
	uint64_t nodes = 0;

	for (uint32_t node = 1; name && *name && node <= PLAN_NODES; node++)
		if (snapshot->domain_names[node] && strcmp(snapshot->domain_names[node], name) == 0)
			nodes |= plan_bit(node);
	return nodes;
}

uint64_t cluster_model_unit(const struct cluster_model *snapshot, uint32_t node)
{
	if (!snapshot->cluster.fails_by_domain)
		return plan_bit(node);
	return plan_bit(node) | cluster_model_domain(snapshot, snapshot->domain_names[node]);
}

/* The nodes of so many units, chosen to include most of the precious nodes. */
static uint64_t worst_units(const struct cluster_model *snapshot, unsigned losses,
			    uint64_t precious)
{
	uint64_t dead = 0;

	for (; losses; losses--) {
		uint64_t worst = 0;

		for (uint64_t left = snapshot->up & ~dead; left; left &= left - 1) {
			uint64_t unit = cluster_model_unit(snapshot, plan_lowest(left));

			if (!worst || __builtin_popcountll(unit & precious) >
					      __builtin_popcountll(worst & precious))
				worst = unit;
		}
		dead |= worst;
	}
	return dead;
}

const char *cluster_model_no_failover_of_any(const struct cluster_model *snapshot, unsigned losses)
{
	uint64_t most_voters = worst_units(snapshot, losses, snapshot->voters);
	uint64_t most_nodes = worst_units(snapshot, losses, snapshot->up);
	const char *why = cluster_model_no_failover(snapshot, most_voters)
				  ?: cluster_model_no_failover(snapshot, most_nodes);

	return why ? why : first_text(snapshot->no_failover, snapshot->up);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/planner_export.h"

#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/control/drain_progress.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/words.h"
#include "clusterd/core/cluster/hardware.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/fencing/quarantine.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/vm/yield.h"
#include "messages/cluster.h"

static void set_number(json_t *object, const char *key, int64_t number)
{
	json_object_set_new(object, key, json_integer(number));
}

/* In processors, from thousandths of one: 0.5. */
static void set_processors(json_t *object, const char *key, int64_t thousandths)
{
	json_object_set_new(object, key, json_real((double)thousandths / 1000.0));
}

static bool is_up(const struct view_source *source, const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP &&
	       (source->standing.ready & plan_bit((uint32_t)node->id));
}

/* {node: MiB/s}, of guests' memory, as far as that is known. */
static json_t *links_of(const struct state *state, uint32_t from)
{
	json_t *json = json_object();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t speed = node->id == from || node->witness
					 ? 0
					 : network_forecast(state, from, (uint32_t)node->id);

		if (speed >> 20)
			set_number(json, node->name, (int64_t)(speed >> 20));
	}
	return json;
}

/*
 * Includes the node's VMs, which the planner subtracts again
 * (clusterctl/plan/cluster_model_read.c).
 */
static int64_t busy_processors(const struct view_source *source, const Wire__Node *node)
{
	const struct state *state = source->state;
	int64_t busy = node_usage_others(source->busy.loads, node);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		uint64_t on = node_usage_on(vm, vm);

		if (on && plan_lowest(on) == node->id)
			busy += node_usage_cpu(source->busy.loads, vm);
	}
	return busy;
}

static void set_failover(json_t *json, const struct view_source *source, const Wire__Node *node)
{
	struct protect_failover failover;

	protect_failover(source, node, &failover);
	if (failover.votes)
		json_object_set_new(json, "votes", json_true());
	if (failover.votes_needed)
		set_number(json, "votes_needed", (int64_t)failover.votes_needed);
	if (*failover.never && is_up(source, node))
		json_object_set_new(json, "no_failover", view_text(failover.never));
	if (*failover.waits && is_up(source, node))
		json_object_set_new(json, "failover_waits", view_text(failover.waits));
	if (*failover.domain_waits && is_up(source, node))
		json_object_set_new(json, "domain_waits", view_text(failover.domain_waits));
}

static const char *why_no_vms(const Wire__Node *node)
{
	return node->witness   ? MSG_PLACE_WITNESS
	       : node->drained ? MSG_PLACE_DRAINED
			       : MSG_PLACE_QUARANTINE;
}

json_t *planner_export_of_node(const struct view_source *source, const void *record)
{
	const Wire__Node *node = record;
	json_t *json = json_pack("{s:s, s:b, s:b}", "name", node->name, "up", is_up(source, node),
				 "takes_vms", node_takes_vms(node));
	int64_t has[PLAN_RESOURCES];

	node_usage_has(source->state, node, has);
	set_number(json, "id", (int64_t)node->id);
	if (node->failure_domain[0])
		json_object_set_new(json, "failure_domain", json_string(node->failure_domain));
	set_number(json, "memory_mib",
		   has[PLAN_MEMORY] + has[PLAN_PAGES_2M] + has[PLAN_PAGES_1G]);
	set_number(json, "pages_2m_mib", has[PLAN_PAGES_2M]);
	set_number(json, "pages_1g_mib", has[PLAN_PAGES_1G]);
	set_number(json, "reserve_mib", 0);
	set_number(json, "cpus", node->facts ? node->facts->cpus : 0);
	if (has[PLAN_VCPUS] < PLAN_ANY)
		set_number(json, "vcpus", has[PLAN_VCPUS]);
	if (source->busy.loads)
		set_processors(json, "load", busy_processors(source, node));
	if (!node->witness)
		json_object_set_new(json, "links", links_of(source->state, (uint32_t)node->id));
	set_number(json, "moves_at_once",
		   queue_at_once(source->state, (uint32_t)node->id, (uint32_t)node->id));
	if (!node_takes_vms(node))
		json_object_set_new(json, "why_none", view_text(why_no_vms(node)));
	if (proof_needs_no_device(source->state, node))
		json_object_set_new(json, "fences_itself", json_true());
	if (node_is_degraded(node, NULL))
		json_object_set_new(json, "degraded", json_true());
	set_failover(json, source, node);
	words_only(json);
	return json;
}

/* ---------------------------------------------------------------- VMs */

/* {node: why}, of those nodes that would take others. unknown: gets those of which that is. */
static json_t *barred_nodes_json(const struct view_source *source, const Wire__Vm *vm,
				 enum judge_way way, uint64_t *unknown)
{
	const struct judge judge = derived_judge(source);
	const struct state *state = source->state;
	json_t *json = json_object();
	struct judgement judged;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if ((!judge.no_quorum && !(is_up(source, node) && node_takes_vms(node))) ||
		    judge_alone(&judge, vm, way, node, &judged))
			continue;
		json_object_set_new(json, node->name, json_string(judged.why));
		if (judged.answer == JUDGE_UNKNOWN)
			*unknown |= plan_bit((uint32_t)node->id);
	}
	return json;
}

static json_t *node_names_json(const struct state *state, uint64_t nodes)
{
	json_t *names = json_array();

	for (; nodes; nodes &= nodes - 1)
		json_array_append_new(names, json_string(derived_name(state, plan_lowest(nodes))));
	return names;
}

static json_t *preferred_owners_json(const struct state *state, const Wire__Vm *vm)
{
	json_t *names = json_array();

	for (size_t i = 0; i < vm->n_preferred_owners && i < PLAN_PREFERRED; i++)
		json_array_append_new(names,
				      json_string(derived_name(state, vm->preferred_owners[i])));
	return names;
}

static const char *priority_name(const Wire__Vm *vm)
{
	return vm->priority == WIRE__VM__PRIORITY__HIGH	 ? "high"
	       : vm->priority == WIRE__VM__PRIORITY__LOW ? "low"
							 : "medium";
}

static void set_takes(json_t *json, const Wire__Essence *essence, const int64_t *takes)
{
	int64_t memory = essence ? (int64_t)essence->memory_mib : 0;

	set_number(json, "vcpus", takes[PLAN_VCPUS]);
	if (takes[PLAN_PAGES_2M] || takes[PLAN_PAGES_1G]) {
		bool small = takes[PLAN_PAGES_2M];

		json_object_set_new(json, "pages", json_string(small ? "2m" : "1g"));
		set_number(json, "memory_mib", takes[small ? PLAN_PAGES_2M : PLAN_PAGES_1G]);
		set_number(json, "overhead_mib", takes[PLAN_MEMORY]);
		return;
	}
	memory = memory > 0 && memory <= takes[PLAN_MEMORY] ? memory : takes[PLAN_MEMORY];
	set_number(json, "memory_mib", memory);
	set_number(json, "overhead_mib", takes[PLAN_MEMORY] - memory);
}

/* A guest keeps its size until its next start, also when it migrates. */
static void set_sizes(json_t *json, const struct view_source *source, const Wire__Vm *vm)
{
	int64_t next[PLAN_RESOURCES], now[PLAN_RESOURCES];
	json_t *running;

	node_usage_takes_next(source->state, source->busy.loads, vm, next);
	node_usage_takes(source->state, source->busy.loads, vm, now);
	set_takes(json, vm->essence, next);
	if (memcmp(now, next, sizeof(now)) == 0)
		return;
	running = json_object();
	set_takes(running, vm->live, now);
	json_object_set_new(json, "running", running);
}

/* The leader knows these when it drains a node (place_evacuees()). */
static void set_drain_terms(json_t *json, const struct view_source *source, const Wire__Vm *vm,
			    Wire__Vm__Drain method)
{
	const struct state *state = source->state;
	const struct evicted_vm evacuee = { vm, method };
	uint64_t avoided = place_avoided_by_drain(state, source->standing.ready, &evacuee);

	if (vm->queued && state_node(state, vm->queued->to))
		json_object_set_new(json, "queued_to",
				    json_string(derived_name(state, vm->queued->to)));
	if (avoided)
		json_object_set_new(json, "avoided", node_names_json(state, avoided));
}

/* Devices that it has, or needs, of its node: as if they were one more affinity. */
static void set_devices(json_t *json, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);
	_cleanup_(buf_free) struct buf names = { 0 };
	const char *name;
	size_t at = 0;

	while (essence && (name = host_resource_next_tie(essence, &at)))
		buf_printf(&names, "%s%s", names.len ? "," : "", name);
	if (names.len)
		json_object_set_new(json, affinity_keys[AFFINITY_DEVICE],
				    json_string(buf_str(&names)));
}

static void set_ports(json_t *json, const Wire__Vm *vm)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	struct fixed_ports ports;

	affinity_ports(vm, &ports);
	for (size_t i = 0; i < ports.n; i++)
		buf_printf(&names, "%s%s", i ? "," : "", ports.names[i]);
	if (names.len)
		json_object_set_new(json, affinity_keys[AFFINITY_PORT],
				    json_string(buf_str(&names)));
}

/* It should fail over, and its files are why it may not. */
static bool is_stranded(const struct state *state, const Wire__Vm *vm)
{
	char why[JUDGE_WHY_SIZE];

	return !vm->no_ha && (needed_files_lost(state, vm, NEEDED_TO_START, why, sizeof(why)) ||
			      needed_files_outside(state, vm, why, sizeof(why)));
}

static void set_load(json_t *json, const struct view_source *source, const Wire__Vm *vm)
{
	if (source->busy.loads)
		set_processors(json, "cpu_load", node_usage_cpu(source->busy.loads, vm));
	if (node_usage_deviation(source->busy.loads, vm))
		set_processors(json, "cpu_deviation", node_usage_deviation(source->busy.loads, vm));
	if (vm_phase_moving((enum vm_phase)vm->phase) && (node_usage_on(vm, vm) & plan_bit(vm->to)))
		json_object_set_new(json, "migrates_to",
				    json_string(derived_name(source->state, vm->to)));
}

static void set_yielding(json_t *json, const struct state *state, const Wire__Vm *vm)
{
	_cleanup_(freep) bool *yields = vm->yields ? yield_find(state, NULL) : NULL;

	if (yields && yields[state_lower(state, WIRE__TABLE__TABLE_VM, vm->id)])
		json_object_set_new(json, "yield", json_true());
	if (yields && !yield_can_save(state, vm))
		json_object_set_new(json, "may_save", json_false());
	if (vm->yielded)
		json_object_set_new(json, "yielded", json_true());
}

json_t *planner_export_of_vm(const struct view_source *source, const void *record)
{
	const Wire__Vm *vm = record;
	const struct state *state = source->state;
	uint64_t on = node_usage_on(vm, vm), owner = on & plan_bit(vm->owner);
	json_t *json = json_pack("{s:s, s:s}", "name", vm->name, "priority", priority_name(vm));
	uint64_t unknown = 0;
	json_t *starts = barred_nodes_json(source, vm, JUDGE_BY_START, &unknown);
	bool is_quick = drain_is_quick_for_pause(state, vm);
	json_t *moves = barred_nodes_json(
		source, vm, is_quick && vm->n_maybe ? JUDGE_BY_SAVING : judge_usual_way(vm),
		&unknown);
	/* A drain does not stop a VM with managed=no, either. */
	Wire__Vm__Drain drain = vm->unmanaged && vm->drain == WIRE__VM__DRAIN__STOP
					? WIRE__VM__DRAIN__LIVE
				: is_quick ? WIRE__VM__DRAIN__QUICK
					   : vm->drain;

	set_number(json, "id", (int64_t)vm->id);
	set_load(json, source, vm);
	set_sizes(json, source, vm);
	set_drain_terms(json, source, vm, drain);
	set_number(json, "used_mib", (int64_t)drain_memory(source, vm));
	if (owner)
		json_object_set_new(json, "node", json_string(derived_name(state, vm->owner)));
	if (on & ~owner)
		json_object_set_new(json, "also", node_names_json(state, on & ~owner));
	if (!on && vm->wanted == WIRE__VM__WANTED__STOPPED)
		json_object_set_new(json, "stopped", json_true());
	for (int key = 0; key < AFFINITIES; key++) {
		const char *words = *affinity_words((Wire__Vm *)vm, (enum affinity)key);

		if (*words)
			json_object_set_new(json, affinity_keys[key], json_string(words));
	}
	set_yielding(json, state, vm);
	set_devices(json, vm);
	set_ports(json, vm);
	if (vm->no_ha && *vm->together)
		json_object_set_new(json, "bound", json_true());
	if (is_stranded(state, vm))
		json_object_set_new(json, "stranded", json_true());
	if (vm->unmanaged && drain == WIRE__VM__DRAIN__LEAVE)
		json_object_set_new(json, "may_stop", json_false());
	if (unknown)
		json_object_set_new(json, "unknown", node_names_json(state, unknown));
	if (vm->no_balance)
		json_object_set_new(json, "balance", json_false());
	if (drain)
		json_object_set_new(json, "drain", json_string(drain_words[drain]));
	if (vm->n_preferred_owners)
		json_object_set_new(json, "preferred", preferred_owners_json(state, vm));
	/* Without barred_moves, what bars a start bars a move. */
	if (!json_equal(starts, moves))
		json_object_set(json, "barred_moves", moves);
	if (json_object_size(starts))
		json_object_set(json, "barred", starts);
	json_decref(starts);
	json_decref(moves);
	words_only(json);
	return json;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/migration_targets.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/placement/judge.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/cpu_compat.h"

/* ---------------------------------------------------------------- processors */

static const struct view_field cpu_fields[] = {
	{ "name", TEXT, "the node" },
	{ "vendor", TEXT, "its CPU vendor" },
	{ "model", TEXT, "its CPU model" },
	{ "gives", TEXT, "the model that VMs with `cpu=cluster` get" },
	{ "features", TEXT, "the CPU features that those VMs get" },
	{ "beyond", TEXT, "the node's additional CPU features" },
	{ 0 },
};
const struct view_table view_cpu = { "Processor", NULL, cpu_fields };

json_t *migration_targets_cpu(const struct view_source *source, const void *record)
{
	const Wire__Node *node = record;
	const Wire__NodeFacts *facts = node->facts;
	_cleanup_(cpu_choice_free) struct cpu_choice choice = { 0 };
	_cleanup_(freep) char *beyond = NULL;
	json_t *json = json_object();

	if (facts && cpu_baseline(source->state, facts->cpu_vendor, facts->kvm, &choice))
		beyond = cpu_set_minus(facts->cpu_features, choice.features);
	view_set_text(json, "name", node->name);
	view_set_text(json, "vendor", facts ? facts->cpu_vendor : "");
	view_set_text(json, "model", facts ? facts->cpu_model : "");
	view_set_text(json, "gives", choice.model);
	view_set_text(json, "features", choice.features);
	view_set_text(json, "beyond", beyond);
	return json;
}

/* ---------------------------------------------------------------- VMs */

static const struct view_field target_fields[] = {
	{ "name", TEXT, "the node" },
	{ "ok", BOOLEAN, "the VM can move to this node" },
	{ "answer", TEXT, "`yes`, `no` or `unknown`" },
	{ "why", TEXT, "if not, why" },
	{ "cpu_why", TEXT,
	  "why the node does not support the CPU or machine type of the running or saved guest, "
	  "even if `why` names another obstacle; else `\"\"`" },
	{ 0 },
};
static const struct view_table target_table = { "Migration target", NULL, target_fields };

static json_t *reach_of_cpu(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	bool has_memory = vm->phase != WIRE__VM__PHASE__OFF && vm->phase != WIRE__VM__PHASE__FAILED;
	char why[CPU_WHY_SIZE];

	if (!has_memory || !vm_allows_node(vm, (uint32_t)node->id))
		return view_text("");
	return view_text(cpu_move_blocked(state, vm, node, why, sizeof(why)) ?: "");
}

static json_t *reach_of_node(const struct view_source *source, const Wire__Vm *vm,
			     const Wire__Node *node)
{
	const struct judge judge = derived_judge(source);
	json_t *json = json_object();
	struct judgement judged;
	bool ok = (source->room ? judge_node : judge_alone)(&judge, vm, judge_usual_way(vm), node,
							    &judged);

	view_set_text(json, "name", node->name);
	view_set_bool(json, "ok", ok);
	view_set_text(json, "answer", judge_word(judged.answer));
	view_set_text(json, "why", judged.why);
	json_object_set_new(json, "cpu_why", reach_of_cpu(source->state, vm, node));
	return json;
}

static json_t *reach_nodes(const struct view *view)
{
	const struct view_source *source = view->source;
	const Wire__Vm *vm = view->record;
	json_t *nodes = json_array();

	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(source->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id != vm->owner && !node->witness)
			json_array_append_new(nodes, reach_of_node(source, vm, node));
	}
	return nodes;
}

static json_t *reach_model(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_text(vm->needs ? vm->needs->cpu_model : "");
}

static json_t *reach_gain(const struct view *view)
{
	_cleanup_(freep) char *gain = cpu_to_gain(view->source->state, view->record);

	return view_text(gain);
}

static const struct view_field reach_fields[] = {
	{ "name" },
	{ "state" },
	{ "owner_name" },
	{ "uuid" },
	{ "drain" },
	{ "cpu" },
	{ "model", TEXT, "the VM's current CPU model; `\"\"`: the VM is off", reach_model },
	{ "gain", TEXT, "the CPU features that the VM would gain at its next start", reach_gain },
	{ "nodes", OBJECTS, "all other nodes", reach_nodes, &target_table },
	{ 0 },
};
const struct view_table view_reach = { "Migration targets of a VM",
				       &wire__vm__descriptor, reach_fields,
				       .like = &view_vm };

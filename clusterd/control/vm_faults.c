/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/vm_faults.h"

#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/placement/lost_files.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/follow.h"
#include "clusterd/core/vm/mtu.h"
#include "clusterd/core/vm/objections.h"
#include "clusterd/core/vm/pins.h"
#include "clusterd/core/vm/revision.h"
#include "domain/pinned_cpus.h"
#include "messages/arbiter.h"
#include "messages/judge.h"
#include "messages/trial.h"
#include "messages/tuning.h"

enum {
	FAULTS_MAX = 20,
	FOLLOWS_MS = 10000,	/* a VM that can follow its partner is on its way by then */
};

static void add_fault(json_t *list, const Wire__Vm *vm, const char *reason)
{
	if (json_array_size(list) < FAULTS_MAX)
		json_array_append_new(list, json_pack("{s:s, s:o}", "name", vm->name, "reason",
						      view_text(reason)));
}

/* ---------------------------------------------------------------- tuning */

static bool guest_runs_on_owner(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && !vm->parked && vm->essence &&
	       plan_bit(vm->owner);
}

/* This and the next function return a sentence for free(), or NULL. */
static char *fault_of_pins(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Vm *rival = guest_runs_on_owner(vm) ? pins_rival(state, vm, vm->owner) : NULL;
	_cleanup_(freep) char *cpus = NULL;

	if (!rival || rival->owner != vm->owner)
		return NULL;
	cpus = pinned_cpus_text(vm_in_force(vm), vm_in_force(rival));
	return mem_printf(MSG_PINS_SHARED, vm->name, rival->name, cpus,
			  node_name(state, vm->owner));
}

static char *fault_of_mtu(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *owner = guest_runs_on_owner(vm) ? state_node(state, vm->owner) : NULL;
	const Wire__Nic *nic = owner ? mtu_too_large(vm_in_force(vm), owner) : NULL;

	return nic ? mem_printf(MSG_MTU_TOO_LARGE, nic->mac, vm->name, nic->mtu, nic->source,
				owner->name, mtu_of_bridge(nic, owner))
		   : NULL;
}

/* Adds the VM's CPUs to those that are taken on its node, and returns whether one was taken. */
static bool take_pinned_cpus(const Wire__Essence *runs, uint64_t taken[PINNED_WORDS])
{
	bool collides = false;

	for (size_t i = 0; i < runs->n_pinned_cpus && i < PINNED_WORDS; i++) {
		collides |= (taken[i] & runs->pinned_cpus[i]) != 0;
		taken[i] |= runs->pinned_cpus[i];
	}
	return collides;
}

json_t *vm_faults_of_tuning(const struct view *view)
{
	const struct state *state = view->source->state;
	size_t n = derived_knows(view->source) ? state_count(state, WIRE__TABLE__TABLE_VM) : 0;
	uint64_t taken[PLAN_NODES][PINNED_WORDS] = { 0 };
	json_t *list = json_array();

	for (size_t i = 0; i < n && json_array_size(list) < FAULTS_MAX; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		bool collides = guest_runs_on_owner(vm) &&
				take_pinned_cpus(vm_in_force(vm), taken[vm->owner - 1]);
		_cleanup_(freep) char *reason = fault_of_mtu(state, vm);

		if (!reason && collides)
			reason = fault_of_pins(state, vm);
		if (reason)
			add_fault(list, vm, reason);
	}
	return list;
}

/* ---------------------------------------------------------------- files */

static uint64_t nodes_numbered(const uint32_t *ids, size_t n)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < n; i++)
		nodes |= plan_bit(ids[i]);
	return nodes;
}

static uint64_t nodes_named(const struct state *state, const char *names)
{
	_cleanup_(freep) char *copy = mem_strdup(names);
	uint64_t nodes = 0;

	for (char *rest = copy; rest;) {
		const Wire__Node *node = state_node_named(state, strsep(&rest, ","));

		nodes |= node ? plan_bit((uint32_t)node->id) : 0;
	}
	return nodes;
}

/* set: changes that the VM is about to get; or NULL. */
static char *preference_warning(const struct state *state, const Wire__Vm *vm,
				const Wire__VmSet *set)
{
	uint64_t owners = nodes_numbered(vm->possible_owners, vm->n_possible_owners);
	uint64_t preferred = nodes_numbered(vm->preferred_owners, vm->n_preferred_owners);
	bool matters = !set;

	for (size_t i = 0; set && i < set->n_changes; i++) {
		if (strcmp(set->changes[i]->key, "owners") == 0)
			owners = nodes_named(state, set->changes[i]->value);
		else if (strcmp(set->changes[i]->key, "prefer") == 0)
			preferred = nodes_named(state, set->changes[i]->value);
		else
			continue;
		matters = true;
	}
	if (!matters || !owners || !(preferred & ~owners))
		return NULL;
	return mem_printf(MSG_ARBITER_PREFERS_IN_VAIN, vm->name,
			  node_name(state, plan_lowest(preferred & ~owners)));
}

/* A VM that starts at once gets the planner's answer instead. */
static char *memory_warning(const struct state *state, const Wire__Command *command)
{
	const Wire__Essence *essence = NULL;
	uint64_t most_mib = 0;

	if (command->body_case == WIRE__COMMAND__BODY_VM_CHANGE)
		essence = command->vm_change->essence;
	else if (command->body_case == WIRE__COMMAND__BODY_VM_EDIT)
		essence = command->vm_edit->essence;
	else if (command->body_case == WIRE__COMMAND__BODY_VM_ADD &&
		 command->vm_add->vm->wanted == WIRE__VM__WANTED__STOPPED)
		essence = command->vm_add->vm->essence;
	for (size_t i = 0; essence && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->facts && node->facts->memory_mib > most_mib)
			most_mib = node->facts->memory_mib;
	}
	if (!most_mib || essence->page_mib || essence->memory_mib <= most_mib)
		return NULL;
	return mem_printf("the VM's memory of %" PRIu64 " MiB exceeds the %" PRIu64 " MiB of the "
			  "largest node", essence->memory_mib, most_mib);
}

char *vm_faults_warning_of(const struct state *state, const Wire__Command *command)
{
	const Wire__VmSet *set = vm_settings_in(command);
	const Wire__Vm *vm = set ? state_vm_named(state, set->name) : NULL;

	return memory_warning(state, command) ?: vm ? preference_warning(state, vm, set) : NULL;
}

static void warn_of_definition(const struct state *state, const Wire__Vm *vm, json_t *list)
{
	const Wire__Node *node = objection_first_node(state, vm->id);
	char text[JUDGE_WHY_SIZE];

	if (node) {
		record_linef(text, sizeof(text), MSG_TRIAL_FOUND, node->name,
			     objection_listed(node, vm->id)->why);
		json_array_append_new(list, view_text(text));
	}
	if (vm->former_xml[0] && (node || vm->failed_nodes || vm->unfit_nodes ||
				  vm->phase == WIRE__VM__PHASE__FAILED)) {
		record_linef(text, sizeof(text), MSG_TRIAL_FORMER_KEPT, vm->name);
		json_array_append_new(list, view_text(text));
	}
}

void vm_faults_warn(const struct state *state, const Wire__Vm *vm, json_t *list)
{
	_cleanup_(freep) char *preference = preference_warning(state, vm, NULL);
	struct needed_notes notes = needed_notes_of(state, vm);
	char text[JUDGE_WHY_SIZE];

	while (lost_files_next(&notes, ONLY_WARNS, text, sizeof(text)))
		json_array_append_new(list, view_text(text));
	if (!vm->no_ha && needed_files_outside(state, vm, text, sizeof(text)))
		json_array_append_new(list, view_text(text));
	warn_of_definition(state, vm, list);
	if (preference)
		json_array_append_new(list, view_text(preference));
}

json_t *vm_faults_of_files(const struct view *view)
{
	const struct state *state = view->source->state;
	_cleanup_(freep) char *rest = NULL;
	const Wire__Vm *last = NULL;
	json_t *list = json_array();
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		struct needed_notes notes = needed_notes_of(state, vm);
		_cleanup_(freep) char *reason = NULL;
		char text[JUDGE_WHY_SIZE];

		if (!lost_files_next(&notes, IS_PROBLEM, text, sizeof(text)) || ++n > FAULTS_MAX)
			continue;
		reason = mem_printf(MSG_FILE_PROBLEM, vm->name, text);
		add_fault(list, last = vm, reason);
	}
	if (n > FAULTS_MAX) {
		rest = mem_printf(MSG_FILE_MORE_PROBLEMS, last->name, n - FAULTS_MAX);
		json_array_remove(list, FAULTS_MAX - 1);
		add_fault(list, last, rest);
	}
	return list;
}

/* ---------------------------------------------------------------- rules */

static bool is_about_to_follow(const struct view_source *source, const Wire__Vm *vm)
{
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op =
			state_at(source->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (follow_leader(source->state, op, source->wall_ms, FOLLOWS_MS) &&
		    follow_is_due(source->state, op, vm))
			return true;
	}
	return false;
}

static const Wire__Vm *rule_member(const struct state *state, const struct plan_rule *rule,
				   size_t i)
{
	return state_at(state, WIRE__TABLE__TABLE_VM, rule->vms[i]);
}

static bool runs_in_place(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && !vm->queued;
}

/* The members move one after the other, and are apart meanwhile. */
static void check_together(const struct view_source *source, const struct plan_rule *rule,
			   const char *word, json_t *list)
{
	const struct state *state = source->state;
	const Wire__Vm *first = NULL, *other = NULL;
	_cleanup_(freep) char *reason = NULL;

	for (size_t i = 0; i < rule->vms_n; i++) {
		const Wire__Vm *vm = rule_member(state, rule, i);
		const Wire__Node *owner = state_node(state, vm->owner);

		if (!vm->n_maybe)
			continue;
		if (!runs_in_place(vm) || !owner || owner->drain)
			return;
		first = first ? first : vm;
		other = other || vm->owner == first->owner ? other : vm;
	}
	if (!other || is_about_to_follow(source, first) || is_about_to_follow(source, other))
		return;
	reason = mem_printf(MSG_JUDGE_SPLIT, word, first->name, node_name(state, first->owner),
			    other->name, node_name(state, other->owner), other->name,
			    node_name(state, first->owner));
	add_fault(list, other, reason);
}

static void check_apart(const struct state *state, const struct plan_rule *rule, const char *word,
			json_t *list)
{
	const Wire__Vm *first[PLAN_NODES] = { 0 };
	uint32_t count[PLAN_NODES] = { 0 };

	for (size_t i = 0; i < rule->vms_n; i++) {
		const Wire__Vm *vm = rule_member(state, rule, i);
		_cleanup_(freep) char *reason = NULL;
		uint32_t at;

		if (!runs_in_place(vm) || !plan_bit(vm->owner))
			continue;
		at = (rule->by_domain ? plan_lowest(node_usage_domain(state, vm->owner))
				      : vm->owner) - 1;
		first[at] = first[at] ? first[at] : vm;
		if (++count[at] <= (rule->most ? rule->most : 1))
			continue;
		reason = mem_printf(MSG_JUDGE_CROWDED, word, first[at]->name, vm->name, vm->name);
		add_fault(list, vm, reason);
		return;
	}
}

json_t *vm_faults_of_rules(const struct view *view)
{
	const struct view_source *source = view->source;
	json_t *list = json_array();
	struct affinity_rules rules;

	if (!derived_knows(source))
		return list;
	affinity_learn(source->state, false, &rules);
	for (size_t r = 0; r < rules.rules_n; r++)
		if (rules.rules[r].must && rules.rules[r].apart)
			check_apart(source->state, &rules.rules[r], rules.names[r].word, list);
		else if (rules.rules[r].must)
			check_together(source, &rules.rules[r], rules.names[r].word, list);
	affinity_forget(&rules);
	return list;
}

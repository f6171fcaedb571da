/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/cpu_compat.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "migrate/machine_type.h"
#include "wire/message.h"

static const char *const words[] = {
	[CPU_CLUSTER] = "cluster",
	[CPU_OFF] = "off",
	[CPU_2008R2] = "2008r2",
	[CPU_DEFINED] = "defined",
};

enum cpu_mode cpu_mode_of(const Wire__Vm *vm)
{
	if (!vm->cpu[0])
		return vm->essence && vm->essence->cpu[0] ? CPU_DEFINED : CPU_CLUSTER;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strcmp(words[i], vm->cpu) == 0)
			return (enum cpu_mode)i;
	return CPU_MODEL;
}

const char *cpu_mode_word(const Wire__Vm *vm)
{
	enum cpu_mode mode = cpu_mode_of(vm);

	return mode == CPU_MODEL ? vm->cpu : words[mode];
}

bool cpu_mode_valid(const struct state *state, const char *value)
{
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (strcmp(words[i], value) == 0)
			return true;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->facts && cpu_set_has(node->facts->cpu_models, value))
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------ starts */

static bool cpu_is_known(const Wire__Node *node)
{
	return node->facts && node->facts->cpu_features[0];
}

static bool is_kvm(const Wire__Vm *vm)
{
	return vm->essence && strcmp(vm->essence->virt_type, "kvm") == 0;
}

/* A node with KVM reports KVM's processor; emulated processors differ. */
static bool is_told_of(const Wire__Node *node, const Wire__Vm *vm)
{
	return cpu_is_known(node) && vm->essence && is_kvm(vm) == node->facts->kvm;
}

/* The nodes that have reported such processors. For free(). */
static struct cpu *cpus_of(const struct state *state, bool kvm, size_t *ret_n)
{
	size_t count = state_count(state, WIRE__TABLE__TABLE_NODE), n = 0;
	struct cpu *cpus = mem_new_array(struct cpu, count);

	for (size_t i = 0; i < count; i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__NodeFacts *facts = node->facts;

		if (cpu_is_known(node) && !node->witness && facts->kvm == kvm)
			cpus[n++] = (struct cpu){ facts->cpu_vendor, facts->cpu_model,
						  facts->cpu_features, facts->cpu_basic,
						  facts->cpu_known, facts->address_bits };
	}
	*ret_n = n;
	return cpus;
}

bool cpu_baseline(const struct state *state, const char *vendor, bool kvm, struct cpu_choice *ret)
{
	size_t n;
	_cleanup_(freep) struct cpu *cpus = cpus_of(state, kvm, &n);

	return cpu_common(cpus, n, vendor, ret);
}

static uint32_t bits_of_all(const struct state *state, const Wire__NodeFacts *facts)
{
	size_t n;
	_cleanup_(freep) struct cpu *cpus = cpus_of(state, facts->kvm, &n);

	return cpu_address_bits(cpus, n, facts->cpu_vendor);
}

static Wire__CpuGiven *cpu_given_new(const struct cpu_choice *choice)
{
	Wire__CpuGiven *given = wire_new(&wire__cpu_given__descriptor);

	wire_set(&given->vendor, choice->vendor);
	wire_set(&given->model, choice->model);
	wire_set(&given->require, choice->require);
	wire_set(&given->disable, choice->disable);
	return given;
}

static Wire__CpuGiven *model_given(const struct state *state, const Wire__Vm *vm,
				   const Wire__Node *node)
{
	_cleanup_(cpu_choice_free) struct cpu_choice choice = { 0 };
	Wire__CpuGiven *given;

	if (!is_told_of(node, vm))
		return NULL;
	switch (cpu_mode_of(vm)) {
	case CPU_CLUSTER:
		return cpu_baseline(state, node->facts->cpu_vendor, node->facts->kvm, &choice)
			       ? cpu_given_new(&choice) : NULL;
	case CPU_2008R2:
		return cpu_2008r2(node->facts->cpu_vendor, &choice) ? cpu_given_new(&choice) : NULL;
	case CPU_OFF:
		given = wire_new(&wire__cpu_given__descriptor);
		given->host = true;
		return given;
	case CPU_MODEL:
		given = wire_new(&wire__cpu_given__descriptor);
		wire_set(&given->vendor, node->facts->cpu_vendor);
		wire_set(&given->model, vm->cpu);
		return given;
	case CPU_DEFINED:
		break;
	}
	return NULL;
}

static Wire__CpuGiven *cpu_given(const struct state *state, const Wire__Vm *vm,
				 const Wire__Node *node)
{
	Wire__CpuGiven *given = model_given(state, vm, node);

	if (given)
		given->address_bits = given->host ? node->facts->address_bits
						  : bits_of_all(state, node->facts);
	return given;
}

/*
 * The machine types of all nodes that the VM may run on, as far as reported, absent nodes included.
 */
static char *machines_of_all(const struct state *state, const Wire__Vm *vm, const char *own)
{
	char *all = mem_strdup(own);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		_cleanup_(freep) char *before = all;

		all = node->witness || !node->facts || !node->facts->machines[0] ||
				      !vm_allows_node(vm, (uint32_t)node->id)
			      ? mem_strdup(before)
			      : cpu_set_and(before, node->facts->machines);
	}
	return all;
}

static bool has_own_qemu(const Wire__Vm *vm, const Wire__NodeFacts *facts)
{
	return vm->essence && vm->essence->emulator[0] &&
	       strcmp(vm->essence->emulator, facts->emulator) != 0;
}

/* NULL: what its definition names is fine. One with a QEMU of its own has that one's types. */
static char *machine_given(const struct state *state, const Wire__Vm *vm, const Wire__Node *node)
{
	_cleanup_(freep) char *all = NULL, *own = NULL, *common = NULL;

	if (!vm->essence || !node->facts || has_own_qemu(vm, node->facts))
		return NULL;
	own = machine_newest(node->facts->machines, vm->essence->machine);
	all = machines_of_all(state, vm, node->facts->machines);
	common = machine_newest(all, vm->essence->machine);
	return own && common && strcmp(own, common) != 0 ? steal_ptr(common) : NULL;
}

Wire__CpuGiven *cpu_for_start(const struct state *state, const Wire__Vm *vm,
			      const Wire__Node *node)
{
	Wire__CpuGiven *given = node ? cpu_given(state, vm, node) : NULL;
	_cleanup_(freep) char *machine = node ? machine_given(state, vm, node) : NULL;

	if (machine && !given)
		given = wire_new(&wire__cpu_given__descriptor);
	if (machine)
		wire_set(&given->machine, machine);
	return given;
}

char *cpu_to_gain(const struct state *state, const Wire__Vm *vm)
{
	_cleanup_(cpu_choice_free) struct cpu_choice choice = { 0 };

	if (!vm->needs || !vm->needs->cpu_features[0] || cpu_mode_of(vm) != CPU_CLUSTER ||
	    !cpu_baseline(state, vm->needs->cpu_vendor, is_kvm(vm), &choice))
		return mem_strdup("");
	return cpu_set_minus(choice.features, vm->needs->cpu_features);
}

static void keep_libvirt(Wire__NodeFacts *facts, const Wire__NodeFacts *before)
{
	for (size_t i = 0; i < facts->n_networks; i++)
		free(facts->networks[i]);
	free(facts->networks);
	facts->networks = mem_new_array(char *, before->n_networks);
	facts->n_networks = before->n_networks;
	for (size_t i = 0; i < before->n_networks; i++)
		facts->networks[i] = mem_strdup(before->networks[i]);
	wire_set(&facts->libvirt_version, before->libvirt_version);
	wire_set(&facts->qemu_version, before->qemu_version);
}

void cpu_keep_facts(Wire__NodeFacts *facts, const Wire__NodeFacts *before)
{
	if (before && before->libvirt_version[0] && !facts->agent_ok && !facts->no_libvirt)
		keep_libvirt(facts, before);
	if (!before || facts->cpu_vendor[0] || facts->machines[0])
		return;
	wire_set(&facts->cpu_vendor, before->cpu_vendor);
	wire_set(&facts->cpu_model, before->cpu_model);
	wire_set(&facts->cpu_features, before->cpu_features);
	wire_set(&facts->cpu_basic, before->cpu_basic);
	wire_set(&facts->cpu_models, before->cpu_models);
	wire_set(&facts->cpu_known, before->cpu_known);
	wire_set(&facts->machines, before->machines);
	wire_set(&facts->emulator, before->emulator);
	wire_set(&facts->host_uuid, before->host_uuid);
	facts->kvm = before->kvm;
	facts->address_bits = before->address_bits;
	facts->uefi = before->uefi;
	facts->max_vcpus = before->max_vcpus;
}

static const char *lacks_machine(const Wire__Vm *vm, const char *machine, const Wire__Node *node,
				 char *room, size_t size)
{
	const Wire__NodeFacts *facts = node->facts;

	/* A VM with a QEMU of its own has that one's machine types. */
	if (!machine[0] || !facts || !facts->machines[0] ||
	    cpu_set_has(facts->machines, machine) || has_own_qemu(vm, facts))
		return NULL;
	snprintf(room, size, MSG_VM_NODE_LACKS_MACHINE, machine, facts->qemu_version);
	return room;
}

const char *cpu_start_blocked(const Wire__Vm *vm, const Wire__Node *node, char *room, size_t size)
{
	const Wire__NodeFacts *facts = node->facts;
	_cleanup_(cpu_choice_free) struct cpu_choice choice = { 0 };

	if (!vm->essence)
		return NULL;
	switch (is_told_of(node, vm) ? cpu_mode_of(vm) : CPU_DEFINED) {
	case CPU_MODEL:
		if (!facts->cpu_models[0] || cpu_set_has(facts->cpu_models, vm->cpu))
			break;
		snprintf(room, size, MSG_VM_NODE_LACKS_CPU_MODEL, vm->cpu, facts->cpu_vendor,
			 facts->cpu_model);
		return room;
	case CPU_2008R2:
		if (cpu_2008r2(facts->cpu_vendor, &choice))
			break;
		snprintf(room, size, MSG_VM_NODE_CPU_NOT_2008R2, facts->cpu_vendor);
		return room;
	default:
		break;
	}
	return lacks_machine(vm, vm->essence->machine, node, room, size);
}

/* ------------------------------------------------------------------ moves */

/* The guest's needs; without a report, it may have seen all that its node has. */
static Wire__Needs needs_of(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *node = state_node(state, vm->owner ? vm->owner : vm->last_node);
	Wire__Needs needs = WIRE__NEEDS__INIT;

	if (vm->needs)
		return *vm->needs;
	if (node && cpu_is_known(node)) {
		needs.cpu_vendor = node->facts->cpu_vendor;
		needs.cpu_features = node->facts->cpu_features;
	}
	return needs;
}

/* A saved VM has proven that it could leave. */
const char *cpu_tied(const Wire__Vm *vm, char *room, size_t size)
{
	if (vm->phase != WIRE__VM__PHASE__RUN || !vm->needs || !is_kvm(vm) ||
	    !cpu_set_has(vm->needs->cpu_features, CPU_TIE))
		return NULL;
	snprintf(room, size,
		 cpu_mode_of(vm) == CPU_CLUSTER ? MSG_VM_CPU_TIED : MSG_VM_CPU_TIED_BY_SETTING,
		 CPU_TIE);
	return room;
}

/* Which setting would let it go there after its next start. */
static const char *suggest_cpu_setting(const Wire__Vm *vm)
{
	if (vm->phase == WIRE__VM__PHASE__SAVED)
		return MSG_VM_CPU_NOT_FOR_SAVED;
	return cpu_mode_of(vm) == CPU_CLUSTER ? MSG_VM_CPU_AFTER_RESTART : MSG_VM_CPU_AFTER_SETTING;
}

/* The guest's features that the VM's node does not report now, for free(); NULL: unknown. */
static char *unlisted_now(const struct state *state, const Wire__Vm *vm, const Wire__Needs *needs)
{
	const Wire__Node *from = state_node(state, vm->owner ? vm->owner : vm->last_node);

	return from && is_told_of(from, vm)
		       ? cpu_set_minus(needs->cpu_features, from->facts->cpu_features)
		       : NULL;
}

bool cpu_compare_needs(const struct state *state, const Wire__Vm *vm, Wire__Needs *needs)
{
	_cleanup_(freep) char *unlisted = needs ? unlisted_now(state, vm, needs) : NULL;

	if (!unlisted)
		return false;
	wire_set(&needs->cpu_unlisted, unlisted);
	needs->cpu_compared = true;
	return true;
}

/*
 * Features that the VM's own node did not report either come by a way that these sets do not know;
 * libvirt checks them at the migration. For free().
 */
static char *missing_features(const struct state *state, const Wire__Vm *vm,
			      const Wire__Needs *needs, const Wire__NodeFacts *facts)
{
	_cleanup_(freep) char *unlisted = needs->cpu_compared ? mem_strdup(needs->cpu_unlisted)
							      : unlisted_now(state, vm, needs);
	_cleanup_(freep) char *told = cpu_set_minus(needs->cpu_features, unlisted ?: "");
	_cleanup_(freep) char *missing = cpu_set_minus(told, facts->cpu_features);
	bool emulates = facts->kvm && feature_level(state) >= FEATURE_EMULATED;
	_cleanup_(freep) char *lacking =
		cpu_set_minus(missing, emulates ? cpu_emulated(needs->cpu_vendor) : "");

	/* These are left to the destination (cpu_topology_target()). */
	return cpu_set_minus(lacking,
			     feature_level(state) >= FEATURE_TOPOLOGY ? "cmp_legacy ht" : "");
}

enum { FEATURES_MAX = 600 }; /* bytes of them in a sentence */

static const char *lacks_cpu(const struct state *state, const Wire__Vm *vm,
			     const Wire__Needs *needs, const Wire__NodeFacts *facts, char *room,
			     size_t size)
{
	_cleanup_(freep) char *missing = missing_features(state, vm, needs, facts);

	if (needs->cpu_vendor[0] && strcmp(needs->cpu_vendor, facts->cpu_vendor) != 0)
		snprintf(room, size, MSG_VM_NODE_CPU_VENDOR, facts->cpu_vendor, needs->cpu_vendor);
	else if (*missing)
		snprintf(room, size, MSG_VM_NODE_LACKS_CPU_FEATURES, FEATURES_MAX, missing,
			 suggest_cpu_setting(vm));
	else if (facts->address_bits && needs->address_bits > facts->address_bits)
		snprintf(room, size, MSG_VM_NODE_CPU_ADDRESS_BITS, facts->address_bits,
			 needs->address_bits, suggest_cpu_setting(vm));
	else if (needs->cpu_model[0] && facts->cpu_known[0] &&
		 !cpu_set_has(facts->cpu_known, needs->cpu_model))
		snprintf(room, size, MSG_VM_NODE_LIBVIRT_OLD, needs->cpu_model);
	else
		return NULL;
	return room;
}

const char *cpu_move_blocked(const struct state *state, const Wire__Vm *vm, const Wire__Node *node,
			     char *room, size_t size)
{
	const Wire__Needs needs = needs_of(state, vm);
	const char *why = is_told_of(node, vm)
				  ? lacks_cpu(state, vm, &needs, node->facts, room, size) : NULL;

	return why ? why : lacks_machine(vm, needs.machine, node, room, size);
}

/* QEMU 10 reports them. libvirt 11.10 learned to ignore ht, and 12.9 is known to ignore both. */
Wire__TopologyTarget *cpu_topology_target(const Wire__Vm *vm, const Wire__Node *node)
{
	const Wire__NodeFacts *facts = node ? node->facts : NULL;
	const char *emulator = vm->essence ? vm->essence->emulator : "";
	Wire__TopologyTarget *target;

	/* The node's QEMU has other names in /usr/bin, such as kvm. */
	if (!facts || !cpu_is_known(node) || !facts->qemu_version[0] ||
	    (has_own_qemu(vm, facts) && strncmp(emulator, "/usr/bin/", strlen("/usr/bin/")) != 0) ||
	    strverscmp(facts->libvirt_version, "12.9") >= 0)
		return NULL;
	target = wire_new(&wire__topology_target__descriptor);
	target->reports = strverscmp(facts->qemu_version, "10") >= 0;
	/* A node with KVM does not report the features that it can emulate. */
	target->offers_legacy = is_told_of(node, vm)
					? cpu_set_has(facts->cpu_features, "cmp_legacy")
					: target->reports;
	target->is_intel = strcmp(facts->cpu_vendor, "Intel") == 0;
	wire_set(&target->emulator, *emulator ? emulator : facts->emulator);
	return target;
}

Wire__TopologyTarget *cpu_topology_of_move(const Wire__Vm *vm, const Wire__Node *from,
					   const Wire__Node *to)
{
	/* A libvirt that ignores a feature never records it, and needs no record of it. */
	if (from && to && from->facts && to->facts &&
	    strverscmp(to->facts->libvirt_version, "11.10") >= 0 &&
	    strverscmp(from->facts->libvirt_version, "11.10") >= 0)
		return NULL;
	return cpu_topology_target(vm, to);
}

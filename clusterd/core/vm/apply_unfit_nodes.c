/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The nodes on which a VM could not be started. The mark holds until a node has booted, or reports
 * other facts. Then it is asked again, also where all had been given up.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/affinity.h"
#include "messages/judge.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/message.h"

void apply_start_failed(struct apply *apply, Wire__Vm *vm, uint32_t node, bool unfit,
			const char *why)
{
	char line[WIRE_STRING_MAX + 1];

	if (!apply_has(apply, FEATURE_UNFIT_NODES))
		return;
	vm->failed_nodes |= vm_phase_bit(node);
	if (!unfit)
		return;
	vm->unfit_nodes |= vm_phase_bit(node);
	vm->unfit_by = node;
	/* libvirt's message may have several lines, and be too long. */
	snprintf(line, sizeof(line), "%s", why);
	record_line(line, sizeof(line));
	record_text(&vm->unfit_text, line);
}

void apply_starts_forget(Wire__Vm *vm)
{
	vm->failed_nodes = vm->unfit_nodes = 0;
	vm->unfit_by = 0;
	record_text(&vm->unfit_text, "");
}

/* The node's equipment, without its momentary state. */
static Wire__NodeFacts *copy_hardware_facts(const Wire__NodeFacts *facts)
{
	Wire__NodeFacts *copy = wire_dup(&facts->base);

	copy->agent_ok = copy->no_libvirt = false;
	copy->channel_mbit = copy->tls_channel_mbit = 0;
	wire_set(&copy->agent_reason, "");
	for (size_t i = 0; i < copy->n_addresses; i++)
		wire_free(copy->addresses[i]);
	copy->n_addresses = 0;
	/* These follow the VMs from node to node, so they would have starts tried without end. */
	while (copy->n_files)
		wire_free(copy->files[--copy->n_files]);
	for (size_t i = 0; i < copy->n_guest_faults; i++)
		wire_free(copy->guest_faults[i]);
	copy->n_guest_faults = 0;
	while (copy->n_hardware)
		wire_free(copy->hardware[--copy->n_hardware]);
	while (copy->n_hardware_parts)
		wire_free(copy->hardware_parts[--copy->n_hardware_parts]);
	while (copy->n_written_volumes)
		free(copy->written_volumes[--copy->n_written_volumes]);
	return copy;
}

bool apply_facts_differ(const Wire__NodeFacts *before, const Wire__NodeFacts *now)
{
	_cleanup_(wire_freep) Wire__NodeFacts *had = before ? copy_hardware_facts(before) : NULL;
	_cleanup_(wire_freep) Wire__NodeFacts *has = copy_hardware_facts(now);

	return !had || !wire_equal(&had->base, &has->base);
}

/* True: no other node has failed, so the tries that are counted were all on this one. */
static bool forget_node(Wire__Vm *vm, uint32_t node)
{
	uint64_t bit = vm_phase_bit(node);
	bool alone = vm->failed_nodes == bit;

	vm->failed_nodes &= ~bit;
	vm->unfit_nodes &= ~bit;
	if (vm->unfit_by == node) {
		vm->unfit_by = 0;
		record_text(&vm->unfit_text, "");
	}
	return alone;
}

static void begin_anew(struct apply *apply, Wire__Vm *vm, uint32_t node, const char *how)
{
	bool given_up = vm->phase == WIRE__VM__PHASE__FAILED;

	if ((!given_up && vm->phase != WIRE__VM__PHASE__OFF) ||
	    vm->wanted != WIRE__VM__WANTED__RUNNING || vm->image[0])
		return;
	vm->tries = 0;
	vm->tried_nodes = 0;
	if (!given_up)
		return;
	apply_vm_move_to(apply, vm, VM_PHASE_OFF);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_TRIED_AGAIN,
		       node_name(apply->state, node), how);
}

void apply_starts_removed(struct apply *apply, Wire__Vm *vm, uint32_t node)
{
	if (forget_node(vm, node))
		begin_anew(apply, vm, node, MSG_VM_NODE_REMOVED);
}

static void retry_on_changed_node(struct apply *apply, Wire__Vm *vm, uint32_t node)
{
	if (forget_node(vm, node) || vm->phase == WIRE__VM__PHASE__FAILED)
		begin_anew(apply, vm, node, MSG_VM_NODE_CHANGED);
}

void apply_node_changed(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		bool given_up = vm->phase == WIRE__VM__PHASE__FAILED && vm->failed_nodes &&
				vm_allows_node(vm, node);
		Wire__Vm *copy;

		if (!given_up && !((vm->failed_nodes | vm->unfit_nodes) & vm_phase_bit(node)))
			continue;
		copy = apply_vm_open(apply, vm->id);
		retry_on_changed_node(apply, copy, node);
		apply_vm_close(apply, copy);
	}
}

void apply_partner_arrived(struct apply *apply, const Wire__Vm *partner)
{
	char word[AFFINITY_WORD_MAX + 1];

	if (!*partner->together || !apply_has(apply, FEATURE_PARTNER_RETRIES))
		return;
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		_cleanup_(freep) char *how = NULL;
		Wire__Vm *copy;

		if (vm->phase != WIRE__VM__PHASE__FAILED || !vm->failed_nodes ||
		    (vm->failed_nodes & vm_phase_bit(partner->owner)) ||
		    !affinity_binds(apply->state, vm, partner, word))
			continue;
		how = mem_printf(MSG_JUDGE_PARTNER_ARRIVED, partner->name, word);
		copy = apply_vm_open(apply, vm->id);
		begin_anew(apply, copy, partner->owner, how);
		apply_vm_close(apply, copy);
	}
}

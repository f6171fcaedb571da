/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of VM records: no node starts a VM that another may have, and the records are true. */
#include "tests/sim/invariants_private.h"

#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/log/view_change.h"
#include "tests/sim/model/host.h"
#include "wire/command.h"
#include "wire/message.h"

#define PHASE(x) WIRE__VM__PHASE__##x

static bool was_idle(Wire__Vm__Phase phase)
{
	return phase == PHASE(OFF) || phase == PHASE(FAILED) || phase == PHASE(SAVED);
}

/* Checks the nodes that may have had it before it entered that phase. */
static void check_begin(struct invariants *invariants, const struct guest_truth *guest,
			const Wire__Vm *vm)
{
	bool begins = was_idle(guest->phase) && !was_idle(vm->phase);
	bool moves = guest->phase == PHASE(RUN) &&
		     (vm->phase == PHASE(COPYING) || vm->phase == PHASE(SAVING));

	if (begins && guest->held)
		world_fail(invariants->world, "%s is given to n%u while n%u may have it", vm->name,
			   vm->owner, nodes_lowest(guest->held));
	if (moves && nodes_count(guest->held) != 1)
		world_fail(invariants->world, "%s is moved while another node may have it as well",
			   vm->name);
}

/* It keeps those waiting that start after it: not ready, and neither late nor given up. */
static bool is_awaited(struct invariants *invariants, const Wire__Vm *vm)
{
	/* Clocks may be a hundredth too fast. */
	uint64_t timeout_us = UINT64_C(980000) *
			      state_setting_number(invariants->state, SET_RESTART_READY_TIMEOUT_S);
	const struct guest_truth *guest = invariants_guest(invariants, vm->uuid);
	bool runs = vm->phase != PHASE(OFF) && vm->phase != PHASE(STARTING) &&
		    vm->phase != PHASE(STOPPING);

	if (vm->wanted != WIRE__VM__WANTED__RUNNING || vm->unmanaged ||
	    vm->phase == PHASE(FAILED) || (runs && (!*vm->ready || vm->is_ready)))
		return false;
	/* The cluster may have learned late that it had started. */
	return !vm->begun_ms || invariants->world->now_us + LONG_US < guest->begun_us + timeout_us;
}

static void check_order(struct invariants *invariants, const Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_after && !vm->hurried; i++) {
		const Wire__Vm *other = state_vm(invariants->state, vm->after[i]);

		if (!other)
			world_fail(invariants->world, "%s is to start after one that is gone",
				   vm->name);
		else if (is_awaited(invariants, other))
			world_fail(invariants->world, "%s starts before %s is ready", vm->name,
				   other->name);
	}
}

static void note_begun(struct invariants *invariants, struct guest_truth *guest, const Wire__Vm *vm)
{
	if (guest->begun != vm->begun_ms)
		guest->begun_us = invariants->world->now_us;
	guest->begun = vm->begun_ms;
}

static void check_report(struct invariants *invariants, const Wire__Command *command)
{
	const Wire__VmReport *report = command->vm_report;
	const Wire__Vm *vm = state_vm(invariants->state, report->vm);
	const ProtobufCEnumValue *what = protobuf_c_enum_descriptor_get_value(
		&wire__vm_report__what__descriptor, (int)report->what);

	/* A guest that a location check has yet to find was started by hand. */
	if (vm && !vm->unmanaged && !vm->look && !invariants->lies[command->node].told &&
	    host_contradicts(invariants->world->machines[command->node].host, vm->uuid,
			     report->what, machine_true_ms(command->time_ms)))
		world_fail(invariants->world, "n%u says %s of %s, and that is not so",
			   command->node, what->name, vm->name);
}

/* None is open of what is not so any more, and none twice. */
static void check_incidents(struct invariants *invariants)
{
	const struct state *state = invariants->state;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *incident = state_at(state, WIRE__TABLE__TABLE_INCIDENT, i);
		const Wire__Node *node = state_node(state, incident->node);
		/* A daemon may take leave before it has said that it is back. */
		bool is_down = node && (node->state == WIRE__NODE__STATE__DAEMON_DOWN ||
					node->state == WIRE__NODE__STATE__LEFT);
		bool is_lost = node && node->state == WIRE__NODE__STATE__LOST;
		bool is_off = node && node->state == WIRE__NODE__STATE__OFF;

		if (incident->end != WIRE__INCIDENT__END__OPEN)
			continue;
		if (incident_open(state, incident->node, incident->kind, incident->volume) !=
		    incident)
			world_fail(invariants->world, "two incidents of n%u are about the same",
				   incident->node);
		if ((incident->kind == WIRE__INCIDENT__KIND__DAEMON_DOWN && !is_down) ||
		    (incident->kind == WIRE__INCIDENT__KIND__STORAGE_LOST && is_lost) || !node ||
		    is_off)
			world_fail(invariants->world,
				   "incident %llu of n%u is open, and that is over",
				   (unsigned long long)incident->id, incident->node);
	}
}

static void check_yielding(struct invariants *invariants, const Wire__VmStep *step)
{
	const struct state *state = invariants->state;
	const Wire__Vm *vm = state_vm(state, step->vm);

	if (!step->yields || step->force)
		return;
	invariants->world->counts.gave_way++;
	if (!vm->yields)
		world_fail(invariants->world, "%s gives way without yield=yes", vm->name);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		for (size_t a = 0; a < other->n_after; a++)
			if (other->after[a] == vm->id && !other->yields &&
			    other->phase == PHASE(RUN) &&
			    other->wanted == WIRE__VM__WANTED__RUNNING)
				world_fail(invariants->world, "%s gives way, although %s needs it",
					   vm->name, other->name);
	}
}

void invariants_check_records(struct invariants *invariants, const Wire__Entry *entry,
			      const Wire__Verdict *verdict)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	const Wire__Command *command = wire_read(&room, &wire__command__descriptor,
						 entry->command.data, entry->command.len);

	if (command && command->body_case == WIRE__COMMAND__BODY_VM_REPORT &&
	    verdict->code == WIRE__VERDICT__CODE__OK)
		check_report(invariants, command);
	if (command && command->body_case == WIRE__COMMAND__BODY_VM_ADD &&
	    verdict->code == WIRE__VERDICT__CODE__OK)
		admin_adds_vm(invariants->world, command->vm_add->vm->uuid);
	if (command && command->body_case == WIRE__COMMAND__BODY_VM_STEP &&
	    verdict->code == WIRE__VERDICT__CODE__OK)
		check_yielding(invariants, command->vm_step);
	check_incidents(invariants);
	if (command && invariants->world->config.balance)
		invariants_check_balance(invariants, command, verdict);
	for (size_t i = 0; i < idmap_count(&invariants->due); i++) {
		const Wire__Vm *vm = idmap_at(&invariants->due, i, NULL);
		struct guest_truth *guest = invariants_guest(invariants, vm->uuid);

		note_begun(invariants, guest, vm);
		if (guest->phase != vm->phase) {
			check_begin(invariants, guest, vm);
			if (vm->phase == PHASE(STARTING))
				check_order(invariants, vm);
			world_vm_passes(invariants->world, vm);
		}
		guest->phase = vm->phase;
		guest->held = 0;
		for (size_t k = 0; k < vm->n_maybe; k++)
			guest->held |= node_bit(vm->maybe[k]->node);
	}
}

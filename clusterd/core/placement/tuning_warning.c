/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/tuning_warning.h"

#include "base/cleanup.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/mtu.h"
#include "clusterd/core/vm/pins.h"
#include "domain/pinned_cpus.h"
#include "domain/tuning.h"
#include "messages/tuning.h"
#include "wire/message.h"

static struct buf *tuning_clause(struct buf *out)
{
	buf_append_str(out, out->len ? "; " : "");
	return out;
}

static void warn_of_pins(const struct state *state, const Wire__Vm *vm, uint32_t node,
			 struct buf *out)
{
	const Wire__Vm *rival = vm && node ? pins_rival(state, vm, node) : NULL;
	_cleanup_(freep) char *cpus = NULL;

	if (!rival)
		return;
	cpus = pinned_cpus_text(vm_in_force(vm), vm_in_force(rival));
	buf_printf(tuning_clause(out), MSG_PINS_WOULD_SHARE, vm->name, rival->name, cpus,
		   node_name(state, node));
}

static void warn_of_large_mtu(const char *vm, const Wire__Nic *nic, const Wire__Node *node,
			      struct buf *out)
{
	if (nic)
		buf_printf(tuning_clause(out), MSG_MTU_TOO_LARGE, nic->mac, vm, nic->mtu,
			   nic->source, node->name, mtu_of_bridge(nic, node));
}

/* Only the first card and node of each kind are named, so that the warning stays short. */
static void warn_of_new_mtus(const struct state *state, const char *name,
			     const Wire__Essence *after, struct buf *out)
{
	const Wire__Vm *vm = state_vm_named(state, name);
	const Wire__Essence *before = vm ? vm->essence : NULL;
	const Wire__Nic *large = NULL;
	bool has_small = false;

	for (size_t n = 0; after && n < state_count(state, WIRE__TABLE__TABLE_NODE); n++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, n);

		if (node->witness || (vm && !vm_allows_node(vm, (uint32_t)node->id)))
			continue;
		if (!large) {
			large = mtu_newly_too_large(before, after, node);
			warn_of_large_mtu(name, large, node, out);
		}
		for (size_t i = 0; !has_small && i < after->n_nics; i++) {
			const Wire__Nic *nic = after->nics[i];

			has_small = mtu_is_new(before, nic) && nic->mtu < mtu_of_bridge(nic, node);
			if (has_small)
				buf_printf(tuning_clause(out), MSG_MTU_LOWERS, nic->mtu,
					   nic->source, node->name, mtu_of_bridge(nic, node));
		}
	}
}

static void warn_of_cards(const struct state *state, const char *name, const Wire__Essence *after,
			  struct buf *out)
{
	const Wire__Vm *vm = state_vm_named(state, name);

	warn_of_new_mtus(state, name, after, out);
	for (size_t i = 0; after && i < after->n_nics; i++) {
		const Wire__Nic *nic = after->nics[i];
		const Wire__Nic *before = tuning_card(vm ? vm->essence : NULL, nic->mac);

		if (nic->queues > after->vcpus &&
		    (!vm || !before || before->queues != nic->queues ||
		     vm->essence->vcpus != after->vcpus)) {
			buf_printf(tuning_clause(out), MSG_VM_NIC_IDLE_QUEUES, nic->mac,
				   nic->queues, name, after->vcpus);
			return;
		}
	}
}

/* The leader places the VM later, with the same planner. */
static void warn_of_start(struct state *state, const struct loads *loads, uint64_t ready,
			  const Wire__Command *command, const Wire__Vm *asked, struct buf *out)
{
	bool adds = command->body_case == WIRE__COMMAND__BODY_VM_ADD;
	_cleanup_(wire_freep) Wire__Verdict *verdict = NULL;
	struct placement_request place = { 0 };
	const Wire__Node *node;
	const Wire__Vm *vm;

	if (!asked || (!pins_rival_nodes(state, asked) && !mtu_small_nodes(state, asked)))
		return;
	verdict = apply_try(state, command);
	vm = state_vm_named(state, adds ? command->vm_add->vm->name : command->vm_want->name);
	if (verdict->code == WIRE__VERDICT__CODE__OK && vm && !vm->n_maybe && !vm->unmanaged &&
	    vm->wanted == WIRE__VM__WANTED__RUNNING)
		place_vms(state, loads, ready, &vm, 1, NULL, NULL, NULL, &place, NULL);
	warn_of_pins(state, vm, place.node, out);
	node = state_node(state, place.node);
	if (vm && node && !adds)
		warn_of_large_mtu(vm->name, mtu_too_large(vm_before_edit(vm) ?: vm->essence, node),
				  node, out);
	state_end(state, true);
}

void tuning_warn(struct state *state, const struct loads *loads, uint64_t ready,
		 const Wire__Command *command, struct buf *out)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_ADD:
		if (command->vm_add->vm)
			warn_of_cards(state, command->vm_add->vm->name,
				      command->vm_add->vm->essence, out);
		warn_of_start(state, loads, ready, command, command->vm_add->vm, out);
		break;
	case WIRE__COMMAND__BODY_VM_WANT:
		warn_of_start(state, loads, ready, command,
			      state_vm_named(state, command->vm_want->name), out);
		break;
	case WIRE__COMMAND__BODY_VM_MOVE:
		warn_of_pins(state, state_vm_named(state, command->vm_move->name),
			     command->vm_move->to, out);
		break;
	case WIRE__COMMAND__BODY_VM_EDIT:
		warn_of_cards(state, command->vm_edit->name, command->vm_edit->essence, out);
		break;
	case WIRE__COMMAND__BODY_VM_CHANGE:
		warn_of_cards(state, command->vm_change->name, command->vm_change->essence, out);
		break;
	default:
		break;
	}
}

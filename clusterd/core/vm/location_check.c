/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/location_check.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/cluster/bare.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/record.h"
#include "messages/vm.h"

void location_check_begin(Wire__Vm *vm, uint64_t index)
{
	vm->look = index;
	vm->looked = vm->looked_at = 0;
}

/*
 * No guest of libvirt's runs there. Facts of nodes that are down are their last ones: a witness is
 * taken at its word, as it is to have none; others may have been made ready for VMs since.
 */
static bool cannot_have(const Wire__Node *node)
{
	return node->facts && node->facts->no_libvirt &&
	       (node->witness || node->state == WIRE__NODE__STATE__UP);
}

/*
 * Another machine has its place: nothing ran there by then, it is never to be started again, and
 * its device is for the other one. It is on record for its vote alone. A vacant place never had a
 * machine in this cluster.
 */
static bool node_is_replaced(const Wire__Node *node)
{
	return node->replaced || bare_node_is_vacant(node);
}

/* Asked after all that could look had looked: what was off before may have been on since. */
static bool proven_off_since_check(const Wire__Node *node, const Wire__Vm *vm)
{
	return node->state == WIRE__NODE__STATE__OFF && node->proven > vm->look &&
	       node->proven > vm->looked_at;
}

uint64_t location_check_doubted(const struct state *state, uint64_t seen, const Wire__Vm *vm)
{
	uint64_t doubted = 0;

	for (size_t i = 0; vm->vouched && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t bit = vm_phase_bit((uint32_t)node->id);

		/* As long as no daemon has spoken for it since. */
		if (node->vouched && !node->boot_id &&
		    (node->state != WIRE__NODE__STATE__OFF || (seen & bit)))
			doubted |= vm->vouched & bit;
	}
	return doubted;
}

uint64_t location_check_missing(const struct state *state, const Wire__Vm *vm)
{
	uint64_t missing = 0;

	for (size_t i = 0; vm->look && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!node_is_replaced(node) && !cannot_have(node) &&
		    !proven_off_since_check(node, vm))
			missing |= vm_phase_bit((uint32_t)node->id) & ~vm->looked;
	}
	return missing | location_check_doubted(state, 0, vm);
}

uint64_t location_check_missing_now(const struct state *state, struct membership_view membership,
				    const Wire__Vm *vm)
{
	uint64_t missing = location_check_missing(state, vm);

	for (size_t i = 0; vm->look && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t bit = vm_phase_bit((uint32_t)node->id);

		if (node_is_replaced(node))
			continue;
		missing |= vm->looked & bit & ~membership.said;
		if (!node->witness && cannot_have(node))
			missing |= bit & ~membership.said;
		if (!cannot_have(node) && node->state == WIRE__NODE__STATE__OFF)
			missing |= bit & (membership.ring | membership.too_old);
	}
	return missing | location_check_doubted(state, membership.ring, vm);
}

bool location_check_sought(const Wire__Vm *vm)
{
	return vm->look && !vm->unmanaged && vm->n_maybe == 0 &&
	       vm->wanted != WIRE__VM__WANTED__STOPPED;
}

bool location_check_awaited(const Wire__Vm *vm)
{
	return location_check_sought(vm) && vm->phase != WIRE__VM__PHASE__FAILED;
}

bool location_check_due(const Wire__Vm *vm, uint32_t node)
{
	if (!vm->look || vm->unmanaged || (vm->looked & vm_phase_bit(node)))
		return false;
	return location_check_sought(vm) || vm_holds(vm, node);
}

static bool no_libvirt(const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP && node->facts && !node->facts->agent_ok;
}

/* A device that was never tested may still answer. n_told: it was asked, and gave no proof. */
static bool may_be_proven_off(const struct state *state, const Wire__Node *node)
{
	if (state_cluster(state)->disarm)
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		for (size_t t = 0; !fence->silent_to && t < fence->n_targets; t++)
			if (fence->targets[t]->node == node->id && !fence->targets[t]->wrong_ms &&
			    !fence->targets[t]->failed_ms && !fence->targets[t]->n_told)
				return true;
	}
	return false;
}

/* Can this node not look until somebody repairs it? One that is away may be proven off instead. */
static bool is_blind(const struct state *state, const Wire__Node *node)
{
	if (node->state == WIRE__NODE__STATE__UP)
		return no_libvirt(node);
	return node->state == WIRE__NODE__STATE__DAEMON_DOWN ||
	       node->state == WIRE__NODE__STATE__LEFT || !may_be_proven_off(state, node);
}

uint64_t location_check_held_by(const struct state *state, const Wire__Vm *vm)
{
	Wire__Vm asked = *vm;
	uint64_t blind = 0;

	if (vm->n_maybe || vm->unmanaged)
		return 0;
	/* A start begins the check again. */
	if (!location_check_awaited(vm))
		asked.looked = 0;
	for (uint64_t left = location_check_missing(state, &asked); left; left &= left - 1) {
		const Wire__Node *node = state_node(state, (uint32_t)__builtin_ctzll(left) + 1);

		if (node && is_blind(state, node))
			blind |= vm_phase_bit((uint32_t)node->id);
	}
	return blind;
}

/* For a node that is on record as off. */
static const char *why_not_off(const struct state *state, struct membership_view membership,
			       const Wire__Node *node)
{
	const Wire__Incident *last = incident_of(state, (uint32_t)node->id);

	if (membership.ring & vm_phase_bit((uint32_t)node->id))
		return MSG_VM_CHECK_NO_CLUSTERD;
	if (last && last->on_ms)
		return MSG_VM_CHECK_NOT_JOINED;
	return MSG_VM_CHECK_OFF_UNPROVEN;
}

/* Explains why a node cannot look, and what to do about it. */
static void why_not(const struct state *state, struct membership_view membership,
		    const Wire__Node *node, char *ret_why, size_t size)
{
	uint64_t bit = vm_phase_bit((uint32_t)node->id);
	char reason[200] = "";

	if (node->facts)
		snprintf(reason, sizeof(reason), "%s", node->facts->agent_reason);
	record_line(reason, sizeof(reason));
	switch (node->state) {
	case WIRE__NODE__STATE__NEW:
		snprintf(ret_why, size, MSG_VM_CHECK_NEVER_JOINED);
		break;
	case WIRE__NODE__STATE__LEFT:
		snprintf(ret_why, size, MSG_VM_CHECK_LEFT);
		break;
	case WIRE__NODE__STATE__LOST:
		snprintf(ret_why, size, MSG_VM_CHECK_LOST);
		break;
	case WIRE__NODE__STATE__OFF:
		snprintf(ret_why, size, "%s", why_not_off(state, membership, node));
		break;
	default:
		if (!(membership.ready & bit))
			snprintf(ret_why, size, MSG_VM_CHECK_DOWN);
		else if (no_libvirt(node))
			snprintf(ret_why, size, MSG_VM_CHECK_NO_LIBVIRT, reason);
		else
			snprintf(ret_why, size, MSG_VM_CHECK_SLOW);
		break;
	}
}

void location_check_say_doubted(const struct state *state, uint64_t doubted, char *ret_why,
				size_t size)
{
	const Wire__Node *node = NULL;

	for (uint32_t id = 64; id >= 1; id--)
		if (doubted & vm_phase_bit(id))
			node = state_node(state, id);
	snprintf(ret_why, size, MSG_VM_DOUBTED, node ? node->name : "a node");
	record_line(ret_why, size);
}

void location_check_why(const struct state *state, struct membership_view membership,
			const Wire__Vm *vm, char *ret_why, size_t size)
{
	uint64_t doubted = location_check_doubted(state, membership.ring, vm);
	uint64_t missing = location_check_missing_now(state, membership, vm);
	/* Devices are asked about the others once these have answered. */
	uint64_t here = missing & membership.ring;
	const Wire__Node *first = NULL;
	char why[600] = "", more[80] = "";
	unsigned n = 0;

	if (doubted) {
		location_check_say_doubted(state, doubted, ret_why, size);
		return;
	}
	for (uint32_t node = 64; node >= 1; node--)
		if (missing & vm_phase_bit(node)) {
			if (!here || (here & vm_phase_bit(node)))
				first = state_node(state, node);
			n++;
		}
	if (first && node_is_unheard(state, (uint32_t)first->id))
		snprintf(why, sizeof(why), MSG_VM_CHECK_AFTER_FORCE);
	else if (first)
		why_not(state, membership, first, why, sizeof(why));
	if (n > 1)
		snprintf(more, sizeof(more), MSG_VM_MORE_NODES, n - 1);
	snprintf(ret_why, size, MSG_VM_WAITS_FOR_CHECK, first ? first->name : "nobody", more, why,
		 vm->name);
	record_line(ret_why, size);
}

bool location_check_is_why(const char *detail)
{
	return message_is(detail, MSG_VM_WAITS_FOR_CHECK);
}

bool location_check_hangs(const struct state *state, struct membership_view membership,
			  const Wire__Vm *vm)
{
	uint64_t missing = location_check_missing_now(state, membership, vm);

	for (uint32_t id = 1; id <= 64; id++) {
		const Wire__Node *node = missing & vm_phase_bit(id) ? state_node(state, id) : NULL;

		if (node && (node->state != WIRE__NODE__STATE__UP ||
			     !(membership.ready & vm_phase_bit(id)) || no_libvirt(node)))
			return true;
	}
	return false;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Proofs of death: a node proven off was off since its device was asked, unless that device is
 * another machine's. Then the cluster cannot know better, and VMs may run twice until the node is
 * back. From then on the device proves nothing, the node's old guests are ended, or taken over if
 * no other node runs them, and each guest runs once again.
 */
#include "tests/sim/invariants_private.h"

#include <inttypes.h>
#include <string.h>

#include "clusterd/core/log/view_change.h"
#include "tests/sim/model/host.h"

static bool is_deceived(const struct invariants *invariants, uint32_t node)
{
	const struct core *core = invariants->world->machines[node].core;
	const struct lie *lie = &invariants->lies[node];

	/* It may act by what it knew until it knows better. */
	return lie->told && (!lie->heard || !core || state_index(core_state(core)) < lie->heard);
}

static void disown(struct invariants *invariants, struct guest_truth *guest, uint32_t node)
{
	if (!host_has(invariants->world->machines[node].host, guest->uuid))
		return;
	guest->stray |= node_bit(node);
	guest->runs &= ~node_bit(node);
	guest->outside &= ~node_bit(node);
}

static void deceived(struct invariants *invariants, uint32_t node, uint64_t device)
{
	const struct state *state = invariants->state;

	world_tell(invariants->world, "n%u is called off, and runs on", node);
	invariants->world->counts.lies++;
	invariants->lies[node].told = true;
	invariants->lies[node].heard = 0;
	invariants->lies[node].by = device;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		disown(invariants, invariants_guest(invariants, vm->uuid), node);
	}
}

static const Wire__FenceTarget *target_of(const struct invariants *invariants, uint64_t device,
					  uint32_t node)
{
	const Wire__Fence *fence = state_get(invariants->state, WIRE__TABLE__TABLE_FENCE, device);

	for (size_t i = 0; fence && i < fence->n_targets; i++)
		if (fence->targets[i]->node == node)
			return fence->targets[i];
	return NULL;
}

static const Wire__Operation *proof_of(const struct invariants *invariants, const Wire__Node *node)
{
	const struct state *state = invariants->state;

	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if ((op->kind == WIRE__OPERATION__KIND__FENCE ||
		     op->kind == WIRE__OPERATION__KIND__SWITCH_TEST) &&
		    op->index == node->proven)
			return op;
	}
	return NULL;
}

static void check_proof(struct invariants *invariants, const Wire__Node *node)
{
	const struct machine *machine = &invariants->world->machines[node->id];
	const Wire__Operation *op = proof_of(invariants, node);
	struct lie *lie = &invariants->lies[node->id];
	uint64_t asked_us;

	/* An administrator has confirmed it, for the boot that was on record. */
	if (op && !op->device) {
		if (machine->power && strcmp(machine->boot_id, node->kernel_boot_id) == 0)
			world_fail(invariants->world, "n%u is said to be off, and runs",
				   machine->id);
		return;
	}
	if (!op || !target_of(invariants, op->device, machine->id)) {
		world_fail(invariants->world, "n%u is proven off by a device that is not its own",
			   machine->id);
		return;
	}
	if (lie->known && lie->by == op->device)
		world_fail(invariants->world,
			   "n%u is proven off by a device that called it off while "
			   "it ran",
			   machine->id);
	if (lie->up && op->index != invariants->n)
		world_fail(invariants->world, "n%u is proven off, and is up", machine->id);
	asked_us = invariants->entries[op->index - 1].learned_us;
	/* One of two voters that goes on alone asked before that. */
	if (op->index == invariants->n || !machine->power || machine->on_us >= asked_us)
		return;
	if (lie->answered_us < asked_us)
		world_fail(invariants->world,
			   "n%u is proven off, and was on since its device was asked", machine->id);
	else if (strcmp(node->kernel_boot_id, machine->boot_id) == 0)
		deceived(invariants, machine->id, op->device);
	/* Else the kernel that is on record has ended, and the one after it has not reported. */
}

static void heard(struct invariants *invariants, const Wire__Node *node)
{
	struct lie *lie = &invariants->lies[node->id];
	const Wire__FenceTarget *target = target_of(invariants, lie->by, (uint32_t)node->id);

	lie->heard = invariants->n;
	lie->known = true;
	if (target && !target->wrong_ms && proof_of(invariants, node))
		world_fail(invariants->world,
			   "n%" PRIu64 " was called off and ran on, and nobody "
			   "blames its device",
			   node->id);
}

/* The device was removed, or a test has shown it to be right. */
static bool is_cleared(const struct invariants *invariants, uint32_t node)
{
	const Wire__FenceTarget *target = target_of(invariants, invariants->lies[node].by, node);

	return !target || !target->wrong_ms;
}

/* The cluster has what ran there all the time. */
static void take_over(struct invariants *invariants, struct guest_truth *guest)
{
	const Wire__Vm *vm = state_vm_named(invariants->state, guest->uuid);
	const struct host *host = vm ? invariants->world->machines[vm->owner].host : NULL;

	if (!vm || !vm->owner || !(guest->stray & node_bit(vm->owner)) ||
	    vm->phase != WIRE__VM__PHASE__RUN || is_deceived(invariants, vm->owner))
		return;
	guest->stray &= ~node_bit(vm->owner);
	guest->disk = host_memory(host, guest->uuid);
	if (!host_runs(host, guest->uuid))
		return;
	if (guest->runs)
		world_fail(invariants->world, "%s is taken over on n%u and runs on n%u", vm->name,
			   vm->owner, nodes_lowest(guest->runs));
	guest->runs |= node_bit(vm->owner);
}

void invariants_check_proofs(struct invariants *invariants)
{
	const struct state *state = invariants->state;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		struct lie *lie = &invariants->lies[node->id];

		if (node->proven && node->proven != lie->proven)
			check_proof(invariants, node);
		lie->proven = node->proven;
		lie->up = node->state == WIRE__NODE__STATE__UP;
		if (lie->told && !lie->heard && node->state == WIRE__NODE__STATE__UP)
			heard(invariants, node);
		else if (lie->known && is_cleared(invariants, (uint32_t)node->id))
			lie->known = false;
	}
	for (size_t i = 0; invariants->world->counts.lies && i < invariants->guests_n; i++)
		if (invariants->guests[i].stray)
			take_over(invariants, &invariants->guests[i]);
}

void invariants_called_off(struct invariants *invariants, uint32_t node)
{
	invariants->lies[node].answered_us = invariants->world->now_us;
}

void invariants_begins(struct invariants *invariants, uint32_t node, const char *uuid)
{
	if (is_deceived(invariants, node))
		invariants_guest(invariants, uuid)->stray |= node_bit(node);
}

void invariants_ends(struct invariants *invariants, uint32_t node, const char *uuid)
{
	if (invariants->world->counts.lies)
		invariants_guest(invariants, uuid)->stray &= ~node_bit(node);
}

void invariants_power_off(struct invariants *invariants, uint32_t node)
{
	invariants->lies[node].told = false;
	invariants_may_be_hopeless(invariants);
}

void invariants_check_strays(struct invariants *invariants)
{
	for (size_t i = 0; i < invariants->guests_n; i++) {
		const struct guest_truth *guest = &invariants->guests[i];
		uint32_t node = guest->stray ? nodes_lowest(guest->stray) : 0;

		if (node && state_vm_named(invariants->state, guest->uuid) &&
		    state_node(invariants->state, node))
			world_fail(invariants->world,
				   "%s is still on n%u, from before that was called "
				   "off",
				   guest->uuid, node);
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/stuck.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/vm/stuck_move.h"
#include "clusterd/core/volume/resize.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"

#define PHASE_IS(vm, name) ((vm)->phase == WIRE__VM__PHASE__##name)

enum {
	STUCK_MAX = 20,
	KILL_MS = 120000,
	FREED_MIB_S = 2048,	/* of a QEMU that has ended, in pages of 4 KiB */
	FROZEN_MINUTES = 5,	/* a Windows may take three of them to freeze */
};

/* Takes the reason over; NULL: there is none. */
static void add_stuck(json_t *list, const char *name, bool is_critical, char *reason)
{
	if (reason && json_array_size(list) < STUCK_MAX)
		json_array_append_new(list, json_pack("{s:s,s:o,s:b}", "name", name, "reason",
						      view_text(reason), "critical", is_critical));
	free(reason);
}

/* ---------------------------------------------------------------- VMs */

static char *about_vm(const Wire__Vm *vm, char *text)
{
	char *whole = text ? mem_printf(MSG_STUCK_VM, vm->name, text) : NULL;

	free(text);
	return whole;
}

static uint32_t awaited_node(const Wire__Vm *vm)
{
	return PHASE_IS(vm, GO) || PHASE_IS(vm, COPYING) ? vm->from : vm->to;
}

/* In ABORTING the guest as a rule runs on, and a stop would only keep it from starting. */
static bool offers_stop(const struct state *state, const Wire__Vm *vm)
{
	return feature_level(state) >= FEATURE_STUCK_STOP && !PHASE_IS(vm, ABORTING) &&
	       stuck_move_can_stop(state, vm);
}

static char *why_between_nodes(const struct view_source *source, const Wire__Vm *vm)
{
	_cleanup_(freep) char *why = NULL;
	char detail[JUDGE_WHY_SIZE];

	if (!stuck_move_is(vm, source->wall_ms))
		return NULL;
	if (PHASE_IS(vm, ABORTING) && !vm->owner)
		return mem_printf(MSG_STUCK_LOST, vm->name, derived_name(source->state, vm->to));
	derived_vm_detail(source, vm, detail, sizeof(detail));
	if (strcmp(detail, vm->detail) != 0)
		why = about_vm(vm, mem_strdup(detail));
	else
		why = mem_printf(MSG_STUCK_MOVE, vm->name,
				 derived_name(source->state, awaited_node(vm)));
	return offers_stop(source->state, vm) ? mem_printf(MSG_STUCK_OR_STOP, why, vm->name)
					      : mem_strdup(why);
}

/* A VM that is to run again is reported as down already. */
static char *why_not_off(const struct view_source *source, const Wire__Vm *vm)
{
	uint64_t grace_s =
		vm->stop_timeout_s ?: state_setting_number(source->state, SET_VM_STOP_TIMEOUT_S);
	uint64_t freeing_s = vm_in_force(vm) ? vm_in_force(vm)->memory_mib / FREED_MIB_S : 0;

	if (!PHASE_IS(vm, STOPPING) || vm->wanted != WIRE__VM__WANTED__STOPPED)
		return NULL;
	if (vm->overdue && !vm->force)
		return mem_printf(MSG_STUCK_WINDOWS, vm->name, vm->name, vm->name);
	if (source->wall_ms < vm->since_ms + (grace_s + freeing_s) * 1000 + KILL_MS)
		return NULL;
	return mem_printf(MSG_STUCK_STOP, vm->name, derived_name(source->state, vm->owner));
}

static char *why_copy_stays(const struct state *state, const Wire__Vm *vm)
{
	Wire__DomCarry__Work work;

	for (size_t i = 0; i < vm->n_carries; i++) {
		const Wire__Carry *carry = vm->carries[i];
		uint32_t next = carry_is_over(carry) ? carry_next(carry, &work) : 0;

		if (next && carry->text[0] && !carry->plan)
			return mem_printf(MSG_STUCK_CARRY, vm->name, node_name(state, next),
					  carry->text);
	}
	return NULL;
}

static char *why_faulty(const Wire__Vm *vm, const Wire__Node *node)
{
	for (size_t i = 0; node->facts && i < node->facts->n_guest_faults; i++) {
		const Wire__GuestFault *fault = node->facts->guest_faults[i];

		if (strcmp(fault->uuid, vm->uuid) != 0)
			continue;
		if (fault->kind == WIRE__GUEST_FAULT__KIND__TPM_NOT_COPIED)
			return mem_printf(MSG_STUCK_TPM, vm->name, node->name, fault->cause,
					  node->name);
		if (vm_holds(vm, (uint32_t)node->id))
			return mem_printf(MSG_STUCK_LATE_WRITE, vm->name, node->name);
	}
	return NULL;
}

/*
 * Only the VM's agent ends the freeze for a snapshot, and the pause in which a disk move or a merge
 * changes images. The record does not tell when that pause has begun. A lost node's VMs are
 * critical anyway.
 */
static char *why_may_stand_still(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);
	const Wire__Node *owner = state_node(source->state, vm->owner);
	bool is_frozen = snapshot && snapshot->state == SNAPSHOT_STATE(SWITCHING) &&
			 !snapshot->stalled && (snapshot->frozen || *snapshot->image);
	bool may_switch = disk_move_is_due(vm) ||
			  (snapshot && snapshot->state == SNAPSHOT_STATE(MERGING));
	char why[JUDGE_WHY_SIZE / 2];

	if (!PHASE_IS(vm, RUN) || vm->wanted != WIRE__VM__WANTED__RUNNING || vm->parked ||
	    vm->action != WIRE__VM__ACTION__SNAPSHOT || !owner ||
	    owner->state == WIRE__NODE__STATE__LOST || (!is_frozen && !may_switch))
		return NULL;
	if (snapshots_obstacle(source->state, vm, why, sizeof(why)))
		return mem_printf(is_frozen ? MSG_STUCK_FROZEN : MSG_STUCK_DISK_SWITCH, why);
	/* The saving of memory takes as long as it takes. */
	if (is_frozen && !*snapshot->image &&
	    source->wall_ms >= snapshot->at_ms + FROZEN_MINUTES * UINT64_C(60000))
		return mem_printf(MSG_STUCK_FROZEN_LONG, FROZEN_MINUTES, owner->name);
	return NULL;
}

/* A node that is away is the problem itself, unless its problem would not name the VM. */
static char *why_vm_is_stuck(const struct view_source *source, const Wire__Vm *vm)
{
	const Wire__Node *node = state_node(source->state, vm->owner ?: vm->ran_on);
	char detail[JUDGE_WHY_SIZE], *why;

	if (derived_vm_is_stranded(source, vm)) {
		derived_vm_detail(source, vm, detail, sizeof(detail));
		return about_vm(vm, mem_strdup(detail));
	}
	if (!node || !derived_node_here(source, node) || vm->unmanaged)
		return NULL;
	why = why_faulty(vm, node) ?: why_between_nodes(source, vm);
	return why ?: why_not_off(source, vm) ?: why_copy_stays(source->state, vm);
}

static void add_vms(const struct view_source *source, bool are_critical, json_t *list)
{
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(source->state, WIRE__TABLE__TABLE_VM, i);
		_cleanup_(freep) char *still = about_vm(vm, why_may_stand_still(source, vm));

		if ((still || derived_vm_is_held_up(source, vm)) == are_critical)
			add_stuck(list, vm->name, are_critical,
				  still ? steal_ptr(still) : why_vm_is_stuck(source, vm));
	}
}

/* ---------------------------------------------------------------- nodes */

static bool last_drain_has_failed(const struct state *state, const Wire__Node *node)
{
	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__DRAIN && op->node == node->id)
			return op->outcome == WIRE__OPERATION__OUTCOME__FAILED;
	}
	return false;
}

/*
 * A drain that has failed leaves its node closed, and is not repeated. placement=no closes a node,
 * too, but that one is meant to keep its VMs.
 */
static char *why_not_empty(const struct view_source *source, const Wire__Node *node)
{
	if (!node->drained || node->drain || !derived_node_here(source, node) ||
	    !last_drain_has_failed(source->state, node))
		return NULL;
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(source->state, WIRE__TABLE__TABLE_VM, i);

		if (vm->owner == node->id && PHASE_IS(vm, RUN) && !vm->queued &&
		    vm->drain != WIRE__VM__DRAIN__LEAVE)
			return mem_printf(MSG_STUCK_DRAIN, node->name, vm->name, node->name,
					  node->name);
	}
	return NULL;
}

/* ---------------------------------------------------------------- volumes */

static char *why_volume_waits(const struct view_source *source, const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];
		const Wire__Node *node = state_node(source->state, member->node);

		/* A node's own reason is a problem already. */
		if (!node || !derived_node_here(source, node) || member->reason[0] ||
		    !resize_is_using(member))
			continue;
		if (member->keeps)
			return mem_printf(MSG_STUCK_DISK_IN_USE, volume->name, node->name);
		if (member->lun_mib && resize_waits_for(volume, member))
			return mem_printf(MSG_STUCK_GROWTH, volume->name, node->name, volume->name);
	}
	return NULL;
}

json_t *stuck_list(const struct view_source *source)
{
	const struct state *state = source->state;
	json_t *list = json_array();

	if (!source->standing.open)
		return list;
	/* The list has a limit, so what is critical comes first. */
	add_vms(source, true, list);
	add_vms(source, false, list);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		add_stuck(list, node->name, false, why_not_empty(source, node));
	}
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		add_stuck(list, volume->name, false, why_volume_waits(source, volume));
	}
	return list;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/apply_template.h"

#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/vm/template.h"
#include "messages/snapshot_use.h"
#include "messages/vm.h"

bool apply_template_unused(struct apply *apply, const Wire__Vm *vm)
{
	const char *path = NULL;
	const Wire__Vm *clone = apply_has(apply, FEATURE_TEMPLATES)
					? template_find_clone(apply->state, vm, &path)
					: NULL;

	if (clone)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_TEMPLATE_IN_USE,
			     clone->name, path, vm->name);
	return !clone;
}

/* A node that is up reports a copy within moments; one that is away may run it unseen. */
static bool runs_nowhere(struct apply *apply, const Wire__Vm *vm)
{
	uint64_t missing = location_check_missing(apply->state, vm);

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->state == WIRE__NODE__STATE__UP || node->state == WIRE__NODE__STATE__OFF ||
		    !(missing & vm_phase_bit((uint32_t)node->id)))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_VM_COPY_UNCHECKED, vm->name,
			     node->name);
		return false;
	}
	return true;
}

bool apply_template_fits(struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Vm *before = state_vm_named(apply->state, vm->name);
	bool was_template = before && before->is_template;
	/* A template that somebody has started by hand still takes its settings. */
	uint32_t images = WORK_BACKUP_SNAPSHOT | WORK_SNAPSHOT | WORK_MERGE | WORK_REVERTED;

	if (!vm->is_template)
		return !was_template || apply_template_unused(apply, vm);
	if (vm->unmanaged)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_TEMPLATE_UNMANAGED,
			     vm->name);
	else if (!was_template && !template_is_at_rest(vm))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_TEMPLATE_NOT_OFF,
			     vm->name, vm->name);
	else
		return (was_template || runs_nowhere(apply, vm)) &&
		       apply_vm_allows(apply, vm, VM_ASK_COPY, was_template ? ~images : 0);
	return false;
}

bool apply_template_spared(struct apply *apply, const char *name, const Wire__Essence *essence)
{
	const Wire__Vm *own = state_vm_named(apply->state, name);

	for (size_t i = 0; apply_has(apply, FEATURE_TEMPLATES) && i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];
		const Wire__Vm *other;

		if (disk->readonly ||
		    (own && own->essence && host_resource_is_written(own->essence, disk->source)))
			continue;
		other = template_built_on(apply->state, disk->source, own ? own->id : 0);
		if (!other)
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_IMAGE_IS_BASE, other->name,
			     disk->source, name);
		return false;
	}
	return true;
}

/* Only the snapshot's own merge writes to its images, and the record shows that first. */
static bool snapshot_holds(struct apply *apply, const Wire__Vm *source, uint64_t id,
			   const char *name)
{
	const Wire__VmSnapshot *snapshot = snapshots_with_id(source, id);

	if (snapshot && snapshot->state == SNAPSHOT_STATE(READY) && !snapshot->partly_merged)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_SNAPSHOT_CLONE_STALE, name,
		     source->name);
	return false;
}

/* Each start raises the generation, so one that came and went during the copy shows here. */
static bool origin_holds(struct apply *apply, const Wire__VmOrigin *origin, const char *name)
{
	const Wire__Vm *source = state_vm(apply->state, origin->vm);

	if (source && origin->from_snapshot && !origin->linked)
		return !origin->snapshot || snapshot_holds(apply, source, origin->snapshot, name);
	if (!source || !source->essence || source->generation != origin->generation ||
	    source->essence->digest != origin->digest)
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_CLONE_STALE, name);
	else if (source->unmanaged || !template_is_at_rest(source))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_CLONE_NOT_OFF,
			     source->name, source->name);
	else if (origin->linked && !source->is_template)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_CLONE_NO_TEMPLATE,
			     source->name, source->name);
	else
		return (source->is_template || runs_nowhere(apply, source)) &&
		       apply_vm_allows(apply, source, VM_ASK_COPY, 0);
	return false;
}

bool apply_template_may_add(struct apply *apply, const Wire__VmAdd *add)
{
	return apply_template_fits(apply, add->vm) &&
	       (!add->origin || origin_holds(apply, add->origin, add->vm->name));
}

void apply_clone_inherit(struct apply *apply, const Wire__VmOrigin *origin, Wire__Vm *vm)
{
	const Wire__Vm *source = state_vm(apply->state, origin->vm);

	vm->cpu = source->cpu;
	vm->drain = source->drain;
	vm->on_hang = source->on_hang;
	vm->hang_timeout_s = source->hang_timeout_s;
	vm->no_balance = source->no_balance;
	vm->yields = source->yields;
	vm->back_s = source->back_s;
	vm->max_cpu_wait = source->max_cpu_wait;
	vm->max_memory_wait = source->max_memory_wait;
	vm->no_protect_network = source->no_protect_network;
	vm->max_blackout_ms = source->max_blackout_ms;
	vm->max_move_s = source->max_move_s;
	vm->max_slowdown = source->max_slowdown;
	vm->max_slowdown_s = source->max_slowdown_s;
	vm->quick_if_needed = source->quick_if_needed;
	vm->postcopy_if_needed = source->postcopy_if_needed;
	vm->restart_on_shutdown = source->restart_on_shutdown;
	vm->cold_start_on_lost_save = source->cold_start_on_lost_save;
}

void apply_clone_tell(struct apply *apply, const Wire__VmOrigin *origin, const Wire__Vm *vm)
{
	const Wire__Vm *source = state_vm(apply->state, origin->vm);
	const Wire__VmSnapshot *snapshot = snapshots_with_id(source, origin->snapshot);

	if (origin->snapshot && snapshot)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_SNAPSHOT_CLONED,
			       snapshot->name, source->name);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm,
			       origin->linked ? MSG_VM_CLONED_LINKED : MSG_VM_CLONED, source->name);
}

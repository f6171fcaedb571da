/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The work that a VM has now, as its records tell (vm_work.def). */
#include "clusterd/core/overlap/work.h"

#include "clusterd/core/backup/backup.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/snapshot/snapshots.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define ACTION(x) WIRE__VM__ACTION__##x

static uint32_t when(bool is_there, enum vm_work work)
{
	return is_there ? (uint32_t)work : 0;
}

static uint32_t work_of_running(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Operation *op = vm->op ? state_operation(state, vm->op) : NULL;
	bool op_runs = op && op->outcome == WIRE__OPERATION__OUTCOME__RUNNING;
	const Wire__Node *owner = state_node(state, vm->owner);

	return when(!owner || owner->state != WIRE__NODE__STATE__UP, WORK_NODE_AWAY) |
	       when(snapshots_yield_to_drain(owner, vm), WORK_DRAIN) |
	       when(vm->wanted == WIRE__VM__WANTED__STOPPED, WORK_STOP_DUE) |
	       when(vm->queued, WORK_QUEUED) | when(vm->n_maybe != 1, WORK_SECOND_COPY) |
	       when(vm->action != ACTION(NO_ACTION) && vm->action != ACTION(CHANGE) &&
			    vm->action != ACTION(SNAPSHOT),
		    WORK_ACTION) |
	       when(op_runs, WORK_OPERATION) | when(vm->op && !op_runs, WORK_OLD_OPERATION) |
	       when(vm->live || vm->pending_restart, WORK_PENDING_EDIT);
}

static uint32_t work_of_phase(const struct state *state, const Wire__Vm *vm)
{
	switch (vm->phase) {
	case PHASE(RUN):
		return work_of_running(state, vm);
	case PHASE(STARTING):
		return WORK_STARTING;
	case PHASE(STOPPING):
		return WORK_STOPPING | when(vm->n_maybe != 1, WORK_SECOND_COPY);
	case PHASE(SAVING):
		return vm->to ? WORK_MIGRATING : WORK_SAVING;
	case PHASE(SAVED):
		return WORK_SAVED;
	default:
		return when(vm_phase_moving((enum vm_phase)vm->phase), WORK_MIGRATING);
	}
}

static uint32_t work_on_images(const Wire__Vm *vm)
{
	const Wire__VmSnapshot *unfinished = snapshots_unfinished(vm);
	uint32_t works = when(vm->disk_move, WORK_DISK_MOVE) | when(vm->parked, WORK_PARKED) |
			 when(vm->action == ACTION(SNAPSHOT), WORK_IMAGE_JOB) |
			 when(vm->reverted, WORK_REVERTED);

	if (unfinished)
		works |= unfinished->state == SNAPSHOT_STATE(MERGING) ? WORK_MERGE : WORK_SNAPSHOT;
	for (size_t i = 0; i < vm->n_carries; i++)
		works |= when(!vm->carries[i]->confirmed, WORK_CARRY);
	return works;
}

uint32_t vm_work_of(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Cluster *cluster = state_cluster(state);

	return when(cluster && cluster->halt, WORK_HALT) | when(vm->unmanaged, WORK_UNMANAGED) |
	       when(vm->action == ACTION(CHANGE), WORK_HOTPLUG) | work_of_phase(state, vm) |
	       work_on_images(vm) | when(backup_job(vm), WORK_BACKUP) |
	       when(backup_snapshot(vm), WORK_BACKUP_SNAPSHOT) |
	       when(backup_reads(vm), WORK_BACKUP_READS);
}

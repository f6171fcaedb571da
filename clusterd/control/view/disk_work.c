/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/disk_work.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/disk_move.h"
#include "messages/retention.h"
#include "messages/snapshot.h"

/* NULL: nothing is stalled. A merge that a drain or a failure has interrupted goes on by itself. */
static char *stalled_text(const struct state *state, const Wire__Vm *vm)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);
	const char *name = vm->name;
	bool is_checked;

	if (vm->disk_move && vm->disk_move->stalled)
		return mem_printf(MSG_DISK_MOVE_STALLED, vm->disk_move->target, name, name, name);
	if (!snapshot)
		return NULL;
	if (snapshot->state != SNAPSHOT_STATE(MERGING))
		return snapshot->stalled ? mem_printf(MSG_SNAPSHOT_TAKING_STUCK, snapshot->name,
						      name, snapshot->text, name, name)
					 : NULL;
	if (!snapshot->stalled &&
	    (snapshot->backup || vm->wanted != WIRE__VM__WANTED__STOPPED || vm->n_maybe))
		return NULL;
	is_checked = feature_level(state) >= FEATURE_MERGE_CHECK && !snapshot->backup;
	return mem_printf(is_checked ? MSG_SNAPSHOT_MERGE_STUCK : MSG_SNAPSHOT_MERGE_BLOCKS, name,
			  snapshot->name,
			  snapshot->stalled ? snapshot->text : MSG_SNAPSHOT_VM_STOPPED, name,
			  snapshot->name);
}

void view_disk_work_list_stalled(const struct view_source *source, const Wire__Vm *vm,
				 json_t *list)
{
	_cleanup_(freep) char *text = stalled_text(source->state, vm);

	if (text)
		json_array_append_new(list,
				      json_pack("{s:s,s:s}", "name", vm->name, "reason", text));
}

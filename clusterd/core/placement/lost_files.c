/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/lost_files.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "domain/boot_medium.h"
#include "messages/fence.h"
#include "messages/judge.h"
#include "wire/limits.h"

static enum gravity say_medium(const Wire__Vm *vm, const Wire__NeededFile *note, char *ret,
			       size_t size)
{
	bool is_next = note->use != WIRE__NEEDED_FILE__USE__RUNNING;

	if (is_next && boot_medium_is_seed(note->path)) {
		record_linef(ret, size, MSG_FILE_NO_SEED, note->path);
		return IS_PROBLEM;
	}
	if (is_next && boot_medium_is_only(vm->xml, note->path)) {
		record_linef(ret, size, MSG_FILE_NO_BOOT_MEDIUM, note->path);
		return STOPS_RESTART;
	}
	record_linef(ret, size, MSG_FILE_NO_MEDIUM, note->path);
	return ONLY_WARNS;
}

static enum gravity say_loss_of(const Wire__Vm *vm, const Wire__NeededFile *note,
				const Wire__Node *by, char *ret, size_t size)
{
	bool is_open = vm->n_maybe && note->role != WIRE__NEEDED_FILE__ROLE__BOOT &&
		       note->use != WIRE__NEEDED_FILE__USE__NEXT_START;
	char loss[WIRE_TEXT_MAX];

	if (note->role == WIRE__NEEDED_FILE__ROLE__MEDIUM)
		return say_medium(vm, note, ret, size);
	if (note->role == WIRE__NEEDED_FILE__ROLE__STATE) {
		record_linef(ret, size,
			     boot_medium_is_variables(vm->xml, note->path) ? MSG_FILE_NO_VARIABLES
									   : MSG_FILE_NO_STATE,
			     note->path);
	} else {
		needed_note_say_loss(note, by, loss, sizeof(loss));
		record_linef(ret, size, is_open ? MSG_FILE_ADVICE_OPEN : MSG_FILE_ADVICE, loss);
	}
	return note->use == WIRE__NEEDED_FILE__USE__RUNNING ? IS_PROBLEM : STOPS_RESTART;
}

bool lost_files_next(struct needed_notes *notes, enum gravity least, char *ret, size_t size)
{
	const Wire__NeededFile *note;
	const Wire__Node *by;

	while ((note = needed_notes_next(notes, &by)))
		if (needed_note_is_loss(notes->state, notes->vm, note, by) &&
		    say_loss_of(notes->vm, note, by, ret, size) >= least)
			return true;
	return false;
}

bool lost_files_stop_restart(const struct state *state, const Wire__Vm *vm, char *ret_why,
			     size_t size)
{
	const Wire__Node *by = needed_files_unlisted(state, vm);
	struct needed_notes notes = needed_notes_of(state, vm);

	if (needed_files_lost(state, vm, NEEDED_TO_START, ret_why, size) ||
	    lost_files_next(&notes, STOPS_RESTART, ret_why, size))
		return true;
	if (by)
		record_linef(ret_why, size, MSG_FILE_UNLISTED, by->name);
	return by;
}

bool disk_is_stray(const struct state *state, const Wire__Disk *disk)
{
	bool is_file = strcmp(disk->kind, "file") == 0 || strcmp(disk->kind, "dir") == 0 ||
		       strcmp(disk->kind, "volume") == 0;

	return disk->source[0] && !disk->readonly && is_file &&
	       !volume_of_path(state, disk->source);
}

bool lost_files_elsewhere(const struct state *state, const struct vm_load *load, const Wire__Vm *vm,
			  char *ret_why, size_t size)
{
	for (size_t i = 0; vm->essence && i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];

		if (!disk_is_stray(state, disk))
			continue;
		snprintf(ret_why, size,
			 strcmp(disk->kind, "volume") == 0 ? MSG_PROTECT_DISK_POOLED
							   : MSG_PROTECT_DISK_ELSEWHERE,
			 disk->target);
		return true;
	}
	if (lost_files_stop_restart(state, vm, ret_why, size) ||
	    needed_files_outside(state, vm, ret_why, size))
		return true;
	/* Only the VM's node sees where a path on a volume really leads. */
	if (load && load->told && load->told->own_disk) {
		snprintf(ret_why, size, "%s", MSG_PROTECT_DISK_LINKED);
		return true;
	}
	return false;
}

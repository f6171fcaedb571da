/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_LOST_FILES_H
#define CLUSTERD_CORE_PLACEMENT_LOST_FILES_H

/* A lost file is gone, or is on the VM's node alone. It may keep the VM from its next start. */

#include "clusterd/core/placement/needed_files.h"

struct vm_load;

enum gravity { ONLY_WARNS, IS_PROBLEM, STOPS_RESTART };

/* Says the next loss among the notes that is at least so grave. False after the last. */
bool lost_files_next(struct needed_notes *notes, enum gravity least, char *ret, size_t size);
/* Whether a missing file would keep the VM from starting, or from booting as it did; and which. */
bool lost_files_stop_restart(const struct state *state, const Wire__Vm *vm, char *ret_why,
			     size_t size);

/*
 * Whether the disk is a file that no volume vouches for, by its path or by libvirt's pool and
 * volume: another node may have one of that name, but not what the guest wrote into this one. Nodes
 * report whether they have read-only files.
 */
bool disk_is_stray(const struct state *state, const Wire__Disk *disk);
/* Whether the VM would lack a file or its data on any other node, and which. load may be NULL. */
bool lost_files_elsewhere(const struct state *state, const struct vm_load *load, const Wire__Vm *vm,
			  char *ret_why, size_t size);

#endif

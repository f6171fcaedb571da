/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_NEW_FILES_H
#define CLUSTERD_CORE_VM_SNAPSHOT_NEW_FILES_H

/* The names of a snapshot's new files, which its proposer chooses. */

#include <stdint.h>

#include "clusterd/core/state/state.h"

/*
 * "web1/vda.5f3a9c01.qcow2", beside the image: a node that is cut off from one is cut off from
 * both. For a device it lies beside the layer's present top. A counter would come to the same name
 * again in a cluster that was restored from a backup.
 */
void new_files_name(const Wire__SnapshotLayer *layer, uint64_t random, const char *ending,
		    char **field);

/* Gives the snapshot its layers and files. NULL, or why the VM can have none, for free(). */
char *new_files_plan(const struct state *state, const Wire__Vm *vm, bool for_backup,
		     uint64_t random, Wire__VmSnapshot *snapshot);
/* The same for a backup, without any new file: the layers have no tops. */
char *new_files_list_images(const struct state *state, const Wire__Vm *vm,
			    Wire__VmSnapshot *snapshot);

#endif

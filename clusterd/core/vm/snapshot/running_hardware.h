/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_RUNNING_HARDWARE_H
#define CLUSTERD_CORE_VM_SNAPSHOT_RUNNING_HARDWARE_H

/*
 * A snapshot of a VM with a pending edit has the hardware that the guest runs with. Its layers are
 * those of the disks that the edit keeps (running_disks.h), so it lacks a disk that the edit
 * removes or gives another image.
 */

#include "clusterd/core/state/apply_context.h"

/* Whether an administrator may take that snapshot of the VM as it runs. False: refused. */
bool running_hardware_allows(struct apply *apply, const Wire__Vm *vm,
			     const Wire__VmSnapshot *given);
/* The definition that a revert brings back, for free(). live_xml may be NULL. */
char *running_hardware_definition(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
				  const char *live_xml);
/* The agent's remarks, and what the edit means for the snapshot. For free(); NULL: nothing. */
char *running_hardware_remarks(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			       const char *remarks);

#endif

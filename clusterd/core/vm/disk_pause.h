/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_DISK_PAUSE_H
#define CLUSTERD_CORE_VM_DISK_PAUSE_H

/*
 * The pause of a guest whose disk failed or has no room left. The guest has lost nothing: its
 * writes wait in QEMU, and are done when it is resumed. Its owner tries that by itself (exec_vm.c),
 * as long as the VM is wanted to run.
 */

#include <stdbool.h>

#include "base/buf.h"
#include "clusterd/core/state/state.h"

/* reason: of a pause, as the agent reports it. */
bool disk_pause_by_disk(const char *reason);
bool disk_pause_for_room(const char *reason);

/* Which disk it is, on which volume, and what to do. disks: by target, "vda vdb"; may be empty. */
void disk_pause_explain(const struct state *state, const Wire__Vm *vm, const char *reason,
			const char *disks, struct buf *out);

#endif

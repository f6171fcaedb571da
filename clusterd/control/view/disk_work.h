/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_DISK_WORK_H
#define CLUSTERD_CONTROL_VIEW_DISK_WORK_H

/* The operator's view of snapshots and moves of disks that do not go on by themselves. */

#include "clusterd/control/view/view.h"

/* Appends the VM's name and a sentence with the command that helps, if it has such work. */
void view_disk_work_list_stalled(const struct view_source *source, const Wire__Vm *vm,
				 json_t *list);

#endif

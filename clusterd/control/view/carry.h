/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_CARRY_H
#define CLUSTERD_CONTROL_VIEW_CARRY_H

/* The operator's view of a VM's migrations with local disks. */

#include "clusterd/control/view/view.h"

extern const struct view_table view_carry_table;

/* Appends a sentence for each stale copy of the VM's disks. */
void view_carry_warn(const struct view *view, json_t *list);

#endif

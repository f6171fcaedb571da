/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_SURVIVES_OUTAGE_VIEW_H
#define CLUSTERD_CONTROL_SURVIVES_OUTAGE_VIEW_H

/* The forecast of a VM's outage for clients, and the warning that it would miss its back=. */

#include "clusterd/control/view/view.h"
#include "clusterd/core/survive/outage.h"

extern const struct view_table view_outage, view_vm_outage_table;

/* The outage as view_outage describes it. */
json_t *outage_view_json(const struct outage_times *outage);
/* Whether the VM has a back=, and the outage is longer even without its unmeasured parts. */
bool outage_view_is_late(const Wire__Vm *vm, const struct outage_times *outage);

/* The field "outage" of a VM, and "late_vms" of the status. */
json_t *outage_view_of_vm(const struct view *view);
json_t *outage_view_late_vms(const struct view *view);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_SITE_H
#define CLUSTERD_CONTROL_VIEW_SITE_H

/* Peers and replicas, as operators see them. */

#include "clusterd/control/view/view.h"

extern const struct view_table view_site_table;

/* Adds the texts of what is wrong with the VM's replicas. */
void view_site_warn(const struct view_source *source, const Wire__Vm *vm, json_t *list);
/* Adds a name with a reason for each peer that is silent; or for the VM, if something is wrong. */
void view_site_list_peers(const struct view_source *source, json_t *list);
void view_site_list_vm(const struct view_source *source, const Wire__Vm *vm, json_t *list);

#endif

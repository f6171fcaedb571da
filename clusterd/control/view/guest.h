/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_GUEST_H
#define CLUSTERD_CONTROL_VIEW_GUEST_H

/* The operator's view of the guest in a VM: what it says of itself, and whether it hangs. */

#include "clusterd/control/view/view.h"

extern const struct view_table view_guest_table, view_trouble_table;

/* For view_field.make of a VM. */
json_t *view_vm_guest(const struct view *view);
json_t *view_vm_trouble(const struct view *view);
json_t *view_vm_on_hang(const struct view *view);
json_t *view_vm_hang_timeout(const struct view *view);

/* The sentence about a guest that hangs, or whose writes do; false: neither. */
bool view_guest_hangs(const struct view_source *source, const Wire__Vm *vm, char *ret_text,
		      size_t size);

#endif

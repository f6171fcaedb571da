/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The holds on a VM, other than the want of a place: snapshots, moves, and being a template. */
#ifndef CLUSTERCTL_REPORT_VM_HOLDS_H
#define CLUSTERCTL_REPORT_VM_HOLDS_H

#include <jansson.h>

/* Appends sentences to notes. vms: all VMs, among which its linked clones are; may be NULL. */
void vm_holds_explain(json_t *notes, const json_t *vm, const json_t *vms);

#endif

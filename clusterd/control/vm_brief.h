/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VM_BRIEF_H
#define CLUSTERD_CONTROL_VM_BRIEF_H

/* The brief record of a VM, and a cheap way to see whether it has changed. */

#include "clusterd/control/view/view.h"

json_t *vm_brief_make(const struct view_source *source, const void *vm);
/* The fields of its whole record that api/health.h and api/sentences.h read, in words. */
json_t *vm_brief_for_health(const struct view_source *source, const Wire__Vm *vm);
/* vm_brief_make() for a caller that has those. */
json_t *vm_brief_of(const struct view_source *source, const Wire__Vm *vm, const json_t *for_health);

/* A digest of all in both that does not come from the VM's own record, except for its load. */
uint64_t vm_brief_digest(const struct view_source *source, const Wire__Vm *vm);
/* -1: unknown. */
int vm_brief_cpu_percent(const struct view_source *source, const Wire__Vm *vm);
unsigned vm_brief_vcpus(const Wire__Vm *vm);

#endif

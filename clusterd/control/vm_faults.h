/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VM_FAULTS_H
#define CLUSTERD_CONTROL_VM_FAULTS_H

/* Files that VMs miss and rules that they break, as warnings and as problems of the status. */

#include "clusterd/control/view/view.h"

/* Appends a sentence for each of the VM's missing files, and for a preference that cannot hold. */
void vm_faults_warn(const struct state *state, const Wire__Vm *vm, json_t *list);
/*
 * The warning for a command that would give a VM such a preference, or more memory than any node
 * has; else NULL. Free it.
 */
char *vm_faults_warning_of(const struct state *state, const Wire__Command *command);

/* Both are lists of {name, reason}. A CD image that the guest can do without is no problem. */
json_t *vm_faults_of_files(const struct view *view);
json_t *vm_faults_of_rules(const struct view *view);
/* The same for running VMs that share pinned CPUs, or whose MTU is too large for their bridge. */
json_t *vm_faults_of_tuning(const struct view *view);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The history of a VM: its events in the table of events, and before those the ones that this table
 * has had to give up. Each VM keeps these in a record of its own, so only its own events displace
 * them. The records lie in the table of settings, at STATE_HISTORIES plus the VM's id, and are in
 * each snapshot and backup as all others are. The record at STATE_HISTORIES lists the removed VMs
 * whose histories are still kept.
 */
#ifndef CLUSTERD_CORE_AUDIT_VM_HISTORY_H
#define CLUSTERD_CORE_AUDIT_VM_HISTORY_H

#include "clusterd/core/state/state.h"

enum { VM_HISTORY_REMOVED_MAX = 64 };

struct apply;

/* The bytes that each VM's record may have. They are fewer in a cluster with very many VMs. */
size_t vm_history_limit(size_t vms_n);

/* Returns the id of the VM with that name or UUID, or else of the last removed one; 0: none. */
uint64_t vm_history_find(const struct state *state, const char *name);
/* These two know the removed VMs whose histories are kept, and return 0 or NULL for others. */
uint64_t vm_history_find_removed(const struct state *state, const char *name);
const char *vm_history_name_of_removed(const struct state *state, uint64_t vm);
/* Returns the id of the VM that the event is about; 0: none. */
uint64_t vm_history_owner(const struct state *state, const Wire__Event *event);
/* Returns a copy of the VM's older events, which the caller frees with wire_free(). */
Wire__VmHistory *vm_history_open(const struct state *state, uint64_t vm);

/* The event is about to leave the table of events. */
void apply_history_keep(struct apply *apply, const Wire__Event *event);
/* A VM has been added, which may have lowered the limit. */
void apply_history_fit(struct apply *apply);
/* The VM is about to be removed. */
void apply_history_retire(struct apply *apply, const Wire__Vm *vm);

#endif

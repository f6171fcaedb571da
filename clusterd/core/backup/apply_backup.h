/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BACKUP_APPLY_BACKUP_H
#define CLUSTERD_CORE_BACKUP_APPLY_BACKUP_H

/* The changes and refusals by which backups (backup.h) take part in other commands. */

#include "clusterd/core/state/apply_context.h"

/* apply_job.c: the VM's snapshot is not taken; the job fails if that was its own. */
void apply_backup_not_taken(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			    const char *why);
/* A backup by another tool is in the snapshot's way. False: it is not that of a job. */
bool apply_backup_put_off(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *snapshot);
/* The VM's job ends at once, if it has one. */
void apply_backup_drop(struct apply *apply, Wire__Vm *vm, const char *why);
/* In a stopped cluster, jobs that only await their merge end, also those of VMs that are off. */
void apply_backups_halted(struct apply *apply);

/* apply_test_boot.c */
apply_fn apply_test_boot_ask, apply_test_boot_report;

/* apply_policy.c: the settings backup, backup_to, backup_keep and backup_skip. */
bool apply_vm_set_backup(struct apply *apply, Wire__Vm *vm, const char *value);
bool apply_vm_set_backup_to(struct apply *apply, Wire__Vm *vm, const char *value);
bool apply_vm_set_backup_keep(struct apply *apply, Wire__Vm *vm, const char *value);
bool apply_vm_set_backup_skip(struct apply *apply, Wire__Vm *vm, const char *value);
/* Before the VM gets that definition: another disk under a skipped target must be backed up. */
void apply_backup_follow_disks(Wire__Vm *vm, const Wire__Essence *next);
/* The VM's record of backups, made if it has none. */
Wire__VmBackup *apply_backup_record(Wire__Vm *vm);
/* Can the volume be a store? Nothing is against one that is not to be. */
bool apply_store_may_add(struct apply *apply, const Wire__Volume *given);
/* The volume is about to be removed: refuses if VMs need it, else none names it any more. */
bool apply_store_release(struct apply *apply, const Wire__Volume *volume);
/* Refuses hardware that writes to a store. */
bool apply_stores_spared(struct apply *apply, const Wire__Essence *essence);
/* The VM's schedule was `before`, and may be another one now. */
void apply_backup_reschedule(struct apply *apply, Wire__Vm *vm, const char *before);

/* apply_tag_policy.c: a new or changed VM takes the policy that fits it, before it is stored. */
void apply_backup_follow_policy(struct apply *apply, Wire__Vm *vm);
/* Refuses the removal of a volume that a policy needs. */
bool apply_policies_spare_store(struct apply *apply, const Wire__Volume *volume);

#endif

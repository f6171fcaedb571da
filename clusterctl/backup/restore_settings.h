/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restore settings: which settings of a point a restored VM gets, and how. */
#ifndef CLUSTERCTL_BACKUP_RESTORE_SETTINGS_H
#define CLUSTERCTL_BACKUP_RESTORE_SETTINGS_H

#include "clusterctl/client/session.h"

/*
 * settings: an object of texts, with the keys of vm set. is_copy: the VM is a second one.
 * is_foreign: the store is no volume of this cluster. Returns changes for the command vm_set, and
 * says what is left out.
 */
json_t *restore_settings_choose(const json_t *settings, bool is_copy, bool is_foreign);
/* NULL: no change has that key. */
json_t *restore_settings_find(const json_t *changes, const char *key);

/*
 * A point names no setting that has its default. Returns the changes that bring those back to it
 * which the record `vm` may have, and the point's `changes` lack.
 */
json_t *restore_settings_cleared(const json_t *vm, const json_t *changes);

/*
 * Sets each one that the cluster takes, and says why it does not take the others: they may name
 * nodes or VMs that it does not have. Returns those others as texts KEY=VALUE.
 */
json_t *restore_settings_apply(struct ctl *ctl, const char *vm, const json_t *changes);

#endif

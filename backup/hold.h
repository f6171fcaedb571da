/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A hold keeps retention from the points that a transfer to a peer needs. A lock would stop all
 * removals, and would end with a cut line. Each peer has one hold on a VM; it lapses after a week.
 */
#ifndef BACKUP_HOLD_H
#define BACKUP_HOLD_H

#include "backup/file.h"

/* Replaces that peer's hold; base may be NULL. A store that takes no hold is still read. */
void backup_hold(const char *vm_path, const char *key, const char *point, const char *base);
/* Appends the names of the points that are held. */
void backup_holds_read(const char *vm_path, struct argv *names);

/* The file in a VM's directory that is locked while the VM is taken over. */
#define BACKUP_TAKEOVER_LOCK ".lock-takeover"
/* Whether a process has the exclusive lock of that file there, or may have it. */
bool backup_is_locked(const char *vm_path, const char *file);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A restore in place puts the disks of a point into today's hardware. This module says what has
 * changed since the point, as far as the guest may notice it.
 */
#ifndef CLUSTERCTL_BACKUP_RESTORE_CHANGES_H
#define CLUSTERCTL_BACKUP_RESTORE_CHANGES_H

#include "clusterctl/backup/restore.h"
#include "domain/edit.h"

/*
 * Appends sentences to notes, once all files are placed. hardware: the definition that the VM gets.
 * disks: those of its present essence.
 */
void restore_changes_note(struct restore *restore, const struct hardware *hardware,
			  const json_t *disks, bool gets_tpm, json_t *notes);

#endif

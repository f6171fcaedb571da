/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names the points that retention removes. They are noted in the VM's directory before they go, so
 * the next KEEP names those of a worker that was killed. The caller has the exclusive lock.
 */
#ifndef AGENTS_BACKUP_REMOVALS_H
#define AGENTS_BACKUP_REMOVALS_H

#include "agents/backup/work.h"
#include "backup/store.h"

/* The points that an interrupted KEEP has noted, for json_decref(). */
json_t *removals_read(const char *vm_path);
void removals_add(json_t *removals, const struct backup_point *point);
/* A full store takes no note, and needs the removal all the more. */
void removals_save(const json_t *removals, const char *vm_path);
/* Puts those that are gone on the board, with a remark if a peer has missed one. */
void removals_tell(const json_t *removals, const char *vm_path, struct backup_work *work);

#endif

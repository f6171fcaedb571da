/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest writes into the snapshot's top images for as long as the copy takes, and merging these
 * needs as much room again (agents/vm/snapshot/merge.c). The copy must end while that is left.
 */
#ifndef AGENTS_BACKUP_MERGE_ROOM_H
#define AGENTS_BACKUP_MERGE_ROOM_H

#include "agents/backup/work.h"

/* Returns, with the board's room_text, when a volume is short of room. It runs in a process. */
void merge_room_watch(struct backup_work *work);

#endif

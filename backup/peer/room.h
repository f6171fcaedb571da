/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The room that one cluster may take in a vault, or in the store of another cluster. Its files are
 * counted from time to time. In between, all its connections add what they write to a sum in shared
 * memory. Only a fresh count leads to a refusal, so a caller may name too many bytes.
 */
#ifndef BACKUP_PEER_ROOM_H
#define BACKUP_PEER_ROOM_H

#include "backup/peer/line.h"

enum {
	PEER_ROOM_ENTRY = 16 << 10, /* bytes; each file counts so much at least, for its inode */
	PEER_ROOM_VMS_MAX = 10000,  /* half of a store's directories */
};

struct peer_room;

struct peer_usage {
	uint64_t bytes;
	size_t vms;
};

/*
 * It lasts as long as the process, whose children share it. So must the texts. key: NULL in a
 * vault, where the owner has whole directories. A cluster keeps its own backups in the same
 * directories, so there only what came with that key counts.
 */
int peer_room_new(const char *store, const char *owner, const char *key, uint64_t limit_bytes,
		  struct peer_room **ret, struct buf *why);

/* In the next four, a room of NULL has no limit. The line hears that a count is at work. */

/* -EDQUOT: so many more bytes do not fit. */
int peer_room_take(struct peer_room *room, uint64_t bytes, struct peer_line *line, struct buf *why);
/* Counts now. -EDQUOT: there is too much. */
int peer_room_check(struct peer_room *room, struct peer_line *line, struct buf *why);
/* -EDQUOT, -EMLINK: that uuid has no directory yet, and there is no room for one. */
int peer_room_admit(struct peer_room *room, const char *uuid, struct peer_line *line,
		    struct buf *why);
/* Notes whose unfinished transfers a directory has, for a sender that holds the lock of these. */
int peer_room_note_sender(const struct peer_room *room, const char *vm_path, struct buf *why);

/* Counts the directories of that owner, with their unfinished work. line may be NULL. */
int peer_room_count(const char *store, const char *owner, struct peer_line *line,
		    struct peer_usage *ret, struct buf *why);
/* The name of the cluster that a directory belongs to, for the caller to free; NULL: none. */
char *peer_room_owner(const char *vm_path);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A point on its way into a store: a hidden directory beside the points, and a note of how much of
 * it is durable. The caller has the senders' lock (serve_connection.h) and the VM's shared one.
 */
#ifndef BACKUP_PEER_ARRIVAL_H
#define BACKUP_PEER_ARRIVAL_H

#include "backup/peer/room.h"
#include "backup/point.h"

struct peer_arrival {
	const char *vm_path;
	struct backup_point *point; /* the sender's record, checked; it gets the path here */
	json_t *what;		    /* an earlier transfer goes on if it has the same */
	struct peer_line *line;
	const struct backup_progress *progress;
	struct peer_room *room;
	bool encrypts; /* it comes in the clear, and is stored with the point's encryption */
	/* The disks before this one are complete, and this one is up to the offset. */
	size_t disk;
	uint64_t offset;
};

/* The name of the point of which that peer has sent a part, for the caller to free; NULL: none. */
char *peer_arrival_begun(const char *vm_path, const char *key);

/* Goes on with the earlier transfer, or deletes that and begins anew. */
int peer_arrival_begin(struct peer_arrival *arrival, struct buf *why);
/* The names of the small files that must be sent; the others are there, or are taken from base. */
json_t *peer_arrival_lacks(struct peer_arrival *arrival, const struct backup_point *base);
/* Receives these files, and the rest of the disks. */
int peer_arrival_fill(struct peer_arrival *arrival, const json_t *files, struct buf *why);
/* Sums the images and writes the record. Only the name is missing then. */
int peer_arrival_seal(struct peer_arrival *arrival, struct buf *why);
/* Ends it, whatever has happened. What is not a point yet is deleted, unless it may go on. */
void peer_arrival_end(struct peer_arrival *arrival, bool may_go_on);

/*
 * Reads the record that a peer has sent for a point of that VM. -EBADMSG: the record is not
 * fit for a store.
 */
int peer_arrival_parse(json_t *record, const char *uuid, struct backup_point **ret);
bool peer_arrival_valid_name(const char *name);

enum { PEER_RECORD_MAX = 256 << 10 }; /* bytes */

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A disk or a file on the line: extents in ascending order, and marks with the sum of the frames
 * since the last one. The mark at its size ends it.
 */
#ifndef BACKUP_PEER_STREAM_H
#define BACKUP_PEER_STREAM_H

#include "backup/delta.h"
#include "backup/peer/room.h"

struct peer_stream {
	struct peer_line *line;
	uint64_t size, at; /* nothing comes before at */
	uint64_t rate;	   /* of the sender: bytes a second; 0 = no limit */
	uint64_t marked;   /* of the receiver: all before this has come, and was checked */
	struct peer_room *room; /* that a received file takes; NULL: no limit */

	struct hash_hd_st *hash;
	uint64_t unmarked, due_us;
};

void peer_stream_free(struct peer_stream *stream);

/* Sends an extent; a backup_delta_take for a stream. Errors as peer_line_heed() has them. */
int peer_stream_put(void *stream, const struct backup_extent *extent, struct buf *why);
/* Sends the last mark. */
int peer_stream_end(struct peer_stream *stream, struct buf *why);
/* Sends the first `size` bytes of a file, and the last mark. */
int peer_stream_put_file(struct peer_stream *stream, const char *path, struct buf *why);

/*
 * Receives an extent, or a mark, which gives the length 0. 1: the last mark has come. -EBADMSG: the
 * sum differs; -EILSEQ: the frame has no place here.
 */
int peer_stream_get(struct peer_stream *stream, struct backup_extent *ret, struct buf *why);
/* Receives all of it as a new file, which is durable then, and absent after a failure. */
int peer_stream_get_file(struct peer_stream *stream, const char *path, struct buf *why);

/* The same into an empty buffer. */
int peer_stream_get_all(struct peer_stream *stream, struct buf *ret, struct buf *why);

#endif

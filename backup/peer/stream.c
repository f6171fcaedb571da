/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum { MARK_BYTES = 256 << 10, PART_MIN = 4096, NAP_MS = 200 };

void peer_stream_free(struct peer_stream *stream)
{
	if (stream->hash)
		gnutls_hash_deinit(stream->hash, NULL);
	stream->hash = NULL;
}

static gnutls_hash_hd_t hash_of(struct peer_stream *stream)
{
	/* The line is open, so only a lack of memory can be the reason. */
	if (!stream->hash && gnutls_hash_init(&stream->hash, GNUTLS_DIG_SHA256) < 0)
		abort();
	return stream->hash;
}

static void count_frame(struct peer_stream *stream, const struct peer_frame *frame)
{
	uint8_t head[PEER_FRAME_HEAD];

	peer_frame_write_head(frame, head);
	gnutls_hash(hash_of(stream), head, sizeof(head));
	if (frame->type == PEER_FRAME_DATA)
		gnutls_hash(stream->hash, frame->body, frame->length);
	stream->unmarked += sizeof(head) + peer_frame_body_size(frame);
	stream->at = frame->offset + frame->length;
}

/* ---------------------------------------------------------------- sending */

static int put_mark(struct peer_stream *stream, uint64_t offset, struct buf *why)
{
	uint8_t sum[PEER_MARK_SIZE];

	gnutls_hash_output(hash_of(stream), sum);
	stream->unmarked = 0;
	return peer_line_send(stream->line,
			      &(struct peer_frame){ PEER_FRAME_MARK, sizeof(sum), offset, sum },
			      why);
}

static void await_turn(struct peer_stream *stream, size_t bytes)
{
	uint64_t now_us = clock_us();

	if (stream->due_us < now_us)
		stream->due_us = now_us;
	while (stream->due_us > now_us) {
		uint64_t wait_ms = (stream->due_us - now_us) / 1000 + 1;

		clock_sleep(wait_ms < NAP_MS ? wait_ms : NAP_MS);
		peer_line_alive(stream->line);
		backup_progress_step(stream->line->moved, 0);
		now_us = clock_us();
	}
	stream->due_us += bytes * UINT64_C(1000000) / stream->rate;
}

int peer_stream_put(void *context, const struct backup_extent *extent, struct buf *why)
{
	struct peer_stream *stream = context;
	uint64_t most = PEER_FRAME_MAX;
	int r = 0;

	if (extent->data && stream->rate && stream->rate / 8 < most)
		most = (stream->rate / 8 / PART_MIN ?: 1) * PART_MIN;
	for (uint64_t done = 0, n; r == 0 && done < extent->length; done += n) {
		struct peer_frame frame = { extent->data ? PEER_FRAME_DATA : PEER_FRAME_ZERO, 0,
					    extent->offset + done,
					    extent->data ? extent->data + done : NULL };

		n = extent->length - done < most ? extent->length - done : most;
		frame.length = (uint32_t)n;
		if (stream->rate)
			await_turn(stream, PEER_FRAME_HEAD + peer_frame_body_size(&frame));
		count_frame(stream, &frame);
		r = peer_line_heed(stream->line, why);
		if (r == 0)
			r = peer_line_send(stream->line, &frame, why);
		if (r == 0 && stream->unmarked >= MARK_BYTES && stream->at < stream->size)
			r = put_mark(stream, stream->at, why);
	}
	return r;
}

int peer_stream_end(struct peer_stream *stream, struct buf *why)
{
	return put_mark(stream, stream->size, why);
}

int peer_stream_put_file(struct peer_stream *stream, const char *path, struct buf *why)
{
	_cleanup_(closep) int fd = file_open_regular(path);
	_cleanup_(freep) uint8_t *part = mem_array(PEER_FRAME_MAX, 1);
	int r = fd < 0 ? backup_fail_at(why, fd, path) : 0;

	while (r == 0 && stream->at < stream->size) {
		uint64_t left = stream->size - stream->at;
		ssize_t n = read(fd, part, left < PEER_FRAME_MAX ? left : PEER_FRAME_MAX);

		if (n <= 0)
			return backup_fail_at(why, n < 0 ? -errno : -EIO, path);
		r = peer_stream_put(stream, &(struct backup_extent){ stream->at, (size_t)n, part },
				    why);
	}
	return r < 0 ? r : peer_stream_end(stream, why);
}

/* ---------------------------------------------------------------- receiving */

static int misplaced(struct buf *why)
{
	return backup_fail(why, -EILSEQ, "the sender's data is out of order or out of bounds");
}

int peer_stream_get(struct peer_stream *stream, struct backup_extent *ret, struct buf *why)
{
	struct peer_frame frame = { 0 };
	uint8_t sum[PEER_MARK_SIZE];
	int r = peer_line_receive(stream->line, &frame, why);

	if (r < 0)
		return r;
	if (frame.type == PEER_FRAME_JSON || frame.offset < stream->at ||
	    frame.offset > stream->size ||
	    (frame.type != PEER_FRAME_MARK && frame.length > stream->size - frame.offset))
		return misplaced(why);
	peer_line_alive(stream->line);
	if (frame.type != PEER_FRAME_MARK) {
		count_frame(stream, &frame);
		*ret = (struct backup_extent){ frame.offset, frame.length,
					       frame.type == PEER_FRAME_DATA ? frame.body : NULL };
		return 0;
	}
	gnutls_hash_output(hash_of(stream), sum);
	if (memcmp(sum, frame.body, sizeof(sum)) != 0)
		return backup_fail(why, -EBADMSG, "the data does not match its checksum");
	stream->marked = stream->at = frame.offset;
	*ret = (struct backup_extent){ frame.offset, 0, NULL };
	return stream->marked == stream->size;
}

static int get_next_part(struct peer_stream *stream, uint64_t length, struct backup_extent *ret,
			 struct buf *why)
{
	int r = peer_stream_get(stream, ret, why);

	if (r >= 0 && (ret->offset != length || (ret->length && !ret->data)))
		return misplaced(why);
	return r ?: peer_room_take(stream->room, ret->length, stream->line, why);
}

int peer_stream_get_all(struct peer_stream *stream, struct buf *ret, struct buf *why)
{
	struct backup_extent extent = { 0 };
	int r;

	while ((r = get_next_part(stream, ret->len, &extent, why)) == 0)
		if (extent.length)
			buf_append(ret, extent.data, extent.length);
	return r < 0 ? r : 0;
}

static int fill_file(struct peer_stream *stream, int fd, const char *path, struct buf *why)
{
	uint64_t length = 0;
	int r = 0;

	while (r == 0) {
		struct backup_extent extent = { 0 };
		ssize_t n;

		r = get_next_part(stream, length, &extent, why);
		if (r < 0)
			return r;
		n = extent.length ? write(fd, extent.data, extent.length) : 0;
		if (n != (ssize_t)extent.length)
			return backup_fail_at(why, n < 0 ? -errno : -ENOSPC, path);
		length += extent.length;
	}
	return fsync(fd) < 0 ? backup_fail_at(why, -errno, path) : 0;
}

int peer_stream_get_file(struct peer_stream *stream, const char *path, struct buf *why)
{
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int r;

	if (fd < 0)
		return backup_fail_at(why, -errno, path);
	r = fill_file(stream, fd, path, why);
	if (r < 0)
		unlink(path);
	return r;
}

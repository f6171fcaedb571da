/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/warm/disk_pass.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/session.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A request waits while the one before it is answered, so it must fit into a socket's buffer. */
enum { BATCH_BLOCKS = 128, SHA256_BYTES = 32 };

struct copying {
	const struct disk_pass *pass;
	struct warm_reader *reader;
	struct buf *why;
	int fd;
	uint64_t size, blocks, next; /* the first block that was not asked for yet */
	struct buf changed;	     /* a byte for each block; empty: all are compared */
	struct buf data;
	uint8_t *block;
	uint64_t read_bytes, copied_bytes;
};

static bool copy_fail(const struct copying *copying)
{
	buf_printf(copying->why, "%s: %s", copying->pass->path, strerror(errno));
	return false;
}

static bool copy_distrust(const struct copying *copying)
{
	buf_append_str(copying->why, "the answer does not fit the disk");
	return false;
}

static size_t block_length(const struct copying *copying, uint64_t block)
{
	uint64_t left = copying->size - block * WARM_BLOCK;

	return left < WARM_BLOCK ? (size_t)left : WARM_BLOCK;
}

/* ---- the copy ---- */

/* "" for zeros. */
static bool block_checksum(struct copying *copying, uint64_t block, char *ret)
{
	size_t length = block_length(copying, block);
	off_t at = (off_t)(block * WARM_BLOCK), data = lseek(copying->fd, at, SEEK_DATA);
	uint8_t sum[SHA256_BYTES];

	*ret = '\0';
	if (data < 0 ? errno == ENXIO : data >= at + (off_t)length)
		return true;
	errno = EIO;
	if (pread(copying->fd, copying->block, length, at) != (ssize_t)length)
		return copy_fail(copying);
	if (!copying->block[0] && memcmp(copying->block, copying->block + 1, length - 1) == 0)
		return true;
	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, copying->block, length, sum) < 0)
		return copy_fail(copying);
	for (size_t i = 0; i < sizeof(sum); i++)
		snprintf(ret + 2 * i, 3, "%02x", sum[i]);
	return true;
}

static bool block_write(struct copying *copying, uint64_t block)
{
	size_t length = block_length(copying, block);
	const uint8_t *data = copying->data.data;
	off_t at = (off_t)(block * WARM_BLOCK);

	if (copying->data.len && copying->data.len != length)
		return copy_distrust(copying);
	copying->copied_bytes += copying->data.len;
	if (!copying->data.len) {
		if (fallocate(copying->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, at,
			      (off_t)length) == 0)
			return true;
		data = memset(copying->block, 0, length);
	}
	for (size_t done = 0; done < length;) {
		ssize_t n = pwrite(copying->fd, data + done, length - done, at + (off_t)done);

		if (n < 0)
			return copy_fail(copying);
		done += (size_t)n;
	}
	return true;
}

/* After a failed write the cache may hold what the disk does not, so it is dropped. */
static bool copy_sync(const struct copying *copying)
{
	if (fsync(copying->fd) < 0)
		return copy_fail(copying);
	posix_fadvise(copying->fd, 0, 0, POSIX_FADV_DONTNEED);
	return true;
}

/* By that a pass knows the file that the one before it has left. */
static json_t *copy_stamp(const struct copying *copying)
{
	struct stat st;

	if (fstat(copying->fd, &st) < 0)
		return NULL;
	return json_sprintf("%ju %jd %jd.%09ld", (uintmax_t)st.st_ino, (intmax_t)st.st_size,
			    (intmax_t)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
}

/* ---- batches ---- */

static bool batch_ask(struct copying *copying)
{
	json_t *blocks = json_array();
	char sum[2 * SHA256_BYTES + 1];

	for (; copying->next < copying->blocks && json_array_size(blocks) < BATCH_BLOCKS;
	     copying->next++) {
		if (copying->changed.len && !copying->changed.data[copying->next])
			continue;
		if (!block_checksum(copying, copying->next, sum)) {
			json_decref(blocks);
			return false;
		}
		json_array_append_new(blocks, json_pack("[I,s]", (json_int_t)copying->next, sum));
	}
	return warm_reader_send(copying->reader,
				json_pack("{s:s,s:o}", "do", "compare", "blocks", blocks),
				copying->why);
}

/* The blocks come in their order, from first to before end. */
static bool batch_receive(struct copying *copying, uint64_t first, uint64_t end)
{
	for (;;) {
		json_t *answer = NULL;
		uint64_t block;
		bool is_over;

		if (!warm_reader_receive(copying->reader, &answer, &copying->data, copying->why))
			return false;
		is_over = json_object_get(answer, "read");
		block = (uint64_t)field_number(answer, "block");
		copying->read_bytes += (uint64_t)field_number(answer, "read");
		json_decref(answer);
		if (is_over)
			return true;
		if (block < first || block >= end)
			return copy_distrust(copying);
		if (!block_write(copying, block))
			return false;
		first = block + 1;
	}
}

static void copy_show_progress(const struct copying *copying, uint64_t blocks)
{
	char size[TEXT_QUANTITY_SIZE], copied[TEXT_QUANTITY_SIZE];

	fprintf(stderr, "\r\033[K%s: %d %% of %s, %s copied", copying->pass->disk->file,
		(int)(blocks * 100 / copying->blocks), text_format_bytes(size, copying->size),
		text_format_bytes(copied, copying->copied_bytes));
	fflush(stderr);
}

/* One batch is asked for ahead, so that both sides read at the same time. */
static bool copy_blocks(struct copying *copying)
{
	bool ok = batch_ask(copying);

	for (uint64_t first = 0; ok && first < copying->blocks;) {
		uint64_t end = copying->next;

		ok = (end == copying->blocks || batch_ask(copying)) &&
		     batch_receive(copying, first, end);
		first = end;
		if (copying->pass->live)
			copy_show_progress(copying, end);
	}
	if (copying->pass->live)
		fprintf(stderr, "\r\033[K");
	return ok;
}

/* ---- the whole ---- */

static bool copy_open_disk(struct copying *copying, json_t **ret)
{
	const struct disk_pass *pass = copying->pass;
	json_t *stamp = copy_stamp(copying);
	bool is_as_left = json_equal(stamp, json_object_get(pass->since, "copy"));
	json_t *request = json_pack("{s:s,s:s,s:s,s:b,s:b,s:O?}", "do", "open", "name",
				    pass->disk->name, "file", pass->disk->from, "last",
				    pass->is_last, "track", pass->may_track, "since",
				    is_as_left ? json_object_get(pass->since, "source") : NULL);

	json_decref(stamp);
	return warm_reader_send(copying->reader, request, copying->why) &&
	       warm_reader_receive(copying->reader, ret, &copying->changed, copying->why);
}

static bool copy_take_size(struct copying *copying, const json_t *opened)
{
	char was[TEXT_QUANTITY_SIZE], is[TEXT_QUANTITY_SIZE];
	struct stat st;

	copying->size = (uint64_t)field_number(opened, "size");
	if (!copying->size || copying->size > (uint64_t)WARM_BLOCKS_MAX * WARM_BLOCK) {
		buf_append_str(copying->why, "it is empty, or larger than 64 TiB");
		return false;
	}
	copying->blocks = (copying->size + WARM_BLOCK - 1) / WARM_BLOCK;
	if (fstat(copying->fd, &st) < 0)
		return copy_fail(copying);
	if (field_true(opened, "tracked") ? copying->changed.len != copying->blocks ||
						    (uint64_t)st.st_size != copying->size
					  : copying->changed.len != 0)
		return copy_distrust(copying);
	if ((uint64_t)st.st_size == copying->size)
		return true;
	if (st.st_size)
		ctl_say("%s had %s, and has %s now: so has its copy", copying->pass->disk->name,
			text_format_bytes(was, (uint64_t)st.st_size),
			text_format_bytes(is, copying->size));
	return ftruncate(copying->fd, (off_t)copying->size) == 0 || copy_fail(copying);
}

bool disk_pass_run(const struct disk_pass *pass, struct warm_reader *reader, json_t **ret_report,
		   json_t **ret_since, struct buf *why)
{
	struct copying copying = { .pass = pass, .reader = reader, .why = why };
	json_t *opened = NULL, *closed = NULL, *since;
	bool ok;

	copying.fd = open(pass->path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (copying.fd < 0)
		return copy_fail(&copying);
	copying.block = mem_new_array(uint8_t, WARM_BLOCK);
	ok = copy_sync(&copying) && copy_open_disk(&copying, &opened) &&
	     copy_take_size(&copying, opened) && copy_blocks(&copying) &&
	     warm_reader_ask(reader, json_pack("{s:s}", "do", "close"), &closed, why) &&
	     copy_sync(&copying);
	if (ok) {
		since = json_object_get(closed, "since");
		*ret_since = json_is_object(since) ? json_pack("{s:O,s:o}", "source", since, "copy",
							       copy_stamp(&copying))
						   : NULL;
		*ret_report = json_pack("{s:s,s:I,s:s,s:s,s:I,s:I}", "disk", pass->disk->name,
					"size_bytes", (json_int_t)copying.size, "method",
					copying.changed.len ? "tracked" : "compared", "why",
					field_text(opened, "why"), "read_bytes",
					(json_int_t)copying.read_bytes, "copied_bytes",
					(json_int_t)copying.copied_bytes);
	}
	json_decref(opened);
	json_decref(closed);
	buf_free(&copying.changed);
	buf_free(&copying.data);
	free(copying.block);
	close(copying.fd);
	return ok;
}

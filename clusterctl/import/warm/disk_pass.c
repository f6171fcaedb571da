/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/disk_pass.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/session.h"
#include "clusterctl/import/warm/copy_file.h"

#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>

/* A request waits while the one before it is answered, so it must fit into a socket's buffer. */
enum { BATCH_BLOCKS = 128, SHA256_BYTES = 32 };

struct copying {
	const struct disk_pass *pass;
	struct warm_reader *reader;
	struct buf *why;
	struct copy_file file;
	uint64_t size, blocks, next; /* the first block that was not asked for yet */
	struct buf changed;	     /* a byte for each block; empty: all are compared */
	struct buf data;
	uint8_t *block;
	uint64_t read_bytes, copied_bytes;
};

static bool copy_distrust(const struct copying *copying)
{
	buf_append_str(copying->why, "the reply from the source does not match the disk");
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
	uint8_t sum[SHA256_BYTES];

	*ret = '\0';
	if (copy_file_is_hole(&copying->file, block * WARM_BLOCK, length))
		return true;
	if (!copy_file_read(&copying->file, block * WARM_BLOCK, length, copying->block))
		return false;
	if (!copying->block[0] && memcmp(copying->block, copying->block + 1, length - 1) == 0)
		return true;
	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, copying->block, length, sum) < 0) {
		buf_append_str(copying->why, "GnuTLS cannot compute SHA-256 on this node");
		return false;
	}
	for (size_t i = 0; i < sizeof(sum); i++)
		snprintf(ret + 2 * i, 3, "%02x", sum[i]);
	return true;
}

static bool block_write(struct copying *copying, uint64_t block)
{
	size_t length = block_length(copying, block);

	if (copying->data.len && copying->data.len != length)
		return copy_distrust(copying);
	copying->copied_bytes += copying->data.len;
	if (!copying->data.len)
		return copy_file_zero(&copying->file, block * WARM_BLOCK, length);
	return copy_file_write(&copying->file, block * WARM_BLOCK, length, copying->data.data);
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

	job_step(copying->size, "copying %s", copying->pass->disk->name);
	for (uint64_t first = 0; ok && first < copying->blocks;) {
		uint64_t end = copying->next;

		ok = (end == copying->blocks || batch_ask(copying)) &&
		     batch_receive(copying, first, end);
		first = end;
		job_progress(copying->size / copying->blocks * end);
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
	json_t *stamp = copy_file_stamp(&copying->file);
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
	bool is_tracked = field_true(opened, "tracked"), has_size;

	copying->size = (uint64_t)field_number(opened, "size");
	if (!copying->size || copying->size > (uint64_t)WARM_BLOCKS_MAX * WARM_BLOCK) {
		buf_append_str(copying->why, "the disk is empty, or larger than 64 TiB");
		return false;
	}
	copying->blocks = (copying->size + WARM_BLOCK - 1) / WARM_BLOCK;
	has_size = copy_file_has_size(&copying->file, copying->size);
	if (is_tracked ? copying->changed.len != copying->blocks || !has_size
		       : copying->changed.len != 0)
		return copy_distrust(copying);
	if (copying->file.size && !has_size)
		ctl_say("%s changed size from %s to %s: its copy is resized to match",
			copying->pass->disk->name,
			text_format_bytes(was, copying->file.size),
			text_format_bytes(is, copying->size));
	return copy_file_begin(&copying->file, copying->size, !is_tracked);
}

bool disk_pass_run(const struct disk_pass *pass, struct warm_reader *reader, json_t **ret_report,
		   json_t **ret_since, struct buf *why)
{
	struct copying copying = { .pass = pass, .reader = reader, .why = why };
	json_t *opened = NULL, *closed = NULL, *since;
	bool ok;

	copying.block = mem_new_array(uint8_t, WARM_BLOCK);
	ok = copy_file_open(&copying.file, pass->path, pass->disk->format, why) &&
	     copy_open_disk(&copying, &opened) && copy_take_size(&copying, opened) &&
	     copy_blocks(&copying) &&
	     warm_reader_ask(reader, json_pack("{s:s}", "do", "close"), &closed, why) &&
	     copy_file_finish(&copying.file);
	if (ok) {
		since = json_object_get(closed, "since");
		*ret_since = json_is_object(since) ? json_pack("{s:O,s:o}", "source", since, "copy",
							       copy_file_stamp(&copying.file))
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
	copy_file_close(&copying.file);
	return ok;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/cluster/archive.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <gnutls/crypto.h>

#include "backup/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

enum { FORMAT = 1, SUM_BYTES = 32, HEAD_MAX = 4096 };

void archive_contents_free(struct archive_contents *contents)
{
	json_decref(steal_ptr(contents->facts));
	seal_wipe_buf(&contents->records);
}

void archive_free(struct archive *archive)
{
	free(steal_ptr(archive->path));
	buf_free(&archive->bytes);
}

/* The room comes first, since a buffer that grows leaves copies of secrets behind. */
static void append_line(const json_t *json, size_t room_after, struct buf *out)
{
	size_t size = json_dumpb(json, NULL, 0, JSON_COMPACT);
	uint8_t *room = buf_reserve(out, size + 1 + room_after);

	out->len += json_dumpb(json, (char *)room, size, JSON_COMPACT);
	buf_append_byte(out, '\n');
}

/* NULL: the bytes do not begin with a line of JSON. *ret_size has its end, too. */
static json_t *take_line(const uint8_t *data, size_t max, size_t *ret_size)
{
	const uint8_t *end = max ? memchr(data, '\n', max) : NULL;

	if (!end)
		return NULL;
	*ret_size = (size_t)(end - data) + 1;
	return json_loadb((const char *)data, *ret_size, JSON_REJECT_DUPLICATES, NULL);
}

int archive_make(const struct archive_head *head, const struct archive_contents *contents,
		 const struct seal *seal, struct buf *out)
{
	_cleanup_(freep) char *salt = seal_to_hex(seal->salt, sizeof(seal->salt));
	_cleanup_(json_decrefp) json_t *json =
		json_pack("{s:i,s:s,s:s,s:s,s:I,s:I,s:s,s:I}", "format", FORMAT, "cluster",
			  head->cluster, "uuid", head->uuid, "node", head->node, "at_ms",
			  (json_int_t)head->at_ms, "index", (json_int_t)head->index, "salt", salt,
			  "rounds", (json_int_t)seal->rounds);
	_cleanup_(seal_wipe_buf) struct buf line = { 0 }, clear = { 0 };
	const size_t begin = out->len;
	uint8_t sum[SUM_BYTES];

	append_line(json, 0, &line);
	append_line(contents->facts, contents->records.len, &clear);
	buf_append(&clear, contents->records.data, contents->records.len);
	buf_append(out, line.data, line.len);
	if (seal_close(seal, &line, &clear, out) < 0 ||
	    gnutls_hash_fast(GNUTLS_DIG_SHA256, out->data + begin, out->len - begin, sum) < 0)
		return -EIO;
	buf_append(out, sum, sizeof(sum));
	return 0;
}

/* Hashes all but the sum, and keeps the first `kept` bytes. -EBADMSG: the file has shrunk. */
static int hash_body(int fd, gnutls_hash_hd_t hash, size_t kept, struct archive *archive)
{
	uint8_t part[65536];

	for (size_t left = archive->size - SUM_BYTES; left;) {
		ssize_t n = read(fd, part, left < sizeof(part) ? left : sizeof(part));

		if (n <= 0)
			return n < 0 ? -errno : -EBADMSG;
		gnutls_hash(hash, part, (size_t)n);
		if (archive->bytes.len < kept)
			buf_append(&archive->bytes, part, (size_t)n);
		left -= (size_t)n;
	}
	return 0;
}

/* -EBADMSG: it does not have its sum. */
static int read_summed(int fd, size_t kept, struct archive *archive)
{
	uint8_t sum[SUM_BYTES], stored[SUM_BYTES];
	gnutls_hash_hd_t hash;
	struct stat st;
	int r;

	if (fstat(fd, &st) < 0)
		return -errno;
	archive->size = (uint64_t)st.st_size;
	if (archive->size <= SUM_BYTES || archive->size > ARCHIVE_BYTES_MAX)
		return -EBADMSG;
	if (gnutls_hash_init(&hash, GNUTLS_DIG_SHA256) < 0)
		return -ENOMEM;
	r = hash_body(fd, hash, kept, archive);
	gnutls_hash_deinit(hash, sum);
	if (r == 0 && (read(fd, stored, SUM_BYTES) != SUM_BYTES || memcmp(sum, stored, SUM_BYTES)))
		return -EBADMSG;
	return r;
}

static bool take_head(json_t *json, struct archive *archive)
{
	_cleanup_(buf_free) struct buf salt = { 0 };
	struct archive_head *head = &archive->head;
	const char *cluster, *uuid, *node, *digits;
	json_int_t at_ms, index, rounds;

	if (json_unpack(json, "{s:s,s:s,s:s,s:I,s:I,s:s,s:I}", "cluster", &cluster, "uuid", &uuid,
			"node", &node, "at_ms", &at_ms, "index", &index, "salt", &digits, "rounds",
			&rounds) < 0 ||
	    !text_valid_name(cluster, ARCHIVE_NAME_MAX) || !backup_valid_uuid(uuid) ||
	    !text_valid_name(node, ARCHIVE_NAME_MAX) || at_ms < 0 || index < 0 || rounds < 1 ||
	    rounds > SEAL_ROUNDS_MAX || seal_from_hex(digits, &salt) < 0 ||
	    salt.len != SEAL_SALT_BYTES)
		return false;
	text_copy(head->cluster, sizeof(head->cluster), cluster);
	text_copy(head->uuid, sizeof(head->uuid), uuid);
	text_copy(head->node, sizeof(head->node), node);
	head->at_ms = (uint64_t)at_ms;
	head->index = (uint64_t)index;
	memcpy(archive->seal.salt, salt.data, salt.len);
	archive->seal.rounds = (uint32_t)rounds;
	return true;
}

static int read_archive(const char *path, size_t kept, struct archive *ret, struct buf *why)
{
	_cleanup_(closep) int fd = file_open_regular(path);
	_cleanup_(json_decrefp) json_t *head = NULL;
	int r = fd < 0 ? fd : read_summed(fd, kept, ret);
	json_int_t format;

	ret->path = mem_strdup(path);
	/* A bad sector reads as EIO. */
	if (fd < 0 || (r < 0 && r != -EIO && r != -EBADMSG))
		return backup_fail_at(why, r, path);
	if (r == 0)
		head = take_line(ret->bytes.data,
				 ret->bytes.len < HEAD_MAX ? ret->bytes.len : HEAD_MAX,
				 &ret->head_size);
	format = json_integer_value(json_object_get(head, "format"));
	if (format > FORMAT)
		return backup_fail(why, -EPROTONOSUPPORT,
				   "%s was written by a newer version of clusterd: install that "
				   "version", path);
	if (format != FORMAT || !take_head(head, ret))
		return backup_fail(why, -EBADMSG,
				   "%s is damaged, or is not an encrypted cluster backup",
				   path);
	return 0;
}

int archive_read(const char *path, struct archive *ret, struct buf *why)
{
	return read_archive(path, SIZE_MAX, ret, why);
}

int archive_check(const char *path, struct archive *ret, struct buf *why)
{
	return read_archive(path, HEAD_MAX, ret, why);
}

int archive_open(const struct archive *archive, const char *passphrase,
		 struct archive_contents *ret, struct buf *why)
{
	const struct buf label = { archive->bytes.data, archive->head_size };
	_cleanup_(seal_wipe) struct seal seal = archive->seal;
	_cleanup_(seal_wipe_buf) struct buf clear = { 0 };
	_cleanup_(json_decrefp) json_t *facts = NULL;
	int r = seal_derive(&seal, passphrase);
	size_t size = 0;

	if (r == 0)
		r = seal_open(&seal, &label, label.data + label.len, archive->bytes.len - label.len,
			      &clear);
	if (r == -EKEYREJECTED)
		return backup_fail(why, r,
				   "the passphrase does not decrypt %s: use the one that was set "
				   "when the backup was created", archive->path);
	if (r < 0)
		return backup_fail(why, r, "GnuTLS cannot decrypt %s", archive->path);
	facts = take_line(clear.data, clear.len, &size);
	if (!json_is_object(facts))
		return backup_fail(why, -EBADMSG, "the contents of %s are in an unknown format",
				   archive->path);
	*ret = (struct archive_contents){ .facts = steal_ptr(facts) };
	buf_append(&ret->records, clear.data + size, clear.len - size);
	return 0;
}

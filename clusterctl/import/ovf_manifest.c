/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/ovf_manifest.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/cli/text_encoding.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_BYTES = 1024 * 1024, DIGEST_BYTES_MAX = 64 };

static const struct {
	const char *name, *alias; /* OpenSSL 3 writes the second */
	gnutls_digest_algorithm_t id;
	size_t bytes;
} algorithms[] = {
	{ "SHA1", "SHA-1", GNUTLS_DIG_SHA1, 20 },
	{ "SHA256", "SHA2-256", GNUTLS_DIG_SHA256, 32 },
	{ "SHA512", "SHA2-512", GNUTLS_DIG_SHA512, 64 },
};

void ovf_manifest_free(struct ovf_manifest *manifest)
{
	for (size_t i = 0; i < manifest->entries_n; i++) {
		free(manifest->entries[i].name);
		free(manifest->entries[i].digest);
		free(manifest->entries[i].file.path);
	}
	free(manifest->entries);
	free(manifest->name);
	*manifest = (struct ovf_manifest){ 0 };
}

/* ---- its lines ---- */

static bool algorithm_find(const char *word, size_t *ret)
{
	for (size_t i = 0; i < ARRAY_SIZE(algorithms); i++)
		if (strcasecmp(word, algorithms[i].name) == 0 ||
		    strcasecmp(word, algorithms[i].alias) == 0) {
			*ret = i;
			return true;
		}
	return false;
}

/* "SHA1(a (2).vmdk)= 0a…", or with blanks around the brackets, as VirtualBox has it. */
static bool entry_parse(const char *line, struct ovf_manifest_entry *ret)
{
	const char *left = strchr(line, '('), *right = strrchr(line, ')'), *digest;
	_cleanup_(freep) char *word = mem_strndup(line, strcspn(line, " \t("));
	size_t algorithm;

	if (!left || !right || right < left || !algorithm_find(word, &algorithm))
		return false;
	digest = right + 1 + strspn(right + 1, " \t=");
	*ret = (struct ovf_manifest_entry){
		.name = mem_strndup(left + 1, (size_t)(right - left - 1)),
		.digest = mem_strndup(digest, strcspn(digest, " \t")),
		.algorithm = algorithm,
	};
	return true;
}

/* A line that is repeated must not have a disk read again and again. */
static bool entry_is_known(const struct ovf_manifest *manifest,
			   const struct ovf_manifest_entry *entry)
{
	for (size_t i = 0; entry->file.path && i < manifest->entries_n; i++) {
		const struct ovf_manifest_entry *other = &manifest->entries[i];

		if (other->file.path && strcmp(other->file.path, entry->file.path) == 0 &&
		    other->file.offset == entry->file.offset &&
		    strcasecmp(other->digest, entry->digest) == 0)
			return true;
	}
	return false;
}

static void manifest_add_line(struct ovf_manifest *manifest, const char *description,
			      const struct ova *ova, const char *line)
{
	struct ovf_manifest_entry entry;
	struct stat st;

	if (!entry_parse(line, &entry)) {
		manifest->unread_n++;
		return;
	}
	if (import_files_find_exact(description, ova, entry.name, &entry.file))
		entry.bytes = ova || stat(entry.file.path, &st) < 0 ? entry.file.size
								    : (uint64_t)st.st_size;
	if (entry_is_known(manifest, &entry)) {
		free(entry.name);
		free(entry.digest);
		free(entry.file.path);
		return;
	}
	manifest->entries =
		mem_resize(manifest->entries, manifest->entries_n + 1, sizeof(*manifest->entries));
	manifest->entries[manifest->entries_n++] = entry;
}

/* ---- its file ---- */

/* NAME.mf for NAME.ovf, for the caller to free; NULL: there is none. */
static char *manifest_beside(const char *description)
{
	static const char *const ends[] = { ".mf", ".MF" };
	const char *dot = strrchr(description, '.');
	int n = (int)(dot && !strchr(dot, '/') ? (size_t)(dot - description) : strlen(description));
	struct stat st;

	for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
		_cleanup_(freep) char *path = mem_printf("%.*s%s", n, description, ends[i]);

		if (lstat(path, &st) == 0)
			return steal_ptr(path);
	}
	return NULL;
}

/* packed: where it is in the archive at path; NULL: path is the manifest. Returns why not. */
static const char *manifest_load(const char *path, const struct ova_file *packed, struct buf *ret)
{
	struct stat st = { 0 };
	uint64_t bytes;
	ssize_t n;
	int fd;

	if (!packed && (lstat(path, &st) < 0 || !S_ISREG(st.st_mode)))
		return "it is not a regular file";
	bytes = packed ? packed->size : (uint64_t)st.st_size;
	if (bytes > MANIFEST_BYTES_MAX)
		return "it is too large for a manifest";
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (fd < 0)
		return strerror(errno);
	n = pread(fd, buf_reserve(ret, bytes), bytes, packed ? (off_t)packed->offset : 0);
	close(fd);
	if (n != (ssize_t)bytes)
		return "it is truncated";
	ret->len = (size_t)n;
	ret->data[ret->len] = 0;
	text_encoding_text(ret);
	return strlen(buf_str(ret)) == ret->len ? NULL : "it is not a text file";
}

int ovf_manifest_read(const char *description, const struct ova *ova, struct ovf_manifest *ret,
		      struct buf *why)
{
	const struct ova_file *packed = ova ? ova_find_end(ova, ".mf") : NULL;
	_cleanup_(freep) char *name = packed ? mem_strdup(packed->name)
				      : ova  ? NULL
					     : manifest_beside(description);
	_cleanup_(buf_free) struct buf text = { 0 };
	const char *flaw = name ? manifest_load(packed ? description : name, packed, &text) : NULL;

	if (flaw) {
		buf_printf(why, "its manifest %s cannot be read: %s", name, flaw);
		return -EINVAL;
	}
	*ret = (struct ovf_manifest){ .name = steal_ptr(name) };
	for (const char *at = buf_str(&text); *(at += strspn(at, " \t\r\n"));) {
		_cleanup_(freep) char *line = mem_strndup(at, strcspn(at, "\r\n"));

		manifest_add_line(ret, description, ova, line);
		at += strlen(line);
	}
	return 0;
}

/* ---- checking ---- */

static int digest_feed(gnutls_hash_hd_t hash, const struct ovf_manifest_entry *entry)
{
	_cleanup_(freep) char *block = mem_new_array(char, READ_BYTES);
	int fd = open(entry->file.path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK), r = 0;

	if (fd < 0)
		return -errno;
	for (uint64_t done = 0; r == 0 && done < entry->bytes;) {
		uint64_t left = entry->bytes - done;
		ssize_t n = pread(fd, block, left < READ_BYTES ? left : READ_BYTES,
				  (off_t)(entry->file.offset + done));

		if (n <= 0)
			r = n < 0 ? -errno : -EBADMSG;
		else if (gnutls_hash(hash, block, (size_t)n) < 0)
			r = -ENOTSUP;
		else
			done += (uint64_t)n;
	}
	close(fd);
	return r;
}

int ovf_manifest_check(const struct ovf_manifest_entry *entry)
{
	uint8_t digest[DIGEST_BYTES_MAX];
	char text[2 * DIGEST_BYTES_MAX + 1] = "";
	gnutls_hash_hd_t hash;
	int r;

	if (gnutls_hash_init(&hash, algorithms[entry->algorithm].id) < 0)
		return -ENOTSUP;
	r = digest_feed(hash, entry);
	gnutls_hash_deinit(hash, digest);
	if (r < 0)
		return r;
	for (size_t i = 0; i < algorithms[entry->algorithm].bytes; i++)
		snprintf(text + 2 * i, 3, "%02x", digest[i]);
	return strcasecmp(text, entry->digest) == 0 ? 0 : -EBADMSG;
}

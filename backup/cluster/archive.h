/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An archive is one backup of a cluster, in one file (README.md): a head that anybody can read,
 * sealed contents, and a sum. The sum tells damage from a wrong passphrase, and needs none.
 */
#ifndef BACKUP_CLUSTER_ARCHIVE_H
#define BACKUP_CLUSTER_ARCHIVE_H

#include <jansson.h>

#include "backup/cluster/seal.h"
#include "backup/point.h"

enum { ARCHIVE_NAME_MAX = 63, ARCHIVE_BYTES_MAX = 1100 * 1024 * 1024 };

/* The names are valid ones (base/text.h). */
struct archive_head {
	char cluster[ARCHIVE_NAME_MAX + 1], uuid[BACKUP_UUID_LEN + 1];
	char node[ARCHIVE_NAME_MAX + 1];	/* that has made it */
	uint64_t at_ms, index;			/* index: the last log entry in it */
};

struct archive_contents {
	json_t *facts;		/* an object */
	struct buf records;	/* as clusterd --restore takes them */
};
void archive_contents_free(struct archive_contents *contents);

/* Appends the bytes of the file. */
int archive_make(const struct archive_head *head, const struct archive_contents *contents,
		 const struct seal *seal, struct buf *out);

struct archive {
	char *path;
	struct archive_head head;
	uint64_t size;
	struct buf bytes;	/* without the sum */
	size_t head_size;
	struct seal seal;	/* without its key */
};
void archive_free(struct archive *archive);

/*
 * Reads a file and checks its sum; the caller frees *ret in any case. -EBADMSG: it is damaged, or
 * no archive; -EPROTONOSUPPORT: a later version has written it.
 */
int archive_read(const char *path, struct archive *ret, struct buf *why);
/* The same with little memory, whatever a store has: the archive cannot be opened then. */
int archive_check(const char *path, struct archive *ret, struct buf *why);
/* -EKEYREJECTED: the passphrase is wrong, or the file is forged. */
int archive_open(const struct archive *archive, const char *passphrase,
		 struct archive_contents *ret, struct buf *why);

#endif

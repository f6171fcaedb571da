/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_DIAGNOSIS_ARCHIVE_H
#define CLUSTERCTL_DIAGNOSIS_ARCHIVE_H

/* Writes a .tar.gz whose files are all in one folder. Only its owner can read it. */

#include <stddef.h>
#include <stdint.h>

struct archive;

/* 0 or -errno; -EEXIST: the file is there already, and stays. */
int archive_create(const char *path, const char *folder, struct archive **ret);
/* The name has fewer than 100 bytes. archive_finish() reports a failure. */
void archive_add(struct archive *archive, const char *name, const void *data, size_t len);

/* Both free it. 0 or -errno; after a failure the file is gone. */
int archive_finish(struct archive *archive, uint64_t *ret_bytes);
void archive_discard(struct archive *archive);

#endif

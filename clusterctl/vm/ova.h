/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ova: a guest in one file, an archive of tar with its description (OVF) and its disks. These lie
 * in it as they are, so they are read where they are, and nothing has to be unpacked.
 */
#ifndef CLUSTERCTL_VM_OVA_H
#define CLUSTERCTL_VM_OVA_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ova {
	struct ova_file {
		char *name;
		uint64_t offset, size;
	} * files;
	size_t files_n;
};

/* Whether a file that begins so is an archive of tar. */
bool ova_is_header(const uint8_t *bytes, size_t size);

/* -EINVAL with a sentence: the file is no such archive, or is truncated. */
int ova_read(const char *path, struct ova *ret, struct buf *why);
void ova_free(struct ova *ova);

/* By its name, or the last part of that; NULL: there is none. */
const struct ova_file *ova_find(const struct ova *ova, const char *name);

/* The first file that ends so (.mf); NULL: there is none. */
const struct ova_file *ova_find_end(const struct ova *ova, const char *end);

/* The text of the first file that ends so (.ovf), at most max bytes. -EINVAL with a sentence. */
int ova_text(const char *path, const struct ova *ova, const char *end, size_t max, struct buf *ret,
	     struct buf *why);

#endif

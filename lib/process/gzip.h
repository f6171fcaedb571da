/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PROCESS_GZIP_H
#define PROCESS_GZIP_H

/* Compresses bytes in memory, in the format of gzip. */

#include <stddef.h>

#include "base/buf.h"

/* Appends to out. Several results, one after the other, are a valid file. */
void gzip_pack(const void *data, size_t len, struct buf *out);

/* Appends to out; bytes after the end are ignored. -EBADMSG: it is damaged, or larger than max. */
int gzip_unpack(const void *data, size_t len, size_t max, struct buf *out);

#endif

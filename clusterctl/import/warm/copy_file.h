/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The file that holds the copy of a disk, raw or qcow2. It has its format from the first pass on,
 * so that nothing is converted while the guest is off. False comes with a sentence in `why`.
 */
#ifndef CLUSTERCTL_IMPORT_WARM_COPY_FILE_H
#define CLUSTERCTL_IMPORT_WARM_COPY_FILE_H

#include "backup/image.h"

#include <jansson.h>

struct copy_file {
	const char *path;
	struct buf *why;
	int fd;
	bool is_qcow2;
	uint64_t size;		    /* of the disk in it; 0: it has none yet */
	struct backup_image *image; /* of qcow2, between begin and finish */
	uint8_t *data;		    /* its clusters that had data at the begin; NULL: unknown */
	uint64_t unflushed_bytes;
};

/* Makes the file if it is missing. It must be closed also after a failure. */
bool copy_file_open(struct copy_file *file, const char *path, const char *format, struct buf *why);
void copy_file_close(struct copy_file *file);
/* By that a pass knows the file that the one before it has left. */
json_t *copy_file_stamp(const struct copy_file *file);
bool copy_file_has_size(const struct copy_file *file, uint64_t size);

/* Gives it that size, for reading and writing. reads_all: it pays to find its holes first. */
bool copy_file_begin(struct copy_file *file, uint64_t size, bool reads_all);
/* Whether a part that this pass has not written is known to be zero. */
bool copy_file_is_hole(const struct copy_file *file, uint64_t at, size_t length);
bool copy_file_read(const struct copy_file *file, uint64_t at, size_t length, uint8_t *ret);
bool copy_file_write(struct copy_file *file, uint64_t at, size_t length, const uint8_t *data);
bool copy_file_zero(struct copy_file *file, uint64_t at, size_t length);
/* Returns when all is on its disk. */
bool copy_file_finish(struct copy_file *file);

#endif

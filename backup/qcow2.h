/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The images in a store: what their headers say, and which of them are accepted. */
#ifndef BACKUP_QCOW2_H
#define BACKUP_QCOW2_H

#include <stdbool.h>
#include <stdint.h>

struct backup_qcow2 {
	uint64_t length; /* of the file */
	uint64_t size;	 /* of the disk */
	char backing[1024], backing_format[16]; /* "" = none */
	/* It has no data file, no encryption and no unknown feature, and is not marked corrupt. */
	bool is_plain;
};

/* -EBADMSG: it is no regular file, or no qcow2 image. */
int backup_qcow2_read(const char *path, struct backup_qcow2 *ret);
/* The backing file of a disk that is built on that point, "" for ""; for the caller to free. */
char *backup_qcow2_backing(const char *parent, const char *target);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Image names: the files that libvirt and QEMU would open because one image names them. The image
 * is not trusted, so one that these two could read in different ways is refused.
 */
#ifndef CLUSTERCTL_IMPORT_IMAGE_NAMES_H
#define CLUSTERCTL_IMPORT_IMAGE_NAMES_H

#include "base/argv.h"
#include "base/buf.h"

struct image_names {
	char *backing, *backing_format;	/* an absolute path, which may have ".."; NULL: none */
	struct argv data;		/* absolute paths of its data file, or its extents */
};

/* -EINVAL with a sentence. */
int image_names_read(const char *path, const char *format, struct image_names *ret,
		     struct buf *why);
void image_names_free(struct image_names *names);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The parts of an image: the backing file and the data file that its header names, by any of the
 * names that QEMU accepts. No program is run, but reading may block as long as a mount does.
 */
#ifndef IMAGE_PARTS_H
#define IMAGE_PARTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/argv.h"

/* The files that a qcow2 header names. The strings are NULL where it names nothing. */
struct image_header {
	char *backing, *backing_format, *data;
};
/* False: the bytes are not the beginning of a qcow2 image. */
bool image_header_parse(const uint8_t *data, size_t size, struct image_header *ret);
void image_header_free(struct image_header *header);

/*
 * Appends the paths of the files behind a name in the header of an image: a path, "file:/PATH" or
 * "json:{...}". False: the name may also lead to something that is not among them.
 */
bool image_name_paths(const char *image, const char *name, struct argv *paths);

/* Whether an image in this format, as libvirt and QEMU call it, can have parts; "" is unknown. */
bool image_format_has_parts(const char *format);

/* The findings about one file, by their names. Nodes send them to each other, so the words stay. */
#define IMAGE_IS "is"			/* the value is one of the next three */
#define IMAGE_IS_QCOW2 "qcow2"
#define IMAGE_IS_PLAIN "plain"		/* it has no header that could name a file */
#define IMAGE_IS_MISSING "missing"
#define IMAGE_UNREAD "unread"		/* why it cannot be read here */
#define IMAGE_UNCLEAR "unclear"		/* why it may have more parts than were found */
#define IMAGE_LINK "link"		/* its real path, if that is another one */
#define IMAGE_PART "part:"		/* followed by the part's format, if known: its path */

/* Calls back with each finding; one of them is IMAGE_IS, IMAGE_UNREAD or IMAGE_UNCLEAR. */
typedef void image_finding_fn(void *context, const char *name, const char *value);
void image_parts_find(const char *path, image_finding_fn *take, void *context);

#endif

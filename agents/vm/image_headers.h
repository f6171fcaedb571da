/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_IMAGE_HEADERS_H
#define AGENTS_VM_IMAGE_HEADERS_H

/*
 * The findings about images (image/parts.h) that another node cannot read. Those of one image are
 * all in the answer, or none is; the client asks again for the images that did not fit. The parts
 * of a file that ends in .xml, the definition of a snapshot, are the files that a revert needs.
 */

#include "wire/schema.pb-c.h"

/* The answer, for wire_free(). */
Wire__Seen *image_headers_read(const Wire__ImagesAsk *ask);

#endif

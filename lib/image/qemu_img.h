/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Command lines and answers of qemu-img. The caller runs it, under its own limits. */
#ifndef IMAGE_QEMU_IMG_H
#define IMAGE_QEMU_IMG_H

#include <jansson.h>
#include <stdint.h>

#include "base/argv.h"

#define QEMU_IMG_PATH "/usr/bin/qemu-img"

enum qemu_img_from { QEMU_IMG_SEARCHED, QEMU_IMG_OF_SYSTEM }; /* in PATH, or QEMU_IMG_PATH */

/* Asks about one image, in JSON. Without a format QEMU guesses it, unless the name states it. */
void qemu_img_info(struct argv *words, const char *image, const char *format);
/* The bitmaps in that answer, which owns them; NULL: it has none. */
json_t *qemu_img_info_bitmaps(json_t *info);
/* Asks about an image and all below it, even while a guest has them. The answer is an array. */
void qemu_img_info_chain(struct argv *words, enum qemu_img_from from, const char *image,
			 const char *format);

/* Zero is right for what is not needed. */
struct qemu_img_new {
	const char *path, *format;
	uint64_t bytes;
	const char *options;
	uint32_t cluster_bytes;
	const char *unopened_backing; /* a qcow2 image, which need not exist yet */
	const char *object;	      /* defines a secret that the options name */
};
void qemu_img_create(struct argv *words, enum qemu_img_from from, const struct qemu_img_new *image);
/* A qcow2 image that is built on another image, and has its size. */
void qemu_img_create_overlay(struct argv *words, enum qemu_img_from from, const char *path,
			     const char *below, const char *below_format);

enum qemu_img_resizing { QEMU_IMG_GROW_ONLY, QEMU_IMG_MAY_SHRINK };
void qemu_img_resize(struct argv *words, const char *path, const char *format, uint64_t bytes,
		     enum qemu_img_resizing how);

#endif

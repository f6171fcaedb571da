/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/qemu_img.h"

#include <inttypes.h>

static const char *program(enum qemu_img_from from)
{
	return from == QEMU_IMG_OF_SYSTEM ? QEMU_IMG_PATH : "qemu-img";
}

void qemu_img_info(struct argv *words, const char *image, const char *format)
{
	argv_add_all(words, program(QEMU_IMG_SEARCHED), "info", "--output=json", NULL);
	if (format)
		argv_add_all(words, "-f", format, NULL);
	argv_add_all(words, "--", image, NULL);
}

json_t *qemu_img_info_bitmaps(json_t *info)
{
	json_t *bitmaps = NULL;

	json_unpack(info, "{s{s{so}}}", "format-specific", "data", "bitmaps", &bitmaps);
	return bitmaps;
}

void qemu_img_info_chain(struct argv *words, enum qemu_img_from from, const char *image,
			 const char *format)
{
	argv_add_all(words, program(from), "info", "-U", "--backing-chain", "--output=json", "-f",
		     format, "--", image, NULL);
}

void qemu_img_create(struct argv *words, enum qemu_img_from from, const struct qemu_img_new *image)
{
	argv_add_all(words, program(from), "create", "-q", "-f", image->format, NULL);
	if (image->object)
		argv_add_all(words, "--object", image->object, NULL);
	if (image->options)
		argv_add_all(words, "-o", image->options, NULL);
	if (image->cluster_bytes) {
		argv_add(words, "-o");
		argv_addf(words, "cluster_size=%" PRIu32, image->cluster_bytes);
	}
	if (image->unopened_backing)
		argv_add_all(words, "-u", "-F", "qcow2", "-b", image->unopened_backing, NULL);
	argv_add_all(words, "--", image->path, NULL);
	argv_addf(words, "%" PRIu64, image->bytes);
}

void qemu_img_create_overlay(struct argv *words, enum qemu_img_from from, const char *path,
			     const char *below, const char *below_format)
{
	argv_add_all(words, program(from), "create", "-q", "-f", "qcow2", "-F", below_format, "-b",
		     below, "--", path, NULL);
}

void qemu_img_resize(struct argv *words, const char *path, const char *format, uint64_t bytes,
		     enum qemu_img_resizing how)
{
	argv_add_all(words, program(QEMU_IMG_SEARCHED), "resize", "-q", NULL);
	if (how == QEMU_IMG_MAY_SHRINK)
		argv_add(words, "--shrink");
	argv_add_all(words, "-f", format, path, NULL);
	argv_addf(words, "%" PRIu64, bytes);
}

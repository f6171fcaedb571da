/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The limits under which qemu-img looks at an image. They stop a crafted image, and grow with the
 * disk: QEMU has a cache for each image of a chain, loads each bitmap whole, and may read all
 * tables.
 */
#ifndef IMAGE_IMAGE_TOOL_H
#define IMAGE_IMAGE_TOOL_H

#include <stdint.h>

struct image_tool_limits {
	uint64_t slowness; /* a time that suits a small disk is multiplied by this */
	uint64_t time_ms, cpu_s;
	uint64_t memory_bytes; /* of address space */
};

/* For a disk of that size, as the guest sees it; 0: it is not known. */
struct image_tool_limits image_tool_limits_for(uint64_t disk_bytes);

/* For the disk in a qcow2 image. Any other format, and an unreadable file, count as size 0. */
struct image_tool_limits image_tool_limits_of(const char *path, const char *format);

#endif

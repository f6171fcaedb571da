/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/image_tool.h"

#include <string.h>

#include "image/qcow2.h"

/* A small disk has the limits of OpenStack. */
enum { TIME_MS = 60000, CPU_S = 30, MEMORY_BYTES = 1 << 30 };
enum {
	DISK_MAX_TIB = 256,	/* QEMU has no bitmap for more, and a header may claim anything */
	DISK_PER_CACHE_BYTE = 8192, CACHE_MAX = 32 << 20, /* with clusters of 64 KiB */
	IMAGES = 128,		/* more than the longest chain of restore points */
	DISK_PER_BITMAP_BYTE = 8 * 64 * 1024,
	BITMAPS = 64,
};

struct image_tool_limits image_tool_limits_for(uint64_t disk_bytes)
{
	const uint64_t most = (uint64_t)DISK_MAX_TIB << 40;
	uint64_t bytes = disk_bytes < most ? disk_bytes : most;
	uint64_t cache = bytes / DISK_PER_CACHE_BYTE, slowness = 1 + (bytes >> 40);

	return (struct image_tool_limits){
		.slowness = slowness,
		.time_ms = TIME_MS * slowness,
		.cpu_s = CPU_S * slowness,
		.memory_bytes = MEMORY_BYTES + IMAGES * (cache < CACHE_MAX ? cache : CACHE_MAX) +
				BITMAPS * (bytes / DISK_PER_BITMAP_BYTE),
	};
}

struct image_tool_limits image_tool_limits_of(const char *path, const char *format)
{
	struct qcow2_header header = { 0 };

	if (strcmp(format, "qcow2") == 0)
		qcow2_read_path(path, QCOW2_NEED_SIZE, &header);
	return image_tool_limits_for(header.size);
}

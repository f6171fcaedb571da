/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/image_tool.h"

#include <endian.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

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
	/* QEMU's docs/interop/qcow2 has the layout. */
	struct {
		char magic[4], between[20];
		uint64_t size;
	} head;
	int fd = strcmp(format, "qcow2") == 0 ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;
	uint64_t bytes = 0;

	if (fd >= 0 && read(fd, &head, sizeof(head)) == sizeof(head) &&
	    memcmp(head.magic, "QFI\xfb", sizeof(head.magic)) == 0)
		bytes = be64toh(head.size);
	if (fd >= 0)
		close(fd);
	return image_tool_limits_for(bytes);
}

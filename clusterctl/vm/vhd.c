/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/vhd.h"

#include <endian.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CURRENT_SIZE = 48, TYPE = 60, CHECKSUM = 64 };

static uint32_t read_32(const uint8_t *at)
{
	uint32_t number;

	memcpy(&number, at, sizeof(number));
	return be32toh(number);
}

static uint64_t read_64(const uint8_t *at)
{
	return (uint64_t)read_32(at) << 32 | read_32(at + 4);
}

/* The sum of all bytes but its own, inverted. */
static bool is_footer(const uint8_t footer[VHD_FOOTER])
{
	uint32_t sum = 0;

	for (size_t i = 0; i < VHD_FOOTER; i++)
		if (i < CHECKSUM || i >= CHECKSUM + 4)
			sum += footer[i];
	return memcmp(footer, "conectix", 8) == 0 && read_32(footer + CHECKSUM) == ~sum;
}

enum vhd vhd_judge(const uint8_t first[VHD_FOOTER], const uint8_t last[VHD_FOOTER],
		   uint64_t file_size)
{
	uint32_t type;

	/* Dynamic images begin with a copy of the footer. qemu-img ignores its checksum. */
	if (memcmp(first, "conectix", 8) == 0)
		return read_32(first + TYPE) == VHD_CHANGES ? VHD_CHANGES : VHD_GROWING;
	if (!is_footer(last))
		return VHD_NONE;
	type = read_32(last + TYPE);
	/* Otherwise the footer belongs to an image that lies at the end of this disk. */
	if (type == VHD_FIXED && read_64(last + CURRENT_SIZE) == file_size - VHD_FOOTER)
		return VHD_FIXED;
	return VHD_NONE;
}

enum vhd vhd_look(const char *path)
{
	uint8_t first[VHD_FOOTER], last[VHD_FOOTER];
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	enum vhd vhd = VHD_NONE;
	struct stat st;

	if (fd < 0)
		return VHD_NONE;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > VHD_FOOTER &&
	    pread(fd, first, VHD_FOOTER, 0) == VHD_FOOTER &&
	    pread(fd, last, VHD_FOOTER, st.st_size - VHD_FOOTER) == VHD_FOOTER)
		vhd = vhd_judge(first, last, (uint64_t)st.st_size);
	close(fd);
	return vhd;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Vhd: what the footer of a VHD image tells and qemu-img overlooks. A fixed VHD is a raw disk with
 * a footer behind it, which qemu-img takes for a part of the disk. For a dynamic VHD qemu-img uses
 * the rounded geometry, unless it knows the creator. It reads a differencing VHD as if the rest
 * were empty.
 */
#ifndef CLUSTERCTL_VM_VHD_H
#define CLUSTERCTL_VM_VHD_H

#include <stddef.h>
#include <stdint.h>

enum vhd { VHD_NONE = 0, VHD_FIXED = 2, VHD_GROWING = 3, VHD_CHANGES = 4 };

enum { VHD_FOOTER = 512 };

/*
 * first, last: so many bytes of each end of a file of that size. The fields are in Microsoft's
 * "Virtual Hard Disk Image Format Specification".
 */
enum vhd vhd_judge(const uint8_t first[VHD_FOOTER], const uint8_t last[VHD_FOOTER],
		   uint64_t file_size);

/* What a file is; VHD_NONE also if it cannot be read. */
enum vhd vhd_look(const char *path);

#endif

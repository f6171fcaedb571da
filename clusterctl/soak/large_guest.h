/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_LARGE_GUEST_H
#define CLUSTERCTL_SOAK_LARGE_GUEST_H

/*
 * The large guest of a soak is a boot sector that fills its memory, so that a migration has to send
 * all of it. Then it goes through it again and again, 25 steps a second. A step checks 2 MiB,
 * changes them, and reports as a writer does (witness.h); `wrong` counts pages. It writes no disk.
 *
 * In pass P, each word of page N becomes 2 * (N + P) + 1.
 */

#include <stdint.h>

enum {
	SOAK_LARGE_STEP_MIB = 2,
	SOAK_LARGE_MIB_S = 25 * SOAK_LARGE_STEP_MIB,
	SOAK_LARGE_MIN_MIB = 32,
	/* The CMOS tells of 1 TiB at most, and QEMU moves more than this above a gap on AMD. */
	SOAK_LARGE_MAX_MIB = 1000 * 1024,
};

/* 512 bytes, with the key where a writer has it. They are zero in a build for no x86-64. */
const uint8_t *soak_large_guest_sector(void);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_SOAK_GUEST_H
#define CLUSTERCTL_SOAK_GUEST_H

/*
 * The guests of a soak. The writing one is a boot sector. 50 times a second it takes a step: it
 * checks the oldest of its blocks, reports on its serial port (witness.h), and writes that block
 * anew. The BIOS asks for no write cache, so QEMU flushes each write before it acknowledges it.
 *
 * Step N goes to sector 8 + N % SOAK_BLOCKS * 8. Its first word is N, and each further one is the
 * one before times the guest's key: so zeros are step 0, and another guest's block is wrong.
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum { SOAK_BLOCKS = 512, SOAK_DISK_BYTES = 4 << 20 };
enum { SOAK_WRITER_MIB = 16, SOAK_ISO_MIB = 2048 };

/* Whether this build has the boot sector: only one for x86-64 does. */
bool soak_guest_exists(void);
/* Writes a whole disk, to a device or to a file that is not there yet. The key is odd. -errno. */
int soak_guest_write_disk(const char *path, bool is_device, bool is_large, uint32_t key);

struct soak_machine {
	const char *name, *uuid, *disk;
	bool kvm, is_device;
	const char *address; /* to which it reports; NULL: its disk is an ISO file */
	uint64_t large_mib;  /* 0: it is not the large one (large_guest.h) */
};
void soak_guest_define(const struct soak_machine *machine, struct buf *xml);

#endif

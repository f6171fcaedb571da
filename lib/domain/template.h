/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_TEMPLATE_H
#define DOMAIN_TEMPLATE_H

/*
 * A fresh definition is a machine around disks that came without one: as little as a guest of today
 * needs, and nothing of any host.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

enum { FRESH_DISKS_MAX = 64, FRESH_TARGET_SIZE = 8, FRESH_MEMORY_MIB = 4096, FRESH_VCPUS = 2 };

struct template_disk {
	const char *path;
	const char *format;		/* raw, qcow2 */
};

struct template_nic {
	const char *bridge;
	const char *mac;		/* "": a new one */
	const char *model;		/* NULL: as virtio says */
	bool unplugged;			/* its cable is out */
	unsigned pci_slot;		/* on the first bus; 0: libvirt chooses */
	uint32_t vlan;			/* needs mac; 0: none */
	uint32_t queues, mtu;		/* of a virtio card; 0: one queue, no MTU */
};

struct vm_template {
	const char *name;
	const char *uuid;		/* "", NULL: a new one */
	uint64_t memory_mib;
	uint32_t vcpus;
	bool kvm;			/* else it is emulated, slowly */
	/* Disks and network as virtio; else as devices that every system has drivers for. */
	bool virtio;
	bool discard;			/* its disks give back what the guest frees */
	bool windows;			/* the guest is Windows */
	bool genid;			/* it has a generation ID, and a channel for its agent */
	bool secure;			/* with nvram: Secure Boot by Microsoft's keys, and a TPM */
	const char *drivers;		/* the image in a second drive, with cdrom or without */
	const char *nvram;		/* where UEFI has its variables; NULL: BIOS */
	const char *machine;		/* pc; NULL: q35 */
	uint32_t cores;			/* of each processor; 0: one */
	const char *bridge;		/* NULL: no network, or nics */
	const struct template_nic *nics;
	size_t nics_n;
	const char *cdrom;		/* an image that it boots from as long as no disk can be */
	const struct template_disk
		*disks;                 /* it boots from the first; if there are none, from any */
	size_t disks_n;			/* at most FRESH_DISKS_MAX */
	bool boots_any;			/* all disks are boot devices, … */
	size_t boot_disk;		/* … and this one comes first */
	/* Where each of them is: ide, sata, scsi, virtio; NULL: as virtio says. */
	const char *buses[FRESH_DISKS_MAX];
};

/* "sda" or "vda" of the first disk. */
void template_target(const struct vm_template *spec, size_t disk, char ret[FRESH_TARGET_SIZE]);

void template_write(const struct vm_template *spec, struct buf *out);

#endif

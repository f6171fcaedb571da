/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DOMAIN_FOREIGN_VM_H
#define DOMAIN_FOREIGN_VM_H

/*
 * A guest as another hypervisor describes it: VMware (.vmx), Proxmox VE (100.conf), or any program
 * that writes OVF. Only what a definition can be made of is taken; said names each key or item
 * that a reader has not asked for.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

enum { DESCRIBED_DISKS_MAX = 64, DESCRIBED_NICS_MAX = 16, DESCRIBED_UUID_SIZE = 37 };

struct foreign_vm_disk {
	char *label;		/* as it is called there: scsi0:0 */
	char *file;		/* as it stands there: a name, a path, or STORAGE:NAME */
	const char *bus;	/* ide, sata, scsi or virtio; NULL: one of another hypervisor */
	bool packed;		/* by gzip */
	uint64_t chunk_bytes;	/* its file was cut into pieces of that size; 0: not told */
};

struct foreign_vm_nic {
	char *mac;		/* "": a new one */
	char *network;		/* to which it is connected there */
	char *vlan;		/* its tag there; NULL: it has none */
	const char *model;	/* that QEMU has as well; NULL: one of another hypervisor */
	bool unplugged;		/* its cable is out */
	unsigned pci_slot;	/* on the first bus, by which Linux names it; 0: not known */
	uint32_t queues, mtu;	/* of a virtio card; 0: one queue, no MTU */
};

struct foreign_vm {
	char *name;		/* "": it has none */
	char uuid[DESCRIBED_UUID_SIZE];	/* of its machine, as its guest sees it; "": not told */
	uint64_t memory_mib;	/* 0: not told, as with all below */
	uint32_t vcpus, cores;	/* of all processors together; of one */
	bool uefi, bios;
	const char *machine;	/* pc, q35; NULL: whatever is usual here */
	struct foreign_vm_disk disks[DESCRIBED_DISKS_MAX];	/* it boots from the first */
	size_t disks_n;
	bool boots_any;		/* no boot disk is named, so its firmware tries them all */
	struct foreign_vm_nic nics[DESCRIBED_NICS_MAX];
	size_t nics_n;
	struct buf said;
};

/* Each -EINVAL with a sentence: it is none, or has what is not understood. UTF-8 text. */
int foreign_vm_vmx(const char *text, struct foreign_vm *ret, struct buf *why);
int foreign_vm_proxmox(const char *text, struct foreign_vm *ret, struct buf *why);
int foreign_vm_ovf(const char *text, size_t size, struct foreign_vm *ret, struct buf *why);
void foreign_vm_free(struct foreign_vm *described);

/* Whether a text is one of these, by the words that stand in it. */
bool foreign_vm_is_vmx(const char *text);
bool foreign_vm_is_proxmox(const char *text);

/* For the readers of formats: adds a disk, or a network card; -E2BIG with a sentence. */
int foreign_vm_add_disk(struct foreign_vm *described, const char *label, const char *file,
			const char *bus, struct buf *why);
int foreign_vm_add_nic(struct foreign_vm *described, const char *mac, const char *network,
		       const char *model, struct buf *why);
void foreign_vm_say(struct foreign_vm *described, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Notes the names of what no reader has asked for; there may be none. */
void foreign_vm_tell_unused(struct foreign_vm *described, const struct buf *names);
/* Takes a text with 32 hex digits and any other characters between them as the uuid. */
void foreign_vm_set_uuid(struct foreign_vm *described, const char *text);
/* Its memory lies in a file there, and its disks lack what that holds: -EINVAL with a sentence. */
int foreign_vm_is_suspended(struct buf *why);
/* It is made for that processor, which no node has: -EINVAL with a sentence. */
int foreign_vm_is_not_x86(const char *processor, struct buf *why);
/* Notes that the variables of its UEFI firmware do not come along. */
void foreign_vm_tell_variables(struct foreign_vm *described);

#endif

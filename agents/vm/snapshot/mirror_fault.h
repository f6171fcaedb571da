/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Some QEMUs miss what a guest writes while a mirror of its disk begins, and the copy is damaged
 * without an error (QEMU's issue 3273). The move of a disk, the merge of its newest snapshot and a
 * migration with disks are mirrors.
 */
#ifndef AGENTS_VM_SNAPSHOT_MIRROR_FAULT_H
#define AGENTS_VM_SNAPSHOT_MIRROR_FAULT_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

/* version: as in qemu_version.h. */
bool mirror_fault_is_in(unsigned long version);

/* True with a sentence: the guest runs in such a QEMU. */
bool mirror_fault_threatens(virDomainPtr domain, const char *uuid, char *ret_why, size_t size);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a guest's images to QEMU's user, once and for good, in the place of libvirt.
 *
 * libvirt gives them back when the guest ends, or when it learns of that: a node that was cut off
 * may do so long after the guest was started elsewhere, and an NFS server then refuses what it
 * writes. So libvirt is to leave the owner of shared images alone (domain/image_owner.h).
 */
#ifndef AGENTS_VM_IMAGE_OWNER_H
#define AGENTS_VM_IMAGE_OWNER_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/buf.h"
#include "migrate/libvirt/connection.h"
#include "wire/schema.pb-c.h"

/*
 * The disks that this is about: the guest writes them, they are shared files, and its definition
 * does not say itself who owns them. The variables of UEFI (DOMAIN_VARIABLES_TARGET) need not be
 * there yet. Borrowed; room for n.
 */
size_t image_owner_choose(const struct buf *xml, Wire__Disk *const *disks, size_t n,
			  const char *const *shared, size_t shared_n, const Wire__Disk **ret);
/*
 * Each of them, and the images in its chain, belong to QEMU's user afterwards, if the file system
 * lets that be. Originals (image/original.h) keep their owner. Gives their targets, borrowed from
 * disks; room for n. None where libvirt leaves owners alone anyway.
 */
size_t image_owner_give(struct libvirt_connection *link, const Wire__Disk *const *disks, size_t n,
			const char **ret_targets);
/*
 * Both for one image that is about to enter a running guest, as a new disk or in place of the
 * image of one. 1: the caller labels it with domain_disk_keep_owner(). 0: libvirt sees to it, or it
 * has the label. -EIO: see connection_error().
 */
int image_owner_enter(struct libvirt_connection *link, virDomainPtr domain, Wire__Disk *disk,
		      const Wire__AgentRequest *request);

/* QEMU's user by libvirt's capabilities; false: they do not tell. */
bool image_owner_of_qemu(const char *capabilities, uid_t *ret_user, gid_t *ret_group);
/* The value of dynamic_ownership in qemu.conf; the default is on. */
bool image_owner_is_dynamic(const char *conf);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether the data at a path belong to this node alone.
 *
 * Two nodes may each have a file /var/lib/libvirt/images/web1.raw, or a volume /dev/vg0/web1, and a
 * guest that comes from the one finds foreign data on the other. A name tells nothing of that; the
 * file system and the device below it do: ext4 is mounted by one node at a time, and a disk in the
 * node's own case is written by no other. Anything not known to be local counts as shared: NFS, a
 * LUN, a file system of FUSE, a disk of unknown location. Whether /dev/sdb is the same LUN on two
 * nodes only both can tell (stable_name.h).
 */
#ifndef MIGRATE_LIBVIRT_LOCAL_DISK_H
#define MIGRATE_LIBVIRT_LOCAL_DISK_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

#include "wire/schema.pb-c.h"

/*
 * shared: paths that are declared shared, such as volumes of the cluster. A file there is not
 * local, unless links lead elsewhere. False also for a missing file. May block as long as a mount
 * does.
 */
bool local_disk_is(const char *path, const char *const *shared, size_t n);

/*
 * Advice for the user about a local disk: "put it on a volume …". ext4 or ZFS on a disk of unknown
 * location may be one that is mounted on one node after the other.
 */
enum { OWN_ADVICE_SIZE = 500 };
void local_disk_advise(const char *path, char *ret, size_t size);

/*
 * The path on this node of a file or device by its name in Wire__Disk.source, which may be that of
 * libvirt's pool and volume, "default/web1.raw": for that conn is asked, which may be NULL. For
 * free(); NULL: libvirt does not tell, or, with *ret_unknown, it knows no such volume.
 */
char *local_disk_path(virConnectPtr conn, const char *name, bool *ret_unknown);

/* The first that the guest writes and that is this node's own; NULL: there is none. */
const Wire__Disk *local_disk_first(virConnectPtr conn, Wire__Disk *const *disks, size_t n,
				   const char *const *shared, size_t shared_n);

/*
 * Where a device is, by what /sys below root says of it. Devices are named "8:16"; system: the one
 * that the node runs from, and what shares a disk with that is here, too.
 */
enum local_disk_place {
	OWN_HERE,    /* in or at this machine alone */
	OWN_NETWORK, /* others may reach it, too */
	OWN_UNKNOWN,
};
enum local_disk_place local_disk_place(const char *root, const char *device, const char *system);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Do two names lead to one disk?
 *
 * /dev/sdb, /dev/disk/by-id/wwn-0x6001 and /dev/mapper/mpatha may be one LUN, a link or libvirt's
 * volume default/web1.raw one file. So is a disk with what it is made of, or a part of it: writing
 * a whole disk destroys the logical volume there. Two volumes on one disk are two.
 */
#ifndef MIGRATE_LIBVIRT_SAME_DISK_H
#define MIGRATE_LIBVIRT_SAME_DISK_H

#include <stdbool.h>
#include <stddef.h>

#include <libvirt/libvirt.h>

/* The identity of the disk that a name leads to on this node. */
struct same;

/*
 * name: as in Wire__Disk.source; conn tells where libvirt's pools are, and may be NULL. A disk that
 * is not here is known by its name alone. root: "" or, for /sys, a directory with its files. May
 * block as long as a mount does.
 */
struct same *same_disk_look(const char *root, virConnectPtr conn, const char *name);
void same_disk_free(struct same *same);
bool same_disk_is(const struct same *a, const struct same *b);

#endif

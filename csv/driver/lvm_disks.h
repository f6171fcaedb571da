/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lvm disks: the logical volumes of a volume of the kind lvm, as its owner makes and removes them.
 */
#ifndef CSV_DRIVER_LVM_DISKS_H
#define CSV_DRIVER_LVM_DISKS_H

#include "csv/driver/driver.h"
#include "csv/driver/lvm_group.h"
#include "csv/storage/lun_device.h"

/* The disk with that id in the spec; NULL: there is none. */
const struct volume_disk *lvm_find_disk(const struct volume_spec *spec, uint64_t id);

/*
 * These calls change the group's description, so one node at a time may make them. That node may
 * make several at once, as LVM has a lock. -EBADE: this node is cut off.
 */

/*
 * Makes that disk of the spec, emptied. -EAGAIN: it needs more turns. -EEXIST: the LUN has a disk
 * of that number that the cluster does not know. A disk that extends another one is its end then.
 */
int lvm_make(const struct volume_spec *spec, const struct lvm_group *group, uint64_t disk,
	     char *why);

/* Removes the disks to be removed, and makes the group as large as its device. */
int lvm_settle(const struct volume_spec *spec, const struct lun_device *device,
	       const struct lvm_group *group, char *why);

/*
 * Whether an existing disk is the one that the cluster knows by its number. 1: yes, and complete;
 * 0: yes, but never finished. -EEXIST: it has another name or size, as it comes from a lost log.
 */
int lvm_compare(const struct volume_disk *known, const struct lvm_group_disk *is);

#endif

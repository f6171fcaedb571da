/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The part of a LUN behind our area (csv/lun_layout.h), as a block device of its own.
 *
 * On a disk it is partition 1, which we declare to the kernel (BLKPG). No table on the disk names
 * it, so no other system mounts it by itself. The kernel does not partition a device of
 * dm-multipath; above that, it is a linear map.
 */
#ifndef CSV_DRIVER_LUN_PARTITION_H
#define CSV_DRIVER_LUN_PARTITION_H

#include "csv/storage/lun_device.h"

/*
 * A new partition, which stays until a process has opened it: after each write to a disk, udev
 * looks for a table there, and the kernel would forget the partition. So the disk is locked against
 * udev (systemd, "Locking Block Device Access") until lun_partition_leave().
 */
struct lun_partition {
	char file[DEVICE_FILE_SIZE]; /* /dev/sdb1, /dev/dm-4 */
	int lock;		     /* the disk; -1: none is needed */
};
#define LUN_PARTITION_NONE ((struct lun_partition){ .lock = -1 })

/*
 * Makes the partition, or makes it as large as the LUN, if it is not so already. name: of the
 * volume. ret: LUN_PARTITION_NONE before. -EFBIG: the LUN is too small.
 */
int lun_partition_make(const struct lun_device *device, const char *name,
		       struct lun_partition *ret);
void lun_partition_leave(struct lun_partition *partition);

/* Resizes the existing partitions on any path, as one of them may be mounted. None is made. */
int lun_partition_follow(const struct lun_device *device, const char *name);

/* The end on the LUN of the smallest partition, our area included; 0: there is none. */
uint64_t lun_partition_end(const struct lun_device *device, const char *name);

/* -EBUSY: the partition is in use. 0 also if there is none. */
int lun_partition_remove(const struct lun_device *device, const char *name);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A volume group of LVM on one device. Its logical volumes are disks, each with a number.
 *
 * The group ignores the node's settings of LVM. It has a system ID (lvmsystemid(7)), so that no
 * other command changes it, and no node activates it by itself. Activating a disk writes nothing to
 * the device.
 *
 * One node at a time may create, add, mark, remove or resize: two of them would ruin it, and no
 * lock is taken. Calls run programs, and may hang; why has VOLUME_WHY_SIZE bytes.
 */
#ifndef CSV_DRIVER_LVM_GROUP_H
#define CSV_DRIVER_LVM_GROUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "csv/driver/lun.h"
#include "csv/storage/lun_device.h"

enum { GROUP_NAME_SIZE = 48, GROUP_EXTENT_MIB = 4, GROUP_MARK_SIZE = 160 };

struct lvm_group {
	char name[GROUP_NAME_SIZE];	/* clusterd_17 */
	char file[DEVICE_FILE_SIZE];	/* the device; "" if none is needed */
	const char *settings;		/* more settings of LVM; NULL: none */
};

/* The group name of a volume, which stays when another cluster takes the volume over. */
void lvm_group_name(uint64_t volume, char ret[GROUP_NAME_SIZE]);

/* Creates the group on a device without data. */
int lvm_group_create(const struct lvm_group *group, char *why);
/* Makes the group as large as its device. */
int lvm_group_resize(const struct lvm_group *group, char *why);

/* Whether the LUN has the group of any volume: 1, 0 or -errno. ret_name: its name; may be NULL. */
int lvm_group_find(struct lun *lun, char ret_name[GROUP_NAME_SIZE]);
/*
 * Gives the group that is called was a new UUID, and then the group's name. The physical volume
 * keeps its UUID: that lies in two places, so a crash between them would lose the group, and no
 * command here sees a second device.
 */
int lvm_group_renew(const struct lvm_group *group, const char *was, char *why);

/* An existing disk, and its mark; "": none. */
struct lvm_group_disk {
	uint64_t id;
	uint64_t size_mib;
	char mark[GROUP_MARK_SIZE];
};
/* All of them; the caller frees them. */
int lvm_group_list(const struct lvm_group *group, struct lvm_group_disk **ret, size_t *ret_n,
		   char *why);

/* Adds a disk, which may still hold old data. -EIO also if the number is taken. */
int lvm_group_add(const struct lvm_group *group, uint64_t disk, uint64_t mib, char *why);
int lvm_group_remove(const struct lvm_group *group, uint64_t disk, char *why);
/*
 * Removes the part, which is not active here, and enlarges the disk to that size with the part's
 * extents and their content. No node sees the size before lvm_group_refresh() or an activation.
 */
int lvm_group_join(const struct lvm_group *group, uint64_t disk, uint64_t part, uint64_t mib,
		   char *why);
/* Replaces the mark: letters, digits and "._-/". */
int lvm_group_mark(const struct lvm_group *group, const struct lvm_group_disk *disk,
		   const char *mark, char *why);

/*
 * Activates disks on this node, without writing. Active disks, and those that the group does not
 * have, are skipped.
 */
int lvm_group_activate(const struct lvm_group *group, const uint64_t *disks, size_t n, char *why);
/* Gives an active disk the size that it has on the LUN, without writing; it may be open. */
int lvm_group_refresh(const struct lvm_group *group, uint64_t disk, char *why);
/* Deactivates a disk; the device need not answer. -EBUSY: the disk is open. */
int lvm_group_deactivate(const char *name, uint64_t disk, char *why);

/* The active disks of this node, as the kernel lists them; the caller frees them. */
struct lvm_group_active {
	uint64_t id;
	char device[DEVICE_NAME_SIZE];	/* dm-5 */
	bool usable;			/* false: its activation was interrupted */
	uint64_t size_mib;
};
void lvm_group_find_active(const char *root, const char *name, struct lvm_group_active **ret,
			   size_t *ret_n);
/* The device of an active disk: /dev/mapper/clusterd_17-disk12. */
void lvm_group_disk_file(const char *name, uint64_t disk, char ret[DEVICE_FILE_SIZE]);

/*
 * Reads from the LUN, behind our area, whether it has the complete group, and its size. -ENOENT: no
 * group, or one of another name; ret_name: that name, or ""; may be NULL.
 */
int lvm_group_read(struct lun *lun, const char *name, uint64_t *ret_mib,
		   char ret_name[GROUP_NAME_SIZE]);

#endif

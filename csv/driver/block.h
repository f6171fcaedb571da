/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The common part of all kinds of volumes on a LUN: how a node gets the device and the right to
 * write to it. Each kind (gfs2.c, lvm.c) decides what lies behind our area.
 *
 * Returns and why as in driver.h.
 */
#ifndef CSV_DRIVER_BLOCK_H
#define CSV_DRIVER_BLOCK_H

#include "csv/driver/driver.h"
#include "csv/driver/lun.h"
#include "csv/storage/lun_device.h"

/* Whether the address of the LUN is valid: a WWID, a target, or both. */
int block_check(const struct volume_spec *spec, char *why);

/* The LUN. -ENOENT: this node does not have it. */
int block_find(const struct volume_spec *spec, struct lun_device *ret, char *why);

/* Opens the LUN by any path that answers. */
int block_open(const struct volume_spec *spec, struct lun **ret, char *why);

/*
 * A kind's test whether the volume behind the area is complete: 1, 0 or -errno. It reads the LUN
 * itself, because the page cache does not see what other nodes write.
 */
typedef int (*block_is_whole)(const struct volume_spec *spec, struct lun *lun);

/*
 * Whether guests on this node use the first partition of that disk (sdb), and no device above it.
 */
typedef bool (*block_stands_on)(const struct volume_spec *spec, const char *disk);

/*
 * Reads paths, size, and whether the LUN is formatted. With a right to write, a heartbeat by each
 * path proves that right. Paths that are known to be down are skipped. ret->mounted must be set
 * before: then the volume counts as having no path if guests cannot use those that work.
 */
int block_look(const struct volume_spec *spec, block_is_whole is_whole, block_stands_on stands_on,
	       struct volume_status *ret, char *why);

int block_attach(const struct volume_spec *spec, char *why);
int block_detach(const struct volume_spec *spec, char *why);

/*
 * Writes to a LUN without paths wait for as long as its array may be away. To be called before a
 * mount. If that fails, why says so, and the volume is usable all the same.
 */
void block_keep(const struct volume_spec *spec, const struct lun_device *device, char *why);

/*
 * Registers this node's key by all paths that are up, and proves it. -EAGAIN: there is no volume
 * yet.
 */
int block_admit(const struct volume_spec *spec, block_is_whole is_whole, char *why);
int block_own(const struct volume_spec *spec, char *why);
int block_cut(const struct volume_spec *spec, uint64_t victim, char *why);
int block_lease(const struct volume_spec *spec, struct vm_lease_holders *ret, char *why);

/*
 * Makes the LUN this volume's, with nothing behind the area, unless it is already. force: takes the
 * LUN from any owner but another volume of this cluster.
 */
int block_claim(const struct volume_spec *spec, bool force, char *why);

/* The content of a kind of volume, behind the area. */
struct block_content {
	const char *driver;
	/* Whether the LUN has such content, of whichever volume: 1, 0 or -errno. */
	int (*is_there)(struct lun *lun);
	/* Gives it the identity of this volume, from any state that an earlier call has left. */
	int (*rename)(const struct volume_spec *spec, struct lun *lun, char *why);
};

/*
 * Makes the volume on the LUN this one, with all its data: a removed one, or a copy of any. The
 * header changes last, so no node mounts it before all else is done, and the call can be repeated.
 * -EEXIST: the LUN has no such volume, or shows signs of use; nothing was written then.
 */
int block_claim_existing(const struct volume_spec *spec, const struct block_content *kind,
			 char *why);

/*
 * Asks the LUN for its size by each path, and adapts the partition. -EAGAIN: this node sees a
 * smaller LUN than others do.
 */
int block_follow(const struct volume_spec *spec, char *why);

/* Whether this node may write to the LUN now: proven by a heartbeat by each path. */
int block_prove(const struct volume_spec *spec, char *why);

/* Removes the LUN's disks from this node, so that all pending writes fail now. */
void block_drop_paths(const struct lun_device *device);

#endif

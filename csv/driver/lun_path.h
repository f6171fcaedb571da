/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Opens the single disks of a LUN: sdb, sdc, and the one of dm-multipath above them. The kernel
 * reuses names, so a name may soon mean another disk: lun_path_open() checks that.
 */
#ifndef CSV_DRIVER_LUN_PATH_H
#define CSV_DRIVER_LUN_PATH_H

#include <stdbool.h>

#include "csv/driver/lun.h"
#include "csv/storage/lun_device.h"

/* The place of disks. */
struct lun_place {
	const char *root;	/* above /sys and /dev; "" for the machine's own */
	const char *run_dir;	/* for locks between this node's processes; NULL: no locks */
	int (*open)(const char *file, bool to_read, struct lun **ret);
};

/* This machine. */
extern const struct lun_place lun_path_here;

/*
 * name: one of the device's paths, or its map. -ENODEV: the name means another disk by now.
 * to_read: udev does not examine the disk again after the close.
 */
int lun_path_open(const struct lun_place *place, const struct lun_device *device, const char *name,
		  bool to_read, struct lun **ret);

/*
 * udev examines a disk again whenever a writer closes it, which would be at each heartbeat. A file
 * in run_dir tells 57-clusterd.rules to stop that for this LUN, and its removal ends the exception.
 */
void lun_path_stop_watch(const struct lun_place *place, const struct lun_device *device);
void lun_path_resume_watch(const struct lun_place *place, const struct lun_device *device);

/* Writes to a file below the path's directory in /sys. A disk that is gone needs no word. */
void lun_path_tell_kernel(const struct lun_place *place, const struct lun_device_path *path,
			  const char *file, const char *word);

/*
 * Locks out other processes of this node that want the same lock, and waits for them, but at most
 * PATH_LOCK_MS: a process that hangs in the kernel must not stop the others. Returns a descriptor
 * to close, or -1.
 */
enum { PATH_LOCK_MS = 15000 };
int lun_path_lock(const struct lun_place *place, const char *name);

/*
 * Whether another controller of the array has the LUN. This one then takes keys, but refuses to
 * read and write, and reports that by ALUA.
 */
bool lun_path_is_standby(const struct lun_place *place, const struct lun_device_path *path);

/*
 * Reads at once by each path that the kernel reports as up. A path that fails, or does not answer
 * within PATH_PATIENCE_MS, counts as down if another one answers: a link that swallows commands
 * looks healthy for minutes, and waiting for it would block the others.
 *
 * A path to an array's standby controller refuses to read, but is not lost.
 *
 * A silent path may only be busy with requests of guests. It is lost when a read has had no answer
 * for PATH_LOST_MS, or an error; without run_dir that time is not known, and silence is enough.
 *
 * The reader is a process named PATH_READER, which may hang in the kernel for long. It changes
 * nothing, so nothing need wait for its end. At most one reads by each path.
 */
enum { PATH_PATIENCE_MS = 1500, PATH_LOST_MS = 10000 };
#define PATH_READER "clusterd-reads"
void lun_path_ask(const struct lun_place *place, struct lun_device *device);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A LUN as this node has it: a disk for each path, and the one of dm-multipath above them, if there
 * is one. Everything is read from sysfs below root, "" for the machine's own.
 */
#ifndef CSV_STORAGE_LUN_DEVICE_H
#define CSV_STORAGE_LUN_DEVICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "csv/status.h"

enum {
	DEVICE_PATHS_MAX = 32,
	DEVICE_NAME_SIZE = 32,
	DEVICE_STATE_SIZE = 24,
	DEVICE_USE_SIZE = 200,
	DEVICE_FILE_SIZE = 300,
};

struct lun_device_path {
	char name[DEVICE_NAME_SIZE];	/* sdb */
	char state[DEVICE_STATE_SIZE];	/* running, blocked, transport-offline, … */
	bool up;
	bool is_silent; /* up for the kernel, but without an answer (csv/driver/lun_path.h) */
	bool is_busy;			/* silent, but only busy or on standby */
};

struct lun_device {
	char wwid[VOLUME_WWID_SIZE];	/* naa.6…, as the kernel has it from VPD page 83h */
	struct lun_device_path paths[DEVICE_PATHS_MAX];
	size_t paths_n, paths_up;
	size_t paths_busy;		/* not counted in paths_up */
	size_t more;			/* paths beyond DEVICE_PATHS_MAX */
	char map[DEVICE_NAME_SIZE];	/* of dm-multipath: dm-3; "" = none */
	uint64_t size;			/* bytes */
	bool read_only;
	char use[DEVICE_USE_SIZE];	/* "mounted at /srv"; "" = not in use on this node */
	char holder[DEVICE_USE_SIZE];	/* if that use is another block device: its name */
};

/* -ENOENT: this node does not have the LUN. */
int lun_device_find(const char *root, const char *wwid, struct lun_device *ret);

/* All LUNs of this node, by name; the caller frees them. */
int lun_device_list(const char *root, struct lun_device **ret, size_t *ret_n);

/*
 * Whether the name (sdb, dm-3) still means a path of the LUN, or its map. The kernel reuses names.
 */
bool lun_device_has(const char *root, const struct lun_device *device, const char *name);

/* The device to read and write: that of dm-multipath, or else a path that is up. */
const char *lun_device_top(const struct lun_device *device);

/* An attribute in sysfs ("size", "device/state"), without blanks at the end. -errno. */
int lun_device_read(const char *root, const char *name, const char *attribute, char *ret,
		    size_t size);

/* Makes the kernel search all its adapters for new LUNs. */
void lun_device_search(const char *root);

/* Reads the LUN's size again by each path, and adapts the map of dm-multipath. */
int lun_device_rescan(const char *root, const struct lun_device *device);

#endif

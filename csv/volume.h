/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CSV_VOLUME_H
#define CSV_VOLUME_H

/* A volume is storage that every node reaches under the same path. Pure. */

#include <stdbool.h>
#include <stddef.h>

#include "csv/iscsi_target.h"

/* The properties of a driver's volumes. */
struct volume_kind {
	const char *driver;
	bool mounted;		/* mounted by the cluster, for nodes with a right (csv/rights.h) */
	bool has_lun;
	bool cuts;		/* its storage can cut a node off */
	bool has_disks;		/* and no files: the owner makes the disks */
	bool has_locks;		/* its nodes need the kernel's lock manager */
};
enum { VOLUME_KIND_DIR, VOLUME_KIND_NFS, VOLUME_KIND_GFS2, VOLUME_KIND_LVM, VOLUME_KINDS };
extern const struct volume_kind volume_kinds[VOLUME_KINDS];
/* NULL: there is no such driver. */
const struct volume_kind *volume_kind(const char *driver);

/* The path of a mounted volume on every node: "/clusterstorage/data1". */
enum { VOLUME_NAME_MAX = 63, VOLUME_PATH_SIZE = 80 };
void volume_path(const char *name, char ret_path[VOLUME_PATH_SIZE]);

/* The administrator's description of a new volume; "" = not given. */
struct volume_given {
	const char *name, *driver;
	const char *target;		/* of dir: an absolute path in its shortest form */
	bool declared_shared;
	const char *source;		/* of nfs: SERVER:/EXPORT */
	const char *wwid;		/* of a LUN */
	const struct volume_iscsi *iscsi; /* portals and login; NULL: the LUN needs none */
};

/* 0, or -EINVAL and a sentence: what is wrong, and what to do. */
int volume_check(const struct volume_given *given, char *ret_why, size_t size);

/*
 * Disks of a volume without files are named VM/FILE: "web1/vda.raw". 0, or -EINVAL and a sentence.
 */
enum { VOLUME_DISKS_MAX = 150, VOLUME_DISK_NAME_MAX = 2 * VOLUME_NAME_MAX + 1 };
int volume_check_disk(const char *name, char *ret_why, size_t size);

/* Does the path lie below the target? False for a path that is not in its shortest form. */
bool volume_holds(const char *target, const char *path);

#endif

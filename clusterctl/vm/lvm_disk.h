/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Volume disk: one on a volume that has disks and no files (lvm). The cluster makes and removes it,
 * so it can be asked for on any node.
 */
#ifndef CLUSTERCTL_VM_LVM_DISK_H
#define CLUSTERCTL_VM_LVM_DISK_H

#include "clusterctl/client/session.h"

/* Whether the volume, as the daemon lists it, is of that kind. */
bool volume_disk_is_for(const json_t *volume);
/* Returns the volume that takes the files of a VM whose disks are logical volumes, or NULL. */
const json_t *volume_first_for_files(const json_t *volumes);

/* VM/FILE of a path that lies on such a volume, which goes to ret_volume; NULL: it does not. */
const char *volume_disk_name(const json_t *volumes, const char *path, const json_t **ret_volume);

/* Whether there is one of that name. */
bool volume_disk_exists(const json_t *volume, const char *name);

/* Asks for it, and waits until guests can use it on each node. False with an error. */
bool volume_disk_make(struct ctl *ctl, const char *volume, const char *name, uint64_t bytes,
		      struct ctl_error *ret_error);

/* Its size on the LUN, which has whole extents; 0: there is no such disk. */
enum { LVM_EXTENT_BYTES = 4 << 20 };
uint64_t volume_disk_bytes(const json_t *volume, const char *name);

/*
 * Asks for it to have that size, and waits until each node sees the size. The growth goes on if the
 * wait ends early. may_join: it is enough that somebody has asked for that size already. plan: only
 * asks whether it could. False with an error.
 */
bool volume_disk_extend(struct ctl *ctl, const json_t *volume, const char *name, uint64_t bytes,
			bool may_join, bool plan, struct ctl_error *ret_error);

/* Asks for it to be removed; this goes on by itself. */
bool volume_disk_drop(struct ctl *ctl, const char *volume, const char *name,
		      struct ctl_error *ret_error);

/* Asks for a new disk without waiting for it; with plan, only whether the cluster would agree. */
bool volume_disk_request(struct ctl *ctl, const char *volume, const char *name, uint64_t bytes,
			 bool plan, struct ctl_error *ret_error);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Found disks: those on the LUN of an existing lvm volume, on their way from the process that lists
 * them to its agent. They are too many for the answer of a step, so a file in run_dir has them.
 */
#ifndef CSV_DRIVER_EXISTING_LVM_FOUND_H
#define CSV_DRIVER_EXISTING_LVM_FOUND_H

#include "csv/driver/driver.h"
#include "csv/driver/lvm_group.h"
#include "csv/volume.h"

struct lvm_found {
	struct lvm_group_disk disks[VOLUME_DISKS_MAX]; /* a mark that is no disk's name is empty */
	size_t n;
};

/* Lists the group into the file. -EEXIST: it has more disks than a volume can have. */
int lvm_found_write(const struct volume_spec *spec, const struct lvm_group *group, char *why);

/* Reads the file, and removes it. Touches no storage. */
int lvm_found_take(const struct volume_spec *spec, struct lvm_found *ret, char *why);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the name by which a disk is known on all nodes that reach it, and after each boot. */
#ifndef MIGRATE_LIBVIRT_STABLE_NAME_H
#define MIGRATE_LIBVIRT_STABLE_NAME_H

#include <stdbool.h>

/*
 * udev's stable name for a disk with a passing name (domain/volume_path.h):
 * "/dev/disk/by-id/wwn-0x6001", for free(). NULL: the name lasts, there is no such device, or it
 * has no other name. root: "" or a directory with its files.
 */
char *stable_name_name(const char *root, const char *path);

/*
 * Whether the disk at that path still has that name: udev may have given it a better one since, as
 * when it was updated.
 */
bool stable_name_is(const char *root, const char *lasting, const char *path);

#endif

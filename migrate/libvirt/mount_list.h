/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds what is mounted where, by a list like /proc/self/mounts alone, so that file systems which
 * do not answer are not asked.
 */
#ifndef MIGRATE_LIBVIRT_MOUNT_LIST_H
#define MIGRATE_LIBVIRT_MOUNT_LIST_H

#include <stdbool.h>
#include <stddef.h>

#define MOUNTED_LIST "/proc/self/mounts"

/* As realpath(), but a place where something is mounted is not touched: it is no link. */
char *mount_list_real(const char *list, const char *path);

/* The source of the file system that holds a path without links: "/dev/sdc"; NULL: unknown. */
char *mount_list_source(const char *list, const char *path);

/* Whether a path without links lies on one of these, which may be links. */
bool mount_list_is_on(const char *real, const char *const *volumes, size_t n);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files of a volume. Hidden files and directories, which include clusterd's own, are left out,
 * and links are not followed.
 */
#ifndef CLUSTERCTL_CONTENT_LISTING_H
#define CLUSTERCTL_CONTENT_LISTING_H

#include <sys/stat.h>

#include "clusterctl/content/users.h"
#include "clusterctl/vm/vm_directory.h"

enum { CONTENT_FILES_MAX = 50000, CONTENT_DEPTH_MAX = 6 };

/* Returns "iso", "image", "disk" or "other" for a path relative to its volume. */
const char *content_kind(const char *file);

/* Whether image list shows the path as an ISO. A cloud-init seed, with its secrets, is none. */
bool content_is_listed_iso(const json_t *volumes, const char *path);

/* Whether this node can look at the files of the volume. */
bool content_is_here(const json_t *volume, struct ctl_error *ret_error);

/* Returns the record of one file, by its path relative to the volume. users may be NULL. */
json_t *content_describe(const json_t *volume, const char *file, const struct stat *st,
			 const struct content_users *users);

/* Appends the records of all files, sorted. False: a limit or an error has cut the list short. */
bool content_list(const json_t *volume, const struct content_users *users, json_t *files);
/*
 * The same for a volume with files, at any depth and without their users. A file whose name cannot
 * be printed is left out, and cuts the list short only if it may be built on another file.
 */
bool content_search(const json_t *volume, json_t *files);

#endif

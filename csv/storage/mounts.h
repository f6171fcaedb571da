/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mounts in this mount namespace, and the processes that use them. They are read from /proc
 * alone, so no call waits for a file system that does not answer.
 */
#ifndef CSV_STORAGE_MOUNTS_H
#define CSV_STORAGE_MOUNTS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/cleanup.h"

/*
 * A line of mountinfo (proc(5)). The strings point into line, which the entry owns; { 0 } = none.
 */
struct mount_entry {
	char *line;
	const char *device; /* number of the file system: 8:17 */
	const char *root;   /* the part of the file system that is mounted; "/" = all */
	const char *path;
	const char *options;       /* of the mount: rw,noatime */
	const char *type;          /* gfs2, nfs4 */
	const char *source;        /* /dev/dm-3, 10.0.0.1:/export */
	const char *super_options; /* of the file system: rw,vers=4.2,hard */
};
void mount_entry_free(struct mount_entry *entry);

/* Splits a line without its end, in place. False: it is invalid, and has been changed. */
bool mount_entry_parse(char *line, struct mount_entry *ret);

/* Restores, in place, the blanks, line ends and backslashes that are written \040 and so on. */
void mountinfo_unescape(char *text);

/* Whether a list of options has that one: "hard", "vers=4.2". */
bool mount_has_option(const char *options, const char *option);

/* The uppermost mount at exactly that path. -ENOENT: there is none. */
int mounts_find(const char *path, struct mount_entry *ret);

/* The mount that contains a path without links, whether the path exists or not. */
int mounts_find_around(const char *path, struct mount_entry *ret);

/*
 * How an NFS mount made by an administrator harms VMs, and the remedy, as text that follows its
 * path; NULL: it does not. This is a warning: the mount can be used.
 */
const char *mount_nfs_advice(const struct mount_entry *entry);

/* Another mount of the same file system, which keeps it alive. -ENOENT: there is none. */
int mounts_find_twin(const struct mount_entry *of, struct mount_entry *ret);

/*
 * Finds a process, other than this one, that has a file open at or below that path, or works there:
 * "qemu-system-x86 (pid 4711)". False: none found.
 */
enum { MOUNTS_USER_SIZE = 64 };
bool mounts_find_user(const char *path, char ret_who[MOUNTS_USER_SIZE]);
/* Whether that process does. */
bool mounts_is_used_by(const char *path, pid_t pid);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_IMAGE_FILES_H
#define AGENTS_VM_IMAGE_FILES_H

/*
 * The files of a disk image: the image, its backing files down to the last one, and the data file
 * of each. Only qcow2 headers are read and no program is run, so this is cheap enough to repeat for
 * all VMs. Every function may block as long as a mount does.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "wire/schema.pb-c.h"

/* The files below an image, the nearest first. The last one may be missing. */
struct image_files {
	struct image_file {
		char *path;
		Wire__NeededFile__Role role;	/* BACKING or DATA */
	} *files;
	size_t n;
};
/* The list ends at a block device, at a file that cannot be read, and before a network disk. */
void image_files_below(const char *qcow2_path, struct image_files *ret);
void image_files_free(struct image_files *files);

/* The paths of the deleted files that a process has open, each followed by a line break. */
char *image_files_deleted(pid_t pid);
/* Whether that list has the file that was at this path. */
bool image_files_was_deleted(const char *deleted, const char *path);
/*
 * Whether a process that has opened the file at this path holds another one than is there now. This
 * also shows a file that was renamed, as NFS does with one that is deleted while it is open.
 */
bool image_files_holds_other(pid_t pid, const char *path);

/*
 * Whether a disk that the guest writes is built on a file of this node alone. Another node may
 * have other data under that name, and QEMU would not notice. shared: as in local_disk_is().
 * leaves: the sentence is for a guest that is to leave this node, not for one that comes.
 */
bool image_files_have_own(Wire__Disk *const *disks, size_t n, const char *const *shared,
			  size_t shared_n, bool leaves, char *ret_why, size_t size);

/*
 * Whether another node would find the data that the running guest has; if not, a sentence. The
 * process holds the only copy of a file that was deleted, even if there is a new one by its name.
 */
bool image_files_can_leave(const char *live_xml, const char *uuid, const char *const *shared,
			   size_t shared_n, char *ret_why, size_t size);

#endif

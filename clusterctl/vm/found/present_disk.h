/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Present disk: one that lies on a volume already, and is given to vm add by its path. */
#ifndef CLUSTERCTL_VM_FOUND_PRESENT_DISK_H
#define CLUSTERCTL_VM_FOUND_PRESENT_DISK_H

#include "clusterctl/vm/new_disk.h"

/* Whether a name from a volume can be shown as it is: UTF-8 without control characters. */
bool present_name_is_printable(const char *text);

/* Whether the path lies below the directory, by its text alone. */
bool present_path_is_below(const char *directory, const char *path);

/*
 * "raw" or "qcow2", by the file's name: a guest can write any header into a raw image. NULL: the
 * name does not say it for sure, and the content differs or cannot be read.
 */
const char *present_disk_format(const char *path);

/* The image that a qcow2 image is built on, as it names it, for the caller to free; NULL: none. */
enum { PRESENT_CHAIN_MAX = 64 };
char *present_disk_backing(const char *path);

/* volumes: as the daemon lists them. False with an error. */
bool present_disk_read(const json_t *volumes, const char *path, struct new_disk *ret,
		       struct ctl_error *ret_error);

/* Whether a VM with that firmware, which may be NULL, can have this file for UEFI's variables. */
bool present_nvram_check(const json_t *volumes, const char *path, const char *firmware,
			 struct ctl_error *ret_error);

/* Whether a QEMU on any machine has the image open. */
bool present_disk_is_open(const char *path);

#endif

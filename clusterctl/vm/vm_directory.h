/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * VM directory: the directory on a volume that is made for the files of a VM. It has the VM's name.
 * But a VM that is renamed keeps its directory, so the next VM of that name gets NAME@2, which can
 * be no other VM's name.
 */
#ifndef CLUSTERCTL_VM_VM_DIRECTORY_H
#define CLUSTERCTL_VM_VM_DIRECTORY_H

#include "clusterctl/client/session.h"

/* Uploads land in these directories. */
#define CONTENT_ISO_DIRECTORY "iso"
#define CONTENT_IMAGE_DIRECTORY "images"

/*
 * The first of NAME, NAME@2, ... that has a disk of the VM with that name, or that no other VM
 * uses, for the caller to free. It may exist all the same. volume: its path. NULL with an error.
 */
char *vm_directory_choose(struct ctl *ctl, const char *volume, const char *name,
			  struct ctl_error *ret_error);

/* Whether a disk that only this VM writes is in it. vm: its record, or NULL. */
bool vm_directory_holds_disk(const char *volume, const char *directory, const json_t *vm);

/* "web1" for "web1@2" and for "web1/vda.raw"; the caller frees it. */
char *vm_directory_owner(const char *directory);

/* Whether a path is that of a file directly in such a directory of that name. */
bool vm_directory_has(const char *volume, const char *name, const char *path);

#endif

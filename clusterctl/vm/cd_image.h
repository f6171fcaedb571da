/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The checks of a file before it goes into a CD drive. The daemon knows only its path, so it takes
 * a symbolic link on a volume for an image that all nodes reach, and that is no VM's disk.
 */
#ifndef CLUSTERCTL_VM_CD_IMAGE_H
#define CLUSTERCTL_VM_CD_IMAGE_H

#include "clusterctl/client/session.h"

/* False with an error. A file that this node does not find passes. */
bool cd_image_is_fit(struct ctl *ctl, const char *path, struct ctl_error *ret_error);
/* The same for each image that an edit brings in; it warns of those that are missing. */
bool cd_image_edit_is_fit(struct ctl *ctl, const char *before, const char *after,
			  struct ctl_error *ret_error);

/* Whether the file has the first volume descriptor of ISO 9660 or UDF. */
bool cd_image_has_signature(const char *path);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copy volume: the one volume on which the disks of a copy lie, as standby disks and as a VM's. */
#ifndef CLUSTERCTL_SITE_COPY_VOLUME_H
#define CLUSTERCTL_SITE_COPY_VOLUME_H

#include "clusterctl/site/site.h"

/* The volumes that hold files of VMs and answer on this node, as a new list. */
json_t *copy_volumes(const struct site *site);

/*
 * Chooses among them: the one that is named ("": none is); or else that with the VM's standby
 * disks, with its old disks, or with most room. NULL with an error.
 */
const json_t *copy_volume_choose(const struct site *site, const json_t *volumes, const char *name,
				 const char *uuid, struct ctl_error *ret_error);

/* The bytes that are free in a directory; 0 if that is not known. */
uint64_t copy_volume_room(const char *path);

/* Removes the VM's standby disks from each volume but `kept`, which may be NULL. */
bool copy_volumes_clear(const json_t *volumes, const json_t *kept, const char *uuid,
			struct ctl_error *ret_error);

#endif

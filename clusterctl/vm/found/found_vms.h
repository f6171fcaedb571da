/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Found VMs: those whose disks lie on a volume, and that the cluster does not have. A volume keeps
 * no definitions, so a VM is a folder with disks. Nothing on the volume is trusted, or changed.
 */
#ifndef CLUSTERCTL_VM_FOUND_FOUND_VMS_H
#define CLUSTERCTL_VM_FOUND_FOUND_VMS_H

#include <jansson.h>

/*
 * Lists them by folder: [{"folder", "name", "disks": [PATH], "commands": [LINE], "obstacle"}]. The
 * lines are for a shell, and add the VM under that name; there are none if there is an obstacle.
 * "options" has the "firmware", "nvram" and "bus" of the last line, for a form.
 * volume, vms: as the daemon lists them. -errno: the volume cannot be read.
 */
int found_vms_list(const json_t *volume, const json_t *vms, json_t **ret);

#endif

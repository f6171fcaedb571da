/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_COMMAND_DISK_NAME_H
#define CLUSTERD_CONTROL_COMMAND_DISK_NAME_H

/*
 * Renames disks in a request that gives them to a VM: /dev/sdb may be another one on the node where
 * it starts next, or after a boot of this one. And a disk that a pool of libvirt has on a volume is
 * named by its path: that is the same on all nodes, while each node has pools of its own.
 */

#include <jansson.h>

#include "clusterd/control/disk_users.h"

/*
 * The request with lasting names; the caller owns it. NULL: there is nothing to rename in it.
 * ret_renamed: for each of the names, whether it was replaced.
 */
json_t *command_rename(const json_t *request, const struct state *state,
		       const struct disk_name *names, size_t n, bool *ret_renamed);

#endif

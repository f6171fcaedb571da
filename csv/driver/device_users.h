/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds processes of this node, other than this one, that have a disk open. Only /proc is read,
 * never the storage, which may not answer.
 */
#ifndef CSV_DRIVER_DEVICE_USERS_H
#define CSV_DRIVER_DEVICE_USERS_H

#include <stdbool.h>
#include <sys/types.h>

#include "csv/storage/lun_device.h"

/* Whether a disk is one of those that are searched for. */
typedef bool (*device_users_match)(dev_t disk, const void *context);

bool device_users_has(pid_t pid, device_users_match means, const void *context);

/* 0: none found. */
pid_t device_users_find(device_users_match means, const void *context);

/*
 * Whether another process of this node has the LUN open for writing, by any path. The kernel
 * reports no such use for a guest that has the whole disk. -EBUSY: why names the process.
 */
int device_users_check(const char *root, const struct lun_device *device, char *why);

#endif

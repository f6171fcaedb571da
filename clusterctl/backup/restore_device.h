/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks of a restore that go to an lvm volume: the cluster makes them, qemu-img fills them. */
#ifndef CLUSTERCTL_BACKUP_RESTORE_DEVICE_H
#define CLUSTERCTL_BACKUP_RESTORE_DEVICE_H

#include "clusterctl/backup/restore.h"
#include "domain/edit.h"

/* As restore_place(), on that volume. */
bool restore_device_place(struct restore *restore, struct restore_file *file, const json_t *volume,
			  const char *stem, struct ctl_error *ret_error);
/* Makes devices of those disks in a definition that names them as files. */
void restore_devices_define(const struct restore *restore, struct hardware *hardware);
/* The cluster refuses a device that is not made yet: import.xml without them, for free(). */
char *restore_devices_leave_out(const struct restore *restore);

/* Makes and fills all of them, or none. */
bool restore_devices_fill(struct restore *restore, struct ctl_error *ret_error);
void restore_devices_undo(struct restore *restore);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A qemu-nbd that serves a disk of a restore point on a Unix socket, for another program. */
#ifndef CLUSTERCTL_BACKUP_DISK_SERVER_H
#define CLUSTERCTL_BACKUP_DISK_SERVER_H

#include "backup/point.h"

struct disk_server {
	struct running *process;
	char *socket;
};

/*
 * Serves the disk with that index as DIRECTORY/INDEX.sock. Writes go to a temporary file if they
 * are allowed. Stop it also after a failure.
 */
int disk_server_start(struct disk_server *server, const struct backup_point *point, size_t index,
		      const char *directory, bool allows_writes, struct buf *why);
void disk_server_stop(struct disk_server *server);
/* Whether a program cannot read the point's disks by the paths of their images. */
bool disk_server_is_needed(const struct backup_point *point);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Store watch: a deadline for a store whose server does not answer. A system call on a hard NFS
 * mount ends only with its process, so a thread asks the file system, and another one waits for it.
 */
#ifndef CLUSTERCTL_BACKUP_STORE_WATCH_H
#define CLUSTERCTL_BACKUP_STORE_WATCH_H

#include "clusterctl/client/session.h"

/* Whether the directory answers within some seconds, and this user may read it. */
bool store_answers(const char *path, struct ctl_error *ret_error);

/*
 * Until store_watch_end(), clusterctl exits with an error if the directory stops answering. The
 * caller must end the watch before it asks the cluster for a change, whose outcome would be lost.
 */
struct store_watch *store_watch_begin(const struct ctl *ctl, const char *path);
void store_watch_end(struct store_watch *watch);
DEFINE_CLEANUP(struct store_watch *, store_watch_end);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The directory of a cluster in a store, cluster-NAME-UUID, and the archives in it. */
#ifndef BACKUP_CLUSTER_FOLDER_H
#define BACKUP_CLUSTER_FOLDER_H

#include "backup/cluster/archive.h"
#include "base/argv.h"
#include "base/retention.h"

#define CLUSTER_FOLDER_ENDING ".cluster" /* of the name of an archive */

/* Appends the paths of the directories of clusters in a store that have an archive. */
int cluster_folders_list(const char *store, struct argv *paths, struct buf *why);
/* The name of the cluster in such a path, for the caller to free. */
char *cluster_folder_name(const char *folder);
/* The path of a cluster's directory, which is made if it is missing; for the caller to free. */
int cluster_folder_make(const char *store, const char *name, const char *uuid, char **ret,
			struct buf *why);

/* Appends the paths of its archives in the order of the log, whatever the clocks said. */
int cluster_folder_list(const char *folder, struct argv *paths, struct buf *why);
/* -EBADMSG: its name gives an archive the place of another one in that order. */
int cluster_folder_check_name(const struct archive *archive, struct buf *why);

/*
 * The next two need the directory's exclusive lock (backup/store.h). An archive gets its name, for
 * the caller to free, after it was read back. It never replaces another one.
 */
int cluster_folder_add(const char *folder, const struct archive_head *head, const struct buf *bytes,
		       char **ret_path, struct buf *why);
/*
 * Removes the archives that the retention does not keep, but never the one at `spared`. The error
 * is that of the first one that stays.
 */
int cluster_folder_thin(const char *folder, const struct retention *retention, const char *spared,
			struct buf *why);

#endif

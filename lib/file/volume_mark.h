/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mark of a directory volume: an empty file, VOLUME/.clusterd-volume-MARK. It tells the volume
 * from the empty directory below a missing mount. clusterd/core/volume/mark.h says which mark
 * counts. All functions block as long as the volume does.
 */
#ifndef FILE_VOLUME_MARK_H
#define FILE_VOLUME_MARK_H

#include <stdbool.h>
#include <stdint.h>

#define VOLUME_MARK_PREFIX ".clusterd-volume-"
enum { VOLUME_MARK_SIZE = 16 + 1 };

/* Returns 0 if the directory has the mark, -ENOENT if it has not, and else the error. */
int volume_mark_find(const char *volume, const char *mark);

/* A file in a backup store that is no mount point. The directory below a missing mount lacks it. */
#define BACKUP_STORE_MARK ".clusterd-store"
/* Whether the directory of a backup store is neither a mount point, nor has that file. */
bool volume_mark_store_is_unmounted(const char *store);

/* Makes up a mark that no other directory has, and writes it durably. */
int volume_mark_create(const char *volume, char ret_mark[VOLUME_MARK_SIZE]);
/* Removes a mark that the cluster has not accepted. */
void volume_mark_remove(const char *volume, const char *mark);

/*
 * Leaves a file of this node in the directory, under the name of the proof. Once the files of that
 * many nodes are there, it replaces them by a new mark, and returns true.
 */
bool volume_mark_prove(const char *volume, const char *proof, uint32_t node, uint32_t nodes,
		       char ret_mark[VOLUME_MARK_SIZE]);

#endif

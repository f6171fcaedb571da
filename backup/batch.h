/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Removes many points at once, so that no image is written twice. remove.h holds here, too. */
#ifndef BACKUP_BATCH_H
#define BACKUP_BATCH_H

#include "backup/file.h"
#include "backup/keep.h"
#include "backup/store.h"

/*
 * Removes the points whose candidates, with the same index, are not kept. One stays if it has a
 * flaw or a pin, if a damaged image is built on it, or if several are, which would each get its
 * data. After -ENOSPC those are gone that nothing needs; after other errors, all may be there.
 */
int backup_remove_batch(const struct backup_catalogue *catalogue,
			const struct backup_candidate *candidates,
			const struct backup_progress *progress, struct buf *why);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A directory for the files of one VM on their way onto a volume.
 *
 *	VOLUME/.clusterd/import/XXXXXX/lock	held by the process that works on it
 *	VOLUME/.clusterd/import/XXXXXX/files/	files that are not complete yet
 *	VOLUME/NAME/				the same directory, when all of it is on disk
 *
 * Files reach their place all at once or not at all, whatever ends us. Those that join files of the
 * VM follow one after the other, and never replace one. The leftovers of a killed process are
 * known by their lock, which is free, and are removed by the next one.
 *
 * A lasting directory, VOLUME/.clusterd/warm/NAME/, stays until it lands or is discarded.
 */
#ifndef CLUSTERCTL_VM_STAGING_H
#define CLUSTERCTL_VM_STAGING_H

#include "base/buf.h"
#include "base/cleanup.h"

#include <stdint.h>

struct incoming;

/* It advises no removal: the cluster may not know every use of a file, such as a backing file. */
#define STAGING_PLACE_TAKEN                                                                        \
	"%s already exists, and may hold the only copy of a VM's disks, even if that VM was " \
	"removed: give the new VM another name, or choose another volume. clusterctl volume vms " \
	"lists the disks that no VM uses"

/* For the files of a directory of that name. volume: its path. -errno with a sentence in why. */
int staging_open(const char *volume, const char *name, struct incoming **ret, struct buf *why);

/* The same for files that join those that the VM may have. */
int staging_join(const char *volume, const char *name, struct incoming **ret, struct buf *why);

/* The same for a lasting directory, which may have files already. -EBUSY: another has it. */
int staging_resume(const char *volume, const char *name, struct incoming **ret, struct buf *why);
/* The directory that holds its files/; other files there end with it. The caller frees it. */
char *staging_lasting_path(const char *volume, const char *name);
/* Removes what killed processes have left on that volume. Opening a directory does that, too. */
void staging_sweep(const char *volume);
/* Its files are to land in a directory of another name. */
void staging_aim(struct incoming *incoming, const char *name);
/* Closes a lasting directory, and removes it. */
void staging_discard(struct incoming *incoming);

/* Where a file is made, and where it will be; the caller frees them. */
char *staging_path(const struct incoming *incoming, const char *file);
char *staging_place(const struct incoming *incoming, const char *file);

/* Bytes that are free there. */
int staging_free_bytes(const struct incoming *incoming, uint64_t *ret);

/* Puts all of them on disk, then to their place. They stay there when incoming is closed. */
int staging_land(struct incoming *incoming, struct buf *why);

/* Removes again what joined others. */
void staging_undo(struct incoming *incoming);

/* Removes what has not landed, unless it is lasting. */
void staging_close(struct incoming *incoming);
DEFINE_CLEANUP(struct incoming *, staging_close);

#endif

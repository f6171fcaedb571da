/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files of a disk that migrates with its VM (clusterd/core/vm/carry/carry.h), on one node.
 *
 * A path does not show whose file is there. So the file that is copied, and the file that is made
 * for it, each get a second, hidden name with the carry's number: the tag. The file at the disk's
 * path is deleted only if it is the same one as its tag.
 *
 * All functions block, and may be called again after a crash. They give 0, or -errno with a
 * sentence. What they have changed is durable then.
 */
#ifndef AGENTS_VM_CARRY_DISK_COPY_H
#define AGENTS_VM_CARRY_DISK_COPY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "wire/schema.pb-c.h"

struct disk_copy {
	const char *uuid;
	const Wire__Carry *carry;
	bool is_source;
};

/* Fills in the sizes and the owner of a disk that has its target, file and format. */
int disk_copy_measure(Wire__CarriedDisk *disk, struct buf *why);
/* Source: tags the files. */
int disk_copy_tag(const struct disk_copy *copy, struct buf *why);
/* Destination: are the paths free, and is there room? Changes nothing. */
int disk_copy_check(const struct disk_copy *copy, struct buf *why);
/* Destination: makes the empty files. */
int disk_copy_make(const struct disk_copy *copy, struct buf *why);
/* The copy here is the good one: syncs it, and removes the tags. */
int disk_copy_confirm(const struct disk_copy *copy, struct buf *why);
/* The copy here is stale: deletes it. On success, too, said tells what was done, if anything. */
int disk_copy_drop(const struct disk_copy *copy, struct buf *said);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns the error of libvirt and QEMU about a disk that they cannot open into a sentence for an
 * administrator: which disk, where, and what can be done. The original error stays in it.
 */
#ifndef MIGRATE_LIBVIRT_DISK_ERROR_H
#define MIGRATE_LIBVIRT_DISK_ERROR_H

#include <stdbool.h>
#include <stddef.h>

#include "wire/schema.pb-c.h"

/* For this disk. where: "this node", "the destination". ret must not be the buffer of said. */
void disk_error_say(const Wire__Disk *disk, const char *where, const char *said, char *ret,
		    size_t size);

/*
 * For the disk whose path, or that of a backing file, is in the error; without one, only the error.
 */
void disk_error_explain(Wire__Disk *const *disks, size_t n, const char *where, const char *said,
			char *ret, size_t size);
/* The same for the disks of a definition; NULL, or not to be read: only the error. */
void disk_error_explain_xml(const char *xml, const char *where, const char *said, char *ret,
			    size_t size);

/* Whether the error is one of this node's access to its storage, and says nothing of the image. */
bool disk_error_is_of_access(const char *said);

#endif

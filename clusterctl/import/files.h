/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the file that the description of a guest means by the name of a disk. It looks in the
 * directory or archive of the description and nowhere else, whatever path stands in it: it may come
 * from a stranger, and we may be root.
 *
 * Such a name is a path of another host, or one of an URL ("Web%201.vmdk"). The file may have got
 * another end since (qemu-img convert), or a number: VMware cuts a disk into web1.vmdk.000000000,
 * web1.vmdk.000000001, …, and now and then leaves the first one by itself. Snapshots are numbered
 * in the same way, but each is an image of its own: joined, they would read as the oldest.
 */
#ifndef CLUSTERCTL_IMPORT_FILES_H
#define CLUSTERCTL_IMPORT_FILES_H

#include "clusterctl/vm/ova.h"

#include <stdbool.h>
#include <stdint.h>

struct import_files {
	char *path;
	uint64_t offset, size; /* in an archive; size 0: it is a file of its own */
};

/*
 * ova: what is in the archive that has the description; NULL: that is a file. -ENOENT if there is
 * no such disk, -EXDEV if it is in several pieces. The caller frees the path.
 */
int import_files_find(const char *description, const struct ova *ova, const char *disk,
		      struct import_files *ret);

/* The same for a file that has just that name. In an archive, size 0 is an empty one. */
bool import_files_find_exact(const char *description, const struct ova *ova, const char *name,
			     struct import_files *ret);

/* Whether the numbered files of a disk are snapshots. chunk_bytes: as described; 0: not told. */
bool import_files_has_snapshots(const char *description, const struct ova *ova, const char *disk,
				uint64_t chunk_bytes);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * OVF manifest: the checksums of the files of an export, in NAME.mf beside NAME.ovf or in the OVA,
 * as lines SHA256(disk1.vmdk)= 9f86…. It shows damage on the way, which an image itself does not.
 *
 * It may come from a stranger: its files are looked for as disks are (import/files.h), its size is
 * limited, and no checksum that was computed is shown.
 */
#ifndef CLUSTERCTL_IMPORT_OVF_MANIFEST_H
#define CLUSTERCTL_IMPORT_OVF_MANIFEST_H

#include "base/buf.h"
#include "clusterctl/import/files.h"

enum { MANIFEST_BYTES_MAX = 256 * 1024 };

struct ovf_manifest {
	char *name; /* of its file; NULL: the export has none */
	struct ovf_manifest_entry {
		char *name, *digest;      /* as they stand there */
		size_t algorithm;
		struct import_files file; /* path NULL: it is not here */
		uint64_t bytes;           /* of that file */
	} *entries;
	size_t entries_n;
	size_t unread_n; /* lines that are no checksum of a known kind */
};

/* description and ova: as for import_files_find(). -EINVAL with a sentence. */
int ovf_manifest_read(const char *description, const struct ova *ova, struct ovf_manifest *ret,
		      struct buf *why);
void ovf_manifest_free(struct ovf_manifest *manifest);

/* Reads the whole file of an entry, and writes nothing. -EBADMSG: it differs; else -errno. */
int ovf_manifest_check(const struct ovf_manifest_entry *entry);

#endif

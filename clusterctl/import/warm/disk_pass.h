/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A pass over one disk: it makes an image here equal to the disk at the old home.
 *
 * The checksums of the copy are taken from the file in each pass, so its content may be anything
 * before: a pass that was cut off needs no repair. Only tracking relies on an earlier pass.
 */
#ifndef CLUSTERCTL_IMPORT_WARM_DISK_PASS_H
#define CLUSTERCTL_IMPORT_WARM_DISK_PASS_H

#include "clusterctl/import/warm/reader.h"

struct warm_disk {
	char *name; /* there: vda, scsi0:0, nvram */
	char *from; /* as its description has it */
	char *file; /* of the copy */
	const char *format; /* of that: raw, qcow2 */
};

struct disk_pass {
	const struct warm_disk *disk;
	const char *path;    /* of the copy */
	bool is_last;	     /* the guest is off, and each block must be read */
	bool may_track;	     /* the old home may be asked to track changes */
	bool live;	     /* shows progress */
	const json_t *since; /* as the last pass has left it; NULL: all is compared */
};

/*
 * Returns when the copy is on its disk. *ret_report: {"disk", "size_bytes", "method", "why",
 * "read_bytes", "copied_bytes"}. *ret_since is for the next pass; NULL: changes are not tracked.
 */
bool disk_pass_run(const struct disk_pass *pass, struct warm_reader *reader, json_t **ret_report,
		   json_t **ret_since, struct buf *why);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers the web page's requests about the files below a directory, which are a guest's. Names
 * and contents are only data: no link is followed, and nothing outside the directory is opened.
 *
 * A path begins at that directory, which is "". A name may be any bytes, so a path is written as
 * in a URL, with %XX. The answers are lines of api/stream.h.
 */
#ifndef CLUSTERCTL_BACKUP_GUEST_FILES_H
#define CLUSTERCTL_BACKUP_GUEST_FILES_H

#include <jansson.h>
#include <stdint.h>

enum { GUEST_FILES_LISTED_MAX = 10000, GUEST_FILES_PIECE = 2 << 20 };

struct guest_files {
	int top;		/* the directory, which the caller closes */
	int download;		/* -1: none is under way */
	char *path;		/* of the download */
	uint64_t sent;
	struct running *tar;	/* writes the download of a folder */
};

/* {"complete", "files": [{"name", "path", "kind", "bytes", "modified_ms", "target"}]} */
json_t *guest_files_list(const struct guest_files *files, const char *path);
/*
 * {"base64", "last"}: the next piece of a file, or of a tar archive of a folder. The offset 0 ends
 * an earlier download; any other must be the number of bytes sent so far.
 */
json_t *guest_files_read(struct guest_files *files, const char *path, uint64_t offset);
void guest_files_end_download(struct guest_files *files);

#endif

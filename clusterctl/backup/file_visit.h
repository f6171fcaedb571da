/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A visit keeps a restore point open while an administrator looks at its files in the web page.
 * Opening takes a boot of libguestfs' VM, so a process stays, and answers on a socket that only
 * root reaches. Each request is a command of its own, and so its user's role is checked each time.
 *
 * The process ends on request, when nobody has asked for a while, or when a request hangs.
 */
#ifndef CLUSTERCTL_BACKUP_FILE_VISIT_H
#define CLUSTERCTL_BACKUP_FILE_VISIT_H

#include <jansson.h>
#include <sys/types.h>

#include "base/buf.h"

struct file_visit {
	char *directory;	/* in /run; its name ends with the id */
	const char *id;
	char *mount;		/* an empty directory in that one */
	int listener;
};

/* Takes one of the node's few places. -EBUSY or -errno, with a sentence. */
int file_visit_begin(struct file_visit *ret, struct buf *why);
/* Leaves a process that serves the held mount (guest_mount.h) in visit->mount. */
int file_visit_serve(struct file_visit *visit, struct buf *why);
/* Gives the place back, unless it is served. */
void file_visit_free(struct file_visit *visit);

/*
 * Takes {"do": "list", "read" or "close", "path", "offset"}, and returns the line of the answer
 * (guest_files.h).
 */
json_t *file_visit_ask(const char *id, json_t *request);

#endif

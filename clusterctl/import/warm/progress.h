/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Progress: what one pass leaves for the next, in a file beside the copies.
 *
 *	"guest"		whose disks they are
 *	"barred"	true from before this import bars the guest at its old home
 *	"since"		for each copy that is complete and tracked, what disk_pass_run() returned
 */
#ifndef CLUSTERCTL_IMPORT_WARM_PROGRESS_H
#define CLUSTERCTL_IMPORT_WARM_PROGRESS_H

#include <jansson.h>

/* A missing or damaged file reads as no progress, which costs time only. */
json_t *warm_progress_read(const char *directory);
/* Returns when it is on its disk; -errno. */
int warm_progress_write(const char *directory, const json_t *progress);

#endif

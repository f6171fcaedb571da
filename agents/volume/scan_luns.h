/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the LUNs that this node sees, and what is on them, to find one for a new volume. It writes
 * nothing and registers no key. Each LUN is read in a process of its own, so that one that hangs is
 * reported as silent and does not hide the others.
 */
#ifndef AGENTS_VOLUME_SCAN_LUNS_H
#define AGENTS_VOLUME_SCAN_LUNS_H

#include <stdint.h>

#include "csv/driver/lun.h"
#include "wire/schema.pb-c.h"

enum { SEEN_MS = 5000 }; /* for all of them together */

/* Where things are; { "", lun_open_to_read } is this machine. For tests. */
struct scan_place {
	const char *root;				/* above /sys and /dev */
	int (*open)(const char *path, struct lun **ret);	/* of a disk */
};

/*
 * By WWID; more than a list may have are only counted. cluster: whose volumes are ours. Must be
 * called by a process with one thread. The caller frees it with wire_free().
 */
Wire__Seen *seen_look(const struct scan_place *place, const char *cluster, uint64_t timeout_ms);

/* Fills in what is on one LUN that is open already. It blocks as long as the LUN does. */
void seen_look_into(struct lun *lun, const char *cluster, Wire__SeenLun *seen);

#endif

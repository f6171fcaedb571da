/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out where a portal leads, by a session of our own. The kernel, open-iscsi and dm-multipath
 * see nothing of it, and nothing is written: a wrong portal harms nothing.
 */
#ifndef CSV_STORAGE_ISCSI_PROBE_H
#define CSV_STORAGE_ISCSI_PROBE_H

#include "csv/iscsi_target.h"
#include "csv/status.h"
#include "csv/storage/scsi.h"

/* The name by which arrays admit this node: that of open-iscsi. -ENOENT and a sentence. */
int iscsi_probe_initiator(const char *root, char ret[ISCSI_TARGET_SIZE], char *why);

/* The WWID that the kernel would give the unit; "" if it has none. */
int iscsi_probe_wwid(struct scsi *scsi, char ret[VOLUME_WWID_SIZE]);

/*
 * Whether the portals of next can replace those of now, which has the login: each new one leads to
 * the LUN with that WWID, and at least one works. root: above /etc/iscsi. -errno and a sentence of
 * VOLUME_WHY_SIZE.
 */
int iscsi_probe_portals(const char *root, const struct volume_iscsi *now, const char *const *next,
			size_t next_n, const char *wwid, char *why);

#endif

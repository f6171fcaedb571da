/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A running VM is cloned from a temporary snapshot: its present images stop changing, are copied,
 * and take the guest's writes back afterwards. If clusterctl is killed, an ordinary snapshot
 * remains, and the result of the job names it.
 *
 * vm clone --snapshot copies a snapshot that exists, and leaves it. Nothing locks a snapshot: the
 * clone is given up if its record or its files have changed by the end of the copy.
 */
#ifndef CLUSTERCTL_IMPORT_SOURCE_SNAPSHOT_H
#define CLUSTERCTL_IMPORT_SOURCE_SNAPSHOT_H

#include "clusterctl/client/session.h"
#include "wire/limits.h"

struct source_snapshot {
	struct ctl *ctl;
	const char *vm;		/* its uuid, because the source may be renamed meanwhile */
	const char *vm_name;
	char name[WIRE_NAME_MAX + 1];
	json_int_t id;		/* of one that the user chose, whose name may come again; else 0 */
	bool may_exist;		/* a temporary one */
};

/* Names the snapshot, and asks whether the cluster would take it. source must outlive it. */
bool source_snapshot_plan(struct source_snapshot *snapshot, struct ctl *ctl, const json_t *source,
			  struct ctl_error *ret_error);
bool source_snapshot_take(struct source_snapshot *snapshot, struct ctl_error *ret_error);
/*
 * Chooses a snapshot that exists. The definition and the disks in source become those of the
 * snapshot. Returns its record, which source owns, or NULL with an error.
 */
const json_t *source_snapshot_choose(struct source_snapshot *snapshot, struct ctl *ctl,
				     json_t *source, const char *name, struct ctl_error *ret_error);
/* Returns its record, or NULL with an error if its images may have been written since. */
json_t *source_snapshot_read(const struct source_snapshot *snapshot, struct ctl_error *ret_error);
/* Removes it if it may exist, and warns if that fails. */
void source_snapshot_remove(struct source_snapshot *snapshot);

#endif

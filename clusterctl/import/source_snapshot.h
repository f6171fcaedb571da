/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A running VM is cloned from a temporary snapshot: its present images stop changing, are copied,
 * and take the guest's writes back afterwards. If clusterctl is killed, an ordinary snapshot
 * remains, and the result of the job names it.
 */
#ifndef CLUSTERCTL_IMPORT_SOURCE_SNAPSHOT_H
#define CLUSTERCTL_IMPORT_SOURCE_SNAPSHOT_H

#include "clusterctl/client/session.h"

struct source_snapshot {
	struct ctl *ctl;
	const char *vm;		/* its uuid, because the source may be renamed meanwhile */
	const char *vm_name;
	char name[sizeof("clone-12345678")];
	bool may_exist;
};

/* Names the snapshot, and asks whether the cluster would take it. source must outlive it. */
bool source_snapshot_plan(struct source_snapshot *snapshot, struct ctl *ctl, const json_t *source,
			  struct ctl_error *ret_error);
bool source_snapshot_take(struct source_snapshot *snapshot, struct ctl_error *ret_error);
/* Returns its record, or NULL with an error if its images may have been written since. */
json_t *source_snapshot_read(const struct source_snapshot *snapshot, struct ctl_error *ret_error);
/* Removes it if it may exist, and warns if that fails. */
void source_snapshot_remove(struct source_snapshot *snapshot);

#endif

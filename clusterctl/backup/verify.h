/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Verify: checks a point's sums, boots it on trial, judges that, and notes it in the point. */
#ifndef CLUSTERCTL_BACKUP_VERIFY_H
#define CLUSTERCTL_BACKUP_VERIFY_H

#include "backup/store.h"
#include "clusterctl/client/session.h"

enum verify_scope {
	VERIFY_SUMS,
	VERIFY_ALL,
	VERIFY_BOOT, /* only the rehearsal of a point that was just made; the point notes nothing */
};

/*
 * The caller has the point's lock. *ret has "result" (passed, failed, unknown), "text" and
 * "screenshot". False: this node could not find out anything, and the point notes no result.
 * The boot of a VM's newest point is its rehearsal (rehearsal.h). vm: its name in the cluster.
 */
bool verify_point(struct ctl *ctl, const char *vm, const struct backup_point *point,
		  const struct backup_catalogue *all, enum verify_scope scope, json_t **ret,
		  struct ctl_error *ret_error);

/* The date on which any of these points was last booted; 0: never. */
uint64_t verify_last_boot_ms(const struct backup_catalogue *all);

#endif

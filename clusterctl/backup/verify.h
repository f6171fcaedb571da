/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Verify: checks a point's sums, boots it on trial, judges that, and notes it in the point. */
#ifndef CLUSTERCTL_BACKUP_VERIFY_H
#define CLUSTERCTL_BACKUP_VERIFY_H

#include "backup/store.h"
#include "clusterctl/client/session.h"

/*
 * The caller has the point's lock. *ret has "result" (passed, failed, unknown), "text" and
 * "screenshot". False: this node could not find out anything, and the point notes no result.
 */
bool verify_point(struct ctl *ctl, const struct backup_point *point,
		  const struct backup_catalogue *all, bool only_sums, json_t **ret,
		  struct ctl_error *ret_error);

/* The date on which any of these points was last booted; 0: never. */
uint64_t verify_last_boot_ms(const struct backup_catalogue *all);

#endif

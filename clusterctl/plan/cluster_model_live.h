/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live: the cluster as it is now, as a snapshot (doc/planning.md). */
#ifndef CLUSTERCTL_PLAN_CLUSTER_MODEL_LIVE_H
#define CLUSTERCTL_PLAN_CLUSTER_MODEL_LIVE_H

#include "clusterctl/client/session.h"
#include "clusterctl/plan/cluster_model.h"

/*
 * Asks the daemon. A VM that is off and is to be off is left out, but for the one of that name,
 * which may be NULL. NULL on failure, with *ret_error.
 */
json_t *cluster_model_live_document(struct ctl *ctl, const char *but, struct ctl_error *ret_error);

/* The same, or what the file says if it is not NULL, ready to be planned with. */
struct cluster_model *cluster_model_live_or_file(struct ctl *ctl, const char *file, const char *but,
						 struct ctl_error *ret_error);

#endif

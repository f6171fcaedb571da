/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries out a plan, asking for as many migrations at once as the cluster's queue takes. A
 * migration that has no room yet, or whose VM is still on its way, waits for the earlier ones.
 */
#ifndef CLUSTERCTL_PLAN_EXECUTE_H
#define CLUSTERCTL_PLAN_EXECUTE_H

#include "clusterctl/client/session.h"
#include "clusterctl/plan/cluster_model.h"
#include "placement/plan.h"

/* The moves of the plan. After one that is refused no more are begun. Returns the exit. */
int plan_execute(struct ctl *ctl, const struct cluster_model *snapshot, const struct plan *plan);

#endif

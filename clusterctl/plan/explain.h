/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains what the planner found against a node, in words that follow "n1: ". */
#ifndef CLUSTERCTL_PLAN_EXPLAIN_H
#define CLUSTERCTL_PLAN_EXPLAIN_H

#include "base/buf.h"
#include "clusterctl/plan/cluster_model.h"
#include "placement/explain.h"

/* "at most 512 MiB free, but the VM needs 4352 MiB", "the best choice". */
void plan_explain_write(const struct cluster_model *snapshot, uint32_t vm, bool move,
			const struct explain_node *judged, struct buf *out);

/*
 * Why a VM that the plan has left without a place has none: "n1: not up; n2, n3: at most
 * 512 MiB free, but …". The board as the plan left it. Nodes that are to be
 * empty, or taken for dead, are left out.
 */
void plan_explain_write_all(const struct cluster_model *snapshot, struct assignment *assignment,
			    uint32_t vm, bool move, struct buf *out);

#endif

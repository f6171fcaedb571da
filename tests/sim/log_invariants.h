/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_LOG_INVARIANTS_H
#define TESTS_SIM_LOG_INVARIANTS_H

/*
 * The log invariants know what the nodes of a replica cluster cannot: each entry as it was first
 * applied. They inspect disks and replicas, and fail the run when something is wrong.
 */

#include "tests/sim/replica_cluster.h"

/* The next entry of the truth. */
void log_invariants_learn(struct replica_cluster *cluster, struct replica_cluster_truth invariants);
/* A node has applied an entry; context is the node. */
void log_invariants_applied(void *context, const struct toy *toy, uint64_t index, uint64_t epoch,
			    uint64_t digest);
/* Something was synced to a node's disk. */
void log_invariants_synced(struct replica_cluster_node *node);
/* After every event of a node. */
void log_invariants_check(struct replica_cluster *cluster, struct replica_cluster_node *node);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_REPLICA_CLUSTER_H
#define TESTS_SIM_REPLICA_CLUSTER_H

/*
 * A cluster of replicas in one process: real replicas, real frames, with a model of the group, of
 * the disks and of time. It knows the truth, which no node does, and checks it on every node after
 * every event:
 *
 *	- a committed entry stays, at its index, for ever, even if all power fails now and
 *	  just a majority of voters comes back; and a change of voters, if that is a majority of
 *	  the voters before it;
 *	- an epoch is opened by one round only, and holds all that was committed before it;
 *	- commands are applied in order, and states at the same index are the same;
 *	- a replica and the state above it agree on the voters;
 *	- no node is told to leave, unless a crash left entries behind a gap on a disk.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/idmap.h"
#include "clusterd/core/log/replica.h"
#include "tests/sim/model/disk.h"
#include "tests/sim/model/cpg_model.h"
#include "tests/sim/rng.h"
#include "tests/sim/toy.h"

enum { REPLICA_CLUSTER_NODES_MAX = 16 };

struct replica_cluster;

struct replica_cluster_node {
	struct replica_cluster *cluster;
	uint32_t id;
	bool up;
	uint64_t boot_id;
	uint64_t deadline_ms; /* 0 = none */
	struct disk *disk;
	bool lost; /* the disk is empty, perhaps still unnoticed */
	struct toy *toy;
	struct replica *replica;
	uint64_t told_epoch, told_commit; /* for the trace */
	uint64_t gap_batch;               /* cuts what came behind a gap; 0 = none */
	uint64_t checked_epoch;           /* last one seen open and ready here */
};

struct replica_cluster_truth {
	uint64_t epoch, digest, state;
};

/* A change of voters that was sent, and may have got into a log. */
struct replica_cluster_change {
	uint64_t base;
	struct voters voters;
};

struct replica_cluster_counts {
	uint64_t steps, views, crashes, wipes, opened, committed, changes, snapshots, cuts, refused;
};

struct replica_cluster {
	struct rng rng;
	uint64_t now_ms;
	uint32_t nodes_n, voters_n;
	size_t keep;           /* of the replicas' logs */
	uint64_t behind;       /* entries that a toy applies before it writes */
	bool disks_may_vanish; /* then fewer disks may hold what was committed */
	bool gap_on_disk;      /* then logs may contradict each other */
	struct cpg_model *cpg;
	struct replica_cluster_node nodes[REPLICA_CLUSTER_NODES_MAX];
	struct replica_cluster_truth *invariants; /* entry 1, 2, … */
	size_t truth_n, truth_cap;
	struct voters voters;        /* the last ones that are committed */
	struct voters voters_before; /* the voters that they replaced */
	struct replica_cluster_change *changes;
	size_t changes_n, changes_cap;
	struct idmap epochs; /* the round that opened each */
	uint64_t last_id;    /* for boot ids, disk ids, requests */
	struct replica_cluster_counts counts;
	struct buf *trace; /* records what happens, if set */
	char wrong[200];   /* the first thing found wrong; "" = nothing */
};

void replica_cluster_init(struct replica_cluster *cluster, uint64_t seed, uint32_t nodes,
			  uint32_t voters);
void replica_cluster_free(struct replica_cluster *cluster);
struct replica_cluster_node *replica_cluster_node(struct replica_cluster *cluster, uint32_t node);
uint64_t replica_cluster_new_id(struct replica_cluster *cluster);

/* Entry 1 on the disks of these nodes; known: with the disk ids of all voters. */
void replica_cluster_genesis(struct replica_cluster *cluster, uint64_t nodes, bool known);
/* Starts the daemon of a node, from its disk. */
void replica_cluster_boot(struct replica_cluster *cluster, uint32_t node);
/* `durable` batches still reach the disk. */
void replica_cluster_crash(struct replica_cluster *cluster, uint32_t node, size_t durable);
/* A node that is down gets a new, empty disk. */
void replica_cluster_wipe(struct replica_cluster *cluster, uint32_t node);

/* One event for a node each; false if there is nothing of the kind to do. */
bool replica_cluster_sync(struct replica_cluster *cluster, uint32_t node, size_t batches);
bool replica_cluster_tick(struct replica_cluster *cluster, uint32_t node);
/* The node is told of the ring alone: all nodes that are up. */
bool replica_cluster_ring(struct replica_cluster *cluster, uint32_t node);
/* A command that is not like any other; false if the replica does not take it. */
bool replica_cluster_propose(struct replica_cluster *cluster, uint32_t node);
/* The node's NodeReport, by which the disk of a voter becomes known that never took part. */
bool replica_cluster_report(struct replica_cluster *cluster, uint32_t node);
/*
 * A change to these voters (bit n - 1: node n) as far as anything is known of their disks; what is
 * here counts. False as well if it would change nothing.
 */
bool replica_cluster_change(struct replica_cluster *cluster, uint32_t node, uint64_t voters);

void replica_cluster_standing(struct replica_cluster *cluster, uint32_t node,
			      struct replica_standing *ret_standing);
/* The next deadline of a node that is up; 0 = none. */
uint64_t replica_cluster_deadline(const struct replica_cluster *cluster);
/*
 * All messages, disks and deadlines, in turns, until it is until_ms or later. In a millisecond
 * each node sends a message, delivers one and syncs what it had to.
 */
void replica_cluster_run(struct replica_cluster *cluster, uint64_t until_ms);
/* One view of all nodes that are up. */
void replica_cluster_gather(struct replica_cluster *cluster);
/*
 * This node's disk may be lost too: with it, those whose new disk no majority knows are still a
 * minority of each set of voters that may have a say, and another node knows of the cluster.
 */
bool replica_cluster_may_wipe(struct replica_cluster *cluster, uint32_t id);

void replica_cluster_fail(struct replica_cluster *cluster, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif

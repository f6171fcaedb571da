/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests rounds and epochs of small clusters, as traces of "time node what". */
#include <stdio.h>
#include <string.h>

#include "tests/sim/replica_cluster.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

/* Compares the trace since the last call. */
static void story(struct replica_cluster *cluster, int line, const char *expected)
{
	const char *told = buf_str(cluster->trace);

	if (strcmp(told, expected) != 0)
		fprintf(stderr, "%s:%d story:\n%s", __FILE__, line, told);
	CU_ASSERT_STRING_EQUAL(told, expected);
	CU_ASSERT_STRING_EQUAL(cluster->wrong, "");
	buf_reset(cluster->trace);
}

#define TRACE_EXPECT(cluster, expected) story(cluster, __LINE__, expected)

/* Nodes 1 … 3; the cluster was born on those in `knowing`. */
static void begin(struct replica_cluster *cluster, struct buf *trace, uint64_t knowing)
{
	replica_cluster_init(cluster, 1, 3, 3);
	replica_cluster_genesis(cluster, knowing, knowing == 7);
	for (uint32_t node = 1; node <= 3; node++)
		replica_cluster_boot(cluster, node);
	cluster->trace = trace;
}

/* The same, with epoch 2 open and entry 2 committed; that is left out of the trace. */
static void begin_open(struct replica_cluster *cluster, struct buf *trace)
{
	begin(cluster, trace, 7);
	replica_cluster_gather(cluster);
	replica_cluster_run(cluster, 100);
	CU_ASSERT_EQUAL(cluster->truth_n, 2);
	buf_reset(trace);
}

static void end(struct replica_cluster *cluster)
{
	buf_free(cluster->trace);
	replica_cluster_free(cluster);
}

static void test_birth(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };

	begin(&cluster, &trace, 1);
	replica_cluster_gather(&cluster);
	replica_cluster_run(&cluster, 50);
	TRACE_EXPECT(&cluster, "    1 n1 sees n1 n2 n3\n"
			       "    1 n1 sends sync-start\n"
			       "    1 n2 sees n1 n2 n3\n"
			       "    1 n3 sees n1 n2 n3\n"
			       "    1 n1 sends hello: promised 0, log 1:1, applied 1\n"
			       "    1 n2 sends hello: promised 0, log 0:0, applied 0\n"
			       "    1 n3 sends hello: promised 0, log 0:0, applied 0\n"
			       "    4 n1 sends close\n"
			       "    5 n1 sends log-chunk\n"
			       "    5 n1 sends ready\n"
			       "    6 n2 sends ready\n"
			       "    6 n3 sends ready\n"
			       "    8 n1 is in epoch 2, leader n1\n"
			       "    8 n2 is in epoch 2, leader n1\n"
			       "    8 n1 sends ack 2\n"
			       "    8 n2 sends ack 2\n"
			       "    8 n3 sends ack 2\n"
			       "    9 n3 is in epoch 2, leader n1\n"
			       "   11 n1 knows 2 committed\n"
			       "   11 n2 knows 2 committed\n"
			       "   11 n3 knows 2 committed\n");
	replica_cluster_propose(&cluster, 2);
	replica_cluster_run(&cluster, 100);
	TRACE_EXPECT(&cluster, "   50 n2 sends append\n"
			       "   50 n2 sends ack 3\n"
			       "   50 n3 sends ack 3\n"
			       "   51 n1 sends ack 3\n"
			       "   52 n2 knows 3 committed\n"
			       "   52 n3 knows 3 committed\n"
			       "   53 n1 knows 3 committed\n");
	end(&cluster);
}

static void test_waits_to_learn(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };
	uint32_t of[] = { 1, 2, 2 };
	struct replica_standing standing;

	begin(&cluster, &trace, 1);
	cpg_model_regroup(cluster.cpg, of, false, 0, 0);
	replica_cluster_run(&cluster, 50);
	replica_cluster_standing(&cluster, 1, &standing);
	CU_ASSERT_STRING_EQUAL(said_words(standing.why_not),
			       "no quorum: of the voters n1, n2 and n3, only n1 is here; "
			       "all must be, until n1, n2 and n3 took part once");
	replica_cluster_standing(&cluster, 3, &standing);
	CU_ASSERT_STRING_EQUAL(said_words(standing.why_not),
			       "no cluster yet: this node waits to learn of one");
	end(&cluster);
}

static void test_back_after_a_crash(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };

	begin_open(&cluster, &trace);
	replica_cluster_crash(&cluster, 1, 0);
	replica_cluster_gather(&cluster);
	replica_cluster_run(&cluster, 150);
	replica_cluster_propose(&cluster, 3);
	replica_cluster_run(&cluster, 200);
	TRACE_EXPECT(&cluster, "  100 n1 crashes\n"
			       "  100 n2 sees n2 n3\n"
			       "  100 n2 sends sync-start\n"
			       "  100 n3 sees n2 n3\n"
			       "  100 n2 sends hello: promised 2, log 2:2, applied 2\n"
			       "  100 n3 sends hello: promised 2, log 2:2, applied 2\n"
			       "  102 n2 sends close\n"
			       "  103 n2 sends ready\n"
			       "  103 n3 sends ready\n"
			       "  105 n2 is in epoch 3, leader n2\n"
			       "  105 n3 is in epoch 3, leader n2\n"
			       "  105 n2 sends ack 3\n"
			       "  105 n3 sends ack 3\n"
			       "  107 n2 knows 3 committed\n"
			       "  107 n3 knows 3 committed\n"
			       "  150 n3 sends append\n"
			       "  150 n3 sends ack 4\n"
			       "  151 n2 sends ack 4\n"
			       "  152 n3 knows 4 committed\n"
			       "  153 n2 knows 4 committed\n");
	replica_cluster_boot(&cluster, 1);
	replica_cluster_gather(&cluster);
	replica_cluster_run(&cluster, 250);
	TRACE_EXPECT(&cluster, "  200 n1 starts\n"
			       "  200 n1 sees n1 n2 n3\n"
			       "  200 n1 sends sync-start\n"
			       "  200 n2 sees n1 n2 n3\n"
			       "  200 n3 sees n1 n2 n3\n"
			       "  200 n1 sends hello: promised 2, log 2:2, applied 2\n"
			       "  200 n2 sends hello: promised 3, log 3:4, applied 4\n"
			       "  200 n3 sends hello: promised 3, log 3:4, applied 4\n"
			       "  203 n1 sends close\n"
			       "  204 n2 sends log-chunk\n"
			       "  204 n2 sends ready\n"
			       "  204 n3 sends ready\n"
			       "  206 n1 sends ready\n"
			       "  207 n2 is in epoch 4, leader n2\n"
			       "  207 n3 is in epoch 4, leader n2\n"
			       "  207 n2 sends ack 5\n"
			       "  207 n3 sends ack 5\n"
			       "  208 n1 sends ack 5\n"
			       "  209 n1 is in epoch 4, leader n1\n"
			       "  210 n2 knows 5 committed\n"
			       "  210 n3 knows 5 committed\n"
			       "  211 n1 knows 5 committed\n");
	end(&cluster);
}

/* An entry that only one node ever had is replaced when the others went on without it. */
static void test_tail_of_one(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };

	begin_open(&cluster, &trace);
	replica_cluster_propose(&cluster, 1);
	cpg_model_place(cluster.cpg, 1, false);
	cpg_model_deliver(cluster.cpg, 1);
	replica_cluster_sync(&cluster, 1, 1);
	CU_ASSERT_EQUAL(disk_last(cluster.nodes[0].disk), 3);
	replica_cluster_crash(&cluster, 1, 0);
	replica_cluster_crash(&cluster, 2, 0);
	replica_cluster_crash(&cluster, 3, 0);
	replica_cluster_boot(&cluster, 2);
	replica_cluster_boot(&cluster, 3);
	replica_cluster_gather(&cluster);
	replica_cluster_run(&cluster, 150);
	CU_ASSERT_EQUAL(cluster.truth_n, 3);
	buf_reset(&trace);
	replica_cluster_boot(&cluster, 1);
	replica_cluster_gather(&cluster);
	replica_cluster_run(&cluster, 200);
	TRACE_EXPECT(&cluster, "  150 n1 starts\n"
			       "  150 n1 sees n1 n2 n3\n"
			       "  150 n1 sends sync-start\n"
			       "  150 n2 sees n1 n2 n3\n"
			       "  150 n3 sees n1 n2 n3\n"
			       "  150 n1 sends hello: promised 2, log 2:3, applied 2\n"
			       "  150 n2 sends hello: promised 3, log 3:3, applied 3\n"
			       "  150 n3 sends hello: promised 3, log 3:3, applied 3\n"
			       "  153 n1 sends close\n"
			       "  154 n2 sends log-chunk\n"
			       "  154 n2 sends ready\n"
			       "  154 n3 sends ready\n"
			       "  156 n1 sends ready\n"
			       "  157 n2 is in epoch 4, leader n2\n"
			       "  157 n3 is in epoch 4, leader n2\n"
			       "  157 n2 sends ack 4\n"
			       "  157 n3 sends ack 4\n"
			       "  158 n1 sends ack 4\n"
			       "  159 n1 is in epoch 4, leader n1\n"
			       "  160 n2 knows 4 committed\n"
			       "  160 n3 knows 4 committed\n"
			       "  161 n1 knows 4 committed\n");
	CU_ASSERT_EQUAL(cluster.counts.cuts, 1);
	CU_ASSERT_EQUAL(disk_epoch(cluster.nodes[0].disk, 3), 3);
	end(&cluster);
}

/* A member that says nothing costs two seconds, once; it may be the lowest one. */
static void test_ghost(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };
	uint32_t of[] = { 1, 1, 1 };

	begin_open(&cluster, &trace);
	replica_cluster_crash(&cluster, 3, 0);
	cpg_model_regroup(cluster.cpg, of, false, 4, 4);
	replica_cluster_run(&cluster, 3000);
	TRACE_EXPECT(&cluster, "  100 n3 crashes\n"
			       "  100 n1 sees n1 n2 n3\n"
			       "  100 n1 sends sync-start\n"
			       "  100 n2 sees n1 n2 n3\n"
			       "  100 n1 sends hello: promised 2, log 2:2, applied 2\n"
			       "  100 n2 sends hello: promised 2, log 2:2, applied 2\n"
			       " 2102 n1 sends close\n"
			       " 2103 n1 sends ready\n"
			       " 2103 n2 sends ready\n"
			       " 2105 n1 is in epoch 3, leader n1\n"
			       " 2105 n2 is in epoch 3, leader n1\n"
			       " 2105 n1 sends ack 3\n"
			       " 2105 n2 sends ack 3\n"
			       " 2107 n1 knows 3 committed\n"
			       " 2107 n2 knows 3 committed\n");
	replica_cluster_crash(&cluster, 1, 0);
	replica_cluster_boot(&cluster, 3);
	cpg_model_regroup(cluster.cpg, of, false, 1, 1);
	replica_cluster_run(&cluster, 20000);
	TRACE_EXPECT(&cluster, " 3000 n1 crashes\n"
			       " 3000 n3 starts\n"
			       " 3000 n2 sees n1 n2 n3\n"
			       " 3000 n3 sees n1 n2 n3\n"
			       " 9000 n2 sends sync-start\n"
			       " 9001 n2 sends hello: promised 3, log 3:3, applied 3\n"
			       " 9001 n3 sends hello: promised 2, log 2:2, applied 2\n"
			       "11003 n2 sends close\n"
			       "11004 n2 sends log-chunk\n"
			       "11004 n2 sends ready\n"
			       "11005 n3 sends ready\n"
			       "11007 n2 is in epoch 4, leader n2\n"
			       "11007 n3 is in epoch 4, leader n2\n"
			       "11007 n2 sends ack 4\n"
			       "11007 n3 sends ack 4\n"
			       "11009 n2 knows 4 committed\n"
			       "11009 n3 knows 4 committed\n");
	end(&cluster);
}

/* The HELLO of node 3 gets lost: it is left out, and asks for another round. */
static void test_left_out(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };

	begin(&cluster, &trace, 7);
	replica_cluster_gather(&cluster);
	cpg_model_place(cluster.cpg, 1, false);
	cpg_model_deliver(cluster.cpg, 3);
	cpg_model_place(cluster.cpg, 3, true);
	buf_reset(&trace);
	replica_cluster_run(&cluster, 8000);
	TRACE_EXPECT(&cluster, "    1 n1 sends hello: promised 0, log 1:1, applied 1\n"
			       "    1 n2 sends hello: promised 0, log 1:1, applied 1\n"
			       " 2003 n1 sends close\n"
			       " 2004 n1 sends ready\n"
			       " 2004 n2 sends ready\n"
			       " 2006 n1 is in epoch 2, leader n1\n"
			       " 2006 n2 is in epoch 2, leader n1\n"
			       " 2006 n1 sends ack 2\n"
			       " 2006 n2 sends ack 2\n"
			       " 2008 n1 knows 2 committed\n"
			       " 2008 n2 knows 2 committed\n"
			       " 7004 n3 sends rejoin\n"
			       " 7006 n1 sends sync-start\n"
			       " 7007 n1 sends hello: promised 2, log 2:2, applied 2\n"
			       " 7007 n2 sends hello: promised 2, log 2:2, applied 2\n"
			       " 7007 n3 sends hello: promised 0, log 1:1, applied 1\n"
			       " 7010 n1 sends close\n"
			       " 7011 n1 sends log-chunk\n"
			       " 7011 n1 sends ready\n"
			       " 7011 n2 sends ready\n"
			       " 7012 n3 sends ready\n"
			       " 7014 n1 is in epoch 3, leader n1\n"
			       " 7014 n2 is in epoch 3, leader n1\n"
			       " 7014 n1 sends ack 3\n"
			       " 7014 n2 sends ack 3\n"
			       " 7014 n3 sends ack 3\n"
			       " 7015 n3 is in epoch 3, leader n1\n"
			       " 7017 n1 knows 3 committed\n"
			       " 7017 n2 knows 3 committed\n"
			       " 7017 n3 knows 3 committed\n");
	end(&cluster);
}

/* Too far behind for the log: the state, and what comes after it. */
static void test_snapshot(void)
{
	struct replica_cluster cluster;
	struct buf trace = { 0 };

	begin(&cluster, &trace, 7);
	replica_cluster_crash(&cluster, 3, 0);
	for (uint32_t node = 1; node <= 2; node++) {
		replica_cluster_crash(&cluster, node, 0);
		cluster.keep = 4;
		replica_cluster_boot(&cluster, node);
	}
	replica_cluster_gather(&cluster);
	for (uint32_t i = 1; i <= 20; i++) {
		replica_cluster_run(&cluster, 20 * i);
		replica_cluster_propose(&cluster, 1);
	}
	replica_cluster_run(&cluster, 500);
	buf_reset(&trace);
	replica_cluster_boot(&cluster, 3);
	replica_cluster_gather(&cluster);
	replica_cluster_run(&cluster, 600);
	TRACE_EXPECT(&cluster, "  500 n3 starts\n"
			       "  500 n1 sees n1 n2 n3\n"
			       "  500 n1 sends sync-start\n"
			       "  500 n2 sees n1 n2 n3\n"
			       "  500 n3 sees n1 n2 n3\n"
			       "  500 n1 sends hello: promised 2, log 2:22, applied 22\n"
			       "  500 n2 sends hello: promised 2, log 2:22, applied 22\n"
			       "  500 n3 sends hello: promised 0, log 1:1, applied 1\n"
			       "  503 n1 sends close\n"
			       "  504 n1 sends snap-chunk\n"
			       "  504 n1 sends snap-chunk\n"
			       "  504 n1 sends snap-chunk\n"
			       "  504 n1 sends ready\n"
			       "  504 n2 sends ready\n"
			       "  508 n3 knows 22 committed\n"
			       "  508 n3 sends ready\n"
			       "  509 n1 is in epoch 3, leader n1\n"
			       "  509 n2 is in epoch 3, leader n1\n"
			       "  509 n1 sends ack 23\n"
			       "  509 n2 sends ack 23\n"
			       "  509 n3 sends ack 23\n"
			       "  510 n3 is in epoch 3, leader n1\n"
			       "  512 n1 knows 23 committed\n"
			       "  512 n2 knows 23 committed\n"
			       "  512 n3 knows 23 committed\n");
	CU_ASSERT_EQUAL(cluster.counts.snapshots, 1);
	CU_ASSERT_EQUAL(cluster.nodes[2].toy->index, cluster.truth_n);
	end(&cluster);
}

UNIT_MAIN("clusterd/core/log/view_change", { "birth", test_birth },
	  { "waits to learn", test_waits_to_learn },
	  { "back after a crash", test_back_after_a_crash }, { "tail of one", test_tail_of_one },
	  { "ghost", test_ghost }, { "left out", test_left_out }, { "snapshot", test_snapshot })

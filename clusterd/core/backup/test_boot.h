/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BACKUP_TEST_BOOT_H
#define CLUSTERD_CORE_BACKUP_TEST_BOOT_H

/*
 * The test boot of a VM's newest restore point is the rehearsal of its failover. A clusterctl boots
 * it (clusterctl/backup/trial.h), and reports the result, which becomes Vm.test_boot.
 *
 * A user can order one for another node. The order is a job (../job/job.h) whose command the
 * daemon of that node starts, so it is listed, cancelled and lost like any other job.
 *
 * The planner does not know of a test guest, so none keeps a VM from a node. The command asks for
 * an obstacle twice a second, and ends its guest if there is one.
 */

#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"

/* The running job that the node's daemon has to carry out; NULL: none. A node has at most one. */
const Wire__Operation *test_boot_order(const struct state *state, uint32_t node);

/* NULL, or a clause in room that says to which work a test guest on the node has to give way. */
const char *test_boot_obstacle(const struct state *state, uint32_t node, uint64_t wall_ms,
			       char *room, size_t size);
/* The node's memory that no VM has or has been promised. */
uint64_t test_boot_spare_mib(const struct state *state, const struct loads *loads,
			     const Wire__Node *node);

struct test_boot_place {
	uint32_t failover_node;	/* where the VM would restart; 0: nowhere, or it does not run */
	uint32_t node;		/* where it is rehearsed; 0: no node reaches its store */
	char why[512];		/* a clause that says why that is not the failover node; or "" */
};
/* ready: the nodes whose daemons take part. */
void test_boot_place(const struct state *state, const struct loads *loads, uint64_t ready,
		     const Wire__Vm *vm, struct test_boot_place *ret);

/* The last test boot if its times stand in for a real boot that was never timed; else NULL. */
const Wire__TestBoot *test_boot_estimate(const Wire__Vm *vm);

#endif

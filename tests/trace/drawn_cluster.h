/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_TRACE_DRAWN_CLUSTER_H
#define TESTS_TRACE_DRAWN_CLUSTER_H

/*
 * A world that a seed has drawn, and the failures of clusterctl survives as they happen to it. It
 * has 2 to 5 nodes with any kinds of proofs, broken devices, failure domains, VMs with rules, and
 * perhaps a drain or a migration under way. A device that works was tested, because the forecast
 * counts on no other.
 */

#include "base/buf.h"
#include "tests/trace/world.h"

enum { DRAWN_NODES = 5, DRAWN_VMS = 7 };
extern const char *const drawn_vms[DRAWN_VMS];

/* The seeds from this one on draw full nodes, and VMs that yield. */
enum { DRAWN_TIGHT_SEEDS = 1000000 };

struct drawn {
	uint64_t seed;
	struct world *world;
	unsigned nodes_n, vms_n;
	unsigned planned; /* a node that is yet to be drained; 0: none */
	bool is_planned_off;
	struct buf told; /* what was drawn, in words */

	char domains[DRAWN_NODES + 1]; /* by node: the letter of its domain, or 0 */
	bool has_bmc[DRAWN_NODES + 1]; /* its fence device loses power with it */
	bool on_volume[DRAWN_VMS], on_bridge[DRAWN_VMS];
	uint64_t without_volume, without_uplink; /* bit n-1 = node n */
};

void drawn_begin(struct drawn *drawn, uint64_t seed);
void drawn_end(struct drawn *drawn);
/* A node that is on, and stays on while the planned work is done. */
unsigned drawn_desk(const struct drawn *drawn);
/* The drain leaves VMs that cannot move on the node, or stops them before it is switched off. */
void drawn_do_planned(struct drawn *drawn);

/* failure: as clusterctl survives names it. Migrations that were held up go on. */
void drawn_cause(struct drawn *drawn, const char *failure);
/* The node on which the VM runs, and is not cut off from its disks; 0: none. */
unsigned drawn_runs(const struct drawn *drawn, const char *vm);
/* Whether a node has a quorum. */
bool drawn_goes_on(const struct drawn *drawn);
/* Whether the failure has taken the VM's volume or uplink from that node. */
bool drawn_is_struck(const struct drawn *drawn, const char *vm, unsigned node);

struct drawn_before {
	unsigned node; /* on which the VM runs; 0: none */
	uint64_t last_op, wall_ms;
};
struct drawn_before drawn_look(struct drawn *drawn, const char *vm);
bool drawn_has_restarted(struct drawn *drawn, const char *vm, const struct drawn_before *before);
/* The time from that look until the VM began to run where it is; UINT64_MAX: it does not run. */
uint64_t drawn_back_ms(struct drawn *drawn, const char *vm, const struct drawn_before *before);
void drawn_print_vms(struct drawn *drawn);

#endif

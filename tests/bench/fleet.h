/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_BENCH_FLEET_H
#define TESTS_BENCH_FLEET_H

/*
 * A fleet is what the leader knows when it balances: the records of equal nodes and running VMs,
 * and their load reports. Migrations take no time. The VM at position v is vm<v>, with id v + 1.
 */

#include "clusterd/core/balance/balance.h"
#include "placement/cluster.h"

struct fleet {
	struct state *state;
	struct loads loads;
	struct balance_view view;
	uint32_t nodes_n, vms_n;
	uint32_t *on;			/* the node of each VM */
	/* The next reports. `cpu` is the demand; of a node, that beside its VMs. */
	Wire__Load nodes[PLAN_NODES + 1];
	Wire__GuestLoad *vms;		/* one with `vm` 0 is left out */
};

struct fleet *fleet_new(uint32_t nodes_n, uint32_t cpus, uint64_t memory_mib);
void fleet_free(struct fleet *fleet);
void fleet_set(struct fleet *fleet, enum setting_id id, const char *value);
void fleet_add(struct fleet *fleet, uint32_t node, uint64_t memory_mib, uint32_t cpu);
/* Returns a copy of a VM's record, which fleet_put() stores and frees. */
Wire__Vm *fleet_open(const struct fleet *fleet, uint32_t vm);
void fleet_put(struct fleet *fleet, Wire__Vm *vm);
/* A VM has one vCPU at first, and never more than its node has CPUs. */
void fleet_set_vcpus(struct fleet *fleet, uint32_t vm, uint32_t vcpus);

/* So much time passes, and all nodes report. On a saturated node, all VMs slow down equally. */
void fleet_report(struct fleet *fleet, uint32_t ms);
void fleet_move(struct fleet *fleet, const struct balance_move *move);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_LOAD_REPORTS_H
#define CLUSTERD_CORE_PLACEMENT_LOAD_REPORTS_H

/*
 * Reports of what nodes and VMs use. Every node reports to all others, several times in each window
 * (balance.window_s), in the one order of the group; so all know the same, and a new leader knows
 * what the last one did. They are kept in memory alone and are no part of the state: apply may not
 * ask.
 */

#include "base/idmap.h"
#include "clusterd/core/state/state.h"
#include "placement/load.h"

enum { LOADS_PAST_WINDOWS = 64 };

/* The last report; NULL: nothing yet. */
struct node_load {
	struct load load;
	struct load own;		/* the CPU load that no guest caused */
	Wire__Load *told;		/* without its guests */
	uint16_t past[LOADS_PAST_WINDOWS];	/* CPU usage in thousandths, the latest first */
	uint32_t past_n;
	uint64_t departures;		/* bit n + 1: a VM left it during past[n]; bit 0: since */
	uint64_t cpu_strain_ms, memory_strain_ms;	/* how long it has lasted: wire/strain.h */
	uint64_t memory_waited_us;	/* during that strain */
	uint64_t left_ms;		/* when one of its VMs last turned up on another node */
};
struct vm_load {
	struct load load;		/* on a saturated node, LOAD_CPU is what it asked for */
	uint32_t node;			/* that has last reported it */
	uint32_t expected, deviation;	/* its CPU load, as placement counts it */
	uint64_t resident_mib;		/* what its QEMU has; while it only wavers, the most … */
	uint64_t of_mib;		/* … and of which that is: what its guest was given */
	Wire__GuestLoad *told;
};

struct loads {
	struct node_load nodes[65];	/* by id */
	struct idmap vms;		/* by id: struct vm_load */
	struct idmap facts;		/* by id of the VM (clusterd/core/trouble/guest_facts.h) */
};

void loads_free(struct loads *loads);

/* Takes a node's load report. If two nodes have a guest, its owner's report counts. */
void loads_hear(struct loads *loads, const struct state *state, uint32_t node,
		const Wire__Load *told, uint64_t now_ms);

/*
 * Starts a VM's forecast from stored history: the mean and the variance of its CPU load in windows
 * of the last hours, in thousandths of a processor. Does nothing once the reports know better.
 */
void loads_seed(struct loads *loads, uint64_t vm, uint32_t mean, uint64_t variance);

/* Is what is known of the node, or of the VM, of now? Else NULL. */
const struct node_load *loads_node(const struct loads *loads, const struct state *state,
				   uint32_t node, uint64_t now_ms);
const struct vm_load *loads_vm(const struct loads *loads, const struct state *state, uint64_t vm,
			       uint64_t now_ms);

/*
 * The same at any age, for placement: the last report is the best guess, and a restarted VM will
 * behave as before. NULL: no report, or loads is NULL.
 */
const struct node_load *loads_last_of_node(const struct loads *loads, uint32_t node);
const struct vm_load *loads_last_of_vm(const struct loads *loads, uint64_t vm);

/* The CPU load that the VM has asked for: what it got, and what its vCPUs have waited for. */
uint32_t loads_demand(const Wire__GuestLoad *told, const Wire__Vm *vm);
/* The part of a guest's memory that goes along when it moves: not what it has never touched. */
uint64_t loads_touched_mib(const struct vm_load *load, const Wire__Vm *vm);

/* The length of a window, and the interval of reports. */
uint32_t loads_window_ms(const struct state *state);
uint32_t loads_report_ms(const struct state *state);

/* Strain that has lasted so long is not a spike. */
uint32_t loads_severe_ms(const struct state *state);
/* The time between two rounds of the balancer, which is short while a node's strain is new. */
uint32_t loads_balance_ms(const struct loads *loads, const struct state *state, uint64_t now_ms);

#endif

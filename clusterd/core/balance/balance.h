/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_BALANCE_H
#define CLUSTERD_CORE_BALANCE_BALANCE_H

/*
 * Balance: which VMs should leave nodes that have been too busy for a while, by the settings
 * balance.* and the nodes' reports (load_reports.h). From records to the planner
 * (placement/offload.h), and back in words. A function of what it is given: all nodes come to the
 * same.
 */

#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"

enum balance_mode { BALANCE_OFF, BALANCE_RECOMMEND, BALANCE_AUTOMATIC };
enum balance_mode balance_mode(const struct state *state);

struct balance_view {
	const struct state *state;
	const struct loads *loads;
	uint64_t ready;			/* nodes whose daemons are in the open epoch */
	uint64_t now_ms;		/* by which the loads came */
	uint64_t clock_ms;		/* the cluster's clock */
};

struct balance_move {
	uint64_t vm;
	uint32_t from, to;
	Wire__VmMove__Cause cause;
	Wire__Relief relief;
	char why[400];			/* "n1 has been 92 % busy for 15 min, and will be 64 %" */
};

/* Something that is wrong, and that no migration can put right now. */
struct balance_finding {
	uint64_t vm;			/* 0: it is about the node */
	uint32_t node;
	char text[600];			/* a whole sentence with its subject */
};

enum { BALANCE_MOVES_MAX = 16 };

/* The best one first. Each can be carried out when those before it have been. */
size_t balance_moves(const struct balance_view *view, struct balance_move *ret, size_t max);

/* For apply: the VM leaves its node for that. */
void balance_note(Wire__Vm *vm, uint32_t from, uint64_t clock_ms);

#endif

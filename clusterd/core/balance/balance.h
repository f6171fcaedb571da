/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_BALANCE_H
#define CLUSTERD_CORE_BALANCE_BALANCE_H

/*
 * The balancer plans all optional migrations, in their order of precedence and within what the
 * arbiter permits (arbiter.h). pressure.h finds those that the load reports call for, and order.h
 * those that the records do. It is a function of what it is given, so any node can show the plan.
 */

#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"

enum balance_mode { BALANCE_OFF, BALANCE_RECOMMEND, BALANCE_AUTOMATIC };
enum balance_mode balance_mode(const struct state *state);
/*
 * Returns NULL, or why the cluster starts no optional migration itself. The mode that clusterctl
 * create has chosen counts only where that is safe for Corosync; an administrator's always counts.
 */
const char *balance_why_not_automatic(const struct state *state);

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
	bool is_about_storage;
	char text[600];			/* a whole sentence with its subject */
};

static inline bool balance_is_for_pressure(Wire__VmMove__Cause cause)
{
	return cause >= MOVE_CAUSE(MEMORY) && cause <= MOVE_CAUSE(LOAD);
}

/* The expected time for copying the VM's memory to that node. */
uint64_t balance_copy_s(const struct balance_view *view, const Wire__Vm *vm, uint32_t to);
/* The preferred nodes that the VM had to leave within the last week. */
uint64_t balance_preferred_left(const Wire__Vm *vm, uint64_t clock_ms);

enum { BALANCE_MOVES_MAX = 16, BALANCE_FINDINGS_MAX = 32 };

struct balance_decision {
	char waits[ARBITER_WHY_SIZE];	/* why optional migrations wait; "": they do not */
	bool is_held;			/* all of them wait, so the moves are only advice */
	/* The most important one is first. Moves that are no advice can all begin at once. */
	struct balance_move moves[BALANCE_MOVES_MAX];
	struct balance_finding findings[BALANCE_FINDINGS_MAX];
	size_t moves_n, findings_n;
	uint64_t have_share;		/* nodes that wanted theirs (comeback.h) */
	uint64_t outranked;		/* the VM whose migration is in the way; 0: none */
};

/* explains: there are findings about rules and shares, too. */
void balance_decide(const struct balance_view *view, bool explains, struct balance_decision *ret);
/* Returns only the moves of a decision, and none if they are held back. */
size_t balance_moves(const struct balance_view *view, struct balance_move *ret, size_t max);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_ORDER_H
#define CLUSTERD_CORE_BALANCE_ORDER_H

/*
 * Order is the part of the balancer that goes by the records: rules, failover capacity, preferred
 * nodes, and the share of a node that has come back. It translates for placement/repair.h.
 */

#include "clusterd/core/balance/balance.h"
#include "clusterd/core/placement/projected.h"
#include "placement/repair.h"

struct order {
	const struct balance_view *view;
	struct projected_usage projected;
	uint64_t targets;		/* nodes that may get optional migrations */
	uint64_t failing;		/* arbiter_failing_nodes() */
	struct failover_set *sets;	/* before any planned move; NULL: not looked at yet */
	size_t sets_n;
	uint64_t work;			/* restarts that were planned to check moves */
};

/* The order must stay where it is in memory. */
void order_init(struct order *order, const struct balance_view *view);
void order_done(struct order *order);

/* Finds a migration for RULE, HEADROOM, PREFERENCE or SHARE, and changes nothing. */
bool order_next(struct order *order, Wire__VmMove__Cause cause, const struct movable *movable,
		struct balance_move *ret);
/*
 * Counts a migration of any cause in later answers. Returns false instead if the cluster would no
 * longer have the capacity for a failure that it has now.
 */
bool order_accept(struct order *order, const struct balance_move *move);
/* Whether those checks have taken that much of the work for which the daemon may wait. */
bool order_is_spent(const struct order *order, unsigned percent);

/* The nodes that want their share, and have it. */
uint64_t order_satisfied(struct order *order);
/* Lists what is out of order and has no migration, with the reason. */
size_t order_findings(struct order *order, const struct movable *movable,
		      struct balance_finding *ret, size_t max);

/* The present value of the figure that order_next() promised to lower. The VM must exist. */
uint32_t order_measure(const struct balance_view *view, const Wire__Operation *op);

#endif

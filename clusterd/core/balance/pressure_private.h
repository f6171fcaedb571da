/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_PRESSURE_PRIVATE_H
#define CLUSTERD_CORE_BALANCE_PRESSURE_PRIVATE_H

/* What the files of pressure.h share. */

#include "clusterd/core/balance/pressure.h"
#include "clusterd/core/placement/usage.h"
#include "placement/offload.h"

/* A sign of pressure in the reports. */
struct sign {
	struct offload_need need;
	enum load_figure figure;
	uint64_t lasted_ms;
	int64_t urgency;		/* among signs of its kind */
	bool is_futile;			/* its cause is not the node, so no migration helps */
	bool is_exhausted;		/* pressure_next() has found nothing for it */
};

struct pressure {
	const struct balance_view *view;
	const struct node_load *nodes[PLAN_NODES];	/* n-1 is node n; NULL: not known */
	struct sign *signs;
	size_t signs_n, signs_room;
	/* Apart from the thresholds, the rest is filled in only when it is needed. */
	struct offload offload;
	struct node_usage layout;
	uint64_t unsettled;		/* nodes that a VM leaves, or has left within a window */
};

/* pressure_signs.c: reads the signs from the reports. That is cheap. */
void pressure_read_signs(struct pressure *pressure);
/* Finds the futile signs and the pressed nodes, and sorts the signs. It needs the offload. */
void pressure_weigh_signs(struct pressure *pressure);
/* In how many of its last windows in a row the node was above `high`, up to LOAD_WINDOWS. */
unsigned pressure_hot_windows(const struct pressure *pressure, uint32_t node);
/* Does the sign still call for a migration, after those that are planned or under way? */
bool pressure_sign_holds(const struct pressure *pressure, const struct sign *sign);

/* pressure_words.c */
void pressure_describe_move(const struct pressure *pressure, const struct sign *sign,
			    const struct offload_move *move, struct balance_move *ret);
void pressure_describe_finding(const struct pressure *pressure, const struct sign *sign,
			       enum offload_outcome outcome, struct balance_finding *ret);

static inline const Wire__Vm *pressure_vm(const struct pressure *pressure, size_t position)
{
	return state_at(pressure->view->state, WIRE__TABLE__TABLE_VM, position);
}

static inline const struct vm_load *pressure_vm_load(const struct pressure *pressure,
						     const Wire__Vm *vm)
{
	const struct balance_view *view = pressure->view;

	return loads_vm(view->loads, view->state, vm->id, view->now_ms);
}

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_PRESSURE_H
#define CLUSTERD_CORE_BALANCE_PRESSURE_H

/*
 * Pressure is the part of the balancer that goes by measurements: nodes and VMs that are short of
 * CPU or memory, or soon will be. It translates load reports for the planner (placement/offload.h),
 * and the planner's answer into words. A VM is named by its position in the state's table.
 */

#include "clusterd/core/balance/balance.h"
#include "placement/movable.h"

struct pressure;

/* The view must outlive it. */
struct pressure *pressure_new(const struct balance_view *view);
void pressure_free(struct pressure *pressure);

/*
 * Finds the most urgent migration, with the cause MEMORY, WAIT or LOAD, and changes nothing.
 * Returns false if no migration is worth its cost.
 */
bool pressure_next(struct pressure *pressure, const struct movable *movable,
		   struct balance_move *ret);
/* Counts a planned migration, whatever its cause, in all later answers. */
void pressure_moved(struct pressure *pressure, uint32_t vm, uint32_t to);
/* Returns those of the nodes whose load is known, and which could run the VM without pressure. */
uint64_t pressure_calm(struct pressure *pressure, uint32_t vm, uint64_t among);

/* Lists the nodes and VMs that suffer although no migration is planned, with the reason. */
size_t pressure_unrelieved(struct pressure *pressure, const struct movable *movable,
			   struct balance_finding *ret, size_t max);
/* Lists what that leaves out: on each node, the VM that suffers most from slow storage. */
size_t pressure_slow_disks(const struct pressure *pressure, struct balance_finding *ret,
			   size_t max);

/*
 * Reads the present value of a figure that pressure_next() promised to lower on the node `from`,
 * over about the last window. Returns false if there is no current report.
 */
bool pressure_measure(const struct balance_view *view, const Wire__Relief *relief, uint32_t from,
		      uint32_t *ret_value);

#endif

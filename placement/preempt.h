/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_PREEMPT_H
#define PLACEMENT_PREEMPT_H

/*
 * Makes room for a unit without a place by moving running VMs, or by stopping ones of lower
 * priority where that is permitted. It takes the least important VMs, and of these the least memory
 * that suffices.
 */

#include "placement/node_vms.h"
#include "placement/vm_group.h"

/*
 * Adds the steps to the plan, and returns the node that has room for the unit then; 0 if there is
 * no way. `stops`: VMs below this priority are stopped for it; INT_MIN: none is, others move.
 * `tenants` are those that may have to go.
 */
uint32_t preempt_make(struct assignment *assignment, const struct node_vms *node_vms,
		      const struct vm_group *unit, int stops, struct plan *plan);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_VM_GROUP_H
#define PLACEMENT_VM_GROUP_H

/*
 * A unit is placed as a whole: a VM, or several that must be together. For use inside placement/.
 */

#include "placement/assignment.h"
#include "placement/plan.h"

struct vm_group {
	uint32_t *vms;			/* important ones first, of those the small ones */
	size_t vms_n;
	int64_t takes[PLAN_RESOURCES];
	int priority;
	int mostly;			/* the resource of which it takes the largest part */
	int64_t size;			/* that part, as of assignment_size() */
	uint64_t may;			/* nodes, whatever is on them */
	uint32_t node;			/* where it sits; 0: nowhere */
	enum plan_reason reason;	/* why there */
	bool busy;			/* it must not be pushed while others are */
};

struct vm_groups {
	struct vm_group *all;
	size_t n;
	uint32_t *vms;			/* of all of them */
	uint64_t *was;			/* where each of these was */
	bool move;			/* from there */
};

/* In the order in which they are placed. Takes the VMs off the board. */
void vm_groups_make(struct assignment *assignment, const uint32_t *vms, size_t n, bool move,
		    struct vm_groups *ret);
void vm_groups_free(struct vm_groups *units);

/* The nodes among these on which it could sit now. */
uint64_t vm_group_open(struct assignment *assignment, const struct vm_group *unit, uint64_t among);
/*
 * The best one: where all rules are kept, if there is one; of those the first preferred one, else
 * the one that would be least full. 0: there is none.
 */
uint32_t vm_group_choose(struct assignment *assignment, const struct vm_group *unit,
			 enum plan_reason *ret_reason);
void vm_group_sit(struct assignment *assignment, struct vm_group *unit, uint32_t node,
		  enum plan_reason reason);
void vm_group_rise(struct assignment *assignment, struct vm_group *unit);
/* Leaves out all but the first n of its VMs; or takes them in again. Not while it sits. */
void vm_group_cut(struct assignment *assignment, const struct vm_groups *units,
		  struct vm_group *unit, size_t n);

#endif

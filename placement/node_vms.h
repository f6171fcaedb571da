/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_NODE_VMS_H
#define PLACEMENT_NODE_VMS_H

/* The VMs of each node, found in one pass over all VMs. */

#include "placement/assignment.h"

struct node_vms {
	uint32_t *vms;			/* by node, then by position */
	size_t first[PLAN_NODES + 1];	/* of node n at n - 1; at n of the next one */
};

/* A VM that is on several is a tenant of the lowest. Later changes of the board are not seen. */
void node_vms_find(const struct assignment *assignment, struct node_vms *ret);
void node_vms_free(struct node_vms *node_vms);

#endif

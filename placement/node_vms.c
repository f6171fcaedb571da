/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/node_vms.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void node_vms_find(const struct assignment *assignment, struct node_vms *ret)
{
	size_t next[PLAN_NODES];

	*ret = (struct node_vms){ .vms = mem_new_array(uint32_t, assignment->of->vms_n) };
	for (size_t v = 0; v < assignment->of->vms_n; v++)
		if (assignment->on[v])
			ret->first[plan_lowest(assignment->on[v])]++;
	for (size_t n = 0; n < PLAN_NODES; n++)
		ret->first[n + 1] += ret->first[n];
	memcpy(next, ret->first, sizeof(next));
	for (uint32_t v = 0; v < assignment->of->vms_n; v++)
		if (assignment->on[v])
			ret->vms[next[plan_lowest(assignment->on[v]) - 1]++] = v;
}

void node_vms_free(struct node_vms *node_vms)
{
	free(node_vms->vms);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_MOVABLE_H
#define PLACEMENT_MOVABLE_H

/*
 * Where a running VM may be migrated now, apart from capacity and rules. The first answer about a
 * VM is expensive, so a planner asks only about a VM that would otherwise be its best choice.
 */

#include <stdint.h>

struct movable {
	uint64_t (*nodes)(void *userdata, uint32_t vm);
	void *userdata;
};

static inline uint64_t movable_nodes(const struct movable *movable, uint32_t vm)
{
	return movable->nodes(movable->userdata, vm);
}

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_PACK_H
#define PLACEMENT_PACK_H

/*
 * Packs VMs when room is scarce: as many as possible of one priority find a place. VMs placed
 * before keep a place, but perhaps another one. If the only VMs left over would find no place even
 * alone, the others stay where they are.
 *
 * It uses best fit in descending order. A unit without a place may push another one to another
 * node, and that one a third. If not all fit that way, all are placed again from the beginning. If
 * there is no solution for all, as many as possible are placed, which are the small ones.
 */

#include "placement/vm_group.h"

struct pack {
	struct assignment *assignment;
	struct vm_group *units;		/* the first ones may be pushed … */
	size_t from, to;		/* … and these are to sit; some do */
	bool makes_room;		/* there is a way to make more: leave large pieces */
	uint64_t effort;		/* evaluations for each way that is tried */
	bool gave_up;			/* that was not enough for one of them */
	/* its own */
	uint64_t limit;
	size_t *by_size;		/* units, the largest first */
	bool *wanted;			/* by unit: it had a seat, or could have one */
};

void pack_units(struct pack *pack);

#endif

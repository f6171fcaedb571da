/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_DRAIN_PROGRESS_H
#define CLUSTERD_CONTROL_DRAIN_PROGRESS_H

/*
 * How far a node is that is drained, and when it will be over: from the memory of its VMs and from
 * how fast the network carried others. Pure, as derived_state.h.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/control/derived_state.h"

struct drain_progress {
	uint64_t vms, left;	/* that were to go, and that have yet to */
	uint64_t ms;		/* so long it takes, about; 0 = not known */
	bool partly;		/* of some VMs nothing is known: it takes longer */
};
/* False: it is not being drained. */
bool drain_progress(const struct view_source *source, const Wire__Node *node,
		    struct drain_progress *ret);
/* The same in words: "3 of 12 VMs have yet to leave it, which takes about 2 min". */
void drain_say(const struct drain_progress *progress, char *ret_text, size_t size);

/* The memory of a guest that has to be copied when it moves, in MiB. */
uint64_t drain_memory(const struct view_source *source, const Wire__Vm *vm);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_REVERT_PLACE_H
#define CLUSTERD_CORE_VM_SNAPSHOT_REVERT_PLACE_H

/* A revert discards what a VM has now, and brings back hardware that no node may have any more. */

#include "clusterd/core/placement/place.h"

/* False with a sentence: the VM is to run after that revert, and no node could run it. */
bool revert_has_place(const struct state *state, const struct loads *loads, uint64_t ready,
		      const Wire__SnapshotAsk *ask, char *ret_why, size_t size);

/* Writes a warning if the VM stays off after that revert, and no node could start it. */
void revert_warn_of_place(const struct state *state, const struct loads *loads, uint64_t ready,
			  const Wire__SnapshotAsk *ask, char *ret_why, size_t size);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VOLUME_MARK_H
#define CLUSTERD_CORE_VOLUME_MARK_H

/*
 * The mark of a directory volume tells it from the empty directory below a missing mount. The
 * record names one mark, and a node has the volume only if it finds that (file/volume_mark.h).
 *
 * No mark is ever written to two directories, so nodes that find it see the same files:
 *
 *   - volume add and volume mark write a random one on their node, and then put it on record.
 *   - A volume without a mark gets one by a proof. A node writes a random mark where it sees the
 *     files of more than half of the volume's nodes, and reports it. The first such report puts its
 *     mark on record. Until then the volume is known by its path, as it is below feature level 4.
 *
 * A node without the mark has not lost the volume (stranded.h): the mark may merely be deleted, and
 * that must not stop a guest. A backup store has a guard of its own (backup/store.h).
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

enum { MARK_DIGITS = 16, MARK_SIZE = MARK_DIGITS + 1 };

/* Whether a volume is of the kind that has a mark. */
bool mark_is_for(const Wire__Volume *volume);
/* Whether the volume is of that kind, and has none yet. */
bool mark_is_awaited(const Wire__Volume *volume);

/* The name of the files by which the nodes prove that they share the volume. Returns ret_name. */
char *mark_proof_name(const struct state *state, const Wire__Volume *volume,
		      char ret_name[MARK_SIZE]);
/* How many nodes that proof takes; 0 if the node has no part in one. */
uint32_t mark_provers(const struct state *state, const Wire__Volume *volume, uint32_t node);

#endif

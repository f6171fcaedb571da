/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VOLUME_STALE_IMAGE_H
#define CLUSTERD_CORE_VOLUME_STALE_IMAGE_H

/*
 * A leftover is a file of saved memory that no VM's record names any more. It stands in the record
 * of its volume until a node has removed it, or no node that reaches the volume finds it there:
 * that one of them does not is no evidence, for what is mounted there may be something else.
 *
 * It can be removed at any time and by any node, however late. Its name has the log entry in it
 * that began the save, so no record will ever name it again. And the phase SAVING ends only when
 * nothing is being saved any more, so nothing makes the file anew. A restore that comes too late
 * fails without it; it had no right to run the guest anyway.
 */

#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

/* The volume whose directory for saved memory the file is in, and its name there; else NULL. */
const Wire__Volume *stale_image_volume(const struct state *state, const char *path,
				       const char **ret_name);
/* The path of a file with that name; the caller frees it. */
char *stale_image_path(const Wire__Volume *volume, const char *name);
/*
 * Where a VM's memory is to be saved, as VmMove wants it: on the volume that one of its disks is
 * on, else on the first. The caller frees it; NULL with a sentence: there is no volume.
 */
char *stale_image_place(const struct state *state, const Wire__Vm *vm, char *ret_why, size_t size);

/* Nodes that can be asked to remove files from the volume, bit n-1. */
uint64_t stale_image_nodes(const struct state *state, const Wire__Volume *volume);
/*
 * The node that is to remove it now; 0: there are none. One that has not been asked comes first,
 * then those that failed, in turn, then any.
 */
uint32_t stale_image_turn(uint64_t nodes, const Wire__Leftover *leftover);
/* Has every one of them looked for it in vain? */
bool stale_image_is_gone(uint64_t nodes, const Wire__Leftover *leftover);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_DISK_MOVE_DISK_MOVE_H
#define CLUSTERD_CORE_VM_DISK_MOVE_DISK_MOVE_H

/*
 * A disk that moves to another image, while its guest runs or is parked. The move is work of the
 * action SNAPSHOT, and so has its guards (../snapshot/snapshots.h).
 *
 *	COPYING ---> MOVED ---> (over: the old image is deleted)
 *	   +-----> (over: the new image is deleted)
 *
 * COPYING  the definition names the old image. QEMU copies it, and then changes to the new one,
 *          with the guest paused
 * MOVED    the definition names the new image; the owner lets the guest go on
 *
 * The guest writes only to the image that the record names, and both are equal and durable while
 * it is paused. So a start from the record finds every flushed write, whenever a node dies.
 *
 * A move belongs to one run of QEMU, and ends with it: a node that is cut off from the old image
 * may go on writing to the new one.
 */

#include <stdbool.h>

#include "clusterd/core/state/state.h"

#define DISK_MOVE_STATE(x) WIRE__DISK_MOVE__STATE__##x

/* The VM has a move that its owner has to carry on or end before the guest may run or shut down. */
bool disk_move_is_due(const Wire__Vm *vm);
/* Whether the VM is moving a disk to that image, or has just left it. */
bool disk_move_holds(const Wire__Vm *vm, const char *path);
/* Whether the node has the volume of the new image. */
bool disk_move_is_reached(const struct state *state, const Wire__DiskMove *move, uint32_t node);

/* The definition and its essence after the move, for the caller to free; false: there is none. */
bool disk_move_define(const Wire__Vm *vm, const Wire__DiskMove *move, char **ret_xml,
		      Wire__Essence **ret_essence);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_WRONG_NODE_H
#define CLUSTERD_CORE_FENCING_WRONG_NODE_H

/*
 * Where the cables or addresses of two power devices are swapped, an order to switch off n1 hits
 * n2, and the device says "off": no proof that n1 is dead. So while n1 is not proven dead, its
 * device's word is doubted if another node went away after the device was given such an order. The
 * doubt ends when
 *
 *	the other node is back with the kernel that it had, so nothing has switched it off, or
 *	it is on while the device says off, which thus is not about it, or
 *	its own device has switched it off as well: then both machines are, whichever is whose.
 *
 * If the device said that it did cut a machine's power then, it is only asked from now on: the
 * other node may be switched on again, and would be hit anew. An administrator may know better
 * (node confirm-dead, incident approve).
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "clusterd/core/state/state.h"

/*
 * The node that the device may have switched off in the place of that one, which it calls off; on:
 * nodes that are seen to be on meanwhile. NULL: none.
 */
const Wire__Node *wrong_node_hit(const struct state *state, const Wire__Node *node,
				 const Wire__Fence *fence, uint64_t on);

/* The same, if the device has cut a machine's power then, as is on record; else NULL. */
const Wire__Node *wrong_node_on_record(const struct state *state, const Wire__Node *node,
				       const Wire__Fence *fence);

/*
 * Was this node perhaps hit so, while VMs wait for the death of the one that was meant? Then its
 * own device has to switch it off, whether it has VMs or not.
 */
bool wrong_node_is_victim(const struct state *state, const Wire__Node *node);

/* The text that replaces "off"; has_cut: the device said that it was on before. */
void wrong_node_say(const Wire__Node *hit, const Wire__Fence *fence, bool has_cut,
		    struct buf *text);

#endif

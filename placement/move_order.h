/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_MOVE_ORDER_H
#define PLACEMENT_MOVE_ORDER_H

/*
 * An order in which VMs reach their new nodes, so that each finds room when its turn comes. If some
 * wait for each other in a circle, one steps aside. If it cannot, it stays, and so does every VM
 * that needs its room.
 */

#include "placement/assignment.h"
#include "placement/plan.h"

/*
 * On the board they are where they should be; `was` says by VM where they are. Adds the moves; the
 * board has what comes of them.
 */
void move_order_moves(struct assignment *assignment, const uint64_t *was, struct plan *plan);

#endif

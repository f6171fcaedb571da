/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VM_NETWORK_SWITCH_PLAN_H
#define AGENTS_VM_NETWORK_SWITCH_PLAN_H

/*
 * The commands for ip(8) that bring the node's interfaces in line with a switch, from whatever they
 * are now. An interrupted run is therefore simply planned again. No file is written, so a boot
 * undoes everything.
 *
 * Each interface that the cluster made or took is in the group SWITCH_GROUP, which the kernel sets
 * in the same step that creates an interface. Nothing outside that group is ever changed, except a
 * free card that is being taken. root: as in net_links.h.
 */

#include "base/argv.h"
#include "base/buf.h"
#include "wire/schema.pb-c.h"

enum { SWITCH_GROUP = 25452 };

bool switch_plan_owns(const char *root, const char *interface);

/*
 * The node's cards, as a list that the caller frees with its elements. addressed: the interfaces
 * that have an address. max_mtu is left 0.
 */
void switch_plan_cards(const char *root, const struct argv *addressed, Wire__NetCard ***ret_cards,
		       size_t *ret_n);

struct switch_plan {
	struct buf commands;	/* empty: all is as it should be */
	char uplink[16];	/* the port that is to carry the VLANs; "": there will be none */
	struct buf problem;	/* what stays undone, and why */
};
void switch_plan_free(struct switch_plan *plan);

/* cards: those of switch_plan_cards(). is_new: also undo what somebody has set down or altered. */
void switch_plan_build(const char *root, const Wire__SwitchOrder *order,
		       Wire__NetCard *const *cards, size_t cards_n, bool is_new,
		       struct switch_plan *ret);
/* The commands for bridge(8) that follow those of a plan, or a change of the order's trunk. */
void switch_plan_vlans(const Wire__SwitchOrder *order, const char *uplink, struct buf *commands);
/* Removes one of our bridges, and frees its cards. Nothing is planned while a guest is on it. */
void switch_plan_removal(const char *root, const char *bridge, Wire__NetCard *const *cards,
			 size_t cards_n, struct buf *commands);

#endif

/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_JUDGE_H
#define CLUSTERD_CORE_PLACEMENT_JUDGE_H

/*
 * The judge answers "can this VM run on that node, and will it get there?" for all who ask. Each
 * layer adds to the one before it:
 *
 *	place_blocked()   the node itself, and the VM's files (needed_files.h)
 *	judge_alone()     the way there; the planner of clusterctl gets this for each VM and node
 *	judge_node()      rules, fixed ports and room, also for the VMs that must go along
 *	outlook.h         the same for all VMs of a node that dies
 *
 * Unknown stops a move that is planned. The restart after a failure asks place.h alone, which
 * counts only what is known against a start.
 */

#include "base/buf.h"
#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/state/state.h"
#include "wire/limits.h"

struct judge {
	const struct state *state;
	const struct loads *loads;	/* NULL: by the records alone */
	uint64_t ready;			/* as in place.h */
	bool no_quorum;
	bool with_disks;		/* the VM and its partners take their local disks along */
};

enum judge_way { JUDGE_BY_START, JUDGE_BY_SAVING, JUDGE_LIVE };
enum judge_answer { JUDGE_YES, JUDGE_NO, JUDGE_UNKNOWN };

struct judgement {
	enum judge_answer answer;
	char why[WIRE_TEXT_MAX];	/* in words after the node's name; "" for yes */
};

/* "yes", "no", "unknown" */
const char *judge_word(enum judge_answer answer);
/* The way by which the VM gets to another node, unless a request says otherwise. */
enum judge_way judge_usual_way(const Wire__Vm *vm);

/*
 * NULL, or what the definition of a running VM has against that way to any node, as a clause. While
 * an edit is pending, only the VM's agent knows.
 */
const char *judge_definition(const Wire__Vm *vm, enum judge_way way);

/* Both return whether the answer is yes. */
bool judge_alone(const struct judge *judge, const Wire__Vm *vm, enum judge_way way,
		 const Wire__Node *node, struct judgement *ret);
bool judge_node(const struct judge *judge, const Wire__Vm *vm, enum judge_way way,
		const Wire__Node *node, struct judgement *ret);

/* NULL, or the VM on another node that this one would have to start together with, in words. */
const char *judge_partner_missing(const struct state *state, const Wire__Vm *vm, uint32_t node,
				  char *room, size_t size);

/*
 * The node to which a running VM moves: the one that is asked for, or for 0 the best one. If there
 * is none, 0 and the refusal.
 */
uint32_t judge_move(const struct judge *judge, const Wire__Vm *vm, enum judge_way way, uint32_t to,
		    char *ret_why, size_t size);

/*
 * Appends which VMs follow if this one moves there (clusterd/core/vm/follow.h), and which wait for
 * a command of their own, because a local disk moves only if asked.
 */
void judge_say_partners(const struct state *state, const Wire__Vm *vm, const Wire__Node *to,
			struct buf *out);
/* Appends the missing CD images whose drives any move of the VM would empty. */
void judge_say_emptied(const struct state *state, const Wire__Vm *vm, struct buf *out);

#endif

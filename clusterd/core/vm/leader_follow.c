/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader sends VMs after a partner that has moved, or keeps them with it (follow.h). */
#include "clusterd/core/leader_private.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/vm/follow.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/judge.h"
#include "wire/limits.h"

enum {
	FOLLOW_PAUSE_MS = 2000,		/* a client that moves them one by one goes first */
	FOLLOW_WITHIN_MS = 600 * 1000,	/* a follower may be busy, or lack room, for so long */
};

static void propose_follow(struct core *core, const Wire__Operation *op, const Wire__Vm *first,
			   const Wire__Vm *vm, struct update *update)
{
	_cleanup_(freep) char *who = mem_printf(MSG_JUDGE_BY_TOGETHER, first->name), *image = NULL;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove move = WIRE__VM_MOVE__INIT;
	char why[1200];

	if (vm->phase != WIRE__VM__PHASE__RUN || !leader_acts(core, vm->owner) ||
	    vm_work_against(core->state, vm, VM_ASK_FOLLOW, 0) ||
	    !place_fits(core->state, &core->loads, core->standing.ready_nodes, vm, op->to, why,
			sizeof(why)))
		return;
	/* The first one's live migration may have become a quick one by its own setting. */
	if (vm->drain == WIRE__VM__DRAIN__QUICK ||
	    (op->kind == WIRE__OPERATION__KIND__QUICK && !first->quick_if_needed)) {
		image = stale_image_place(core->state, vm, why, sizeof(why));
		if (!image)
			return;
		move.how = WIRE__VM_MOVE__HOW__QUICK;
		move.image = image;
	}
	move.name = vm->name;
	move.cause = MOVE_CAUSE(PARTNER);
	move.to = op->to;
	command.who = who;
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &move;
	core_propose(core, &command, update);
}

/* Returns whether a VM is to follow; with act, those that can are sent. */
static bool find_followers(struct core *core, bool act, struct update *update)
{
	const struct state *state = core->state;
	_cleanup_(freep) bool *sent = NULL;
	size_t vms_n = state_count(state, WIRE__TABLE__TABLE_VM);

	for (size_t o = state_count(state, WIRE__TABLE__TABLE_OPERATION); o-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, o);
		const Wire__Vm *first = follow_leader(state, op, core->wall_ms, FOLLOW_WITHIN_MS);

		for (size_t i = 0; first && i < vms_n; i++) {
			const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

			if ((sent && sent[i]) || !follow_is_due(state, op, vm))
				continue;
			if (!act)
				return true;
			sent = sent ? sent : mem_new_array(bool, vms_n);
			sent[i] = true;
			propose_follow(core, op, first, vm, update);
		}
	}
	return sent;
}

static void propose_stay(struct core *core, const Wire__Vm *stayer, const Wire__Vm *vm,
			 const char *why, struct update *update)
{
	_cleanup_(freep) char *who = NULL;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmCancel cancel = WIRE__VM_CANCEL__INIT;

	if (vm->queued) {
		leader_propose_turn(core, vm, 0, why, update);
		return;
	}
	if (leader_vm_proposed_lately(core, vm, update))
		return;
	who = mem_printf(MSG_JUDGE_BY_TOGETHER, stayer->name);
	cancel.name = vm->name;
	command.who = who;
	command.body_case = WIRE__COMMAND__BODY_VM_CANCEL;
	command.vm_cancel = &cancel;
	core_propose(core, &command, update);
}

static void keep_groups_whole(struct core *core, struct update *update)
{
	const struct state *state = core->state;
	size_t running_n = state_running_count(state);
	char why[WIRE_TEXT_MAX];

	for (size_t o = state_count(state, WIRE__TABLE__TABLE_OPERATION); running_n && o-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, o);
		const Wire__Vm *stayer = follow_stayer(state, op);

		for (size_t i = 0; stayer && i < running_n; i++) {
			const Wire__Operation *own = state_running_at(state, i);

			if (follow_stays_too(state, op, own, why, sizeof(why)))
				propose_stay(core, stayer, state_vm(state, own->vm), why, update);
		}
	}
}

void leader_follow(struct core *core, struct update *update)
{
	struct leader *leader = core->leader;

	keep_groups_whole(core, update);
	if (leader->follow_ms && !leader_lasted(core, leader->follow_ms, FOLLOW_PAUSE_MS, update))
		return;
	leader->follow_ms = find_followers(core, leader->follow_ms, update) ? core->now_ms : 0;
	if (leader->follow_ms)
		update_wake(update, core->now_ms + FOLLOW_PAUSE_MS);
}

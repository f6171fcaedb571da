/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The source of a migration checks, for as long as it could cancel it, that the destination can
 * still take the VM. libvirt would complete the copy all the same, and end the source, although
 * nobody may be there to resume the guest. The source decides this by itself: a cancel is safe at
 * any time, needs no entry in the log, and so works at each feature level.
 */
#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/exec_phase.h"
#include "messages/cluster.h"
#include "messages/stuck.h"
#include "wire/limits.h"

enum {
	LOOK_MS = 1000,
	UNFIT_MS = 5000,	/* a daemon or an agent that restarts is back by then */
};

/* A save does not depend on its destination if the VM has to leave anyway: any node restores it. */
static bool needs_destination(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *from = state_node(state, vm->from);

	return vm->phase == WIRE__VM__PHASE__COPYING || (vm->to && from && !from->drained);
}

/* Below that level, only the next drain notes again where a returning VM belongs. */
static bool must_return(const struct state *state, const Wire__Vm *vm)
{
	return feature_level(state) < FEATURE_ORIGIN_KEPT &&
	       arbiter_cause(state, vm) == MOVE_CAUSE(FAILBACK);
}

/* These are the conditions under which it began, except for the room, which it has taken. */
static bool destination_fits(const struct core *core, const Wire__Vm *vm, char *ret_why,
			     size_t size)
{
	const Wire__Node *record = state_node(core->state, vm->to);
	_cleanup_(carry_view_free) struct carry_view view = { 0 };
	char room[CPU_WHY_SIZE];
	const char *why;
	Wire__Node to;

	if (!record || !needs_destination(core->state, vm))
		return true;
	if (!core_is_ready(core, vm->to)) {
		snprintf(ret_why, size, MSG_STUCK_DESTINATION_LEFT, record->name);
		return false;
	}
	to = *record;
	to.drained &= !must_return(core->state, vm);
	why = place_blocked(core->state, core->standing.ready_nodes,
			    carry_under_way(vm) ? carry_view_make(core->state, vm, &view) : vm, &to,
			    room, sizeof(room));
	if (why)
		record_linef(ret_why, size, MSG_PLACE_NOT_THERE, to.name, vm->name, why);
	return !why;
}

/* The answer depends on many records, so it is sampled instead of waking every VM for each. */
void exec_destination_check(struct vm_context *context)
{
	struct local_destination *known = &context->local->destination;
	uint64_t now_ms = context->core->now_ms;
	char why[WIRE_TEXT_MAX - 200];

	if (known->generation != context->vm->generation) {
		free(known->given_up);
		*known = (struct local_destination){ .generation = context->vm->generation };
	}
	/* A cancel may be under way, so the destination's return changes nothing any more. */
	if (known->given_up)
		return;
	if (!known->looked_ms || now_ms >= known->looked_ms + LOOK_MS) {
		known->looked_ms = now_ms;
		if (destination_fits(context->core, context->vm, why, sizeof(why)))
			known->unfit_ms = 0;
		else if (!known->unfit_ms)
			known->unfit_ms = now_ms;
		else if (now_ms >= known->unfit_ms + UNFIT_MS)
			known->given_up = mem_strdup(why);
	}
	if (!known->given_up)
		update_wake(context->update, known->looked_ms + LOOK_MS);
}

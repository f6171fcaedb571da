/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader starts or recommends optional migrations, cancels them, and records their relief. */
#include "clusterd/core/leader_private.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/relief.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/record_messages.h"
#include "messages/arbiter.h"
#include "messages/vm.h"
#include "wire/limits.h"

enum {
	ADVISE_AGAIN_MS = 6 * 3600 * 1000,	/* the same is not said again for so long */
	WATCH_MS = 2000,			/* while an optional migration is under way */
};

static void balance_propose_move(struct core *core, struct balance_move *wanted,
				 struct update *update)
{
	_cleanup_(freep) char *who = mem_printf(MSG_VM_BALANCE, wanted->why);
	_cleanup_(freep) char *kept = record_keep_text(who, feature_level(core->state));
	const Wire__Vm *vm = state_vm(core->state, wanted->vm);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove body = WIRE__VM_MOVE__INIT;

	body.name = vm->name;
	body.to = wanted->to;
	body.balance = true;
	body.cause = wanted->cause;
	body.relief = &wanted->relief;
	body.generation = vm->generation;
	/* Several very long names must cost the reason, and not the migration. */
	command.who = strlen(kept) <= WIRE_STRING_MAX ? who : (char *)"balance";
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &body;
	core_propose(core, &command, update);
}

static void balance_propose_step(struct core *core, Wire__BalanceStep__What what, uint64_t op,
				 uint32_t value, struct update *update)
{
	Wire__BalanceStep step = WIRE__BALANCE_STEP__INIT;

	step.what = what;
	step.op = op;
	*(what == WIRE__BALANCE_STEP__WHAT__MEASURED ? &step.measured : &step.node) = value;
	core_propose_body(core, &step.base, update);
}

/* ---- events ---- */

/* The best VM to move may change with every report, so a node is told of once for each topic. */
static void balance_tell(struct core *core, enum balance_topic topic, uint32_t node, char *text,
			 struct update *update)
{
	_cleanup_(freep) char *subject = mem_printf("node %s", node_name(core->state, node));
	uint64_t *told_ms = &core->leader->nodes[node].told_ms[topic];
	Wire__Note note = WIRE__NOTE__INIT;

	if (*told_ms && core->now_ms < *told_ms + ADVISE_AGAIN_MS)
		return;
	*told_ms = core->now_ms;
	note.severity = topic == BALANCE_TOPIC_ORDER ? WIRE__EVENT__SEVERITY__INFO
						     : WIRE__EVENT__SEVERITY__WARNING;
	note.subject = subject;
	note.text = text;
	core_propose_body(core, &note.base, update);
}

static void balance_advise(struct core *core, const struct balance_move *move, const char *held,
			   struct update *update)
{
	const char *vm = state_vm(core->state, move->vm)->name;
	const char *to = node_name(core->state, move->to);
	_cleanup_(freep) char *text =
		balance_mode(core->state) == BALANCE_RECOMMEND
			? mem_printf(MSG_VM_ADVICE, vm, to, "", move->why, vm, to)
			: mem_printf(MSG_ARBITER_ADVICE, vm, to, move->why, vm, to, held);

	balance_tell(core, balance_is_for_pressure(move->cause) ? BALANCE_TOPIC_PRESSURE
								: BALANCE_TOPIC_ORDER,
		     move->from, text, update);
}

static void balance_tell_finding(struct core *core, const struct balance_finding *finding,
				 struct update *update)
{
	_cleanup_(freep) char *text = mem_printf(MSG_ARBITER_UNRELIEVED, finding->text);
	enum balance_topic topic = finding->is_about_storage ? BALANCE_TOPIC_STORAGE
				   : finding->vm             ? BALANCE_TOPIC_STUCK_VM
							     : BALANCE_TOPIC_STUCK_NODE;

	balance_tell(core, topic, finding->node, text, update);
}

/* ---- migrations that have begun ---- */

static void balance_watch_one(struct core *core, const struct balance_view *view,
			      const Wire__Operation *op, struct update *update)
{
	const Wire__Vm *vm = state_vm(core->state, op->vm);
	char room[ARBITER_WHY_SIZE];
	Wire__Relief__State state;
	uint32_t value = 0;

	if (op->outcome == WIRE__OPERATION__OUTCOME__RUNNING) {
		if (vm && !core_is_ending(core, vm->id) &&
		    arbiter_gives_way(core->state, view->clock_ms, vm, false, room))
			balance_propose_step(core, WIRE__BALANCE_STEP__WHAT__GIVE_WAY, op->id, 0,
					     update);
		return;
	}
	state = relief_measure(view, op, core->wall_ms, &value);
	if (state != WIRE__RELIEF__STATE__AWAITED)
		balance_propose_step(core, state == WIRE__RELIEF__STATE__MEASURED
						   ? WIRE__BALANCE_STEP__WHAT__MEASURED
						   : WIRE__BALANCE_STEP__WHAT__UNMEASURED,
				     op->id, value, update);
}

/* Goes on until each optional migration has ended and has its relief, whatever the mode is now. */
static void balance_watch(struct core *core, struct update *update)
{
	struct leader *leader = core->leader;
	struct balance_view view;

	if (leader->reliefs_are_known || !leader_lasted(core, leader->reliefs_ms, WATCH_MS, update))
		return;
	view = core_balance(core);
	leader->reliefs_are_known = true;
	leader->reliefs_ms = core->now_ms;
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(core->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (!relief_is_awaited(op))
			continue;
		leader->reliefs_are_known = false;
		update_wake(update, core->now_ms + WATCH_MS);
		balance_watch_one(core, &view, op, update);
	}
}

/* ---- new migrations ---- */

static void balance_act(struct core *core, struct update *update)
{
	_cleanup_(freep) struct balance_decision *decision = mem_new(struct balance_decision);
	struct balance_view view = core_balance(core);
	const char *held = balance_why_not_automatic(core->state);
	const Wire__Vm *outranked;

	balance_decide(&view, false, decision);
	if (!held && decision->is_held)
		held = decision->waits;
	outranked = decision->outranked ? state_vm(core->state, decision->outranked) : NULL;
	if (outranked && !core_is_ending(core, outranked->id))
		balance_propose_step(core, WIRE__BALANCE_STEP__WHAT__GIVE_WAY, outranked->op,
				     outranked->from, update);
	for (size_t i = 0; i < decision->moves_n; i++)
		if (held)
			balance_advise(core, &decision->moves[i], held, update);
		else
			balance_propose_move(core, &decision->moves[i], update);
	for (uint64_t left = decision->have_share; left; left &= left - 1)
		balance_propose_step(core, WIRE__BALANCE_STEP__WHAT__HAS_SHARE, 0,
				     (uint32_t)__builtin_ctzll(left) + 1, update);
	for (size_t i = 0; i < decision->findings_n; i++)
		balance_tell_finding(core, &decision->findings[i], update);
	/* Each round looks again, since a proposal may take long to be committed. */
	core->leader->reliefs_are_known = false;
	if (decision->moves_n)
		core->leader->reliefs_ms = core->now_ms;
}

void leader_balance(struct core *core, struct update *update)
{
	struct leader *leader = core->leader;
	uint32_t every_ms = loads_balance_ms(&core->loads, core->state, core->now_ms);

	if (balance_mode(core->state) != BALANCE_OFF &&
	    leader_lasted(core, leader->balanced_ms, every_ms, update)) {
		leader->balanced_ms = core->now_ms;
		update_wake(update, core->now_ms + every_ms);
		balance_act(core, update);
	}
	if (feature_level(core->state) >= FEATURE_ARBITER)
		balance_watch(core, update);
}

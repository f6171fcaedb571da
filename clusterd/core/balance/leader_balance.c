/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs leave nodes that have been too busy for a while, or an event says which ones should. */
#include "clusterd/core/leader_private.h"

#include <stdio.h>

#include "clusterd/core/balance/balance.h"
#include "clusterd/core/state/record.h"
#include "messages/vm.h"
#include "wire/limits.h"

/* The same advice is not given again for so long. */
enum { ADVISE_AGAIN_MS = 6 * 3600 * 1000 };

static void balance_propose_move(struct core *core, const Wire__Vm *vm,
				 const struct balance_move *wanted, struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove body = WIRE__VM_MOVE__INIT;
	char who[600];

	snprintf(who, sizeof(who), MSG_VM_BALANCE, wanted->why);
	body.name = vm->name;
	body.to = wanted->to;
	body.balance = true;
	command.who = who;
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &body;
	core_propose(core, &command, update);
}

/* The nodes that are too busy; the best VM to move may change with every window. */
static uint64_t busy_nodes(const struct balance_move *moves, size_t n)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < n; i++)
		nodes |= vm_phase_bit(moves[i].from);
	return nodes;
}

static void balance_propose_advice(struct core *core, const struct balance_move *moves, size_t n,
				   struct update *update)
{
	struct leader *leader = core->leader;
	const Wire__Vm *vm = state_vm(core->state, moves[0].vm);
	uint64_t nodes = busy_nodes(moves, n);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Note note = WIRE__NOTE__INIT;
	char subject[WIRE_NAME_MAX + 8], text[2 * WIRE_TEXT_MAX], more[64] = "";

	if (core->now_ms >= leader->advised_ms + ADVISE_AGAIN_MS)
		leader->advised = 0;
	if (!(nodes & ~leader->advised))
		return;
	leader->advised |= nodes;
	leader->advised_ms = core->now_ms;
	if (n > 1)
		snprintf(more, sizeof(more), MSG_VM_MORE_MIGRATIONS, n - 1);
	snprintf(subject, sizeof(subject), "node %s", node_name(core->state, moves[0].from));
	snprintf(text, sizeof(text), MSG_VM_ADVICE, vm->name, node_name(core->state, moves[0].to),
		 more, moves[0].why, vm->name, node_name(core->state, moves[0].to));
	note.severity = WIRE__EVENT__SEVERITY__WARNING;
	note.subject = subject;
	note.text = text;
	command.body_case = WIRE__COMMAND__BODY_NOTE;
	command.note = &note;
	core_propose(core, &command, update);
}

void leader_balance(struct core *core, struct update *update)
{
	enum balance_mode mode = balance_mode(core->state);
	struct leader *leader = core->leader;
	struct balance_move moves[BALANCE_MOVES_MAX];
	struct balance_view view = core_balance(core);
	uint32_t every_ms = loads_report_ms(core->state);
	size_t n;

	/* Wait until all nodes have reported the effect of the last moves. */
	if (mode == BALANCE_OFF || !leader_lasted(core, leader->balanced_ms, every_ms, update))
		return;
	leader->balanced_ms = core->now_ms;
	update_wake(update, core->now_ms + every_ms);
	n = balance_moves(&view, moves, BALANCE_MOVES_MAX);
	if (n && mode == BALANCE_RECOMMEND)
		balance_propose_advice(core, moves, n, update);
	for (size_t i = 0; i < n && mode == BALANCE_AUTOMATIC; i++)
		balance_propose_move(core, state_vm(core->state, moves[i].vm), &moves[i], update);
}

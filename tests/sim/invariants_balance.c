/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Invariants of optional migrations, as doc/placement.md promises them. They go by the commands and
 * the true time, and use neither the balancer's code nor the pauses, holds and rests that it keeps.
 */
#include "tests/sim/invariants_private.h"

#include <string.h>

#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/settings.h"

#define BODY(x) WIRE__COMMAND__BODY_##x

enum { HOUR_S = 3600, LAG_MS = 2 * ELAPSED_STEP_MS };

/* A period may begin by a clock that lags, and end by one that is a hundredth too fast. */
static bool lasts(const struct invariants *invariants, uint64_t since_ms, uint64_t for_s)
{
	return since_ms && world_now_ms(invariants->world) + LAG_MS < since_ms + for_s * 980;
}

static const char *find_unrest(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *incident = state_at(state, WIRE__TABLE__TABLE_INCIDENT, i);

		if (incident->end == WIRE__INCIDENT__END__OPEN &&
		    (incident->n_vms || !incident->excused))
			return "an incident";
	}
	for (size_t i = 0; i < state_running_count(state); i++)
		if (state_running_at(state, i)->kind == WIRE__OPERATION__KIND__DRAIN)
			return "a drain";
	return state_cluster(state)->halt ? "a cluster stop" : NULL;
}

static size_t count_restarts(const struct state *state)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *incident = state_at(state, WIRE__TABLE__TABLE_INCIDENT, i);

		for (size_t k = 0; k < incident->n_vms; k++)
			n += incident->vms[k]->up_ms != 0;
	}
	return n;
}

static struct balanced_vm *truth_of(struct invariants *invariants, const Wire__Vm *vm)
{
	struct balanced_vm *truth = &invariants_guest(invariants, vm->uuid)->balanced;

	/* A VM that is removed and added again has no past. */
	if (truth->id != vm->id)
		*truth = (struct balanced_vm){ .id = vm->id };
	return truth;
}

/* A removed VM is forgotten, with the part of the budget that it has used. */
static uint64_t count_last_hour(struct invariants *invariants)
{
	uint64_t n = 0;

	for (size_t i = 0; i < state_count(invariants->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(invariants->state, WIRE__TABLE__TABLE_VM, i);

		n += lasts(invariants, truth_of(invariants, vm)->moved_ms, HOUR_S);
	}
	return n;
}

static const char *why_forbidden(struct invariants *invariants, const Wire__Vm *vm)
{
	const struct balance_truth *all = &invariants->balance;
	const struct balanced_vm *truth = truth_of(invariants, vm);
	const struct state *state = invariants->state;

	if (all->unrest)
		return all->unrest;
	if (lasts(invariants, all->calm_ms, state_setting_number(state, SET_BALANCE_QUIET_S)))
		return "the quiet time";
	if (lasts(invariants, all->paused_ms, all->paused_s))
		return "a pause";
	if (vm->no_balance || vm->drain != WIRE__VM__DRAIN__LIVE)
		return "its settings";
	if (truth->held_on == vm->from &&
	    lasts(invariants, truth->held_ms, state_setting_number(state, SET_BALANCE_HOLD_S)))
		return "an administrator's choice of its node";
	if (lasts(invariants, truth->moved_ms, HOUR_S))
		return "its migration within the hour";
	if (truth->left == vm->to && lasts(invariants, truth->moved_ms, UINT64_C(2) * HOUR_S))
		return "having left that node within two hours";
	if (count_last_hour(invariants) >= state_setting_number(state, SET_BALANCE_MOVES_PER_HOUR))
		return "a budget that is used up";
	return NULL;
}

static void note_move(struct invariants *invariants, const Wire__Command *command, uint64_t at_ms)
{
	const Wire__Vm *vm = state_vm_named(invariants->state, command->vm_move->name);
	struct balanced_vm *truth = truth_of(invariants, vm);
	const char *why;

	if (command->request)
		truth->asked_op = vm->op;
	if (!command->vm_move->balance)
		return;
	why = why_forbidden(invariants, vm);
	if (why)
		world_fail(invariants->world, "the balancer migrates %s to n%u despite %s",
			   vm->name, vm->to, why);
	truth->optional_op = vm->op;
	truth->moved_ms = at_ms;
	truth->left = vm->from;
	world_vm_is_balanced(invariants->world, vm);
}

static void note_set(struct invariants *invariants, const Wire__VmSet *set)
{
	struct balanced_vm *truth =
		truth_of(invariants, state_vm_named(invariants->state, set->name));

	for (size_t i = 0; i < set->n_changes; i++)
		if (strcmp(set->changes[i]->key, "balance") == 0)
			truth->held_on = 0;
		else if (strcmp(set->changes[i]->key, "prefer") == 0)
			truth->left = 0;
}

static void note_cancel(struct invariants *invariants, const char *name, uint64_t at_ms)
{
	const Wire__Vm *vm = state_vm_named(invariants->state, name);
	struct balanced_vm *truth = truth_of(invariants, vm);

	if (!vm->op || vm->op != truth->optional_op)
		return;
	truth->held_on = vm->from;
	truth->held_ms = at_ms;
}

static void note_command(struct invariants *invariants, const Wire__Command *command,
			 uint64_t at_ms)
{
	switch (command->body_case) {
	case BODY(VM_MOVE):
		note_move(invariants, command, at_ms);
		break;
	case BODY(VM_SET):
		note_set(invariants, command->vm_set);
		break;
	case BODY(VM_CANCEL):
		note_cancel(invariants, command->vm_cancel->name, at_ms);
		break;
	case BODY(BALANCE_PAUSE):
		invariants->balance.paused_ms = at_ms;
		invariants->balance.paused_s = command->balance_pause->for_s;
		break;
	case BODY(BALANCE_STEP):
		invariants->world->counts.yielded +=
			command->balance_step->what == WIRE__BALANCE_STEP__WHAT__GIVE_WAY;
		break;
	default:
		break;
	}
}

static void follow_vm(struct invariants *invariants, const Wire__Vm *vm, uint64_t at_ms)
{
	struct balanced_vm *truth = truth_of(invariants, vm);
	const Wire__Operation *asked = state_operation(invariants->state, truth->asked_op);

	if (asked && asked->outcome == WIRE__OPERATION__OUTCOME__DONE) {
		truth->asked_op = 0;
		truth->held_on = vm->owner;
		truth->held_ms = at_ms;
	}
	if (vm->op && vm->op == truth->optional_op &&
	    (vm->queued || vm->by_postcopy || vm->phase == WIRE__VM__PHASE__SAVING))
		world_fail(invariants->world,
			   "the optional migration of %s waits, or is no live pre-copy", vm->name);
}

void invariants_check_balance(struct invariants *invariants, const Wire__Command *command,
			      const Wire__Verdict *verdict)
{
	const struct state *state = invariants->state;
	/* Administrators have the true time. */
	uint64_t at_ms = command->request ? command->time_ms : machine_true_ms(command->time_ms);
	uintptr_t first = (uintptr_t)idmap_get(&invariants->requests, command->request);
	size_t restarts = count_restarts(state);

	/* A repeated request gets its old verdict, and has no effect. */
	if (verdict->code == WIRE__VERDICT__CODE__OK && (!first || first == invariants->n))
		note_command(invariants, command, at_ms);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		follow_vm(invariants, state_at(state, WIRE__TABLE__TABLE_VM, i), at_ms);
	if (invariants->balance.unrest || restarts > invariants->balance.restarts)
		invariants->balance.calm_ms = at_ms;
	invariants->balance.unrest = find_unrest(state);
	invariants->balance.restarts = restarts;
}

uint64_t invariants_obstacle(const struct machine *machine, const Wire__Command *command)
{
	const char *name = command->body_case == BODY(VM_WANT)     ? command->vm_want->name
			   : command->body_case == BODY(VM_MOVE)   ? command->vm_move->name
			   : command->body_case == BODY(VM_CHANGE) ? command->vm_change->name
								   : NULL;
	const struct state *state = core_state(machine->core);
	const Wire__Vm *vm = name && !machine->turned ? state_vm_named(state, name) : NULL;
	const Wire__Operation *op = vm && vm->to ? state_operation(state, vm->op) : NULL;

	return op && op->cause >= WIRE__VM_MOVE__CAUSE__RULE ? op->id : 0;
}

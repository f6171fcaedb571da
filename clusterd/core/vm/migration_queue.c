/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/migration_queue.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/volume/stranded.h"
#include "messages/vm.h"

enum { LONG_MS = 10 * 60 * 1000 };

/* A quick migration has its source while it saves, and its destination while it restores. */
static void add_load(struct queue_load *load, uint32_t from, uint32_t to)
{
	load->out[from] += from != 0;
	load->in[to] += to != 0;
}

/* A node that is gone sends nothing, whatever is to become of the VM. */
static bool source_is_up(const struct state *state, uint32_t id)
{
	const Wire__Node *node = state_node(state, id);

	return node && node->state == WIRE__NODE__STATE__UP;
}

static bool is_restart(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Operation *op = vm->op ? state_operation(state, vm->op) : NULL;

	return op && op->kind == WIRE__OPERATION__KIND__RESTART;
}

void queue_load(const struct state *state, struct queue_load *ret)
{
	*ret = (struct queue_load){ 0 };
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->queued) {
			ret->to_leave |= vm_phase_bit(vm->owner);
			ret->to_come |= vm_phase_bit(vm->queued->to);
		} else if (vm->phase == WIRE__VM__PHASE__COPYING && source_is_up(state, vm->from)) {
			add_load(ret, vm->from, vm->to);
		} else if (vm->phase == WIRE__VM__PHASE__SAVING) {
			add_load(ret, vm->from, 0);
		} else if (vm->phase == WIRE__VM__PHASE__RESTORING) {
			add_load(ret, 0, vm->owner);
		} else if (vm->phase == WIRE__VM__PHASE__STARTING && is_restart(state, vm)) {
			ret->restarting |= vm_phase_bit(vm->owner);
		}
	}
	/* These restarts wait for a power-off, which waits for migrations. */
	if (ret->restarting && stranded_holds_up_starts(state))
		ret->restarting = 0;
}

uint32_t queue_at_once(const struct state *state, uint32_t from, uint32_t to)
{
	uint32_t set = (uint32_t)state_setting_number(state, SET_MIGRATION_PARALLEL);

	if (set)
		return set;
	return network_is_fast(state, from) && network_is_fast(state, to) ? 2 : 1;
}

bool queue_is_free(const struct state *state, const struct queue_load *load, uint32_t from,
		   uint32_t to)
{
	uint32_t n = queue_at_once(state, from, to);

	return load->out[from] < n && load->in[to] < n && !(load->restarting & vm_phase_bit(to));
}

bool queue_may_follow(const struct state *state, const struct queue_load *load, uint32_t from,
		      uint32_t to, const Wire__Vm *last)
{
	struct queue_load without = *load;

	if (last->phase != WIRE__VM__PHASE__COPYING || last->from != from ||
	    !source_is_up(state, from))
		return false;
	without.out[from]--;
	without.in[last->to]--;
	return queue_is_free(state, &without, from, to);
}

static uint64_t vm_memory_mib(const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm->live ? vm->live : vm->essence;

	return essence ? essence->memory_mib : 0;
}

/*
 * Migrations go by the precedence of their causes, and then the small ones first. Within a cause,
 * a group that has begun to move goes first. Then come those that have waited for long, in the
 * order in which they were asked for.
 */
struct turn_of {
	const Wire__Vm *vm;
	bool late;
	Wire__VmMove__Cause cause;
	bool joins;	/* a partner (together=) is at its destination, or on the way there */
};

static int compare_queued_moves(const void *a, const void *b)
{
	const struct turn_of *x = a, *y = b;

	if (x->cause != y->cause)
		return x->cause < y->cause ? -1 : 1;
	if (x->joins != y->joins)
		return x->joins ? -1 : 1;
	if (x->late != y->late)
		return x->late ? -1 : 1;
	if (!x->late && vm_memory_mib(x->vm) != vm_memory_mib(y->vm))
		return vm_memory_mib(x->vm) < vm_memory_mib(y->vm) ? -1 : 1;
	return x->vm->op < y->vm->op ? -1 : x->vm->op > y->vm->op;
}

static bool has_waited_long(const struct state *state, const Wire__Vm *vm, uint64_t wall_ms)
{
	const Wire__Operation *op = state_operation(state, vm->op);

	return op && wall_ms > op->begun_ms + LONG_MS;
}

/* Is it its turn, and which migration does it follow? */
static bool may_begin(const struct state *state, const struct queue_load *load, const Wire__Vm *vm,
		      const Wire__Vm *const *ending, size_t ending_n, uint64_t *ret_follows)
{
	*ret_follows = 0;
	if (queue_is_free(state, load, vm->owner, vm->queued->to))
		return true;
	for (size_t i = 0; i < ending_n; i++) {
		if (queue_may_follow(state, load, vm->owner, vm->queued->to, ending[i])) {
			*ret_follows = ending[i]->id;
			return true;
		}
	}
	return false;
}

size_t queue_turns(const struct state *state, const Wire__Vm *const *vms, size_t n,
		   const Wire__Vm *const *ending, size_t ending_n, uint64_t wall_ms,
		   struct queue_turn *ret)
{
	struct turn_of *order = mem_new_array(struct turn_of, n);
	struct queue_load load;
	size_t turns = 0;
	uint64_t follows;

	for (size_t i = 0; i < n; i++)
		order[i] = (struct turn_of){ vms[i], has_waited_long(state, vms[i], wall_ms),
					     arbiter_cause(state, vms[i]),
					     affinity_partner_nodes(state, vms[i]) &
						     vm_phase_bit(vms[i]->queued->to) };
	if (n > 1)
		qsort(order, n, sizeof(order[0]), compare_queued_moves);
	if (n)
		queue_load(state, &load);
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = order[i].vm;

		if (!may_begin(state, &load, vm, ending, ending_n, &follows))
			continue;
		add_load(&load, vm->owner, vm->queued->to);
		ret[turns++] = (struct queue_turn){ vm, follows };
	}
	free(order);
	return turns;
}

void queue_say(const struct state *state, const Wire__Vm *vm, char *ret_text, size_t size)
{
	uint32_t from = vm->owner, to = vm->queued->to;
	struct queue_load load;
	const char *why;

	if (vm->phase == WIRE__VM__PHASE__ABORTING) {
		snprintf(ret_text, size,
			 vm->queued->postcopy ? MSG_VM_POSTCOPY_SOON : MSG_VM_QUICK_SOON,
			 node_name(state, from), node_name(state, to));
		return;
	}
	queue_load(state, &load);
	if (!source_is_up(state, to) || !source_is_up(state, from))
		why = MSG_VM_TURN_NODE_DOWN;
	else if (load.restarting & vm_phase_bit(to))
		why = MSG_VM_TURN_RESTARTS;
	else
		why = MSG_VM_TURN_MIGRATIONS;
	snprintf(ret_text, size, MSG_VM_WAITS_TURN, node_name(state, from), node_name(state, to),
		 why);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/start_order.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/readiness.h"
#include "messages/vm.h"

#define PHASE(x) WIRE__VM__PHASE__##x

/* ---------------------------------------------------------------- awaited VMs */

/* The VM is in a node's memory, though it may stand still while it is moved. */
static bool has_begun(const Wire__Vm *vm)
{
	return vm->phase == PHASE(RUN) ||
	       (vm_phase_moving((enum vm_phase)vm->phase) && vm->phase != PHASE(SAVED) &&
		vm->phase != PHASE(RESTORING));
}

/* By the records the VM runs, but its node is silent. */
static bool is_away(const Wire__Vm *vm, struct start_order_view view)
{
	return has_begun(vm) && vm->owner && !(view.heard & vm_phase_bit(vm->owner));
}

/* For how long others wait for it. A delay that was set is no reason to be late. */
static uint64_t patience_ms(const struct state *state, const Wire__Vm *vm)
{
	uint64_t timeout_ms = state_setting_number(state, SET_RESTART_READY_TIMEOUT_S) * 1000;
	struct ready ready = { 0 };

	ready_parse(vm->ready, &ready);
	return has_begun(vm) ? timeout_ms + ready.delay_ms : timeout_ms;
}

enum order_standing order_standing(const struct state *state, const Wire__Vm *vm,
				   struct start_order_view view, uint64_t *ret_late_ms)
{
	*ret_late_ms = 0;
	if (vm->wanted != WIRE__VM__WANTED__RUNNING || vm->unmanaged)
		return ORDER_READY;
	if (vm->phase == PHASE(FAILED))
		return ORDER_GIVEN_UP;
	if (is_away(vm, view))
		return ORDER_AWAITED;
	if (has_begun(vm) && (!vm->ready[0] || vm->is_ready))
		return ORDER_READY;
	if (!vm->begun_ms)
		return ORDER_AWAITED;
	*ret_late_ms = vm->begun_ms - 1 + patience_ms(state, vm);
	return view.clock_ms >= *ret_late_ms ? ORDER_LATE : ORDER_AWAITED;
}

const Wire__Vm *order_awaited(const struct state *state, const Wire__Vm *vm,
			      struct start_order_view view, uint64_t *until_ms)
{
	const Wire__Vm *first = NULL;

	for (size_t i = 0; i < vm->n_after && !vm->hurried; i++) {
		const Wire__Vm *other = state_vm(state, vm->after[i]);
		uint64_t late_ms;

		if (!other || order_standing(state, other, view, &late_ms) != ORDER_AWAITED)
			continue;
		if (!first)
			first = other;
		if (until_ms && late_ms && (!*until_ms || late_ms < *until_ms))
			*until_ms = late_ms;
	}
	return first;
}

static void say_unready(const Wire__Vm *vm, struct start_order_view view, char *ret_text,
			size_t size)
{
	uint64_t for_ms = view.clock_ms >= vm->begun_ms ? view.clock_ms + 1 - vm->begun_ms : 0;
	struct ready ready = { 0 };
	char time[TEXT_QUANTITY_SIZE];

	ready_parse(vm->ready, &ready);
	text_format_ms(time, ready.kind == READY_DELAY ? ready.delay_ms : for_ms / 1000 * 1000);
	if (ready.kind == READY_DELAY)
		snprintf(ret_text, size, MSG_VM_WAITS_DELAY, vm->name, time);
	else if (ready.kind == READY_AGENT)
		snprintf(ret_text, size, MSG_VM_WAITS_GUEST_AGENT, vm->name, time);
	else
		snprintf(ret_text, size, MSG_VM_WAITS_PORT, vm->name, vm->ready, time);
}

void order_say(const struct state *state, const Wire__Vm *awaited, struct start_order_view view,
	       char *ret_text, size_t size)
{
	if (is_away(awaited, view))
		snprintf(ret_text, size, MSG_VM_WAITS_NODE, awaited->name,
			 node_name(state, awaited->owner));
	else if (has_begun(awaited))
		say_unready(awaited, view, ret_text, size);
	else
		snprintf(ret_text, size, MSG_VM_WAITS_START, awaited->name,
			 awaited->phase == PHASE(STARTING) || awaited->phase == PHASE(RESTORING)
				 ? MSG_VM_BEING_STARTED
				 : MSG_VM_STARTS_BEFORE);
}

/* ---------------------------------------------------------------- circles */

/* A walk from a VM to those that it names, and on to theirs; by position in the table. */
struct walk {
	const struct state *state;
	size_t *from;			/* the VM that named it first, plus 1; 0 = none yet */
	size_t *queue, n;
};

static bool find_vm_position(const struct state *state, uint64_t vm, size_t *ret_at)
{
	*ret_at = state_lower(state, WIRE__TABLE__TABLE_VM, vm);
	return state_vm(state, vm) != NULL;
}

static void visit_predecessors(struct walk *walk, const Wire__Vm *vm, size_t from)
{
	for (size_t i = 0; i < vm->n_after; i++) {
		size_t at;

		if (!find_vm_position(walk->state, vm->after[i], &at) || walk->from[at])
			continue;
		walk->from[at] = from + 1;
		walk->queue[walk->n++] = at;
	}
}

/* Backwards, for that is how it is known. */
static void say_cycle(struct walk *walk, size_t at, char *ret_why, size_t size)
{
	enum { WHY_MAX = 511 }; /* as much as the first release had on record */
	const Wire__Vm *first = state_at(walk->state, WIRE__TABLE__TABLE_VM, at);
	_cleanup_(buf_free) struct buf steps = { 0 };
	_cleanup_(freep) char *why = NULL, *cut = NULL;
	size_t n = 0, end = at;

	do {
		walk->queue[n++] = at;
		at = walk->from[at] - 1;
	} while (at != end);
	for (size_t i = n; i-- > 0 && steps.len < size;) {
		const Wire__Vm *vm = state_at(walk->state, WIRE__TABLE__TABLE_VM, at), *after;

		at = walk->queue[i];
		after = state_at(walk->state, WIRE__TABLE__TABLE_VM, at);
		buf_printf(&steps, MSG_VM_STARTS_AFTER, vm->name, after->name);
		buf_append_str(&steps, i ? ", " : "");
	}
	why = mem_printf(MSG_VM_CIRCLE, first->name, buf_str(&steps));
	cut = message_cut(why, WHY_MAX);
	snprintf(ret_why, size, "%s", cut);
}

bool order_has_cycle(const struct state *state, const Wire__Vm *vm, char *ret_why, size_t size)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VM), own;
	struct walk walk = {
		.state = state,
		.from = mem_new_array(size_t, n),
		.queue = mem_new_array(size_t, n),
	};
	/* No VM can name one that is not on record yet. */
	bool is_there = find_vm_position(state, vm->id, &own);

	if (is_there)
		visit_predecessors(&walk, vm, own);
	for (size_t i = 0; i < walk.n && !walk.from[own]; i++)
		visit_predecessors(&walk, state_at(state, WIRE__TABLE__TABLE_VM, walk.queue[i]),
				   walk.queue[i]);
	is_there &= walk.n && walk.from[own];
	if (is_there)
		say_cycle(&walk, own, ret_why, size);
	free(walk.from);
	free(walk.queue);
	return is_there;
}

/* ---------------------------------------------------------------- the way back */

static bool is_to_stop(const Wire__Vm *vm)
{
	return !vm->unmanaged && vm->phase != PHASE(OFF) && vm->phase != PHASE(FAILED) &&
	       vm->phase != PHASE(SAVED);
}

static int compare_stop_order(const void *a, const void *b)
{
	const struct order_stop *x = a, *y = b;

	if (x->level != y->level)
		return x->level < y->level ? -1 : 1;
	return x->vm < y->vm ? -1 : x->vm > y->vm;
}

/* Each is reached when all that start after it have their level. */
static void find_levels(const struct state *state, uint32_t *levels)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VM), queued = 0, at;
	size_t *named = mem_new_array(size_t, n), *queue = mem_new_array(size_t, n);

	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		for (size_t a = 0; a < vm->n_after && is_to_stop(vm); a++)
			if (find_vm_position(state, vm->after[a], &at))
				named[at]++;
	}
	for (size_t i = 0; i < n; i++)
		if (!named[i] && is_to_stop(state_at(state, WIRE__TABLE__TABLE_VM, i)))
			queue[queued++] = i;
	for (size_t i = 0; i < queued; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, queue[i]);

		for (size_t a = 0; a < vm->n_after; a++) {
			if (!find_vm_position(state, vm->after[a], &at))
				continue;
			if (levels[at] <= levels[queue[i]])
				levels[at] = levels[queue[i]] + 1;
			if (--named[at] == 0 &&
			    is_to_stop(state_at(state, WIRE__TABLE__TABLE_VM, at)))
				queue[queued++] = at;
		}
	}
	free(named);
	free(queue);
}

size_t order_to_stop(const struct state *state, struct order_stop **ret_stops)
{
	size_t all = state_count(state, WIRE__TABLE__TABLE_VM), n = 0;
	struct order_stop *stops = mem_new_array(struct order_stop, all);
	uint32_t *levels = mem_new_array(uint32_t, all);

	find_levels(state, levels);
	for (size_t i = 0; i < all; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (is_to_stop(vm))
			stops[n++] = (struct order_stop){ vm->id, levels[i] };
	}
	if (n > 1)
		qsort(stops, n, sizeof(stops[0]), compare_stop_order);
	free(levels);
	*ret_stops = stops;
	return n;
}

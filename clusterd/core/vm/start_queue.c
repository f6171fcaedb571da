/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/start_queue.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/fencing/quarantine.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/location_check.h"
#include "csv/volume.h"
#include "messages/vm.h"

/* A rank is a priority, with the lowest bit for those that others wait for. */
enum { NAMED = 1 };
/* A start that takes longer waits for something else than a processor: a disk, or a lease. */
enum { COMPUTING_MS = 5000 };
/* QEMU and libvirtd answer each other in turns, so one start does not keep a processor busy. */
enum { STARTS_PER_PROCESSOR = 2 };
/* For so few the gain is smaller than the loss if the first ones wait for their disks. */
enum { FEW_WAITING = 16 };

static unsigned priority_of(unsigned rank)
{
	return rank / 2;
}

static size_t vm_position(const struct start_queue *turns, const Wire__Vm *vm)
{
	return state_lower(turns->state, WIRE__TABLE__TABLE_VM, vm->id);
}

static unsigned rank_of(const struct start_queue *turns, const Wire__Vm *vm)
{
	return turns->ranks[vm_position(turns, vm)];
}

/* ---------------------------------------------------------------- priorities */

/* A VM that is named by one of that priority has it at least, and passes it on. */
static void pass_on(struct start_queue *turns, size_t *queue, unsigned priority)
{
	const struct state *state = turns->state;
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->n_after && priority_of(turns->ranks[i]) == priority && vm_is_to_start(vm))
			queue[n++] = i;
	}
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, queue[i]);

		for (size_t a = 0; a < vm->n_after; a++) {
			const Wire__Vm *other = state_vm(state, vm->after[a]);
			size_t at = other ? vm_position(turns, other) : 0;

			if (!other)
				continue;
			turns->ranks[at] |= NAMED;
			if (priority_of(turns->ranks[at]) >= priority)
				continue;
			turns->ranks[at] = (uint8_t)(priority * 2 + NAMED);
			queue[n++] = at;
		}
	}
}

static void rank_all(struct start_queue *turns)
{
	size_t n = state_count(turns->state, WIRE__TABLE__TABLE_VM);
	bool any = false;
	size_t *queue;

	turns->ranks = mem_new_array(uint8_t, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(turns->state, WIRE__TABLE__TABLE_VM, i);

		turns->ranks[i] = (uint8_t)(node_usage_priority(vm) * 2);
		any |= vm->n_after && vm_is_to_start(vm);
	}
	if (!any)
		return;
	queue = mem_new_array(size_t, n);
	for (unsigned priority = START_PRIORITIES; priority-- > 0;)
		pass_on(turns, queue, priority);
	free(queue);
}

/* ---------------------------------------------------------------- what is under way */

static void note_until(struct start_queue *turns, uint64_t until_ms)
{
	if (!turns->until_ms || until_ms < turns->until_ms)
		turns->until_ms = until_ms;
}

/* Does the VM hold a place for its start? */
static bool is_starting(struct start_queue *turns, const Wire__Vm *vm)
{
	uint64_t timeout_ms = state_setting_number(turns->state, SET_VM_START_TIMEOUT_S) * 1000;
	uint64_t until_ms = vm->start_ms + timeout_ms;

	if (vm->phase != WIRE__VM__PHASE__STARTING || turns->view.clock_ms >= until_ms)
		return false;
	note_until(turns, until_ms);
	return true;
}

static bool lacks_processors(const struct start_queue *turns, uint32_t node, unsigned priority)
{
	const Wire__Node *record = state_node(turns->state, node);
	uint64_t cpus = record && record->facts ? record->facts->cpus : 0;
	uint64_t computing = turns->computing[node][priority];

	if (!cpus || (!computing && turns->waiting <= FEW_WAITING))
		return false;
	return computing > cpus || computing + turns->placed[node] >= cpus * STARTS_PER_PROCESSOR;
}

/* first_ms: by node, when the first of its new starts is new no more. */
static void note_computing(struct start_queue *turns, const Wire__Vm *vm, uint64_t *first_ms)
{
	uint64_t until_ms = vm->start_ms + COMPUTING_MS;

	/* A daemon whose clock lags behind the start's cannot tell its age. */
	if (turns->view.clock_ms >= until_ms || turns->view.clock_ms + 1 < vm->start_ms)
		return;
	for (unsigned priority = 0; priority <= priority_of(rank_of(turns, vm)); priority++)
		turns->computing[vm->owner][priority]++;
	if (!first_ms[vm->owner] || until_ms < first_ms[vm->owner])
		first_ms[vm->owner] = until_ms;
	if (lacks_processors(turns, vm->owner, 0))
		note_until(turns, first_ms[vm->owner]);
}

/* Nothing has been in its way so far but its turn. */
static bool is_about_to(const struct start_queue *turns, const Wire__Vm *vm)
{
	return vm_is_to_start(vm) && !vm->begun_ms && !location_check_missing(turns->state, vm) &&
	       !order_awaited(turns->state, vm, turns->view, NULL);
}

bool start_queue_counts_on(const Wire__Vm *vm, const Wire__Volume *volume)
{
	const Wire__Essence *essence = vm->essence;

	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (!essence->disks[i]->cdrom &&
		    volume_holds(volume->target, essence->disks[i]->source))
			return true;
	return false;
}

static void count_start(struct start_queue *turns, const Wire__Vm *vm, uint32_t node)
{
	turns->on_node[node]++;
	for (size_t i = 0; i < state_count(turns->state, WIRE__TABLE__TABLE_VOLUME); i++)
		turns->on_volume[i] +=
			start_queue_counts_on(vm,
					      state_at(turns->state, WIRE__TABLE__TABLE_VOLUME, i));
}

void start_queue_take(struct start_queue *turns, const Wire__Vm *vm, uint32_t node)
{
	count_start(turns, vm, node);
	turns->placed[node]++;
}

void start_queue_learn(const struct state *state, struct start_order_view view,
		       struct start_queue *ret)
{
	size_t volumes_n = state_count(state, WIRE__TABLE__TABLE_VOLUME);
	uint64_t first_ms[ARRAY_SIZE(ret->computing)] = { 0 };

	*ret = (struct start_queue){
		.state = state,
		.view = view,
		.on_volume = mem_new_array(uint32_t, volumes_n),
	};
	rank_all(ret);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		bool starts = is_starting(ret, vm);

		if (starts) {
			count_start(ret, vm, vm->owner);
			note_computing(ret, vm, first_ms);
		} else {
			ret->waiting += vm_is_to_start(vm);
		}
		if (vm->tries || (ret->first && ret->ranks[i] <= ret->wave) ||
		    !(starts || is_about_to(ret, vm)))
			continue;
		ret->first = vm;
		ret->wave = ret->ranks[i];
	}
}

void start_queue_forget(struct start_queue *turns)
{
	free(turns->on_volume);
	free(turns->ranks);
	*turns = (struct start_queue){ 0 };
}

/* ---------------------------------------------------------------- whose turn it is */

bool start_queue_later(const struct start_queue *turns, const Wire__Vm *vm)
{
	return !vm->hurried && turns->first &&
	       priority_of(rank_of(turns, vm)) < priority_of(turns->wave);
}

bool start_queue_named(const struct start_queue *turns, const Wire__Vm *vm)
{
	return rank_of(turns, vm) & NAMED;
}

static const Wire__Volume *full_volume(const struct start_queue *turns, const Wire__Vm *vm)
{
	uint64_t max = state_setting_number(turns->state, SET_VOLUME_STARTS);

	for (size_t i = 0; i < state_count(turns->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(turns->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (turns->on_volume[i] >= max && start_queue_counts_on(vm, volume))
			return volume;
	}
	return NULL;
}

static bool node_starts_at_limit(const struct start_queue *turns, uint32_t node)
{
	return turns->on_node[node] >= state_setting_number(turns->state, SET_VM_STARTS_PER_NODE);
}

static bool waits_for_processors(const struct start_queue *turns, const Wire__Vm *vm, uint32_t node)
{
	return !vm->hurried && lacks_processors(turns, node, priority_of(rank_of(turns, vm)));
}

bool start_queue_full(const struct start_queue *turns, const Wire__Vm *vm, uint32_t node)
{
	return node_starts_at_limit(turns, node) || waits_for_processors(turns, vm, node) ||
	       full_volume(turns, vm);
}

/* As far as that is simple. */
static bool could_take(const Wire__Node *node, const Wire__Vm *vm)
{
	return node && node->state == WIRE__NODE__STATE__UP && node_takes_vms(node) &&
	       vm_allows_node(vm, (uint32_t)node->id);
}

/* 0: none. */
static uint32_t first_preferred(const struct start_queue *turns, const Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_preferred_owners; i++)
		if (could_take(state_node(turns->state, vm->preferred_owners[i]), vm))
			return vm->preferred_owners[i];
	return 0;
}

/* The node that it prefers, or else all that could take it, start as many as they may. */
static bool are_full(const struct start_queue *turns, const Wire__Vm *vm, bool or_busy)
{
	uint32_t preferred = first_preferred(turns, vm);
	bool any = false;

	for (size_t i = 0; i < state_count(turns->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(turns->state, WIRE__TABLE__TABLE_NODE, i);

		if (!could_take(node, vm) || (preferred && node->id != preferred))
			continue;
		if (!node_starts_at_limit(turns, (uint32_t)node->id) &&
		    !(or_busy && waits_for_processors(turns, vm, (uint32_t)node->id)))
			return false;
		any = true;
	}
	return any;
}

void start_queue_say(const struct start_queue *turns, const Wire__Vm *vm, char *ret_text,
		     size_t size)
{
	const Wire__Volume *volume = full_volume(turns, vm);

	ret_text[0] = '\0';
	if (start_queue_later(turns, vm))
		snprintf(ret_text, size,
			 priority_of(rank_of(turns, turns->first)) >
					 (unsigned)node_usage_priority(turns->first)
				 ? MSG_VM_TURN_OF_AWAITED
				 : MSG_VM_TURN_OF_PRIORITY,
			 turns->first->name);
	else if (volume)
		snprintf(ret_text, size, MSG_VM_TURN_OF_VOLUME, volume->name);
	else if (are_full(turns, vm, false))
		snprintf(ret_text, size, MSG_VM_TURN_OF_NODES);
	else if (are_full(turns, vm, true))
		snprintf(ret_text, size, MSG_VM_TURN_OF_PROCESSORS);
}

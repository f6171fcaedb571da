/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/audit/vm_history.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "wire/limits.h"
#include "wire/message.h"

/* The tag and the length that precede each event in its record. */
enum { FRAMING_BYTES = 3 };

/* Each row keeps all histories together within 32 MiB. */
size_t vm_history_limit(size_t vms_n)
{
	static const struct {
		size_t vms_n, kib;
	} limits[] = { { 512, 56 }, { 1024, 32 }, { 2048, 16 }, { 4096, 8 }, { 8192, 4 } };

	for (size_t i = 0; i < ARRAY_SIZE(limits); i++)
		if (vms_n <= limits[i].vms_n)
			return limits[i].kib * 1024;
	return (size_t)3 * 1024;
}

static const Wire__Setting *removed_list(const struct state *state)
{
	static const Wire__Setting none = WIRE__SETTING__INIT;

	return state_get(state, WIRE__TABLE__TABLE_SETTING, STATE_HISTORIES) ?: &none;
}

uint64_t vm_history_find_removed(const struct state *state, const char *name)
{
	const Wire__Setting *list = removed_list(state);

	for (size_t i = list->n_removed_vms; i-- > 0;)
		if (strcmp(list->removed_vms[i]->name, name) == 0)
			return list->removed_vms[i]->id;
	return 0;
}

const char *vm_history_name_of_removed(const struct state *state, uint64_t vm)
{
	const Wire__Setting *list = removed_list(state);

	for (size_t i = 0; i < list->n_removed_vms; i++)
		if (list->removed_vms[i]->id == vm)
			return list->removed_vms[i]->name;
	return NULL;
}

uint64_t vm_history_find(const struct state *state, const char *name)
{
	const Wire__Vm *vm = state_vm_named(state, name);

	return vm ? vm->id : vm_history_find_removed(state, name);
}

uint64_t vm_history_owner(const struct state *state, const Wire__Event *event)
{
	if (event->vm || strncmp(event->subject, "vm ", strlen("vm ")) != 0)
		return event->vm;
	return vm_history_find(state, event->subject + strlen("vm "));
}

/* The state would keep a record that it has decoded, which would double the memory. */
Wire__VmHistory *vm_history_open(const struct state *state, uint64_t vm)
{
	_cleanup_(wire_freep) Wire__Setting *record =
		vm ? state_open(state, WIRE__TABLE__TABLE_SETTING, STATE_HISTORIES + vm) : NULL;

	return record && record->history ? steal_ptr(record->history)
					 : wire_new(&wire__vm_history__descriptor);
}

/* ---------------------------------------------------------------- apply */

static bool has_history(const struct state *state, uint64_t vm)
{
	return state_vm(state, vm) || vm_history_name_of_removed(state, vm);
}

/* Drops the oldest events until the rest fits. Returns whether any had to go. */
static bool trim_history(Wire__VmHistory *history, size_t limit)
{
	size_t bytes = 0, n = 0;

	for (size_t i = 0; i < history->n_events; i++)
		bytes += history->events[i].len + FRAMING_BYTES;
	for (; n < history->n_events && bytes > limit; n++) {
		ProtobufCBinaryData *packed = &history->events[n];
		_cleanup_(wire_freep) Wire__Event *event =
			wire_parse(&wire__event__descriptor, packed->data, packed->len);

		history->dropped++;
		history->dropped_id = event ? event->id : 0;
		history->dropped_ms = event ? event->time_ms : 0;
		bytes -= packed->len + FRAMING_BYTES;
		free(packed->data);
	}
	history->n_events -= n;
	if (n)
		memmove(history->events, history->events + n,
			history->n_events * sizeof(*history->events));
	return n;
}

static void put_history(struct apply *apply, uint64_t vm, Wire__VmHistory *history)
{
	Wire__Setting record = WIRE__SETTING__INIT;

	record.id = STATE_HISTORIES + vm;
	record.history = history;
	apply_put(apply, &record);
}

void apply_history_keep(struct apply *apply, const Wire__Event *event)
{
	_cleanup_(wire_freep) Wire__VmHistory *history = NULL;
	_cleanup_(buf_free) struct buf packed = { 0 };
	uint64_t vm = apply_has(apply, FEATURE_AUDIT) ? vm_history_owner(apply->state, event) : 0;

	if (!vm || !has_history(apply->state, vm))
		return;
	history = vm_history_open(apply->state, vm);
	wire_pack(&event->base, &packed);
	history->events =
		mem_resize(history->events, history->n_events + 1, sizeof(*history->events));
	history->events[history->n_events++] =
		(ProtobufCBinaryData){ packed.len, mem_dup(packed.data, packed.len) };
	trim_history(history, vm_history_limit(state_count(apply->state, WIRE__TABLE__TABLE_VM)));
	put_history(apply, vm, history);
}

void apply_history_fit(struct apply *apply)
{
	size_t vms_n = state_count(apply->state, WIRE__TABLE__TABLE_VM);
	size_t limit = vm_history_limit(vms_n);

	if (!apply_has(apply, FEATURE_AUDIT) || limit == vm_history_limit(vms_n - 1))
		return;
	for (size_t i = 0; i < vms_n; i++) {
		uint64_t vm = state_id_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		_cleanup_(wire_freep) Wire__VmHistory *history = vm_history_open(apply->state, vm);

		if (trim_history(history, limit))
			put_history(apply, vm, history);
	}
}

void apply_history_retire(struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Setting *list = removed_list(apply->state);
	Wire__RemovedVm *kept[VM_HISTORY_REMOVED_MAX], removed = WIRE__REMOVED_VM__INIT;
	Wire__Setting record = WIRE__SETTING__INIT;

	if (!apply_has(apply, FEATURE_AUDIT))
		return;
	for (size_t i = 0; i < list->n_removed_vms; i++)
		if (list->n_removed_vms - i < VM_HISTORY_REMOVED_MAX)
			kept[record.n_removed_vms++] = list->removed_vms[i];
		else
			state_del(apply->state, WIRE__TABLE__TABLE_SETTING,
				  STATE_HISTORIES + list->removed_vms[i]->id, apply->update);
	removed.id = vm->id;
	removed.name = vm->name;
	kept[record.n_removed_vms++] = &removed;
	record.id = STATE_HISTORIES;
	record.removed_vms = kept;
	apply_put(apply, &record);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* In which order VMs start: what each says of it, and what becomes of that (start_order.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/vm/readiness.h"
#include "clusterd/core/vm/start_order.h"
#include "messages/vm.h"

/* ------------------------------------------------------------------ what can be set */

static bool id_is_listed(const uint64_t *ids, size_t n, uint64_t id)
{
	for (size_t i = 0; i < n; i++)
		if (ids[i] == id)
			return true;
	return false;
}

static void replace_after(Wire__Vm *vm, const uint64_t *ids, size_t n)
{
	uint64_t *copy = n ? mem_dup(ids, n * sizeof(*ids)) : NULL;

	free(vm->after);
	vm->after = copy;
	vm->n_after = n;
}

/* Adds a VM to those that this one starts after; each once. */
static bool add_predecessor(struct apply *apply, const char *name, uint64_t *ids, size_t *n)
{
	const Wire__Vm *other = state_vm_named(apply->state, name);

	if (!other) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_AFTER_NO_SUCH, name);
		return false;
	}
	if (id_is_listed(ids, *n, other->id))
		return true;
	if (*n == ORDER_AFTER_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VM_AFTER_TOO_MANY,
			     ORDER_AFTER_MAX);
		return false;
	}
	ids[(*n)++] = other->id;
	return true;
}

bool apply_vm_set_after(struct apply *apply, Wire__Vm *vm, const char *value)
{
	_cleanup_(freep) char *copy = mem_strdup(value);
	uint64_t ids[ORDER_AFTER_MAX];
	char *rest = copy, *name, why[4096];
	size_t n = 0;

	while ((name = strsep(&rest, ",")) != NULL)
		if (*name && !add_predecessor(apply, name, ids, &n))
			return false;
	replace_after(vm, ids, n);
	if (!order_has_cycle(apply->state, vm, why, sizeof(why)))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_AFTER_CIRCLE, why);
	return false;
}

static bool ready_ok(struct apply *apply, const char *value)
{
	struct ready ready;

	if (ready_parse(value, &ready))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_READY_INVALID, value);
	return false;
}

/* Without that channel the guest agent cannot be reached. */
static bool has_agent_wire(const Wire__Essence *essence)
{
	for (size_t i = 0; essence && i < essence->n_devices; i++)
		if (strstr(essence->devices[i], "org.qemu.guest_agent."))
			return true;
	return false;
}

const char *apply_ready_word(const char *value)
{
	return strcmp(value, "started") == 0 ? "" : value;
}

bool apply_vm_set_ready(struct apply *apply, Wire__Vm *vm, const char *value)
{
	if (!ready_ok(apply, value))
		return false;
	/* The last result was for another check, and this one's timeout begins now. */
	if (strcmp(vm->ready, apply_ready_word(value)) != 0 && vm->phase == WIRE__VM__PHASE__RUN)
		apply_vm_order_begin(apply, vm);
	if (strcmp(vm->ready, apply_ready_word(value)) != 0)
		apply_timing_forget_boots(vm);
	record_text(&vm->ready, apply_ready_word(value));
	if (strcmp(value, "agent") == 0 && !has_agent_wire(vm->essence))
		snprintf(apply->text, sizeof(apply->text), MSG_VM_READY_NO_AGENT, vm->name,
			 vm->name);
	return true;
}

bool apply_vm_order_ok(struct apply *apply, const Wire__Vm *vm)
{
	if (vm->n_after > ORDER_AFTER_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VM_AFTER_MAX, ORDER_AFTER_MAX);
		return false;
	}
	for (size_t i = 0; i < vm->n_after; i++)
		if (!state_vm(apply->state, vm->after[i]) ||
		    id_is_listed(vm->after, i, vm->after[i])) {
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_AFTER_GONE,
				     vm->name);
			return false;
		}
	return ready_ok(apply, vm->ready);
}

/* ------------------------------------------------------------------ one is removed */

static void drop_after(Wire__Vm *vm, uint64_t id)
{
	size_t kept = 0;

	for (size_t i = 0; i < vm->n_after; i++)
		if (vm->after[i] != id)
			vm->after[kept++] = vm->after[i];
	vm->n_after = kept;
}

/* The first release had room for that many bytes of them: so much is on record everywhere. */
static size_t names_max(const Wire__Vm *removed, bool with_disks)
{
	return (with_disks ? 982 : 966) - strlen(removed->name);
}

/* One event for all: thousands of them would leave no others. */
void apply_vm_order_forget(struct apply *apply, const Wire__Vm *removed)
{
	bool with_disks = apply->command->vm_remove->with_disks;
	_cleanup_(buf_free) struct buf names = { 0 };
	unsigned n = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *vm;

		if (!id_is_listed(record->after, record->n_after, removed->id))
			continue;
		vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, record->id);
		drop_after(vm, removed->id);
		buf_printf(&names, "%s%s", n++ ? ", " : "", vm->name);
		apply_vm_close(apply, vm);
	}
	if (!n)
		return;
	if (names.len > names_max(removed, with_disks))
		buf_truncate(&names, names_max(removed, with_disks));
	snprintf(apply->text, sizeof(apply->text),
		 with_disks ? MSG_VM_REMOVED_AWAITED_DISKS : MSG_VM_REMOVED_AWAITED, removed->name,
		 buf_str(&names));
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, removed,
		       n == 1 ? MSG_VM_NOT_AFTER_ONE : MSG_VM_NOT_AFTER, n, buf_str(&names));
}

/* ------------------------------------------------------------------ its start */

/* With what others have to wait for, or would have to. */
void apply_vm_order_begin(const struct apply *apply, Wire__Vm *vm)
{
	vm->begun_ms = apply->clock_ms + 1;
	vm->is_ready = false;
}

void apply_vm_order_reset(Wire__Vm *vm)
{
	vm->begun_ms = 0;
	vm->is_ready = false;
}

void apply_vm_order_try(const struct apply *apply, Wire__Vm *vm)
{
	if (!vm->begun_ms)
		vm->begun_ms = apply->clock_ms + 1;
}

static const char *why_without(const struct apply *apply, const Wire__Vm *vm,
			       enum order_standing standing, char *room, size_t size)
{
	uint64_t timeout_s = state_setting_number(apply->state, SET_RESTART_READY_TIMEOUT_S);
	char time[TEXT_QUANTITY_SIZE];

	if (standing == ORDER_AWAITED)
		return vm->hurried ? MSG_VM_HURRIED : MSG_VM_AWAITED_NODE_DOWN;
	if (standing != ORDER_LATE)
		return MSG_VM_AWAITED_GIVEN_UP;
	snprintf(room, size, MSG_VM_AWAITED_LATE, text_format_ms(time, 1000 * timeout_s));
	return room;
}

static void tell_without(struct apply *apply, const Wire__Vm *vm, const Wire__Vm *other,
			 struct start_order_view view)
{
	uint64_t late_ms;
	enum order_standing standing = order_standing(apply->state, other, view, &late_ms);
	char room[200];

	if (standing != ORDER_READY)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_STARTS_WITHOUT,
			       other->name, why_without(apply, vm, standing, room, sizeof(room)));
}

const char *apply_vm_order_start(struct apply *apply, Wire__Vm *vm)
{
	struct start_order_view view = { .clock_ms = apply->clock_ms, .heard = UINT64_MAX };

	/* The leader sees which nodes are here before the records do. */
	if (order_awaited(apply->state, vm, view, NULL))
		return MSG_VM_STEP_AWAITED;
	view.heard = nodes_up(apply->state);
	/* Once for a start, not for each try. */
	for (size_t i = 0; i < vm->n_after && !vm->tries; i++)
		if (state_vm(apply->state, vm->after[i]))
			tell_without(apply, vm, state_vm(apply->state, vm->after[i]), view);
	apply_vm_order_try(apply, vm);
	vm->start_ms = apply->clock_ms + 1;
	apply_timing_placed(apply, vm);
	vm->is_ready = false;
	return NULL;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A command with several parts, such as a VM's hardware, its settings and its power state. */
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/revision.h"
#include "messages/spec.h"

static bool revisions_hold(struct apply *apply, const Wire__VmAlso *also)
{
	for (size_t i = 0; i < also->n_settings; i++) {
		const Wire__VmAlso__Settings *entry = also->settings[i];
		const char *name = entry->set ? entry->set->name : "";
		const Wire__Vm *vm = state_vm_named(apply->state, name);

		if (entry->revision && (!vm || vm_revision(vm) != entry->revision)) {
			apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_SPEC_STALE, name);
			return false;
		}
	}
	return true;
}

static void mark_behind(struct apply *apply, const Wire__VmSet *set)
{
	Wire__Vm *vm = set ? apply_vm_open_named(apply, set->name) : NULL;

	if (!vm)
		return;
	vm->behind = true;
	apply_vm_close(apply, vm);
}

/* A start that is asked for during a shutdown follows it, so a restart needs no client. */
static void begin_shutdown(struct apply *apply, Wire__Command *part, char *name)
{
	Wire__VmWant stop = WIRE__VM_WANT__INIT;

	stop.name = name;
	part->vm_want = &stop;
	apply_vm_want(apply);
	part->vm_want = NULL;
	if (apply->code == WIRE__VERDICT__CODE__OK &&
	    state_vm_named(apply->state, name)->phase != WIRE__VM__PHASE__STOPPING)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_SPEC_NO_RESTART, name);
}

void apply_vm_also(struct apply *apply, apply_fn *body)
{
	const Wire__Command *whole = apply->command;
	const Wire__VmAlso *also = whole->also;
	Wire__Command part = *whole;

	if (!revisions_hold(apply, also))
		return;
	body(apply);
	apply->command = &part;
	part.body_case = WIRE__COMMAND__BODY_VM_SET;
	for (size_t i = 0; i < also->n_settings && apply->code == WIRE__VERDICT__CODE__OK; i++) {
		part.vm_set = also->settings[i]->set;
		if (part.vm_set && part.vm_set->n_changes)
			apply_vm_set(apply);
	}
	if (also->leaves_behind && apply->code == WIRE__VERDICT__CODE__OK)
		mark_behind(apply, vm_settings_in(whole));
	part.body_case = WIRE__COMMAND__BODY_VM_WANT;
	if (also->want && also->restarts && apply->code == WIRE__VERDICT__CODE__OK)
		begin_shutdown(apply, &part, also->want->name);
	part.vm_want = also->want;
	if (also->want && apply->code == WIRE__VERDICT__CODE__OK)
		apply_vm_want(apply);
	apply->command = whole;
}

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
	part.body_case = WIRE__COMMAND__BODY_VM_WANT;
	part.vm_want = also->want;
	if (also->want && apply->code == WIRE__VERDICT__CODE__OK)
		apply_vm_want(apply);
	apply->command = whole;
}

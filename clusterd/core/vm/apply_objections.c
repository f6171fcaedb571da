/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node reports the definitions that it cannot start (objections.h). */
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/objections.h"
#include "messages/trial.h"
#include "wire/limits.h"

void apply_objections(struct apply *apply)
{
	const Wire__Objections *report = apply->command->objections;
	Wire__Node *node = apply_edit_node(apply, apply->command->node);

	if (!node || node->boot_id != apply->command->boot_id)
		return;
	record_message((ProtobufCMessage **)&node->objections,
		       report->n_list ? &report->base : NULL);
	if (protobuf_c_message_get_packed_size(&node->base) > WIRE_RECORD_MAX)
		return;
	for (size_t i = 0; i < report->n_list; i++) {
		const Wire__Vm *vm = state_vm(apply->state, report->list[i]->vm);

		/* One event is enough for a definition to which all nodes object. */
		if (vm && !objection_first_node(apply->state, vm->id))
			apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_TRIAL_FOUND,
				       node->name, report->list[i]->why);
	}
	apply_commit(apply, node);
}

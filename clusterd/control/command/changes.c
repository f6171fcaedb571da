/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The old and the new values that a command brings into a VM's definition, for its events. */
#include "clusterd/control/command/private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/audit/changes.h"
#include "domain/differences.h"
#include "wire/limits.h"

/* A command must still have room for its last two changes, and for the name of its user. */
enum { LISTED_BYTES = 3 * AUDIT_EVENT_BYTES, LISTED_MAX = WIRE_LIST_MAX - 2, SPARE_BYTES = 1024 };

struct change_list {
	Wire__Command *command;
	size_t room, left_out;
};

static void append_change(Wire__Command *command, Wire__ValueChange *change)
{
	command->changes =
		mem_resize(command->changes, command->n_changes + 1, sizeof(*command->changes));
	command->changes[command->n_changes++] = change;
}

static void list_difference(void *context, const char *key, const char *before, const char *after)
{
	struct change_list *list = context;
	Wire__ValueChange *change = audit_change_new("", key, before, after, false);
	size_t size = protobuf_c_message_get_packed_size(&change->base) + 4;

	if (size > list->room || list->command->n_changes == LISTED_MAX) {
		list->left_out++;
		wire_free(change);
		return;
	}
	list->room -= size;
	append_change(list->command, change);
}

/* Returns the definition that the command gives to the VM of that name; "" if it gives none. */
static const char *definition_in(const Wire__Command *command, const char **ret_name)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_EDIT:
		*ret_name = command->vm_edit->name;
		return command->vm_edit->xml;
	case WIRE__COMMAND__BODY_VM_CHANGE:
		*ret_name = command->vm_change->name;
		return command->vm_change->xml;
	case WIRE__COMMAND__BODY_SNAPSHOT_ASK:
		*ret_name = command->snapshot_ask->name;
		return command->snapshot_ask->xml;
	default:
		return "";
	}
}

void command_list_change(struct command_builder *builder, const char *key, const char *before,
			 const char *after)
{
	if (command_has_feature(builder, FEATURE_AUDIT))
		append_change(builder->command, audit_change_new("", key, before, after, false));
}

/* The old values are those that this node has now, also if another edit is applied first. */
void command_list_changes(struct command_builder *builder)
{
	const char *name = "", *xml = definition_in(builder->command, &name);
	const Wire__Vm *vm = *xml ? state_vm_named(builder->source->state, name) : NULL;
	size_t used = protobuf_c_message_get_packed_size(&builder->command->base) + SPARE_BYTES;
	struct change_list list = { builder->command, LISTED_BYTES };

	if (!vm || !command_has_feature(builder, FEATURE_AUDIT) || used > WIRE_COMMAND_MAX)
		return;
	if (list.room > WIRE_COMMAND_MAX - used)
		list.room = WIRE_COMMAND_MAX - used;
	if (domain_differences(vm->xml, xml, list_difference, &list))
		append_change(list.command, audit_change_new("", "secrets, description or metadata",
							     "", "", true));
	if (list.left_out) {
		_cleanup_(freep) char *key = mem_printf("%zu more values", list.left_out);

		append_change(list.command, audit_change_new("", key, "", "", true));
	}
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An operator's requests about the backups of a VM. */
#include "clusterd/control/command_private.h"

#include "base/mem.h"
#include "clusterd/core/vm/snapshot/new_files.h"
#include "messages/backup.h"

int command_backup(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "cancel", "freeze", "full", NULL };
	_cleanup_(wire_freep) Wire__VmSnapshot *snapshot = wire_new(&wire__vm_snapshot__descriptor);
	Wire__BackupAsk *ask = wire_new(&wire__backup_ask__descriptor);
	bool cancel = false, freeze = true, full = false;
	_cleanup_(freep) char *unfit = NULL;
	const Wire__Vm *vm = NULL;

	builder->command->body_case = WIRE__COMMAND__BODY_BACKUP_ASK;
	builder->command->backup_ask = ask;
	if (command_only_keys(builder, keys) || command_take_vm(builder, &vm) ||
	    command_need_feature(builder, FEATURE_BACKUPS) ||
	    command_take_bool(builder, "cancel", &cancel) ||
	    command_take_bool(builder, "freeze", &freeze) ||
	    command_take_bool(builder, "full", &full))
		return -EINVAL;
	/* The job would fail for this, but a plan would not show it. */
	unfit = cancel ? NULL : new_files_plan(builder->source->state, vm, 0, snapshot);
	if (unfit)
		return REFUSE(builder, "invalid", "%s", unfit);
	wire_set(&ask->name, vm->name);
	ask->cancel = cancel;
	ask->no_freeze = !freeze;
	ask->full = full;
	return 0;
}

/* The marks of messages are taken out of a client's words, which could else forge one. */
int command_backup_failed(struct command_builder *builder)
{
	enum { POINT_MAX = 100, WHY_MAX = 500 };
	static const char *const keys[] = { "name", "point", "text", NULL };
	_cleanup_(freep) char *point = NULL, *why = NULL, *subject = NULL, *text = NULL;
	Wire__Note *note = wire_new(&wire__note__descriptor);
	const char *given_point = NULL, *given_why = NULL;
	const Wire__Vm *vm = NULL;

	builder->command->body_case = WIRE__COMMAND__BODY_NOTE;
	builder->command->note = note;
	if (command_only_keys(builder, keys) || command_take_vm(builder, &vm) ||
	    command_need_feature(builder, FEATURE_BACKUPS) ||
	    command_need_text(builder, "point", &given_point) ||
	    command_need_text(builder, "text", &given_why))
		return -EINVAL;
	point = mem_strndup(given_point, wire_text_fit(given_point, POINT_MAX));
	why = mem_strndup(given_why, wire_text_fit(given_why, WHY_MAX));
	message_clean(point);
	message_clean(why);
	subject = mem_printf("vm %s", vm->name);
	text = mem_printf(MSG_BACKUP_VERIFY_FAILED, point, builder->source->who, why);
	note->severity = WIRE__EVENT__SEVERITY__WARNING;
	wire_set(&note->subject, subject);
	wire_set(&note->text, text);
	return 0;
}

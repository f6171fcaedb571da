/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An operator's requests about the backups of a VM, and about those of the cluster. */
#include "clusterd/control/command/private.h"

#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/cluster_backup.h"
#include "messages/backup.h"
#include "messages/retention.h"
#include "wire/limits.h"

static void put_note(Wire__Command *command, Wire__Event__Severity severity, const Wire__Vm *vm,
		     const char *text)
{
	_cleanup_(freep) char *subject = mem_printf("vm %s", vm->name);

	command->body_case = WIRE__COMMAND__BODY_NOTE;
	command->note = wire_new(&wire__note__descriptor);
	command->note->severity = severity;
	wire_set(&command->note->subject, subject);
	wire_set(&command->note->text, text);
}

/*
 * Without "point", all are removed. is_lost: nobody has asked for that, and all are gone, or with
 * has_earlier only the newest.
 */
static int take_removal(struct command_builder *builder, const Wire__Vm *vm, bool is_lost,
			bool has_earlier)
{
	enum { POINT_MAX = 128 };
	const char *last = vm->backup && vm->backup->last ? vm->backup->last->point : "";
	const char *slash = strrchr(last, '/'), *point = NULL, *who = builder->source->who;
	Wire__Command *command = builder->command;
	_cleanup_(freep) char *text = NULL;

	if ((is_lost || command_given(builder, "point")) &&
	    command_need_text(builder, "point", &point))
		return -EINVAL;
	if (!point || strcmp(point, slash ? slash + 1 : last) == 0) {
		text = is_lost ? mem_printf(has_earlier ? MSG_BACKUP_LAST_LOST
							: MSG_BACKUP_POINTS_LOST, point)
			       : mem_printf(point ? MSG_BACKUP_LAST_REMOVED
						  : MSG_BACKUP_ALL_REMOVED, who);
		wire_set(&command->backup_ask->spoilt, text);
		return 0;
	}
	if (is_lost || !text_valid_name(point, POINT_MAX))
		return REFUSE(builder, "stale",
			      "that restore point is not the latest backup of %s", vm->name);
	text = mem_printf(MSG_BACKUP_POINT_REMOVED, point, who);
	wire_free(steal_ptr(command->backup_ask));
	put_note(command, WIRE__EVENT__SEVERITY__INFO, vm, text);
	return 0;
}

int command_backup(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "cancel", "freeze", "full", "replica",
					    "removed", "lost", "lost_last", "point", NULL };
	_cleanup_(wire_freep) Wire__VmSnapshot *snapshot = wire_new(&wire__vm_snapshot__descriptor);
	Wire__BackupAsk *ask = wire_new(&wire__backup_ask__descriptor);
	bool cancel = false, freeze = true, full = false, replica = false, removed = false;
	bool lost = false, lost_last = false;
	_cleanup_(freep) char *unfit = NULL;
	const Wire__Vm *vm = NULL;

	builder->command->body_case = WIRE__COMMAND__BODY_BACKUP_ASK;
	builder->command->backup_ask = ask;
	if (command_only_keys(builder, keys) || command_take_vm(builder, &vm) ||
	    command_need_feature(builder, FEATURE_BACKUPS) ||
	    command_take_bool(builder, "cancel", &cancel) ||
	    command_take_bool(builder, "freeze", &freeze) ||
	    command_take_bool(builder, "full", &full) ||
	    command_take_bool(builder, "replica", &replica) ||
	    command_take_bool(builder, "removed", &removed) ||
	    command_take_bool(builder, "lost", &lost) ||
	    command_take_bool(builder, "lost_last", &lost_last))
		return -EINVAL;
	wire_set(&ask->name, vm->name);
	if (removed || lost || lost_last)
		return take_removal(builder, vm, lost || lost_last, lost_last);
	/* The job would fail for this, but a plan would not show it. */
	unfit = cancel ? NULL : backup_plan(builder->source->state, vm, 0, snapshot);
	if (unfit)
		return REFUSE(builder, "invalid", "%s", unfit);
	ask->cancel = cancel;
	ask->no_freeze = !freeze;
	ask->full = full;
	ask->for_replica = replica;
	return 0;
}

static void put_spoilt(Wire__Command *command, const Wire__Vm *vm, const char *text)
{
	command->body_case = WIRE__COMMAND__BODY_BACKUP_ASK;
	command->backup_ask = wire_new(&wire__backup_ask__descriptor);
	wire_set(&command->backup_ask->name, vm->name);
	wire_set(&command->backup_ask->spoilt, text);
}

/* The marks of messages are taken out of a client's words, which could else forge one. */
int command_backup_failed(struct command_builder *builder)
{
	enum { POINT_MAX = 100, WHY_MAX = 500 };
	static const char *const keys[] = { "name", "point", "text", "newest", NULL };
	_cleanup_(freep) char *point = NULL, *why = NULL, *text = NULL;
	const char *given_point = "", *given_why = NULL, *who = builder->source->who;
	const Wire__Vm *vm = NULL;
	bool newest = false;

	if (command_only_keys(builder, keys) || command_take_vm(builder, &vm) ||
	    command_need_feature(builder, FEATURE_BACKUPS) ||
	    command_take_bool(builder, "newest", &newest) ||
	    (command_given(builder, "point") &&
	     command_need_text(builder, "point", &given_point)) ||
	    command_need_text(builder, "text", &given_why))
		return -EINVAL;
	point = mem_strndup(given_point, wire_text_fit(given_point, POINT_MAX));
	why = mem_strndup(given_why, wire_text_fit(given_why, WHY_MAX));
	message_clean(point);
	message_clean(why);
	text = *point ? mem_printf(MSG_BACKUP_VERIFY_FAILED, point, who, why)
		      : mem_printf(MSG_BACKUP_NOT_VERIFIED, who, why);
	if (newest)
		put_spoilt(builder->command, vm, text);
	else
		put_note(builder->command, WIRE__EVENT__SEVERITY__WARNING, vm, text);
	return 0;
}

/* ---------------------------------------------------------------- the cluster's own backup */

static int take_seal(struct command_builder *builder, Wire__SettingSet *set)
{
	const char *seal = command_text(builder, "seal");

	if (!seal || !text_valid_name(seal, WIRE_STRING_MAX) || command_given(builder, "at_ms") ||
	    command_given(builder, "problem"))
		return REFUSE(builder, "bad-request", MSG_CLUSTER_BACKUP_BAD_REQUEST);
	if (strcmp(seal, CLUSTER_BACKUP_OFF) != 0 &&
	    !cluster_backup_of(builder->source->state).store)
		return REFUSE(builder, "not-ready", MSG_CLUSTER_BACKUP_NO_STORE);
	wire_set(&set->name, settings[SET_CLUSTER_BACKUP_SEAL].name);
	wire_set(&set->value, seal);
	return 0;
}

static int take_outcome(struct command_builder *builder, Wire__SettingSet *set)
{
	enum { PROBLEM_MAX = WIRE_STRING_MAX - 21 };
	const char *given = command_text(builder, "problem") ?: "";
	_cleanup_(freep) char *problem = mem_strndup(given, wire_text_fit(given, PROBLEM_MAX));
	uint64_t good_ms = cluster_backup_of(builder->source->state).good_ms;
	_cleanup_(freep) char *value = NULL;

	if (!*given && !command_given(builder, "at_ms"))
		return REFUSE(builder, "bad-request", MSG_CLUSTER_BACKUP_BAD_REQUEST);
	if (command_take_id(builder, "at_ms", &good_ms))
		return -EINVAL;
	message_clean(problem);
	value = mem_printf("%" PRIu64 " %s", good_ms, problem);
	wire_set(&set->name, settings[SET_CLUSTER_BACKUP_OUTCOME].name);
	wire_set(&set->value, value);
	return 0;
}

int command_cluster_backup(struct command_builder *builder)
{
	static const char *const keys[] = { "seal", "at_ms", "problem", NULL };
	Wire__SettingSet *set = wire_new(&wire__setting_set__descriptor);

	builder->command->body_case = WIRE__COMMAND__BODY_SETTING_SET;
	builder->command->setting_set = set;
	if (command_only_keys(builder, keys) || command_need_feature(builder, FEATURE_BACKUPS))
		return -EINVAL;
	return command_given(builder, "seal") ? take_seal(builder, set)
					      : take_outcome(builder, set);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/audit/changes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/audit/facts.h"
#include "clusterd/core/state/feature.h"
#include "messages/audit.h"
#include "wire/command.h"
#include "wire/json.h"
#include "wire/limits.h"
#include "wire/message.h"

#define BODY(name) WIRE__COMMAND__BODY_##name
#define ELLIPSIS "…"

/* The events of one record are found by this. */
struct audit_target {
	struct apply *apply;
	uint64_t first_event;
	uint32_t table;
	uint64_t id;
	char subject[WIRE_NAME_MAX + 8];
};

const char *audit_user(const Wire__Command *command)
{
	switch (command->body_case) {
	/* Agents send these by the control socket, as users do. */
	case BODY(CHANNEL_REPORT):
	case BODY(NOTICE):
	case BODY(MAINTAIN_STEP):
	case BODY(REKEY_REPORT):
	case BODY(CERTIFICATE_REPORT):
		return "";
	case BODY(ACKNOWLEDGEMENT_SET):
		if (command->acknowledgement_set->what == WIRE__ACKNOWLEDGEMENT_SET__WHAT__LAPSE)
			return "";
		[[fallthrough]];
	default:
		return command->asked ? command->who : "";
	}
}

static void set_cut_line(char **field, const char *text, size_t max)
{
	_cleanup_(freep) char *line = mem_strdup(text);

	message_clean(line);
	wire_text_line(line);
	if (strlen(line) > max)
		memcpy(line + wire_text_fit(line, max - strlen(ELLIPSIS)), ELLIPSIS,
		       sizeof(ELLIPSIS));
	wire_set(field, line);
}

Wire__ValueChange *audit_change_new(const char *object, const char *key, const char *before,
				    const char *after, bool is_hidden)
{
	Wire__ValueChange *change = wire_new(&wire__value_change__descriptor);

	set_cut_line(&change->object, object, WIRE_STRING_MAX);
	set_cut_line(&change->key, key, WIRE_STRING_MAX);
	set_cut_line(&change->before, is_hidden ? "" : before, WIRE_VALUE_MAX);
	set_cut_line(&change->after, is_hidden ? "" : after, WIRE_VALUE_MAX);
	change->hidden = is_hidden;
	return change;
}

/* ---------------------------------------------------------------- the event of a change */

/* Returns the key that an event like "priority=high" is about, which the caller frees, or NULL. */
static char *key_of_event(const Wire__Event *event)
{
	static const char *const names[] = { "key ", "setting ", NULL };
	struct message message;

	if (!message_read(event->text, &message))
		return NULL;
	for (size_t i = 0; i < message.args_n; i++)
		if (text_begins_with_any(message.args[i].name, names))
			return mem_strndup(message.args[i].value, message.args[i].size);
	return NULL;
}

static bool is_of_target(const struct audit_target *target, const Wire__Event *event)
{
	if (target->table == WIRE__TABLE__TABLE_VM)
		return event->vm == target->id;
	if (target->table == WIRE__TABLE__TABLE_NODE)
		return strcmp(event->subject, target->subject) == 0;
	return !event->vm && strncmp(event->subject, "node ", strlen("node ")) != 0;
}

static bool has_room_for(const Wire__Event *event, const Wire__ValueChange *change)
{
	size_t bytes = protobuf_c_message_get_packed_size(&change->base);

	for (size_t i = 0; i < event->n_changes; i++)
		bytes += protobuf_c_message_get_packed_size(&event->changes[i]->base);
	return bytes <= AUDIT_EVENT_BYTES && event->n_changes < WIRE_LIST_MAX;
}

/* The event that names the change's key is the best, and next the first one that names no key. */
static uint64_t event_for(const struct audit_target *target, const Wire__ValueChange *change)
{
	const struct state *state = target->apply->state;
	uint64_t found = 0;

	for (size_t i = state_lower(state, WIRE__TABLE__TABLE_EVENT, target->first_event);
	     i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);
		_cleanup_(freep) char *key = NULL;

		if (!is_of_target(target, event) || !has_room_for(event, change))
			continue;
		key = key_of_event(event);
		if (key && strcmp(key, change->key) == 0)
			return event->id;
		if (!key && !found)
			found = event->id;
	}
	return found;
}

/* A change of a running guest is only requested so far: a later event tells how it has ended. */
static uint64_t add_event_for(const struct audit_target *target)
{
	struct apply *apply = target->apply;
	const Wire__Vm *vm =
		target->table == WIRE__TABLE__TABLE_VM ? state_vm(apply->state, target->id) : NULL;

	if (vm && vm->change && !vm->change->at_once && apply->op && vm->op == apply->op)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_AUDIT_ASKED,
			       "hardware change", apply->command->who);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, target->subject,
			    MSG_AUDIT_CHANGED, apply->command->who);
	return state_id_at(apply->state, WIRE__TABLE__TABLE_EVENT,
			   state_count(apply->state, WIRE__TABLE__TABLE_EVENT) - 1);
}

/* Takes the change over. */
static void record_change(const struct audit_target *target, Wire__ValueChange *change)
{
	uint64_t id = event_for(target, change) ?: add_event_for(target);
	_cleanup_(wire_freep) Wire__Event *event =
		state_open(target->apply->state, WIRE__TABLE__TABLE_EVENT, id);

	event->changes = mem_resize(event->changes, event->n_changes + 1, sizeof(*event->changes));
	event->changes[event->n_changes++] = change;
	apply_put(target->apply, event);
}

/* ---------------------------------------------------------------- the changes of a record */

/* The search begins at the same position, where the fact is unless a list has changed. */
static const struct audit_fact *same_fact(const struct audit_facts *facts,
					  const struct audit_fact *fact, size_t position)
{
	for (size_t i = 0; i < facts->n; i++) {
		const struct audit_fact *other = &facts->items[(position + i) % facts->n];

		if (strcmp(other->key, fact->key) == 0 && strcmp(other->object, fact->object) == 0)
			return other;
	}
	return NULL;
}

/* The event of a VM that comes or goes has its name already. */
static bool is_worth_telling_alone(const struct audit_fact *fact)
{
	return !fact->is_default && (*fact->object || strcmp(fact->key, "name") != 0);
}

static void record_facts(const struct audit_target *target, const void *old, const void *now)
{
	_cleanup_(audit_facts_free) struct audit_facts before = { 0 }, after = { 0 };

	audit_facts_add(target->apply->state, target->table, target->id, old, &before);
	audit_facts_add(target->apply->state, target->table, target->id, now, &after);
	for (size_t i = 0; i < after.n; i++) {
		const struct audit_fact *is = &after.items[i], *was = same_fact(&before, is, i);

		if (was ? strcmp(was->value, is->value) != 0 : is_worth_telling_alone(is))
			record_change(target,
				      audit_change_new(is->object, is->key, was ? was->value : "",
						       is->value, is->is_secret));
	}
	for (size_t i = 0; i < before.n; i++) {
		const struct audit_fact *was = &before.items[i];

		if (is_worth_telling_alone(was) && !same_fact(&after, was, i))
			record_change(target, audit_change_new(was->object, was->key, was->value,
							       "", was->is_secret));
	}
}

static void record_definition(const struct audit_target *target, const Wire__Vm *old,
			      const Wire__Vm *now)
{
	const Wire__Command *command = target->apply->command;
	bool is_redefined = strcmp(old->xml, now->xml) != 0;
	/* A disk that grows leaves the definition as it is. */
	bool is_changed = command->body_case == BODY(VM_CHANGE) &&
			  strcmp(command->vm_change->name, now->name) == 0;

	if (!is_redefined && !is_changed && (old->change || !now->change))
		return;
	for (size_t i = 0; i < command->n_changes; i++)
		record_change(target, wire_dup(&command->changes[i]->base));
	/* The user has accepted what was changed outside of the cluster. */
	if (is_redefined && !command->n_changes && *old->changed_outside) {
		_cleanup_(buf_free) struct buf words = { 0 };

		message_released(old->changed_outside, &words);
		record_change(target,
			      audit_change_new("", "definition", "", buf_str(&words), false));
	}
}

static void name_subject(struct audit_target *target, const void *record)
{
	const char *kind = "cluster", *name = "";

	if (target->table == WIRE__TABLE__TABLE_VM) {
		kind = "vm ";
		name = ((const Wire__Vm *)record)->name;
	} else if (target->table == WIRE__TABLE__TABLE_NODE) {
		kind = "node ";
		name = ((const Wire__Node *)record)->name;
	} else if (target->table == WIRE__TABLE__TABLE_VOLUME) {
		kind = "storage";
	} else if (target->table == WIRE__TABLE__TABLE_FENCE) {
		kind = "fencing";
	}
	snprintf(target->subject, sizeof(target->subject), "%s%s", kind, name);
}

static void audit_record(struct audit_target *target, const struct buf *packed)
{
	const void *now = state_get(target->apply->state, target->table, target->id);
	_cleanup_(wire_freep) void *old =
		packed ? wire_open(state_table_descriptor(target->table), packed->data, packed->len)
		       : NULL;

	if (!old && !now)
		return;
	name_subject(target, now ?: old);
	if (target->table == WIRE__TABLE__TABLE_VM && old && now)
		record_definition(target, old, now);
	record_facts(target, old, now);
}

/* ---------------------------------------------------------------- the whole command */

/* These commands also carry the progress and the results of long work, which need no event. */
static bool is_also_a_report(const Wire__Command *command)
{
	return command->body_case == BODY(JOB_STATE) || command->body_case == BODY(SOAK_STEP) ||
	       command->body_case == BODY(VALIDATION_KEEP) ||
	       command->body_case == BODY(REPLICA_ASK) || command->body_case == BODY(PEER_SET) ||
	       command->body_case == BODY(SETTING_SET) || command->body_case == BODY(BACKUP_ASK);
}

static void tell_operation(struct apply *apply, const Wire__Operation *op)
{
	const Wire__Vm *vm = state_vm(apply->state, op->vm) ?: state_vm_named(apply->state,
									       op->vm_name);
	_cleanup_(freep) char *subject = vm ? mem_printf("vm %s", vm->name) : NULL;
	_cleanup_(freep) char *action = NULL;
	char kind[WIRE_NAME_MAX + 1] = "";
	bool is_move = op->kind == WIRE__OPERATION__KIND__LIVE ||
		       op->kind == WIRE__OPERATION__KIND__QUICK;

	wire_enum_word(&wire__operation__kind__descriptor, (int)op->kind, kind, sizeof(kind));
	action = mem_printf("%s%s%s%s", kind, is_move ? " migration" : "",
			    !vm && *op->vm_name ? " of " : "", vm ? "" : op->vm_name);
	if (op->kind == WIRE__OPERATION__KIND__FENCE_TEST)
		subject = mem_printf("node %s", node_name(apply->state, op->node));
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, op->id, subject ?: "cluster",
		    MSG_AUDIT_ASKED, action, apply->command->who);
}

/* This names the user of a command that has changed something, and has no event of its own. */
static void tell_command(struct apply *apply, uint64_t new_op, const char *subject)
{
	const Wire__Operation *op = state_operation(apply->state, new_op);
	_cleanup_(freep) char *action = mem_strdup(wire_command_name(apply->command));

	for (char *at = action; (at = strchr(at, '_'));)
		*at = ' ';
	if (op)
		tell_operation(apply, op);
	else if (!is_also_a_report(apply->command))
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, subject, MSG_AUDIT_ASKED, action,
			    apply->command->who);
}

void apply_audit(struct apply *apply, uint64_t first_event)
{
	size_t writes_n = state_write_count(apply->state);
	struct audit_target first = { .subject = "cluster" };
	struct idmap seen[WIRE__TABLE__TABLE_VOLUME + 1] = { 0 };
	uint64_t new_op = 0;

	if (!apply_has(apply, FEATURE_AUDIT) || !*audit_user(apply->command) || !writes_n)
		return;
	for (size_t i = 0; i < writes_n; i++) {
		struct audit_target target = { apply, first_event };
		const struct buf *old = state_write_at(apply->state, i, &target.table, &target.id);

		if (target.table == WIRE__TABLE__TABLE_OPERATION && !old && !new_op)
			new_op = target.id;
		if (!audit_table_has_facts(target.table, target.id) ||
		    idmap_put(&seen[target.table], target.id, apply))
			continue;
		audit_record(&target, old);
		if (!first.table && *target.subject)
			first = target;
	}
	for (size_t i = 0; i < ARRAY_SIZE(seen); i++)
		idmap_free(&seen[i], NULL);
	if (state_lower(apply->state, WIRE__TABLE__TABLE_EVENT, first_event) ==
	    state_count(apply->state, WIRE__TABLE__TABLE_EVENT))
		tell_command(apply, new_op, first.subject);
}

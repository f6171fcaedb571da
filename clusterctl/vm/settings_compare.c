/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/settings_compare.h"

#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/arguments.h"

/* The fields whose names do not follow from their keys. */
static const struct {
	const char *key, *object, *field;
} renamed[] = {
	{ "backup", "backup", "schedule" },
	{ "backup_to", "backup", "store" },
	{ "backup_keep", "backup", "keep" },
	{ "backup_skip", "backup", "skip" },
	{ "managed", NULL, "unmanaged" },
	{ "max_slowdown_time", NULL, "max_slowdown_s" },
	{ "owners", NULL, "possible_owners" },
	{ "prefer", NULL, "preferred_owners" },
	{ "os", NULL, "is_windows" },
	{ "yield", NULL, "yields" },
	{ "on_guest_shutdown", NULL, "restart_on_shutdown" },
};

/* A record shows the values in effect, but a default or a policy is no setting of the VM. */
static bool is_inherited(const json_t *backup, const char *key)
{
	/* A released daemon does not tell them apart. */
	if (!json_is_string(json_object_get(backup, "policy")))
		return false;
	return (strcmp(key, "backup") == 0 && *field_text(backup, "policy")) ||
	       (strcmp(key, "backup_to") == 0 && !field_number(backup, "own_store")) ||
	       (strcmp(key, "backup_keep") == 0 && !*field_text(backup, "own_keep"));
}

const json_t *settings_field(const json_t *vm, const struct cli_key *key)
{
	static const char *const affixes[][2] = {
		{ "", "" }, { "no_", "" }, { "is_", "" }, { "", "_s" }, { "", "_ms" },
	};
	const json_t *value = NULL;

	if (is_inherited(json_object_get(vm, "backup"), key->name))
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(renamed); i++)
		if (strcmp(renamed[i].key, key->name) == 0)
			return json_object_get(
				renamed[i].object ? json_object_get(vm, renamed[i].object) : vm,
				renamed[i].field);
	for (size_t i = 0; !value && i < ARRAY_SIZE(affixes); i++) {
		_cleanup_(freep) char *name =
			mem_printf("%s%s%s", affixes[i][0], key->old ?: key->name, affixes[i][1]);

		value = json_object_get(vm, name);
	}
	return value;
}

bool settings_call_sets(const struct cli_call *call, const char *key)
{
	char given[PARAMS_KEY_MAX];
	const char *value;

	for (size_t i = 0; call && i < call->given_n; i++)
		if (strcmp(call->given[i].option->name, "set") == 0 &&
		    cli_split(call->given[i].value, given, sizeof(given), &value) &&
		    cli_key(call->command, given) == cli_key(call->command, key))
			return true;
	return false;
}

static void put_setting(const char *key, const json_t *value, struct buf *out)
{
	const json_t *item;
	size_t i;

	buf_printf(out, " %s", key);
	if (json_is_string(value))
		buf_printf(out, "=%s", json_string_value(value));
	json_array_foreach(value, i, item)
		if (json_is_string(item))
			buf_printf(out, "%c%s", i ? ',' : '=', json_string_value(item));
}

static bool is_empty(const json_t *value)
{
	return !value || (json_is_string(value) && !json_string_length(value)) ||
	       (json_is_array(value) && !json_array_size(value));
}

void settings_compare(const json_t *before, const json_t *after, const struct cli_call *call,
		      struct buf *out)
{
	static const char *const words[] = { "vm", "add" };
	size_t used;

	for (const struct cli_key *key = cli_find(&ctl_cli, words, 2, &used)->keys; key->name;
	     key++) {
		const json_t *value = settings_field(before, key);

		if (!is_empty(value) && !json_equal(value, settings_field(after, key)) &&
		    !settings_call_sets(call, key->name))
			put_setting(key->name, value, out);
	}
}

void settings_say_protection(const json_t *source, const char *name)
{
	const char *tag = field_text(json_object_get(source, "backup"), "policy");
	const json_t *replica;
	size_t i;

	if (*tag && strcmp(tag, "*") != 0)
		ctl_say("The backup policy of %s covers %s only if you give it the tag %s.",
			field_text(source, "name"), name, tag);
	json_array_foreach(json_object_get(json_object_get(source, "site"), "replicas"), i, replica)
		ctl_say("%s is replicated to %s, but %s is not: to replicate it, run clusterctl "
			"replica add %s --to %s",
			field_text(source, "name"), field_text(replica, "peer"), name, name,
			field_text(replica, "peer"));
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/restore_settings.h"

#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"

static bool is_of_backups(const char *key)
{
	return strncmp(key, "backup", strlen("backup")) == 0;
}

/*
 * Labels would bind the original to its copy, tags would select the copy with it, and the address
 * of a check is the original's.
 */
static bool is_of_original(const char *key, const char *value)
{
	static const char *const keys[] = { "tags", "apart", "spread", "together", "near",
					    "managed", "template" };

	for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
		if (strcmp(key, keys[i]) == 0)
			return true;
	return is_of_backups(key) || (strcmp(key, "ready") == 0 && strncmp(value, "tcp:", 4) == 0);
}

/* The daemon knows some keys by an earlier name only. */
static const char *key_for_daemon(const char *name)
{
	static const char *const words[] = { "vm", "set" };
	size_t used;
	const struct cli_key *key = cli_key(cli_find(&ctl_cli, words, 2, &used), name);

	return key && key->old ? key->old : name;
}

json_t *restore_settings_choose(const json_t *settings, bool is_copy, bool is_foreign)
{
	_cleanup_(buf_free) struct buf left = { 0 };
	json_t *changes = json_array(), *item;
	const char *key;

	json_object_foreach((json_t *)settings, key, item) {
		const char *value = field_text(settings, key);

		if (!*value)
			continue;
		if (is_copy ? is_of_original(key, value) : is_foreign && is_of_backups(key))
			buf_printf(&left, " %s=%s", key, value);
		else
			json_array_append_new(changes, json_pack("{s:s,s:s}", "key",
								 key_for_daemon(key), "value",
								 value));
	}
	if (left.len)
		ctl_say(is_copy ? "- these settings are not copied from the original VM:%s"
				: "- it has no backup schedule of its own until you give it one "
				  "with vm set, because the backup store is not a volume of this "
				  "cluster; its settings were%s",
			buf_str(&left));
	return changes;
}

/*
 * Without those that name nodes, volumes, VMs or CPUs: a cluster that lacks these cannot set them.
 * field is NULL where a record shows the value in effect, and not whether it was set.
 */
static const struct setting_default {
	const char *key, *value, *field;
} defaults[] = {
	{ "template", "no", "is_template" },
	{ "priority", "medium", "priority" },
	{ "drain", "live", "drain" },
	{ "yield", "no", "yields" },
	{ "ha", "yes", "no_ha" },
	{ "balance", "yes", "no_balance" },
	{ "protect_network", "yes", "no_protect_network" },
	{ "os", "other", "is_windows" },
	{ "on_guest_shutdown", "stop", "restart_on_shutdown" },
	{ "cold_start_on_lost_save", "no", "cold_start_on_lost_save" },
	{ "quick_if_needed", "no", "quick_if_needed" },
	{ "postcopy_if_needed", "no", "postcopy_if_needed" },
	{ "on_hang", "", NULL },
	{ "hang_timeout", "0s", NULL },
	{ "stop_timeout", "0s", "stop_timeout_s" },
	{ "max_blackout", "0s", "max_blackout_ms" },
	{ "max_move", "0s", "max_move_s" },
	{ "max_slowdown", "default", "max_slowdown" },
	{ "max_slowdown_time", "0s", "max_slowdown_s" },
	{ "back", "none", "back_s" },
	{ "max_cpu_wait", "default", "max_cpu_wait" },
	{ "max_memory_wait", "default", "max_memory_wait" },
	{ "apart", "", "apart" },
	{ "spread", "", "spread" },
	{ "together", "", "together" },
	{ "near", "", "near" },
	{ "ready", "started", "ready" },
	{ "tags", "", "tags" },
	{ "notes", "", "notes" },
	{ "backup", "", "schedule" },
	{ "backup_keep", "", NULL },
};

/* Each change is an event, so those that are known to change nothing are not sent. */
static bool may_be_set(const json_t *vm, const struct setting_default *row)
{
	const json_t *record = is_of_backups(row->key) ? json_object_get(vm, "backup") : vm;
	const json_t *value = row->field ? json_object_get(record, row->field) : NULL;

	return !row->field || json_is_true(value) || json_integer_value(value) ||
	       json_array_size(value) ||
	       (json_string_length(value) && !field_is(record, row->field, row->value));
}

json_t *restore_settings_find(const json_t *changes, const char *key)
{
	json_t *change;
	size_t i;

	json_array_foreach(changes, i, change)
		if (field_is(change, "key", key))
			return change;
	return NULL;
}

json_t *restore_settings_cleared(const json_t *vm, const json_t *changes)
{
	json_t *cleared = json_array();

	for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
		if (may_be_set(vm, &defaults[i]) &&
		    !restore_settings_find(changes, defaults[i].key))
			json_array_append_new(cleared,
					      json_pack("{s:s,s:s}", "key", defaults[i].key,
							"value", defaults[i].value));
	return cleared;
}

/* Takes the changes over. */
static bool settings_send(struct ctl *ctl, const char *vm, json_t *changes,
			  struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *verdict = NULL;

	return ctl_change(ctl,
			  json_pack("{s:s,s:{s:{s:s,s:o}}}", "do", "command", "command", "vm_set",
				    "name", vm, "changes", changes),
			  &verdict, ret_error);
}

/*
 * A point has the values of its VM's policy, after its tags. As settings, they would take the VM
 * out of that policy.
 */
static bool policy_provides(struct ctl *ctl, const char *name, const char *key, const char *value)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const char *field = strcmp(key, "backup") == 0	      ? "schedule"
			    : strcmp(key, "backup_keep") == 0 ? "keep"
			    : strcmp(key, "backup_to") == 0   ? "store"
							      : NULL;
	json_auto_t *vm = NULL;

	return field && *value &&
	       ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &error) &&
	       *field_text(json_object_get(vm, "backup"), "policy") &&
	       field_is(json_object_get(vm, "backup"), field, value);
}

json_t *restore_settings_apply(struct ctl *ctl, const char *vm, const json_t *changes)
{
	json_t *unset = json_array(), *change;
	struct ctl_error error = { 0 };
	bool answers = true;
	size_t i;

	json_array_foreach(changes, i, change) {
		const char *key = field_text(change, "key"), *value = field_text(change, "value");

		/* A cluster that has not answered once would make each setting wait as long. */
		if (answers) {
			ctl_error_free(&error);
			if (policy_provides(ctl, vm, key, value) ||
			    settings_send(ctl, vm, json_pack("[O]", change), &error))
				continue;
			answers = error.exit == EXIT_FAILED || error.exit == EXIT_NO_SUCH ||
				  error.exit == EXIT_USAGE;
		}
		ctl_warn("%s=%s %s: %s", key, value,
			 answers ? "was not set" : "may not have been set", error.text);
		json_array_append_new(unset, json_sprintf("%s=%s", key, value));
	}
	ctl_error_free(&error);
	return unset;
}

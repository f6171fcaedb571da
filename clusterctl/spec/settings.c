/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/spec/settings.h"

#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/retention.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/client/wrong_field.h"

/* The cluster takes them in this order: a schedule is checked against its store. */
static const struct spec_setting {
	const char *group, *name;
	const char *key;		/* NULL: the same as the name */
} spec_settings[] = {
	{ NULL, "cpu" },        { NULL, "os" },        { NULL, "tags" },
	{ NULL, "notes" },      { NULL, "priority" },  { NULL, "ha" },
	{ NULL, "managed" },    { NULL, "template" },  { NULL, "balance" },
	{ NULL, "yield" },      { NULL, "drain" },     { NULL, "on_guest_shutdown" },
	{ NULL, "stop_timeout_s", "stop_timeout" },
	{ "rules", "apart" },   { "rules", "spread" }, { "rules", "together" },
	{ "rules", "near" },    { "rules", "owners" }, { "rules", "prefer" },
	{ "rules", "after" },
	{ "backup", "store", "backup_to" },
	{ "backup", "keep", "backup_keep" },
	{ "backup", "skip", "backup_skip" },
	{ "backup", "schedule", "backup" },
};

static const struct {
	const char *name, *unit;
} keep_units[RETENTION_UNITS] = { { "last", "" },    { "hourly", "h" },  { "daily", "d" },
				  { "weekly", "w" }, { "monthly", "m" }, { "yearly", "y" } };

/* ---------------------------------------------------------------- from a record */

static const char *text_or(const json_t *record, const char *name, const char *otherwise)
{
	return *field_text(record, name) ? field_text(record, name) : otherwise;
}

static json_t *list_of(const json_t *record, const char *name)
{
	return json_copy(json_object_get(record, name)) ?: json_array();
}

static json_t *names_of_nodes(const json_t *ids, const json_t *nodes)
{
	json_t *names = json_array();
	const json_t *id;
	size_t i;

	json_array_foreach(ids, i, id)
		json_array_append(
			names,
			json_object_get(field_with_id(nodes, json_integer_value(id)), "name"));
	return names;
}

static json_t *rules_read(const json_t *record, const json_t *nodes)
{
	return json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "apart",
			 arguments_split(field_text(record, "apart")), "spread",
			 arguments_split(field_text(record, "spread")), "together",
			 arguments_split(field_text(record, "together")), "near",
			 arguments_split(field_text(record, "near")), "owners",
			 names_of_nodes(json_object_get(record, "possible_owners"), nodes),
			 "prefer",
			 names_of_nodes(json_object_get(record, "preferred_owners"), nodes),
			 "after", list_of(record, "after"));
}

static json_t *backup_read(const json_t *backup, const json_t *volumes)
{
	const json_t *store = field_with_id(volumes, field_number(backup, "own_store"));
	struct retention retention;
	json_t *keep = NULL;

	if (retention_parse(field_text(backup, "own_keep"), &retention) == 0)
		keep = json_object();
	for (size_t i = 0; keep && i < RETENTION_UNITS; i++)
		json_object_set_new(keep, keep_units[i].name, json_integer(retention.counts[i]));
	return json_pack("{s:s?,s:s?,s:o?,s:o}", "schedule",
			 *field_text(backup, "policy") ? NULL : text_or(backup, "schedule", NULL),
			 "store", text_or(store, "name", NULL), "keep", keep,
			 "skip", arguments_split(field_text(backup, "skip")));
}

json_t *spec_settings_read(const json_t *record, const json_t *nodes, const json_t *volumes)
{
	json_int_t timeout_s = field_number(record, "stop_timeout_s");

	return json_pack(
		"{s:s,s:s,s:s,s:o,s:s,s:s,s:b,s:b,s:b,s:b,s:b,s:s,s:s,s:o,s:o,s:o}",
		"power", text_or(record, "wanted", "running"),
		"cpu", text_or(record, "cpu", "cluster"),
		"os", field_true(record, "is_windows") ? "windows" : "other",
		"tags", list_of(record, "tags"),
		"notes", field_text(record, "notes"),
		"priority", text_or(record, "priority", "medium"),
		"yield", field_true(record, "yields"),
		"ha", !field_true(record, "no_ha"),
		"managed", !field_true(record, "unmanaged"),
		"template", field_true(record, "is_template"),
		"balance", !field_true(record, "no_balance"),
		"drain", text_or(record, "drain", "live"),
		"on_guest_shutdown", field_true(record, "restart_on_shutdown") ? "restart" : "stop",
		"stop_timeout_s", timeout_s ? json_integer(timeout_s) : json_null(),
		"rules", rules_read(record, nodes),
		"backup", backup_read(json_object_get(record, "backup"), volumes));
}

/* ---------------------------------------------------------------- to the cluster */

static json_t *setting_group(const json_t *spec, const struct spec_setting *setting)
{
	return setting->group ? json_object_get(spec, setting->group) : (json_t *)spec;
}

static json_t *setting_value(const json_t *spec, const struct spec_setting *setting)
{
	return json_object_get(setting_group(spec, setting), setting->name);
}

static json_t *sorted_tags(const json_t *tags)
{
	json_t *sorted = json_array(), *tag;
	size_t i;

	json_array_foreach(tags, i, tag) {
		const char *text = json_string_value(tag);
		size_t at = 0;

		while (at < json_array_size(sorted) &&
		       strcmp(json_string_value(json_array_get(sorted, at)), text) < 0)
			at++;
		if (!field_lists(sorted, text))
			json_array_insert(sorted, at, tag);
	}
	return sorted;
}

void spec_settings_merge(json_t *spec, const json_t *given)
{
	json_t *backup = json_object_get(spec, "backup"), *keep;

	for (size_t i = 0; i < ARRAY_SIZE(spec_settings); i++) {
		const struct spec_setting *setting = &spec_settings[i];
		const json_t *value = setting_value(given, setting);

		if (value)
			json_object_set_new(setting_group(spec, setting), setting->name,
					    json_deep_copy(value));
	}
	if (json_object_get(given, "power"))
		json_object_set(spec, "power", json_object_get(given, "power"));
	json_object_set_new(spec, "tags", sorted_tags(json_object_get(spec, "tags")));
	if (field_is(backup, "schedule", "") || field_is(backup, "schedule", "no"))
		json_object_set_new(backup, "schedule", json_null());
	if (field_is(backup, "store", ""))
		json_object_set_new(backup, "store", json_null());
	keep = json_object_get(backup, "keep");
	for (size_t i = 0; json_is_object(keep) && i < RETENTION_UNITS; i++)
		json_object_set_new(keep, keep_units[i].name,
				    json_integer(field_number(keep, keep_units[i].name)));
}

/* A retention that keeps nothing is passed on as 0, which the cluster refuses. */
static char *keep_text(const json_t *keep)
{
	struct buf text = { 0 };

	for (size_t i = 0; i < RETENTION_UNITS; i++)
		if (field_number(keep, keep_units[i].name))
			buf_printf(&text, "%s%lld%s", text.len ? "," : "",
				   field_number(keep, keep_units[i].name), keep_units[i].unit);
	return text.len ? buf_steal_str(&text) : mem_strdup("0");
}

static char *setting_text(const struct spec_setting *setting, const json_t *value)
{
	if (strcmp(setting->name, "stop_timeout_s") == 0)
		return mem_printf("%llds", json_integer_value(value));
	if (json_is_boolean(value))
		return mem_strdup(json_is_true(value) ? "yes" : "no");
	if (json_is_object(value))
		return keep_text(value);
	return json_is_string(value) ? mem_strdup(json_string_value(value)) : arguments_join(value);
}

json_t *spec_settings_changes(const json_t *before, const json_t *after)
{
	json_t *changes = json_object();

	for (size_t i = 0; i < ARRAY_SIZE(spec_settings); i++) {
		const struct spec_setting *setting = &spec_settings[i];
		const json_t *value = setting_value(after, setting);
		_cleanup_(freep) char *text = setting_text(setting, value);

		if (!json_equal(setting_value(before, setting), value))
			json_object_set_new(changes, setting->key ?: setting->name,
					    json_string(text));
	}
	return changes;
}

void spec_settings_blame(const json_t *given, const char *vm, struct ctl_error *error)
{
	for (size_t i = 0; !error->wrong && i < ARRAY_SIZE(spec_settings); i++) {
		const struct spec_setting *setting = &spec_settings[i];
		const json_t *value = setting_value(given, setting);
		_cleanup_(freep) char *text = setting_text(setting, value);

		/* Most refusals name the VM, and a tag or a rule may have the same name. */
		if (value && strcmp(text, vm) != 0 && wrong_field_blames(error, NULL, text))
			error->wrong = mem_printf("spec.%s%s%s", setting->group ?: "",
						  setting->group ? "." : "", setting->name);
	}
}

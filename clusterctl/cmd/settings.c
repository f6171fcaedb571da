/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterctl settings get and set. */
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"
#include "clusterctl/client/wait_leases.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"

static void row_of_setting(struct table *table, const json_t *setting, void *context)
{
	table_cell(table, field_text(setting, "name"));
	table_cell(table, field_text(setting, "value"));
	table_cell(table, field_text(setting, "unit"));
	table_cell(table, field_text(setting, "default"));
	table_cell(table, field_text(setting, "help"));
}

/* The one of that name as a list of one, or nothing and the error. */
static bool setting_find(const json_t *settings, const char *name, json_t **ret,
			 struct ctl_error *ret_error)
{
	json_t *setting;
	size_t i;

	json_array_foreach(settings, i, setting)
		if (field_is(setting, "name", name)) {
			*ret = json_incref(setting);
			return true;
		}
	*ret_error = ctl_error_no_such(
		name, "there is no setting '%s'; clusterctl settings get shows all settings", name);
	return false;
}

static int get_one(struct ctl *ctl, const json_t *settings, const char *name)
{
	struct ctl_error error = { 0 };
	json_t *setting = NULL;

	if (!setting_find(settings, name, &setting, &error))
		return ctl_fail(ctl, &error);
	if (ctl->json)
		return ctl_print_json(setting);
	/* Nothing but the value: that is what a script wants. */
	printf("%s\n", field_text(setting, "value"));
	json_decref(setting);
	return EXIT_OK;
}

int cmd_settings_get(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = {
		"NAME", "VALUE", "UNIT", "DEFAULT", "MEANING", NULL
	};
	struct show_list list = {
		.verb = "settings",
		.columns = columns,
		.right = 1u << 1,
		.row = row_of_setting,
		.empty = "There are no settings.",
	};
	const char *name = cli_word(call, 0);
	struct ctl_error error = { 0 };
	json_t *settings = NULL;
	int exit;

	if (!ctl_ask_list(ctl, ctl_request("settings"), &settings, &error))
		return ctl_fail(ctl, &error);
	exit = name ? get_one(ctl, settings, name) : show_records(ctl, &list, settings);
	json_decref(settings);
	return exit;
}

/* ---- settings set ---- */

static bool word_is_either(const char *word, const char *one, const char *other)
{
	return strcmp(word, one) == 0 || strcmp(word, other) == 0;
}

/* on and off are the words of some settings, and yes and no those of others. */
static char *normalize_switch(const char *preset, const char *typed)
{
	_cleanup_(freep) char *normalized = input_normalize(TYPED_YES_NO, typed);
	const char *yes_no = normalized ? normalized : typed;

	if (word_is_either(preset, "yes", "no"))
		return steal_ptr(normalized);
	if (!word_is_either(preset, "on", "off") || !word_is_either(yes_no, "yes", "no"))
		return NULL;
	return mem_strdup(strcmp(yes_no, "yes") == 0 ? "on" : "off");
}

/* Words are in lower case. */
static char *normalize_word(const char *preset, const char *typed)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
	char *word;

	if (!*preset || preset[strspn(preset, letters)] || strspn(typed, letters) == strlen(typed))
		return NULL;
	word = mem_strdup(typed);
	for (char *at = word; *at; at++)
		*at = *at >= 'A' && *at <= 'Z' ? (char)(*at - 'A' + 'a') : *at;
	return word;
}

/* The value as the cluster takes it, for the caller to free; the cluster judges unclear ones. */
static char *normalize_setting(const json_t *setting, const char *typed)
{
	const char *preset = field_text(setting, "default"), *unit = field_text(setting, "unit");
	char *normalized;

	if (setting && strcmp(typed, "default") == 0)
		return mem_strdup(preset);
	normalized = *unit ? input_in_units(unit, typed) : normalize_switch(preset, typed);
	if (!normalized && !*unit)
		normalized = normalize_word(preset, typed);
	return normalized ? normalized : mem_strdup(typed);
}

/*
 * Adds the unit: a user who typed a bare number may have assumed another one. If 0 has a meaning of
 * its own, the setting's help ends with it.
 */
static char *said_of(const json_t *setting, const char *value)
{
	static const char zero_is[] = "; 0: ";
	const char *zero = strstr(field_text(setting, "help"), zero_is);
	const char *unit = field_text(setting, "unit");

	if (zero && strcmp(value, "0") == 0)
		return mem_printf("%%s is 0: %s", zero + strlen(zero_is));
	return mem_printf("%%s is %s%s%s", *value ? value : "empty", *unit ? " " : "", unit);
}

int cmd_settings_set(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(freep) char *value = NULL, *done = NULL;
	struct change change = { .name = cli_word(call, 0) };
	struct ctl_error error = { 0 };
	json_t *settings = NULL, *setting = NULL;
	bool yes;
	int exit;

	if (!ctl_ask_list(ctl, ctl_request("settings"), &settings, &error))
		return ctl_fail(ctl, &error);
	/* An unknown setting is refused with a suggestion. */
	if (!setting_find(settings, change.name, &setting, &error))
		ctl_error_free(&error);
	value = normalize_setting(setting, cli_word(call, 1));
	if (input_is_bits(field_text(setting, "unit"), value))
		ctl_say("'%s': a lowercase b means bits, but the value must be in bytes: divide it "
			"by 8 and use a capital B, as in 100MB/s", value);
	done = said_of(setting, value);
	json_decref(setting);
	json_decref(settings);
	change.done = done;
	exit = change_command(ctl, "setting_set",
			      json_pack("{s:s,s:s}", "name", change.name, "value", value), &change);
	if (exit != EXIT_OK || strcmp(change.name, "fence.self") != 0 ||
	    text_parse_bool(value, &yes) < 0)
		return exit;
	if (yes)
		ctl_say("Once a node is armed, it kills its VMs if it loses contact with the "
			"majority of the voters, also if those have failed. Voters that are shut "
			"down cleanly disarm the others first.");
	else
		wait_leases_await_end(ctl);
	return exit;
}

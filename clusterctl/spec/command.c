/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/spec/command.h"

#include <string.h>

#include "api/json_field.h"
#include "api/vm_spec.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/user_input.h"

enum { KEY_SIZE = 64 };

/* Returns the entries for a list of the spec that keep each device as it is. */
static json_t *entries_of(const json_t *present, const char *list, const char *key)
{
	json_t *entries = json_array(), *device;
	size_t i;

	json_array_foreach(json_object_get(present, list), i, device)
		json_array_append_new(entries, json_pack("{s:s}", key, field_text(device, key)));
	return entries;
}

static void set_in_all(json_t *spec, const char *list, json_t *entries, const char *field,
		       json_t *value)
{
	json_t *entry;
	size_t i;

	json_array_foreach(entries, i, entry)
		json_object_set(entry, field, value);
	json_object_set_new(spec, list, entries);
}

static json_t *translate_vm(const struct cli_call *call, const json_t *values,
			    const json_t *present, struct ctl_error *ret_error)
{
	json_t *bus = json_object_get(values, "bus"), *model = json_object_get(values, "nic_model");
	json_t *spec = json_pack("{s:O*,s:O*}", "machine", json_object_get(values, "machine"),
				 "firmware", json_object_get(values, "firmware"));

	if (bus)
		set_in_all(spec, "disks", entries_of(present, "disks", "target"), "bus", bus);
	if (model)
		set_in_all(spec, "nics", entries_of(present, "nics", "mac"), "model", model);
	return spec;
}

static json_t *translate_disk(const struct cli_call *call, const json_t *values,
			      const json_t *present, struct ctl_error *ret_error)
{
	json_auto_t *disks = entries_of(present, "disks", "target");
	json_t *disk = vm_spec_device(disks, "target", cli_word(call, 1));

	if (!disk) {
		*ret_error = ctl_error_no_such(cli_word(call, 1), "%s has no hard disk '%s': see "
					       "clusterctl vm disk list %s", cli_word(call, 0),
					       cli_word(call, 1), cli_word(call, 0));
		return NULL;
	}
	json_object_set(disk, "bus", json_object_get(values, "bus"));
	return json_pack("{s:O}", "disks", disks);
}

static json_t *translate_card(const struct cli_call *call, const json_t *values,
			      const json_t *present, struct ctl_error *ret_error)
{
	const char *typed = field_text(values, "mac"), *name = cli_word(call, 0);
	_cleanup_(freep) char *mac = input_normalize(TYPED_MAC, typed);
	json_auto_t *cards = entries_of(present, "nics", "mac");
	json_t *card = *typed ? vm_spec_device(cards, "mac", mac ?: typed)
			      : json_array_get(cards, 0);

	if (!card) {
		*ret_error = ctl_error_no_such(typed, "%s has no network card%s%s: see clusterctl "
					       "vm nic list %s", name, *typed ? " " : "", typed,
					       name);
		return NULL;
	}
	if (!*typed && json_array_size(cards) > 1) {
		*ret_error = ctl_error_make(EXIT_FAILED, "invalid", "%s has %zu network cards: "
					    "name one by its address (clusterctl vm nic list %s)",
					    name, json_array_size(cards), name);
		return NULL;
	}
	if (json_object_get(values, "model"))
		json_object_set(card, "model", json_object_get(values, "model"));
	if (json_object_get(values, "new_mac")) {
		json_object_set(card, "former_mac", json_object_get(card, "mac"));
		json_object_set(card, "mac", json_object_get(values, "new_mac"));
	}
	return json_pack("{s:O}", "nics", cards);
}

static const struct spec_command {
	const char *words, *keys;
	size_t first;			/* the position of its first KEY=VALUE */
	const char *selector;		/* the key that names the device, also without "KEY=" */
	json_t *(*translate)(const struct cli_call *call, const json_t *values,
			     const json_t *present, struct ctl_error *ret_error);
} spec_commands[] = {
	{ "vm set", "machine,firmware,bus,nic_model", 1, "", translate_vm },
	{ "vm disk set", "bus", 2, "", translate_disk },
	{ "vm nic set", "model,new_mac", 1, "mac", translate_card },
};

static const struct spec_command *spec_command_of(const struct cli_call *call)
{
	const struct spec_command *command = spec_commands;

	while (strcmp(command->words, call->command->words) != 0)
		command++;
	return command;
}

static bool spec_command_has_key(const struct cli_call *call)
{
	const struct spec_command *command = spec_command_of(call);
	char key[KEY_SIZE];
	const char *value;

	for (size_t i = command->first; i < call->words_n; i++)
		if (cli_split(call->words[i], key, sizeof(key), &value) &&
		    text_list_has(command->keys, key))
			return true;
	return false;
}

bool spec_command_is_asked(const struct cli_call *call)
{
	return cli_has(call, "restart") || spec_command_has_key(call);
}

static bool spec_command_take(const struct cli_call *call, const char *word, json_t *values,
			      struct ctl_error *ret_error)
{
	const struct spec_command *command = spec_command_of(call);
	const char *value = word, *flaw = NULL;
	char key[KEY_SIZE];

	if (!cli_split(word, key, sizeof(key), &value))
		text_copy(key, sizeof(key), command->selector);
	if (!text_list_has(command->keys, key) && (!*key || strcmp(key, command->selector) != 0))
		flaw = spec_command_has_key(call)
			       ? "needs a separate command, because the other keys change the "
				 "VM's definition"
			       : "cannot be combined with --restart";
	else if (json_object_get(values, key))
		flaw = "repeats a key: remove it";
	else if (!*value || json_object_set_new(values, key, json_string(value)) < 0)
		flaw = "needs a value, in UTF-8";
	else if (strcmp(key, "new_mac") == 0 && cli_has(call, "next-start"))
		flaw = "cannot wait for the next start: omit --next-start, or stop the VM first";
	if (flaw)
		*ret_error = ctl_error_input(EXIT_USAGE, word, "'%s' %s", word, flaw);
	return !flaw;
}

json_t *spec_command_translate(const struct cli_call *call, const json_t *present,
			       struct ctl_error *ret_error)
{
	const struct spec_command *command = spec_command_of(call);
	json_auto_t *values = json_object();

	for (size_t i = command->first; i < call->words_n; i++)
		if (!spec_command_take(call, call->words[i], values, ret_error))
			return NULL;
	return command->translate(call, values, present, ret_error);
}

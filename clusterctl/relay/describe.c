/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clusterctl/relay/describe.h"

#include "clusterctl/relay/remote.h"
#include "process/time_zone.h"

static const char *const kinds[] = {
	[CLI_TEXT] = "text", [CLI_FILE] = "file", [CLI_VM] = "vm", [CLI_DISK] = "disk",
	[CLI_SNAPSHOT] = "snapshot", [CLI_TAG] = "tag", [CLI_NODE] = "node", [CLI_FENCE] = "fence",
	[CLI_VOLUME] = "volume", [CLI_PEER] = "peer", [CLI_COPY] = "copy",
	[CLI_SETTING] = "setting", [CLI_OPERATION] = "operation", [CLI_INCIDENT] = "incident",
	[CLI_CHECKS] = "checks", [CLI_KEYS] = "keys", [CLI_SIZE] = "size", [CLI_TIME] = "time",
	[CLI_SECONDS] = "seconds", [CLI_YES_NO] = "yes-no", [CLI_ADDRESS] = "address",
	[CLI_MAC] = "mac", [CLI_NETWORK] = "network", [CLI_SWITCH] = "switch",
};

static const char *kind_word(enum cli_kind kind)
{
	return kind < ARRAY_SIZE(kinds) && kinds[kind] ? kinds[kind] : "text";
}

static json_t *describe_args(const struct cli_arg *args)
{
	static const char *const counts[] = { "one", "optional", "many", "some" };
	json_t *list = json_array();

	for (const struct cli_arg *arg = args; arg < args + CLI_ARGS && arg->name; arg++) {
		json_t *words = arg->words ? json_array() : json_null();

		for (const char *const *word = arg->words; word && *word; word++)
			json_array_append_new(words, json_string(*word));
		json_array_append_new(list, json_pack("{s:s,s:s,s:s,s:o}", "name", arg->name,
						      "kind", kind_word(arg->kind), "count",
						      counts[arg->count], "words", words));
	}
	return list;
}

static json_t *describe_options(const struct cli_option *options)
{
	json_t *list = json_array();

	for (const struct cli_option *at = options; at < options + CLI_OPTIONS && at->name; at++)
		json_array_append_new(list, json_pack("{s:s,s:s?,s:s?,s:s,s:b,s:b}", "name",
						      at->name, "value", at->value, "help",
						      at->help, "kind", kind_word(at->kind),
						      "repeats", at->repeats, "needed",
						      at->needed));
	return list;
}

static json_t *describe_keys(const struct cli_key *key)
{
	json_t *list = key ? json_array() : json_null();

	for (; key && key->name; key++)
		json_array_append_new(list, json_pack("{s:s,s:s,s:s?,s:s?,s:s}", "name", key->name,
						      "field", key->old ? key->old : key->name,
						      "value", key->value, "help", key->help,
						      "kind", kind_word(key->kind)));
	return list;
}

static json_t *describe_command(const struct cli_command *command)
{
	return json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:b,s:b,s:b,s:o,s:o,s:o}",
			 "words", command->words, "brief", command->brief, "help", command->help,
			 "role", role_word(remote_role(command, false)),
			 "plan_role", role_word(remote_role(command, true)),
			 "right", vm_right_word(command->right),
			 "remote", remote_is_possible(command),
			 "changes", (int)(command->flags & CLI_CHANGES),
			 "destroys", (int)(command->flags & CLI_DESTROYS),
			 "args", describe_args(command->args),
			 "options", describe_options(command->options),
			 "keys", describe_keys(command->keys));
}

json_t *describe_commands(const struct cli *cli)
{
	_cleanup_(freep) char *zone = time_zone_name("");
	const struct cli_command *command;
	json_t *list = json_array();

	for (size_t i = 0; (command = cli_command_at(cli, i)); i++)
		if (cli_is_listed(command))
			json_array_append_new(list, describe_command(command));
	return json_pack("{s:s,s:o,s:s?}", "version", PACKAGE_VERSION, "commands", list, "zone",
			 getenv("TZ") ?: zone);
}

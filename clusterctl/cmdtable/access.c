/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl relay and key. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "relay",
		.options = { { "read-only", NULL, "act as a reader, whoever runs it" } },
		.run = cmd_relay,
		.brief = "speak the control protocol on stdin and stdout",
		.help = "Takes a request in JSON from each line of stdin, and writes the records "
			"of the answers as lines to stdout. Programs run it over SSH.",
		.example = "  clusterctl relay --read-only",
	},
	{
		.words = "key list",
		.run = cmd_key_list,
		.brief = "list the keys for HTTPS",
		.help = "Lists the keys with which programs use clusterd-gate, without secrets.",
		.example = "  clusterctl key list",
	},
	{
		.words = "key add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "role", "reader|operator|administrator",
			  "what it allows (default reader)" },
			{ "for", "TIME", "when it ends (default 90d)", CLI_TIME },
			{ "from", "NETWORK", "take it only from there", .repeats = true },
		},
		.flags = CLI_CHANGES,
		.run = cmd_key_add,
		.brief = "make a key for HTTPS",
		.help = "Makes a key that works on all nodes, and prints its secret, once.",
		.example = "  clusterctl key add ci --role operator --for 30d --from 10.0.0.0/8",
	},
	{
		.words = "key remove",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_key_remove,
		.brief = "end a key at once",
		.help = "Ends a key on all nodes, and the streams that are open with it.",
		.example = "  clusterctl key remove ci",
	},
	{
		.words = "__session",
		.args = { { "KIND", CLI_TEXT, CLI_ONE }, { "USER", CLI_TEXT, CLI_ONE },
			  { "WHAT", CLI_TEXT, CLI_ONE } },
		.flags = CLI_HIDDEN | CLI_RAW,
		.run = cmd_session,
		.brief = "serve a client of the daemon",
		.help = "The daemon runs it for screens, consoles and commands.",
	},
	{
		.words = "__disk-new",
		.args = { { "NAME", CLI_TEXT, CLI_ONE }, { "DISK", CLI_TEXT, CLI_ONE } },
		.flags = CLI_HIDDEN | CLI_RAW,
		.run = cmd_disk_new,
		.brief = "make an empty image",
		.help = "A relay runs it for the verb disk-new.",
	},
	{
		.words = "__media",
		.flags = CLI_HIDDEN,
		.run = cmd_media,
		.brief = "list the ISO files on volumes",
		.help = "A relay runs it for the verb media.",
	},
};

const struct cli_page page_access = {
	.name = "access",
	.title = "Programs",
	.brief = "roles, and how programs use a cluster",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl metrics and notify. */
#include "clusterctl/cmdtable/monitoring.h"

#include "clusterctl/cmdtable/pages.h"

static const char *const channel_kinds[] = { "mail", "webhook", "program", "heartbeat", NULL };

static const struct cli_key channel_keys[] = {
	{ "to", "ADDRESS,...", "mail: who gets it" },
	{ "from", "ADDRESS", "mail: its sender" },
	{ "url", "URL", "webhook, heartbeat: where it goes" },
	{ "format", "json|text|slack|alertmanager", "webhook: its form; text is for ntfy" },
	{ "ca", "PATH", "webhook, heartbeat: certificates to trust, on each node" },
	{ "name", "PROGRAM", "program: a file in notify.d, on each node" },
	{ NULL },
};

static const struct cli_command commands[] = {
	{
		.words = "notify list",
		.role = ROLE_READER,
		.run = cmd_notify_list,
		.brief = "list the channels by which people are told",
		.help = "Lists the channels, how many messages wait for each, and why it does not "
			"deliver. Secrets are never shown.",
		.example = "  clusterctl notify list",
	},
	{
		.words = "notify add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE },
			  { "KIND", CLI_TEXT, CLI_ONE, channel_kinds },
			  { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = { READ_SECRETS, ONLY_PLAN },
		.keys = channel_keys,
		.flags = CLI_CHANGES,
		.run = cmd_notify_add,
		.brief = "be told of problems and failovers",
		.help = "Adds a channel. A mail, webhook or program tells of problems and "
			"failovers. A heartbeat calls a URL every minute while there is a quorum. "
			"Secrets are the lines url=URL, token=TOKEN and user=NAME:PASSWORD.",
		.example = "  clusterctl notify add ops mail to=ops@example.org\n"
			   "  clusterctl notify add chat webhook format=slack --secret-stdin",
	},
	{
		.words = "notify test",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_notify_test,
		.brief = "send a test message from each node",
		.help = "Sends a message from each node that takes part, because each may become "
			"the leader. If one cannot, it says why, and the exit is 1.",
		.example = "  clusterctl notify test ops",
	},
	{
		.words = "notify set",
		.args = { { "NAME", CLI_TEXT, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = { READ_SECRETS, ONLY_PLAN },
		.keys = channel_keys,
		.flags = CLI_CHANGES,
		.run = cmd_notify_set,
		.brief = "change a channel",
		.help = "Changes keys of a channel; KEY= removes one. New secrets replace all old "
			"ones. Messages that wait go the new way.",
		.example = "  clusterctl notify set ops to=ops@example.org,night@example.org",
	},
	{
		.words = "notify remove",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_notify_remove,
		.brief = "remove a channel",
		.help = "Removes a channel, and drops the messages that wait for it.",
		.example = "  clusterctl notify remove ops",
	},
	{
		.words = "metrics",
		.role = ROLE_READER,
		.options = {
			{ "output", "FILE", "replace this file, for node_exporter", CLI_FILE },
			{ "every", "TIME", "with --output: do so again and again", CLI_TIME },
		},
		.run = cmd_metrics,
		.brief = "print this node's metrics for Prometheus",
		.help = "Prints metrics of this node and its VMs, on the leader also those of the "
			"cluster. Collect them from all nodes.",
		.example = "  clusterctl metrics",
	},
};

const struct cli_page page_monitoring = {
	.name = "monitoring",
	.title = "Monitoring",
	.brief = "be told of problems, and collect metrics",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

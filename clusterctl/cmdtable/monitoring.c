/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl metrics and notify. */
#include "clusterctl/cmdtable/monitoring.h"

#include "clusterctl/cmdtable/pages.h"

static const char *const channel_kinds[] = { "mail", "webhook", "program", "heartbeat", NULL };

static const struct cli_key channel_keys[] = {
	{ "to", "ADDRESS,...", "mail: recipients" },
	{ "from", "ADDRESS", "mail: sender address" },
	{ "url", "URL", "webhook, heartbeat: URL to call" },
	{ "format", "json|text|slack|alertmanager", "webhook: message format; use text for ntfy" },
	{ "ca", "PATH", "webhook, heartbeat: file of trusted certificates, on each node" },
	{ "name", "PROGRAM", "program: a file in notify.d, on each node" },
	{ NULL },
};

static const struct cli_command commands[] = {
	{
		.words = "notify list",
		.role = ROLE_READER,
		.run = cmd_notify_list,
		.brief = "list the notification channels",
		.help = "Lists the notification channels, the number of messages queued for each, "
			"and any delivery errors. Secrets are never shown.",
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
		.brief = "add a notification channel for problems and failovers",
		.help = "Adds a notification channel. A mail, webhook or program channel reports "
			"problems and failovers. A heartbeat channel calls a URL every minute "
			"while the cluster has quorum. Pass secrets as lines of the form url=URL, "
			"token=TOKEN, user=NAME:PASSWORD and sign=KEY. With sign=, a webhook "
			"signs its messages.",
		.example = "  clusterctl notify add ops mail to=ops@example.org\n"
			   "  clusterctl notify add chat webhook format=slack --secret-stdin",
	},
	{
		.words = "notify test",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_notify_test,
		.brief = "send a test message from each node",
		.help = "Sends a test message from every member node, because the leader sends the "
			"notifications and any member may become the leader. If a node cannot send "
			"the message, the reason is shown and the exit status is 1.",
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
		.help = "Changes a channel's settings; KEY= without a value removes one. New "
			"secrets replace all old ones. Queued messages are sent with the new "
			"settings.",
		.example = "  clusterctl notify set ops to=ops@example.org,night@example.org",
	},
	{
		.words = "notify remove",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_notify_remove,
		.brief = "remove a channel",
		.help = "Removes a channel, and discards its queued messages.",
		.example = "  clusterctl notify remove ops",
	},
	{
		.words = "metrics",
		.role = ROLE_READER,
		.options = {
			{ "output", "FILE",
			  "write the metrics to this file for node_exporter, replacing its content",
			  CLI_FILE },
			{ "every", "TIME",
			  "with --output: rewrite the file at this interval", CLI_TIME },
		},
		.run = cmd_metrics,
		.brief = "print this node's metrics for Prometheus",
		.help = "Prints the metrics of this node and its VMs. On the leader it also prints "
			"the cluster's metrics. Collect them from all nodes.",
		.example = "  clusterctl metrics",
	},
};

const struct cli_page page_monitoring = {
	.name = "monitoring",
	.title = "Monitoring",
	.brief = "get notified of problems, and collect metrics",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

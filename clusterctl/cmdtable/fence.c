/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl fence, disarm, arm and incident. */
#include "clusterctl/cmdtable/pages.h"

#define NO_TEST                                                                                    \
	{                                                                                          \
		"no-test", NULL, "do not test it now; it protects nothing until a test"            \
	}

static const struct cli_command commands[] = {
	{
		.words = "fence list",
		.role = ROLE_READER,
		.run = cmd_fence_list,
		.brief = "list all fence devices",
		.help = "Lists the fence devices, the nodes that they fence, and their last test. "
			"Secrets are never shown.",
		.example = "  clusterctl fence list",
	},
	{
		.words = "fence add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE },
			  { "AGENT", CLI_TEXT, CLI_ONE },
			  { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = {
			{ "node", "NODE[=PLUG]", "node that it fences, and its plug if it has "
						 "several", CLI_NODE, .repeats = true },
			ASK_PASSWORD,
			READ_SECRETS,
			NO_TEST,
		},
		.flags = CLI_CHANGES,
		.run = cmd_fence_add,
		.brief = "add a device that can cut a node's power",
		.help = "Adds a fence device, such as the BMC of a server, and tests it. AGENT is "
			"a ClusterLabs fence agent, KEY=VALUE its parameters. A device whose test "
			"fails is recorded, but protects nothing, and the exit is 1. Passwords are "
			"refused on the command line, where every user could read them.",
		.example = "  clusterctl fence add bmc-n1 fence_ipmilan ip=192.0.2.11 "
			   "username=admin "
			   "lanplus=1 \\\n      --node n1 --ask-secret\n"
			   "  printf 'password=%s\\n' \"$PW\" | clusterctl fence add pdu fence_apc "
			   "ip=192.0.2.9 \\\n      --node n1=4 --node n2=5 --secret-stdin",
	},
	{
		.words = "fence test",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_FENCE, CLI_ONE }, { "NODE", CLI_NODE, CLI_OPTIONAL } },
		.options = {
			{ "seen", NULL, "you have checked that it switches the machine that "
					"replaced the node" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_fence_test,
		.brief = "ask a fence device for the power of a node",
		.help = "Asks a fence device whether a node has power, by default its first node. "
			"That switches nothing, and shows that address, password and plug are "
			"right.",
		.example = "  clusterctl fence test bmc-n1",
	},
	{
		.words = "fence set",
		.args = { { "NAME", CLI_FENCE, CLI_ONE },
			  { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = {
			{ "node", "NODE[=PLUG]", "change the plug of a node, or add a node",
			  CLI_NODE, .repeats = true },
			ASK_PASSWORD,
			READ_SECRETS,
			NO_TEST,
		},
		.flags = CLI_CHANGES,
		.run = cmd_fence_set,
		.brief = "change a fence device, such as its password",
		.help = "Changes parameters of a fence device, and tests it for each of its nodes. "
			"Other parameters stay as they are; KEY= removes one.",
		.example = "  clusterctl fence set bmc-n1 --ask-secret\n"
			   "  clusterctl fence set bmc-n1 ip=192.0.2.21 lanplus=",
	},
	{
		.words = "fence remove",
		.args = { { "NAME", CLI_FENCE, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_fence_remove,
		.brief = "remove a fence device",
		.help = "Removes a fence device. VMs on a node that nothing else fences are then "
			"no longer protected.",
		.example = "  clusterctl fence remove bmc-n1",
	},
	{
		.words = "disarm",
		.options = {
			{ "for", "TIME", "how long, like 30m; at most 24h", CLI_TIME,
			  .needed = true },
			{ "reason", "TEXT", "reason that status shows to others" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_disarm,
		.brief = "suspend fencing, for work on switches or power",
		.help = "Suspends all fencing for some time. Lost nodes keep their power and their "
			"storage, and their VMs are not started elsewhere. Fencing resumes by "
			"itself when the time is over.",
		.example = "  clusterctl disarm --for 30m --reason 'new switch'",
	},
	{
		.words = "arm",
		.flags = CLI_CHANGES,
		.run = cmd_arm,
		.brief = "resume fencing before disarm is over",
		.help = "Ends disarm early. Nodes that are lost at this moment are fenced.",
		.example = "  clusterctl arm",
	},
	{
		.words = "incident list",
		.role = ROLE_READER,
		.run = cmd_incident_list,
		.brief = "list failures of nodes, and how they ended",
		.help = "Lists the last incidents, open ones first. RECOVERY is the time until the "
			"last VM of the node ran again.",
		.example = "  clusterctl incident list",
	},
	{
		.words = "incident show",
		.role = ROLE_READER,
		.args = { { "ID", CLI_INCIDENT, CLI_OPTIONAL } },
		.run = cmd_incident_show,
		.brief = "show what was done about a failed node",
		.help = "Shows an incident, by default the last one: how the cluster tried to "
			"prove the node off, how it ended, and where and when each VM ran again.",
		.example = "  clusterctl incident show 3",
	},
	{
		.words = "incident approve",
		.args = { { "ID", CLI_INCIDENT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_incident_approve,
		.brief = "fence a lost node although a safety limit blocks it",
		.help = "If half of the cluster is lost at once, or many nodes were fenced lately, "
			"the cluster powers no more nodes off. This allows it for one node.",
		.example = "  clusterctl incident approve 3",
	},
	{
		.words = "incident deny",
		.args = { { "ID", CLI_INCIDENT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_incident_deny,
		.brief = "never power off this lost node",
		.help = "Keeps the cluster from powering off a lost node. Its VMs wait until it is "
			"back, or off.",
		.example = "  clusterctl incident deny 3",
	},
};

const struct cli_page page_fence = {
	.name = "fence",
	.title = "Fencing",
	.brief = "make sure that a lost node can do no harm",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

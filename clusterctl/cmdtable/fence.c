/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl fence, disarm, arm and incident. */
#include "clusterctl/cmdtable/pages.h"

#define NO_TEST                                                                                    \
	{                                                                                          \
		"no-test", NULL, \
			"skip the test; the device protects nothing until it has passed a test" \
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
		.words = "fence agents",
		.args = { { "AGENT", CLI_TEXT, CLI_OPTIONAL } },
		.run = cmd_fence_agents,
		.brief = "list the fence agents, or an agent's parameters",
		.help = "Lists the fence agents that are installed on this node. With AGENT, it "
			"lists the parameters that fence add accepts for that agent, or says why "
			"the agent is not suitable.",
		.example = "  clusterctl fence agents fence_ipmilan",
	},
	{
		.words = "fence add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE },
			  { "AGENT", CLI_TEXT, CLI_ONE },
			  { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = {
			{ "node", "NODE[=PLUG]",
			  "node that the device fences, and its plug if the device has several",
			  CLI_NODE, .repeats = true },
			ASK_PASSWORD,
			READ_SECRETS,
			NO_TEST,
			{ "test-first", NULL, "save nothing unless the device passes its test" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_fence_add,
		.brief = "add a device that can cut a node's power",
		.help = "Adds a fence device, such as a server's BMC, and tests it. AGENT is a "
			"ClusterLabs fence agent, and the KEY=VALUE pairs are its parameters. If "
			"the test fails, the device is added but protects nothing, and the exit "
			"status is 1. Passwords are refused on the command line, where every user "
			"could read them.",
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
			{ "seen", NULL,
			  "after the node's machine was replaced, confirm that the device controls "
			  "the new machine" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_fence_test,
		.brief = "query a node's power state through a fence device",
		.help = "Asks a fence device for the power state of a node, by default the "
			"device's first node. This shows that the address, password and plug are "
			"correct. Nothing is powered off or on.",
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
			{ "test-first", NULL, "save nothing unless the device passes its test" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_fence_set,
		.brief = "change a fence device, such as its password",
		.help = "Changes parameters of a fence device, and tests the device for each of "
			"its nodes. Other parameters stay as they are; KEY= without a value "
			"removes a parameter.",
		.example = "  clusterctl fence set bmc-n1 --ask-secret\n"
			   "  clusterctl fence set bmc-n1 ip=192.0.2.21 lanplus=",
	},
	{
		.words = "fence remove",
		.args = { { "NAME", CLI_FENCE, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_fence_remove,
		.brief = "remove a fence device",
		.help = "Removes a fence device. If a node cannot be fenced in any other way, its "
			"VMs are no longer protected.",
		.example = "  clusterctl fence remove bmc-n1",
	},
	{
		.words = "disarm",
		.options = {
			{ "for", "TIME",
			  "how long to suspend fencing, like 30m; at most 24h", CLI_TIME,
			  .needed = true },
			{ "reason", "TEXT", "reason to show in clusterctl status" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_disarm,
		.brief = "suspend fencing, for work on switches or power",
		.help = "Suspends all fencing for a limited time. Lost nodes keep their power and "
			"their storage access, and their VMs are not started elsewhere. Fencing "
			"resumes automatically when the time is up.",
		.example = "  clusterctl disarm --for 30m --reason 'new switch'",
	},
	{
		.words = "arm",
		.flags = CLI_CHANGES,
		.run = cmd_arm,
		.brief = "resume fencing that was suspended with disarm",
		.help = "Resumes fencing before the time set with disarm is up. Nodes that are "
			"lost at that moment are fenced.",
		.example = "  clusterctl arm",
	},
	{
		.words = "incident list",
		.role = ROLE_READER,
		.run = cmd_incident_list,
		.brief = "list node failures and their outcome",
		.help = "Lists recent incidents, open ones first. RECOVERY is the time from the "
			"failure until the last of the node's VMs was ready again.",
		.example = "  clusterctl incident list",
	},
	{
		.words = "incident show",
		.role = ROLE_READER,
		.args = { { "ID", CLI_INCIDENT, CLI_OPTIONAL } },
		.run = cmd_incident_show,
		.brief = "show what was done about a failed node",
		.help = "Shows an incident, by default the latest: why the node died, how the "
			"cluster proved that it was off, each VM's outage and forecast, and what "
			"would have made it shorter.",
		.example = "  clusterctl incident show 3",
	},
	{
		.words = "incident approve",
		.args = { { "ID", CLI_INCIDENT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_incident_approve,
		.brief = "fence a lost node although a safety limit blocks it",
		.help = "If half of the cluster is lost at once, or many nodes were fenced "
			"recently, the cluster stops powering nodes off. This command overrides "
			"that limit for one node.",
		.example = "  clusterctl incident approve 3",
	},
	{
		.words = "incident deny",
		.args = { { "ID", CLI_INCIDENT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_incident_deny,
		.brief = "never power off this lost node",
		.help = "Prevents the cluster from powering off a lost node. The node's VMs wait "
			"until it is back or known to be off.",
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

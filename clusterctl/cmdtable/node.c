/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl node. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_key node_keys[] = {
	{ "placement", "yes|no", "whether it takes VMs; those that it has stay" },
	{ "failure_domain", "NAME", "what it shares a risk with, like rack1", .old = "domain" },
	{ "witness", "yes|no", "whether it never runs VMs, and may vote" },
	{ "vote", "yes|no", "whether it may vote" },
	{ "address", "ADDRESS", "where other nodes send VMs to", CLI_ADDRESS },
	{ "link", "ADDRESS[,ADDRESS]", "its one or two IP addresses for Corosync", CLI_ADDRESS },
	{ "gone", "yes|no", "whether it is gone for good, and another machine replaces it" },
	{ "web", "URL", "where browsers reach its Cockpit, if not by its name" },
	{ 0 },
};

static const struct cli_command commands[] = {
	{
		.words = "node list",
		.role = ROLE_READER,
		.run = cmd_node_list,
		.brief = "list all nodes",
		.help = "Lists the nodes with their state, what their VMs use, and the fence "
			"device that can prove them off. For the states see STATES in "
			"clusterctl(8).",
		.example = "  clusterctl node list",
	},
	{
		.words = "node show",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.run = cmd_node_show,
		.brief = "show a node and what it offers",
		.help = "Shows what the cluster knows about a node, and what the node reports "
			"about itself: processors, memory, load, versions, bridges, networks and "
			"volumes.",
		.example = "  clusterctl node show n1",
	},
	{
		.words = "node drain",
		.role = ROLE_OPERATOR,
		.plan_role = ROLE_READER,
		.args = { { "NAME", CLI_NODE, CLI_OPTIONAL } },
		.options = {
			{ "shutdown", NULL, "the node is about to be switched off: shut down VMs "
					    "that cannot move" },
			{ "deadline", "TIME", "move everything within this time, with longer "
					      "pauses if need be", CLI_TIME },
			{ "plan", NULL, "only say where each VM would go, and how long that "
					"takes" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_node_drain,
		.brief = "move all VMs off a node, for maintenance",
		.help = "Moves all VMs of a node to other nodes while they run. The node takes no "
			"VMs until node resume. VMs that cannot move are named first and stay, and "
			"the exit is 1. Interrupting the command does not stop the drain; node "
			"resume does.",
		.example = "  clusterctl node drain n2 --deadline 30m\n"
			   "  clusterctl node resume n2 --failback",
	},
	{
		.words = "node resume",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = {
			{ "failback", NULL, "bring back the VMs that the drain moved away" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_node_resume,
		.brief = "let a node take VMs again",
		.help = "Ends a drain, placement=no or the quarantine of a node.",
		.example = "  clusterctl node resume n2 --failback",
	},
	{
		.words = "node set",
		.args = { { "NAME", CLI_NODE, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN },
		.keys = node_keys,
		.flags = CLI_CHANGES,
		.run = cmd_node_set,
		.brief = "change settings of a node",
		.help = "Changes one or more settings of a node.",
		.example = "  clusterctl node set n2 failure_domain=rack1 placement=no",
	},
	{
		.words = "node confirm-dead",
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = {
			{ "yes", "NODE-is-off", "do not ask for the node's name" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_node_confirm_dead,
		.brief = "confirm that a lost node has no power",
		.help = "Takes your word that a lost node is off, where no fence device can tell. "
			"Its VMs then start on other nodes. Look at the machine first: if it still "
			"runs, its VMs run twice and destroy their disks.",
		.example = "  clusterctl node confirm-dead n3\n"
			   "  clusterctl node confirm-dead n3 --yes n3-is-off",
	},
	{
		.words = "node remove",
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_node_remove,
		.brief = "remove a node from the cluster",
		.help = "Removes a node for good. Drain it first, and remove its fence device. To "
			"put another machine in the place of a broken one, use join --replace. A "
			"node that only got a new disk comes back by itself.",
		.example = "  clusterctl node drain n2\n"
			   "  clusterctl node remove n2",
	},
	{
		.words = "node add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "address", "ADDRESS", "where other nodes send VMs to", CLI_ADDRESS,
			  .needed = true },
			{ "link", "ADDRESS", "IP address for Corosync, twice for two networks "
					     "(default: --address)", CLI_ADDRESS, .repeats = true },
			{ "replace", "NODE", "take the place of this node, which is gone for "
					     "good" },
			{ "failure-domain", "NAME", "what it shares a risk with, like rack1",
			  .old = "domain" },
			{ "witness", NULL, "it never runs VMs, and may vote" },
			{ "learner", NULL, "it never votes" },
			{ "id", "ID", "its nodeid in corosync.conf, 1 to 64 (default: a free "
				      "one)" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_node_add,
		.brief = "add a node by hand, where join does not fit",
		.help = "Makes a node known to the cluster. This is for clusters that were set up "
			"by hand; clusterctl token and join do it all. You copy the keys and start "
			"Corosync and clusterd on the new node yourself.",
		.example = "  clusterctl node add n4 --address 10.0.0.4 --failure-domain rack2",
	},
};

const struct cli_page page_node = {
	.name = "node",
	.title = "Nodes",
	.brief = "drain, repair, add and remove nodes",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

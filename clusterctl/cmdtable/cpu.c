/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl cpu. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "cpu list",
		.role = ROLE_READER,
		.run = cmd_cpu_list,
		.brief = "list where each VM can move to, by its CPU",
		.help = "Lists the CPU of each VM, the nodes to which it could move now, and why "
			"not to the others.",
		.example = "  clusterctl cpu list",
	},
	{
		.words = "cpu check",
		.role = ROLE_READER,
		.args = { { "VM", CLI_VM, CLI_ONE }, { "NODE", CLI_NODE, CLI_ONE } },
		.run = cmd_cpu_check,
		.brief = "check whether a VM could move to a node now",
		.help = "Says whether a VM could move to a node now, and all that prevents it. The "
			"exit is 0 if it could, else 1.",
		.example = "  clusterctl cpu check web1 n2",
	},
	{
		.words = "cpu baseline",
		.role = ROLE_READER,
		.run = cmd_cpu_baseline,
		.brief = "show the CPU that VMs get by default",
		.help = "Shows for each node its own CPU, and the one that VMs with cpu=cluster "
			"get there: what all nodes of that vendor have, also those that are away. "
			"LEFT OUT is what the node has beyond that.",
		.example = "  clusterctl cpu baseline",
	},
	{
		.words = "cpu show",
		.role = ROLE_READER,
		.args = { { "NODE", CLI_NODE, CLI_ONE } },
		.run = cmd_cpu_show,
		.brief = "show all CPU features and models of a node",
		.help = "Shows what VMs can get on a node: CPU features, models for cpu=MODEL, and "
			"machine types.",
		.example = "  clusterctl cpu show n1",
	},
};

const struct cli_page page_cpu = {
	.name = "cpu",
	.title = "Processors",
	.brief = "see between which nodes VMs can move",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl cpu. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "cpu list",
		.role = ROLE_READER,
		.run = cmd_cpu_list,
		.brief = "list the nodes that are CPU-compatible with each VM",
		.help = "Lists each VM's CPU, the nodes that it could move to now, and why it "
			"cannot move to the others.",
		.example = "  clusterctl cpu list",
	},
	{
		.words = "cpu check",
		.role = ROLE_READER,
		.args = { { "VM", CLI_VM, CLI_ONE }, { "NODE", CLI_NODE, CLI_ONE } },
		.run = cmd_cpu_check,
		.brief = "check whether a VM could move to a node now",
		.help = "Reports whether a VM could move to a node now, and lists everything that "
			"prevents it. The exit status is 0 if it could, otherwise 1.",
		.example = "  clusterctl cpu check web1 n2",
	},
	{
		.words = "cpu baseline",
		.role = ROLE_READER,
		.run = cmd_cpu_baseline,
		.brief = "show the CPU that VMs get by default",
		.help = "Shows each node's own CPU, and the CPU that VMs with cpu=cluster get on "
			"that node. These VMs get the features common to all nodes with the same "
			"CPU vendor, including nodes that are down. LEFT OUT lists the node's "
			"features that these VMs do not get.",
		.example = "  clusterctl cpu baseline",
	},
	{
		.words = "cpu show",
		.role = ROLE_READER,
		.args = { { "NODE", CLI_NODE, CLI_ONE } },
		.run = cmd_cpu_show,
		.brief = "show all CPU features and models of a node",
		.help = "Shows what a node can offer to VMs: CPU features, models for cpu=MODEL, "
			"and machine types.",
		.example = "  clusterctl cpu show n1",
	},
};

const struct cli_page page_cpu = {
	.name = "cpu",
	.title = "CPU compatibility",
	.brief = "check which nodes VMs can move between",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

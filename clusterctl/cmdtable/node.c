/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl node. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_key node_keys[] = {
	{ "placement", "yes|no", "whether the node accepts new VMs; its current VMs stay" },
	{ "failure_domain", "NAME",
	  "group of nodes that can fail together, like rack1", .old = "domain" },
	{ "witness", "yes|no", "whether the node is a witness, which may vote but never runs VMs" },
	{ "vote", "yes|no", "whether the node may vote" },
	{ "address", "ADDRESS", "address to which other nodes migrate VMs", CLI_ADDRESS },
	{ "link", "ADDRESS[,ADDRESS]",
	  "the node's one or two IP addresses for Corosync", CLI_ADDRESS },
	{ "gone", "yes|no",
	  "whether the node is permanently gone and another machine replaces it" },
	{ "ignore_hardware", "PART,...|none",
	  "all parts whose faults do not degrade the node: memory, disk, temperature, power" },
	{ "web", "URL", "URL of the node's Cockpit, if browsers cannot reach it by the node name" },
	{ 0 },
};

static const struct cli_command commands[] = {
	{
		.words = "node list",
		.role = ROLE_READER,
		.run = cmd_node_list,
		.brief = "list all nodes",
		.help = "Lists each node with its state, the resources that its VMs use, and the "
			"fence device that can confirm that it is powered off. For the states, see "
			"STATES in clusterctl(8).",
		.example = "  clusterctl node list",
	},
	{
		.words = "node show",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.run = cmd_node_show,
		.brief = "show a node and its resources",
		.help = "Shows what the cluster knows about a node, and what the node reports "
			"about itself: CPUs, memory, load, versions, bridges, networks and "
			"volumes.",
		.example = "  clusterctl node show n1",
	},
	{
		.words = "node devices",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_NODE, CLI_OPTIONAL } },
		.run = cmd_node_devices,
		.brief = "list PCI and USB devices for passthrough",
		.help = "Lists the PCI and USB devices of one node or of all nodes, with their "
			"IOMMU groups. It shows whether the node itself or a VM uses a device, and "
			"what keeps a VM from getting it. A VM's spec takes the text in the column "
			"DEVICE as one of its host_devices.",
		.example = "  clusterctl node devices n1",
	},
	{
		.words = "node load-history",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = { { "last", "TIME", "period to show, up to 366d (default 24h)",
			       CLI_TIME } },
		.run = cmd_node_load_history,
		.brief = "show a node's load over time",
		.help = "Shows a node's CPU load, free memory and network traffic over time, "
			"and the share of time spent waiting for a CPU or for memory. Each row is "
			"an average; a dash means that the load is unknown. With --json, it prints "
			"every recorded value.",
		.example = "  clusterctl node load-history n1 --last 7d",
	},
	{
		.words = "node drain",
		.role = ROLE_OPERATOR,
		.plan_role = ROLE_READER,
		.args = { { "NAME", CLI_NODE, CLI_OPTIONAL } },
		.options = {
			{ "shutdown", NULL,
			  "the node is about to be powered off: shut down VMs that cannot move" },
			{ "deadline", "TIME",
			  "move all VMs within this time, pausing guests for longer if necessary",
			  CLI_TIME },
			{ "plan", NULL,
			  "only show where each VM would go, and how long that would take" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_node_drain,
		.brief = "move all VMs off a node, for maintenance",
		.help = "Moves all VMs from a node to other nodes while they keep running. The "
			"node accepts no VMs until you run node resume. VMs that cannot move are "
			"listed first and stay on the node; the exit status is then 1. "
			"Interrupting the command does not stop the drain; node resume does.",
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
		.brief = "let a node accept VMs again",
		.help = "Ends a node's drain or quarantine, and clears placement=no. The balancer "
			"then forgets the node's crashes, and gives it its share of the VMs.",
		.example = "  clusterctl node resume n2 --failback",
	},
	{
		.words = "node shutdown",
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = { NO_QUESTION, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_node_shutdown,
		.brief = "drain a node and power it off",
		.help = "Moves the VMs off a node, shuts down those that cannot move, and powers "
			"the node off. The cluster does not treat its absence as a failure. The "
			"command shows what this costs, and asks first. Interrupting it does not "
			"stop the shutdown; maintain cancel does.",
		.example = "  clusterctl node shutdown n2\n"
			   "  clusterctl node power-on n2",
	},
	{
		.words = "node power-on",
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = {
			ONLY_PLAN,
		},
		.role = ROLE_OPERATOR,
		.flags = CLI_CHANGES,
		.run = cmd_node_power_on,
		.brief = "power a node on through its fence device",
		.help = "Asks a fence device to power on a node that is off. The command ends "
			"when the device has done so; the node rejoins the cluster after it has "
			"booted. The command needs a quorum; without one, use the BMC itself.",
		.example = "  clusterctl node power-on n3",
	},
	{
		.words = "node updates",
		.args = { { "NAME", CLI_NODE, CLI_OPTIONAL } },
		.run = cmd_node_updates,
		.brief = "show the package updates that wait on the nodes",
		.help = "Counts the updates of each node, or lists those of one node. It uses the "
			"package lists from the node's last apt update, and changes nothing.",
		.example = "  clusterctl node updates\n"
			   "  clusterctl node updates n1",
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
		.words = "node fence",
		.args = { { "NAME", CLI_NODE, CLI_ONE } },
		.options = { NO_QUESTION, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_node_fence,
		.brief = "power off a node whose VMs cannot leave it otherwise",
		.help = "Powers a node off through its fence device although it is still in the "
			"cluster. Its guests are killed, and its VMs restart on other nodes. This "
			"is for a node whose system disk, clusterd or libvirt has failed; drain a "
			"node that works. The command names the guests, and asks first. It is "
			"refused if the cluster would lose its quorum.",
		.example = "  clusterctl node fence n3",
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
		.brief = "confirm that a lost node is powered off",
		.help = "Confirms that a lost node is powered off when no fence device can verify "
			"it. Its VMs then start on other nodes. Check the machine first: if it is "
			"still running, its VMs will run twice and destroy their disks.",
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
		.help = "Removes a node permanently. Drain it first, and remove its fence device. "
			"To replace a broken machine with another, use join --replace. You need "
			"not remove a node after replacing its disk: it rejoins automatically.",
		.example = "  clusterctl node drain n2\n"
			   "  clusterctl node remove n2",
	},
	{
		.words = "node add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "address", "ADDRESS",
			  "address to which other nodes migrate VMs", CLI_ADDRESS,
			  .needed = true },
			{ "link", "ADDRESS",
			  "IP address for Corosync; give it twice for two networks (default: "
			  "--address)", CLI_ADDRESS, .repeats = true },
			{ "replace", "NODE", "replace the named node, which is permanently gone" },
			{ "failure-domain", "NAME",
			  "group of nodes that can fail together, like rack1",
			  .old = "domain" },
			{ "witness", NULL, "the node may vote but never runs VMs" },
			{ "learner", NULL, "the node never votes" },
			{ "id", "ID", "nodeid in corosync.conf, 1 to 64 (default: an unused one)" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_node_add,
		.brief = "add a node manually, when join cannot be used",
		.help = "Registers a node with a cluster that was set up manually. You must copy "
			"the keys and start Corosync and clusterd on the new node yourself. In "
			"other clusters, use clusterctl token and join, which do all of this for "
			"you.",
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

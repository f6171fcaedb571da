/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl replica. */
#include "clusterctl/cmdtable/pages.h"

#define TO_PEER                                                                                    \
	{                                                                                          \
		"to", "PEER", "which replica, if the VM has several", CLI_PEER                     \
	}

#define OF_POINT                                                                                   \
	{                                                                                          \
		"point", "POINT", "this point, or a beginning of its name (default: the newest)"   \
	}

#define ON_VOLUME                                                                                  \
	{                                                                                          \
		"volume", "VOLUME", "put the disks here (default: as replica add has said)",       \
			CLI_VOLUME                                                                 \
	}

static const struct cli_command commands[] = {
	{
		.words = "replica add",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = {
			{ "to", "PEER[:VOLUME]", "the peer, and its volume for the disks", CLI_PEER,
			  .needed = true },
			{ "every", "TIME", "how often, at least 1m (default: 5m; to a vault each "
					   "backup)", CLI_TIME },
			{ "keep", "NUMBER", "points that the other cluster keeps (default: 24)" },
			{ "bridge", "HERE=THERE", "a bridge has another name there",
			  .repeats = true },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_replica_add,
		.brief = "send a VM to a peer every few minutes",
		.help = "Asks the other site whether it has a store, a volume, room and the "
			"bridges, and then sends it points of the VM. Typed again, it changes what "
			"is given and keeps the rest.",
		.example = "  clusterctl replica add web1 --to berlin\n"
			   "  clusterctl replica add tag=prod --to berlin:data1 --bridge br7=br0",
	},
	{
		.words = "replica list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "VM", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_replica_list,
		.brief = "list what is sent from here, and what has arrived",
		.help = "Lists the replicas of this cluster's VMs, and the copies that peers have "
			"sent. With a VM it also lists the points of its copy.",
		.example = "  clusterctl replica list\n"
			   "  clusterctl replica list web1",
	},
	{
		.words = "replica sync",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { TO_PEER, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_sync,
		.brief = "make a point now, and wait until it has arrived",
		.help = "Makes a point of the VM, after a backup that is under way, and waits "
			"until its peers have it.",
		.example = "  clusterctl replica sync web1",
	},
	{
		.words = "replica pause",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { TO_PEER, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_pause,
		.brief = "send no points for a while",
		.help = "Sends no points of the VM until replica resume. The peer keeps those that "
			"it has.",
		.example = "  clusterctl replica pause web1",
	},
	{
		.words = "replica resume",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { TO_PEER, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_resume,
		.brief = "send points again",
		.help = "Ends a pause. The next point has all that has changed meanwhile.",
		.example = "  clusterctl replica resume web1",
	},
	{
		.words = "replica remove",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = {
			TO_PEER,
			{ "force", NULL, "also if the other site may have the VM" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_replica_remove,
		.brief = "end a replica, or drop a copy that has arrived",
		.help = "Where the VM runs, it ends the sending. At the other site it deletes the "
			"standby disks. The points stay until vm backup remove.",
		.example = "  clusterctl replica remove web1",
	},
	{
		.words = "replica test",
		.args = { { "VM", CLI_COPY, CLI_ONE } },
		.options = {
			OF_POINT,
			{ "network", "BRIDGE", "put its network cards on this bridge" },
			{ "same-network", NULL, "connect it to the networks of the real VM" },
			ON_VOLUME,
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.job = "replica-test",
		.run = cmd_replica_test,
		.brief = "start a copy for a test, while the VM runs elsewhere",
		.help = "Makes the VM NAME-test of a point that has arrived, and starts it with "
			"its links down. Points go on arriving.",
		.example = "  clusterctl replica test web1\n"
			   "  clusterctl replica test web1 --network isolated",
	},
	{
		.words = "replica test-end",
		.args = { { "VM", CLI_COPY, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_test_end,
		.brief = "remove the VM of a test",
		.help = "Switches the VM of replica test off, and removes it with its disks.",
		.example = "  clusterctl replica test-end web1",
	},
	{
		.words = "replica switch",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.job = "replica-switch",
		.run = cmd_replica_switch,
		.brief = "move a VM to the other site, without loss",
		.help = "Shuts the VM down, sends its last changes, and starts it at the other "
			"site, which sends points back from then on. It is typed where the VM "
			"runs. After an interruption it goes on where it was.",
		.example = "  clusterctl replica switch web1",
	},
	{
		.words = "replica failover",
		.args = { { "VM", CLI_COPY, CLI_ONE } },
		.options = {
			OF_POINT,
			{ "yes", "VM", "confirm by the name of the VM, without a question" },
			{ "force", NULL, "also if the other site answers that it runs" },
			ON_VOLUME,
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.job = "replica-failover",
		.run = cmd_replica_failover,
		.brief = "start a VM here, because its site is dead",
		.help = "Starts the VM from a point that has arrived; all that it has written "
			"since is lost. It is refused if the other site answers that the VM runs.",
		.example = "  clusterctl replica failover web1\n"
			   "  clusterctl replica failover web1 --point 2026-12-21T1405 --yes web1",
	},
	{
		.words = "replica stay",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = {
			{ "force", NULL, "also if the other site may run it" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.run = cmd_replica_stay,
		.brief = "keep a VM here that was leaving, or is away",
		.help = "Gives a switch up, so that vm start starts the VM here again, with the "
			"disks that it has here.",
		.example = "  clusterctl replica stay web1",
	},
	{
		.words = "replica protect",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_protect,
		.brief = "send points back after a failover",
		.help = "Declares this site's VM the right one. The other site gives its own up as "
			"soon as that is off, keeps its disks, and gets points from then on.",
		.example = "  clusterctl replica protect web1",
	},
};

const struct cli_page page_replica = {
	.name = "replica",
	.title = "Replicas of VMs",
	.brief = "keep copies of virtual machines at another site, and start them there",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

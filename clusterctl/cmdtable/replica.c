/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl replica. */
#include "clusterctl/cmdtable/pages.h"

#define TO_PEER                                                                                    \
	{                                                                                          \
		"to", "PEER", "which replica, if the VM has several", CLI_PEER                     \
	}

#define OF_POINT                                                                                   \
	{                                                                                          \
		"point", "POINT", \
			"name of the restore point, or a prefix of it (default: the newest)" \
	}

#define ON_VOLUME                                                                                  \
	{                                                                                          \
		"volume", "VOLUME", \
			"put the disks on this volume (default: as set with replica add)", \
			CLI_VOLUME                                                                 \
	}

static const struct cli_command commands[] = {
	{
		.words = "replica add",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = {
			{ "to", "PEER[:VOLUME]", "the peer, and its volume for the disks", CLI_PEER,
			  .needed = true },
			{ "every", "TIME",
			  "replication interval, at least 1m (default: 5m; for a vault, after each "
			  "backup)", CLI_TIME },
			{ "keep", "NUMBER",
			  "number of restore points that the other cluster keeps (default: 24)" },
			{ "bridge", "HERE=THERE", "map a bridge to its name at the other site",
			  .repeats = true },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_replica_add,
		.brief = "replicate a VM to a peer every few minutes",
		.help = "Checks that the other site has a backup store, a volume, free space and "
			"the required bridges, and then starts sending it the VM's restore points. "
			"If you run the command again, it changes only the options that you give.",
		.example = "  clusterctl replica add web1 --to berlin\n"
			   "  clusterctl replica add tag=prod --to berlin:data1 --bridge br7=br0",
	},
	{
		.words = "replica list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "VM", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_replica_list,
		.brief = "list outgoing replicas and received copies",
		.help = "Lists the replicas of this cluster's VMs, and the copies that peers have "
			"sent. If you name a VM, it also lists the restore points of that VM's "
			"copy.",
		.example = "  clusterctl replica list\n"
			   "  clusterctl replica list web1",
	},
	{
		.words = "replica sync",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { TO_PEER, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_sync,
		.brief = "send a new restore point and wait until it arrives",
		.help = "Creates a restore point of the VM, and waits until its peers have "
			"received it. A backup that is already running finishes first.",
		.example = "  clusterctl replica sync web1",
	},
	{
		.words = "replica pause",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { TO_PEER, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_pause,
		.brief = "pause the replication of a VM",
		.help = "Stops sending the VM's restore points until you run replica resume. The "
			"peer keeps those that it already has.",
		.example = "  clusterctl replica pause web1",
	},
	{
		.words = "replica resume",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { TO_PEER, ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_resume,
		.brief = "resume the replication of a VM",
		.help = "Resumes a paused replica. The next restore point contains all changes "
			"made in the meantime.",
		.example = "  clusterctl replica resume web1",
	},
	{
		.words = "replica remove",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = {
			TO_PEER,
			{ "force", NULL,
			  "proceed even if the other site may have taken over the VM" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_replica_remove,
		.brief = "remove a replica, or a received copy",
		.help = "At the site where the VM runs, this command stops the replication. If you "
			"run it at the receiving site, it deletes the standby disks. Restore "
			"points are kept until you run vm backup remove.",
		.example = "  clusterctl replica remove web1",
	},
	{
		.words = "replica test",
		.args = { { "VM", CLI_COPY, CLI_ONE } },
		.options = {
			OF_POINT,
			{ "network", "BRIDGE",
			  "connect the test VM's network cards to this bridge" },
			{ "same-network", NULL, "connect the test VM to the real VM's networks" },
			ON_VOLUME,
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.job = "replica-test",
		.run = cmd_replica_test,
		.brief = "start a test copy while the VM runs at the other site",
		.help = "Creates the VM NAME-test from a received restore point, and starts it "
			"with its network links down. Replication continues during the test.",
		.example = "  clusterctl replica test web1\n"
			   "  clusterctl replica test web1 --network isolated",
	},
	{
		.words = "replica test-end",
		.args = { { "VM", CLI_COPY, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_test_end,
		.brief = "remove the test VM",
		.help = "Powers off the VM that replica test created, and removes it with its "
			"disks.",
		.example = "  clusterctl replica test-end web1",
	},
	{
		.words = "replica switch",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.job = "replica-switch",
		.run = cmd_replica_switch,
		.brief = "move a VM to the other site without data loss",
		.help = "Shuts the VM down, sends its last changes, and starts it at the other "
			"site, which sends restore points back from then on. Run the command at "
			"the site where the VM runs. If the command is interrupted, run it again "
			"to continue where it left off.",
		.example = "  clusterctl replica switch web1",
	},
	{
		.words = "replica failover",
		.args = { { "VM", CLI_COPY, CLI_ONE } },
		.options = {
			OF_POINT,
			{ "yes", "VM", "confirm with the VM's name, without a prompt" },
			{ "force", NULL,
			  "proceed even if the other site reports that the VM is running" },
			ON_VOLUME,
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.job = "replica-failover",
		.run = cmd_replica_failover,
		.brief = "start a VM here because its site is down",
		.help = "Starts the VM from a received restore point; everything that the VM has "
			"written since then is lost. The command is refused if the other site "
			"reports that the VM is running.",
		.example = "  clusterctl replica failover web1\n"
			   "  clusterctl replica failover web1 --point 2026-12-21T1405 --yes web1",
	},
	{
		.words = "replica stay",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = {
			{ "force", NULL,
			  "proceed even if the VM may be running at the other site" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.run = cmd_replica_stay,
		.brief = "abandon a site switch and keep the VM at this site",
		.help = "Abandons a site switch (replica switch). You can then start the VM here "
			"again with vm start, using its disks at this site.",
		.example = "  clusterctl replica stay web1",
	},
	{
		.words = "replica protect",
		.args = { { "VM", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_replica_protect,
		.brief = "reverse the replication after a failover",
		.help = "Declares the VM at this site to be the authoritative one. As soon as the "
			"VM is off at the other site, that site gives up the VM and starts "
			"receiving restore points. The VM's disks at that site are kept.",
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

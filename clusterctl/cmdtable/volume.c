/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl volume. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_key volume_keys[] = {
	{ "user", "NAME", "user with which nodes log in to the array (CHAP); empty: none" },
	{ "array_failover", "SECONDS", "how long the array may be away before guests see errors, "
				       "5 to 600", CLI_SECONDS },
	{ "portals", "ADDRESS:PORT,...", "all iSCSI portals, once each node has tried them" },
	{ "drop", "VM/FILE", "delete a disk that no VM has any more (lvm)" },
	{ "adopt", "VM/FILE:MIB:NUMBER", "know a disk again after clusterd --restore (lvm)" },
	{ 0 },
};

static const struct cli_command commands[] = {
	{
		.words = "volume list",
		.role = ROLE_READER,
		.run = cmd_volume_list,
		.brief = "list all volumes",
		.help = "Lists the volumes, and the nodes that do not reach them.",
		.example = "  clusterctl volume list",
	},
	{
		.words = "volume show",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.run = cmd_volume_show,
		.brief = "show a volume, and how each node reaches it",
		.help = "Shows what a volume is, which node owns it, and how each node reaches it.",
		.example = "  clusterctl volume show data1",
	},
	{
		.words = "volume devices",
		.role = ROLE_READER,
		.options = { { "all", NULL, "also list disks that only one node sees" } },
		.run = cmd_volume_devices,
		.brief = "list LUNs that could become volumes",
		.help = "Asks all nodes which LUNs they see, and lists the shared ones with their "
			"WWID, as volume add takes it, and their content. It writes nothing, and "
			"does not wait for a LUN that does not answer.",
		.example = "  clusterctl volume devices",
	},
	{
		.words = "volume add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE }, { "WHERE", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "device", "WWID", "use this LUN, which all nodes reach" },
			{ "format", NULL, "make an empty volume on a LUN that has nothing on it" },
			{ "format-anyway", NULL, "the same, and destroy what is on it" },
			{ "existing", NULL, "keep what is there, a removed volume or a copy of "
					    "one, and list its VMs" },
			{ "driver", "gfs2|lvm", "a GFS2 file system (the default), or one logical "
						"volume for each disk" },
			{ "nodes", "NODE,...", "nodes that use the volume (default: all; GFS2 "
					     "takes 16)",
			  CLI_NODE },
			{ "iscsi", "IQN@ADDRESS:PORT", "iSCSI target of the LUN; one port for each "
						       "path, with commas" },
			{ "lun", "NUMBER", "number of the LUN in its target (default 0)" },
			{ "user", "NAME", "user with which nodes log in to the array (CHAP)" },
			ASK_PASSWORD,
			READ_SECRETS,
			{ "declared-shared", NULL, "you confirm that the directory is the same one "
						   "on all nodes" },
			{ "for", "vms|backups", "what it holds (default: vms)" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_volume_add,
		.brief = "add shared storage for VMs",
		.help = "Adds storage that all nodes reach. WHERE is nfs:SERVER:/EXPORT, which the "
			"cluster mounts at /clusterstorage/NAME, or dir:/PATH, a directory that "
			"the nodes share already. With --device the volume is a LUN of a SAN; "
			"--format makes an empty volume there, and --existing opens the one that "
			"is there.",
		.example = "  clusterctl volume add vms nfs:nas1:/export/vms\n"
			   "  clusterctl volume add vms dir:/srv/vms --declared-shared\n"
			   "  clusterctl volume add store nfs:nas2:/export/backup --for backups\n"
			   "  clusterctl volume add data2 --device naa.60014051234567890abcdef0 "
			   "--format\n"
			   "  clusterctl volume add old --device naa.60014051234567890abcdef1 "
			   "--existing",
	},
	{
		.words = "volume vms",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.run = cmd_volume_vms,
		.brief = "list VMs on a volume that the cluster lacks",
		.help = "Lists the folders of a volume whose disks no VM of the cluster has, each "
			"with the commands that make a VM of it. It changes nothing.",
		.example = "  clusterctl volume vms old",
	},
	{
		.words = "volume set",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = { ASK_PASSWORD, READ_SECRETS, ONLY_PLAN },
		.keys = volume_keys,
		.flags = CLI_CHANGES,
		.run = cmd_volume_set,
		.brief = "change how nodes reach a volume",
		.help = "Changes the portals, user and password with which nodes log in to the "
			"array, or how long the array may be away. Nodes that are logged in use "
			"them at their next login: to test them, take the volume offline and "
			"online again.",
		.example = "  clusterctl volume set data1 --ask-secret\n"
			   "  clusterctl volume set data1 portals=192.0.2.20:3260,192.0.2.21:3260\n"
			   "  clusterctl volume set data1 user=nodes array_failover=120 "
			   "--ask-secret",
	},
	{
		.words = "volume grow",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_grow,
		.brief = "grow a volume to the size of its LUN",
		.help = "Makes a volume as large as its LUN, after the LUN was enlarged on the "
			"array. VMs keep running, and those that found the volume full continue.",
		.example = "  clusterctl volume grow data1",
	},
	{
		.words = "volume move",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE }, { "NODE", CLI_NODE, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_move,
		.brief = "give a volume another owner",
		.help = "Makes another node the owner of a volume: the node that grows and repairs "
			"it, and cuts off nodes that die. VMs notice nothing, as their data never "
			"goes through the owner.",
		.example = "  clusterctl volume move data1 n2",
	},
	{
		.words = "volume offline",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_offline,
		.brief = "unmount a volume on all nodes",
		.help = "Unmounts a volume on all nodes. That is refused while a running VM has a "
			"disk on it.",
		.example = "  clusterctl volume offline data1",
	},
	{
		.words = "volume maintenance",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_maintenance,
		.brief = "unmount a volume, to check its file system",
		.help = "Unmounts a volume on all nodes, and leaves the device to its owner, where "
			"you can check the file system. That is refused while a running VM has a "
			"disk on it.",
		.example = "  clusterctl volume maintenance data1",
	},
	{
		.words = "volume online",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.options = {
			{ "take-over", NULL, "take it from the cluster that existed before a "
					     "forced one" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_volume_online,
		.brief = "mount a volume on all nodes",
		.help = "Mounts a volume that was taken offline or into maintenance.",
		.example = "  clusterctl volume online data1\n"
			   "  clusterctl volume online data1 --take-over",
	},
	{
		.words = "volume remove",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.options = { NO_QUESTION },
		.flags = CLI_CHANGES,
		.run = cmd_volume_remove,
		.brief = "remove a volume from the cluster",
		.help = "Removes a volume from the cluster, and leaves its content, which "
			"volume add --existing opens again. For a LUN it asks for the name. To "
			"put a volume away for a while, take it offline.",
		.example = "  clusterctl volume remove data1",
	},
};

const struct cli_page page_volume = {
	.name = "volume",
	.title = "Storage",
	.brief = "add and look after shared storage",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

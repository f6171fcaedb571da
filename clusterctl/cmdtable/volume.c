/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl volume. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_key volume_keys[] = {
	{ "user", "NAME", "CHAP user name for logging in to the array; empty: none" },
	{ "array_failover", "SECONDS",
	  "how long the array may be unreachable before guests see errors, 5 to 600 seconds",
	  CLI_SECONDS },
	{ "portals", "ADDRESS:PORT,...",
	  "full list of iSCSI portals; applied once each node has tested them" },
	{ "witness", "yes|no", "let this LUN decide which of two nodes continues alone" },
	{ "on_loss", "wait|fence",
	  "whether a node that alone loses the volume is powered off (nfs, dir)" },
	{ "drop", "VM/FILE", "delete a disk that no longer belongs to any VM (lvm)" },
	{ "adopt", "VM/FILE:MIB:NUMBER", "register a disk again after clusterd --restore (lvm)" },
	{ 0 },
};

static const struct cli_command commands[] = {
	{
		.words = "volume list",
		.role = ROLE_READER,
		.run = cmd_volume_list,
		.brief = "list all volumes",
		.help = "Lists the volumes, and the nodes that cannot access them.",
		.example = "  clusterctl volume list",
	},
	{
		.words = "volume show",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.run = cmd_volume_show,
		.brief = "show a volume, and how each node accesses it",
		.help = "Shows a volume's details, which node owns it, and how each node accesses "
			"it.",
		.example = "  clusterctl volume show data1",
	},
	{
		.words = "volume devices",
		.role = ROLE_READER,
		.options = { { "all", NULL, "also list disks that only one node sees" } },
		.run = cmd_volume_devices,
		.brief = "list LUNs that could become volumes",
		.help = "Asks all nodes which LUNs they see, and lists the shared ones with their "
			"content and the WWID to use with volume add. It writes nothing, and does "
			"not wait for a LUN that does not answer.",
		.example = "  clusterctl volume devices",
	},
	{
		.words = "volume find",
		.args = { { "SERVER", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "only", "iscsi|nfs", "search only for this kind of storage" },
			{ "user", "NAME", "CHAP user name for logging in to the array" },
			ASK_PASSWORD,
			READ_SECRETS,
		},
		.run = cmd_volume_find,
		.brief = "list the iSCSI LUNs and NFS exports of a server",
		.help = "Asks a server which iSCSI targets, LUNs and NFS exports it offers to this "
			"node, and shows what they hold and the commands that add them as volumes. "
			"It writes nothing, and leaves the node's sessions and mounts alone.",
		.example = "  clusterctl volume find nas1\n"
			   "  clusterctl volume find 192.0.2.20:3260 --user nodes --ask-secret",
	},
	{
		.words = "volume add",
		.args = { { "NAME", CLI_TEXT, CLI_ONE }, { "WHERE", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "device", "WWID", "use this LUN, which all nodes can access" },
			{ "format", NULL, "create an empty volume on a blank LUN" },
			{ "format-anyway", NULL, "like --format, but destroy any data on the LUN" },
			{ "existing", NULL,
			  "keep the LUN's content (a removed volume or a copy of a volume), and "
			  "list its VMs" },
			{ "driver", "gfs2|lvm", "a GFS2 file system (the default), or one logical "
						"volume for each disk" },
			{ "nodes", "NODE,...",
			  "nodes that use the volume (default: all; GFS2 supports up to 16)",
			  CLI_NODE },
			{ "iscsi", "IQN@ADDRESS:PORT",
			  "iSCSI target of the LUN; give one portal per path, separated by "
			  "commas" },
			{ "lun", "NUMBER", "number of the LUN in its target (default 0)" },
			{ "user", "NAME", "CHAP user name for logging in to the array" },
			ASK_PASSWORD,
			READ_SECRETS,
			{ "declared-shared", NULL,
			  "confirm that all nodes see the same directory" },
			{ "for", "vms|backups", "what the volume holds (default: vms)" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_volume_add,
		.brief = "add shared storage for VMs",
		.help = "Adds storage that all nodes can access. WHERE is nfs:SERVER:/EXPORT, "
			"which the cluster mounts at /clusterstorage/NAME, or dir:/PATH, a "
			"directory that the nodes already share. With --device the volume is a SAN "
			"LUN; --format creates an empty volume on it, and --existing uses the "
			"volume that it already contains.",
		.example = "  clusterctl volume add vms nfs:nas1:/export/vms\n"
			   "  clusterctl volume add vms dir:/srv/vms --declared-shared\n"
			   "  clusterctl volume add store nfs:nas2:/export/backup --for backups\n"
			   "  clusterctl volume add data2 --device naa.60014051234567890abcdef0 "
			   "--format\n"
			   "  clusterctl volume add old --device naa.60014051234567890abcdef1 "
			   "--existing",
	},
	{
		.words = "volume content",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.role = ROLE_READER,
		.reads_as_root = true,
		.run = cmd_volume_content,
		.brief = "list the files on a volume, and who uses them",
		.help = "Lists the ISOs, images, disks and other files of a volume, each with the "
			"VMs that use it. An orphan is a disk that no VM of this cluster uses; "
			"image remove deletes it.",
		.example = "  clusterctl volume content data1",
	},
	{
		.words = "volume vms",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.run = cmd_volume_vms,
		.brief = "list VMs on a volume that are not in the cluster",
		.help = "Searches a volume for directories with disks that do not belong to any VM "
			"in the cluster. For each directory, it shows the commands that add it as "
			"a VM. It changes nothing.",
		.example = "  clusterctl volume vms old",
	},
	{
		.words = "volume set",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_SOME } },
		.options = { ASK_PASSWORD, READ_SECRETS, ONLY_PLAN },
		.keys = volume_keys,
		.flags = CLI_CHANGES,
		.run = cmd_volume_set,
		.brief = "change how nodes access a volume",
		.help = "Changes the portals, user and password that nodes use to log in to the "
			"array, or how long the array may be unreachable. Nodes that are already "
			"logged in use the new values at their next login. To test them, take the "
			"volume offline and bring it online again.",
		.example = "  clusterctl volume set data1 --ask-secret\n"
			   "  clusterctl volume set data1 witness=yes\n"
			   "  clusterctl volume set data1 portals=192.0.2.20:3260,192.0.2.21:3260\n"
			   "  clusterctl volume set data1 user=nodes array_failover=120 "
			   "--ask-secret",
	},
	{
		.words = "volume mark",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.options = {
			{ "force", NULL,
			  "mark this node's directory even if it is empty, lacks disks of VMs, or "
			  "other nodes find the old mark" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_volume_mark,
		.brief = "give a directory volume a new mark",
		.help = "Writes a new mark into the directory of a volume on this node. From then "
			"on, only nodes that find this mark use the volume. Use it when the mark "
			"was deleted, or was left behind when you copied the volume's files.",
		.example = "  clusterctl volume mark vms",
	},
	{
		.words = "volume grow",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_grow,
		.brief = "grow a volume to the size of its LUN",
		.help = "Grows a volume to the size of its LUN, after you have enlarged the LUN on "
			"the array. VMs keep running, and those that were paused because the "
			"volume was full resume.",
		.example = "  clusterctl volume grow data1",
	},
	{
		.words = "volume move",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE }, { "NODE", CLI_NODE, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_move,
		.brief = "change the owner of a volume",
		.help = "Makes another node the owner of a volume. The owner grows and repairs the "
			"volume, and cuts off nodes that fail. VMs are not affected, because their "
			"data never goes through the owner.",
		.example = "  clusterctl volume move data1 n2",
	},
	{
		.words = "volume offline",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_offline,
		.brief = "unmount a volume on all nodes",
		.help = "Unmounts a volume on all nodes. This is refused while a running VM has a "
			"disk on it.",
		.example = "  clusterctl volume offline data1",
	},
	{
		.words = "volume maintenance",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_volume_maintenance,
		.brief = "unmount a volume, to check its file system",
		.help = "Unmounts a volume on all nodes, but keeps the device available on the "
			"volume's owner, where you can check the file system. This is refused "
			"while a running VM has a disk on it.",
		.example = "  clusterctl volume maintenance data1",
	},
	{
		.words = "volume online",
		.args = { { "NAME", CLI_VOLUME, CLI_ONE } },
		.options = {
			{ "take-over", NULL,
			  "take the volume over from the old cluster after a recovery (clusterd "
			  "--force-new-cluster or --restore)" },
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
		.help = "Removes a volume from the cluster but keeps its content, so that you can "
			"add it again with volume add --existing. For a LUN, you must confirm by "
			"typing the volume name. To stop using a volume temporarily, take it "
			"offline instead.",
		.example = "  clusterctl volume remove data1",
	},
	{
		.words = "image list",
		.args = { { "VOLUME", CLI_VOLUME, CLI_OPTIONAL } },
		.role = ROLE_READER,
		.reads_as_root = true,
		.run = cmd_image_list,
		.brief = "list ISOs and disk images",
		.help = "Lists the ISOs and the uploaded disk images of one volume, or of all "
			"volumes. Other commands take such a file as VOLUME:FILE.",
		.example = "  clusterctl image list",
	},
	{
		.words = "image upload",
		.args = { { "VOLUME", CLI_VOLUME, CLI_ONE }, { "FILE", CLI_FILE, CLI_ONE } },
		.options = {
			{ "name", "NAME", "store the file under this name" },
			{ "checksum", "SUM", "expected checksum, as sha256:HEX or sha512:HEX" },
			{ "size", "BYTES", "exact length of the content on stdin" },
			{ "acknowledge", NULL,
			  "for programs: print a line of JSON for each MiB received" },
			ONLY_PLAN,
		},
		.job = "upload",
		.run = cmd_image_upload,
		.brief = "copy an ISO or a disk image to a volume",
		.help = "Stores a file ending in .iso in the volume's directory iso, and one "
			"ending in .qcow2, .img or .raw in images. A file compressed with gzip, "
			"xz, zstd or bzip2 is unpacked, and a VMDK, VHD, VHDX or VDI image is "
			"converted. If FILE is -, the content is read from stdin. An upload that "
			"fails or is too large leaves nothing behind.",
		.example = "  clusterctl image upload data1 debian-13-netinst.iso",
	},
	{
		.words = "image fetch",
		.args = { { "VOLUME", CLI_VOLUME, CLI_ONE }, { "URL", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "name", "NAME", "store the file under this name" },
			{ "checksum", "SUM", "expected checksum, as sha256:HEX or sha512:HEX" },
			ONLY_PLAN,
		},
		.job = "fetch",
		.run = cmd_image_fetch,
		.brief = "download an ISO or a disk image to a volume",
		.help = "Downloads a file from this node by HTTPS or HTTP, checks it, and stores "
			"it as image upload does.",
		.example = "  clusterctl image fetch data1 $URL --checksum sha256:$SUM",
	},
	{
		.words = "image remove",
		.args = { { "VOLUME:FILE", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "assume-unused", NULL,
			  "delete the file even if it is not known whether a VM needs it" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.run = cmd_image_remove,
		.brief = "delete an ISO, an image or an orphaned disk",
		.help = "Deletes an ISO, an image or a disk that volume content lists. It refuses "
			"a file that a VM uses, that QEMU has open, or that another image is built "
			"on. It also refuses while that is not known, as when no node can read an "
			"image of a VM.",
		.example = "  clusterctl image remove data1:iso/debian-13-netinst.iso",
	},
};

const struct cli_page page_volume = {
	.name = "volume",
	.title = "Storage",
	.brief = "add and manage shared storage",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

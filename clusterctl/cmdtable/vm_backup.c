/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl vm backup. */
#include "clusterctl/cmdtable/pages.h"

#define FROM_DIRECTORY                                                                             \
	{                                                                                          \
		"from", "DIR", "use this store, or directory of a VM or a point in one", CLI_FILE  \
	}

static const struct cli_command commands[] = {
	{
		.words = "vm backup now",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "full", NULL, "copy all of its disks, not only what has changed" },
			{ "no-freeze", NULL, "do not ask its guest agent to freeze file systems" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_backup_now,
		.brief = "back a VM up, also while it runs",
		.help = "Copies the disks and the definition of a VM, as they are at one moment, "
			"to a volume for backups (volume add --for backups). vm set NAME "
			"backup=02:00 does that each night.",
		.example = "  clusterctl vm backup now web1\n"
			   "  clusterctl vm backup now tag=prod",
	},
	{
		.words = "vm backup cancel",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_vm_backup_cancel,
		.brief = "end a backup that is under way",
		.help = "Ends the backup of a VM, and merges its snapshot. Earlier points stay.",
		.example = "  clusterctl vm backup cancel web1",
	},
	{
		.words = "vm backup list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.options = { FROM_DIRECTORY },
		.run = cmd_vm_backup_list,
		.brief = "list the backups of VMs",
		.help = "Lists the points of one VM or of all, the oldest first, also of VMs that "
			"were removed. SIZE is the room that a point takes in its store. For the "
			"cluster's own records see cluster backup.",
		.example = "  clusterctl vm backup list web1\n"
			   "  clusterctl vm backup list --from /mnt/store",
	},
	{
		.words = "vm backup restore",
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "all", NULL, "bring back each VM that the cluster lacks, or that waits "
				       "for its disks" },
			{ "as", "NEW-NAME", "make a second VM, with a new UUID and MAC addresses" },
			CLOUD_INIT,
			{ "in-place", NULL, "give the stopped VM the disks of the point" },
			{ "disk", "TARGET", "only this disk, with --in-place or --to", CLI_DISK },
			{ "to", "FILE", "write that disk to a new image file", CLI_FILE },
			{ "volume", "VOLUME", "put the disks on this volume (default: where they "
					      "were)", CLI_VOLUME },
			{ "trust", NULL, "do not check which files, sockets, programs and secrets "
					 "of a node the point's definition uses" },
			FROM_DIRECTORY,
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES,
		.job = "restore",
		.run = cmd_vm_backup_restore,
		.brief = "bring a VM or a disk back from a backup",
		.help = "Copies the disks of a point, by default the newest, to new images; it "
			"overwrites nothing. Without an option, a VM that the cluster does not "
			"have comes back as itself. The VM is off afterwards.",
		.example = "  clusterctl vm backup restore web1 --as web1-old\n"
			   "  clusterctl vm backup restore web1 --as web2 --cloud-init ip=dhcp\n"
			   "  clusterctl vm backup restore web1 2026-12-21 --in-place\n"
			   "  clusterctl vm backup restore web1 --disk vdb --to /srv/vdb.raw\n"
			   "  clusterctl vm backup restore web1 --from /mnt/store --volume data1\n"
			   "  clusterctl vm backup restore --all --volume data1",
	},
	{
		.words = "vm backup verify",
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "sums", NULL, "only compare its files with their sums" },
			{ "timeout", "TIME", "wait this long for the guest agent (default: 5m)",
			  CLI_TIME },
			{ "due", NULL, "verify each VM that was not verified for a week" },
			FROM_DIRECTORY,
			ONLY_PLAN,
		},
		.job = "verify",
		.run = cmd_vm_backup_verify,
		.brief = "find out whether a backup boots",
		.help = "Checks the sums of a point, by default the newest, and boots a copy of it "
			"on this node, without a network. It has passed if the guest agent "
			"answers. The exit is 1 if it has failed, and 6 if the guest has no "
			"agent; a screenshot is kept then.",
		.example = "  clusterctl vm backup verify web1\n"
			   "  clusterctl vm backup verify web1 2026-12-21 --sums",
	},
	{
		.words = "vm backup mount",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_OPTIONAL },
			  { "DIR", CLI_FILE, CLI_ONE } },
		.options = {
			{ "filesystem", "DEVICE", "show only this one, like /dev/sdb1" },
			FROM_DIRECTORY,
		},
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_mount,
		.brief = "show the guest's files of a backup",
		.help = "Shows the files of a point, by default the newest, read-only in an empty "
			"directory of this node. It needs the package guestmount.",
		.example = "  clusterctl vm backup mount web1 /mnt/old\n"
			   "  clusterctl vm backup mount web1 2026-12-21 /mnt/old",
	},
	{
		.words = "vm backup unmount",
		.args = { { "DIR", CLI_FILE, CLI_ONE } },
		.run = cmd_vm_backup_unmount,
		.brief = "end the mount of a backup",
		.help = "Ends what vm backup mount has begun. Points of that VM can be removed "
			"again afterwards.",
		.example = "  clusterctl vm backup unmount /mnt/old",
	},
	{
		.words = "vm backup remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "all", NULL, "remove all of its points" },
			FROM_DIRECTORY,
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_remove,
		.brief = "remove a backup of a VM, or all",
		.help = "Removes a point for good. Later points that are built on it get its data "
			"first, and stay whole.",
		.example = "  clusterctl vm backup remove web1 2026-12-21\n"
			   "  clusterctl vm backup remove web1 --all",
	},
};

const struct cli_page page_vm_backup = {
	.name = "vm-backup",
	.title = "Backups of VMs",
	.brief = "back virtual machines up, and restore them",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

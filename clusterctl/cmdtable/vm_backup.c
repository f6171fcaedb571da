/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl vm backup and backup-policy. */
#include "clusterctl/cmdtable/pages.h"

#define FROM_DIRECTORY                                                                             \
	{                                                                                          \
		"from", "DIR", "use this backup store, or the directory of one VM or one restore " \
			"point in a backup store", CLI_FILE \
	}

#define FROM_VAULT { "vault", "PEER", "ask this vault, which must allow restores", CLI_PEER }

static const struct cli_command commands[] = {
	{
		.words = "vm backup now",
		.right = VM_RIGHT_KEEP,
		.owner_options = "no-freeze",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "full", NULL, "copy the disks in full, not only what has changed" },
			{ "no-freeze", NULL, "do not ask the guest agent to freeze file systems" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_backup_now,
		.brief = "back up a VM, even while it runs",
		.help = "Writes a point-in-time copy of a VM's disks and definition to a backup "
			"store (volume add --for backups). For a nightly backup, run vm set NAME "
			"backup=02:00.",
		.example = "  clusterctl vm backup now web1\n"
			   "  clusterctl vm backup now tag=prod",
	},
	{
		.words = "vm backup cancel",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_vm_backup_cancel,
		.brief = "cancel a running backup",
		.help = "Cancels a VM's running backup, and merges the backup's snapshot. Earlier "
			"restore points are kept.",
		.example = "  clusterctl vm backup cancel web1",
	},
	{
		.words = "vm backup list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.options = { FROM_DIRECTORY, FROM_VAULT },
		.run = cmd_vm_backup_list,
		.brief = "list VM backups",
		.help = "Lists the restore points of one VM or of all VMs, including removed VMs, "
			"by store and oldest first. "
			"SIZE is the space that a restore point uses in its backup "
			"store. For backups of the cluster's own records, see cluster backup.",
		.example = "  clusterctl vm backup list web1\n"
			   "  clusterctl vm backup list --from /mnt/store",
	},
	{
		.words = "vm backup restore",
		.right = VM_RIGHT_KEEP,
		.owner_options = "in-place,disk",
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "all", NULL, "restore every VM that is missing from the cluster or "
			  "waiting for its disks" },
			{ "as", "NEW-NAME",
			  "create a second VM, with a new UUID and new MAC addresses" },
			ON_NETWORK,
			CLOUD_INIT,
			{ "in-place", NULL,
			  "replace the stopped VM's disks with those from the restore point" },
			{ "disk", "TARGET",
			  "with --in-place or --to: restore only this disk", CLI_DISK },
			{ "to", "FILE", "write the selected disk to a new image file", CLI_FILE },
			{ "volume", "VOLUME", "put the disks on this volume (default: where they "
					      "were)", CLI_VOLUME },
			{ "trust", NULL,
			  "do not check which files, sockets, programs and secrets the restored "
			  "VM's definition uses on a node" },
			{ "damaged", NULL, "with --as or --to: restore a damaged backup anyway, "
			  "and name the damaged ranges" },
			FROM_DIRECTORY,
			FROM_VAULT,
			READ_PASSPHRASE,
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES,
		.job = "restore",
		.run = cmd_vm_backup_restore,
		.brief = "restore a VM or a disk from a backup",
		.help = "Copies the disks of a restore point, by default the newest, to new "
			"images; nothing is overwritten. Without options, a VM that is missing "
			"from the cluster is restored with its original identity. The VM is off "
			"afterwards.",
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
			{ "sums", NULL, "only verify the checksums of the backup's files" },
			{ "timeout", "TIME", "wait this long for the guest agent (default: 5m)",
			  CLI_TIME },
			{ "due", NULL, "verify each VM that has not been verified for a week" },
			FROM_DIRECTORY,
			READ_PASSPHRASE,
			ONLY_PLAN,
		},
		.job = "verify",
		.run = cmd_vm_backup_verify,
		.brief = "test whether a backup boots",
		.help = "Verifies the checksums of a restore point, by default the newest, and "
			"boots a copy of it on this node, without a network. The test boot passes "
			"if the guest agent answers. The exit status is 1 if the test fails. If "
			"the guest has no agent, the exit status is 6, and a screenshot is saved "
			"for you to check.",
		.example = "  clusterctl vm backup verify web1\n"
			   "  clusterctl vm backup verify web1 2026-12-21 --sums",
	},
	{
		.words = "vm rehearse",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "no-freeze", NULL, "do not freeze the guest's file systems, so that it "
					     "boots as after a crash" },
			{ "timeout", "TIME", "wait this long for the guest agent (default: 5m)",
			  CLI_TIME },
			ONLY_PLAN,
		},
		.run = cmd_vm_rehearse,
		.brief = "test whether a VM would boot after a failover",
		.help = "Backs up a VM, and boots a copy of the new restore point without a "
			"network, on the node where the VM would restart after a failure. The VM "
			"keeps running. The exit status is 1 if the guest does not come up, and 6 "
			"if that cannot be judged.",
		.example = "  clusterctl vm rehearse web1\n"
			   "  clusterctl vm rehearse tag=prod",
	},
	{
		.words = "vm rehearsal-screen",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "FILE", CLI_FILE, CLI_OPTIONAL } },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_rehearsal_screen,
		.brief = "save the screen of a guest that did not come up",
		.help = "Saves the picture that the last rehearsal of a VM took of the guest's "
			"screen, by default as NAME-rehearsal.png in the current directory. "
			"An existing file of that name is replaced.",
		.example = "  clusterctl vm rehearsal-screen web1",
	},
	{
		.words = "vm backup mount",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_OPTIONAL },
			  { "DIR", CLI_FILE, CLI_ONE } },
		.options = {
			{ "filesystem", "DEVICE", "mount only this file system, like /dev/sdb1" },
			FROM_DIRECTORY,
			READ_PASSPHRASE,
		},
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_mount,
		.brief = "mount a backup to access the guest's files",
		.help = "Mounts the guest's files from a restore point, by default the newest. The "
			"mount is read-only, and needs an empty directory on this node. The "
			"guestmount package must be installed.",
		.example = "  clusterctl vm backup mount web1 /mnt/old\n"
			   "  clusterctl vm backup mount web1 2026-12-21 /mnt/old",
	},
	{
		.words = "vm backup unmount",
		.args = { { "DIR", CLI_FILE, CLI_ONE } },
		.run = cmd_vm_backup_unmount,
		.brief = "unmount a backup",
		.help = "Unmounts a backup that was mounted with vm backup mount. Afterwards the "
			"VM's restore points can be removed again.",
		.example = "  clusterctl vm backup unmount /mnt/old",
	},
	{
		.words = "vm backup remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "all", NULL, "remove all of the VM's restore points" },
			FROM_DIRECTORY,
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_remove,
		.brief = "remove one or all backups of a VM",
		.help = "Removes a restore point permanently. Its data is first merged into any "
			"later restore points that depend on it, so they stay intact.",
		.example = "  clusterctl vm backup remove web1 2026-12-21\n"
			   "  clusterctl vm backup remove web1 --all",
	},
	{
		.words = "vm backup pin",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = { { "note", "TEXT", "say why it is kept" }, FROM_DIRECTORY, ONLY_PLAN },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_pin,
		.brief = "keep a backup regardless of the retention",
		.help = "Keeps a restore point, by default the newest, until you unpin it. It does "
			"not count towards backup_keep. The pin applies only to this backup store.",
		.example = "  clusterctl vm backup pin web1 --note 'before the upgrade'",
	},
	{
		.words = "vm backup unpin",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_ONE } },
		.options = { FROM_DIRECTORY, ONLY_PLAN },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_unpin,
		.brief = "let a pinned backup expire again",
		.help = "Removes the pin of a restore point. The VM's next backup may then remove "
			"that restore point.",
		.example = "  clusterctl vm backup unpin web1 2026-12-21",
	},
	{
		.words = "vm backup note",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "POINT", CLI_TEXT, CLI_ONE },
			  { "TEXT", CLI_TEXT, CLI_ONE } },
		.options = { FROM_DIRECTORY, ONLY_PLAN },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_backup_note,
		.brief = "write a note on a backup",
		.help = "Sets the note that vm backup list shows for a restore point. An empty "
			"TEXT removes the note. Notes are never encrypted.",
		.example = "  clusterctl vm backup note web1 2026-12-21 'last one with PHP 8'",
	},
	{
		.words = "vm backup encrypt",
		.options = {
			{ "off", NULL, "stop encrypting new restore points" },
			READ_PASSPHRASE,
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_backup_encrypt,
		.brief = "encrypt all VM backups, or change the passphrase",
		.help = "Asks twice for a passphrase, and encrypts all new restore points with it, "
			"in the backup stores and in vaults. A restore needs the passphrase, "
			"except in this cluster. Earlier restore points are not changed.",
		.example = "  clusterctl vm backup encrypt",
	},
	{
		.words = "backup-policy list",
		.role = ROLE_READER,
		.run = cmd_backup_policy_list,
		.brief = "list the backup schedules by tag",
		.help = "Lists the backup policies, oldest first, with the number of VMs that "
			"each one backs up or exempts.",
		.example = "  clusterctl backup-policy list",
	},
	{
		.words = "backup-policy set",
		.args = { { "TAG", CLI_TEXT, CLI_ONE }, { "WHEN", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "keep", "COUNT,...", "how many backups to keep, like 3,7d,4w,6m" },
			{ "store", "VOLUME", "the backup store", CLI_VOLUME },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_backup_policy_set,
		.brief = "back up all VMs with a tag, also future ones",
		.help = "Gives the schedule WHEN, like 02:00, 'sun 03:00' or 'every 4h', to each "
			"VM that has TAG and no schedule of its own. The TAG '*' covers all other "
			"VMs, except those with a tag whose WHEN is no. An option that you omit "
			"keeps its value, and an empty one restores the default.",
		.example = "  clusterctl backup-policy set prod 02:00 --keep 3,7d,4w,6m\n"
			   "  clusterctl backup-policy set '*' 'sun 03:00'\n"
			   "  clusterctl backup-policy set scratch no",
	},
	{
		.words = "backup-policy remove",
		.args = { { "TAG", CLI_TEXT, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_backup_policy_remove,
		.brief = "remove the backup schedule of a tag",
		.help = "Removes a backup policy. The restore points of its VMs are kept.",
		.example = "  clusterctl backup-policy remove prod",
	},
	{
		.words = "__rehearse",
		.args = { { "NAME", CLI_TEXT, CLI_OPTIONAL }, { "POINT", CLI_TEXT, CLI_OPTIONAL } },
		.options = {
			{ "job", "KEY", "the job that orders the test boot" },
			{ "timeout", "TIME", "wait this long for the guest agent", CLI_TIME },
		},
		.flags = CLI_HIDDEN,
		.job = "verify",
		.run = cmd_rehearse_here,
		.brief = "boot a restore point for vm rehearse",
		.help = "clusterd runs it. Without a job, it removes what a killed test boot left.",
	},
	{
		.words = "__files-open",
		.args = { { "NAME", CLI_TEXT, CLI_ONE }, { "POINT", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "filesystem", "DEVICE", "open only this file system, like /dev/sdb1" },
			READ_PASSPHRASE,
		},
		.flags = CLI_HIDDEN,
		.run = cmd_files_open,
		.brief = "open the guest's files of a restore point",
		.help = "The web page runs this command, and gets an id for __files-ask.",
	},
	{
		.words = "__files-ask",
		.args = { { "ID", CLI_TEXT, CLI_ONE }, { "REQUEST", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "path", "PATH", "a path from a list (default: the top folder)" },
			{ "offset", "BYTES", "the bytes of a download so far (default 0)" },
		},
		.flags = CLI_HIDDEN,
		.run = cmd_files_ask,
		.brief = "list, read or close the files of an open restore point",
		.help = "The web page runs this command to browse and download a guest's files.",
	},
};

const struct cli_page page_vm_backup = {
	.name = "vm-backup",
	.title = "Backups of VMs",
	.brief = "back up and restore virtual machines",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

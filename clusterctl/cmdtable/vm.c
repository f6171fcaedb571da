/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl vm. */
#include "clusterctl/cmdtable/pages.h"

#define NEXT_START                                                                                 \
	{                                                                                          \
		"next-start", NULL, "leave the running guest alone, apply at its next start"       \
	}

#define SETTINGS                                                                                   \
	{                                                                                          \
		"set", "KEY=VALUE", "a setting, as for vm set", CLI_KEYS, .repeats = true          \
	}

#define CD_OPTIONS                                                                                 \
	{ "target", "TARGET", "which drive, like sda, if the VM has several", CLI_DISK },          \
	{ "force", NULL, "open the tray even if the guest has locked it" }, NEXT_START

/* The first HARDWARE_KEYS are for vm set only: a new definition has these values itself. */
enum { HARDWARE_KEYS = 3 };

static const struct cli_key set_keys[] = {
	{ "memory", "SIZE|SIZE/MAX", "memory, like 4G; 4G/16G lets it grow to 16G while it runs",
	  CLI_SIZE },
	{ "vcpus", "N|N/MAX", "virtual CPUs, like 2; 2/8 lets it grow to 8 while it runs" },
	{ "boot", "DEVICE,...", "what it boots from, in order: disk, cdrom, network, or like vda" },
	{ "tags", "TAG,...", "tags to select it by; +TAG adds one, -TAG removes one", CLI_TAG },
	{ "notes", "TEXT", "a line for other administrators" },
	{ "backup", "WHEN|no", "when it is backed up, like 02:00, 'sun 03:00' or 'every 4h'" },
	{ "backup_to", "VOLUME", "the volume for backups that they go to", CLI_VOLUME },
	{ "backup_keep", "COUNT,...", "how many are kept, like 7d,4w,6m" },
	{ "priority", "high|medium|low", "which VMs start first, and which give way" },
	{ "ha", "yes|no", "whether it starts on another node if its node dies" },
	{ "managed", "yes|no", "whether the cluster starts, moves and restarts it" },
	{ "template", "yes|no", "whether it only serves for vm clone, and never starts" },
	{ "balance", "yes|no", "whether it may be moved because a node is too busy" },
	{ "protect_network", "yes|no", "whether it leaves a node whose bridge has no uplink" },
	{ "drain", "live|quick|stop|leave", "how it leaves a node that is drained" },
	{ "owners", "NODE,...|all", "nodes that may run it", CLI_NODE },
	{ "prefer", "NODE,...", "nodes that it prefers, the best first", CLI_NODE },
	{ "stop_timeout", "TIME", "time to shut down before it is switched off, like 90s",
	  CLI_TIME },
	{ "os", "windows|other", "a Windows is never switched off for taking longer than that" },
	{ "on_guest_shutdown", "stop|restart", "what follows when the guest shuts itself down" },
	{ "on_hang", "RUNG,...|none",
	  "what is done when the guest hangs, in order: tell, capture, reset, restart" },
	{ "hang_timeout", "TIME", "silence of the guest agent that is a hang, like 60s", CLI_TIME },
	{ "cold_start_on_lost_save", "yes|no", "whether it boots if no node restores its memory" },
	{ "cpu", "cluster|off|2008r2|defined|MODEL", "CPU that it gets at its next start" },
	{ "downtime", "TIME", "longest pause at the end of a live migration, like 2s", CLI_TIME,
	  .old = "max_blackout" },
	{ "migration_timeout", "TIME", "longest duration of a live migration, like 30m", CLI_TIME,
	  .old = "max_move" },
	{ "quick_if_needed", "yes|no",
	  "whether it is saved and restored where these two allow no live migration" },
	{ "postcopy_if_needed", "yes|no",
	  "whether post-copy is tried before that; a failure of either node then restarts it" },
	{ "apart", "LABEL,...",
	  "never share a node with another VM that has this label here; db/domain: nor a failure "
	  "domain; db:2: at most two do" },
	{ "spread", "LABEL,...",
	  "the same, if there is room; web/domain: evenly among the failure domains" },
	{ "together", "LABEL,...", "always share a node with the VMs that have this label here" },
	{ "near", "LABEL,...", "the same, if there is room" },
	{ "after", "VM,...", "VMs that must be ready before it starts", CLI_VM },
	{ "ready", "started|agent|delay:TIME|tcp:ADDRESS:PORT",
	  "when it is ready for VMs that start after it", CLI_TIME },
	{ 0 },
};

#define add_keys (set_keys + HARDWARE_KEYS)

static const struct cli_key nic_set_keys[] = {
	{ "mac", "ADDRESS", "which card, if the VM has several; the address alone will do",
	  CLI_MAC },
	{ "bridge", "BRIDGE", "a bridge of the nodes, like br0" },
	{ "network", "NETWORK", "a libvirt network of the nodes, like default" },
	{ "vlan", "ID|none", "its VLAN on that bridge, 1 to 4094" },
	{ "link", "up|down", "whether its cable is plugged in" },
	{ "rate", "RATE|none", "limit in each direction, like 100Mbit" },
	{ 0 },
};

#define nic_add_keys (nic_set_keys + 1)

static const struct cli_key disk_keys[] = {
	{ "rate", "SIZE|none", "limit of bytes a second, like 100M" },
	{ "iops", "N|none", "limit of requests a second" },
	{ 0 },
};

static const struct cli_command commands[] = {
	{
		.words = "vm list",
		.role = ROLE_READER,
		.args = { { "NODE|SELECTION", CLI_NODE, CLI_OPTIONAL } },
		.run = cmd_vm_list,
		.brief = "list all VMs, or some",
		.help = "Lists VMs with their state, node and size. PROTECTED says whether a VM "
			"would start on another node if its node died now; vm show says why not. "
			"For the states see STATES in clusterctl(8). A SELECTION is like tag=web, "
			"node=n1,state=running, web1,web2 or 'web*'; every command takes one in "
			"place of the name of a VM.",
		.example = "  clusterctl vm list tag=web\n"
			   "  clusterctl vm list --json |\n"
			   "      jq -r '.[] | select(.protected | .applies and (.ok | not)).name'",
	},
	{
		.words = "vm show",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.run = cmd_vm_show,
		.brief = "show a VM and its settings",
		.help = "Shows what a VM does and why, its disks and network cards, and its "
			"settings.",
		.example = "  clusterctl vm show web1",
	},
	{
		.words = "vm start",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "cold", NULL, "discard saved memory and boot" },
			{ "now", NULL, "do not wait for the VMs that it starts after" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_act,
		.brief = "start a VM",
		.help = "Starts a VM on a node that the cluster chooses. From then on the cluster "
			"restarts it whenever it is found not running. A VM that starts after "
			"others (vm set NAME after=...) waits until they are ready.",
		.example = "  clusterctl vm start web1",
	},
	{
		.words = "vm stop",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "force", NULL, "switch it off at once, like pulling the plug" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_FORCE_DESTROYS,
		.run = cmd_vm_act,
		.brief = "shut down a VM",
		.help = "Asks the guest to shut down, and switches the VM off if it still runs "
			"after its stop_timeout. It stays off until vm start.",
		.example = "  clusterctl vm stop web1 --timeout 5m\n"
			   "  clusterctl vm stop tag=test",
	},
	{
		.words = "vm reboot",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_act,
		.brief = "ask the guest to reboot",
		.help = "Asks the guest to reboot, and does not wait until it has.",
		.example = "  clusterctl vm reboot web1",
	},
	{
		.words = "vm reset",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { NO_QUESTION },
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_act,
		.brief = "reset a VM, like its reset button",
		.help = "Resets a VM without asking the guest. Data that is not yet on its disks "
			"is lost.",
		.example = "  clusterctl vm reset web1",
	},
	{
		.words = "vm pause",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_act,
		.brief = "pause a VM",
		.help = "Stops the virtual CPUs of a VM. Its memory stays on its node.",
		.example = "  clusterctl vm pause web1",
	},
	{
		.words = "vm resume",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_act,
		.brief = "continue a paused VM",
		.help = "Continues a VM that vm pause or a disk error has paused.",
		.example = "  clusterctl vm resume web1",
	},
	{
		.words = "vm migrate",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "NODE", CLI_NODE, CLI_OPTIONAL } },
		.options = {
			{ "live", NULL, "move it while it runs (the default)" },
			{ "quick", NULL, "save its memory, and restore it on the other node" },
			{ "with-disks", NULL, "copy the disks that only its node has, too" },
			{ "plan", NULL, "only say where it would go, and how long that takes" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_migrate,
		.brief = "move a VM to another node",
		.help = "Moves a VM to NODE, or to the node that the cluster finds best. The VM "
			"keeps running; its guest is paused only for a moment at the end. With "
			"--quick the guest is paused all the time, but that works however busy it "
			"is. With --with-disks its local disks are copied to the same paths on the "
			"other node, and then deleted on the old one.",
		.example = "  clusterctl vm migrate web1 n2",
	},
	{
		.words = "vm cancel",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_cancel,
		.brief = "cancel a migration, a merge, or the move of a disk",
		.help = "Cancels the migration of a VM, which stays where it is. In the last "
			"moments of a migration that is too late. Exits 0 if the VM stays, 1 if it "
			"has moved. It also ends the merge of a snapshot, and the move of a disk.",
		.example = "  clusterctl vm cancel web1",
	},
	{
		.words = "vm console",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { { "force", NULL, "end the session of another user" } },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_console,
		.brief = "connect to a VM's serial console",
		.help = "Connects the terminal to the first serial console of a VM, on whichever "
			"node it runs; ^] ends the session. When the VM moves, the console "
			"follows.",
		.example = "  clusterctl vm console web1",
	},
	{
		.words = "vm screen",
		.role = ROLE_OPERATOR,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_screen,
		.brief = "give a VM's screen to a VNC viewer",
		.help = "Speaks VNC on stdin and stdout, on whichever node the VM runs. It ends "
			"when the VM moves. The web page shows screens by it.",
		.example = "  clusterctl vm screen web1",
	},
	{
		.words = "vm add",
		.args = { { "FILE|NAME", CLI_FILE, CLI_ONE } },
		.options = {
			{ "disk", "VOLUME:SIZE", "make a disk on a volume, like data1:20G, or take "
						 "one that is there by its path",
			  CLI_VOLUME, .repeats = true },
			{ "nic", "KEY=VALUE", "add a network card, like bridge=br0,vlan=10",
			  CLI_TEXT, .repeats = true },
			{ "memory", "SIZE", "memory of a new VM (default 4G)", CLI_SIZE },
			{ "cpus", "N", "virtual CPUs of a new VM (default 2)" },
			{ "cdrom", "PATH", "image from which a new VM is installed", CLI_FILE },
			{ "firmware", "uefi|bios", "how a new VM boots (default uefi, if all "
						   "nodes have it)" },
			{ "nvram", "PATH", "variables of UEFI that a new VM takes over", CLI_FILE },
			{ "bus", "sata|virtio", "sata: for a guest without virtio drivers, which "
						"also gets e1000e cards" },
			{ "os", "windows|other", "windows: a new VM gets Secure Boot, a TPM and "
						 "what else that needs" },
			CLOUD_INIT,
			SETTINGS,
			{ "stopped", NULL, "do not start it" },
			ONLY_PLAN,
		},
		.keys = add_keys,
		.flags = CLI_CHANGES,
		.run = cmd_vm_add,
		.brief = "create a VM, or add one that has a definition",
		.help = "Adds a VM to the cluster and starts it. With --disk it is a new VM called "
			"NAME. Else FILE is its libvirt definition, and - reads that from stdin; "
			"its disks must be where every node reaches them.",
		.example = "  clusterctl vm add web1 --memory 4G --cpus 2 --disk data1:20G --nic "
			   "bridge=br0\n"
			   "  clusterctl vm add web1.xml --set priority=high --set owners=n1,n2\n"
			   "  virsh dumpxml web1 | clusterctl vm add - --stopped",
	},
	{
		.words = "vm import",
		.args = { { "FILE", CLI_FILE, CLI_SOME } },
		.options = {
			{ "from", "NODE", "import a domain of this node's libvirt; without FILE, "
					  "list them", CLI_NODE },
			{ "warm", "SOURCE", "copy the guest FILE of this host while it runs" },
			{ "finish", NULL, "with --warm: copy the rest after its shutdown, and add "
					  "the VM" },
			{ "compare", NULL, "with --warm: compare all blocks, and track no "
					   "changes" },
			{ "abandon", NULL, "with --warm: give up, and remove the copies" },
			{ "plan", NULL, "with --warm: change nothing, show what would happen" },
			{ "name", "NAME", "name of the VM" },
			{ "copy-disks", "VOLUME", "copy disks that are on no volume to this one",
			  CLI_VOLUME },
			{ "volume", "VOLUME", "put disk images on this volume", CLI_VOLUME },
			{ "format", "raw|qcow2", "format of the copies" },
			{ "memory", "SIZE", "memory of a VM made from disk images (default 4G)",
			  CLI_SIZE },
			{ "vcpus", "N", "virtual CPUs of a VM made from disk images (default "
				       "2)" },
			{ "network", "BRIDGE", "connect its network cards to this bridge" },
			{ "firmware", "uefi|bios", "how it boots (default: as its disk does)" },
			{ "os", "windows|other", "mark it as a Windows; one made from disk images "
						 "gets a generation ID" },
			{ "bus", "sata|virtio", "connect its disks so, and do not convert the "
						"guest" },
			CLOUD_INIT,
			SETTINGS,
			{ "stopped", NULL, "do not start it" },
			{ "trust", NULL, "do not check which files, sockets, programs and secrets "
					 "of a node its definition uses" },
			{ "print", NULL, "only print the definition that it would get" },
			NO_QUESTION,
		},
		.keys = add_keys,
		.flags = CLI_CHANGES,
		.job = "import",
		.run = cmd_vm_import,
		.brief = "bring a VM from another host or hypervisor",
		.help = "Makes a VM from a definition of another host's libvirt (virsh dumpxml), "
			"from a guest of VMware, VirtualBox, oVirt or Proxmox VE (OVA, OVF, .vmx, "
			"100.conf), or from disk images (VHD, VHDX, VMDK, VDI, qcow2, raw and "
			"others). With --from it takes over a domain of a node's own libvirt, "
			"which keeps running. Each change on the way is listed. The source stays "
			"as it is; only libvirt on NODE forgets its domain. With --warm it copies "
			"a guest of libvirt, Proxmox VE or ESXi while that runs; --finish bars it "
			"from starting there.",
		.example = "  clusterctl vm import server.ova --network br0\n"
			   "  clusterctl vm import server.vhdx --name server --network br0\n"
			   "  clusterctl vm import web1.xml --copy-disks data1\n"
			   "  clusterctl vm import --from n2 web1\n"
			   "  clusterctl vm import --warm qemu+ssh://root@old/system web1\n"
			   "  clusterctl vm import --warm qemu:///system web1 --volume vms "
			   "--finish",
	},
	{
		.words = "vm clone",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "NEW-NAME", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "linked", NULL, "build on the disks of a template, and copy nothing" },
			{ "volume", "VOLUME", "put its disks on this volume (default: that of the "
					      "first disk)", CLI_VOLUME },
			CLOUD_INIT,
			SETTINGS,
			{ "stopped", NULL, "do not start it" },
			ONLY_PLAN,
		},
		.keys = add_keys,
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.job = "clone",
		.run = cmd_vm_clone,
		.brief = "make a new VM from a template or a stopped VM",
		.help = "Copies a template, or a VM that is off, and starts the copy. It has a new "
			"UUID and new MAC addresses. A linked clone holds only its changes, and "
			"needs the disks of its template for as long as it exists.",
		.example = "  clusterctl vm clone web1 web2\n"
			   "  clusterctl vm clone debian web3 --linked \\\n"
			   "      --cloud-init user=admin,ssh-key=admin.pub,ip=dhcp",
	},
	{
		.words = "vm remove",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "with-disks", NULL, "also delete the disks in its directories on "
					      "volumes" },
			{ "force", NULL, "remove it while it runs, if it is set managed=no" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_remove,
		.brief = "remove a VM from the cluster",
		.help = "Removes a VM that is off. Its disks stay, unless --with-disks is given.",
		.example = "  clusterctl vm remove web1",
	},
	{
		.words = "vm set",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN, NEXT_START },
		.keys = set_keys,
		.flags = CLI_CHANGES,
		.run = cmd_vm_set,
		.brief = "change settings, memory or CPUs of a VM",
		.help = "Changes all given settings of a VM, or none. Set memory and vcpus in a "
			"command of their own. They change while the VM runs, as far as possible; "
			"the answer says what waits for its next start. Set boot in a command of "
			"its own, too; it holds from the next start on.",
		.example = "  clusterctl vm set web1 priority=high owners=n1,n2 stop_timeout=90s\n"
			   "  clusterctl vm set web1 memory=8G vcpus=4",
	},
	{
		.words = "vm rename",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "NEW-NAME", CLI_TEXT, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.run = cmd_vm_rename,
		.brief = "give a VM that is off another name",
		.help = "Renames a VM that is off. It keeps its UUID, its settings, its place in "
			"the start order, and the paths of its disks.",
		.example = "  clusterctl vm rename web1 shop1",
	},
	{
		.words = "vm disk list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_vm_disk_list,
		.brief = "list disks, with their sizes and limits",
		.help = "Lists the disks of one VM, of a selection, or of all. SIZE is what the "
			"guest sees, USED what the image takes on its volume.",
		.example = "  clusterctl vm disk list web1",
	},
	{
		.words = "vm disk add",
		.args = { { "NAME", CLI_VM, CLI_ONE },
			  { "VOLUME:SIZE|PATH", CLI_FILE, CLI_ONE } },
		.options = {
			{ "size", "SIZE", "create the file, like 20G", CLI_SIZE },
			{ "format", "raw|qcow2", "format of the file (default: as its name says, "
						 "else raw; for VOLUME:SIZE the setting "
						 "vm.disk_format)" },
			{ "target", "TARGET", "name in the guest, like vdb (default: the next "
					      "one)" },
			{ "readonly", NULL, "the guest may not write to it" },
			NEXT_START,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_add,
		.brief = "add a disk, also while the VM runs",
		.help = "Adds a disk to a VM. VOLUME:SIZE, like data1:20G, creates one. PATH is a "
			"file that all nodes reach, or VOLUME:FILE, a file on a volume.",
		.example = "  clusterctl vm disk add web1 data1:20G\n"
			   "  clusterctl vm disk add web1 data1:web1-logs.qcow2 --size 20G",
	},
	{
		.words = "vm disk grow",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE },
			  { "SIZE", CLI_TEXT, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_grow,
		.brief = "enlarge a disk, also while the VM runs",
		.help = "Enlarges a disk to SIZE, like 40G, or by +SIZE. Then enlarge the "
			"partition and the file system in the guest. A disk never shrinks.",
		.example = "  clusterctl vm disk grow web1 vda +10G",
	},
	{
		.words = "vm disk move",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE },
			  { "VOLUME", CLI_VOLUME, CLI_ONE } },
		.options = {
			{ "format", "FORMAT", "convert it to raw or qcow2" },
			{ "rate", "BYTES", "copy at most so much a second, like 100M" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_move,
		.brief = "move a disk to another volume, also while the VM runs",
		.help = "Copies a disk to a volume, has the VM use the copy, and deletes the old "
			"image if that lies on a volume. clusterctl vm cancel ends it, and the "
			"disk stays where it was.",
		.example = "  clusterctl vm disk move web1 vda data2\n"
			   "  clusterctl vm disk move web1 vda data1 --format qcow2 --rate 100M",
	},
	{
		.words = "vm disk track",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE } },
		.options = {
			{ "rate", "BYTES", "copy at most so much a second, like 100M" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_track,
		.brief = "let backups read only the changes of a raw disk",
		.help = "Converts a disk to qcow2, which notes what the guest writes between two "
			"backups. It is a vm disk move within the disk's volume, so the VM may "
			"run, and the volume needs room for a second copy meanwhile.",
		.example = "  clusterctl vm disk track web1 vda",
	},
	{
		.words = "vm disk set",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE },
			  { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN },
		.keys = disk_keys,
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_set,
		.brief = "limit a disk, also while the VM runs",
		.help = "Limits the reading and writing of a disk together, so that one guest "
			"leaves the storage to others, too.",
		.example = "  clusterctl vm disk set web1 vda rate=100M iops=2000",
	},
	{
		.words = "vm disk remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE } },
		.options = { ONLY_PLAN, NEXT_START, NO_QUESTION },
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_disk_remove,
		.brief = "remove a disk, also while the VM runs",
		.help = "Removes the disk that vm show lists as TARGET. Unmount it in the guest "
			"first. Its file stays, and the answer says where.",
		.example = "  clusterctl vm disk remove web1 vdb",
	},
	{
		.words = "vm cd insert",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "ISO", CLI_FILE, CLI_ONE } },
		.options = { ONLY_PLAN, CD_OPTIONS },
		.flags = CLI_CHANGES,
		.run = cmd_vm_cd_insert,
		.brief = "put an ISO into a CD drive, also while the VM runs",
		.help = "Puts an image into a CD drive of a VM, in place of the one that is there. "
			"ISO is VOLUME:FILE, or a path that all nodes reach. A VM without a drive "
			"gets one at its next start.",
		.example = "  clusterctl vm cd insert web1 data1:iso/rescue.iso",
	},
	{
		.words = "vm cd eject",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN, CD_OPTIONS },
		.flags = CLI_CHANGES,
		.run = cmd_vm_cd_eject,
		.brief = "empty a CD drive, also while the VM runs",
		.help = "Takes the image out of a CD drive of a VM. The drive and the file stay.",
		.example = "  clusterctl vm cd eject web1",
	},
	{
		.words = "vm snapshot list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_vm_snapshot_list,
		.brief = "list snapshots",
		.help = "Lists the snapshots of one VM, of a selection, or of all, the oldest "
			"first. USED is the room that a snapshot's memory takes, and all that was "
			"written between it and the next one.",
		.example = "  clusterctl vm snapshot list web1",
	},
	{
		.words = "vm snapshot add",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "SNAPSHOT", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "memory", NULL, "keep its memory, too; it is paused meanwhile" },
			{ "no-freeze", NULL, "do not ask its guest agent to freeze file systems" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_snapshot_add,
		.brief = "take a snapshot, also while the VM runs",
		.help = "Keeps the disks and the hardware of a VM as they are now, so that it can "
			"go back to them. A snapshot is no backup: it is lost with its volume.",
		.example = "  clusterctl vm snapshot add web1 before-update",
	},
	{
		.words = "vm snapshot revert",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "SNAPSHOT", CLI_SNAPSHOT, CLI_ONE } },
		.options = {
			{ "stop", NULL, "switch it off if it runs, and start it afterwards" },
			{ "cold", NULL, "do not use the snapshot's memory" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_snapshot_revert,
		.brief = "take a VM back to a snapshot",
		.help = "Discards all that a VM has written since a snapshot, and all newer "
			"snapshots; this one stays. With memory the VM goes on from that moment.",
		.example = "  clusterctl vm snapshot revert web1 before-update --stop",
	},
	{
		.words = "vm snapshot remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "SNAPSHOT", CLI_SNAPSHOT, CLI_ONE } },
		.options = {
			{ "forget", NULL, "only take it off the record, and merge nothing" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_snapshot_remove,
		.brief = "remove a snapshot, also while the VM runs",
		.help = "Merges what was written after a snapshot into its images. The VM keeps "
			"all its data, and can no longer go back to that moment.",
		.example = "  clusterctl vm snapshot remove web1 before-update",
	},
	{
		.words = "vm nic list",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_vm_nic_list,
		.brief = "list network cards, with their settings",
		.help = "Lists the network cards of one VM, of a selection, or of all.",
		.example = "  clusterctl vm nic list web1",
	},
	{
		.words = "vm nic add",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = {
			{ "model", "MODEL", "model of the card (default virtio)" },
			{ "mac", "ADDRESS", "its MAC address (default: a new one)", CLI_MAC },
			ONLY_PLAN,
			NEXT_START,
		},
		.keys = nic_add_keys,
		.flags = CLI_CHANGES | CLI_FIRST_KEY,
		.run = cmd_vm_nic_add,
		.brief = "add a network card, also while the VM runs",
		.help = "Adds a network card to a VM, on a bridge or a libvirt network that the "
			"nodes have. For a bridge its name alone will do.",
		.example = "  clusterctl vm nic add web1 bridge=br0 vlan=10",
	},
	{
		.words = "vm nic set",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN, NEXT_START },
		.keys = nic_set_keys,
		.flags = CLI_CHANGES | CLI_FIRST_KEY,
		.run = cmd_vm_nic_set,
		.brief = "change a network card, also while the VM runs",
		.help = "Connects a network card to another bridge, network or VLAN, pulls or "
			"plugs its cable, or limits it. The guest keeps the card and its address.",
		.example = "  clusterctl vm nic set web1 bridge=br1 vlan=20\n"
			   "  clusterctl vm nic set web1 52:54:00:12:34:56 link=down",
	},
	{
		.words = "vm nic remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "MAC", CLI_MAC, CLI_ONE } },
		.options = { ONLY_PLAN, NEXT_START },
		.flags = CLI_CHANGES,
		.run = cmd_vm_nic_remove,
		.brief = "remove a network card, also while the VM runs",
		.help = "Removes the network card with this address; vm show lists them.",
		.example = "  clusterctl vm nic remove web1 52:54:00:12:34:56",
	},
	{
		.words = "vm edit",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.run = cmd_vm_edit,
		.brief = "change a VM's definition in an editor",
		.help = "Opens the definition of a VM in $VISUAL or $EDITOR. If the cluster "
			"refuses the text, it is kept, and the editor opens again. What a running "
			"VM cannot take over waits for its next start.",
		.example = "  EDITOR=nano clusterctl vm edit web1",
	},
	{
		.words = "vm discard-edit",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_discard_edit,
		.brief = "discard the changes that wait for a VM's next start",
		.help = "Gives a running VM the definition back that its guest runs with. The "
			"guest notices nothing, and no file is deleted.",
		.example = "  clusterctl vm discard-edit web1",
	},
	{
		.words = "vm dumpxml",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.run = cmd_vm_dumpxml,
		.brief = "print a VM's definition",
		.help = "Writes the definition of a VM to stdout, as the cluster keeps it.",
		.example = "  clusterctl vm dumpxml web1 > web1.xml",
	},
	{
		.words = "vm accept",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "changed", NULL, "its definition and disks are right as they are now" },
			{ "not-running", NULL, "it does not run on the nodes that could not look" },
			NO_QUESTION,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_accept,
		.brief = "confirm what the cluster cannot decide itself",
		.help = "Confirms what a VM waits for; vm show says what that is. Without an "
			"option it confirms the one thing that waits.",
		.example = "  clusterctl vm accept --changed web1",
	},
};

const struct cli_page page_vm = {
	.name = "vm",
	.title = "Virtual machines",
	.brief = "run and change virtual machines",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};

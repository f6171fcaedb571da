/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl vm. */
#include "clusterctl/cmdtable/pages.h"

#define NEXT_START                                                                                 \
	{                                                                                          \
		"next-start", NULL, \
			"apply the change at the VM's next start, not to the running guest" \
	}

#define RESTART { "restart", NULL, "stop and start the VM if other hardware waits for that" }

#define SETTINGS                                                                                   \
	{                                                                                          \
		"set", "KEY=VALUE", "a setting, as for vm set", CLI_KEYS, .repeats = true          \
	}

#define CD_OPTIONS                                                                                 \
	{ "target", "TARGET", "which drive, like sda, if the VM has several", CLI_DISK },          \
	{ "force", NULL, "open the tray even if the guest has locked it" }, NEXT_START

/* The first HARDWARE_KEYS are for vm set only: a new definition has these values itself. */
enum { HARDWARE_KEYS = 7 };

static const struct cli_key set_keys[] = {
	{ "memory", "SIZE|SIZE/MAX",
	  "memory, like 4G; with 4G/16G it can be raised to 16G while the VM runs",
	  CLI_SIZE },
	{ "vcpus", "N|N/MAX",
	  "virtual CPUs, like 2; with 2/8 they can be raised to 8 while the VM runs" },
	{ "boot", "DEVICE,...", "boot order: disk, cdrom, network, or a device like vda" },
	{ "machine", "q35|pc", "machine type; pc is the older i440FX" },
	{ "firmware", "uefi|bios", "firmware, for which the guest must have a boot loader" },
	{ "bus", "virtio|scsi|sata|ide", "bus of all hard disks" },
	{ "nic_model", "MODEL", "model of all network cards, like virtio or e1000e" },
	{ "tags", "TAG,...",
	  "tags for selecting the VM; +TAG adds one, -TAG removes one", CLI_TAG },
	{ "notes", "TEXT", "a note for other administrators" },
	{ "backup", "WHEN|no", "backup schedule, like 02:00, 'sun 03:00' or 'every 4h'" },
	{ "backup_to", "VOLUME", "backup store for the VM's backups", CLI_VOLUME },
	{ "backup_keep", "COUNT,...", "how many backups to keep, like 7d,4w,6m" },
	{ "backup_skip", "TARGET,...", "disks that backups leave out, like vdb" },
	{ "priority", "high|medium|low", "which VMs are placed and started first" },
	{ "yield", "yes|no",
	  "whether the VM is shut down or saved if a VM of a higher priority has no room" },
	{ "ha", "yes|no", "whether the VM restarts on another node if its node fails" },
	{ "managed", "yes|no", "whether the cluster starts, moves and restarts the VM" },
	{ "template", "yes|no",
	  "whether the VM is a template, which can be cloned but never starts" },
	{ "balance", "yes|no", "whether the balancer may migrate the VM" },
	{ "protect_network", "yes|no",
	  "whether the VM avoids nodes with a lost uplink or a broken network" },
	{ "back", "TIME|none", "warn if it would not be ready this soon after its node fails" },
	{ "max_cpu_wait", "PERCENT|default",
	  "share of the time that the VM may wait for a CPU before the balancer acts, like 5%" },
	{ "max_memory_wait", "PERCENT|default",
	  "share of the time that the VM may wait for its node's memory before the balancer acts, "
	  "like 2%" },
	{ "drain", "live|quick|stop|leave", "what happens to the VM when its node is drained" },
	{ "owners", "NODE,...|all", "nodes that may run the VM", CLI_NODE },
	{ "prefer", "NODE,...", "preferred nodes, in order of preference", CLI_NODE },
	{ "stop_timeout", "TIME",
	  "time that the guest gets to shut down before it is powered off, like 90s",
	  CLI_TIME },
	{ "os", "windows|other",
	  "the guest's operating system; a Windows guest is never powered off for exceeding "
	  "stop_timeout" },
	{ "on_guest_shutdown", "stop|restart", "what to do when the guest shuts itself down" },
	{ "on_hang", "STEP,...|none",
	  "steps to take, in order, when the guest hangs: tell, capture, reset, restart" },
	{ "hang_timeout", "TIME",
	  "how long the guest agent may be silent before the guest counts as hung, like 60s",
	  CLI_TIME },
	{ "cold_start_on_lost_save", "yes|no",
	  "whether the VM boots from its disks if no node can restore its saved memory" },
	{ "cpu", "cluster|off|2008r2|defined|MODEL", "CPU that the VM gets at its next start" },
	{ "downtime", "TIME", "longest pause at the end of a live migration, like 2s", CLI_TIME,
	  .old = "max_blackout" },
	{ "migration_timeout", "TIME", "longest duration of a live migration, like 30m", CLI_TIME,
	  .old = "max_move" },
	{ "max_slowdown", "PERCENT|default",
	  "most by which a busy guest is slowed down so that it can migrate; 0% forbids that" },
	{ "max_slowdown_time", "TIME", "longest time for which it is slowed down, like 10m",
	  CLI_TIME },
	{ "quick_if_needed", "yes|no",
	  "whether to move the VM by saving and restoring it if a live migration cannot meet the "
	  "limits downtime= and migration_timeout=" },
	{ "postcopy_if_needed", "yes|no",
	  "whether to try post-copy first if a live migration cannot finish; if either node fails "
	  "during post-copy, the VM restarts" },
	{ "apart", "LABEL,...",
	  "never share a node with a VM that has the same apart= label, like db; with db/domain, "
	  "never share a failure domain; with db:2, allow at most two such VMs per node" },
	{ "spread", "LABEL,...",
	  "like apart=, but only if capacity allows; with web/domain, spread the VMs evenly across "
	  "failure domains" },
	{ "together", "LABEL,...",
	  "always share a node with the VMs that have the same together= label" },
	{ "near", "LABEL,...", "like together=, but only if capacity allows" },
	{ "after", "VM,...", "VMs that must be ready before this VM starts", CLI_VM },
	{ "ready", "started|agent|delay:TIME|tcp:ADDRESS:PORT",
	  "when this VM counts as ready for the VMs that start after it", CLI_TIME },
	{ 0 },
};

#define add_keys (set_keys + HARDWARE_KEYS)

static const struct cli_key nic_set_keys[] = {
	{ "mac", "ADDRESS",
	  "which card, if the VM has several; the address also works without mac=",
	  CLI_MAC },
	{ "new_mac", "ADDRESS", "another MAC address for the card", CLI_MAC },
	{ "model", "MODEL", "model of the card, like virtio or e1000e" },
	{ "bridge", "BRIDGE", "a bridge on the nodes, like br0" },
	{ "net", "NETWORK", "a network of the cluster, in place of bridge and vlan", CLI_NETWORK },
	{ "network", "NETWORK", "a libvirt network on the nodes, like default" },
	{ "vlan", "ID|none", "the card's VLAN on the bridge, 1 to 4094" },
	{ "link", "up|down", "whether the virtual cable is plugged in" },
	{ "rate", "RATE|none", "bandwidth limit in each direction, like 100Mbit" },
	{ "queues", "N", "number of queue pairs of a virtio card, 1 to 64" },
	{ "mtu", "BYTES|none", "MTU that a virtio card reports to the guest, like 9000" },
	{ 0 },
};

#define nic_add_keys (nic_set_keys + 3)

static const struct cli_key disk_keys[] = {
	{ "rate", "SIZE|none", "maximum bytes per second, like 100M" },
	{ "iops", "N|none", "maximum requests per second" },
	{ "bus", "virtio|scsi|sata|ide", "the disk's bus, from the VM's next start on" },
	{ 0 },
};

static const struct cli_command commands[] = {
	{
		.words = "vm list",
		.role = ROLE_READER,
		.args = { { "NODE|SELECTION", CLI_NODE, CLI_OPTIONAL } },
		.run = cmd_vm_list,
		.brief = "list all or selected VMs",
		.help = "Lists VMs with their state, node and size. PROTECTED shows whether a VM "
			"would start on another node if its node failed now; if not, vm show gives "
			"the reason. For the states, see STATES in clusterctl(8). A SELECTION "
			"looks like tag=web, node=n1,state=running, web1,web2 or 'web*'; every "
			"command accepts one in place of a VM name. To search, use mac=, ip= or "
			"note=.",
		.example = "  clusterctl vm list tag=web\n"
			   "  clusterctl vm list ip=192.0.2.17\n"
			   "  clusterctl vm list --json |\n"
			   "      jq -r '.[] | select(.protected | .applies and (.ok | not)).name'",
	},
	{
		.words = "vm show",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.run = cmd_vm_show,
		.brief = "show a VM and its settings",
		.help = "Shows a VM's state and the reason for it, its disks and network cards, "
			"and its settings.",
		.example = "  clusterctl vm show web1",
	},
	{
		.words = "vm history",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "csv", NULL, "print CSV for a spreadsheet" },
			{ "removed", NULL,
			  "show the last removed VM of this name, although a new one has it now" },
		},
		.flags = CLI_ONE_VM,
		.run = cmd_vm_history,
		.brief = "show all events of a VM, and who changed what",
		.help = "Shows the events of a VM since it was added, also those under earlier "
			"names, with the user and the old and new values of each change. If older "
			"events were dropped, the first line says so. The VM may be one of the "
			"last 64 that were removed.",
		.example = "  clusterctl vm history web1\n"
			   "  clusterctl vm history web1 --csv >web1.csv",
	},
	{
		.words = "vm load-history",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { { "last", "TIME", "period to show, up to 366d (default 24h)",
			       CLI_TIME } },
		.run = cmd_vm_load_history,
		.brief = "show a VM's load over time",
		.help = "Shows a VM's CPU, memory, disk and network usage over time, "
			"and the share of time spent waiting for a CPU or for memory. Each row is "
			"an average; a dash means that the load is unknown. With --json, it prints "
			"every recorded value.",
		.example = "  clusterctl vm load-history web1 --last 7d",
	},
	{
		.words = "vm start",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "cold", NULL, "discard saved memory and boot" },
			{ "now", NULL, "do not wait for the VMs listed in after=" },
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
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "force", NULL, "power the VM off immediately, like pulling the plug" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_FORCE_DESTROYS,
		.run = cmd_vm_act,
		.brief = "shut down a VM",
		.help = "Asks the guest to shut down, and powers the VM off if it is still running "
			"after its stop_timeout. The VM stays off until you run vm start.",
		.example = "  clusterctl vm stop web1 --timeout 5m\n"
			   "  clusterctl vm stop tag=test",
	},
	{
		.words = "vm reboot",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_act,
		.brief = "ask the guest to reboot",
		.help = "Asks the guest to reboot, and does not wait for the reboot to finish.",
		.example = "  clusterctl vm reboot web1",
	},
	{
		.words = "vm reset",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { NO_QUESTION },
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_act,
		.brief = "reset a VM, like pressing its reset button",
		.help = "Resets a VM without asking the guest. Data that is not yet on its disks "
			"is lost.",
		.example = "  clusterctl vm reset web1",
	},
	{
		.words = "vm pause",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_USE,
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
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_act,
		.brief = "resume a paused VM",
		.help = "Resumes a VM that was paused by vm pause or by a disk error.",
		.example = "  clusterctl vm resume web1",
	},
	{
		.words = "vm migrate",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_MOVE,
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "NODE", CLI_NODE, CLI_OPTIONAL } },
		.options = {
			{ "live", NULL, "move the VM while it runs (the default)" },
			{ "quick", NULL, "save the VM's memory, and restore it on the other node" },
			{ "with-disks", NULL, "also copy the VM's local disks" },
			{ "plan", NULL,
			  "only show the destination and duration of a live migration; not with "
			  "--quick" },
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_migrate,
		.brief = "move a VM to another node",
		.help = "Moves a VM to NODE, or to a node that the cluster chooses. The VM keeps "
			"running, and is paused only for a moment at the end. With --quick the VM "
			"is paused until the new node has read its memory from a file; this works "
			"no matter how busy the VM is. With --with-disks the VM's local disks are "
			"copied to the same paths on the new node, and then deleted on the old "
			"one.",
		.example = "  clusterctl vm migrate web1 n2",
	},
	{
		.words = "vm cancel",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_MOVE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_cancel,
		.brief = "cancel a migration, snapshot merge or disk move",
		.help = "Cancels a VM's migration, so that the VM stays where it is. A migration "
			"cannot be cancelled in its last moments. The exit status is 0 if the VM "
			"stays, and 1 if it has moved. The command also cancels a snapshot merge "
			"or a disk move.",
		.example = "  clusterctl vm cancel web1",
	},
	{
		.words = "vm console",
		.role = ROLE_OPERATOR,
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { { "force", NULL, "disconnect another user's session" } },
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
		.right = VM_RIGHT_USE,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_ONE_VM,
		.run = cmd_vm_screen,
		.brief = "connect a VNC viewer to a VM's screen",
		.help = "Serves a VM's screen as VNC on stdin and stdout, whichever node the VM "
			"runs on. The session ends when the VM moves. The web page uses this "
			"command to show screens.",
		.example = "  clusterctl vm screen web1",
	},
	{
		.words = "vm add",
		.args = { { "FILE|NAME", CLI_FILE, CLI_ONE } },
		.options = {
			{ "disk", "VOLUME:SIZE",
			  "create a disk on a volume, like data1:20G or data1:20G,thin=yes, or "
			  "give the path of an existing disk",
			  CLI_VOLUME, .repeats = true },
			{ "nic", "KEY=VALUE",
			  "add a network card, like net=dmz or bridge=br0,model=e1000e,mac=ADDRESS",
			  CLI_TEXT, .repeats = true },
			{ "memory", "SIZE", "memory of a new VM (default 4G)", CLI_SIZE },
			{ "cpus", "N", "virtual CPUs of a new VM (default 2)" },
			{ "cdrom", "PATH", "installation image for a new VM", CLI_FILE },
			{ "firmware", "uefi|bios",
			  "firmware of a new VM (default uefi, if all nodes support it)" },
			{ "nvram", "PATH",
			  "existing UEFI variables to use for a new VM", CLI_FILE },
			{ "machine", "q35|pc", "machine type of a new VM (default q35)" },
			{ "bus", "sata|scsi|virtio",
			  "bus of the disks; use sata for a guest without virtio drivers, which "
			  "then also gets e1000e network cards" },
			{ "os", "windows|other",
			  "windows: a new VM gets Secure Boot, a TPM and the other features that "
			  "Windows needs" },
			CLOUD_INIT,
			SETTINGS,
			{ "stopped", NULL, "do not start the VM" },
			ONLY_PLAN,
		},
		.keys = add_keys,
		.flags = CLI_CHANGES,
		.run = cmd_vm_add,
		.brief = "create a VM, or add one from a libvirt definition",
		.help = "Adds a VM to the cluster and starts it. With --disk, the command creates "
			"a new VM called NAME. Otherwise it reads the VM's libvirt definition from "
			"FILE, or from stdin if FILE is -. The VM's disks must be accessible from "
			"every node.",
		.example = "  clusterctl vm add web1 --memory 4G --cpus 2 --disk data1:20G --nic "
			   "bridge=br0\n"
			   "  clusterctl vm add web1.xml --set priority=high --set owners=n1,n2\n"
			   "  virsh dumpxml web1 | clusterctl vm add - --stopped",
	},
	{
		.words = "vm import",
		.args = { { "FILE", CLI_FILE, CLI_SOME } },
		.options = {
			{ "from", "NODE",
			  "import a libvirt domain from the named node; without FILE, list that "
			  "node's domains", CLI_NODE },
			{ "warm", "SOURCE",
			  "copy a running guest from the named host; give the guest's name in "
			  "place of FILE" },
			{ "finish", NULL,
			  "with --warm: once the guest is shut down, copy the remaining data and "
			  "add the VM" },
			{ "compare", NULL,
			  "with --warm: compare all blocks instead of tracking changes" },
			{ "abandon", NULL,
			  "with --warm: abandon the import and remove the copies" },
			{ "plan", NULL, "with --warm: only show what would happen" },
			{ "name", "NAME", "name of the VM" },
			{ "copy-disks", "VOLUME",
			  "copy disks to this volume if they are not on a volume yet",
			  CLI_VOLUME },
			{ "volume", "VOLUME", "put disk images on this volume", CLI_VOLUME },
			{ "overlay", NULL,
			  "copy nothing: run the VM on overlays over its images, until vm disk "
			  "move" },
			{ "format", "raw|qcow2", "format of the copies" },
			{ "memory", "SIZE", "memory of a VM created from disk images (default 4G)",
			  CLI_SIZE },
			{ "vcpus", "N",
			  "virtual CPUs of a VM created from disk images (default 2)" },
			{ "network", "BRIDGE", "connect the VM's network cards to this bridge" },
			ON_NETWORK,
			{ "firmware", "uefi|bios",
			  "the VM's firmware (default: detected from its disk)" },
			{ "os", "windows|other",
			  "mark the guest as Windows; if created from disk images, it also gets a "
			  "generation ID" },
			{ "bus", "sata|virtio",
			  "attach the disks to this bus, and do not convert the guest" },
			CLOUD_INIT,
			SETTINGS,
			{ "stopped", NULL, "do not start the VM" },
			{ "trust", NULL,
			  "do not check which files, sockets, programs and secrets the VM's "
			  "definition uses on a node" },
			{ "print", NULL, "only print the definition that the VM would get" },
			NO_QUESTION,
		},
		.keys = add_keys,
		.flags = CLI_CHANGES,
		.job = "import",
		.run = cmd_vm_import,
		.brief = "import a VM from another host or hypervisor",
		.help = "Creates a VM from another host's libvirt definition (virsh dumpxml), from "
			"a VMware, VirtualBox, oVirt or Proxmox VE guest (OVA, OVF, .vmx, "
			"100.conf), or from disk images (VHD, VHDX, VMDK, VDI, qcow2, raw and "
			"others). Every change that the import makes is listed, and the source is "
			"left as it is. With --from, the cluster takes over a libvirt domain on "
			"NODE: the guest keeps running, and the domain is undefined in that node's "
			"libvirt. With --warm, a libvirt, Proxmox VE or ESXi guest is copied while "
			"it runs; --finish prevents it from starting on its old host.",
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
			{ "snapshot", "SNAPSHOT", "copy the VM as it was at this snapshot",
			  CLI_SNAPSHOT },
			{ "linked", NULL,
			  "use the template's disks as backing files instead of copying them" },
			{ "volume", "VOLUME",
			  "put the clone's disks on this volume (default: the volume of the first "
			  "disk)", CLI_VOLUME },
			ON_NETWORK,
			CLOUD_INIT,
			SETTINGS,
			{ "stopped", NULL, "do not start the VM" },
			ONLY_PLAN,
		},
		.keys = add_keys,
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.job = "clone",
		.run = cmd_vm_clone,
		.brief = "create a new VM as a copy of a template or a VM",
		.help = "Copies a template or a VM, and starts the copy. A running VM is copied "
			"from a temporary snapshot. The clone has a new UUID and new MAC "
			"addresses. A linked clone holds only its own changes, and always depends "
			"on its template's disks.",
		.example = "  clusterctl vm clone web1 web2\n"
			   "  clusterctl vm clone web1 old --snapshot before-update --stopped\n"
			   "  clusterctl vm clone debian web3 --linked \\\n"
			   "      --cloud-init user=admin,ssh-key=admin.pub,ip=dhcp",
	},
	{
		.words = "vm remove",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "with-disks", NULL,
			  "also delete the disks that are stored in the VM's own directory on each "
			  "volume, with the images of their snapshots" },
			{ "assume-unused", NULL,
			  "delete them even if an image of another VM cannot be read" },
			{ "force", NULL, "remove the VM even while it runs; requires managed=no" },
			{ "if-match", "ETAG",
			  "refuse if the VM has changed since vm spec printed this ETag" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_remove,
		.brief = "remove a VM from the cluster",
		.help = "Removes a stopped VM. Its disks are kept unless --with-disks is given.",
		.example = "  clusterctl vm remove web1",
	},
	{
		.words = "vm set",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN, NEXT_START, RESTART },
		.keys = set_keys,
		.flags = CLI_CHANGES,
		.run = cmd_vm_set,
		.brief = "change settings, memory, CPUs or firmware of a VM",
		.help = "Changes a VM's settings; either all changes are applied or none. memory= "
			"and vcpus= cannot be combined with other settings. Where possible these "
			"two change while the VM runs; the output shows what has to wait for the "
			"next start. boot= also needs a separate command, and takes effect at the "
			"next start. So do machine=, bus= and nic_model=. These can be combined "
			"with each other, with --restart, and with firmware=, which needs that "
			"option while the VM runs.",
		.example = "  clusterctl vm set web1 priority=high owners=n1,n2 stop_timeout=90s\n"
			   "  clusterctl vm set web1 memory=8G vcpus=4\n"
			   "  clusterctl vm set web1 bus=virtio nic_model=virtio --restart",
	},
	{
		.words = "vm spec",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.role = ROLE_READER,
		.reads_as_root = true,
		.flags = CLI_ONE_VM,
		.run = cmd_vm_spec,
		.brief = "print a VM's hardware and settings as JSON",
		.help = "Prints the spec of a VM, which says what it should be, with a short "
			"status and an ETag. You can edit the output, and give it to vm apply.",
		.example = "  clusterctl vm spec web1 > web1.json",
	},
	{
		.words = "vm apply",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "FILE", CLI_FILE, CLI_ONE } },
		.options = {
			{ "if-match", "ETAG",
			  "refuse if the VM has changed since vm spec printed this ETag" },
			{ "overwrite", NULL,
			  "detach disks even if the document's etag is out of date" },
			{ "create-only", NULL, "refuse if the VM already exists" },
			{ "clone-of", "VM", "begin a new VM as a clone of this one", CLI_VM },
			{ "linked", NULL, "make that a linked clone of a template" },
			{ "restart", NULL, "stop and start the VM if a change waits for that" },
			{ "delete-disks", NULL,
			  "delete the data of disks that the spec leaves out" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.job = "clone",
		.run = cmd_vm_apply,
		.brief = "create or change a VM to match a spec",
		.help = "Reads a spec in JSON from FILE, or from stdin if FILE is -. All "
			"differences become one change, and a refusal changes nothing. Fields "
			"that are left out stay as they are. No disk is deleted and no VM "
			"restarts unless an option allows it.",
		.example = "  clusterctl vm apply web1 web1.json --plan\n"
			   "  clusterctl vm apply web2 web.json --clone-of debian --linked",
	},
	{
		.words = "vm rename",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "NEW-NAME", CLI_TEXT, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.run = cmd_vm_rename,
		.brief = "rename a stopped VM",
		.help = "Renames a stopped VM. It keeps its UUID, its settings, its place in the "
			"start order, and the paths of its disks.",
		.example = "  clusterctl vm rename web1 shop1",
	},
	{
		.words = "vm disk list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_vm_disk_list,
		.brief = "list disks, with their sizes and limits",
		.help = "Lists the disks of one VM, a selection, or all VMs. SIZE is the size that "
			"the guest sees; USED is the space that the image uses on its volume.",
		.example = "  clusterctl vm disk list web1",
	},
	{
		.words = "vm disk add",
		.args = { { "NAME", CLI_VM, CLI_ONE },
			  { "VOLUME:SIZE|PATH", CLI_FILE, CLI_ONE } },
		.options = {
			{ "size", "SIZE", "create the file with this size, like 20G", CLI_SIZE },
			{ "format", "raw|qcow2",
			  "file format (default for a file: according to its name, or else raw; "
			  "default for VOLUME:SIZE: the setting vm.disk_format)" },
			{ "target", "TARGET",
			  "device name in the guest, like vdb (default: the next free name)" },
			{ "bus", "virtio|scsi|sata|ide",
			  "bus of the disk (default: according to its target, or else virtio)" },
			{ "thin", NULL, "let a new disk take space only as the guest fills it" },
			{ "readonly", NULL, "attach the disk read-only" },
			ONLY_PLAN,
			NEXT_START,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_add,
		.brief = "add a disk, even while the VM runs",
		.help = "Adds a disk to a VM. VOLUME:SIZE, like data1:20G, creates a new disk. "
			"PATH is a file that all nodes can access, or VOLUME:FILE for a file on a "
			"volume.",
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
		.brief = "enlarge a disk, even while the VM runs",
		.help = "Enlarges a disk to SIZE, like 40G, or by +SIZE. Afterwards, enlarge the "
			"partition and the file system in the guest. Disks cannot be shrunk.",
		.example = "  clusterctl vm disk grow web1 vda +10G",
	},
	{
		.words = "vm disk move",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE },
			  { "VOLUME", CLI_VOLUME, CLI_ONE } },
		.options = {
			{ "format", "FORMAT", "convert the disk to raw or qcow2" },
			{ "rate", "BYTES", "maximum bytes to copy per second, like 100M" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_move,
		.brief = "move a disk to another volume, even while the VM runs",
		.help = "Copies a disk to a volume, switches the VM to the copy, and deletes the "
			"old image if it is on a volume. To cancel the move and leave the disk "
			"where it was, run clusterctl vm cancel.",
		.example = "  clusterctl vm disk move web1 vda data2\n"
			   "  clusterctl vm disk move web1 vda data1 --format qcow2 --rate 100M",
	},
	{
		.words = "vm disk track",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE } },
		.options = {
			{ "rate", "BYTES", "maximum bytes to copy per second, like 100M" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_track,
		.brief = "enable change tracking for backups of a raw disk",
		.help = "Converts a disk to qcow2, which tracks what the guest writes between "
			"backups. This works like vm disk move within the same volume: the VM can "
			"keep running, and the volume temporarily needs free space for a second "
			"copy.",
		.example = "  clusterctl vm disk track web1 vda",
	},
	{
		.words = "vm disk set",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE },
			  { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN, RESTART },
		.keys = disk_keys,
		.flags = CLI_CHANGES,
		.run = cmd_vm_disk_set,
		.brief = "limit a disk's I/O, or change its bus",
		.help = "Limits a disk's combined reads and writes, so that one guest cannot "
			"monopolize the storage. Limits apply at once. bus= needs a separate "
			"command; the disk keeps its TARGET on any bus.",
		.example = "  clusterctl vm disk set web1 vda rate=100M iops=2000",
	},
	{
		.words = "vm disk remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "TARGET", CLI_DISK, CLI_ONE } },
		.options = { ONLY_PLAN, NEXT_START, NO_QUESTION },
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_disk_remove,
		.brief = "remove a disk, even while the VM runs",
		.help = "Removes the disk that vm show lists as TARGET. Unmount it in the guest "
			"first. The disk's file is kept, and the output shows where it is.",
		.example = "  clusterctl vm disk remove web1 vdb",
	},
	{
		.words = "vm cd insert",
		.right = VM_RIGHT_KEEP,
		.owner_options = "target,force,next-start",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "ISO", CLI_FILE, CLI_ONE } },
		.options = { ONLY_PLAN, CD_OPTIONS },
		.flags = CLI_CHANGES,
		.run = cmd_vm_cd_insert,
		.brief = "insert an ISO into a CD drive, even while the VM runs",
		.help = "Inserts an image into a VM's CD drive, replacing the current one. ISO is "
			"VOLUME:FILE, or a path that all nodes can access. A VM without a drive "
			"gets one at its next start.",
		.example = "  clusterctl vm cd insert web1 data1:iso/rescue.iso",
	},
	{
		.words = "vm cd eject",
		.right = VM_RIGHT_KEEP,
		.owner_options = "target,force,next-start",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN, CD_OPTIONS },
		.flags = CLI_CHANGES,
		.run = cmd_vm_cd_eject,
		.brief = "eject a CD, even while the VM runs",
		.help = "Ejects the image from a VM's CD drive. The drive and the file are kept.",
		.example = "  clusterctl vm cd eject web1",
	},
	{
		.words = "vm snapshot list",
		.role = ROLE_READER,
		.reads_as_root = true,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_vm_snapshot_list,
		.brief = "list snapshots",
		.help = "Lists the snapshots of one VM, a selection, or all VMs, oldest first. "
			"USED is the space used by a snapshot's saved memory, plus everything "
			"written between that snapshot and the next.",
		.example = "  clusterctl vm snapshot list web1",
	},
	{
		.words = "vm snapshot add",
		.right = VM_RIGHT_KEEP,
		.owner_options = "description,memory,no-freeze",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "SNAPSHOT", CLI_TEXT, CLI_ONE } },
		.options = {
			{ "description", "TEXT", "say what the snapshot is for, in one line" },
			{ "memory", NULL,
			  "also save the VM's memory, pausing the guest while it is saved" },
			{ "no-freeze", NULL, "do not ask the guest agent to freeze file systems" },
			ONLY_PLAN,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_snapshot_add,
		.brief = "take a snapshot, even while the VM runs",
		.help = "Preserves the current state of a VM's disks and hardware, so that you can "
			"revert to it. A snapshot is not a backup: if the volume is lost, so is "
			"the snapshot.",
		.example = "  clusterctl vm snapshot add web1 before-update",
	},
	{
		.words = "vm snapshot revert",
		.right = VM_RIGHT_KEEP,
		.owner_options = "stop,cold",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "SNAPSHOT", CLI_SNAPSHOT, CLI_ONE } },
		.options = {
			{ "stop", NULL,
			  "power the VM off if it is running, and start it afterwards" },
			{ "cold", NULL,
			  "do not restore the memory that was saved with the snapshot" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_snapshot_revert,
		.brief = "revert a VM to a snapshot",
		.help = "Discards everything that a VM has written since a snapshot, and all newer "
			"snapshots. The snapshot itself is kept. If it includes memory, the VM "
			"resumes from that moment.",
		.example = "  clusterctl vm snapshot revert web1 before-update --stop",
	},
	{
		.words = "vm snapshot remove",
		.right = VM_RIGHT_KEEP,
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "SNAPSHOT", CLI_SNAPSHOT, CLI_ONE } },
		.options = {
			{ "forget", NULL,
			  "only remove the snapshot from the cluster's records, without merging" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.flags = CLI_CHANGES | CLI_DESTROYS,
		.run = cmd_vm_snapshot_remove,
		.brief = "remove a snapshot, even while the VM runs",
		.help = "Merges the data written after a snapshot into the snapshot's images. The "
			"VM keeps all its data, but can no longer be reverted to that snapshot.",
		.example = "  clusterctl vm snapshot remove web1 before-update",
	},
	{
		.words = "vm nic list",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_OPTIONAL } },
		.run = cmd_vm_nic_list,
		.brief = "list network cards, with their settings",
		.help = "Lists the network cards of one VM, a selection, or all VMs.",
		.example = "  clusterctl vm nic list web1",
	},
	{
		.words = "vm nic add",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = {
			{ "model", "MODEL", "model of the card (default: like the first card)" },
			{ "mac", "ADDRESS",
			  "MAC address of the card (default: a new one)", CLI_MAC },
			ONLY_PLAN,
			NEXT_START,
		},
		.keys = nic_add_keys,
		.flags = CLI_CHANGES | CLI_FIRST_KEY,
		.run = cmd_vm_nic_add,
		.brief = "add a network card, even while the VM runs",
		.help = "Adds a network card to a VM, connected to a bridge or a libvirt network "
			"on the nodes. For a bridge, you can omit bridge= and give just its name. "
			"By default, a virtio card on a bridge gets one queue per vCPU, up to 4, "
			"unless the VM has os=windows.",
		.example = "  clusterctl vm nic add web1 bridge=br0 vlan=10",
	},
	{
		.words = "vm nic set",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "KEY=VALUE", CLI_KEYS, CLI_MANY } },
		.options = { ONLY_PLAN, NEXT_START, RESTART },
		.keys = nic_set_keys,
		.flags = CLI_CHANGES | CLI_FIRST_KEY,
		.run = cmd_vm_nic_set,
		.brief = "change a network card, even while the VM runs",
		.help = "Connects a network card to another bridge, network or VLAN, sets its link "
			"up or down, or limits its bandwidth. The guest keeps the card and its MAC "
			"address. Changes to queues=, mtu= and model= take effect at the VM's next "
			"start. With new_mac=, the card of a running guest is unplugged and "
			"plugged in again. model= and new_mac= need a separate command.",
		.example = "  clusterctl vm nic set web1 net=dmz\n"
			   "  clusterctl vm nic set web1 bridge=br1 vlan=20\n"
			   "  clusterctl vm nic set web1 52:54:00:12:34:56 link=down",
	},
	{
		.words = "vm nic remove",
		.args = { { "NAME", CLI_VM, CLI_ONE }, { "MAC", CLI_MAC, CLI_ONE } },
		.options = { ONLY_PLAN, NEXT_START },
		.flags = CLI_CHANGES,
		.run = cmd_vm_nic_remove,
		.brief = "remove a network card, even while the VM runs",
		.help = "Removes the network card with the given MAC address; vm show lists the "
			"addresses.",
		.example = "  clusterctl vm nic remove web1 52:54:00:12:34:56",
	},
	{
		.words = "vm edit",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = { ONLY_PLAN },
		.flags = CLI_CHANGES | CLI_ONE_VM,
		.run = cmd_vm_edit,
		.brief = "change a VM's definition in an editor",
		.help = "Opens a VM's definition in $VISUAL or $EDITOR. If the cluster rejects the "
			"result, the editor opens again with your text. Changes that cannot be "
			"applied to a running VM take effect at its next start.",
		.example = "  EDITOR=nano clusterctl vm edit web1",
	},
	{
		.words = "vm discard-edit",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_vm_discard_edit,
		.brief = "discard changes that are pending for a VM's next start",
		.help = "Resets a VM's definition to the one that it is currently running with. "
			"A VM that is not running gets the hardware with which it last ran, and "
			"keeps its present disks. The guest is not affected, and no file is "
			"deleted.",
		.example = "  clusterctl vm discard-edit web1",
	},
	{
		.words = "vm dumpxml",
		.role = ROLE_READER,
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.run = cmd_vm_dumpxml,
		.brief = "print a VM's definition",
		.help = "Writes a VM's definition, as stored by the cluster, to stdout.",
		.example = "  clusterctl vm dumpxml web1 > web1.xml",
	},
	{
		.words = "vm accept",
		.args = { { "NAME", CLI_VM, CLI_ONE } },
		.options = {
			{ "changed", NULL,
			  "confirm that the VM's current definition and disks are correct" },
			{ "not-running", NULL,
			  "confirm that the VM is not running on the nodes that could not be "
			  "checked" },
			NO_QUESTION,
		},
		.flags = CLI_CHANGES,
		.run = cmd_vm_accept,
		.brief = "confirm what the cluster cannot decide itself",
		.help = "Gives the confirmation that a VM is waiting for; vm show explains what "
			"needs confirming. If only one confirmation is pending, no option is "
			"needed.",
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

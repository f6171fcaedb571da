/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of all checks of clusterctl validate, each with its reason, remedy and rule. */
#include "validate/check.h"

#include <string.h>

#include "base/cleanup.h"
#include "validate/rules.h"

/* In the order in which they are shown; those of one kind stand together. */
const struct check checks[] = {
	{
		.id = "system.answer",
		.title = "every node answers",
		.why = "What follows is about the nodes that did.",
		.remedy = "Look at clusterctl node list, and at the journal of clusterd there.",
		.judge = judge_trouble, .finding = "answer", .level = CHECK_WARN,
	},
	{
		.id = "system.clock",
		.title = "the clocks agree",
		.why = "Logs of several nodes can only be read together, and certificates be "
		       "trusted, if their clocks are the same.",
		.remedy = "Have chrony on all nodes ask the same servers.",
		.judge = judge_clock, .finding = "clock", .warn = 2000, .fail = 60000,
	},
	{
		.id = "system.time-service",
		.title = "a time service keeps each clock",
		.why = "A clock that nobody keeps drifts by seconds a week.",
		.remedy = "Install chrony, with rtcsync in its configuration, and see with chronyc "
			  "tracking that it has a server.",
		.judge = judge_trouble, .finding = "time-service", .level = CHECK_WARN,
	},
	{
		.id = "system.watchdog",
		.title = "the watchdog is armed where nodes are to end their VMs themselves",
		.why = "With fence.self the others count on a node that is cut off to be reset in "
		       "time.",
		.remedy = "See that clusterd-watchdog runs there and on all voters, and that these "
			  "are up: of three, none is armed while one is missing "
			  "(clusterctl-fence(8), SELF-FENCING).",
		.judge = judge_trouble, .finding = "watchdog", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "system.watchdog-kind",
		.title = "the watchdog is a device",
		.why = "One that is a program of the kernel hangs when the kernel does.",
		.remedy = "Load the driver of the machine's own watchdog, like iTCO_wdt or "
			  "ipmi_watchdog, in place of softdog.",
		.judge = judge_trouble, .finding = "watchdog-kind", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "system.watchdog-reset",
		.title = "the watchdogs have reset their nodes, when that was tried",
		.why = "One that is armed may still reset nothing.",
		.remedy = "See to its driver, or have softdog loaded in its place; boot that node, "
			  "drain it, and clusterctl validate system --reset NODE.",
		.judge = judge_tried, .finding = "reset", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "system.swap",
		.title = "no node is short of memory",
		.why = "VMs whose memory is on a disk stand still for seconds, and so does their "
		       "migration.",
		.remedy = "Move VMs away from there, or add memory; then swapoff -a, swapon -a.",
		.judge = judge_most, .finding = "swap", .unit = " MiB are swapped out",
		.warn = 1024,
	},
	{
		.id = "system.space",
		.title = "there is room on the nodes' own disks",
		.why = "A node that cannot write its log leaves the cluster.",
		.remedy = "Remove what is old there: journalctl --vacuum-size=500M, apt clean.",
		.judge = judge_least, .finding = "space", .unit = " MiB are left",
		.warn = 512, .fail = 64,
	},
	{
		.id = "system.write",
		.title = "what a node writes is soon on its disk",
		.why = "Each change waits until a majority has it on disk.",
		.remedy = "Put /var/lib/clusterd on a disk that others do not keep busy, best a "
			  "solid-state one.",
		.judge = judge_most, .finding = "write", .unit = " ms a write",
		.warn = 100, .fail = 2000,
	},
	{
		.id = "system.memory-killer",
		.title = "the kernel does not end clusterd when memory is short",
		.why = "Without it nobody looks after the VMs, just when a node is in trouble.",
		.remedy = "Start clusterd by its systemd unit, and keep the OOMScoreAdjust=-900 "
			  "that it has.",
		.judge = judge_trouble, .finding = "memory-killer", .level = CHECK_WARN,
	},
	{
		.id = "system.units",
		.title = "the cluster's services start at boot",
		.why = "A node that boots takes part again only if they do.",
		.remedy = "systemctl enable corosync clusterd",
		.judge = judge_trouble, .finding = "unit", .level = CHECK_WARN,
	},
	{
		.id = "system.managers",
		.title = "nobody else manages a cluster here",
		.why = "Two managers would fence the same nodes, and start the same VMs.",
		.remedy = "systemctl disable --now pacemaker",
		.judge = judge_trouble, .finding = "manager", .level = CHECK_FAIL,
	},
	{
		.id = "system.autostart",
		.title = "libvirt starts no VM of the cluster by itself",
		.why = "It would do so at boot, wherever the VM runs by then.",
		.remedy = "On that node: virsh autostart --disable NAME, and virsh undefine NAME.",
		.judge = judge_autostart, .finding = "autostart", .level = CHECK_FAIL,
	},
	{
		.id = "system.security",
		.title = "guests are confined in the same way everywhere",
		.why = "A VM may start on one node and be refused its disks on another.",
		.remedy = "Have the same security module, SELinux or AppArmor, in the same mode.",
		.judge = judge_same, .finding = "security", .level = CHECK_WARN,
	},

	{
		.id = "inventory.architecture",
		.title = "the machines are of one architecture",
		.why = "A guest runs on processors of its own architecture.",
		.remedy = "Take the other machines out of this cluster.",
		.judge = judge_same, .finding = "architecture", .level = CHECK_FAIL,
	},
	{
		.id = "inventory.kvm",
		.title = "the processors run guests",
		.why = "A VM of the type kvm starts only there.",
		.remedy = "Switch on VT-x or AMD-V in the firmware, and load kvm_intel or kvm_amd.",
		.judge = judge_kvm, .finding = "kvm", .of_hosts = true,
	},
	{
		.id = "inventory.slat",
		.title = "the processors translate guests' addresses (EPT, NPT)",
		.why = "Without that each guest's use of memory costs several times as much.",
		.remedy = "Switch it on in the firmware, and see that kvm_intel or kvm_amd has no "
			  "ept=0 or npt=0.",
		.judge = judge_trouble, .finding = "slat", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.no-execute",
		.title = "memory can be kept from being run (NX)",
		.why = "Windows does not start without it, and all others are safer with it.",
		.remedy = "Switch on Execute Disable, or No-Execute, in the firmware.",
		.judge = judge_trouble, .finding = "no-execute", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.microcode",
		.title = "processors of one model have the same microcode",
		.why = "It adds and removes features, which keeps VMs from moving, and it mends "
		       "faults.",
		.remedy = "Install intel-microcode or amd64-microcode of the same version, and "
			  "boot the nodes one after the other.",
		.judge = judge_same, .finding = "microcode", .level = CHECK_WARN,
	},
	{
		.id = "inventory.firmware",
		.title = "machines of one model have the same firmware",
		.why = "Faults that only one node has are the hardest to find.",
		.remedy = "Bring all of them to the newest firmware of their maker.",
		.judge = judge_same, .finding = "firmware", .level = CHECK_WARN,
	},
	{
		.id = "inventory.kernel",
		.title = "the nodes run the same kernel",
		.why = "Faults that only one node has are the hardest to find.",
		.remedy = "Drain, upgrade and boot the others, one after the other.",
		.judge = judge_same, .finding = "kernel", .level = CHECK_WARN,
	},
	{
		.id = "inventory.clusterd",
		.title = "the nodes run the same clusterd",
		.why = "New abilities can only be used when all have them.",
		.remedy = "Upgrade the others; see Upgrading in clusterd(8).",
		.judge = judge_same, .finding = "clusterd", .level = CHECK_WARN,
	},
	{
		.id = "inventory.corosync",
		.title = "the nodes run the same Corosync",
		.why = "Its versions are only made to work together while one replaces another.",
		.remedy = "Upgrade the others.",
		.judge = judge_same, .finding = "corosync", .level = CHECK_WARN,
	},
	{
		.id = "inventory.libvirt",
		.title = "the nodes run the same libvirt",
		.why = "VMs move to a newer one, and not always back.",
		.remedy = "Upgrade the others.",
		.judge = judge_same, .finding = "libvirt", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.libvirt-settings",
		.title = "libvirt runs guests in the same way on all nodes",
		.why = "A VM that moves is refused its disks there else, or not let in.",
		.remedy = "Make these lines of /etc/libvirt/qemu.conf the same on all nodes "
			  "(default: there is none), and restart libvirtd there: VMs run on.",
		.judge = judge_same, .finding = "libvirt-setting", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.roles",
		.title = "the groups of the roles have the same members on all nodes",
		.why = "A user loses rights else when the page goes on at another node.",
		.remedy = "Give these groups the same members in /etc/group of all nodes.",
		.judge = judge_same, .finding = "role", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.host-uuid",
		.title = "libvirt can tell the nodes apart",
		.why = "It moves no VM to a machine that it takes for its own: some makers give "
		       "all of theirs one UUID.",
		.remedy = "On each of these nodes, write host_uuid = \"…\" with what uuidgen says "
			  "into /etc/libvirt/libvirtd.conf (virtqemud.conf where that runs), and "
			  "restart it.",
		.judge = judge_distinct, .finding = "host-uuid", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "inventory.qemu",
		.title = "the nodes run the same QEMU",
		.why = "VMs move to a newer one, and not always back.",
		.remedy = "Upgrade the others.",
		.judge = judge_same, .finding = "qemu", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.machines",
		.title = "the nodes know the same machine types",
		.why = "A VM can only go where its machine type is known.",
		.remedy = "Install the same QEMU on all nodes.",
		.judge = judge_set, .finding = "machines", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.uefi",
		.title = "all nodes, or none, have UEFI for guests",
		.why = "A VM that boots by UEFI starts only there.",
		.remedy = "Install ovmf on the others.",
		.judge = judge_same, .finding = "uefi", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.guest-firmware",
		.title = "the nodes have the same files of UEFI for guests",
		.why = "A VM can only start and go where the file is that it has booted by.",
		.remedy = "Install the same version of ovmf on all nodes.",
		.judge = judge_set, .finding = "guest-firmware", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.vm-firmware",
		.title = "the nodes have the firmware that VMs name which they may have to run",
		.why = "A VM whose <loader> or <nvram template> is not there does not start.",
		.remedy = "Install the package that it is of on that node, or copy the file.",
		.judge = judge_trouble, .finding = "vm-firmware", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.adapters",
		.title = "adapters of one kind have the same firmware",
		.why = "Faults of networks and storage that only one node has are the hardest to "
		       "find.",
		.remedy = "Bring all of them to the newest firmware of their maker.",
		.judge = judge_same, .finding = "adapter", .level = CHECK_WARN,
	},
	{
		.id = "inventory.queues",
		.title = "network cards and their queues",
		.why = "With one queue, one processor handles all that a fast card brings.",
		.remedy = "ethtool -L CARD combined N",
		.judge = judge_same, .finding = "queues", .level = CHECK_PASS,
		.unit = " queues",
	},
	{
		.id = "inventory.memory",
		.title = "memory",
		.why = "VMs of a large node may not fit on the others; clusterctl headroom says "
		       "whether they do.",
		.remedy = "",
		.judge = judge_same, .finding = "memory", .level = CHECK_PASS, .unit = " MiB",
		.of_hosts = true,
	},
	{
		.id = "inventory.huge-pages",
		.title = "huge pages",
		.why = "A VM whose memory is in huge pages starts only where these are.",
		.remedy = "",
		.judge = judge_same, .finding = "huge-pages", .level = CHECK_PASS, .unit = " MiB",
		.of_hosts = true,
	},
	{
		.id = "inventory.numa",
		.title = "parts of the memory that are near to some processors (NUMA)",
		.why = "A VM that is larger than one of them is slower.",
		.remedy = "",
		.judge = judge_same, .finding = "numa", .level = CHECK_PASS, .of_hosts = true,
	},
	{
		.id = "inventory.time-zone",
		.title = "the nodes are in the same time zone",
		.why = "Their logs are hard to read together else, and guests that have the local "
		       "time in their clock get another one.",
		.remedy = "timedatectl set-timezone ZONE",
		.judge = judge_same, .finding = "time-zone", .level = CHECK_WARN,
	},

	{
		.id = "cpu.vendor",
		.title = "the processors are of one vendor",
		.why = "A VM that runs can only go on under the same vendor's processor.",
		.remedy = "Keep enough nodes of each vendor for the VMs that run there.",
		.judge = judge_same, .finding = "cpu-vendor", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "cpu.addresses",
		.title = "how much memory the processors can address",
		.why = "VMs are given the least of all nodes, so that they can go to all; 40 bits "
		       "are 1 TiB.",
		.remedy = "",
		.judge = judge_same, .finding = "cpu-addresses", .level = CHECK_PASS,
		.unit = " bits", .of_hosts = true,
	},
	{
		.id = "cpu.baseline",
		.title = "the processor that VMs are given",
		.why = "It is the most that all nodes can give, so that VMs can go to all.",
		.remedy = "",
		.judge = judge_same, .finding = "cpu-baseline", .level = CHECK_PASS,
		.of_hosts = true,
	},
	{
		.id = "cpu.left-out",
		.title = "what the processors have and VMs are not given",
		.why = "Not all nodes have it, or it keeps VMs from moving; with cpu=off a VM gets "
		       "all that its node has, and moves only to nodes that have it, too.",
		.remedy = "",
		.judge = judge_same, .finding = "cpu-left-out", .level = CHECK_PASS,
		.of_hosts = true,
	},
	{
		.id = "cpu.moves",
		.title = "each VM that runs can go to another node",
		.why = "It cannot leave its node before that is switched off.",
		.remedy = "clusterctl why-not VM NODE says what is in the way.",
		.judge = judge_trouble, .finding = "stuck", .level = CHECK_WARN, .of_hosts = true,
	},

	{
		.id = "fencing.answer",
		.title = "the nodes' fence devices answer, asked from two other nodes",
		.why = "VMs of a lost node start elsewhere only when somebody can prove that it is "
		       "off.",
		.remedy = "clusterctl fence test DEVICE NODE says more; see that its address is "
			  "reached from all nodes.",
		.judge = judge_trouble, .finding = "fence", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "fencing.own",
		.title = "the fence devices are those of their nodes, where these know their own",
		.why = "If the node is lost, its device switches off another one, which is well, "
		       "and nothing is proven.",
		.remedy = "Give each node its own BMC or virtual machine: clusterctl fence set "
			  "DEVICE ip=ADDRESS, or --node NODE=PLUG.",
		.judge = judge_trouble, .finding = "fence-owner", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "fencing.switched",
		.title = "the fence devices have switched their nodes off, when that was tried",
		.why = "One that answers may still switch nothing, or another machine.",
		.remedy = "Mend the device, and add it anew if it switches another machine; then "
			  "drain that node, and clusterctl validate fencing --switch NODE.",
		.judge = judge_tried, .finding = "switched", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "fencing.proofs",
		.title = "there are two ways to prove that a node is off",
		.why = "A BMC dies with the power of its machine, and then it proves nothing.",
		.remedy = "Give each node two of these: its BMC, a switched power strip "
			  "(clusterctl fence add), and with three voters its own watchdog "
			  "(fence.self=yes).",
		.judge = judge_proofs, .finding = "proof",
	},

	{
		.id = "storage.volumes",
		.title = "each node can use its volumes",
		.why = "A VM starts only where its disks are.",
		.remedy = "clusterctl volume show VOLUME says what is in the way.",
		.judge = judge_trouble, .finding = "volume", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.state",
		.title = "nothing is the matter with a volume that is used",
		.why = "What works with one fault may not work with a second.",
		.remedy = "clusterctl volume show VOLUME says more.",
		.judge = judge_trouble, .finding = "volume-state", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.space",
		.title = "there is room on the volumes",
		.why = "VMs stand still when they write to a full one.",
		.remedy = "Remove what is not needed, move disks to another volume, or let it "
			  "grow: clusterctl volume grow.",
		.judge = judge_most, .finding = "volume-full", .unit = " % full",
		.warn = 90, .fail = 100, .of_hosts = true,
	},
	{
		.id = "storage.shared",
		.title = "each node reads what the others write",
		.why = "Where one path leads to other storage on each node, VMs lose their disks "
		       "when they move.",
		.remedy = "See with ls on two nodes whether the volume has the same files, and "
			  "mount the same storage on both.",
		.judge = judge_trouble, .finding = "volume-heard", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.latency",
		.title = "how long a small write takes",
		.why = "Databases in VMs wait for each of them.",
		.remedy = "",
		.judge = judge_same, .finding = "volume-pace", .level = CHECK_PASS,
		.of_hosts = true,
	},
	{
		.id = "storage.slow",
		.title = "99 of 100 writes are there in less than half a second",
		.why = "VMs stand still that long, and their file systems may give up.",
		.remedy = "See what keeps the array or the way to it busy; a backup, or a disk of "
			  "the array that is failing, is the usual cause.",
		.judge = judge_most, .finding = "volume-slow", .unit = " ms for 1 of 100 writes",
		.warn = 500, .of_hosts = true,
	},
	{
		.id = "storage.answer",
		.title = "every node tells what disks it sees",
		.why = "What follows is only about the disks of which somebody has told.",
		.remedy = "See in the kernel's log of that node whether a disk or a path hangs; "
			  "then run it again.",
		.judge = judge_trouble, .finding = "storage-answer", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.luns",
		.title = "each node sees the LUNs of its volumes, by the same WWID",
		.why = "By another WWID it may be another LUN, and VMs would find other disks "
		       "there.",
		.remedy = "Have the array give the same LUN to all nodes; clusterctl volume "
			  "devices shows what they see.",
		.judge = judge_trouble, .finding = "lun", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "storage.foreign",
		.title = "nobody else has a hand in the volumes' LUNs",
		.why = "A second cluster that writes there destroys what is on it.",
		.remedy = "Find out whose machines the array gives this LUN to, and take it from "
			  "them.",
		.judge = judge_trouble, .finding = "lun-foreign", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.size",
		.title = "a LUN is as large on all nodes",
		.why = "A node that sees less of it cannot use the volume after it has grown.",
		.remedy = "clusterctl volume grow VOLUME has all nodes ask for the size again.",
		.judge = judge_same, .finding = "lun-size", .unit = " MiB", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.paths",
		.title = "every path to a volume works",
		.why = "A path that is down is missed when the other one fails.",
		.remedy = "See to the cable, the switch and the port of the array; lsscsi and "
			  "multipath -ll show the paths.",
		.judge = judge_trouble, .finding = "lun-lost", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.two-paths",
		.title = "there are two paths to each volume",
		.why = "With one, a switch that is restarted takes the disks from all VMs.",
		.remedy = "Give the node a second way to the array, by another switch, and run "
			  "multipathd; or by iSCSI let it go over a bond, whose cables end at two "
			  "switches.",
		.judge = judge_least, .finding = "lun-paths", .unit = " path", .warn = 1,
		.of_hosts = true,
	},
	{
		.id = "storage.timers",
		.title = "all nodes wait as long for a LUN",
		.why = "When the array is away for a moment, VMs get errors on some nodes and not "
		       "on others.",
		.remedy = "Have the same udev rules and the same iscsid.conf on all nodes.",
		.judge = judge_same, .finding = "lun-timers", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.cache",
		.title = "all nodes know alike whether a LUN keeps writes in a cache",
		.why = "A node that does not know of the cache never has it written out: what VMs "
		       "hold to be safe is lost with the array's power.",
		.remedy = "Look at /sys/block/DISK/queue/write_cache, and at udev rules that "
			  "change it.",
		.judge = judge_same, .finding = "lun-cache", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.abort",
		.title = "arrays can end what a lost node still writes",
		.why = "Without PREEMPT AND ABORT the LUN is reset when a node is cut off, which "
		       "interrupts all others for a moment.",
		.remedy = "Ask the array's maker for newer firmware; of targets on Linux, LIO has "
			  "it and tgt has not.",
		.judge = judge_trouble, .finding = "lun-abort", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.reservations",
		.title = "who was cut off can write no more, where --device has that tried out",
		.why = "A VM of a lost node is started elsewhere because of that, and two would "
		       "write to one disk.",
		.remedy = "Make no volumes on this array before its maker has mended that: it is "
			  "about persistent reservations of type 5 (SPC-3).",
		.judge = judge_trouble, .finding = "pair", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "storage.owners",
		.title = "each node can own a volume, where --move-owners has that tried out",
		.why = "When the owner dies another one has to cut it off, and VMs wait for that.",
		.remedy = "clusterctl volume show VOLUME says what is in the way, and the journal "
			  "of clusterd on that node.",
		.judge = judge_trouble, .finding = "owner", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "storage.owners-late",
		.title = "and all nodes write on meanwhile, each time in less than half a second",
		.why = "VMs stand still as long as that.",
		.remedy = "If storage.slow warns, too, the array or the way to it is busy at any "
			  "time; else try it out again.",
		.judge = judge_most, .finding = "owner-late", .unit = " slow writes", .warn = 1,
		.of_hosts = true,
	},
	{
		.id = "storage.untried",
		.title = "nothing that was to be tried out was left out",
		.why = "What holds for two nodes, or for one volume, may not hold for the others.",
		.remedy = "See to what is said there, and try it out again: of a LUN, the pairs "
			  "after this one were left out, too.",
		.judge = judge_trouble, .finding = "untried", .level = CHECK_WARN,
		.of_hosts = true,
	},

	{
		.id = "network.answer",
		.title = "every node tells how it reaches the others",
		.why = "What follows is only about the ways of which somebody has told.",
		.remedy = "Run it again when that node is less busy, and see that it has the same "
			  "version of clusterd as the others.",
		.judge = judge_trouble, .finding = "network-answer", .level = CHECK_WARN,
	},
	{
		.id = "network.links",
		.title = "every node is reached on every link",
		.why = "A link that is down is missed when the other one fails.",
		.remedy = "See to the cable, the switch and the addresses in corosync.conf; "
			  "corosync-cfgtool -n shows the links.",
		.judge = judge_trouble, .finding = "link", .level = CHECK_FAIL,
	},
	{
		.id = "network.two-links",
		.title = "the nodes have two links to each other, or one by two cards",
		.why = "With one, a switch that is restarted cuts the cluster apart.",
		.remedy = "Give each node a second address, by another switch: clusterctl node "
			  "set NODE link=FIRST,SECOND; or in corosync.conf, if you write that "
			  "yourself.",
		.judge = judge_least, .finding = "links", .unit = " link", .warn = 1,
	},
	{
		.id = "network.latency",
		.title = "messages are much faster than the token",
		.why = "A node is lost when the token does not come round in time.",
		.remedy = "See what keeps the network busy, or raise token in corosync.conf.",
		.judge = judge_latency, .finding = "latency", .warn = 10,
	},
	{
		.id = "network.gaps",
		.title = "no message is late by as much as half a token",
		.why = "Two of them in a row, and a node that is well is lost.",
		.remedy = "See what keeps the network or that node busy, or raise token in "
			  "corosync.conf.",
		.judge = judge_gap, .finding = "gap", .warn = 2,
	},
	{
		.id = "network.loss",
		.title = "no packets are lost between the nodes",
		.why = "Each is sent again, which costs VMs that move and volumes their speed, and "
		       "at last the node its place in the cluster.",
		.remedy = "Look at the errors of card and switch port (ip -s link), and change the "
			  "cable.",
		.judge = judge_loss, .finding = "loss", .unit = " of 1000 packets are lost",
		.warn = 15, .fail = 100,
	},
	{
		.id = "network.pings",
		.title = "pings pass between the nodes, 100 a second",
		.why = "Without them nobody can tell how much is lost on the way.",
		.remedy = "Have no firewall limit pings between the nodes; where none does, look "
			  "at the errors of card and switch port (ip -s link), and at what fills "
			  "the network.",
		.judge = judge_loss, .finding = "pings", .unit = " of 1000 do not come back",
		.warn = 1,
	},
	{
		.id = "network.mtu",
		.title = "packets of one size pass on all ways of a link",
		.why = "Large ones are lost on the way else, and what works in tests hangs under "
		       "load.",
		.remedy = "Give all cards and switch ports of that link the same MTU.",
		.judge = judge_mtu, .finding = "mtu", .level = CHECK_FAIL,
	},
	{
		.id = "network.bridges",
		.title = "the nodes have the same bridges",
		.why = "A VM with a card on a bridge can only go where that is.",
		.remedy = "Make those that are missing, or bind the VMs with owners.",
		.judge = judge_set, .finding = "bridges", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "network.networks",
		.title = "the nodes have the same networks of libvirt",
		.why = "A VM with a card on such a network can only go where that is active.",
		.remedy = "virsh net-define, net-start and net-autostart it on the others.",
		.judge = judge_set, .finding = "networks", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "network.bridge-ways",
		.title = "bridges of one name have the same MTU and VLAN",
		.why = "A VM that moves is in another network else, or its large packets are lost.",
		.remedy = "Make the bridge there as it is on the other nodes: bridge link and "
			  "ip -d link show how that is.",
		.judge = judge_same, .finding = "bridge", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "network.ports",
		.title = "no firewall is between the nodes",
		.why = "VMs cannot leave a node, or not go there, when they have to.",
		.remedy = "Let these ports pass from node to node (validate.md has a list of all); "
			  "where one is refused, see that libvirt listens there: by "
			  "libvirtd-tls.socket, with virtqemud by virtproxyd-tls.socket, with "
			  "qemu+ssh by sshd.",
		.judge = judge_ports, .finding = "port", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "network.speed",
		.title = "memory of VMs goes from node to node at 100 MB/s or more",
		.why = "A VM with 32 GiB takes more than five minutes to leave its node else.",
		.remedy = "Look at the speed of cards and switch ports (ethtool CARD), or set "
			  "migration.network to a faster network; if nothing was measured, let "
			  "TCP 16523 pass from node to node.",
		.judge = judge_speed, .finding = "speed", .warn = 95,
		.of_hosts = true,
	},
	{
		.id = "network.names",
		.title = "the nodes' names lead to them",
		.why = "Who works on a node by its name works on another machine else.",
		.remedy = "Correct /etc/hosts there, or the name service.",
		.judge = judge_names, .finding = "name", .level = CHECK_WARN,
	},
	{
		.id = "network.twins",
		.title = "no other machine has an address of a node",
		.why = "What is sent to the node arrives now here, now there.",
		.remedy = "Find the machine by its hardware address, in the table of the switch, "
			  "and give it another one.",
		.judge = judge_trouble, .finding = "twin", .level = CHECK_FAIL,
	},
};
const size_t checks_n = ARRAY_SIZE(checks);

static const char *const kinds[] = { "system", "inventory", "cpu", "fencing", "storage",
					 "network" };

const char *check_kind(size_t i)
{
	return i < ARRAY_SIZE(kinds) ? kinds[i] : NULL;
}

bool check_is_of(const struct check *check, const char *kind)
{
	size_t len = strlen(kind);

	return strncmp(check->id, kind, len) == 0 && check->id[len] == '.';
}

void check_judge(const struct check *check, const struct cluster_facts *site,
		 struct check_verdict *ret_verdict)
{
	*ret_verdict = (struct check_verdict){ .result = CHECK_NONE };
	check->judge(check, site, ret_verdict);
}

const char *check_word(enum check_result result)
{
	static const char *const words[] = {
		[CHECK_NONE] = "-", [CHECK_PASS] = "pass", [CHECK_WARN] = "warn",
		[CHECK_FAIL] = "fail",
	};

	return words[result];
}

void check_verdict_free(struct check_verdict *verdict)
{
	buf_free(&verdict->detail);
}

void cluster_facts_free(struct cluster_facts *site)
{
	for (size_t i = 0; i < site->nodes_n; i++)
		findings_free(&site->nodes[i].findings);
	free(site->nodes);
	findings_free(&site->findings);
	*site = (struct cluster_facts){ 0 };
}

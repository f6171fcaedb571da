/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of all checks of clusterctl validate, each with its reason, remedy and rule. */
#include "validate/check.h"

#include <string.h>

#include "base/cleanup.h"
#include "validate/clocks.h"
#include "validate/rules.h"

/* In the order in which they are shown; those of one kind stand together. */
const struct check checks[] = {
	{
		.id = "system.answer",
		.title = "every node answers",
		.why = "The checks below cover only the nodes that answered.",
		.remedy = "Check clusterctl node list, and the clusterd journal on that node.",
		.judge = judge_trouble, .finding = "answer", .level = CHECK_WARN,
	},
	{
		.id = "system.clock",
		.title = "the clocks agree",
		.why = "Comparing logs across nodes and verifying certificates both need "
		       "synchronised clocks.",
		.remedy = "Configure chrony with the same time servers on all nodes.",
		.judge = judge_clock, .finding = "clock",
		.warn = CLOCKS_WARN_MS, .fail = CLOCKS_FAIL_MS,
	},
	{
		.id = "system.time-service",
		.title = "a time service synchronises each clock",
		.why = "An unsynchronised clock drifts by seconds a week.",
		.remedy = "Install chrony with rtcsync in its configuration, and run chronyc "
			  "tracking to check that it has a server.",
		.judge = judge_trouble, .finding = "time-service", .level = CHECK_WARN,
	},
	{
		.id = "system.watchdog",
		.title = "the watchdog is armed on nodes that use self-fencing",
		.why = "With fence.self, the other nodes rely on the watchdog to reset an "
		       "unreachable node in time.",
		.remedy = "Make sure that all voters are up, and that clusterd-watchdog runs on "
			  "them and on the reported node. With three voters, no watchdog is armed "
			  "while one voter is missing (clusterctl-fence(8), SELF-FENCING).",
		.judge = judge_trouble, .finding = "watchdog", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "system.watchdog-kind",
		.title = "the watchdog is a hardware device",
		.why = "A software watchdog hangs when the kernel hangs.",
		.remedy = "Load the driver for the machine's hardware watchdog, such as iTCO_wdt "
			  "or ipmi_watchdog, instead of softdog.",
		.judge = judge_trouble, .finding = "watchdog-kind", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "system.watchdog-reset",
		.title = "the watchdogs reset their nodes when tested",
		.why = "An armed watchdog may still fail to reset its node.",
		.remedy = "Fix the watchdog driver, or load softdog instead. Then reboot and drain "
			  "the node, and run clusterctl validate system --reset NODE.",
		.judge = judge_tried, .finding = "reset", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "system.hardware",
		.title = "no watched part of the hardware is failing",
		.why = "A server with a failing part may stop at any time, and its VMs with it.",
		.remedy = "Drain the node, and repair it. To accept the fault, run clusterctl node "
			  "set NODE ignore_hardware=PART.",
		.judge = judge_trouble, .finding = "hardware", .level = CHECK_WARN,
	},
	{
		.id = "system.hardware-watched",
		.title = "the memory, disks, cooling and power of each node are watched",
		.why = "A part that is not watched fails without a warning.",
		.remedy = "Install smartmontools and ipmitool, and run modprobe ipmi_devintf. For "
			  "a part that cannot be watched, run clusterctl node set NODE "
			  "ignore_hardware=PART.",
		.judge = judge_trouble, .finding = "hardware-watched", .level = CHECK_WARN,
	},
	{
		.id = "system.pstore",
		.title = "each node would keep the last words of its kernel",
		.why = "A panic never reaches the journal, so without pstore an incident cannot "
		       "say why the node died.",
		.remedy = "On a UEFI machine run modprobe efi_pstore; on others enable ERST (WHEA) "
			  "in the firmware, or set up ramoops. With kdump, boot with "
			  "crash_kexec_post_notifiers=1.",
		.judge = judge_trouble, .finding = "pstore", .level = CHECK_WARN,
	},
	{
		.id = "system.journal",
		.title = "each node keeps its journal across a reboot",
		.why = "An incident quotes the end of the journal of the boot that died.",
		.remedy = "Set Storage=persistent in /etc/systemd/journald.conf, and run systemctl "
			  "restart systemd-journald and journalctl --flush.",
		.judge = judge_trouble, .finding = "journal", .level = CHECK_WARN,
	},
	{
		.id = "system.swap",
		.title = "no node is short of memory",
		.why = "VMs whose memory is swapped out stall for seconds, and so do their "
		       "migrations.",
		.remedy = "Move VMs off that node, or add memory; then run swapoff -a and swapon "
			  "-a.",
		.judge = judge_most, .finding = "swap", .unit = " MiB are swapped out",
		.warn = 1024,
	},
	{
		.id = "system.space",
		.title = "the nodes' local disks have enough free space",
		.why = "A node that cannot write its log leaves the cluster.",
		.remedy = "Free up space on that node, for example with journalctl "
			  "--vacuum-size=500M and apt clean.",
		.judge = judge_least, .finding = "space", .unit = " MiB are left",
		.warn = 512, .fail = 64,
	},
	{
		.id = "system.write",
		.title = "writes to the nodes' local disks are fast",
		.why = "Each change waits until a majority of the voters has written it to disk.",
		.remedy = "Put /var/lib/clusterd on a disk with little other load, preferably an "
			  "SSD.",
		.judge = judge_most, .finding = "write", .unit = " ms per write",
		.warn = 100, .fail = 2000,
	},
	{
		.id = "system.memory-killer",
		.title = "clusterd is protected from the OOM killer",
		.why = "If clusterd is killed, the node's VMs are unmanaged just when the node is "
		       "in trouble.",
		.remedy = "Start clusterd through its systemd unit, and keep the unit's "
			  "OOMScoreAdjust=-900.",
		.judge = judge_trouble, .finding = "memory-killer", .level = CHECK_WARN,
	},
	{
		.id = "system.units",
		.title = "the cluster's services start at boot",
		.why = "Otherwise a node does not rejoin the cluster after a reboot.",
		.remedy = "systemctl enable corosync clusterd",
		.judge = judge_trouble, .finding = "unit", .level = CHECK_WARN,
	},
	{
		.id = "system.managers",
		.title = "no other cluster manager is running",
		.why = "Two managers would fence the same nodes, and start the same VMs.",
		.remedy = "systemctl disable --now pacemaker",
		.judge = judge_trouble, .finding = "manager", .level = CHECK_FAIL,
	},
	{
		.id = "system.autostart",
		.title = "libvirt does not autostart any of the cluster's VMs",
		.why = "libvirt would start the VM at boot, even if it is already running on "
		       "another node.",
		.remedy = "On that node: virsh autostart --disable NAME, and virsh undefine NAME.",
		.judge = judge_autostart, .finding = "autostart", .level = CHECK_FAIL,
	},
	{
		.id = "system.security",
		.title = "guests are confined in the same way everywhere",
		.why = "Otherwise a VM may start on one node but be denied access to its disks on "
		       "another.",
		.remedy = "Use the same security module, SELinux or AppArmor, in the same mode on "
			  "all nodes.",
		.judge = judge_same, .finding = "security", .level = CHECK_WARN,
	},
	{
		.id = "system.directory",
		.title = "only chosen users of a directory may log in",
		.why = "Everybody who can log in has a session on a hypervisor, and by default "
		       "reads the cluster's state.",
		.remedy = "Set access_provider = simple and simple_allow_groups in sssd.conf "
			  "(directory.md).",
		.judge = judge_trouble, .finding = "directory", .level = CHECK_WARN,
	},
	{
		.id = "system.scoped-shell",
		.title = "users with rights for some VMs get no shell",
		.why = "With a shell, a user can run programs on a hypervisor, and reach its "
		       "storage and management networks.",
		.remedy = "Confine these users to the web page on each node, as directory.md "
			  "describes.",
		.judge = judge_trouble, .finding = "scoped-shell", .level = CHECK_WARN,
	},

	{
		.id = "inventory.architecture",
		.title = "the nodes have the same architecture",
		.why = "A guest needs CPUs of its own architecture.",
		.remedy = "Remove the nodes with a different architecture from this cluster.",
		.judge = judge_same, .finding = "architecture", .level = CHECK_FAIL,
	},
	{
		.id = "inventory.kvm",
		.title = "the CPUs support hardware virtualisation",
		.why = "A VM of type kvm starts only on a node with KVM.",
		.remedy = "Enable VT-x or AMD-V in the firmware, and load kvm_intel or kvm_amd.",
		.judge = judge_kvm, .finding = "kvm", .of_hosts = true,
	},
	{
		.id = "inventory.slat",
		.title = "the CPUs support nested paging (EPT, NPT)",
		.why = "Without nested paging, memory access in guests is several times as "
		       "expensive.",
		.remedy = "Enable nested paging in the firmware, and make sure that kvm_intel is "
			  "not loaded with ept=0, nor kvm_amd with npt=0.",
		.judge = judge_trouble, .finding = "slat", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.no-execute",
		.title = "no-execute memory protection (NX) is enabled",
		.why = "Windows does not start without NX, and other guests are safer with it.",
		.remedy = "Enable Execute Disable, or No-Execute, in the firmware.",
		.judge = judge_trouble, .finding = "no-execute", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.microcode",
		.title = "CPUs of the same model have the same microcode",
		.why = "Microcode updates fix bugs. They also add and remove CPU features, which "
		       "can prevent migration.",
		.remedy = "Install the same version of intel-microcode or amd64-microcode, and "
			  "reboot the nodes one at a time.",
		.judge = judge_same, .finding = "microcode", .level = CHECK_WARN,
	},
	{
		.id = "inventory.firmware",
		.title = "machines of the same model have the same firmware",
		.why = "Different firmware can cause faults on a single node, which are hard to "
		       "diagnose.",
		.remedy = "Update all of them to the vendor's latest firmware.",
		.judge = judge_same, .finding = "firmware", .level = CHECK_WARN,
	},
	{
		.id = "inventory.kernel",
		.title = "the nodes run the same kernel",
		.why = "Different firmware can cause faults on a single node, which are hard to "
		       "diagnose.",
		.remedy = "Drain, upgrade and reboot the outdated nodes, one at a time.",
		.judge = judge_same, .finding = "kernel", .level = CHECK_WARN,
	},
	{
		.id = "inventory.clusterd",
		.title = "the nodes run the same clusterd",
		.why = "New features can only be used when all nodes support them.",
		.remedy = "Upgrade the outdated nodes; see Upgrading in clusterd(8).",
		.judge = judge_same, .finding = "clusterd", .level = CHECK_WARN,
	},
	{
		.id = "inventory.corosync",
		.title = "the nodes run the same Corosync",
		.why = "Different Corosync versions are only meant to work together during an "
		       "upgrade.",
		.remedy = "Upgrade the outdated nodes.",
		.judge = judge_same, .finding = "corosync", .level = CHECK_WARN,
	},
	{
		.id = "inventory.libvirt",
		.title = "the nodes run the same libvirt",
		.why = "VMs can migrate to a newer version, but not always back.",
		.remedy = "Upgrade the outdated nodes.",
		.judge = judge_same, .finding = "libvirt", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.libvirt-settings",
		.title = "libvirt runs guests in the same way on all nodes",
		.why = "Otherwise the destination may reject a migrating VM, or deny it access to "
		       "its disks.",
		.remedy = "Make these lines of /etc/libvirt/qemu.conf the same on all nodes "
			  "('default' means that the line is absent), and restart libvirtd; VMs "
			  "keep running.",
		.judge = judge_same, .finding = "libvirt-setting", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.roles",
		.title = "the role groups have the same members on all nodes",
		.why = "Otherwise a user loses permissions when the web page switches to another "
		       "node.",
		.remedy = "Give these groups the same members in /etc/group of all nodes.",
		.judge = judge_same, .finding = "role", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.host-uuid",
		.title = "libvirt can tell the nodes apart",
		.why = "libvirt refuses to migrate a VM between hosts with the same UUID, and some "
		       "vendors give all their machines the same one.",
		.remedy = "On each of these nodes, run uuidgen to get a new UUID. Enter it as "
			  "host_uuid = \"…\" in /etc/libvirt/libvirtd.conf and restart libvirtd. "
			  "If you use virtqemud, edit virtqemud.conf and restart virtqemud.",
		.judge = judge_distinct, .finding = "host-uuid", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "inventory.qemu",
		.title = "the nodes run the same QEMU",
		.why = "VMs can migrate to a newer version, but not always back.",
		.remedy = "Upgrade the outdated nodes.",
		.judge = judge_same, .finding = "qemu", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.machines",
		.title = "the nodes support the same machine types",
		.why = "A VM can only run on nodes that support its machine type.",
		.remedy = "Install the same QEMU on all nodes.",
		.judge = judge_set, .finding = "machines", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.uefi",
		.title = "all nodes, or none, have UEFI for guests",
		.why = "A UEFI VM starts only on nodes that have UEFI firmware for guests.",
		.remedy = "Install ovmf on the nodes that lack it.",
		.judge = judge_same, .finding = "uefi", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "inventory.guest-firmware",
		.title = "the nodes have the same UEFI firmware files for guests",
		.why = "A VM needs the firmware file that it booted with, so it cannot start on or "
		       "migrate to a node that lacks the file.",
		.remedy = "Install the same version of ovmf on all nodes.",
		.judge = judge_set, .finding = "guest-firmware", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.vm-firmware",
		.title = "each node has the firmware files of the VMs that it may have to run",
		.why = "A VM does not start if its <loader> or <nvram template> file is missing.",
		.remedy = "On that node, install the package that provides the file, or copy the "
			  "file from another node.",
		.judge = judge_trouble, .finding = "vm-firmware", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "inventory.adapters",
		.title = "adapters of the same kind have the same firmware",
		.why = "Different firmware can cause network and storage faults on a single node, "
		       "which are hard to diagnose.",
		.remedy = "Update all of them to the vendor's latest firmware.",
		.judge = judge_same, .finding = "adapter", .level = CHECK_WARN,
	},
	{
		.id = "inventory.queues",
		.title = "network cards and their queues",
		.why = "With a single queue, one CPU handles all the traffic of a fast network "
		       "card.",
		.remedy = "ethtool -L CARD combined N",
		.judge = judge_same, .finding = "queues", .level = CHECK_PASS,
		.unit = " queues",
	},
	{
		.id = "inventory.memory",
		.title = "memory",
		.why = "If a large node fails, its VMs may not fit on the other nodes; clusterctl "
		       "headroom shows whether they do.",
		.remedy = "",
		.judge = judge_same, .finding = "memory", .level = CHECK_PASS, .unit = " MiB",
		.of_hosts = true,
	},
	{
		.id = "inventory.huge-pages",
		.title = "huge pages",
		.why = "A VM that uses huge pages starts only on nodes that have them.",
		.remedy = "",
		.judge = judge_same, .finding = "huge-pages", .level = CHECK_PASS, .unit = " MiB",
		.of_hosts = true,
	},
	{
		.id = "inventory.numa",
		.title = "NUMA nodes",
		.why = "A VM that is larger than one NUMA node runs more slowly.",
		.remedy = "",
		.judge = judge_same, .finding = "numa", .level = CHECK_PASS, .of_hosts = true,
	},
	{
		.id = "inventory.time-zone",
		.title = "the nodes are in the same time zone",
		.why = "Otherwise logs are hard to compare, and guests whose clock uses local time "
		       "get a different time on another node.",
		.remedy = "timedatectl set-timezone ZONE",
		.judge = judge_same, .finding = "time-zone", .level = CHECK_WARN,
	},

	{
		.id = "cpu.vendor",
		.title = "the CPUs are from the same vendor",
		.why = "A running VM can only migrate between CPUs from the same vendor.",
		.remedy = "Keep enough nodes of each vendor for the VMs that run there.",
		.judge = judge_same, .finding = "cpu-vendor", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "cpu.addresses",
		.title = "how much memory the CPUs can address",
		.why = "VMs get the smallest address width of all nodes, so that they can migrate "
		       "to any node. The width limits a VM's memory: 40 bits can address 1 TiB.",
		.remedy = "",
		.judge = judge_same, .finding = "cpu-addresses", .level = CHECK_PASS,
		.unit = " bits", .of_hosts = true,
	},
	{
		.id = "cpu.baseline",
		.title = "the CPU model that VMs get",
		.why = "This is the best model that all nodes support, so that VMs can migrate to "
		       "any node.",
		.remedy = "",
		.judge = judge_same, .finding = "cpu-baseline", .level = CHECK_PASS,
		.of_hosts = true,
	},
	{
		.id = "cpu.left-out",
		.title = "CPU features that VMs do not get",
		.why = "These features are missing on some nodes, or prevent migration. With "
		       "cpu=off a VM gets all features of its node, and can migrate only to nodes "
		       "that have them too.",
		.remedy = "",
		.judge = judge_same, .finding = "cpu-left-out", .level = CHECK_PASS,
		.of_hosts = true,
	},
	{
		.id = "cpu.moves",
		.title = "each running VM can migrate to another node",
		.why = "Otherwise the VM cannot be moved away before its node is powered off.",
		.remedy = "clusterctl why-not VM NODE shows what prevents the migration.",
		.judge = judge_trouble, .finding = "stuck", .level = CHECK_WARN, .of_hosts = true,
	},

	{
		.id = "fencing.answer",
		.title = "each node's fence devices respond to two other nodes",
		.why = "The VMs of a lost node start elsewhere only after the node is confirmed to "
		       "be powered off.",
		.remedy = "Run clusterctl fence test DEVICE NODE for details, and make sure that "
			  "all nodes can reach the device's address.",
		.judge = judge_trouble, .finding = "fence", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "fencing.own",
		.title = "no fence device is known to point at the wrong machine",
		.why = "Otherwise, when the node is lost, its device powers off a healthy machine "
		       "and the lost node is not fenced.",
		.remedy = "Point each node's fence device at that node's own BMC or virtual "
			  "machine: run clusterctl fence set DEVICE with ip=ADDRESS or --node "
			  "NODE=PLUG.",
		.judge = judge_trouble, .finding = "fence-owner", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "fencing.switched",
		.title = "the fence devices powered off their nodes when tested",
		.why = "A device that responds may still fail to cut the power, or power off the "
		       "wrong machine.",
		.remedy = "Fix the device, and add it again if it controls the wrong machine. Then "
			  "drain the node and run clusterctl validate fencing --switch NODE.",
		.judge = judge_tried, .finding = "switched", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "fencing.proofs",
		.title = "there are two ways to prove that a node is off",
		.why = "A BMC loses power together with its machine, and then cannot confirm that "
		       "the machine is off.",
		.remedy = "Give each node two of these fencing methods: its BMC, a switched power "
			  "strip (clusterctl fence add), or its own watchdog (fence.self=yes, "
			  "which needs three voters).",
		.judge = judge_proofs, .finding = "proof",
	},

	{
		.id = "storage.volumes",
		.title = "each node can use its volumes",
		.why = "A VM starts only where its disks are.",
		.remedy = "clusterctl volume show VOLUME shows the cause.",
		.judge = judge_trouble, .finding = "volume", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.state",
		.title = "the volumes in use have no problems",
		.why = "A volume that survives one fault may not survive a second.",
		.remedy = "Run clusterctl volume show VOLUME for details.",
		.judge = judge_trouble, .finding = "volume-state", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.space",
		.title = "the volumes have enough free space",
		.why = "VMs are paused when they write to a full volume.",
		.remedy = "Delete unneeded files, move disks to another volume, or grow the volume "
			  "with clusterctl volume grow.",
		.judge = judge_most, .finding = "volume-full", .unit = " % full",
		.warn = 90, .fail = 100, .of_hosts = true,
	},
	{
		.id = "storage.shared",
		.title = "each node reads what the others write",
		.why = "If the same path leads to different storage on each node, VMs lose their "
		       "disks when they move.",
		.remedy = "Run ls on two nodes to check that the volume has the same files, and "
			  "mount the same storage on both.",
		.judge = judge_trouble, .finding = "volume-heard", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.latency",
		.title = "how long a small write takes",
		.why = "Databases in VMs wait for every such write.",
		.remedy = "",
		.judge = judge_same, .finding = "volume-pace", .level = CHECK_PASS,
		.of_hosts = true,
	},
	{
		.id = "storage.slow",
		.title = "99 of 100 writes complete in less than half a second",
		.why = "VMs stall during slow writes, and their file systems may time out.",
		.remedy = "Find out what keeps the array or the storage network busy; the usual "
			  "cause is a backup, or a failing disk in the array.",
		.judge = judge_most, .finding = "volume-slow", .unit = " ms at the 99th percentile",
		.warn = 500, .of_hosts = true,
	},
	{
		.id = "storage.answer",
		.title = "every node reports which disks it sees",
		.why = "The checks below cover only disks that a node reported.",
		.remedy = "Check that node's kernel log for a hung disk or path, then run the "
			  "validation again.",
		.judge = judge_trouble, .finding = "storage-answer", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.luns",
		.title = "each node sees the LUNs of its volumes under the same WWID",
		.why = "A different WWID may mean a different LUN, on which VMs would find the "
		       "wrong disks.",
		.remedy = "Configure the array to present the same LUN to all nodes; clusterctl "
			  "volume devices shows what they see.",
		.judge = judge_trouble, .finding = "lun", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "storage.foreign",
		.title = "nothing outside the cluster uses the volumes' LUNs",
		.why = "A second cluster that writes to a LUN destroys the data on it.",
		.remedy = "Find out which other machines the array presents this LUN to, and "
			  "remove their access.",
		.judge = judge_trouble, .finding = "lun-foreign", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.size",
		.title = "each LUN has the same size on all nodes",
		.why = "A node that sees a smaller LUN cannot use the volume after it has grown.",
		.remedy = "Run clusterctl volume grow VOLUME to make all nodes read the size "
			  "again.",
		.judge = judge_same, .finding = "lun-size", .unit = " MiB", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.paths",
		.title = "every path to a volume works",
		.why = "A path that is down cannot take over when the other one fails.",
		.remedy = "Check the cable, the switch and the array port; lsscsi and multipath "
			  "-ll show the paths.",
		.judge = judge_trouble, .finding = "lun-lost", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.two-paths",
		.title = "there are two paths to each volume",
		.why = "With a single path, restarting a switch disconnects all VMs from their "
		       "disks.",
		.remedy = "Give the node a second path to the array through another switch, and "
			  "run multipathd. With iSCSI you can instead use a bond that is connected "
			  "to two switches.",
		.judge = judge_least, .finding = "lun-paths", .unit = " path", .warn = 1,
		.of_hosts = true,
	},
	{
		.id = "storage.timers",
		.title = "all nodes have the same LUN timeouts",
		.why = "Otherwise, when the array is briefly unavailable, VMs get errors on some "
		       "nodes but not on others.",
		.remedy = "Use the same udev rules and the same iscsid.conf on all nodes.",
		.judge = judge_same, .finding = "lun-timers", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.cache",
		.title = "all nodes agree on whether a LUN has a write cache",
		.why = "A node that is unaware of the cache never flushes it, so data that VMs "
		       "consider safe is lost if the array loses power.",
		.remedy = "Check /sys/block/DISK/queue/write_cache, and any udev rules that change "
			  "it.",
		.judge = judge_same, .finding = "lun-cache", .level = CHECK_FAIL,
		.of_hosts = true,
	},
	{
		.id = "storage.abort",
		.title = "the arrays can abort a lost node's pending writes",
		.why = "Without PREEMPT AND ABORT the LUN is reset when a node is cut off, which "
		       "briefly interrupts all other nodes.",
		.remedy = "Ask the array's vendor for newer firmware. Among Linux targets, LIO "
			  "supports this and tgt does not.",
		.judge = judge_trouble, .finding = "lun-abort", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "storage.reservations",
		.title = "a node that is cut off can no longer write (tested with --device)",
		.why = "Failover relies on this; otherwise two instances of a VM could write to "
		       "the same disk.",
		.remedy = "Do not create volumes on this array until the vendor has fixed its type "
			  "5 persistent reservations (SPC-3).",
		.judge = judge_trouble, .finding = "pair", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "storage.owners",
		.title = "each node can own a volume (tested with --move-owners)",
		.why = "When a volume's owner fails, VMs wait until another node has cut the "
		       "failed node off from the volume.",
		.remedy = "Look for the cause in clusterctl volume show VOLUME, and in the "
			  "clusterd journal on that node.",
		.judge = judge_trouble, .finding = "owner", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "storage.owners-late",
		.title = "writes take less than half a second while the owner changes",
		.why = "VMs stall for as long as a write takes.",
		.remedy = "If the check storage.slow also warns, the array or the storage network "
			  "is generally busy; otherwise repeat the test.",
		.judge = judge_most, .finding = "owner-late", .unit = " slow writes", .warn = 1,
		.of_hosts = true,
	},
	{
		.id = "storage.untried",
		.title = "no requested test was skipped",
		.why = "A test that passes for two nodes, or for one volume, may still fail for "
		       "the others.",
		.remedy = "Fix the reported problem and repeat the test. If the test of a LUN was "
			  "skipped for one pair of nodes, it was also skipped for the remaining "
			  "pairs.",
		.judge = judge_trouble, .finding = "untried", .level = CHECK_WARN,
		.of_hosts = true,
	},

	{
		.id = "network.answer",
		.title = "every node reports its connections to the others",
		.why = "The checks below cover only connections that a node reported.",
		.remedy = "Run the validation again when that node is less busy, and make sure "
			  "that it has the same clusterd version as the others.",
		.judge = judge_trouble, .finding = "network-answer", .level = CHECK_WARN,
	},
	{
		.id = "network.links",
		.title = "every node is reachable on every link",
		.why = "A link that is down cannot take over when the other one fails.",
		.remedy = "Check the cable, the switch and the addresses in corosync.conf; "
			  "corosync-cfgtool -n shows the links.",
		.judge = judge_trouble, .finding = "link", .level = CHECK_FAIL,
	},
	{
		.id = "network.two-links",
		.title = "the nodes have two links to each other, or one link over two NICs",
		.why = "With a single link, restarting a switch splits the cluster. Links on the "
		       "same NIC count as one.",
		.remedy = "Give each node a second address on another switch: run clusterctl node "
			  "set NODE link=FIRST,SECOND, or edit corosync.conf if you maintain it "
			  "yourself.",
		.judge = judge_least, .finding = "links", .unit = " link", .warn = 1,
	},
	{
		.id = "network.latency",
		.title = "network latency is far below the token timeout",
		.why = "A node is lost when the Corosync token does not arrive in time.",
		.remedy = "Find out what keeps the network busy. If clusterd generates "
			  "corosync.conf, do not edit it: a longer token timeout can only be "
			  "chosen when the cluster is created (clusterctl create --profile TIME). "
			  "If you maintain the file yourself, increase totem.token on all nodes.",
		.judge = judge_latency, .finding = "latency", .warn = 10,
	},
	{
		.id = "network.gaps",
		.title = "no message is delayed by half the token timeout or more",
		.why = "After two such delays in a row, a healthy node counts as lost.",
		.remedy = "Find out what keeps the network or that node busy. If clusterd "
			  "generates corosync.conf, do not edit it: a longer token timeout can "
			  "only be chosen when the cluster is created (clusterctl create --profile "
			  "TIME). If you maintain the file yourself, increase totem.token on all "
			  "nodes.",
		.judge = judge_gap, .finding = "gap", .warn = 2,
	},
	{
		.id = "network.loss",
		.title = "no packets are lost between the nodes",
		.why = "Lost packets must be resent, which slows down migrations and volumes, and "
		       "can make the node drop out of the cluster.",
		.remedy = "Check the error counters of the network card (ip -s link) and the "
			  "switch port, and replace the cable.",
		.judge = judge_loss, .finding = "loss", .unit = " of 1000 packets are lost",
		.warn = 15, .fail = 100,
	},
	{
		.id = "network.pings",
		.title = "the nodes can ping each other 100 times a second",
		.why = "Without pings, packet loss cannot be measured.",
		.remedy = "Make sure that no firewall limits pings between the nodes. If none "
			  "does, check the error counters of the network card (ip -s link) and the "
			  "switch port, and the network load.",
		.judge = judge_loss, .finding = "pings", .unit = " of 1000 pings get no reply",
		.warn = 1,
	},
	{
		.id = "network.mtu",
		.title = "each link has the same MTU between all nodes",
		.why = "Otherwise large packets are dropped, and connections that work in tests "
		       "hang under load.",
		.remedy = "Give all network cards and switch ports of that link the same MTU.",
		.judge = judge_mtu, .finding = "mtu", .level = CHECK_FAIL,
	},
	{
		.id = "network.bridges",
		.title = "the nodes have the same bridges",
		.why = "A VM that is connected to a bridge can only run on nodes that have that "
		       "bridge.",
		.remedy = "Create the missing bridges, or restrict each VM to suitable nodes with "
			  "clusterctl vm set NAME owners=NODES.",
		.judge = judge_set, .finding = "bridges", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "network.networks",
		.title = "the nodes have the same libvirt networks",
		.why = "A VM that is connected to a libvirt network can only run on nodes where "
		       "that network is active.",
		.remedy = "Run virsh net-define, net-start and net-autostart on the nodes that "
			  "lack the network.",
		.judge = judge_set, .finding = "networks", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "network.bridge-ways",
		.title = "bridges with the same name have the same MTU and VLAN",
		.why = "Otherwise a migrated VM ends up in a different network, or its large "
		       "packets are dropped.",
		.remedy = "Configure the bridge as on the other nodes. To compare them, run "
			  "'bridge link' and 'ip -d link'.",
		.judge = judge_same, .finding = "bridge", .level = CHECK_WARN, .of_hosts = true,
	},
	{
		.id = "network.ports",
		.title = "the required ports are open between the nodes",
		.why = "Otherwise VMs cannot migrate from or to a node when they have to.",
		.remedy = "Open these ports between the nodes (validate.md lists all ports). If a "
			  "connection is refused, make sure that libvirt listens on that node: "
			  "through libvirtd-tls.socket, virtproxyd-tls.socket (with virtqemud), or "
			  "sshd (with qemu+ssh).",
		.judge = judge_ports, .finding = "port", .level = CHECK_FAIL, .of_hosts = true,
	},
	{
		.id = "network.speed",
		.title = "the migration network transfers 100 MB/s or more",
		.why = "Otherwise a VM with 32 GiB of memory takes more than five minutes to "
		       "migrate.",
		.remedy = "Check the speed of the network cards (ethtool CARD) and switch ports, "
			  "or set migration.network to a faster network. If nothing was measured, "
			  "open TCP port 16523 between the nodes.",
		.judge = judge_speed, .finding = "speed", .warn = 95,
		.of_hosts = true,
	},
	{
		.id = "network.encryption",
		.title = "encryption keeps up with the migration network",
		.why = "Otherwise migrations are slower than the link allows, and busy guests are "
		       "slowed down more.",
		.remedy = "With QEMU 10 (Debian 13) on both nodes, a large VM gets up to 8 "
			  "channels, or as many as migration.channels says. Otherwise accept the "
			  "speed, and set migration.bandwidth_mib_s to that figure in MiB/s.",
		.judge = judge_trouble, .finding = "encryption", .level = CHECK_WARN,
		.of_hosts = true,
	},
	{
		.id = "network.names",
		.title = "the nodes' names resolve to their addresses",
		.why = "Otherwise anyone who connects to a node by name reaches the wrong machine.",
		.remedy = "Correct /etc/hosts on that node, or the DNS records.",
		.judge = judge_names, .finding = "name", .level = CHECK_WARN,
	},
	{
		.id = "network.twins",
		.title = "no other machine uses a node's IP address",
		.why = "Otherwise some of the node's traffic goes to the other machine.",
		.remedy = "Find the machine by its MAC address in the switch's table, and give it "
			  "a different IP address.",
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

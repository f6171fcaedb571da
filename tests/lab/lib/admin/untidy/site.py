# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster whose nodes have a system disk that can fail, a watchdog, and no KVM."""
import re
from typing import Any

from campaign_oracle import CRASH

from ..finding import Finding
from ..site import Site

STATE = "/var/lib/clusterd"
SYSTEM_DISK = "/run/system"
IMAGE = "/var/system.ext4"
# As hide_kvm of planted_cpu.sh. VMs from specs are then emulated, and a node reports the CPU that its guests get.
HIDE_KVM = """[ -c /dev/kvm ] || exit 0
mkdir /run/lab/dev
tar -C /dev -c --one-file-system --exclude=./kvm . | tar -C /run/lab/dev -x
mount --bind /dev/pts /run/lab/dev/pts
mount --bind /dev/shm /run/lab/dev/shm
mount --rbind /run/lab/dev /dev"""
# The exit at a failed write, and that of a start on such a disk.
DISK_EXIT = re.compile(r"^clusterd, pid \d+, ended with status (74|78)$")


class UntidySite(Site):
    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.failed_disks: set[str] = set()  # the nodes whose system disk has ever failed

    def mount_system_disk(self, node: str) -> None:
        """The store moves there at the first call. A loop device that is new since the node's boot is only in the machine's /dev."""
        self.execute(node, "sh", "-ec", f"""mkdir -p {SYSTEM_DISK} /run/devices
            [ -e /run/devices/null ] || mount --bind /dev /run/devices
            [ -e {IMAGE} ] || mkfs.ext4 -q -N 1024 -J size=4 {IMAGE} 1500M
            device=$(losetup --find)
            [ -e $device ] || cp -a /run/devices/${{device#/dev/}} /dev
            mount -o loop,nobarrier {IMAGE} {SYSTEM_DISK}
            [ -e {SYSTEM_DISK}/state ] || cp -a {STATE} {SYSTEM_DISK}/state
            mount --bind {SYSTEM_DISK}/state {STATE}""").check_returncode()

    def prepare(self, node: str) -> None:
        super().prepare(node)
        is_first = not self.here(IMAGE, node).exists()
        if is_first:
            self.lab.run("service", node, "stop", "clusterd")
        self.mount_system_disk(node)
        self.execute(node, "sh", "-ec", HIDE_KVM).check_returncode()
        # A connection to a port that is dropped then fails after 7 s, and not after two minutes.
        self.execute(node, "sysctl", "-qw", "net.ipv4.tcp_syn_retries=2").check_returncode()
        self.lab.run("service", node, "restart", "libvirtd")
        self.lab.run("service", node, "start", "watchdog")
        if is_first:
            self.lab.run("service", node, "start", "clusterd")

    def no_crash(self) -> None:
        for node, log in zip(self.nodes, self.logs):
            for line in filter(CRASH.search, log.lines()):
                if not (node in self.failed_disks and DISK_EXIT.search(line)):
                    raise Finding("crash", f"{log.path.relative_to(self.lab.dir)}: {line}")

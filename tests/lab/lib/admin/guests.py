# SPDX-License-Identifier: GPL-2.0-or-later
"""The guests (guest/servant.c) as they really are, seen without clusterd: libvirt's files, their ticks and their answers."""
import functools
import itertools
import subprocess
import tempfile
import time
import xml.etree.ElementTree as xml
from pathlib import Path

from benchlib import Tail

from . import inside
from .finding import Finding

BLOCK = 4096
# The guest's program and its canary are in the first blocks of its first disk, so those of no disk are compared.
FIRST_BLOCK = 5
BLOCKS_AT_ONCE = 64  # in one request of the servant
MIXED = 0xffffffff
ANSWER_S = 30
ORDERS = "lab.orders"
NUMBERS = itertools.count(1)

DEFINITION = """<domain type='qemu'>
  <name>{name}</name>
  <memory unit='MiB'>16</memory>
  <vcpu current='1'>2</vcpu>
  <os><type arch='x86_64' machine='pc'>hvm</type></os>
  <features><acpi/></features>
  <on_crash>{on_crash}</on_crash>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='{form}' cache='none'/><source file='{path}'/><target dev='vda' bus='virtio'/>
    </disk>
    <controller type='usb' model='none'/>
    <console type='udp'><source mode='connect' host='10.78.0.254' service='7000'/><target type='virtio'/></console>
    <channel type='unix'><target type='virtio' name='{agent}'/><address type='virtio-serial' port='1'/></channel>
    <channel type='unix'><target type='virtio' name='{orders}'/><address type='virtio-serial' port='2'/></channel>
    <panic model='isa'/>
    <video><model type='none'/></video>
    <memballoon model='none'/>
    {devices}
  </devices>
</domain>
"""


def definition(name, path, form, has_agent, on_crash, devices):
    return DEFINITION.format(name=name, path=path, form=form, on_crash=on_crash, devices="".join(devices), orders=ORDERS,
                             agent="org.qemu.guest_agent.0" if has_agent else "lab.unused")


@functools.cache
def program(on_emulated_node):
    """The beginning of a disk that boots."""
    source = Path(__file__).resolve().parents[2] / "guest/servant"
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["gcc", "-m32", "-march=i586", "-Os", "-ffreestanding", "-nostdlib", "-static", "-no-pie", "-fno-pic",
                        "-fno-stack-protector", "-fno-asynchronous-unwind-tables", "-fcf-protection=none",
                        "-fno-tree-loop-distribute-patterns", "-fno-reorder-functions", "-o", "servant.elf",
                        "-Wl,-N,-Ttext=0x7c00,-Tbss=0x100000,--build-id=none,--no-warn-rwx-segments",
                        *["-DON_EMULATED_NODE"] * on_emulated_node, f"{source}.S", f"{source}.c"], cwd=folder, check=True)
        subprocess.run(["objcopy", "-O", "binary", "-j", ".text", "-j", ".rodata", "-j", ".data", "servant.elf", "servant.raw"],
                       cwd=folder, check=True)
        code = Path(folder, "servant.raw").read_bytes()
    assert len(code) <= (FIRST_BLOCK - 1) * BLOCK
    return code


def stamps_of(image):
    """The content of a raw image, as a guest would tell it."""
    blocks = (image[at:at + BLOCK] for at in range(FIRST_BLOCK * BLOCK, len(image), BLOCK))
    return tuple(int.from_bytes(block[:4], "little") if block == block[:4] * (BLOCK // 4) else MIXED for block in blocks)


class Silent(Exception):
    """A guest does not answer."""


class Running:
    """One QEMU process, by the status file of libvirt. It has no socket if its guest is not the servant."""

    def __init__(self, site, node, path, status_xml):
        status = xml.fromstring(status_xml)
        domain = status.find("domain")
        self.site, self.node, self.path, self.state = site, node, path, status.get("state")
        self.key, self.name = site.prefix + domain.findtext("uuid"), site.prefix + domain.findtext("name")
        self.socket = next((channel.find("source").get("path")
                            for channel in domain.iterfind("devices/channel") if channel.find("target").get("name") == ORDERS), None)
        self.slots = {disk.find("target").get("dev"): int(disk.find("address").get("slot", "0"), 16)
                      for disk in domain.iterfind("devices/disk[@device='disk']") if disk.find("readonly") is None}
        self.macs = sorted(mac.get("address") for mac in domain.iterfind("devices/interface/mac"))
        self.cd = next((source.get("file") for source in domain.iterfind("devices/disk[@device='cdrom']/source")), None)

    def ask(self, order, limit_s=ANSWER_S):
        """Returns the words of its answer, or None if it has refused. An order without an answer may still be carried out."""
        try:
            words = self.site.call(self.node, inside.ask_guest, self.socket, self.path, next(NUMBERS), order, limit_s * self.site.pace)
        except OSError as error:
            raise Silent(f"{self.name}: {error}") from error
        if not words:
            raise Silent(f"{self.name} does not answer")
        return words[:-1] if words[-1] == "ok" else None

    def vitals(self, limit_s):
        """Returns its boot, the seconds by which its clock is behind, and whether it is frozen."""
        asked_s = time.time()
        boot, clock_s, frozen = self.ask("state", limit_s)
        return boot, asked_s - int(clock_s), frozen == "1"

    def read(self, target):
        runs = self.ask(f"read {self.slots[target]}")
        if runs is None:
            raise Finding("data", f"the guest {self.name} cannot read {target}", self.name)
        return tuple(int(stamp) for stamp, count in (run.split("*") for run in runs) for _ in range(int(count)))


class Ticks:
    """Each QEMU process of a guest must fall silent for good before the next one speaks, as for `lab writers`."""

    def __init__(self, folder):
        self.folder, self.tails, self.processes = folder, {}, {}

    def check(self):
        for log in self.folder.glob("*-*.log"):
            processes = self.processes.setdefault(log, [])
            for line in self.tails.setdefault(log, Tail(log)).lines():
                _, address, uuid, boot, _, _, strange, port = line.split()
                if processes[-1:] != [(address, port)]:
                    if (address, port) in processes:
                        raise Finding("twice", f"the guest {uuid} has run twice at the same time: {line}")
                    processes.append((address, port))
                if strange != "0":
                    raise Finding("twice", f"boot {boot} of the guest {uuid} has found foreign bytes on its disk: {line}")

# SPDX-License-Identifier: GPL-2.0-or-later
"""The running guests as they really are, seen without clusterd: libvirt's files, their ticks and their shells."""
import hashlib
import os
import re
import select
import time
import tty
import xml.etree.ElementTree as xml

from campaign_oracle import Wrong

BLOCK = 4096
# The ticking guest keeps its canary in the first block of its first disk, so no first block is compared.
SKIP = BLOCK
ANSWER_S = 60


def digest(content):
    return hashlib.md5(content[SKIP:]).hexdigest()


class Running:
    """One QEMU process, by the status file of libvirt."""

    def __init__(self, lab, node, path):
        status = xml.parse(path).getroot()
        domain = status.find("domain")
        self.node, self.life = node, (lab.init(node), status.get("pid"))
        self.uuid, self.name = domain.findtext("uuid"), domain.findtext("name")
        self.console = f"{lab.root(node)}{domain.find('devices/serial/source').get('path')}"
        self.slots = {disk.find("target").get("dev"): int(disk.find("address").get("slot"), 16)
                      for disk in domain.iterfind("devices/disk[@device='disk']")}
        self.macs = sorted(mac.get("address") for mac in domain.iterfind("devices/interface/mac"))
        self.cd = next((source.get("file") for source in domain.iterfind("devices/disk[@device='cdrom']/source")), None)


def all_running(lab, nodes):
    found = []
    for node in filter(lab.is_on, nodes):
        for path in (lab.root(node) / "run/libvirt/qemu").glob("*.xml"):
            try:
                found.append(Running(lab, node, path))
            except (OSError, AttributeError, xml.ParseError):
                pass  # it is beginning or ending
    return found


def last_tick(lab, uuid):
    """(ms of arrival, node, boot), or None."""
    try:
        with open(lab.tick_log(uuid), "rb") as log:
            log.seek(max(0, log.seek(0, os.SEEK_END) - 400))
            words = log.read().decode().split("\n")[-2].split()
        return int(words[0]), "n" + words[1].rsplit(".", 1)[1], words[3]
    except (OSError, IndexError):
        return None


class Shells:
    """The shells on the guests' serial ports. Each stays open, because QEMU takes a second to notice a new reader."""

    def __init__(self):
        self.open, self.asked = {}, 0

    def port(self, guest):
        life, port = self.open.get(guest.uuid, (None, None))
        if life != guest.life:
            if port is not None:
                os.close(port)
                del self.open[guest.uuid]
            port = os.open(guest.console, os.O_RDWR | os.O_NOCTTY | os.O_NONBLOCK)
            tty.setraw(port)
            self.open[guest.uuid] = guest.life, port
        return port

    def send(self, guest, command):
        os.write(self.port(guest), f"\n{command}\n".encode())

    def ask(self, guest, command, limit_s=ANSWER_S):
        """The output of a command that can be repeated. A shell that is still starting swallows its input."""
        self.asked += 1
        answer = re.compile(rf"<{self.asked}:([^$]*?):{self.asked}>")
        end, heard = time.monotonic() + limit_s, ""
        while time.monotonic() < end:
            self.send(guest, f'echo "<{self.asked}:$({command}):{self.asked}>"')
            again = min(end, time.monotonic() + 10)
            while select.select([self.port(guest)], [], [], max(0, again - time.monotonic()))[0]:
                part = os.read(self.port(guest), 65536)
                if not part:
                    raise OSError("its QEMU has ended")
                heard += part.decode("ascii", "replace")
                if found := answer.search(heard):
                    return found[1].strip()
        raise Wrong(f"the guest {guest.name} does not answer on its console: {heard[-200:]!r}")

    @staticmethod
    def on_disk(guest, target, command):
        """Linux names disks in the order in which it finds them, so the slot tells which one is meant."""
        return (f"cd /sys/bus/pci/devices/0000:00:{guest.slots[target]:02x}.0/virtio*/block/* && "
                f"d=/dev/${{PWD##*/}} && {command}")

    def read(self, guest, target):
        """The digest of a disk as the guest reads it, past its own cache."""
        return self.ask(guest, self.on_disk(
            guest, target, f"dd if=$d bs=256k iflag=direct,skip_bytes skip={SKIP} status=none | busybox md5sum"))[:32]

    def write(self, guest, target, block, text, limit_s):
        return self.ask(guest, self.on_disk(
            guest, target, f"echo {text} | dd of=$d bs={BLOCK} seek={block} conv=sync,fsync status=none && echo ok"),
            limit_s) == "ok"

    def close(self):
        for _, port in self.open.values():
            os.close(port)
        self.open = {}

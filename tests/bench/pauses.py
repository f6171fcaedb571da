# SPDX-License-Identifier: GPL-2.0-or-later
"""The part `--pauses` of the bench migrate: a guest's silence in a migration, and its profile.

Three equal guests take turns: one of the cluster, one of virsh, and one of bare QEMU. The two
that wait are paused. All stamps are wall-clock milliseconds.
"""
import contextlib
import json
import os
import re
import socket
import subprocess
import time
from collections.abc import Iterator
from datetime import datetime
from xml.etree import ElementTree

from benchlib import Lab, Tail, median, now_ms, say, seconds, wait_for

NODES = ["n1", "n2"]
BOOT_S = 900
Stamps = dict[str, float]


def event_name(event: str, data: dict) -> str | None:
    """Returns the profile's name for an event of QEMU, or None if the profile omits it."""
    if event == "MIGRATION" and data["status"] in ("active", "device", "completed"):
        return f"qemu {data['status']}"
    return f"qemu {event.lower()}" if event in ("STOP", "RESUME", "SHUTDOWN") else None


class Events:
    """The events of all QEMUs and of libvirt on one node. The listeners end with the lab."""

    def __init__(self, lab: Lab, node: str) -> None:
        self.log = Tail(lab.dir / f"events-{node}.log")
        with open(self.log.path, "ab") as log:
            for words in (["qemu-monitor-event"], ["event", "--event", "lifecycle", "--timestamp"]):
                subprocess.Popen(lab.enter(node, "virsh", *words, "--loop"), stdout=log, stderr=log,
                                 stdin=subprocess.DEVNULL)

    def take(self, name: str) -> Stamps:
        stamps = {}
        for line in self.log.lines():
            if found := re.match(rf"event (\w+) at ([\d.]+) for domain '{name}': (.*)", line):
                data = json.loads(found[3]) if found[3].startswith("{") else {}
                if what := event_name(found[1], data):
                    stamps[what] = float(found[2]) * 1000
            elif found := re.match(rf"(.*): event 'lifecycle' for domain '{name}': (\w+)", line):
                stamps[f"libvirt {found[2].lower()}"] = datetime.fromisoformat(found[1]).timestamp() * 1000
        return stamps


def by_side(source: Stamps, destination: Stamps) -> Stamps:
    return ({f"source: {what}": at for what, at in source.items()}
            | {f"destination: {what}": at for what, at in destination.items()})


class ByCluster:
    name = "clusterctl"

    def __init__(self, lab: Lab, xml: str) -> None:
        self.lab = lab
        lab.ctl("vm", "add", "-", "--set", "prefer=n1", text=xml)
        wait_for("it runs", lambda: lab.vms()[self.name]["state"] == "running")
        if lab.vms()[self.name]["owner_name"] != "n1":
            lab.ctl("vm", "migrate", self.name, "n1")

    def let_run(self, _node: str, runs: bool) -> None:
        self.lab.ctl("vm", "resume" if runs else "pause", self.name)

    def move(self, how: str, source: str, to: str) -> Stamps:
        self.lab.ctl("vm", "migrate", self.name, to, f"--{how}", node=source)
        operation = max((o for o in self.lab.ask("n1", do="operations") if o["vm_name"] == self.name),
                        key=lambda o: int(o["id"]))
        if operation["text"]:
            say(operation["text"])
        return {f"cluster: {mark['what']}": int(mark["at_ms"]) for mark in operation["marks"]}

    def end(self, _node: str) -> None:
        self.lab.ctl("vm", "stop", self.name, "--force")
        self.lab.ctl("vm", "remove", self.name)


class ByVirsh:
    name = "virsh"

    def __init__(self, lab: Lab, xml: str) -> None:
        self.lab = lab
        lab.run("exec", "n1", "virsh", "create", "/dev/stdin", text=xml)

    def virsh(self, node: str, *words: str) -> None:
        subprocess.run(self.lab.enter(node, "virsh", "-q", *words), stdout=subprocess.DEVNULL, check=True)

    def let_run(self, node: str, runs: bool) -> None:
        self.virsh(node, "resume" if runs else "suspend", self.name)

    def move(self, how: str, source: str, to: str) -> Stamps:
        if how == "live":
            address = self.lab.address(to)
            self.virsh(source, "migrate", "--live", "--p2p", "--unsafe", "--tls", self.name,
                       f"qemu+tls://{address}/system", "--migrateuri", f"tcp://{address}")
            return {}
        # The nodes of a lab share one page cache. A real destination must read the storage.
        self.virsh(source, "save", "--bypass-cache", self.name, "/clusterstorage/virsh.sav")
        self.virsh(to, "restore", "/clusterstorage/virsh.sav")
        return {}

    def end(self, node: str) -> None:
        self.virsh(node, "destroy", self.name)


class Qemu:
    """A QEMU without libvirt, and its monitor."""

    def __init__(self, lab: Lab, node: str, options: list[str]) -> None:
        path = lab.dir / f"qmp-{node}"
        self.stamps: Stamps = {}
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(str(path))
            listener.listen()
            listener.settimeout(120)
            self.process = subprocess.Popen(lab.enter(node, "qemu-system-x86_64", *options, "-qmp", f"unix:{path}"))
            self.socket = listener.accept()[0]
        self.monitor = self.socket.makefile()
        path.unlink()
        self.ask("qmp_capabilities")
        self.ask("migrate-set-capabilities", {"capabilities": [{"capability": "events", "state": True}]})
        # The cluster's first limit for the pause, and libvirt's for the speed: none.
        self.ask("migrate-set-parameters", {"downtime-limit": 30, "max-bandwidth": 1 << 40})

    def read(self) -> dict:
        said = json.loads(self.monitor.readline())
        if "error" in said or said.get("data", {}).get("status") == "failed":
            raise SystemExit(f"bare QEMU: {said}")
        if what := event_name(said.get("event", ""), said.get("data", {})):
            self.stamps[what] = said["timestamp"]["seconds"] * 1000 + said["timestamp"]["microseconds"] / 1000
        return said

    def ask(self, command: str, arguments: dict | None = None, *fds: int) -> None:
        socket.send_fds(self.socket, [json.dumps({"execute": command, "arguments": arguments or {}}).encode()], fds)
        while "return" not in self.read():
            pass

    def await_event(self, what: str) -> None:
        while what not in self.stamps:
            self.read()

    def end(self) -> None:
        # QEMU may exit before it has replied.
        with contextlib.suppress(ConnectionError, json.JSONDecodeError):
            self.ask("quit")
        self.process.wait()


class ByQemu:
    """The floor: the destination is started ahead, and nothing prevents two running copies."""
    name = "qemu"

    def __init__(self, lab: Lab, xml: str) -> None:
        domain = ElementTree.fromstring(xml)
        ticks = domain.find("devices/console[@type='udp']/source").attrib
        self.lab = lab
        self.options = [
            "-nodefaults", "-display", "none", "-serial", "null", "-m", domain.findtext("memory"),
            "-accel", "kvm" if domain.get("type") == "kvm" else "tcg",
            "-kernel", domain.findtext("os/kernel"), "-initrd", domain.findtext("os/initrd"),
            "-append", domain.findtext("os/cmdline"),
            "-drive", f"file={domain.find('devices/disk/source').get('file')},format=raw,if=virtio,"
                      f"cache={domain.find('devices/disk/driver').get('cache')}",
            "-chardev", f"udp,id=ticks,host={ticks['host']},port={ticks['service']},localaddr=,localport=0",
            "-device", "virtio-serial-pci", "-device", "virtconsole,chardev=ticks"]
        self.qemu = Qemu(lab, "n1", self.options)

    def let_run(self, _node: str, runs: bool) -> None:
        self.qemu.ask("cont" if runs else "stop")

    def move(self, how: str, _source: str, to: str) -> Stamps:
        old, new = self.qemu, Qemu(self.lab, to, [*self.options, "-incoming", "defer"])
        old.stamps.clear()
        if how == "live":
            route = {"uri": f"tcp:{self.lab.address(to)}:49300"}
            new.ask("migrate-incoming", route)
            old.ask("migrate", route)
            old.await_event("qemu completed")
        else:
            image = self.lab.dir / "shared/qemu.sav"
            with subprocess.Popen(["dd", f"of={image}", "bs=1M", "iflag=fullblock", "oflag=direct", "conv=fdatasync",
                                   "status=none"], stdin=subprocess.PIPE, pipesize=1 << 20) as writer:
                old.ask("getfd", {"fdname": "image"}, writer.stdin.fileno())
                old.ask("migrate", {"uri": "fd:image"})
                old.await_event("qemu completed")
            with open(image, "rb") as file:
                new.ask("getfd", {"fdname": "image"}, file.fileno())
            new.ask("migrate-incoming", {"uri": "fd:image"})
        new.await_event("qemu resume")
        self.lab.wait_ticks(self.name, now_ms())
        stamps = by_side(old.stamps, new.stamps)
        old.end()
        self.qemu = new
        return stamps

    def end(self, _node: str) -> None:
        self.qemu.end()


Mover = ByCluster | ByVirsh | ByQemu


def boot_all(lab: Lab, guest: list[str]) -> Iterator[Mover]:
    for kind in (ByCluster, ByVirsh, ByQemu):
        born = now_ms()
        mover = kind(lab, lab.guest_xml(kind.name, *guest))
        wait_for(f"{kind.name} ticks", lambda: lab.first_tick(kind.name, born), BOOT_S, 0.5)
        mover.let_run("n1", False)
        yield mover


def move_once(lab: Lab, events: dict[str, Events], mover: Mover, how: str, turn: int) -> dict:
    source, to, name = NODES[turn % 2], NODES[1 - turn % 2], mover.name
    mover.let_run(source, True)
    lab.wait_ticks(name, now_ms() + 500)
    boot, begun = lab.ticks(name)[-1][2], now_ms()
    stamps = mover.move(how, source, to)
    took = now_ms() - begun
    # Reading the ticks at once would take a CPU from the guest that has just arrived.
    time.sleep(0.5)
    arrived = lab.wait_ticks(name, begun, not_on=source)
    if lab.ticks(name)[-1][2] != boot:
        raise SystemExit(f"the guest of {name} has rebooted")
    left = max(tick[0] for tick in lab.ticks(name) if tick[1] == source)
    stamps |= by_side(events[source].take(name), events[to].take(name))
    stamps |= {"guest: last tick": left, "guest: first tick": arrived}
    mover.let_run(to, False)
    for image in (lab.dir / "shared").glob("*.sav"):
        image.unlink()
    stopped = stamps["source: qemu stop"]
    run = {"silence_s": seconds(arrived - left), "command_s": seconds(took),
           "stopped_s": seconds(stamps["destination: qemu resume"] - stopped),
           "load": round(os.getloadavg()[0], 1)}
    say(f"{how}, {name}: {run}")
    return run | {"profile_ms": {what: round(at - stopped) for what, at in stamps.items() if at >= begun}}


def summary(runs: list[dict]) -> dict:
    profile = {what: median([run["profile_ms"].get(what) for run in runs]) for what in runs[-1]["profile_ms"]}
    return ({key: median([run[key] for run in runs]) for key in runs[0] if key != "profile_ms"}
            | {"profile_ms": dict(sorted(profile.items(), key=lambda step: step[1])), "runs": runs})


def compare(lab: Lab, guests: dict[str, list[str]], turns: int) -> dict:
    """guests has the arguments of `lab guest` for "live", for "quick", or for both."""
    events = {node: Events(lab, node) for node in NODES}
    result = {}
    for how, guest in guests.items():
        runs = {mover: [] for mover in boot_all(lab, guest)}
        for turn in range(turns):
            for mover, done in runs.items():
                done.append(move_once(lab, events, mover, how, turn))
        for mover in runs:
            lab.writers(mover.name)
            mover.end(NODES[turns % 2])
        found = {mover.name: summary(done) for mover, done in runs.items()}
        result[how] = {"times_virsh": round(found["clusterctl"]["silence_s"] / found["virsh"]["silence_s"], 2),
                       **found}
    return result

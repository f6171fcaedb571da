# SPDX-License-Identifier: GPL-2.0-or-later
"""The lab as the random administrator uses it: commands, the cluster's word on its state, and waiting for rest."""
import json
import re
import shlex
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from benchlib import BUILD, Tail, now_ms, say
from campaign import PATIENT
from campaign_faults import let_go
from campaign_oracle import CRASH, Wrong

from .guests import Shells, all_running, last_tick

NODES = ["n1", "n2", "n3"]
CLUSTERCTL = BUILD / "clusterctl/clusterctl"
VOLUMES = {"shared": "/clusterstorage/", "second": "/var/second/"}
STORE = "/var/store"
ISOS = ["one.iso", "two.iso"]
BRIDGE = "br9"
# About ten times what any step should take.
LIMIT_S = 240
# An order to a guest can be lost when another step moves it.
ORDER_S = 30
SILENT_MS = 1500
AT_REST = ("off", "run", "saved", "failed")
SETTINGS = ("tags", "notes", "priority", "no_ha", "unmanaged", "is_template", "no_balance", "drain", "possible_owners",
            "preferred_owners", "stop_timeout_s", "restart_on_shutdown", "cold_start_on_lost_save", "max_blackout_ms",
            "quick_if_needed", "apart", "spread", "together", "near", "is_windows")


@dataclass
class Answer:
    line: str
    status: int
    data: object
    text: str

    @property
    def error(self):
        return self.data.get("error", {}) if isinstance(self.data, dict) else {}

    def __str__(self):
        return f"`{self.line}` -> {self.status}: {self.text.strip()[-900:]}"


def commands_of(clusterctl):
    """All commands of a build, as its help lists them."""
    listed = subprocess.run([clusterctl, "--help"], capture_output=True, text=True, check=True).stdout
    return re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)*) {2,}", listed, re.M)


def facts_of(record, points):
    """Everything about a VM that no step may change unasked."""
    disks = [disk for disk in record["essence"]["disks"] if not disk["cdrom"]]
    backup = record["backup"] or {}
    return {
        "name": record["name"], "wanted": record["wanted"], "can_sleep": "/vmlinuz<" in record["xml"],
        "state": "asleep" if record["seen_reason"] == "asleep" else record["state"],
        "node": record["owner_name"] if record["phase"] == "run" else "",
        "memory": record["essence"]["memory_mib"], "vcpus": record["essence"]["vcpus"],
        "disks": sorted(disk["target"] for disk in disks),
        "places": {disk["target"]: next(name for name, path in VOLUMES.items() if disk["source"].startswith(path))
                   for disk in disks},
        "cd": next((disk["source"] for disk in record["essence"]["disks"] if disk["cdrom"]), None),
        "nics": sorted(re.findall(r"<mac address=.([0-9a-f:]+)", record["xml"])),
        "limits": re.findall(r"<total_iops_sec>(\d+)", record["xml"]),
        "snapshots": [snapshot["name"] for snapshot in record["snapshots"]],
        "points": points, "schedule": backup.get("schedule", ""),
        **{key: record[key] for key in SETTINGS},
    }


class Look:
    """One look at a cluster that is at rest."""

    def __init__(self, world):
        lab, via = world.lab, world.via
        self.status = world.ctl("status", quiet=True).data
        self.records = {vm["uuid"]: lab.ask(via, do="vm", name=name) for name, vm in lab.vms(via).items()}
        self.points = world.ctl("vm", "backup", "list", quiet=True).data or []
        self.running = {guest.uuid: guest for guest in all_running(lab, NODES)}
        self.vms = {uuid: facts_of(record, sorted(p["point"] for p in self.points if p["uuid"] == uuid))
                    for uuid, record in self.records.items()}
        for uuid, facts in self.vms.items():
            facts["boot"] = (last_tick(lab, uuid) or [""])[-1] if facts["state"] != "stopped" else ""
        self.cluster = {
            "drained": [node["name"] for node in self.status["nodes"] if node["drained"]],
            "halted": bool(self.status["cluster"]["halt"]), "disarmed": bool(self.status["cluster"]["disarm"]),
            "settings": {setting["name"]: setting["value"] for setting in lab.ask(via, do="settings")},
            "volumes": [volume["name"] for volume in lab.ask(via, do="volumes")],
            "fences": [fence["name"] for fence in lab.ask(via, do="fences")],
        }

    def uuid(self, name):
        return next((uuid for uuid, facts in self.vms.items() if facts["name"] == name), None)

    def vm(self, name):
        return self.vms.get(self.uuid(name))

    def record(self, name):
        return self.records.get(self.uuid(name))


class World:
    def __init__(self, lab):
        self.lab, self.shells = lab, Shells()
        self.via = NODES[0]
        self.script = []  # what was done, as lines for a shell
        self.known = commands_of(CLUSTERCTL)
        self.helps = {}
        self.logs = [Tail(lab.dir / "nodes" / node / "var/log/clusterd.log") for node in NODES]

    def set_up(self):
        for folder in (".store", ".second", "iso"):
            (self.lab.dir / "shared" / folder).mkdir(exist_ok=True)
        for node in NODES:
            self.lab.run("exec", node, "sh", "-c", f"ln -sfn /clusterstorage/.store {STORE}; "
                         "ln -sfn /clusterstorage/.second /var/second")
            self.add_bridge(node)
        for iso in ISOS:
            self.make_iso(iso)
        self.lab.change(PATIENT)
        self.lab.ctl("volume", "add", "store", f"dir:{STORE}", "--declared-shared", "--for", "backups")
        self.lab.ctl("volume", "add", "second", "dir:/var/second", "--declared-shared")
        self.lab.ctl("cluster", "backup", "disable")

    def add_bridge(self, node):
        self.lab.run("exec", node, "sh", "-c", f"ip link add {BRIDGE} type bridge 2>/dev/null; ip link set {BRIDGE} up")

    def make_iso(self, name):
        """Only the signature, by which a CD is told from a disk."""
        (self.lab.dir / "shared/iso" / name).write_bytes(bytes(32768) + b"\1CD001\1".ljust(32768, b"\0"))

    def here(self, path):
        """A node's path on this machine."""
        for there, folder in (("/var/second/", ".second/"), ("/var/store/", ".store/"), ("/clusterstorage/", "")):
            if path.startswith(there):
                return self.lab.dir / "shared" / folder / path[len(there):]
        return Path(path)

    def has_option(self, command, option):
        if command not in self.helps:
            self.helps[command] = subprocess.run([CLUSTERCTL, *command.split(), "--help"], capture_output=True,
                                                 text=True, check=False).stdout
        return f"  {option} " in self.helps[command]

    def note(self, line):
        self.script.append(line)
        say(f"   {line}")

    def ctl(self, *words, quiet=False, environment=()):
        line = shlex.join([*environment, "clusterctl", *map(str, words)])
        if not quiet:
            self.note(line)
        try:
            done = subprocess.run(self.lab.enter(self.via, "env", *environment, CLUSTERCTL, *words, "--json"),
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=LIMIT_S, check=False)
        except subprocess.TimeoutExpired as error:
            raise Wrong(f"`{line}` has not ended after {LIMIT_S} s") from error
        try:
            data = json.loads(done.stdout) if done.stdout.strip() else None
        except ValueError as error:
            raise Wrong(f"`{line}` has written no JSON document: {done.stdout[:300]}") from error
        answer = Answer(line, done.returncode, data, done.stderr)
        if done.returncode < 0 or done.returncode > 100:
            raise Wrong(f"clusterctl has crashed: {answer}")
        return answer

    def do(self, *words):
        self.note(shlex.join(["lab", *words]))
        self.lab.run(*words)

    def read_image(self, path, form):
        raw = f"/clusterstorage/.read-{time.monotonic_ns()}"
        done = subprocess.run(self.lab.enter(self.via, "qemu-img", "convert", "-U", "-f", form, "-O", "raw", path, raw),
                              capture_output=True, text=True, check=False)
        if done.returncode:
            raise Wrong(f"{path} cannot be read: {done.stderr.strip()}")
        content = self.here(raw).read_bytes()
        self.here(raw).unlink()
        return content

    # ------------------------------------------------------------ rest

    def boot_fenced(self):
        """As an administrator would, it switches on what is off, once the cluster has dealt with that."""
        for node in NODES:
            if not self.lab.is_on(node) and let_go(self.lab, self.via, node):
                self.do("start", node)
                self.add_bridge(node)

    def unrest(self, since_ms, away):
        """What is still going on, or "". A guest that is called running must tick, on that node."""
        for node in NODES:
            if node not in away and not (self.lab.is_on(node) and self.lab.node_up(node, self.via)):
                return f"{node} is not up"
        status = self.lab.ask(self.via, do="status")
        if status["operations"]:
            return f"the operation {status['operations'][0]['kind']} of {status['operations'][0]['subject']} goes on"
        qemus = sorted((guest.name, guest.node) for guest in all_running(self.lab, NODES))
        vms = self.lab.vms(self.via).values()
        for vm in vms:
            tick = last_tick(self.lab, vm["uuid"])
            if vm["phase"] not in AT_REST or vm["state"] == "unknown" or vm["op"] or (vm["backup"] or {}).get("job"):
                return f"{vm['name']} is {vm['state']} ({vm['phase']}): {vm['detail']}"
            if vm["state"] == "running" and not (tick and tick[0] > since_ms and tick[1] == vm["owner_name"]):
                return f"{vm['name']} is called running on {vm['owner_name']}, and does not tick there"
            if vm["wanted"] == "running" and vm["state"] in ("stopped", "saved") and not vm["detail"]:
                return f"{vm['name']} should run, is {vm['state']}, and nothing says why"
        recorded = sorted((vm["name"], vm["owner_name"]) for vm in vms if vm["phase"] == "run")
        return "" if qemus == recorded else f"libvirt has {qemus}, the records say {recorded}"

    def settle(self, away=()):
        """Rest counts only if it has lasted from one tick of each guest to the next."""
        begun = time.monotonic()
        since_ms, calm = now_ms(), False
        while True:
            try:
                if not away:
                    self.boot_fenced()
                why = self.unrest(since_ms, away)
            except (OSError, ValueError, RuntimeError) as error:
                why = str(error)
            if calm and not why:
                return
            if not why or "tick" not in why:
                since_ms = now_ms()
            calm = not why or (calm and "tick" in why)
            if time.monotonic() > begun + LIMIT_S:
                raise Wrong(f"no rest after {LIMIT_S} s: {why}")
            time.sleep(0.15)

    @staticmethod
    def quietly(question, *args):
        """None while no daemon answers."""
        try:
            return question(*args)
        except (OSError, ValueError, RuntimeError):
            return None

    def await_end_of_boot(self, before, name):
        """Until the guest ticks under another boot, or has been silent for a while: nothing else shows an order's end."""
        def has_ended():
            at_ms, _, boot = last_tick(self.lab, before.uuid(name)) or (0, "", "")
            return boot != before.vm(name)["boot"] or at_ms < now_ms() - SILENT_MS

        end = time.monotonic() + ORDER_S
        while not has_ended() and time.monotonic() < end:
            time.sleep(0.05)

    def no_crash(self):
        for log in self.logs:
            for line in filter(CRASH.search, log.lines()):
                raise Wrong(f"{log.path.relative_to(self.lab.dir)}: {line}")

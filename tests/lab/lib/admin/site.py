# SPDX-License-Identifier: GPL-2.0-or-later
"""One cluster of the lab. Only this file, machines.py and storage.py know what its nodes and volumes are made of."""
import contextlib
import subprocess
import xml.etree.ElementTree as xml
from pathlib import Path

from benchlib import BUILD, Tail
from campaign_oracle import CRASH

from . import inside
from .finding import Finding
from .guests import Running, Ticks

BRIDGE = "br9"
OTHER_BRIDGE = "br8"  # it comes and goes
SHARED = "/clusterstorage"
# This directory is on the volume shared in both kinds of lab.
COMMON = f"{SHARED}/shared/iso"
LOCAL = "/var/lib/libvirt/images"
OUTSIDE = "/var/outside"  # a directory of a node for what the administrator brings or takes away


class Site:
    """The names and keys of the far site's VMs begin with its prefix, so one look holds both sites."""
    shared = SHARED
    pace = 1  # everything may take so many times as long

    def __init__(self, lab, prefix, nodes, build, volumes, store):
        self.lab, self.prefix, self.nodes, self.via = lab, prefix, nodes, nodes[0]
        self.build, self.volumes, self.store = build, {**volumes, "shared": self.shared}, store
        self.old = set() if build == BUILD else set(nodes)  # the nodes that have the last release
        self.bridges = [BRIDGE, OTHER_BRIDGE]
        self.ticks = Ticks(lab.dir / "ticks")
        self.logs = [Tail(lab.dir / "nodes" / node / "var/log/clusterd.log") for node in nodes]

    def call(self, node, function, *args):
        """Calls a function of inside.py."""
        return function(str(self.lab.root(node)), *args)

    def ask(self, **request):
        return self.lab.ask(self.via, **request)

    def execute(self, node, *command, environment=None, text="", limit_s=None):
        if not self.lab.is_on(node):  # its pid may be another process's by now
            return subprocess.CompletedProcess(command, 1, "", f"{node} is off")
        return inside.run("", self.lab.enter(node, *command), environment or {}, text, limit_s)

    def clusterctl(self):
        """The program as this machine has it, and as the node has it."""
        return (self.build if self.via in self.old else BUILD) / "clusterctl/clusterctl", self.build / "clusterctl/clusterctl"

    def here(self, path, node=None):
        """The path on this machine of a file on the volume shared, or on a node's own disk. The node may be off."""
        if path.startswith(self.shared):
            return self.lab.dir / f"shared{path[len(self.shared):]}"
        return self.lab.dir / f"nodes/{node or self.via}{path}" if path.startswith("/var/") else Path(path)

    def write(self, path, data, size=None, node=None):
        if path.startswith("/var/"):
            inside.write("", str(self.here(path, node)), data, size)
        else:
            self.call(self.via, inside.write, path, data, size)

    def volume_of(self, path):
        return next((name for name, place in self.volumes.items() if path.startswith(f"{place}/")), "local")

    def files(self):
        return self.call(self.via, inside.files, list(self.volumes.values()))

    def chain(self, path):
        return self.call(self.via, inside.chain, path)

    def home_of(self, path):
        """A node that can read the image, and a value that changes with the image or one below it."""
        for node in filter(self.lab.is_on, self.nodes):
            with contextlib.suppress(FileNotFoundError):
                return node, self.call(node, inside.mark, path)
        return self.via, None

    def running(self):
        found = []
        for node in filter(self.lab.is_on, self.nodes):
            for path, status in self.call(node, inside.domains).items():
                with contextlib.suppress(AttributeError, xml.ParseError):  # it is beginning or ending
                    found.append(Running(self, node, path, status))
        return found

    def prepare(self, node):
        """Gives a node what it has lost with its power. clusterd waits for that, and so reports all of it at once."""
        self.execute(node, "sh", "-c", f"rm -f /etc/lab/clusterd.enabled; mkdir -p {LOCAL}; "
                     + "; ".join(f"ip link add {bridge} up type bridge" for bridge in self.bridges))
        if self.build != BUILD and node not in self.old:
            self.execute(node, "mount", "--bind", BUILD, self.build).check_returncode()

    def boot(self, node):
        self.lab.run("start", node)
        self.finish_boot(node)

    def finish_boot(self, node):
        self.prepare(node)
        self.lab.run("service", node, "start", "clusterd")

    def upgrade(self, node):
        self.old.remove(node)
        self.prepare(node)
        self.lab.run("service", node, "restart", "clusterd")

    def no_crash(self):
        for log in self.logs:
            for line in filter(CRASH.search, log.lines()):
                raise Finding("crash", f"{self.prefix}{log.path.relative_to(self.lab.dir)}: {line}")


class MachineSite(Site):
    shared = f"{SHARED}/shared"
    pace = 6

    def call(self, node, function, *args):
        return self.lab.call(node, function, *args)

    def execute(self, node, *command, environment=None, text="", limit_s=None):
        return self.call(node, inside.run, list(map(str, command)), environment or {}, text, limit_s)

    def prepare(self, node):
        super().prepare(node)
        self.execute(node, "modprobe", "tun")

# SPDX-License-Identifier: GPL-2.0-or-later
"""One cluster of the lab. Only this file and storage.py know that nodes are namespaces, and volumes directories."""
import os
import subprocess
import xml.etree.ElementTree as xml
from pathlib import Path

from benchlib import BUILD, Tail
from campaign_oracle import CRASH

from .finding import Finding
from .guests import Running, Ticks

BRIDGE = "br9"
SHARED = "/clusterstorage"
LOCAL = "/var/lib/libvirt/images"


class Site:
    """The names and keys of the far site's VMs begin with its prefix, so one look holds both sites."""

    def __init__(self, lab, prefix, nodes, build, volumes, store):
        self.lab, self.prefix, self.nodes, self.via = lab, prefix, nodes, nodes[0]
        self.build, self.volumes, self.store = build, {"shared": SHARED, **volumes}, store
        self.old = set() if build == BUILD else set(nodes)  # the nodes that have the last release
        self.ticks = Ticks(lab.dir / "ticks")
        self.logs = [Tail(lab.dir / "nodes" / node / "var/log/clusterd.log") for node in nodes]

    def root(self, node):
        return self.lab.root(node)

    def ask(self, **request):
        return self.lab.ask(self.via, **request)

    def execute(self, node, *command, environment=None, **more):
        return subprocess.run(self.lab.enter(node, *command), capture_output=True, text=True, check=False,
                              env={**os.environ, **(environment or {})}, **{"input": "", **more})

    def clusterctl(self):
        """The program as this machine has it, and as the node has it."""
        return (self.build if self.via in self.old else BUILD) / "clusterctl/clusterctl", self.build / "clusterctl/clusterctl"

    def here(self, path, node=None):
        """A node's path on this machine."""
        if path.startswith(SHARED):
            return self.lab.dir / f"shared{path[len(SHARED):]}"
        return self.lab.dir / f"nodes/{node or self.via}{path}" if path.startswith("/var/") else Path(path)

    def volume_of(self, path):
        return next((name for name, place in self.volumes.items() if path.startswith(f"{place}/")), "local")

    def files(self):
        """All files on the volumes for VMs, except those that the cluster hides there for its own use."""
        found = set()
        for place in self.volumes.values():
            top = str(self.here(place))
            for folder, folders, names in os.walk(top):
                folders[:] = [name for name in folders if not name.startswith(".")]
                found.update(f"{place}{folder[len(top):]}/{name}" for name in names if not name.startswith("."))
        return found

    def chain(self, path, node=None):
        """An image with those below it, by their headers. A missing one ends the list."""
        try:
            with open(self.here(path, node), "rb") as image:
                head = image.read(20)
                if head[:4] != b"QFI\xfb" or not any(head[8:16]):
                    return [path]
                image.seek(int.from_bytes(head[8:16], "big"))
                below = image.read(int.from_bytes(head[16:20], "big")).decode()
        except FileNotFoundError:
            return [path]
        return [path, *self.chain(os.path.normpath(os.path.join(os.path.dirname(path), below)), node)]

    def home_of(self, path):
        """A node that can read the image, and a value that changes with the image or one below it."""
        for node in filter(self.lab.is_on, self.nodes):
            try:
                files = [self.here(file, node).stat() for file in self.chain(path, node)]
                return node, [(file.st_ino, file.st_size, file.st_mtime_ns, file.st_ctime_ns) for file in files]
            except FileNotFoundError:
                pass
        return self.via, None

    def running(self):
        found = []
        for node in filter(self.lab.is_on, self.nodes):
            for path in (self.root(node) / "run/libvirt/qemu").glob("*.xml"):
                try:
                    found.append(Running(self, node, path))
                except (OSError, AttributeError, xml.ParseError):
                    pass  # it is beginning or ending
        return found

    def prepare(self, node):
        """Gives a node what it has lost with its power. clusterd waits for that, and so reports all of it at once."""
        self.execute(node, "sh", "-c", f"rm -f /etc/lab/clusterd.enabled; mkdir -p {LOCAL}; ip link add {BRIDGE} up type bridge")
        if self.build != BUILD and node not in self.old:
            self.execute(node, "mount", "--bind", BUILD, self.build).check_returncode()

    def boot(self, node):
        self.lab.run("start", node)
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

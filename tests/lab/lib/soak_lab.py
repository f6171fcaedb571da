# SPDX-License-Identifier: GPL-2.0-or-later
"""The lab of a soak: four nodes that report four CPU generations, with their files in a bounded amount of memory."""
import contextlib
import io
import json
import os
import subprocess
import tarfile
import tempfile
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

import idle_guest
from benchlib import BUILD, LAB, Lab, Refused, wait_for

# QEMU's emulated CPU is from AMD, and libvirt starts no guest that demands another vendor.
GENERATIONS = {"n1": "Opteron_G3", "n2": "Opteron_G4", "n3": "Opteron_G5", "n4": "EPYC"}
NODES = list(GENERATIONS)
LOG_BYTES = 1 << 20


def at_once(function: Callable, things: Iterable) -> list:
    with ThreadPoolExecutor(len(NODES)) as pool:
        return list(pool.map(function, things))


class SoakLab(Lab):
    def facts(self, node: str) -> dict:
        return self.ask("n1", do="node", name=node)["facts"]

    def is_well(self, node: str) -> bool:
        """The others may not have heard of a fault yet, so the node is asked, too."""
        try:
            standing = self.ask(node, do="status")["standing"]
        except (OSError, ValueError):
            return False
        return bool(standing["open"] and standing["agent_ok"] and self.node_up(node, "n1"))

    def cpu_xml(self, model: str) -> str:
        """Describes the model without the features that QEMU cannot emulate."""
        cpu = ElementTree.fromstring(self.run("exec", "n1", "virsh", "cpu-baseline", "--features", "/dev/stdin",
                                              text=f"<cpu><arch>x86_64</arch><model>{model}</model></cpu>"))
        lacking = {feature.attrib["name"] for feature in cpu.iter("feature")} - set(self.facts("n1")["cpu_features"].split())
        return (f"<model fallback='forbid'>{model}</model><vendor>AMD</vendor>"
                + "".join(f"<feature policy='disable' name='{name}'/>" for name in sorted(lacking)))

    def plant_generations(self) -> dict[str, str]:
        """Returns the XML of each generation."""
        def planted_cpu(*words: str) -> None:
            script = 'lab() { "$0" "$@"; }; . "$1"; "${@:2}"'
            subprocess.run(["bash", "-ec", script, self.dir / "lab", LAB.parent / "lib/planted_cpu.sh", *words], check=True)

        at_once(lambda node: planted_cpu("hide_kvm", node), NODES)
        wait_for("all nodes report emulated CPUs", lambda: all(self.is_well(n) and not self.facts(n)["kvm"] for n in NODES), pause_s=0.2)
        cpus = dict(zip(GENERATIONS.values(), at_once(self.cpu_xml, GENERATIONS.values())))
        at_once(lambda node: planted_cpu("plant", node, f"1!d; s|$|{cpus[GENERATIONS[node]]}</mode>|"), NODES)
        for node, model in GENERATIONS.items():
            wait_for(f"{node} reports {model}", lambda: self.is_well(node) and self.facts(node)["cpu_model"] == model, pause_s=0.2)
        return cpus

    def command_lines(self, node: str) -> list[str]:
        lines = []
        for path in (self.root(node) / "proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                lines.append((path / "cmdline").read_text(errors="replace"))
        return lines

    def holders(self, guest: str) -> list[str]:
        """Returns the nodes on which libvirt has a domain of that guest, or the kernel a process."""
        return [node for node in NODES if (self.root(node) / f"run/libvirt/qemu/{guest}.xml").exists()
                or any(f"guest={guest}," in line for line in self.command_lines(node))]

    def logs(self) -> list[Path]:
        return [path for pattern in ("ticks/*.log", "nodes/*/*.log", "nodes/*/var/log/**/*.log") for path in self.dir.glob(pattern)]

    def trim_logs(self) -> None:
        """A hole frees the old lines, and leaves the offsets of writers and readers valid."""
        for path in self.logs():
            status = path.stat()
            if status.st_blocks * 512 > 3 * LOG_BYTES:
                subprocess.run(["fallocate", "--punch-hole", "--length", str(status.st_size - LOG_BYTES), path], check=True)

    def keep_evidence(self, archive: Path, story: str) -> None:
        files = {"story.txt": story.encode()}
        paths = {str(path.relative_to(self.dir)): path for path in self.logs()}
        for node in filter(self.is_on, NODES):
            paths |= {f"nodes/{node}/status/{path.name}": path for path in self.root(node).glob("run/libvirt/qemu/*.xml")}
            files[f"nodes/{node}/threads.txt"] = subprocess.run(
                self.enter(node, "ps", "-eLo", "pid,stat,wchan:20,comm,args", "--cols", 150), capture_output=True, check=False).stdout
        for name, path in paths.items():
            with contextlib.suppress(OSError), path.open("rb") as file:
                file.seek(max(0, path.stat().st_size - LOG_BYTES))
                files[name] = file.read()
        with contextlib.suppress(OSError, ValueError, Refused):
            for what in ("vms", "nodes", "status", "operations", "events"):
                answer = self.ask("n1", do=what, **({"limit": 2000} if what == "events" else {}))
                files[f"{what}.json"] = json.dumps(answer, indent=1).encode()
        archive.parent.mkdir(exist_ok=True)
        with tarfile.open(archive, "w:gz", compresslevel=3) as tar:
            for name, content in files.items():
                entry = tarfile.TarInfo(name)
                entry.size = len(content)
                tar.addfile(entry, io.BytesIO(content))


@contextlib.contextmanager
def started(tls: bool) -> Iterator[SoakLab]:
    """Another process removes the lab when its input ends, and so also after a SIGKILL of this one."""
    folder = tempfile.mkdtemp(prefix="clusterd-soak-")
    os.environ.update(LAB_BUILD=str(BUILD), LAB_QEMU_CONF=idle_guest.FEW_QUESTIONS)
    remove = 'read -r _; "$0" -d "$1/lab" down --purge; umount --lazy "$1"; rmdir "$1"'
    with subprocess.Popen(["sh", "-c", remove, LAB, folder], stdin=subprocess.PIPE, start_new_session=True):
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1g,mode=700", "soak", folder], check=True)
        lab = SoakLab(given=f"{folder}/lab")
        # With real-time priority, four Corosyncs spin their token at twice the cost. Without it they need a longer timeout.
        lab.run("up", "-n", len(NODES), "--emulated", "--no-realtime", "--token", 3000, *(["--create"] if tls else []))
        yield lab

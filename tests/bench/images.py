# SPDX-License-Identifier: GPL-2.0-or-later
"""Snapshots, merges, moves and clones beside virsh and qemu-img, and what a guest feels of them; for `volume --images`."""
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from benchlib import BUILD, TOP, Lab, Tail, median, say, wait_for

NAME = "stepper"
PLACE = f"/clusterstorage/{NAME}"
ADDRESS, PORT = "10.78.0.254", "7001"
LISTEN = f"""
import socket, sys, time
wire = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
wire.bind(("{ADDRESS}", {PORT}))
with open(sys.argv[1], "w", buffering=1) as log:
    while True:
        if wire.recv(1) == b".":
            print(time.monotonic(), file=log)
"""


class Bench:
    def __init__(self, lab: Lab, mib: int) -> None:
        self.lab, self.mib = lab, mib
        self.steps = Tail(lab.dir / "steps")
        self.runs: dict[str, list[dict[str, float]]] = {}

    def run(self, *words: object) -> str:
        return subprocess.run(self.lab.enter("n1", *words), check=True, capture_output=True, text=True).stdout

    def ctl(self, *words: str) -> None:
        self.run(BUILD / "clusterctl/clusterctl", *words)

    def write(self, pattern: int, at_kib: int, kib: int) -> str:
        """Returns the command of virsh that writes to vdb as the guest would."""
        return (f"qemu-monitor-command {NAME} --hmp 'qemu-io -d /machine/peripheral/virtio-disk1/virtio-backend "
                f"\"write -P {pattern} {at_kib}k {kib}k\"'")

    def fill(self) -> None:
        """QEMU writes to the newest image, beyond the guest's blocks."""
        for at in range(8, 8 + self.mib, 64):
            self.run("virsh", self.write(7, at << 10, min(64, 8 + self.mib - at) << 10))
        top = self.lab.vms()[NAME]["essence"]["disks"][1]["source"]
        assert int(self.run("stat", "-c", "%b", top)) * 512 >= self.mib << 20, "nothing was written"
        self.run("sync")

    def time(self, what: str, work: Callable[[], object]) -> None:
        begun = time.monotonic()
        work()
        self.runs.setdefault(what, []).append({"s": time.monotonic() - begun})

    def watch(self, what: str, work: Callable[[], object]) -> None:
        """The same, beside the guest's writes of the two seconds before."""
        self.steps.lines()
        time.sleep(2)
        before = [float(line) for line in self.steps.lines()]
        self.time(what, work)
        during = [float(line) for line in self.steps.lines()]
        after = float(wait_for("it writes again", self.steps.lines)[0])
        times = [before[-1], *during, after]
        self.runs[what][-1] |= {
            "longest_silence_s": max(b - a for a, b in zip(times, times[1:])),
            "writes_before_per_s": len(before) / 2,
            "writes_over_before": (len(times) - 1) / (after - before[-1]) / (len(before) / 2)}

    def medians(self) -> dict[str, dict[str, float]]:
        return {what: {key: median([run[key] for run in done]) for key in done[0]} for what, done in self.runs.items()}

    def virsh_merge(self) -> None:
        for disk in ("vda", "vdb"):
            self.run("virsh", "blockcommit", NAME, disk, "--active", "--shallow", "--pivot")

    def is_on(self, ending: str) -> bool:
        return str(self.lab.vms()[NAME]["essence"]["disks"][1]["source"]).endswith(ending)

    def running_round(self, number: int) -> None:
        self.watch("snapshot", lambda: self.ctl("vm", "snapshot", "add", NAME, "s"))
        self.fill()
        self.watch("merge", lambda: self.ctl("vm", "snapshot", "remove", NAME, "s"))
        self.watch("virsh_snapshot", lambda: self.run("virsh", "snapshot-create-as", NAME, f"v{number}",
                                                      "--disk-only", "--atomic", "--no-metadata"))
        wait_for("the cluster knows", lambda: self.is_on(f".v{number}"))
        self.fill()
        self.watch("virsh_merge", self.virsh_merge)
        self.run("rm", f"{PLACE}/vda.v{number}", f"{PLACE}/vdb.v{number}")
        wait_for("the cluster knows", lambda: self.is_on("/vdb.qcow2"))

    def virsh_move(self, path: str) -> None:
        self.run("virsh", "blockcopy", NAME, "vdb", path, "--format", "qcow2", "--pivot", "--transient-job")

    def moving_round(self) -> None:
        """The command also deletes the old image, so its peer does."""
        self.watch("move", lambda: self.ctl("vm", "disk", "move", NAME, "vdb", "second"))
        moved = self.lab.vms()[NAME]["essence"]["disks"][1]["source"]
        self.watch("virsh_move", lambda: (self.virsh_move(f"{PLACE}/vdb.qcow2"), self.run("rm", moved)))
        wait_for("the cluster knows", lambda: self.is_on("/vdb.qcow2"))

    def convert(self) -> None:
        for file, kind in (("vda.raw", "raw"), ("vdb.qcow2", "qcow2")):
            self.run("qemu-img", "convert", "-t", "writeback", "-f", kind, "-O", kind, f"{PLACE}/{file}",
                     f"{PLACE}/copy-{file}")

    def stopped_round(self) -> None:
        self.time("clone", lambda: self.ctl("vm", "clone", NAME, "copy", "--stopped"))
        self.ctl("vm", "remove", "copy", "--with-disks")
        self.run("sync")
        self.time("qemu_img_convert", self.convert)
        self.run("rm", f"{PLACE}/copy-vda.raw", f"{PLACE}/copy-vdb.qcow2")
        self.run("sync")


@contextmanager
def stepping_guest(lab: Lab, mib: int) -> Iterator[Bench]:
    """The guest runs on n1 and is heard; its vdb has so many MiB of data."""
    bench = Bench(lab, mib)
    switch = (lab.dir / "world.pid").read_text().strip()
    with subprocess.Popen(["nsenter", "-t", switch, "-n", sys.executable, "-c", LISTEN, lab.dir / "steps"]) as ear:
        try:
            xml = subprocess.check_output([TOP / "tests/lab/guest/stepper", lab.dir / "shared", NAME, ADDRESS, PORT,
                                           f"{mib + 128}M"], text=True)
            lab.ctl("vm", "add", "-", "--set", "owners=n1", text=xml)
            wait_for("it writes", bench.steps.lines)
            bench.fill()
            yield bench
        finally:
            ear.kill()


def measure(bench: Bench, runs: int) -> dict[str, object]:
    bench.run("mkdir", "/var/second")
    bench.ctl("volume", "add", "second", "dir:/var/second", "--declared-shared", "--no-wait")
    for number in range(runs):
        say(f"run {number + 1} of {runs}")
        bench.running_round(number)
        bench.moving_round()
    bench.ctl("vm", "stop", NAME, "--force")
    for _ in range(runs):
        bench.stopped_round()
    medians = bench.medians()
    pairs = (("snapshot", "virsh_snapshot"), ("merge", "virsh_merge"), ("move", "virsh_move"),
             ("clone", "qemu_img_convert"))
    return {"mib": bench.mib, "runs": runs, **medians,
            "over_peer": {ours: round(medians[ours]["s"] / medians[peer]["s"], 2) for ours, peer in pairs}}


def measure_images(runs: int, mib: int) -> dict[str, object]:
    with Lab() as lab, stepping_guest(lab, mib) as bench:
        return measure(bench, runs)

# SPDX-License-Identifier: GPL-2.0-or-later
"""What the services of a node of the lab use."""
import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from benchlib import Lab
from campaign_faults import agent_of, host_pid, pid_of


def processes(lab: Lab, node: str) -> dict[str, int]:
    """Returns their pids on this machine."""
    found = {name: host_pid(lab.init(node), pid_of(lab.root(node) / f"run/lab/{name}.pid"))
             for name in ("clusterd", "libvirtd", "corosync")}
    return found | {"clusterd-agent-vm": agent_of(found["clusterd"])}


def cpu_s(pid: int) -> float:
    user, system = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def size_of(pid: int) -> dict[str, int]:
    kib = {line.split(":")[0]: int(line.split()[1]) for line in Path(f"/proc/{pid}/status").read_text().splitlines()
           if line.endswith("kB")}
    return {"rss_kib": kib["VmRSS"], "heap_kib": kib["RssAnon"], "fds": len(os.listdir(f"/proc/{pid}/fd"))}


def store_kib(lab: Lab, node: str) -> int:
    return sum(file.stat().st_size for file in (lab.dir / "nodes" / node / "var/lib/clusterd").glob("cluster.db*")) >> 10


@contextlib.contextmanager
def profiled(file: str | None) -> Iterator[None]:
    perf = subprocess.Popen(["perf", "record", "-q", "-e", "cpu-clock", "-a", "-F", "499", "-o", file]) if file else None
    try:
        yield
    finally:
        if perf:
            perf.send_signal(signal.SIGINT)
            perf.wait()

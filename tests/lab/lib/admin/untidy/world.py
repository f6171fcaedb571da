# SPDX-License-Identifier: GPL-2.0-or-later
"""The untidy lab: its lasting faults, what the administrator remembers of it, and when a wait ends in a repair."""
import contextlib
import os
import re
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from ..events import quietly
from ..finding import Finding
from ..look import Unrest
from ..world import NODES, Answer, World
from .faults import Fault, MountIsMissing, NodeIsOff
from .look import Unnoticed, UntidyLook
from .site import UntidySite

# Work that a fault holds up gets so long. The administrator then repairs the fault, and the work must end.
HELD_UP_S = 15


class UntidyWorld(World):
    site_kind, look_kind = UntidySite, UntidyLook

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.faults: list[Fault] = []
        self.given_way: list[Fault] = []  # the faults that were repaired in this turn because they held it up
        self.repairing = threading.RLock()
        self.subjects: list[str | None] = []  # the VM of each step of the turn
        self.running: set[str] = set()  # the guests that ran before the turn, and that none of its steps pauses
        self.desk: str | None = None  # the node on which the commands of the turn are typed, if not the usual one
        self.lacks: dict[str, set[str]] = {node: set() for node in NODES}  # the features that each CPU has lost
        self.features: dict[str, set[str]] = {}  # by a guest's boot, those of them that it uses
        self.documents: dict[str, dict] = {}  # by a VM's key, the spec that was saved last

    def set_up(self) -> None:
        super().set_up()
        self.wait_for("no node reports KVM", lambda: not any(node["facts"]["kvm"] for node in self.near.ask(do="nodes")))

    def must(self, site: UntidySite, *words: Any) -> Answer:
        """The daemons have just been restarted."""
        self.await_nodes()
        return super().must(site, *words)

    def close(self) -> None:
        for fault in self.faults:
            fault.release(self)

    # ------------------------------------------------------------ faults

    def lasting(self) -> list[Fault]:
        self.faults = [fault for fault in self.faults if not fault.node or isinstance(fault, NodeIsOff) or self.lab.is_on(fault.node)]
        return self.faults

    def cause(self, fault: Fault) -> None:
        with self.repairing:
            self.faults.append(fault)
            fault.begin(self)
            fault.since = time.monotonic()

    def repair(self, faults: list[Fault]) -> None:
        with self.repairing:
            for fault in [fault for fault in self.lasting() if fault in faults]:
                fault.end(self)
                self.faults.remove(fault)

    def write_records(self) -> None:
        """A daemon learns of its disk's fault by a write."""
        for value in "61", "60":
            super().ctl("settings", "set", "restart.budget_s", value, quiet=True)

    def troubles(self) -> dict:
        return {**super().troubles(), "faults": list(map(str, self.lasting())), "cpu": sorted(set().union(*self.lacks.values()))}

    def heal(self) -> None:
        self.repair(self.faults)
        super().heal()

    # ------------------------------------------------------------ nodes

    def stays_off(self, node: str) -> bool:
        return any(fault.node == node for fault in self.lasting())

    def await_nodes(self) -> None:
        def are_up() -> bool:
            return all(node["state"] == "up" and node["ready"] and node["facts"]["agent_ok"] for node in self.near.ask(do="nodes"))

        self.wait_for("all nodes are up", lambda: quietly(are_up))

    def shut_down(self, node: str) -> None:
        """The units end in this order."""
        self.ctl("node", "drain", "--shutdown", "--deadline", "60s", node=node)
        self.note(f"# on {node}: systemctl stop clusterd clusterd-watchdog corosync")
        for service in "clusterd", "watchdog", "corosync":
            self.lab.run("service", node, "stop", service)
        self.do("kill", node)

    def boot(self, node: str) -> None:
        self.note(f"lab start {node}")
        self.near.boot(node)

    def plant_cpu(self, node: str, lacks: list[str]) -> None:
        """From its next boot on, the node reports the machine's CPU without these features, as after plant of planted_cpu.sh."""
        told = self.near.execute(node, "virsh", "domcapabilities", "--virttype", "qemu").stdout
        model = re.search("<mode name='host-model'.*?(?=</mode>)", told, re.S)[0]
        model = re.sub(rf"<feature [^>]*name='({'|'.join(lacks)})'/>", "", model)
        disabled = "".join(f"<feature policy='disable' name='{feature}'/>\n" for feature in lacks)
        self.note(f"# after its next boot, the CPU of {node} lacks {' and '.join(lacks) or 'nothing'}")
        (self.lab.dir / "nodes" / node / "etc/lab/cpu.xml").write_text(f"{model}{disabled}</mode>\n")

    # ------------------------------------------------------------ waiting

    def holding_up(self, name: str | None) -> list[Fault]:
        """The faults that may hold up work for that VM, or for the whole cluster. All other work must go on."""
        record = name and quietly(lambda: self.near.ask(do="vm", name=name))
        if not record:
            return list(self.faults)
        ids = [record["owner"], record["from"], record["to"], *(holder["node"] for holder in record["maybe"])]
        nodes = {*(f"n{number}" for number in ids), *record["not_looked"]}
        folders = {os.path.dirname(disk["source"]) for disk in record["essence"]["disks"]}
        return [fault for fault in self.faults if fault.node in nodes or not fault.node and (
            record["together"] or folders & set(map(os.path.dirname, fault.what)))]

    def give_way(self, faults: list[Fault]) -> None:
        with self.repairing:
            if faults := [fault for fault in self.lasting() if fault in faults]:
                self.note(f"# this waits, so the administrator repairs: {', '.join(map(str, faults))}")
                self.given_way += faults
                self.repair(faults)

    def waits_again(self, unrest: Unrest, waited_s: float) -> bool:
        if isinstance(unrest, Unnoticed):
            return True  # that has a limit of its own
        if waited_s < HELD_UP_S or unrest.rule == "stuck":
            return False
        faults = self.holding_up(unrest.vm)
        if faults and not any(fault.is_mute for fault in faults):
            if not unrest.is_work and unrest.rule != "rest":
                return False
            self.guests_go_on()
        self.give_way(faults)
        return bool(faults)

    def arrived_without_mount(self) -> list[dict]:
        """The VMs whose destination has lost its mount at the end of their migration, if the cluster says so: a known limit."""
        return [vm for vm in quietly(lambda: self.near.ask(do="vms")) or ()
                if vm["phase"] == "resuming" and "is no longer mounted there" in vm["detail"]]

    def guests_go_on(self) -> None:
        """A repair must not hide that a missing mount has paused a guest."""
        excused = {vm["name"] for vm in self.arrived_without_mount()}
        for guest in self.near.running() if not self.troubles()["full"] else ():
            if guest.state == "paused" and guest.name in self.running - excused and any(
                    isinstance(fault, MountIsMissing) and fault.node == guest.node for fault in self.faults):
                raise Finding("running", f"{guest.name} is paused on {guest.node}, which lacks a mount", guest.name)

    @contextlib.contextmanager
    def impatiently(self) -> Iterator[None]:
        """A fault that has begun meanwhile counts, too."""
        is_over = threading.Event()

        def watch() -> None:
            while not is_over.wait(HELD_UP_S):
                stuck_on = {vm["owner_name"] for vm in self.arrived_without_mount()}
                self.give_way([fault for name in self.subjects for fault in self.holding_up(name) if fault.is_mute]
                              + [fault for fault in self.faults if isinstance(fault, MountIsMissing) and fault.node in stuck_on])

        watcher = threading.Thread(target=watch, daemon=True)
        watcher.start()
        try:
            yield
        finally:
            is_over.set()
            watcher.join()

    def ctl(self, *words: Any, **how: Any) -> Answer:
        if how.get("quiet") or how.get("node"):
            return super().ctl(*words, **how)
        with self.impatiently():
            return super().ctl(*words, **how, node=self.desk)

    def wait_for(self, what: str, condition: Callable[[], Any]) -> None:
        with self.impatiently():
            super().wait_for(what, condition)

# SPDX-License-Identifier: GPL-2.0-or-later
"""Does a planned fault to a lab, at the moment when a guest is seen in a phase, and undoes it."""
import json
import os
import select
import signal
import socket
import subprocess
import time
from dataclasses import dataclass

from benchlib import LIMIT_S, now_ms, wait_for
from campaign_plan import DESTINATION, KILLED, LIVE, QUICK, UNPLUGGED
from kill_at import host_pid

LIBVIRT_PORT = 16509


@dataclass
class Struck:
    """What was done, and when: between two readings of the clock that all of the lab shares."""
    phase: str
    from_ms: float
    to_ms: float


def pid_of(path):
    try:
        return path.read_text().strip()
    except OSError:
        return ""


def words_of(pid):
    """A process's command line; as many words as anybody asks for. They are empty if the process has ended."""
    try:
        with open(f"/proc/{pid}/cmdline", encoding="utf-8", errors="replace") as words:
            return [*words.read().split("\0"), "", "", ""]
    except (FileNotFoundError, ProcessLookupError):
        return ["", "", ""]


def agent_of(daemon):
    """The vm agent among the children of a clusterd."""
    with open(f"/proc/{daemon}/task/{daemon}/children", encoding="ascii") as children:
        return next((int(child) for child in children.read().split()
                     if words_of(child)[0].endswith("clusterd-agent-vm")), None)


class Kill:
    """By a descriptor that is taken ahead: a number could belong to somebody else by then."""

    def __init__(self, lab, kind, node, guest=None):
        self.lab, self.kind, self.node, self.guest = lab, kind, node, guest
        self.victim, self.struck = None, False
        self.prepare()

    def find(self):
        init = self.lab.init(self.node)
        run = self.lab.root(self.node) / "run"
        if self.kind == "node":
            return init
        if self.kind == "qemu":
            pid = pid_of(run / "libvirt/qemu" / f"{self.guest}.pid")
            pid = pid and host_pid(init, pid)
            return pid if pid and f"guest={self.guest}," in words_of(pid)[2] else None
        service = "clusterd" if self.kind == "agent" else self.kind
        pid = host_pid(init, pid_of(run / "lab" / f"{service}.pid"))
        return agent_of(pid) if pid and self.kind == "agent" else pid

    def prepare(self):
        if self.victim is None:
            try:
                pid = self.find()
                self.victim = os.pidfd_open(pid) if pid else None
            except (OSError, ValueError):
                pass

    def strike(self):
        """False if there is no such process."""
        self.prepare()
        try:
            if self.victim is None:
                return False
            signal.pidfd_send_signal(self.victim, signal.SIGKILL)
            self.struck = True
            return True
        except ProcessLookupError:
            return False

    def wait_dead(self):
        if self.struck:
            select.select([self.victim], [], [], LIMIT_S)

    def heal(self):
        """
        Supervisors start again what died; a node is for whoever looks after all of them. But the cluster may have
        yet to hear of it, and all would still look well.
        """
        self.wait_dead()
        if self.struck and self.kind == "libvirtd":
            wait_for(f"libvirtd on {self.node} is back", self.libvirtd_listens)
        if self.victim is not None:
            os.close(self.victim)
        self.victim = None

    def libvirtd_listens(self):
        with socket.socket(socket.AF_UNIX) as libvirtd:
            return libvirtd.connect_ex(str(self.lab.root(self.node) / "run/libvirt/libvirt-sock")) == 0


def let_go(lab, via, node):
    """Whether the cluster has fenced it, or lost it and has no reason to: no guest may be there."""
    record = lab.ask(via, do="node", name=node)
    held = any(holder["node"] == record["id"] for vm in lab.vms(via).values() for holder in vm["maybe"])
    return record["state"] == "off" or (record["state"] == "lost" and not held)


class Rules:
    """
    Of nftables inside a node, on what it hears and what it says, by a process that waits for them: they are there
    within 15 ms.
    """

    def __init__(self, lab, node, hear, say):
        self.lab, self.node, self.rules = lab, node, (hear, say)
        self.init = lab.init(node)
        self.nft = subprocess.Popen(self.inside("-f", "-"), stdin=subprocess.PIPE, text=True)

    def inside(self, *words):
        return ["nsenter", "-t", str(self.init), "-n", "nft", *words]

    def is_there(self):
        """Whether it is the node that it was: one that is off, or has booted since, has no such rules."""
        return self.lab.is_on(self.node) and self.lab.init(self.node) == self.init

    def strike(self):
        chains = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; {rule}; }}\n"
                         for hook, rule in zip(("input", "output"), self.rules) if rule)
        self.nft.communicate(f"table inet fault {{\n{chains}}}\n")
        if self.nft.returncode and self.is_there():
            raise RuntimeError(f"nft refused the rules of a fault in {self.node}")
        return self.nft.returncode == 0

    def lift(self):
        if self.nft.poll() is None:
            self.nft.communicate("")  # never struck
        # Fenced meanwhile, its rules went with it.
        elif self.is_there():
            subprocess.run(self.inside("delete", "table", "inet", "fault"), check=False, capture_output=True)


class Cut(Rules):
    """Until the node was fenced, or for so long."""

    def __init__(self, lab, fault, node, other, via):
        self.via, self.held_ms = via, fault.held_ms
        there = f"ip saddr {lab.address(other)} meta l4proto tcp"
        out = f"ip daddr {lab.address(other)} meta l4proto tcp"
        super().__init__(lab, node, *{
            "unplugged": ("iifname { eth0, eth2 } drop", "oifname { eth0, eth2 } drop"),
            "deaf": ("iifname { eth0, eth2 } drop", ""),
            "wire": (f"{there} drop", f"{out} drop"),
            "one-way": ("", f"{out} drop"),
            "reset": (f"{there} reject with tcp reset", f"{out} reject with tcp reset"),
            "replies": ("", f"{out} tcp sport {LIBVIRT_PORT} drop"),
        }[fault.kind])

    def prepare(self):
        pass

    def strike(self):
        self.began = time.monotonic()
        return super().strike()

    def heal(self):
        if self.nft.poll() is None:
            pass  # never struck
        elif self.held_ms is None:
            wait_for(f"{self.node}, which is cut off, is fenced", lambda: let_go(self.lab, self.via, self.node))
        else:
            time.sleep(max(0, self.held_ms / 1000 - (time.monotonic() - self.began)))
        self.lift()


def arm(lab, fault, guest, source, destination, via):
    node, other = (destination, source) if fault.where == DESTINATION else (source, destination)
    if fault.kind in KILLED:
        return Kill(lab, fault.kind, node, guest)
    return Cut(lab, fault, node, other, via)


def fenced_by(fault):
    """Whether this may cost its node the power: it is not there, or cannot be heard."""
    return fault is not None and (fault.kind == "node" or fault.kind in UNPLUGGED)


class Watch:
    """A guest's record as the daemon of a node sees it, asked as fast as it answers."""

    def __init__(self, lab, node, guest):
        self.guest = guest
        self.daemon = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.daemon.connect(str(lab.root(node) / "run/clusterd/operator.sock"))
        self.before = self.look()

    def look(self):
        self.daemon.send(json.dumps({"id": 1, "do": "vm", "name": self.guest}).encode())
        record = json.loads(self.daemon.recv(1 << 17))["data"]
        return record["phase"], record["generation"]


def strike_at(watch, armed, move, command, limit_s=600):
    """
    Follows a move that command has asked for, and strikes. None: it never began, or there was nothing to
    strike.
    """
    fault = move.fault
    order = {phase: at for at, phase in enumerate(LIVE if move.how == "live" else QUICK)}
    wanted, due = order[fault.phase], None
    end = time.monotonic() + limit_s
    while time.monotonic() < end:
        now = watch.look()
        if now == watch.before:
            if command.poll():
                return None  # refused
        else:
            armed.prepare()
            at = order.get(now[0], len(order))  # any other is the way back
            if at == wanted and due is None:
                due = time.monotonic() + fault.delay_ms / 1000
            if at > wanted or (due and time.monotonic() >= due):
                from_ms = now_ms()
                if armed.strike():
                    return Struck(now[0], from_ms, now_ms())
                if at > wanted or now[0] == "run":
                    return None  # else it may come yet
        time.sleep(0.001)
    raise TimeoutError(f"{limit_s} s in vain for {watch.guest} to come to '{fault.phase}', or further")

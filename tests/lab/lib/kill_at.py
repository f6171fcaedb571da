# SPDX-License-Identifier: GPL-2.0-or-later
"""Kills processes of a node at the moment when a VM is seen in a phase.

kill_at.py INIT VM PHASE SIGNAL PID...: INIT is the node's pid 1 on this machine, the PIDs are those
of its namespace, or of another node's as INIT:PID. The phase is asked of the node's own daemon, or, as libvirt:PHASE, read from what
its libvirtd keeps on record of a migration (perform3, perform3_done, confirm3; finish3 where it
arrives). To be started ahead of what moves the VM; it says "armed". Exit 0: met and killed; 3: the
VM rested again before the phase was met.
"""
import json
import os
import re
import signal
import socket
import sys
import time

LIMIT_S = 60
REST = ("run", "off", "failed")


def host_pid(init, pid):
    """The number that a process of the node's pid namespace has on this machine."""
    namespace = os.readlink(f"/proc/{init}/ns/pid")
    for entry in filter(str.isdigit, os.listdir("/proc")):
        try:
            if os.readlink(f"/proc/{entry}/ns/pid") != namespace:
                continue
            with open(f"/proc/{entry}/status", encoding="ascii", errors="replace") as status:
                ids = next(line for line in status if line.startswith("NSpid:")).split()
        except (OSError, StopIteration):
            continue
        if ids[-1] == pid:
            return int(entry)
    return None


def kill(victims, how):
    for victim in victims:
        try:
            os.kill(victim, how)
        except ProcessLookupError:
            pass


def hurry():
    """Ahead of all that computes here, where that is allowed."""
    try:
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    except OSError:
        pass


def libvirts_phase(record):
    try:
        with open(record, encoding="utf-8", errors="replace") as file:
            found = re.search(r"<job [^>]*phase='(\w+)'", file.read())
    except OSError:
        found = None
    return found[1] if found else ""


def kill_in_libvirts(init, vm, phase, how, victims):
    """It rewrites the record whole at each step, and some are over in a millisecond."""
    hurry()
    record, end, seen = f"/proc/{init}/root/run/libvirt/qemu/{vm}.xml", time.monotonic() + LIMIT_S, ""
    # The source of the previous migration may still be ending its QEMU.
    while libvirts_phase(record) and time.monotonic() < end:
        time.sleep(0.01)
    print("kill_at: armed", flush=True)
    while time.monotonic() < end:
        now = libvirts_phase(record)
        if now == phase:
            kill(victims, how)
            print(f"kill_at: {vm} is at libvirt's {phase}: killed {victims}")
            return 0
        if now != seen:
            print(f"kill_at: {vm} is at libvirt's {now or 'rest'}")
            if not now:
                return 3
            seen = now
        time.sleep(0.0002)
    return 3


def main(init, vm, phase, how, pids):
    victims = [p for p in (host_pid(*f"{init}:{pid}".split(":")[-2:]) for pid in pids) if p]
    if phase.startswith("libvirt:"):
        return kill_in_libvirts(init, vm, phase.removeprefix("libvirt:"), how, victims)
    daemon = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    daemon.connect(f"/proc/{init}/root/run/clusterd/operator.sock")
    end, first, asked = time.monotonic() + LIMIT_S, None, 0
    seen = ""
    while time.monotonic() < end:
        asked += 1
        daemon.send(json.dumps({"id": asked, "do": "vm", "name": vm}).encode())
        reply = json.loads(daemon.recv(1 << 17))
        now, generation = reply["data"]["phase"], reply["data"]["generation"]
        if not first:
            first = (now, generation)
            print("kill_at: armed", flush=True)
        if now == phase:
            kill(victims, how)
            print(f"kill_at: {vm} is {phase}: killed {victims}")
            return 0
        if now != seen:
            print(f"kill_at: {vm} is {now}")
            seen = now
        if now in REST and (now, generation) != first:
            return 3
        time.sleep(0.001)
    return 3


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), sys.argv[2], sys.argv[3], signal.Signals["SIG" + sys.argv[4]],
                  sys.argv[5:]))

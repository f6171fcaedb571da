#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Causes failures that clusterctl survives lists, checks that the outcome is the forecast, and repairs them.

    cause_failure.py LAB FAILURE...
"""
import contextlib
import json
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))
from benchlib import BUILD, Lab, now_ms, say, wait_for

LIMIT_S = 900
HOLD_S = 15  # for this long, a thing that is forecast not to happen must not happen


class Trial:
    def __init__(self, lab: Lab, failure: str) -> None:
        self.lab, self.failure, self.via = lab, failure, "n1"
        self.kind, *self.names = failure.split("/")
        self.nodes = {node["name"]: node for node in self.ask("node", "list")}
        self.dead = [name for name, node in self.nodes.items()
                     if self.names[0] == {"node": name, "power": name, "domain": node["failure_domain"]}.get(self.kind)]
        self.homes = {vm["name"]: vm["owner_name"] for vm in self.ask("vm", "list") if vm["state"] == "running"}
        self.row = self.ask("survives", "--show", failure)["failures"][0]
        hit = {self.homes[vm["name"]] for vm in self.row["vms"]}
        self.via = min(set(self.nodes) - set(self.dead), key=lambda node: (node in hit, node))
        self.at_ms = 0.0

    def ask(self, *words: str) -> Any:
        """The exit status is no error here: status and survives report their findings with it."""
        line = self.lab.command("exec", self.via, BUILD / "clusterctl/clusterctl", *words, "--json")
        return json.loads(subprocess.run(line, capture_output=True, text=True, check=False).stdout or "{}")

    def wait(self, what: str, condition: Callable[[], Any]) -> None:
        wait_for(f"{self.failure}: {what}", condition, LIMIT_S, 0.5)

    def is_open(self) -> bool:
        return bool(self.ask("status").get("standing", {}).get("open"))

    def volume_faults(self) -> Iterator[tuple[list, list]]:
        volume = self.ask("volume", "show", self.names[-1])
        for node in self.names[:-1] or self.nodes:
            if volume["wwid"]:
                yield ["cut-storage", node], ["join-storage", node]
            elif volume["driver"] == "nfs":
                rule = ["ipproto", "tcp", "dport", "2049", "blackhole"]
                yield ["exec", node, "ip", "rule", "add", *rule], ["exec", node, "ip", "rule", "del", *rule]
            else:
                path = volume["target"]
                yield (["exec", node, "mount", "--bind", "-o", "ro", path, path],
                       ["exec", node, "sh", "-c", '[ -w "$0" ] || umount -l "$0"', path])

    def faults(self) -> Iterator[tuple[list, list]]:
        """Yields pairs of commands of the lab: a fault, and its repair."""
        dark = [self.names[0].removeprefix("bmc-")] if self.kind == "fence" else self.dead * (self.kind != "node")
        for node in dark:
            yield ["bmc", node, "cut"], ["bmc", node, "join"]
        if self.kind == "node":
            yield ["cut", self.dead[0]], ["join", self.dead[0]]
        elif self.kind == "link":
            # The BMCs stay reachable, as the forecast assumes.
            rule = ["ipproto", "udp", "dport", 5405 + int(self.names[0]), "blackhole"]
            for node in self.nodes:
                yield ["exec", node, "ip", "rule", "add", *rule], ["exec", node, "ip", "rule", "del", *rule]
        elif self.kind == "uplink":
            cable = ["exec", self.names[0], "ip", "link", "set", "switch0"]
            yield [*cable, "down"], [*cable, "up"]
        elif self.kind in ("path", "volume"):
            yield from self.volume_faults()

    def back_ms(self, name: str) -> float | None:
        """Returns the time from the failure until the guest's first tick on another node."""
        tick = self.lab.first_tick(name, self.at_ms, self.homes[name])
        return tick and tick - self.at_ms

    def is_noticed(self) -> bool:
        if not self.row["goes_on"]:
            return not self.is_open()
        if self.kind in ("path", "volume"):
            volume = self.ask("volume", "show", self.names[-1])
            return not set(self.names[:-1] or self.nodes) & set(volume.get("there_on", self.nodes))
        return self.is_open() and all(self.ask("node", "show", node)["state"] != "up" for node in self.dead)

    def judge(self) -> None:
        back = {vm["name"] for vm in self.row["vms"] if vm["to"]}
        self.wait(f"the cluster {'goes on' if self.row['goes_on'] else 'stops'}", self.is_noticed)
        self.wait(f"{sorted(back)} come back", lambda: all(map(self.back_ms, back)))
        lost = {vm["name"] for vm in self.row["vms"]} - back
        end = time.monotonic() + HOLD_S * bool(lost or not back)
        while time.monotonic() < end:
            if self.is_open() != self.row["goes_on"] or any(map(self.back_ms, lost)):
                raise SystemExit(f"{self.failure}: the outcome is not the forecast {self.row}")
            time.sleep(1)
        for name in set(self.homes) - back - lost:
            self.lab.wait_ticks(name, now_ms())
            if len({tick[2] for tick in self.lab.ticks(name, self.at_ms - 5000)}) > 1:
                raise SystemExit(f"{self.failure}: {name} has restarted, and was not in the forecast")

    def is_whole(self) -> bool:
        for node in self.nodes:
            if not self.lab.is_on(node):
                with contextlib.suppress(subprocess.CalledProcessError):  # the cluster may have been faster
                    self.lab.run("start", node)
        return (self.is_open() and all(node["state_text"] in ("up", "up, witness") for node in self.ask("node", "list"))
                and not any(volume["missing_on"] for volume in self.ask("volume", "list"))
                and all(vm["state"] == "running" for vm in self.ask("vm", "list") if vm["name"] in self.homes))

    def restore_proofs(self) -> None:
        """A device that was silent needs a new test, and a node that has booted needs its watchdog."""
        for node in self.dead:
            if any(fence["name"] == f"bmc-{node}" for fence in self.ask("fence", "list")):
                self.lab.ctl("fence", "test", f"bmc-{node}", node=self.via)
            if self.nodes[node]["self_fence"]:
                self.lab.start_watchdogs([node])
        armed = {name for name, node in self.nodes.items() if node["self_fence"]}
        self.wait("the leases are held", lambda: all(self.lab.holds_lease(node, self.via) for node in armed))

    def run(self) -> None:
        faults = list(self.faults())
        for fault, _ in faults:
            self.lab.run(*fault)
        self.at_ms = now_ms()
        for node in self.dead * (self.kind != "node"):
            self.at_ms = self.lab.kill(node)
        self.judge()
        say(f"{self.failure}: the cluster {'went on' if self.row['goes_on'] else 'stopped'}, as forecast")
        for vm in self.row["vms"]:
            say(f"  {vm['name']}: " + (vm["reason"] or f"ticked after {self.back_ms(vm['name']):.0f} ms; {vm['outage']}"))
        for _, repair in faults:
            with contextlib.suppress(subprocess.CalledProcessError):  # a power-off has repaired it
                self.lab.run(*repair)
        self.wait("all is repaired", self.is_whole)
        self.restore_proofs()


if __name__ == "__main__":
    for wanted in sys.argv[2:]:
        Trial(Lab(given=sys.argv[1]), wanted).run()

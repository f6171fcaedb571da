# SPDX-License-Identifier: GPL-2.0-or-later
"""The tight lab: five VMs share three nodes with room for two each, so that VMs with yield=yes must give way."""
import random
from collections import Counter
from typing import Any

from . import cluster_steps, data_steps, events, hardware_steps, life_steps
from .administrator import Administrator, Turn
from .finding import Finding
from .judge import Judge
from .look import Look, Unrest
from .step import Step
from .world import World

ROOM = 2  # for so many VMs on a node
RANK = {"low": 0, "medium": 1, "high": 2}
SETTINGS = ["priority=low", "priority=low", "priority=high", "yield=yes", "yield=yes", "yield=no"]
# Rules and local disks are left out, so that the judge knows by counting whether a VM has a place.
FAVOURED: dict[type[Step], float] = {
    life_steps.Start: 1, life_steps.Stop: 0.3, life_steps.Remove: 0.3, life_steps.Migrate: 0.5, life_steps.Reset: 1,
    events.Write: 0.3, events.QemuDies: 2, events.NodeDies: 3, events.ServiceRestarts: 1,
    data_steps.SnapshotAdd: 0.3, data_steps.SnapshotRemove: 0.3, data_steps.BackupNow: 0.3,
    cluster_steps.Drain: 3, cluster_steps.NodeResume: 1, cluster_steps.ClusterStop: 2, cluster_steps.ClusterStart: 1,
    cluster_steps.MaintainStart: 10, cluster_steps.MaintainResume: 1, cluster_steps.MaintainCancel: 1,
}
STOPS, SAVED = "yield.stops", "yield.saved"


def is_waiting(vm: dict[str, Any]) -> bool:
    return bool(vm["wanted"] == "running" and vm["state"] in ("stopped", "saved"))


class TightLook(Look):
    def at_rules(self) -> None:
        """No node is too full, no VM waits beside free room, and none waits to start while a lesser one could give way."""
        held = {node["name"]: [vm for vm in self.vms.values() if vm["node"] == node["name"]] for node in self.nodes}
        if full := [node for node, vms in held.items() if len(vms) > ROOM]:
            raise Finding("room", f"{full[0]} runs more VMs than it has room for")
        open_nodes = [node["name"] for node in self.nodes if not node["drained"] and node["name"] not in self.away]
        for key, vm in self.vms.items() if not self.status["cluster"]["halt"] else ():
            record = self.records[key]
            for node in open_nodes if is_waiting(vm) else ():
                lesser = [other["name"] for other in held[node] if other["yields"] and RANK[other["priority"]] < RANK[vm["priority"]]]
                if len(held[node]) < ROOM:
                    raise Unrest(f"{vm['name']} waits, although {node} has room: {record['detail']}", vm["name"], rule="room")
                if lesser and vm["state"] == "stopped" and not record["yielded"]:
                    raise Unrest(f"{vm['name']} waits, although {lesser} could give way: {record['detail']}", vm["name"], rule="room")


class TightWorld(World):
    look_kind = TightLook


class TightJudge(Judge):
    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self.given_way = [(event["subject"].removeprefix("vm "), event["message"])
                          for event in self.world.near.ask(do="events", limit=500)
                          if self.steps and event.get("message") in (STOPS, SAVED)
                          and self.before.at_ms <= event["time_ms"] < self.after.at_ms]
        self.world.gave_way.update(how for _, how in self.given_way)
        for name, how in self.given_way:
            self.allowed |= {(self.before.key(name), fact) for fact in ("state", "node", *["boot"] * (how == STOPS))}
        if any(isinstance(step, (cluster_steps.Drain, cluster_steps.Maintenance)) for step in self.steps):
            self.allowed |= {(key, "node") for key, vm in self.before.vms.items() if vm["yields"]}

    def only_yielders_give_way(self) -> None:
        for (name, _), times in Counter(self.given_way).items():
            if not any(vm and vm["yields"] for vm in (self.before.vm(name), self.after.vm(name))):
                raise Finding("changed", f"{name} has given way without yield=yes; {self.said}", name)
            if times > len(self.steps):
                raise Finding("changed", f"{name} has given way {times} times; {self.said}", name)

    def forecast_names_them(self) -> None:
        step = self.steps[0]
        if len(self.steps) == 1 and isinstance(step, events.NodeDies) and step.meanwhile:
            named = [move["vm"] for move in step.headroom["moves"] if move["reason"] == "gives-way"]
            stopped = [name for name, how in self.given_way if how == STOPS]
            if len(stopped) != len(named):
                raise Finding("plan", f"{stopped} have given way, and headroom had named {named}; {self.said}")

    CHECKS = [*Judge.CHECKS, only_yielders_give_way, forecast_names_them]


class TightAdministrator(Administrator):
    world_kind, judge_kind = TightWorld, TightJudge

    def favour(self, kind: type[Step]) -> float:
        return FAVOURED.get(kind, 0)

    def gives_up(self, key: str) -> bool:
        """To wait for room is usual here."""
        return bool(self.look.records[key]["retry"]) and super().gives_up(key)

    def work_for_balancer(self, seed: int, number: int) -> Turn | None:
        return None

    def draw(self, seed: int, number: int, overlaps: bool) -> Turn:
        chance = random.Random(f"{seed} {number} tight")
        names = sorted(vm["name"] for vm in self.look.vms.values())
        if len(names) < len(life_steps.NAMES):
            words = ["--set", "priority=low", "--set", "yield=yes"] * (len(names) % 2 == 0)
            return Turn([life_steps.Add(number, new=life_steps.free_name(chance, self.look), has_agent=chance.random() < 0.6,
                                        volume="shared", image="qcow2", on_crash="destroy", words=words, devices=["empty drive"])])
        if chance.random() < 0.15:
            return Turn([hardware_steps.Set(number, vm=chance.choice(names), words=[chance.choice(SETTINGS)])])
        turn: Turn = super().draw(seed, number, overlaps)
        return turn

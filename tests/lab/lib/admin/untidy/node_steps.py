# SPDX-License-Identifier: GPL-2.0-or-later
"""Clean shutdowns of nodes, self-fencing, and CPUs that change."""
import time
from concurrent.futures import ThreadPoolExecutor
from random import Random

from ..cluster_steps import SettingsSet
from ..events import Surroundings, quietly
from ..finding import Finding
from ..model import Model
from ..step import LIFE
from ..world import NODES, UNTIDY
from .fault_steps import busy_node, is_whole, woken_by_boot
from .faults import NodeIsOff
from .look import FEATURES, UntidyLook
from .places import group_of, places_to_leave_for
from .world import UntidyWorld


class SelfFencing(SettingsSet):
    command, typed, weight, shapes = "self-fencing is switched", "settings set", 2.5, {UNTIDY}

    @classmethod
    def options(cls, chance: Random, look: UntidyLook) -> list[str]:
        return ["fence.self", chance.choice(["yes", "yes", "no"])]

    def do(self, world: UntidyWorld, before: UntidyLook, with_plan: bool) -> None:
        def has_followed() -> bool:
            return all(bool((node["self_fence"] or {}).get("lease_ms")) == self.has("yes") for node in world.near.ask(do="nodes"))

        super().do(world, before, with_plan)
        if self.answer.status == 0 and world.subjects == [None] and is_whole(before) and before.can_lose_a_node():
            world.wait_for("all nodes have followed the setting", lambda: quietly(has_followed))


class ShutDown(Surroundings):
    """The node stays off until the fault is repaired. A VM that has a place must keep its memory."""
    command, weight, shapes, cluster, is_alone = "a node is shut down", 3, {UNTIDY}, {"drained", "halted"}, True

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        return {"node": busy_node(chance, look)} if cls.is_possible(look) else None

    @staticmethod
    def is_possible(look: UntidyLook) -> bool:
        return is_whole(look) and look.maintenance not in ("running", "paused")

    def leaving(self) -> list[str]:
        return [self.args["node"]]

    def do(self, world: UntidyWorld, before: UntidyLook, with_plan: bool) -> None:
        if self.is_possible(before):
            self.take_down(world, before)

    def take_down(self, world: UntidyWorld, before: UntidyLook) -> None:
        world.cause(NodeIsOff(self.args["node"], []))

    def must_go_on(self, before: UntidyLook, key: str) -> bool:
        """VMs of other groups may compete with it for its place."""
        others = [vm for other, vm in before.vms.items() if other not in group_of(before, key) and vm["node"] in self.leaving()]
        is_contested = others and (before.vms[key]["apart"] or "5950" in before.records[key]["xml"] or before.vms[key]["together"])
        return not is_contested and bool(set(places_to_leave_for(before, key)) - set(self.leaving()))

    def may_change(self, before: UntidyLook, after: UntidyLook) -> set:
        there = [key for key, vm in before.vms.items() if vm["node"] in self.leaving() or not vm["node"] and vm["wanted"] != "stopped"]
        return woken_by_boot(before, after) | {(other, "node") for key in there for other in group_of(before, key)} | {
            (key, fact) for key in there if not self.must_go_on(before, key) for fact in LIFE}

    def may_delete(self, before: UntidyLook) -> set:
        return {key for key, _ in self.may_change(before, before)}


class CpuChanges(ShutDown):
    """An update of microcode or firmware takes features from a node's CPU, or brings them back, with a reboot."""
    command, weight = "a node boots with another CPU", 4

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        """Mostly an update that has begun goes on with the next node."""
        if not cls.is_possible(look):
            return None
        lacks = sorted(look.lacks[chance.choice(NODES)])
        behind = [node for node in NODES if sorted(look.lacks[node]) != lacks]
        if behind:
            return {"node": chance.choice(behind), "words": lacks}
        return {"node": chance.choice(NODES), "words": [] if lacks else [chance.choice(FEATURES)]}

    def take_down(self, world: UntidyWorld, before: UntidyLook) -> None:
        node = self.args["node"]
        world.plant_cpu(node, self.given)
        world.shut_down(node)
        world.lacks[node] = set(self.given)
        world.boot(node)


class TwoNodesLeave(ShutDown):
    """They are drained and shut down together. The cluster has no quorum then, and the guests of the third node must go on."""
    command, weight = "two nodes are shut down", 4
    is_reset = False

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        return {"words": chance.sample(NODES, 2), "gap_s": chance.choice([0, 0, 0.5, 3])} if cls.is_possible(look) else None

    def leaving(self) -> list[str]:
        return self.given

    def take_down(self, world: UntidyWorld, before: UntidyLook) -> None:
        for node in self.given:
            world.ctl("node", "drain", node, "--deadline", "60s")
        lease_s = max((node["self_fence"] or {}).get("lease_ms", 0) for node in before.nodes) / 1000
        with ThreadPoolExecutor() as threads:
            first = threads.submit(world.shut_down, self.given[0])
            time.sleep(self.args["gap_s"])
            world.shut_down(self.given[1])
            first.result()
        world.note(f"sleep {lease_s + 3}")
        time.sleep(lease_s + 3)
        self.is_reset = world.near.execute(world.near.via, "test", "-e", "/run/lab/watchdog.fired").returncode == 0
        for node in self.given:
            world.boot(node)
        world.await_nodes()
        for node in sorted(set(self.given) - set(before.cluster["drained"])):
            world.ctl("node", "resume", node)

    def judge(self, world: UntidyWorld, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        if self.is_reset:
            raise Finding("changed", f"the watchdog of {world.near.via} would have reset it after two clean shutdowns")

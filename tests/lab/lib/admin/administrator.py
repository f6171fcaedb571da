# SPDX-License-Identifier: GPL-2.0-or-later
"""Draws the turns, takes them, and has each judged."""
import contextlib
import random
import time
import traceback
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from benchlib import say

from . import cells, cluster_steps, data_steps, events, hardware_steps, judge, life_steps, network_steps, site_steps
from .finding import OF_ANSWERS, Finding
from .look import keeps_failing
from .model import Model
from .step import KINDS, Step
from .world import NODES, World, bare

COMMANDS = {name for name, kind in KINDS.items() if kind.__module__ in (
    module.__name__ for module in (life_steps, hardware_steps, data_steps, cluster_steps, network_steps, site_steps))} | {
    kind.command for kind in (events.ConfirmDead, events.IncidentApprove, events.IncidentDeny, events.Rekey, events.PowerOn,
                              events.NodeFence, events.NodeShutdown)}
# With so many pairs among the turns, more than a quarter of the steps overlap another one.
PAIRS = 0.38
# The share of turns that begin to prepare a migration by the balancer, which takes up to four turns.
BALANCED = 0.08
DELAYS_S = [0, 0.05, 0.1, 0.15, 0.2, 0.3, 0.4, 0.6]
# For so many steps some kinds are drawn more often than usual, so that features meet each other repeatedly.
SEASON = 40
BLOCKS_AT_ONCE = 64  # in one request of guest/servant.c
COPYING = ("vm snapshot add", "vm backup now", "vm rehearse", "replica add", "replica sync", "replica resume")


class Turn:
    """One step, or two of which the second begins a little later."""

    def __init__(self, steps, delay_s=0, with_plan=False):
        self.steps, self.delay_s, self.with_plan = steps, delay_s, with_plan

    def as_data(self):
        return {"steps": [[step.command, step.number, step.args] for step in self.steps], "delay_s": self.delay_s, "plan": self.with_plan}

    @classmethod
    def from_data(cls, data):
        return cls([KINDS[command](number, **args) for command, number, args in data["steps"]], data["delay_s"], data["plan"])

    def names(self):
        names = {step.args.get(key) for step in self.steps for key in ("vm", "new")}
        return {bare(name) for name in names - {None}} | {step.given[0] for step in self.steps if isinstance(step, life_steps.Rename)}


def clash(first, second, shape):
    """Pairs that the lab cannot bear, or whose outcome the model could not tell apart."""
    def meet(one, other):
        return isinstance(first, one) and isinstance(second, other) or isinstance(first, other) and isinstance(second, one)

    naming = [step for step in (first, second) if "new" in step.args or isinstance(step, life_steps.Rename)]
    unmounts = any(isinstance(step, cluster_steps.VolumeOffline) and step.unmounts_disks(shape) for step in (first, second))
    return (first.is_alone or second.is_alone or first.is_fault and second.is_fault or len(naming) > 1
            or meet(events.InGuest, events.InGuest) and first.vm == second.vm
            # A guest would carry out its order when it runs again, in a later turn.
            or meet(events.Deed, (life_steps.Pause, cluster_steps.ClusterStop, data_steps.SnapshotAdd, events.VolumeFills))
            or meet(events.NodeDies, (cluster_steps.Disarm, cluster_steps.ClusterStop, cluster_steps.FenceTest, cluster_steps.FenceAdd,
                                      cluster_steps.Maintenance))
            or meet(life_steps.Add, (events.VolumeFills, events.StorageStalls)) or meet(cluster_steps.VolumeRemove, object)
            # A copy may have the first requests of a long write. A saved VM would wait for its bridge until a later turn.
            or any(isinstance(one, events.Write) and one.args["count"] > BLOCKS_AT_ONCE and one.vm == other.vm and other.command in COPYING
                   or one.command == events.BridgeGoes.command and other.has("--quick")
                   for one, other in ((first, second), (second, first)))
            or unmounts and meet(cluster_steps.VolumeOffline, (life_steps.Add, events.NodeDies, events.ServiceRestarts,
                                                               cluster_steps.VolumeOffline)))


class Administrator:
    world_kind, judge_kind = World, judge.Judge

    def __init__(self, world, counts, rarer):
        """counts has the steps by kind and outcome. rarer has how often each kind has led to a finding."""
        self.world, self.counts, self.rarer = world, counts, rarer
        self.model, self.turns, self.images, self.last_events = Model(), [], {}, {}
        world.set_up()
        self.look = world.settle()

    # ------------------------------------------------------------ drawing

    def favour(self, kind: type[Step]) -> float:
        """The factor by which the present state of the lab raises its weight."""
        return 1

    def can_take(self, step: Step) -> bool:
        return True

    def gives_up(self, key: str) -> bool:
        """Whether it stops the VM, and waits no longer for its start."""
        return keeps_failing(self.look.records[key])

    def draw_step(self, chance, seed, number, beside=None):
        """A step is mostly about the VM of the last one, because that is where features meet."""
        known, shape = self.world.known(), self.world.shape
        kinds = [kind for name, kind in KINDS.items() if (name in known or name not in COMMANDS) and shape in (kind.shapes or [shape])]
        weights = [kind.weight * random.Random(f"{seed} {number // SEASON} {kind.command}").choice([0.3, 0.3, 0.7, 0.7, 3])
                   / 3 ** min(self.rarer[kind.command], 5) * self.favour(kind)
                   * (cells.favour(beside, kind.command, self.counts["overlapping"]) if beside else 1) for kind in kinds]
        last = beside or (self.turns[-1].steps[-1] if self.turns else None)
        vm = last and (last.args.get("new") or last.vm) if chance.random() < (0.8 if beside else 0.6) else None
        for _ in range(1000):
            kind, = chance.choices(kinds, weights)
            draws = [kind.draw(chance, self.look, number) for _ in range(6 if vm else 1)]
            args = next((args for args in draws if args and args.get("vm") == vm), draws[0])
            step = args is not None and kind(number, **args, **({"detached": True} if kind.can_detach and chance.random() < 0.1 else {}))
            if not step or not self.can_take(step):
                continue
            if not (beside and (clash(beside, step, shape)
                                or vm and step.vm != vm and not step.is_fault and chance.random() < 0.7)):
                return step
        return None

    def work_to_cancel(self, chance, cancel):
        kind = KINDS[chance.choice(cancel.ends)]
        args = chance.random() < 0.9 and kind.draw(chance, self.look, cancel.number)
        return args and kind(cancel.number, **args)

    def work_for_balancer(self, seed: int, number: int) -> Turn | None:
        """The next turn of: stop its VM, remove it, add it again, and misplace it beside another step."""
        chance, name = random.Random(f"{seed} {number} balancer"), life_steps.FOR_BALANCER
        vm, cluster = self.look.vm(name), self.look.cluster
        last = self.turns[-1].steps[0] if self.turns else None
        goes_on = last and "prepares" in last.args and not last.answer.status
        if cluster["level"] < 3 or cluster["halted"] or cluster["disarmed"] or not (goes_on or chance.random() < BALANCED):
            return None
        if not vm:
            return Turn([life_steps.Add(number, new=name, has_agent=chance.random() < 0.6, volume="shared", image="qcow2",
                                        on_crash="destroy", words=[], devices=["empty drive"], prepares=True)])
        if goes_on and isinstance(last, life_steps.Add):
            # Any step that may overlap an administrator's migration will do.
            second = self.draw_step(chance, seed, number + 1, life_steps.Migrate(number, vm=name))
            return second and Turn([events.Misplace(number, vm=name), second], chance.choice(DELAYS_S[:5]))
        if goes_on or life_steps.Remove.suits(vm):
            return Turn([life_steps.Remove(number, vm=name, words=["--with-disks"], prepares=True)])
        return Turn([life_steps.Stop(number, vm=name, words=["--force"], prepares=True)])

    def draw(self, seed, number, overlaps):
        chance = random.Random(f"{seed} {number}")
        for key in self.look.records:
            if self.gives_up(key):
                return Turn([life_steps.Stop(number, vm=self.look.vms[key]["name"], words=[])])
        last = self.turns[-1].steps if self.turns else []
        if len(last) == 1 and "advised" not in last[0].args and (advice := judge.advice_of(last[0], self.look, number)):
            return Turn([advice])
        if len(self.look.vms) < 2 and chance.random() < 0.8:
            return Turn([life_steps.Add(number, **life_steps.Add.draw(chance, self.look, number))], 0, chance.random() < 0.7)
        if overlaps and (turn := self.work_for_balancer(seed, number)):
            return turn
        first = self.draw_step(chance, seed, number)
        if overlaps and first.ends and (work := self.work_to_cancel(chance, first)):
            return Turn([work, type(first)(number + 1, vm=work.vm, wait_s=2)], chance.choice(DELAYS_S[:4]))
        second = overlaps and self.look.vms and not first.is_alone and chance.random() < PAIRS \
            and self.draw_step(chance, seed, number + 1, first)
        if not second:
            return Turn([first], 0, chance.random() < 0.7)
        # A guest's order is over at once, so it overlaps only as the second step.
        return Turn([second, first] if isinstance(first, events.InGuest) else [first, second], chance.choice(DELAYS_S))

    # ------------------------------------------------------------ acting

    def choose_via(self, turn: Turn) -> None:
        """Commands go to a node that no step of the turn strikes."""
        struck = {step.args.get("node") for step in turn.steps if step.is_fault}
        self.world.near.via = next(node for node in (NODES[0], NODES[2]) if node not in struck)

    def undrawn(self, turn: Turn) -> list[Step]:
        """The steps that have joined the turn while it was taken."""
        return []

    def count_cells(self, step: Step) -> None:
        if step.vm and step.command in cells.ASKS:
            record = events.quietly(lambda: self.world.site_of(step.vm).ask(do="vm", name=bare(step.vm)))
            cells.count(step, record, self.counts["overlapping"])

    def act(self, turn):
        self.choose_via(turn)
        self.count_cells(turn.steps[0])
        with contextlib.ExitStack() as stack:
            threads = ThreadPoolExecutor()
            # Told to end, it must take the lab down without waiting for a command.
            stack.push(lambda kind, *_: threads.shutdown(wait=kind not in (SystemExit, KeyboardInterrupt)))
            first = threads.submit(turn.steps[0].do, self.world, self.look, turn.with_plan)
            if len(turn.steps) > 1 and isinstance(turn.steps[0], events.Misplace):
                first.result()
                time.sleep(turn.delay_s * self.world.near.pace)
                self.counts["overlapping"]["met balancer"] += turn.steps[0].is_migrating(self.world)
                self.world.note(f"# {turn.delay_s} s after the balancer has started to migrate it:")
                turn.steps[1].do(self.world, self.look, False)
            elif len(turn.steps) > 1:
                with contextlib.suppress(TimeoutError):
                    first.exception(turn.delay_s * self.world.near.pace)
                self.counts["overlapping"]["steps"] += 0 if first.done() else 2
                self.world.note(f"# {turn.delay_s} s later, without waiting for that:")
                self.count_cells(turn.steps[1])
                turn.steps[1].do(self.world, self.look, False)
            first.result()

    def told(self):
        """The text of the events since the last call, and the VMs that the balancer has taken.

        An event that is newer than the look also belongs to the next turn."""
        texts, balanced = [], set()
        for site in self.world.sites:
            for event in self.world.events(site, self.last_events.get(site.prefix, 0)):
                if event["time_ms"] < self.look.at_ms:
                    self.last_events[site.prefix] = event["id"]
                texts.append(event["text"])
                if "balance: " in event["text"]:
                    balanced.add(site.prefix + event["subject"].removeprefix("vm "))
        return "\n".join(texts), sorted(balanced)

    def take(self, turn):
        """Returns the findings."""
        try:
            return self.take_and_judge(turn)
        except Exception:
            return [Finding("unexpected", traceback.format_exc())]

    def take_and_judge(self, turn):
        before, begun = self.look, time.monotonic()
        self.turns.append(turn)
        self.is_lost = True
        say(f"{turn.steps[0].number}: {' while '.join(step.command for step in turn.steps)}")
        try:
            self.act(turn)
            for step in turn.steps:
                if step.answer.line and step.answer.status:
                    say(f"   -> {step.answer.status}: {step.answer.text.strip()[:400]}")
            after, self.is_lost = self.world.settle(), False
        except Finding as finding:
            finding.vms = finding.vms or [step.vm for step in turn.steps if step.vm]
            return [finding]
        except TimeoutError as error:
            return [Finding("endless", str(error))]
        finally:
            for step in turn.steps:
                counts = self.counts.setdefault(step.command, Counter())
                counts["unfinished" if self.is_lost else "refused" if step.answer.status else "done"] += 1
                counts["ms"] += round((time.monotonic() - begun) * 1000 / len(turn.steps))
        self.look = after
        taken = turn.steps + self.undrawn(turn)
        self.model = judge.learnt(self.model, taken, before, after)
        told, balanced = self.told()
        steps = taken + [cluster_steps.Balancer(turn.steps[0].number, vm=name) for name in balanced]
        self.counts["overlapping"]["balancer"] += len(balanced)
        verdict = self.judge_kind(self.world, self.model, steps, before, after, told, self.images)
        for key, vm in after.vms.items():
            # A guest that keeps its memory while it cannot answer is still in the same boot.
            if key in before.vms and vm["state"] not in ("running", "stopped", "failed") and (key, "boot") not in verdict.allowed:
                vm["boot"] = before.vms[key]["boot"]
        return verdict.findings()

    def last_look(self):
        return self.judge_kind(self.world, self.model, [], self.look, self.look, "", self.images).findings()

    def recover(self, findings):
        """Removes the VMs that the findings have left in no known state. False: only a new lab helps."""
        if any(finding.rule in ("data", "twice", "endless", "unexpected") for finding in findings):
            return False
        if not self.is_lost and all(finding.rule in OF_ANSWERS for finding in findings):
            return True
        world, before = self.world, self.look
        if self.is_lost and not findings[0].vms:
            return False
        try:
            world.heal()
            for name in {name for finding in findings for name in finding.vms}:
                for words in (["vm", "stop", "--force"], ["replica", "remove", "--force"], ["vm", "remove", "--yes"]):
                    world.ctl(*words, bare(name), *["--timeout", f"{20 * world.near.pace}s"], site=world.site_of(name))
            self.look = world.settle()
        except Finding:
            return False
        if self.is_lost:
            self.model = judge.learnt(self.model, self.turns[-1].steps, before, self.look)
        self.told()
        return not any(self.look.vm(name) for finding in findings for name in finding.vms)

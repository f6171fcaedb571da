# SPDX-License-Identifier: GPL-2.0-or-later
"""A step: how it is drawn and done, what it may change, and what it must have brought about."""
import os
import re

from .finding import Finding
from .look import is_busy, replicas_of
from .world import Answer, bare

KINDS = {}
# Facts that belong together.
LIFE = {"wanted", "state", "node", "boot"}
HARDWARE = {"memory", "vcpus", "disks", "places", "read_only", "cd", "nics", "vlans", "limits", "description"}
MOST_VMS = 4
IMAGES = (".raw", ".qcow2", ".vmdk")
# An answer names a fact by one of these words, if not by its value.
WORDS = {"schedule": ["backup"], "keep": ["backup_keep"], "cd": ["CD"], "limits": ["iotune"], "no_ha": ["ha"]}


class Step:
    """args are plain values, so that a step can be done again in another lab, and after other steps."""
    command = ""       # of clusterctl, or a name for what guests and the surroundings do
    typed = ""         # the command of clusterctl, if the step has another name
    weight = 2
    shapes = None      # those of the lab in which it is drawn, if not all
    changes = set()    # facts of its VM that it may change if it succeeds
    cluster = set()    # and those of the cluster
    others = set()     # and those of all VMs
    in_parts = False   # a failure may leave a part done
    is_fault = False   # other steps may fail because of it
    is_alone = False   # no other step overlaps it
    is_request = False  # it returns before the VM is at rest
    deletes_images = False  # of its VM; any step may delete saved memory
    writes_files = False    # the administrator does that before the command
    can_detach = False      # it is also drawn with --no-wait, which operation wait follows
    ends = []               # the commands whose work it cancels

    def __init_subclass__(cls):
        if "command" in vars(cls):
            KINDS[cls.command] = cls

    def __init__(self, number, **args):
        self.number, self.args = number, args
        self.vm = args.get("vm")
        self.given = args.get("words", [])
        self.answer = Answer("", 0, None, "")
        self.plan = self.at_return = None

    # ------------------------------------------------------------ drawing

    @classmethod
    def suits(cls, vm):
        """Most draws go to a VM that the step makes sense for; the others try the refusals."""
        return True

    @classmethod
    def draw(cls, chance, look, number):
        """The args, or None if it cannot be done now."""
        vms = sorted(look.vms.values(), key=lambda vm: vm["name"])
        if chance.random() < 0.92:
            vms = [vm for vm in vms if cls.suits(vm) and vm["site"] != "away"]
        if not vms:
            return None
        vm = chance.choice(vms)
        more = cls.more(chance, vm, number)
        return None if more is None else {"vm": vm["name"], **more}

    @classmethod
    def more(cls, chance, vm, number):
        return {}

    @classmethod
    def from_advice(cls, words):
        """The args for these words behind the command, or None if they do not make a step."""
        return None

    # ------------------------------------------------------------ doing

    def words(self, world, before):
        """What follows the command."""
        return [bare(self.vm), *self.given]

    def site(self, world):
        return world.site_of(self.vm)

    def how(self):
        """Further arguments of World.ctl()."""
        return {}

    def do(self, world, before, with_plan):
        command = self.typed or self.command
        words, site = [*command.split(), *self.words(world, before)], self.site(world)
        if world.has_option(command, "--yes") and "--yes" not in words:
            words.append("--yes")
        if with_plan and not self.has("--quick") and world.has_option(command, "--plan"):
            self.plan = world.ctl(*words, "--plan", site=site, **self.how())
        self.answer = world.ctl(*words, *["--no-wait"] * self.args.get("detached", False), site=site, **self.how())
        if self.args.get("detached") and self.answer.status == 0 and self.answer.data.get("op"):
            end = world.ctl("operation", "wait", self.answer.data["op"], site=site)
            self.answer = Answer(self.answer.line, end.status, end.data, self.answer.text + end.text)
        if self.answer.status == 0 and before.key(self.vm) and not self.is_request and not replicas_of(before.record(self.vm)):
            try:
                record = world.site_of(self.vm).ask(do="vm", name=before.record(self.vm)["uuid"])
                resumes_merge = self.command in ("vm start", "vm resume") and before.vm(self.vm)["stalled"] \
                    and (record["phase"], record["action"]) == ("run", "snapshot")
                self.at_return = record["state"] if is_busy(record) and not resumes_merge else None
            except (OSError, ValueError, RuntimeError):
                pass  # it is removed

    # ------------------------------------------------------------ judging

    def may_change(self, before, after):
        """(key, fact) pairs; the fact "exists" covers all of a VM that comes or goes."""
        return ({(before.key(self.vm), fact) for fact in self.changes}
                | {(key, fact) for key in before.vms for fact in self.others})

    def may_change_after_moves(self, before, after, moved):
        """Further pairs, if another step may have brought the VMs with these keys to any node meanwhile."""
        return set()

    def may_delete(self, before):
        """The keys of the VMs whose files may go."""
        return {before.key(self.vm)}

    def effect(self, before, after):
        """The facts that its VM must have after exit 0."""
        return {}

    def judge(self, world, model, before, after):
        """Further checks of a step that ran alone, and has succeeded."""

    def judge_failure(self, before):
        """The same for one that has failed."""

    def judge_beside(self, other, before, after):
        """The same for one that has run beside another step."""

    def learn(self, model, before, after):
        """Changes the model after exit 0."""

    def is_refused_by_node(self, before):
        """The manual says that no plan knows of inactive disks, nor of backing files before the first start."""
        if before.hides_obstacle(self):
            return True
        if self.plan and "no longer need the backing file" in self.plan.text and "backing file" in self.answer.text:
            return True
        return "live-migrated here while paused" in self.answer.text or "it came here paused" in self.answer.text or \
            "backing file" in self.answer.text and not (before.record(self.vm) or {}).get("chain_last")

    def halves(self):
        """The pairs of steps into which it falls if another step comes in between."""
        return []

    def has(self, word):
        return word in self.given

    def value(self, option):
        return self.given[self.given.index(option) + 1] if self.has(option) else None

    def wrong(self, rule, what):
        raise Finding(rule, f"{what}; {self.answer}", self.vm)

    def carries_over(self, source, made, facts):
        """A VM that is made of another has these facts of it, unless the answer names what differs."""
        for fact in facts:
            was, now = source[fact], made[fact]
            lost = [item for item in was if item not in now] if isinstance(was, list) else [os.path.basename(str(was))] * (was != now)
            words = [] if fact in ("disks", "read_only") else [fact, *WORDS.get(fact, [])]
            if lost and not set(words) & set(re.findall(r"\w+", self.answer.text)) and \
                    not all(item and item in self.answer.text for item in lost):
                self.wrong("unnamed", f"{fact} of {made['name']} is {now!r} and was {was!r}, and the answer does not say so")


class Plain(Step):
    """Its words are all that it needs, so it can follow an advice."""

    @classmethod
    def from_advice(cls, words):
        return {"vm": words[0], "words": words[1:]} if words else None


def maybe(chance, share, *words):
    return list(words) if chance.random() < share else []


def runs(vm):
    return vm["state"] == "running"


def is_off(vm):
    return vm["state"] == "stopped"


def volumes_for(name):
    return ["shared"] if name != bare(name) else ["shared", "second", "second"]

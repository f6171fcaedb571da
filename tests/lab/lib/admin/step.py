# SPDX-License-Identifier: GPL-2.0-or-later
"""A step: how it is drawn and done, what it may change, and what it must have brought about."""
from campaign_oracle import Wrong

from .world import Answer

KINDS = {}
# Facts that belong together.
LIFE = {"wanted", "state", "node", "boot"}
HARDWARE = {"memory", "vcpus", "disks", "places", "cd", "nics", "limits"}
MOST_VMS = 4


class Step:
    """args are plain values, so that a step can be done again in another lab, and after other steps."""
    command = ""       # of clusterctl, or a name for what guests and the surroundings do
    weight = 2
    changes = set()    # facts of its VM that it may change if it succeeds
    cluster = set()    # and those of the cluster
    others = set()     # and those of all VMs
    in_parts = False   # a failure may leave a part done
    is_fault = False   # other steps may fail because of it

    def __init_subclass__(cls):
        if cls.command:
            KINDS[cls.command] = cls

    def __init__(self, number, **args):
        self.number, self.args = number, args
        self.vm = args.get("vm")
        self.answer = Answer("", 0, None, "")
        self.plan = None

    def again(self):
        return type(self)(self.number, **self.args)

    @classmethod
    def suits(cls, vm):
        """Most draws go to a VM that the step makes sense for; the others try the refusals."""
        return True

    @classmethod
    def draw(cls, chance, look, number):
        """The args, or None if it cannot be done now."""
        vms = sorted(look.vms.values(), key=lambda vm: vm["name"])
        if chance.random() < 0.85:
            vms = list(filter(cls.suits, vms))
        if not vms:
            return None
        vm = chance.choice(vms)
        more = cls.more(chance, vm, number)
        return None if more is None else {"vm": vm["name"], **more}

    @classmethod
    def more(cls, chance, vm, number):
        return {}

    def words(self, world, before):
        """What follows the command."""
        return [self.vm, *self.args.get("words", [])]

    def environment(self):
        return ()

    def do(self, world, before, with_plan):
        words = [*self.command.split(), *self.words(world, before)]
        if world.has_option(self.command, "--yes"):
            words.append("--yes")
        if with_plan and not self.has("--quick") and world.has_option(self.command, "--plan"):
            self.plan = world.ctl(*words, "--plan", environment=self.environment())
        self.answer = world.ctl(*words, environment=self.environment())

    def may_change(self, before, after):
        """(UUID, fact) pairs; the fact "exists" covers all of a VM that comes or goes."""
        return ({(before.uuid(self.vm), fact) for fact in self.changes}
                | {(uuid, fact) for uuid in before.vms for fact in self.others})

    def effect(self, before, after):
        """The facts that its VM must have after exit 0."""
        return {}

    def judge(self, world, before, after):
        """Further checks of a step that ran alone, and has succeeded."""

    def learn(self, model, before, after):
        """Changes the model after exit 0."""

    def has(self, word):
        return word in self.args.get("words", [])

    def wrong(self, what):
        raise Wrong(f"{what}; {self.answer}")


def maybe(chance, share, *words):
    return list(words) if chance.random() < share else []


def runs(vm):
    return vm["state"] == "running"


def is_off(vm):
    return vm["state"] == "stopped"

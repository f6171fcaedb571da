# SPDX-License-Identifier: GPL-2.0-or-later
"""Edits and specs with slips, documents that have become stale, and the way back."""
import json
from random import Random

from benchlib import wait_for

from ..finding import Finding
from ..guests import FIRST_BLOCK
from ..look import LEVEL
from ..model import BLOCKS_IN_MIB, Model
from ..site import OUTSIDE
from ..step import HARDWARE, LIFE, Step, runs
from ..world import UNTIDY, Answer
from .faults import NOTICE_S
from .look import UntidyLook
from .slips import IN_DEFINITIONS, IN_SPECS, slips_of
from .world import UntidyWorld


class EditSlips(Step):
    """The cluster may refuse it, or accept it and no longer call the VM protected."""
    command, typed, weight, shapes, changes = "an edit has a slip", "vm edit", 7, {UNTIDY}, {"nics"}

    @classmethod
    def more(cls, chance: Random, vm: dict, number: int) -> dict:
        return {"slip": chance.choice(sorted(IN_DEFINITIONS))}

    def how(self) -> dict:
        return {"environment": {"EDITOR": f"sed -E -i -f {OUTSIDE}/edit-{self.number}.sed"}}

    def script(self) -> str:
        return "s#{}#{}#".format(*IN_DEFINITIONS[self.args["slip"]])

    def words(self, world: UntidyWorld, before: UntidyLook) -> list[str]:
        world.note(f"# the editor's script: {self.script()}")
        world.near.write(f"{OUTSIDE}/edit-{self.number}.sed", self.script().encode())
        return super().words(world, before)


class DiskPathSlips(Step):
    """No way back takes a disk's path back, so the administrator corrects it as soon as the cluster has told of it."""
    command, typed, weight, shapes, is_alone = "a disk's path has a slip", "vm edit", 3, {UNTIDY}, True

    @classmethod
    def suits(cls, vm: dict) -> bool:
        return runs(vm)

    def edit(self, world: UntidyWorld, script: str) -> Answer:
        world.note(f"# the editor's script: {script}")
        world.near.write(f"{OUTSIDE}/edit-{self.number}.sed", script.encode())
        return world.ctl("vm", "edit", self.vm, environment={"EDITOR": f"sed -E -i -f {OUTSIDE}/edit-{self.number}.sed"})

    def do(self, world: UntidyWorld, before: UntidyLook, with_plan: bool) -> None:
        def is_unprotected() -> bool:
            return not world.near.ask(do="vm", name=self.vm)["protected"]["ok"]

        self.is_untold = False
        if not before.vm(self.vm) or not runs(before.vm(self.vm)) or before.faults or not before.is_protected(before.key(self.vm)):
            return
        self.answer = self.edit(world, "s#(<source file=.[^ ]*)/(vda[^/ ]*['\"])#\\1/typo-\\2#")
        if self.answer.status or "/typo-" not in world.near.ask(do="vm", name=self.vm)["xml"]:
            return
        try:
            wait_for(f"{self.vm} is no longer protected", is_unprotected, NOTICE_S)
        except TimeoutError:
            self.is_untold = True
        if (back := self.edit(world, "s#/typo-#/#")).status:
            raise Finding("advice", f"the path cannot be corrected: {back}", self.vm)

    def judge(self, world: UntidyWorld, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        if self.is_untold:
            self.wrong("protected", f"{self.vm} counted as protected, although its disk's path led nowhere")


class SpecSlips(Step):
    command, typed, weight, shapes, changes = "a spec has a slip", "vm apply", 3, {UNTIDY}, {"nics"}

    @classmethod
    def more(cls, chance: Random, vm: dict, number: int) -> dict:
        return {"slip": chance.choice(sorted(IN_SPECS)), "words": ["-"]}

    def words(self, world: UntidyWorld, before: UntidyLook) -> list[str]:
        field, value = IN_SPECS[self.args["slip"]]
        if isinstance(value, dict):
            value = [*(world.ctl("vm", "spec", self.vm, quiet=True).data or {}).get("spec", {}).get(field, []), value]
        self.spec = {field: value}
        return super().words(world, before)

    def how(self) -> dict:
        return {"secret": json.dumps({"spec": self.spec})}

    def judge(self, world: UntidyWorld, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        if not slips_of(after.record(self.vm)):
            self.wrong("effect", f"the spec has a wrong {self.args['slip']}, and the VM has nothing of it")


class WayBack(Step):
    """A VM with a slip gets the hardware with which it last ran, and keeps its disks."""
    command, typed, weight, shapes = "an edit is taken back", "vm discard-edit", 8, {UNTIDY}
    changes = HARDWARE

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        names = sorted(vm["name"] for key, vm in look.vms.items()
                       if slips_of(look.records[key]) or not vm["node"] and chance.random() < 0.2)
        return {"vm": chance.choice(names)} if names else None

    def effect(self, before: UntidyLook, after: UntidyLook) -> dict:
        vm = before.vm(self.vm)
        return {fact: vm[fact] for fact in ("disks", "places")} if vm["state"] in ("stopped", "failed") else {}

    def judge(self, world: UntidyWorld, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        if slips := set(slips_of(after.record(self.vm))) - {"CPU model"}:  # that is a setting
            self.wrong("effect", f"the VM still has its {slips}")

    def judge_failure(self, before: UntidyLook) -> None:
        """last_node would not tell that the VM has run: a failed start sets it, too."""
        record = before.record(self.vm)
        if record and record["chain_last"] and set(slips_of(record)) - {"CPU model"} and before.cluster["level"] >= LEVEL \
                and "has no pending edit" in self.answer.text:
            self.wrong("effect", "the VM has run before its slip, and there is no way back")


class SpecIsSaved(Step):
    command, typed, weight, shapes = "a spec is saved", "vm spec", 5, {UNTIDY}

    def do(self, world: UntidyWorld, before: UntidyLook, with_plan: bool) -> None:
        self.answer = world.ctl("vm", "spec", self.vm)
        if self.answer.status == 0 and before.key(self.vm):
            world.documents[before.key(self.vm)] = self.answer.data


class SavedSpecIsApplied(Step):
    """It undoes whatever was changed since. The administrator does not mean to lose a disk by that."""
    command, typed, weight, shapes, is_alone = "a saved spec is applied", "vm apply", 9, {UNTIDY}, True
    changes = {*HARDWARE, *LIFE, "tags", "notes", "priority", "no_ha", "is_template", "no_balance", "yields", "drain", "possible_owners",
               "preferred_owners", "restart_on_shutdown", "apart", "spread", "together", "near", "schedule", "keep", "stop_timeout_s"}

    @classmethod
    def draw(cls, chance: Random, look: UntidyLook, number: int) -> dict | None:
        names = sorted(vm["name"] for key, vm in look.vms.items() if key in look.documents)
        return {"vm": chance.choice(names), "words": ["-"]} if names else None

    def do(self, world: UntidyWorld, before: UntidyLook, with_plan: bool) -> None:
        self.document = before.documents.get(before.key(self.vm))
        if self.document:
            self.document = {**self.document, "name": self.vm, "spec": {**self.document["spec"], "priority": "high"}}
            super().do(world, before, with_plan)
        else:
            self.answer.status = 1

    def how(self) -> dict:
        return {"secret": json.dumps(self.document)}

    @property
    def in_parts(self) -> bool:
        return "not yet in the wanted state" in self.answer.text

    def effect(self, before: UntidyLook, after: UntidyLook) -> dict:
        return {"priority": "high"}

    def judge(self, world: UntidyWorld, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        if lost := set(before.vm(self.vm)["disks"]) - set(after.vm(self.vm)["disks"]):
            self.wrong("effect", f"a stale document has detached {sorted(lost)}")

    def learn(self, model: Model, before: UntidyLook, after: UntidyLook) -> None:
        """A disk that was removed since comes back empty, and one that was reverted grows again."""
        key = before.key(self.vm)
        for disk in self.document["spec"]["disks"] if self.document else []:
            if not disk["size_mib"]:
                continue  # it is on another node's own disk
            size = disk["size_mib"] * BLOCKS_IN_MIB - FIRST_BLOCK
            if disk["target"] in before.vms[key]["disks"]:
                model.change(key, disk["target"], lambda content, size=size: content + (0,) * (size - len(content)))
            elif not disk["readonly"]:
                model.add(key, disk["target"], disk["size_mib"])

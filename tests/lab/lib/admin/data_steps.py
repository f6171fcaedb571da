# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands for snapshots and restore points."""
import re

from .life_steps import COPIED, Cancel, Creating, free_name, has_room
from .site import OUTSIDE
from .step import HARDWARE, LIFE, Plain, Step, is_off, maybe, volumes_for
from .world import Answer, bare

OBSTACLES = ("exists", "busy", "wrong-state", "no-capacity", "conflict")

REVERTED = re.compile("was nevertheless reverted|reverted all the same")  # today, and in the last release


class SnapshotAdd(Step):
    command, weight, changes = "vm snapshot add", 5, {"snapshots"}
    can_detach = True

    @classmethod
    def more(cls, chance, vm, number):
        option = maybe(chance, 0.3, "--memory") or maybe(chance, 0.15, "--no-freeze")
        return {"words": [f"s{number}", *option]} if len(vm["snapshots"]) < 3 else None

    def effect(self, before, after):
        return {"snapshots": [*before.vm(self.vm)["snapshots"], self.given[0]]}

    def learn(self, model, before, after):
        key = before.key(self.vm)
        model.take_over((key, self.given[0]), key)
        if key and not before.records[key]["pending_restart"] and all(
                before.vms[key][fact] == after.vms.get(key, {}).get(fact) for fact in HARDWARE):
            model.hardware[key, self.given[0]] = before.vms[key]


class SnapshotRemove(Plain):
    command, weight, changes = "vm snapshot remove", 6, {"snapshots", "stalled"}
    can_detach = deletes_images = True

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["snapshots"])]} if vm["snapshots"] else None

    @classmethod
    def from_advice(cls, words):
        return super().from_advice(words) if len(words) > 1 else None

    def effect(self, before, after):
        return {"snapshots": [name for name in before.vm(self.vm)["snapshots"] if name != self.given[0]]}


class SnapshotRevert(Step):
    command, weight, changes = "vm snapshot revert", 3, {"snapshots", "stalled", *LIFE, *HARDWARE}
    deletes_images = True

    @classmethod
    def more(cls, chance, vm, number):
        if not vm["snapshots"]:
            return None
        return {"words": [chance.choice(vm["snapshots"]), *maybe(chance, 0.8, "--stop"), *maybe(chance, 0.2, "--cold")]}

    def judge(self, world, model, before, after):
        for name in set(before.vm(self.vm)["snapshots"]) - set(after.vm(self.vm)["snapshots"]):
            if name not in self.answer.text:
                self.wrong("unnamed", f"the snapshot {name} is gone, and the answer does not name it")
        if then := model.hardware.get((before.key(self.vm), self.given[0])):
            self.carries_over(then, after.vm(self.vm), [*COPIED, "nics"])

    @property
    def in_parts(self):
        return bool(REVERTED.search(self.answer.text))

    def judge_failure(self, before):
        if self.in_parts and ("No such file" in self.answer.text or not before.has_damaged_file(self.vm)):
            self.wrong("data", "it has discarded the data, although it could have known that the VM would not start")

    def learn(self, model, before, after):
        model.take_over(before.key(self.vm), (before.key(self.vm), self.given[0]))


class BackupNow(Plain):
    command, weight, changes = "vm backup now", 6, {"points"}
    can_detach = True

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.2, "--full") + maybe(chance, 0.15, "--no-freeze")}

    def judge(self, world, model, before, after):
        key = before.key(self.vm)
        made = [name for name, point in after.points.get(key, {}).items()
                if name not in before.points.get(key, {}) and not point.get("for_replica")]
        if not made:
            self.wrong("effect", "there is no new restore point")


class Rehearse(BackupNow):
    """The rehearsal of a guest without an agent is carried out, too, and ends as unknown."""
    command, weight, can_detach, in_parts = "vm rehearse", 1, False, True

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": ["--timeout", "5s", *maybe(chance, 0.3, "--no-freeze")]}

    def do(self, world, before, with_plan):
        super().do(world, before, with_plan)
        if self.answer.status == 6 and (self.answer.data or {}).get("result") == "unknown":
            self.answer = Answer(self.answer.line, 0, self.answer.data, self.answer.text)

    def judge(self, world, model, before, after):
        super().judge(world, model, before, after)
        last = after.record(self.vm)["rehearsal"] or {}
        if last.get("point") != self.answer.data["point"] or last["point"] in before.points.get(before.key(self.vm), {}):
            self.wrong("effect", f"the rehearsal on record is {last}")


class BackupCancel(Cancel):
    command, weight, ends = "vm backup cancel", 1, ["vm backup now"]


class OnPoint(Step):
    """
    args["age"] counts back from the newest restore point, whose names are times. The VM may have been removed, and
    another one may have its name.
    """

    @classmethod
    def draw(cls, chance, look, number):
        names = sorted({cls.name_of(look, key) for key in look.points})
        return {"vm": chance.choice(names), "age": chance.randrange(4)} if names else None

    @staticmethod
    def name_of(look, key):
        if key in look.vms:
            return look.vms[key]["name"]
        return key.removesuffix(bare(key)) + list(look.points[key].values())[-1]["vm"]

    def words(self, world, before):
        keys = sorted((key for key in before.points if self.name_of(before, key) == self.vm),
                      key=lambda key: max(point["at_ms"] for point in before.points[key].values()))
        self.key = keys[self.args["age"] % len(keys)] if keys else "none"
        points = list(before.points.get(self.key, ["2001-01-01"]))
        self.point = points[-1 - self.args["age"] % len(points)]
        return [bare(self.vm if self.key in before.vms else self.key), *[self.point] * (not self.has("--all")), *self.given]


class BackupRemove(OnPoint):
    command, weight = "vm backup remove", 2.5

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        return args and {**args, "words": maybe(chance, 0.15 if look.vm(args["vm"]) else 0.7, "--all")}

    def removes(self, key, point):
        return key == self.key and (self.has("--all") or point == self.point)

    def judge(self, world, model, before, after):
        if any(self.removes(self.key, point) for point in after.points.get(self.key, {}) if point in before.points[self.key]):
            self.wrong("effect", "it is still listed")
        left = [str(path) for path in self.site(world).store.glob(f"*{bare(self.key)}/**/*.qcow2")]
        if self.has("--all") and left and not after.points.get(self.key):
            self.wrong("litter", f"the store still has {left}")


class BackupPin(OnPoint):
    command, weight, expected = "vm backup pin", 0.7, {"pinned": True}

    def judge(self, world, model, before, after):
        if not self.expected.items() <= after.points[self.key].get(self.point, self.expected).items():
            self.wrong("effect", f"{self.point} is not listed with {self.expected}")


class BackupUnpin(BackupPin):
    command, expected = "vm backup unpin", {"pinned": False}


class BackupNote(BackupPin):
    command, weight, expected = "vm backup note", 0.3, {"note": "<b>it's %s</b>"}

    def words(self, world, before):
        return [*super().words(world, before), self.expected["note"]]


class BackupVerify(OnPoint):
    command, weight = "vm backup verify", 1

    def words(self, world, before):
        return [*super().words(world, before), "--sums"]

    def judge_failure(self, before):
        if self.key in before.points and not before.troubles["full"]:
            self.wrong("data", "a listed restore point is not whole")


class BackupRestore(OnPoint, Creating):
    """Without an option a removed VM comes back as itself."""
    command, weight = "vm backup restore", 6

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        if not args:
            return None
        vm = look.vm(args["vm"])
        how = chance.choice(["--to", *["--as"] * 2 * has_room(look), *["--in-place"] * (3 if vm and is_off(vm) else bool(vm)),
                             *["itself"] * 3 * (not vm and has_room(look))])
        new = free_name(chance, look, args["vm"]) if how == "--as" else args["vm"] if how == "itself" else None
        return {**args, **({"new": new} if new else {}), "words": {
            "--to": ["--disk", "vda"], "itself": [],
            "--as": ["--as", new and bare(new), *maybe(chance, 0.3, "--volume", chance.choice(volumes_for(args["vm"])))],
            "--in-place": ["--in-place", *maybe(chance, 0.3, "--disk", "vda")]}[how]}

    def is_to_file(self):
        return self.given[:1] == ["--disk"]

    def words(self, world, before):
        words = super().words(world, before)
        if not self.given and self.key in before.points:  # it gets the name that it had at that point
            self.args["new"] = self.vm.removesuffix(bare(self.vm)) + before.points[self.key][self.point]["vm"]
        return words + ["--to", f"{OUTSIDE}/restored-{self.number}.raw"] * self.is_to_file()

    def may_change(self, before, after):
        if "new" in self.args:
            return Creating.may_change(self, before, after)
        return {(self.key, fact) for fact in ("disks", "places", "read_only", "limits") if self.has("--in-place")}

    def judge(self, world, model, before, after):
        kept = bare(self.key), self.point
        if self.is_to_file():
            content = world.take_raw(self.site(world), self.site(world).via, f"{OUTSIDE}/restored-{self.number}.raw")
            model.check(kept, "vda", content, f"vda of {self.vm} from {self.point}", self.vm)
        elif "new" in self.args:
            made = self.made(after)
            if kept in model.hardware:
                self.carries_over(model.hardware[kept], made, [*COPIED, "priority", "drain", "no_ha"])
            self.is_on_its_own(before, after)
        else:
            restored = {disk["target"] for disk in before.points[self.key][self.point]["disks"]
                        if disk["target"] in model.of(kept) and self.value("--disk") in (None, disk["target"])}
            if lacking := restored - set(after.vms[self.key]["disks"]):
                self.wrong("effect", f"{self.vm} lacks {lacking}")

    def judge_failure(self, before):
        """A refusal may be about the VM's state or about a name. Any other one is about the restore point."""
        is_obstacle = (self.answer.data or {}).get("error", {}).get("code") in OBSTACLES or any(before.troubles.values()) \
            or self.has("--in-place") and self.key not in before.vms
        # A disk that was added at the other site has no place here yet.
        is_obstacle |= before.shape == "sites" and "for the disks with --volume" in self.answer.text and not self.has("--volume")
        if self.key in before.points and (self.is_to_file() or not is_obstacle):
            self.wrong("data", "a listed restore point cannot be restored")

    def learn(self, model, before, after):
        if "new" in self.args and not before.vm(self.args["new"]):
            model.take_over(after.key(self.args["new"]), (bare(self.key), self.point))
        elif self.has("--in-place"):
            # The model of a point also has a disk that waited for the next start, and which the point lacks.
            for disk in before.points.get(self.key, {}).get(self.point, {}).get("disks", []):
                if self.value("--disk") in (None, disk["target"]):
                    model.take_over(self.key, (bare(self.key), self.point), disk["target"])

# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands for snapshots and restore points."""
from .guests import digest
from .step import HARDWARE, LIFE, MOST_VMS, Step, is_off, maybe
from .vm_steps import free_name


class SnapshotAdd(Step):
    command, weight, changes = "vm snapshot add", 4, {"snapshots"}

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [f"s{number}", *maybe(chance, 0.3, "--memory")]} if len(vm["snapshots"]) < 3 else None

    def effect(self, before, after):
        return {"snapshots": [*before.vm(self.vm)["snapshots"], self.args["words"][0]]}

    def learn(self, model, before, after):
        model.keep(before.uuid(self.vm), "snapshot", self.args["words"][0])


class SnapshotRemove(Step):
    command, weight, changes = "vm snapshot remove", 6, {"snapshots"}

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["snapshots"])]} if vm["snapshots"] else None

    def effect(self, before, after):
        return {"snapshots": [name for name in before.vm(self.vm)["snapshots"] if name != self.args["words"][0]]}


class SnapshotRevert(Step):
    command, weight, changes = "vm snapshot revert", 3, {"snapshots", *LIFE, *HARDWARE}

    @classmethod
    def more(cls, chance, vm, number):
        if not vm["snapshots"]:
            return None
        return {"words": [chance.choice(vm["snapshots"]), *maybe(chance, 0.8, "--stop"), *maybe(chance, 0.2, "--cold")]}

    def judge(self, world, before, after):
        for name in set(before.vm(self.vm)["snapshots"]) - set(after.vm(self.vm)["snapshots"]):
            if name not in self.answer.text:
                self.wrong(f"the snapshot {name} is gone, and the answer does not name it")

    def learn(self, model, before, after):
        model.bring_back(before.uuid(self.vm), (before.uuid(self.vm), "snapshot", self.args["words"][0]))


class BackupNow(Step):
    command, weight, changes = "vm backup now", 5, {"points"}

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.2, "--full")}

    def made(self, before, after):
        uuid = before.uuid(self.vm)
        return {point["point"] for point in after.points if point["uuid"] == uuid} - set(before.vm(self.vm)["points"])

    def judge(self, world, before, after):
        if len(self.made(before, after)) != 1:
            self.wrong(f"the new restore points are {self.made(before, after)}")
        for point in set(before.vm(self.vm)["points"]) - set(after.vm(self.vm)["points"]):
            if point not in self.answer.text:
                self.wrong(f"the restore point {point} is gone, and the answer does not name it")

    def learn(self, model, before, after):
        for point in self.made(before, after):
            model.keep(before.uuid(self.vm), "point", point)


class BackupCancel(Step):
    command, weight, in_parts = "vm backup cancel", 0.5, True


class OnPoint(Step):
    """args["age"] counts back from the newest restore point, whose names are times."""

    @classmethod
    def more(cls, chance, vm, number):
        return {"age": chance.randrange(len(vm["points"]))} if vm["points"] else None

    def words(self, world, before):
        points = (before.vm(self.vm) or {}).get("points") or ["2001-01-01"]
        self.point = points[-1 - self.args["age"] % len(points)]
        return [self.vm, self.point, *self.args.get("words", [])]


class BackupRemove(OnPoint):
    command, weight, changes = "vm backup remove", 1.5, {"points"}

    def effect(self, before, after):
        return {"points": [point for point in before.vm(self.vm)["points"] if point != self.point]}


class BackupVerify(OnPoint):
    command, weight = "vm backup verify", 1

    def words(self, world, before):
        return [*super().words(world, before), "--sums"]


class BackupRestore(OnPoint):
    command, weight = "vm backup restore", 6

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        if not args:
            return None
        how = chance.choice(["--to", *["--as"] * (len(look.vms) < MOST_VMS),
                             *["--in-place"] * (3 if is_off(look.vm(args["vm"])) else 1)])
        file = f"/clusterstorage/restored-{number}.raw"
        return {**args, "words": {"--to": ["--disk", "vda", "--to", file], "--as": ["--as", free_name(chance, look)],
                                  "--in-place": ["--in-place"]}[how]}

    def words(self, world, before):
        """The ticks need the kernel on the volume and the port to the observer."""
        trust = ["--trust"] if self.has("--as") and world.has_option(self.command, "--trust") else []
        return super().words(world, before) + trust

    def do(self, world, before, with_plan):
        super().do(world, before, with_plan)
        self.content = None
        if self.has("--to") and self.answer.status == 0:
            self.content = world.read_image(self.args["words"][-1], "raw")
            world.here(self.args["words"][-1]).unlink()

    def may_change(self, before, after):
        if self.has("--as"):
            return {(after.uuid(self.args["words"][1]), "exists")}
        return {(before.uuid(self.vm), fact) for fact in HARDWARE if self.has("--in-place")}

    def learn(self, model, before, after):
        key = before.uuid(self.vm), "point", self.point
        if self.has("--to"):
            model.check(model.kept.get(key, {}), "vda", digest(self.content), f"vda of {self.vm} from {self.point}")
        else:
            model.bring_back(after.uuid(self.args["words"][1]) if self.has("--as") else key[0], key)

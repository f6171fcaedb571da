# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands that create, start, stop, move, change and remove VMs."""
import re

from .step import HARDWARE, LIFE, MOST_VMS, Step, is_off, maybe, runs
from .world import BRIDGE, ISOS, NODES, SETTINGS, VOLUMES

CD = "<disk type='file' device='cdrom'><target dev='hdc' bus='ide'/><readonly/></disk>"
NAMES = ["ash", "beech", "cedar", "elm", "fir", "oak"]


def free_name(chance, look):
    """Names come again, because a name with a history is the harder case."""
    return chance.choice([name for name in NAMES if not look.vm(name)])


class Creating(Step):
    """args["new"] is the name of a VM that is there afterwards."""

    def may_change(self, before, after):
        return {(after.uuid(self.args["new"]), "exists")} | super().may_change(before, after)

    def judge(self, world, before, after):
        if not after.vm(self.args["new"]):
            self.wrong(f"{self.args['new']} is not there")


class Add(Creating):
    command, weight = "vm add", 8

    @classmethod
    def draw(cls, chance, look, number):
        if len(look.vms) >= MOST_VMS - 1:
            return None
        return {"new": free_name(chance, look), "format": chance.choice(["raw", "qcow2"]),
                "can_sleep": chance.random() < 0.25, "words": maybe(chance, 0.2, "--stopped")}

    def words(self, world, before):
        """The definition lacks a UUID and a name for its ticks: a guest ticks under the UUID that it gets."""
        name, form = self.args["new"], self.args["format"]
        path = f"/clusterstorage/disks/{name}-{self.number}.{form}"
        text = re.sub(r"<uuid>.*</uuid>| tick\.name=\w+", "", world.lab.guest_xml(name))
        text = text.replace(f"/clusterstorage/disks/{name}.raw", path).replace("type='raw'", f"type='{form}'")
        text = text.replace("<vcpu>1<", "<vcpu current='1'>2<").replace("</devices>", f"{CD}</devices>")
        if self.args["can_sleep"]:
            text = text.replace("/vmlinux<", "/vmlinuz<")  # it boots slower, but survives a wake-up
        world.here(f"/clusterstorage/{name}.xml").write_text(text)
        world.do("exec", world.via, "qemu-img", "create", "-q", "-f", form, path, "2M")
        return [f"/clusterstorage/{name}.xml", "--set", "stop_timeout=30s", *self.args["words"]]

    def learn(self, model, before, after):
        model.add(after.uuid(self.args["new"]), "vda", 2)


class Clone(Creating):
    command = "vm clone"
    suits = staticmethod(is_off)

    @classmethod
    def draw(cls, chance, look, number):
        args = len(look.vms) < MOST_VMS and super().draw(chance, look, number)
        if not args:
            return None
        linked = maybe(chance, 0.7 if look.vm(args["vm"])["is_template"] else 0.05, "--linked")
        return {**args, "new": free_name(chance, look),
                "words": linked + maybe(chance, 0.3, "--stopped") + maybe(chance, 0.3, "--volume", "second")}

    def words(self, world, before):
        return [self.vm, self.args["new"], *self.args["words"]]

    def judge(self, world, before, after):
        super().judge(world, before, after)
        source, clone = before.vm(self.vm), after.vm(self.args["new"])
        for fact in ("disks", "memory", "vcpus", "cd", "limits", "priority", "drain", "no_ha"):
            if source[fact] != clone[fact]:
                self.wrong(f"the clone's {fact} is {clone[fact]}, and was {source[fact]}")
        if source["schedule"] != clone["schedule"] and "backup" not in self.answer.text:
            self.wrong("the clone is not backed up, and nothing says so")

    def learn(self, model, before, after):
        model.keep(before.uuid(self.vm), "clone", self.number)
        model.bring_back(after.uuid(self.args["new"]), (before.uuid(self.vm), "clone", self.number))


class Remove(Step):
    command, weight, changes = "vm remove", 1.5, {"exists"}
    suits = staticmethod(is_off)

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.5, "--with-disks")}

    def judge(self, world, before, after):
        if after.vm(self.vm):
            self.wrong("it is still there")


class Rename(Step):
    command, changes = "vm rename", {"name"}
    suits = staticmethod(is_off)

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        return args and {**args, "words": [free_name(chance, look)]}

    def effect(self, before, after):
        return {"name": self.args["words"][0]}


class Start(Step):
    command, weight, changes, in_parts = "vm start", 12, LIFE, True

    @classmethod
    def suits(cls, vm):
        return not runs(vm) and not vm["is_template"]

    def effect(self, before, after):
        return {"wanted": "running", "state": "running"}


class Stop(Step):
    command, weight, changes = "vm stop", 4, LIFE

    @classmethod
    def suits(cls, vm):
        return not is_off(vm)

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.4, "--force")}

    def effect(self, before, after):
        return {"wanted": "stopped", "state": "stopped"}


class Reset(Step):
    command, weight, changes = "vm reset", 1, {"boot", "state"}
    suits = staticmethod(runs)

    def do(self, world, before, with_plan):
        super().do(world, before, with_plan)
        if self.answer.status == 0:
            world.await_end_of_boot(before, self.vm)


class Reboot(Reset):
    """The ticking guest powers off at the power button, and the cluster or libvirt boots it again."""
    command, changes = "vm reboot", {"boot", "state", "node"}


class Pause(Step):
    command, weight, changes = "vm pause", 1.5, {"state"}
    suits = staticmethod(runs)

    def effect(self, before, after):
        return {"state": "paused"}


class Resume(Step):
    command, weight, changes, in_parts = "vm resume", 6, LIFE, True

    @classmethod
    def suits(cls, vm):
        return vm["state"] in ("paused", "asleep")

    def effect(self, before, after):
        return {"state": "running"}


class Migrate(Step):
    command, weight, changes, others = "vm migrate", 8, {"node"}, {"node"}

    @classmethod
    def suits(cls, vm):
        return bool(vm["node"])

    @classmethod
    def more(cls, chance, vm, number):
        node = chance.choice([None, *(node for node in NODES if node != vm["node"])])
        return {"node": node, "words": [node] * bool(node) + maybe(chance, 0.35, "--quick")}

    def do(self, world, before, with_plan):
        self.why_not = with_plan and self.args["node"] and world.ctl("why-not", self.vm, self.args["node"])
        super().do(world, before, with_plan)

    def effect(self, before, after):
        node = self.args["node"] or (self.plan and self.plan.status == 0 and self.plan.data.get("node"))
        return {"node": node} if node else {}

    def judge(self, world, before, after):
        was, now = before.vm(self.vm), after.vm(self.vm)
        if was["node"] == now["node"] and not self.args["node"]:
            self.wrong("it has not moved")
        if self.why_not and self.why_not.status == 0 and not self.why_not.data["ok"] and was["node"] != now["node"] \
                and "Warning" not in self.answer.text:
            self.wrong(f"why-not had said: {self.why_not.data['why']}")
        for uuid, other in after.vms.items():
            if other is not now and other["node"] != before.vms[uuid]["node"] != "" and not other["together"]:
                self.wrong(f"{other['name']} has moved, too")


class Cancel(Step):
    command, weight, in_parts = "vm cancel", 1, True


class Accept(Step):
    command, weight = "vm accept", 0.3

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": ["--changed"]}


class Set(Step):
    command, weight = "vm set", 8
    # KEY=VALUE, and the fact that shows it.
    CHOICES = [
        ("priority=high", "priority", "high"), ("priority=low", "priority", "low"),
        ("ha=no", "no_ha", True), ("ha=yes", "no_ha", False), ("ha=yes", "no_ha", False),
        ("template=yes", "is_template", True), ("template=no", "is_template", False),
        ("template=no", "is_template", False), ("balance=no", "no_balance", True),
        *((f"drain={how}", "drain", how) for how in ("live", "live", "quick", "stop", "leave")),
        ("owners=n1,n2", "possible_owners", None), ("owners=n3", "possible_owners", None),
        ("owners=all", "possible_owners", []), ("owners=all", "possible_owners", []),
        ("prefer=n2", "preferred_owners", None), ("prefer=", "preferred_owners", []),
        ("on_guest_shutdown=restart", "restart_on_shutdown", True), ("downtime=2s", "max_blackout_ms", 2000),
        ("quick_if_needed=yes", "quick_if_needed", True), ("tags=+a", "tags", None),
        ("notes=it's <b>\"x\"</b>; $HOME", "notes", "it's <b>\"x\"</b>; $HOME"),
        ("backup=sun 03:00", "schedule", "sun 03:00"),
        *((f"{rule}={label}", rule, label) for rule in ("apart", "together", "spread", "near")
          for label in (rule[0], rule[0], "")),
        ("memory=128M", "memory", 128), ("memory=112M", "memory", 112), ("vcpus=1/2", "vcpus", 2),
        ("vcpus=1/3", "vcpus", 3),
    ]

    @classmethod
    def more(cls, chance, vm, number):
        word, fact, value = chance.choice(cls.CHOICES)
        return {"words": [word, *maybe(chance, 0.5 * (fact in HARDWARE), "--next-start")], "fact": fact, "value": value}

    def may_change(self, before, after):
        return {(before.uuid(self.vm), self.args["fact"])}

    def effect(self, before, after):
        assert self.args["fact"] in {*SETTINGS, *HARDWARE, "schedule"}
        # A guest without a balloon keeps its maximum.
        return {} if self.args["value"] is None or self.args["fact"] == "memory" else {self.args["fact"]: self.args["value"]}


class Edit(Step):
    command = "vm edit"

    def environment(self):
        return (f"EDITOR=sed -i -e s,<description>.*</description>,, -e s,</name>,&<description>{self.number}</description>,",)


class DiscardEdit(Step):
    command, weight, changes = "vm discard-edit", 1.5, HARDWARE
    suits = staticmethod(runs)

    def judge(self, world, before, after):
        if after.record(self.vm)["pending_restart"]:
            self.wrong(f"this is still pending: {after.record(self.vm)['pending']}")


class Hardware(Step):
    """It changes a running guest at once, or with --next-start only its definition."""

    def live(self, after):
        return None if self.has("--next-start") else after.running.get(after.uuid(self.vm))


def target_of(number):
    """Each step has a target of its own."""
    letters, number = "", number + 2
    while number:
        number, rest = divmod(number - 1, 26)
        letters = chr(ord("a") + rest) + letters
    return f"vd{letters}"


class DiskAdd(Hardware):
    command, weight, changes = "vm disk add", 3, {"disks", "places"}

    @classmethod
    def more(cls, chance, vm, number):
        if len(vm["disks"]) >= 4:
            return None
        return {"target": target_of(number),
                "words": [f"{chance.choice(list(VOLUMES))}:1M", "--target", target_of(number),
                          *maybe(chance, 0.4, "--format", "raw"), *maybe(chance, 0.3, "--next-start")]}

    def effect(self, before, after):
        return {"disks": sorted([*before.vm(self.vm)["disks"], self.args["target"]])}

    def judge(self, world, before, after):
        if self.live(after) and self.args["target"] not in self.live(after).slots and "next start" not in self.answer.text:
            self.wrong("the guest does not have the disk")

    def learn(self, model, before, after):
        model.add(before.uuid(self.vm), self.args["target"], 1)


class OnDisk(Hardware):
    """args["target"] is one of its VM's disks."""

    @classmethod
    def more(cls, chance, vm, number):
        target = chance.choice(vm["disks"])
        return {"target": target, "words": [target, *cls.options(chance)]}

    @classmethod
    def options(cls, chance):
        return []


class DiskRemove(OnDisk):
    command, changes = "vm disk remove", {"disks", "places", "limits"}

    @classmethod
    def more(cls, chance, vm, number):
        """The guest keeps its first disk open, and would never let it go."""
        others = [target for target in vm["disks"] if target != "vda"]
        return super().more(chance, {"disks": others}, number) if others else None

    @classmethod
    def options(cls, chance):
        return maybe(chance, 0.3, "--next-start")

    def effect(self, before, after):
        return {"disks": [target for target in before.vm(self.vm)["disks"] if target != self.args["target"]]}

    def judge(self, world, before, after):
        if self.live(after) and self.args["target"] in self.live(after).slots and "next start" not in self.answer.text:
            self.wrong("the guest still has the disk")


class DiskGrow(OnDisk):
    command = "vm disk grow"

    @classmethod
    def options(cls, chance):
        return ["+1M"]

    def learn(self, model, before, after):
        model.grow(before.uuid(self.vm), self.args["target"], 1)


class DiskMove(OnDisk):
    command, weight, changes = "vm disk move", 3, {"places"}

    @classmethod
    def options(cls, chance):
        return [chance.choice(list(VOLUMES)), *maybe(chance, 0.4, "--format", chance.choice(["raw", "qcow2"]))]

    def effect(self, before, after):
        return {"places": {**before.vm(self.vm)["places"], self.args["target"]: self.args["words"][1]}}


class DiskTrack(OnDisk):
    command, weight = "vm disk track", 1


class DiskSet(OnDisk):
    command, weight, changes = "vm disk set", 1, {"limits"}

    @classmethod
    def options(cls, chance):
        return [chance.choice(["iops=5000", "iops=none"])]


class CdInsert(Hardware):
    command, changes = "vm cd insert", {"cd"}

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [f"/clusterstorage/iso/{chance.choice(ISOS)}", *maybe(chance, 0.2, "--next-start")]}

    def effect(self, before, after):
        return {"cd": self.args["words"][0]}

    def judge(self, world, before, after):
        if self.live(after) and self.live(after).cd != self.args["words"][0] and "next start" not in self.answer.text:
            self.wrong(f"the guest's drive has {self.live(after).cd}")


class CdEject(Hardware):
    command, weight, changes = "vm cd eject", 1, {"cd"}

    def effect(self, before, after):
        return {"cd": ""}

    def judge(self, world, before, after):
        if self.live(after) and self.live(after).cd:
            self.wrong(f"the guest's drive has {self.live(after).cd}")


class NicAdd(Hardware):
    command, weight, changes = "vm nic add", 1.5, {"nics"}

    @classmethod
    def more(cls, chance, vm, number):
        if len(vm["nics"]) >= 2:
            return None
        mac = f"52:54:00:77:{number >> 8 & 255:02x}:{number & 255:02x}"
        return {"mac": mac, "words": [f"bridge={BRIDGE}", "--mac", mac, *maybe(chance, 0.3, "--next-start")]}

    def effect(self, before, after):
        return {"nics": sorted([*before.vm(self.vm)["nics"], self.args["mac"]])}

    def judge(self, world, before, after):
        if self.live(after) and self.args["mac"] not in self.live(after).macs and "next start" not in self.answer.text:
            self.wrong("the guest does not have the card")


class NicSet(Hardware):
    command, weight = "vm nic set", 1

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["nics"]), chance.choice(["link=down", "link=up"])]} if vm["nics"] else None


class NicRemove(Hardware):
    command, weight, changes = "vm nic remove", 1, {"nics"}

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["nics"]), *maybe(chance, 0.3, "--next-start")]} if vm["nics"] else None

    def effect(self, before, after):
        return {"nics": [mac for mac in before.vm(self.vm)["nics"] if mac != self.args["words"][0]]}

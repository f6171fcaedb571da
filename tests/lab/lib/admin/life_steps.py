# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands that create, start, stop, move and remove VMs."""
import os
import re
import time

from . import guests, inside
from .finding import Finding
from .hardware_steps import Set
from .site import BRIDGE, COMMON, LOCAL, OUTSIDE
from .step import IMAGES, LIFE, MOST_VMS, Plain, Step, is_off, maybe, runs, volumes_for
from .world import FAR, ISOS, NODES, REFERENCE, bare

NAMES = ["ash", "beech", "cedar", "elm", "fir"]
# The balancer takes a VM only once in an hour. This one is replaced for it, so that the others keep their history.
FOR_BALANCER = "yew"
DISK_MIB = 4
# The hardware that a copy of a VM has, too.
COPIED = ["disks", "read_only", "memory", "vcpus", "cd", "limits", "vlans"]
DEVICES = {
    "empty drive": "<disk type='file' device='cdrom'><target dev='hdc' bus='ide'/><readonly/></disk>",
    "CD": f"<disk type='file' device='cdrom'><source file='{ISOS[0]}'/><target dev='hdc' bus='ide'/><readonly/></disk>",
    "read-only disk": f"<disk type='file' device='disk'><source file='{REFERENCE}'/><target dev='vdzzzz' bus='virtio'/><readonly/></disk>",
    "screen": "<graphics type='vnc' port='5950' autoport='no' listen='127.0.0.1'/>",
    "card": f"<interface type='bridge'><source bridge='{BRIDGE}'/><model type='virtio'/><rom enabled='no'/></interface>",
    "foreign card": "<interface type='bridge'><source bridge='old0'/><model type='virtio'/></interface>",
    "tagged card": "<interface type='bridge'><source bridge='old0'/><vlan><tag id='3110'/></vlan>"
                   "<virtualport type='openvswitch'/><model type='virtio'/></interface>",
}


def free_name(chance, look, beside=""):
    """Names come again, because a name with a history is the harder case."""
    prefix = FAR if beside.startswith(FAR) else ""
    free = [name for name in NAMES if not look.vm(name) and not look.vm(FAR + name)]
    former = [name for name in free if any(name in record["former_names"] for record in look.records.values())]
    return prefix + chance.choice(free + 3 * former or NAMES)


def has_room(look, most=MOST_VMS):
    return sum(vm["site"] != "away" and vm["name"] != FOR_BALANCER for vm in look.vms.values()) < most


class Creating(Step):
    """args["new"] is the name of a VM that is there afterwards."""

    def may_change(self, before, after):
        return {(after.key(self.args["new"]), "exists")} | super().may_change(before, after)

    def made(self, after):
        return after.vm(self.args["new"]) or self.wrong("effect", f"{self.args['new']} is not there")

    def judge(self, world, model, before, after):
        wanted = "stopped" if self.has("--stopped") or "but the cluster is stopped" in self.answer.text else "running"
        if self.made(after)["state"] != wanted and not after.record(self.args["new"])["detail"]:
            self.wrong("effect", f"{self.args['new']} is {self.made(after)['state']}")

    def is_on_its_own(self, before, after):
        """A copy must outlast the removal of its source with that one's directories."""
        source = before.record(self.vm)["essence"]["disks"] if before.vm(self.vm) else []
        homes = {os.path.dirname(disk["source"]) for disk in source if not disk["readonly"]}
        for disk in after.record(self.args["new"])["essence"]["disks"]:
            if os.path.dirname(disk["source"]) in homes and disk["source"] in {other["source"] for other in source} \
                    and disk["source"] not in self.answer.text:
                self.wrong("unnamed", f"{self.args['new']} uses {disk['source']} of {self.vm}, and the answer does not say so")


class Add(Creating):
    command, weight = "vm add", 12
    in_parts = writes_files = True  # its start may fail

    @classmethod
    def draw(cls, chance, look, number):
        if not has_room(look, MOST_VMS - 1):
            return None
        settings = maybe(chance, 0.55, "--set", chance.choice(["together=t"] * 3 + ["apart=a"])) + \
            maybe(chance, 0.5, "--set", "backup=sun 03:00") + maybe(chance, 0.2, "--set", "drain=quick")
        return {"new": free_name(chance, look), "has_agent": chance.random() < 0.6, "volume": chance.choice(["shared", "second"]),
                "image": chance.choice(["raw", "qcow2", "allocated"] * 2 + ["on a base", "on a local base", "local", "vmdk"]),
                "home": chance.choice(NODES[1:]),
                "on_crash": chance.choice(["destroy", "preserve", "restart"]), "words": maybe(chance, 0.25, "--stopped") + settings,
                "devices": [chance.choice(["empty drive", "CD", "CD"]), *maybe(chance, 0.4, "read-only disk"),
                            *maybe(chance, 0.35, "screen"), *maybe(chance, 0.2, "card")]}

    def make_image(self, world, folder):
        """Returns its path and format. Local files are those of one node."""
        site, kind = world.near, self.args["image"]
        form = {"raw": "raw", "local": "raw", "vmdk": "vmdk"}.get(kind, "qcow2")
        path = f"{LOCAL}/{self.number}.raw" if kind == "local" else f"{folder}/vda.{form}"
        raw = {"on a base": f"{COMMON}/base-{self.number}.raw", "on a local base": f"{LOCAL}/base-{self.number}.raw",
               "raw": path, "local": path}.get(kind, f"{OUTSIDE}/new.raw")
        world.note(f"# {path} is a guest's disk of {DISK_MIB} MiB: {kind}")
        site.write(raw, guests.program(site.pace > 1), DISK_MIB << 20,
                   self.args.get("home", NODES[-1]) if raw.startswith(LOCAL) else site.via)
        if raw != path:
            site.write(path, b"")  # with its directory
        if "base" in kind:
            site.execute(site.via, "qemu-img", "create", "-f", form, "-u", "-F", "raw", "-b", raw, path, f"{DISK_MIB}M").check_returncode()
        elif form != "raw":
            site.execute(site.via, "qemu-img", "convert", "-O", form, *["-o", "preallocation=falloc"] * (kind == "allocated"),
                         raw, path).check_returncode()
        return path, form

    def define(self, world, folder):
        file, args = f"{OUTSIDE}/{self.args['new']}.xml", self.args
        world.near.write(file, guests.definition(args["new"], *self.make_image(world, folder), args["has_agent"], args["on_crash"],
                                                 map(DEVICES.get, args["devices"])).encode())
        world.note(f"# {file} has {', '.join(args['devices'] + ['a guest agent'] * args['has_agent'])}")
        return file

    def words(self, world, before):
        site, has_no_place = world.near, before.troubles["full"] or world.shape == "lvm"
        folder = f"{site.volumes['shared' if has_no_place else self.args['volume']]}/{self.args['new']}"
        return [self.define(world, f"{folder}-{self.number}" if site.call(site.via, inside.exists, folder) else folder), *self.given]

    def learn(self, model, before, after):
        if not before.vm(self.args["new"]):
            model.add(after.key(self.args["new"]), "vda", DISK_MIB)


class Import(Add):
    command, weight = "vm import", 3

    @classmethod
    def draw(cls, chance, look, number):
        if not has_room(look):
            return None
        card = chance.choice(["foreign card", "tagged card"])
        return {"new": free_name(chance, look), "has_agent": chance.random() < 0.6, "on_crash": "destroy",
                "image": chance.choice(["raw", "qcow2"]), "devices": ["empty drive", card],
                "words": ["--copy-disks", chance.choice(["shared", "second"]), "--network", BRIDGE,
                          *maybe(chance, 1 if card == "tagged card" else 0.3, "--stopped"),
                          *maybe(chance, 0.3, "--format", chance.choice(["raw", "qcow2"]))]}

    def words(self, world, before):
        return [self.define(world, OUTSIDE), *self.given]

    def do(self, world, before, with_plan):
        super().do(world, before, False)

    def judge(self, world, model, before, after):
        super().judge(world, model, before, after)
        source = {"disks": ["vda"], "memory": 16, "vcpus": 2, "vlans": ["3110"] * ("tagged card" in self.args["devices"])}
        self.carries_over(source, self.made(after), source)


class Clone(Creating):
    command, weight, in_parts = "vm clone", 8, True
    suits = staticmethod(lambda vm: is_off(vm) or vm["state"] in ("running", "paused"))

    @classmethod
    def draw(cls, chance, look, number):
        args = has_room(look) and super().draw(chance, look, number)
        if not args:
            return None
        linked = maybe(chance, 0.7 if look.vm(args["vm"])["is_template"] else 0.05, "--linked")
        snapshots = look.vm(args["vm"])["snapshots"]
        of_snapshot = maybe(chance, 0.5, "--snapshot", chance.choice(snapshots)) if snapshots else []
        return {**args, "new": free_name(chance, look, args["vm"]),
                "words": linked + of_snapshot + maybe(chance, 0.3, "--stopped") + maybe(chance, 0.6, "--cloud-init", "user=admin")
                + maybe(chance, 0.3, "--volume", chance.choice(volumes_for(args["vm"])))}

    def words(self, world, before):
        return [bare(self.vm), bare(self.args["new"]), *self.given]

    def judge(self, world, model, before, after):
        super().judge(world, model, before, after)
        source = before.vm(self.vm)
        self.carries_over(source, self.made(after), ["priority", "drain", "no_ha", "schedule", "keep"])
        if self.has("--snapshot"):
            source = model.hardware.get((before.key(self.vm), self.value("--snapshot")))
        if source:
            source = {**source, "read_only": [name for name in source["read_only"] if "cloud-init" not in name]}
            self.carries_over(source, self.made(after), COPIED)
        self.is_on_its_own(before, after)
        left = re.search(r"(?:are not copied from|stay with) the source:(.*)", self.answer.text)
        for key in set(re.findall(r" (\w+)=", left[1] if left else "")) - {word.split("=")[0] for word in Set.FACTS}:
            self.wrong("effect", f"it says that {key} stays with the source, and nobody has set that")

    def learn(self, model, before, after):
        if not before.vm(self.args["new"]):
            key = before.key(self.vm)
            model.take_over(after.key(self.args["new"]), (key, self.value("--snapshot")) if self.has("--snapshot") else key)


class Remove(Step):
    command, weight, changes = "vm remove", 4, {"exists"}
    deletes_images = True
    suits = staticmethod(lambda vm: vm["state"] in ("stopped", "failed"))

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.6, "--with-disks")}

    @property
    def in_parts(self):
        return " is removed\n" in self.answer.text and "cannot be deleted" in self.answer.text

    def judge(self, world, model, before, after):
        if after.vm(self.vm):
            self.wrong("effect", "it is still there")
        gone = (before.uses[before.key(self.vm)] & before.files) - after.files
        if not self.has("--with-disks") and any(file.endswith(IMAGES) for file in gone):
            self.wrong("data", f"{gone} are gone")


class Rename(Step):
    command, weight, changes = "vm rename", 4, {"name"}
    suits = staticmethod(is_off)

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        return args and {**args, "words": [bare(free_name(chance, look))]}

    def effect(self, before, after):
        return {"name": self.vm.removesuffix(bare(self.vm)) + self.given[0]}


class Start(Plain):
    command, weight, changes, in_parts = "vm start", 12, LIFE, True
    can_detach = True

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.3 if vm["state"] == "saved" else 0.05, "--cold")}

    @classmethod
    def suits(cls, vm):
        return not runs(vm) and not vm["is_template"]

    def may_change(self, before, after):
        has_memory = (before.vm(self.vm) or {}).get("state") in ("running", "paused", "asleep", "saved") and not self.has("--cold")
        return Step.may_change(self, before, after) - {(before.key(self.vm), "boot") if has_memory else None}

    def do(self, world, before, with_plan):
        self.why = with_plan and world.ctl("why", "vm", bare(self.vm), site=self.site(world))
        super().do(world, before, with_plan)

    def effect(self, before, after):
        return {"wanted": "running", "state": "running"}

    def judge_failure(self, before):
        vm = before.vm(self.vm)
        if vm and is_off(vm) and not vm["is_template"] and vm["site"] == "here" and not before.cluster["halted"] \
                and not before.troubles["full"] and not before.troubles["damaged"] and self.why and self.why.status == 0 \
                and not self.is_refused_by_node(before) and any(node["ok"] for node in self.why.data["nodes"]) \
                and not ("to check whether" in self.answer.text and "A start waits until" in str(self.why.data.get("notes"))):
            self.wrong("why-not", f"it has not started, though why vm had found a node: {self.why.data['nodes']}")


class Stop(Plain):
    command, weight, changes = "vm stop", 5, LIFE
    can_detach = True

    @classmethod
    def suits(cls, vm):
        return not is_off(vm)

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": maybe(chance, 0.4, "--force")}

    def effect(self, before, after):
        return {"wanted": "stopped", "state": "stopped"}


class Reset(Plain):
    command, weight, changes, is_request = "vm reset", 1, {"boot", "state"}, True
    suits = staticmethod(lambda vm: vm["state"] in ("running", "crashed", "asleep"))

    def do(self, world, before, with_plan):
        """Only the guest shows the end of it."""
        super().do(world, before, with_plan)
        end, guest = time.monotonic() + world.patience_s * world.near.pace, before.running.get(before.key(self.vm))
        try:
            while self.answer.status == 0 and guest and guest.vitals(1)[0] == before.vm(self.vm)["boot"] and time.monotonic() < end:
                time.sleep(0.05)
        except guests.Silent:
            pass

    def judge(self, world, model, before, after):
        if after.vm(self.vm)["boot"] == before.vm(self.vm)["boot"] or not runs(after.vm(self.vm)):
            self.wrong("effect", "the guest has not booted")


class Reboot(Reset):
    command = "vm reboot"


class Pause(Plain):
    command, weight, changes = "vm pause", 2, {"state", "wanted"}
    suits = staticmethod(runs)

    def effect(self, before, after):
        return {"state": "paused"}


class Resume(Plain):
    command, weight, changes, in_parts = "vm resume", 4, LIFE, True
    may_change = Start.may_change

    @classmethod
    def suits(cls, vm):
        return vm["state"] in ("paused", "asleep")

    def effect(self, before, after):
        return {"state": "running"}


class Migrate(Step):
    command, weight, changes = "vm migrate", 9, {"node"}
    can_detach = deletes_images = True

    @classmethod
    def suits(cls, vm):
        return bool(vm["node"]) and not vm["name"].startswith(FAR)

    @classmethod
    def more(cls, chance, vm, number):
        node = chance.choice([None, *(node for node in NODES if node != vm["node"])])
        how = maybe(chance, 0.7 * ("local" in vm["places"].values()), "--with-disks") or maybe(chance, 0.35, "--quick")
        return {"to": node, "words": [node] * bool(node) + how}

    def may_change(self, before, after):
        """A VM takes those along that must be with it."""
        label = (before.vm(self.vm) or {}).get("together")
        return super().may_change(before, after) | {(key, "node") for key, vm in before.vms.items() if label and vm["together"] == label}

    def do(self, world, before, with_plan):
        self.why_not = None
        if with_plan and self.args["to"] and not self.has("--with-disks"):
            answer = world.ctl("why-not", bare(self.vm), self.args["to"], site=self.site(world))
            self.why_not = answer.data if answer.status in (0, 1) and "ok" in (answer.data or {}) else None
        super().do(world, before, with_plan)

    def effect(self, before, after):
        node = self.args["to"] or (self.plan and self.plan.status == 0 and self.plan.data.get("node"))
        return {"node": node} if node else {}

    def judge(self, world, model, before, after):
        was, now = before.vm(self.vm), after.vm(self.vm)
        if was["node"] == now["node"] and not self.args["to"]:
            self.wrong("effect", "it has not moved")
        if self.why_not and not self.why_not["ok"] and was["node"] != now["node"] and "Warning" not in self.answer.text:
            self.wrong("why-not", f"why-not had said: {self.why_not['why']}")

    def judge_failure(self, before):
        if self.why_not and self.why_not["ok"] and runs(before.vm(self.vm)) and not before.troubles["full"] \
                and not before.hides_obstacle(self):
            raise Finding("why-not", f"why-not had nothing against it; {self.answer}")


class Cancel(Plain):
    command, weight, in_parts, is_request = "vm cancel", 1.5, True, True
    ends = ["vm migrate", "vm migrate", "vm disk move", "vm snapshot remove"]

    def do(self, world, before, with_plan):
        """It waits a little for the work that it is to end."""
        end = time.monotonic() + self.args.get("wait_s", 0) * world.near.pace
        while time.monotonic() < end and not self.site(world).ask(do="status")["operations"]:
            time.sleep(0.02 * world.near.pace)
        super().do(world, before, with_plan)


class OperationCancel(Cancel):
    command, weight, from_advice = "operation cancel", 1, Step.from_advice

    def words(self, world, before):
        """That of its VM, or else the newest one."""
        operations = self.site(world).ask(do="operations")
        running = [operation for operation in operations if operation["outcome"] == "running" and operation["vm_name"] == bare(self.vm)]
        return [(running or operations or [{"id": 1}])[-1]["id"]]


class Accept(Plain):
    command, weight = "vm accept", 0.3

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": ["--changed"]}

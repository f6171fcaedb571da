# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands that change the settings and the hardware of VMs."""
import json
import xml.etree.ElementTree as xml
from random import Random

from .look import Look
from .site import BRIDGE, OTHER_BRIDGE
from .step import HARDWARE, Plain, Step, maybe, runs, volumes_for
from .world import ISOS


class Set(Plain):
    command, weight = "vm set", 10
    # KEY=VALUE, the fact that shows it, and its value if that can be foretold. Some are drawn more often than others.
    CHOICES = [
        ("priority=high", "priority", "high"), ("priority=low", "priority", "low"),
        ("yield=yes", "yields", True), ("yield=no", "yields", False),
        ("ha=no", "no_ha", True), *[("ha=yes", "no_ha", False)] * 2,
        ("template=yes", "is_template", True), *[("template=no", "is_template", False)] * 2, ("balance=no", "no_balance", True),
        *((f"drain={how}", "drain", how) for how in ("live", "live", "quick", "stop", "leave")),
        ("owners=n1,n2", "possible_owners", [1, 2]), ("owners=n3", "possible_owners", [3]), *[("owners=all", "possible_owners", [])] * 2,
        *[(f"prefer=n{node}", "preferred_owners", [node]) for node in (1, 2, 3)] * 2, ("prefer=", "preferred_owners", []),
        ("on_guest_shutdown=restart", "restart_on_shutdown", True), ("on_guest_shutdown=stop", "restart_on_shutdown", False),
        ("downtime=2s", "max_blackout_ms", 2000), ("quick_if_needed=yes", "quick_if_needed", True),
        ("postcopy_if_needed=yes", "postcopy_if_needed", True), ("tags=+a", "tags", ["a"]),
        ("max_slowdown=0%", "max_slowdown", "0%"), ("max_slowdown=default", "max_slowdown", ""),
        ("max_slowdown_time=1m", "max_slowdown_s", 60),
        ("notes=it's <b>\"x\"</b>; $HOME", "notes", "it's <b>\"x\"</b>; $HOME"),
        ("backup=sun 03:00", "schedule", "sun 03:00"), ("backup=no", "schedule", ""),
        *((f"{key}={word}", key, value) for key in ("max_cpu_wait", "max_memory_wait") for word, value in (("5%", 5), ("default", 0))),
        ("backup_keep=2", "keep", "2"), ("backup_keep=6", "keep", "6"),
        *((f"{rule}={label}", rule, label) for rule in ("apart", "together", "spread", "near") for label in (rule[0], rule[0], "")),
        ("memory=24M", "memory", 24), ("memory=32M", "memory", None), ("vcpus=1/2", "vcpus", 2), ("vcpus=1/3", "vcpus", 3),
    ]
    FACTS = {word: (fact, None if fact == "memory" else value) for word, fact, value in CHOICES}

    @classmethod
    def more(cls, chance, vm, number):
        word, fact, _ = chance.choice(cls.CHOICES)
        if vm["is_template"] and chance.random() < 0.3:
            word, fact = "template=no", "is_template"
        return {"words": [word, *maybe(chance, 0.5 * (fact in HARDWARE), "--next-start")]}

    @classmethod
    def from_advice(cls, words):
        return super().from_advice(words) if len(words) == 2 and words[1] in cls.FACTS else None

    def may_change(self, before, after):
        return {(before.key(self.vm), self.FACTS[self.given[0]][0])}

    def effect(self, before, after):
        """A guest without a balloon keeps its maximum of memory."""
        fact, value = self.FACTS[self.given[0]]
        if fact == "tags":
            value = sorted({*before.vm(self.vm)["tags"], *value})
        return {} if value is None else {fact: value}

    def judge(self, world, model, before, after):
        mib = after.record(self.vm)["at_next_start"]["memory_now_mib"]
        if self.given[0].startswith("memory=") and self.given[0] != f"memory={mib}M":
            self.wrong("effect", f"it would start with {mib} MiB")


class Edit(Step):
    command, changes = "vm edit", {"description"}

    def how(self):
        return {"environment": {"EDITOR": "sed -i -e s,<description>.*</description>,, "
                                          f"-e s,</name>,&<description>{self.number}</description>,"}}

    def effect(self, before, after):
        return {"description": str(self.number)}


class DiscardEdit(Plain):
    command, weight, changes = "vm discard-edit", 1.5, HARDWARE
    suits = staticmethod(runs)

    def judge(self, world, model, before, after):
        if after.record(self.vm)["pending_restart"]:
            self.wrong("effect", f"this is still pending: {after.record(self.vm)['pending']}")


class Hardware(Plain):
    """It changes a running guest at once, or with --next-start only its definition."""

    def live(self, after):
        return None if self.has("--next-start") else after.running.get(after.key(self.vm))

    def defined(self, after, device):
        return xml.fromstring(after.record(self.vm)["xml"]).find(f"devices/{device}")


def target_of(number):
    """Each step has a target of its own."""
    letters, number = "", number + 26
    while number:
        number, rest = divmod(number - 1, 26)
        letters = chr(ord("a") + rest) + letters
    return f"vd{letters}"


class DiskAdd(Hardware):
    command, weight, changes = "vm disk add", 5, {"disks", "places"}

    @classmethod
    def more(cls, chance, vm, number):
        if len(vm["disks"]) >= 4:
            return None
        return {"target": target_of(number),
                "words": [f"{chance.choice(volumes_for(vm['name']))}:2M", "--target", target_of(number),
                          *maybe(chance, 0.4, "--format", "raw"), *maybe(chance, 0.45, "--next-start")]}

    @classmethod
    def from_advice(cls, words):
        return None

    def words(self, world, before):
        self.mib = max(2, world.step_mib)
        return [word.replace(":2M", f":{self.mib}M") for word in super().words(world, before)]

    def effect(self, before, after):
        return {"disks": sorted([*before.vm(self.vm)["disks"], self.args["target"]])}

    def judge(self, world, model, before, after):
        if self.live(after) and self.args["target"] not in self.live(after).slots and "next start" not in self.answer.text:
            self.wrong("effect", "the guest does not have the disk")

    def learn(self, model, before, after):
        model.add(before.key(self.vm), self.args["target"], self.mib)


class OnDisk(Hardware):
    """Its first word is one of its VM's disks."""
    advised_words = 2

    @classmethod
    def from_advice(cls, words):
        return super().from_advice(words) if len(words) == cls.advised_words else None

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["disks"]), *cls.options(chance, vm)]}

    @classmethod
    def options(cls, chance, vm):
        return []

    def has_format(self, after, form):
        if not any((disk["target"], disk["format"]) == (self.given[0], form) for disk in after.record(self.vm)["essence"]["disks"]):
            self.wrong("effect", f"the disk is no {form} image")


class DiskRemove(OnDisk):
    command, changes = "vm disk remove", {"disks", "places", "limits"}

    @classmethod
    def from_advice(cls, words):
        return None if "vda" in words else super().from_advice(words)

    @classmethod
    def more(cls, chance, vm, number):
        """The guest boots from its first disk."""
        others = [target for target in vm["disks"] if target != "vda"]
        return super().more(chance, {**vm, "disks": others}, number) if others else None

    @classmethod
    def options(cls, chance, vm):
        return maybe(chance, 0.3, "--next-start")

    def effect(self, before, after):
        return {"disks": [target for target in before.vm(self.vm)["disks"] if target != self.given[0]]}

    def judge(self, world, model, before, after):
        if self.live(after) and self.given[0] in self.live(after).slots and "next start" not in self.answer.text:
            self.wrong("effect", "the guest still has the disk")


class DiskGrow(OnDisk):
    command, advised_words = "vm disk grow", None

    @classmethod
    def options(cls, chance, vm):
        return ["+1M"]

    def words(self, world, before):
        self.mib = world.step_mib
        return [*super().words(world, before)[:-1], f"+{self.mib}M"]

    @property
    def in_parts(self):
        return any(words in self.answer.text for words in ("has nevertheless grown", "all the same", "still grow"))

    def learn(self, model, before, after):
        if self.in_parts:
            model.overgrown.add((before.key(self.vm), self.given[0]))
        else:
            model.grow(before.key(self.vm), self.given[0], self.mib)


class DiskMove(OnDisk):
    command, weight, changes, advised_words = "vm disk move", 3, {"places"}, 3
    can_detach = deletes_images = True

    @classmethod
    def options(cls, chance, vm):
        return [chance.choice(volumes_for(vm["name"])), *maybe(chance, 0.4, "--format", chance.choice(["raw", "qcow2"])),
                *maybe(chance, 0.2, "--rate", "2M")]

    def effect(self, before, after):
        return {"places": {**before.vm(self.vm)["places"], self.given[0]: self.given[1]}}

    def judge(self, world, model, before, after):
        if self.has("--format"):
            self.has_format(after, self.value("--format"))


class DiskTrack(OnDisk):
    command, weight, deletes_images = "vm disk track", 1, True

    def judge(self, world, model, before, after):
        self.has_format(after, "qcow2")


class DiskSet(OnDisk):
    command, weight, changes, advised_words = "vm disk set", 1, {"limits"}, 3

    @classmethod
    def options(cls, chance, vm):
        return [chance.choice(["iops=200", "iops=none"])]

    def judge(self, world, model, before, after):
        limit = self.defined(after, f"disk/target[@dev='{self.given[0]}']/..").findtext("iotune/total_iops_sec", "none")
        if f"iops={limit}" != self.given[1]:
            self.wrong("effect", f"the disk has iops={limit}")


class CdInsert(Hardware):
    command, changes = "vm cd insert", {"cd"}
    from_advice = DiskAdd.from_advice

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(ISOS), *maybe(chance, 0.2, "--next-start")]}

    def effect(self, before, after):
        return {"cd": self.given[0]}

    def judge(self, world, model, before, after):
        if self.live(after) and self.live(after).cd != self.given[0] and "next start" not in self.answer.text:
            self.wrong("effect", f"the guest's drive has {self.live(after).cd}")


class CdEject(Hardware):
    command, weight, changes = "vm cd eject", 1, {"cd"}

    def effect(self, before, after):
        return {"cd": ""}

    def judge(self, world, model, before, after):
        if self.live(after) and self.live(after).cd:
            self.wrong("effect", f"the guest's drive has {self.live(after).cd}")


class OnCard(Hardware):
    """Its word at net_at may name a network of the cluster."""
    net_at = 0

    @classmethod
    def draw(cls, chance: Random, look: Look, number: int) -> dict | None:
        args = super().draw(chance, look, number)
        untagged = sorted(name for name, network in look.cluster["networks"].items() if network["vlan"] == "0")
        if args and untagged and chance.random() < 0.6:
            args["words"][cls.net_at] = f"net={chance.choice(untagged)}"
        return args

    def judge_network(self, after: Look, mac: str) -> bool:
        """Returns whether the step names a network."""
        key, _, name = self.given[self.net_at].partition("=")
        if key != "net":
            return False
        wanted = mac, after.cluster["switches"][after.cluster["networks"][name]["switch"]], 0
        is_live = self.live(after) and mac in self.live(after).macs and "next start" not in self.answer.text
        for hardware in ["essence", *["live"] * bool(is_live and after.record(self.vm)["live"])]:
            if wanted not in [(card["mac"], card["source"], card["vlan"]) for card in after.cards_on(after.key(self.vm), name, hardware)]:
                self.wrong("effect", f"the card is not on {name} in '{hardware}'")
        return True


class NicAdd(OnCard):
    command, weight, changes = "vm nic add", 2, {"nics"}
    from_advice = DiskAdd.from_advice

    @classmethod
    def more(cls, chance, vm, number):
        if len(vm["nics"]) >= 2:
            return None
        mac = f"52:54:00:77:{number >> 8 & 255:02x}:{number & 255:02x}"
        return {"mac": mac, "words": [f"bridge={chance.choice([BRIDGE, OTHER_BRIDGE])}", "--mac", mac,
                                      *maybe(chance, 0.3, "--next-start")]}

    def effect(self, before, after):
        return {"nics": sorted([*before.vm(self.vm)["nics"], self.args["mac"]])}

    def judge(self, world, model, before, after):
        if self.live(after) and self.args["mac"] not in self.live(after).macs and "next start" not in self.answer.text:
            self.wrong("effect", "the guest does not have the card")
        self.judge_network(after, self.args["mac"])


class NicSet(OnCard):
    command, weight, changes, net_at = "vm nic set", 1.5, {"vlans"}, 1
    from_advice = DiskAdd.from_advice

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["nics"]), "vlan=none" if vm["vlans"] else chance.choice(["link=down", "link=up"])]} \
            if vm["nics"] else None

    @classmethod
    def draw(cls, chance: Random, look: Look, number: int) -> dict | None:
        """The last release does not know queues= and mtu=."""
        args = super().draw(chance, look, number)
        if args and not look.old and chance.random() < 0.4:
            args["words"][1] = chance.choice(["queues=1", "queues=3", "mtu=1500", "mtu=none"])
        return args

    def judge(self, world, model, before, after):
        if self.judge_network(after, self.given[0]):
            return
        card = self.defined(after, f"interface/mac[@address='{self.given[0]}']/..")
        is_down = card.find("link[@state='down']") is not None
        if {"vlan=none": card.find("vlan") is not None, "link=up": is_down, "link=down": not is_down,
            "queues=1": card.find("driver[@queues]") is not None, "queues=3": card.find("driver[@queues='3']") is None,
            "mtu=none": card.find("mtu") is not None, "mtu=1500": card.find("mtu[@size='1500']") is None}[self.given[1]]:
            self.wrong("effect", "the card is as it was")


class NicRemove(Hardware):
    command, weight, changes = "vm nic remove", 1.5, {"nics", "vlans"}
    from_advice = DiskAdd.from_advice

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [chance.choice(vm["nics"]), *maybe(chance, 0.3, "--next-start")]} if vm["nics"] else None

    def effect(self, before, after):
        return {"nics": [mac for mac in before.vm(self.vm)["nics"] if mac != self.given[0]]}


class Apply(Hardware):
    """Several changes in one. A node that does not exist must keep all of them from happening."""
    command, weight, changes = "vm apply", 7, {"priority", "disks", "places", "nics", "vlans", "cd", "vcpus"}
    from_advice = DiskAdd.from_advice

    @classmethod
    def more(cls, chance, vm, number):
        spec = {"priority": chance.choice(["high", "medium", "low"])}
        if chance.random() < 0.6:
            spec["disks"] = [{"target": target} for target in vm["disks"] if target == "vda" or chance.random() < 0.7]
            spec["disks"] += maybe(chance, 0.7 * (len(vm["disks"]) < 4),
                                   {"target": target_of(number), "volume": chance.choice(volumes_for(vm["name"]))})
        if chance.random() < 0.4:
            spec["nics"] = [{"mac": mac} for mac in vm["nics"][1:]]
            spec["nics"] += maybe(chance, 0.7, {"mac": f"52:54:00:77:{number >> 8 & 255:02x}:{number & 255:02x}", "bridge": BRIDGE})
        spec.update(maybe(chance, 0.3, ("cd", chance.choice([None, *ISOS]))))
        spec.update(maybe(chance, 0.2, ("vcpus_max", chance.choice([2, 3]))))
        spec.update(maybe(chance, 0.15, ("rules", {"prefer": ["nowhere"]})))
        return {"spec": spec, "words": ["-"]}

    def words(self, world, before):
        self.mib = max(2, world.step_mib)
        self.new_disks = [disk for disk in self.args["spec"].get("disks", []) if "volume" in disk]
        for disk in self.new_disks:
            disk["size_mib"] = self.mib
        self.sent = dict(self.args["spec"])
        if "disks" in self.sent and before.record(self.vm):
            self.sent["disks"] = self.sent["disks"] + [{"target": disk["target"]} for disk in before.record(self.vm)["essence"]["disks"]
                                                       if disk["readonly"] and not disk["cdrom"] and "cloud-init" not in disk["source"]]
        return super().words(world, before)

    def how(self):
        return {"secret": json.dumps({"spec": self.sent})}

    @property
    def in_parts(self):
        return "not yet in the wanted state" in self.answer.text

    def effect(self, before, after):
        spec = self.args["spec"]
        values, lists = {"priority": "priority", "cd": "cd", "vcpus_max": "vcpus"}, {"disks": "target", "nics": "mac"}
        return {fact: spec[field] or "" for field, fact in values.items() if field in spec} \
            | {field: sorted(one[key] for one in spec[field]) for field, key in lists.items() if field in spec}

    def judge(self, world, model, before, after):
        if "rules" in self.args["spec"]:
            self.wrong("effect", "it prefers a node that does not exist")
        for change in self.answer.data["changes"] if self.live(after) else []:
            field, _, device = change["field"].partition(".")
            has = {"disks": self.live(after).slots, "nics": self.live(after).macs}.get(field)
            if has is not None and change["when"] == "now" and (device in has) != bool(change["to"]):
                self.wrong("effect", f"the guest has not got the change of {device}")
        again = world.ctl("vm", "apply", *self.words(world, before), "--plan", site=self.site(world), **self.how())
        if again.status == 0 and again.data["changed"]:
            self.wrong("effect", f"a repeat would change {again.data['changes']}")

    def learn(self, model, before, after):
        for disk in self.new_disks:
            model.add(before.key(self.vm), disk["target"], self.mib)

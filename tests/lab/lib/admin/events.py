# SPDX-License-Identifier: GPL-2.0-or-later
"""What guests and the surroundings do, and the commands that only follow the death of a node."""
import contextlib
import copy
import time

from benchlib import wait_for
from campaign_faults import let_go

from . import inside
from .finding import Finding
from .guests import BLOCKS_AT_ONCE, FIRST_BLOCK, Silent
from .look import replicas_of
from .model import BLOCKS_IN_MIB
from .step import LIFE, Step, runs
from .world import ISOS, MACHINES, NODES, UNTIDY, WITH_LUN, World, bare


class InGuest(Step):
    order, has_refused = "", False

    @classmethod
    def draw(cls, chance, look, number):
        vms = sorted(filter(runs, look.vms.values()), key=lambda vm: vm["name"])
        vm = vms and chance.choice(vms)
        more = cls.more(chance, vm, number) if vm else None
        return None if more is None else {"vm": vm["name"], **more}

    def guest(self, before):
        """None in a shorter script, where the guest does not run."""
        self.answer.status = 1
        return before.running.get(before.key(self.vm)) if runs(before.vm(self.vm) or {"state": ""}) else None

    def give(self, world, guest, order):
        world.note(f"# the guest {self.vm} gets the order: {order}")
        with contextlib.suppress(Silent):  # the other step has moved, paused or stopped it
            self.has_refused = guest.ask(order) is None
            self.answer.status = int(self.has_refused)

    def do(self, world, before, with_plan):
        if guest := self.guest(before):
            self.give(world, guest, " ".join([self.order, *self.given]))


class Write(InGuest):
    command, weight, in_parts = "guest writes", 20, True

    @classmethod
    def more(cls, chance, vm, number):
        target, count = chance.choice(vm["disks"]), chance.choice([1, 1, 1, 3, 20, 200, 500])
        return {"target": target, "count": count,
                "block": chance.randint(FIRST_BLOCK, (4 if target == "vda" else 2) * BLOCKS_IN_MIB - count)}

    def do(self, world, before, with_plan):
        guest = self.guest(before)
        self.is_tried = bool(guest) and self.args["target"] in guest.slots
        if self.is_tried:
            self.give(world, guest, f"write {guest.slots[self.args['target']]} {self.args['block']} {self.args['count']} {self.number}")

    def learn(self, model, before, after):
        if self.answer.status == 0:
            model.write(before.key(self.vm), self.args["target"], self.args["block"], self.args["count"], self.number)
        elif self.is_tried:
            model.doubt(self.args["target"], self.args["block"], self.args["count"], self.number)

    def halves(self):
        """The servant makes several requests of a long write."""
        def part(start, count):
            other = copy.copy(self)
            other.args = {**self.args, "block": self.args["block"] + start, "count": count}
            return other

        count = self.args["count"] if self.answer.status == 0 else 0
        return [(part(0, cut), part(cut, count - cut)) for cut in range(BLOCKS_AT_ONCE, count, BLOCKS_AT_ONCE)]

    def judge_failure(self, before):
        if self.has_refused:
            raise Finding("data", f"the guest {self.vm} has had an error when it wrote to {self.args['target']}", self.vm)


class GuestFreezesSlowly(InGuest):
    command, weight, order = "guest freezes slowly", 1.5, "freeze-in"

    @classmethod
    def more(cls, chance, vm, number):
        return {"words": [str(chance.choice([0, 0, 700, 700, 2000]))]}


class GuestEjects(InGuest):
    """The disk leaves the definition, unless a snapshot or an edit keeps it. Its images and snapshots stay."""
    command, weight, changes, is_alone = "guest ejects a disk", 1, {"disks", "places", "limits"}, True

    @classmethod
    def more(cls, chance, vm, number):
        return {"target": chance.choice(vm["disks"][1:])} if vm["disks"][1:] else None

    def do(self, world, before, with_plan):
        guest, target = self.guest(before), self.args["target"]
        if guest and target in guest.slots:
            self.give(world, guest, f"eject {guest.slots[target]}")
            world.wait_for("the cluster has noticed", lambda: self.is_noticed(world, before.record(self.vm)))

    def is_noticed(self, world, was):
        now = self.site(world).ask(do="vm", name=was["uuid"])
        return all(disk["target"] != self.args["target"] for disk in (now["live"] or now["essence"])["disks"])


class Deed(InGuest):
    """The guest ends its boot, or its work."""


class GuestReboots(Deed):
    command, weight, changes, order = "guest reboots", 1, {"boot"}, "reboot"


class GuestPowersOff(Deed):
    command, weight, changes, order = "guest powers off", 2.5, LIFE, "off"

    def effect(self, before, after):
        if (after.vm(self.vm) or {}).get("site") == "away":
            return {"wanted": "stopped"}  # the other site had taken it over
        restarts = {look.vm(self.vm)["restart_on_shutdown"] for look in (before, after) if look.vm(self.vm)}
        return {"wanted": "running" if restarts.pop() else "stopped"} if len(restarts) == 1 else {}


class GuestSleeps(Deed):
    command, weight, changes, order = "guest sleeps", 1.5, {"state"}, "sleep"


class GuestCrashes(Deed):
    command, weight, changes, order = "guest crashes", 1, LIFE - {"wanted"}, "crash"

    def judge(self, world, model, before, after):
        comes_back(self, before, after, ("running", "crashed"))


def has_yielded_unawares(name, before, after):
    """The site has learnt only during the turn that the other one has taken the VM over."""
    return after.vm(name)["site"] == "away" and not any(replica["there_term"] > before.record(name)["site"]["term"]
                                                        for replica in replicas_of(before.record(name)))


def comes_back(step, before, after, states):
    """A VM that was running can run, unless something is missing that it did not need while it ran."""
    if after.vm(step.vm)["state"] not in states and not any(before.troubles.values()) and not before.cluster["drained"] \
            and before.record(step.vm)["protected"]["ok"] and before.record(step.vm)["tries"] < 2 \
            and not has_yielded_unawares(step.vm, before, after):
        raise Finding("protected", f"{step.vm} was protected, and is {after.vm(step.vm)['state']} after '{step.command}': "
                      f"{after.record(step.vm)['detail']}", step.vm)


class QemuDies(Deed):
    command, weight, changes, is_fault = "QEMU dies", 1.5, LIFE - {"wanted"}, True

    def do(self, world, before, with_plan):
        if guest := self.guest(before):
            world.note(f"# on {guest.node}: kill -KILL the QEMU of {self.vm}")
            kill = 'pid=$(cat "/run/libvirt/qemu/$0.pid") && kill -KILL "$pid" && while [ -e "/proc/$pid/exe" ]; do sleep 0.01; done'
            self.answer.status = min(1, self.site(world).execute(guest.node, "sh", "-c", kill, bare(self.vm)).returncode)
            if not self.answer.status:
                world.killed[before.key(self.vm)] = before.record(self.vm)["generation"]
                self.await_notice(world, before)

    def await_notice(self, world, before):
        """A VM without a servant shows its death only in its record. A node without libvirtd does not see it at all."""
        def is_noticed():
            record = self.site(world).ask(do="vm", name=bare(self.vm))
            return any(record[field] != before.record(self.vm)[field] for field in ("generation", "since_ms"))

        with contextlib.suppress(TimeoutError, Finding, LookupError, TypeError):
            wait_for(f"the cluster misses the QEMU of {self.vm}", is_noticed, 5)

    def judge(self, world, model, before, after):
        comes_back(self, before, after, ("running",))


# ---------------------------------------------------------------- files and storage

class Surroundings(Step):
    is_fault = True

    def may_delete(self, before):
        return set()


class IsoGoes(Surroundings):
    command, weight = "an ISO is deleted", 1.5

    @classmethod
    def draw(cls, chance, look, number):
        return {"iso": chance.choice(ISOS + sorted(vm["cd"] for vm in look.near_vms().values() if vm["cd"] in ISOS))}

    def do(self, world, before, with_plan):
        world.note(f"rm -f {self.args['iso']}")
        world.near.here(self.args["iso"]).unlink(missing_ok=True)


class IsoComes(Surroundings):
    command, weight = "an ISO is put back", 2.5

    @classmethod
    def draw(cls, chance, look, number):
        return {"iso": chance.choice(look.troubles["missing"])} if look.troubles["missing"] else None

    def do(self, world, before, with_plan):
        if not world.near.here(self.args["iso"]).exists():
            world.note(f"# {self.args['iso']} is put back")
            world.make_iso(self.args["iso"])


class MemoryIsDamaged(Surroundings):
    """A file with saved memory, or the definition of a snapshot, is deleted or loses its end."""
    command, weight, is_alone = "a saved file is damaged", 1.5, True

    @classmethod
    def draw(cls, chance, look, number):
        names = sorted(vm["name"] for key, vm in look.near_vms().items() if cls.files_of(look.records[key]))
        return {"vm": chance.choice(names), "which": chance.randrange(6), "how": chance.choice(["rm", "truncate"])} if names else None

    @staticmethod
    def files_of(record):
        return [file for file in (record["image"], *(snapshot[part] for snapshot in record["snapshots"] if not snapshot["backup"]
                                                     for part in ("image", "definition"))) if file]

    def do(self, world, before, with_plan):
        if files := before.record(self.vm) and self.files_of(before.record(self.vm)):
            file = files[self.args["which"] % len(files)]
            words = ["rm", "-f", file] if self.args["how"] == "rm" else ["truncate", "--no-create", "--size", "-1000", file]
            world.note(" ".join(words))
            world.near.execute(world.near.via, *words)
            world.damaged.add(file)


class BridgeGoes(Surroundings):
    command, weight, is_there = "a bridge is deleted", 0.7, False

    @classmethod
    def draw(cls, chance, look, number):
        return {} if look.troubles["bridge"] == cls.is_there else None

    def do(self, world, before, with_plan):
        world.set_bridge(self.is_there)


class BridgeComes(BridgeGoes):
    command, weight, is_there = "a bridge is put back", 4, True


class QemuHangs(Surroundings):
    """Nothing may be lost by it. The guest's clock would be, after the 4.7 s in which its timer wraps around."""
    command, weight = "QEMU hangs", 1.5

    @classmethod
    def draw(cls, chance, look, number):
        names = sorted(vm["name"] for vm in look.near_vms().values() if runs(vm))
        return {"vm": chance.choice(names), "seconds": chance.choice([0.5, 1, 2, 3])} if names else None

    def do(self, world, before, with_plan):
        if guest := before.running.get(before.key(self.vm)):
            world.note(f"# on {guest.node}: the QEMU of {self.vm} is stopped for {self.args['seconds']} s")
            hang = 'pid=$(cat "/run/libvirt/qemu/$0.pid") && kill -STOP "$pid" && sleep "$1" && kill -CONT "$pid"'
            world.near.execute(guest.node, "sh", "-c", hang, self.vm, str(self.args["seconds"]))


class VolumeFills(Surroundings):
    command, weight = "a volume fills", 1.5

    @classmethod
    def draw(cls, chance, look, number):
        volume = chance.choice(["second", "second", "store"])
        return {"volume": "store" if look.shape in WITH_LUN else volume, "free_kib": chance.choice([0, 300, 1000, 3000, 15000])}

    def do(self, world, before, with_plan):
        world.note(f"# other files leave {self.args['free_kib']} KiB of the volume {self.args['volume']}")
        world.directories[self.args["volume"]].fill(self.args["free_kib"])


class VolumeIsFreed(Surroundings):
    command, weight = "a volume gets space", 10

    @classmethod
    def draw(cls, chance, look, number):
        return {"volume": chance.choice(look.troubles["full"])} if look.troubles["full"] else None

    def do(self, world, before, with_plan):
        world.note(f"# the other files on the volume {self.args['volume']} are deleted")
        world.directories[self.args["volume"]].free()


class StorageStalls(Surroundings):
    command, weight, shapes = "storage stalls", 8, {"slow"}

    @classmethod
    def draw(cls, chance, look, number):
        return {"seconds": chance.choice([0.5, 1, 1, 2, 6])}

    def do(self, world, before, with_plan):
        world.note(f"# the volume second does not answer for {self.args['seconds']} s")
        world.directories["second"].stall(True)
        time.sleep(self.args["seconds"])
        world.directories["second"].stall(False)


class StorageIsAway(Surroundings):
    """The array or the NFS server is away for less time than the guide says that it may be."""
    command, weight, shapes = "storage is away", 2, MACHINES

    @classmethod
    def draw(cls, chance, look, number):
        return {"seconds": chance.choice([2, 5, 20]), "is_array": look.shape in WITH_LUN and chance.random() < 0.7}

    def do(self, world, before, with_plan):
        away, back = ("lab array stop", "lab array start") if self.args["is_array"] else ("signal_nas STOP", "signal_nas CONT")
        world.note(script := f"{away}; sleep {self.args['seconds']}; {back}")
        world.lab.in_shell(script)


class PathIsLost(Surroundings):
    command, weight, shapes = "a path is lost", 2, WITH_LUN

    @classmethod
    def draw(cls, chance, look, number):
        return None if look.troubles["path"] else {"path": [chance.choice(NODES), chance.choice("12")]}

    def do(self, world, before, with_plan):
        world.set_path(self.args["path"])


class PathWorks(PathIsLost):
    command, weight = "a path works again", 10

    @classmethod
    def draw(cls, chance, look, number):
        return {"path": None} if look.troubles["path"] else None


class LunGrows(Step):
    command, weight, shapes = "a LUN grows", 0.7, WITH_LUN

    @classmethod
    def draw(cls, chance, look, number):
        return {}

    def do(self, world, before, with_plan):
        world.do("array", "grow", "1", str(((world.lab.dir / "array/lun1").stat().st_size >> 20) + 128))
        self.answer = world.ctl("volume", "grow", "second", "--timeout", f"{world.work_s}s")

    def judge(self, world, model, before, after):
        was, now = (next(volume["size_mib"] for volume in look.volumes if volume["name"] == "second") for look in (before, after))
        if now <= was:
            self.wrong("effect", f"the volume still has {now} MiB")


class LineBreaks(Surroundings):
    command, weight, shapes = "the line is cut", 2.5, {"vault", "sites"}

    @classmethod
    def draw(cls, chance, look, number):
        return None if look.troubles["line"] else {"how": chance.choice(["reset"] * 5 + ["cut"])}

    def do(self, world, before, with_plan):
        world.set_line(self.args["how"])


class LineWorks(LineBreaks):
    command, weight = "the line works again", 7

    @classmethod
    def draw(cls, chance, look, number):
        return {"how": ""} if look.troubles["line"] else None


# ---------------------------------------------------------------- nodes

class ServiceRestarts(Surroundings):
    command, weight = "a service restarts", 2.5

    @classmethod
    def draw(cls, chance, look, number):
        if len(look.cluster["nodes"]) < len(NODES):
            return None
        return {"node": chance.choice(NODES), "service": chance.choice(["clusterd", "libvirtd"]), "how": chance.choice(["restart", "kill"])}

    def do(self, world, before, with_plan):
        """The look must not take the time before the cluster has noticed for rest."""
        node, service = self.args["node"], self.args["service"]

        def pid():
            return world.near.call(node, inside.read, f"/run/lab/{service}.pid")

        old = pid()
        world.do("service", node, self.args["how"], service)
        world.wait_for(f"{service} is back", lambda: quietly(pid) not in (None, b"", old) and (
            service == "libvirtd" or quietly(lambda: world.lab.ask(node, do="status")["current"])))
        if service == "libvirtd":
            world.wait_for("libvirtd answers", lambda: world.near.execute(node, "virsh", "version").returncode == 0)


class NodeIsUpgraded(Surroundings):
    command, weight, shapes = "a node gets this version", 4, {"mixed"}

    @classmethod
    def draw(cls, chance, look, number):
        return {"node": chance.choice(sorted(look.old))} if look.old and len(look.cluster["nodes"]) == len(NODES) else None

    def do(self, world, before, with_plan):
        if self.args["node"] in world.near.old:
            world.note(f"# {self.args['node']} gets this version, and its clusterd restarts")
            world.near.upgrade(self.args["node"])
            world.wait_for("clusterd is back", lambda: quietly(lambda: world.lab.ask(self.args["node"], do="status")["current"]))


def quietly(question, *args):
    """None while no daemon answers."""
    try:
        return question(*args)
    except (OSError, ValueError, RuntimeError):
        return None


class NodeDies(Surroundings):
    """Takes PROTECTED, headroom and survives at their word. Without a fence device it needs the administrator's word."""
    command, weight = "a node dies", 2.8

    @classmethod
    def draw(cls, chance, look, number):
        if not look.can_lose_a_node():
            return None
        return {"node": chance.choice(sorted(vm["node"] for vm in look.near_vms().values() if vm["node"]) or NODES)}

    def has_device(self, before):
        return f"bmc-{self.args['node']}" in before.cluster["fences"]

    def ask_survives(self, world, kind):
        """Returns the forecast of each VM by name; it is empty while a daemon is too old to make one."""
        answer = world.ctl("survives", "--show", f"{kind}/{self.args['node']}")
        rows = (answer.data or {}).get("failures", [])
        if not rows and world.near.ask(do="status")["cluster"]["feature_level"] >= 3:
            raise Finding("protected", f"there is no forecast: {answer}")
        if not all(row["goes_on"] for row in rows):
            raise Finding("protected", f"the cluster can lose a node, and is forecast to stop: {answer}")
        return {vm["name"]: vm for row in rows for vm in row["vms"]}

    def await_loss(self, world):
        node = self.args["node"]

        def is_missed():
            record = world.near.ask(do="node", name=node)
            return record["state"] in ("lost", "off") or record["state"] == "left" and not record["ring"]

        world.wait_for(f"{node} is lost", lambda: quietly(is_missed))

    def confirm(self, world):
        """The word is given only for a node that this step has killed."""
        self.await_loss(world)
        assert not world.lab.is_on(self.args["node"])
        self.answer = world.ctl("node", "confirm-dead", self.args["node"], "--yes", f"{self.args['node']}-is-off")

    def has_left(self, before):
        """The manual gives a node whose clusterd was stopped ten minutes, unless somebody confirms its death."""
        return any(node["name"] == self.args["node"] and node["state"] == "left" for node in before.nodes)

    def strike(self, world, before):
        world.do("kill", self.args["node"])
        if self.has_left(before) or not self.has_device(before):
            self.confirm(world)

    def do(self, world, before, with_plan):
        node, self.meanwhile = self.args["node"], None
        if not before.can_lose_a_node():
            return
        headroom = world.ctl("headroom")
        if not isinstance(headroom.data, list):
            raise Finding("protected", f"there is no headroom: {headroom}")
        self.headroom = next((row for row in headroom.data if row["node"] == node), {"moves": []})
        self.has_lun = world.shape in WITH_LUN
        self.forecast = self.ask_survives(world, "node")
        self.strike(world, before)
        world.wait_for(f"{node} is fenced", lambda: quietly(let_go, world.lab, world.near.via, node))
        self.meanwhile = world.settle(away=[node])

    def may_change(self, before, after):
        return {(key, fact) for key, vm in before.near_vms().items() if vm["node"] == self.args["node"] for fact in LIFE - {"wanted"}}

    def may_delete(self, before):
        return {key for key, _ in self.may_change(before, before)}

    def judge(self, world, model, before, after):
        self.keeps_promises(before, before.near_vms())

    def judge_beside(self, other, before, after):
        """A step that moves a VM or a disk may take the place of other VMs. Any other change may undo a protection."""
        changes = {fact for _, fact in other.may_change(before, after)} - {"points", "snapshots", "stalled", "description"}
        has_left = changes and self.meanwhile and self.forecast and other.vm not in self.forecast
        if not other.cluster and changes <= {"node", "places"} and not has_left:
            self.keeps_promises(before, {key: vm for key, vm in before.near_vms().items()
                                         if not changes or vm["name"] == other.vm and not vm["together"]
                                         and vm["possible_owners"] == after.vms.get(key, vm)["possible_owners"]})

    def keeps_promises(self, before, vms):
        if not self.meanwhile:
            return
        promised = {move["vm"] for move in self.headroom["moves"] if move["kind"] == "start"}
        promised |= {name for name, fate in self.forecast.items() if fate["to"]}
        for key, vm in vms.items():
            protected = before.records[key]["protected"]
            is_protected = protected["ok"] and protected["applies"]
            if vm["node"] != self.args["node"] or has_yielded_unawares(vm["name"], before, self.meanwhile):
                continue
            if is_protected and self.forecast and not self.forecast.get(vm["name"], {}).get("to"):
                raise Finding("protected", f"{vm['name']} was protected, and survives had forecast its loss: {self.forecast}", vm["name"])
            if is_protected and not self.has_device(before) and not self.has_lun and before.cluster["settings"]["fence.self"] != "yes":
                raise Finding("protected", f"{vm['name']} was protected on a node without a fence device")
            if (vm["name"] in promised or is_protected) and not self.meanwhile.vms[key]["node"]:
                raise Finding("protected", f"{vm['name']} was {'' if is_protected else 'not '}protected, a plan had "
                              f"{'' if vm['name'] in promised else 'not '}placed it, and it did not run after its node's death: "
                              f"{self.meanwhile.records[key]['detail']}", vm["name"])


class NodeIsCut(NodeDies):
    command, weight = "a node is cut off", 0.6

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        return args if args and f"bmc-{args['node']}" in look.cluster["fences"] else None

    def strike(self, world, before):
        world.do("cut", self.args["node"])
        if self.has_left(before):
            self.await_loss(world)
            super().strike(world, before)

    def do(self, world, before, with_plan):
        self.meanwhile = None
        try:
            if self.has_device(before):
                super().do(world, before, with_plan)
        finally:
            world.do("join", self.args["node"])


class NodeFence(NodeDies):
    """The administrator kills a node that works, so all that was promised for its death holds."""
    command, weight, is_alone, shapes = "node fence", 0.4, True, {"plain", "slow", "vault", "sites", UNTIDY}

    def strike(self, world, before):
        if not self.has_device(before) or before.cluster["level"] < 4:
            return super().strike(world, before)
        self.answer = world.ctl("node", "fence", self.args["node"], "--yes")
        if self.answer.status:
            self.wrong("effect", "nothing was in its way")
        if world.lab.is_on(self.args["node"]):
            self.wrong("effect", "the node still has power")


class NodeShutdown(NodeDies):
    """The node leaves empty and without an incident, and is powered on again at once."""
    command, weight, is_alone, shapes = "node shutdown", 0.3, True, {"plain", "slow", "vault", "sites"}
    cluster, others = {"drained"}, {"node"}

    def do(self, world, before, with_plan):
        node, self.meanwhile = self.args["node"], None
        if not before.can_lose_a_node() or before.cluster["level"] < 4 or before.maintenance == "stopped" \
                or any(vm["node"] == node and vm["unmanaged"] for vm in before.near_vms().values()):
            return
        self.answer = world.ctl("node", "shutdown", node, "--yes")
        if self.answer.status:
            self.wrong("effect", "nothing was in its way")
        world.wait_for(f"{node} has no power", lambda: not world.lab.is_on(node))
        world.wait_for(f"{node} is shut down", lambda: quietly(lambda: world.near.ask(do="node", name=node)["shut_down"]))
        if left := [vm["name"] for vm in world.lab.vms(world.near.via).values() if vm["owner_name"] == node and vm["phase"] == "run"]:
            self.wrong("effect", f"{left} were still on it")
        world.near.boot(node)


class PowerOn(NodeDies):
    command, weight, is_alone, shapes = "node power-on", 0.4, True, {"plain", "slow", "vault", "sites", UNTIDY}

    def do(self, world, before, with_plan):
        super().do(world, before, with_plan)
        if self.meanwhile and self.has_device(before) and before.cluster["level"] >= 3:
            node = self.args["node"]
            self.answer = world.ctl("node", "power-on", node)
            if self.answer.status:
                self.wrong("effect", "nothing was in its way")
            world.wait_for(f"{node} has booted", lambda: world.lab.is_on(node) and quietly(
                lambda: world.near.execute(node, "corosync-cmapctl", "-g", "runtime.votequorum.this_node_id").returncode == 0))
            world.near.finish_boot(node)


class Rekey(NodeDies):
    """A node dies in one of its steps, or right after it. A peer would need the new token, so these labs have none."""
    command, weight, is_alone, cluster, shapes = "cluster rekey", 1, True, {"settings"}, {"plain", "slow", "nfs", UNTIDY, *WITH_LUN}
    STEPS = ["offer", "deal", "trust", "use", "reseal", "ring", "drop", "done"]

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        return args and {**args, "step": chance.choice(cls.STEPS)}

    def keys(self, world):
        return {world.near.execute(node, "sha256sum", "/etc/corosync/authkey", "/etc/clusterd/secret.key").stdout for node in NODES}

    def strike(self, world, before):
        self.answer = world.ctl("cluster", "rekey", "--yes", "--no-wait")
        if self.answer.status:
            self.wrong("effect", "nothing was in the way of a rekey")
        earlier = self.STEPS[:self.STEPS.index(self.args["step"])]
        world.wait_for(f"the step {self.args['step']}", lambda: world.near.ask(do="rekey")["rekey"]["step"] not in earlier)
        super().strike(world, before)

    def do(self, world, before, with_plan):
        old = before.can_lose_a_node() and self.keys(world)
        super().do(world, before, with_plan)
        if old:
            world.boot_fenced()
            world.wait_for("the rekey is done", lambda: quietly(lambda: world.near.ask(do="rekey")["rekey"]["step"] == "done"))
            if len(new := self.keys(world)) != 1 or set(old.pop().splitlines()) & set(new.pop().splitlines()):
                self.wrong("effect", "the nodes do not all have the same new keys")


class ConfirmDead(NodeDies):
    """The node dies together with its BMC."""
    command, weight, is_alone = "node confirm-dead", 0.25, True

    def strike(self, world, before):
        lost = {name for name, fate in self.ask_survives(world, "power").items() if not fate["to"]}
        world.do("bmc", self.args["node"], "cut")
        world.do("kill", self.args["node"])
        try:
            self.await_loss(world)
            for vm in world.near.ask(do="vms"):
                if vm["name"] in lost and vm["state"] == "running" and vm["owner_name"] != self.args["node"]:
                    raise Finding("protected", f"{vm['name']} has come back against the forecast", vm["name"])
            self.confirm(world)
        finally:
            world.do("bmc", self.args["node"], "join")


class IncidentApprove(NodeIsCut):
    """The node is cut off while the cluster may switch off none. Nothing of it may start elsewhere before the approval."""
    command, weight, is_alone, denies = "incident approve", 0.2, True, False

    def strike(self, world, before):
        node = self.args["node"]
        if self.has_left(before):
            return super().strike(world, before)  # it has no incident to answer
        world.ctl("settings", "set", "fence.budget", "0")
        super().strike(world, before)
        self.await_loss(world)
        incident = [incident["id"] for incident in world.near.ask(do="incidents") if incident["name"] == node][-1]
        if self.denies:
            world.ctl("incident", "deny", incident)
            world.ctl("settings", "set", "fence.budget", before.cluster["settings"]["fence.budget"])
            time.sleep(1)
        if not world.lab.is_on(node):
            raise Finding("effect", f"{node} was switched off without an approval")
        self.answer = world.ctl("incident", "approve", incident)
        world.ctl("settings", "set", "fence.budget", before.cluster["settings"]["fence.budget"])


class IncidentDeny(IncidentApprove):
    """The administrator forbids the fencing at first."""
    command, denies = "incident deny", True


class Misplace(Step):
    """The VM gets a rule against its node. The step ends when the balancer starts to migrate it, or will not."""
    command, weight, changes, is_alone = "a VM is misplaced", 10, {"no_balance", "possible_owners", "node"}, True

    @classmethod
    def suits(cls, vm):
        return vm["state"] == "running" and vm["drain"] == "live"

    @classmethod
    def draw(cls, chance, look, number):
        args = super().draw(chance, look, number)
        return args if args and look.cluster["level"] >= 3 and look.key(args["vm"]) in look.near_vms() else None

    def is_migrating(self, world: World) -> bool:
        return any(operation["vm_name"] == self.vm and operation["outcome"] == "running"
                   for operation in world.near.ask(do="balance")["recent"])

    def do(self, world, before, with_plan):
        def is_dealt_with():
            balancer = world.near.ask(do="balance")
            return balancer["waits"] or all(move["vm"] != self.vm for move in balancer["moves"])

        others = [node for node in before.cluster["nodes"] if node != (before.vm(self.vm) or {}).get("node")]
        if not world.ctl("vm", "set", self.vm, "balance=yes", f"owners={','.join(others)}").status:
            world.wait_for("the balancer has acted", is_dealt_with)

# SPDX-License-Identifier: GPL-2.0-or-later
"""What guests and the surroundings do."""
from benchlib import wait_for
from campaign_faults import Kill, let_go
from campaign_oracle import Wrong

from .guests import BLOCK
from .model import MIB
from .step import LIFE, Step, runs
from .world import ISOS, LIMIT_S, NODES, Look


class InGuest(Step):
    line = ""

    @classmethod
    def draw(cls, chance, look, number):
        vms = sorted(filter(runs, look.vms.values()), key=lambda vm: vm["name"])
        vm = vms and chance.choice(vms)
        more = cls.more(chance, vm, number) if vm else None
        return None if more is None else {"vm": vm["name"], **more}

    def guest(self, before):
        """None in a shorter script, where the guest does not run."""
        self.answer.status = 1
        return before.running.get(before.uuid(self.vm)) if runs(before.vm(self.vm) or {"state": ""}) else None

    def do(self, world, before, with_plan):
        if guest := self.guest(before):
            world.note(f"# in the guest {self.vm}: {self.line}")
            try:
                world.shells.send(guest, self.line)
                self.answer.status = 0
                world.await_end_of_boot(before, self.vm)
            except OSError:
                pass  # the other step has taken it away


class Write(InGuest):
    command, weight, in_parts = "guest writes", 18, True

    @classmethod
    def more(cls, chance, vm, number):
        return {"target": chance.choice(vm["disks"]), "block": chance.randrange(1, MIB // BLOCK)}

    def do(self, world, before, with_plan):
        guest, self.is_tried = self.guest(before), False
        if not guest or self.args["target"] not in guest.slots:
            return
        world.note(f"# in the guest {self.vm}: write w{self.number} to block {self.args['block']} of {self.args['target']}")
        self.is_tried = True
        try:
            if world.shells.write(guest, self.args["target"], self.args["block"], f"w{self.number}", 15):
                self.answer.status = 0
        except (OSError, Wrong):
            pass  # the guest was moved, paused or stopped meanwhile

    def learn(self, model, before, after):
        if self.is_tried:
            model.write(before.uuid(self.vm), self.args["target"], self.args["block"], f"w{self.number}",
                        self.answer.status == 0)


class GuestReboots(InGuest):
    command, weight, changes, line = "guest reboots", 1, {"boot"}, "reboot -f"


class GuestPowersOff(InGuest):
    command, weight, changes, line = "guest powers off", 1.5, LIFE, "poweroff -f"

    def effect(self, before, after):
        return {"wanted": "running" if before.vm(self.vm)["restart_on_shutdown"] else "stopped"}


class GuestSleeps(InGuest):
    command, weight, changes, line = "guest sleeps", 3, {"state"}, "echo mem >/sys/power/state"

    @classmethod
    def more(cls, chance, vm, number):
        return {} if vm["can_sleep"] else None

    def effect(self, before, after):
        return {"state": "asleep"}


class QemuDies(InGuest):
    command, weight, changes, is_fault = "QEMU dies", 1, LIFE - {"wanted"}, True

    def do(self, world, before, with_plan):
        if guest := self.guest(before):
            world.note(f"# on {guest.node}: kill -KILL the QEMU of {self.vm}")
            kill = Kill(world.lab, "qemu", guest.node, self.vm)
            self.answer.status = 0 if kill.strike() else 1
            kill.heal()


class IsoGoes(Step):
    command, weight, is_fault = "an ISO is deleted", 1, True

    @classmethod
    def draw(cls, chance, look, number):
        return {"iso": chance.choice(ISOS)}

    def do(self, world, before, with_plan):
        world.note(f"rm -f /clusterstorage/iso/{self.args['iso']}")
        world.here(f"/clusterstorage/iso/{self.args['iso']}").unlink(missing_ok=True)


class IsoComes(IsoGoes):
    command = "an ISO is put back"

    def do(self, world, before, with_plan):
        if not world.here(f"/clusterstorage/iso/{self.args['iso']}").exists():
            world.note(f"# /clusterstorage/iso/{self.args['iso']} is put back")
            world.make_iso(self.args["iso"])


class ServiceRestarts(Step):
    command, weight, is_fault = "a service restarts", 2.5, True

    @classmethod
    def draw(cls, chance, look, number):
        return {"node": chance.choice(NODES), "service": chance.choice(["clusterd", "libvirtd"])}

    def do(self, world, before, with_plan):
        world.do("service", self.args["node"], "restart", self.args["service"])


class NodeDies(Step):
    """Takes PROTECTED and headroom at their word."""
    command, weight, is_fault = "a node dies", 2.6, True

    @classmethod
    def draw(cls, chance, look, number):
        if look.cluster["disarmed"] or look.cluster["halted"]:
            return None
        return {"node": chance.choice(sorted({vm["node"] for vm in look.vms.values()} - {""}) or NODES)}

    def strike(self, world, node):
        world.note(f"lab kill {node}")
        world.lab.run("kill", node)

    def do(self, world, before, with_plan):
        node, self.meanwhile = self.args["node"], None
        if before.cluster["disarmed"] or before.cluster["halted"]:
            return
        self.headroom = next(row for row in world.ctl("headroom").data if row["node"] == node)
        self.strike(world, node)
        wait_for(f"{node} is fenced", lambda: world.quietly(let_go, world.lab, world.via, node), LIMIT_S, 0.2)
        world.settle(away=[node])
        self.meanwhile = Look(world)

    def may_change(self, before, after):
        return {(uuid, fact) for uuid, vm in before.vms.items() if vm["node"] == self.args["node"]
                for fact in LIFE - {"wanted"}} | {(uuid, "node") for uuid in before.vms}

    def judge(self, world, before, after):
        promised = {move["vm"] for move in self.headroom["moves"] if move["kind"] == "start"} if self.meanwhile else ()
        for uuid, vm in before.vms.items() if self.meanwhile else ():
            protected = before.records[uuid]["protected"]
            if vm["node"] == self.args["node"] and (vm["name"] in promised or protected["ok"] and protected["applies"]) \
                    and not runs(self.meanwhile.vms[uuid]):
                raise Wrong(f"{vm['name']} was {'' if protected['ok'] else 'not '}protected, headroom had "
                            f"{'' if vm['name'] in promised else 'not '}placed it, and it did not run after its node's "
                            f"death: {self.meanwhile.records[uuid]['detail']}")


class NodeIsCut(NodeDies):
    command, weight = "a node is cut off", 0.6

    def strike(self, world, node):
        world.do("cut", node)

    def do(self, world, before, with_plan):
        try:
            super().do(world, before, with_plan)
        finally:
            world.do("join", self.args["node"])

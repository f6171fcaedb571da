# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands for nodes, volumes and the cluster as a whole."""
from .step import LIFE, Step, maybe
from .world import NODES


class ForCluster(Step):
    @classmethod
    def draw(cls, chance, look, number):
        words = cls.options(chance, look)
        return None if words is None else {"words": words}

    @classmethod
    def options(cls, chance, look):
        return []

    def words(self, world, before):
        return self.args["words"]


class Drain(ForCluster):
    command, weight, cluster, in_parts = "node drain", 3, {"drained"}, True

    @classmethod
    def options(cls, chance, look):
        if len(look.cluster["drained"]) > 1:
            return None
        return [chance.choice(NODES), *maybe(chance, 0.3, "--deadline", "60s")]

    def may_change(self, before, after):
        """Only a VM that asks for it is stopped; none boots again."""
        return {(uuid, fact) for uuid, vm in before.vms.items() if vm["node"] == self.args["words"][0]
                for fact in (LIFE if vm["drain"] == "stop" else ["node"])}

    def judge(self, world, before, after):
        node = self.args["words"][0]
        for vm in after.vms.values():
            if vm["node"] == node and vm["name"] not in self.answer.text:
                self.wrong(f"{vm['name']} is still on {node}")
        for move in self.plan.data["moves"] if self.plan and self.plan.status == 0 else []:
            if after.vm(move["vm"])["node"] not in (move["to"], ""):
                self.wrong(f"{move['vm']} is on {after.vm(move['vm'])['node']}, and the plan had said {move['to']}")


class NodeResume(ForCluster):
    command, weight, cluster, others = "node resume", 10, {"drained"}, {"node"}

    @classmethod
    def options(cls, chance, look):
        drained = look.cluster["drained"]
        return [chance.choice(drained), *maybe(chance, 0.4, "--failback")] if drained else None

    def may_change(self, before, after):
        return super().may_change(before, after) if self.has("--failback") else set()

    def judge(self, world, before, after):
        if self.args["words"][0] in after.cluster["drained"]:
            self.wrong("it is still drained")


class NodeSet(ForCluster):
    command, weight, cluster = "node set", 1, {"drained"}

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(NODES), chance.choice(["placement=no", *["placement=yes"] * 3, "failure_domain=rack1"])]


class Balance(ForCluster):
    command, weight, others, in_parts = "balance", 1, {"node"}, True

    @classmethod
    def options(cls, chance, look):
        return ["--now"]

    def do(self, world, before, with_plan):
        super().do(world, before, False)


class ClusterStop(ForCluster):
    command, weight, cluster, in_parts = "cluster stop", 0.7, {"halted"}, True

    @classmethod
    def options(cls, chance, look):
        return maybe(chance, 0.7, "--guests", "save")

    def may_change(self, before, after):
        return {(uuid, fact) for uuid in before.vms for fact in (LIFE - {"boot"} if self.has("save") else LIFE)}

    def judge(self, world, before, after):
        if after.running:
            self.wrong(f"{', '.join(guest.name for guest in after.running.values())} still run")


class ClusterStart(ForCluster):
    command, weight, cluster, others, in_parts = "cluster start", 60, {"halted"}, LIFE - {"boot"}, True

    @classmethod
    def options(cls, chance, look):
        return [] if look.cluster["halted"] else None


class SettingsSet(ForCluster):
    command, weight, cluster = "settings set", 1, {"settings"}

    @classmethod
    def options(cls, chance, look):
        return chance.choice([["vm.disk_format", "raw"], ["vm.disk_format", "qcow2"], ["migration.bandwidth_mib_s", "20"],
                              ["migration.bandwidth_mib_s", "0"], ["migration.bandwidth_mib_s", "-1"]])

    def judge(self, world, before, after):
        name, value = self.args["words"]
        if {**before.cluster["settings"], name: value} != {**after.cluster["settings"],
                                                           name: str(after.cluster["settings"][name])}:
            self.wrong(f"{name} is {after.cluster['settings'][name]}, or another setting has changed")


class Disarm(ForCluster):
    command, weight, cluster = "disarm", 0.3, {"disarmed"}

    @classmethod
    def options(cls, chance, look):
        return ["--for", "1h"]


class Arm(ForCluster):
    command, weight, cluster = "arm", 20, {"disarmed"}

    @classmethod
    def options(cls, chance, look):
        return [] if look.cluster["disarmed"] else None


class FenceTest(ForCluster):
    command, weight = "fence test", 0.3

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(look.cluster["fences"])]


class VolumeRemove(ForCluster):
    """Only a volume that is in use, which must be refused."""
    command, weight = "volume remove", 0.3

    @classmethod
    def options(cls, chance, look):
        return ["second"] if any("second" in vm["places"].values() for vm in look.vms.values()) else None

    def do(self, world, before, with_plan):
        if self.options(None, before):
            super().do(world, before, with_plan)


class ClusterBackup(ForCluster):
    command, weight = "cluster backup", 0.3

    @classmethod
    def options(cls, chance, look):
        return ["/var/cluster.backup", "--force"]

# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands for replicas, the second site and the vault."""
from .cluster_steps import ForCluster
from .life_steps import COPIED, Creating
from .look import replicas_of
from .step import LIFE, Step, maybe
from .world import bare, twin

BOTH = {"sites", "vault"}


def has_replica(vm):
    return bool(vm["replicas"])


class ReplicaAdd(Step):
    command, weight, shapes, changes = "replica add", 14, BOTH, {"replicas"}
    suits = staticmethod(lambda vm: not vm["replicas"] and not vm["name"].endswith("-test"))

    @classmethod
    def draw(cls, chance, look, number):
        """It waits 15 s for a peer that does not answer."""
        return None if look.troubles["line"] and chance.random() < 0.99 else super().draw(chance, look, number)

    def words(self, world, before):
        """No point is made by the clock."""
        return [bare(self.vm), "--to", world.peers[self.site(world).prefix][0], *["--every", "1d"] * (world.shape == "sites")]

    def judge(self, world, model, before, after):
        if not after.vm(self.vm)["replicas"]:
            self.wrong("effect", "it has no replica")


class ReplicaSync(Step):
    command, weight, shapes, changes = "replica sync", 7, BOTH, {"points"}
    suits = staticmethod(has_replica)

    def do(self, world, before, with_plan):
        """It would wait for a line that is broken."""
        self.given = ["--timeout", "3s"] if world.line else []
        super().do(world, before, with_plan and not world.line)

    def judge(self, world, model, before, after):
        key = before.key(self.vm)
        there = {point for uuid, point in world.in_vault() if uuid == key} | set(after.points.get(twin(key), {}))
        if not there & (set(after.points.get(key, {})) - set(before.points.get(key, {}))):
            self.wrong("effect", "the peer has no new restore point")


class ReplicaPause(Step):
    command, weight, shapes, changes = "replica pause", 0.7, BOTH, {"replicas"}
    suits = staticmethod(has_replica)

    def effect(self, before, after):
        return {"replicas": dict.fromkeys(before.vm(self.vm)["replicas"], self.command == "replica pause")}


class ReplicaResume(ReplicaPause):
    command, weight = "replica resume", 8
    suits = staticmethod(lambda vm: any(vm["replicas"].values()))


class ReplicaRemove(Step):
    command, weight, shapes, changes = "replica remove", 1, BOTH, {"replicas"}
    suits = staticmethod(has_replica)

    def effect(self, before, after):
        """For a VM that is away it removes the standby disks."""
        return {} if before.vm(self.vm)["site"] == "away" else {"replicas": {}}


class OfArrived(Creating):
    """It is typed at the site that has received points of the VM, and makes a VM of one of them."""
    shapes, in_parts, is_alone = {"sites"}, True, True

    @classmethod
    def draw(cls, chance, look, number):
        keys = sorted((key for key, vm in look.vms.items() if vm["replicas"] and vm["site"] == "here" and look.points.get(twin(key))
                       and cls.suits(vm)), key=lambda key: look.vms[key]["name"])
        name = keys and look.vms[chance.choice(keys)]["name"]
        return {"vm": name, "new": cls.name_there(name), "age": chance.choice([0, 0, 1, 2])} if name else None

    def site(self, world):
        return world.site_of(twin(self.vm))

    def words(self, world, before):
        points = list(before.points.get(twin(before.key(self.vm) or ""), ["2001-01-01"]))
        self.point = points[-1 - self.args["age"] % len(points)]
        return [bare(self.vm), "--point", self.point]

    def judge(self, world, model, before, after):
        if (before.vm(self.args["new"]) or {}).get("site") == "here":
            return  # the command was repeated
        if then := model.hardware.get((bare(before.key(self.vm)), self.point)):
            self.carries_over(then, self.made(after), COPIED)

    def learn(self, model, before, after):
        was, now = before.vm(self.args["new"]), after.vm(self.args["new"])
        if now and now["site"] == "here" and (not was or was["site"] == "away"):
            model.take_over(after.key(self.args["new"]), (bare(before.key(self.vm)), self.point))


class ReplicaTest(OfArrived):
    command, weight = "replica test", 1.5
    name_there = staticmethod(lambda name: f"{twin(name)}-test")


class ReplicaTestEnd(Step):
    command, weight, shapes, changes = "replica test-end", 12, {"sites"}, {"exists"}
    deletes_images = True

    @classmethod
    def more(cls, chance, vm, number):
        return {} if vm["name"].endswith("-test") else None

    def words(self, world, before):
        return [bare(self.vm).removesuffix("-test")]

    def judge(self, world, model, before, after):
        if after.vm(self.vm):
            self.wrong("effect", "it is still there")


class ReplicaFailover(OfArrived):
    command, weight = "replica failover", 2.5
    name_there = staticmethod(twin)

    def words(self, world, before):
        return [*super().words(world, before), "--yes", bare(self.vm)]

    def may_change(self, before, after):
        return super().may_change(before, after) | {(before.key(self.vm), fact) for fact in ("site", "replicas", "wanted")}

    def may_delete(self, before):
        return set()


class ReplicaSwitch(Creating):
    command, weight, shapes, in_parts, is_alone = "replica switch", 7, {"sites"}, True, True
    changes = {*LIFE, "site", "replicas", "points"}
    suits = staticmethod(has_replica)

    @classmethod
    def more(cls, chance, vm, number):
        return {"new": twin(vm["name"])}

    def do(self, world, before, with_plan):
        """It would wait for a line that is broken."""
        if there := before.vms.get(twin(before.key(self.vm) or "")):
            self.args["new"] = there["name"]  # either site may have renamed it
        self.given = ["--timeout", "10s"] if world.line else []
        super().do(world, before, with_plan and not world.line)

    def judge(self, world, model, before, after):
        was, made = before.vm(self.vm), self.made(after)
        if after.vm(self.vm)["site"] != "away" or made["site"] != "here" \
                or was["site"] == "here" and (was["wanted"] == "stopped") != (made["wanted"] == "stopped"):
            self.wrong("effect", f"it is {after.vm(self.vm)['site']} here, and {made['site']} and {made['state']} there")
        if was["site"] == "away":
            return  # the command was repeated
        self.carries_over(was, made, [*COPIED, "nics"])
        if at_home := before.vm(self.args["new"]):
            self.carries_over(at_home, made, ["read_only"] + ["cd"] * (not was["cd"]))

    def learn(self, model, before, after):
        was, now = before.vm(self.args["new"]), after.vm(self.args["new"])
        if now and now["site"] == "here" and (not was or was["site"] == "away"):
            model.take_over(after.key(self.args["new"]), before.key(self.vm))


class OfTwins(Step):
    shapes, is_alone = {"sites"}, True

    def may_change(self, before, after):
        key = before.key(self.vm) or ""
        return {(one, fact) for one in (key, twin(key)) for fact in ("site", "replicas")}


class ReplicaStay(OfTwins):
    command, weight = "replica stay", 6

    @classmethod
    def more(cls, chance, vm, number):
        return {} if vm["site"] == "leaving" or chance.random() < 0.05 else None


class ReplicaProtect(OfTwins):
    command, weight = "replica protect", 6

    @classmethod
    def draw(cls, chance, look, number):
        names = sorted(vm["name"] for key, vm in look.vms.items()
                       if vm["site"] == "here" and twin(key) in look.vms and (look.vms[twin(key)]["site"] == "here" or any(
                           replica["paused"] for replica in replicas_of(look.records[key]))))
        return {"vm": chance.choice(names)} if names else None


class PeerAdd(ForCluster):
    command, weight, shapes, cluster = "peer add", 20, BOTH, {"peers"}

    @classmethod
    def options(cls, chance, look):
        if look.cluster["peers"] and chance.random() < 0.98:
            return None
        return maybe(chance, 0.5 * (look.cluster["level"] > 2), "--room", "all")

    def words(self, world, before):
        return [*world.peers[""], *self.given]

    def expects(self, before):
        return {}


class PeerRemove(ForCluster):
    command, weight, shapes, cluster = "peer remove", 0.3, BOTH, {"peers"}

    def words(self, world, before):
        return world.peers[""][:1]

    def expects(self, before):
        return {"peers": []}

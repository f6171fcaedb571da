# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands for nodes, volumes, fencing and the cluster as a whole."""
import os

from .look import LEVEL, POLICY_SCHEDULE
from .step import IMAGES, LIFE, Step, maybe
from .world import ISOS, MACHINES, NODES, PASSPHRASE, REFERENCE, SHAPES, WITH_LUN


class ForCluster(Step):
    @classmethod
    def draw(cls, chance, look, number):
        words = cls.options(chance, look)
        return None if words is None else {"words": words}

    @classmethod
    def options(cls, chance, look):
        return []

    def words(self, world, before):
        return self.given

    def may_delete(self, before):
        """A VM that moves or starts gives up its saved memory, and ends its merges."""
        return {key for key, _ in self.may_change(before, before)}

    def expects(self, before):
        """The facts that the cluster must have after exit 0."""
        return {}

    def judge(self, world, model, before, after):
        for fact, value in self.expects(before).items():
            if after.cluster[fact] != value:
                self.wrong("effect", f"{fact} of the cluster is {after.cluster[fact]!r}, and should be {value!r}")


def without(items, item):
    return {key: items[key] for key in items if key != item} if isinstance(items, dict) else [one for one in items if one != item]


# ---------------------------------------------------------------- nodes

class Drain(ForCluster):
    command, weight, cluster, in_parts = "node drain", 4, {"drained"}, True

    @classmethod
    def options(cls, chance, look):
        if len(look.cluster["drained"]) > 1:
            return None
        busy = sorted(vm["node"] for vm in look.near_vms().values() if vm["node"])
        return [chance.choice(NODES + 2 * busy), *(maybe(chance, 0.3, "--deadline", f"{20 * look.pace}s")
                                                   or maybe(chance, 0.1, "--shutdown"))]

    def may_change(self, before, after):
        return self.may_change_after_moves(before, after, set())

    def may_change_after_moves(self, before, after, moved):
        """Only a VM that asks for it is stopped; none boots again."""
        vms = before.near_vms()
        there = {key for key, vm in vms.items() if vm["node"] == self.given[0] or key in moved}
        labels = {vms[key]["together"] for key in there} - {""}
        return {(key, fact) for key, vm in vms.items() if key in there or vm["together"] in labels
                for fact in (LIFE if "stop" in (vm["drain"], after.vms.get(key, vm)["drain"]) or self.has("--shutdown") else ["node"])}

    def judge(self, world, model, before, after):
        for vm in after.near_vms().values():
            if vm["node"] == self.given[0] and vm["name"] not in self.answer.text:
                self.wrong("effect", f"{vm['name']} is still on {vm['node']}")
        for move in self.plan.data["moves"] if self.plan and self.plan.status == 0 and not before.hides_obstacle(self) else []:
            if after.vm(move["vm"])["node"] not in (move["to"], ""):
                self.wrong("plan", f"{move['vm']} is on {after.vm(move['vm'])['node']}, and the plan had said {move['to']}")


class NodeResume(ForCluster):
    command, weight, cluster, others = "node resume", 14, {"drained"}, {"node"}

    @classmethod
    def options(cls, chance, look):
        drained = look.cluster["drained"]
        return [chance.choice(drained), *maybe(chance, 0.4, "--failback")] if drained else None

    @classmethod
    def from_advice(cls, words):
        return {"words": words} if words else None

    def may_change(self, before, after):
        return super().may_change(before, after) if self.has("--failback") else set()

    def expects(self, before):
        return {"drained": without(before.cluster["drained"], self.given[0])}


class NodeSet(ForCluster):
    command, weight, cluster = "node set", 1, {"drained", "domains"}

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(NODES), chance.choice(["placement=no", *["placement=yes"] * 3, "failure_domain=rack1"])]

    def expects(self, before):
        node, word = self.given
        if word.startswith("failure_domain"):
            return {"domains": {**before.cluster["domains"], node: "rack1"}}
        return {"drained": sorted(without(before.cluster["drained"], node) + [node] * (word == "placement=no"))}


class NodeRemove(ForCluster):
    """The fence device of a drained node goes first, as the command's help says."""
    command, weight, cluster, is_alone, in_parts = "node remove", 5, {"nodes", "drained", "domains", "fences"}, True, True
    others = {"possible_owners", "preferred_owners"}
    shapes = SHAPES.keys() - WITH_LUN  # a node that comes back would have to be given the LUN again

    @classmethod
    def options(cls, chance, look):
        return [NODES[1]] if NODES[1] in look.cluster["drained"] and look.can_lose_a_node() else None

    def do(self, world, before, with_plan):
        if self.options(None, before):
            world.ctl("fence", "remove", f"bmc-{NODES[1]}")
            super().do(world, before, with_plan)
        else:
            self.answer.status = 1

    def expects(self, before):
        return {"nodes": without(before.cluster["nodes"], self.given[0])}

    def judge(self, world, model, before, after):
        super().judge(world, model, before, after)
        for key, vm in after.near_vms().items():
            for disk in after.records[key]["essence"]["disks"]:
                if vm["places"].get(disk["target"]) == "local" and vm["name"] not in self.answer.text \
                        and not any(world.near.here(disk["source"], node).exists() for node in after.cluster["nodes"]):
                    self.wrong("unnamed", f"the only copy of {disk['source']} of {vm['name']} has left with it")


class NodeAdd(ForCluster):
    command, weight, cluster, is_alone = "node add", 30, {"nodes"}, True

    @classmethod
    def options(cls, chance, look):
        return None if NODES[1] in look.cluster["nodes"] else [NODES[1], "--address", "10.77.0.2", "--id", "2"]

    def do(self, world, before, with_plan):
        super().do(world, before, with_plan)
        if self.answer.status == 0:
            world.do("service", NODES[1], "stop", "clusterd")
            world.do("exec", NODES[1], "sh", "-c", "rm /var/lib/clusterd/cluster.db*")
            world.do("service", NODES[1], "start", "clusterd")
            world.wait_for("all nodes vote", lambda: len(world.near.ask(do="status")["quorum"]["voters"]) == len(NODES))

    def expects(self, before):
        return {"nodes": NODES}


class Balance(ForCluster):
    command, weight, others, in_parts = "balance", 1, {"node"}, True

    @classmethod
    def options(cls, chance, look):
        return ["--now"]

    def do(self, world, before, with_plan):
        super().do(world, before, False)


class Consolidate(Balance):
    command = "consolidate"


class BalancePause(ForCluster):
    command, weight = "balance pause", 0.3

    @classmethod
    def options(cls, chance, look):
        return ["--for", chance.choice(["20s", "2m"])]

    def judge(self, world, model, before, after):
        is_paused = bool(world.near.ask(do="balance")["pause"])
        if not self.has("20s") and is_paused != bool(self.given):
            self.wrong("effect", f"the balancer is {'paused' if is_paused else 'not paused'}")


class BalanceResume(BalancePause):
    command = "balance resume"

    @classmethod
    def options(cls, chance, look):
        return []


class Acknowledge(ForCluster):
    """Ids differ from lab to lab, so the step takes the first warning that is there when it is done."""
    command, weight, makes_known = "problem acknowledge", 0.3, True
    problem = "00000000"

    def words(self, world, before):
        ids = [one["id"] for one in world.near.ask(do="problems")
               if "id" in one and one["severity"] == "warning" and ("acknowledged" in one) != self.makes_known]
        self.problem = ids[0] if ids else self.problem
        return [self.problem]

    def judge(self, world, model, before, after):
        """The acknowledgement of a passing warning may have lapsed already, but its event stays."""
        key = "problem.acknowledged" if self.makes_known else "problem.reopened"
        if not any(event.get("message") == key and event["who"] for event in world.near.ask(do="events", limit=200)):
            self.wrong("effect", f"there is no event {key} with a user")
        if not self.makes_known and any(one["problem"] == self.problem for one in world.near.ask(do="status")["acknowledged"]):
            self.wrong("effect", "the warning is still acknowledged")


class Reopen(Acknowledge):
    command, makes_known = "problem reopen", False


class Balancer(Step):
    """Never drawn: it joins each turn in which the balancer has migrated its VM, as a step beside the others."""
    changes = {"node"}

    def __init__(self, number, **args):
        super().__init__(number, **args)
        self.command = f"the balancer migrates {self.vm}"

    def judge_beside(self, other, before, after):
        was, now = before.vm(self.vm), after.vm(self.vm)
        if was and now and all(vm["no_balance"] or vm["drain"] != "live" or vm["state"] == "paused" for vm in (was, now)) \
                and other.vm != self.vm:
            self.wrong("changed", "it has taken a VM that it must leave alone")


class Maintenance(ForCluster):
    """Each of these commands can let a node begin or end its turn."""
    cluster, others = {"drained"}, {"node"}

    def may_change(self, before, after):
        return super().may_change(before, after) | {(key, fact) for key, vm in before.vms.items() if vm["drain"] == "stop" for fact in LIFE}


class MaintainStart(Maintenance):
    """It is rare, because a node's turn takes 20 s."""
    command, weight = "maintain start", 0.1

    @classmethod
    def options(cls, chance, look):
        return ["--run", "true", "--reboot", "no", "--nodes", chance.choice(NODES), *maybe(chance, 0.5, "--at", "sun 04:00")]

    def judge(self, world, model, before, after):
        if after.maintenance == "done" and after.cluster["drained"] != before.cluster["drained"]:
            self.wrong("effect", f"the maintenance is done, and {after.cluster['drained']} are drained")


class MaintainPause(Maintenance):
    command, weight = "maintain pause", 10

    @classmethod
    def options(cls, chance, look):
        return [] if look.maintenance == "running" else None


class MaintainResume(Maintenance):
    command, weight = "maintain resume", 5

    @classmethod
    def options(cls, chance, look):
        return maybe(chance, 0.3, "--skip") if look.maintenance in ("paused", "stopped") else None


class MaintainCancel(Maintenance):
    command, weight = "maintain cancel", 20

    @classmethod
    def options(cls, chance, look):
        return [] if look.maintenance in ("running", "paused", "stopped") else None

    def judge(self, world, model, before, after):
        if after.maintenance in ("running", "paused", "stopped"):
            self.wrong("effect", f"the maintenance is {after.maintenance}")


# ---------------------------------------------------------------- the cluster

class ClusterStop(ForCluster):
    command, weight, cluster, in_parts = "cluster stop", 0.7, {"halted"}, True

    @classmethod
    def options(cls, chance, look):
        return maybe(chance, 0.7, "--guests", "save")

    def may_change(self, before, after):
        return {(key, fact) for key in before.near_vms() for fact in LIFE}

    def judge(self, world, model, before, after):
        for vm in after.near_vms().values():
            if vm["node"]:
                self.wrong("effect", f"{vm['name']} still runs")
            if self.has("save") and before.vm(vm["name"])["state"] == "running" and vm["state"] != "saved" \
                    and vm["name"] not in self.answer.text:
                self.wrong("unnamed", f"{vm['name']} has lost its memory, and the answer does not say so")


class ClusterStart(ForCluster):
    command, weight, cluster, in_parts = "cluster start", 60, {"halted"}, True

    @classmethod
    def options(cls, chance, look):
        return [] if look.cluster["halted"] else None

    @classmethod
    def from_advice(cls, words):
        return {"words": []}

    def may_change(self, before, after):
        return {(key, fact) for key, vm in before.near_vms().items() for fact in LIFE if fact != "boot" or vm["state"] != "saved"}

    def expects(self, before):
        return {"halted": False}


class ClusterUpgrade(ForCluster):
    command, weight, cluster, shapes = "cluster upgrade", 4, {"level", "settings"}, {"mixed"}

    @classmethod
    def options(cls, chance, look):
        return [] if look.cluster["level"] < LEVEL and (not look.old or chance.random() < 0.1) else None

    def expects(self, before):
        return {"level": LEVEL}


class SettingsSet(ForCluster):
    """The low bandwidths make moves and backups long enough for other steps to meet them."""
    command, weight, cluster = "settings set", 2, {"settings"}

    @classmethod
    def options(cls, chance, look):
        return list(chance.choice([("vm.disk_format", "raw"), ("vm.disk_format", "qcow2"), ("migration.bandwidth_mib_s", "-1"),
                                   *((name, rate) for name in ("migration.bandwidth_mib_s", "backup.bandwidth_mib_s") for rate in "0022")]))

    def expects(self, before):
        return {"settings": {**before.cluster["settings"], self.given[0]: self.given[1]}}


class ClusterBackup(ForCluster):
    command, weight = "cluster backup", 0.2

    @classmethod
    def options(cls, chance, look):
        return ["/var/cluster.backup", "--force"]

    def judge_failure(self, before):
        self.wrong("effect", "nothing was in the way of a copy of the records")


class ClusterBackupEnable(ForCluster):
    command, weight, cluster, in_parts = "cluster backup enable", 0.08, {"settings"}, True

    @classmethod
    def options(cls, chance, look):
        return ["--secret-stdin"]

    def how(self):
        return {"secret": f"passphrase={PASSPHRASE}"}

    def judge(self, world, model, before, after):
        if not world.ctl("cluster", "backup", "list").data:
            self.wrong("effect", "no backup of the cluster is listed")


class ClusterBackupNow(ForCluster):
    command, weight, cluster, in_parts = "cluster backup now", 0.2, {"settings"}, True
    judge = ClusterBackupEnable.judge


class ClusterBackupDisable(ForCluster):
    command, weight, cluster = "cluster backup disable", 0.2, {"settings"}


class BackupEncrypt(ForCluster):
    command, weight, how = "vm backup encrypt", 0.6, ClusterBackupEnable.how

    @classmethod
    def options(cls, chance, look):
        return maybe(chance, 0.3, "--off") or ["--secret-stdin"]

    def judge(self, world, model, before, after):
        if (world.near.ask(do="status")["cluster"]["backup_keys"] or {}).get("encrypts", False) == self.has("--off"):
            self.wrong("effect", "the encryption is not as it was asked")


class BackupPolicySet(ForCluster):
    command, weight, given_always = "backup-policy set", 0.5, [POLICY_SCHEDULE]

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(["*", "a"]), *cls.given_always]

    def judge(self, world, model, before, after):
        tags = [policy["tag"] for policy in after.status["cluster"]["backup_policies"]]
        if (self.given[0] in tags) != bool(self.given_always):
            self.wrong("effect", f"the policies are {tags}")
        for key, vm in after.near_vms().items():
            backup = after.records[key]["backup"] or {"policy": "", "schedule": ""}
            fitting = "" if vm["is_template"] else next((tag for tag in [*vm["tags"], "*"] if tag in tags), "")
            has_own = backup["schedule"] and not backup["policy"]
            if not has_own and backup["policy"] != fitting:
                self.wrong("effect", f"{vm['name']} follows '{backup['policy']}', and not '{fitting}'")


class BackupPolicyRemove(BackupPolicySet):
    command, given_always = "backup-policy remove", []


class Listed(ForCluster):
    """It adds its first word to a list of the cluster, or removes it."""
    weight, given_always = 0.2, []

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(["one", "two"]), *cls.given_always]

    def expects(self, before):
        table, = self.cluster
        return {table: sorted(without(before.cluster[table], self.given[0]) + self.given[:1] * self.command.endswith("add"))}


class KeyAdd(Listed):
    command, cluster, given_always = "key add", {"keys"}, ["--role", "operator"]


class KeyRemove(Listed):
    command, cluster = "key remove", {"keys"}


class AccessGrant(Listed):
    command, cluster, given_always = "access grant", {"grants"}, ["owner", "--vms", "tag=a"]

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(["user:nobody", "group:nogroup"]), *cls.given_always] if look.cluster["level"] >= 4 else None

    def expects(self, before):
        return {"grants": sorted(without(before.cluster["grants"], self.given[0]) + self.given[:1] * bool(self.given_always))}


class AccessRevoke(AccessGrant):
    command, given_always = "access revoke", []


class NotifyAdd(Listed):
    command, cluster, given_always = "notify add", {"channels"}, ["program", "name=ignore"]


class NotifyRemove(Listed):
    command, cluster = "notify remove", {"channels"}


class NotifyTest(ForCluster):
    command, weight = "notify test", 0.5

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(look.cluster["channels"])] if look.cluster["channels"] else None


class NotifySet(NotifyTest):
    command = "notify set"

    def words(self, world, before):
        return [*self.given, "name=ignore"]


# ---------------------------------------------------------------- fencing

class Disarm(ForCluster):
    command, weight, cluster = "disarm", 0.3, {"disarmed"}

    @classmethod
    def options(cls, chance, look):
        return ["--for", "1h"]

    def expects(self, before):
        return {"disarmed": self.command == "disarm"}


class Arm(Disarm):
    command, weight = "arm", 20

    @classmethod
    def options(cls, chance, look):
        return [] if look.cluster["disarmed"] else None


class FenceTest(ForCluster):
    command, weight = "fence test", 0.2

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(sorted(look.cluster["fences"]))] if look.cluster["fences"] else None


class FenceRemove(FenceTest):
    command, weight, cluster = "fence remove", 0.3, {"fences"}

    def expects(self, before):
        return {"fences": without(before.cluster["fences"], self.given[0])}


class FenceSet(FenceTest):
    command, cluster, in_parts = "fence set", {"fences"}, True

    def words(self, world, before):
        self.timeout = str(8 * world.near.pace + self.number % 3)
        return [*self.given, f"power_timeout={self.timeout}"]

    def expects(self, before):
        fences = before.cluster["fences"]
        return {"fences": {**fences, self.given[0]: {**fences[self.given[0]], "power_timeout": self.timeout}}}


class FenceAdd(ForCluster):
    """The node's own BMC, as the lab has registered it."""
    command, weight, cluster, in_parts = "fence add", 5, {"fences"}, True

    @classmethod
    def options(cls, chance, look):
        nodes = [node for node in look.cluster["nodes"] if f"bmc-{node}" not in look.cluster["fences"]]
        node = nodes and chance.choice(nodes)
        return [f"bmc-{node}", "fence_ipmilan", "--node", node, "--secret-stdin", "ip=10.77.0.254", f"ipport={9000 + int(node[1:])}",
                "username=ipmiusr", "lanplus=1", "cipher=3", "power_wait=0", f"power_timeout={8 * look.pace}"] if node else None

    def how(self):
        return {"secret": "password=test"}

    def judge(self, world, model, before, after):
        if self.given[0] not in after.cluster["fences"]:
            self.wrong("effect", "it is not listed")


# ---------------------------------------------------------------- rules

class RuleSet(ForCluster):
    command, weight, members = "rule set", 1, 2

    @classmethod
    def options(cls, chance, look):
        names = sorted(vm["name"] for vm in look.near_vms().values())
        kind = chance.choice(["apart", "together", "spread", "near"])
        return [kind, kind[0], *chance.sample(names, cls.members)] if len(names) >= 2 else None

    def may_change(self, before, after):
        return {(key, self.given[0]) for key in before.vms}

    def judge(self, world, model, before, after):
        kind, label, *names = self.given
        if (has := {vm["name"] for vm in after.near_vms().values() if label in vm[kind].split(",")}) != set(names):
            self.wrong("effect", f"the rule has {sorted(has)}")


class RuleRemove(RuleSet):
    command, weight, members = "rule remove", 2, 0


# ---------------------------------------------------------------- files

class ImageUpload(ForCluster):
    command, weight = "image upload", 0.5

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(["shared", "second"]), ISOS[0], "--name", f"{chance.randrange(3)}.iso",
                *maybe(chance, 0.3, "--checksum", "0" * 64)]

    def do(self, world, before, with_plan):
        """A plan reads no content."""
        super().do(world, before, with_plan and not self.has("--checksum"))

    def judge(self, world, model, before, after):
        if self.has("--checksum") or world.near.execute(world.near.via, "cmp", ISOS[0], self.answer.data["path"]).returncode:
            self.wrong("effect", "the file is not the one that was asked for")


class ImageFetch(ImageUpload):
    command, weight, is_alone = "image fetch", 0.3, True
    SERVER = """
import functools, http.server, os, sys
server = http.server.HTTPServer(("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=sys.argv[1]))
print(server.server_port, flush=True)
if not os.fork():
    for output in 1, 2:
        os.dup2(os.open(os.devnull, os.O_WRONLY), output)
    server.timeout = 60
    server.handle_request()
"""

    def words(self, world, before):
        folder, name = os.path.split(ISOS[0])
        port = world.near.execute(world.near.via, "/usr/bin/python3", "-c", self.SERVER, folder).stdout.strip()
        return [self.given[0], f"http://127.0.0.1:{port}/{name}", *self.given[2:]]

    def how(self):
        return {"environment": {"no_proxy": "127.0.0.1"}}

    def do(self, world, before, with_plan):
        super().do(world, before, False)


class ImageRemove(ForCluster):
    """It aims at any image, so most of its draws must be refused. The judge knows which files VMs need."""
    command, weight = "image remove", 2.5

    @classmethod
    def options(cls, chance, look):
        files = sorted(file for file in look.files if file.startswith("/") and file.endswith((*IMAGES, ".iso"))
                       and file not in (*ISOS, REFERENCE))
        return [files[int(chance.random() * len(files))]] if files else None

    def judge(self, world, model, before, after):
        if self.given[0] in after.files and world.shape not in WITH_LUN:
            self.wrong("effect", "the file is still there")


# ---------------------------------------------------------------- volumes

class VolumeAdd(ForCluster):
    command, weight, cluster = "volume add", 0.8, {"volumes"}

    @classmethod
    def options(cls, chance, look):
        return ["third"]

    def words(self, world, before):
        return [*self.given, *world.volume_words(world.near, "third")]

    def expects(self, before):
        return {"volumes": {**before.cluster["volumes"], "third": "online"}}


class VolumeRemove(ForCluster):
    """A volume for VMs is drawn only while it is in use, which must be refused."""
    command, weight, cluster = "volume remove", 0.4, {"volumes"}

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(["third", "second"])]

    def do(self, world, before, with_plan):
        self.is_used = any(self.given[0] in vm["places"].values() for vm in before.vms.values())
        if self.is_used or self.given == ["third"]:
            super().do(world, before, with_plan)
        else:
            self.answer.status = 1

    def judge(self, world, model, before, after):
        if self.is_used or self.given[0] in after.cluster["volumes"]:
            self.wrong("effect", "it was in use, or is still listed")


class VolumeOffline(ForCluster):
    command, weight, cluster, more_words = "volume offline", 0.4, {"volumes"}, []

    @classmethod
    def options(cls, chance, look):
        return [chance.choice(["second", *["third"] * 3 * ("third" in look.cluster["volumes"])]), *cls.more_words]

    def unmounts_disks(self, shape):
        return shape in MACHINES and self.given == ["second"] and self.command in ("volume offline", "volume maintenance")

    def do(self, world, before, with_plan):
        """The disks of stopped VMs can only be checked while they are mounted, so their volume comes back at once."""
        super().do(world, before, with_plan)
        self.want = self.command.split()[1]
        if self.unmounts_disks(world.shape) and self.answer.status != 1:
            want, = (volume["want"] for volume in world.near.ask(do="volumes") if volume["name"] == "second")
            back = world.ctl("volume", "online", "second")
            if self.answer.status == 0 and want != self.want:
                self.wrong("effect", f"the volume was {want}")
            self.want = "online"
            if back.status:
                self.wrong("effect", f"the volume does not come back: {back}")

    def expects(self, before):
        return {"volumes": {**before.cluster["volumes"], self.given[0]: self.want}} if self.cluster else {}


class VolumeMaintenance(VolumeOffline):
    command = "volume maintenance"


class VolumeOnline(VolumeOffline):
    command, weight = "volume online", 15

    @classmethod
    def options(cls, chance, look):
        away = [name for name, want in look.cluster["volumes"].items() if want != "online"]
        return [chance.choice(away)] if away else super().options(chance, look) if chance.random() < 0.01 else None


class VolumeSet(VolumeOffline):
    """These three are for a LUN. With a directory they must change nothing."""
    command, weight, cluster, more_words = "volume set", 0.1, set(), ["array_failover=60"]


class VolumeGrow(VolumeSet):
    command, more_words = "volume grow", []


class VolumeMove(VolumeSet):
    command, more_words = "volume move", ["n2"]


class VolumeMark(VolumeSet):
    """A new mark replaces the old one while VMs use the directory, and no node may lose the volume by that."""
    command, weight, more_words = "volume mark", 0.4, ["--force"]

    def mark(self, world):
        return [volume.get("mark") for volume in world.near.ask(do="volumes") if volume["name"] == self.given[0]]

    def do(self, world, before, with_plan):
        self.marks = [self.mark(world)]
        super().do(world, before, with_plan)
        self.marks.append(self.mark(world))

    def judge(self, world, model, before, after):
        if self.marks[0] == self.marks[1]:
            self.wrong("effect", "the volume has kept its mark")

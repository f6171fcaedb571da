# SPDX-License-Identifier: GPL-2.0-or-later
"""One look at the lab: the cluster's word on its state, what really runs, and whether all that is at rest."""
import itertools
import os
import re
import time
from typing import TYPE_CHECKING

from .guests import Silent
from .site import BRIDGE, OTHER_BRIDGE

if TYPE_CHECKING:
    from .step import Step

LEVEL = 4  # the highest feature level of this version
NETWORKS_LEVEL = 4
AT_REST = ("off", "run", "saved", "failed")
SETTINGS = ("tags", "notes", "priority", "no_ha", "unmanaged", "is_template", "no_balance", "drain", "possible_owners",
            "preferred_owners", "stop_timeout_s", "restart_on_shutdown", "cold_start_on_lost_save", "max_blackout_ms",
            "quick_if_needed", "postcopy_if_needed", "apart", "spread", "together", "near", "is_windows")
# The cluster sets a clock that is a second behind, and the guest reads whole seconds at its boot and for us.
BEHIND_S = 5
ANSWER_S = 2
# The defaults of backup_keep, which a record shows from its first backup on.
USUAL_KEEP = ("", "7d,4w", "3,7d,4w")
# Only policies get this schedule, so it comes and goes with tags.
POLICY_SCHEDULE = "wed 03:17"


def replicas_of(record):
    return (record["site"] or {}).get("replicas", [])


def keeps_failing(record):
    """Its next start is so far away, or so uncertain, that the administrator stops it and does not wait."""
    if record["op"] and record["phase"] == "off" and "no node can take" in record["detail"]:
        return time.time() * 1000 > record["since_ms"] + 3000
    has_run = record["detail"].startswith(("exited on", "ended on", "was on"))
    return bool(record["retry"]) and record["retry"]["in_ms"] > 6000 and not has_run


def is_busy(record):
    return record["phase"] not in AT_REST or record["state"] == "unknown" or bool(record["op"])


def facts_of(site, record):
    """Everything about a VM that no step may change unasked."""
    essence, backup = record["essence"], record["backup"] or {}
    disks = [disk for disk in essence["disks"] if not disk["readonly"] and not disk["cdrom"]]
    reason = record["seen_reason"] if record["state"] == "paused" else ""
    return {
        "name": site.prefix + record["name"], "wanted": record["wanted"], "boot": None,
        "state": reason if reason in ("asleep", "crashed", "nospace") else record["state"],
        "node": record["owner_name"] if record["phase"] == "run" else "",
        "memory": essence["memory_mib"], "vcpus": essence["vcpus"],
        "disks": sorted(disk["target"] for disk in disks),
        "places": {disk["target"]: site.volume_of(disk["source"]) for disk in disks},
        "read_only": sorted(re.sub(r"^cloud-init-\d+", "cloud-init", os.path.basename(disk["source"]))  # its name was taken
                            for disk in essence["disks"] if disk["readonly"] and not disk["cdrom"]),
        "cd": next((disk["source"] for disk in essence["disks"] if disk["cdrom"]), ""),
        "nics": sorted(nic["mac"] for nic in essence["nics"]),
        "vlans": sorted(str(nic["vlan"]) for nic in essence["nics"] if nic.get("vlan")),
        "limits": re.findall(r"<total_iops_sec>(\d+)", record["xml"]),
        "description": "".join(re.findall(r"<description>(.*)</description>", record["xml"])),
        "snapshots": [snapshot["name"] for snapshot in record["snapshots"] if not snapshot["backup"]],
        "stalled": [snapshot["name"] for snapshot in record["snapshots"] if snapshot["state"] != "ready" or snapshot["backup"]],
        "schedule": backup.get("schedule", "").replace(POLICY_SCHEDULE, ""),
        "keep": "" if backup.get("keep", "") in USUAL_KEEP else backup["keep"],
        "site": (record["site"] or {}).get("state", "here"),
        "replicas": {"vault" if replica["vault"] else "site": replica["paused"] for replica in replicas_of(record)},
        **{key: record[key] for key in SETTINGS},
        "yields": record.get("yields", False),
        **{key: record.get(key, 0) for key in ("max_cpu_wait", "max_memory_wait", "max_slowdown_s")},
        "max_slowdown": record.get("max_slowdown", ""),
    }


class Unrest(Exception):
    """is_work: the cluster says that it is busy, so it may take long."""

    def __init__(self, text, vm=None, is_work=False, rule="rest"):
        super().__init__(text)
        self.vm, self.is_work, self.rule = vm, is_work, rule


class Look:
    """Raises Unrest unless both sites are at rest. The nodes in `away` need not be up."""

    def __init__(self, world, away=()):
        self.records, self.vms, self.running, self.sites = {}, {}, {}, {}
        self.troubles, self.at_ms = world.troubles(), time.time() * 1000
        self.shape, self.pace = world.shape, world.near.pace
        self.old, self.away = set(world.near.old), away
        for site in world.sites:
            self.at_site(site, away if site is world.near else ())
        for key in self.vms:
            self.at_guest(key)
        self.at_rules()
        if not away and not self.troubles["line"]:
            self.at_twins()

    def at_site(self, site, away):
        status = site.ask(do="status")
        for operation in status["operations"]:
            if operation["kind"] in ("start", "restart") and self.waits_long(site.ask(do="vm", name=operation["vm_name"])):
                continue
            raise Unrest(f"the operation {operation['kind']} of {operation['subject']} goes on: {operation['text']}",
                         operation["vm_name"] and site.prefix + operation["vm_name"], True)
        nodes = site.ask(do="nodes")
        volumes = site.ask(do="volumes")
        for node in nodes:
            facts = node["facts"] or {}
            if node["name"] not in away and not (
                    site.lab.is_on(node["name"]) and node["state"] == "up" and node["ready"] and node["member"] and facts.get("agent_ok")
                    and {BRIDGE, OTHER_BRIDGE} & set(facts["bridges"]) == set(site.bridges) and not node["leaving"]
                    and all(volume["name"] in facts["volumes"] for volume in volumes if volume["want"] == "online")):
                raise Unrest(f"{site.prefix}{node['name']} is not up with all that it has", is_work=True)
        for volume in volumes if not away else ():
            if volume["want"] == "online" and any(disk["state"] == "going" for disk in volume.get("disks") or ()):
                raise Unrest(f"a disk of the volume {volume['name']} is being removed", is_work=True)
        if (status["maintenance"] or {}).get("state") == "running" and not status["maintenance"]["not_before_ms"]:
            raise Unrest("the maintenance goes on", is_work=True)
        running = site.running()
        records = [site.ask(do="vm", name=vm["name"]) for vm in site.ask(do="vms", brief=True)]
        for record in records:
            key = site.prefix + record["uuid"]
            self.records[key], self.vms[key], self.sites[key] = record, facts_of(site, record), site
            self.at_record(record, self.vms[key]["name"], status["cluster"]["halt"])
        found = sorted((guest.name, guest.node) for guest in running)
        recorded = sorted((site.prefix + record["name"], record["owner_name"]) for record in records if record["phase"] == "run")
        if found != recorded:
            raise Unrest(f"libvirt has {found}, the records say {recorded}", min(set(found) ^ set(recorded))[0])
        self.running.update((guest.key, guest) for guest in running)
        if not site.prefix:
            self.status, self.nodes, self.volumes = status, nodes, volumes

    def waits_long(self, record):
        """A new VM also waits for a lost node that has not looked for it."""
        return keeps_failing(record) and not self.awaits_lease(record) or bool(set(record["not_looked"]) & set(self.away))

    def awaits_lease(self, record):
        """An NFS server keeps the locks of a dead node for its lease."""
        locked = re.search(r"\(/clusterstorage/(\w+)/\S+\) is in use by another process", record["detail"])
        return bool(self.away and locked) and (locked[1] == "third" or (locked[1], self.shape) == ("second", "nfs"))

    def at_record(self, record, name, halt):
        if self.waits_long(record):
            return
        if is_busy(record) or (record["backup"] or {}).get("job") or record["queued"]:
            raise Unrest(f"{name} is {record['state']} ({record['phase']}): {record['detail']}", name, True)
        if record["phase"] == "run" and record["seen_reason"] == "unresponsive":
            raise Unrest(f"the QEMU of {name} is called unresponsive, and no longer hangs", name, rule="status")
        if record["retry"] and record["retry"]["in_ms"]:
            raise Unrest(f"{name} is started again: {record['detail']}", name, True)
        if record["wanted"] == "running" and record["state"] in ("stopped", "saved") and not record["detail"] and not halt:
            raise Unrest(f"{name} should run, is {record['state']}, and nothing says why", name)
        if record["seen_reason"] == "nospace" and not self.troubles["full"] and record["wanted"] == "running":
            raise Unrest(f"{name} is paused for lack of space, and there is some", name, True)
        for replica in replicas_of(record) if not self.troubles["line"] else ():
            if replica["pending"] and not (replica["paused"] or replica["failures"] or record["site"]["problem"]) \
                    and record["site"]["state"] == "here":
                raise Unrest(f"a point of {name} is on its way to {replica['peer']}", name, True)

    def at_guest(self, key):
        """A guest that is called running must answer on that node, thawed and with the right time."""
        vm, record, guest = self.vms[key], self.records[key], self.running.get(key)
        if guest and vm["state"] != "running" and guest.state == "running":
            raise Unrest(f"{vm['name']} is called {vm['state']}, and runs", vm["name"])
        if vm["state"] != "running" or guest and not guest.socket:
            return
        try:
            vm["boot"], behind_s, is_frozen = guest.vitals(ANSWER_S)
        except Silent as error:
            raise Unrest(f"{vm['name']} is called running on {vm['node']}, and is silent there; libvirt says {guest.state}",
                         vm["name"], rule="running") from error
        if is_frozen:
            raise Unrest(f"{vm['name']} is frozen", vm["name"], record.get("freeze") == "thaw-owed", "frozen")
        if behind_s > BEHIND_S * self.pace and "org.qemu.guest_agent.0" in record["xml"]:
            raise Unrest(f"the clock of {vm['name']} is behind", vm["name"], rule="clock")

    def at_twins(self):
        """A site learns of a takeover when it next greets its peer."""
        sides = [record for record in self.records.values() if replicas_of(record) and record["site"]["state"] == "here"]
        for one, other in itertools.permutations(sides, 2):
            known = max(one["site"]["term"], *(replica["there_term"] for replica in replicas_of(one)))
            if one["uuid"] == other["uuid"] and other["site"]["term"] > known:
                raise Unrest(f"a site does not know that {one['name']} was taken over", is_work=True)

    def at_rules(self):
        """VMs that must be together and are not will follow each other, unless status names the rule or a drain parts them."""
        drained = {node["name"] for node in self.nodes if node["drained"]}
        if self.status.get("rule_problems") == [] and "together" in self.broken_rules() and not self.old \
                and not any(vm["together"] and vm["node"] in drained for vm in self.near_vms().values()):
            raise Unrest("a rule together is broken, and status does not say so", rule="status")

    def broken_rules(self):
        """The manual says that together is only a preference if one of its VMs is bound to its node."""
        placed = [vm for vm in self.near_vms().values() if vm["node"]]
        loose = {("together", vm["together"]) for vm in self.near_vms().values() if vm["no_ha"]}
        return {rule for one, other in itertools.combinations(placed, 2) for rule in ("together", "apart")
                if one[rule] and one[rule] == other[rule] and (one["node"] == other["node"]) == (rule == "apart")
                and (rule, one[rule]) not in loose}

    def hides_obstacle(self, step: "Step") -> bool:
        """Whether something is in the step's way that only an attempt can find."""
        return False

    def has_damaged_file(self, name):
        return not set(self.troubles["damaged"]).isdisjoint(self.uses.get(self.key(name), ()))

    def mark(self):
        """Two looks with the same mark have seen the same."""
        return self.vms, [(record["generation"], record["since_ms"], record["essence"], record["live"]) for record in self.records.values()]

    def complete(self, world):
        """Adds what is only needed of the look that counts."""
        near = world.near
        self.files = {site.prefix + path for site in world.sites for path in site.files()}
        self.uses = {key: self.files_of(key) for key in self.vms}
        self.troubles["damaged"] = sorted(world.damaged & set().union(*self.uses.values()))
        self.points = {}
        for site in world.sites:
            for point in world.points(site):
                self.points.setdefault(site.prefix + point["uuid"], {})[point["point"]] = point
        self.maintenance = (self.status["maintenance"] or {}).get("state", "")
        has_networks = self.status["cluster"]["feature_level"] >= NETWORKS_LEVEL
        switches, networks = (near.ask(do=table) if has_networks else [] for table in ("switches", "networks"))
        self.cluster = {
            "switches": {switch["name"]: switch["bridge"] for switch in switches},
            "networks": {one["name"]: {"switch": one["switch"], "vlan": str(one["vlan"]), "proof": "yes" if one["proof"] else "no"}
                         for one in networks},
            "nodes": [node["name"] for node in self.nodes],
            "drained": [node["name"] for node in self.nodes if node["drained"]],
            "domains": {node["name"]: node["failure_domain"] for node in self.nodes if node["failure_domain"]},
            "halted": bool(self.status["cluster"]["halt"]), "disarmed": bool(self.status["cluster"]["disarm"]),
            "level": self.status["cluster"]["feature_level"],
            "settings": {setting["name"]: str(setting["value"]) for setting in near.ask(do="settings")},
            "volumes": {volume["name"]: volume["want"] for volume in self.volumes},
            "fences": {fence["name"]: {param["key"]: param["value"] for param in fence["params"]} for fence in near.ask(do="fences")},
            **{table: sorted(row["name"] for row in near.ask(do=table)) for table in ("peers", "keys", "channels")},
            "grants": sorted(row["who"] for row in near.ask(do="grants")) if self.status["cluster"]["feature_level"] >= 4 else [],
        }

    def files_of(self, key):
        """Each file that a VM's record names, and the images below those."""
        record, site = self.records[key], self.sites[key]
        named = {disk["source"] for hardware in (record["essence"], record["live"]) if hardware for disk in hardware["disks"]}
        for snapshot in record["snapshots"]:
            named |= {snapshot["image"], snapshot["definition"], snapshot.get("variables") or "",
                      *(layer[end] for layer in snapshot["layers"] for end in ("below", "top"))}
        return {site.prefix + file for path in (named | {record["image"]}) - {""} for file in site.chain(path)}

    def cards_on(self, key, network, hardware):
        """The cards of a VM's "essence" or "live" that are on a network."""
        return [card for card in (self.records[key][hardware] or {}).get("nics", []) if card.get("net") == network]

    def image_of(self, key, disk):
        """The path and format of the image with a disk's data. After a revert its empty top is created only by a start."""
        layers = [layer for snapshot in self.records[key]["snapshots"][-1:] for layer in snapshot["layers"]
                  if layer["top"] == disk["source"]]
        if layers and not self.vms[key]["node"] and self.sites[key].prefix + disk["source"] not in self.files:
            return layers[0]["below"], layers[0]["format"]
        return disk["source"], disk["format"]

    def key(self, name):
        return next((key for key, facts in self.vms.items() if facts["name"] == name), None)

    def vm(self, name):
        return self.vms.get(self.key(name))

    def record(self, name):
        return self.records.get(self.key(name))

    def near_vms(self):
        return {key: vm for key, vm in self.vms.items() if not self.sites[key].prefix}

    def can_lose_a_node(self):
        return len(self.cluster["nodes"]) == 3 and not self.cluster["disarmed"] and not self.cluster["halted"] \
            and self.maintenance not in ("running", "paused")

# SPDX-License-Identifier: GPL-2.0-or-later
"""Where a VM could certainly run, by what the administrator knows of the lab. In doubt, there is no place."""
import re
from typing import TYPE_CHECKING

from ..site import OTHER_BRIDGE
from ..world import SETTINGS
from .faults import Fault, MountIsMissing, PortsAreRejected
from .slips import slips_of

if TYPE_CHECKING:
    from .look import UntidyLook

LONG_PAUSE_S = 300


def is_ordinary(look: "UntidyLook", key: str) -> bool:
    """Whether all nodes have what it needs."""
    vm, record, files = look.vms[key], look.records[key], look.files_of(key)
    return not (vm["no_ha"] or vm["unmanaged"] or vm["is_template"] or vm["stalled"] or vm["vlans"] or slips_of(record)
                or look.is_locked(key)
                or any(look.sites[key].volume_of(file) == "local" or file.endswith(".vmdk") for file in files)
                or files & {*look.troubles["missing"], *look.damaged} or look.troubles["full"]
                or look.troubles["bridge"] and (vm["nics"] and OTHER_BRIDGE in record["xml"] or record["pending_restart"])
                or any(volume["want"] != "online" for volume in look.volumes if volume["name"] != "third"))


def are_rivals(look: "UntidyLook", key: str, other: str) -> bool:
    is_apart = look.vms[key]["apart"] and look.vms[key]["apart"] == look.vms[other]["apart"]
    return key != other and bool(is_apart or all("5950" in look.records[one]["xml"] for one in (key, other)))


def group_of(look: "UntidyLook", key: str) -> list[str]:
    """The VM, and those that must be with it and run or should run."""
    label = look.vms[key]["together"]
    return [other for other, vm in look.vms.items()
            if other == key or label and vm["together"] == label and (vm["node"] or vm["wanted"] != "stopped")]


def keeps_away(look: "UntidyLook", fault: Fault, key: str, is_moving: bool) -> bool:
    if isinstance(fault, MountIsMissing):
        return any(look.sites[key].volume_of(file) in fault.what for file in look.files_of(key)) or fault.what != ["store"] and (
            "<tpm" in look.records[key]["xml"] or "<nvram" in look.records[key]["xml"])
    return is_moving or not isinstance(fault, PortsAreRejected)


def takes(look: "UntidyLook", node: dict, key: str, is_moving: bool) -> bool:
    vm, name = look.vms[key], node["name"]
    if node["drained"] or node["state"] != "up" or node["id"] not in (vm["possible_owners"] or [node["id"]]):
        return False
    if any(fault.node == name and keeps_away(look, fault, key, is_moving) for fault in look.faults):
        return False
    if look.lacks[name] or vm["vcpus"] > node["facts"]["cpus"]:
        return False
    domains = {one["name"]: one["failure_domain"] or one["name"] for one in look.nodes}
    return not any(are_rivals(look, key, other) and domains.get(its["node"]) == domains[name] for other, its in look.vms.items())


def places_for(look: "UntidyLook", group: list[str], is_moving: bool) -> list[str]:
    if not all(is_ordinary(look, key) for key in group) or any(are_rivals(look, key, other) for key in group for other in group):
        return []
    return [node["name"] for node in look.nodes if all(takes(look, node, key, is_moving) for key in group)]


def rests_from(look: "UntidyLook", key: str, node: str) -> bool:
    """doc/troubleshooting.md gives the pause before a VM that has used up its tries goes again where it has failed."""
    record = look.records[key]
    return record["tries"] >= int(SETTINGS["restart.tries_total"]) and look.at_ms < record["since_ms"] + LONG_PAUSE_S * 1000 \
        and bool(re.search(f"{node} was (already tried|tried already)", record["detail"]))


def places_to_start(look: "UntidyLook", key: str) -> list[str]:
    group = group_of(look, key)
    taken = {look.vms[other]["node"] for other in group} - {""}
    if any(look.vms[other]["state"] in ("saved", "failed") for other in group):
        return []
    return [node for node in places_for(look, group, False)
            if taken <= {node} and not any(rests_from(look, other, node) for other in group)]


def places_to_leave_for(look: "UntidyLook", key: str) -> list[str]:
    group, source = group_of(look, key), look.vms[key]["node"]
    faults = [fault for fault in look.faults if fault.node == source]
    if any(fault.is_mute or keeps_away(look, fault, other, False) for fault in faults for other in group):
        return []
    if any((vm["node"], vm["state"]) != (source, "running") or vm["drain"] not in ("live", "quick") for vm in map(look.vms.get, group)):
        return []
    return [node for node in places_for(look, group, True) if node != source]

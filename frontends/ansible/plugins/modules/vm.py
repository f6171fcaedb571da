# SPDX-License-Identifier: GPL-2.0-or-later
"""Add, change, start, stop and remove a VM."""
from __future__ import annotations

import hashlib
from xml.dom import minidom
from xml.parsers.expat import ExpatError

from ..module_utils.cluster import Record, Refusal, one_vm
from ..module_utils.redact import HIDDEN, vm_without_secrets, without_secrets
from ..module_utils.spec import apply_spec, spec_for_diff, wanted_spec
from ..module_utils.task import ANY_STORE, Task, as_pairs, run_module

DOCUMENTATION = """
module: vm
short_description: Add, change, start, stop and remove a VM
extends_documentation_fragment: clusterd.cluster.connection
description:
  - Changes only what differs, and waits until that is done. The cluster chooses the node.
  - A new VM is created from I(spec), from I(definition), from I(clone_of), or from I(create) alone.
options:
  name: {description: The name of the VM., type: str, required: true}
  state:
    description: C(present) keeps the state of an existing VM, and leaves a new one stopped. C(absent) shuts the VM down first.
    type: str
    choices: [present, running, stopped, absent]
    default: present
  spec:
    description:
      - The VM's hardware and settings, as C(clusterctl vm spec) prints them. Fields that are left out stay as they are.
      - C(disks) and C(nics) list all disks and network cards. A disk that is left out is detached, and its file is kept.
      - It cannot be combined with I(definition) or I(create).
    type: dict
  user_data: {description: "The field C(cloud_init.user_data) of I(spec). Unlike I(spec), this option is not logged.", type: str}
  network_config: {description: "The field C(cloud_init.network_config) of I(spec). This option is not logged either.", type: str}
  restart: {description: Restart the VM if a change of I(spec) cannot be applied while it runs., type: bool}
  delete_disks: {description: Delete the files of the disks that I(spec) leaves out., type: bool}
  linked: {description: "With I(spec) and I(clone_of), build the new VM's disks on those of the template.", type: bool}
  definition:
    description:
      - The VM's libvirt XML. Changes to a running VM take effect at its next start.
      - It is applied only if it differs from the text that was last applied, and then overwrites changes made in other ways.
    type: str
  clone_of: {description: The template or VM to clone a new VM from., type: str}
  create:
    description: Options of C(clusterctl vm add) or C(vm clone). An existing VM ignores them, so declare disks and cards in I(spec).
    type: dict
    default: {}
  memory_mib: {description: The memory size in MiB., type: int}
  vcpus: {description: The number of vCPUs., type: int}
  settings: {description: Settings as for C(clusterctl vm set). Others stay as they are., type: dict, default: {}}
  force: {description: Power the VM off without a shutdown., type: bool, default: false}
  with_disks: {description: C(absent) also deletes its disks., type: bool, default: false}
  assume_unused: {description: I(with_disks) also deletes a disk whose users are not all known., type: bool, default: false}
"""

EXAMPLES = """
- clusterd.cluster.vm:
    name: web1
    spec:
      memory_mib: 4096
      disks: [{target: vda, volume: data1, size_mib: 20480, thin: true}]
      nics: [{net: dmz}, {bridge: br0, vlan: 10}]
      tags: [web]
    state: running
"""

RETURN = """
vm:
  description: The VM as C(clusterctl vm show --json) prints it, with the secrets of its definition hidden; null if there is none.
  type: dict
  returned: success
spec: {description: "The whole spec, with the user data of cloud-init hidden.", type: dict, returned: if I(spec) is given}
"""

NAMESPACE = "https://clusterd.example/xmlns/source/1"
OPTIONS = {
    "state": {"type": "str", "choices": ["present", "running", "stopped", "absent"], "default": "present"},
    "spec": {"type": "dict"},
    "user_data": {"type": "str", "no_log": True},
    "network_config": {"type": "str", "no_log": True},
    "restart": {"type": "bool"},
    "delete_disks": {"type": "bool"},
    "linked": {"type": "bool"},
    "definition": {"type": "str", "no_log": True},
    "clone_of": {"type": "str"},
    "create": {"type": "dict", "default": {}},
    "memory_mib": {"type": "int"},
    "vcpus": {"type": "int"},
    "settings": {"type": "dict", "default": {}},
    "force": {"type": "bool", "default": False},
    "with_disks": {"type": "bool", "default": False},
    "assume_unused": {"type": "bool", "default": False},
}


def sum_of(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def stamped_definition(task: Task) -> str:
    """The cluster completes a definition, so only a sum in it can tell whether a text is new. clusterd-gate writes the same."""
    if HIDDEN in task.params["definition"]:
        raise Refusal("invalid", f"the definition has {HIDDEN} in place of a secret: read it with vm_info, and leave with_secrets on")
    try:
        document = minidom.parseString(task.params["definition"])
    except ExpatError as error:
        raise Refusal("invalid", f"the definition is not XML: {error}") from error
    parts = {part.nodeName: part for part in document.documentElement.childNodes}
    if "name" not in parts or [text.nodeValue for text in parts["name"].childNodes] != [task.name]:
        raise Refusal("invalid", f"the <name> of the definition must be {task.name}")
    metadata = parts.get("metadata") or document.documentElement.appendChild(document.createElement("metadata"))
    for old in metadata.getElementsByTagNameNS(NAMESPACE, "text"):
        old.parentNode.removeChild(old)
    stamp = metadata.appendChild(document.createElement("source:text"))
    stamp.setAttribute("xmlns:source", NAMESPACE)
    stamp.setAttribute("sha256", sum_of(task.params["definition"]))
    return document.toxml()


def add(task: Task) -> None:
    params = task.params
    options = {**params["create"], "stopped": True, "set": as_pairs(params["settings"])}
    if params["definition"]:
        task.run("vm add", options, "-", stdin=stamped_definition(task))
    elif params["clone_of"]:
        task.run("vm clone", options, params["clone_of"], task.name)
    elif params["create"]:
        size = {"memory": params["memory_mib"] and f"{params['memory_mib']}M", "cpus": params["vcpus"]}
        task.run("vm add", {**size, **options}, task.name)
    else:
        raise Refusal("no-such", f"there is no VM {task.name}: specify spec, definition, clone_of or create to add it")
    task.note("state", "absent", params["state"])
    for option in ("clone_of", "create", "memory_mib", "vcpus", "settings"):
        if task.checks and params[option]:
            task.note(option, None, params[option])
    if task.checks and params["definition"]:
        task.note("definition", [], without_secrets(params["definition"]).splitlines())


def redefine(task: Task) -> None:
    before = task.cluster.ask("dumpxml", name=task.name)
    if sum_of(task.params["definition"]) in before["xml"]:
        return
    edit = {"name": task.name, "xml": stamped_definition(task), "digest": before["digest"], "as_new": True}
    task.change("vm-edit", **edit)
    after = edit if task.checks else task.cluster.ask("dumpxml", name=task.name)
    task.note("definition", without_secrets(before["xml"]).splitlines(), without_secrets(after["xml"]).splitlines())


def resize(task: Task, vm: Record) -> None:
    present = {"memory_mib": vm["at_next_start"]["memory_now_mib"], "vcpus": vm["at_next_start"]["vcpus_now"]}
    size = {key: task.params[key] for key, value in present.items() if task.params[key] not in (None, value)}
    if size:
        task.change("vm-size", name=task.name, **size)
        task.note("size", present, {**present, **size})


def bring_to(task: Task, vm: Record, wanted: str) -> None:
    force = task.params["force"] and wanted == "stopped"
    states = ("running", "migrating") if wanted == "running" else ("stopped", "saved", "failed")

    def is_there() -> bool:
        now = task.cluster.ask("vm", name=task.name)
        if now["state"] == "failed" and wanted == "running":
            raise Refusal("failed", f"{task.name} has failed: {now['detail']}")
        return now["state"] in states

    if vm["wanted"] == wanted and vm["state"] in states:
        return
    if vm["wanted"] != wanted or vm["state"] == "failed" or force:
        task.command("vm_want", wanted=wanted, force=force)
        task.note("state", vm["state"], wanted)
    task.until(f"{task.name} to be {wanted}", is_there)


def remove(task: Task, vm: Record) -> None:
    # A role that may not remove it must not shut the guest down first.
    try:
        task.cluster.ask("command", plan=True, command={"vm_remove": {"name": task.name}})
    except Refusal as refusal:
        shutdown_helps = vm["maybe"] and vm["state"] != "saved" and not vm["unmanaged"]
        if refusal.code != "wrong-state" or not shutdown_helps:
            raise
    bring_to(task, vm, "stopped")
    if not task.checks or not vm["maybe"]:
        task.run("vm remove", {"yes": True, "with-disks": task.params["with_disks"],
                               "assume-unused": task.params["assume_unused"]}, task.name)
    task.note("state", vm["state"], "absent")


def settings_of(vm: Record) -> Record:
    return {**{key: value for key, value in vm.items() if not isinstance(value, dict)},
            **{key: f"{vm[key]}%" if vm.get(key) else "default" for key in ("max_cpu_wait", "max_memory_wait")},
            "ha": not vm["no_ha"], "managed": not vm["unmanaged"], "balance": not vm["no_balance"],
            "max_slowdown": vm.get("max_slowdown") or "default", "max_slowdown_time": f"{vm.get('max_slowdown_s', 0)}s",
            "yield": vm.get("yields", False), "back": f"{vm['back_s']}s" if vm.get("back_s") else "none",
            "protect_network": not vm["no_protect_network"], "template": vm["is_template"], "stop_timeout": f"{vm['stop_timeout_s']}s"}


def follow_spec(task: Task, vm: Record | None) -> Record:
    spec = wanted_spec(task.params)
    if task.params["create"]:
        raise Refusal("invalid", "spec and create cannot be combined: declare disks and cards in spec")
    powers_off = task.params["force"] and spec.get("power") == "stopped"
    if not vm:
        spec.setdefault("power", "stopped")
        # The settings must hold from the first start.
        if task.params["settings"] and not task.checks:
            apply_spec(task, {**spec, "power": "stopped"})
            vm = task.cluster.vm(task.name)
    elif task.params["settings"] or powers_off:
        apply_spec(task, spec, only_plan=True)
    if vm:
        task.settle("vm set", settings_of(vm))
        if powers_off:
            bring_to(task, vm, "stopped")
    return apply_spec(task, spec)


def follow_options(task: Task, vm: Record | None) -> None:
    state = task.params["state"]
    if vm:
        if task.params["definition"]:
            redefine(task)
        task.settle("vm set", settings_of(vm))
    else:
        add(task)
        if task.checks:
            return
    now = task.cluster.ask("vm", name=task.name)
    if state == "stopped":
        bring_to(task, now, state)
    resize(task, now)
    if state == "running":
        bring_to(task, now, state)
    if not vm:
        task.note("spec", None, spec_for_diff(task))


def work(task: Task) -> Record:
    if {"memory", "vcpus"} & set(task.params["settings"]):
        raise Refusal("invalid", "memory and vcpus are not allowed in settings: use the options memory_mib and vcpus")
    if {"machine", "firmware", "bus", "nic_model"} & set(task.params["settings"]):
        raise Refusal("invalid", "machine, firmware, bus and nic_model are not allowed in settings: use the option spec")
    vm = task.cluster.vm(one_vm(task.name))
    if task.params["state"] == "absent":
        if vm:
            before = spec_for_diff(task)
            remove(task, vm)
            task.note("spec", before, None)
        return {"vm": None}
    if not vm:
        task.creates.append(task.name)
    if "backup" in task.mentions:
        task.mentions.add(ANY_STORE)
    result = {}
    if task.params["spec"] is None:
        follow_options(task, vm)
    else:
        result["spec"] = follow_spec(task, vm)
    return {**result, "vm": vm_without_secrets(task.cluster.vm(task.name))}


if __name__ == "__main__":
    run_module(work, OPTIONS, mutually_exclusive=[("definition", "clone_of"), ("definition", "spec")],
               required_by={option: "spec" for option in ("user_data", "network_config", "restart", "delete_disks", "linked")})

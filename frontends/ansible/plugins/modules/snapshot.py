# SPDX-License-Identifier: GPL-2.0-or-later
"""Take and remove a snapshot of a VM."""
from __future__ import annotations

from ..module_utils.cluster import Record, Refusal, one_vm
from ..module_utils.task import STATE, Task, run_module

DOCUMENTATION = """
module: snapshot
short_description: Take and remove a snapshot of a VM
extends_documentation_fragment: clusterd.cluster.connection
description:
  - An existing snapshot of that name is kept as it is. Removing a snapshot keeps the present data of the VM.
options:
  name: {description: The name of the snapshot., type: str, required: true}
  vm: {description: The name of the VM., type: str, required: true}
  memory: {description: Also save the memory of the VM., type: bool, default: false}
  freeze: {description: Ask the guest agent to freeze the file systems., type: bool, default: true}
  state: {description: Whether the snapshot should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.snapshot: {vm: web1, name: before-upgrade}
"""

RETURN = """
snapshot: {description: "The snapshot, as the record of its VM lists it; null if there is none.", type: dict, returned: success}
"""

OPTIONS = {
    **STATE,
    "vm": {"type": "str", "required": True},
    "memory": {"type": "bool", "default": False},
    "freeze": {"type": "bool", "default": True},
}


def find(task: Task) -> Record | None:
    vm = task.cluster.vm(one_vm(task.params["vm"])) or {"snapshots": []}
    return next((snapshot for snapshot in vm["snapshots"] if snapshot["name"] == task.name), None)


def work(task: Task) -> Record:
    params, snapshot = task.params, find(task)
    shown = {"vm": params["vm"], "name": task.name}
    if params["state"] == "present" and not snapshot:
        task.creates.append(task.name)
        task.run("vm snapshot add", {"memory": params["memory"], "no-freeze": not params["freeze"]}, params["vm"], task.name)
        task.note_all(None, {**shown, "memory": params["memory"]})
    elif params["state"] == "absent" and snapshot:
        task.run("vm snapshot remove", {"yes": True}, params["vm"], task.name)
        task.note_all(shown, None)
    elif snapshot and snapshot["state"] != "ready":
        raise Refusal("busy", f"snapshot {task.name} is not ready, but {snapshot['state']}: see clusterctl vm snapshot list")
    return {"snapshot": find(task)}


if __name__ == "__main__":
    run_module(work, OPTIONS)

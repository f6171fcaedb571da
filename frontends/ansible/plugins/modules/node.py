# SPDX-License-Identifier: GPL-2.0-or-later
"""Drain a node, resume it, and change its settings."""
from __future__ import annotations

from ..module_utils.cluster import Record
from ..module_utils.task import Task, run_module

DOCUMENTATION = """
module: node
short_description: Drain a node, resume it, and change its settings
extends_documentation_fragment: clusterd.cluster.connection
description: The node must have joined the cluster. A drain waits until its VMs have left.
options:
  name: {description: The name of the node., type: str, required: true}
  state: {description: Whether the node accepts VMs. Unchanged by default., type: str, choices: [active, drained]}
  shutdown: {description: A drain shuts down the VMs that cannot move., type: bool, default: false}
  failback: {description: C(active) brings back the VMs that the drain moved away., type: bool, default: false}
  settings: {description: Settings as for C(clusterctl node set)., type: dict, default: {}}
"""

EXAMPLES = """
- clusterd.cluster.node: {name: n2, state: drained}
- ansible.builtin.apt: {upgrade: safe}
- clusterd.cluster.node: {name: n2, state: active, failback: true}
"""

RETURN = """
node: {description: The node as C(clusterctl node show --json) prints it., type: dict, returned: success}
"""

OPTIONS = {
    "state": {"type": "str", "choices": ["active", "drained"]},
    "shutdown": {"type": "bool", "default": False},
    "failback": {"type": "bool", "default": False},
    "settings": {"type": "dict", "default": {}},
}


def has_vms_to_move(task: Task) -> bool:
    return any(vm["owner_name"] == task.name and not vm["unmanaged"] and (vm["drain"] != "leave" or task.params["shutdown"])
               for vm in task.cluster.ask("vms", node=task.name))


def drain(task: Task, node: Record) -> None:
    if node["drain"]:
        # Another's drain may fail where this one, with other options, does not.
        task.until(f"the drain of {task.name}", lambda: not task.cluster.ask("node", name=task.name)["drain"])
        node = task.cluster.ask("node", name=task.name)
    if node["drain"]:
        task.note("state", "draining", "drained")
    # A node that takes no VMs may still have some, as after a drain that failed.
    elif not node["drained"] or has_vms_to_move(task):
        task.command("node_drain", shutdown=task.params["shutdown"])
        task.note("state", "not empty" if node["drained"] else "active", "drained")


def work(task: Task) -> Record:
    node = task.cluster.ask("node", name=task.name)
    task.settle("node set", {**node, "vote": not node["no_vote"], "placement": not node["drained"]})
    if task.params["state"] == "drained":
        drain(task, node)
    elif task.params["state"] == "active" and node["drained"]:
        task.command("node_resume", failback=task.params["failback"])
        task.note("state", "drained", "active")
    return {"node": task.cluster.ask("node", name=task.name)}


if __name__ == "__main__":
    run_module(work, OPTIONS)

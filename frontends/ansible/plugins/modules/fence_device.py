# SPDX-License-Identifier: GPL-2.0-or-later
"""Add, change and remove a fence device."""
from __future__ import annotations

from ..module_utils.cluster import Record, Refusal
from ..module_utils.task import PARAMS_AND_SECRETS, STATE, Task, as_pairs, as_text, run_module, updated

DOCUMENTATION = """
module: fence_device
short_description: Add, change and remove a fence device
extends_documentation_fragment: clusterd.cluster.connection
description:
  - A device is tested first, and saved only if it passes. Check mode does not contact the device.
  - Parameters that are left out stay as they are, and an empty value removes one.
options:
  name: {description: The name of the device., type: str, required: true}
  agent: {description: "Its fence agent, such as C(fence_ipmilan).", type: str}
  nodes: {description: "All nodes that it fences, each with its plug or an empty value.", type: dict}
  params: {description: The parameters of the agent., type: dict, default: {}}
  secrets: {description: "The secret parameters of the agent, such as C(password).", type: dict, default: {}}
  update_secrets:
    description:
      - Send I(secrets) even if it has secrets already, to add or replace one. That is always a change.
      - If this option is left out, the task warns when it does not send them.
    type: bool
  state: {description: Whether the device should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.fence_device:
    name: bmc-n1
    agent: fence_ipmilan
    nodes: {n1: ""}
    params: {ip: 192.0.2.11, username: admin, lanplus: 1}
    secrets: {password: "{{ bmc_password }}"}
"""

RETURN = """
fence_device:
  description: The record that C(clusterctl fence list --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

OPTIONS = {**STATE, **PARAMS_AND_SECRETS, "agent": {"type": "str"}, "nodes": {"type": "dict"}}


def declared(device: Record) -> Record:
    """The device in the form of this module's options."""
    return {"agent": device["agent"],
            "nodes": {node: target["plug"] for node, target in zip(device["node_names"], device["targets"])},
            "params": {param["key"]: param["value"] for param in device["params"]}}


def save(task: Task, is_new: bool, after: Record, secrets: str) -> None:
    verb, agent = ("add", {"agent": after["agent"]}) if is_new else ("set", {})
    if task.checks:
        targets = [{"node": node, "plug": plug} for node, plug in after["nodes"].items()]
        task.change(f"fence-{verb}", name=task.name, targets=targets, params=after["params"], **agent)
        return
    nodes = [f"{node}={plug}" if plug else node for node, plug in after["nodes"].items()]
    task.run(f"fence {verb}", {"node": nodes, "test-first": True, "secret-stdin": bool(secrets)},
             task.name, *agent.values(), *as_pairs(after["params"] if is_new else task.params["params"]), stdin=secrets)


def work(task: Task) -> Record:
    params, device = task.params, task.cluster.named("fences", task.name)
    before = declared(device) if device else None
    if params["state"] == "absent":
        if device:
            task.command("fence_remove")
            task.note_all(before, None)
        return {"fence_device": None}
    if before and (before["agent"] != params["agent"] or set(before["nodes"]) - set(params["nodes"])):
        raise Refusal("exists", f"fence device {task.name} cannot change its agent or lose a node: remove it first")
    after = {"agent": params["agent"], "nodes": {node: as_text(plug) for node, plug in params["nodes"].items()},
             "params": updated(before["params"] if before else {}, params["params"])}
    secrets = task.secrets_to_send(device)
    if secrets or after != before:
        save(task, not device, after, secrets)
        task.note_all(before, {**after, "secrets": sorted(params["secrets"])} if secrets else after)
    return {"fence_device": task.cluster.named("fences", task.name)}


if __name__ == "__main__":
    run_module(work, OPTIONS, required_if=[("state", "present", ["agent", "nodes"])])

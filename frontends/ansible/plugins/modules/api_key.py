# SPDX-License-Identifier: GPL-2.0-or-later
"""Add and remove an API key."""
from __future__ import annotations

import time

from ..module_utils.cluster import Record, Refusal
from ..module_utils.task import STATE, Task, run_module

DOCUMENTATION = """
module: api_key
short_description: Add and remove an API key
extends_documentation_fragment: clusterd.cluster.connection
description:
  - The secret is returned only when the key is created. Set C(no_log) on the task.
  - A key cannot be changed or renewed. The task fails if it has expired, or has another role or other networks.
options:
  name: {description: The name of the key., type: str, required: true}
  role: {description: What the key allows., type: str, choices: [reader, operator, administrator], default: reader}
  valid_for: {description: The lifetime of a new key., type: str, default: 90d}
  networks: {description: The networks from which it may be used; by default all., type: list, elements: str, default: []}
  state: {description: Whether the key should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.api_key: {name: ci, role: operator, networks: [10.0.0.0/8]}
  register: ci
  no_log: true
"""

RETURN = """
api_key:
  description: The record that C(clusterctl key list --json) prints for it; null if there is none.
  type: dict
  returned: success
secret: {description: The secret of a key that this task has created; otherwise null., type: str, returned: success}
"""

OPTIONS = {
    **STATE,
    "role": {"type": "str", "choices": ["reader", "operator", "administrator"], "default": "reader"},
    "valid_for": {"type": "str", "default": "90d"},
    "networks": {"type": "list", "elements": "str", "default": []},
}


def rights(key: Record) -> Record:
    return {"role": key["role"], "networks": sorted(key["networks"])}


def work(task: Task) -> Record:
    params, key, secret = task.params, task.cluster.named("keys", task.name), None
    if params["state"] == "absent":
        if key:
            task.change("command", command={"key_set": {"key": {"name": task.name}, "remove": True}})
            task.note_all(rights(key), None)
    elif not key:
        if not task.checks:
            options = {"role": params["role"], "for": params["valid_for"], "from": params["networks"]}
            secret = task.run("key add", options, task.name)["key"]
        task.note_all(None, rights(params))
    elif rights(key) != rights(params):
        raise Refusal("exists", f"key {task.name} has another role or other networks: remove it first, or choose another name")
    elif key["until_ms"] < time.time() * 1000:
        raise Refusal("exists", f"key {task.name} has expired: remove it first, or choose another name")
    else:
        return {"api_key": key, "secret": None}
    return {"api_key": task.cluster.named("keys", task.name) if secret else None, "secret": secret}


if __name__ == "__main__":
    run_module(work, OPTIONS)

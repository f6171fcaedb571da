# SPDX-License-Identifier: GPL-2.0-or-later
"""Back up all VMs with a tag."""
from __future__ import annotations

from ..module_utils.cluster import Record
from ..module_utils.task import ANY_STORE, STATE, Task, as_text, run_module

DOCUMENTATION = """
module: backup_policy
short_description: Back up all VMs with a tag
extends_documentation_fragment: clusterd.cluster.connection
description:
  - The policy also covers VMs that get the tag later. An option that is omitted keeps its value.
options:
  name: {description: "The tag, or C(*) for all other VMs.", type: str, required: true}
  schedule: {description: "A quoted schedule such as C(02:00), or C(no) to exempt the VMs from C(*).", type: raw}
  keep: {description: "The retention, such as C(3,7d,4w).", type: str}
  store: {description: The backup store., type: str}
  state: {description: Whether the policy should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.backup_policy: {name: prod, schedule: "02:00", keep: "3,7d,4w,6m"}
"""

RETURN = """
policy:
  description: The record that C(clusterctl backup-policy list --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

FIELDS = {"schedule": {"type": "raw"}, "keep": {"type": "str"}, "store": {"type": "str"}}


def find(task: Task) -> Record | None:
    return next((policy for policy in task.call("backup-policy list", {}) if policy["tag"] == task.name), None)


def work(task: Task) -> Record:
    before = find(task)
    given = {key: as_text(task.params[key]) for key in FIELDS if task.params[key] is not None}
    after = {**(before or {}), **given} if task.params["state"] == "present" else None
    if before == after:
        return {"policy": before}
    if after:
        task.mentions.add(ANY_STORE)
        task.run("backup-policy set", {"keep": given.get("keep"), "store": given.get("store")}, task.name, given["schedule"])
    else:
        task.run("backup-policy remove", {}, task.name)
    task.note_all(before, after)
    return {"policy": find(task)}


if __name__ == "__main__":
    run_module(work, {**STATE, **FIELDS}, required_if=[("state", "present", ["schedule"])])

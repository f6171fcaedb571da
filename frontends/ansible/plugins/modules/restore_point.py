# SPDX-License-Identifier: GPL-2.0-or-later
"""Back a VM up, and delete restore points."""
from __future__ import annotations

import time

from ..module_utils.cluster import FailedWithResult, Record, Refusal, one_vm
from ..module_utils.task import ANY_STORE, STATE, Task, run_module

DOCUMENTATION = """
module: restore_point
short_description: Back a VM up, and delete restore points
extends_documentation_fragment: clusterd.cluster.connection
description:
  - C(present) backs the VM up unless it has a complete, undamaged restore point that is young enough.
  - C(absent) deletes the restore point I(point), even if its VM was removed.
options:
  name: {description: The name of the VM., type: str, required: true, aliases: [vm]}
  max_age_s: {description: The age up to which a restore point is young enough; 0 always creates one., type: int, default: 3600}
  full: {description: Copy the disks in full., type: bool, default: false}
  point: {description: The name of the restore point to delete., type: str}
  state: {description: Whether the restore point should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.restore_point: {vm: db1, max_age_s: 600}
"""

RETURN = """
restore_point:
  description: The record that C(clusterctl vm backup list --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

OPTIONS = {
    **STATE,
    "name": {"type": "str", "required": True, "aliases": ["vm"]},
    "max_age_s": {"type": "int", "default": 3600},
    "full": {"type": "bool", "default": False},
    "point": {"type": "str"},
}
STORE_TROUBLE = ("not-ready", "invalid", "denied", "failed", "timeout")


def points_of(task: Task, vm: str) -> tuple[list[Record], Refusal | None]:
    """Returns the points that can be read, and why there may be more."""
    try:
        return list(task.call("vm backup list", {}, vm)), None
    except FailedWithResult as failure:
        return list(failure.result), failure
    except Refusal as refusal:
        if refusal.code not in ("no-such", *STORE_TROUBLE):
            raise
        return [], None if refusal.code == "no-such" else refusal


def newest(task: Task) -> Record | None:
    """It asks by UUID, because the points of an earlier VM with this name do not protect the present one."""
    points, trouble = points_of(task, task.cluster.ask("vm", name=task.name)["uuid"])
    if trouble:
        task.module.warn(f"not all restore points of {task.name} can be read: {trouble}")
    usable = [point for point in points if not point["damage"] and not point["partial"]]
    return max(usable, key=lambda point: point["at_ms"], default=None)


def work(task: Task) -> Record:
    name, max_age_s = task.params["point"], task.params["max_age_s"]
    if task.params["state"] == "absent":
        points, trouble = points_of(task, one_vm(task.name))
        if any(point["point"] == name for point in points):
            task.call("vm backup remove", {"yes": True, "plan": task.checks}, task.name, name)
            task.note_all({"vm": task.name, "point": name}, None)
        elif trouble:
            raise trouble
        return {"restore_point": None}
    if name:
        raise Refusal("invalid", "the cluster names a new restore point itself: use the option point only with state absent")
    task.mentions.add(ANY_STORE)
    last = newest(task)
    if last and max_age_s and time.time() - last["at_ms"] / 1000 < max_age_s:
        return {"restore_point": last}
    task.run("vm backup now", {"full": task.params["full"]}, task.name)
    made = None if task.checks else newest(task)
    task.note("newest", last and last["point"], made["point"] if made else "a new restore point")
    return {"restore_point": made}


if __name__ == "__main__":
    run_module(work, OPTIONS, required_if=[("state", "absent", ["point"])])

# SPDX-License-Identifier: GPL-2.0-or-later
"""Add, change and remove a volume."""
from __future__ import annotations

from ..module_utils.cluster import Record, Refusal
from ..module_utils.task import ANY_STORE, STATE, Task, run_module

DOCUMENTATION = """
module: volume
short_description: Add, change and remove a volume
extends_documentation_fragment: clusterd.cluster.connection
description: This module never formats or moves an existing volume. Removing a volume keeps its data.
options:
  name: {description: The name of the volume., type: str, required: true}
  state: {description: Whether the volume should exist., type: str, choices: [present, absent], default: present}
  where: {description: "C(dir:PATH) or C(nfs:SERVER:/EXPORT), as for C(clusterctl volume add). Not for a LUN.", type: str}
  create:
    description: Options of C(clusterctl volume add), such as C(device) and C(format). An existing volume ignores them.
    type: dict
    default: {}
  password: {description: The CHAP password of a new volume's array., type: str}
  settings: {description: Settings as for C(clusterctl volume set)., type: dict, default: {}}
"""

EXAMPLES = """
- clusterd.cluster.volume: {name: store, where: "nfs:nas:/backups", create: {for: backups}}
"""

RETURN = """
volume: {description: The volume as C(clusterctl volume list --json) prints it; null if there is none., type: dict, returned: success}
"""

OPTIONS = {
    **STATE,
    "where": {"type": "str"},
    "create": {"type": "dict", "default": {}},
    "password": {"type": "str", "no_log": True},
    "settings": {"type": "dict", "default": {}},
}


def add(task: Task) -> None:
    where, password = task.params["where"], task.params["password"]
    options = {**task.params["create"], "secret-stdin": bool(password)}
    task.run("volume add", options, task.name, *([where] if where else []), stdin=f"password={password}\n" if password else "")
    task.note_all(None, {"where": where, **task.params["create"]})
    task.creates += [task.name, ANY_STORE] if options.get("for") == "backups" else [task.name]


def check_place(task: Task, volume: Record) -> None:
    place = (volume["source"] or volume["target"]).rstrip("/")
    if task.params["where"] and task.params["where"].rstrip("/") not in (place, f"{volume['driver']}:{place}"):
        raise Refusal("exists", f"volume {task.name} is at {volume['driver']}:{place}: remove it first, or choose another name")


def work(task: Task) -> Record:
    volume = task.cluster.named("volumes", task.name)
    if task.params["state"] == "absent":
        if volume:
            task.command("volume_remove")
            task.note_all({key: volume[key] for key in ("driver", "source", "target")}, None)
        return {"volume": None}
    if volume:
        check_place(task, volume)
    else:
        add(task)
        volume = task.cluster.named("volumes", task.name)
    if volume:
        task.settle("volume set", {**(volume["iscsi"] or {}), "array_failover": volume["array_failover_s"]})
    return {"volume": task.cluster.named("volumes", task.name)}


if __name__ == "__main__":
    run_module(work, OPTIONS)

# SPDX-License-Identifier: GPL-2.0-or-later
"""Give all nodes a bridge for VMs."""
from __future__ import annotations

from typing import Any

from ..module_utils.cluster import Record, Refusal
from ..module_utils.task import STATE, Task, as_pairs, as_text, run_module, updated

DOCUMENTATION = """
module: switch
short_description: Give all nodes a bridge for VMs
extends_documentation_fragment: clusterd.cluster.connection
description:
  - A switch is an existing bridge, or one that the nodes build over their uplinks. An option that is omitted keeps its value.
  - A change goes from node to node. If it has stopped, the next run goes on with it.
  - The task fails for as long as a node that is up cannot build the switch.
options:
  name: {description: The name of the switch., type: str, required: true}
  bridge: {description: "An existing bridge, which is left alone. It cannot change later.", type: str}
  uplinks: {description: The free network cards that the nodes build it over., type: list, elements: str}
  node_uplinks: {description: "The cards of each node that has others; an empty list ends that exception.", type: dict}
  bond: {description: How several cards work together., type: str, choices: [active-backup, lacp]}
  mtu: {description: The largest packet that it carries., type: int}
  state: {description: Whether the switch should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.switch: {name: lan, bridge: br0}
- clusterd.cluster.switch: {name: guests, uplinks: [eno3, eno4], node_uplinks: {n3: [ens1f0, ens1f1]}, bond: lacp}
"""

RETURN = """
switch:
  description: The record that C(clusterctl switch show --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

FIELDS = {"bridge": {"type": "str"}, "uplinks": {"type": "list", "elements": "str"},
          "bond": {"type": "str", "choices": ["active-backup", "lacp"]}, "mtu": {"type": "int"}}


def find(task: Task) -> Record | None:
    return next((switch for switch in task.call("switch list", {}) if switch["name"] == task.name), None)


def cards_of(value: Any) -> list[str]:
    """The cards in the order of the cluster's records."""
    return sorted(as_text(value).split(",")) if value else []


def settings_of(switch: Record) -> Record:
    own = {node["node"]: as_text(node["build"]["uplinks"]) for node in switch["nodes"] if node["own_uplinks"]}
    failed = [node["node"] for node in switch["nodes"] if node["state"] == "failed"]
    return {"bridge": switch["bridge"], **(switch["build"] or {}), "node_uplinks": own, "stopped": switch["stopped"], "failed_on": failed}


def change(task: Task, before: Record | None, words: str, options: Record, *pairs: str) -> None:
    """The cluster keeps new settings even if a node cannot build them, so a task that fails may have changed something."""
    try:
        task.run(words, options, task.name, *pairs)
    except Refusal as refusal:
        switch = find(task) if refusal.code == "failed" else None
        if switch and settings_of(switch) != before:
            task.note_all(before, settings_of(switch))
        raise


def work(task: Task) -> Record:
    switch = find(task)
    before = settings_of(switch) if switch else None
    given = {key: task.params[key] for key in FIELDS if task.params[key] is not None}
    if "uplinks" in given:
        given["uplinks"] = cards_of(given["uplinks"])
    own = {node: cards_of(cards) for node, cards in (task.params["node_uplinks"] or {}).items()}
    after = None
    if task.params["state"] == "present":
        node_uplinks = updated((before or {}).get("node_uplinks", {}), own)
        after = {**(before or {}), **given, "node_uplinks": node_uplinks, "stopped": "", "failed_on": []}
    if before == after:
        return {"switch": switch}
    if not after:
        task.run("switch remove", {}, task.name)
    elif not before:
        task.creates.append(task.name)
        common = [as_text(given["uplinks"])] if "uplinks" in given else []
        change(task, before, "switch add", {**given, "uplinks": common + as_pairs(own)})
    elif given.pop("bridge", before["bridge"]) != before["bridge"]:
        raise Refusal("invalid", f"the bridge of {task.name} cannot change: add another switch, and move the networks to it")
    else:
        change(task, before, "switch set", {}, *as_pairs(given), *(f"uplinks={pair}" for pair in as_pairs(own)))
    task.note_all(before, after)
    return {"switch": find(task)}


if __name__ == "__main__":
    run_module(work, {**STATE, **FIELDS, "node_uplinks": {"type": "dict"}})

# SPDX-License-Identifier: GPL-2.0-or-later
"""Keep VMs apart or together."""
from __future__ import annotations

from ..module_utils.cluster import Record
from ..module_utils.task import STATE, Task, run_module

DOCUMENTATION = """
module: rule
short_description: Keep VMs apart or together
extends_documentation_fragment: clusterd.cluster.connection
description:
  - The rule has exactly the VMs in I(vms) afterwards. Do not also declare C(rules) in the spec of these VMs.
options:
  name: {description: The label of the rule., type: str, required: true}
  kind: {description: The kind of rule., type: str, choices: [apart, spread, together, near], required: true}
  vms: {description: The names of its VMs., type: list, elements: str}
  state: {description: Whether the rule should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.rule: {name: db, kind: apart, vms: [db1, db2]}
"""

RETURN = """
rule:
  description: The record that C(clusterctl rule list --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

OPTIONS = {
    **STATE,
    "kind": {"type": "str", "choices": ["apart", "spread", "together", "near"], "required": True},
    "vms": {"type": "list", "elements": "str"},
}


def find(task: Task) -> Record | None:
    return next((rule for rule in task.call("rule list", {}) if (rule["kind"], rule["label"]) == (task.params["kind"], task.name)), None)


def work(task: Task) -> Record:
    rule = find(task)
    before = sorted(rule["vms"]) if rule else []
    after = sorted(set(task.params["vms"])) if task.params["state"] == "present" else []
    if before == after:
        return {"rule": rule}
    task.run("rule set" if after else "rule remove", {}, task.params["kind"], task.name, *after)
    task.note("vms", before, after)
    return {"rule": find(task)}


if __name__ == "__main__":
    run_module(work, OPTIONS, required_if=[("state", "present", ["vms"])])

# SPDX-License-Identifier: GPL-2.0-or-later
"""Read VMs."""
from __future__ import annotations

from ..module_utils.cluster import Record
from ..module_utils.redact import vm_without_secrets
from ..module_utils.task import Task, run_module

DOCUMENTATION = """
module: vm_info
short_description: Read VMs
extends_documentation_fragment: clusterd.cluster.connection
description: Returns all VMs, or those that match.
options:
  name: {description: Return only this VM and include its definition., type: str}
  tag: {description: Return only VMs with this tag., type: str}
  with_spec: {description: Add the C(spec) and C(status) of each VM. This takes one request for each., type: bool, default: false}
  with_secrets:
    description: If false, passwords and keys in the definition are hidden. Otherwise, set C(no_log) on the task.
    type: bool
    default: true
"""

EXAMPLES = """
- clusterd.cluster.vm_info: {tag: web}
  register: web
"""

RETURN = """
vms: {description: The VMs as C(clusterctl vm list --json) prints them., type: list, elements: dict, returned: success}
"""


def work(task: Task) -> Record:
    vms = [task.cluster.vm(task.name)] if task.name else task.cluster.ask("vms")
    if not task.params["with_secrets"]:
        vms = [vm_without_secrets(vm) for vm in vms]
    vms = [vm for vm in vms if vm and task.params["tag"] in (None, *vm["tags"])]
    for vm in vms if task.params["with_spec"] else []:
        typed = task.call("vm spec", {}, vm["name"])
        vm.update(spec=typed["spec"], status=typed["status"])
    return {"vms": vms}


if __name__ == "__main__":
    run_module(work, {"name": {"type": "str"}, "tag": {"type": "str"}, "with_secrets": {"type": "bool", "default": True},
                      "with_spec": {"type": "bool", "default": False}})

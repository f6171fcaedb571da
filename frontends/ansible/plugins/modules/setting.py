# SPDX-License-Identifier: GPL-2.0-or-later
"""Change a setting of the cluster."""
from __future__ import annotations

from ..module_utils.cluster import Record, Refusal
from ..module_utils.task import Task, as_text, run_module

DOCUMENTATION = """
module: setting
short_description: Change a setting of the cluster
extends_documentation_fragment: clusterd.cluster.connection
description: C(clusterctl settings get) lists the settings and their units.
options:
  name: {description: The name of the setting., type: str, required: true}
  value: {description: The new value. Give numbers without a unit. C(default) restores the default., type: raw, required: true}
"""

EXAMPLES = """
- clusterd.cluster.setting: {name: vm.stop_timeout_s, value: 90}
"""

RETURN = """
value: {description: The resulting value., type: str, returned: success}
"""


def work(task: Task) -> Record:
    setting = task.cluster.named("settings", task.name)
    if not setting:
        raise Refusal("no-such", f"there is no setting {task.name}: see clusterctl settings get")
    given = task.params["value"]
    value = setting["default"] if given == "default" else as_text(given)
    # YAML makes booleans of the words on and off, too.
    if isinstance(given, bool) and setting["default"] not in ("yes", "no"):
        value = "on" if given else "off"
    # A preset balance.mode has conditions that the same value from an administrator has not.
    present = f"{setting['value']} (preset)" if setting.get("preset") else setting["value"]
    if value != present:
        task.command("setting_set", value=value)
        task.note(task.name, present, value)
    return {"value": value}


if __name__ == "__main__":
    run_module(work, {"value": {"type": "raw", "required": True}})

# SPDX-License-Identifier: GPL-2.0-or-later
"""Run a command of clusterctl."""
from __future__ import annotations

from ..module_utils.cluster import FailedWithResult, Record, Refusal
from ..module_utils.task import Task, as_text, run_module

DOCUMENTATION = """
module: command
short_description: Run a command of clusterctl
extends_documentation_fragment: clusterd.cluster.connection
description:
  - Use it for lists, and for actions that have no module, such as a restore.
  - A command counts as a change unless it only reads. Check mode runs a change with C(--plan), or skips it if it has none.
  - A report such as C(status) succeeds even if its exit status warns. Check C(exit) for that.
options:
  name: {description: "The words of the command, such as C(vm backup list).", type: str, required: true}
  args: {description: Its arguments., type: list, elements: raw, default: []}
  options: {description: "Its options, without dashes in front; true for a flag.", type: dict, default: {}}
  stdin: {description: Its standard input., type: str}
"""

EXAMPLES = """
- clusterd.cluster.command:
    name: vm snapshot revert
    args: [web1, before-upgrade]
    options: {stop: true, "yes": true}
"""

RETURN = """
result: {description: What the command prints with C(--json)., type: raw, returned: if it has printed a result}
exit: {description: Its exit status., type: int, returned: with I(result)}
"""

OPTIONS = {
    "args": {"type": "list", "elements": "raw", "default": []},
    "options": {"type": "dict", "default": {}},
    "stdin": {"type": "str", "no_log": True},
}
# These commands change nothing, although a reader may not run them.
PRIVILEGED_READS = ("key list", "fence agents", "node updates", "maintain log")


def work(task: Task) -> Record:
    command = next((each for each in task.cluster.ask("describe")["commands"] if each["words"] == task.name and each["remote"]), None)
    if not command:
        raise Refusal("invalid", f"'{task.name}' is not a command that can be run remotely: see clusterctl --help")
    options, args = dict(task.params["options"]), [as_text(arg) for arg in task.params["args"]]
    reads = not command["changes"] and (command["role"] == "reader" or task.name in PRIVILEGED_READS)
    changes = not reads and not options.get("plan")
    if command["changes"] and not options.get("no-wait"):
        options.setdefault("timeout", f"{task.params['timeout']}s")
    if changes and task.checks:
        if not any(option["name"] == "plan" for option in command["options"]):
            return {"skipped": True, "msg": f"{task.name} has no --plan"}
        options["plan"] = True
    try:
        result = task.call(task.name, options, *args, stdin=task.params["stdin"] or "")
    except FailedWithResult as failure:
        if not reads:
            task.module.fail_json(msg=str(failure), code=failure.code, result=failure.result, exit=failure.status)
        task.module.warn(f"{task.name}: {failure}")
        return {"result": failure.result, "exit": failure.status}
    if changes:
        task.note("command", None, " ".join([task.name, *args]))
    return {"result": result, "exit": 0}


if __name__ == "__main__":
    run_module(work, OPTIONS)

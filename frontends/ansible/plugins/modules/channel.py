# SPDX-License-Identifier: GPL-2.0-or-later
"""Add, change and remove a notification channel."""
from __future__ import annotations

from ..module_utils.cluster import Record, Refusal
from ..module_utils.task import PARAMS_AND_SECRETS, STATE, Task, as_pairs, run_module, updated

DOCUMENTATION = """
module: channel
short_description: Add, change and remove a notification channel
extends_documentation_fragment: clusterd.cluster.connection
description:
  - Parameters that are left out stay as they are, and an empty value removes one.
options:
  name: {description: The name of the channel., type: str, required: true}
  kind: {description: How it delivers notifications., type: str, choices: [mail, webhook, program, heartbeat]}
  params: {description: "Parameters as for C(clusterctl notify add), such as C(to) or C(url).", type: dict, default: {}}
  secrets: {description: "C(url), C(token), C(user) or C(sign). They replace all earlier secrets.", type: dict, default: {}}
  update_secrets:
    description:
      - Send I(secrets) even if it has secrets already, to add or replace one. That is always a change.
      - If this option is left out, the task warns when it does not send them.
    type: bool
  state: {description: Whether the channel should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.channel: {name: ops, kind: mail, params: {to: [ops@example.org]}}
"""

RETURN = """
channel:
  description: The record that C(clusterctl notify list --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

OPTIONS = {**STATE, **PARAMS_AND_SECRETS, "kind": {"type": "str", "choices": ["mail", "webhook", "program", "heartbeat"]}}


def work(task: Task) -> Record:
    channel, kind = task.cluster.named("channels", task.name), task.params["kind"]
    before = channel and {"kind": channel["kind"], "params": channel["params"]}
    if task.params["state"] == "absent":
        if channel:
            task.run("notify remove", {}, task.name)
            task.note_all(before, None)
        return {"channel": None}
    if channel and channel["kind"] != kind:
        raise Refusal("exists", f"channel {task.name} is of the kind {channel['kind']}: remove it first, or choose another name")
    secrets = task.secrets_to_send(channel)
    after = {"kind": kind, "params": updated(channel["params"] if channel else {}, task.params["params"])}
    if secrets:
        after["secrets"] = sorted(task.params["secrets"])
    if after != before:
        words, args = ("notify set", [task.name]) if channel else ("notify add", [task.name, kind])
        task.run(words, {"secret-stdin": bool(secrets)}, *args, *as_pairs(task.params["params"]), stdin=secrets)
        task.note_all(before, after)
    return {"channel": task.cluster.named("channels", task.name)}


if __name__ == "__main__":
    run_module(work, OPTIONS, required_if=[("state", "present", ["kind"])])

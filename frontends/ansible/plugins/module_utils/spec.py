# SPDX-License-Identifier: GPL-2.0-or-later
"""The spec of a VM, by clusterctl vm spec and vm apply."""
from __future__ import annotations

import json

from .cluster import Record, Refusal
from .redact import spec_without_secrets
from .task import Task


def wanted_spec(params: Record) -> Record:
    """The option spec, with the other options that name one of its fields."""
    spec = dict(params["spec"])
    power = params["state"] if params["state"] != "present" else None
    for field, option, value in (("power", "state", power), *((key, key, params[key]) for key in ("memory_mib", "vcpus"))):
        if value is not None and spec.setdefault(field, value) != value:
            raise Refusal("invalid", f"spec.{field} contradicts the option {option}: remove one of them")
    secrets = {key: params[key] for key in ("user_data", "network_config") if params[key] is not None}
    if secrets:
        if not isinstance(spec.get("cloud_init") or {}, dict):
            raise Refusal("invalid", "spec.cloud_init must be a dictionary")
        spec["cloud_init"] = {**(spec.get("cloud_init") or {}), **secrets}
    return spec


def spec_for_diff(task: Task) -> Record | None:
    """A cluster with an older version has no specs, which must not fail a task that does not use one."""
    try:
        return task.call("vm spec", {}, task.name)["spec"] if task.module._diff else None
    except Refusal:
        return None


def apply_spec(task: Task, spec: Record, only_plan: bool = False) -> Record:
    """Returns the whole spec afterwards, without secrets."""
    options = {key.replace("_", "-"): task.params[key] for key in ("clone_of", "linked", "restart", "delete_disks")}
    try:
        applied = task.run("vm apply", {**options, "plan": only_plan}, task.name, "-", stdin=json.dumps({"spec": spec}))
    except Refusal as refusal:
        task.excuse(refusal)
        before = task.call("vm spec", {}, task.name)["spec"] if task.cluster.vm(task.name) else None
        after = {**(before or {}), **spec_without_secrets(spec)}
        task.note("spec", before, after)
        return after
    if applied["changed"] and not only_plan:
        task.note("spec", applied["before"], applied["after"])
        if applied["before"] == applied["after"]:
            task.note("changes", [], [change["field"] for change in applied["changes"]] or [applied["text"]])
        for warning in applied["warnings"]:
            task.module.warn(warning)
        waiting = [change["field"] for change in applied["changes"] if change["when"] == "next-start"]
        if waiting and applied["after"]["power"] != "stopped":
            task.module.warn(f"these changes of {task.name} wait for its next start: {', '.join(waiting)}")
    return dict(applied["after"])

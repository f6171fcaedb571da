# SPDX-License-Identifier: GPL-2.0-or-later
"""What all modules share: check mode, diff, waiting, and the way they end."""
from __future__ import annotations

import time
from typing import Any, Callable

from ansible.module_utils.basic import AnsibleModule, env_fallback

from .cluster import Cluster, Record, Refusal

LOOK_S = 0.3
CONNECTION: Record = {
    "endpoints": {"type": "list", "elements": "str"},
    "key": {"type": "str", "no_log": True, "fallback": (env_fallback, ["CLUSTERD_KEY"])},
    "ca_path": {"type": "path"},
    "timeout": {"type": "int", "default": 900},
}


def as_text(value: Any) -> str:
    """A value of YAML as clusterctl takes it."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        return ",".join(as_text(item) for item in value)
    return "" if value is None else str(value)


def as_options(options: Record) -> list[str]:
    line = []
    for name, value in options.items():
        if value is True:
            line.append(f"--{name}")
        elif value is not None and value is not False:
            line += [f"--{name}={item}" for item in (value if isinstance(value, list) else [value])]
    return line


class Task:
    def __init__(self, module: AnsibleModule, diff: Record) -> None:
        self.module = module
        self.params: Record = module.params
        self.name: str = self.params["name"]
        self.checks: bool = module.check_mode
        self.diff = diff
        self.cluster = Cluster(self.params["endpoints"], self.params["key"], self.params["ca_path"])

    def note(self, what: str, before: Any, after: Any) -> None:
        """Records a difference, by which the task counts as changed."""
        self.diff["before"].setdefault(what, before)
        self.diff["after"][what] = after

    def until(self, what: str, is_reached: Callable[[], bool]) -> None:
        end = time.monotonic() + self.params["timeout"]
        while not self.checks and not is_reached():
            if time.monotonic() > end:
                raise Refusal("timeout", f"waited {self.params['timeout']} s for {what}; the operation continues in the cluster")
            time.sleep(LOOK_S)

    def await_operation(self, op: int) -> None:
        def is_done() -> bool:
            operation = self.cluster.ask("operation", operation=op)
            if operation["outcome"] not in ("running", "done"):
                raise Refusal("failed", operation["text"])
            return bool(operation["outcome"] == "done")

        if op:
            self.until(f"operation {op}", is_done)

    def change(self, verb: str, **keys: Any) -> None:
        """In check mode the cluster only judges it."""
        answer = self.cluster.change(verb, plan=self.checks, **keys)
        for warning in answer.get("warnings", []):
            self.module.warn(warning)
        self.await_operation(answer["op"])

    def command(self, command: str, **members: Any) -> None:
        self.change("command", command={command: {"name": self.name, **members}})

    def run(self, words: str, options: Record, *args: str, stdin: str = "") -> Any:
        options = {**options, "plan": self.checks or options.get("plan"), "timeout": f"{self.params['timeout']}s"}
        return self.cluster.run([*words.split(), *as_options(options), "--", *args], stdin, self.params["timeout"])

    def settle(self, words: str, present: Record) -> None:
        """Applies the option `settings`. The cluster says whether they differ; `present` only serves the diff."""
        settings = {key: as_text(value) for key, value in self.params["settings"].items()}
        pairs = [f"{key}={value}" for key, value in settings.items()]
        if not pairs or self.run(words, {"plan": True}, self.name, *pairs).get("message") == "plan.same":
            return
        if not self.checks:
            self.run(words, {}, self.name, *pairs)
        self.note("settings", {key: as_text(present[key]) for key in settings if key in present}, settings)


def run_module(work: Callable[[Task], Record], options: Record, **rules: Any) -> None:
    module = AnsibleModule({**CONNECTION, "name": {"type": "str", "required": True}, **options}, supports_check_mode=True, **rules)
    diff: Record = {"before": {}, "after": {}}
    try:
        result = work(Task(module, diff))
    except Refusal as refusal:
        module.fail_json(msg=str(refusal), code=refusal.code, changed=bool(diff["after"]))
    module.exit_json(changed=bool(diff["after"]), diff=diff, **result)

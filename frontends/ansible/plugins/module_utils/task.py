# SPDX-License-Identifier: GPL-2.0-or-later
"""What all modules share: check mode, diff, waiting, and the way they end."""
from __future__ import annotations

import json
import re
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
STATE: Record = {"state": {"type": "str", "choices": ["present", "absent"], "default": "present"}}
PARAMS_AND_SECRETS: Record = {
    "params": {"type": "dict", "default": {}},
    "secrets": {"type": "dict", "default": {}, "no_log": True},
    "update_secrets": {"type": "bool", "no_log": False},
}
# A backup needs a store even if its task names none.
ANY_STORE = "a backup store"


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


def as_pairs(values: Record) -> list[str]:
    return [f"{key}={as_text(value)}" for key, value in values.items()]


def secret_lines(secrets: Record) -> str:
    if any("\n" in pair or "\r" in pair for pair in as_pairs(secrets)):
        raise Refusal("invalid", "a secret must not contain a line break: remove it, for example with the filter trim")
    return "".join(pair + "\n" for pair in as_pairs(secrets))


def updated(present: Record, given: Record) -> Record:
    """Parameters after a change, in which an empty value removes one."""
    return {key: as_text(value) for key, value in {**present, **given}.items() if as_text(value)}


def words_of(text: str) -> set[str]:
    return {word.rstrip(".") for word in re.findall(r"[\w.+-]+", text)}


class Task:
    def __init__(self, module: AnsibleModule, diff: Record) -> None:
        self.module = module
        self.params: Record = module.params
        self.name: str = self.params["name"]
        self.checks: bool = module.check_mode
        self.diff = diff
        self.creates: list[str] = []
        self.said: list[str] = []
        options = [value for key, value in self.params.items() if key not in (*CONNECTION, "_foreseen")]
        self.mentions = words_of(json.dumps(options))
        self.cluster = Cluster(self.params["endpoints"], self.params["key"], self.params["ca_path"])

    def note(self, what: str, before: Any, after: Any) -> None:
        """Records a difference, by which the task counts as changed."""
        self.diff["before"].setdefault(what, before)
        self.diff["after"][what] = after

    def note_all(self, before: Record | None, after: Record | None) -> None:
        """Records a whole resource, so that the diff has context. None stands for one that does not exist."""
        for side, record in (("before", before), ("after", after)):
            self.diff[side].update({"state": "absent"} if record is None else {"state": "present", **record})

    def excuse(self, refusal: Refusal) -> None:
        """Lets a check pass that lacks something which an earlier task would have created. Raises any other refusal."""
        named = words_of(str(refusal))
        if named & {"backup", "backups"}:
            named.add(ANY_STORE)
        awaited = sorted(self.mentions.intersection(self.params["_foreseen"], named))
        if not self.checks or not awaited or refusal.code not in ("no-such", "not-ready"):
            raise refusal
        self.module.warn(f"{self.name} cannot be checked until earlier tasks have created {', '.join(awaited)}: {refusal}")
        if self.name in self.creates:
            self.note("state", "absent", self.params.get("state", "present"))
        else:
            self.note("waits_for", [], awaited)

    def secrets_to_send(self, present: Record | None) -> str:
        """The cluster never shows a secret, so a changed one cannot be noticed."""
        is_kept = present and present["has_secret"] and not self.params["update_secrets"]
        if is_kept and self.params["secrets"] and self.params["update_secrets"] is None:
            self.module.warn(f"the secrets of {self.name} were not sent, because it already has some, which cannot be compared: "
                             "set update_secrets to true to add or replace one, or to false to keep them without this warning")
        return "" if is_kept else secret_lines(self.params["secrets"])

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
        return self.call(words, options, *args, stdin=stdin)

    def call(self, words: str, options: Record, *args: str, stdin: str = "") -> Any:
        """Unlike run(), it adds no option, and does the same in check mode."""
        result, said = self.cluster.run([*words.split(), *as_options(options), "--", *args], stdin, self.params["timeout"])
        # A plan that the user has not asked for only precedes the change, which has its own messages.
        if self.checks or not options.get("plan") or words == self.name:
            self.report(said)
        return result

    def report(self, said: str) -> None:
        """Only the messages of a command name the files that it has kept, or that its plan would delete."""
        for line in said.splitlines():
            self.said.append(line)
            if line.startswith("Warning: "):
                self.module.warn(line.removeprefix("Warning: "))

    def settle(self, words: str, present: Record) -> None:
        """Applies the option `settings`. The cluster says whether they differ; `present` only serves the diff."""
        settings = {key: as_text(value) for key, value in self.params["settings"].items()}
        pairs = as_pairs(settings)
        if not pairs or self.run(words, {"plan": True}, self.name, *pairs).get("message") == "plan.same":
            return
        if not self.checks:
            self.run(words, {}, self.name, *pairs)
        self.note("settings", {key: as_text(present[key]) for key in settings if key in present}, settings)


def run_module(work: Callable[[Task], Record], options: Record, **rules: Any) -> None:
    common = {"name": {"type": "str", "required": True}, "_foreseen": {"type": "list", "elements": "str", "default": []}}
    module = AnsibleModule({**CONNECTION, **common, **options}, supports_check_mode=True, **rules)
    diff: Record = {"before": {}, "after": {}}
    try:
        task = Task(module, diff)
        try:
            result = work(task)
        except Refusal as refusal:
            task.excuse(refusal)
            result = {}
        if task.said:
            result["said"] = task.said
        if task.checks and task.creates:
            result["_creates"] = task.creates
    except Refusal as refusal:
        module.fail_json(msg=str(refusal), code=refusal.code, changed=bool(diff["after"]))
    module.exit_json(changed=bool(diff["after"]), diff=diff, **result)

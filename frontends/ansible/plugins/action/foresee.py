# SPDX-License-Identifier: GPL-2.0-or-later
"""Tells a module in check mode what earlier tasks would have created, so that it can tell those from wrong names."""
from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.action.normal import ActionModule as NormalAction


class ActionModule(NormalAction):
    def ledger(self) -> Path:
        """Tasks run in separate processes. Unlike a fact, which may be cached, this directory ends with the run."""
        cluster = hashlib.sha256(json.dumps(self._task.args.get("endpoints")).encode()).hexdigest()
        return Path(constants.DEFAULT_LOCAL_TMP) / f"clusterd-foreseen-{cluster}"

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        ledger = self.ledger()
        if ledger.exists():
            self._task.args["_foreseen"] = ledger.read_text().splitlines()
        result: dict[str, Any] = super().run(tmp, task_vars)
        for name in result.pop("_creates", []):
            with ledger.open("a") as out:
                out.write(name + "\n")
        return result

# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs tests in their order, several side by side where they allow it."""

import contextlib
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from choice import SIDE_BY_SIDE, Test

SKIPPED = 77
SLOTS = SIDE_BY_SIDE if len(os.sched_getaffinity(0)) > 1 else 1


@dataclass
class Job:
    """One run of a test. It passes if all its commands do, one after the other."""
    test: Test
    slot: int
    log: Path
    commands: list[list[str]]
    begun: float = field(default_factory=time.monotonic)
    last_begun: float = 0  # when the latest of its commands began
    process: subprocess.Popen[bytes] | None = None

    def start_next(self) -> None:
        self.last_begun = time.monotonic()
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.commands.pop(0), stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)

    def has_ended(self) -> bool:
        assert self.process
        if self.process.poll() == 0 and self.commands:
            self.start_next()
        return self.process.returncode is not None

    def status(self) -> int:
        assert self.process and self.process.returncode is not None
        return self.process.returncode

    def skip_reason(self) -> str | None:
        """tests/programs and run-tests print the same line, but only the former has an exit status for it."""
        found = re.search(r"^skipped +[^:]*: (.*)", self.output(), re.M)
        is_skipped = self.status() == SKIPPED or (self.status() == 0 and self.test.kind == "case")
        return found[1] if found and is_skipped else None

    def output(self) -> str:
        return self.log.read_text(errors="replace")


def end(jobs: list[Job]) -> None:
    """run-tests takes its labs down before it ends."""
    processes = [job.process for job in jobs if job.process and job.process.returncode is None]
    for process in processes:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)
    for process in processes:
        process.wait()


def run(tests: list[Test], job_for: Callable[[Test, int], Job | None],
        needs_quiet: Callable[[Test], bool] = lambda test: False) -> Iterator[Job]:
    """Yields each job when it has ended. No job is ended for lack of time, because that would hide a hang."""
    waiting, running = list(tests), list[Job]()
    try:
        while waiting or running:
            free = set(range(SLOTS)) - {job.slot for job in running}
            if waiting and free and not (running and (waiting[0].alone or running[0].test.alone or needs_quiet(waiting[0]))):
                if job := job_for(waiting.pop(0), min(free)):
                    running.append(job)
                    job.start_next()
                continue
            time.sleep(0.2)
            for job in [job for job in running if job.has_ended()]:
                running.remove(job)
                yield job
    finally:
        end(running)

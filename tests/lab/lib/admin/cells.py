# SPDX-License-Identifier: GPL-2.0-or-later
"""The product's table of what may run beside what, as the manual has it: overlapping steps aim at its cells, and are counted."""
from collections import Counter
from pathlib import Path

from .step import Step

MANUAL = Path(__file__).resolve().parents[4] / "doc/overlaps.md"
HARDWARE = ("vm disk add", "vm disk remove", "vm disk grow", "vm disk set", "vm cd insert", "vm cd eject", "vm nic add", "vm nic set",
            "vm nic remove", "vm apply")
# The row that a command asks.
ASKS = {"vm start": "start", "vm resume": "resume", "vm pause": "pause", "vm reset": "reset", "vm reboot": "reset", "vm stop": "stop",
        "vm edit": "edit", "vm discard-edit": "edit", "vm migrate": "migrate", "vm snapshot add": "snapshot",
        "vm snapshot remove": "merge", "vm snapshot revert": "revert", "vm disk move": "disk-move", "vm clone": "copy",
        "vm backup now": "backup", "node drain": "drain", "cluster stop": "cluster-stop", **dict.fromkeys(HARDWARE, "hot-plug")}
# The work that a command brings about while it runs.
CAUSES = {"vm start": {"starting"}, "vm stop": {"stopping"}, "vm reset": {"action"}, "vm reboot": {"action"},
          "vm pause": {"operation"}, "vm resume": {"operation"}, "vm edit": {"pending-edit"},
          "vm migrate": {"queued", "migrating", "saved", "second-copy"}, "vm snapshot add": {"snapshot", "image-job", "parked"},
          "vm snapshot remove": {"merge", "image-job", "parked"}, "vm snapshot revert": {"reverted", "parked"},
          "vm disk move": {"disk-move", "image-job", "parked"}, "vm backup now": {"backup", "backup-snapshot", "backup-reads"},
          "node drain": {"drain", "queued"}, "cluster stop": {"cluster-stop", "saving", "stopping"},
          **{command: {"hot-plug"} for command in HARDWARE}}
FAVOUR = 4


def table_rows(heading: str) -> list[list[str]]:
    lines = MANUAL.read_text().partition(f"## {heading}\n\n")[2].partition("\n\n")[0].splitlines()[2:]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines]


WORKS = [row[0] for row in table_rows("Work on a VM")]
ROWS = [row[0] for row in table_rows("Requests for a VM")]
if unknown := (set(ASKS.values()) - set(ROWS)) | (set().union(*CAUSES.values()) - set(WORKS)):
    raise LookupError(f"{MANUAL} does not have {', '.join(sorted(unknown))}")


def cell(command: str, work: str) -> str:
    return f"{ASKS[command]} beside {work}"


def favour(first: Step, command: str, met: Counter) -> float:
    """The factor for the weight of a second step: it is higher if the pair may meet a cell that this run has not met."""
    return FAVOUR if command in ASKS and any(not met[cell(command, work)] for work in CAUSES.get(first.command, ())) else 1


def count(step: Step, record: dict | None, met: Counter) -> None:
    """The record is that of the step's VM just before the step. An older version lists no work."""
    if record and step.command in ASKS:
        met.update(cell(step.command, work) for work in record.get("work", ()))


def cells_met(met: Counter) -> list[str]:
    return sorted(name for name, times in met.items() if times and " beside " in name)

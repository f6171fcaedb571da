# SPDX-License-Identifier: GPL-2.0-or-later
"""Which tests are due, in which order tests are worth running, and which of them fit into a time. This depends on no clock."""

from collections import defaultdict
from dataclasses import dataclass
from enum import IntEnum

from ledger import Ledger
from pieces import Sources

SIDE_BY_SIDE = 3


@dataclass(frozen=True)
class Test:
    name: str
    kind: str  # "case" of the lab, slow "program", or "fast" for all the fast programs together
    guess_s: int = 60  # its time until one is recorded
    alone: bool = False
    always: bool = False  # .ci/run takes it whatever has changed
    needs: frozenset[str] = frozenset()  # the words of its lines "setup" and "build"


class Urgency(IntEnum):
    CHANGED = 0
    UNRECORDED = 1
    OLD = 2


@dataclass
class Candidate:
    test: Test
    cost_s: float
    urgency: Urgency
    why: str

    @property
    def is_due(self) -> bool:
        return self.urgency != Urgency.OLD


def expected_s(test: Test, ledger: Ledger) -> int:
    return ledger.runs[test.name].seconds if test.name in ledger.runs else test.guess_s


def cost_s(test: Test, ledger: Ledger) -> float:
    """The time that a test adds to a run."""
    return max(expected_s(test, ledger), 1) / (1 if test.alone else SIDE_BY_SIDE)


def ranked(tests: list[Test], ledger: Ledger, sources: Sources) -> list[Candidate]:
    """All tests: those that failed, those whose code has changed, those that were never recorded, and the others by their age.

    A changed piece has a weight of 1, which its tests share. The test with the most weight for each second comes first.
    """
    weights: dict[str, float] = defaultdict(float)
    files: dict[str, set[str]] = defaultdict(set)
    for file, piece in ledger.changed(sources):
        for name, depth in piece.depths.items():
            weights[name] += depth / sum(piece.depths.values())
            files[name].add(file)
    failed, changed, new, others = [], [], [], []
    for test in sorted(tests, key=lambda test: test.name):
        cost, run = cost_s(test, ledger), ledger.runs.get(test.name)
        if run and run.result == "failed":
            failed.append(Candidate(test, cost, Urgency.CHANGED, "it has failed"))
        elif test.name in files:
            first, *more = sorted(files[test.name])
            changed.append(Candidate(test, cost, Urgency.CHANGED, f"{first}{f' and {len(more)} more' if more else ''} changed"))
        elif not run:
            new.append(Candidate(test, cost, Urgency.UNRECORDED, "it was never recorded"))
        else:
            others.append(Candidate(test, cost, Urgency.OLD, f"it last passed at {run.time}"))
    return (failed + sorted(changed, key=lambda one: -weights[one.test.name] / one.cost_s)
            + sorted(new, key=lambda one: one.cost_s) + sorted(others, key=lambda one: ledger.runs[one.test.name].time))


def fitting(candidates: list[Candidate], seconds: float) -> list[Candidate]:
    """Takes the candidates in their order, and passes over those that are too long for the rest of the time."""
    taken = []
    for one in candidates:
        if one.cost_s * (1 if one.test.alone else SIDE_BY_SIDE) <= seconds:
            taken.append(one)
            seconds -= one.cost_s
    return taken


def in_running_order(candidates: list[Candidate]) -> list[Candidate]:
    """A test that runs alone waits until all others have ended, so it lets a few of the equally urgent ones go first."""
    order, rest = [], list(candidates)
    while rest:
        batch = [rest[0]] if rest[0].test.alone else [
            one for one in rest if not one.test.alone and one.urgency == rest[0].urgency][:2 * SIDE_BY_SIDE]
        order += batch
        rest = [one for one in rest if one not in batch]
    return order

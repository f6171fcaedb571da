# SPDX-License-Identifier: GPL-2.0-or-later
"""The tally of a soak: a JSON file with one record for each part."""
import fcntl
import itertools
import json
import os
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path


@dataclass
class Part:
    commit: str
    programs: str  # a checksum of the daemon and the agent, which may be older than the commit
    begun: str
    options: str
    end: str = "running or killed"
    seconds: float = 0
    counts: dict[str, int] = field(default_factory=Counter)
    faults: dict[str, int] = field(default_factory=Counter)
    struck: dict[str, int] = field(default_factory=Counter)  # migrations that were under way at a fault
    pairs: dict[str, int] = field(default_factory=Counter)
    masks: dict[str, int] = field(default_factory=Counter)
    histograms: dict[str, dict[str, int]] = field(default_factory=dict)
    findings: list[dict[str, str]] = field(default_factory=list)
    n1_by_quarter: dict[str, list[float]] = field(default_factory=dict)
    long_silences: list[dict[str, str]] = field(default_factory=list)

    def measure(self, name: str, ms: int) -> None:
        """Rounds up to two digits, so that the file does not grow with the count."""
        step = 10 ** max(0, len(str(ms)) - 2)
        self.histograms.setdefault(name, Counter())[str(-(-ms // step) * step)] += 1


def read(path: Path) -> list[Part]:
    try:
        return [Part(**part) for part in json.loads(path.read_text())["parts"]]
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise SystemExit(f"cannot read {path} as a tally: {error}; name another file with --tally") from error


class Tally:
    def __init__(self, path: Path) -> None:
        self.path = path
        try:
            self.lock = open(f"{path}.lock", "w", encoding="ascii")
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise SystemExit(f"cannot use {path}: another part is running; wait for its end") from error
        except OSError as error:
            raise SystemExit(f"cannot write {path}: {error.strerror}; name another file with --tally") from error
        self.parts = read(path) if path.exists() else []

    def count(self, name: str) -> int:
        return sum(part.counts.get(name, 0) for part in self.parts)

    def save(self) -> None:
        with open(f"{self.path}.new", "w", encoding="utf-8") as file:
            file.write(json.dumps({"parts": [vars(part) for part in self.parts]}))
            file.flush()
            os.fsync(file.fileno())
        os.replace(file.name, self.path)


def total(counters: list[dict[str, int]]) -> dict[str, int]:
    return dict(sorted(sum(map(Counter, counters), Counter()).items()))


def distribution(histogram: dict[str, int]) -> dict[str, int]:
    values = sorted(histogram, key=int)
    sums = list(itertools.accumulate(histogram[value] for value in values))
    return {"n": sums[-1]} | {name: next(int(value) for value, n in zip(values, sums) if n * 1000 >= sums[-1] * share)
                              for name, share in (("p50", 500), ("p90", 900), ("p99", 990), ("p99.9", 999), ("max", 1000))}


def summary(parts: list[Part]) -> dict[str, dict]:
    return {
        "parts": {number: {"begun": part.begun, "commit": part.commit, "options": part.options, "seconds": round(part.seconds),
                           "completed": sum(part.pairs.values()), "end": part.end} for number, part in enumerate(parts, 1)},
        **{name: total([getattr(part, name) for part in parts]) for name in ("counts", "faults", "struck", "pairs", "masks")},
        "ms": {name: distribution(total([part.histograms.get(name, {}) for part in parts]))
               for name in sorted({name for part in parts for name in part.histograms})},
        "n1_by_quarter_of_longest_part": max(parts, key=lambda part: part.seconds).n1_by_quarter if parts else {},
        "long_silences": {f"{number}-{at}": silence for number, part in enumerate(parts, 1)
                          for at, silence in enumerate(part.long_silences, 1)},
        "findings": {f"{number}-{at}": finding for number, part in enumerate(parts, 1)
                     for at, finding in enumerate(part.findings, 1)},
    }


def show(parts: list[Part]) -> None:
    for title, rows in summary(parts).items():
        print(f"{title.replace('_', ' ')}:{'' if rows else ' none'}")
        width = max((len(str(name)) for name in rows), default=0)
        for name, row in rows.items():
            text = ", ".join(f"{key} {value}" for key, value in row.items()) if isinstance(row, dict) else row
            print(f"  {name:<{width}}  {text}")

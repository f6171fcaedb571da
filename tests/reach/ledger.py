# SPDX-License-Identifier: GPL-2.0-or-later
"""The ledger: when each test passed, and which pieces of code it reached then. README.md describes the file.

A piece is known by its digest. If the tree no longer has that digest, the piece has changed, and its tests are due.
"""

import contextlib
import fcntl
import itertools
import os
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from pieces import DIGEST_SIZE, DIGITS, Sources

FEW = 10  # A piece keeps at most so many tests.
RESULTS = ("passed", "failed")
HEAD = "# Written by tools/check due and tools/check record. README.md describes this file; do not edit it.\n"

# For each file, the depth to which a test went into each piece: the number of its counted branches that were taken.
Reach = dict[str, dict[str, int]]


class Damaged(Exception):
    pass


@dataclass
class Run:
    """The last run that a test has passed, if there is one. Only the result tells of a later failure."""
    id: str
    time: str
    seconds: int
    result: str


@dataclass
class Piece:
    floor: int = 0  # More than FEW tests go so deep into it.
    depths: dict[str, int] = field(default_factory=dict)

    def add(self, test: str, depth: int, price: Callable[[str], float]) -> None:
        """Only the tests that go deeper than most are kept. If none does, the two cheapest stand for all."""
        self.depths[test] = min(depth, len(DIGITS) - 1)
        ranked = sorted(self.depths, key=lambda name: (-self.depths[name], price(name), name))
        if len(ranked) > FEW:
            self.floor = max(self.floor, self.depths[ranked[FEW]])
        kept = ranked[:2] + [name for name in ranked[2:] if self.depths[name] > self.floor]
        self.depths = {name: self.depths[name] for name in kept}


class Ledger:
    def __init__(self) -> None:
        self.runs: dict[str, Run] = {}
        self.files: dict[str, dict[str, Piece]] = defaultdict(dict)

    @classmethod
    def read(cls, path: Path) -> "Ledger":
        ledger, names = cls(), {}
        for number, line in enumerate(path.read_text().splitlines() if path.exists() else [], 1):
            try:
                if line.startswith("test "):
                    _, id, name, time, seconds, result = line.split()
                    ledger.runs[name] = Run(id, time, int(seconds), RESULTS[RESULTS.index(result)])
                    names[id] = name
                elif not line.startswith("#"):
                    file, words = line.split("\t")
                    ledger.files[file] = {word[:DIGEST_SIZE]: read_piece(word[DIGEST_SIZE:], names) for word in words.split()}
            except (ValueError, KeyError, IndexError):
                raise Damaged(f"line {number} of {path} cannot be read. After a conflict in a merge, take the whole file "
                              "from either side, and run tools/check due") from None
        return ledger

    @classmethod
    @contextlib.contextmanager
    def editing(cls, path: Path) -> Iterator["Ledger"]:
        """A recording takes hours, in which a merge or another recording may replace the file. So each change reads it again."""
        folder = os.open(path.parent, os.O_RDONLY)
        try:
            fcntl.flock(folder, fcntl.LOCK_EX)
            ledger = cls.read(path)
            yield ledger
            ledger.write(path)
        finally:
            os.close(folder)

    def write(self, path: Path) -> None:
        lines = [f"test {run.id} {name} {run.time} {run.seconds} {run.result}\n"
                 for name, run in sorted(self.runs.items())]
        for file, pieces in sorted(self.files.items()):
            if pieces:
                lines.append(f"{file}\t{' '.join(digest + self._word(piece) for digest, piece in sorted(pieces.items()))}\n")
        new = path.with_name(path.name + ".new")
        with open(new, "w") as stream:
            stream.write(HEAD + "".join(lines))
            stream.flush()
            os.fsync(stream.fileno())
        os.replace(new, path)

    def _word(self, piece: Piece) -> str:
        tests = sorted(self.runs[name].id + DIGITS[depth] for name, depth in piece.depths.items())
        return DIGITS[piece.floor] + "".join(tests) if tests or piece.floor else ""

    def note(self, test: str, time: str, seconds: int, reach: Reach, sources: Sources, price: Callable[[str], float],
             result: str = "passed") -> None:
        """Replaces all that is known of a test."""
        taken = {run.id for name, run in self.runs.items() if name != test}
        id = self.runs[test].id if test in self.runs else next(
            id for id in map("".join, itertools.product(DIGITS, repeat=2)) if id not in taken)
        self.forget([test], sources)
        self.runs[test] = Run(id, time, seconds, result)
        for file, depths in reach.items():
            for name, depth in depths.items():
                self.files[file].setdefault(sources.pieces(file)[name], Piece()).add(test, depth, price)

    def forget(self, tests: Iterable[str], sources: Sources) -> None:
        """A piece that has changed goes with the last of its tests."""
        gone = set(tests)
        self.runs = {name: run for name, run in self.runs.items() if name not in gone}
        for file, pieces in self.files.items():
            present = set(sources.pieces(file).values())
            for digest, piece in list(pieces.items()):
                for name in gone:
                    piece.depths.pop(name, None)
                if not piece.depths and digest not in present:
                    del pieces[digest]

    def changed(self, sources: Sources) -> list[tuple[str, Piece]]:
        """The recorded pieces that the tree no longer has, each with its file."""
        return [(file, piece) for file, pieces in sorted(self.files.items())
                for digest, piece in sorted(pieces.items()) if digest not in sources.pieces(file).values()]

    def unknown(self, sources: Sources) -> list[tuple[str, str]]:
        """The functions that are new or have changed, and that no test has reached since."""
        return [(file, name) for file, name in sources.functions() if sources.pieces(file)[name] not in self.files.get(file, {})]

    def accept(self, sources: Sources) -> None:
        """The functions of this tree no longer count as changed, although no test may reach them."""
        for file, name in self.unknown(sources):
            self.files[file][sources.pieces(file)[name]] = Piece()


def read_piece(word: str, names: dict[str, str]) -> Piece:
    return Piece(DIGITS.index(word[:1] or "0"), {names[word[i:i + 2]]: DIGITS.index(word[i + 2]) for i in range(1, len(word), 3)})

# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds out what a test reaches: functions by the counters of the measured build, and other files by their times of access."""

import array
import functools
import hashlib
import io
import os
import re
import shutil
import subprocess
import tarfile
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from ledger import Reach
from pieces import WHOLE, Sources, c_tokens, function_name, is_product_c, statements

COUNTER_SIZE = 8
# The header of the ELF note, and as much of the id as counters.c takes for a name.
BUILD_ID = re.compile(rb"\x04\0\0\0.\0\0\0\x03\0\0\0GNU\0(.{8})", re.S)
SYMBOL = re.compile(r"^ *\d+: (\w+) +(\w+) (?:FILE .* (\S+)|.* __gcov0\.(\w+)\S*|.* (reach_begin))$", re.M)
DEFINED = re.compile(r"^(?:\w[^(\n]*\W)?(\w+)\(", re.M)
# The fast tests run the whole corpus each time, and each recording changes the ledger.
NOT_RECORDED = re.compile(r"tests/fuzz/corpus/.*|tests/reach/ledger")
# These files describe how the packages are built.
PACKAGING = ("debian/", "m4/", "configure.ac", "Makefile.am", "autogen.sh", "tools/package", "tools/setup")
MANUAL_PAGE = re.compile(r"\.\d\.in$")
# The test sees its own copy in the place of the sources, and its own folder for counters.
ENTER = """mount --rbind "$1/build" "$2/build" && mount --rbind "$2" "$1" && mount -t tmpfs shm /dev/shm &&
mount --mkdir --bind "$3" /dev/shm/clusterd-reach && cd "$1" && shift 3 && exec "$@" """


class Unmeasurable(Exception):
    pass


@functools.lru_cache(maxsize=32)
def counters_of(program: Path) -> list[tuple[str, str, int, int]]:
    """For each function: the base name of the file that was compiled, its name, and the range of its counters."""
    listing = subprocess.run(["readelf", "-sW", program], capture_output=True, text=True, check=True).stdout
    found, file, begin = [], "", 0
    for address, size, new_file, function, is_begin in SYMBOL.findall(listing):
        if function:
            found.append((file, function, int(address, 16), int(size, 0)))
        elif is_begin:
            begin = int(address, 16)
        else:
            file = os.path.basename(new_file)
    return [(file, name, (at - begin) // COUNTER_SIZE, (at - begin + size) // COUNTER_SIZE) for file, name, at, size in found]


def programs_in(build: Path) -> dict[str, Path]:
    """The programs by their build ids."""
    programs = {}
    for folder, _, names in os.walk(build):
        for path in (Path(folder, name) for name in names if "." not in name):
            if path.is_file() and os.access(path, os.X_OK):
                with open(path, "rb") as file:
                    if note := BUILD_ID.search(file.read(4096)):
                        programs[note[1].hex()] = path
    return programs


def packaged_sources(packages: Path, sources: Sources) -> Iterator[str]:
    """The sources of the packages' scripts, units and rules. Some are installed under other names, so their content tells."""
    sums = set()
    for package in packages.glob("*.deb"):
        with tarfile.open(fileobj=io.BytesIO(subprocess.check_output(["dpkg-deb", "--fsys-tarfile", package]))) as archive:
            sums |= {hashlib.sha256(file.read()).digest() for member in archive
                     if member.isfile() and not member.name.startswith("./usr/share/") and (file := archive.extractfile(member))}
    for path in sources.paths:
        if path.startswith(PACKAGING):
            yield path
        elif not path.startswith("tests/") and not MANUAL_PAGE.search(path):
            if path.endswith((".mk", ".in")) or hashlib.sha256((sources.top / path).read_bytes()).digest() in sums:
                yield path


class Place:
    """Where one test after the other is measured: a copy of the sources that only this test reads, and a folder for counters."""

    def __init__(self, folder: Path, sources: Sources, build: Path) -> None:
        self.sources, self.build, self.copy, self.counters = sources, build, folder / "sources", folder / "counters"
        shutil.rmtree(folder, ignore_errors=True)
        (self.copy / "build").mkdir(parents=True)
        subprocess.run(["cp", "-a", *(path for path in sources.top.iterdir() if path.name != "build"), self.copy], check=True)
        self.homes: dict[tuple[str, str], list[str]] = defaultdict(list)
        for path, name in sources.functions():
            self.homes["" if path.endswith(".h") else os.path.basename(path), name].append(path)
        # By folder: the files of the tests that are built into programs, but have no function that could be counted.
        self.uncounted: dict[str, list[str]] = defaultdict(list)
        for path in sources.paths:
            if path.endswith((".c", ".sed")) and not is_product_c(path):
                text = (sources.top / path).read_text(errors="replace")
                for name in set(DEFINED.findall(text)):
                    self.homes[os.path.basename(path), name].append(path)
                if not any(function_name(outer) for _, outer in statements(c_tokens(text))):
                    self.uncounted[os.path.dirname(path)].append(path)

    def command(self, command: list[str]) -> list[str]:
        """Forgets the last test, and returns the command line that runs the next one here."""
        shutil.rmtree(self.counters, ignore_errors=True)
        self.counters.mkdir()
        self.counters.chmod(0o777)
        # Python would not read a module that it has compiled.
        for cache in list(self.copy.rglob("__pycache__")):
            shutil.rmtree(cache)
        for path in (*self.sources.paths, *self.sources.folders):
            os.utime(self.copy / path, ns=(0, (self.copy / path).stat().st_mtime_ns))
        return ["unshare", "--mount", "sh", "-c", ENTER, "sh", str(self.sources.top), str(self.copy), str(self.counters), *command]

    def files(self) -> list[str]:
        """The product's C counts only where it runs, and not where it is compiled or searched."""
        read = [path for path in (*self.sources.paths, *self.sources.folders) if (self.copy / path).stat().st_atime_ns]
        if not read:
            raise Unmeasurable(f"the file system of {self.copy} keeps no times of access: mount it without noatime")
        return [path for path in read if not is_product_c(path) and not NOT_RECORDED.fullmatch(path)]

    def functions(self) -> Reach:
        """A C file of the tests counts as a whole. Programs that another build has made are passed over."""
        programs = programs_in(self.build)
        counted: dict[Path, list[array.array[int]]] = defaultdict(list)
        # Each boot of a whole machine has a folder of its own.
        for file in self.counters.rglob("*"):
            if file.name in programs:
                content = file.read_bytes()
                counted[programs[file.name]].append(array.array("Q", content[:len(content) // COUNTER_SIZE * COUNTER_SIZE]))
        taken: dict[tuple[str, str], set[int]] = defaultdict(set)
        for program, copies in counted.items():
            for file, name, begin, end in counters_of(program):
                for counts in copies:
                    if any(part := counts[begin:end]):
                        taken[file, name].update(i for i, count in enumerate(part) if count)
        reach: Reach = defaultdict(dict)
        for (file, name), branches in taken.items():
            for path in self.homes.get((file, name)) or self.homes.get(("", name), []):
                piece, depth = (name, len(branches)) if is_product_c(path) else (WHOLE, 1)
                reach[path][piece] = max(reach[path].get(piece, 0), depth)
        for folder in {os.path.dirname(path) for path in reach}:
            reach.update({path: {WHOLE: 1} for path in self.uncounted[folder]})
        return reach

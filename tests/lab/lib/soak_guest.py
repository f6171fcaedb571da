# SPDX-License-Identifier: GPL-2.0-or-later
"""The guests of a soak: their CPU masks, and what their ticks prove."""
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

import idle_guest
from benchlib import Lab, Tail, wait_for
from soak_lab import NODES

TICK_LOG2_S = -4
# Bits of ECX in CPUID leaf 1 that tell the generations apart.
FLAGS = {"popcnt": 23, "avx": 28, "fma": 12}


@dataclass
class Mask:
    name: str
    shows: set[str]
    nodes: list[str]  # that are new enough


# clusterd computes the first two from cpu=. The others are in the definition: cpu= accepts no model that QEMU emulates in part.
MASKS = [Mask("cluster", {"popcnt"}, NODES), Mask("2008r2", set(), NODES),
         Mask("Opteron_G4", {"popcnt", "avx"}, NODES[1:]), Mask("Opteron_G5", {"popcnt", "avx", "fma"}, NODES[2:])]


class Tick(NamedTuple):
    ms: int
    node: str
    port: str
    boot: str
    number: int
    flags: str


def parse(line: str) -> Tick:
    ms, address, _, boot, _, number, _, port, flags = line.split(maxsplit=8)
    return Tick(int(ms), "n" + address.rsplit(".", 1)[1], port, boot, int(number), flags)


def add(lab: Lab, name: str, mask: Mask, cpus: dict[str, str]) -> "Guest":
    cpu = f"<cpu mode='custom'>{cpus[mask.name]}</cpu>" if mask.name in cpus else ""
    # A planted node would start a guest that its real counterpart could not.
    lab.ctl("vm", "add", "-", "--set", f"prefer={','.join(mask.nodes)}" if cpu else f"cpu={mask.name}",
            text=idle_guest.make(lab.dir, name, tick_log2_s=TICK_LOG2_S, more=cpu, cpuid=True))
    return Guest(name, mask, Tail(lab.tick_log(name)))


class Guest:
    def __init__(self, name: str, mask: Mask, log: Tail) -> None:
        self.name, self.mask, self.log = name, mask, log
        self.last = parse(wait_for(f"{name} ticks", log.lines)[-1])
        self.expected_on = ""  # the node on which one new process may take over
        self.silence_ms = 0

    def shown(self) -> set[str]:
        return {name for name, bit in FLAGS.items() if int(self.last.flags.split()[0], 16) >> bit & 1}

    def listen(self) -> Iterator[str]:
        """Reads the new ticks, and yields what is wrong with them."""
        for tick in map(parse, self.log.lines()):
            last, self.last = self.last, tick
            self.silence_ms = max(self.silence_ms, tick.ms - last.ms)
            is_other = (tick.node, tick.port) != (last.node, last.port)
            if tick.boot != last.boot:
                yield f"{self.name} was booted again, on {tick.node}"
            elif tick.number <= last.number or (is_other and tick.node != self.expected_on):
                yield f"{self.name} ran twice, on {last.node} and {tick.node}"
            elif tick.flags != last.flags:
                yield f"the CPU flags of {self.name} changed from {last.flags} to {tick.flags} on {tick.node}"
            if is_other:
                self.expected_on = ""

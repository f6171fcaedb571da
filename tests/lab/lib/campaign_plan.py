# SPDX-License-Identifier: GPL-2.0-or-later
"""What a campaign of migrations will do: a pure function of its seed.

Each move is drawn by itself, from the seed and its number, so that it stays the same however many there
are, and can be repeated alone. Nodes are named by their part in the move: where a guest is by then
depends on how the moves before it ended.
"""
import random
from dataclasses import dataclass, replace

LIVE = ("copying", "go", "resuming", "run")
QUICK = ("saving", "saved", "restoring", "consumed", "run")
SOURCE, DESTINATION = "source", "destination"
BOTH = (SOURCE, DESTINATION)

# What is killed with SIGKILL, the plug of a node included.
KILLED = ("qemu", "libvirtd", "agent", "clusterd", "node")
# What is done to packets, by the node that is named: all of its own, or TCP to and from the other node
# of the move. Corosync speaks UDP, so with the latter the cluster stays whole.
UNPLUGGED = ("unplugged", "deaf")
WIRE = ("wire", "one-way", "reset", "replies")

# Kind: how often, of which node, how long it may be held in ms. None: until the node was fenced.
KINDS = {
    "qemu": (4, BOTH, (0,)),
    "libvirtd": (4, BOTH, (0,)),
    "agent": (4, BOTH, (0,)),
    "clusterd": (4, BOTH, (0,)),
    "node": (2, BOTH, (0,)),
    "unplugged": (2, BOTH, (300, None)),
    "deaf": (1, BOTH, (300, None)),
    "wire": (2, (SOURCE,), (1000, 6000, 12000)),
    "one-way": (2, BOTH, (1000, 6000, 12000)),
    "reset": (2, BOTH, (300, 3000)),
    "replies": (3, (DESTINATION,), (6000, 12000)),
}
# The phases that take long are struck anywhere in them, the others as soon as they are seen. One that is
# over before that is struck at its very end.
LONG = ("copying", "saving", "restoring")
LONGEST_DELAY_MS = 1500
UNDISTURBED = 1 / 3
QUICK_SHARE = 1 / 3
SLOWED_SHARE = 1 / 8


@dataclass(frozen=True)
class Fault:
    """kind happens to the node that is where, delay_ms after the guest came to that phase."""
    kind: str
    where: str
    phase: str
    delay_ms: int
    held_ms: int | None

    def __str__(self):
        held = {None: ", until it is given up", 0: ""}.get(self.held_ms, f", for {self.held_ms} ms")
        what = {"qemu": "kill -9 of the {}'s QEMU", "libvirtd": "kill -9 of the {}'s libvirtd",
                "agent": "kill -9 of the {}'s vm agent", "clusterd": "kill -9 of the {}'s clusterd",
                "node": "the {}'s plug is pulled", "unplugged": "the {} is cut off, both ways",
                "deaf": "the {} sends and hears nothing",
                "wire": "no TCP between {} and the other, both ways",
                "one-way": "no TCP from the {} to the other", "reset": "TCP of the {} and the other is reset",
                "replies": "only the replies of the {}'s libvirtd are lost"}[self.kind]
        return f"{what.format(self.where)}, {self.delay_ms} ms after '{self.phase}' began{held}"


@dataclass(frozen=True)
class Move:
    """A guest goes so many nodes on. slowed: it is the busy one, and a copy is struck once that is slow."""
    number: int
    guest: int
    how: str
    hop: int
    fault: Fault | None
    slowed: bool = False


class Dice:
    """Of Python's, only random() is promised to give the same numbers in each version."""

    def __init__(self, *seed):
        self.random = random.Random("/".join(map(str, seed))).random

    def one_of(self, things):
        return things[int(self.random() * len(things))]


def fault(dice, how):
    kind = dice.one_of([k for k, (often, *_) in KINDS.items() for _ in range(often)])
    if how == "quick" and kind in WIRE:
        kind = dice.one_of(KILLED)  # nothing goes from node to node then
    _, nodes, held = KINDS[kind]
    where, phases = dice.one_of(nodes), LIVE if how == "live" else QUICK
    if kind == "qemu" and how == "quick":
        # While nobody holds the guest there is none.
        phases = ("saving",) if where == SOURCE else ("restoring", "consumed", "run")
    if kind in WIRE or (kind == "qemu" and how == "live" and where == SOURCE):
        phases = ("copying", "copying", "go")
    phase, delay_ms = dice.one_of(phases), 0
    if phase in LONG and dice.random() < 2 / 3:
        delay_ms = int(dice.random() * LONGEST_DELAY_MS)
    return Fault(kind, where, phase, delay_ms, dice.one_of(held))


def draw(seed, number, guests, slowed_share=SLOWED_SHARE):
    dice = Dice(seed, number)
    guest, hop = dice.one_of(range(guests)), dice.one_of((1, 2))
    how = "quick" if dice.random() < QUICK_SHARE else "live"
    disturbed = dice.random() >= UNDISTURBED
    if Dice(seed, number, "slowed").random() < slowed_share:
        struck = replace(fault(dice, "live"), phase="copying") if disturbed else None
        return Move(number, guests, "live", hop, struck, True)
    return Move(number, guest, how, hop, fault(dice, how) if disturbed else None)

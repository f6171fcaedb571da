# SPDX-License-Identifier: GPL-2.0-or-later
"""What each disk, snapshot and restore point must hold, kept apart from anything that the cluster says.

A content is the stamps of a disk's blocks, and a stamp is the number of the step that wrote it. A disk has a set of
contents, of which one must be true. It has more than one only after steps that overlapped, and only until it is read.
A target is never used twice in a VM, so it names one disk.
"""
import itertools

from .finding import Finding
from .guests import BLOCK, FIRST_BLOCK

BLOCKS_IN_MIB = (1 << 20) // BLOCK


class Model:
    def __init__(self):
        self.disks = {}           # by a VM's key, or by (key, snapshot) or (UUID, restore point); then by target
        self.hardware = {}        # the facts of a VM at a snapshot or restore point
        self.unconfirmed = {}     # by stamp, the target and blocks of writes that may be carried out in part, or later
        self.overgrown = set()    # (key, target) of disks that have grown although the command failed; guests see that later

    def copy(self):
        other = Model()
        other.disks = {key: dict(disks) for key, disks in self.disks.items()}
        other.hardware, other.unconfirmed, other.overgrown = self.hardware, self.unconfirmed, self.overgrown
        return other

    def include(self, key, disks):
        """These contents may be true, too."""
        mine = self.disks.setdefault(key, {})
        for target, contents in disks.items():
            mine[target] = mine.get(target, frozenset()) | contents

    def of(self, key):
        return self.disks.setdefault(key, {})

    def add(self, key, target, mib):
        self.of(key)[target] = frozenset({(0,) * (mib * BLOCKS_IN_MIB - FIRST_BLOCK)})

    def grow(self, key, target, mib):
        self.change(key, target, lambda content: content + (0,) * (mib * BLOCKS_IN_MIB))

    def write(self, key, target, block, count, stamp):
        at = block - FIRST_BLOCK
        self.change(key, target, lambda content: content[:at] + (stamp,) * count + content[at + count:])

    def doubt(self, target, block, count, stamp):
        self.unconfirmed[stamp] = target, range(block - FIRST_BLOCK, block - FIRST_BLOCK + count)

    def change(self, key, target, how):
        if target in self.of(key):
            self.of(key)[target] = frozenset(map(how, self.of(key)[target]))

    def take_over(self, key, source, only=None):
        self.of(key).update({target: contents for target, contents in self.of(source).items() if only in (None, target)})

    def fits(self, target, content, found):
        blocks = {stamp: blocks for stamp, (its_target, blocks) in self.unconfirmed.items() if its_target == target}
        return content == found or len(content) == len(found) and all(
            expected == stamp or at in blocks.get(stamp, ()) for at, (expected, stamp) in enumerate(zip(content, found)))

    def check(self, key, target, found, what, vm):
        if target not in self.of(key):
            raise Finding("data", f"{what} should not exist", vm)
        size = len(found) if (key[0] if isinstance(key, tuple) else key, target) in self.overgrown else 0
        fitting = [content for content in self.of(key)[target] if self.fits(target, content + (0,) * (size - len(content)), found)]
        if not fitting:
            expected = " or ".join(map(describe, self.of(key)[target]))
            raise Finding("data", f"{what} has {describe(found)}, and should have {expected}", vm)
        self.of(key)[target] = frozenset({found})


def describe(content):
    return "[" + " ".join(f"{stamp}*{len(list(run))}" for stamp, run in itertools.groupby(content)) + "]"

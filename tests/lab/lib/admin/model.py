# SPDX-License-Identifier: GPL-2.0-or-later
"""What each disk, snapshot and restore point must hold, kept apart from anything that the cluster says.

A disk has a set of contents, of which one must be true. It has more than one only after steps that overlapped, or a
write that was not confirmed, and only until it is read. A target is never used twice in a VM, so it names one disk.
"""
import copy

from campaign_oracle import Wrong

from .guests import BLOCK, SKIP, digest

MIB = 1 << 20


class Model:
    def __init__(self):
        self.disks = {}  # by UUID and target
        self.kept = {}   # the same by (UUID, "snapshot" or "point", its name)

    def copy(self):
        return copy.deepcopy(self)

    def include(self, other):
        """Whatever the other holds may be true, too."""
        for mine, theirs in ((self.disks, other.disks), (self.kept, other.kept)):
            for key, disks in theirs.items():
                for target, contents in disks.items():
                    mine.setdefault(key, {}).setdefault(target, set()).update(contents)

    def add(self, uuid, target, mib):
        self.disks.setdefault(uuid, {})[target] = {bytes(mib * MIB)}

    def grow(self, uuid, target, mib):
        self.change(uuid, target, lambda content: content + bytes(mib * MIB), True)

    def write(self, uuid, target, block, text, is_certain):
        data = f"{text}\n".encode().ljust(BLOCK, b"\0")
        self.change(uuid, target, lambda content: content[:block * BLOCK] + data + content[(block + 1) * BLOCK:],
                    is_certain)

    def change(self, uuid, target, how, is_certain):
        disks = self.disks.get(uuid, {})
        if target in disks:
            disks[target] = set(map(how, disks[target])) | (set() if is_certain else disks[target])

    def keep(self, uuid, kind, name):
        self.kept[uuid, kind, name] = copy.deepcopy(self.disks.get(uuid, {}))

    def bring_back(self, uuid, key, only=None):
        for target, contents in self.kept.get(key, {}).items():
            if only in (None, target):
                self.disks.setdefault(uuid, {})[target] = set(contents)

    def check(self, disks, target, found, what):
        """found is the digest of what was read."""
        if target not in disks:
            raise Wrong(f"{what} should not exist")
        fitting = {content for content in disks[target] if digest(content) == found}
        if not fitting:
            expected = " or ".join(map(describe, disks[target]))
            raise Wrong(f"{what} has other data than were written: expected {expected}")
        disks[target] = fitting


def describe(content):
    blocks = [content[at:at + BLOCK].rstrip(b"\0\n") for at in range(SKIP, len(content), BLOCK)]
    return f"{len(content) // MIB} MiB with [{', '.join(block.decode('ascii', 'replace') for block in blocks if block)}]"

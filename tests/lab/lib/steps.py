#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Hears the stepping guest (guest/steps.S), and judges what it has said.

    steps.py listen ADDRESS PORT FILE
    steps.py judge FILE
    steps.py disks VDA VDB      prints the step after which these raw images are

Before a revert a test sends the line "revert LOW HIGH." to the same port: the guest must go on
from a step in that range.
"""
import re
import socket
import struct
import sys

STEP = re.compile(r"([0-9a-f]{8})(?: ([0-9a-f]{8}))?\.")
BLOCKS, FIRST, SECTOR = 8192, 128, 512
REVERT = re.compile(r"revert (\d+) (\d+)\.")


def listen(address: str, port: int, path: str) -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as wire:
        # Each letter is a datagram, and none may be dropped while this waits for a processor.
        wire.setsockopt(socket.SOL_SOCKET, getattr(socket, "SO_RCVBUFFORCE", 33), 64 << 20)
        wire.bind((address, port))
        with open(path, "ab", buffering=0) as log:
            while True:
                log.write(wire.recv(100))


def judge(lines: list[str]) -> str:
    """The first fault; "" if there is none."""
    low, high = 0, None
    for line in lines:
        if revert := REVERT.fullmatch(line):
            low, high = int(revert[1]), int(revert[2])
        elif step := STEP.fullmatch(line):
            number = int(step[1], 16)
            if step[2] and int(step[2], 16):
                return f"a boot found {int(step[2], 16)} blocks that are not as after step {number}"
            if number < low:
                return f"the guest went on from step {number}, and had flushed step {low}"
            if high is not None and number > high:
                return f"the guest went on from step {number}, and was reverted to {high} at most"
            low, high = number, None
    return ""


def step_of_disks(paths: list[str]) -> int:
    """Ends the program if they show no one moment."""
    found = [0] * (2 * BLOCKS)
    for number, path in enumerate(paths):
        with open(path, "rb") as disk:
            disk.seek(FIRST * SECTOR)
            found[number::2] = [block[0] for block in struct.iter_unpack("<I508x", disk.read(BLOCKS * SECTOR))]
    last = max(found)
    wrong = sum(step != max(0, last - (last - place) % len(found)) for place, step in enumerate(found))
    if wrong:
        sys.exit(f"{wrong} blocks are not as after step {last}")
    return last


def main() -> None:
    if sys.argv[1] == "disks":
        print(step_of_disks(sys.argv[2:]))
        return
    if sys.argv[1] == "listen":
        listen(sys.argv[2], int(sys.argv[3]), sys.argv[4])
    with open(sys.argv[2], encoding="ascii", errors="replace") as log:
        sys.exit(judge(log.read().split("\n")) or None)


if __name__ == "__main__":
    main()

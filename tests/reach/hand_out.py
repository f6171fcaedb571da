#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""hand_out.py FROM TO: keeps copying the counters of a whole machine to the machine around it, which cannot share its pages."""

import os
import sys
import time
from pathlib import Path

source, target = map(Path, sys.argv[1:])
target.mkdir()
while True:
    time.sleep(5)
    for counters in source.iterdir():
        # The node may lose its power at any moment, so the last copy is overwritten and never emptied.
        with open(os.open(target / counters.name, os.O_WRONLY | os.O_CREAT), "wb") as copy:
            copy.write(counters.read_bytes())

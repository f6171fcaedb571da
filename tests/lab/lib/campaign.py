# SPDX-License-Identifier: GPL-2.0-or-later
"""What all campaigns have: a lab with guests, which must be well again after whatever is done to it."""
import time

from benchlib import now_ms, say, wait_for
from campaign_faults import let_go
from campaign_oracle import Oracle, Wrong

NODES = ["n1", "n2", "n3"]
# About ten times what anything here should take.
LIMIT_S = 300
LONG_S = 10
# So many deaths in so short a time are the campaign's doing, and nothing to give up for.
PATIENT = {"restart.tries_total": "1000", "restart.settle_s": "10", "fence.budget": "64"}


class Campaign:
    def __init__(self, lab, guests, settings):
        self.lab = lab
        self.guests = [f"campaign{number + 1}" for number in range(guests)]
        self.oracle = Oracle(lab, self.guests, NODES)
        self.wanted, self.settings = {**PATIENT, **settings}, {}

    def shape_of(self, _guest: str) -> tuple[str, str]:
        """Returns the memory in MiB, and the options of the kernel."""
        return "96", "tick.interval_ms=50"

    def set_up(self):
        begun = now_ms()
        self.settings = self.lab.change(self.wanted)
        for guest in self.guests:
            # Shareable: without it QEMU's lock, which works here as all nodes have one kernel, would keep a
            # second copy from its disk. It is the cluster that must.
            xml = self.lab.run("guest", "--shareable", guest, *self.shape_of(guest))
            self.lab.ctl("vm", "add", "-", "--no-wait", text=xml)
        for guest in self.guests:
            self.lab.wait_ticks(guest, begun)
        self.settle("n1")

    def clean_up(self):
        for guest in self.guests:
            self.lab.ctl("vm", "stop", guest, "--force")
            self.lab.ctl("vm", "remove", guest)
        self.lab.change(self.settings)
        wait_for("no QEMU process is left", lambda: not self.oracle.qemus())
        self.agree()

    def agree(self):
        self.wait_until_not(self.oracle.different, "the nodes have different records")

    def unsettled(self, via):
        """Starts nodes again that were fenced; what is not well yet, or ""."""
        why = self.oracle.unsettled(via)
        for node in NODES:
            if why and not self.lab.is_on(node) and let_go(self.lab, via, node):
                self.lab.run("start", node)
        return why

    def settle(self, via):
        """Waits until all is well."""
        self.wait_until_not(lambda: self.unsettled(via), f"not settled after {LIMIT_S} s")

    @staticmethod
    def wait_until_not(wrong, what):
        """Until that has nothing to say; what it says for long is told."""
        begun = time.monotonic()
        told = begun + LONG_S
        while why := wrong():
            now = time.monotonic()
            if now > begun + LIMIT_S:
                raise Wrong(f"{what}: {why}")
            if now > told:
                say(f"   after {now - begun:.0f} s: {why}")
                told = now + LONG_S
            time.sleep(0.05)

# SPDX-License-Identifier: GPL-2.0-or-later
"""What must hold after each move of a campaign, whatever was done to it."""
import re
import subprocess

from benchlib import Tail, wait_for
from campaign_faults import fenced_by
from campaign_plan import SOURCE, UNPLUGGED
from query import Query

# A report was under way when its node was struck.
RACE_MS = 1000
# The events that tell why memory is gone.
TOLD = Query("vm.ended-on,vm.ended-migrating,vm.ended-arriving,vm.copy-given-up,vm.was-on,vm.two-copies,"
             "vm.cold-start,vm.not-started")
FENCED = Query("fence.begun")
CRASH = re.compile(r"^clusterd, pid \d+, ended with status (?!0$|137$|143$)|[Aa]ssertion|Sanitizer|runtime error:"
                   r"|signal[ =](4|6|7|8|11)\b|SIG(ABRT|SEGV|BUS|ILL|FPE)|set aside|store damaged")


class Wrong(Exception):
    """A sentence that says what does not hold."""


def may_lose_live(fault, node_lost, before):
    """migrate/README.md, "Live migration": before(mark) is whether that was not on record yet."""
    if fault.where == SOURCE:
        # No copy may run unless the source reports that the guest stayed paused there. It cannot if it, or the
        # agent that knew, is gone. libvirtd knows that it ended the guest after a complete migration,
        # but says so only later.
        if node_lost or fault.kind in ("qemu", "agent", "clusterd"):
            return before("source gone")
        return fault.kind == "libvirtd" and not before("ready") and before("source gone")
    # The copy is the guest from the moment when it is complete and the source was told to hand over.
    # Until then the source has it.
    return (node_lost or fault.kind == "qemu") and not before("ready")


def may_lose_quick(fault, node_lost, before):
    """The same, "Quick migration": while it is in the image, it is in no danger."""
    if not node_lost and fault.kind != "qemu":
        return False
    if fault.where == SOURCE:
        return before("saved")
    return not before("restored")


def may_lose(move, struck, marks, fenced):
    """
    Whether the fault may cost the guest that is moved its memory, by the marks that the cluster made on the
    way: what was on record when it was struck. A mark is set a little before its commit, and a report that
    was under way still counts: for so long both answers are right.
    """
    fault = move.fault
    if not fault or not struck:
        return False
    node_lost = fault.kind == "node" or (fault.kind in UNPLUGGED and fenced)
    rule = may_lose_live if move.how == "live" else may_lose_quick
    return any(rule(fault, node_lost, lambda mark, at=at: marks.get(mark, float("inf")) > at)
               for at in (struck.from_ms - RACE_MS, struck.to_ms + RACE_MS))


class Oracle:
    """Watches a lab from outside. It judges each move by what has happened since the last begin()."""

    def __init__(self, lab, guests, nodes):
        self.lab, self.guests, self.nodes = lab, guests, nodes
        self.heard = {guest: Tail(lab.tick_log(guest)) for guest in guests}
        self.logs = [Tail(lab.dir / "nodes" / node / log) for node in nodes
                     for log in ("console.log", "var/log/clusterd.log")]
        self.boot = {}   # by guest: the one that is to go on
        self.ticks = {}  # by guest: those of this move
        self.since_ms, self.first_event = 0, 0

    def hear(self):
        """(ms of arrival, boot, node) of each tick."""
        for guest in self.guests:
            for line in self.heard[guest].lines():
                words = line.split()
                self.ticks[guest].append((int(words[0]), words[3], "n" + words[1].rsplit(".", 1)[1]))

    def begin(self, via):
        self.ticks = {guest: self.ticks.get(guest, [])[-1:] for guest in self.guests}
        self.hear()
        self.ticks = {guest: ticks[-1:] for guest, ticks in self.ticks.items()}
        self.boot = {guest: ticks[-1][1] for guest, ticks in self.ticks.items()}
        self.since_ms = min(ticks[-1][0] for ticks in self.ticks.values())
        self.first_event = self.lab.last_event(via)
        for log in self.logs:
            log.lines()

    def gap_ms(self, guest):
        """The longest silence within a boot."""
        ticks = self.ticks[guest]
        return max([b[0] - a[0] for a, b in zip(ticks, ticks[1:]) if a[1] == b[1]] + [0])

    def judge(self, via, move, struck, marks, struck_node, was_there):
        """The guests whose memory was lost; was_there: the other ones on the node that was struck."""
        self.hear()
        events = self.lab.events(via, self.first_event)
        fenced = self.fenced(events)
        self.nobody_ran_twice()
        self.no_wrong_fence(events, fenced - ({struck_node} if struck and fenced_by(move.fault) else set()))
        self.no_crash()
        lost = [guest for guest in self.guests if any(tick[1] != self.boot[guest] for tick in self.ticks[guest])]
        for guest in lost:
            if guest == self.guests[move.guest]:
                explained = may_lose(move, struck, marks, bool(fenced))
            else:
                explained = guest in was_there and struck_node in fenced
            warnings = [e for e in events if e["subject"] == f"vm {guest}" and e["severity"] != "info"]
            told = [e["text"] for e in warnings]
            if not explained:
                raise Wrong(f"{guest} lost its memory, which this fault cannot explain; events: {told}")
            if not TOLD.among(warnings):
                raise Wrong(f"{guest} lost its memory, and no event says why; events: {told}")
        return lost

    @staticmethod
    def fenced(events):
        return {e["subject"].removeprefix("node ") for e in FENCED.among(events)}

    def nobody_ran_twice(self):
        for guest in self.guests:
            try:
                self.lab.writers(guest, self.since_ms)
            except subprocess.CalledProcessError as error:
                raise Wrong(f"{guest} ran twice at the same time: {error.stdout.strip()}") from error

    @staticmethod
    def no_wrong_fence(events, wrong):
        for node in wrong:
            texts = [e["text"] for e in events if e["subject"] == f"node {node}"]
            raise Wrong(f"{node} was fenced, which this fault cannot explain; events: {texts}")

    def no_crash(self):
        for log in self.logs:
            for line in log.lines():
                if CRASH.search(line):
                    raise Wrong(f"{log.path.relative_to(self.lab.dir)}: {line}")

    # ------------------------------------------------------------ settled again

    def qemus(self):
        """(guest, node) of each QEMU process of the lab."""
        found = []
        for node in self.nodes:
            said = subprocess.run(self.lab.enter(node, "ps", "ax", "-o", "args="), capture_output=True,
                                  text=True, check=False).stdout
            found += [(name, node) for name in re.findall(r"^\S*qemu-system\S* -name guest=([^,]+),", said, re.M)]
        return sorted(found)

    def unsettled(self, via):
        """Why the cluster is not at rest with all guests running; "" when it is."""
        for node in self.nodes:
            if not self.lab.is_on(node):
                return f"{node} is off"
            if not self.lab.node_up(node, via):
                return f"{node} is not ready"
        under_way = self.lab.ask(via, do="status")["operations"]
        if under_way:
            return f"under way: {under_way[0]['kind']} of {under_way[0]['subject']}"
        vms = self.lab.vms(via)
        for guest in self.guests:
            if (vms[guest]["state"], vms[guest]["phase"]) != ("running", "run"):
                return f"{guest} is {vms[guest]['state']} ({vms[guest]['phase']}): {vms[guest]['detail']}"
        return self.silent() or self.left_over(vms)

    def silent(self):
        before = {guest: self.lab.tick_log(guest).stat().st_size for guest in self.guests}
        try:
            for guest in self.guests:
                wait_for("", lambda name=guest: self.lab.tick_log(name).stat().st_size > before[name], 5)
        except TimeoutError:
            return f"{guest} does not tick"
        return ""

    def left_over(self, vms):
        wanted = sorted((guest, vms[guest]["owner_name"]) for guest in self.guests)
        seen = self.qemus()
        return "" if seen == wanted else f"QEMU processes are {seen}, the records say {wanted}"

    def different(self):
        """Names the records in which two nodes differ, or returns ""."""
        views = {}
        for node in self.nodes:
            views[node] = {what: self.lab.ask(node, do=what) for what in ("vms", "settings", "fences", "volumes")}
            for vm in views[node]["vms"]:
                del vm["load"]  # what nodes have heard of each other lately is no record
        first = self.nodes[0]
        for node in self.nodes[1:]:
            for what, seen in views[node].items():
                if seen != views[first][what]:
                    return f"{what} on {node} and on {first}"
        return ""

# SPDX-License-Identifier: GPL-2.0-or-later
"""One part of a soak. Each guest moves on its own, so that the other nodes stay busy while one recovers from a fault."""
import argparse
import math
import time
from collections import defaultdict, deque
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

import node_costs
import soak_guest
from benchlib import LIMIT_S, Refused, Tail, median, now_ms, say, wait_for
from campaign_faults import Kill, arm
from campaign_oracle import CRASH, Wrong
from campaign_plan import SOURCE, Dice, Fault
from query import Query
from soak_guest import MASKS, Guest
from soak_lab import NODES, SoakLab, at_once
from soak_tally import Tally

FAULTS = ("clusterd", "agent", "libvirtd", "reset")
TOO_OLD = Query("place.not-there,vm.node-unfit", "why:vm.node-lacks-cpu-features")
TOO_OLD_SHARE = 0.1
POLL_S, SAVE_S, RESET_MS = 0.1, 5, 300
FINDINGS_IN_PART = 20
LONG_SILENCE_MS, LONG_SILENCES_IN_PART = 2000, 20
# The last 10000 entries of the log, 5000 events and 1000 operations are kept.
RECORDS_KIB, RECORDS_FULL_AFTER = 32, 2500
# Kept ready by the allocator, or touched once.
SLACK_KIB, MOVE_KIB = 1024, 0.5
GROWTH_NEEDS_MOVES = 1000


@dataclass
class Strike:
    kind: str
    node: str
    other: str  # the far end of the connections that are reset
    at_ms: float = math.inf

    def concerns(self, *nodes: str) -> bool:
        return self.node in nodes and (self.kind != "reset" or self.other in nodes)


@dataclass
class Move:
    guest: Guest
    source: str
    to: str
    number: int
    asked_ms: float = field(default_factory=now_ms)
    strikes: list[Strike] = field(default_factory=list)
    operation: dict | None = None  # once it has ended
    has_finding: bool = False
    silence_at_rest_ms: int = 0  # the longest of any guest that did not move meanwhile


class Soak:
    def __init__(self, lab: SoakLab, tally: Tally, options: argparse.Namespace) -> None:
        self.lab, self.tally, self.options, self.part = lab, tally, options, tally.parts[-1]
        self.how = "quick" if options.quick else "live"
        self.dice = Dice(options.seed, len(tally.parts))
        self.resting: list[Guest] = []
        self.moves: list[Move] = []
        self.strike: Strike | None = None
        self.recovery: Future[None] = Future()
        self.striker = ThreadPoolExecutor(1)
        self.story: deque[str] = deque(maxlen=2000)
        self.sizes: dict[str, list[int]] = defaultdict(list)
        self.pids: dict[str, int] = {}
        self.logs = [Tail(lab.dir / "nodes" / node / log) for node in NODES
                     for log in ("console.log", "var/log/clusterd.log", "var/log/libvirtd.log")]

    def prepare(self) -> None:
        cpus = self.lab.plant_generations()
        # Several at once on a few processors end with a longer pause than one alone. None waits in the queue, where a
        # fault would mean nothing to it.
        self.lab.change({"migration.max_blackout_ms": 60000, "migration.parallel": 16})
        self.resting = at_once(lambda at: soak_guest.add(self.lab, f"soak{at}", MASKS[at % len(MASKS)], cpus), range(self.options.guests))
        for guest in self.resting:
            if guest.shown() != guest.mask.shows:
                raise Wrong(f"{guest.name} with the mask {guest.mask.name} sees {guest.shown()}, not {guest.mask.shows}")
        self.pids = node_costs.processes(self.lab, "n1")

    def note(self, text: str) -> None:
        self.story.append(f"{now_ms():.0f} {time.strftime('%T')} {text}\n")

    def found(self, text: str) -> None:
        say(f"FINDING: {text}")
        self.record(self.part.findings, text, "")

    def record(self, entries: list[dict[str, str]], text: str, suffix: str) -> None:
        self.note(text)
        entry = {"at": time.strftime("%F %T"), "text": text}
        entries.append(entry)
        self.tally.save()
        archive = Path(f"{self.tally.path}.findings/{len(self.tally.parts)}-{len(entries)}{suffix}.tar.gz")
        self.lab.keep_evidence(archive, "".join(self.story))
        entry["evidence"] = str(archive)

    # ------------------------------------------------------------ moves

    def ask_move(self, guest: Guest, to: str) -> int:
        move = {"name": guest.name, "to": int(to[1:]), "how": self.how}
        return int(self.lab.ask("n1", do="command", command={"vm_move": move})["op"])

    def try_too_old(self, guest: Guest, to: str) -> None:
        try:
            self.ask_move(guest, to)
        except Refused as refusal:
            if not TOO_OLD.matches(refusal.error):
                raise
            self.part.counts["refused for an old CPU"] += 1
        else:
            raise Wrong(f"{to} is too old for {guest.name} with the mask {guest.mask.name}, but the move was accepted")

    def begin(self, guest: Guest) -> None:
        source = guest.last.node
        others = [node for node in NODES if node != source and not (self.strike and self.strike.concerns(source, node))]
        fit, old = [n for n in others if n in guest.mask.nodes], [n for n in others if n not in guest.mask.nodes]
        if not fit:
            return
        to = self.dice.one_of(fit)
        try:
            if old and source in guest.mask.nodes and self.dice.random() < TOO_OLD_SHARE:
                self.try_too_old(guest, self.dice.one_of(old))
            self.moves.append(Move(guest, source, to, self.ask_move(guest, to)))
        except Refused as refusal:
            self.found(f"a move of {guest.name} from {source} was refused: {refusal}")
            return
        self.note(f"operation {self.moves[-1].number}: {guest.name} from {source} to {to}")
        self.resting.remove(guest)
        guest.expected_on, guest.silence_ms = to, 0

    def unsettled(self, move: Move, vm: dict) -> str:
        """Returns why the move is not over, or ""."""
        guest = move.guest
        if not move.operation and vm["op"] != move.number:
            operation = self.lab.ask("n1", do="operation", operation=move.number)
            move.operation = operation if operation["outcome"] != "running" else None
        if not move.operation or vm["op"] or vm["state"] != "running":
            return f"it is {vm['state']}: {vm['detail']}"
        if guest.last.ms <= move.operation["ended_ms"] or guest.last.node != vm["owner_name"]:
            return f"it does not tick on {vm['owner_name']}"
        if move.strikes or move.operation["outcome"] != "done":
            if self.strike in move.strikes:
                return "its node has not recovered"
            if (holders := self.lab.holders(guest.name)) != [guest.last.node]:
                return f"it has domains or processes on {holders}"
        return ""

    def count(self, move: Move, operation: dict) -> None:
        part, guest, is_done = self.part, move.guest, operation["outcome"] == "done"
        hit = next((one for one in move.strikes if one.at_ms < operation["ended_ms"]), None)
        if hit:
            part.counts["struck"] += 1
            part.struck[f"{hit.kind} at the {'source' if hit.node == move.source else 'destination'}"] += 1
        if move.has_finding:
            return
        if operation["kind"] != self.how or guest.last.node != (move.to if is_done else move.source) or not (is_done or hit):
            self.found(f"operation {move.number} ({operation['kind']}, {move.source} to {move.to}, faults: {move.strikes}) is "
                       f"{operation['outcome']}, and {guest.name} runs on {guest.last.node}: {operation['text']}")
            return
        part.counts[f"completed {self.how}" if is_done else "aborted by a fault"] += 1
        part.measure(f"{self.how} duration{' with a fault' if hit else ''}", operation["ended_ms"] - operation["begun_ms"])
        part.measure(f"{self.how} silence{' with a fault' if hit else ''}", guest.silence_ms)
        if not (hit or self.options.quick) and guest.silence_ms > LONG_SILENCE_MS and len(part.long_silences) < LONG_SILENCES_IN_PART:
            self.record(part.long_silences, f"operation {move.number} ({move.source} to {move.to}) silenced {guest.name} for "
                        f"{guest.silence_ms} ms; guests at rest were silent for {move.silence_at_rest_ms} ms", "-silence")
        if is_done:
            part.pairs[f"{move.source} to {move.to}"] += 1
            part.masks[f"{guest.mask.name}: {guest.last.flags}"] += 1

    def follow(self, vms: dict[str, dict]) -> None:
        for guest in self.resting:
            guest.silence_ms = 0
            if wrong := list(guest.listen()):
                self.found(f"at rest, {'; '.join(dict.fromkeys(wrong))}")
            elif now_ms() > guest.last.ms + LIMIT_S * 1000:
                raise Wrong(f"at rest, {guest.name} has been silent for {LIMIT_S} s")
        at_rest_ms = max((guest.silence_ms for guest in self.resting), default=0)
        for move in list(self.moves):
            move.silence_at_rest_ms = max(move.silence_at_rest_ms, at_rest_ms)
            if wrong := list(move.guest.listen()):
                move.has_finding = True
                self.found(f"in operation {move.number} (faults: {move.strikes}), {'; '.join(dict.fromkeys(wrong))}")
            why = self.unsettled(move, vms[move.guest.name])
            if move.operation and not why:
                self.count(move, move.operation)
                self.moves.remove(move)
                self.resting.append(move.guest)
                move.guest.expected_on = ""
            elif now_ms() > move.asked_ms + LIMIT_S * 1000:
                raise Wrong(f"{move.guest.name} needs help {LIMIT_S} s after operation {move.number} began "
                            f"({move.source} to {move.to}, faults: {move.strikes}): {why}")

    # ------------------------------------------------------------ faults

    def strike_and_wait(self, strike: Strike) -> None:
        """Runs in a thread. The node's supervisors start a killed service again, as systemd would."""
        armed = arm(self.lab, Fault(strike.kind, SOURCE, "", 0, RESET_MS), None, strike.node, strike.other, "n1")
        victim = armed.find() if isinstance(armed, Kill) else None
        try:
            strike.at_ms = now_ms()
            if not armed.strike():
                raise Wrong(f"{strike.node} has no {strike.kind} to kill")
        finally:
            armed.heal()
        # Until the cluster has heard of the death, the node still looks well.
        if victim:
            wait_for(f"{strike.node} has a new {strike.kind}", lambda: armed.find() not in (None, victim), pause_s=2 * POLL_S)
        wait_for(f"{strike.node} recovers from {strike}", lambda: self.lab.is_well(strike.node), pause_s=2 * POLL_S)

    def is_fault_due(self) -> bool:
        counts = self.part.counts
        struck = counts["struck"] + sum(bool(move.strikes) for move in self.moves)
        return struck * 100 < (counts[f"completed {self.how}"] + counts["aborted by a fault"]) * self.options.faults

    def disturb(self) -> None:
        """Spares n1, whose processes and store must level off. A move that a fault has struck recovers without a second one."""
        under_way = [move for move in self.moves if not move.operation]
        ends = [pair for move in under_way for pair in ((move.source, move.to), (move.to, move.source)) if pair[0] != "n1"]
        if not ends:
            return
        kinds = self.options.kinds
        strike = Strike(kinds[sum(self.part.faults.values()) % len(kinds)], *self.dice.one_of(ends))
        concerned = [move for move in self.moves if strike.concerns(move.source, move.to)]
        if any(move.strikes for move in concerned):
            return
        for move in concerned:
            move.strikes.append(strike)
        self.note(f"fault: {strike.kind} on {strike.node}")
        self.part.faults[strike.kind] += 1
        self.strike, self.recovery = strike, self.striker.submit(self.strike_and_wait, strike)

    # ------------------------------------------------------------ the nodes

    def inspect_nodes(self) -> None:
        for log in self.logs:
            lines = log.lines()
            self.part.counts["stale domains that clusterd removed"] += sum("libvirt-repair removed" in line for line in lines)
            if crash := next(filter(CRASH.search, lines), None):
                self.found(f"{log.path.relative_to(self.lab.dir)}: {crash}")
        if off := [node for node in NODES if not self.lab.is_on(node)]:
            raise Wrong(f"{off[0]} was powered off")
        self.lab.trim_logs()
        self.sizes["clusterd store_kib"].append(node_costs.store_kib(self.lab, "n1"))
        for name, pid in self.pids.items():
            for key, size in node_costs.size_of(pid).items():
                self.sizes[f"{name} {key}"].append(size)
        self.part.n1_by_quarter = {name: [median(sizes[len(sizes) * at // 4:len(sizes) * (at + 1) // 4 + 1]) for at in range(4)]
                                   for name, sizes in self.sizes.items()}

    def grows_for_ever(self, name: str) -> bool:
        _, second, third, last = self.part.n1_by_quarter[name]
        done = self.part.counts[f"completed {self.how}"]
        filling = max(0, min(done / 2, RECORDS_FULL_AFTER - done * 3 / 8)) if name.startswith("clusterd ") else 0
        allowed = 4 * self.options.parallel if name.endswith("fds") else SLACK_KIB + filling * RECORDS_KIB + done / 2 * MOVE_KIB
        # Shared buffers count as resident once they are touched.
        return done >= GROWTH_NEEDS_MOVES and not name.endswith("rss_kib") and second < third < last and last - second > allowed

    # ------------------------------------------------------------ the whole

    def step(self, is_ending: bool) -> None:
        if self.strike and self.recovery.done():
            self.recovery.result()
            self.note(f"{self.strike.node} has recovered")
            self.part.measure(f"recovery from {self.strike.kind}", round(now_ms() - self.strike.at_ms))
            self.strike = None
        self.follow({vm["name"]: vm for vm in self.lab.ask("n1", do="vms", brief=True)})
        wanted = 0 if is_ending else self.options.migrations - self.tally.count(f"completed {self.how}")
        for guest in list(self.resting):
            if len(self.moves) < wanted and sum(not move.strikes for move in self.moves) < self.options.parallel:
                self.begin(guest)
        # A random pause, so that faults meet migrations of every age.
        time.sleep(2 * POLL_S * self.dice.random())
        if wanted and not self.strike and self.is_fault_due():
            self.disturb()

    def run(self, reason_to_end: Callable[[], str]) -> str:
        """Returns why it has ended."""
        begun = saved = told = time.monotonic()
        while not (reason := reason_to_end()) or self.moves or self.strike:
            self.step(bool(reason))
            now = time.monotonic()
            self.part.seconds = now - begun
            if len(self.part.findings) >= FINDINGS_IN_PART:
                return "too many findings"
            if now > saved + SAVE_S:
                saved = now
                self.inspect_nodes()
                self.tally.save()
            if now > told + 60:
                told = now
                done = self.part.counts[f"completed {self.how}"]
                say(f"{done} migrations in this part, {done / self.part.seconds:.1f} a second")
        for guest in self.resting:
            wait_for(f"only one node holds {guest.name}", lambda: self.lab.holders(guest.name) == [guest.last.node], pause_s=POLL_S)
        self.inspect_nodes()
        for name in filter(self.grows_for_ever, self.sizes):
            self.found(f"{name} on n1 grows in each quarter: {self.part.n1_by_quarter[name]}")
        return reason

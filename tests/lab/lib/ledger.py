#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of the Debian guest's PostgreSQL, and the judge of its transactions.

    ledger.py ask ADDRESS SQL             prints the rows of the answer
    ledger.py commit ADDRESS LOG          commits until its one connection breaks
    ledger.py judge ADDRESS LOG LOW HIGH  fails if the database lacks an acknowledged transaction up
                                          to number LOW, or has one that was sent after number HIGH
    ledger.py clock LOG                   fails if the guest's clock was wrong at the last commit

A line of LOG is "sent NUMBER", or "acked NUMBER SENT GUEST ACKED" with the times of the client
and the guest. The client speaks the protocol itself, so that no library can connect again unseen.
"""
import hashlib
import socket
import struct
import sys
import time

PAUSE_S = 0.1
# The cluster leaves a clock alone until pauses add up to 1 s, and Linux boots with whole seconds.
CLOCK_ERROR_S = 2.0
TABLES = """create table if not exists ledger (number int primary key, content text not null);
    create table if not exists total as select 0::bigint as sum"""


class Database:
    def __init__(self, address: str) -> None:
        self.wire = socket.create_connection((address, 5432), timeout=10)
        self.wire.settimeout(None)
        self.answers = self.wire.makefile("rb")
        hello = struct.pack("!I", 3 << 16) + b"user\0postgres\0\0"
        self.wire.sendall(struct.pack("!I", len(hello) + 4) + hello)
        self.rows()

    def read(self, length: int) -> bytes:
        data = self.answers.read(length)
        if len(data) < length:
            raise ConnectionError("the guest has closed the connection")
        return data

    def rows(self) -> list[list[str]]:
        """Reads until the server is ready again. A transaction has been acknowledged then."""
        rows: list[list[str]] = []
        while True:
            kind, length = struct.unpack("!cI", self.read(5))
            body = self.read(length - 4)
            if kind == b"Z":
                return rows
            if kind == b"E":
                raise ConnectionError(*(f[1:].decode() for f in body.split(b"\0") if f[:1] == b"M"))
            if kind == b"D":
                row, at = [], 2
                while at < len(body):
                    size = max(struct.unpack_from("!i", body, at)[0], 0)
                    row.append(body[at + 4:at + 4 + size].decode())
                    at += 4 + size
                rows.append(row)

    def ask(self, sql: str) -> list[list[str]]:
        self.wire.sendall(b"Q" + struct.pack("!I", len(sql.encode()) + 5) + sql.encode() + b"\0")
        return self.rows()


def content(number: int) -> str:
    return hashlib.shake_128(str(number).encode()).hexdigest(500)


def entries(path: str, word: str) -> list[list[str]]:
    """The client may be writing the last line."""
    with open(path, encoding="ascii") as log:
        return [line.split()[1:] for line in log if line.startswith(word) and line.endswith("\n")]


def commit(address: str, path: str) -> None:
    database = Database(address)
    database.ask(TABLES)
    with open(path, "a", buffering=1, encoding="ascii") as log:
        number = len(entries(path, "sent"))
        while True:
            number += 1
            log.write(f"sent {number}\n")
            sent = time.time()
            rows = database.ask(f"""begin; insert into ledger values ({number}, '{content(number)}');
                update total set sum = sum + {number}; commit;
                select extract(epoch from clock_timestamp())""")
            log.write(f"acked {number} {sent:.3f} {float(rows[0][0]):.3f} {time.time():.3f}\n")
            time.sleep(PAUSE_S)


def judge(address: str, path: str, low: int, high: int) -> None:
    due = {int(entry[0]) for entry in entries(path, "acked") if int(entry[0]) <= low}
    if low not in due:
        sys.exit(f"transaction {low} was never acknowledged")
    # One statement sees one state, also while the client commits.
    rows = Database(address).ask("select number, md5(content) from ledger union all select 0, sum::text from total")
    found = {int(number): digest for number, digest in rows}
    total = int(found.pop(0))
    faults = {
        "lost": due - set(found),
        "too new": {n for n in found if n > high},
        "damaged": {n for n in found if found[n] != hashlib.md5(content(n).encode()).hexdigest()},
    }
    for fault, numbers in faults.items():
        if numbers:
            sys.exit(f"{len(numbers)} transactions are {fault}, from {min(numbers)} to {max(numbers)}")
    if total != sum(found):
        sys.exit(f"a transaction is half done: the total is {total}, and the rows add up to {sum(found)}")
    print(f"the database has {len(found)} transactions, among them all {len(due)} that it must have")


def clock(path: str) -> None:
    sent, guest, acked = map(float, entries(path, "acked")[-1][1:])
    # A slow answer would hide an error as large as its delay.
    if not acked - CLOCK_ERROR_S <= guest <= sent + CLOCK_ERROR_S:
        sys.exit(f"the clock is off by {guest - acked:+.2f} to {guest - sent:+.2f} s")
    print(f"the clock is right: {guest - acked:+.2f} to {guest - sent:+.2f} s")


def main() -> None:
    match sys.argv[1:]:
        case ["ask", address, sql]:
            for row in Database(address).ask(sql):
                print(*row)
        case ["commit", address, path]:
            commit(address, path)
        case ["judge", address, path, low, high]:
            judge(address, path, int(low), int(high))
        case ["clock", path]:
            clock(path)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        sys.exit(f"ledger.py: {error}")

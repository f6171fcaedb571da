# SPDX-License-Identifier: GPL-2.0-or-later
"""answer.py QUESTION=ANSWER... -- COMMAND...: runs a command at a terminal, and answers what it asks there.

A question is a pattern for the last line. All that is seen goes to stderr, and the exit is the command's.
"""

import os
import pty
import re
import sys


def converse(terminal: int, answers: list[list[str]]) -> None:
    line = ""
    while True:
        try:
            seen = os.read(terminal, 4096).decode(errors="replace")
        except OSError:
            return
        if not seen:
            return
        sys.stderr.write(seen.replace("\r", ""))
        line = (line + seen).rpartition("\n")[2]
        for question, answer in answers:
            if re.search(question, line):
                os.write(terminal, f"{answer}\n".encode())
                line = ""


def main() -> int:
    split = sys.argv.index("--")
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvp(sys.argv[split + 1], sys.argv[split + 1:])
    converse(terminal, [word.split("=", 1) for word in sys.argv[1:split]])
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


sys.exit(main())

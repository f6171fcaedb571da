# SPDX-License-Identifier: GPL-2.0-or-later
"""guide_questions.py PAGE...: the commands of these pages that only ask, one a line, without "clusterctl".

With the names that things have in the lab. Whether clusterctl understands them tells tests/unit/clusterctl/test_pages.c.
"""

import re
import sys

ASKS = re.compile(r"(?:status|headroom|validate|plan|balance|consolidate|why|why-not|what-if|settings get|events|"
                  r"(?:node|vm|fence|volume|operation|incident|cpu) (?:list|show|test|devices|baseline|check|dumpxml))\b|.* --plan\b")
# What goes on for ever, is about a file or a LUN of its own, or leaves something open.
LEFT_OUT = re.compile(r"--follow|--now|validate guests|naa\.|--html|--snapshot|[A-Z]{2}|…|\b\d+$")
NAMES = {r"\b(?:vms|data\d|fast)\b": "shared", r"\b(?:dc|app)\d\b": "db1"}

questions = set()
for path in sys.argv[1:]:
    with open(path, encoding="utf-8") as file:
        page = re.sub(r"\\\n +", " ", file.read())
    for span, line in re.findall(r"`clusterctl\s([^`]+)`|^ {4}(?:\$ )?clusterctl (.*?)(?: {3}.*| [|>&].*)?$", page, re.M):
        question = " ".join((span or line).split())
        for name, ours in NAMES.items():
            question = re.sub(name, ours, question)
        if ASKS.match(question) and not LEFT_OUT.search(question):
            questions.add(question)
print("\n".join(sorted(questions)))

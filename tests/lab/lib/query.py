# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds events and other sentences in the product's JSON by message, subject and arguments.

tests/lab/README.md explains the words of a query. Standard input is what clusterctl --json prints.

    query.py events AFTER WORD...             prints "ID TIME_MS SUBJECT: TEXT" of each match with an id above AFTER
    query.py field EXPRESSION FIELD WORD...   exits with 0 if FIELD matches in the object, or in one of the list
                                              of objects, that EXPRESSION selects from the document d

Cases poll with this program, so it imports little and parses only the rows of lib/messages/*.def that it needs.
"""
from __future__ import annotations

import json
import os
import re
import sys

MESSAGES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../lib/messages")
STRING = r'"((?:\\.|[^"\\])*)"'
PLACEHOLDER = r"\{(\w+(?:[:?](?:[^{}]|\{[^{}]*\})*)?)\}"
CONDITION = r"(?s)([a-z_0-9]+)([=~:])(.*)"


class BadQuery(Exception):
    """The query names a message or an argument that lib/messages/*.def does not have."""


def read_catalogue() -> str:
    parts = []
    for name in sorted(os.listdir(MESSAGES)):
        if name.endswith(".def") and name != "all.def":  # that has an example
            with open(os.path.join(MESSAGES, name), encoding="utf-8") as file:
                parts.append(file.read())
    return "".join(parts)


CATALOGUE = read_catalogue()


class Message:
    """A row of lib/messages/*.def. Its words of the first release and of today have {name} for each argument."""

    def __init__(self, key: str) -> None:
        row = re.search(rf'"{re.escape(key)}",\s*"([\w ]*)",((?:{STRING}|[^"])*?)\)\n(?!\t)', CATALOGUE)
        if not row:
            raise BadQuery(f"there is no message '{key}'")
        self.key, self.args = key, row[1].split()
        names, columns = iter(self.args), [""]
        for part in re.finditer(rf"\b[TN]\([^)]*\)|{STRING}|,", row[2]):
            if part[0] == ",":
                columns.append("")
            elif part[1] is None:
                columns[-1] += "{" + next(names) + "}"
            else:
                columns[-1] += re.sub(r"\\(.)", r"\1", part[1])
        self.released = columns[0].replace("%%", "%")
        self.today = columns[1] if len(columns) > 1 else self.released

    def check_arg(self, name: str) -> None:
        if name not in self.args:
            raise BadQuery(f"message '{self.key}' has no argument '{name}'")

    def args_in(self, text: str) -> dict[str, str] | None:
        """Returns the arguments if the text is this message, in the released words or in those of today."""
        for words in (self.released, self.today):
            parts = re.split(PLACEHOLDER, words)
            if found := re.fullmatch("(.*?)".join(map(re.escape, parts[::2])), text, re.S):
                return dict(zip(parts[1::2], found.groups()))
        return None


def inner_pattern(chain: list[str]) -> str:
    """JSON has only the text of a message within another one, so its row gives the pattern for that text.

    The chain is the key, any number of NAME=VALUE, and perhaps NAME:KEY with the chain of that message.
    """
    message, values = Message(chain[0]), {}
    for i, word in enumerate(chain[1:], 2):
        found = re.fullmatch(CONDITION, word)
        if not found or found[2] == "~":
            raise BadQuery(f"'{word}' is neither NAME=VALUE nor NAME:MESSAGE")
        message.check_arg(found[1])
        if found[2] == ":":
            values[found[1]] = inner_pattern([found[3], *chain[i:]]) + ".*"
            break
        values[found[1]] = re.escape(found[3])
    # {name:one|many} and {name?words} match anything.
    parts = re.split(PLACEHOLDER, message.today)
    return "".join(values.get(part, ".*") if i % 2 else re.escape(part) for i, part in enumerate(parts))


class Query:
    def __init__(self, keys: str, *words: str) -> None:
        self.messages = [] if keys == "any" else [Message(key) for key in keys.split(",")]
        self.subject = ""
        self.patterns: list[tuple[str, str]] = []
        for word in words:
            found = re.fullmatch(CONDITION, word)
            if found:
                self.add_condition(*found.groups())
            elif self.subject:
                raise BadQuery(f"'{self.subject}' and '{word}' are two subjects")
            else:
                self.subject = word

    def add_condition(self, name: str, operator: str, value: str) -> None:
        if name != "text":
            if not self.messages:
                raise BadQuery(f"'any' has no argument '{name}'")
            for message in self.messages:
                message.check_arg(name)
        if operator == "=":
            value = rf"\A{re.escape(value)}\Z"
        elif operator == ":":
            value = inner_pattern(value.split(","))
        self.patterns.append((name, value))

    def args_of(self, record: dict, field: str) -> dict | None:
        """Returns the arguments if the field has one of the messages."""
        prefix = "" if field == "text" else field + "_"
        key = record.get(prefix + "message")
        if not self.messages or any(message.key == key for message in self.messages):
            return record.get(prefix + "args", {})
        if key:
            return None
        # The first release and feature level 1 record only a text, and the health check passes on only the text.
        found = (message.args_in(record[field]) for message in self.messages)
        return next((args for args in found if args is not None), None)

    def matches(self, record: dict, field: str = "text") -> bool:
        if self.subject and record["subject"] != self.subject:
            return False
        args = self.args_of(record, field)
        if args is None:
            return False
        values = {"text": record[field], **args}
        return all(re.search(pattern, str(values.get(name, "")), re.S) for name, pattern in self.patterns)

    def among(self, events: list[dict]) -> list[dict]:
        return [event for event in events if self.matches(event)]


def print_events(after: str, *words: str) -> int:
    for event in Query(*words).among([event for event in json.load(sys.stdin) if event["id"] > int(after)]):
        print(event["id"], event["time_ms"], f"{event['subject']}: {event['text']}".replace("\n", " "))
    return 0


def check_field(expression: str, field: str, *words: str) -> int:
    query, selected = Query(*words), eval(expression, {"d": json.load(sys.stdin)})
    records = selected if isinstance(selected, list) else [selected]
    for record in records:
        print(f"{record.get(field + '_message', 'no message')}: {record[field]}")
    return 0 if any(query.matches(record, field) for record in records) else 1


if __name__ == "__main__":
    try:
        sys.exit({"events": print_events, "field": check_field}[sys.argv[1]](*sys.argv[2:]))
    except BadQuery as error:
        sys.exit(f"query.py: {error}")

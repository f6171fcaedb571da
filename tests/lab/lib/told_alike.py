#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Whether all that one version tells of a cluster another tells alike; it may tell more.

What a guest uses is measured, and each daemon that has just begun has yet to hear of it. Sentences for
people may have other words.

Each file has JSON documents, one behind the other. What differs first is said on standard error.
"""

import json
import sys
from typing import Any, Optional


LEFT_OUT = {"load", "help", "detail", "reason", "text", "warnings", "why"}


def documents(path: str) -> list[Any]:
    with open(path, encoding="utf-8") as file:
        text = file.read().strip()
    found = []
    while text:
        document, end = json.JSONDecoder().raw_decode(text)
        found.append(document)
        text = text[end:].lstrip()
    return found


def is_prose(key: str, record: dict[str, Any]) -> bool:
    """The key of a message is compared in place of its text, and of the texts in its arguments."""
    return key in LEFT_OUT or key.endswith("_reason") or key.removesuffix("_args") + "_message" in record


def difference(old: Any, new: Any, place: str = "") -> Optional[str]:
    # Version 0.2.0 did not know that a start on a directory volume waits for a file server's locks.
    if place.endswith("/outage/times/unknown") and isinstance(new, list):
        new = [part for part in new if part in old or part not in ("start", "turn", "after")]
    if isinstance(old, dict) and isinstance(new, dict):
        # The total_ms of version 0.2.0 was called a lower bound, and was none. That sum is now expected_ms.
        if "expected_ms" in new and "expected_ms" not in old:
            new = {**new, "total_ms": new["expected_ms"]}
        pairs = [(key, value, new.get(key)) for key, value in old.items() if not is_prose(key, new)]
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        pairs = [(str(i), one, other) for i, (one, other) in enumerate(zip(old, new))]
    else:
        return None if old == new else f"{place or '/'}: {old!r} and {new!r}"
    for name, one, other in pairs:
        found = difference(one, other, f"{place}/{name}")
        if found:
            return found
    return None


def main() -> None:
    found = difference(documents(sys.argv[1]), documents(sys.argv[2]))
    if found:
        sys.exit(found)


if __name__ == "__main__":
    main()

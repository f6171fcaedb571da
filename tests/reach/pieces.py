# SPDX-License-Identifier: GPL-2.0-or-later
"""Cuts the sources into the pieces that a test can reach, and gives each piece a digest that comments and layout do not change.

A piece is a function of the product, or any other file as a whole. The digest of a function includes the macros, constants,
tables and messages that it names, because these cannot be reached by themselves.
"""

import functools
import hashlib
import itertools
import re
import string
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

DIGITS = string.digits + string.ascii_letters
DIGEST_SIZE = 4  # A digest has to differ only from the others of its file.
WHOLE = ""  # The name of a piece that is a whole file.

STRING = r'''"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*\''''
C_COMMENT = re.compile(rf"({STRING})|/\*.*?\*/|//[^\n]*", re.S)
SCRIPT_COMMENT = re.compile(rf"({STRING}|`(?:\\.|[^`\\])*`)|\{{/\*(?:(?!\*/).)*\*/\}}|/\*.*?\*/|(?<![:\\])//[^\n]*", re.S)
PYTHON_COMMENT = re.compile(rf'''(?:\A|(?<=:\n)|(?<=\n\n)) *""".*?"""$|(""".*?"""|{STRING})|#[^\n]*''', re.S | re.M)
# The first line names the interpreter, and these lines of a case choose its lab.
HASH_COMMENT = re.compile(rf"(\A#!.*|^# (?:lab|build|setup): .*|{STRING})|(?:^|[ \t])#.*", re.M)
OTHER_COMMENTS = {(".m4", ".ac"): r"\bdnl\b.*", (".sql",): r"--.*", (".xml", ".html"): r"(?s)<!--.*?-->",
                  # The lists of sources and of unit tests change with most commits, and say nothing about the packages.
                  (".mk",): r"\\\n|\S+\.[ch](?!\S)|(?:unit_tests \+=\s*)?tests/unit/\S+"}
TEST_HEADER = re.compile(r'^#include "(tests/[^"]+)"', re.M)
EMBEDDED = re.compile(r'^#include "([^"]+\.\w+)\.h"', re.M)
C_TOKEN = re.compile(rf"^[ \t]*#.*|{STRING}|\w+|\S", re.M)
WORD = re.compile(r"(?<=\")[\w/]+\.def(?=\")|[A-Za-z_]\w*")
# The rows of these macros have names, with which functions refer to them.
ROW_PREFIXES = {"MESSAGE": "MSG_", "SETTING": "SET_"}
OPENING, CLOSING = frozenset("([{"), frozenset(")]}")


def is_product_c(path: str) -> bool:
    return path.endswith((".c", ".h")) and not path.startswith(("tests/", "tools/"))


def digest(text: bytes) -> str:
    number = int.from_bytes(hashlib.sha256(text).digest()[:8], "big")
    return "".join(DIGITS[number // len(DIGITS) ** i % len(DIGITS)] for i in range(DIGEST_SIZE))


def without(comments: re.Pattern[str], text: str) -> str:
    return comments.sub(lambda match: match[1] or " ", text)


def c_tokens(text: str) -> list[str]:
    """A line of the preprocessor is one token."""
    tokens = C_TOKEN.findall(without(C_COMMENT, text).replace("\\\n", " "))
    return [" ".join(token.split()) if token[0] in " \t#" else token for token in tokens]


def code_of(path: str, content: bytes) -> bytes:
    """Returns a file without its comments and its empty lines."""
    if b"\0" in content or path.endswith((".md", ".json")):
        return content
    if path == "debian/changelog":
        # Only its first line, with the version, changes how a package behaves.
        return content.partition(b"\n")[0]
    text = content.decode(errors="replace")
    if path.endswith((".c", ".h", ".def", ".S", ".pml", ".proto", ".ld")):
        return " ".join(c_tokens(text)).encode()
    if path.endswith((".js", ".mjs", ".ts", ".tsx", ".css")):
        return " ".join(without(SCRIPT_COMMENT, text).split()).encode()
    for endings, comment in OTHER_COMMENTS.items():
        if path.endswith(endings):
            return " ".join(re.sub(comment, " ", without(HASH_COMMENT, text)).split()).encode()
    is_python = path.endswith(".py") or "python" in text.partition("\n")[0]
    text = without(HASH_COMMENT if not is_python else PYTHON_COMMENT, re.sub(r"\A(#.*\n)+", "", text) if is_python else text)
    return "\n".join(line.rstrip() for line in text.splitlines() if line.strip()).encode()


def statements(tokens: list[str]) -> Iterator[tuple[list[str], list[str]]]:
    """Yields each top-level definition: its tokens, and those of them that no bracket encloses."""
    whole: list[str] = []
    outer: list[str] = []
    depth = 0
    for token in tokens:
        if token[0] == "#" and (not whole or token.startswith("#define")):
            yield [token], [token]
            continue
        whole.append(token)
        depth -= token in CLOSING
        if depth <= 0:
            outer.append(token)
        depth += token in OPENING
        if depth <= 0 and (token == ";" or function_name(outer)):
            yield whole, outer
            whole, outer, depth = [], [], 0


def function_name(outer: list[str]) -> str | None:
    return outer[-5] if len(outer) > 4 and outer[-4:] == ["(", ")", "{", "}"] and "=" not in outer else None


def declared(whole: list[str], outer: list[str]) -> Iterator[tuple[str, list[str]]]:
    """Yields the macros, enumerators and initialised variables of a definition, each with the tokens of its value."""
    if macro := re.match(r"# ?define (\w+)", whole[0]):
        yield macro[1], whole
    elif "=" in outer:
        names = [token for token in outer[:outer.index("=")] if token.isidentifier()]
        yield from ((name, whole) for name in names[-1:])
    elif "enum" in outer and "{" in outer:
        for enumerator in " ".join(whole[whole.index("{") + 1:]).rpartition("}")[0].split(" , "):
            if tokens := enumerator.rstrip(" ,").split():
                yield tokens[0], tokens


class Sources:
    """The pieces of a tree. `paths` are its source files, without what was generated."""

    def __init__(self, top: Path, paths: Iterable[str]) -> None:
        self.top, self.paths = top, frozenset(paths)
        self._functions: dict[str, dict[str, list[str]]] = defaultdict(dict)
        # By file and name. The file is "" for a value that other files can name, too.
        self._values: dict[tuple[str, str], list[str]] = defaultdict(list)
        # The files that define a value. An exported table may name the static tables there.
        self._homes: dict[tuple[str, str], set[str]] = defaultdict(set)
        self._named: dict[tuple[str, str], str] = {}
        # A test that lists a folder of data depends on the names in it. Each key ends with a slash.
        self.folders: dict[str, list[str]] = {}
        for path in sorted(self.paths):
            if path.startswith("tests/"):
                self.folders.setdefault(path.rpartition("/")[0] + "/", []).append(path)
            if is_product_c(path):
                self._read_c(path)
            elif path.endswith(".def"):
                self._read_rows(path)
        self.folders = {folder: paths for folder, paths in self.folders.items()
                        if not any(path.endswith((".c", ".py", ".sh", ".md")) for path in paths)}
        self.pieces = functools.cache(self._pieces)

    def _read_c(self, path: str) -> None:
        text = (self.top / path).read_text(errors="replace")
        # The build turns a script into the header SCRIPT.h, which belongs to all functions of the file that includes it.
        embedded = [digest(code_of(file, (self.top / file).read_bytes())) for file in EMBEDDED.findall(text) if file in self.paths]
        for whole, outer in statements(c_tokens(text)):
            if name := function_name(outer):
                self._functions[path].setdefault(name, []).extend(whole + embedded)
                continue
            if whole[0].endswith('.def"'):
                embedded += whole
            is_shared = path.endswith(".h") or ("=" in outer and "static" not in outer)
            for name, value in declared(whole, outer):
                self._values["" if is_shared else path, name] += value
                self._homes["" if is_shared else path, name].add(path)
            if not is_shared and outer[0] == "struct" and outer[2:] == ["{", "}", ";"]:
                self._values[path, outer[1]] += whole

    def _read_rows(self, path: str) -> None:
        """A row belongs to the functions that include its file. A message or a setting also belongs to those that name it."""
        text = " ".join(c_tokens((self.top / path).read_text(errors="replace")))
        for macro, prefix in ROW_PREFIXES.items():
            for row in text.split(f"{macro} ( ")[1:]:
                self._values["", prefix + row.split()[0]] = [digest(row.encode())]
        self._values["", path.removeprefix("lib/")] = [digest(text.encode())]

    def _digest(self, path: str, tokens: list[str]) -> str:
        text = " ".join(tokens)
        names = sorted(set(WORD.findall(text)))
        return digest(" ".join([text, *(self._digest_named(path, name) for name in names)]).encode())

    def _digest_named(self, path: str, name: str) -> str:
        """Covers all values that this one leads to. Values may name each other in a circle."""
        key = (path, name) if (path, name) in self._values else ("", name)
        if key not in self._values:
            return ""
        if key not in self._named:
            found, waiting = {key}, [key]
            while waiting:
                value = waiting.pop()
                for home, word in itertools.product(self._homes[value] or [value[0]], set(WORD.findall(" ".join(self._values[value])))):
                    other = (home, word) if (home, word) in self._values else ("", word)
                    if other in self._values and other not in found:
                        found.add(other)
                        waiting.append(other)
            self._named[key] = digest(" ".join(token for value in sorted(found) for token in self._values[value]).encode())
        return self._named[key]

    def _pieces(self, path: str) -> dict[str, str]:
        """The digests of a file's pieces by their names. A file that is gone has none."""
        if path in self.folders:
            return {WHOLE: digest(" ".join(self.folders[path]).encode())}
        if path not in self.paths:
            return {}
        if is_product_c(path):
            return {name: self._digest(path, tokens) for name, tokens in self._functions[path].items()}
        files = [path]
        for file in files if path.endswith(".c") else []:
            headers = TEST_HEADER.findall((self.top / file).read_text(errors="replace"))
            files += [header for header in dict.fromkeys(headers) if header in self.paths and header not in files]
        return {WHOLE: digest(b"".join(code_of(file, (self.top / file).read_bytes()) for file in files))}

    def functions(self) -> Iterator[tuple[str, str]]:
        """Yields the file and the name of each function of the product."""
        return ((path, name) for path, functions in list(self._functions.items()) for name in functions)

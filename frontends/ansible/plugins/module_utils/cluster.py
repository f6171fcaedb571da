# SPDX-License-Identifier: GPL-2.0-or-later
"""Requests of the control protocol, by clusterctl relay on a node or by HTTPS from anywhere."""
from __future__ import annotations

import http.client
import json
import os
import secrets
import ssl
import subprocess
import urllib.parse
from typing import Any, BinaryIO

Record = dict[str, Any]

PORT = 16526
HEALTH_S = 5
ANSWER_S = 75
BLOCK = 1 << 20
ASK_ELSEWHERE = ("no-daemon", "no-quorum", "unknown-outcome")


class Refusal(Exception):
    def __init__(self, code: str, text: str) -> None:
        super().__init__(text)
        self.code = code


class FailedWithResult(Refusal):
    """A command has printed its result, but its exit status is not 0."""

    def __init__(self, status: int, result: Any, said: str) -> None:
        super().__init__("failed", said.strip() or f"the command's exit status is {status}")
        self.status = status
        self.result = result


def data_of(lines: bytes) -> Any:
    """Joins the records of an answer."""
    try:
        records = [json.loads(line) for line in lines.splitlines()]
    except ValueError:
        records = []
    if not records or not records[-1].get("last"):
        raise Refusal("unknown-outcome", "the response is incomplete")
    if not records[-1]["ok"]:
        raise Refusal(records[-1]["error"]["code"], records[-1]["error"]["text"])
    parts = [record["data"] for record in records]
    if isinstance(parts[0], list):
        return [item for part in parts for item in part]
    if len(parts) > 1:
        return {**parts[0], "xml": "".join(part["xml"] for part in parts)}
    return parts[0]


def result_of(status: int, result: Any, said: str) -> Any:
    """What a command of clusterctl has printed, unless it has failed."""
    if status:
        error = result.get("error", {}) if isinstance(result, dict) else {}
        if result is not None and not error:
            raise FailedWithResult(status, result, said)
        raise Refusal(error.get("code", "failed"), error.get("text") or said.strip())
    return result


def one_vm(name: str) -> str:
    """clusterctl takes a name with one of these characters for a selection, and would change the VMs that match."""
    if set(name) & set("=,*?["):
        raise Refusal("invalid", f"'{name}' is a selection, and not the name of a VM: name one VM, and use a loop for several")
    return name


def size_of(file: BinaryIO) -> int:
    return os.fstat(file.fileno()).st_size


class Relay:
    def upload(self, volume: str, name: str, checksum: str | None, file: BinaryIO, timeout_s: int) -> Any:
        options = [f"--name={name}", f"--size={size_of(file)}", *([f"--checksum={checksum}"] if checksum else [])]
        try:
            done = subprocess.run(["clusterctl", "--json", "image", "upload", *options, "--", volume, "-"],
                                  stdin=file, capture_output=True, timeout=timeout_s, check=False)
        except subprocess.TimeoutExpired as error:
            raise Refusal("timeout", f"the upload did not finish within {timeout_s} s: raise the option timeout") from error
        return result_of(done.returncode, json.loads(done.stdout or "null"), done.stderr.decode(errors="replace"))

    def send(self, request: Record, timeout_s: int) -> Any:
        try:
            relay = subprocess.run(["clusterctl", "relay"], input=json.dumps(request).encode() + b"\n",
                                   capture_output=True, timeout=timeout_s, check=False)
        except OSError as error:
            raise Refusal("no-daemon", f"clusterctl cannot be run ({error.strerror}): run this on a node, or specify endpoints") from error
        except subprocess.TimeoutExpired as error:
            raise Refusal("unknown-outcome", f"clusterctl did not respond within {timeout_s} s") from error
        if not relay.stdout:
            raise Refusal("no-daemon", relay.stderr.decode(errors="replace").strip())
        return data_of(relay.stdout)


class Gates:
    """It uses no proxy and follows no redirect, so the key goes to the endpoints alone."""

    def __init__(self, endpoints: list[str], key: str | None, ca_path: str | None) -> None:
        if not key or not key.strip().isprintable():
            raise Refusal("invalid", "endpoints need a key: create one with clusterctl key add")
        self.key = key.strip()
        self.urls = [urllib.parse.urlsplit(endpoint) for endpoint in endpoints]
        if any(url.scheme != "https" or not url.hostname for url in self.urls):
            raise Refusal("invalid", "an endpoint must look like https://HOST or https://HOST:PORT")
        try:
            self.context = ssl.create_default_context(cafile=ca_path)
        except OSError as error:
            raise Refusal("invalid", f"{ca_path} cannot be used: {error}") from error
        self.chosen: urllib.parse.SplitResult | None = None

    def fetch(self, url: urllib.parse.SplitResult, path: str, body: str | BinaryIO | None, timeout_s: int) -> bytes:
        headers = {"Authorization": f"Bearer {self.key}", "Content-Type": "application/json"} if body else {}
        if body and not isinstance(body, str):
            headers.update({"Content-Type": "application/octet-stream", "Content-Length": str(size_of(body))})
        try:
            connection = http.client.HTTPSConnection(url.hostname or "", url.port or PORT, timeout=timeout_s, context=self.context,
                                                     blocksize=BLOCK)
            try:
                connection.request("POST" if body else "GET", url.path.rstrip("/") + path, body, headers)
                response = connection.getresponse()
                content = response.read()
            finally:
                connection.close()
            if response.status in (200, 201):
                return content
            refusal = json.loads(content)
            raise Refusal(refusal["code"], f"{url.netloc}: {refusal['text']}")
        except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
            raise Refusal("unknown-outcome", f"{url.netloc}: {error}") from error

    def upload(self, volume: str, name: str, checksum: str | None, file: BinaryIO, timeout_s: int) -> Any:
        query = urllib.parse.urlencode({"filename": name, **({"checksum": checksum} if checksum else {})})
        path = f"/v1/volumes/{urllib.parse.quote(volume, safe='')}/upload?{query}"
        return json.loads(self.fetch(self.chosen or self.choose(), path, file, timeout_s))

    def choose(self) -> urllib.parse.SplitResult:
        reasons = []
        for url in self.urls:
            try:
                self.fetch(url, "/healthz", None, HEALTH_S)
                return url
            except Refusal as refusal:
                reasons.append(str(refusal))
        raise Refusal("not-ready", "no endpoint is usable: " + "; ".join(reasons))

    def send(self, request: Record, timeout_s: int) -> Any:
        # A change has a number, and is made only once. A command of clusterctl has none.
        tries = 1 if request["do"] == "run" else len(self.urls)
        self.chosen = self.chosen or self.choose()
        while True:
            try:
                return data_of(self.fetch(self.chosen, "/v1/request", json.dumps(request), timeout_s))
            except Refusal as refusal:
                tries -= 1
                if not tries or refusal.code not in ASK_ELSEWHERE:
                    raise
                self.urls.sort(key=lambda url: url == self.chosen)
                try:
                    self.chosen = self.choose()
                except Refusal as other:
                    raise Refusal(refusal.code, f"{refusal}; {other}") from other


class Cluster:
    def __init__(self, endpoints: list[str] | None, key: str | None, ca_path: str | None) -> None:
        self.way: Gates | Relay = Gates(endpoints, key, ca_path) if endpoints else Relay()
        # Old records could make a task report that all is as it should be.
        standing = self.ask("status")["standing"]
        if not standing["open"]:
            raise Refusal("no-quorum", standing["why_not"])

    def ask(self, verb: str, **keys: Any) -> Any:
        return self.way.send({"id": 1, "do": verb, **keys}, ANSWER_S)

    def change(self, verb: str, **keys: Any) -> Any:
        return self.ask(verb, request="0x" + secrets.token_hex(8), **keys)

    def vm(self, name: str) -> Any:
        try:
            return self.ask("vm", name=name)
        except Refusal as refusal:
            if refusal.code != "no-such":
                raise
        return None

    def named(self, verb: str, name: str) -> Any:
        return next((record for record in self.ask(verb) if record["name"] == name), None)

    def run(self, line: list[str], stdin: str, timeout_s: int) -> tuple[Any, str]:
        """Returns the result and the messages of the command."""
        answer = self.way.send({"id": 1, "do": "run", "args": line, "input": stdin}, timeout_s + ANSWER_S)
        return result_of(answer["exit"], answer["result"], answer["said"]), answer["said"]

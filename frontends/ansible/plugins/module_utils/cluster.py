# SPDX-License-Identifier: GPL-2.0-or-later
"""Requests of the control protocol, by clusterctl relay on a node or by HTTPS from anywhere."""
from __future__ import annotations

import http.client
import json
import secrets
import ssl
import subprocess
import urllib.parse
from typing import Any

Record = dict[str, Any]

PORT = 16526
HEALTH_S = 5
ANSWER_S = 75
ASK_ELSEWHERE = ("no-daemon", "no-quorum", "unknown-outcome")


class Refusal(Exception):
    def __init__(self, code: str, text: str) -> None:
        super().__init__(text)
        self.code = code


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


class Relay:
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

    def fetch(self, url: urllib.parse.SplitResult, path: str, body: str | None, timeout_s: int) -> bytes:
        headers = {"Authorization": f"Bearer {self.key}", "Content-Type": "application/json"} if body else {}
        try:
            connection = http.client.HTTPSConnection(url.hostname or "", url.port or PORT, timeout=timeout_s, context=self.context)
            try:
                connection.request("POST" if body else "GET", url.path.rstrip("/") + path, body, headers)
                response = connection.getresponse()
                content = response.read()
            finally:
                connection.close()
            if response.status == 200:
                return content
            refusal = json.loads(content)
            raise Refusal(refusal["code"], f"{url.netloc}: {refusal['text']}")
        except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
            raise Refusal("unknown-outcome", f"{url.netloc}: {error}") from error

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

    def run(self, line: list[str], stdin: str, timeout_s: int) -> Any:
        answer = self.way.send({"id": 1, "do": "run", "args": line, "input": stdin}, timeout_s + ANSWER_S)
        if answer["exit"]:
            error = answer["result"].get("error", {}) if isinstance(answer["result"], dict) else {}
            raise Refusal(error.get("code", "failed"), error.get("text") or answer["said"].strip())
        return answer["result"]

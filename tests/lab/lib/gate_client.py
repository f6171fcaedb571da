# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of the gates that gate.sh has started. It runs on a node, and checks each answer against the schemas."""
import functools
import http.client
import io
import json
import pathlib
import ssl
import unittest
from typing import Any

from gate_schemas import Document

FOLDER = pathlib.Path("/clusterstorage/gate")
CONTEXT = ssl.create_default_context(cafile=FOLDER / "cert.pem")
KEYS = {role: (FOLDER / role).read_text().strip() for role in ("reader", "operator", "administrator")}
PORT = 16526
PATIENCE_S = 120


def send(call: str, body: Any = None, key: str = "administrator", node: int = 1, **headers: str) -> http.client.HTTPResponse:
    """call is "METHOD PATH"; key is a role or a secret. The connection ends with the response."""
    method, path = call.split()
    connection = http.client.HTTPSConnection(f"10.77.0.{node}", PORT, context=CONTEXT, timeout=PATIENCE_S)
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body,
                       {"Authorization": f"Bearer {KEYS.get(key, key)}", "Connection": "close", **headers})
    return connection.getresponse()


@functools.cache
def document() -> Document:
    with send("GET /v1/openapi.json") as response:
        return Document(json.load(response))


def fetch(call: str, *args: Any, **more: Any) -> http.client.HTTPResponse:
    """Like send(), but the answer is checked. For a stream, next_data() does that."""
    method, path = call.split()
    response = send(call, *args, **more)
    if response.headers["Content-Type"] == "text/event-stream":
        response.url = path
    elif method not in ("HEAD", "OPTIONS"):
        content = response.read()
        document().check(method, path, response.status, response.headers["Content-Type"], content)
        setattr(response, "read", io.BytesIO(content).read)
    return response


def next_data(stream: http.client.HTTPResponse) -> Any:
    data = next(line for line in stream if line.startswith(b"data: "))[6:].strip()
    document().check("GET", stream.url, 200, "application/json", b"[%s]" % data)
    return json.loads(data)


class GateTest(unittest.TestCase):
    def expect(self, status: int, call: str, body: Any = None, **more: Any) -> Any:
        with fetch(call, body, **more) as response:
            content = response.read()
        self.assertEqual(response.status, status, (call, content[:500]))
        self.headers = response.headers
        return json.loads(content) if response.headers["Content-Type"] == "application/json" else content

# SPDX-License-Identifier: GPL-2.0-or-later
"""A client of the gates that gate.sh has started. It runs on a node."""
import http.client
import json
import pathlib
import ssl
from typing import Any

FOLDER = pathlib.Path("/clusterstorage/gate")
CONTEXT = ssl.create_default_context(cafile=FOLDER / "cert.pem")
KEYS = {role: (FOLDER / role).read_text().strip() for role in ("reader", "operator", "administrator")}
PORT = 16526
PATIENCE_S = 120


def fetch(call: str, body: Any = None, key: str = "administrator", node: int = 1, **headers: str) -> http.client.HTTPResponse:
    """call is "METHOD PATH"; key is a role or a secret. The connection ends with the response."""
    method, path = call.split()
    connection = http.client.HTTPSConnection(f"10.77.0.{node}", PORT, context=CONTEXT, timeout=PATIENCE_S)
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body,
                       {"Authorization": f"Bearer {KEYS.get(key, key)}", "Connection": "close", **headers})
    return connection.getresponse()

# SPDX-License-Identifier: GPL-2.0-or-later
"""receiver.py ADDRESS DIR: a server for webhooks, whose port it writes to DIR/port.

A request for /NAME becomes a line of JSON in DIR/NAME. It is refused while DIR/NAME.refuses exists,
and noted but not answered while DIR/NAME.hangs does. The server ends when DIR is gone.
"signed" says whether the request has a fresh signature by the key in DIR/key.
"""

import hmac
import json
import sys
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingTCPServer

FOLDER = Path(sys.argv[2])


class Receiver(BaseHTTPRequestHandler):
    def is_signed(self, body: str) -> bool:
        if "X-Clusterd-Signature" not in self.headers:
            return False
        parts = dict(part.split("=") for part in self.headers["X-Clusterd-Signature"].split(","))
        expected = hmac.new((FOLDER / "key").read_bytes(), f"{parts['t']}.{body}".encode(), "sha256").hexdigest()
        return hmac.compare_digest(expected, parts["sha256"]) and abs(time.time() - int(parts["t"])) < 300

    def do_POST(self) -> None:
        log = FOLDER / Path(self.path).name
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        refuses = log.with_suffix(".refuses").exists()
        if not refuses:
            is_json = self.headers.get_content_type() == "application/json"
            content = json.loads(body) if is_json else body
            with log.open("a") as out:
                out.write(json.dumps({**self.headers, "signed": self.is_signed(body), "body": content}) + "\n")
        while log.with_suffix(".hangs").exists():
            time.sleep(0.1)
        self.send_response(503 if refuses else 204)
        self.end_headers()

    do_GET = do_POST


with ThreadingTCPServer((sys.argv[1], 0), Receiver) as server:
    server.timeout = 1
    server.daemon_threads = True
    (FOLDER / "port").write_text(str(server.server_address[1]))
    while FOLDER.exists():
        server.handle_request()

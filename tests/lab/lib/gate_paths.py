# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests of the paths, keys and limits of the gates on n1 and n2. It runs on n1."""
import concurrent.futures
import contextlib
import http.client
import json
import re
import socket
import subprocess
import time
import unittest
from typing import Any

from gate_client import CONTEXT, FOLDER, KEYS, PATIENCE_S, PORT, GateTest, fetch, next_data

STREAM = "text/event-stream"
SETTING = "/v1/settings/vm.stop_timeout_s"
VM = "/v1/vms/web1"


def clusterctl(*args: str) -> Any:
    return json.loads(subprocess.check_output(["clusterctl", *args, "--json"]))


def await_stream(key: str = "reader") -> http.client.HTTPResponse:
    """Waits for the place of a stream that was closed."""
    end = time.monotonic() + PATIENCE_S
    while (stream := fetch("GET /v1/watch", key=key, Accept=STREAM)).status == 429 and time.monotonic() < end:
        stream.close()
        time.sleep(0.1)
    return stream


class Paths(GateTest):
    def test_all_that_openapi_names(self) -> None:
        paths = self.expect(200, "GET /v1/openapi.json", key="reader")["paths"]
        ids = [operation["operationId"] for path in paths.values() for operation in path.values()]
        self.assertEqual(len(ids), len(set(ids)))
        self.assertEqual(paths["/v1/commands/vm/start"]["post"]["x-role"], "operator")
        self.assertNotIn("/v1/commands/vm/screen", paths)
        for path in paths:
            if "get" in paths[path]:
                self.expect(404 if "{" in path else 200, "GET " + re.sub(r"{\w+}", "none", path),
                            key="administrator" if path.startswith("/v1/keys") else "reader")
        self.assertIn(b"# TYPE clusterd_", self.expect(200, "GET /metrics", key="reader"))

    def test_bad_requests(self) -> None:
        self.expect(401, "GET /v1/status", key="")
        self.expect(404, "GET /v1/nodes/n1%00x")
        self.expect(400, "GET /v1/nodes/%ff")
        self.expect(400, f"DELETE {VM}?plan=1&plan=0")
        self.expect(400, f"DELETE {VM}?plan")
        self.expect(400, "DELETE /v1/volumes/none", If_Match='"1"')
        self.expect(400, f"PUT {VM}", {"size": {"do": "status"}})
        for size in (62000, 1 << 20, 20 << 20):
            self.expect(413, f"PUT {VM}", {"definition": "x" * size})

    def test_large_body_is_not_awaited(self) -> None:
        for more in ({}, {"Expect": "100-continue"}):
            self.expect(413, f"PUT {VM}", key="", Content_Length=str(4 << 30), **more)

    def test_head_and_options(self) -> None:
        for path in ("/healthz", "/v1/settings", "/v1/watch"):
            with fetch(f"HEAD {path}", Accept=STREAM) as response:
                self.assertEqual(response.status, 200, path)
                self.assertGreater(int(response.headers["Content-Length"]), 0)
        with fetch("HEAD /v1/settings", key="") as response:
            self.assertEqual(response.status, 401)
        self.assertEqual(self.expect(204, f"OPTIONS {VM}", key=""), b"")
        self.assertEqual(self.headers["Allow"], "GET, HEAD, PUT, DELETE, OPTIONS")

    def test_blanks_around_a_key(self) -> None:
        self.assertEqual(self.expect(200, "GET /v1/whoami", key=f" {KEYS['reader']} \t")["role"], "reader")

    def test_commands(self) -> None:
        self.assertEqual(self.expect(200, "POST /v1/commands/node/show", {"args": ["n2"]}, key="reader")["result"]["id"], 2)
        self.expect(404, "POST /v1/commands/vm/show", {"args": ["none"]})
        self.expect(422, "POST /v1/commands/vm/show")
        self.expect(404, "POST /v1/commands/join")
        self.expect(403, "POST /v1/commands/node/set", {"args": ["n2", "failure_domain=a"]}, key="operator")
        self.expect(200, "POST /v1/commands/node/set?plan=1", {"args": ["n2", "failure_domain=a"]})
        self.assertNotEqual(self.expect(200, "GET /v1/nodes/n2")["failure_domain"], "a")

    def test_events_go_on_at_another_node(self) -> None:
        before = self.expect(200, f"GET {SETTING}")["value"]
        last = self.expect(200, "GET /v1/events?limit=1")[0]["id"]
        self.assertTrue(self.expect(200, f"PUT {SETTING}", {"value": "81"})["changed"])
        self.assertFalse(self.expect(200, f"PUT {SETTING}", {"value": "81"})["changed"])
        with fetch("GET /v1/events", node=2, Accept=STREAM, Last_Event_ID=str(last)) as stream:
            self.expect(200, f"PUT {SETTING}", {"value": before})
            events = self.expect(200, f"GET /v1/events?after={last}")
            self.assertEqual([next_data(stream) for _ in events], events)
        self.assertIn("key administrator via n1", str(events))

    def test_key_ends_everywhere(self) -> None:
        key = clusterctl("key", "add", "brief", "--role=reader", "--for=1d")["key"]
        with await_stream(key) as stream:
            next_data(stream)
            clusterctl("key", "remove", "brief")
            self.assertIn(b"event: error", stream.read())
        self.expect(401, "GET /v1/status", key=key)

    def test_key_of_another_network(self) -> None:
        key = clusterctl("key", "add", "far", "--role=reader", "--for=1d", "--from=10.77.0.3/32")["key"]
        self.expect(401, "GET /v1/status", key=key, X_Forwarded_For="10.77.0.3")
        clusterctl("key", "remove", "far")

    def test_key_is_for_one_request(self) -> None:
        with contextlib.closing(http.client.HTTPSConnection("10.77.0.1", PORT, context=CONTEXT)) as connection:
            for role in ("administrator", None, "reader"):
                connection.request("GET", "/v1/whoami", headers={"Authorization": f"Bearer {KEYS[role]}"} if role else {})
                self.assertEqual(json.load(connection.getresponse()).get("role"), role)

    def test_streams_keep_nobody_out(self) -> None:
        with contextlib.ExitStack() as streams, concurrent.futures.ThreadPoolExecutor(30) as pool:
            for _ in range(8):
                next_data(streams.enter_context(await_stream()))
            self.expect(429, "GET /v1/watch", key="reader", Accept=STREAM)
            for _ in range(8):
                next_data(streams.enter_context(await_stream("operator")))
            self.expect(429, "GET /v1/watch", Accept=STREAM)
            list(pool.map(lambda _: self.expect(200, "GET /v1/nodes"), range(90)))
        with await_stream() as stream:
            next_data(stream)

    def add_vm(self) -> None:
        xml = (FOLDER / "web1.xml").read_text()
        vm = {"definition": xml, "set": {"tags": "b,a", "downtime": "2s"}}
        self.expect(403, f"PUT {VM}", vm, key="operator")
        self.expect(422, "PUT /v1/vms/other", vm)
        self.assertTrue(self.expect(200, f"PUT {VM}?plan=1", vm)["changed"])
        self.expect(404, f"GET {VM}")
        self.assertEqual(list(self.expect(201, f"PUT {VM}", vm)["steps"]), ["definition", "set"])
        self.assertEqual(self.expect(200, f"PUT {VM}", vm)["steps"], {})
        self.expect(200, f"GET {VM}")
        tag, size = self.headers["ETag"], {"size": {"memory_mib": 128}}
        self.assertTrue(self.expect(200, f"PUT {VM}", size, If_Match=tag)["changed"])
        self.assertFalse(self.expect(200, f"PUT {VM}", size)["changed"])
        self.expect(412, f"PUT {VM}", vm, If_Match=tag)
        old = self.expect(422, f"PUT {VM}", {"definition": xml.replace(".raw'", ".old'")})
        self.assertIn("may hold old data", str(old))
        self.assertFalse(self.expect(200, f"PUT {VM}", vm)["changed"])
        vm["definition"] = xml.replace("</name>", "</name><title>é</title>")
        for steps in (["definition", "wanted"], []):
            self.assertEqual(list(self.expect(200, f"PUT {VM}?wait=100", {**vm, "wanted": "running"})["steps"]), steps)

    def check_real_types(self) -> None:
        typed = {"set": {"tags": ["c", "d"], "balance": False, "stop_timeout": 70, "max_cpu_wait": 40, "vcpus": 1, "memory": 96}}
        self.assertEqual(list(self.expect(200, f"PUT {VM}", typed)["steps"]), ["set"])
        vm = self.expect(200, f"GET {VM}")
        self.assertEqual([vm[key] for key in ("tags", "no_balance", "stop_timeout_s", "max_cpu_wait")], [["c", "d"], True, 70, 40])
        self.assertEqual(list(self.expect(200, f"PUT {VM}?plan=1", {"set": {"memory": "1G"}})["steps"]), ["size"])
        self.expect(422, f"PUT {VM}", {"set": {"memory": "1G/2G"}})
        self.assertIn("set.tags", self.expect(400, f"PUT {VM}", {"set": {"tags": ["a,b"]}})["text"])
        self.assertTrue(self.expect(200, f"PUT {SETTING}?plan=1", {"value": 3})["changed"])
        self.expect(200, "POST /v1/commands/vm/add?plan=1", {"args": ["new"], "options": {"cpus": 1, "memory": 64, "disk": ["shared:16M"]}})

    def test_vm(self) -> None:
        self.add_vm()
        self.check_real_types()
        move = {"to": "n2" if self.expect(200, f"GET {VM}")["owner_name"] == "n1" else "n1"}
        self.expect(403, f"POST {VM}/move", move, key="reader")
        once = {"key": "operator", "Idempotency_Key": str(time.time())}
        op = self.expect(202, f"POST {VM}/move", move, **once)["op"]
        self.assertEqual(self.expect(200, "GET " + self.headers["Location"])["id"], op)
        self.assertEqual(self.expect(200, f"POST {VM}/move?wait=100", move, node=2, **once)["op"], op)
        self.expect(200, f"POST {VM}/restart?plan=1", key="operator")
        self.expect(409, f"DELETE {VM}")
        self.expect(200, f"POST {VM}/stop?wait=100", {"force": True}, key="operator")
        self.expect(200, f"POST {VM}/start?plan=1", key="operator")
        self.expect(200, f"DELETE {VM}")
        for action in ("drain", "resume"):
            self.expect(200, f"POST /v1/nodes/n2/{action}?wait=100", key="operator")

    def test_generation_id_stays(self) -> None:
        """Windows takes another one for a restore."""
        ids = set()
        for status, mib in ((201, 64), (200, 96)):
            self.expect(status, "PUT /v1/vms/dc", {"definition": f"""<domain type='qemu'><name>dc</name><genid/>
                <memory unit='MiB'>{mib}</memory><os><type arch='x86_64' machine='q35'>hvm</type></os></domain>"""})
            ids.add(self.expect(200, "GET /v1/vms/dc")["xml"].split("genid>")[1])
        self.expect(200, "DELETE /v1/vms/dc")
        self.assertEqual(len(ids), 1)

    def test_wrong_keys(self) -> None:
        """Its name makes it the last one: this address is slowed afterwards."""
        for _ in range(10):
            self.expect(401, "GET /v1/status", key="wrong", node=2)
        self.expect(429, "GET /v1/status", key="wrong", node=2)
        self.expect(200, "GET /v1/status", node=2)


if __name__ == "__main__":
    with socket.create_connection(("10.77.0.1", PORT), PATIENCE_S) as silent:
        result = unittest.main(exit=False).result
        assert not silent.makefile("rb").read().startswith(b"HTTP"), "a silent client is sent away"
    raise SystemExit(not result.wasSuccessful())

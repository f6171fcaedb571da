# SPDX-License-Identifier: GPL-2.0-or-later
"""One suite of tests of the control protocol, over the socket, the relay and the gate. It runs on n1."""
import json
import random
import socket
import subprocess
import unittest
from typing import Any

from gate_client import PATIENCE_S, fetch

SETTING = "vm.stop_timeout_s"
MALFORMED = [b"{", b"[]", b"7", b"null", b"\xff\xfe", b"{}", b'{"id":1}', b'{"do":"status"}', b"[" * 5000,
             b'{"id":-1,"do":"status"}', b'{"id":"1","do":"status"}', b'{"id":1.5,"do":"status"}',
             b'{"id":9007199254740993,"do":"status"}', b'{"id":1,"do":7}', b'{"id":1,"do":"nothing"}',
             b'{"id":1,"do":"status","more":1}', b'{"id":1,"do":"status"}x', b'{"id":1,"do":"vm"}',
             b'{"id":1,"do":"status","do":"vms"}', b'{"id":1,"do":"status\\u0000"}', b'{"id":1,"do":"command","command":{"note":{}}}']


def by_socket(request: bytes, role: str) -> list[bytes]:
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as daemon:
        daemon.settimeout(PATIENCE_S)
        daemon.connect("/run/clusterd/operator.sock")
        if role == "reader":
            daemon.send(b'{"id":0,"do":"login","role":"reader"}')
            daemon.recv(65536)
        daemon.send(request)
        records = [daemon.recv(65536)]
        while not json.loads(records[-1])["last"]:
            records.append(daemon.recv(65536))
        return records


def setting(value: str, **keys: Any) -> dict[str, Any]:
    return {"id": 1, "do": "command", "command": {"setting_set": {"name": SETTING, "value": value}}, **keys}


class Socket(unittest.TestCase):
    def send(self, request: bytes, role: str) -> list[bytes]:
        return by_socket(request, role)

    def ask(self, request: Any, role: str = "administrator") -> list[Any]:
        """Also checks the form that every answer has."""
        records = [json.loads(line) for line in self.send(request if isinstance(request, bytes) else json.dumps(request).encode(), role)]
        self.assertTrue(records, request)
        for seq, record in enumerate(records):
            self.assertEqual((record["seq"], record["last"]), (seq, record is records[-1]), request)
            self.assertTrue("data" in record if record["ok"] else record["last"] and record["error"]["text"], request)
            if isinstance(request, dict):
                self.assertEqual(record["id"], request["id"], request)
        return records

    def code(self, request: Any, role: str = "administrator") -> Any:
        return self.ask(request, role)[-1].get("error", {}).get("code")

    def items(self, verb: str, **keys: Any) -> list[Any]:
        return [item for record in self.ask({"id": 1, "do": verb, **keys}) for item in record["data"]]

    def value(self) -> Any:
        return next(item["value"] for item in self.items("settings") if item["name"] == SETTING)

    def test_reading(self) -> None:
        for verb in "status nodes vms volumes fences operations incidents events problems validation whoami".split():
            self.assertIsNone(self.code({"id": 0, "do": verb}, "reader"), verb)
        self.assertIsNone(self.code({"id": 2 ** 53, "do": "status"}))
        self.assertEqual(self.items("watch", follow=False)[-1]["table"], "look")

    def test_refusal_has_its_message(self) -> None:
        error = self.ask({"id": 1, "do": "vm", "name": "<b>é"})[0]["error"]
        self.assertEqual(error["code"], "no-such")
        self.assertIn("<b>é", error["args"].values())

    def test_malformed(self) -> None:
        for request in MALFORMED:
            with self.subTest(request[:50]):
                self.assertEqual(self.code(request), "bad-request")

    def test_changing(self) -> None:
        before, number = self.value(), f"0x{random.getrandbits(64):016x}"
        self.assertEqual(self.code(setting("77"), "reader"), "denied")
        self.assertEqual(self.code(setting("many")), "invalid")
        self.assertIsNone(self.code(setting("77", plan=True)))
        self.assertEqual(self.value(), before)
        self.assertIsNone(self.code(setting("77", request=number)))
        self.assertEqual(self.value(), "77")
        self.assertIsNone(self.code(setting(before)))
        self.assertIsNone(self.code(setting("77", request=number)))
        self.assertEqual(self.code(setting("78", request=number)), "invalid")
        self.assertEqual(self.value(), before)

    def test_reader_stays_reader(self) -> None:
        self.assertIsNotNone(self.code({"id": 1, "do": "login", "role": "administrator"}, "reader"))
        self.assertIsNotNone(self.code({"id": 1, "do": "backup"}, "reader"))

    def test_random(self) -> None:
        """Each gets the verdict that the socket gives."""
        dice = random.Random(1)
        verbs = "status vm node vms events operation history dumpxml command vm-add vm-size".split()
        keys = "name names node after limit brief operation command xml plan request".split()
        values = [None, True, -1, 1, 2 ** 62, 0.5, "", "n1", "%s\n", "x" * 3000, [], ["n1", 1], {}, {"vm_want": {}}]
        for _ in range(120):
            members = {key: dice.choice(values) for key in dice.sample(keys, dice.randrange(3))}
            request = bytearray(json.dumps({"id": 1, "do": dice.choice(verbs), **members}).encode())
            if dice.random() < 0.3:
                request[dice.randrange(len(request))] = dice.choice(b'\0\xff"{}\\,9')
            expected = json.loads(by_socket(bytes(request), "reader")[-1]).get("error", {}).get("code")
            self.assertEqual(self.code(bytes(request), "reader"), expected, request[:200])


class Relay(Socket):
    def send(self, request: bytes, role: str) -> list[bytes]:
        line = ["clusterctl", "relay", *(["--read-only"] if role == "reader" else [])]
        return subprocess.check_output(line, input=request + b"\n", timeout=PATIENCE_S).splitlines()

    def test_run(self) -> None:
        request = {"id": 3, "do": "run", "args": ["node", "show", "n2"]}
        self.assertEqual(self.ask(request, "reader")[0]["data"]["result"]["name"], "n2")
        self.ask({**request, "args": ["settings", "set", SETTING, "79"]}, "reader")
        self.assertNotEqual(self.value(), "79")


class Gate(Relay):
    def send(self, request: bytes, role: str) -> list[bytes]:
        with fetch("POST /v1/request", request, role) as response:
            self.assertEqual(response.status, 200)
            return response.read().splitlines()

    def test_local_verbs(self) -> None:
        for verb in "login backup screen console picture as-root read-as-root channel-secret".split():
            self.assertEqual(self.code({"id": 1, "do": verb}), "denied", verb)


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: GPL-2.0-or-later
"""gate_resources.py FOLDER TEST...: tests of the resources of the gate on n1, where it runs. All nodes see FOLDER."""
import contextlib
import functools
import hashlib
import http.client
import http.server
import random
import sys
import threading
import time
import unittest
from pathlib import Path
from typing import Any, Callable

from gate_client import CONTEXT, KEYS, PATIENCE_S, PORT, GateTest, document

SCRATCH = Path(sys.argv[1])
ISO = random.Random(1).randbytes(5 << 20)
SUM = hashlib.sha256(ISO).hexdigest()
DISK = {"volume": "data", "size_mib": 16}
SPEC = {"power": "stopped", "memory_mib": 64, "vcpus": 1, "firmware": "bios", "disks": [DISK], "nics": []}
UPLOAD = "/v1/volumes/data/upload?filename="


def files() -> list[str]:
    return sorted(path.name for path in (SCRATCH / "data").glob("*/*") if not path.parent.name.startswith("."))


class ResourceTest(GateTest):
    def until(self, what: str, is_so: Callable[[], Any]) -> None:
        end = time.monotonic() + PATIENCE_S
        while not is_so():
            self.assertLess(time.monotonic(), end, what)
            time.sleep(0.1)

    def names(self, path: str, field: str = "name") -> list[Any]:
        return [record[field] for record in self.expect(200, f"GET {path}")]

    def create(self, path: str, body: Any) -> str:
        """Returns the path of the new resource. An operator must not be able to create or delete it."""
        self.expect(403, f"POST {path}", body, key="operator")
        self.created = self.expect(201, f"POST {path}", body)
        location = self.headers["Location"]
        self.expect(403, f"DELETE {location}", key="operator")
        self.record = self.expect(200, f"GET {location}")
        return location

    def delete(self, path: str) -> None:
        self.expect(200, f"DELETE {path}")
        self.expect(404, f"GET {path.split('?')[0]}")
        self.expect(404, f"DELETE {path}")


class Storage(ResourceTest):
    def add_volume(self, name: str, use: str) -> None:
        (SCRATCH / name).mkdir(exist_ok=True)
        body = {"name": name, "where": f"dir:{SCRATCH / name}", "declared_shared": True, "for": use}
        self.expect(200, "POST /v1/volumes?plan=1", body)
        self.addCleanup(self.delete, self.create("/v1/volumes", body))

    def add_vm(self, name: str, **spec: Any) -> Any:
        made = self.expect(201, f"PUT /v1/vms/{name}/spec", {"spec": {**SPEC, **spec}}, If_None_Match="*")
        self.addCleanup(self.delete, f"/v1/vms/{name}?disks=1")
        return made

    def setUp(self) -> None:
        self.addCleanup(lambda: self.assertEqual(files(), []))
        self.add_volume("data", "vms")

    def test_spec(self) -> None:
        path = "/v1/vms/a/spec"
        self.expect(403, f"PUT {path}", {"spec": SPEC}, key="operator")
        self.expect(412, f"PUT {path}", {"spec": SPEC}, If_Match="*")
        self.assertTrue(self.expect(200, f"PUT {path}?plan=1", {"spec": SPEC})["changed"])
        self.assertEqual(files(), [])
        self.add_vm("a", notes='<b>"é')
        self.expect(412, f"PUT {path}", {"spec": SPEC}, If_None_Match="*")
        read, tag = self.expect(200, f"GET {path}", key="reader"), self.headers["ETag"]
        self.assertFalse(self.expect(200, f"PUT {path}", read, If_Match=tag)["changed"])
        self.assertEqual(self.headers["ETag"], tag)
        self.expect(422, f"PUT {path}", {"spec": {"tags": ["x"], "memory_mib": "much"}})
        self.expect(400, f"PUT {path}", read, If_Match=f"W/{tag}")
        self.expect(400, f"PUT {path}", read, Idempotency_Key="1")
        self.expect(200, f"PUT {path}", {"spec": {"tags": ["x"]}}, If_Match=tag)
        self.expect(412, f"PUT {path}", read, If_Match=tag)
        self.expect(200, f"PUT {path}", {"spec": {"disks": [*read["spec"]["disks"], DISK]}})
        self.assertRegex(self.expect(200, f"PUT {path}?delete_disks=1", read)["warnings"][0], "etag.*detaches vdb")
        self.expect(201, "PUT /v1/vms/b/spec?clone_of=a", {"spec": {"power": "stopped"}})
        self.assertEqual(len(files()), 2)
        self.delete("/v1/vms/b?disks=1")

    def test_delete_if_match(self) -> None:
        path = "/v1/vms/a"
        self.expect(412, f"DELETE {path}", If_Match="*")
        for tagged, query in ((f"{path}/spec", ""), (path, ""), (f"{path}/spec", "?disks=1")):
            self.expect(201, f"PUT {path}/spec", {"spec": {**SPEC, "disks": [DISK] * bool(query)}})
            self.expect(200, f"GET {tagged}")
            old = self.headers["ETag"]
            self.expect(200, f"PUT {path}/spec", {"spec": {"memory_mib": 96}})
            self.expect(412, f"DELETE {path}{query}", If_Match=old)
            self.assertEqual(len(files()), bool(query))
            self.expect(200, f"GET {tagged}")
            tag = self.headers["ETag"]
            self.expect(400, f"DELETE {path}{query}", If_Match=f"W/{tag}")
            self.expect(200, f"DELETE {path}{query}", If_Match=tag)
            self.expect(404, f"GET {path}")

    def test_history(self) -> None:
        self.add_vm("a")
        self.expect(200, "PUT /v1/vms/a/spec", {"spec": {"notes": "=1"}})
        last = self.expect(200, "GET /v1/vms/a/history", key="reader")[-1]
        self.assertIn("administrator", last["who"])
        self.assertEqual([(one["key"], one["after"]) for one in last["changes"]], [("notes", "=1")])
        self.assertIn(b'"notes","","\'=1"\r\n', self.expect(200, "GET /v1/vms/a/history.csv", key="reader"))
        self.assertEqual(self.headers["Content-Type"], "text/csv; charset=utf-8")

    def test_acknowledgement(self) -> None:
        self.expect(200, "POST /v1/commands/disarm", {"options": {"for": "10m"}})
        self.addCleanup(self.expect, 200, "POST /v1/commands/arm", {})
        self.until("there is a warning", lambda: self.names("/v1/problems?severity=warning", "id"))
        path = "/v1/acknowledgements/" + self.names("/v1/problems?severity=warning", "id")[0]
        self.expect(403, f"PUT {path}", {}, key="reader")
        self.expect(200, f"PUT {path}", {"reason": "known"})
        self.until("it is acknowledged", lambda: any("acknowledged" in one for one in self.expect(200, "GET /v1/problems")))
        self.expect(200, f"DELETE {path}")
        self.expect(404, f"DELETE {path}")

    def test_disks_go_only_on_request(self) -> None:
        disks = self.add_vm("a", disks=[DISK] * 3)["after"]["disks"]
        self.expect(200, "PUT /v1/vms/a/spec?delete_disks=1", {"spec": {"disks": disks[:2]}})
        self.expect(200, "PUT /v1/vms/a/spec?delete_disks=0", {"spec": {"disks": disks[:1]}})
        plan = self.expect(200, "DELETE /v1/vms/a?disks=1&plan=1")
        self.assertEqual(len(files()), 2)
        used, = self.expect(200, "GET /v1/volumes/data/content?used_by=a", key="reader")["files"]
        self.assertIn(f"{used['path']} would be removed", plan["said"])
        orphan, = self.expect(200, "GET /v1/volumes/data/content?orphan=1")["files"]
        self.expect(409, f"DELETE /v1/images/{used['id']}")
        self.expect(409, f"DELETE /v1/images/{used['id']}?assume_unused=1")
        self.expect(200, f"DELETE /v1/images/{orphan['id']}?assume_unused=1&plan=1")
        self.expect(200, "DELETE /v1/vms/a?disks=1&assume_unused=1&plan=1")
        self.delete(f"/v1/images/{orphan['id']}")

    def test_a_path_selects_nothing(self) -> None:
        self.add_vm("a", tags=["db"])
        for name in ("*", "%3F", "[a]", "a,a", "tag=db"):
            self.expect(404, f"DELETE /v1/vms/{name}?disks=1")
        self.assertEqual(len(files()), 1)

    def test_pages_and_rules(self) -> None:
        for name, tags in (("a", ["web"]), ("b", ["web2"]), ("c", ["db", "web"])):
            self.add_vm(name, tags=tags)
        self.assertEqual(self.names("/v1/vms?tag=web&brief=1&limit=1"), ["a"])
        self.assertEqual(self.headers["X-Total-Count"], "2")
        self.assertEqual(self.names(self.headers["Link"][1:].split(">")[0]), ["c"])
        self.assertIsNone(self.headers["Link"])
        self.expect(400, "GET /v1/vms?state=runing")
        for changed in (True, False):
            self.assertEqual(self.expect(200, "PUT /v1/rules/apart/db", {"vms": ["a", "c"]})["changed"], changed)
        self.assertEqual(self.expect(200, "GET /v1/rules/apart/db", key="reader")["vms"], ["a", "c"])
        self.assertEqual([self.names(f"/v1/rules?vm={vm}", "label") for vm in "ab"], [["db"], []])
        self.expect(404, "GET /v1/rules/near/db")
        self.delete("/v1/rules/apart/db")

    def test_backup_policies(self) -> None:
        policy = {"schedule": "no", "keep": "9d", "store": ""}
        self.expect(403, "PUT /v1/backup-policies/*", policy, key="reader")
        self.expect(200, "PUT /v1/backup-policies/*", policy)
        self.assertEqual(self.expect(200, "GET /v1/backup-policies/*", key="reader"), {"tag": "*", **policy})
        self.assertEqual(self.names("/v1/backup-policies", "tag"), ["*"])
        self.delete("/v1/backup-policies/*")

    def test_networks(self) -> None:
        self.expect(200, "POST /v1/switches?plan=1", {"name": "lan", "bridge": "br-gate"})
        switch = self.create("/v1/switches", {"name": "lan", "bridge": "br-gate"})
        self.expect(422, "POST /v1/networks", {"name": "dmz", "vlan": 4095})
        network = self.create("/v1/networks", {"name": "dmz", "vlan": 20, "proof": False})
        self.assertEqual((self.record["bridge"], self.record["vlan"], self.record["proof"]), ("br-gate", 20, False))
        self.expect(200, f"PATCH {network}", {"settings": {"vlan": 30}})
        self.assertEqual(self.names("/v1/networks?switch=lan", "vlan"), [30])
        self.delete(network)
        self.delete(switch)

    def test_snapshots(self) -> None:
        self.add_vm("a")
        self.expect(200, "POST /v1/vms/a/snapshots?plan=1", {"name": "s"})
        path = self.create("/v1/vms/a/snapshots", {"name": "s", "freeze": False})
        self.assertEqual(self.names("/v1/snapshots?vm=a"), ["s"])
        self.expect(200, f"POST {path}/revert?plan=1")
        self.expect(200, f"POST {path}/revert")
        self.expect(202, f"DELETE {path}?wait=0")
        operation = self.headers["Location"]
        self.until("it is merged", lambda: self.expect(200, f"GET {operation}")["outcome"] == "done")
        self.assertEqual(self.names("/v1/vms/a/snapshots"), [])

    def test_restore_points(self) -> None:
        self.add_volume("store", "backups")
        self.add_vm("a")
        self.assertEqual(self.names("/v1/vms/a/restore-points"), [])
        path = self.create("/v1/vms/a/restore-points?wait=100", {"full": True})
        self.expect(404, f"POST {path[:-1]}/restore", {"in_place": True})
        self.expect(404, f"DELETE {path[:-1]}")
        self.delete("/v1/vms/a?disks=1")
        self.assertEqual(self.names("/v1/restore-points?vm=a", "point"), [self.created["point"]])
        self.expect(200, f"POST {path}/restore?plan=1")
        self.expect(200, f"POST {path}/restore")
        for old in self.expect(200, f"POST {path}/restore", {"in_place": True})["old_files"]:
            self.delete(f"/v1/images/data:{Path(old).relative_to(SCRATCH / 'data')}")
        self.expect(200, f"POST {path}/restore", {"as": "b"})
        self.delete("/v1/vms/b?disks=1")
        self.delete(path)

    def test_an_unreadable_store(self) -> None:
        self.add_volume("store", "backups")
        self.add_vm("a")
        path = self.create("/v1/vms/a/restore-points", {})
        points = self.names("/v1/restore-points", "point")
        self.assertIsNone(self.headers["X-Incomplete"])
        self.add_volume("lost", "backups")
        (SCRATCH / "lost").rename(SCRATCH / "away")
        self.assertEqual(self.names("/v1/restore-points", "point"), points)
        self.assertEqual(self.headers["X-Incomplete"], "true")
        self.expect(200, f"GET {path}")
        self.expect(200, f"POST {path}/restore?plan=1", {"as": "b"})
        self.assertIn("lost", self.expect(503, f"GET {path[:-1]}")["text"])
        (SCRATCH / "away").rename(SCRATCH / "lost")
        self.delete(path)

    def test_upload(self) -> None:
        path = self.create(f"{UPLOAD}a.iso&checksum=sha256:{SUM}", ISO)
        self.assertTrue(Path(self.record["path"]).read_bytes() == ISO)
        self.assertEqual(self.names("/v1/images?volume=data&kind=iso"), ["a.iso"])
        self.expect(422, f"POST {UPLOAD}b.iso&checksum=sha256:{SUM}", ISO[1:])
        # These send no body, so the refusal must come before it.
        self.expect(409, f"POST {UPLOAD}a.iso", Content_Length="9")
        self.expect(401, f"POST {UPLOAD}b.iso", key="", Content_Length="9")
        self.expect(422, f"POST {UPLOAD}../b.iso", Content_Length="9")
        self.expect(409, f"POST {UPLOAD}b.iso", Content_Length=str(1 << 50))
        self.expect(415, f"POST {UPLOAD}b.iso", Content_Length="9", Content_Type="multipart/form-data; boundary=x")
        self.expect(411, f"POST {UPLOAD}b.iso", Transfer_Encoding="chunked")
        self.delete(path)

    def test_uploads_that_break_off(self) -> None:
        headers = {"Authorization": f"Bearer {KEYS['administrator']}", "Content-Length": str(len(ISO) + 1)}
        with contextlib.ExitStack() as stack:
            for number in range(4):
                connection = http.client.HTTPSConnection("10.77.0.1", PORT, context=CONTEXT, timeout=PATIENCE_S)
                stack.callback(connection.close)
                connection.request("POST", f"{UPLOAD}{number}.iso", ISO, headers)
            self.until("all run", lambda: len(self.names("/v1/operations?outcome=running", "id")) == 4)
            self.expect(429, f"POST {UPLOAD}more.iso", Content_Length="9")
            self.assertEqual(self.names("/v1/images?volume=data"), [])
        self.until("nothing is left", lambda: not files() and not self.names("/v1/operations?outcome=running", "id"))
        self.delete(self.create(f"{UPLOAD}0.iso", ISO))

    def test_fetch(self) -> None:
        (SCRATCH / "a.iso").write_bytes(ISO)
        handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(SCRATCH))
        with http.server.HTTPServer(("10.77.0.1", 0), handler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            body = {"url": f"http://10.77.0.1:{server.server_port}/a.iso", "checksum": f"sha256:{SUM}", "filename": "b.iso"}
            self.expect(200, "POST /v1/volumes/data/fetch?plan=1", body)
            self.delete(self.create("/v1/volumes/data/fetch", body))
            server.shutdown()
        self.assertEqual((self.created["id"], self.created["sha256"]), ("data:iso/b.iso", SUM))


class Access(ResourceTest):
    def test_the_check_finds_faults(self) -> None:
        for content in (b'{"ok": 1}', b"{}", b'{"ok": true, "more": 1}'):
            self.assertRaises(AssertionError, document().check, "GET", "/healthz", 200, "application/json", content)

    def test_keys(self) -> None:
        path = self.create("/v1/keys", {"name": "k", "role": "operator", "valid_s": 7200, "networks": ["10.77.0.1/32", "10.77.0.2/32"]})
        self.assertEqual((round((self.record["until_ms"] - self.record["added_ms"]) / 3600000), len(self.record["networks"])), (2, 2))
        self.expect(403, "GET /v1/keys", key=self.created["key"])
        self.expect(400, f"DELETE {path}?plan=1")
        self.delete(path)
        self.expect(401, "GET /v1/whoami", key=self.created["key"])

    def test_channels(self) -> None:
        path = self.create("/v1/channels", {"name": "c", "kind": "webhook", "secrets": {"url": "http://10.77.0.1:9/hush"}})
        self.expect(422, f"PATCH {path}", {"secrets": {"url": "http://10.77.0.1:9/", "sign": "short"}})
        self.expect(200, f"PATCH {path}", {"params": {"format": "text"}})
        self.assertEqual(self.names("/v1/channels?kind=webhook", "params"), [{"format": "text"}])
        self.assertNotIn("hush", str([self.record, self.expect(200, "GET /v1/events")]))
        self.delete(path)

    def test_fence_devices(self) -> None:
        old, = self.expect(200, "GET /v1/fence-devices?node=n3", key="reader")
        self.delete(f"/v1/fence-devices/{old['name']}")
        params = {param["key"]: param["value"] for param in old["params"]}
        body = {"name": old["name"], "agent": old["agent"], "nodes": {"n3": ""}, "params": {**params, "cipher": 3}}
        self.expect(409, "POST /v1/fence-devices", {**body, "secrets": {"password": "wrong"}})
        path = self.create("/v1/fence-devices", {**body, "secrets": {"password": "test"}})
        self.expect(200, f"PATCH {path}", {"params": {"login_timeout": 9}})
        self.assertIn({"key": "login_timeout", "value": "9"}, self.expect(200, f"GET {path}")["params"])


class BuiltSwitch(ResourceTest):
    """The case has given all nodes the cards eno3 and eno4, and n3 also ens1 and ens2."""

    BODY = {"name": "guests", "uplinks": ["eno3,eno4", "n3=ens1,ens2"], "bond": "lacp", "mtu": 9000}

    def builds(self) -> list[tuple[str, str, int]]:
        nodes = self.expect(200, "GET /v1/switches/guests", key="reader")["nodes"]
        return [(",".join(node["build"]["uplinks"]), node["build"]["bond"], node["build"]["mtu"]) for node in nodes]

    def test_mistakes(self) -> None:
        for wrong in ({"uplinks": ["eth0"]}, {"uplinks": ["eno9"]}, {"uplinks": []}, {"bond": "both"}, {"mtu": 100}):
            self.expect(422, "POST /v1/switches", {**self.BODY, **wrong})
        self.assertEqual(self.names("/v1/switches"), [])

    def test_changes(self) -> None:
        self.expect(200, "POST /v1/switches?plan=1", self.BODY)
        self.assertEqual(self.names("/v1/switches"), [])
        path = self.create("/v1/switches", self.BODY)
        self.expect(409, "POST /v1/switches", self.BODY)
        change = {"settings": {"uplinks": "eno4", "bond": "active-backup", "mtu": 4000}}
        self.expect(403, f"PATCH {path}", change, key="operator")
        self.expect(200, f"PATCH {path}?plan=1", change)
        self.assertEqual(self.builds(), [("eno3,eno4", "lacp", 9000)] * 2 + [("ens1,ens2", "lacp", 9000)])
        self.expect(200, f"PATCH {path}", change)
        self.assertEqual(self.builds(), [("eno4", "active-backup", 4000)] * 2 + [("ens1,ens2", "active-backup", 4000)])
        self.expect(200, f"PATCH {path}", {"settings": {"uplinks": "n3="}})
        self.assertEqual(self.builds(), [("eno4", "active-backup", 4000)] * 3)
        self.delete(path)

    def test_a_node_fails(self) -> None:
        fault = Path("/run/lab/ip.fails")
        fault.touch()
        self.addCleanup(fault.unlink)
        self.assertIn("on n1", self.expect(409, "POST /v1/switches", self.BODY)["text"])
        node = self.expect(200, "GET /v1/switches/guests")["nodes"][0]
        self.assertEqual(node["state"], "failed")
        self.assertIn("Unknown device type", node["problem"])
        self.delete("/v1/switches/guests")


class DeadNode(ResourceTest):
    """The case has switched n3 off."""

    def test_power_on(self) -> None:
        self.until("it is proven off", lambda: "off" in self.names("/v1/incidents?node=n3", "end"))
        number = self.names("/v1/incidents?node=n3", "id")[-1]
        self.assertEqual(self.expect(200, f"GET /v1/incidents/{number}")["name"], "n3")
        for path in ("status", "nodes", "vms", "problems", "survives", "operations", "watch"):
            self.expect(200, f"GET /v1/{path}")
        self.assertNotIn("n3", self.names("/v1/nodes?state=up"))
        self.expect(403, "POST /v1/nodes/n3/power-on", key="reader")
        self.expect(200, "POST /v1/nodes/n3/power-on?plan=1", key="operator")
        self.expect(200, "POST /v1/nodes/n3/power-on", key="operator")
        self.until("it is up", lambda: "n3" in self.names("/v1/nodes?state=up"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[1:])

# SPDX-License-Identifier: GPL-2.0-or-later
"""Tries each command and each route with keys that have grants. The case scopes has made the VMs mine and theirs."""
import json
import re
import unittest

from gate_client import FOLDER, GateTest, send

USE = {"vm start", "vm stop", "vm reboot", "vm reset", "vm pause", "vm resume"}
KEEP = {"vm snapshot add", "vm snapshot revert", "vm snapshot remove", "vm backup now", "vm backup restore", "vm cd insert",
        "vm cd eject"}
ALLOWED = {"owner": USE | KEEP, "mover": USE | {"vm migrate", "vm cancel"}}
SECRETS = {name: (FOLDER / name).read_text().strip() for name in ALLOWED}
BODIES = {"put /v1/vms/{name}": {"settings": {"tags": "db"}}}
VALUES = {"keys": "a=b", "size": "1G", "time": "1s", "seconds": "1", "address": "192.0.2.1", "operation": "1", "incident": "1"}


def ask(key, **request):
    with send("POST /v1/request", {"id": 1, **request}, key=SECRETS[key]) as response:
        answer = json.loads(response.read().splitlines()[-1])
    return {"error": answer} if "code" in answer else answer


def words_for(command, vm):
    """A line that parses. No object but the VM exists, so an allowed command changes little."""
    words = command["words"].split()
    for arg in command["args"]:
        if arg["kind"] == "vm":
            words.append(vm)
        elif arg["count"] in ("one", "many"):
            keys = command["keys"] if arg["kind"] == "keys" else None
            words.append(arg["words"][0] if arg["words"] else f"{keys[0]['name']}=1" if keys else VALUES.get(arg["kind"], "x"))
    for option in command["options"]:
        if option["needed"] or option["name"] in ("plan", "in-place"):
            words += [f"--{option['name']}"] + [VALUES.get(option["kind"], "x")] * bool(option["value"])
    return words


def sample(schema):
    kind = schema.get("type")
    if kind == "object":
        return {name: sample(schema["properties"][name]) for name in schema.get("required", [])}
    return {"integer": 1, "boolean": True, "array": ["x"]}.get(kind, "x")


class Scopes(GateTest):
    def test_each_command(self):
        commands = [command for command in ask("owner", do="describe")["data"]["commands"]
                    if command["remote"] and command["role"] != "reader"]
        self.assertGreater(len(commands), 100)
        for key, allowed in ALLOWED.items():
            for command in commands:
                has_vm = any(arg["kind"] == "vm" for arg in command["args"])
                for vm in ("mine", "theirs") if has_vm else ("",):
                    words = words_for(command, vm)
                    if command["plan_role"] == "reader":
                        words.remove("--plan")
                    with self.subTest(key=key, words=words):
                        answer = ask(key, do="run", args=words)
                        error = answer.get("error") or (answer["data"]["result"] or {}).get("error", {})
                        is_open = vm == "mine" and command["words"] in allowed
                        self.assertEqual(error.get("code") == "denied", not is_open, answer)

    def test_each_route(self):
        with send("GET /v1/openapi.json") as response:
            paths = json.load(response)["paths"]
        tried, point = 0, self.expect(200, "GET /v1/vms/theirs/restore-points")[0]["point"]
        for path, methods in paths.items():
            for method, operation in methods.items():
                if method == "get" or path.startswith(("/v1/commands/", "/v1/request")):
                    continue
                schema = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
                real = re.sub(r"/vms/{\w+}", "/vms/theirs", path).replace("/settings/{name}", "/settings/balance.mode")
                real = re.sub(r"{\w+}", "x", real.replace("{point}", point))
                body = BODIES.get(f"{method} {path}", sample(schema) if "type" in schema else {})
                for key in ALLOWED:
                    with self.subTest(key=key, call=f"{method} {path}"):
                        with send(f"{method.upper()} {real}", body, key=SECRETS[key]) as response:
                            self.assertIn(response.status, (400, 403, 422), response.read()[:300])
                            tried += response.status == 403
        self.assertGreater(tried, 60)

    def test_the_key_knows_its_grants(self):
        self.assertEqual(self.expect(200, "GET /v1/whoami", key=SECRETS["owner"])["grants"],
                         [{"who": "key:owner", "role": "owner", "tag": "db"}])
        self.assertEqual(len(self.expect(200, "GET /v1/grants?who=key:mover", key=SECRETS["owner"])), 1)


unittest.main()

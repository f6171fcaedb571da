# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab of whole machines, with its array and its NFS server."""
import contextlib
import itertools
import json
import pickle
import subprocess
import threading
from concurrent.futures import Future

from benchlib import TOP, Lab, Refused

from . import inside

# No call into a node takes longer than a command may.
CALL_S = 1000
ARRAY = "iqn.2000-01.test.lab:array@10.79.0.254:3260,10.80.0.254:3260"
LUN_MIB = 512
NAS = "nfs:10.77.0.254"
PRELUDE = 'lab_home=$0 lab_dir=$1; exec 3>&2; . "$0/lib/testlib.sh"; . "$0/lib/volumes.sh"; . "$0/lib/nas.sh"; nas_dir=${1%/*}'


class Wire:
    """The calls of inside.py in one boot of a node. One process takes all of them, because a start costs seconds there."""

    def __init__(self, lab, node):
        self.process = subprocess.Popen(lab.command("exec", node, "/usr/bin/python3", "-IS", inside.__file__),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.numbers, self.waiting, self.lock, self.is_open = itertools.count(), {}, threading.Lock(), True
        threading.Thread(target=self.listen, args=(node,), daemon=True).start()

    def listen(self, node):
        with contextlib.suppress(EOFError, pickle.UnpicklingError):
            while True:
                number, error, value = pickle.load(self.process.stdout)
                self.waiting.pop(number).set_result((error, value))
        self.process.wait()
        with self.lock:
            self.is_open = False
            for answer in self.waiting.values():
                answer.set_result((ConnectionError(f"{node} does not answer"), None))

    def call(self, function, args):
        with self.lock:
            if not self.is_open:
                raise ConnectionError("the node is off")
            number = next(self.numbers)
            answer = self.waiting[number] = Future()
            pickle.dump((number, function.__name__, args), self.process.stdin)
            self.process.stdin.flush()
        error, value = answer.result(CALL_S)
        if error:
            raise error
        return value


class Machines(Lab):
    def __init__(self, *options):
        super().__init__(*options)
        self.wires, self.lock = {}, threading.Lock()

    def command(self, *words):
        return [str(TOP / "tests/lab/vmlab"), *super().command(*words)[1:]]

    def call(self, node, function, *args):
        with self.lock:
            if node not in self.wires or not self.wires[node].is_open:
                self.wires[node] = Wire(self, node)
        return self.wires[node].call(function, args)

    def ask(self, node, **request):
        replies = [json.loads(part) for part in self.call(node, inside.ask_daemon, json.dumps({"id": 1, **request}).encode())]
        if not replies[-1]["ok"]:
            raise Refused(replies[-1]["error"])
        return replies[0].get("data") if len(replies) == 1 else [row for reply in replies for row in reply["data"]]

    def in_shell(self, script):
        """Runs a script that may use the functions of the cases for volumes and the NFS server, and returns its output."""
        return subprocess.run(["bash", "-ec", f"{PRELUDE}; {script}", TOP / "tests/lab", self.dir],
                              stdout=subprocess.PIPE, text=True, check=True).stdout.strip()

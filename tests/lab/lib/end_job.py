# SPDX-License-Identifier: GPL-2.0-or-later
"""end_job.py STATUS_FILE COMMAND...: gives commands to a guest's only block job while no libvirtd
runs, and waits after each until the job has ended."""
import json
import socket
import sys
import time
from xml.etree import ElementTree

status = ElementTree.parse(sys.argv[1])
job = status.find("blockjobs/blockjob").get("name")
monitor = socket.socket(socket.AF_UNIX)
monitor.connect(status.find("monitor").get("path"))
lines = monitor.makefile()


def ask(command, **arguments):
    monitor.sendall(json.dumps({"execute": command, "arguments": arguments, "id": "lab"}).encode())
    return next(m for m in map(json.loads, lines) if m.get("id") == "lab")["return"]


ask("qmp_capabilities")
for name in sys.argv[2:]:
    ask(name, **{"device" if name.startswith("block-") else "id": job})
    while any(j["status"] != "concluded" for j in ask("query-jobs")):
        time.sleep(0.02)

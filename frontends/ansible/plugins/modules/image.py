# SPDX-License-Identifier: GPL-2.0-or-later
"""Upload, fetch and delete an ISO or a disk image."""
from __future__ import annotations

from typing import BinaryIO

from ..module_utils.cluster import Record, Refusal, size_of
from ..module_utils.task import STATE, Task, run_module

DOCUMENTATION = """
module: image
short_description: Upload, fetch and delete an ISO or a disk image
extends_documentation_fragment: clusterd.cluster.connection
description:
  - An existing image is never replaced, and its content is not compared. The task fails if its size differs from that of I(src).
  - A compressed file is unpacked, and a disk of another hypervisor is converted. The size of such a I(src) is not compared.
options:
  name: {description: "The file name, which ends with C(.iso), C(.qcow2), C(.img) or C(.raw).", type: str, required: true}
  volume: {description: The volume that holds it., type: str, required: true}
  src: {description: A file to upload from the host that runs the task., type: path}
  url: {description: "A URL from which a node downloads it. Ansible does not log it, but users of that node can see it.", type: str}
  checksum: {description: "C(sha256:HEX) or C(sha512:HEX), which a new image must match.", type: str}
  state: {description: Whether the image should exist., type: str, choices: [present, absent], default: present}
"""

EXAMPLES = """
- clusterd.cluster.image: {name: rescue.iso, volume: data1, src: /srv/iso/rescue.iso}
"""

RETURN = """
image:
  description: The record that C(clusterctl image list --json) prints for it; null if there is none.
  type: dict
  returned: success
"""

OPTIONS = {
    **STATE,
    "volume": {"type": "str", "required": True},
    "src": {"type": "path"},
    "url": {"type": "str", "no_log": True},
    "checksum": {"type": "str"},
}
# The cluster unpacks files with these endings, and stores them under another name.
WRAPPED = (".gz", ".xz", ".zst", ".zstd", ".bz2", ".vmdk", ".vhd", ".vhdx", ".vdi", ".qed", ".qcow", ".hds")
# The cluster knows such files by these first bytes (clusterctl/vm/file_type.c).
MARKS = (b"\x1f\x8b", b"\xfd7zXZ\0", b"\x28\xb5\x2f\xfd", b"\x50\x2a\x4d\x18", b"BZh", b"KDMV", b"COWD", b"vhdxfile", b"QED\0",
         b"QFI\xfb\0\0\0\1", b"WithoutFreeSpace", b"WithouFreSpacExt", b"conectix")


def is_wrapped(file: BinaryIO) -> bool:
    """The stored size says nothing about such a file. A VDI has its mark at byte 64, and a fixed VHD in its last sector."""
    file.seek(max(size_of(file) - 512, 0))
    tail = file.read(8)
    file.seek(0)
    head = file.read(68)
    return head.startswith(MARKS) or head[64:] == b"\x7f\x10\xda\xbe" or tail == b"conectix"


def find(task: Task) -> Record | None:
    """A file of this name in another directory of the volume is not the task's."""
    volume = task.params["volume"]
    images = task.call("image list", {}, volume) if task.cluster.named("volumes", volume) else []
    return next((image for image in images if image["id"] in (f"{volume}:iso/{task.name}", f"{volume}:images/{task.name}")), None)


def upload(task: Task, image: Record | None) -> None:
    volume, src, checksum = (task.params[key] for key in ("volume", "src", "checksum"))
    try:
        file = open(src, "rb")
    except OSError as error:
        raise Refusal("invalid", f"{src} cannot be read: {error.strerror}") from error
    with file:
        if image and image["bytes"] != size_of(file) and not is_wrapped(file):
            raise Refusal("exists", f"{image['id']} has another size than {src}: remove it first, or choose another name")
        if image:
            return
        task.call("image upload", {"name": task.name, "size": size_of(file), "checksum": checksum, "plan": True}, volume, "-")
        if not task.checks:
            for warning in task.cluster.way.upload(volume, task.name, checksum, file, task.params["timeout"])["warnings"]:
                task.module.warn(warning)


def work(task: Task) -> Record:
    if task.name.lower().endswith(WRAPPED):
        raise Refusal("invalid", f"'{task.name}' is not a valid name for an image, because the cluster stores it unpacked: "
                      "choose a name that ends in .iso, .qcow2, .img or .raw")
    params, image = task.params, find(task)
    if params["state"] == "absent":
        if image:
            task.call("image remove", {"yes": True, "plan": task.checks}, image["id"])
            task.note_all({"id": image["id"], "bytes": image["bytes"]}, None)
        return {"image": None}
    if not image:
        task.creates.append(task.name)
    if params["src"]:
        upload(task, image)
    elif not image:
        options = {"name": task.name, "checksum": params["checksum"], "plan": task.checks}
        for warning in task.call("image fetch", options, params["volume"], params["url"])["warnings"]:
            task.module.warn(warning)
    if not image:
        task.note_all(None, {key: params[key] for key in ("name", "volume", "checksum")})
    return {"image": image or find(task)}


if __name__ == "__main__":
    run_module(work, OPTIONS, mutually_exclusive=[("src", "url")], required_if=[("state", "present", ["src", "url"], True)])

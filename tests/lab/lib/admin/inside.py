# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator's looks into a node, and its changes there.

Each function gets the node's root first. That of a node in namespaces is a path of this machine. A whole machine runs this
file as a program, and takes the calls from its standard input (machines.py).
"""
import contextlib
import os
import pickle
import select
import socket
import stat
import subprocess
import sys
import threading
import time


def run(_root, command, environment, text, limit_s):
    return subprocess.run(command, capture_output=True, text=True, check=False, env={**os.environ, **environment},
                          input=text, timeout=limit_s)


def ask_daemon(root, request):
    """Returns the parts of the answer as they have come, because this machine parses them much faster."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as daemon:
        daemon.connect(f"{root}/run/clusterd/operator.sock")
        daemon.send(request)
        parts = [daemon.recv(1 << 17)]
        while b'"last":false' in parts[-1]:
            parts.append(daemon.recv(1 << 17))
        return parts


def read(root, path):
    with open(root + path, "rb") as file:
        return file.read()


def write(root, path, data, size):
    os.makedirs(root + os.path.dirname(path), exist_ok=True)
    with open(root + path, "wb") as file:
        file.write(data)
        file.truncate(size)


def exists(root, path):
    return os.path.exists(root + path)


def files(root, places):
    """All files on these volumes, except those that the cluster hides there for its own use."""
    found = set()
    for place in places:
        for folder, folders, names in os.walk(root + place):
            folders[:] = [name for name in folders if not name.startswith(".")]
            found.update(f"{folder[len(root):]}/{name}" for name in names if not name.startswith("."))
    return found


def chain(root, path):
    """An image with those below it, by their headers. A missing one ends the list."""
    try:
        with open(root + path, "rb") as image:
            head = image.read(20)
            if head[:4] != b"QFI\xfb" or not any(head[8:16]):
                return [path]
            image.seek(int.from_bytes(head[8:16], "big"))
            below = image.read(int.from_bytes(head[16:20], "big")).decode()
    except FileNotFoundError:
        return [path]
    return [path, *chain(root, os.path.normpath(os.path.join(os.path.dirname(path), below)))]


def bitmaps(root, path):
    """Their number, by the extension of a qcow2 header."""
    with contextlib.suppress(FileNotFoundError), open(root + path, "rb") as image:
        head = image.read(4096)
        at = int.from_bytes(head[100:104], "big") if head[:4] == b"QFI\xfb" else len(head)
        while kind := int.from_bytes(head[at:at + 4], "big"):
            if kind == 0x23852875:
                return int.from_bytes(head[at + 8:at + 12], "big")
            at += 8 + (int.from_bytes(head[at + 4:at + 8], "big") + 7) // 8 * 8
    return 0


def mark(root, path):
    """A value that changes with the image or one below it. A device does not tell, so its value is always new."""
    return [time.monotonic_ns() if stat.S_ISBLK(file.st_mode) else (file.st_ino, file.st_size, file.st_mtime_ns, file.st_ctime_ns)
            for file in (os.stat(root + name) for name in chain(root, path))]


def domains(root):
    """The status files of libvirt, by their paths."""
    folder, found = "/run/libvirt/qemu", {}
    for name in os.listdir(root + folder):
        if name.endswith(".xml"):
            with contextlib.suppress(FileNotFoundError):  # the domain is ending
                found[f"{folder}/{name}"] = read(root, f"{folder}/{name}")
    return found


def ask_guest(root, port_path, status_path, number, order, limit_s):
    """Returns the words of the answer with that number, or None if the guest is silent."""
    end, heard = time.monotonic() + limit_s, ""
    with socket.socket(socket.AF_UNIX) as port:
        folder = os.open(root + os.path.dirname(port_path), os.O_PATH)  # the whole path is too long for an address
        try:
            port.settimeout(limit_s)
            port.connect(f"/proc/self/fd/{folder}/{os.path.basename(port_path)}")
        finally:
            os.close(folder)
        port.sendall(f"\n{number} {order}\n".encode())
        while time.monotonic() < end:
            if not select.select([port], [], [], 0.1)[0]:
                if b"<domstatus state='running'" in read(root, status_path):
                    continue
                break
            part = port.recv(65536)
            if not part:
                break
            *lines, heard = (heard + part.decode("ascii", "replace")).split("\n")
            for words in map(str.split, lines):
                if words[:1] == [str(number)]:
                    return words[1:]
    return None


def serve():
    """Each call has its own thread, because steps overlap, and a volume may hang."""
    lock = threading.Lock()

    def call(number, name, args):
        try:
            answer = number, None, globals()[name]("", *args)
        except (OSError, subprocess.TimeoutExpired) as error:
            answer = number, error, None
        with lock:
            pickle.dump(answer, sys.stdout.buffer)
            sys.stdout.buffer.flush()

    with contextlib.suppress(EOFError):
        while True:
            threading.Thread(target=call, args=pickle.load(sys.stdin.buffer), daemon=True).start()


if __name__ == "__main__":
    serve()

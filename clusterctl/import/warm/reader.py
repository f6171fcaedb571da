# SPDX-License-Identifier: GPL-2.0-or-later
"""The part of vm import --warm that runs at the guest's old home.

clusterctl sends it through stdin, so nothing is installed there. It answers each request, a line
of JSON, with such a line; "bytes" says how many raw bytes follow. reader.h lists the requests.
Python 3.5 must understand it, which is that of ESXi 6.5; so newer annotations are in quotes.
"""

import hashlib
import json
import os
import re
import shlex
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

TYPE_CHECKING = False  # these modules need not be there
if TYPE_CHECKING:
    from typing import IO, Any, Callable
    from xml.etree.ElementTree import Element

BLOCK = 256 * 1024  # WARM_BLOCK
ZEROS = bytes(BLOCK)
OURS = "clusterd-warm"
BAR = "-moved-to-clusterd"
IDLE_S = 600  # a backup job is ended if clusterctl is silent for so long
RESERVE = 4 << 30  # of the file system on which a backup job keeps what the guest overwrites


class Refusal(Exception):
    pass


def run(*words: str) -> str:
    try:
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, env=dict(os.environ, LC_ALL="C.UTF-8"))
    except FileNotFoundError:
        raise Refusal("%s is not installed on the source host" % words[0])
    if done.returncode:
        said = (done.stderr or done.stdout).decode(errors="replace")
        raise Refusal("%s: %s" % (words[0], " ".join(said.split())[:1000] or "it failed"))
    return done.stdout.decode(errors="replace")


def text_file(text: str) -> "IO[bytes]":
    file = tempfile.NamedTemporaryFile(prefix=OURS)
    file.write(text.encode())
    file.flush()
    return file


def read_text(path: str) -> str:
    with open(path, "rb") as file:
        text = file.read(1 << 20)
    if b"\0" in text.rstrip(b"\0"):
        raise Refusal("%s is not a text file, so it cannot describe a guest or a disk" % path)
    return text.rstrip(b"\0").decode(errors="replace")


def stamp(path: str) -> str:
    st = os.stat(path)
    return "%s %d %d %d" % (path, st.st_ino, st.st_size, st.st_mtime_ns)


def free_bytes(path: str) -> int:
    st = os.statvfs(path)
    return st.f_bavail * st.f_frsize


# ---- ways to read a disk as its guest sees it ----


class Nbd:
    """A client of one export, after the protocol's doc/proto.md."""

    def __init__(self, connection: socket.socket, bitmap: "str | None") -> None:
        self.connection, self.stream = connection, connection.makefile("rb")
        self.contexts = {}
        self.take(18)
        connection.sendall(struct.pack(">I", 3))
        self.option(8, b"")  # structured replies
        wanted = ["base:allocation"] + (["qemu:dirty-bitmap:" + bitmap] if bitmap else [])
        name = self.counted("disk")
        asked = name + struct.pack(">I", len(wanted)) + b"".join(map(self.counted, wanted))
        for data in self.option(10, asked):
            self.contexts[data[4:].decode().split(":")[0]] = data[:4]
        if len(self.contexts) != len(wanted):
            raise Refusal("QEMU does not offer %s" % wanted[-1])
        for data in self.option(7, name + b"\0\0"):
            if data[:2] == b"\0\0":
                self.size = struct.unpack(">Q", data[2:10])[0]

    @staticmethod
    def counted(text: str) -> bytes:
        return struct.pack(">I", len(text)) + text.encode()

    def take(self, n: int) -> bytes:
        data = self.stream.read(n)
        if len(data) != n:
            raise ConnectionError("QEMU no longer offers the disk")
        return data

    def option(self, number: int, data: bytes) -> list:
        self.connection.sendall(b"IHAVEOPT" + struct.pack(">II", number, len(data)) + data)
        answers = []  # type: list[bytes]
        while True:
            kind, length = struct.unpack(">12xII", self.take(20))
            data = self.take(length)
            if kind == 1:
                return answers
            if kind >> 31:
                raise Refusal("QEMU: " + data.decode(errors="replace"))
            answers.append(data)

    def command(self, number: int, offset: int, length: int) -> list:
        self.connection.sendall(struct.pack(">IHHQQI", 0x25609513, 0, number, 0, offset, length))
        chunks, flags = [], 0
        while not flags & 1:
            magic, flags, kind, size = struct.unpack(">IHH8xI", self.take(20))
            if magic != 0x668E33EF:
                raise ConnectionError("QEMU sent an unexpected reply")
            chunks.append((kind, self.take(size)))
        if any(kind >> 15 for kind, _ in chunks):
            raise Refusal("it cannot be read at byte %d" % offset)
        return chunks

    def read(self, offset: int, length: int) -> bytes:
        block, got = bytearray(length), 0
        for kind, data in self.command(0, offset, length):
            if kind == 1:
                at = struct.unpack(">Q", data[:8])[0] - offset
                block[at:at + len(data) - 8] = data[8:]
                got += len(data) - 8
            elif kind == 2:
                got += struct.unpack(">I", data[8:])[0]
        if got != length or len(block) != length:
            raise Refusal("incomplete read at byte %d" % offset)
        return block

    def blocks(self, context: str, is_wanted: "Callable[[int], int]") -> bytes:
        """A byte for each block: 1 if some part of it has such flags."""
        marks, at = bytearray(-(-self.size // BLOCK)), 0
        while at < self.size:
            chunks = self.command(7, at, min(self.size - at, 1 << 30))
            extents = [data[4:] for kind, data in chunks
                       if kind == 5 and data[:4] == self.contexts[context]][0]
            for length, flags in struct.iter_unpack(">II", extents):
                first, end = at // BLOCK, min(-(-(at + length) // BLOCK), len(marks))
                if is_wanted(flags):
                    marks[first:end] = b"\1" * (end - first)
                at += length
        return marks

    def used(self) -> bytes:
        try:
            return self.blocks("base", lambda flags: not flags & 2)
        except Refusal:
            return b"\1" * -(-self.size // BLOCK)

    def changed(self) -> bytes:
        return self.blocks("qemu", lambda flags: flags & 1)

    def close(self) -> None:
        self.stream.close()
        self.connection.close()


class Image(Nbd):
    """Through a qemu-nbd of its own, which only reads, and ends with its one client."""

    def __init__(self, spec: dict, is_last: bool, bitmap: "str | None" = None) -> None:
        # A lock would keep a guest that goes on at its home from starting again.
        name = "json:" + json.dumps(spec if is_last else dict(spec, **{"force-share": True}))
        try:
            self.start(spec, name, "none", bitmap)
        except Refusal:
            self.start(spec, name, "writeback", bitmap)  # some file systems have no direct I/O

    def start(self, spec: dict, name: str, cache: str, bitmap: "str | None") -> None:
        words = ["qemu-nbd", "-r", "-x", "disk", "--cache", cache]
        words += ["-B", bitmap] if bitmap else []
        connection = socket.socket(socket.AF_UNIX)
        with tempfile.TemporaryFile() as errors:
            with tempfile.TemporaryDirectory(prefix=OURS) as directory, \
                    socket.socket(socket.AF_UNIX) as listener:
                listener.bind(directory + "/nbd")
                listener.listen(1)
                connection.connect(directory + "/nbd")
                activate = 'exec 3<&0 </dev/null; LISTEN_FDS=1 LISTEN_PID=$$ exec "$@"'
                self.process = subprocess.Popen(["sh", "-c", activate, "sh"] + words + [name],
                                                stdin=listener.fileno(), stdout=errors, stderr=errors)
            try:
                Nbd.__init__(self, connection, bitmap)
            except (OSError, Refusal) as error:
                self.close()
                errors.seek(0)
                said = " ".join(errors.read(4000).decode(errors="replace").split())
                raise Refusal(said.replace(name, spec["file"]["filename"]) or str(error))

    def close(self) -> None:
        Nbd.close(self)
        self.process.terminate()
        self.process.wait()


class Backup(Nbd):
    """Through a backup job of libvirt: the disk as it is now, and a checkpoint of that moment."""

    def __init__(self, home: "Libvirt", disk: "Disk", since: "str | None") -> None:
        import html
        self.home, self.over, self.heard, self.why = home, threading.Event(), time.monotonic(), ""
        self.checkpoint = "%s-%s-%s" % (OURS, disk.name, os.urandom(6).hex())
        path = home.private_directory() + "/" + OURS
        job = ("<domainbackup mode='pull'>%s<server transport='unix' socket='%s'/><disks>"
               "<disk name='%s' backup='yes' type='file' exportname='disk'%s><scratch file='%s'/></disk>"
               "</disks></domainbackup>"
               % ("<incremental>%s</incremental>" % since if since else "", path, disk.name,
                  " exportbitmap='changed'" if since else "",
                  html.escape(disk.files[0] + "." + self.checkpoint)))
        mark = ("<domaincheckpoint><name>%s</name><disks><disk name='%s' checkpoint='bitmap'/>"
                "</disks></domaincheckpoint>" % (self.checkpoint, disk.name))
        try:
            with text_file(job) as one, text_file(mark) as other:
                home.virsh("backup-begin", one.name, other.name)
            connection = socket.socket(socket.AF_UNIX)
            connection.connect(path)
            Nbd.__init__(self, connection, since and "changed")
        except BaseException:
            home.end_backup()
            raise
        threading.Thread(target=self.watch, args=(disk.files[0],), daemon=True).start()

    def watch(self, path: str) -> None:
        """The guest's writes would fail if the job's scratch file filled the file system."""
        while not self.why and not self.over.wait(0.5):
            if free_bytes(os.path.dirname(path)) < min(self.size, RESERVE):
                self.why = "its file system is almost full: free some space, or use --compare"
            elif time.monotonic() - self.heard > IDLE_S:
                self.why = "nothing was copied for %d s" % IDLE_S
        if self.why:
            self.home.end_backup()

    def command(self, *request: int) -> list:
        self.heard = time.monotonic()
        try:
            return Nbd.command(self, *request)
        except (OSError, Refusal) as error:
            raise ConnectionError(self.why or "%s: was the guest stopped?" % error)

    def close(self) -> None:
        self.over.set()
        Nbd.close(self)
        self.home.end_backup()


class Flat:
    """A file that is the disk, byte for byte."""

    def __init__(self, path: str, size: int) -> None:
        self.file, self.size = open(path, "rb", buffering=0), size

    def read(self, offset: int, length: int) -> bytes:
        self.file.seek(offset)
        data = self.file.read(length)
        if len(data) != length:
            raise Refusal("its file ends before byte %d" % (offset + length))
        return data

    def used(self) -> bytes:
        return b"\1" * -(-self.size // BLOCK)

    def close(self) -> None:
        self.file.close()


class Disk:
    def __init__(self, name: str, spec: dict) -> None:
        self.name, self.spec = name, spec
        chain = []
        while spec and "backing" in spec:
            chain.append(self.ask({"driver": spec["driver"], "file": spec["file"]}))
            spec = spec["backing"]
        if spec:
            chain += self.ask(spec, "--backing-chain")
        self.info, self.files = chain[0], [self.file_of(image["filename"]) for image in chain]

    @staticmethod
    def ask(spec: dict, *options: str) -> "Any":
        name = "json:" + json.dumps(spec)
        try:
            return json.loads(run("qemu-img", "info", "-U", "--output=json", *options, name))
        except Refusal as error:
            raise Refusal(str(error).replace(name, spec["file"]["filename"]))

    @staticmethod
    def file_of(name: str) -> str:
        return json.loads(name[5:])["file"].get("filename", "") if name.startswith("json:") else name

    def open(self, is_last: bool) -> Image:
        return Image(self.spec, is_last)

    def lineage(self) -> list:
        """What must stay as it is for a bitmap in the top file to tell all changes."""
        return [self.files[0], str(os.stat(self.files[0]).st_ino), self.info["virtual-size"]] + \
            [stamp(path) for path in self.files[1:]]


def spec_of(path: str, kind: str) -> dict:
    if not path.startswith("/"):
        return {"driver": kind, "file": {"filename": path}}  # rbd:POOL/NAME
    os.stat(path)
    driver = "file" if os.path.isfile(path) else "host_device"
    return {"driver": kind, "file": {"driver": driver, "filename": path}}


# ---- old homes ----


class Home:
    no_tracking = ""

    def untracked(self, disk: Disk) -> str:
        """Why changes of a disk are not tracked; "" if they are."""
        return self.no_tracking

    def end_backup(self) -> None:
        pass

    def forget(self, prefix: str = OURS, keep: "str | None" = None) -> list:
        return []


class Libvirt(Home):
    uri = "qemu:///system"

    def __init__(self, guest: str) -> None:
        self.guest = guest
        self.guest = self.parse(self.virsh("dumpxml")).findtext("uuid")

    @staticmethod
    def parse(text: str) -> "Element":
        import xml.etree.ElementTree
        return xml.etree.ElementTree.fromstring(text.encode())

    def virsh(self, command: str, *words: str) -> str:
        return run("virsh", "-q", "-c", self.uri, command, "--domain", self.guest, *words)

    def definition(self) -> str:
        return self.virsh("dumpxml", "--inactive", "--security-info")

    def define(self, text: str) -> None:
        with text_file(text) as file:
            run("virsh", "-q", "-c", self.uri, "define", file.name)

    @staticmethod
    def unbarred(text: str) -> str:
        text = re.sub(r" *<qemu:arg value='%s'/>\n" % BAR, "", text)
        text = re.sub(r" *<qemu:commandline>\s*</qemu:commandline>\n", "", text)
        return text if "<qemu:" in text else re.sub(r" xmlns:qemu='[^']*'", "", text, count=1)

    def is_off(self) -> bool:
        return self.virsh("domstate").strip() == "shut off"

    def variables(self) -> tuple:
        path = "/var/lib/libvirt/qemu/nvram/%s_VARS.fd" % self.root.findtext("name")
        nvram = self.root.find("os/nvram")
        if nvram is None:
            return path, "raw"
        source = nvram.find("source")
        told = (nvram.text or "").strip() if source is None else source.get("file")
        return told or path, nvram.get("format", "raw")

    def describe(self) -> dict:
        info, text = self.virsh("dominfo"), self.definition()
        if not re.search(r"^Persistent: +yes", info, re.M):
            raise Refusal("the guest is transient: run virsh define on the source host first")
        self.root = self.parse(text)
        path, kind = self.variables()
        size = Disk("nvram", spec_of(path, kind)).info["virtual-size"] if os.path.isfile(path) else 0
        saved = re.search(r"^Managed save: +yes", info, re.M)
        return {"id": self.guest, "text": self.unbarred(text), "off": self.is_off(),
                "barred": "'%s'" % BAR in text, "nvram_bytes": size,
                "objection": "the guest has a managed save image: start it on the source host, "
                             "and shut it down" if saved else "",
                "unbar": "virsh edit %s, and delete the line with %s" % (self.guest, BAR)}

    def bar(self) -> None:
        """libvirt has no lock, and virsh undefine would lose the list of snapshots."""
        head, end, _ = self.unbarred(self.definition()).rpartition("</domain>")
        self.define(head + "<qemu:commandline xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>"
                    "<qemu:arg value='%s'/></qemu:commandline>" % BAR + end)

    def unbar(self) -> None:
        self.define(self.unbarred(self.definition()))

    def chain(self, element: "Element", kind: str) -> dict:
        """The definition may name other backing files than the image does, and QEMU follows it."""
        source = element.find("source")
        path = source.get("file") or source.get("dev")
        if source.get("pool"):
            path = run("virsh", "-q", "-c", self.uri, "vol-path", "--pool", source.get("pool"),
                       "--vol", source.get("volume")).strip()
        if not path or not path.startswith("/"):
            raise Refusal("part of the disk is neither a file nor a device")
        spec, below = spec_of(path, kind), element.find("backingStore")
        if below is not None and below.find("source") is not None:
            told = below.find("format")
            spec["backing"] = self.chain(below, "raw" if told is None else told.get("type"))
        elif below is not None and kind == "qcow2":
            spec["backing"] = None
        return spec

    @staticmethod
    def element(root: "Element", name: str) -> "Element | None":
        for disk in root.findall("devices/disk"):
            if disk.find("target").get("dev") == name:
                return disk
        return None

    def disk(self, name: str, file: str, is_last: bool) -> Disk:
        if name == "nvram":
            return Disk(name, spec_of(*self.variables()))
        element = self.element(self.root, name)
        driver = element.find("driver")
        return Disk(name, self.chain(element, "raw" if driver is None else driver.get("type", "raw")))

    def checkpoints(self) -> list:
        try:
            return self.virsh("checkpoint-list", "--name").split()
        except Refusal:
            return []

    def untracked(self, disk: Disk) -> str:
        if disk.name == "nvram" or disk.spec["driver"] != "qcow2":
            return "only qcow2 disks support change tracking"
        if not all(map(os.path.isfile, disk.files)) or "data-file" in disk.info["format-specific"]["data"]:
            return "part of the disk is not an image file"
        if disk.info.get("snapshots"):
            return "it has internal snapshots, and reverting to one is not tracked"
        if not all(name.startswith(OURS) for name in self.checkpoints()):
            return "the guest has checkpoints from a backup program"
        return ""

    def unfit_for_backup(self, disk: Disk) -> str:
        live = self.element(self.parse(self.virsh("dumpxml")), disk.name)
        if live is None or self.chain(live, "qcow2")["file"] != disk.spec["file"]:
            return "the running guest uses a different file than its definition names"
        if free_bytes(os.path.dirname(disk.files[0])) < 2 * min(disk.info["virtual-size"], RESERVE):
            return "its file system has too little free space for a backup job"
        return ""

    def private_directory(self) -> str:
        """AppArmor and SELinux let QEMU make a socket there."""
        top, prefix = "/var/lib/libvirt/qemu/", "domain-%s-" % self.virsh("domid").strip()
        name = self.root.findtext("name")
        for entry in os.listdir(top):
            if entry.startswith(prefix) and name.startswith(entry[len(prefix):]) and "'" not in entry:
                return top + entry
        raise Refusal("its QEMU has no directory in " + top)

    def end_backup(self) -> None:
        """Ends a job of ours, and no other."""
        try:
            if not self.is_off() and "/%s'" % OURS in self.virsh("backup-dumpxml"):
                self.virsh("domjobabort")
        except Refusal:
            pass  # there is no job

    def delete_checkpoint(self, name: str) -> None:
        try:
            self.virsh("checkpoint-delete", name)
        except Refusal as error:
            # A bitmap reaches its file when QEMU ends well. libvirt insists on one that never did.
            if "not found in backing chain" not in str(error):
                raise
            self.virsh("checkpoint-delete", name, "--metadata")

    def forget(self, prefix: str = OURS, keep: "str | None" = None) -> list:
        """Deletes checkpoints, which libvirt does only while the guest runs; returns what stays."""
        for name in self.checkpoints():
            if name.startswith(prefix) and name != keep:
                try:
                    self.delete_checkpoint(name)
                except Refusal:
                    pass
        return [name for name in self.checkpoints() if name.startswith(prefix)]


class Proxmox(Home):
    no_tracking = "Proxmox VE does not track changes across a shutdown"

    def __init__(self, guest: str) -> None:
        if not re.fullmatch(r"[1-9][0-9]*", guest):
            raise Refusal("specify a Proxmox VE guest by its number, which qm list shows")
        self.guest = guest

    def is_off(self) -> bool:
        return run("qm", "status", self.guest).split() == ["status:", "stopped"]

    def describe(self) -> dict:
        text, resources = run("qm", "config", self.guest), "/etc/pve/ha/resources.cfg"
        is_ha = os.path.exists(resources) and re.search(r"^vm: *%s *$" % self.guest,
                                                        read_text(resources), re.M)
        bar = re.compile(r"^lock: migrate\n", re.M)
        return {"id": self.guest, "text": bar.sub("", text), "off": self.is_off(),
                "barred": bool(bar.search(text)), "unbar": "qm unlock " + self.guest,
                "windows": bool(re.search(r"^ostype: w", text, re.M)),
                "objection": "its HA manager could start it: run ha-manager remove vm:" + self.guest
                             if is_ha else ""}

    def bar(self) -> None:
        run("qm", "set", self.guest, "--lock", "migrate")

    def unbar(self) -> None:
        run("qm", "unlock", self.guest)

    def disk(self, name: str, file: str, is_last: bool) -> Disk:
        path = file if file.startswith("/") else run("pvesm", "path", file).strip()
        if path.startswith("/dev/") and path != file and not os.path.exists(path):
            # Logical volumes are inactive while their guest is off, and no command activates one.
            run("perl", "-MPVE::Storage", "-e",
                "PVE::Storage::activate_volumes(PVE::Storage::config(), [$ARGV[0]])", file)
        end = file.rpartition(".")[2]
        return Disk(name, spec_of(path, end if end in ("qcow2", "vmdk") else "raw"))


class Vmdk:
    """The flat file below all snapshots: ESXi lets nobody read the file to which a guest writes."""

    def __init__(self, name: str, path: str, is_last: bool) -> None:
        self.name = name
        for _ in range(256):
            text = read_text(path)
            parent = re.search(r'^parentFileNameHint *= *"(.*)"', text, re.M)
            if not parent:
                break
            if is_last:
                raise Refusal("it has snapshots, whose changes would be lost: delete all of them there")
            path = os.path.join(os.path.dirname(path), parent.group(1))
        extents = re.findall(r"^(?:RW|RDONLY|NOACCESS) +(.*?)\s*$", text, re.M)
        flat = len(extents) == 1 and re.fullmatch(r'(\d+) +(?:VMFS|FLAT) +"([^"]*)"(?: +0)?', extents[0])
        if not flat:
            raise Refusal("%s is not one flat file, as on VMFS or NFS: export the guest as OVA" % path)
        self.files = [os.path.join(os.path.dirname(path), flat.group(2))]
        self.size = int(flat.group(1)) * 512

    def open(self, is_last: bool) -> Flat:
        try:
            return Flat(self.files[0], self.size)
        except OSError as error:
            raise Refusal("%s: %s; while the guest runs, it needs a snapshot there"
                          % (self.files[0], error.strerror))


class Esxi(Home):
    no_tracking = "ESXi reports changes only through its API"

    def __init__(self, guest: str) -> None:
        if not guest.startswith("/") or not guest.endswith(".vmx"):
            raise Refusal("specify an ESXi guest by its file, such as /vmfs/volumes/STORE/web1/web1.vmx")
        self.guest = os.path.realpath(guest)

    def number(self) -> "str | None":
        for line in run("vim-cmd", "vmsvc/getallvms").splitlines():
            found = re.match(r"(\d+) .*\[([^]]+)\] (.*?\.vmx)(?: |$)", line)
            if found and os.path.realpath("/vmfs/volumes/%s/%s" % found.group(2, 3)) == self.guest:
                return found.group(1)
        return None

    def is_off(self) -> bool:
        number = self.number()
        return not number or "Powered off" in run("vim-cmd", "vmsvc/power.getstate", number)

    def describe(self) -> dict:
        text = re.sub(r"(?m)^cleanShutdown .*\n", "", read_text(self.guest))
        return {"id": self.guest, "text": text, "off": self.is_off(), "barred": not self.number(),
                "windows": bool(re.search(r'^guestOS *= *"win', text, re.M | re.I)),
                "unbar": "vim-cmd solo/registervm " + shlex.quote(self.guest)}

    def bar(self) -> None:
        run("vim-cmd", "vmsvc/unregister", self.number())

    def unbar(self) -> None:
        run("vim-cmd", "solo/registervm", self.guest)

    def disk(self, name: str, file: str, is_last: bool) -> Vmdk:
        return Vmdk(name, os.path.join(os.path.dirname(self.guest), file), is_last)


# ---- requests ----


def send(answer: dict, data: bytes = b"") -> None:
    sys.stdout.buffer.write(json.dumps(dict(answer, bytes=len(data))).encode() + b"\n")
    sys.stdout.buffer.write(data)
    sys.stdout.buffer.flush()


class Requests:
    def __init__(self) -> None:
        self.home = None  # type: Any
        self.reading = None  # type: Any
        self.stamps = {}  # type: dict[str, str]

    def do_describe(self, kind: str, guest: str) -> None:
        homes = {"libvirt": Libvirt, "proxmox": Proxmox, "esxi": Esxi}  # type: dict[str, Any]
        self.home = self.home or homes[kind](guest)
        touched = [path for path, was in self.stamps.items() if stamp(path) != was]
        send(dict(self.home.describe(), touched=", ".join(touched)))

    def do_bar(self) -> None:
        self.home.bar()
        send({})

    def do_unbar(self) -> None:
        self.home.unbar()
        send({})

    def do_forget(self) -> None:
        self.home.end_backup()
        send({"left": " ".join(self.home.forget())})

    def do_look(self, name: str, file: str, last: bool) -> None:
        self.reading = self.home.disk(name, file, last).open(False)
        answer = {"size": self.reading.size,
                  "data": min(self.reading.used().count(1) * BLOCK, self.reading.size)}
        self.stop()
        send(answer)

    def open_tracked(self, disk: Disk, since: "dict | None", last: bool) -> str:
        """Opens it if tracking serves. Returns why all is compared; "" if the changes are known."""
        why, mark = "no earlier pass started change tracking", None
        if since and since["lineage"] == disk.lineage() and \
                since.get("rested") in (None, stamp(disk.files[0])):
            why, mark = "its change tracking data was lost, for example in a crash", since["checkpoint"]
        elif since:
            why = "its size or its files have changed in a way that is not tracked"
        if last or self.home.is_off():
            bitmaps = disk.info["format-specific"]["data"].get("bitmaps", [])
            if not any(one["name"] == mark and one["flags"] == ["auto"] for one in bitmaps):
                return why
            # The copy will be ahead of the checkpoint, which serves only while the file rests.
            self.since = dict(since, rested=stamp(disk.files[0]))
            self.reading = Image(disk.spec, last, mark)
            return ""
        if not mark:
            # Old bitmaps may lie in a backing file, which must rest from now on.
            self.home.forget("%s-%s-" % (OURS, disk.name))
        unfit, lineage = self.home.unfit_for_backup(disk), disk.lineage()
        if unfit:
            return unfit
        try:
            self.reading = Backup(self.home, disk, mark)
            why = "" if mark else why
        except Refusal:
            if not mark:
                raise
            self.reading = Backup(self.home, disk, None)
        self.since = {"checkpoint": self.reading.checkpoint, "lineage": lineage}
        return why

    def do_open(self, name: str, file: str, last: bool, track: bool, since: "dict | None") -> None:
        self.home.end_backup()
        disk = self.home.disk(name, file, last)
        self.name, self.last, self.since = name, last, None
        if last:
            self.stamps.update((path, stamp(path)) for path in disk.files if os.path.isfile(path))
        why = self.home.untracked(disk) if track else "--compare was specified"
        try:
            why = why or self.open_tracked(disk, since, last)
        except (OSError, Refusal) as error:
            why, self.since = "its changes cannot be tracked (%s)" % error, None
        self.reading = self.reading or disk.open(last)
        self.used = self.reading.used()
        send({"size": self.reading.size, "tracked": not why, "why": why},
             b"" if why else self.reading.changed())

    def do_compare(self, blocks: list) -> None:
        read = 0
        for block, theirs in blocks:
            length = min(BLOCK, self.reading.size - block * BLOCK)
            data = zeros = ZEROS[:length]
            if self.used[block]:
                try:
                    data = self.reading.read(block * BLOCK, length)
                except Refusal:
                    if self.last or self.since:
                        raise
                    continue  # an image changes under its reader; the last pass compares it again
                read += length
            if data == zeros:
                if theirs:
                    send({"block": block})
            elif not theirs or hashlib.sha256(data).hexdigest() != theirs:
                send({"block": block}, data)
        send({"read": read})

    def do_close(self) -> None:
        self.stop()
        if not self.last:
            self.home.forget("%s-%s-" % (OURS, self.name), self.since and self.since["checkpoint"])
        send({"since": self.since})

    def stop(self) -> None:
        reading, self.reading = self.reading, None
        if reading:
            reading.close()


def main() -> None:
    for number in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: sys.exit(1))
    requests = Requests()
    try:
        sys.stdout.buffer.write(b"\n" + OURS.encode() + b"\n")
        sys.stdout.buffer.flush()
        for line in sys.stdin.buffer:
            request = json.loads(line.decode())
            try:
                getattr(requests, "do_" + request.pop("do"))(**request)
            except (OSError, Refusal) as error:
                send({"error": str(error)})
    finally:
        requests.stop()


main()

# SPDX-License-Identifier: GPL-2.0-or-later
"""Directories that can fill up and stall. Their mounts exist only for the administrator and its lab."""
import os
import signal
import subprocess
from pathlib import Path

from benchlib import wait_for

FILLER = ".filler"


def run(*command):
    subprocess.run(list(map(str, command)), check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def put_in_memory(folder):
    """The nodes flush often, and a disk would set the pace. Guests need O_DIRECT, which tmpfs has since Linux 6.6."""
    run("mount", "-t", "tmpfs", "-o", "size=4g", "administer", folder)
    try:
        os.close(os.open(folder / "direct", os.O_CREAT | os.O_WRONLY | os.O_DIRECT))
    except OSError:
        run("umount", folder)


class Directory:
    """A small ext4. With can_stall its device is served by a process, which can be stopped."""

    def __init__(self, path, mib, can_stall=False):
        self.path, self.server = Path(path), None
        image = self.path.with_suffix(".ext4")
        self.path.mkdir()
        run("mkfs.ext4", "-q", "-m", 0, "-b", 4096, "-O", "^has_journal", "-E", "nodiscard", image, f"{mib}M")
        if can_stall:
            self.mount_served(image)
        else:
            run("mount", "-o", "loop,nobarrier", image, self.path)
        (self.path / "lost+found").rmdir()

    def mount_served(self, image):
        """The server has a mount namespace of its own, for the reason that make_slow_disk in lib/load.sh gives."""
        served = self.path.with_suffix(".device")
        served.touch()
        self.server = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount",
             "qemu-storage-daemon", "--blockdev", f"file,filename={image},node-name=image",
             "--export", f"fuse,id=device,node-name=image,mountpoint={served},writable=on,allow-other=off"])
        wait_for("the device of a volume is served", lambda: os.stat(f"/proc/{self.server.pid}/root{served}").st_size)
        device = subprocess.check_output(["nsenter", "--mount", f"--target={self.server.pid}", "losetup", "--find", "--show", served],
                                         text=True).strip()
        try:
            run("mount", "-o", "nobarrier", device, self.path)
        finally:
            # While the device is mounted, this only takes effect at the unmount.
            run("losetup", "--detach", device)

    def is_full(self):
        return (self.path / FILLER).exists()

    def fill(self, free_kib):
        self.free()
        with open(self.path / FILLER, "wb") as filler:
            space = os.statvfs(self.path)
            try:
                os.posix_fallocate(filler.fileno(), 0, max(1, space.f_bavail * space.f_frsize - free_kib * 1024))
            except OSError:
                pass  # the file's own metadata have taken the rest

    def free(self):
        (self.path / FILLER).unlink(missing_ok=True)

    def stall(self, is_stalled):
        self.server.send_signal(signal.SIGSTOP if is_stalled else signal.SIGCONT)

    def close(self):
        if self.server:
            self.stall(False)
        run("umount", "--lazy", self.path)
        if self.server:
            self.server.kill()
            self.server.wait()

# SPDX-License-Identifier: GPL-2.0-or-later
"""The lab as the random administrator uses it: its shape, commands, and waiting for rest."""
import contextlib
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from benchlib import BUILD, TOP, Lab, say, wait_for
from campaign_faults import let_go

from . import storage
from .finding import Finding
from .guests import stamps_of
from .look import Look, Unrest
from .machines import ARRAY, LUN_MIB, NAS, Machines
from .site import BRIDGE, COMMON, OTHER_BRIDGE, OUTSIDE, SHARED, MachineSite, Site

PASSPHRASE = "five words make a passphrase"
NODES = ["n1", "n2", "n3"]
FAR = "far:"
CLUSTERCTL = BUILD / "clusterctl/clusterctl"
UNTIDY, TIGHT = "untidy", "tight"
SHAPES = {"plain": "three nodes, two volumes and a store", "slow": "the second volume can stall", "vault": "a vault",
          "sites": "a second cluster of one node", "mixed": "the nodes begin with the last release",
          UNTIDY: "faults last, nodes are shut down, edits have slips, and VMs have other hardware",
          TIGHT: "the nodes are nearly full, and some VMs have yield=yes",
          "gfs2": "whole machines, the second volume is GFS2 on a LUN, and the store is on NFS",
          "lvm": "likewise with a logical volume for each disk", "nfs": "likewise with an NFS export"}
WITH_LUN = {"gfs2", "lvm"}
MACHINES = {*WITH_LUN, "nfs"}
ISOS = [f"{COMMON}/one.iso", f"{COMMON}/two.iso"]
REFERENCE = f"{COMMON}/reference.raw"
VAULT = "/var/held"
# Work may take about ten times what any step should take. Without work, nothing explains a wait.
WORK_S, IDLE_S = 150, 20
# So many deaths in so short a time are the administrator's doing. A VM that cannot start is given up soon.
SETTINGS = {"restart.tries_total": "3", "restart.settle_s": "10", "fence.budget": "64", "maintain.settle_s": "5",
            "replica.ask_s": "5"}
# The balancer acts within seconds. The nodes share this machine, whose load must not keep VMs from all of them.
BALANCING = {"balance.high_percent": "100", "balance.low_percent": "100", "balance.window_s": "5", "balance.moves_per_hour": "1000",
             "balance.quiet_s": "0", "balance.probation_s": "1", "balance.mode": "automatic"}
STOP_S = 30
# Without this, libvirt asks each new QEMU for 398 features of its CPU one by one: see idle_guest.py.
FEW_QUESTIONS = 'capability_filters = ["cpu-unavailable-features"]'


@dataclass
class Answer:
    line: str
    status: int
    data: object
    text: str

    def __str__(self):
        return f"`{self.line}` -> {self.status}: {self.text.strip()[-900:]}"


@functools.cache
def help_of(clusterctl, command=""):
    return subprocess.run([clusterctl, *command.split(), "--help"], capture_output=True, text=True, check=False).stdout


@functools.cache
def commands_of(clusterctl):
    """All commands of a build, as its help lists them."""
    return set(re.findall(r"^  ([a-z][a-z-]*(?: [a-z][a-z-]*)*) {2,}", help_of(clusterctl), re.M))


@functools.cache
def backup_key(salt, rounds):
    return hashlib.pbkdf2_hmac("sha512", PASSPHRASE.encode(), bytes.fromhex(salt), rounds, 32).hex()


def bare(name):
    """A name or key without its site."""
    return name.removeprefix(FAR)


def twin(name):
    """The name or key of the same VM at the other site."""
    return bare(name) if name.startswith(FAR) else FAR + name


@contextlib.contextmanager
def new_world(shape, kind):
    with contextlib.ExitStack() as stack:
        place = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="clusterd-administer-")))
        if place.parts[1] in ("var", "run", "dev", "etc"):
            raise SystemExit(f"nodes do not see {place}: set TMPDIR to a directory such as /tmp")
        storage.put_in_memory(place)
        stack.callback(subprocess.run, ["umount", "--lazy", "--quiet", place], check=False)
        directories = {name: stack.enter_context(contextlib.closing(storage.Directory(place / name, 256, can_stall)))
                       for name, can_stall in (("second", shape == "slow"), ("third", False), ("store", False))
                       if name != "second" or shape not in WITH_LUN}
        build = BUILD
        if shape == "mixed":
            build = Path(subprocess.check_output([TOP / "tests/released", "build", "last"], text=True).strip()).resolve()
        os.environ.update(LAB_BUILD=str(build), LAB_QEMU_CONF=FEW_QUESTIONS)
        # Each node would report the whole machine's load, at a moment of its own. A report that comes between a plan and
        # its command would then change the node that the cluster chooses.
        if shape in MACHINES:
            lab = Machines("--idle", "--storage=lio" if shape in WITH_LUN else "--storage", "--lun-size", LUN_MIB,
                           "--token", 20000)
        else:
            lab = Lab("--idle", "--emulated", *{"vault": ["--vault"], "sites": ["--far", "1"], TIGHT: ["--memory", "700"]}.get(shape, []))
        lab.dir.parent.rmdir()
        lab.dir, lab.keep = place / "lab", True
        # A signal may also arrive while the lab comes up.
        stack.callback(subprocess.run, lab.command("down"), capture_output=True, check=False)
        yield stack.enter_context(contextlib.closing(kind(stack.enter_context(lab), shape, place, build, directories)))


class World:
    site_kind, look_kind = Site, Look

    def __init__(self, lab, shape, place, build, directories):
        self.shape, self.place, self.directories, self.lab = shape, place, directories, lab
        kind, home = (MachineSite, SHARED) if shape in MACHINES else (self.site_kind, place)
        self.near = kind(lab, "", NODES, build, {name: f"{home}/{name}" for name in ("second", "third")}, place / "store")
        self.sites = [self.near]
        if shape == "sites":
            self.sites.append(Site(Lab(given=lab.dir / "far"), FAR, NODES[:1], build, {}, place / "far-store"))
        self.script = []     # what was done, as lines for a shell
        self.line = ""       # how the line to the far site or the vault is broken
        self.peers = {}      # by a site's prefix, the words of peer add that it was given
        self.listed = {}
        self.gave_way = Counter()  # how often VMs were shut down or saved for others
        self.damaged = set()   # the files with memory or a definition that the administrator has damaged
        self.killed = {}  # by a VM's key, the generation of its last QEMU that was killed
        self.lost_path = None  # the node that has lost a path to the array, and that path
        self.patience_s, self.work_s = IDLE_S, WORK_S * self.near.pace
        # The sizes of logical volumes go in steps.
        self.step_mib = 4 if shape == "lvm" else 1

    def close(self) -> None:
        """Undoes what would keep the lab from ending."""

    def volume_words(self, site, name):
        """The words of volume add behind the name."""
        if self.shape not in MACHINES:
            return [f"dir:{site.store if name == 'store' else site.volumes[name]}", "--declared-shared"]
        if name == "second" and self.shape in WITH_LUN:
            return ["--device", self.lab.in_shell("wwid_of 1"), "--iscsi", ARRAY, "--lun", "1", "--nodes", ",".join(NODES),
                    "--driver", self.shape, "--format", "--timeout", f"{self.work_s}s"]
        return [f"{NAS}:/{name}", "--timeout", f"{self.work_s}s"]

    def set_up(self):
        if self.shape in MACHINES:
            self.lab.in_shell(f"start_nas {' '.join(self.directories)}")
        if self.shape in WITH_LUN:
            self.lab.in_shell(f"prepare_nodes {' '.join(NODES)}")
        for site in self.sites:
            for folder in (site.store, site.here(COMMON), *(site.here(OUTSIDE, node) for node in site.nodes)):
                folder.mkdir(parents=True, exist_ok=True)
            for node in site.nodes:
                site.prepare(node)
            settings = {**SETTINGS, "vm.stop_timeout_s": STOP_S * site.pace}
            known = {setting["name"] for setting in site.ask(do="settings")}
            settings.update((name, value) for name, value in BALANCING.items() if name in known)
            if self.shape in MACHINES:
                # The tries must outlast a dead node's lease at the NFS server.
                del settings["restart.tries_total"]
            for name, value in settings.items():
                self.must(site, "settings", "set", name, value)
            self.must(site, "volume", "add", "store", *self.volume_words(site, "store"), "--for", "backups")
            self.must(site, "cluster", "backup", "disable")
        self.must(self.near, "volume", "add", "second", *self.volume_words(self.near, "second"))
        for iso in ISOS:
            self.make_iso(iso)
        self.near.here(REFERENCE).write_bytes(bytes(65536))
        for node in NODES:
            self.near.execute(node, "install", "-D", "/bin/true", "/etc/clusterd/notify.d/ignore")
        if self.shape == "sites":
            for site, other in (self.sites[::-1], self.sites):
                told = self.must(other, "peer", "token").data
                self.add_peer(site, [told["name"], ",".join(told["addresses"]), "--token", told["token"]])
        if self.shape == "vault":
            token = self.must(self.near, "peer", "token").data["token"]
            said = self.lab.run("exec", "vault", "sh", "-ec", f"clusterd-vault setup --directory {VAULT} --days 30 "
                                f"--accept near={token} 2>&1; systemctl enable --now clusterd-vault")
            self.add_peer(self.near, re.search(r"peer add (.*)", said)[1].split())

    def add_peer(self, site, words):
        self.peers[site.prefix] = words
        self.must(site, "peer", "add", *words)

    def must(self, site, *words):
        answer = self.ctl(*words, site=site, quiet=True)
        if answer.status:
            raise RuntimeError(f"the lab cannot be set up: {answer}")
        return answer

    def make_iso(self, path):
        """Only the signature, by which a CD is told from a disk."""
        self.near.here(path).write_bytes(bytes(32768) + b"\1CD001\1".ljust(32768, b"\0"))

    def site_of(self, name):
        return self.sites[-1] if name and name.startswith(FAR) else self.near

    def known(self):
        return commands_of(self.near.build / "clusterctl/clusterctl" if self.near.old else CLUSTERCTL)

    def has_option(self, command, option):
        return f"  {option} " in help_of(self.near.clusterctl()[0], command)

    def troubles(self):
        return {"full": [name for name, directory in self.directories.items() if directory.is_full()], "line": self.line,
                "missing": [iso for iso in ISOS if not self.near.here(iso).exists()], "path": self.lost_path,
                "bridge": OTHER_BRIDGE not in self.near.bridges}

    # ------------------------------------------------------------ acting

    def note(self, line):
        self.script.append(line)
        say(f"   {line}")

    def ctl(self, *words, site=None, quiet=False, environment=None, secret="", node=None):
        site = site or self.near
        line = shlex.join([*(f"{name}={value}" for name, value in (environment or {}).items()),
                           "far/clusterctl" if site.prefix else "clusterctl", *map(str, words)])
        if not quiet:
            self.note(f"echo {shlex.quote(secret)} | {line}" if secret else line)
        try:
            done = site.execute(node or site.via, site.clusterctl()[1], *words, "--json", environment=environment,
                                text=secret and f"{secret}\n", limit_s=self.work_s)
        except subprocess.TimeoutExpired as error:
            raise Finding("endless", f"`{line}` has not ended after {self.work_s} s") from error
        try:
            data = json.loads(done.stdout) if done.stdout.strip() else None
        except ValueError as error:
            raise Finding("wordless", f"`{line}` has written no JSON document: {done.stdout[:300]}") from error
        answer = Answer(line, done.returncode, data, done.stderr)
        if done.returncode < 0 or done.returncode > 100:
            raise Finding("crash", f"clusterctl has crashed: {answer}")
        return answer

    def do(self, *words):
        self.note(shlex.join(["lab", *words]))
        self.lab.run(*words)

    def set_line(self, how):
        self.do("line", how or "join")
        self.line = how

    def set_path(self, lost):
        for verb, path in (("join-storage", self.lost_path), ("cut-storage", lost)):
            if path:
                self.do(verb, *path)
        self.lost_path = lost

    def set_bridge(self, is_there):
        self.near.bridges = [BRIDGE, *[OTHER_BRIDGE] * is_there]
        words = ["ip", "link", *(["add", OTHER_BRIDGE, "up", "type", "bridge"] if is_there else ["delete", OTHER_BRIDGE])]
        self.note(f"# on all nodes: {' '.join(words)}")
        for node in filter(self.lab.is_on, NODES):
            self.near.execute(node, *words)

    def heal(self):
        """Ends all lasting troubles."""
        for directory in self.directories.values():
            directory.free()
        if self.line:
            self.set_line("")
        self.set_path(None)
        if OTHER_BRIDGE not in self.near.bridges:
            self.set_bridge(True)

    # ------------------------------------------------------------ looking

    def points(self, site):
        """The listed restore points. The list is asked for again when a file of the store has changed."""
        mark = [(folder, name, os.stat(f"{folder}/{name}").st_mtime_ns) for folder, _, names in os.walk(site.store) for name in names]
        if self.listed.get(site.prefix, (None,))[0] != mark:
            answer = self.ctl("vm", "backup", "list", site=site, quiet=True)
            if answer.status:
                raise Finding("data", f"the restore points are not listed: {answer}")
            self.listed[site.prefix] = mark, answer.data
        return self.listed[site.prefix][1]

    def in_vault(self):
        """Its directories, by UUID and restore point."""
        return {(record.parts[-3][-36:], record.parts[-2]): record.parent
                for record in self.near.here(VAULT, "vault").glob("*/[0-9]*/backup.json")}

    def events(self, site, after):
        return site.ask(do="events", after=after, limit=5000)

    def read_image(self, site, node, path, form, vm):
        raw = f"{OUTSIDE}/read-{time.monotonic_ns()}"
        record, source = site.here(path, node).with_name("backup.json"), ["-f", form, path]
        if how := record.exists() and json.loads(record.read_text()).get("encryption"):
            source = ["--object", f"secret,id=key,data={backup_key(how['salt'], how['rounds'])}", "--image-opts",
                      f"driver=qcow2,encrypt.key-secret=key,file.driver=qcow2,file.file.filename={path}"]
        done = site.execute(node, "qemu-img", "convert", "-U", "-O", "raw", *source, raw)
        if done.returncode:
            raise Finding("data", f"{path} cannot be read: {done.stderr.strip()}", vm)
        return self.take_raw(site, node, raw)

    def take_raw(self, site, node, path):
        """The content of a raw image on the node's own disk, which is deleted."""
        content = stamps_of(site.here(path, node).read_bytes())
        site.here(path, node).unlink()
        return content

    def wait_for(self, what, condition):
        wait_for(what, condition, self.work_s, 0.1 * self.near.pace)

    def stays_off(self, node: str) -> bool:
        return False

    def waits_again(self, unrest: Unrest, waited_s: float) -> bool:
        """Whether the wait for rest begins again, as after the removal of a cause of the unrest."""
        return False

    def boot_fenced(self):
        """As an administrator would, it switches on what is off, once the cluster has dealt with that."""
        for node in NODES:
            if not self.lab.is_on(node) and not self.stays_off(node) and let_go(self.lab, self.near.via, node):
                self.note(f"lab start {node}")
                self.near.boot(node)

    def settle(self, away=()):
        """Returns a look at the lab when two in a row have found the same rest."""
        begun = worked = time.monotonic()
        last = None
        while True:
            try:
                if not away:
                    self.boot_fenced()
                look = self.look_kind(self, away)
                if last and last.mark() == look.mark():
                    look.complete(self)
                    return look
                last, unrest = look, Unrest("the records keep changing", is_work=True)
            except Unrest as error:
                last, unrest = None, error
            except (OSError, ValueError, RuntimeError) as error:
                last, unrest = None, Unrest(f"the daemon does not answer: {error}", is_work=True)
            if self.waits_again(unrest, time.monotonic() - begun):
                begun = worked = time.monotonic()
            now = time.monotonic()
            worked = now if unrest.is_work else worked
            if now > begun + self.work_s or now > worked + self.patience_s * self.near.pace:
                raise Finding(unrest.rule, f"after {now - begun:.0f} s: {unrest}", unrest.vm)
            time.sleep(min(0.3, 0.02 + (now - begun) / 10) * self.near.pace)

    def keep_evidence(self, folder, has_report):
        folder.mkdir(parents=True, exist_ok=True)
        for site in self.sites:
            name = site.prefix.replace(":", "-")
            with contextlib.suppress(Finding, OSError, ValueError, RuntimeError):
                (folder / f"{name}events.json").write_text(json.dumps(site.ask(do="events", limit=300), indent=1))
                (folder / f"{name}vms.json").write_text(json.dumps(site.ask(do="vms"), indent=1))
                (folder / f"{name}files").write_text("\n".join(sorted(site.files())))
                archive = f"{OUTSIDE}/report.tar.gz"
                if has_report and "report" in self.known() and not self.ctl("report", "--output", archive, site=site, quiet=True).status:
                    shutil.move(site.here(archive), folder / f"{name}report.tar.gz")
            for log in site.ticks.folder.glob("*-*.log"):
                (folder / f"{name}ticks-{log.name}").write_bytes(log.read_bytes()[-20000:])
            for node in site.nodes:
                shutil.copytree(site.here("/var/log", node), folder / f"{name}{node}", dirs_exist_ok=True)

# SPDX-License-Identifier: GPL-2.0-or-later
"""Holds what the cluster has said, and what is true after a step or two at once, against the model."""
import itertools
import re

from . import data_steps, events, inside
from .data_steps import REVERTED
from .finding import Finding
from .guests import Silent
from .look import replicas_of
from .step import HARDWARE, IMAGES, KINDS, LIFE
from .world import ISOS, bare, twin

# Words that can be arguments of an advised command, besides the names of VMs.
ARGUMENT = re.compile(r"--[a-z-]+|[a-z_]+=[a-z0-9,]*|n\d|s\d+|vd[a-z]+|shared|second")
# The sentence may continue after an advised command, as in "run clusterctl vm resume ash to wake it".
COMMAND_END = re.compile(r"[.,:](?: |$)| \(| (?:to|first|instead|and|or|so|once|while)(?= |[.,:]|$)")
# Patterns also have the words of the last release, with which the shape "mixed" starts.
FULL = re.compile("No space left|the backup store (?:has no free space|is too full)|the store has no room|% full: free some space")
BITMAPS = 3  # in one image, besides one for each snapshot
DOUBT = re.compile(r"\bmay\b|not known|unknown|whether")
# Advice to delete a file once it is unused does no harm.
DELETION = re.compile(r"^(?!Once the VM no longer uses ).*\b(?:remove|delete) (?:that|this|these|those|it|them|/)")


def has_acted(step):
    return step.answer.status == 0 or step.in_parts


def said_by(steps):
    return "; ".join(str(step.answer) if step.answer.line else step.command for step in steps)


def learnt(model, steps, before, after):
    """Two steps at once may have taken effect in either order, and one that failed may have taken effect."""
    results, moments = [], [model]
    orders = list(itertools.permutations(steps))
    for step, other in itertools.permutations(steps, 2):
        for head, tail in step.halves():
            orders.append((head, other, tail))
            moments.append(model.copy())
            head.learn(moments[-1], before, after)
    for order in orders:
        result = model.copy()
        for step in order:
            if has_acted(step):
                step.learn(result, before, after)
            elif len(steps) > 1:
                other = result.copy()
                step.learn(other, before, after)
                for key, disks in other.disks.items():
                    result.include(key, disks)
        results.append(result)
    for key, disks in (pair for other in results[1:] for pair in other.disks.items()):
        results[0].include(key, disks)
    learn_points(results[0], moments, before, after)
    return results[0]


def learn_points(model, moments, before, after):
    """A new restore point shows its VM at some moment of the turn. One that a peer sends is known from that peer."""
    for key, points in after.points.items():
        for name in (name for name in points if (bare(key), name) not in model.disks):
            is_sent = points[name].get("received", key not in before.vms or before.vms[key]["site"] == "away")
            source = twin(key) if is_sent and twin(key) in model.disks else key
            for moment in (*moments, model):
                model.include((bare(key), name), moment.of(source))
            was, now = before.vms.get(source), after.vms.get(source)
            if was and now and not before.records[source]["pending_restart"] and all(
                    was[fact] == now[fact] for fact in (*HARDWARE, "priority", "drain", "no_ha")):
                model.hardware[bare(key), name] = was


class Judge:
    """Each method in CHECKS raises a finding about the turn between two looks, or returns."""

    def __init__(self, world, model, steps, before, after, told, images):
        self.world, self.model, self.steps, self.before, self.after = world, model, steps, before, after
        self.told, self.images = told, images  # the events of the turn; how each image was when it was last read
        self.said = said_by(steps)
        self.acting = [step for step in steps if has_acted(step) or len(steps) > 1]
        self.allowed = set().union(*map(self.reach_of, self.acting))
        if len(steps) > 1:
            self.allowed |= self.allowed_by_overlap()

    def reach_of(self, step):
        """The (key, fact) pairs that it may change, whichever step of the turn came first."""
        moved = {key for other in self.steps if other is not step
                 for key, fact in other.may_change(self.before, self.after) if fact == "node"}
        return step.may_change(self.before, self.after) | step.may_change_after_moves(self.before, self.after, moved)

    def allowed_by_overlap(self):
        """A step that is disturbed may leave work for later. A death may meet a VM that the other step has moved."""
        keys = {self.before.key(step.vm) for step in self.steps} | {key for key, fact in self.allowed if fact == "node"}
        facts = {"stalled"}
        if any(step.is_fault for step in self.steps):
            facts |= {"node", "state"}
        if any(isinstance(step, (events.NodeDies, events.QemuDies)) for step in self.steps):
            facts |= {"boot"}
        return set(itertools.product(keys, facts))

    def comes_by_itself(self, key, fact):
        was, now = self.before.vms[key], self.after.vms[key]
        if fact == "boot" and None in (was["boot"], now["boot"]):
            return True
        if fact == "state" and ((was["state"], now["state"]) == ("asleep", "running") or "nospace" in (was["state"], now["state"])
                                and was["node"] and now["node"]):
            return True  # the cluster wakes a guest that it needs awake, and a full volume pauses one
        if fact == "node" and now["together"] and "to keep it together" in self.told:
            return any(self.after.vms.get(other, vm)["together"] == now["together"] and vm["node"] == now["node"]
                       for other, vm in self.before.near_vms().items())
        if fact == "stalled":
            return set(now["stalled"]) <= set(was["stalled"]) or bool(self.before.troubles["full"]) and all(
                name.startswith("backup-") for name in set(now["stalled"]) - set(was["stalled"]))
        if fact == "snapshots":
            return now["snapshots"] == [name for name in was["snapshots"] if name in now["snapshots"] or name not in was["stalled"]]
        if twin(key) in self.after.vms and (fact in ("site", "replicas") or fact == "wanted" and now["site"] == "away"):
            return True  # the sites tell each other who has the VM
        if fact == "cd" and was["cd"] in self.before.troubles["missing"] + self.after.troubles["missing"] and not now["cd"]:
            return self.is_named(was["cd"])
        # A VM that should run starts as soon as it can.
        starting = {"state", "node"} if was["state"] == "saved" else {"state", "node", "boot"}
        return was["wanted"] != "stopped" and not was["node"] and fact in starting

    def is_named(self, what):
        return any(what in step.answer.text for step in self.steps) or what in self.told

    def nothing_else_changed(self):
        before, after = self.before, self.after
        for key in sorted(before.vms.keys() | after.vms.keys()):
            was, now = before.vms.get(key), after.vms.get(key)
            if (key, "exists") in self.allowed:
                continue
            if not (was and now):
                raise Finding("changed", f"the VM {(was or now)['name']} {'is gone' if was else 'has appeared'}; {self.said}")
            for fact in was:
                if was[fact] != now[fact] and (key, fact) not in self.allowed and not self.comes_by_itself(key, fact):
                    raise Finding("changed", f"{fact} of {was['name']} has changed from {was[fact]!r} to {now[fact]!r} "
                                  f"({after.records[key]['detail']}); {self.said}", now["name"] if now["state"] == "failed" else None)
        for fact, was in before.cluster.items():
            if fact == "drained" and any(isinstance(step, events.NodeDies) for step in self.steps):
                booted = {step.args.get("node") for step in self.steps} & {node["name"] for node in before.nodes if node["until_boot"]}
                if any(step.command == "a node is cut off" for step in self.steps) and "being fenced" not in self.told:
                    booted &= set(was) - set(after.cluster[fact])  # an empty node need not have been switched off
                was = [node for node in was if node not in booted]
            if was != after.cluster[fact] and not any(fact in step.cluster for step in self.acting):
                now = after.cluster[fact]
                if isinstance(was, dict):
                    was, now = ({name: one.get(name) for name in {*was, *now} if was.get(name) != now.get(name)} for one in (was, now))
                raise Finding("changed", f"{fact} of the cluster has changed from {was!r} to {now!r}; {self.said}")

    def files_are_kept(self):
        """A file goes only with the VM that had it, and a refusal leaves none behind."""
        before, after = self.before, self.after
        merging = {key for key, vm in before.vms.items() if vm["stalled"]}
        owners = merging.union(*(step.may_delete(before) for step in self.acting))
        owners |= {key for key, vm in before.vms.items() if vm["wanted"] != "stopped" and not vm["node"]}
        of_images = merging.union(*(step.may_delete(before) for step in self.acting if step.deletes_images))
        needed = set().union(*after.uses.values())
        unused = {before.sites[key].prefix + file for key, record in before.records.items() for file in record["unused"]}
        for file in sorted(before.files - after.files - set(ISOS) - self.world.damaged):
            is_owned = any(file in before.uses.get(key, ()) for key in (of_images if file.endswith(IMAGES) else owners))
            if file in needed or not (is_owned or file in unused or self.is_named(bare(file))):
                raise Finding("data" if file in needed else "unnamed", f"{file} is gone; {self.said}")
        step = self.steps[0]
        if len(self.steps) == 1 and step.answer.line and step.answer.status and not step.writes_files:
            unused = {after.sites[key].prefix + file for key, record in after.records.items() for file in record["unused"]}
            for file in sorted(after.files - before.files - needed - unused):
                if bare(file) not in step.answer.text:
                    step.wrong("litter", f"{file} is left behind")
        if len(self.steps) == 1 and step.answer.line and step.answer.status:
            for key in after.vms.keys() - before.vms.keys():
                if bare(after.vms[key]["name"]) not in step.answer.text:
                    step.wrong("unnamed", f"it has failed, and does not say that it has left {after.vms[key]['name']}")

    def points_are_kept(self):
        """A restore point goes only if an answer or an event names it. Those for a replica go in batches."""
        for key, points in self.before.points.items():
            for name, point in points.items():
                if name not in self.after.points.get(key, {}) and point.get("pinned") and \
                        not any(isinstance(step, data_steps.BackupUnpin) for step in self.acting):
                    raise Finding("data", f"the pinned restore point {name} of {point['vm']} is gone; {self.said}")
                if name not in self.after.points.get(key, {}) and not self.is_named(name) and not self.is_of_replica(key, point) and \
                        not any(isinstance(step, data_steps.BackupRemove) and step.removes(key, name) for step in self.acting):
                    kind = "received restore point" if point.get("received", twin(key) in self.before.points) else "restore point"
                    raise Finding("unnamed", f"the {kind} {name} of {point['vm']} is gone, and nothing names it; {self.said}")

    def is_of_replica(self, key, point):
        if point.get("received"):
            return len(self.before.points[key]) >= 24
        return point.get("for_replica", False)

    def vault_has_all(self):
        """A vault that has a backup also has each earlier one since its first, as far as the store still has those."""
        held = self.world.in_vault()
        for key, record in self.after.records.items():
            points = self.after.points.get(key, {})
            sent = [name for name in points if (key, name) in held]
            if not replicas_of(record):
                self.images.pop((key, "replica"), None)
                continue
            earlier = self.images.setdefault((key, "replica"), set(points))
            for name, point in points.items():
                if name not in earlier and (key, name) not in held and not point.get("for_replica") and sent \
                        and point["at_ms"] < points[sent[-1]]["at_ms"]:
                    earlier.add(name)
                    if name not in self.told:
                        raise Finding("vault", f"the vault lacks {name} of {record['name']} and has {sent[-1]}, and no event says so")

    def answers_are_true(self):
        for step in self.steps:
            answer = step.answer
            if answer.status == 2 and "advised" not in step.args and "--help" in answer.text:
                raise AssertionError(f"the administrator's own command is wrong: {answer}")
            if answer.line and answer.status and not answer.text.strip():
                step.wrong("wordless", "it has failed without a word")
            if blank := re.search(r".*(\bnode 0\b|\(null\)).*", f"{answer.text}\n{self.told}"):
                step.wrong("wordless", f"a sentence lacks a name: {blank[0]}")
            for path in re.findall(r"(/\S+|(?<= )), which is missing", answer.text if len(self.steps) == 1 else ""):
                if not path or step.site(self.world).prefix + path in self.before.files & self.after.files:
                    step.wrong("advice", f"it calls the file '{path}' missing, which is not so")
            if answer.status == 0:
                self.has_its_effect(step)
            elif any(isinstance(other, events.ServiceRestarts) for other in self.steps):
                self.admits_its_effect(step)
        if len(self.steps) > 1:
            for step, other in itertools.permutations(self.steps, 2):
                step.judge_beside(other, self.before, self.after)
            return
        step, = self.steps
        if step.plan and step.answer.status != 6 and (step.plan.status == 0) != (step.answer.status == 0) \
                and not self.is_unforeseeable(step):
            step.wrong("plan", f"the plan had said otherwise: {step.plan}")
        if isinstance(step, events.GuestCrashes) and re.search("(preserved|kept) for a dump", self.told) \
                and self.after.vm(step.vm)["state"] != "crashed":
            raise Finding("status", f"an event says that {step.vm} is kept for a dump, and it is {self.after.vm(step.vm)['state']}")
        if step.answer.status:
            step.judge_failure(self.before)
            return
        step.judge(self.world, self.model, self.before, self.after)
        was = self.before.vm(step.vm)
        now = self.after.vm(step.vm)
        # A replica, or a VM that was waiting to start, begins work of its own.
        if step.at_return and not (now and now["replicas"]) and (was["node"] or was["wanted"] == "stopped"):
            step.wrong("early", f"it has returned while {step.vm} was {step.at_return}")

    def admits_its_effect(self, step):
        """A change of hardware that has failed and still took effect says that it may have. Else it would be repeated."""
        was, now = self.before.vm(step.vm), self.after.vm(step.vm)
        if step.answer.status == 1 and step.changes <= HARDWARE and was and now and any(was[fact] != now[fact] for fact in step.changes) \
                and not DOUBT.search(step.answer.text):
            step.wrong("unnamed", "it has taken effect, and the answer only says that it has failed")

    def is_unforeseeable(self, step):
        """No plan knows when the space ends, or whether the line works. A measurement needs a guest that runs."""
        if "it would wait" in step.plan.text or "must check whether the VM is running there" in step.plan.text:
            return bool(re.search("started as soon as (that is )?possible|wanted state: is waiting", step.answer.text))  # as planned
        unchecked = re.search(r"this is true only if \S+ has (\S+),", step.plan.text)
        if step.is_refused_by_node(self.before) or unchecked and f"has no {unchecked[1]}" in step.answer.text:
            return True
        if "may still refuse" in step.plan.text and re.search(r" refuses: (the old VM \S+ has snapshots|the VM cannot start)",
                                                              step.answer.text):
            return True  # the peer tries the takeover only with a restore point
        if self.before.has_damaged_file(step.vm) and ("can be restored this time" in step.plan.text or REVERTED.search(step.answer.text)):
            return True  # only QEMU finds out whether saved memory is whole
        if step.has("--shutdown") and (staying := (step.plan.data or {}).get("unplaced")):
            # The plan of such a drain fails as a warning.
            return all(re.search(f"{item['vm']} cannot leave {step.given[0]}, so it (will be|is) stopped", step.answer.text)
                       for item in staying)
        if "not known whether the copy fits" in step.plan.text and self.before.troubles["full"]:
            return "the copy needs" in step.answer.text or bool(FULL.search(step.answer.text))
        if step.plan.status:
            return step.command == "vm migrate" and self.before.vm(step.vm)["state"] != "running"
        return bool(self.before.troubles["line"]) or bool(self.before.troubles["full"]) and bool(FULL.search(step.answer.text))

    def has_its_effect(self, step):
        """Beside another step, that holds for the facts which the other one cannot change."""
        key = self.before.key(step.vm)
        others = [other for other in self.steps if other is not step]
        open_to = set().union(*map(self.reach_of, others))
        if any(other.is_fault for other in others):
            # A command is on record when it returns. A guest's deed may be lost with its node or its QEMU.
            open_to |= {(key, fact) for fact in (LIFE if isinstance(step, events.Deed) else LIFE - {"wanted"})}
        now = self.after.vms.get(key)
        if isinstance(step, events.GuestPowersOff) and now and now["boot"] != self.before.vms[key]["boot"] and any(
                other.command in ("vm reboot", "vm reset") and other.vm == step.vm and not other.answer.status for other in others):
            open_to.add((key, "wanted"))  # libvirt makes a reset of the power-off that follows its reboot
        for fact, value in step.effect(self.before, self.after).items() if now and (key, "exists") not in open_to else ():
            if now[fact] != value and (key, fact) not in open_to and now[fact] != "nospace" and not (
                    fact == "snapshots" and set(value) ^ set(now[fact]) <= set(self.before.vms[key]["stalled"]) - set(step.given)):
                raise Finding("effect", f"{fact} of {step.vm} is {now[fact]!r}, and should be {value!r}; {self.said}")

    def advice_is_good(self):
        for step in self.steps:
            text = step.answer.text
            # A refusal that advises something else has met another obstacle.
            if "advised" in step.args and not any(self.before.troubles.values()) and (
                    step.args["is_whole"] if step.answer.status == 2 else step.answer.status and "clusterctl " not in text):
                step.wrong("advice", f"this was the advice of {step.args['advised']}")
            if "as root" in text:
                step.wrong("advice", "it advises root to be root")
            for line in filter(DELETION.search, text.splitlines() if step.answer.status else []):
                for path in re.findall(r"/[\w/@.-]*\w", line):
                    for key, files in self.after.uses.items():
                        prefix = step.site(self.world).prefix + path
                        prefix = twin(prefix) if line.startswith("The VM's old files at ") else prefix
                        if any(file == prefix or file.startswith(f"{prefix}/") for file in files & self.after.files) \
                                and bare(self.after.vms[key]["name"]) not in line.replace(path, ""):
                            step.wrong("advice", f"it advises to delete {path}, which {self.after.vms[key]['name']} needs")

    def rules_are_kept(self):
        """A command that moves or starts VMs breaks no rule of placement without saying so."""
        step = self.steps[0]
        if len(self.steps) == 1 and step.command in ("vm migrate", "vm start", "node drain", "node resume", "balance"):
            # The manual says that a saved VM is restored on its node, wherever its group is.
            at_home = {"together" for key, old in self.before.records.items() if old["phase"] == "saved" and old["together"]
                       and self.after.records.get(key, {}).get("owner") == old["last_node"]}
            for rule in self.after.broken_rules() - self.before.broken_rules() - at_home:
                if rule not in step.answer.text:
                    step.wrong("unnamed", f"the rule {rule} is broken now, and the answer does not say so")

    def status_is_true(self):
        look = self.after
        for key, vm in look.vms.items():
            record, guest = look.records[key], look.running.get(key)
            is_down = vm["wanted"] == "running" and vm["state"] != "running" and not look.cluster["halted"] \
                and not (vm["state"] == "paused" and record["seen_reason"] in ("user", "")) and vm["site"] == "here"
            is_stalled = any(snapshot["stalled"] for snapshot in record["snapshots"])
            health = (is_down or is_stalled) and self.world.ctl("status", site=look.sites[key], quiet=True).data["health"]
            if health and health["level"] == "ok":
                what = f"{vm['name']} is {vm['state']}: {record['detail']}" if is_down else f"a snapshot of {vm['name']} is stalled"
                raise Finding("status", f"status says '{health['line']}', and {what}", vm["name"])
            if guest and not record["pending_restart"] and (sorted(guest.slots), guest.macs) != (vm["disks"], vm["nics"]):
                raise Finding("status", f"{vm['name']} runs with {sorted(guest.slots)} and {guest.macs}, its definition has "
                              f"{vm['disks']} and {vm['nics']}, and nothing is called pending", vm["name"])

    def data_are_whole(self):
        """A running guest reads its disks itself. Other images are read whenever they or the model have changed."""
        look = self.after
        touched = {self.before.key(step.vm) for step in self.steps}
        for key, vm in look.vms.items():
            guest = look.running.get(key) if vm["state"] == "running" else None
            guest = guest if guest and guest.socket else None
            if guest and (not self.steps or key in touched or vm != self.before.vms.get(key) or look.uses[key] != self.before.uses[key]):
                for target in guest.slots:
                    try:
                        self.model.check(key, target, guest.read(target), f"{target} in the guest {vm['name']}", vm["name"])
                    except Silent:
                        break  # the next look finds out why
            for disk in look.records[key]["essence"]["disks"] if vm["site"] != "away" else ():
                if disk["target"] in vm["disks"] and not (guest and disk["target"] in guest.slots):
                    self.image_is_whole(look.sites[key], key, disk["target"], *look.image_of(key, disk), vm["name"])

    def points_are_whole(self):
        for key, points in self.after.points.items():
            for name, point in points.items():
                then = self.model.hardware.get((bare(key), name), {"disks": []})
                if lacking := set(then["disks"]) - {disk["target"] for disk in point["disks"]}:
                    raise Finding("data", f"the restore point {name} of {point['vm']} lacks {lacking}")
                for disk in point["disks"]:
                    if disk["target"] in self.model.of((bare(key), name)) or disk["format"] == "qcow2":
                        self.image_is_whole(self.world.site_of(key), (bare(key), name), disk["target"],
                                            f"{point['path']}/{disk['target']}.qcow2", "qcow2", None)
        for kept, folder in self.world.in_vault().items():
            for image in folder.glob("*.qcow2"):
                if image.stem in self.model.of(kept):
                    self.image_is_whole(self.world.near, kept, image.stem, str(image), "qcow2", None)

    def image_is_whole(self, site, key, target, path, form, name):
        node, mark = site.home_of(path)
        if not mark or self.images.get((site.prefix, path)) != (mark, self.model.of(key).get(target)):
            self.model.check(key, target, self.world.read_image(site, node, path, form, name), f"the image {site.prefix}{path}", name)
            self.images[site.prefix, path] = mark, self.model.of(key)[target]

    def bitmaps_are_few(self):
        """Each one costs memory, and time at every start and migration."""
        for key, files in self.after.uses.items():
            site, vm = self.after.sites[key], self.after.vms[key]
            for file in files & self.after.files if any(step.vm == vm["name"] for step in self.steps) else ():
                if (count := site.call(site.via, inside.bitmaps, bare(file))) > BITMAPS + len(vm["snapshots"]):
                    raise Finding("litter", f"{file} has {count} bitmaps; {self.said}")

    def nothing_crashed(self):
        for site in self.world.sites:
            site.no_crash()

    def nobody_ran_twice(self):
        for site in self.world.sites:
            site.ticks.check()

    CHECKS = [nothing_crashed, nobody_ran_twice, data_are_whole, points_are_whole, nothing_else_changed, files_are_kept,
              points_are_kept, vault_has_all, answers_are_true, advice_is_good, rules_are_kept, status_is_true, bitmaps_are_few]

    def findings(self):
        found = []
        for check in self.CHECKS if self.steps else self.CHECKS[:4]:
            try:
                getattr(self, check.__name__)()  # a subclass may have its own
            except Finding as finding:
                found.append(finding)
        return found


def advice_of(step, look, number):
    """The first command that a refusal advises as a step, or None. A warning beside it is about something else."""
    found = step.answer.status == 1 and re.search(r"^(?!Warning:).*?clusterctl ([^\n;'`)]*)", step.answer.text, re.M)
    words = COMMAND_END.split(found[1])[0].split() if found else []
    length = max((length for length in (1, 2, 3) if " ".join(words[:length]) in KINDS), default=0)
    if not length:
        return None
    prefix = step.vm.removesuffix(bare(step.vm)) if step.vm else ""
    given = list(itertools.takewhile(lambda word: ARGUMENT.fullmatch(word) or look.vm(prefix + word), words[length:]))
    kind = KINDS[" ".join(words[:length])]
    args = kind.from_advice(given)
    if not args or (not look.vm(prefix + args["vm"]) if "vm" in args else prefix):
        return None
    return kind(number, **{**args, **({"vm": prefix + args["vm"]} if "vm" in args else {})}, advised=str(step.answer),
                is_whole=given == words[length:])

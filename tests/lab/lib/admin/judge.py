# SPDX-License-Identifier: GPL-2.0-or-later
"""Holds what the cluster has said, and what is true after a step or two at once, against the model."""
import re
import subprocess

from campaign_oracle import Wrong

from .guests import digest
from .step import KINDS, LIFE

# Advice that can be followed as it stands.
ADVICE = re.compile(r"clusterctl (vm (?:stop|resume|start)|node resume|vm snapshot remove) (\w+)((?: s\d+| --force)?)(?! --)\b")


def has_acted(step):
    return step.answer.status == 0 or step.in_parts


def comes_by_itself(was, now, fact):
    """The cluster wakes a guest that it needs awake, and starts a VM that should run as soon as it can."""
    if (fact, was["state"], now["state"]) == ("state", "asleep", "running"):
        return True
    return was["wanted"] == "running" and not was["node"] and fact in LIFE - {"wanted"} and \
        not (fact == "boot" and was["state"] == "saved")


def nothing_else_changed(steps, before, after):
    """Where two steps overlap, a failure may have been a success in part."""
    acting = [step for step in steps if has_acted(step) or len(steps) > 1]
    allowed = set().union(*(step.may_change(before, after) for step in acting))
    if any(step.is_fault for step in steps) and len(steps) > 1:
        allowed |= {(before.uuid(step.vm), fact) for step in steps for fact in LIFE - {"wanted"}}
    said = "; ".join(str(step.answer) for step in steps if step.answer.line)
    for uuid in before.vms.keys() | after.vms.keys():
        was, now = before.vms.get(uuid), after.vms.get(uuid)
        if (uuid, "exists") in allowed:
            continue
        if not (was and now):
            raise Wrong(f"the VM {(was or now)['name']} {'is gone' if was else 'has appeared'}; {said}")
        for fact in was:
            if was[fact] != now[fact] and (uuid, fact) not in allowed and not comes_by_itself(was, now, fact):
                raise Wrong(f"{fact} of {was['name']} has changed from {was[fact]!r} to {now[fact]!r}; {said}")
    for fact, was in before.cluster.items():
        if was != after.cluster[fact] and not any(fact in step.cluster for step in acting):
            raise Wrong(f"{fact} of the cluster has changed from {was!r} to {after.cluster[fact]!r}; {said}")


def answer_is_true(step, world, before, after):
    """For a step that ran alone."""
    answer, plan = step.answer, step.plan
    if answer.status == 2:
        raise AssertionError(f"the administrator's own command is wrong: {answer}")
    if answer.line and answer.status and not answer.text.strip():
        step.wrong("it has failed without a word")
    if plan and (plan.status == 0) != (answer.status == 0):
        step.wrong(f"the plan had said otherwise: {plan}")
    if step.args.get("advised") and answer.status:
        step.wrong(f"this was the advice of {step.args['advised']}")
    if answer.status:
        return
    now = after.vms.get(before.uuid(step.vm))
    for fact, value in (step.effect(before, after) if now else {}).items():
        if now[fact] != value:
            step.wrong(f"{fact} of {step.vm} is {now[fact]!r}, and should be {value!r}")
    step.judge(world, before, after)


def advice_of(step, number):
    """The step that a refusal advises, or None."""
    found = step.answer.status == 1 and ADVICE.search(step.answer.text)
    if not found:
        return None
    command, name, more = found[1], found[2], found[3].split()
    args = {"words": [name]} if command == "node resume" else {"vm": name, "words": more}
    return KINDS[command](number, advised=str(step.answer), **args) if more or "snapshot" not in command else None


def learnt(model, steps, before, after):
    """Two steps at once may have taken effect in either order, and one that failed may have taken effect."""
    results = []
    for order in [steps, steps[::-1]][:len(steps)]:
        result = model.copy()
        for step in order:
            if has_acted(step):
                step.learn(result, before, after)
            elif len(steps) > 1 and step.command != "vm backup restore" or step.has("--in-place") and len(steps) > 1:
                other = result.copy()
                step.learn(other, before, after)
                result.include(other)
        results.append(result)
    for other in results[1:]:
        results[0].include(other)
    return results[0]


def status_is_true(look):
    health = look.status["health"]
    for uuid, vm in look.vms.items():
        record = look.records[uuid]
        if health["level"] == "ok" and vm["wanted"] == "running" and vm["state"] != "running" \
                and not look.cluster["halted"] and not (vm["state"] == "paused" and record["seen_reason"] in ("user", "")):
            raise Wrong(f"status says '{health['line']}', and {vm['name']} is {vm['state']}: {record['detail']}")
        if health["level"] == "ok" and any(snapshot["stalled"] for snapshot in record["snapshots"]):
            raise Wrong(f"status says '{health['line']}', and a snapshot of {vm['name']} is stalled")
        guest = look.running.get(uuid)
        if guest and not record["pending_restart"] and (sorted(guest.slots), guest.macs) != (vm["disks"], vm["nics"]):
            raise Wrong(f"{vm['name']} runs with {sorted(guest.slots)} and {guest.macs}, its definition has "
                        f"{vm['disks']} and {vm['nics']}, and nothing is called pending")


def data_are_whole(world, model, look, uuids):
    """A running guest reads its disks itself. The images of all others are read."""
    for uuid in uuids & look.vms.keys():
        vm, guest, disks = look.vms[uuid], look.running.get(uuid), model.disks.setdefault(uuid, {})
        if vm["state"] in ("paused", "asleep", "saved"):
            disks = dict(disks)  # a write that was not confirmed may still follow
        read = guest.slots if vm["state"] == "running" else {}
        for target in read:
            model.check(disks, target, world.shells.read(guest, target), f"{target} in the guest {vm['name']}")
        for disk in look.records[uuid]["essence"]["disks"]:
            if not disk["cdrom"] and disk["target"] not in read:
                content = world.read_image(disk["source"], disk["format"])
                model.check(disks, disk["target"], digest(content), f"the image {disk['source']} of {vm['name']}")


def nobody_ran_twice(world, uuids, since_ms):
    for uuid in uuids:
        if world.lab.tick_log(uuid).exists():
            done = subprocess.run(world.lab.command("writers", uuid, int(since_ms)), capture_output=True, text=True,
                                  check=False)
            if done.returncode:
                raise Wrong(f"a guest has run twice at the same time: {done.stdout.strip()}")

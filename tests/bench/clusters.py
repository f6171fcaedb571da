# SPDX-License-Identifier: GPL-2.0-or-later
"""Clusters that are made up, the same for the same seed: as snapshots of clusterctl (doc/planning.md)."""

import json
import random
import subprocess

from benchlib import BUILD

GIB = 1024
# Memory of a VM in GiB, and how often it is met.
SIZES = ((2, 20), (4, 30), (8, 25), (16, 15), (32, 7), (64, 3))


def size_of_vm(rng, most_gib):
    sizes = [(gib, often) for gib, often in SIZES if gib <= most_gib]
    return rng.choices([gib for gib, _ in sizes], [often for _, often in sizes])[0] * GIB


def make(nodes, vms, seed, fill=0.75, uneven=0.0, groups=0, most_gib=64):
    """So many nodes, of up to three sizes, so full on average that `fill` of their memory is used.

    uneven: 0 all about equally full; 1 some nearly full, some nearly empty. groups: so many sets
    of three VMs keep apart.
    """
    rng = random.Random(seed)
    wanted = [size_of_vm(rng, most_gib) for _ in range(vms)]
    weights = [rng.choice((2, 3, 4)) for _ in range(nodes)]
    unit = sum(wanted) / fill / sum(weights)
    memory = [int(unit * weight) for weight in weights]
    # How full each is to be: around `fill`, up to 0.98.
    level = [min(0.98, fill * (1 + uneven * rng.uniform(-0.9, 0.9))) for _ in range(nodes)]
    free = [m * l for m, l in zip(memory, level)]
    left = list(memory)
    placed = [None] * vms
    for i in sorted(range(vms), key=lambda i: -wanted[i]):
        node = max(range(nodes), key=lambda n: (free[n] / memory[n], left[n]))
        if left[node] < wanted[i]:
            node = max(range(nodes), key=lambda n: left[n])
        if left[node] < wanted[i]:
            continue
        free[node] -= wanted[i]
        left[node] -= wanted[i]
        placed[i] = node
    snapshot = {
        "version": 1,
        "settings": {"overhead_mib": 0, "overhead_percent": 0, "reserve_mib": 0,
                     "reserve_percent": 0},
        "nodes": [{"name": f"node{n + 1}", "memory_mib": memory[n], "cpus": 32 * weights[n] // 2}
                  for n in range(nodes)],
        "vms": [],
        "rules": [],
    }
    for i in range(vms):
        vm = {"name": f"vm{i + 1}", "memory_mib": wanted[i], "vcpus": max(1, wanted[i] // 4096),
              "priority": rng.choice(("low", "medium", "medium", "high"))}
        # About as much of the processors is used as of the memory, less a third.
        vm["cpu_load"] = round(wanted[i] / unit * 16 * rng.uniform(0.2, 1.2), 2)
        if placed[i] is not None:
            vm["node"] = f"node{placed[i] + 1}"
        snapshot["vms"].append(vm)
    for g in range(groups):
        apart, seen = [], set()
        for i in rng.sample(range(vms), min(vms, 12)):
            if placed[i] is not None and placed[i] not in seen and len(apart) < 3:
                apart.append(f"vm{i + 1}")
                seen.add(placed[i])
        if len(apart) > 1:
            snapshot["rules"].append({"name": f"apart{g + 1}", "kind": "apart", "vms": apart})
    return snapshot


def tight(i, seed):
    """One of many in which nodes are so full that what one of them has hardly fits on the others."""
    return make(8, 200, seed + i, fill=(0.76, 0.79, 0.82, 0.85)[i % 4], groups=i % 3 * 4)


def yielding(snapshot: dict) -> dict:
    """The same cluster, in which all VMs of low priority yield."""
    return {**snapshot, "vms": [{**vm, "yield": vm["priority"] == "low"} for vm in snapshot["vms"]]}


def plan(snapshot, *question, under=()):
    """The planner's answer, an object. under: the words of a command that is to run it."""
    run = subprocess.run([*under, BUILD / "clusterctl/clusterctl", "plan", "--snapshot", "-",
                          *question, "--json"],
                         input=json.dumps(snapshot), capture_output=True, text=True, check=False)
    if run.returncode not in (0, 1) or not run.stdout:
        raise RuntimeError(f"clusterctl plan {' '.join(question)}: {run.stderr}")
    return json.loads(run.stdout)

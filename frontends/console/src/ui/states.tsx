// SPDX-License-Identifier: GPL-2.0-or-later
// How the state of a VM, a node, a volume and an operation looks, wherever it is shown.
import type { Operation } from "../api/activity";
import type { BriefNode } from "../api/cluster";
import type { BriefVolume } from "../api/storage";
import type { BriefVm } from "../api/vm";
import { hasProperty, isDown, model } from "../lib/model";
import { bytes, count, duration, joined, mib, percent, sum } from "../lib/words";
import { Badge, Link, Meter, type Tone, toneOf } from "./parts";

export function vmState(vm: BriefVm): string {
  if (isDown(vm)) return vm.state === "running" ? "down" : `down (${vm.state})`;
  return vm.is_template ? "template" : vm.doubt ? `${vm.state}?` : vm.state;
}

export const isExposed = (vm: BriefVm): boolean => vm.state === "running" && vm.protection === "no";
export const vmTone = (vm: BriefVm): Tone => (isDown(vm) ? "bad" : isExposed(vm) ? "warn" : toneOf(vm.state));

export const VmBadge = ({ vm }: { vm: BriefVm }) => <Badge text={vmState(vm)} tone={isDown(vm) ? "bad" : undefined} />;

export const VmPlace = ({ vm }: { vm: BriefVm }) =>
  vm.to_name ? `${vm.from_name} → ${vm.to_name}` : <Link to="nodes" name={vm.owner_name} />;

export const ProgressBar = ({ name, value, text }: { name: string; value: number; text?: string }) => (
  <span className="progress">
    <progress max={100} value={value} aria-label={`Progress of ${name}`} />
    {text && <span className="hint">{text}</span>}
  </span>
);

export function VmProgress({ vm, isBare }: { vm: BriefVm; isBare?: boolean }) {
  const now = model.progress.get(vm.id);
  if (!vm.op || (!now && !vm.to_name)) return null;
  const value = now ? percent(now.done, now.total) : 0;
  const text = joined([`${value} %`, now?.eta_ms ? `about ${duration(now.eta_ms)} left` : ""]);
  return <ProgressBar name={vm.name} value={value} text={isBare ? "" : text} />;
}

export function OperationProgress({ operation: { id, job, subject, on_name: node } }: { operation: Operation }) {
  const drain = model.nodes.find(one => one.drain?.op === id)?.drain;
  const vm = model.vms.find(one => one.op === id);
  if (drain)
    return (
      <ProgressBar
        name={subject}
        value={percent(drain.vms - drain.left, drain.vms)}
        text={`${count(drain.left, "VM")} left`}
      />
    );
  if (!job) return vm && <VmProgress vm={vm} />;
  const value = percent(job.done, job.total);
  const step = `${subject} on ${node}: ${job.step}`;
  if (!job.total) return <span className="hint">{step}</span>;
  return <ProgressBar name={subject} value={value} text={`${step}, ${value} % of ${bytes(job.total)}`} />;
}

export function nodeTone(node: BriefNode): Tone {
  if (node.shut_down) return "idle";
  if (node.state !== "up") return toneOf(node.state);
  if (node.drain) return "busy";
  return node.state_text === "up" || (node.witness && node.member) ? "good" : "warn";
}

export const NodeBadge = ({ node }: { node: BriefNode }) => <Badge text={node.state_text} tone={nodeTone(node)} />;

export function NodeMeter({ node, of, isBare }: { node: BriefNode; of: "Memory" | "CPU"; isBare?: boolean }) {
  const { load, memory_used_mib: used, memory_mib: memory } = node;
  if (node.state !== "up" || node.witness) return null;
  if (of === "Memory")
    return <Meter name={of} isBare={isBare} part={used} whole={memory} text={`${mib(used)} of ${mib(memory)}`} />;
  return (
    <Meter
      name={of}
      isBare={isBare}
      part={load?.cpu ?? 0}
      whole={(load?.cpus ?? 0) * 1000}
      text={load ? undefined : "not known yet"}
    />
  );
}

/** How many VMs and virtual CPUs run on a node. A VM that migrates counts once, for its owner. */
export function densityOf(
  node: BriefNode,
  vms = model.vms,
): { vms: number; vcpus: number; text: string; ratio: string } {
  const running = vms.filter(vm => vm.runs && vm.owner_name === node.name);
  const vcpus = sum(running, vm => vm.vcpus);
  return {
    vms: running.length,
    vcpus,
    text: `${count(running.length, "running VM")}, ${count(vcpus, "vCPU")}`,
    ratio: vcpus && node.cpus ? ` (${Number((vcpus / node.cpus).toPrecision(2))} per CPU)` : "",
  };
}

export function VolumeMeter({ volume, isBare }: { volume: BriefVolume; isBare?: boolean }) {
  const { name, size_mib: size, free_mib: free, missing_on: missing } = volume;
  const text = size && free !== undefined ? `${mib(free)} free of ${mib(size)}` : "not known";
  return (
    <>
      <Meter name={name} isBare={isBare} part={size - (free ?? size)} whole={size} text={text} />
      {missing.length > 0 && <Badge tone="warn" text={`missing on ${missing.join(", ")}`} />}
    </>
  );
}

/** The cluster does not mount a plain directory, so its record says "offline" for ever. */
export function VolumeBadge({ volume }: { volume: BriefVolume }) {
  if (!hasProperty(volume, "is_directory")) return <Badge text={volume.state} />;
  return volume.missing_on.length ? <Badge tone="warn" text="missing" /> : <Badge tone="good" text="declared shared" />;
}

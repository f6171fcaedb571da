// SPDX-License-Identifier: GPL-2.0-or-later
// The plan of the balancer. It reads every VM, so it is kept across views, and the more VMs there are, the longer.
import { isHidden, relay } from "./daemon.js";
import { redraw } from "./dom.js";
import { every, isCurrent, model } from "./model.js";

const LEAST_REST_MS = 2000;
const REST_MS_PER_VM = 150;
// The load changes without the index.
const LOAD_S = 300;

/** @type {{plan?: any, stamp?: string, askedMs: number, busy?: boolean}} */
const kept = { askedMs: -Infinity };

async function askPlan() {
  const settings = await relay.ask({ do: "settings" });
  if (settings.some(({ name, value }) => name === "balance.mode" && value === "off")) return null;
  return (await relay.ask({ do: "run", args: ["balance", "--plan"] })).result;
}

async function renew() {
  const stamp = `${model.look.index} ${every(LOAD_S)}`;
  const restMs = Math.max(LEAST_REST_MS, REST_MS_PER_VM * model.vms.length);
  // A plan is better once the VMs have arrived, but in a large cluster some are always on their way.
  const patienceMs = model.vms.some(vm => vm.to_name || vm.state === "starting") ? LOAD_S * 1000 : 0;
  if (kept.busy || kept.stamp === stamp || performance.now() < kept.askedMs + restMs + patienceMs) return;
  Object.assign(kept, { stamp, busy: true, askedMs: performance.now() });
  kept.plan = await askPlan().catch(() => null);
  kept.busy = false;
  redraw();
  setTimeout(redraw, restMs);
}

/** The moves of the last plan that still fit the cluster, and the rules that it found broken. */
export function advice() {
  // A failover or a drain has the daemon to itself, and would overturn the plan.
  if (!isCurrent() || model.nodes.some(node => node.state === "lost" || node.drain)) return { moves: [], broken: [] };
  if (!isHidden()) renew();
  const places = new Map(model.vms.filter(vm => vm.state === "running").map(vm => [vm.name, vm.owner_name]));
  const open = new Set(model.nodes.filter(node => node.state === "up" && !node.drained && !node.quarantine).map(node => node.name));
  const { moves = [], broken = [] } = kept.plan ?? {};
  return { moves: moves.filter(move => places.get(move.vm) === move.from && open.has(move.to)), broken };
}

/** The violated rule that involves a VM. Only the two names count, because a VM may be called "node" or "rule". */
export const brokenRuleOf = (name, broken) => broken.find(text => text.match(/: (\S+) and (\S+) are /)?.slice(1).includes(name));

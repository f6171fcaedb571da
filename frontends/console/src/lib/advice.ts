// SPDX-License-Identifier: GPL-2.0-or-later
// The advice of the balancer. It reads every VM, so it is kept across views, and the more VMs there are, the longer.
import type { Balancer } from "../api/activity";
import { every, useDetail } from "./detail";
import { isCurrent, model } from "./model";

// The load changes without the index.
const LOAD_S = 300;

/** The migrations that the balancer leaves to an administrator, as far as they still fit the cluster. */
export function useAdvice(): Balancer["moves"] {
  // A failover or a drain has the daemon to itself, and would overturn the plan.
  const isCalm = isCurrent() && !model.nodes.some(node => (node.state === "lost" && !node.shut_down) || node.drain);
  // A plan is better once the VMs have arrived, but in a large cluster some are always on their way.
  const isMoving = model.vms.some(vm => vm.to_name || vm.state === "starting");
  const stamp = `${isMoving || model.look.index} ${every(LOAD_S)}`;
  const { data, atMs = 0 } = useDetail<Balancer>(isCalm ? { do: "balance" } : null, { stamp, pace: "plan" });
  if (!data || data.automatic || data.waits) return [];
  const places = new Map(model.vms.filter(vm => vm.state === "running").map(vm => [vm.name, vm.owner_name]));
  // A node that has come up since the answer may have failed in between.
  const open = model.nodes.filter(
    node => node.state === "up" && node.since_ms <= atMs && !node.drained && !node.quarantine,
  );
  return data.moves.filter(move => places.get(move.vm) === move.from && open.some(node => node.name === move.to));
}

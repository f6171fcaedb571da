// SPDX-License-Identifier: GPL-2.0-or-later
// The plan of the balancer. It reads every VM, so it is kept across views, and the more VMs there are, the longer.
import type { Setting } from "../api/cluster";
import type { Move, Result } from "../api/commands";
import { every, useDetail } from "./detail";
import { isCurrent, model, named, namesOf } from "./model";

// The load changes without the index.
const LOAD_S = 300;

/** The moves of the last plan that still fit the cluster, and the rules that it found broken. */
export function useAdvice(): { moves: Move[]; broken: string[] } {
  const settings = useDetail<Setting[]>({ do: "settings" }, { pace: "list" }).data;
  // A failover or a drain has the daemon to itself, and would overturn the plan.
  const isCalm = isCurrent() && !model.nodes.some(node => node.state === "lost" || node.drain);
  const isWanted = isCalm && settings && named(settings, "balance.mode")?.value !== "off";
  // A plan is better once the VMs have arrived, but in a large cluster some are always on their way.
  const isMoving = model.vms.some(vm => vm.to_name || vm.state === "starting");
  const stamp = `${isMoving || model.look.index} ${every(LOAD_S)}`;
  const { moves = [], broken = [] } =
    useDetail<Result>(isWanted ? ["balance", "--plan"] : null, { stamp, pace: "plan" }).data ?? {};
  const places = new Map(model.vms.filter(vm => vm.state === "running").map(vm => [vm.name, vm.owner_name]));
  const open = namesOf(model.nodes.filter(node => node.state === "up" && !node.drained && !node.quarantine));
  return { moves: moves.filter(move => places.get(move.vm) === move.from && open.includes(move.to)), broken };
}

/** The violated rule that involves a VM. Only the two names count, because a VM may be called "node" or "rule". */
export const brokenRuleOf = (name: string, broken: string[]): string | undefined =>
  broken.find(text =>
    text
      .match(/: (\S+) and (\S+) are /)
      ?.slice(1)
      .includes(name),
  );

// SPDX-License-Identifier: GPL-2.0-or-later
// How many VMs and virtual CPUs run on a node.
import { count, sum } from "./words.js";

/**
 * A VM that moves counts once, for its owner.
 * @param {BriefNode} node
 * @param {BriefVm[]} vms
 */
export function densityOf(node, vms) {
  const running = vms.filter(vm => vm.runs && vm.owner_name === node.name);
  const vcpus = sum(running, vm => vm.vcpus);
  return {
    vms: running.length, vcpus, text: `${count(running.length, "running VM")}, ${count(vcpus, "vCPU")}`,
    ratio: vcpus && node.cpus ? `${Number((vcpus / node.cpus).toPrecision(2))} per CPU` : "",
  };
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The search in the list of VMs: "web node:n2 tag:db not protected". All words must hold.
import type { BriefVm } from "../api/vm";
import { isDown } from "./model";

const KEYS = new Map<string, (vm: BriefVm) => string[] | undefined>([
  ["node", vm => [vm.owner_name, vm.to_name]],
  ["tag", vm => vm.tags],
  ["state", vm => [vm.state]],
  ["volume", vm => vm.volumes],
  [
    "network",
    vm =>
      vm.networks?.flatMap(network => [network, network.includes("/") ? network.split("/")[0] : `${network}/untagged`]),
  ],
]);

/** These words select VMs by their state, often for an action on all of them, so no note may match them. */
const STATES = ["running", "stopped", "paused", "saved", "failed", "migrating", "starting", "unknown", "template"];

const has = (texts: string[] | undefined, value: string) => Boolean(texts?.some(text => text.toLowerCase() === value));

const digitsOf = (mac: string) => mac.toLowerCase().replace(/[-:.]/g, "");
const hasMac = (vm: BriefVm, part: string) => Boolean(vm.macs?.some(mac => digitsOf(mac).includes(digitsOf(part))));
const addressesOf = (vm: BriefVm) => [...(vm.addresses ?? []), ...(vm.more_addresses ?? [])];
const hasNote = (vm: BriefVm, word: string) => Boolean(vm.notes?.toLowerCase().includes(word));
/** A shorter word could also be a part of a name or of an IP address. */
const MAC_LIKE = /^([\da-f]{2}([-:][\da-f]{2}){2,5}|[\da-f]{4}(\.?[\da-f]{4}){2})$/;

function testOf(word: string): (vm: BriefVm) => boolean {
  const [key, value] = word.split(/[:=](.*)/);
  if (key === "mac" && value) return vm => hasMac(vm, value);
  if (key === "ip" && value) return vm => has(addressesOf(vm), value);
  if (key === "note" && value) return vm => hasNote(vm, value);
  const textsOf = KEYS.get(key);
  if (textsOf && value) return vm => has(textsOf(vm), value);
  if (word === "down") return vm => isDown(vm) || vm.name.toLowerCase().includes(word);
  if (word === "protected") return vm => vm.protection === "yes";
  return vm =>
    vm.name.toLowerCase().includes(word) ||
    has([vm.state, vm.owner_name, ...vm.tags], word) ||
    (/[.:]/.test(word) && addressesOf(vm).some(address => address.startsWith(word))) ||
    (MAC_LIKE.test(word) && hasMac(vm, word)) ||
    (!STATES.includes(word) && hasNote(vm, word)) ||
    (word === "template" && vm.is_template);
}

export function searchVms(vms: BriefVm[], query: string): BriefVm[] {
  const terms = [...query.toLowerCase().matchAll(/(not\s+)?(\S+)/g)].map(([, not, word]) => ({
    holds: testOf(word),
    wanted: !not,
  }));
  return vms.filter(vm => terms.every(({ holds, wanted }) => holds(vm) === wanted));
}

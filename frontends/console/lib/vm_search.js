// SPDX-License-Identifier: GPL-2.0-or-later
// The search in the list of VMs: "web node:n2 tag:db not protected". All words must hold.

/** @param {BriefVm} vm */
function holds(vm, word) {
  const is = (value, ...texts) => texts.some(text => text.toLowerCase() === value);
  const [key, value] = word.split(/[:=]/);
  if (key === "node" && value) return is(value, vm.owner_name, vm.to_name);
  if (key === "tag" && value) return is(value, ...vm.tags);
  if (key === "state" && value) return vm.state === value;
  if (word === "protected") return vm.protection === "yes";
  return vm.name.toLowerCase().includes(word) || is(word, vm.state, vm.owner_name, ...vm.tags) || word === "template" && vm.is_template;
}

/** @param {BriefVm[]} vms */
export function searchVms(vms, query) {
  const terms = [...query.toLowerCase().matchAll(/(not\s+)?(\S+)/g)];
  return vms.filter(vm => terms.every(([, not, word]) => holds(vm, word) === !not));
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The list of VMs, with a search, and actions on several at once.
import { action, guarded } from "../dialogs/command.js";
import { importButton } from "../dialogs/vm_import.js";
import { openMove } from "../dialogs/vm_move.js";
import { newVmButton } from "../dialogs/vm_new.js";
import { openSettings } from "../dialogs/vm_settings.js";
import { h, redraw } from "../lib/dom.js";
import { model } from "../lib/model.js";
import { badge, button, heading, hint, link, progress, row, search, table, vmState } from "../lib/parts.js";
import { searchVms } from "../lib/vm_search.js";
import { compare, count, mib } from "../lib/words.js";

const PAGE = 200;
const SORTS = { Name: "name", State: "state", Node: "owner_name", Memory: "memory_mib", CPU: "cpu_percent", Failover: "protection" };
const list = { query: "", sort: "Name", direction: 1, limit: PAGE, chosen: new Set() };

/** @type {Record<string, (vm: BriefVm) => any>} */
export const VM_COLUMNS = {
  Name: vm => [link("vms", vm.name), vm.tags.map(tag => h("span.tag", tag))],
  State: vm => [badge(vmState(vm)), progress(vm), vm.detail && hint(vm.detail)],
  Node: vm => vm.to_name ? `${vm.from_name} → ${vm.to_name}` : link("nodes", vm.owner_name),
  Memory: vm => mib(vm.memory_mib),
  CPU: vm => [vm.cpu_percent >= 0 && `${vm.cpu_percent} % of `, count(vm.vcpus, "vCPU")],
  Failover: vm => ({ yes: "protected", no: badge("not protected", "warn"), exempt: "–" })[vm.protection],
};

function change(members) {
  Object.assign(list, members);
  redraw();
}

const checkbox = (name, vms) => h("input", {
  type: "checkbox", "aria-label": name, checked: vms.every(vm => list.chosen.has(vm.id)),
  onchange(event) {
    for (const vm of vms) list.chosen[event.target.checked ? "add" : "delete"](vm.id);
    redraw();
  },
});

const sorter = title => button([title, list.sort === title && (list.direction > 0 ? " ↑" : " ↓")],
  () => change({ sort: title, direction: list.sort === title ? -list.direction : 1 }), { class: "plain", title: "Sort by this column" });

/** @param {BriefVm[]} vms */
function bulkActions(vms) {
  const names = vms.map(vm => vm.name);
  const unless = !vms.length && "Select VMs in the list first.";
  const each = (text, words) => action(text, words, [names.join(",")], { unless, title: `${text}: ${count(vms.length, "VM")}` });
  return h("div.row.end", vms.length > 0 && `${vms.length} selected`, each("Start", "vm start"), each("Shut down", "vm stop"),
    guarded("Move", "vm migrate", () => openMove(vms), { unless }), each("Back up", "vm backup now"),
    guarded("Settings", "vm set", () => openSettings(names), { unless }));
}

export function vmsView() {
  const key = SORTS[list.sort];
  const vms = searchVms(model.vms, list.query).sort((a, b) => list.direction * compare(a[key], b[key]));
  return [
    heading("VMs", hint(`${vms.length} of ${model.vms.length}`), newVmButton(), importButton()),
    h("div.card",
      // A VM that the search hides is not acted on.
      row(search(list, "Search VMs", "Search: web node:n2 tag:db not protected"), bulkActions(vms.filter(vm => list.chosen.has(vm.id)))),
      table(vms.slice(0, list.limit), { Select: vm => checkbox(`Select ${vm.name}`, [vm]), ...VM_COLUMNS },
        model.vms.length ? "No VM matches." : "There are no VMs yet. Create one, or import one from another hypervisor.",
        title => title === "Select" ? [h("span.unseen", title), checkbox("Select all", vms)] : sorter(title)),
      vms.length > list.limit && button(`Show more (${vms.length - list.limit} left)`, () => change({ limit: list.limit + PAGE }))),
  ];
}

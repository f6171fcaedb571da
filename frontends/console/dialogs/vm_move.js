// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that moves VMs: each node with its room, or with the reason why it cannot take the VM.
import { h } from "../lib/dom.js";
import { ONCE, detail, fenceWarning, model } from "../lib/model.js";
import { meter } from "../lib/parts.js";
import { count, mib } from "../lib/words.js";
import { commandTask, openDialog } from "./dialog.js";
import { field, folded } from "./fields.js";

/** @param {BriefVm[]} vms */
function form(vms, values) {
  const reach = vms.length === 1 ? detail({ do: "reach", name: vms[0].name }, ONCE).data?.[0]?.nodes : null;
  const choice = (name, title, about, disabled) => h("label.choice", { key: name },
    h("input", { type: "radio", name: "to", disabled, checked: values.to === name, oninput: () => { values.to = name; } }),
    h("strong", title), about);
  return [h("div", { role: "radiogroup", "aria-label": "Destination" },
    choice("", "Best node", h("span.hint", "The cluster chooses based on capacity, load and rules.")),
    model.nodes.filter(node => !node.witness && vms.some(vm => vm.owner_name !== node.name)).map(node => {
      const refusal = reach?.find(other => other.name === node.name && !other.ok)?.why;
      const why = refusal || fenceWarning(node.name);
      const free = mib(Math.max(0, node.memory_mib - node.memory_used_mib));
      return choice(node.name, node.name,
        why ? h("span.mark.warn", why) : meter("Memory", node.memory_used_mib, node.memory_mib, `${free} free`),
        // The answer is for a live migration without disks.
        Boolean(refusal) && !values.quick && !values["with-disks"]);
    })),
  folded("More options",
    field(values, "quick", { type: "checkbox", title: "Pause it during the move", help: "works even for a busy guest" }),
    field(values, "with-disks", { type: "checkbox", title: "Copy its local disks too" }))];
}

/** @param {BriefVm[]} vms */
export function openMove(vms, to = "") {
  openDialog({
    title: `Move ${vms.length === 1 ? vms[0].name : count(vms.length, "VM")}`, verb: "Move", leaves: true, values: { to },
    form: values => form(vms, values),
    task: values => commandTask("vm migrate", ["quick", "with-disks"].filter(name => values[name]).map(name => `--${name}`),
      [vms.map(vm => vm.name).join(","), values.to].filter(Boolean)),
  });
}

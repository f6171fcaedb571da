// SPDX-License-Identifier: GPL-2.0-or-later
// The nodes and their fence devices.
import { action } from "../dialogs/command.js";
import { densityOf } from "../lib/density.js";
import { h } from "../lib/dom.js";
import { graphs } from "../lib/graph.js";
import { detail, fenceWarning, model, vmsOn } from "../lib/model.js";
import { badge, card, facts, heading, hint, link, loaded, meter, nodeBadge, notice, path, table } from "../lib/parts.js";
import { byName, bytes, mib, when } from "../lib/words.js";
import { recentEvents } from "./events.js";
import { patchingCard } from "./patching.js";
import { VM_COLUMNS } from "./vms.js";

const FENCE_INPUTS = {
  "NAME": { example: "bmc-n1" },
  "AGENT": { example: "fence_ipmilan", offers: ["fence_ipmilan", "fence_redfish", "fence_idrac", "fence_ilo5", "fence_apc"] },
  "KEY=VALUE": { example: "ip=192.0.2.11\nusername=admin\nlanplus=1", rows: 3 },
  "--node": {},
};

/** @param {BriefNode} node */
export const drainLink = node => !node.witness && (node.state === "up" || node.drained) &&
  h("a.button", { href: path("nodes", node.name, "drain") }, node.drained ? "Maintenance" : "Drain");

/** @param {BriefNode} node */
export const nodeMeters = ({ state, witness, load, memory_used_mib: used, memory_mib: memory }) => state === "up" && !witness && [
  meter("Memory", used, memory, `${mib(used)} of ${mib(memory)}`),
  load ? meter("CPU", load.cpu, load.cpus * 1000) : meter("CPU", 0, 0, "not known yet"),
];

const fences = name => card("Fence devices",
  action("Add fence device", "fence add", [], { inputs: FENCE_INPUTS, values: { "--node": name } }),
  loaded(detail({ do: "fences" }), all => table(all.filter(device => !name || device.node_names.includes(name)).sort(byName), {
    "Name": device => [device.name, hint(device.agent)],
    "Address": device => device.params.find(({ key }) => ["ip", "ipaddr"].includes(key))?.value,
    "Nodes": device => device.node_names.join(", "),
    "Last test": device => device.tested_ms ? [badge("passed", "good"), " ", when(device.tested_ms)]
      : [device.test_node ? badge("failed") : badge("untested", "warn"), hint(device.test_result)],
    "Actions": device => [action("Test", "fence test", [device.name], { values: { NODE: name } }),
      action("Change", "fence set", [device.name]), action("Remove", "fence remove", [device.name])],
  }, "None. A fence device, such as a server's BMC, proves that a lost node is off, so that its VMs may start elsewhere.")));

export const nodesView = () => [
  heading("Nodes"),
  h("div.card", table(model.nodes, {
    Name: node => [link("nodes", node.name), node.name === model.status.standing.leader_name && h("span.tag", "leader")],
    State: node => [nodeBadge(node), hint(node.why || fenceWarning(node.name))],
    "Running VMs": node => densityOf(node, model.vms).vms,
    "Virtual CPUs"(node) {
      const { vcpus, ratio } = densityOf(node, model.vms);
      return [vcpus, ratio && h("span.hint", ` (${ratio})`)];
    },
    Load: node => h("div.pair", nodeMeters(node)),
    Actions: drainLink,
  }), hint("To add a node, run ", h("code", "clusterctl token"), " as root on any node, then run its output on the new server.")),
  patchingCard(),
  fences(""),
];

const nodeFacts = ({ facts: has, ...node }, web) => facts({
  "Since": when(node.since_ms), "Address": node.address, "Corosync links": node.ring_links.join(", "),
  "Voter": node.voter ? "yes" : "no",
  "Failure domain": node.failure_domain,
  "Fencing methods": node.unprovable || node.proofs.map(proof => proof.name).join(", ") || "none",
  "Validated": when(node.validated_ms),
  "CPUs": has && `${has.cpus} × ${has.cpu_vendor} ${has.cpu_model}`,
  "Bridges": has?.bridges.join(", "), "Web console": web,
  "Migration speed": node.links.map(to => `${bytes(to.bytes_s)}/s to ${model.nodes.find(one => one.id === to.node)?.name}`).join(", "),
  "Versions": has &&
    `clusterd ${has.daemon_version}, libvirt ${has.libvirt_version}, QEMU ${has.qemu_version}, Linux ${has.kernel_version}`,
});

/** @param {BriefNode} node */
export function nodeView(node) {
  const { name } = node;
  return [
    heading(name, nodeBadge(node), drainLink(node), node.quarantine && action("End quarantine", "node resume", [name]),
      action("What if it fails?", "plan", ["restart", name], { title: `If ${name} failed now`, verb: "Show" }),
      action("Settings", "node set", [name], { verb: "Save" }), action("Remove", "node remove", [name])),
    node.why && notice("warn", node.why),
    h("div.grid", card("Details", null, h("p", densityOf(node, model.vms).text), nodeMeters(node),
      loaded(detail({ do: "node", name }), whole => nodeFacts(whole, node.web))),
      recentEvents(`node ${name}`, 6)),
    graphs({ node: name }),
    fences(name),
    card("VMs", null, table(vmsOn(name), VM_COLUMNS)),
  ];
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The overview: each node with its VMs, the volumes, and what is left to do.
import { action } from "../dialogs/command.js";
import { openMove } from "../dialogs/vm_move.js";
import { newVmButton } from "../dialogs/vm_new.js";
import { densityOf } from "../lib/density.js";
import { h } from "../lib/dom.js";
import { detail, every, fenceWarning, hasRole, isCurrent, model, vmsOn } from "../lib/model.js";
import { badge, card, heading, hint, link, menu, meter, nodeBadge, path, progress, toneOf, vmState } from "../lib/parts.js";
import { count, mib, sum } from "../lib/words.js";
import { jobsCard, recentEvents } from "./events.js";
import { drainLink, nodeMeters } from "./nodes.js";
import { recommendations } from "./recommendations.js";
import { soakLine } from "./soak.js";
import { volumeMeter } from "./volumes.js";

const MOST_NAMED_TILES = 40;
const MOST_TILES = 100;
const MOST_LARGE_CARDS = 12;
const MOST_ODD_TILES = 4;
const VM_TYPE = "application/x-clusterd-vm";

const isLarge = () => model.nodes.length > MOST_LARGE_CARDS;
const isExposed = vm => vm.state === "running" && vm.protection === "no";
const vmTone = vm => isExposed(vm) ? "warn" : toneOf(vm.state);

/** @param {BriefVm} vm */
function tile(vm, nodeName, isNamed) {
  const arrives = vm.to_name === nodeName;
  const way = vm.to_name && (arrives ? ` ← ${vm.from_name}` : ` → ${vm.to_name}`);
  const about = [vmState(vm), mib(vm.memory_mib), vm.cpu_percent >= 0 && `CPU ${vm.cpu_percent} %`,
    vm.protection === "no" && "not protected", vm.detail].filter(Boolean).join(", ");
  return h("a.tile.mark", {
    key: vm.id, id: !arrives && `tile-${vm.id}`, href: path("vms", vm.name), class: vmTone(vm), vars: { weight: vm.memory_mib },
    "aria-label": `${vm.name}${way}: ${about}`, ondragstart: event => event.dataTransfer.setData(VM_TYPE, vm.name),
  }, isNamed && [vm.name, way, progress(vm, false)]);
}

/** In place of too many tiles: the VMs that do not simply run, by name if they are few, else counted. */
function oddOnes(vms, nodeName) {
  const groups = {};
  for (const vm of vms) if (vmTone(vm) !== "good") (groups[isExposed(vm) ? "not protected" : vmState(vm)] ??= []).push(vm);
  return h("div.tiles.loose", Object.entries(groups).map(([state, group]) => group.length > MOST_ODD_TILES
    ? badge(`${group.length} ${state}`, vmTone(group[0])) : group.map(vm => tile(vm, nodeName, true))));
}

/** A dot for each VM. It is too small to aim at, so the whole leads to the list. */
const dots = (vms, nodeName) => h("a.dots",
  { href: nodeName ? path("nodes", nodeName) : path("vms"), "aria-label": `List these ${vms.length} VMs` },
  vms.map(vm => h("i", { class: vmTone(vm) })));

function tiles(vms, nodeName) {
  if (nodeName && isLarge()) return oddOnes(vms, nodeName);
  if (vms.length > MOST_TILES) return [dots(vms, nodeName), oddOnes(vms, nodeName)];
  const isNamed = vms.length <= MOST_NAMED_TILES;
  return h("div.tiles", { class: !isNamed && "squares" }, vms.map(vm => tile(vm, nodeName, isNamed)));
}

/** @param {BriefNode} node */
function nodeCard(node) {
  const vms = vmsOn(node.name);
  const density = densityOf(node, vms);
  return h("section.card.node", {
    key: node.id, "aria-label": `Node ${node.name}`, class: toneOf(node.state),
    ondragover(event) {
      if (event.dataTransfer.types.includes(VM_TYPE) && hasRole("operator")) event.preventDefault();
    },
    ondrop(event) {
      const vm = model.vms.find(other => other.name === event.dataTransfer.getData(VM_TYPE));
      event.preventDefault();
      if (vm && vm.owner_name !== node.name) openMove([vm], node.name);
    },
  }, h("div.heading", h("h2", link("nodes", node.name)), nodeBadge(node), !isLarge() && h("span.end", drainLink(node))),
  density.vms > 0 && h("p", density.text, !isLarge() && density.ratio && h("span.hint.whole", ` (${density.ratio})`)),
  node.why && hint(node.why),
  node.state === "up" && fenceWarning(node.name) && h("a.mark.warn", { href: path("nodes") }, "It cannot be fenced"), nodeMeters(node),
  vms.length ? tiles(vms, node.name) : hint(node.witness ? "A witness votes, and runs no VMs." : "No VMs"));
}

function figures() {
  const { nodes, vms, status } = model;
  const hosts = nodes.filter(node => node.state === "up" && !node.witness);
  const figure = (title, part, whole, text) => h("div.card.figure", h("span.hint", title),
    h("div", h("strong", isCurrent() ? part : "?"), ` of ${whole}`), h("small.hint", text));
  const exposed = vms.filter(vm => vm.protection === "yes" && vm.power_loss === false).length;
  const [used, memory] = [sum(hosts, node => node.memory_used_mib), sum(hosts, node => node.memory_mib)];
  return h("div.grid.small",
    figure("Nodes up", nodes.filter(node => node.state === "up").length, nodes.length,
      `quorum needs ${count(status.quorum.needed, "vote")}`),
    figure("VMs running", vms.filter(vm => vm.runs).length, vms.filter(vm => !vm.is_template).length,
      `with ${count(sum(vms, vm => vm.runs ? vm.vcpus : 0), "vCPU")}${isLarge() ? "" : "; drag a VM to a node to move it"}`),
    figure("Protected", vms.filter(vm => vm.protection === "yes").length, vms.filter(vm => vm.protection !== "exempt").length,
      `restart elsewhere if their node fails${exposed ? `; ${exposed} would not if the node and its BMC both lose power` : ""}`),
    h("div.card.figure", h("span.hint", "Memory assigned to VMs"),
      h("div", h("strong", mib(used)), " ", h("span.whole", `of ${mib(memory)}`)),
      meter("In use", used, memory)));
}

function nextSteps() {
  const steps = [
    [model.nodes.length > 1 && model.nodes.some(node => node.ready && !node.witness && !node.fenceable), path("nodes"),
      model.nodes.some(node => node.unprovable) ? "Check the fence devices" : "Add fence devices",
      "VMs fail over only when their node is confirmed off."],
    [!model.volumes.some(volume => !volume.for_backups), path("volumes"), "Add a volume", "Every node needs access to the VM disks."],
    [!model.vms.length, path("vms"), "Create or import a VM", "The cluster chooses its node."],
    [!model.volumes.some(volume => volume.for_backups), path("backups"), "Set up backups", "There is no backup store yet."],
    [detail({ do: "channels" }, every(60)).data?.length === 0, path("settings", "notifications"),
      "Set up notifications", "By mail or webhook."],
  ].filter(([isOpen]) => isOpen);
  return steps.length > 0 && card("Next steps", null, steps.map(([, href, title, why]) => h("div", h("a", { href }, title), hint(why))));
}

export function clusterView() {
  const { halt, disarm } = model.status.cluster;
  const homeless = model.vms.filter(vm => !vm.owner_name);
  return [
    heading("Overview", null, halt && action("Start cluster", "cluster start"), disarm && action("Resume fencing", "arm"),
      newVmButton(), action("Balance", "balance"),
      menu("More", action("Consolidate", "consolidate"), action("Show headroom", "headroom"), action("Suspend fencing", "disarm"),
        action("Pause balancing", "balance pause"), action("Resume balancing", "balance resume"), action("Stop cluster", "cluster stop"))),
    soakLine(),
    jobsCard(),
    figures(),
    h("div.grid", { class: isLarge() && "compact" }, model.nodes.map(nodeCard)),
    recommendations(),
    homeless.length > 0 && card("Not running", null, h("div.loose", tiles(homeless, null))),
    h("div.columns", recentEvents("", 6), h("div.view",
      card("Volumes", h("a", { href: path("volumes") }, "All volumes"), model.volumes.map(volume => volumeMeter(volume, volume.name))),
      hasRole("administrator") && isCurrent() && nextSteps())),
  ];
}

export function noClusterView() {
  if (!model.status && !model.lost) return h("h1.loading", "Connecting…");
  return [heading("No cluster to show"), card("On a new server, run as root", null,
    hint("To create a cluster:"), h("pre", "clusterctl create NAME"),
    hint("To join one, run this on one of its nodes, then run the command it prints on this server:"), h("pre", "clusterctl token"),
    hint("If this server is already a node:"), h("pre", "systemctl status clusterd"))];
}

// SPDX-License-Identifier: GPL-2.0-or-later
// One VM: its buttons, its summary, and its tabs.
import { action, guarded } from "../dialogs/command.js";
import { commandTask, inTurn, openDialog } from "../dialogs/dialog.js";
import { openMove } from "../dialogs/vm_move.js";
import { openDefinition, openSettings } from "../dialogs/vm_settings.js";
import { preview, screenView } from "../guest/screen.js";
import { serialView } from "../guest/serial.js";
import { h } from "../lib/dom.js";
import { graphs } from "../lib/graph.js";
import { detail, every } from "../lib/model.js";
import { badge, card, facts, heading, loaded, menu, meter, notice, path, progress, table, tabs, vmState } from "../lib/parts.js";
import { mib, when } from "../lib/words.js";
import { vmBackups } from "./backups.js";
import { operationsTable, recentEvents } from "./events.js";
import { restartsOf } from "./incidents.js";
import { hardware, snapshots } from "./vm_hardware.js";
import { VM_COLUMNS } from "./vms.js";

const TITLES = { "": "Summary", screen: "Screen", serial: "Serial console", hardware: "Hardware", snapshots: "Snapshots",
  backups: "Backups", events: "History", definition: "Definition" };

/** @param {BriefVm} vm */
function buttons(vm, whole) {
  const act = (text, word, design = {}) => action(text, `vm ${word}`, [vm.name], design);
  const isOff = ["stopped", "failed", "saved"].includes(vm.state);
  const running = { unless: vm.state !== "running" && `${vm.name} is ${vm.state}.` };
  const after = () => { location.hash = path("vms"); };
  const showNew = values => { location.hash = path("vms", values["NEW-NAME"].trim()); };
  const way = { inputs: { ...vm.state !== "stopped" && { "--cold": { title: "Cold boot" } },
    ...whole?.after.length && { "--now": { title: "Skip the start order" } } } };
  return [
    isOff ? act("Start", "start", { look: "primary", way, unless: vm.is_template && "A template cannot start: clone it instead." })
      : act("Shut down", "stop"),
    vm.state === "paused" && vm.seen_reason !== "unresponsive" && (vm.seen_reason === "crashed"
      ? act("Reset", "reset", { look: "primary" })
      : act(vm.seen_reason === "asleep" ? "Wake" : "Resume", "resume", { look: "primary" })),
    vm.to_name || whole?.queued || whole?.disk_move ? act("Cancel move", "cancel")
      : guarded("Move", "vm migrate", () => openMove([vm]), { unless: isOff && running.unless }),
    guarded("Settings", "vm set", () => openSettings([vm.name], whole), { unless: !whole && "The settings are still loading." }),
    menu("More", act("Reboot", "reboot", running), act("Pause", "pause", running), act("Reset", "reset", running),
      act("Power off", "stop", { values: { "--force": true } }),
      act("Clone", "clone", { inputs: { "--volume": {}, "--stopped": {}, ...vm.is_template && { "--linked": {} } }, after: showNew,
        unless: vm.runs && `Shut ${vm.name} down first: only a template or a VM that is off can be cloned.` }),
      act("Rename", "rename", { after: showNew }), action("Explain placement", "why vm", [vm.name]), act("Remove", "remove", { after })),
  ];
}

/** What only an administrator can decide. Each button accepts one thing, never the other. */
function questions({ name, changed_outside: changed, chain_seen: chain, not_looked: unheard }, isHeldUp) {
  const accept = (text, option) => action(text, "vm accept", [name], { way: { fixed: [option] } });
  return [
    (changed || chain) &&
      notice("warn", `Changed outside of the cluster: ${changed || "its disk files"}`, accept("Accept changes", "--changed")),
    // Every new VM waits for a moment until the nodes have looked.
    unheard.length > 0 && isHeldUp &&
      notice("warn", `It is not known whether ${name} is running on ${unheard.join(", ")}.`,
        accept("It is not running there", "--not-running")),
  ];
}

function openRestart(name) {
  const effect = () => `${name} would be shut down, and started with the changes. ` +
    "If it cannot start with them, it stays off. Keep this page open until it runs again.";
  openDialog({ title: `Restart to apply: ${name}`, verb: "Restart", values: {}, form: () => null,
    task: () => ({ ...inTurn(commandTask("vm stop", [], [name]), commandTask("vm start", [], [name])),
      plan: undefined, effect, danger: true }) });
}

/** A reboot keeps QEMU, and with it the old hardware, so only a stop and a start apply an edit. */
function pendingEdit({ name, state }, { pending, not_startable: lacking }) {
  const unless = state !== "running" && `${name} is ${state}.`;
  const cannotStart = lacking && `${name} would not start again: ${lacking}`;
  return notice("busy", `At its next start: ${pending}`,
    guarded("Restart to apply", "vm stop", () => openRestart(name), { unless: unless || cannotStart }),
    action("Discard", "vm discard-edit", [name], { unless }));
}

const possible = node => node.ok ? badge("yes", "good") : [node.answer === "unknown" && badge("unknown", "warn"), " ", node.why];

/** @param {BriefVm} vm */
function summary(vm, whole) {
  const { guest, protected: { power_loss_reason: powerLoss } } = whole;
  const reach = detail({ do: "reach", name: vm.name }, `${vm.owner_name} ${every(30)}`);
  return [h("div.grid",
    card("Details", null, facts({
      "Node": VM_COLUMNS.Node(vm), "Since": vm.state !== "paused" && when(whole.since_ms),
      "Memory": mib(vm.memory_mib), "CPU": VM_COLUMNS.CPU(vm),
      "Failover": whole.protected.ok ? "restarts elsewhere if its node fails" : whole.protected.reason, "Priority": whole.priority,
      "Rules": ["apart", "together", "spread", "near"].filter(key => whole[key]).map(key => `${key}: ${whole[key]}`).join("; "),
      "On power loss": powerLoss && h("details", h("summary", "not protected"), powerLoss),
      "Last backup": when(vm.backup_ms), "Tags": vm.tags.join(", "), "Notes": whole.notes, "System": guest?.os,
      "Host name": guest?.host_name, "Addresses": guest?.addresses.map(one => one.address).join(", "),
    }), guest?.file_systems.map(system => meter(system.mount, system.used_mib, system.size_mib))),
    card("Where it can run", null, loaded(reach, ([one]) => table(one?.nodes ?? [],
      { Node: node => node.name, Possible: possible }, "There is no other node."))),
    preview(vm)),
  graphs({ name: vm.name })];
}

const definition = name => loaded(detail({ do: "dumpxml", name }), dump =>
  card("libvirt XML", guarded("Edit", "vm set", () => openDefinition(dump)), h("pre", dump.xml)));

function tabView(vm, tab, answer) {
  switch (tab) {
    case "screen": return screenView(vm);
    case "serial": return serialView(vm);
    case "hardware": return loaded(answer, hardware);
    case "snapshots": return loaded(answer, snapshots);
    case "backups": return loaded(answer, vmBackups);
    case "definition": return definition(vm.name);
    case "events": return [restartsOf(vm.id).slice(0, 3), recentEvents(`vm ${vm.name}`, 30),
      card("Operations", null, operationsTable(one => one.vm === vm.id || one.job && one.subject === vm.name))];
    default: return loaded(answer, whole => summary(vm, whole));
  }
}

/** @param {BriefVm} vm */
export function vmView(vm, tab) {
  const answer = detail({ do: "vm", name: vm.name });
  const whole = answer.data;
  const isAboutEdit = whole?.pending && vm.runs && vm.detail.endsWith(whole.pending);
  return [
    heading(vm.name, [badge(vmState(vm)), vm.owner_name && h("span.hint", !vm.to_name && "on ", VM_COLUMNS.Node(vm)), progress(vm)],
      buttons(vm, whole)),
    vm.detail && !isAboutEdit && notice(vm.op ? "busy" : "warn", vm.detail),
    whole && questions(whole, Boolean(vm.detail)),
    whole?.pending && vm.runs && pendingEdit(vm, whole),
    whole?.warnings.map(text => notice("warn", text)),
    tabs("VM", ["vms", vm.name], TITLES, tab),
    h("div.view", { key: `tab ${tab}` }, tabView(vm, tab, answer)),
  ];
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The dialogs for the settings and for the definition of a VM.
import { relay } from "../lib/daemon.js";
import { model } from "../lib/model.js";
import { commandTask, inTurn, openDialog } from "./dialog.js";
import { designOf, field, fields, folded } from "./fields.js";

const FIRST = ["memory", "vcpus", "ha", "priority", "tags", "notes"];
export const BACKUP_KEYS = ["backup", "backup_to", "backup_keep", "backup_skip"];
const GROUPS = {
  "Backups": BACKUP_KEYS,
  "Where it runs": ["owners", "prefer", "apart", "spread", "together", "near", "balance", "protect_network",
    "max_cpu_wait", "max_memory_wait"],
  "Start, stop and hangs": ["boot", "after", "ready", "stop_timeout", "on_guest_shutdown", "on_hang", "hang_timeout",
    "cold_start_on_lost_save", "back"],
  "Moves": ["drain", "downtime", "migration_timeout", "quick_if_needed", "postcopy_if_needed", "cpu"],
};
const TITLES = { vcpus: "Virtual CPUs", boot: "Boot order", ha: "Failover",
  backup: "Schedule", backup_to: "Backup store", backup_keep: "Keep", backup_skip: "Disks to leave out" };
// An emptied field means this.
const CLEARED = { backup: "no", owners: "all", on_hang: "none", ready: "started", back: "none",
  max_cpu_wait: "default", max_memory_wait: "default" };

/** The settings of a VM's record, as `vm set` takes them. */
function settingsOf(vm) {
  const yes = value => value ? "yes" : "no";
  const amount = (value, unit) => value ? value + unit : "";
  const nodes = ids => ids.map(id => model.nodes.find(node => node.id === id)?.name).join(",");
  const size = value => value % 1024 ? `${value}M` : `${value / 1024}G`;
  const range = (now, most, format) => now && now !== most ? `${format(now)}/${format(most)}` : format(most);
  const next = vm.at_next_start;
  const alike = ["notes", "priority", "drain", "on_hang", "cpu", "apart", "spread", "together", "near", "ready", "tags", "after"];
  return {
    ...Object.fromEntries(alike.map(name => [name, String(vm[name])])),
    memory: range(next.memory_now_mib, next.memory_mib, size), vcpus: range(next.vcpus_now, next.vcpus, String),
    backup: vm.backup?.schedule, backup_to: vm.backup?.store, backup_keep: vm.backup?.keep, backup_skip: vm.backup?.skip,
    ha: yes(!vm.no_ha), managed: yes(!vm.unmanaged), template: yes(vm.is_template), balance: yes(!vm.no_balance),
    protect_network: yes(!vm.no_protect_network), postcopy_if_needed: yes(vm.postcopy_if_needed),
    cold_start_on_lost_save: yes(vm.cold_start_on_lost_save), quick_if_needed: yes(vm.quick_if_needed),
    owners: nodes(vm.possible_owners), prefer: nodes(vm.preferred_owners),
    os: vm.is_windows ? "windows" : "other", on_guest_shutdown: vm.restart_on_shutdown ? "restart" : "stop",
    stop_timeout: amount(vm.stop_timeout_s, "s"), hang_timeout: amount(vm.hang_timeout_s, "s"),
    downtime: amount(vm.max_blackout_ms, "ms"), migration_timeout: amount(vm.max_move_s, "s"),
    back: amount(vm.back_s, "s"),
    max_cpu_wait: amount(vm.max_cpu_wait, "%"), max_memory_wait: amount(vm.max_memory_wait, "%"),
  };
}

/**
 * Only changed settings are sent.
 * @param {string[]} names
 * @param {any} [vm] the whole record, if it is one VM
 * @param {string[]} [only] the keys to show
 */
export function openSettings(names, vm, only) {
  const before = vm ? settingsOf(vm) : {};
  const keys = new Map(model.commands.get("vm set").keys.map(key => [key.name, key]));
  const placed = [...FIRST, ...Object.values(GROUPS).flat()];
  const groups = Object.entries({ ...GROUPS, Others: [...keys.keys()].filter(name => !placed.includes(name)) });
  openDialog({
    title: `Settings of ${names.length === 1 ? names[0] : `${names.length} VMs`}`, verb: "Save", values: { ...before },
    form(values) {
      const show = name => field(values, name, { ...designOf(keys.get(name)), title: TITLES[name] });
      return [fields((only ?? FIRST).map(show)), !only && groups.map(([title, group]) => folded(title, group.map(show)))];
    },
    task(values) {
      const changes = [...keys.keys()].filter(name => (values[name] ?? "") !== (before[name] ?? ""))
        .map(name => `${name}=${values[name] || (CLEARED[name] ?? (keys.get(name).value === "TIME" ? "0" : ""))}`);
      // The size and the boot order need commands of their own.
      const turnOf = change => /^(memory|vcpus)=/.test(change) ? 2 : change.startsWith("boot=") ? 1 : 0;
      const tasks = [0, 1, 2].map(turn => changes.filter(change => turnOf(change) === turn)).filter(part => part.length)
        .map(part => commandTask("vm set", [], [names.join(","), ...part]));
      return tasks.length ? tasks.reduce(inTurn) : "No changes yet.";
    },
  });
}

/** The digest makes the cluster refuse the change if somebody else has changed the definition meanwhile. */
export function openDefinition({ name, xml, digest }) {
  openDialog({
    title: `Definition of ${name}`, verb: "Save", values: { xml },
    form: values => field(values, "xml", { title: "libvirt XML", rows: 20 }),
    task(values) {
      const send = async plan => ({ exit: 0, said: "", result: await relay.ask({ do: "vm-edit", name, digest, xml: values.xml, plan }) });
      return values.xml === xml ? "No changes yet." : { plan: () => send(true), go: () => send(false) };
    },
  });
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog for the settings of one VM or of several. Only the changed ones are sent.
import type { WholeVm } from "../api/vm";
import { type Input, YES_NO, command } from "../dialogs/inputs";
import { ask } from "../lib/daemon";
import { hosts, model, namesOf, nodeNames } from "../lib/model";
import { notesText, notesWord, split } from "../lib/words";
import type { Action } from "../ui/actions";
import type { Choices } from "../ui/fields";
import { SYSTEMS } from "./devices";

export const PRIORITIES: Choices = [
  ["high", "High"],
  ["medium", "Medium"],
  ["low", "Low"],
];

interface Setting extends Input {
  read(vm: WholeVm): string;
  /** One value for several VMs would take each of them out of its other rules. */
  isRule?: boolean;
}

const yesNo = (id: string, label: string, read: (vm: WholeVm) => boolean, help?: string): Setting => ({
  id,
  label,
  help,
  choices: YES_NO,
  read: vm => (read(vm) ? "yes" : "no"),
});

const amount = (id: string, label: string, unit: string, read: (vm: WholeVm) => number, cleared = "0"): Setting => ({
  id,
  label,
  unit,
  cleared,
  type: "number",
  example: "default",
  toWord: n => n + unit,
  read: vm => `${read(vm) || ""}`,
});

const commas = (text: string) => split(text).join();

const rule = (kind: "apart" | "spread" | "together" | "near", label: string): Setting => ({
  id: `${kind}=`,
  label,
  isRule: true,
  example: "names of rules",
  toWord: commas,
  read: vm => vm[kind],
});

const groups = (): Record<string, Setting[]> => ({
  "": [
    {
      id: "tags=",
      label: "Tags",
      help: "Separated by commas; +tag only adds one",
      toWord: commas,
      read: vm => vm.tags.join(),
    },
    { id: "notes=", label: "Notes", type: "lines", toWord: notesWord, read: vm => notesText(vm.notes) },
    yesNo("ha=", "Failover", vm => !vm.no_ha, "It restarts on another node if its node fails."),
    {
      id: "priority=",
      label: "Priority",
      choices: PRIORITIES,
      help: "Higher ones start first.",
      read: vm => vm.priority,
    },
  ],
  "Where it runs": [
    {
      id: "owners=",
      label: "Only on these nodes",
      type: "picks",
      choices: namesOf(hosts()),
      cleared: "all",
      read: vm => nodeNames(vm.possible_owners).join(),
    },
    {
      id: "prefer=",
      label: "Preferred nodes, best first",
      type: "picks",
      choices: namesOf(hosts()),
      read: vm => nodeNames(vm.preferred_owners).join(),
    },
    rule("apart", "Keep apart"),
    rule("spread", "Prefer apart"),
    rule("together", "Keep together"),
    rule("near", "Prefer together"),
    yesNo("yield=", "Give way to VMs of a higher priority", vm => vm.yields),
    yesNo("balance=", "The balancer may migrate it", vm => !vm.no_balance),
    yesNo("protect_network=", "Leave a node without uplink", vm => !vm.no_protect_network),
    amount("max_cpu_wait=", "Tolerated wait for a CPU", "%", vm => vm.max_cpu_wait, "default"),
    amount("max_memory_wait=", "Tolerated wait for memory", "%", vm => vm.max_memory_wait, "default"),
  ],
  "Start, stop and hangs": [
    {
      id: "after=",
      label: "Start after these VMs",
      type: "picks",
      choices: namesOf(model.vms),
      read: vm => vm.after.join(),
    },
    {
      id: "ready=",
      label: "It is ready when",
      example: "started",
      offers: ["started", "agent", "delay:30s", "tcp:192.0.2.10:443"],
      cleared: "started",
      read: vm => vm.ready,
    },
    amount("back=", "Warn if a failover would exceed", "s", vm => vm.back_s, "none"),
    amount("stop_timeout=", "Time to shut down", "s", vm => vm.stop_timeout_s),
    {
      id: "on_guest_shutdown=",
      label: "If the guest shuts down",
      choices: [
        ["stop", "Leave it off"],
        ["restart", "Start it again"],
      ],
      read: vm => (vm.restart_on_shutdown ? "restart" : "stop"),
    },
    {
      id: "on_hang=",
      label: "If the guest hangs, in this order",
      type: "picks",
      cleared: "none",
      read: vm => vm.on_hang.replace("none", ""),
      choices: [
        ["tell", "Report it"],
        ["capture", "Capture its state"],
        ["reset", "Reset it"],
        ["restart", "Restart it"],
      ],
    },
    amount("hang_timeout=", "It hangs after a silence of", "s", vm => vm.hang_timeout_s),
    yesNo("cold_start_on_lost_save=", "Boot if its saved memory is unusable", vm => vm.cold_start_on_lost_save),
  ],
  Migration: [
    {
      id: "drain=",
      label: "If its node is drained",
      read: vm => vm.drain,
      choices: [
        ["live", "Migrate it live"],
        ["quick", "Pause and migrate it"],
        ["stop", "Restart it elsewhere"],
        ["leave", "Leave it"],
      ],
    },
    amount("downtime=", "Longest pause", "ms", vm => vm.max_blackout_ms),
    amount("migration_timeout=", "Longest migration", "s", vm => vm.max_move_s),
    {
      ...amount("max_slowdown=", "Greatest slowdown of a busy guest", "%", () => 0, "default"),
      help: "0 forbids it.",
      read: vm => (vm.max_slowdown || "").replace("%", ""),
    },
    amount("max_slowdown_time=", "Longest slowdown", "s", vm => vm.max_slowdown_s),
    yesNo("quick_if_needed=", "Pause it if these limits cannot be met", vm => vm.quick_if_needed),
    yesNo(
      "postcopy_if_needed=",
      "Use post-copy if needed",
      vm => vm.postcopy_if_needed,
      "The VM restarts if either node fails meanwhile.",
    ),
  ],
  Others: [
    { id: "os=", label: "Operating system", choices: SYSTEMS, read: vm => (vm.is_windows ? "windows" : "other") },
    yesNo("managed=", "Managed by the cluster", vm => !vm.unmanaged),
    yesNo("template=", "Template", vm => vm.is_template),
  ],
});

function inputOf(setting: Setting, vm?: WholeVm): Input {
  if (vm) return { ...setting, value: setting.read(vm) };
  const { id, choices, type } = setting;
  if (id === "tags=")
    return {
      ...setting,
      label: "Add tags",
      help: "Separated by commas; -tag removes one",
      toWord: text =>
        split(text)
          .map(tag => (/^[+-]/.test(tag) ? tag : `+${tag}`))
          .join(),
    };
  if (type === "picks") return { ...setting, help: "A choice replaces the whole list of each VM." };
  return { ...setting, example: "unchanged", choices: choices && [["", "Unchanged"], ...choices] };
}

export const vmSettings = (names: string[]): Action =>
  command("Settings", "vm set", [names.join()], async () => {
    const vm = names.length === 1 ? await ask<WholeVm>({ do: "vm", name: names[0] }) : undefined;
    return {
      title: `Settings of ${vm?.name ?? `${names.length} VMs`}`,
      verb: "Save",
      needsChange: true,
      inputs: Object.entries(groups()).flatMap(([group, settings]) =>
        settings.filter(one => vm || !one.isRule).map(one => ({ ...inputOf(one, vm), group })),
      ),
    };
  });

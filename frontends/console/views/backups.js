// SPDX-License-Identifier: GPL-2.0-or-later
// Backups and replicas: of the whole cluster, and of one VM.
import { action, guarded } from "../dialogs/command.js";
import { sentences } from "../dialogs/outcome.js";
import { BACKUP_KEYS, openSettings } from "../dialogs/vm_settings.js";
import { h } from "../lib/dom.js";
import { detail, hasRole, model } from "../lib/model.js";
import { badge, card, facts, heading, hint, loaded, menu, meter, notice, path, table } from "../lib/parts.js";
import { bytes, duration, when } from "../lib/words.js";
import { addVolumeButton, volumeMeter } from "./volumes.js";

const OLDEST = 50;
const stores = () => model.volumes.filter(volume => volume.for_backups);
const backUp = (name, look = "") =>
  action("Back up now", "vm backup now", [name], { look, unless: !stores().length && "Add a backup store first." });
const PERIODS = { h: "hourly", d: "daily", w: "weekly", m: "monthly", y: "yearly" };
const kept = text => text?.replace(/[hdwmy]\b/g, unit => ` ${PERIODS[unit]}`).replaceAll(",", ", ");

const RESTORE_WAYS = {
  "As a new VM": { inputs: { "--as": { title: "New name", needed: true }, "--volume": {} } },
  "In place of its current disks": { fixed: ["--in-place"],
    inputs: { "--disk": { help: "leave empty to restore all disks", example: "vda" }, "--volume": {} } },
  "One disk to a file": { inputs: { "--disk": { help: "", example: "vda", needed: true }, "--to": { title: "File", needed: true } } },
};

function points({ name, backup }) {
  const { role } = model.commands.get("vm backup list");
  if (!stores().length) return notice("idle", "There is no backup store yet.", addVolumeButton("Add store", "backups"));
  if (!hasRole(role)) return hint(`Listing backups requires the ${role} role.`);
  // This reads the store, so it is repeated only after a backup.
  return loaded(detail({ do: "run", args: ["vm", "backup", "list", "--", name] }, backup?.last?.at_ms ?? 0), ran =>
    table(Array.isArray(ran.result) ? [...ran.result].sort((a, b) => b.at_ms - a.at_ms) : [], {
      Created: point => when(point.at_ms),
      Kind: point => [point.kind, point.partial && [" ", badge("lacks a disk", "warn")]],
      Stored: point => bytes(point.stored_bytes),
      Verified: ({ verified }) => verified?.at_ms
        ? [verified.ok ? badge("good", "good") : badge("failed"), hint(verified.text)] : "not yet",
      Actions: ({ point }) => [action("Restore", "vm backup restore", [name, point],
        { values: { "--as": `${name}-restored` }, ways: RESTORE_WAYS }),
      action("Verify", "vm backup verify", [name, point]), action("Remove", "vm backup remove", [name, point])],
    }, sentences(ran) || "No backups yet."));
}

function replicas({ name, site }) {
  const each = (texts, design = {}) => Object.entries(texts).map(([word, text]) => action(text, `replica ${word}`, [name], design));
  const offers = detail({ do: "peers" }).data?.map(peer => peer.name);
  const add = offers && each({ add: "Add replica" }, { values: { "--to": offers[0] }, inputs: { "--to": { title: "Peer", offers } },
    unless: !offers.length && "Add the other site or a vault first, under Backups." });
  return card("Replicas at other sites",
    [add, site && menu("Sites", each({ switch: "Switch sites", stay: "Keep it here", protect: "Protect again" }))],
    site?.problem && notice("warn", site.problem),
    table(site?.replicas ?? [], {
      Peer: one => one.peer,
      Every: one => one.every_s ? duration(one.every_s * 1000) : "backup",
      Newest: one => [when(one.sent?.at_ms), one.paused && badge("paused"), one.late && badge("late", "warn"), hint(one.problem)],
      Actions: one => each({ sync: "Send now", ...one.paused ? { resume: "Resume" } : { pause: "Pause" }, remove: "Remove" },
        { values: { "--to": one.peer } }),
    }));
}

export function vmBackups(vm) {
  const { name, backup } = vm;
  return [card("Backups", [
    backup?.job ? action("Cancel backup", "vm backup cancel", [name]) : backUp(name, "primary"),
    guarded("Schedule", "vm set", () => openSettings([name], vm, BACKUP_KEYS))],
  backup?.problem && notice("warn", backup.problem),
  backup?.job && meter(`Backup: ${backup.job.state}`, backup.job.done, backup.job.total),
  facts({ Schedule: backup?.schedule || "on demand only", Store: backup?.store, Keep: kept(backup?.keep) }), points(vm)), replicas(vm)];
}

const peers = () => card("Other sites and vaults",
  [action("Add peer", "peer add"), menu("More", action("Show this site's token", "peer token"), action("List replicas", "replica list"),
    action("Test a replica", "replica test"), action("End a test", "replica test-end"), action("Fail over", "replica failover"))],
  loaded(detail({ do: "peers" }), all => table(all, {
    Name: peer => [peer.name, peer.vault && h("span.tag", "vault")],
    Addresses: peer => peer.addresses.join(", "),
    State: peer => peer.reached ? badge("reachable", "good") : [badge("unreachable", "warn"), hint(peer.problem)],
    Actions: peer => action("Remove", "peer remove", [peer.name]),
  }, "None. A peer keeps copies that survive the loss of this site.")));

export function backupsView() {
  const { cluster_backup: own, overdue_backups: overdue } = model.status;
  return [
    heading("Backups", null, action("Restore a VM", "vm backup restore")),
    h("div.grid",
      card("Backup stores", addVolumeButton("Add store", "backups"),
        stores().length ? stores().map(store => volumeMeter(store, store.name)) : hint("None yet. A store is a volume for backups only.")),
      card("The cluster's records and keys", [
        own.enabled ? action("Back up now", "cluster backup now") : action("Enable", "cluster backup enable"),
        (own.enabled || own.warning) && action("Disable", "cluster backup disable")],
      facts({ "Last backup": when(own.last_ms), "Store": own.store, "Warning": own.warning }))),
    card(model.vms.length > OLDEST ? `The ${OLDEST} VMs with the oldest backups` : "VMs", null,
      table([...model.vms].sort((a, b) => a.backup_ms - b.backup_ms).slice(0, OLDEST), {
        "VM": vm => h("a", { href: path("vms", vm.name, "backups") }, vm.name),
        "Last backup": vm => [when(vm.backup_ms), overdue.some(one => one.name === vm.name) && badge("overdue", "warn")],
        "Actions": vm => backUp(vm.name),
      })),
    peers(),
  ];
}

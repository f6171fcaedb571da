// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog for a new VM.
import { relay } from "../lib/daemon.js";
import { ONCE, detail, model } from "../lib/model.js";
import { path } from "../lib/parts.js";
import { mib } from "../lib/words.js";
import { guarded } from "./command.js";
import { commandTask, openDialog } from "./dialog.js";
import { field, fields, folded, lines } from "./fields.js";

const volumes = () => model.volumes.filter(volume => !volume.for_backups);
const withUnit = size => /^[\d.]+$/.test(size) ? `${Math.round(size * 1024)}M` : size;

async function networks() {
  const name = model.nodes.find(node => node.ready && !node.witness)?.name;
  const { facts } = await relay.ask({ do: "node", name }).catch(() => ({}));
  return ["bridge", "network"].flatMap(kind => (facts?.[`${kind}s`] ?? []).map(one => [`${kind}=${one}`, `${one} (${kind})`]));
}

function form(values, nics) {
  const media = detail({ do: "media" }, ONCE).data ?? [];
  return [fields(
    field(values, "name", { example: "web1" }),
    field(values, "os", { title: "Operating system", choices: [["other", "Linux or other"], ["windows", "Windows"]] }),
    field(values, "memory", { title: "Memory (GiB)" }),
    field(values, "cpus", { title: "Virtual CPUs", type: "number" }),
    field(values, "size", { title: "Disk (GiB)" }),
    field(values, "volume", { choices: volumes().map(one => [one.name, one.name + (one.free_mib ? ` (${mib(one.free_mib)} free)` : "")]) }),
    field(values, "cdrom", { title: "Install from", help: "the ISO files on your volumes",
      choices: [["", "Nothing"], ...media.map(file => [file.path, `${file.path.split("/").at(-1)} (${file.volume})`])] }),
    field(values, "nic", { title: "Network", choices: [...nics, ["", "None"]],
      help: nics.length ? "" : "no bridge was found: create one on each node, such as br0" }),
    field(values, "firmware", { choices: [["", "UEFI, if all nodes have it"], ["uefi", "UEFI"], ["bios", "BIOS"]] }),
    field(values, "start", { title: "Start it now", type: "checkbox" })),
  folded("More options",
    field(values, "vlan", { example: "none" }),
    field(values, "mtu", { example: "none" }),
    field(values, "queues", { title: "Network queues", example: "automatic" }),
    field(values, "set", { title: "Settings", example: "priority=high", help: "one per line", rows: 2 }))];
}

function task({ name, os, memory, cpus, size, volume, cdrom, nic, vlan, mtu, queues, firmware, set, start }) {
  if (!name?.trim()) return "Give the VM a name.";
  const settings = Object.entries({ vlan, mtu, queues }).filter(([, value]) => value).map(pair => pair.join("="));
  const options = { os, memory: withUnit(memory), cpus, disk: `${volume}:${withUnit(size)}`, cdrom, firmware,
    nic: nic && [nic, ...settings].join(",") };
  return commandTask("vm add", [...Object.entries(options).filter(([, value]) => value).map(([key, value]) => `--${key}=${value}`),
    ...lines(set).map(line => `--set=${line}`), ...start ? [] : ["--stopped"]], [name.trim()]);
}

async function open() {
  const nics = await networks();
  const values = { name: "", os: "other", memory: "4", cpus: "2", size: "32", volume: volumes()[0]?.name, nic: nics[0]?.[0], start: true };
  openDialog({ title: "New VM", verb: "Create VM", values, task, form: () => form(values, nics),
    after: () => { location.hash = path("vms", values.name.trim(), values.start ? "screen" : ""); } });
}

export const newVmButton = () =>
  guarded("New VM", "vm add", open, { look: "primary", unless: !volumes().length && "Add a volume for its disk first, under Volumes." });

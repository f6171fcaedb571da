// SPDX-License-Identifier: GPL-2.0-or-later
// The disks, network cards and snapshots of a VM.
import { action, guarded } from "../dialogs/command.js";
import { openSettings } from "../dialogs/vm_settings.js";
import { detail, hasRole, model } from "../lib/model.js";
import { badge, card, facts, hint, menu, table } from "../lib/parts.js";
import { bytes, mib, when } from "../lib/words.js";

const BOOT_WORDS = { hd: "disk", cdrom: "CD", interface: "network" };

function insertCd(name, text, target = "") {
  const example = `${model.volumes.find(volume => !volume.for_backups)?.name ?? "data1"}:rescue.iso`;
  const inputs = { ISO: { title: "Image", help: "VOLUME:FILE, or a path that all nodes can access", example } };
  return action(text, "vm cd insert", [name],
    { way: { inputs, more: ["--target", "--force", "--next-start"] }, values: { "--target": target } });
}

const driveActions = (name, { target, source }) => [
  insertCd(name, source ? "Change CD" : "Insert CD", target),
  source && action("Eject", "vm cd eject", [name], { values: { "--target": target } }),
  action("Remove drive", "vm disk remove", [name, target]),
].filter(Boolean);

function disks({ name, essence }) {
  const offers = model.volumes.filter(volume => !volume.for_backups).map(volume => `${volume.name}:20G`);
  const where = { title: "Volume and size", help: "or the path of an existing image", example: offers[0], offers };
  // This opens the images, so it is repeated only with other hardware.
  const listed = hasRole(model.commands.get("vm disk list").role) &&
    detail({ do: "run", args: ["vm", "disk", "list", "--", name] }, essence.digest).data?.result;
  const sizeOf = ({ target }) => Array.isArray(listed) && listed.find(one => one.target === target)?.size_bytes;
  const actions = [action("Add disk", "vm disk add", [name], { inputs: { "VOLUME:SIZE|PATH": where } }), insertCd(name, "Insert CD")];
  return card("Disks", actions, table(essence.disks, {
    Disk: disk => disk.target,
    ...listed && { Size: disk => sizeOf(disk) > 0 && bytes(sizeOf(disk)) },
    Image: disk => disk.source || disk.cdrom && hint("empty"),
    Kind: disk => disk.cdrom ? "CD drive" : [disk.format, disk.readonly && ", read-only"],
    Actions: disk => menu("Change", disk.cdrom ? driveActions(name, disk)
      : Object.entries({ grow: "Grow", move: "Move to a volume", set: "Set limits", track: "Track changes", remove: "Remove" })
        .map(([word, text]) => action(text, `vm disk ${word}`, [name, disk.target]))),
  }));
}

const cards = ({ name, essence }) => card("Network cards", action("Add network card", "vm nic add", [name]), table(essence.nics, {
  Address: nic => nic.mac,
  Network: nic => [`${nic.kind} ${nic.source}`, nic.vlan > 0 && `, VLAN ${nic.vlan}`, nic.mtu > 0 && `, MTU ${nic.mtu}`],
  Model: nic => [nic.model, nic.queues > 1 && `, ${nic.queues} queues`],
  Actions: nic => [action("Change", "vm nic set", [name], { values: { "mac=": nic.mac } }),
    action("Remove", "vm nic remove", [name, nic.mac])],
}));

function bootFacts(vmName) {
  const xml = detail({ do: "dumpxml", name: vmName }).data?.xml;
  if (!xml) return {};
  const domain = new DOMParser().parseFromString(xml, "text/xml");
  const order = boot => Number(boot.getAttribute("order"));
  const device = boot => boot.getAttribute("dev") ??
    boot.parentNode.querySelector("target")?.getAttribute("dev") ?? boot.parentNode.tagName;
  const devices = [...domain.querySelectorAll("boot")].sort((a, b) => order(a) - order(b)).map(device);
  return {
    "Firmware": domain.querySelector("os[firmware=efi], os > loader[type=pflash]") ? "UEFI" : "BIOS",
    "Boots from": domain.querySelector("os > kernel")?.textContent ?? devices.map(name => BOOT_WORDS[name] ?? name).join(", then "),
  };
}

export const hardware = vm => [
  card("Machine", [guarded("Resize", "vm set", () => openSettings([vm.name], vm, ["memory", "vcpus"])),
    guarded("Boot order", "vm set", () => openSettings([vm.name], vm, ["boot"]))],
    facts({ "Memory": mib(vm.in_force.memory_now_mib), "Virtual CPUs": vm.in_force.vcpus_now, "Type": vm.essence.machine,
      ...bootFacts(vm.name) })),
  disks(vm),
  cards(vm),
];

export const snapshots = vm => card("Snapshots", action("Take snapshot", "vm snapshot add", [vm.name], { look: "primary",
  inputs: { SNAPSHOT: { title: "Name" } }, values: { SNAPSHOT: `at-${when(Date.now()).replace(" ", "-").replaceAll(":", "")}` } }),
  table(vm.snapshots, {
    Name: one => one.name,
    Taken: one => [when(one.at_ms), hint(one.who)],
    Contains: one => one.image ? "disks and memory" : "disks",
    State: one => [badge(one.state), hint(one.text)],
    Actions: one => [action("Revert", "vm snapshot revert", [vm.name, one.name]),
      action("Remove", "vm snapshot remove", [vm.name, one.name])],
  }, "No snapshots. Take one before a risky change so that you can revert to it."));

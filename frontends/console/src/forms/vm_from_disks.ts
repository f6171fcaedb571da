// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that makes a VM again from orphaned disks.
import type { WholeNode } from "../api/cluster";
import type { FoundVm, VolumeFile } from "../api/storage";
import { type FormDesign, MORE, command } from "../dialogs/inputs";
import { ask, messageOf } from "../lib/daemon";
import { model, named, vmVolumes } from "../lib/model";
import { askNetworks } from "../lib/lists";
import { go, path } from "../lib/route";
import { joined } from "../lib/words";
import type { Action } from "../ui/actions";
import { choiceText, networksOf } from "./choices";
import { SYSTEMS } from "./devices";

const fileName = (disk: string) => disk.slice(disk.lastIndexOf("/") + 1);

/** A VM has a directory of the same name on each volume that holds one of its disks. */
async function findParts(folder: string): Promise<{ parts: FoundVm[]; unread: string[] }> {
  const parts = [];
  const unread = [];
  for (const { name } of vmVolumes())
    try {
      parts.push(...(await ask<FoundVm[]>(["volume", "vms", "--", name])).filter(one => one.folder === folder));
    } catch (error) {
      unread.push(`Disks on ${name} may be missing here: ${messageOf(error)}.`);
    }
  return { parts, unread };
}

async function design(file: VolumeFile): Promise<FormDesign> {
  const inVolume = file.id.slice(file.volume.length + 1);
  const folder = inVolume.split(inVolume.includes("/") ? "/" : ".")[0];
  const { parts, unread } = await findParts(folder);
  const disks = parts.flatMap(part => part.disks).sort((a, b) => fileName(a).localeCompare(fileName(b)));
  const boots = parts.find(part => part.disks.includes(disks[0]));
  const nvram = parts.find(part => part.options.nvram)?.options.nvram;
  const networks = networksOf(await ask<WholeNode[]>({ do: "nodes" }), await askNetworks());
  return {
    title: `Make a VM of ${folder}`,
    verb: "Create VM",
    about: joined(
      [
        "A volume keeps no definitions, so the VM gets a new UUID and new MAC addresses.",
        ...parts.map(part => part.obstacle && `${part.obstacle}.`),
        ...unread,
      ],
      " ",
    ),
    after: values => go(path("vms", (values.name ?? boots?.name ?? folder).trim())),
    inputs: [
      { id: "name", label: "Name", value: boots?.name ?? (named(model.vms, folder) ? "" : folder), isNeeded: true },
      {
        id: "--disk",
        label: "Disks",
        type: "lines",
        // A detached disk lies among those of its VM, so no search finds it.
        value: (disks.length ? disks : [file.path]).join("\n"),
        help: "One per line, the boot disk first. Of a disk with snapshots, only the newest image is listed.",
        isNeeded: true,
      },
      { id: "--memory", label: "Memory", type: "number", unit: "MiB", value: "4096", toWord: n => `${n}M` },
      { id: "--cpus", label: "Virtual CPUs", type: "number", value: "2" },
      {
        id: "--nic",
        label: "Network",
        choices: [
          ["", "None"],
          ...networks.map((one): [string, string] => [`${one.kind}=${one.name}`, choiceText(one)]),
        ],
      },
      { id: "--os", label: "Operating system", choices: [["", "Not stated"], ...SYSTEMS] },
      {
        id: "--firmware",
        label: "Firmware",
        choices: [
          ["uefi", "UEFI"],
          ["bios", "BIOS"],
        ],
        value: nvram ? "uefi" : (boots?.options.firmware ?? "bios"),
      },
      { id: "--stopped", label: "Leave it off", type: "check", value: "yes" },
      {
        id: "--bus",
        label: "Disk bus",
        choices: [
          ["virtio", "VirtIO"],
          ["sata", "SATA"],
        ],
        value: boots?.options.bus ?? "virtio",
        group: MORE,
      },
      { id: "--nvram", label: "File with the UEFI variables", value: nvram, group: MORE },
    ],
  };
}

export const vmFromDisks = (file: VolumeFile): Action => command("Make a VM", "vm add", [], () => design(file));

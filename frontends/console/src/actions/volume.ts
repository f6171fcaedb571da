// SPDX-License-Identifier: GPL-2.0-or-later
// What can be done with a volume and with its files.
import type { BriefVolume, VolumeFile } from "../api/storage";
import { type Input, MORE, command, primary, report } from "../dialogs/inputs";
import { uploadImage } from "../forms/image";
import { vmFromDisks } from "../forms/vm_from_disks";
import { newVm } from "../forms/vm_new";
import { volumeSettings } from "../forms/volume";
import { hasProperty, hosts, namesOf } from "../lib/model";
import { some } from "../lib/words";
import type { Actions } from "../ui/actions";

export function volumeActions(volume: BriefVolume): Actions {
  const { name, for_backups: isStore } = volume;
  const act = (text: string, word: string, ...inputs: Input[]) => command(text, `volume ${word}`, [name], { inputs });
  const isLun = hasProperty(volume, "has_lun");
  return [
    !isStore && primary(uploadImage(name)),
    volumeSettings(name),
    !isStore && report("Find unregistered VMs", `Unregistered VMs on ${name}`, "volume vms", [name]),
    isLun && act("Grow", "grow"),
    isLun && act("Change owner", "move", { id: "node", label: "Node", choices: namesOf(hosts()), isNeeded: true }),
    ...(hasProperty(volume, "is_directory")
      ? []
      : [
          act("Bring online", "online", {
            id: "--take-over",
            label: "Take it over from the original cluster",
            type: "check",
            group: MORE,
          }),
          act("Start maintenance", "maintenance"),
          act("Take offline", "offline"),
        ]),
    act("Remove", "remove"),
  ];
}

export function fileActions(file: VolumeFile): Actions {
  const { id, kind, orphan, used_by: users } = file;
  const isSource = kind === "iso" || kind === "image";
  return [
    isSource && newVm({ source: kind, [kind]: id }),
    orphan && vmFromDisks(file),
    (isSource || orphan) &&
      command("Delete", "image remove", [id], {}, users.length > 0 && `It is used by ${some(users)}.`),
  ];
}

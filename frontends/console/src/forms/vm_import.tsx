// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that imports a VM. Each kind of source takes other options.
import type { WholeNode } from "../api/cluster";
import { type FormDesign, type Input, MORE, command } from "../dialogs/inputs";
import { Outcome } from "../dialogs/outcome";
import { ask } from "../lib/daemon";
import { hosts, namesOf, status } from "../lib/model";
import type { Action } from "../ui/actions";
import type { Choices } from "../ui/fields";
import { bridgesOf, fileVolumeInput, netInput } from "./choices";
import { SYSTEMS } from "./devices";

const orAsBefore = (...choices: Choices): Choices => [["", "Automatic"], ...choices];
const folded = (...inputs: Input[]) => inputs.map(input => ({ ...input, group: MORE }));

const NAME: Input = { id: "--name", label: "Name", example: "as at the source" };
const GUEST: Input = { id: "guest", label: "Guest", help: "Its name on the source host", isNeeded: true };
const STOPPED: Input = { id: "--stopped", label: "Leave it off", type: "check" };
const SYSTEM: Input = { id: "--os", label: "Operating system", choices: orAsBefore(...SYSTEMS) };
const SETTINGS: Input = {
  id: "--set",
  label: "Settings",
  type: "lines",
  example: "priority=high",
  help: "One per line",
};
const COPY: Input[] = [
  { id: "--format", label: "Disk format", choices: orAsBefore("qcow2", "raw") },
  { id: "--cloud-init", label: "Cloud-init", example: "user=admin,hostname=web1" },
];
const HARDWARE: Input[] = [
  { id: "--memory", label: "Memory", type: "number", unit: "MiB", toWord: n => `${n}M` },
  { id: "--vcpus", label: "Virtual CPUs", type: "number" },
  { id: "--firmware", label: "Firmware", choices: orAsBefore(["uefi", "UEFI"], ["bios", "BIOS"]) },
  { id: "--bus", label: "Disk bus", choices: orAsBefore(["sata", "SATA"], ["virtio", "VirtIO"]) },
];

async function design(): Promise<FormDesign> {
  const place = `on ${status().node.name} or on a volume`;
  const bridges = namesOf(bridgesOf(await ask<WholeNode[]>({ do: "nodes" })));
  const bridge: Input = { id: "--network", label: "Network", choices: orAsBefore(...bridges) };
  const net = await netInput("Automatic");
  const network = net ? [net, ...folded({ ...bridge, label: "Bridge, in place of a network" })] : [bridge];
  const volume = fileVolumeInput("Automatic");
  return {
    // The answer lists each change that the guest has undergone, so it stays.
    result: ran => <Outcome ran={ran} tone="good" />,
    ways: {
      "From disk images, or a VMware, VirtualBox, oVirt or Proxmox VE export": {
        inputs: [
          {
            id: "files",
            label: "Files",
            type: "lines",
            isNeeded: true,
            help: `Full paths ${place}, one per line: OVA, OVF, .vmx, 100.conf, VHDX, VMDK, qcow2, …`,
          },
          NAME,
          volume,
          ...network,
          SYSTEM,
          STOPPED,
          {
            id: "--overlay",
            label: "Start on the original files, without a copy",
            type: "check",
            help: "All nodes need them at the same path. Move the VM's disks afterwards, while it runs.",
          },
          ...folded(...HARDWARE, ...COPY, SETTINGS),
        ],
      },
      "From a libvirt definition": {
        inputs: [
          { id: "file", label: "File", help: `The full path of the XML file ${place}`, isNeeded: true },
          NAME,
          { ...fileVolumeInput("Do not copy them"), id: "--copy-disks", label: "Copy the disks to" },
          ...network,
          STOPPED,
          {
            id: "--yes",
            label: "Copy any file",
            type: "check",
            help: "Including devices, and files that may not belong to the guest",
          },
          ...folded(SYSTEM, ...COPY, SETTINGS, {
            id: "--trust",
            label: "Trust the definition",
            type: "check",
            help: "The files and programs that it uses are not checked.",
          }),
        ],
      },
      "From libvirt on a node of this cluster": {
        inputs: [
          { id: "--from", label: "Node", choices: namesOf(hosts()), isNeeded: true },
          GUEST,
          STOPPED,
          ...folded(SYSTEM, SETTINGS),
        ],
      },
      "From another host, while the guest runs": {
        inputs: [
          {
            id: "--warm",
            label: "Host",
            help: "libvirt, Proxmox VE or ESXi",
            example: "qemu+ssh://root@old/system",
            isNeeded: true,
          },
          GUEST,
          volume,
          ...network,
          {
            id: "--finish",
            label: "Finish",
            type: "check",
            help: "After the guest's shutdown, copy the rest and add the VM.",
          },
          ...folded(
            NAME,
            SYSTEM,
            ...HARDWARE,
            SETTINGS,
            STOPPED,
            { id: "--compare", label: "Compare the copy with the source", type: "check" },
            { id: "--abandon", label: "Abandon this import", type: "check" },
          ),
        ],
      },
    },
  };
}

export const importVm = (): Action => command("Import", "vm import", [], design);

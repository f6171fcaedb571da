// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that imports a VM. Each kind of source takes other options.
import { model } from "../lib/model.js";
import { action } from "./command.js";

const HARDWARE = ["--memory", "--vcpus", "--firmware", "--bus"];

function ways() {
  const place = `on ${model.status.node.name} or on a volume`;
  const guest = { title: "Guest", help: "its name there", rows: 0, needed: true };
  return {
    "From disk images, or an export of VMware, VirtualBox, oVirt or Proxmox VE": {
      inputs: { "FILE": { title: "Files", help: `whole paths ${place}, one on each line: OVA, OVF, .vmx, 100.conf, VHDX, VMDK, qcow2, …`,
        needed: true }, "--name": {}, "--volume": {}, "--network": {}, "--os": {}, "--stopped": {} },
      more: [...HARDWARE, "--format", "--cloud-init", "--set"],
    },
    "From a definition of libvirt": {
      inputs: { "FILE": { help: `the whole path of the XML ${place}`, rows: 0, needed: true }, "--name": {}, "--copy-disks": {},
        "--network": {}, "--stopped": {},
        "--yes": { title: "Copy any file", help: "also devices, and files that may not be the guest's own" } },
      more: ["--os", "--format", "--cloud-init", "--set", "--trust"],
    },
    "From libvirt on a node of this cluster": {
      inputs: { "--from": { title: "Node", help: "", needed: true }, "FILE": guest, "--stopped": {} },
      more: ["--os", "--set"],
    },
    "From another host, while the guest runs": {
      inputs: {
        "--warm": { title: "Host", help: "of libvirt, Proxmox VE or ESXi", example: "qemu+ssh://root@old/system", needed: true },
        "FILE": guest, "--volume": {}, "--network": {}, "--finish": { help: "copy the rest after its shutdown, and add the VM" } },
      more: ["--name", "--os", ...HARDWARE, "--set", "--stopped", "--compare", "--abandon"],
    },
  };
}

// The answer lists each change that the guest has undergone, so it stays.
export const importButton = () => action("Import", "vm import", [], { ways: ways(), stays: true, isBrief: true });

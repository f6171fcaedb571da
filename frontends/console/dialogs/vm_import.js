// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that imports a VM. Each kind of source takes other options.
import { model } from "../lib/model.js";
import { action } from "./command.js";

const HARDWARE = ["--memory", "--vcpus", "--firmware", "--bus"];

function ways() {
  const place = `on ${model.status.node.name} or on a volume`;
  const guest = { title: "Guest", help: "its name on the source host", rows: 0, needed: true };
  return {
    "From disk images, or a VMware, VirtualBox, oVirt or Proxmox VE export": {
      inputs: { "FILE": { title: "Files", help: `full paths ${place}, one per line: OVA, OVF, .vmx, 100.conf, VHDX, VMDK, qcow2, …`,
        needed: true }, "--name": {}, "--volume": {}, "--network": {}, "--os": {}, "--stopped": {} },
      more: [...HARDWARE, "--format", "--cloud-init", "--set"],
    },
    "From a libvirt definition": {
      inputs: { "FILE": { help: `the full path of the XML file ${place}`, rows: 0, needed: true }, "--name": {}, "--copy-disks": {},
        "--network": {}, "--stopped": {},
        "--yes": { title: "Copy any file", help: "including devices, and files that may not belong to the guest" } },
      more: ["--os", "--format", "--cloud-init", "--set", "--trust"],
    },
    "From libvirt on a node of this cluster": {
      inputs: { "--from": { title: "Node", help: "", needed: true }, "FILE": guest, "--stopped": {} },
      more: ["--os", "--set"],
    },
    "From another host, while the guest runs": {
      inputs: {
        "--warm": { title: "Host", help: "libvirt, Proxmox VE or ESXi", example: "qemu+ssh://root@old/system", needed: true },
        "FILE": guest, "--volume": {}, "--network": {}, "--finish": { help: "after the guest's shutdown, copy the rest and add the VM" } },
      more: ["--name", "--os", ...HARDWARE, "--set", "--stopped", "--compare", "--abandon"],
    },
  };
}

// The answer lists each change that the guest has undergone, so it stays.
export const importButton = () => action("Import", "vm import", [], { ways: ways(), stays: true, isBrief: true });

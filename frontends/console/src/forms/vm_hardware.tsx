// SPDX-License-Identifier: GPL-2.0-or-later
// The one editor for a VM's hardware. All its changes are one plan and one `vm apply`.
import type { TypedVm, VmSpec, WholeVm } from "../api/vm";
import { openDialog } from "../dialogs/stack";
import { type Task, applyTask } from "../dialogs/task";
import { ask } from "../lib/daemon";
import { vmVolumes } from "../lib/model";
import { present, split } from "../lib/words";
import { Amount, type Bound, Check, Choice, Fields, Lines, Picks, Size, Text, binder } from "../ui/fields";
import { Folded } from "../ui/parts";
import { CloudInitFields, Disks, MACHINES, Nics, SizeFields, lackOf, tidyCloudInit } from "./devices";
import { HostDevicePicker } from "./host_devices";
import { ImageField } from "./image";

export const BOOT_DEVICES: Record<string, string> = { disk: "Disk", cdrom: "CD", network: "Network" };
const NEW_DISK_MIB = 32 * 1024;
const LETTERS = [..."abcdefghijklmnopqrstuvwxyz"];

interface Values {
  /** The edit is based on these two. */
  typed: TypedVm;
  vm: WholeVm;
  spec: VmSpec;
  restart: boolean;
  deleteDisks: boolean;
}

// A new disk or card without a name of its own would be taken for one that the same edit removes.
function freeTarget(vm: WholeVm, spec: VmSpec): string | undefined {
  const taken = [...vm.essence.disks, ...(vm.live?.disks ?? []), ...spec.disks].map(disk => disk.target);
  const bus = vm.essence.disks.find(disk => !disk.cdrom)?.target.startsWith("sd") ? "sd" : "vd";
  return ["", ...LETTERS]
    .flatMap(first => LETTERS.map(last => bus + first + last))
    .find(target => !taken.includes(target));
}

const randomMac = () =>
  [0x52, 0x54, 0, ...crypto.getRandomValues(new Uint8Array(3))].map(n => n.toString(16).padStart(2, "0")).join(":");

const removedDisks = (before: VmSpec, now: VmSpec) =>
  before.disks.map(disk => disk.target).filter(target => !now.disks.some(disk => disk.target === target));

function form(bound: Bound<Values>) {
  const outer = binder(bound);
  const bind = binder(outer("spec"));
  const { spec, typed, vm } = bound.value;
  const before = typed.spec;
  const removed = removedDisks(before, spec);
  const newDisk = () => ({
    target: freeTarget(vm, spec),
    volume: spec.disks[0]?.volume ?? vmVolumes()[0]?.name,
    size_mib: NEW_DISK_MIB,
  });
  return (
    <>
      <Fields>
        <SizeFields {...outer("spec")} />
      </Fields>
      <Disks existing={before.disks} make={newDisk} {...bind("disks")} />
      {removed.length > 0 && (
        <Check
          label={`Delete the data of ${removed.join(", ")}`}
          help="Otherwise the files stay on their volume."
          {...outer("deleteDisks")}
        />
      )}
      <Nics existing={before.nics} makeMac={randomMac} {...bind("nics")} />
      <Fields>
        <ImageField
          label="CD"
          kind="iso"
          none="Empty"
          {...bind("cd")}
          value={spec.cd ?? ""}
          onChange={id => bind("cd").onChange(id || null)}
        />
        <Picks
          label="Boot order"
          choices={[...Object.entries(BOOT_DEVICES), ...present(spec.disks.map(disk => disk.target))]}
          {...bind("boot")}
        />
      </Fields>
      <Folded title="CPU model, firmware and room to grow">
        <Fields>
          <Size
            label="Maximum memory"
            example="none"
            help="The memory can grow to this while the VM runs."
            {...bind("memory_max_mib")}
          />
          <Amount label="Maximum virtual CPUs" example="none" {...bind("vcpus_max")} />
          <Text
            label="CPU model"
            offers={["cluster", "2008r2", "defined", "off"]}
            help="With “cluster”, it gets what all nodes have in common."
            {...bind("cpu")}
          />
          <Choice
            label="Firmware"
            choices={[
              ["uefi", "UEFI"],
              ["bios", "BIOS"],
            ]}
            help="The guest needs a boot loader for it."
            {...bind("firmware")}
          />
          <Choice label="Machine type" choices={MACHINES} {...bind("machine")} />
          <Check label="TPM" {...bind("tpm")} />
        </Fields>
      </Folded>
      <Folded title="Host devices">
        <HostDevicePicker node={vm.owner_name} {...bind("host_devices")} />
        <Lines
          label="Passthrough devices"
          example={"pci 0000:81:00.0\nusb 046d:c52b"}
          help="One per line. A PCI device must be bound to vfio-pci on each node that may run the VM."
          {...bind("host_devices")}
          value={spec.host_devices.join("\n")}
          onChange={text => bind("host_devices").onChange(text.split("\n"))}
        />
      </Folded>
      <Folded title="Cloud-init">
        <CloudInitFields {...bind("cloud_init")} onChange={next => bind("cloud_init").onChange(next ?? null)} />
      </Folded>
      {vm.state === "running" && <Check label="Restart the VM if a change needs it" {...outer("restart")} />}
    </>
  );
}

function changesOf(before: VmSpec, now: VmSpec): Partial<VmSpec> {
  const differs = ([key, value]: [string, unknown]) =>
    JSON.stringify(value) !== JSON.stringify(before[key as keyof VmSpec]);
  return Object.fromEntries(Object.entries(now).filter(differs));
}

/** Only what has changed is sent, and the ETag makes the cluster refuse it if somebody else has changed the VM meanwhile. */
function task({ typed: { name, etag, spec: before }, spec, restart, deleteDisks }: Values): Task | string {
  const changes = changesOf(before, spec);
  if (!Object.keys(changes).length) return "No changes yet.";
  if (changes.nics?.some(nic => !nic.mac)) return "Enter the MAC address of each card.";
  if (changes.cloud_init) changes.cloud_init = tidyCloudInit(changes.cloud_init);
  if (changes.host_devices) changes.host_devices = split(changes.host_devices.join().toLowerCase(), /,/);
  const options = [
    `--if-match=${etag}`,
    restart && "--restart",
    deleteDisks && removedDisks(before, spec).length > 0 && "--delete-disks",
  ];
  return lackOf(changes, before.disks) || applyTask(name, changes, options);
}

async function load(name: string): Promise<Values> {
  const [typed, vm] = await Promise.all([ask<TypedVm>(["vm", "spec", "--", name]), ask<WholeVm>({ do: "vm", name })]);
  return { typed, vm, spec: typed.spec, restart: false, deleteDisks: false };
}

async function reload({ typed, spec, restart }: Values): Promise<Values> {
  const fresh = await load(typed.name);
  return { ...fresh, restart, spec: { ...spec, ...changesOf(typed.spec, fresh.spec) } };
}

export async function openHardware(name: string): Promise<void> {
  openDialog<Values>({
    title: `Hardware of ${name}`,
    verb: "Save",
    isWide: true,
    values: await load(name),
    form,
    task,
    reload,
  });
}

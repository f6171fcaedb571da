// SPDX-License-Identifier: GPL-2.0-or-later
// The hardware of a VM. A value that waits for the next start shows as "old → new" in its row.
import { attachDisk, diskActions, editHardware, insertCd, isCdDrive } from "../actions/vm";
import type { Disk, Nic, WholeVm } from "../api/vm";
import { BUSES } from "../forms/devices";
import { BOOT_DEVICES } from "../forms/vm_hardware";
import { useSpec } from "../lib/lists";
import { count, joined, mib } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Facts, Folded, Link, Notice, Panel, Tag } from "../ui/parts";
import { DataTable } from "../ui/table";

export const networkText = ({ kind, net, behind, source, vlan, mtu }: Nic): string =>
  joined([net || source || kind, behind && `still on ${source}`, vlan > 0 && `VLAN ${vlan}`, mtu > 0 && `MTU ${mtu}`]);

const changing = (now: string | number, next: string | number) =>
  now === next ? (
    now
  ) : (
    <>
      {now} → <strong>{next}</strong>
    </>
  );

/** The devices of the definition, and those that only the running guest still has. */
function merged<T>(defined: T[], running: T[] = defined, keyOf: (device: T) => string) {
  const find = (list: T[], device: T) => list.find(one => keyOf(one) === keyOf(device));
  return [
    ...defined.map(one => ({ ...one, now: find(running, one) ?? one, fate: find(running, one) ? "" : "to be added" })),
    ...running.filter(one => !find(defined, one)).map(one => ({ ...one, now: one, fate: "to be removed" })),
  ];
}

export function VmHardware({ vm }: { vm: WholeVm }) {
  const { name, essence, live, in_force: now, at_next_start: next } = vm;
  const { data, error } = useSpec(vm);
  const spec = data?.spec;
  const specOf = ({ target }: Disk) => spec?.disks.find(one => one.target === target);
  const kernel = new DOMParser().parseFromString(vm.xml, "text/xml").querySelector("os > kernel")?.textContent;
  const sizeOf = (disk: Disk) => {
    const problem = data?.status.disks.find(one => one.target === disk.target)?.problem;
    const size = specOf(disk)?.size_mib;
    return problem ? <Badge tone="warn" text={problem} /> : size ? mib(size) : "";
  };
  const busOf = (disk: Disk, bus = specOf(disk)?.bus ?? "") => BUSES[bus] ?? bus;
  return (
    <>
      <Notice tone="warn">{error}</Notice>
      <Panel title="Machine">
        <Facts
          of={{
            Memory: changing(mib(now.memory_now_mib), mib(next.memory_now_mib)),
            "Virtual CPUs": changing(now.vcpus_now, next.vcpus_now),
            "CPU model": vm.cpu,
            Type: essence.machine,
            Firmware: spec && joined([spec.firmware.toUpperCase(), spec.tpm && "with a TPM"]),
            "Boots from": kernel ?? spec?.boot.map(device => BOOT_DEVICES[device] ?? device).join(", then "),
            "Host devices": spec?.host_devices.join(", "),
            "Other devices": essence.devices.length > 0 && (
              <Folded title={count(essence.devices.length, "device")}>{essence.devices.join("\n")}</Folded>
            ),
          }}
        />
      </Panel>
      <Panel
        title="Disks"
        actions={<Buttons of={[!essence.disks.some(isCdDrive) && insertCd(name), attachDisk(name)]} />}
      >
        <DataTable
          name="Disks"
          rows={merged(essence.disks, live?.disks, disk => disk.target)}
          keyOf={disk => disk.target}
          actions={disk => diskActions(name, disk)}
          shown={2}
          columns={[
            {
              title: "Disk",
              cell: disk => (
                <>
                  {disk.target}
                  {disk.fate && <Tag>{disk.fate}</Tag>}
                </>
              ),
            },
            {
              title: "Kind",
              cell: disk => (disk.cdrom ? "CD drive" : joined([disk.format, disk.readonly && "read-only"])),
            },
            { title: "Size", cell: sizeOf },
            { title: "Bus", cell: disk => busOf(disk) },
            { title: "Volume", cell: disk => <Link to="volumes" name={specOf(disk)?.volume ?? ""} /> },
            { title: "Image", cell: disk => changing(disk.now.source || "empty", disk.source || "empty") },
          ]}
        />
      </Panel>
      <Panel title="Network cards">
        <DataTable
          name="Network cards"
          rows={merged(essence.nics, live?.nics, nic => nic.mac)}
          keyOf={nic => nic.mac}
          actions={() => [{ ...editHardware(name), text: "Edit" }]}
          shown={1}
          empty="None. “Edit hardware” adds one."
          columns={[
            {
              title: "Address",
              cell: nic => (
                <>
                  {nic.mac}
                  {nic.fate && <Tag>{nic.fate}</Tag>}
                </>
              ),
            },
            { title: "Network", cell: nic => changing(networkText(nic.now), networkText(nic)) },
            { title: "Model", cell: nic => joined([nic.model, nic.queues > 1 && `${nic.queues} queues`]) },
          ]}
        />
      </Panel>
    </>
  );
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The PCI and USB devices of the nodes: the list of one node, and the picker for a VM.
import { useState } from "react";
import type { HostDevice, HostDevices } from "../api/cluster";
import { report } from "../dialogs/inputs";
import { ONCE, useDetail } from "../lib/detail";
import { hosts, namesOf } from "../lib/model";
import { joined, split } from "../lib/words";
import type { Action } from "../ui/actions";
import { type Bound, Check, Choice, Fields } from "../ui/fields";
import { Badge, Empty, Hint, Loaded, Notice } from "../ui/parts";
import { DataTable } from "../ui/table";

const Users = ({ device: { use, vms } }: { device: HostDevice }) => (
  <>
    {use && <Badge tone="warn" text={`the node: ${use}`} />}
    {vms.map(({ name, here }) => (
      <Badge key={name} tone={here ? "warn" : "idle"} text={`VM ${name}${here ? "" : " (not running here)"}`} />
    ))}
  </>
);

const Problems = ({ of }: { of: HostDevices }) =>
  of.problems.map(text => (
    <Notice key={text} tone="warn">
      {text}
    </Notice>
  ));

export const showHostDevices = (node: string): Action =>
  report<HostDevices>("PCI and USB devices", `Devices of ${node}`, "node devices", [node], answer => (
    <>
      <Problems of={answer} />
      <DataTable
        name="Devices"
        rows={answer.devices}
        keyOf={device => answer.devices.indexOf(device)}
        empty="No PCI or USB device was reported."
        columns={[
          {
            title: "Device",
            cell: ({ id, name, kind }) => (
              <>
                {name}
                <Hint>{joined([id, kind], " · ")}</Hint>
              </>
            ),
          },
          { title: "IOMMU group", cell: device => device.iommu_group },
          { title: "Used by", cell: device => <Users device={device} /> },
          { title: "Obstacle", cell: device => device.obstacle },
        ]}
      />
    </>
  ));

/** A VM gets a device by its id on whichever node it runs, so the same id may be another device there. */
function about(device: HostDevice, all: HostDevice[]) {
  const twins = all.filter(one => one.id === device.id && one.node_name !== device.node_name && one.ready);
  const { id, kind, iommu_group: group, obstacle } = device;
  return (
    <>
      {joined([id, kind, group && `IOMMU group ${group}`], " · ")} <Users device={device} />
      {obstacle && <Badge tone="warn" text={obstacle} />}
      {twins
        .filter(one => one.use || one.name !== device.name)
        .map((one, i) => (
          <Badge key={i} tone="warn" text={`on ${one.node_name} this is ${joined([one.name, one.use], ": ")}`} />
        ))}
    </>
  );
}

/** The value has the ids of the VM's devices. One that the node itself uses can be removed, but not added. */
export function HostDevicePicker({ node: first, value, onChange }: Bound<string[]> & { node?: string }) {
  const nodes = namesOf(hosts());
  const [node, setNode] = useState(first || nodes[0]);
  const picked = split(value.join().toLowerCase(), /,/);
  return (
    <Loaded answer={useDetail<HostDevices>(["node", "devices"], { stamp: ONCE })}>
      {answer => (
        <>
          <Problems of={answer} />
          <Fields>
            <Choice label="Show the devices of" choices={nodes} value={node} onChange={setNode} />
            {answer.devices
              .filter(device => device.node_name === node)
              .map((device, i) => (
                <Check
                  key={i}
                  label={device.name}
                  help={about(device, answer.devices)}
                  isDisabled={Boolean(device.use) && !picked.includes(device.id)}
                  value={picked.includes(device.id)}
                  onChange={isOn => onChange(isOn ? [...picked, device.id] : picked.filter(id => id !== device.id))}
                />
              ))}
          </Fields>
          {!answer.devices.some(device => device.node_name === node) && <Empty>{node} has reported no device.</Empty>}
        </>
      )}
    </Loaded>
  );
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The list of VMs, with a search, and actions on several at once.
import { bulkActions, vmActions } from "../actions/vm";
import type { BriefVm } from "../api/vm";
import { importVm } from "../forms/vm_import";
import { newVm } from "../forms/vm_new";
import { model } from "../lib/model";
import { scheduleText } from "../lib/schedule";
import { searchVms } from "../lib/vm_search";
import { duration, mib, some } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Heading, Link, Meter, Panel, Tag } from "../ui/parts";
import { VmPlace, VmProgress, vmState } from "../ui/states";
import { type Column, DataTable } from "../ui/table";

const since = (ms: number) => (model.look.time_ms - ms < 120e3 ? "< 2 min" : duration(model.look.time_ms - ms));
const startOf = (vm: BriefVm) => (vm.runs && vm.started_ms) || 0;

/** The words are those of `clusterctl vm list`. */
const failoverOf = ({ protection, power_loss: isFull }: BriefVm) =>
  ({ yes: isFull ? "protected" : "not on power loss", no: "not protected", exempt: "–" })[protection];

const NAME: Column<BriefVm> = {
  title: "Name",
  value: vm => vm.name,
  cell: vm => (
    <>
      <Link to="vms" name={vm.name} />
      {vm.tags.map(tag => (
        <Tag key={tag}>{tag}</Tag>
      ))}
    </>
  ),
};
const MEMORY: Column<BriefVm> = { title: "Memory", value: vm => vm.memory_mib, cell: vm => mib(vm.memory_mib) };
const VCPUS: Column<BriefVm> = { title: "vCPUs", value: vm => vm.vcpus };

const COLUMNS: Column<BriefVm>[] = [
  NAME,
  {
    title: "State",
    value: vmState,
    cell: vm => (
      <>
        <Badge text={vmState(vm)} /> <VmProgress vm={vm} />
        {vm.detail && (
          <p className={vm.runs ? "hint clipped" : "hint"} title={vm.detail}>
            {vm.detail}
          </p>
        )}
      </>
    ),
  },
  { title: "Node", value: vm => vm.owner_name, cell: vm => <VmPlace vm={vm} /> },
  {
    title: "CPU",
    value: vm => vm.cpu_percent,
    cell: vm => vm.cpu_percent >= 0 && <Meter isBare name={`CPU of ${vm.name}`} part={vm.cpu_percent} whole={100} />,
  },
  { ...VCPUS, isOptional: true },
  MEMORY,
  { title: "IP address", value: vm => some(vm.addresses ?? [], 1) },
  {
    title: "Failover",
    value: failoverOf,
    cell: vm => (vm.protection === "no" ? <Badge tone="warn" text="not protected" /> : failoverOf(vm)),
  },
  {
    title: "Last backup",
    value: vm => vm.backup_ms,
    cell: vm => (vm.backup_ms ? `${since(vm.backup_ms)} ago` : "never"),
  },
  {
    title: "Uptime",
    isOptional: true,
    value: vm => startOf(vm) && model.look.time_ms - startOf(vm),
    cell: vm => startOf(vm) > 0 && since(startOf(vm)),
  },
  { title: "System", isOptional: true, value: vm => vm.os ?? "" },
  { title: "Volumes", isOptional: true, value: vm => some(vm.volumes ?? []) },
  { title: "Networks", isOptional: true, value: vm => some(vm.networks ?? []) },
  { title: "Schedule", isOptional: true, value: vm => scheduleText(vm.backup_schedule) },
  { title: "Waiting edit", isOptional: true, value: vm => (vm.pending_restart && vm.runs ? "yes" : "") },
];

export const VmTable = ({ vms, empty = "No VMs." }: { vms: BriefVm[]; empty?: string }) => (
  <DataTable
    name="VMs"
    prefix=""
    rows={vms}
    keyOf={vm => vm.name}
    columns={COLUMNS}
    empty={empty}
    search="web node:n2 tag:db not protected"
    filter={searchVms}
    actions={vmActions}
    bulk={bulkActions}
  />
);

export function VmsView() {
  const templates = model.vms.filter(vm => vm.is_template);
  return (
    <>
      <Heading title="VMs" actions={<Buttons of={[newVm(), importVm()]} />} />
      <Panel>
        <VmTable
          vms={model.vms.filter(vm => !vm.is_template)}
          empty="There are no VMs yet. Create one, or import one from another hypervisor."
        />
      </Panel>
      {templates.length > 0 && (
        <Panel title="Templates">
          <DataTable
            name="Templates"
            rows={templates}
            keyOf={vm => vm.name}
            columns={[NAME, VCPUS, MEMORY]}
            actions={vmActions}
            shown={1}
          />
        </Panel>
      )}
    </>
  );
}

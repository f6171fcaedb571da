// SPDX-License-Identifier: GPL-2.0-or-later
// One VM: its buttons, its notices, and its tabs.
import { Suspense, lazy } from "react";
import { Said } from "../actions/remedies";
import { ejectCd, insertCd, isCdDrive, restartToApply, snapshotActions, takeSnapshot, vmActions } from "../actions/vm";
import type { BriefVm, ListedSnapshot, WholeVm } from "../api/vm";
import { command, primary } from "../dialogs/inputs";
import { Screen, whyClosed } from "../guest/screen";
import { type Answer, every, useDetail } from "../lib/detail";
import { isDown, model } from "../lib/model";
import { bytes, person } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Heading, Hint, Loaded, Loading, Notice, Panel, Tabs, Time } from "../ui/parts";
import { VmBadge, VmPlace, VmProgress } from "../ui/states";
import { DataTable } from "../ui/table";
import { VmHistory } from "./events";
import { Restarts } from "./incidents";
import { Operations } from "./operations";
import { VmBackups } from "./vm_backups";
import { Definition } from "./vm_definition";
import { VmHardware } from "./vm_hardware";
import { VmSummary } from "./vm_summary";

const Serial = lazy(() => import("../guest/serial"));

const TITLES = {
  "": "Summary",
  screen: "Console",
  serial: "Serial console",
  hardware: "Hardware",
  snapshots: "Snapshots",
  backups: "Backups",
  events: "History",
  definition: "Definition",
};

/** What only an administrator can decide. Each button accepts one thing, never the other. */
function Questions({ vm, isHeldUp }: { vm: WholeVm; isHeldUp: boolean }) {
  const { name, changed_outside: changed, chain_seen: chain, not_looked: unheard } = vm;
  const accept = (text: string, option: string) => (
    <Buttons of={[command(text, "vm accept", [name], { fixed: [option] })]} />
  );
  return (
    <>
      {(changed || chain) && (
        <Notice tone="warn" actions={accept("Accept changes", "--changed")}>
          Changed outside of the cluster: {changed || "its disk files"}
        </Notice>
      )}
      {/* Every new VM waits for a moment until the nodes have looked. */}
      {unheard.length > 0 && isHeldUp && (
        <Notice tone="warn" actions={accept("It is not running there", "--not-running")}>
          It is not known whether {name} is running on {unheard.join(", ")}.
        </Notice>
      )}
    </>
  );
}

function PendingEdit({ vm: { name, state, pending, not_startable: lacking } }: { vm: WholeVm }) {
  const unless = state !== "running" && `${name} is ${state}.`;
  const actions = [
    restartToApply(name, unless || (lacking && `${name} would not start again: ${lacking}`)),
    command("Discard", "vm discard-edit", [name], {}, unless),
  ];
  return (
    <Notice tone="busy" actions={<Buttons of={actions} />}>
      At its next start: {pending}
    </Notice>
  );
}

function Snapshots({ vm }: { vm: WholeVm }) {
  // The sizes are in no record, and grow while the guest writes.
  const stamp = `${every(60)} ${vm.snapshots.map(one => `${one.id} ${one.state}`)}`;
  const sizes = useDetail<ListedSnapshot[]>(vm.snapshots.length ? ["vm", "snapshot", "list", "--", vm.name] : null, {
    stamp,
  }).data;
  const sizeOf = (id: number) => sizes?.find(one => one.id === id)?.used_bytes ?? -1;
  return (
    <Panel title="Snapshots" actions={<Buttons of={[primary(takeSnapshot(vm))]} />}>
      <DataTable
        name="Snapshots"
        rows={vm.snapshots}
        keyOf={one => one.name}
        actions={one => snapshotActions(vm, one)}
        shown={3}
        empty="No snapshots. Take one before a risky change so that you can revert to it."
        columns={[
          { title: "Name", value: one => one.name },
          { title: "Description", value: one => one.description ?? "" },
          {
            title: "Size",
            value: one => sizeOf(one.id),
            cell: one => (sizeOf(one.id) < 0 ? "unknown" : bytes(sizeOf(one.id))),
          },
          { title: "Taken", value: one => one.at_ms, cell: one => <Time ms={one.at_ms} /> },
          { title: "By", value: one => person(one.who) },
          { title: "Contains", value: one => (one.image ? "disks and memory" : "disks") },
          {
            title: "State",
            cell: one => (
              <>
                <Badge text={one.state} />
                <Hint>{one.text}</Hint>
              </>
            ),
          },
        ]}
      />
    </Panel>
  );
}

function Tab({ vm, tab, answer }: { vm: BriefVm; tab: string; answer: Answer<WholeVm> }) {
  const drive = answer.data?.essence.disks.find(isCdDrive);
  switch (tab) {
    case "screen":
      return <Screen vm={vm} actions={[drive && insertCd(vm.name, drive), drive?.source && ejectCd(vm.name, drive)]} />;
    case "serial":
      return whyClosed(vm) ? <Notice tone="idle">{whyClosed(vm)}</Notice> : <Serial name={vm.name} />;
    case "hardware":
      return <Loaded answer={answer}>{whole => <VmHardware vm={whole} />}</Loaded>;
    case "snapshots":
      return <Loaded answer={answer}>{whole => <Snapshots vm={whole} />}</Loaded>;
    case "backups":
      return <Loaded answer={answer}>{whole => <VmBackups vm={whole} />}</Loaded>;
    case "definition":
      return <Definition name={vm.name} />;
    case "events":
      return (
        <>
          <Restarts vm={vm.id} shown={3} />
          <VmHistory name={vm.name} />
          <Panel title="Its tasks">
            <Operations matches={one => one.vm === vm.id || (Boolean(one.job) && one.subject === vm.name)} />
          </Panel>
        </>
      );
    default:
      return <Loaded answer={answer}>{whole => <VmSummary vm={vm} whole={whole} />}</Loaded>;
  }
}

export function VmView({ vm, tab }: { vm: BriefVm; tab: string }) {
  const answer = useDetail<WholeVm>({ do: "vm", name: vm.name });
  const whole = answer.data;
  const isAboutEdit = whole?.pending && vm.detail_is_edit && vm.state !== "stopped";
  return (
    <>
      <Heading title={vm.name} actions={<Buttons of={vmActions(vm, whole)} shown={4} />}>
        <VmBadge vm={vm} />
        {vm.owner_name && (
          <span className="hint">
            {!vm.to_name && "on "}
            <VmPlace vm={vm} />
          </span>
        )}
        <VmProgress vm={vm} />
      </Heading>
      {!isAboutEdit && <Said tone={isDown(vm) ? "bad" : vm.op ? "busy" : "warn"} of={vm} field="detail" />}
      <Notice tone="warn">{vm.doubt}</Notice>
      {whole && <Questions vm={whole} isHeldUp={Boolean(vm.detail)} />}
      {whole?.pending && vm.state !== "stopped" && <PendingEdit vm={whole} />}
      {whole?.warnings
        .filter(text => text !== model.problems.find(problem => !problem.acknowledged)?.text)
        .map(text => (
          <Notice key={text} tone="warn">
            {text}
          </Notice>
        ))}
      <Tabs name="VM" base={["vms", vm.name]} titles={TITLES} value={tab} />
      <Suspense key={tab} fallback={<Loading />}>
        <Tab vm={vm} tab={tab} answer={answer} />
      </Suspense>
    </>
  );
}

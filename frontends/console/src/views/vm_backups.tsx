// SPDX-License-Identifier: GPL-2.0-or-later
// The restore points and replicas of a VM.
import { addReplica, backUp, pointActions, rehearse, replicaActions, siteActions } from "../actions/backup";
import type { Peer, RestorePoint } from "../api/storage";
import type { WholeVm } from "../api/vm";
import { command, primary } from "../dialogs/inputs";
import { policyTitle } from "../forms/backup_policy";
import { vmSchedule } from "../forms/schedule";
import { addStore } from "../forms/volume";
import { useDetail } from "../lib/detail";
import { useRestorePoints } from "../lib/lists";
import { stores } from "../lib/model";
import { path } from "../lib/route";
import { keepText, scheduleText } from "../lib/schedule";
import { bytes, duration } from "../lib/words";
import { Buttons, asking } from "../ui/actions";
import { Badge, Facts, Hint, Loaded, Meter, Notice, Panel, Tag, Time } from "../ui/parts";
import { DataTable } from "../ui/table";

export const NoStore = () =>
  !stores().length && (
    <Notice tone="idle" actions={<Buttons of={[addStore()]} />}>
      There is no backup store yet.
    </Notice>
  );

export const BackedUpVm = ({ name, isInCluster }: { name: string; isInCluster: boolean }) =>
  isInCluster ? (
    <a href={path("vms", name, "backups")}>{name}</a>
  ) : (
    <>
      {name}
      <Tag>not in the cluster</Tag>
    </>
  );

function Verified({ point: { damage, verified } }: { point: RestorePoint }) {
  if (damage)
    return (
      <>
        <Badge tone="bad" text="damaged" />
        <Hint>{damage}</Hint>
      </>
    );
  return verified?.at_ms ? (
    <>
      <Badge text={verified.ok ? "passed" : "failed"} />
      <Hint>{verified.text}</Hint>
    </>
  ) : (
    "not yet"
  );
}

/** Without a name, this lists all stores, and with them the VMs that were removed. */
export const RestorePoints = ({ name }: { name?: string }) => (
  <Loaded answer={useRestorePoints(name)}>
    {points => (
      <DataTable
        name="restore points"
        prefix=""
        rows={points}
        keyOf={point => point.path}
        search={name ? undefined : "web1"}
        actions={pointActions}
        shown={1}
        empty="No backups yet."
        columns={[
          !name && {
            title: "VM",
            value: point => point.vm,
            cell: point => <BackedUpVm name={point.vm} isInCluster={point.in_cluster} />,
          },
          {
            title: "Created",
            value: point => point.at_ms,
            cell: point => (
              <>
                <Time ms={point.at_ms} />
                {point.pinned && <Tag>pinned</Tag>}
                {name && !point.in_cluster && <Badge tone="warn" text="of another VM that had this name" />}
                <Hint>{point.note}</Hint>
              </>
            ),
          },
          {
            title: "Kind",
            value: point => point.kind,
            cell: point => (
              <>
                {point.kind} {point.partial && <Badge tone="warn" text="lacks a disk" />}
                {point.skipped && <Tag>without {point.skipped}</Tag>}
                {point.encrypted && <Tag>encrypted</Tag>}
              </>
            ),
          },
          { title: "Stored", value: point => point.stored_bytes, cell: point => bytes(point.stored_bytes) },
          { title: "Store", value: point => point.store },
          { title: "Verified", cell: point => <Verified point={point} /> },
        ]}
      />
    )}
  </Loaded>
);

function Replicas({ vm: { name, site, warnings } }: { vm: WholeVm }) {
  const peers = useDetail<Peer[]>({ do: "peers" }).data;
  return (
    <Panel
      title="Replicas at other sites"
      actions={peers && <Buttons of={[addReplica(name, peers), ...(site ? siteActions(name) : [])]} shown={1} />}
    >
      <Notice tone="warn">{!warnings.includes(site?.problem ?? "") && site?.problem}</Notice>
      <DataTable
        name="Replicas"
        rows={site?.replicas ?? []}
        keyOf={one => one.peer}
        actions={one => replicaActions(name, one)}
        shown={3}
        columns={[
          { title: "Peer", cell: one => one.peer },
          { title: "Every", cell: one => (one.every_s ? duration(one.every_s * 1000) : "backup") },
          {
            title: "Newest",
            cell: one => (
              <>
                <Time ms={one.sent?.at_ms} /> {one.paused && <Badge text="paused" />}{" "}
                {one.late && <Badge tone="warn" text="late" />}
                <Hint>{one.problem}</Hint>
              </>
            ),
          },
        ]}
      />
    </Panel>
  );
}

export function VmBackups({ vm }: { vm: WholeVm }) {
  const { name, backup } = vm;
  const actions = [
    backup?.job ? command("Cancel backup", "vm backup cancel", [name]) : primary(asking(vm, "backup", backUp([name]))),
    vmSchedule(name),
    asking(vm, "backup", rehearse(name)),
  ];
  return (
    <>
      <Panel title="Backups" actions={<Buttons of={actions} />}>
        <NoStore />
        {backup?.job && <Meter name={`Backup: ${backup.job.state}`} part={backup.job.done} whole={backup.job.total} />}
        <Facts
          of={{
            Schedule: scheduleText(backup?.schedule),
            Policy: backup?.policy && policyTitle(backup.policy),
            Store: backup?.store,
            Keep: keepText(backup?.keep),
            "Left out": backup?.skip,
          }}
        />
        <RestorePoints name={name} />
      </Panel>
      <Replicas vm={vm} />
    </>
  );
}

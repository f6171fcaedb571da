// SPDX-License-Identifier: GPL-2.0-or-later
// Each incident as a timeline: from the loss of a node over its fencing to the start of each VM.
import { Fragment } from "react";
import type { Incident, IncidentVm } from "../api/activity";
import { command } from "../dialogs/inputs";
import { useIncidents } from "../lib/lists";
import { model } from "../lib/model";
import { path } from "../lib/route";
import { count, duration, joined, percent, when } from "../lib/words";
import { Buttons } from "../ui/actions";
import { copy } from "../ui/notes";
import { Badge, Empty, Heading, Hint, Loaded, Notice, Panel, type Tone } from "../ui/parts";

const KINDS: Record<string, string> = {
  lost: "was lost",
  "daemon-down": "was running without clusterd",
  "storage-lost": "lost a volume",
};

/** The times of a lane are in ms since the incident began. */
interface Lane {
  name: string;
  from: number;
  to: number;
  tone: Tone;
  text: string;
}

export const incidentTitle = ({ name, kind, lost_ms: ms }: Incident): string =>
  `${name} ${KINDS[kind] ?? kind} at ${when(ms)}`;

export const isLate = (vm: IncidentVm, { budget_ms: budget }: Incident): boolean => vm.up_ms > budget;

/** An upper bound is rounded up, to the unit in which duration() shows it. */
function atMost(ms: number): string {
  const unit = ms < 120e3 ? 100 : ms < 7200e3 ? 60e3 : ms < 172800e3 ? 3600e3 : 86400e3;
  return `${duration(Math.ceil(ms / unit) * unit)} at most`;
}

/** The outage lasts from the failure until the guest is ready. Unless both ends are known, there is no upper bound. */
export function recoveryOf(incident: Incident): string {
  const { vms, notice_ms: notice = 0, budget_ms: budget } = incident;
  const back = vms.filter(vm => vm.up_ms);
  const late = back.filter(vm => isLate(vm, incident)).length;
  const awaited = vms.filter(vm => vm.awaited).length;
  const longest = Math.max(...back.map(vm => vm.outage_ms || notice + vm.up_ms));
  // A VM without `ready=` counts as ready when its QEMU has started, though its guest still boots.
  const isBound = notice > 0 && !incident.vms_more && back.every(vm => vm.outage_ms && vm.ready_ms > vm.up_ms);
  return joined([
    back.length &&
      `${count(back.length, "VM")} back after ${isBound ? atMost(longest) : `${duration(longest)} or more`}`,
    late && `${late} started later than the budget of ${duration(budget)}`,
    awaited && `${count(awaited, "VM")} still down`,
  ]);
}

const summaryOf = (incident: Incident) =>
  joined(
    [
      incident.reason,
      incident.text,
      recoveryOf(incident),
      incident.vms.some(vm => vm.up_ms) && "the timeline begins when the failure was detected",
      incident.vms_more > 0 && `${incident.vms_more} more are not listed`,
    ],
    " · ",
  );

export const forecastOf = (vm: Pick<IncidentVm, "forecast_ms" | "forecast_partial">): string =>
  vm.forecast_ms ? `${vm.forecast_partial ? "at least " : ""}${duration(vm.forecast_ms)}` : "none";

function vmLane({ name, free_ms: from, up_ms: to, ...vm }: IncidentVm, now: number, tone: Tone): Lane {
  const running = `running on ${vm.node_name} after ${duration(to)}`;
  if (vm.outage_ms) {
    const text = `${running}; ready ${duration(vm.outage_ms)} after the failure (forecast: ${forecastOf(vm)})`;
    return { name, from, to: vm.ready_ms, tone, text };
  }
  if (to) return { name, from, to, tone, text: running };
  if (vm.awaited) return { name, from, to: now, tone: "warn", text: from ? "waiting to start" : "waiting for fencing" };
  return { name, from, to: from, tone: "idle", text: vm.stopped ? "was stopped" : "was not restarted" };
}

function lanesOf(incident: Incident): Lane[] {
  const now = incident.over ? incident.end_ms : Math.max(0, model.look.time_ms - incident.lost_ms);
  const tries = incident.tries.map((one): Lane => {
    const to = one.off ? Math.max(one.last_ms, incident.end_ms) : one.last_ms;
    const text = one.off
      ? `confirmed off after ${duration(to)}`
      : `${one.text || "no answer yet"} (${count(one.times, "attempt")})`;
    return { name: one.device || "administrator", from: one.first_ms, to, tone: one.off ? "busy" : "bad", text };
  });
  return [...tries, ...incident.vms.map(vm => vmLane(vm, now, isLate(vm, incident) ? "warn" : "good"))];
}

function Timeline({ lanes }: { lanes: Lane[] }) {
  const end = Math.ceil(Math.max(1, ...lanes.map(lane => lane.to)) / 4000) * 4000;
  return (
    <div className="timeline">
      <span />
      <div className="ticks hint">
        {[0, 1, 2, 3, 4].map(i => (
          <span key={i}>{i && duration((end * i) / 4)}</span>
        ))}
      </div>
      <span />
      {lanes.map(({ name, from, to, tone, text }, i) => (
        <Fragment key={i}>
          <strong>{name}</strong>
          <div className={`lane ${tone}`}>
            <div style={{ marginLeft: `${percent(from, end)}%`, width: `${percent(to - from, end)}%` }} />
          </div>
          <span>{text}</span>
        </Fragment>
      ))}
    </div>
  );
}

export const timelineText = (incident: Incident): string =>
  [incidentTitle(incident), summaryOf(incident), ...lanesOf(incident).map(lane => `  ${lane.name}: ${lane.text}`)].join(
    "\n",
  );

/** isAlone: the panel is on the incident's own page, which has the cause. */
export function IncidentPanel({ incident, isAlone }: { incident: Incident; isAlone?: boolean }) {
  const { id, name, over, kind } = incident;
  const lanes = lanesOf(incident);
  const isOpen = incident.end === "open";
  const answer = (text: string, word: string) =>
    isOpen && command(text, `incident ${word}`, [`${id}`], { title: `${text} of ${name}` });
  const actions = (
    <>
      {!isAlone && <a href={path("incidents", `${id}`)}>Show the whole incident</a>}
      {over ? <Badge tone="good" text="over" /> : <Badge tone="bad" text="open" />}
      <Buttons
        of={[
          answer("Approve fencing", "approve"),
          answer("Deny fencing", "deny"),
          { text: "Copy report", run: () => copy("report", timelineText(incident)) },
        ]}
      />
    </>
  );
  return (
    <Panel title={incidentTitle(incident)} actions={actions}>
      <p>{summaryOf(incident)}</p>
      {!isAlone && incident.cause && <p>Cause: {incident.cause}</p>}
      {!over && <Notice tone="warn">{incident.why}</Notice>}
      {lanes.length > 0 && <Timeline lanes={lanes} />}
      {isOpen && kind === "lost" && (
        <Hint>
          If no fence device can confirm that the node is off, and you have verified it yourself, run:{" "}
          <code>clusterctl node confirm-dead {name}</code>
        </Hint>
      )}
    </Panel>
  );
}

/** The last failovers of one VM. */
export function Restarts({ vm, shown }: { vm: number; shown: number }) {
  const incidents = useIncidents().data ?? [];
  return incidents
    .flatMap(incident =>
      incident.vms
        .filter(one => one.vm === vm && one.free_ms && one.up_ms)
        .map(one => (
          <Notice key={incident.id} tone="idle" actions={<a href={path("incidents", `${incident.id}`)}>Incident</a>}>
            Restarted on {one.node_name}, because {incidentTitle(incident)}.
          </Notice>
        )),
    )
    .slice(0, shown);
}

export const IncidentsView = () => (
  <>
    <Heading title="Incidents" />
    <Loaded answer={useIncidents()}>
      {all =>
        all.length ? (
          all.map(incident => <IncidentPanel key={incident.id} incident={incident} />)
        ) : (
          <Panel>
            <Empty>
              No node has failed. When one does, this page shows how it was fenced and when each VM was restarted.
            </Empty>
          </Panel>
        )
      }
    </Loaded>
  </>
);

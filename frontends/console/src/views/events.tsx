// SPDX-License-Identifier: GPL-2.0-or-later
// Events, newest first.
import type { ClusterEvent } from "../api/activity";
import { useDetail } from "../lib/detail";
import { eventsCsv, saveText } from "../lib/event_export";
import { model, named } from "../lib/model";
import { path } from "../lib/route";
import { capital, person } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Empty, Heading, Hint, Link, Loaded, Notice, Panel, Tabs, Time } from "../ui/parts";
import { DataTable } from "../ui/table";
import { Operations, SEARCHED_EVENTS } from "./operations";

function Subject({ text }: { text: string }) {
  const [kind, name] = text.split(" ");
  const records: { name: string }[] = { vm: model.vms, node: model.nodes, volume: model.volumes }[kind] ?? [];
  return named(records, name) ? <Link to={`${kind}s`} name={name} /> : <strong>{text}</strong>;
}

/** The events of all volumes share the subject "storage". Only those that an older version has stored lack their arguments. */
export function isAbout({ subject, args, text }: ClusterEvent, about: string): boolean {
  if (subject !== "storage") return subject === about;
  return (args ? [args.volume] : text.split(/[\s,;:()]+/)).some(name => `volume ${name}` === about);
}

export function RecentEvents({ about, vm, shown }: { about?: string; vm?: string; shown: number }) {
  const own = useDetail<ClusterEvent[]>(vm ? { do: "events", name: vm, limit: shown } : null, { pace: "list" });
  // A daemon that has not been upgraded yet cannot select the events of a VM.
  const limit = about ? SEARCHED_EVENTS / 4 : shown;
  const recent = useDetail<ClusterEvent[]>(vm && !own.error ? null : { do: "events", limit }, { pace: "list" });
  const line = ({ id, time_ms: ms, severity, subject, text }: ClusterEvent) => (
    <li key={id}>
      <Time ms={ms} />
      <span>
        {severity !== "info" && <Badge text={severity} />} <Subject text={about ?? subject} />: {person(text)}
      </span>
    </li>
  );
  return (
    <Panel title="Recent events" actions={<a href={path("events")}>All events</a>}>
      <Loaded answer={vm && !own.error ? own : recent}>
        {all => {
          const events = all
            .filter(event => !about || isAbout(event, about))
            .slice(-shown)
            .reverse();
          return events.length ? <ul className="events">{events.map(line)}</ul> : <Empty>No recent events.</Empty>;
        }}
      </Loaded>
    </Panel>
  );
}

/** A daemon that has not been upgraded yet sends no changes. */
const changesOf = ({ changes = [] }: Partial<ClusterEvent>) =>
  changes.map(({ object, key, before, after, hidden }) => {
    const values = hidden ? "changed (not recorded)" : `${before || "(none)"} → ${after || "(none)"}`;
    return `${object && `${object}, `}${key}: ${values}`;
  });

const EventsTable = ({ events, isOfOne }: { events: ClusterEvent[]; isOfOne?: boolean }) => (
  <DataTable
    name={isOfOne ? "history" : "events"}
    prefix={isOfOne ? "history." : ""}
    rows={[...events].reverse()}
    keyOf={event => event.id}
    search={isOfOne ? "alice memory" : "web1 warning"}
    columns={[
      { title: "Time", value: event => event.id, cell: event => <Time ms={event.time_ms} /> },
      {
        title: "Severity",
        value: event => event.severity,
        cell: ({ severity }) => (severity === "info" ? "info" : <Badge text={severity} />),
      },
      !isOfOne && { title: "Subject", value: event => event.subject, cell: event => <Subject text={event.subject} /> },
      { title: "User", value: event => person(event.who ?? "") },
      {
        title: "Event",
        value: event => [person(event.text), ...changesOf(event)].join(" "),
        cell: event => (
          <>
            {person(event.text)}
            {changesOf(event).map((change, i) => (
              <Hint key={i}>{change}</Hint>
            ))}
          </>
        ),
      },
    ]}
  />
);

const AllEvents = () => (
  <Loaded answer={useDetail<ClusterEvent[]>({ do: "events", limit: SEARCHED_EVENTS }, { pace: "list" })}>
    {all => <EventsTable events={all} />}
  </Loaded>
);

const GAPS = ["audit.dropped", "audit.not-kept"];

export function VmHistory({ name }: { name: string }) {
  const answer = useDetail<ClusterEvent[]>({ do: "vm-history", name }, { pace: "list" });
  const events = answer.data;
  const exports = events && [
    { text: "Export CSV", run: () => saveText(`${name}-history.csv`, "text/csv", eventsCsv(events)) },
    {
      text: "Export JSON",
      run: () => saveText(`${name}-history.json`, "application/json", JSON.stringify(events, null, 2)),
    },
  ];
  return (
    <Panel title="Its events" actions={<Buttons of={exports ?? []} />}>
      <Notice tone="warn">{capital(events?.find(event => GAPS.includes(event.message ?? ""))?.text ?? "")}</Notice>
      <Loaded answer={answer}>{all => <EventsTable events={all} isOfOne />}</Loaded>
    </Panel>
  );
}

export const EventsView = ({ tab }: { tab: string }) => (
  <>
    <Heading title="Events" />
    <Tabs name="Events" base={["events"]} titles={{ "": "Events", operations: "Tasks" }} value={tab} />
    <Panel>{tab ? <Operations search="web1 failed" /> : <AllEvents />}</Panel>
  </>
);

// SPDX-License-Identifier: GPL-2.0-or-later
// Operations as a table, and the log of one.
import { cancelOperation } from "../actions/cluster";
import type { ClusterEvent, Operation } from "../api/activity";
import { openDialog } from "../dialogs/stack";
import { useDetail } from "../lib/detail";
import { useOperations } from "../lib/lists";
import { duration, label, person, when } from "../lib/words";
import type { Actions } from "../ui/actions";
import { Badge, Facts, Hint, Loaded, Time, toneOf } from "../ui/parts";
import { OperationProgress } from "../ui/states";
import { DataTable } from "../ui/table";

const KINDS: Record<string, string> = {
  live: "Live migration",
  quick: "Quick migration",
  change: "Hardware change",
  fence: "Fencing",
};
const CANCELLABLE = ["live", "quick", "disk-move", "merge", "backup", "drain"];
export const SEARCHED_EVENTS = 1000;

export const operationTitle = ({ kind, subject }: Operation): string =>
  `${KINDS[kind] ?? label(kind)}${subject && ` of ${subject}`}`;

const State = ({ one }: { one: Operation }) => (
  <>
    <Badge text={one.outcome} tone={one.ended_ms ? toneOf(one.outcome) : "busy"} />{" "}
    {!one.ended_ms && <OperationProgress operation={one} />}
  </>
);

function Log({ opened }: { opened: Operation }) {
  const one = useOperations().data?.find(other => other.id === opened.id) ?? opened;
  const events = useDetail<ClusterEvent[]>({ do: "events", limit: SEARCHED_EVENTS }, { pace: "list" }).data ?? [];
  const lines = [
    ...one.marks,
    ...events.filter(event => event.op === one.id).map(event => ({ at_ms: event.time_ms, what: event.text })),
  ];
  return (
    <>
      <Facts
        of={{
          Status: <State one={one} />,
          Result: one.text,
          "Requested by": one.reason,
          Node: one.on_name,
          Started: when(one.begun_ms),
          Ended: one.ended_ms && when(one.ended_ms),
        }}
      />
      {lines.length > 0 && (
        <pre>
          {lines
            .sort((a, b) => a.at_ms - b.at_ms)
            .map(line => `${when(line.at_ms)}  ${line.what}`)
            .join("\n")}
        </pre>
      )}
    </>
  );
}

export const operationActions = (one: Operation): Actions => [
  !one.ended_ms && (one.job || CANCELLABLE.includes(one.kind)) && cancelOperation(one),
  { text: "Log", run: () => openDialog({ title: operationTitle(one), body: () => <Log opened={one} /> }) },
];

export const OperationsTable = ({ name, rows, search }: { name: string; rows: Operation[]; search?: string }) => (
  <DataTable
    name={name}
    rows={rows}
    keyOf={one => one.id}
    search={search}
    actions={operationActions}
    shown={2}
    columns={[
      { title: "Started", value: one => one.begun_ms, cell: one => <Time ms={one.begun_ms} /> },
      { title: "Task", value: operationTitle },
      { title: "By", value: one => person(one.reason) },
      {
        title: "Status",
        value: one => `${one.outcome} ${one.text}`,
        cell: one => (
          <>
            <State one={one} />
            <Hint>{one.relief?.text || (one.outcome !== "done" && person(one.text))}</Hint>
          </>
        ),
      },
      {
        title: "Duration",
        value: one => one.ended_ms - one.begun_ms,
        cell: one => (one.ended_ms ? duration(one.ended_ms - one.begun_ms) : "–"),
      },
    ]}
  />
);

export const Operations = ({
  matches = () => true,
  search,
}: {
  matches?(one: Operation): boolean;
  search?: string;
}) => (
  <Loaded answer={useOperations()}>
    {all => <OperationsTable name="Operations" rows={all.filter(matches)} search={search} />}
  </Loaded>
);

// SPDX-License-Identifier: GPL-2.0-or-later
// The load of a VM or of nodes over up to a year, with marks for migrations, backups and failovers.
import type { History, Measure } from "../api/activity";
import type { BriefVm } from "../api/vm";
import { every, useDetail } from "../lib/detail";
import { timesOf, valuesAt } from "../lib/history";
import { useIncidents, useOperations } from "../lib/lists";
import { useParameter } from "../lib/route";
import { bytes, mib } from "../lib/words";
import { Hint, Loaded, Notice, Panel, Toggles } from "../ui/parts";
import { type Moment, Plot, type Scale } from "../ui/plot";
import { incidentTitle } from "./incidents";
import { operationTitle } from "./operations";

const RANGES = { "": "Hour", day: "Day", week: "Week", month: "Month", year: "Year" };
const DAYS = new Map([
  ["day", 1],
  ["week", 7],
  ["month", 30],
  ["year", 365],
]);

const share = (value: number) => `${Number((value / 10).toFixed(1))} %`;
const CPU: Scale = { format: share, floor: 1000 };
const WAIT: Scale = { format: share, floor: 100 };
const MEMORY: Scale = { format: mib, floor: 128, isBinary: true };
const RATE: Scale = { format: value => `${bytes(value * 1024)}/s`, floor: 128, isBinary: true };

/** A graph has a title, a scale, and its measures with their names. */
type Graph = [string, Scale, Partial<Record<Measure, string>>];

const USAGE: Graph = ["CPU", CPU, { cpu: "used" }];
const NETWORK: Graph = ["Network", RATE, { network_kib_s: "in and out" }];
const WAITS: Graph = ["Waiting", WAIT, { wait: "for a CPU", memory_wait: "for memory" }];
const OF_NODES: Graph[] = [USAGE, ["Free memory", MEMORY, { free_mib: "free" }], NETWORK];
const OF_VM: Graph[] = [
  USAGE,
  ["Memory", MEMORY, { resident_mib: "on its node" }],
  ["Disks", RATE, { disk_kib_s: "read and written" }],
  NETWORK,
  WAITS,
];

interface Subject {
  vm?: BriefVm;
  nodes?: string[];
}

function useMoments({ vm, nodes = [] }: Subject): Moment[] {
  const operations = (useOperations().data ?? [])
    .filter(one => ["live", "quick", "backup"].includes(one.kind) && one.outcome === "done")
    .filter(one => one.vm === vm?.id || nodes.includes(one.on_name) || nodes.includes(one.to_name));
  const incidents = (useIncidents().data ?? []).filter(
    one => nodes.includes(one.name) || one.vms.some(hit => hit.vm === vm?.id && hit.up_ms),
  );
  return [
    ...incidents.map((one): Moment => ({ atMs: one.lost_ms, tone: "bad", text: incidentTitle(one) })),
    ...operations.map((one): Moment =>
      one.kind === "backup"
        ? { atMs: one.begun_ms, tone: "good", text: operationTitle(one) }
        : { atMs: one.ended_ms, tone: "busy", text: `${operationTitle(one)} to ${one.to_name}` },
    ),
  ];
}

export function Graphs({ vm, nodes = [], title = "Load" }: Subject & { title?: string }) {
  const [range, setRange] = useParameter("range");
  const rangeS = (DAYS.get(range) ?? 0) * 86400 || 3600;
  const each = (vm ? [{ name: vm.name }] : nodes.map(node => ({ node }))).map(subject => ({
    do: "history",
    range_s: rangeS,
    ...subject,
  }));
  const answer = useDetail<History[]>({ each }, { stamp: every(range ? 300 : 60) });
  const moments = useMoments({ vm, nodes });
  const graphs = vm ? OF_VM : nodes.length > 1 ? OF_NODES : [...OF_NODES, WAITS];

  function plots(histories: History[]) {
    const times = timesOf(histories[0], rangeS);
    const marks = moments.filter(moment => moment.atMs >= times[0] * 1000);
    const linesOf = (measures: Graph[2]) =>
      histories.flatMap((history, i) =>
        Object.entries(measures).map(([measure, name]) => ({
          name: nodes.length > 1 ? nodes[i] : name,
          values: valuesAt(times, history, measure as Measure),
        })),
      );
    return (
      <>
        <Notice tone="warn">{histories[0].not_recorded}</Notice>
        <div className="graphs">
          {graphs.map(([name, scale, measures]) => (
            <Plot key={name} title={name} scale={scale} times={times} lines={linesOf(measures)} moments={marks} />
          ))}
        </div>
        {rangeS > 86400 && (
          <Hint>Migrations and backups are marked only while they are among the last 1,000 operations.</Hint>
        )}
      </>
    );
  }

  const tools = (
    <>
      <span className="hint marks">
        <i className="busy" />
        migration <i className="good" />
        backup <i className="bad" />
        failover
      </span>
      <Toggles name="Range" titles={RANGES} value={range} onChange={setRange} />
    </>
  );
  return (
    each.length > 0 && (
      <Panel title={title} actions={tools}>
        <Loaded answer={answer}>{plots}</Loaded>
      </Panel>
    )
  );
}

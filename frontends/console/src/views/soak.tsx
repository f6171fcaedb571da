// SPDX-License-Identifier: GPL-2.0-or-later
// The last soak with test guests: its progress, or its result.
import type { Soak } from "../api/cluster";
import { command } from "../dialogs/inputs";
import { model, nodeNames, status } from "../lib/model";
import { path } from "../lib/route";
import { count, duration, percent, person, when } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Figure, Hint, Notice, Panel, type Tone } from "../ui/parts";
import { ProgressBar } from "../ui/states";

const TITLE = "Soak test";
// It reports every 10 s.
const SILENT_MS = 120000;
const TONES: Record<string, Tone> = { running: "busy", passed: "good", failed: "bad" };

const number = (n: number) => n.toLocaleString("en");
const ranFor = (soak: Soak) => Math.max(0, soak.at_ms - soak.begun_ms);
const timeOf = (soak: Soak) => `${duration(ranFor(soak))} of ${duration(soak.for_ms)}`;
const stateOf = (soak: Soak) =>
  soak.state === "running" && model.look.time_ms > soak.at_ms + SILENT_MS ? "silent" : soak.state;
const toneOf = (soak: Soak) => (soak.figures.faults ? "bad" : (TONES[stateOf(soak)] ?? "warn"));

const HowToBegin = () => (
  <Hint>
    To start a soak test, run as root on a node: <code>clusterctl validate guests --for 72h</code>
  </Hint>
);

const Figures = ({ figures: found, pairs, cut, volume }: Soak) => (
  <div className="figures">
    <Figure title="Lost writes" value={number(found.lost_writes)}>
      of {number(found.writes)} on {volume}
    </Figure>
    <Figure title="Moves" value={number(found.moves)}>
      {pairs ? `${found.pairs} of ${pairs} pairs of nodes` : "not tested: only one node takes part"}
    </Figure>
    <Figure title="Longest migration pause" value={found.pause_max_ms ? duration(found.pause_max_ms) : "–"}>
      {found.pause_max_ms > 0 && `median ${duration(found.pause_median_ms)}, 99 % ${duration(found.pause_p99_ms)}`}
    </Figure>
    <Figure title="Longest other pause" value={duration(found.stall_max_ms)}>
      between two writes
    </Figure>
    <Figure title="Power cuts" value={number(found.cuts)}>
      {found.cuts
        ? `guests back within ${duration(found.failover_max_ms)}`
        : cut.length
          ? "none so far"
          : "no node was selected"}
    </Figure>
  </div>
);

export function SoakPanel() {
  const { soak } = status();
  if (!soak)
    return (
      <Panel title={TITLE}>
        <Hint>Test guests check what they write while they move between all nodes.</Hint>
        <HowToBegin />
      </Panel>
    );
  const state = stateOf(soak);
  const { faults, findings } = soak.figures;
  const cut = nodeNames(soak.cut).join(", ");
  const stop =
    !soak.cleaned && command(state === "running" ? "Stop the soak test" : "Remove its guests", "validate guests stop");
  return (
    <Panel title={TITLE} actions={<Buttons of={[stop]} />}>
      <div className="row">
        <Badge text={state} tone={toneOf(soak)} />
        {timeOf(soak)}
        {state === "running" && <ProgressBar name="the soak test" value={percent(ranFor(soak), soak.for_ms)} />}
      </div>
      <Hint>
        Started by {person(soak.who)}, {when(soak.begun_ms)}.{cut && ` Nodes selected for power cuts: ${cut}.`}
      </Hint>
      {state === "silent" && (
        <Notice tone="warn">
          Its command on {soak.node_name} has not reported since {when(soak.at_ms)}.
        </Notice>
      )}
      <Figures {...soak} />
      <Hint>The writes of an --iso guest are never checked.</Hint>
      {findings.map((text, i) => (
        <Notice key={i} tone="bad">
          {text}
        </Notice>
      ))}
      {faults > findings.length && <Hint>And {count(faults - findings.length, "more fault")}.</Hint>}
      {soak.cleaned && <HowToBegin />}
    </Panel>
  );
}

/** Explains the test guests on the overview. */
export function SoakLine() {
  const { soak } = status();
  return (
    soak &&
    !soak.cleaned && (
      <Notice tone={toneOf(soak)} actions={<a href={path("validate")}>Show the soak test</a>}>
        {TITLE}: {stateOf(soak)}, {timeOf(soak)}, {count(soak.figures.faults, "fault")}.
      </Notice>
    )
  );
}

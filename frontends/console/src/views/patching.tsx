// SPDX-License-Identifier: GPL-2.0-or-later
// The updates that wait on each node, and the patching of all nodes in turns.
import { patchLog, patchingActions } from "../actions/node";
import type { Maintenance, Problem, Updates } from "../api/cluster";
import { openDialog } from "../dialogs/stack";
import { every, useDetail } from "../lib/detail";
import { hasRole, model, namesOf, status } from "../lib/model";
import { capital, count, joined, person, when } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Hint, Link, Notice, Panel, Tag, Time } from "../ui/parts";
import { DataTable } from "../ui/table";

type Turn = Maintenance["turns"][number];

function Step({ turn, turn: { reason }, run }: { turn: Turn; run: Maintenance }) {
  const step = run.power_off && turn.step === "rebooting" ? "powering off" : turn.step;
  if (reason)
    return (
      <>
        <Badge tone="bad" text={`${step} failed`} />
        <Hint>{reason}</Hint>
      </>
    );
  if (["done", "skipped"].includes(step)) return <Badge text={step} />;
  if (run.state === "cancelled") return <Badge text={step === "waiting" ? "not started" : `cancelled while ${step}`} />;
  return <Badge text={step} tone={step === "waiting" ? "idle" : "busy"} />;
}

/** In the other steps a node does not look at the cluster. A VM that is down may be waiting for the node that is checked. */
const waitsFor = ({ step }: Turn, { key }: Problem) =>
  ["preparing", "draining", "returning"].includes(step) || (step === "checking" && key !== "vms-down");

function Course({ run }: { run: Maintenance }) {
  const isGoing = ["running", "paused"].includes(run.state);
  const problems = model.problems.filter(
    problem => isGoing && !run.power_off && problem.stops_patching && run.turns.some(turn => waitsFor(turn, problem)),
  );
  return (
    <>
      <Hint>
        {run.power_off ? `Shutdown of a node: ${run.state}` : capital(run.state)}. Requested by {person(run.who)},{" "}
        {when(run.begun_ms)}.
        {run.state === "running" && run.not_before_ms > 0 && ` The next node waits until ${when(run.not_before_ms)}.`}
      </Hint>
      {problems.length > 0 && (
        <Notice tone="warn">
          {problems.map((problem, i) => (
            <div key={i}>Held up by: {problem.text}</div>
          ))}
          <Hint>Patching stops if that lasts longer than the setting maintain.settle_s.</Hint>
        </Notice>
      )}
    </>
  );
}

const showPackages = ({ node, count: n, packages }: Updates) =>
  openDialog({
    title: `Updates for ${node}`,
    body: () => (
      <>
        <DataTable
          name="Packages"
          rows={packages}
          keyOf={one => one.name}
          columns={[
            {
              title: "Package",
              cell: one => (
                <>
                  {one.name}
                  {one.security && <Tag>security</Tag>}
                </>
              ),
            },
            { title: "Installed", cell: one => one.from },
            { title: "Available", cell: one => one.to },
          ]}
        />
        {n > packages.length && <Hint>And {n - packages.length} more.</Hint>}
      </>
    ),
  });

function Waiting({ updates }: { updates: Updates }) {
  if (updates.problem)
    return (
      <>
        <Badge text="unknown" />
        <Hint>{updates.problem}</Hint>
      </>
    );
  const security = updates.packages.filter(one => one.security).length;
  const text = joined([count(updates.count, "update"), security > 0 && `${security} for security`]);
  return (
    <>
      {updates.count ? <Buttons isQuiet of={[{ text, run: () => showPackages(updates) }]} /> : "none known"}
      {updates.reboot_required && <Tag>needs a reboot</Tag>}{" "}
      <span className="hint">(lists updated: {when(updates.lists_ms).slice(0, 10)})</span>
    </>
  );
}

export function Patching() {
  const run = status().maintenance;
  const turns = run?.turns ?? [];
  const stamp = `${every(600)} ${model.nodes.length} ${turns.filter(turn => turn.step === "done").length}`;
  const mayAsk = hasRole("administrator");
  const { data, error } = useDetail<Updates[]>(mayAsk ? ["node", "updates"] : null, {
    stamp,
    urgent: stamp,
    pace: "plan",
  });
  const rows = [...new Set([...turns.map(turn => turn.node_name), ...namesOf(model.nodes)])].map(name => ({
    name,
    turn: turns.find(one => one.node_name === name),
    updates: data?.find(one => one.node === name),
  }));
  return (
    <Panel title="Updates and patching" actions={<Buttons of={patchingActions(run)} />}>
      {run ? (
        <Course run={run} />
      ) : (
        <Hint>The cluster can drain, patch and reboot its nodes in turn while the VMs run.</Hint>
      )}
      <Notice tone="warn">{error}</Notice>
      <DataTable
        name="Patching"
        rows={rows}
        keyOf={row => row.name}
        actions={row => [row.turn && patchLog(row.name)]}
        shown={1}
        columns={[
          { title: "Node", cell: row => <Link to="nodes" name={row.name} /> },
          mayAsk && {
            title: "Waiting updates",
            cell: ({ updates }) => (updates ? <Waiting updates={updates} /> : data || error ? "not known" : "asking…"),
          },
          run && { title: "Step", cell: ({ turn }) => turn && <Step turn={turn} run={run} /> },
          run && { title: "Since", cell: ({ turn }) => turn && turn.since_ms > 0 && <Time ms={turn.since_ms} /> },
        ]}
      />
    </Panel>
  );
}

// SPDX-License-Identifier: GPL-2.0-or-later
// What the cluster survives: a row for each node, and the other failures below them.
import { useState } from "react";
import { Remedies } from "../actions/remedies";
import type { Survival } from "../api/cluster";
import { useDetail } from "../lib/detail";
import { isCurrent, model, nodeStates } from "../lib/model";
import { count, duration, joined, some, when } from "../lib/words";
import { Buttons } from "../ui/actions";
import { Badge, Empty, Folded, Hint, Loaded, Panel, toneOf } from "../ui/parts";
import { DataTable } from "../ui/table";

const MOST_ROWS = 6;

function failureText({ kind, failure }: Survival): string {
  const [, first, second] = failure.split("/");
  const texts: Record<string, string> = {
    node: `${first} dies`,
    power: `${first} and its BMC lose power`,
    domain: `the failure domain ${first} fails`,
    fence: `the fence device ${first} fails`,
    volume: `the volume ${first} fails`,
    path: `${first} loses the volume ${second}`,
    uplink: `${first} loses the uplink of ${second}`,
  };
  return texts[kind] ?? `${failure.replaceAll("/", " ")} fails`;
}

function verdictOf({ goes_on: goesOn, level, lost, uncertain, back, late, back_ms: ms, partial }: Survival): string {
  if (!goesOn)
    return `No quorum, so nothing is restarted: ${lost ? `${count(lost, "VM")} would be down` : "the VMs keep running"}`;
  return (
    joined([
      lost > 0 && `${count(lost, "VM")} ${uncertain === lost ? "may" : "would"} stay down`,
      back > 0 && `${count(back, "VM")} would be back after ${partial ? "at least" : "about"} ${duration(ms)}`,
      late > 0 && `${late} too late`,
    ]) || (level === "ok" ? "No VM is affected" : "Needs attention")
  );
}

export const SurvivalTable = ({ name, rows }: { name: string; rows: Survival[] }) => (
  <DataTable
    name={name}
    rows={rows}
    keyOf={row => row.failure}
    columns={[
      { title: "If", cell: failureText },
      {
        title: "Then",
        cell: row => (
          <>
            <Badge text={verdictOf(row)} tone={row.level === "ok" && row.lost ? "idle" : toneOf(row.level)} />
            <Hint>{row.note}</Hint>
            {row.reasons.map(({ names, reason, count: n }) => (
              <Hint key={reason}>
                {n > 3 ? count(n, "VM") : some(names)}: {reason}
              </Hint>
            ))}
            <Hint>
              {row.yielding > 0 &&
                `${row.yielding > 3 ? count(row.yielding, "VM") : some(row.yielders)} would be shut down to give way.`}
            </Hint>
            <Hint>{row.advice}</Hint>
            <Hint>{row.remedies.length > 1 && "All of these steps are needed:"}</Hint>
            <div className="row">
              <Remedies of={row.remedies} />
            </div>
            <Hint>{row.worsens.length > 0 && `That makes these failures worse: ${some(row.worsens)}.`}</Hint>
          </>
        ),
      },
    ]}
  />
);

export function SurvivalPanel() {
  // A failover has the daemon to itself.
  const isCalm = isCurrent() && !model.nodes.some(node => node.state === "lost" && !node.shut_down);
  const [renewals, setRenewals] = useState(0);
  const urgent = `${nodeStates()} ${model.vms.some(vm => vm.protection === "no")} ${renewals}`;
  const renew = { text: "Refresh", run: () => setRenewals(renewals + 1) };
  const answer = useDetail<Survival[]>(isCalm ? { do: "survives" } : null, { pace: "plan", urgent });

  function tables(unsorted: Survival[]) {
    const all = [...unsorted].sort((a, b) => Number(a.level === "ok") - Number(b.level === "ok"));
    const nodes = all.filter(row => row.kind === "node").slice(0, MOST_ROWS);
    const others = all.filter(row => !nodes.includes(row));
    const risks = others.filter(row => row.level !== "ok").length;
    return (
      <>
        <SurvivalTable name="Node failures" rows={nodes} />
        {others.length > 0 && (
          <Folded title={joined([count(others.length, "other failure"), risks > 0 && `${risks} with a warning`])}>
            <SurvivalTable name="Other failures" rows={others} />
          </Folded>
        )}
      </>
    );
  }

  return (
    <Panel
      title="What the cluster survives"
      actions={
        answer.atMs && (
          <>
            <Hint>as of {when(answer.atMs).slice(11)}</Hint>
            <Buttons isQuiet of={[renew]} />
          </>
        )
      }
    >
      {isCalm ? (
        <Loaded answer={answer}>{tables}</Loaded>
      ) : (
        <Empty>There is no forecast without quorum, or while a node is lost.</Empty>
      )}
    </Panel>
  );
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The last rehearsed failover of a VM.
import type { WholeVm } from "../api/vm";
import { useDetail } from "../lib/detail";
import { hasRole } from "../lib/model";
import { joined, when } from "../lib/words";
import { Hint, Loaded, Panel } from "../ui/parts";

export function rehearsalText({ rehearsal: last }: WholeVm): string {
  if (!last) return "never";
  const node = `${last.node_name || "a removed node"}${last.on_failover_node ? "" : ", not its failover node"}`;
  return joined(
    [
      `${when(last.at_ms)} on ${node}`,
      `${last.result}: ${last.text}`,
      last.is_estimate && "Its forecast outage counts this boot as an estimate.",
    ],
    "\n",
  );
}

function Screenshot({ name, atMs }: { name: string; atMs: number }) {
  const answer = useDetail<{ type: string; base64: string }>(["vm", "rehearsal-screen", name], { stamp: atMs });
  return (
    <Loaded answer={answer}>
      {({ type, base64 }) =>
        type === "image/png" ? (
          <img className="picture" src={`data:image/png;base64,${base64}`} alt={`Screen of ${name} in its rehearsal`} />
        ) : (
          <Hint>A browser cannot show this picture. Save it with clusterctl vm rehearsal-screen.</Hint>
        )
      }
    </Loaded>
  );
}

export function RehearsalScreen({ vm: { name, rehearsal: last } }: { vm: WholeVm }) {
  if (!last?.screenshot) return null;
  return (
    <Panel title="Screen in the last rehearsal">
      {hasRole("administrator") ? (
        <Screenshot name={name} atMs={last.at_ms} />
      ) : (
        <Hint>This requires the administrator role.</Hint>
      )}
    </Panel>
  );
}

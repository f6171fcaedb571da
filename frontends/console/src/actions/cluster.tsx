// SPDX-License-Identifier: GPL-2.0-or-later
// What can be done with the whole cluster.
import type { Operation } from "../api/activity";
import { type Input, command, report } from "../dialogs/inputs";
import { times } from "../forms/choices";
import { newVm } from "../forms/vm_new";
import { status } from "../lib/model";
import type { Action, Actions } from "../ui/actions";
import { Copyable, Notice } from "../ui/parts";

const REASON: Input = { id: "--reason", label: "Reason", help: "Other administrators see it." };
const lasting = (...words: string[]): Input => ({ id: "--for", label: "For", value: "1h", choices: times(...words) });

export const pauseBalancing = (): Action =>
  command("Pause balancing", "balance pause", [], { inputs: [lasting("1h", "4h", "24h", "7d", "30d"), REASON] });

export function clusterActions(): Actions {
  const { halt, disarm } = status().cluster ?? {};
  return [
    halt && command("Start cluster", "cluster start"),
    disarm && command("Resume fencing", "arm"),
    newVm(),
    command("Balance", "balance"),
    command("Consolidate", "consolidate"),
    report("Show headroom", "Where the VMs of each node would restart", "headroom"),
    command("Suspend fencing", "disarm", [], { inputs: [lasting("10m", "30m", "1h", "4h", "12h"), REASON] }),
    pauseBalancing(),
    command("Resume balancing", "balance resume"),
    command("Stop cluster", "cluster stop", [], {
      inputs: [
        {
          id: "--guests",
          label: "Guests",
          value: "shutdown",
          choices: [
            ["shutdown", "Shut them down"],
            ["save", "Save their memory"],
          ],
        },
        { id: "--deadline", label: "Deadline", choices: [["", "None"], ...times("2m", "5m", "10m", "30m")] },
      ],
    }),
  ];
}

export function cancelOperation({ id, kind, subject }: Operation): Action {
  const design = { title: `Cancel: ${subject}`, verb: "Cancel operation" };
  if (kind === "backup") return command("Cancel", "vm backup cancel", [subject], design);
  return kind === "drain"
    ? command("Cancel", "node resume", [subject], design)
    : command("Cancel", "operation cancel", [`${id}`], design);
}

export const addKey = (): Action =>
  command("Add key", "key add", [], {
    inputs: [
      { id: "name", label: "Name", example: "terraform", isNeeded: true },
      { id: "--role", label: "Role", value: "reader", choices: ["reader", "operator", "administrator"] },
      { id: "--for", label: "Valid for", value: "90d", choices: times("1d", "7d", "30d", "90d", "365d") },
      { id: "--from", label: "Only from these networks", type: "lines", example: "192.0.2.0/24" },
    ],
    result: ran => (
      <>
        <Notice tone="good">The key was added. Copy its secret now: it is not shown again.</Notice>
        <Copyable what="secret" text={(ran.result as { key: string }).key} />
      </>
    ),
  });

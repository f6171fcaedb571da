// SPDX-License-Identifier: GPL-2.0-or-later
// What can be done with a node, and the patching of all nodes.
import type { BriefNode, Maintenance, WholeNode } from "../api/cluster";
import type { Result } from "../api/commands";
import { type FormDesign, type Input, MORE, YES_NO, command, primary, report } from "../dialogs/inputs";
import { times } from "../forms/choices";
import { addFence } from "../forms/fence";
import { showHostDevices } from "../forms/host_devices";
import { ScheduleFields } from "../forms/schedule";
import { ask } from "../lib/daemon";
import { fenceWarning, model, namesOf } from "../lib/model";
import { go, path } from "../lib/route";
import type { Action, Actions } from "../ui/actions";

export const resumeNode = (text: string, name: string): Action =>
  command(text, "node resume", [name], {
    about: fenceWarning(name),
    inputs: [{ id: "--failback", label: "Bring its VMs back", type: "check", value: "yes" }],
  });

export const shutDown = ({ name, state }: BriefNode): Action =>
  command(
    "Shut down",
    "node shutdown",
    [name],
    { begins: true, fixed: ["--no-wait"] },
    state !== "up" && `${name} is not up.`,
  );

export const patchLog = (name: string): Action =>
  report<Result>("Show the log", `The last patching of ${name}`, "maintain log", [name], ({ text }) => (
    <pre>{text || "There is no output."}</pre>
  ));

async function settingsOf(name: string): Promise<FormDesign> {
  const node = await ask<WholeNode>({ do: "node", name });
  const yesNo = (id: string, label: string, isOn: boolean, group = ""): Input => ({
    id,
    label,
    group,
    choices: YES_NO,
    value: isOn ? "yes" : "no",
  });
  return {
    verb: "Save",
    needsChange: true,
    inputs: [
      yesNo("placement=", "It accepts new VMs", !node.drained),
      {
        id: "failure_domain=",
        label: "Failure domain",
        example: "rack1",
        help: "Nodes that can fail together",
        value: node.failure_domain,
      },
      { id: "address=", label: "Address for migrations", value: node.address },
      { id: "web=", label: "URL of its web console", help: "If browsers cannot reach it by its name", value: node.web },
      {
        id: "link=",
        label: "Corosync addresses",
        help: "One, or two with a comma",
        value: node.ring_links.join(),
        group: MORE,
      },
      yesNo("vote=", "It may vote", !node.no_vote, MORE),
      yesNo("witness=", "It is a witness, and runs no VMs", node.witness, MORE),
      yesNo("gone=", "It is gone for good", node.gone, MORE),
      {
        id: "ignore_hardware=",
        label: "Ignore faults of",
        type: "picks",
        choices: ["memory", "disk", "temperature", "power"],
        cleared: "none",
        value: node.ignore_hardware.join(),
        group: MORE,
      },
    ],
  };
}

/** The one thing that a node's card offers. */
export function nextForNode({ name, state, drained, witness, shut_down: isShutDown }: BriefNode): Actions {
  return [
    (isShutDown || ["off", "left"].includes(state)) && primary(command("Power on", "node power-on", [name])),
    !witness &&
      (state === "up" || drained) && {
        text: drained ? "Maintenance" : "Drain",
        run: () => go(path("nodes", name, "drain")),
      },
  ];
}

export function nodeActions(node: BriefNode): Actions {
  const { name } = node;
  const reboot = { title: `Reboot: ${name}`, begins: true, fixed: [`--nodes=${name}`, "--run=true", "--reboot=yes"] };
  return [
    ...nextForNode(node),
    node.quarantine && command("End quarantine", "node resume", [name]),
    report("What if it fails?", `If ${name} failed now`, "plan", ["restart", name]),
    command("Settings", "node set", [name], () => settingsOf(name)),
    command("Reboot", "maintain start", [], reboot, node.state !== "up" && `${name} is not up.`),
    shutDown(node),
    showHostDevices(name),
    addFence(name),
    command("Remove", "node remove", [name]),
  ];
}

export function patchNodes(): Action {
  const inputs: Input[] = [
    {
      id: "--reboot",
      label: "Reboot",
      choices: [
        ["", "If needed"],
        ["yes", "Always"],
        ["no", "Never"],
      ],
    },
    { id: "--soak", label: "Wait after the first node", choices: [["", "No"], ...times("30m", "2h", "24h", "72h")] },
    {
      id: "--at",
      label: "Start",
      field: bound => (
        <ScheduleFields
          label="Start"
          kinds={[
            ["never", "Now"],
            ["days", "On the next of these days"],
          ]}
          {...bound}
        />
      ),
    },
    {
      id: "--nodes",
      label: "Only these nodes, in this order",
      type: "picks",
      choices: namesOf(model.nodes),
      group: MORE,
    },
    { id: "--before", label: "Command before each drain", group: MORE },
    { id: "--after", label: "Command after each return", group: MORE },
    { id: "--parallel", label: "Nodes at a time", type: "number", example: "1", group: MORE },
  ];
  return command("Patch nodes", "maintain start", [], {
    begins: true,
    ways: {
      "Upgrade the packages with apt": { fixed: ["--packages"], inputs },
      "Run a command": {
        inputs: [{ id: "--run", label: "Command", help: "It runs as root on each node.", isNeeded: true }, ...inputs],
      },
    },
  });
}

export const isPatching = (run: Maintenance | null): boolean =>
  run !== null && !["done", "cancelled"].includes(run.state);

export function patchingActions(run: Maintenance | null): Actions {
  const control = (text: string, word: string, ...fixed: string[]) => command(text, `maintain ${word}`, [], { fixed });
  if (!run || !isPatching(run)) return [patchNodes()];
  return [
    run.state === "running" ? control("Pause", "pause") : control("Resume", "resume"),
    run.state === "running" && run.not_before_ms > 0 && control("Resume now", "resume", "--now"),
    run.state === "stopped" && control("Skip the node", "resume", "--skip"),
    control(run.power_off ? "Cancel the shutdown" : "Cancel patching", "cancel"),
  ];
}

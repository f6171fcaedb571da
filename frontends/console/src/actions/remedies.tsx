// SPDX-License-Identifier: GPL-2.0-or-later
// The commands that the cluster advises, as buttons. Each opens a view, or a dialog with its own forecast.
import type { Remedy } from "../api/records";
import { command } from "../dialogs/inputs";
import { dialogs } from "../dialogs/stack";
import { addFence } from "../forms/fence";
import { addNode } from "../forms/node_add";
import { openMigrate } from "../forms/vm_migrate";
import { addStore, addVolume } from "../forms/volume";
import { model, named } from "../lib/model";
import { go, path } from "../lib/route";
import { commandLine, joined, label, present } from "../lib/words";
import { type Action, Buttons } from "../ui/actions";
import { Notice, type Tone } from "../ui/parts";
import { backUp, enableClusterBackup, rehearse } from "./backup";

const show = (text: string, ...parts: string[]): Action => ({
  text,
  run() {
    dialogs.set([]);
    go(path(...parts));
  },
});

/** These commands have a view or a form of their own. */
const PLACES: Record<string, ((args: string[]) => Action) | undefined> = {
  "cluster backup enable": enableClusterBackup,
  "fence add": args => addFence(model.nodes.find(({ name }) => args.some(arg => arg.split("=")[0] === name))?.name),
  "fence list": () => show("Show fence devices", "nodes"),
  "maintain status": () => show("Show patching", "nodes"),
  "node drain": ([name]) => show(`Drain: ${name}`, "nodes", name, "drain"),
  "rule list": () => show("Show rules", "rules"),
  token: addNode,
  "vm backup now": ([name]) => backUp([name]),
  "vm console": ([name]) => show(`Serial console: ${name}`, "vms", name, "serial"),
  "vm edit": ([name]) => show(`Definition: ${name}`, "vms", name, "definition"),
  "vm migrate": ([name, node]) => ({
    text: `Migrate: ${name}`,
    words: "vm migrate",
    run: () => openMigrate(present([named(model.vms, name)]), named(model.nodes, node)?.name),
  }),
  "vm rehearse": ([name]) => rehearse(name),
  "vm snapshot list": ([name]) => show("Show snapshots", "vms", name, "snapshots"),
  "volume add": args => (args.includes("backups") ? addStore() : addVolume()),
};

/** Any other command is called by its last word. */
const VERBS: Record<string, string | undefined> = {
  arm: "Resume fencing",
  "balance resume": "Resume balancing",
  "cluster backup now": "Back up the cluster",
  "cluster start": "Start cluster",
  "maintain resume": "Resume patching",
  "replica resume": "Resume replication",
  "vm backup cancel": "Cancel backup",
  "vm cancel": "Cancel move",
  "vm stop": "Shut down",
  "volume online": "Bring online",
};

/** A command that lacks a value, and has no form to ask for it, has no action. */
export function actionOf({ command: line, needs }: Remedy): Action | undefined {
  const words = [3, 2, 1].map(n => line.slice(0, n).join(" ")).find(one => model.commands.has(one));
  if (!words) return undefined;
  const rest = line.slice(words.split(" ").length);
  // The form for a migration would choose the way by itself.
  const place = rest.includes("--quick") ? undefined : PLACES[words];
  if (place || needs.length) return place?.(rest);
  const dashes = rest.findIndex(word => word.startsWith("--"));
  const given = dashes < 0 ? rest : rest.slice(0, dashes);
  const verb = VERBS[words] ?? label(words.split(" ").at(-1) ?? "");
  return {
    ...command(verb, words, given, { fixed: rest.slice(given.length) }),
    text: joined([verb, given.join(" ")], ": "),
  };
}

export const Remedies = ({ of = [] }: { of?: Remedy[] }) =>
  of.map(remedy => {
    const [action, line] = [actionOf(remedy), commandLine(remedy.command)];
    return action ? <Buttons key={line} isQuiet of={[action]} /> : <code key={line}>{line}</code>;
  });

/** A sentence in a field of a record, with the remedies that stand beside it. */
export function Said<T extends object>({ tone, of, field }: { tone: Tone; of: T; field: keyof T & string }) {
  const remedies = (of as Record<string, Remedy[] | undefined>)[field === "text" ? "remedies" : `${field}_remedies`];
  return (
    <Notice tone={tone} actions={<Remedies of={remedies} />}>
      {of[field] as string}
    </Notice>
  );
}

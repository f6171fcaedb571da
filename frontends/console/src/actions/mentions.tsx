// SPDX-License-Identifier: GPL-2.0-or-later
// The cluster's sentences advise commands for a shell. The page puts a button in the place of each one that is listed here.
// A command with an option, or one that can destroy something, stays text.
import type { ReactNode } from "react";
import { command } from "../dialogs/inputs";
import { addFence } from "../forms/fence";
import { addNode } from "../forms/node_add";
import { openMigrate } from "../forms/vm_migrate";
import { addVolume } from "../forms/volume";
import { model, named } from "../lib/model";
import { present } from "../lib/words";
import { type Action, Buttons } from "../ui/actions";
import { backUp, enableClusterBackup } from "./backup";
import { show } from "./remedies";
import { explain } from "./vm";

type Maker = (name: string, words: string) => Action;

const run =
  (text: string): Maker =>
  (name, words) =>
    command(text, words, present([name]));
const vmTab =
  (text: string, tab: string): Maker =>
  name =>
    show(text, "vms", name, tab);

/** A last word in capitals stands for the name of a record. */
export const MENTIONS: Record<string, Maker> = {
  arm: run("Resume fencing"),
  "backup-policy list": () => show("Backups", "backups"),
  "balance resume": run("Resume balancing"),
  "cluster backup enable": enableClusterBackup,
  "cluster backup now": run("Back up the cluster"),
  "cluster start": run("Start cluster"),
  "fence add": () => addFence(),
  "fence list": () => show("Nodes", "nodes"),
  "incident list": () => show("Incidents", "incidents"),
  "key list": () => show("API keys", "settings", "access"),
  "maintain resume": run("Resume patching"),
  "maintain status": () => show("Updates and patching", "nodes"),
  "node add": addNode,
  "node drain NODE": name => show("Drain", "nodes", name, "drain"),
  "node list": () => show("Nodes", "nodes"),
  "node resume NODE": run("Resume"),
  "node show NODE": name => show("Node", "nodes", name),
  "notify list": () => show("Notifications", "settings", "notifications"),
  "peer list": () => show("Other sites", "backups", "sites"),
  "replica resume VM": run("Resume replication"),
  status: () => show("Overview"),
  survives: () => show("Overview"),
  validate: () => show("Validate", "validate"),
  "vm backup cancel VM": run("Cancel backup"),
  "vm backup now VM": name => backUp([name]),
  "vm cancel VM": run("Cancel move"),
  "vm console VM": vmTab("Serial console", "serial"),
  "vm disk list VM": vmTab("Hardware", "hardware"),
  "vm edit VM": vmTab("Definition", "definition"),
  "vm list": () => show("VMs", "vms"),
  "vm migrate VM": (name, words) => ({
    text: "Migrate",
    words,
    run: () => openMigrate(present([named(model.vms, name)])),
  }),
  "vm nic list VM": vmTab("Hardware", "hardware"),
  "vm resume VM": run("Resume"),
  "vm show VM": name => show("VM", "vms", name),
  "vm snapshot list VM": vmTab("Snapshots", "snapshots"),
  "vm start VM": run("Start"),
  "vm stop VM": run("Shut down"),
  "volume add": addVolume,
  "volume grow VOLUME": run("Grow"),
  "volume list": () => show("Storage", "volumes"),
  "volume online VOLUME": run("Bring online"),
  "volume show VOLUME": name => show("Volume", "volumes", name),
  "why vm VM": explain,
};

// A command ends at a punctuation mark, or at a word that continues the sentence.
const MENTION =
  /((?:\b[Rr]un )?clusterctl [\w. -]+?)(?=$|[,;:)\n]|\.(?:\s|$)| (?:and|or|to|for|first|shows|lists|says)(?![\w-]))/;
// Such advice is for another cluster, or needs more than the command that it names.
const NOT_HERE = /\bsite\b|(?:\bwith|\badd) --/;

/** The line is a command without the word clusterctl. */
export function actionOf(line: string): Action | undefined {
  const [, setting, value] = line.match(/^settings set ([\w.]+) (\w+)$/) ?? [];
  if (setting)
    return command(`Set ${setting} to ${value}`, "settings set", [setting, value], {
      title: "Change setting",
      verb: "Save",
    });
  if (Object.hasOwn(MENTIONS, line)) return /[A-Z]$/.test(line) ? undefined : MENTIONS[line]("", line);
  const [words, name] = line.split(/ (?=\S+$)/);
  const records: Record<string, { name: string }[]> = { VM: model.vms, NODE: model.nodes, VOLUME: model.volumes };
  const kind = Object.keys(records).find(one => MENTIONS[`${words} ${one}`] && named(records[one], name));
  const action = kind ? MENTIONS[`${words} ${kind}`](name, words) : undefined;
  return action && { ...action, text: `${action.text}: ${name}` };
}

export function splitMentions(text: string): (string | Action)[] {
  if (NOT_HERE.test(text)) return [text];
  return text.split(MENTION).flatMap((part, i) => {
    const [verb, line] = part.split("clusterctl ");
    const action = i % 2 === 1 && actionOf(line);
    return action ? [verb.replace("run", "choose").replace("Run", "Choose"), action] : part;
  });
}

export const withButtons = (text: string): ReactNode =>
  splitMentions(text).map((part, i) => (typeof part === "string" ? part : <Buttons key={i} isQuiet of={[part]} />));

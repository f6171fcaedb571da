// SPDX-License-Identifier: GPL-2.0-or-later
// The form of any command of clusterctl, made from its help. Only "All commands" offers these.
import type { Command, Option } from "../api/commands";
import { model, named, namesOf } from "../lib/model";
import { capital, joined, label } from "../lib/words";
import type { Action } from "../ui/actions";
import { type Input, MORE, openForm } from "./inputs";
import { Outcome } from "./outcome";

// The dialog sets these options itself, or they need a terminal or write a file.
const HIDDEN = [
  "plan",
  "yes",
  "ask-secret",
  "secret-stdin",
  "follow",
  "html",
  "snapshot",
  "print",
  "due",
  "if-due",
  "nagios",
  "output",
  "acknowledge",
];
const FEW_FIELDS = 4;

function inputOf(id: string, { name, value, help, kind, repeats, needed }: Option, words?: string[] | null): Input {
  const input = { id, label: label(name), help: capital(help), isNeeded: needed };
  if (value === null) return { ...input, type: "check" };
  if (repeats) return { ...input, type: "lines", help: capital(joined([help, "one per line"], "; ")), example: value };
  const choices = words?.length ? words : /^[a-z0-9-]+(\|[a-z0-9-]+)+$/.test(value) && value.split("|");
  if (choices) return { ...input, choices: [["", "–"], ...choices] };
  const records = { vm: model.vms, node: model.nodes, volume: model.volumes }[kind];
  return { ...input, example: value, offers: records && namesOf(records) };
}

function secretOf({ words }: Command): Input {
  const secret = { id: "secret", isSecret: true, type: "password" } as const;
  if (words.startsWith("notify"))
    return {
      ...secret,
      label: "Secrets",
      type: "lines",
      help: "url=…, token=… or user=NAME:PASSWORD, one per line; stored encrypted",
    };
  if (/^(cluster|vm backup)/.test(words))
    return { ...secret, id: "passphrase=", label: "Passphrase", isRepeated: /(enable|encrypt)$/.test(words) };
  return { ...secret, id: "password=", label: "Password", help: "If required; stored encrypted" };
}

function inputsOf(command: Command): Input[] {
  // An import asks only for some files, which its forecast names, so the answer is a field.
  const isAsked = (name: string) => ["vm import --yes", "vm clone --snapshot"].includes(`${command.words} --${name}`);
  const isOwn = ({ name }: Option) =>
    (HIDDEN.includes(name) && !isAsked(name)) || (name === "now" && !command.args.length);
  const args = command.args.flatMap(({ name, kind, count, words }) => {
    if (kind === "keys" && command.keys) return command.keys.map(key => inputOf(`${key.name}=`, key));
    const about = {
      kind,
      help: "",
      needed: ["one", "many"].includes(count),
      repeats: ["many", "some"].includes(count),
    };
    return inputOf(
      name,
      kind === "keys" ? { ...about, name: "parameters", value: name } : { ...about, name, value: "" },
      words,
    );
  });
  const options = command.options.filter(option => !isOwn(option)).map(option => inputOf(`--${option.name}`, option));
  const areMany = args.length + options.length > FEW_FIELDS;
  return [
    ...args,
    ...(named(command.options, "secret-stdin") ? [secretOf(command)] : []),
    ...options.map(input => (areMany && !input.isNeeded ? { ...input, group: MORE } : input)),
  ];
}

export function anyCommand(command: Command): Action {
  const { words, role, changes } = command;
  const run = () =>
    openForm(capital(command.brief), words, [], {
      verb: role === "reader" ? "Show" : label(words.replace(/.* /, "")),
      about: command.help,
      inputs: inputsOf(command),
      result:
        !changes || ["key add", "token"].includes(words)
          ? ran => <Outcome ran={ran} tone="good" withDocument />
          : undefined,
    });
  return { text: words, words, run };
}

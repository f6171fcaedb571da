// SPDX-License-Identifier: GPL-2.0-or-later
// A task is what a dialog's button does, with its forecast and the same for a shell.
import type { Options, Ran } from "../api/commands";
import type { VmSpec } from "../api/vm";
import { run } from "../lib/daemon";
import { model, named } from "../lib/model";
import { type Maybe, commandLine, present, quoted } from "../lib/words";
import { effectOf } from "./effects";
import { riskOf } from "./risks";

const APPLY_LEVEL = 3;

export interface Task {
  go(): Promise<Ran>;
  plan?(): Promise<Ran>;
  /** What would happen, where no plan tells it. */
  effect?(): Promise<string>;
  /** The user must type this name first. */
  name?: string;
  danger?: boolean;
  line?: string;
}

function byNames(options: string[]): Options {
  const found: Options = {};
  for (const [name, value] of options.map(word => word.slice(2).split(/=(.*)/)))
    found[name] = name in found ? `${found[name]}, ${value}` : (value ?? true);
  return found;
}

export function commandTask(words: string, someOptions: Maybe<string>[], args: string[], input?: string): Task {
  const options = present(someOptions);
  const given = byNames(options);
  const { name, danger, yes } = riskOf(words, args, given);
  const dashes = args.some(word => /^-./.test(word)) ? ["--"] : [];
  const line = (...more: string[]) => [...words.split(" "), ...options, ...more, ...dashes, ...args];
  const now = ["balance", "consolidate"].includes(words) ? ["--now"] : [];
  const task = {
    name,
    danger,
    line: commandLine(line(...now)),
    effect: () => effectOf(words, args, given),
    go: () => run(line(...now, ...yes), input),
  };
  // Only a warm import has a plan. For the others, --print reads the source and lists the changes.
  if (words === "vm import" && !given.warm)
    return {
      ...task,
      plan: () => run(line("--print")).then(ran => (ran.result?.xml ? { ...ran, result: null } : ran)),
    };
  return named(model.commands.get(words)?.options ?? [], "plan")
    ? { ...task, plan: () => run(line("--plan"), input) }
    : task;
}

/** Secrets are lines of the form key=value. They travel on the standard input, never in the arguments. */
export function secretTask(words: string, options: Maybe<string>[], args: string[], secrets: string[]): Task {
  if (!secrets.length) return commandTask(words, options, args);
  return commandTask(words, [...options, "--secret-stdin"], args, `${secrets.join("\n")}\n`);
}

/** An upgraded cluster refuses `vm apply` until its feature level has been raised. */
export const whyNoApply = (): string | false =>
  (model.status?.cluster?.feature_level ?? 0) < APPLY_LEVEL &&
  `This needs feature level ${APPLY_LEVEL}. Until you raise it, use vm add, vm set, vm disk and vm nic under Settings > All commands.`;

export function applyTask(name: string, spec: Partial<VmSpec>, options: Maybe<string>[]): Task {
  const input = JSON.stringify({ spec });
  const task = commandTask("vm apply", options, [name, "-"], input);
  // These texts may contain passwords, which must not end up in a shell's history.
  const shown = JSON.stringify({ spec }, (key, value) =>
    value && ["user_data", "network_config"].includes(key) ? "HIDDEN-BY-CLUSTERD" : value,
  );
  return { ...task, line: `${task.line} <<<${quoted(shown)}` };
}

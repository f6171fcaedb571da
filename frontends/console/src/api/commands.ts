// SPDX-License-Identifier: GPL-2.0-or-later
// The commands of clusterctl, as the relay describes and runs them.
import type { Right, Role } from "./cluster";
import type { Remedy } from "./records";

export interface Option {
  name: string;
  /** The value is null for a switch. */
  value: string | null;
  help: string;
  kind: string;
  repeats?: boolean;
  needed?: boolean;
}

export interface Command {
  words: string;
  brief: string;
  help: string;
  role: Role;
  plan_role: Role;
  right?: Right | "none";
  remote: boolean;
  changes: boolean;
  args: { name: string; kind: string; count: "one" | "optional" | "some" | "many"; words: string[] | null }[];
  options: Option[];
  keys: Option[] | null;
}

/** The given options of a command by their names: true for a switch, else the values with commas. */
export type Options = Record<string, string | true | undefined>;

export interface Move {
  vm: string;
  from: string;
  to: string;
  kind: string;
  reason: string;
  how?: string;
  about_ms?: number;
}

export interface Refusal {
  code: string;
  text: string;
  field?: string;
  consequences?: Consequence[];
  remedies?: Remedy[];
}

export interface Consequence {
  /** The page counts a refusal among them, as the worst. */
  severity: "refusal" | "loss" | "outage" | "warning" | "note" | "detail";
  text: string;
  time_ms?: number;
  remedies?: Remedy[];
}

export interface SpecChange {
  field: string;
  from: unknown;
  to: unknown;
  when: "now" | "next-start";
}

/** The members that the results of many commands have in common. */
export interface Result {
  error?: Refusal;
  text?: string;
  forecast?: string;
  warnings?: string[];
  consequences?: Consequence[];
  operation?: { text: string };
  node?: string;
  xml?: string;
  moves?: Move[];
  unplaced?: { vm: string; why: string }[];
  left?: string[];
  broken?: string[];
  about_ms?: number;
  partly?: boolean;
  created?: boolean;
  changes?: SpecChange[];
}

/** The answer to the verb "run". A command for several VMs has an array of these as its result. */
export interface Ran {
  exit: number;
  result: Result | null;
  said: string;
}

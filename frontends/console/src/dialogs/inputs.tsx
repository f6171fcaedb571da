// SPDX-License-Identifier: GPL-2.0-or-later
// A form that is described by a list of inputs, each of which becomes a word of a command.
import { Fragment, type ReactNode } from "react";
import type { Ran } from "../api/commands";
import { ONCE, useDetail } from "../lib/detail";
import { model } from "../lib/model";
import { type Maybe, grouped, present, split } from "../lib/words";
import type { Action } from "../ui/actions";
import { Amount, type Bound, Check, Choice, type Choices, Fields, Lines, Picks, Text, binder } from "../ui/fields";
import { Folded, Hint, Loaded } from "../ui/parts";
import { Outcome } from "./outcome";
import { type Manner, openDialog } from "./stack";
import { type Task, secretTask } from "./task";

const LEAVES = /^(vm (start|stop|reboot|pause|resume|backup now|disk move)|node resume|balance|consolidate)$/;
const SELECTION = /[,=*?[]/;
export const MORE = "More options";
export const YES_NO: Choices = [
  ["yes", "Yes"],
  ["no", "No"],
];

export interface Input {
  /** The id is "--option", "key=", or any other name for an argument. */
  id: string;
  label: string;
  help?: string;
  example?: string;
  /** Each line of "lines" is a word of its own, except for a key, and "picks" are joined by commas. */
  type?: "check" | "number" | "password" | "lines" | "picks";
  choices?: Choices;
  offers?: string[];
  unit?: string;
  /** The value when the form opens. A ticked box has "yes". A key is sent only if it differs from this. */
  value?: string;
  /** A key that was emptied gets this value. */
  cleared?: string;
  isNeeded?: boolean;
  isSecret?: boolean;
  /** A new passphrase is typed twice, because a typing error would only show when it is needed. */
  isRepeated?: boolean;
  /** The title of the folded section that has this input. */
  group?: string;
  toWord?(text: string): string;
  /** With `form`, a field can read and fill in the others. */
  field?(bound: Bound<string>, form?: Bound<Record<string, string>>): ReactNode;
}

/** One use of a command, with only the fields that it takes. */
export interface Way {
  about?: string;
  inputs?: Maybe<Input>[];
  /** The command always gets these options. */
  fixed?: Maybe<string>[];
  /** The command makes no sense until a field has changed. */
  needsChange?: boolean;
}

type Values = Record<string, string>;

/** With `ways`, the user first chooses one by its title. */
export type FormDesign = Way & Partial<Manner<Values>> & { ways?: Record<string, Way> };

export function InputField({
  input,
  value,
  onChange,
  member,
  form,
}: Bound<string> & { input: Input; form?: Bound<Values> }) {
  const { label, help, example, type, choices, offers, unit } = input;
  const props = { label, help, value, onChange, member };
  if (input.field) return input.field({ value, onChange }, form);
  switch (type) {
    case "check":
      return <Check {...props} value={Boolean(value)} onChange={isOn => onChange(isOn ? "yes" : "")} />;
    case "lines":
      return <Lines {...props} example={example} />;
    case "picks":
      return (
        <Picks {...props} choices={choices ?? []} value={split(value)} onChange={picked => onChange(picked.join())} />
      );
    case "number":
      return (
        <Amount
          {...props}
          unit={unit}
          example={example}
          value={value ? Number(value) : null}
          onChange={n => onChange(`${n ?? ""}`)}
        />
      );
    default:
      return choices ? (
        <Choice {...props} choices={choices} />
      ) : (
        <Text {...props} type={type} example={example} offers={offers} />
      );
  }
}

const valueOf = (input: Input, values: Values) => values[input.id] ?? input.value ?? "";
const repetitionOf = (input: Input): Input => ({ ...input, id: `again ${input.id}`, label: `${input.label} again` });
const isOption = (input: Input) => input.id.startsWith("--");
const isKey = (input: Input) => input.id.endsWith("=");

export function Inputs({ inputs, ...bound }: Bound<Values> & { inputs: Input[] }) {
  const bind = binder(bound);
  const field = (input: Input) => (
    <InputField key={input.id} input={input} form={bound} {...bind(input.id)} value={valueOf(input, bound.value)} />
  );
  return [...grouped(inputs, input => [input.group ?? ""])]
    .sort(([a], [b]) => Number(!b) - Number(!a))
    .map(([title, group]) => {
      const fields = (
        <Fields>{group.flatMap(input => (input.isRepeated ? [input, repetitionOf(input)] : input)).map(field)}</Fields>
      );
      return title ? (
        <Folded key={title} title={title}>
          {fields}
        </Folded>
      ) : (
        <Fragment key="">{fields}</Fragment>
      );
    });
}

export function wordsOf(input: Input, values: Values): string[] {
  const text = input.isSecret ? valueOf(input, values) : valueOf(input, values).trim();
  const word = (one: string) => input.toWord?.(one) ?? one;
  if (isKey(input))
    return text === (input.value ?? "").trim() ? [] : [input.id + (text ? word(text) : (input.cleared ?? ""))];
  if (input.type === "check") return text ? [input.id] : [];
  return (input.type === "lines" ? split(text, /\n/) : present([text])).map(
    one => (isOption(input) ? `${input.id}=` : "") + word(one),
  );
}

export function inputsTask(words: string, given: string[], way: Way, values: Values): Task | string {
  const inputs = present(way.inputs ?? []);
  const collect = (some: Input[]) => some.flatMap(input => wordsOf(input, values));
  const args = inputs.filter(input => !isOption(input) && !input.isSecret);
  // An empty argument before a filled one would give that one its place.
  const isGap = (input: Input) =>
    args.includes(input) && !isKey(input) && collect(args.slice(args.indexOf(input))).length > 0;
  const missing = inputs.filter(input => (input.isNeeded || isGap(input)) && !valueOf(input, values).trim());
  if (missing.length) return `Still needed: ${missing.map(input => input.label).join(", ")}.`;
  if (inputs.some(input => input.isRepeated && valueOf(input, values) !== valueOf(repetitionOf(input), values)))
    return "Enter the same passphrase twice.";
  if (way.needsChange && inputs.every(input => valueOf(input, values) === (input.value ?? "")))
    return "No changes yet.";
  const options = [...(way.fixed ?? []), ...collect(inputs.filter(isOption))];
  const task = secretTask(
    words,
    options,
    [...given, ...collect(args)],
    collect(inputs.filter(input => input.isSecret)),
  );
  if (SELECTION.test(task.name ?? "")) return "Enter only one name: each must be confirmed separately.";
  const placeOf = (field: string) => model.commands.get(words)?.args.findIndex(({ name }) => name === field) ?? -1;
  return {
    ...task,
    memberOf: field =>
      (inputs.find(({ id }) => [field, `${field}=`].includes(id)) ?? args[placeOf(field) - given.length])?.id,
  };
}

/** Opens the dialog of a command. The form does not ask for the arguments that are `given`. */
export function openForm(text: string, words: string, given: string[], design: FormDesign = {}): void {
  const titles = Object.keys(design.ways ?? {});
  const wayOf = (values: Values) => design.ways?.[values.way] ?? design;
  openDialog<Values>({
    title: given.length ? `${text}: ${given.join(", ")}` : text,
    verb: text,
    leaves: LEAVES.test(words),
    ...design,
    values: { way: titles[0] },
    form: bound => (
      <>
        {titles.length > 1 && <Choice label="How" choices={titles} {...binder(bound)("way")} />}
        <Hint>{wayOf(bound.value).about}</Hint>
        <Inputs inputs={present(wayOf(bound.value).inputs ?? [])} {...bound} />
      </>
    ),
    task: values => inputsTask(words, given, wayOf(values), values),
  });
}

/** The action that opens such a dialog. A design that is a function may first ask the cluster for the present values. */
export function command(
  text: string,
  words: string,
  given: string[] = [],
  design: FormDesign | (() => Promise<FormDesign>) = {},
  unless?: Action["unless"],
): Action {
  return {
    text,
    words,
    vms: given.length > 0 ? given[0].split(",") : [""],
    unless,
    run: async () => openForm(text, words, given, typeof design === "function" ? await design() : design),
  };
}

export const primary = (action: Action): Action => ({ ...action, isPrimary: true });

function Answered<T>({ args, show }: { args: string[]; show?(result: T): ReactNode }) {
  return (
    <Loaded answer={useDetail<Ran>({ do: "run", args }, { stamp: ONCE })}>
      {ran =>
        show && ran.result && !ran.result.error ? show(ran.result as T) : <Outcome ran={ran} tone="busy" withDocument />
      }
    </Loaded>
  );
}

/** The action for a command that only reads. It shows the answer at once. */
export function report<T>(
  text: string,
  title: string,
  words: string,
  given: string[] = [],
  show?: (result: T) => ReactNode,
): Action {
  return {
    text,
    words,
    run: () => openDialog({ title, body: () => <Answered args={[...words.split(" "), "--", ...given]} show={show} /> }),
  };
}

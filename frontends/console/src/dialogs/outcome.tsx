// SPDX-License-Identifier: GPL-2.0-or-later
// Shows what a command has answered: its consequences with the worst first, and its tables.
import type { ReactNode } from "react";
import { Remedies, Said } from "../actions/remedies";
import type { Consequence, Move, Ran, SpecChange } from "../api/commands";
import { fenceWarning } from "../lib/model";
import { bytes, duration, joined, label, mib, present, split, when } from "../lib/words";
import { Badge, Facts, Folded, Notice, type Tone } from "../ui/parts";
import { DataTable } from "../ui/table";

const WAYS: Record<string, string> = {
  live: "live migration",
  quick: "paused during the move",
  stop: "shut down, then started",
  start: "restarted",
  save: "saved until there is room (yield=yes)",
};
const FIELDS: Record<string, string> = {
  vcpus: "Virtual CPUs",
  disks: "Disk",
  nics: "Network card",
  boot: "Boot order",
};
// A larger number of milliseconds is a date.
const LONGEST_MS = 1e12;

const SEVERITIES = ["refusal", "loss", "outage", "warning", "note", "detail"];

const rank = ({ severity }: Consequence) => SEVERITIES.indexOf(severity);
export const isGrave = (one: Consequence): boolean => rank(one) < SEVERITIES.indexOf("note");
export const worstFirst = (all: Consequence[]): Consequence[] => [...all].sort((a, b) => rank(a) - rank(b));

const asNote = (text: string): Consequence => ({ severity: "note", text });

/** A command whose result is a list, or which has none, has only its messages. */
function untyped({ result, said }: Ran): Consequence[] {
  const warnings = present(result?.warnings ?? []).filter(text => typeof text === "string");
  const known = present([result?.error?.text, ...warnings]);
  const lines = split(said, /\n/).filter(line => !known.some(text => line.includes(text) || text.includes(line)));
  return [...warnings.map(text => ({ severity: "warning" as const, text })), ...lines.map(asNote)];
}

const turnsOf = ({ result }: Ran): (Ran & { name: string })[] =>
  Array.isArray(result) ? result.filter(turn => turn?.exit !== undefined) : [];

/** All that a command has told, the worst first. */
export function consequencesOf(ran: Ran): Consequence[] {
  const { error, consequences = error?.consequences, text, forecast, operation } = ran.result ?? {};
  const ofTurns = turnsOf(ran).flatMap(turn =>
    consequencesOf({ ...turn, said: turn.exit === null ? "not tried" : "" }).map(one => ({
      ...one,
      text: `${turn.name}: ${one.text}`,
    })),
  );
  const own = turnsOf(ran).length ? ofTurns : (consequences ?? untyped(ran));
  const isUntold =
    typeof text === "string" && forecast === undefined && !operation && !own.some(one => one.text.includes(text));
  return worstFirst(
    present([error && { ...error, severity: "refusal" as const }, isUntold && text && asNote(text), ...own]),
  );
}

const textsOf = (all: Consequence[], severity: string) =>
  all.filter(one => one.severity === severity).map(one => one.text);

export function Consequences({ of, tone }: { of: Consequence[]; tone: Tone }) {
  const details = textsOf(of, "detail");
  return (
    <>
      {of.filter(isGrave).map((one, i) => (
        <Said key={i} tone={one.severity === "refusal" ? "bad" : "warn"} of={one} field="text" />
      ))}
      <Notice tone={tone}>{textsOf(of, "note").join("\n")}</Notice>
      {details.length > 0 && (
        <Folded title="Details">
          <pre>{details.join("\n")}</pre>
        </Folded>
      )}
    </>
  );
}

const wayOf = ({ how, kind, reason }: Move): string =>
  !how && reason === "gives-way" ? "shut down to give way (yield=yes)" : (WAYS[how ?? kind] ?? kind);

export const Moves = ({ moves }: { moves: Move[] }) => (
  <DataTable
    name="Planned moves"
    rows={moves}
    keyOf={move => `${move.vm} ${move.to}`}
    empty="No VM would move."
    columns={[
      { title: "VM", cell: move => move.vm },
      { title: "From", cell: move => move.from },
      {
        title: "To",
        cell: move => (
          <>
            {move.to} {fenceWarning(move.to) && <Badge tone="warn" text="cannot be fenced" />}
          </>
        ),
      },
      { title: "How", cell: wayOf },
      moves.some(move => move.about_ms) && {
        title: "Duration",
        cell: move => (move.about_ms ? `about ${duration(move.about_ms)}` : ""),
      },
    ]}
  />
);

const titleOf = (name: string) => FIELDS[name] ?? label(name.replace(/_(ms|mib|bytes)$/, ""));

function scalar(value: unknown, name: string): string {
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (typeof value !== "number") return String(value ?? "");
  if (name.endsWith("_ms")) return value > LONGEST_MS ? when(value) : value > 0 ? duration(value) : "";
  if (name.endsWith("_mib")) return mib(value);
  return name.endsWith("bytes") ? bytes(value) : String(value);
}

/** Any JSON, for the commands that have no view of their own. */
export function anyValue(value: unknown, name = ""): ReactNode {
  if (Array.isArray(value) && name === "moves") return <Moves moves={value} />;
  if (Array.isArray(value))
    return (
      value.length > 0 &&
      value.map((item, i) => (
        <div key={i} className="item">
          {anyValue(item)}
        </div>
      ))
    );
  if (!value || typeof value !== "object") return scalar(value, name);
  const members = Object.entries(value).filter(([key]) => !/(^|_)(message|args|remedies|consequences)$/.test(key));
  return <Facts of={Object.fromEntries(members.map(([key, item]) => [titleOf(key), anyValue(item, key)]))} />;
}

function brief(value: unknown, name: string): string {
  if (Array.isArray(value)) return value.join(", ") || "none";
  if (!value || typeof value !== "object") return scalar(value, name) || "none";
  const members = Object.entries(value).filter(([key, item]) => item && !["target", "mac", "link"].includes(key));
  return joined(members.map(([key, item]) => `${titleOf(key).toLowerCase()} ${brief(item, key)}`));
}

/** "disks.vda.size_mib" becomes "Disk vda: Size". */
function fieldTitle(field: string): string {
  const [first, key, member] = field.split(".");
  return joined([joined([titleOf(first), key], " "), member && titleOf(member)], ": ");
}

const Changes = ({ changes }: { changes: SpecChange[] }) => (
  <DataTable
    name="Changes"
    rows={changes}
    keyOf={change => change.field}
    columns={[
      { title: "What", cell: change => fieldTitle(change.field) },
      {
        title: "Change",
        cell: ({ field, from, to }) => (
          <>
            {brief(from, field)} → <strong>{brief(to, field)}</strong>
          </>
        ),
      },
      {
        title: "When",
        cell: change => (change.when === "now" ? "now" : <Badge tone="busy" text="at the next start" />),
      },
    ]}
  />
);

interface Shown {
  ran: Ran;
  tone: Tone;
  withDocument?: boolean;
  /** These consequences are known from elsewhere. */
  more?: Consequence[];
}

export function Outcome({ ran, tone, withDocument, more = [] }: Shown) {
  const told = worstFirst([...more, ...consequencesOf(ran)]);
  const { moves, unplaced, changes, created, error, consequences } = ran.result ?? {};
  const hasChanges = created === false && Boolean(changes?.length);
  return (
    <>
      <Consequences of={hasChanges ? told.filter(isGrave) : told} tone={ran.exit && !error ? "bad" : tone} />
      {changes && hasChanges && <Changes changes={changes} />}
      {moves && <Moves moves={moves} />}
      {moves &&
        unplaced?.map(({ vm, why }) => (
          <Notice key={vm} tone="warn">
            {vm} cannot be placed: {why}
          </Notice>
        ))}
      {!moves && !error && (withDocument || !(told.length || consequences)) && anyValue(ran.result)}
    </>
  );
}

/** The body of a note about a command that has ended. Its steps are in the log. */
export function Summary({ ran }: { ran: Ran }) {
  const told = consequencesOf(ran);
  const others = told.filter(one => !["refusal", "warning"].includes(one.severity));
  const results = turnsOf(ran).length;
  // The last lines of a command for several VMs would make the others look skipped.
  const brief = results > 1 ? [`The log has all ${results} results.`] : textsOf(told, "note").slice(-2);
  // The reason for a failure may be in any line.
  const last = ran.exit ? others.map(one => one.text) : brief;
  return (
    <>
      {told
        .filter(one => !others.includes(one))
        .map((one, i) => (
          <p key={i}>
            <strong>{one.text}</strong> <Remedies of={one.remedies} />
          </p>
        ))}
      {last.join("\n")}
      {others.length > last.length && (
        <Folded title="Log">
          <pre>{others.map(one => one.text).join("\n")}</pre>
        </Folded>
      )}
    </>
  );
}

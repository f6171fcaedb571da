// SPDX-License-Identifier: GPL-2.0-or-later
// Shows what a command has answered: warnings first, then its sentences and tables.
import type { ReactNode } from "react";
import type { Move, Ran, Result, SpecChange } from "../api/commands";
import { fenceWarning } from "../lib/model";
import { bytes, duration, joined, label, mib, split, when } from "../lib/words";
import { Badge, Facts, Folded, Notice, type Tone } from "../ui/parts";
import { DataTable } from "../ui/table";

const WAYS: Record<string, string> = {
  live: "live migration",
  quick: "paused during the move",
  stop: "shut down, then started",
  start: "restarted",
};
const FIELDS: Record<string, string> = {
  vcpus: "Virtual CPUs",
  disks: "Disk",
  nics: "Network card",
  boot: "Boot order",
};
// A larger number of milliseconds is a date.
const LONGEST_MS = 1e12;

const resultsOf = ({ result }: Ran): (Result | null)[] =>
  Array.isArray(result) ? result.map((turn: Ran) => turn?.result) : [result];

export function sentences(ran: Ran): string {
  const texts = resultsOf(ran).flatMap(one => [
    one?.error?.text,
    one?.operation ? !ran.said && one.operation.text : one?.text,
    ...(one?.warnings ?? []),
  ]);
  const unsaid = texts.filter(text => typeof text === "string" && !ran.said.includes(text));
  return joined([...unsaid, ran.said.replace(/^clusterctl: /gm, "").trim()], "\n").replaceAll(
    "the answer would be: ",
    "",
  );
}

/** The lines of an answer, with the warnings apart. */
export function linesOf(ran: Ran): { warnings: string[]; others: string[] } {
  const known = resultsOf(ran).flatMap(one => one?.warnings ?? []);
  const isWarning = (line: string) => /^warning: /i.test(line) || known.some(text => line.includes(text));
  const lines = split(sentences(ran), /\n/);
  return {
    warnings: lines.filter(isWarning).map(line => line.replace(/^warning: /i, "")),
    others: lines.filter(
      line =>
        !isWarning(line) &&
        (Array.isArray(ran.result) || lines.length === 1 || line !== "the cluster would accept this"),
    ),
  };
}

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
      { title: "How", cell: move => WAYS[move.how ?? move.kind] ?? move.kind },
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
  const members = Object.entries(value).filter(([key]) => !/(^|_)(message|args)$/.test(key));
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

export function Outcome({ ran, tone, withDocument }: { ran: Ran; tone: Tone; withDocument?: boolean }) {
  const { warnings, others } = linesOf(ran);
  const { moves, unplaced, changes, created, error } = ran.result ?? {};
  const hasChanges = created === false && Boolean(changes?.length);
  return (
    <>
      <Notice tone="warn">{warnings.join("\n")}</Notice>
      {changes && hasChanges ? (
        <Changes changes={changes} />
      ) : (
        <Notice tone={ran.exit ? "bad" : tone}>{others.join("\n")}</Notice>
      )}
      {moves && <Moves moves={moves} />}
      {moves &&
        unplaced?.map(({ vm, why }) => (
          <Notice key={vm} tone="warn">
            {vm} cannot be placed: {why}
          </Notice>
        ))}
      {!moves && !error && (withDocument || !sentences(ran)) && anyValue(ran.result)}
    </>
  );
}

/** The body of a note about a success. The steps and the advice for a shell are in its log. */
export function Summary({ ran }: { ran: Ran }) {
  const { warnings, others } = linesOf(ran);
  const results = resultsOf(ran).length;
  // The last lines of a command for several VMs would make the others look skipped.
  const last =
    results > 1
      ? [`The log has all ${results} results.`]
      : others.filter(line => !line.includes("clusterctl ")).slice(-2);
  return (
    <>
      {warnings.length > 0 && (
        <p>
          <strong>{warnings.join("\n")}</strong>
        </p>
      )}
      {last.join("\n")}
      {others.length > last.length && (
        <Folded title="Log">
          <pre>{others.join("\n")}</pre>
        </Folded>
      )}
    </>
  );
}

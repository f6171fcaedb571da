// SPDX-License-Identifier: GPL-2.0-or-later
// Shows what a command has answered: in its dialog, or as a note in the corner once that is closed.
import { h, redraw } from "../lib/dom.js";
import { fenceWarning } from "../lib/model.js";
import { badge, button, facts, notice, table } from "../lib/parts.js";
import { bytes, duration, label, mib, when } from "../lib/words.js";

const WAYS = { live: "live migration", quick: "paused during the move", stop: "shut down, then started", start: "restarted" };
const NOTE_MS = 8000;
// A larger number of milliseconds is a date.
const LONGEST_MS = 1e12;

/** @param {Ran} ran */
export function sentences({ result, said }) {
  const results = Array.isArray(result) ? result.map(turn => turn?.result) : [result];
  const texts = results.flatMap(one =>
    [one?.error?.text, one?.operation ? !said && one.operation.text : one?.text, ...one?.warnings ?? []]);
  return [...texts.filter(text => typeof text === "string" && !said.includes(text)), said.replace(/^clusterctl: /gm, "").trim()]
    .filter(Boolean).join("\n");
}

export const moves = plan => table(plan.moves, {
  VM: move => move.vm,
  From: move => move.from,
  To: move => [move.to, fenceWarning(move.to) && [" ", badge("cannot be fenced", "warn")]],
  How: move => WAYS[move.how ?? move.kind] ?? move.kind,
  ...plan.about_ms ? { Duration: move => move.about_ms > 0 && `about ${duration(move.about_ms)}` } : {},
}, "No VM would move.");

/** Any JSON, for the commands that have no view of their own. */
export function anyValue(value, name = "") {
  if (name === "moves") return moves({ moves: value });
  if (Array.isArray(value)) return value.length > 0 && value.map(item => h("div.item", anyValue(item)));
  if (value && typeof value === "object")
    return facts(Object.fromEntries(Object.entries(value).filter(([key]) => !/(^|_)(message|args)$/.test(key))
      .map(([key, item]) => [label(key.replace(/_(ms|mib|bytes)$/, "")), anyValue(item, key)])));
  if (typeof value === "boolean") return value ? "yes" : "no";
  if (name.endsWith("_ms")) return value > LONGEST_MS ? when(value) : value > 0 && duration(value);
  if (name.endsWith("_mib")) return mib(value);
  return name.endsWith("bytes") ? bytes(value) : String(value ?? "");
}

/** @param {Ran} ran */
export function outcome(ran, tone, withDocument = false) {
  const text = sentences(ran);
  const { result } = ran;
  return [text && notice(ran.exit ? "bad" : tone, text),
    result?.moves ? [moves(result), result.unplaced?.map(({ vm, why }) => notice("warn", `${vm} cannot be placed: ${why}`))]
      : (withDocument || !text) && !result?.error && anyValue(result)];
}

const notes = new Map();
let lastNote = 0;

function dismiss(id) {
  notes.delete(id);
  redraw();
}

/** Adds or replaces a note. Failures stay until they are dismissed. */
export function note(tone, title, text = /** @type {any} */ (""), id = ++lastNote) {
  notes.set(id, { tone, title, text });
  if (tone === "good" || tone === "idle") setTimeout(() => dismiss(id), NOTE_MS);
  redraw();
  return id;
}

export const notesView = () => h("div.notes", { role: "log", "aria-label": "Results" }, [...notes].map(([id, { tone, title, text }]) =>
  h("div", { key: id }, notice(tone, [h("strong", title), h("div", text)],
    button("×", () => dismiss(id), { "aria-label": "Dismiss", class: "plain" })))));

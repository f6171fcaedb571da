// SPDX-License-Identifier: GPL-2.0-or-later
// The one dialog that every change goes through: a form, what would come of it, and a button with a verb.
import { run } from "../lib/daemon.js";
import { h, redraw } from "../lib/dom.js";
import { model, refresh } from "../lib/model.js";
import { button, hint, notice } from "../lib/parts.js";
import { commandLine } from "../lib/words.js";
import { note, outcome, sentences } from "./outcome.js";

const TYPING_MS = 400;

/**
 * @typedef {object} Task
 * @property {() => Promise<Ran>} go
 * @property {() => Promise<Ran>} [plan]
 * @property {string} [line] the same for a shell
 *
 * @typedef {object} Design
 * @property {string} title
 * @property {string} verb
 * @property {Record<string, any>} values what the fields hold
 * @property {(values: any) => any} form
 * @property {(values: any) => Task | string} task or a sentence about what is missing
 * @property {boolean} [danger]
 * @property {boolean} [leaves] it closes at once, because the page shows the progress
 * @property {boolean} [stays] it shows the answer until it is closed
 * @property {() => void} [after] follows a success
 */

/** @type {(Design & {key: number, edits: number, busy?: boolean, noteId?: number, planned?: Ran, ran?: Ran}) | null} */
let shown = null;
let lastKey = 0;
// Plans take turns: that of a move measures the guest, which is busy meanwhile.
let planning = Promise.resolve();

/** @returns {Task} */
export function commandTask(words, options, args, input = /** @type {string | undefined} */ (undefined)) {
  const has = name => model.commands.get(words).options.some(option => option.name === name && !option.value);
  const dashes = args.some(word => word.startsWith("-")) ? ["--"] : [];
  const line = (...more) => [...words.split(" "), ...options, ...more, ...dashes, ...args];
  const now = ["balance", "consolidate"].includes(words) ? ["--now"] : [];
  // For these two, --yes would vouch that a VM runs nowhere else, or switch off a guard.
  const confirms = has("yes") && !["accept", "import"].includes(line()[1]);
  return {
    line: commandLine(line(...now)),
    plan: has("plan") ? () => run(line("--plan"), input) : undefined,
    go: () => run(line(...now, ...confirms ? ["--yes"] : []), input),
  };
}

/** Two tasks with plans as one. The second follows only a success of the first. */
export function inTurn(first, second) {
  const both = step => async () => {
    const one = await first[step]();
    if (one.exit) return one;
    const other = await second[step]();
    return { ...other, said: one.said + other.said };
  };
  return { line: `${first.line} && ${second.line}`, plan: both("plan"), go: both("go") };
}

const asFailure = error => ({ exit: 1, result: null, said: error.message });
// A plan for several VMs also ends with 1 if only some of them can go ahead.
const isRefused = ({ exit, result }) => exit !== 0 && !(result?.moves || Array.isArray(result) && result.some(turn => turn.exit === 0));

function plan(dialog, delayMs) {
  const edits = ++dialog.edits;
  const isLatest = () => dialog === shown && edits === dialog.edits;
  dialog.planned = dialog.ran = undefined;
  redraw();
  const ask = async () => {
    const planned = isLatest() && await dialog.task(dialog.values).plan?.().catch(asFailure);
    if (isLatest()) dialog.planned = planned;
    redraw();
  };
  setTimeout(() => { planning = planning.then(ask, ask); }, delayMs);
}

/** @param {Design} design */
export function openDialog(design) {
  shown = { ...design, key: ++lastKey, edits: 0 };
  plan(shown, 0);
}

function close(dialog) {
  if (dialog !== shown) return;
  if (dialog.busy) dialog.noteId = note("busy", dialog.title, "Under way…");
  shown = null;
  redraw();
}

const isOver = dialog => dialog.ran?.exit === 0;

function isReady(dialog, task) {
  if (typeof task === "string" || dialog.busy || isOver(dialog)) return false;
  return !task.plan || Boolean(dialog.planned) && !isRefused(dialog.planned) && dialog.planned.result?.moves?.length !== 0;
}

async function submit(dialog) {
  const task = dialog.task(dialog.values);
  if (!isReady(dialog, task)) return;
  dialog.busy = true;
  dialog.ran = undefined;
  if (dialog.leaves) close(dialog);
  redraw();
  const ran = dialog.ran = await task.go().catch(asFailure);
  dialog.busy = false;
  refresh();
  if (dialog === shown && (ran.exit || dialog.stays)) return;
  // The answer may be a secret that is told only once.
  if (dialog.stays && !dialog.leaves) return note("warn", dialog.title, outcome(ran, "good", true), dialog.noteId);
  if (dialog === shown) dialog.after?.();
  close(dialog);
  note(ran.exit ? "bad" : "good", `${dialog.title}: ${ran.exit ? "failed" : "done"}`, sentences(ran), dialog.noteId);
}

function forecast(dialog, task) {
  if (dialog.busy) return notice("busy", "Under way… It goes on if you close this dialog.");
  if (dialog.ran) return outcome(dialog.ran, "good", dialog.stays);
  if (typeof task === "string") return hint(task);
  return task.plan && [h("h3", "What would happen"), dialog.planned ? outcome(dialog.planned, "busy") : hint("Asking the cluster…")];
}

export function dialogView() {
  const dialog = shown;
  if (!dialog) return null;
  const task = dialog.task(dialog.values);
  const mount = element => {
    element.showModal();
    return () => element.close();
  };
  const onsubmit = event => {
    event.preventDefault();
    submit(dialog);
  };
  return h("dialog", { key: dialog.key, "aria-labelledby": "dialog-title", mount, onclose: () => close(dialog) },
    h("form", { onsubmit, oninput: () => plan(dialog, TYPING_MS) },
      h("h2", { id: "dialog-title" }, dialog.title),
      !isOver(dialog) && h("div.body", h("fieldset", { disabled: dialog.busy }, dialog.form(dialog.values))),
      h("div.forecast", { role: "status", tabindex: (dialog.planned || dialog.ran) && 0 }, forecast(dialog, task)),
      h("div.foot", h("code.hint", typeof task !== "string" && task.line),
        button(dialog.busy || dialog.ran ? "Close" : "Cancel", () => close(dialog)),
        !isOver(dialog) && h("button", { class: dialog.danger ? "danger" : "primary", disabled: !isReady(dialog, task) }, dialog.verb))));
}

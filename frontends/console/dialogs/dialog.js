// SPDX-License-Identifier: GPL-2.0-or-later
// The one dialog that every change goes through: a form, what would come of it, and a button with a verb.
import { run } from "../lib/daemon.js";
import { h, redraw } from "../lib/dom.js";
import { jobProgress, runningJobs } from "../lib/jobs.js";
import { fenceWarning, model, refresh } from "../lib/model.js";
import { button, hint, notice } from "../lib/parts.js";
import { commandLine } from "../lib/words.js";
import { effectOf } from "./effects.js";
import { field } from "./fields.js";
import { note, outcome, sentences } from "./outcome.js";
import { riskOf } from "./risks.js";

const TYPING_MS = 400;

/**
 * @typedef {object} Task
 * @property {() => Promise<Ran>} go
 * @property {() => Promise<Ran>} [plan]
 * @property {() => string} [effect] what would happen, where no plan tells it
 * @property {string} [name] the user must type it first
 * @property {boolean} [danger]
 * @property {string} [line] the same for a shell
 *
 * @typedef {object} Design
 * @property {string} title
 * @property {string} verb
 * @property {Record<string, any>} values what the fields hold
 * @property {(values: any) => any} form
 * @property {(values: any) => Task | string} task or a sentence about what is missing
 * @property {boolean} [leaves] it closes at once, because the page shows the progress
 * @property {boolean} [stays] it shows the answer until it is closed
 * @property {boolean} [isBrief] of that answer only the sentences
 * @property {(values: any) => void} [after] follows a success
 */

/** @type {(Design & {key: number, edits: number, typed?: string, busy?: boolean, noteId?: number, planned?: Ran, ran?: Ran}) | null} */
let shown = null;
let lastKey = 0;
// Plans take turns: that of a move measures the guest, which is busy meanwhile.
let planning = Promise.resolve();

/** @returns {Options} */
function byNames(options) {
  const found = {};
  for (const [name, value = true] of options.map(word => word.slice(2).split(/=(.*)/)))
    found[name] = name in found ? `${found[name]}, ${value}` : value;
  return found;
}

/** @returns {Task} */
export function commandTask(words, options, args, input = /** @type {string | undefined} */ (undefined)) {
  const given = byNames(options);
  const { name, danger, yes } = riskOf(words, args, given);
  const dashes = args.some(word => word.startsWith("-")) ? ["--"] : [];
  const line = (...more) => [...words.split(" "), ...options, ...more, ...dashes, ...args];
  const now = ["balance", "consolidate"].includes(words) ? ["--now"] : [];
  const task = { name, danger, line: commandLine(line(...now)), effect: () => effectOf(words, args, given),
    go: () => run(line(...now, ...yes), input) };
  // Only a warm import has a plan. For the others, --print reads the source and lists the changes.
  if (words === "vm import" && !given.warm)
    return { ...task, plan: () => run(line("--print")).then(ran => ran.result?.xml ? { ...ran, result: null } : ran) };
  const hasPlan = model.commands.get(words).options.some(option => option.name === "plan");
  return hasPlan ? { ...task, plan: () => run(line("--plan"), input) } : task;
}

/** Two tasks with plans as one. The second follows only a success of the first. */
export function inTurn(first, second) {
  const both = step => async () => {
    const one = await first[step]();
    if (one.exit) return one;
    const other = await second[step]();
    return { ...other, said: one.said + other.said };
  };
  return { line: `${first.line} && ${second.line}`, effect: () => `${first.effect()} ${second.effect()}`,
    plan: both("plan"), go: both("go") };
}

const asFailure = error => ({ exit: 1, result: null, said: error.message });
// A plan for several VMs also ends with 1 if only some of them can go ahead.
const isRefused = ({ exit, result }) => exit !== 0 && !(result?.moves || Array.isArray(result) && result.some(turn => turn.exit === 0));

const noteEnd = (title, ran, id) => note(ran.exit ? "bad" : "good", `${title}: ${ran.exit ? "failed" : "done"}`, sentences(ran), id);
const underWay = new Set();

/** For a button beside which the view has said what would happen. A double click counts once. */
export async function runAtOnce(title, task) {
  if (underWay.has(task.line)) return;
  underWay.add(task.line);
  const id = note("busy", title, "In progress…");
  noteEnd(title, await task.go().catch(asFailure), id);
  underWay.delete(task.line);
}

function plan(dialog, delayMs) {
  const edits = ++dialog.edits;
  const isLatest = () => dialog === shown && edits === dialog.edits;
  dialog.planned = dialog.ran = dialog.typed = undefined;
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
  if (dialog.busy) dialog.noteId = note("busy", dialog.title, "In progress…");
  shown = null;
  redraw();
}

const isOver = dialog => dialog.ran?.exit === 0;

function isPossible(dialog, task) {
  if (typeof task === "string" || dialog.busy || isOver(dialog)) return false;
  return !task.plan || Boolean(dialog.planned) && !isRefused(dialog.planned) && dialog.planned.result?.moves?.length !== 0;
}

const isReady = (dialog, task) => isPossible(dialog, task) && (!task.name || dialog.typed?.trim() === task.name);

async function submit(dialog) {
  const task = dialog.task(dialog.values);
  if (!isReady(dialog, task)) return;
  dialog.busy = true;
  dialog.begunMs = model.look.time_ms;
  dialog.ran = undefined;
  if (dialog.leaves) close(dialog);
  redraw();
  const ran = dialog.ran = await task.go().catch(asFailure);
  dialog.busy = false;
  refresh();
  if (dialog === shown && (ran.exit || dialog.stays)) return;
  // The answer may be a secret that is told only once.
  if (dialog.stays && !dialog.leaves) return note("warn", dialog.title, outcome(ran, "good", !dialog.isBrief), dialog.noteId);
  if (dialog === shown) dialog.after?.(dialog.values);
  close(dialog);
  noteEnd(dialog.title, ran, dialog.noteId);
}

function forecast(dialog, task) {
  const isOurs = job => job.on_name === model.status.node.name && job.begun_ms >= dialog.begunMs;
  if (dialog.busy)
    return [notice("busy", "In progress… It continues if you close this dialog."), runningJobs().filter(isOurs).map(jobProgress)];
  if (dialog.ran) return outcome(dialog.ran, "good", dialog.stays && !dialog.isBrief);
  if (typeof task === "string") return hint(task);
  const effect = !(dialog.planned && isRefused(dialog.planned)) && task.effect?.();
  const tone = task.danger ? "warn" : "busy";
  const warning = fenceWarning(dialog.planned?.result?.node);
  return (effect || task.plan) && [h("h3", "What would happen"), effect && notice(tone, effect), warning && notice("warn", warning),
    task.plan && (dialog.planned ? outcome(dialog.planned, tone) : hint("Asking the cluster…"))];
}

function nameField(dialog, task) {
  // The name changes nothing about the plan.
  const oninput = event => {
    event.stopPropagation();
    redraw();
  };
  return task.name && isPossible(dialog, task) &&
    h("div.confirm", { oninput }, field(dialog, "typed", { title: `Type ${task.name} to confirm` }));
}

export function dialogView() {
  const dialog = shown;
  if (!dialog) return null;
  const task = dialog.task(dialog.values);
  const { line = "", danger = false } = typeof task === "string" ? {} : task;
  const mount = element => {
    element.showModal();
    // The browser would choose the box around the fields, if that scrolls.
    const first = element.querySelector("input, select, textarea");
    if (first?.tagName === "TEXTAREA") first.setSelectionRange(0, 0);
    if (document.activeElement?.matches(".body")) first?.focus();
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
      nameField(dialog, task),
      h("div.foot", h("code.hint", line.split(" ").map(word => [h("span", word), " "])),
        button(dialog.busy || dialog.ran ? "Close" : "Cancel", () => close(dialog)),
        !isOver(dialog) && h("button", { class: danger ? "danger" : "primary", disabled: !isReady(dialog, task) }, dialog.verb))));
}

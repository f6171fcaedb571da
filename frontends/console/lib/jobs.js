// SPDX-License-Identifier: GPL-2.0-or-later
// The long commands that run on the nodes, such as imports and restores.
import { h, redraw } from "./dom.js";
import { detail, model } from "./model.js";
import { bytes, percent } from "./words.js";

const ASK_MS = 1000;
let round = 0;
let isTimed = false;

function askAgain() {
  isTimed = false;
  round++;
  redraw();
}

/** Progress is in no record, so the page keeps asking while it shows a job. An older daemon refuses, and has none. */
export function runningJobs() {
  const jobs = detail({ do: "jobs" }, `${model.look.index} ${round}`).data ?? [];
  if (jobs.length && !isTimed) {
    isTimed = true;
    setTimeout(askAgain, ASK_MS);
  }
  return jobs;
}

export function jobProgress({ kind, subject, on_name, job: { step, done, total } }) {
  const value = percent(done, total);
  return h("p", total > 0 && h("progress", { max: 100, value, "aria-label": `Progress of the ${kind} of ${subject}` }),
    h("span.hint", ` ${subject} on ${on_name}: ${step}`, total > 0 && `, ${value} % of ${bytes(total)}`));
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The patching of all nodes in turns: its order, and how far it is.
import { action } from "../dialogs/command.js";
import { h } from "../lib/dom.js";
import { model } from "../lib/model.js";
import { badge, card, hint, link, notice, table } from "../lib/parts.js";
import { capital, when } from "../lib/words.js";

const INPUTS = { "--reboot": {}, "--at": { title: "Start at", example: "sun 02:00" }, "--soak": { example: "24h" } };
const MORE = ["--nodes", "--parallel", "--before", "--after"];
const WAYS = {
  "Upgrade the packages with apt": { fixed: ["--packages"], inputs: INPUTS, more: MORE },
  "Run a command": { inputs: { "--run": { title: "Command", needed: true, help: "runs as root on each node" }, ...INPUTS }, more: MORE },
};

const control = (text, verb, ...fixed) => action(text, `maintain ${verb}`, [], { way: { inputs: {}, fixed }, stays: false });

function actions(run) {
  if (!run || ["done", "cancelled"].includes(run.state)) return action("Patch nodes", "maintain start", [], { ways: WAYS, stays: false });
  return [run.state === "running" ? control("Pause", "pause") : control("Resume", "resume"),
    run.state === "running" && run.not_before_ms > 0 && control("Resume now", "resume", "--now"),
    run.state === "stopped" && control("Skip the node", "resume", "--skip"), control("Cancel patching", "cancel")];
}

function stepBadge({ step, reason }, run) {
  if (reason) return [badge(`${step} failed`, "bad"), hint(reason)];
  if (["done", "skipped"].includes(step)) return badge(step);
  if (run.state === "cancelled") return badge(step === "waiting" ? "not started" : `cancelled while ${step}`);
  return step === "waiting" ? badge(step) : badge(step, "busy");
}

/** In the other steps a node does not look at the cluster. A VM that is down may be waiting for the node that is checked. */
const waitsFor = ({ step }, { key }) => ["preparing", "draining", "returning"].includes(step) || step === "checking" && key !== "vms-down";

function hindrances(run) {
  const isGoing = ["running", "paused"].includes(run.state);
  const problems = model.problems.filter(problem => isGoing && problem.stops_patching && run.turns.some(turn => waitsFor(turn, problem)));
  return problems.length > 0 && notice("warn", [problems.map(problem => h("div", `Held up by: ${problem.text}`)),
    hint("Patching stops if that lasts longer than the setting maintain.settle_s.")]);
}

export function patchingCard() {
  const run = model.status.maintenance;
  if (!run) return card("Patching", actions(run), hint("The cluster can drain, patch and reboot its nodes in turn while the VMs run."));
  return card("Patching", actions(run),
    hint(`${capital(run.state)}. Requested by ${run.who}, ${when(run.begun_ms)}.`,
      run.state === "running" && run.not_before_ms > 0 && ` The next node waits until ${when(run.not_before_ms)}.`),
    hindrances(run),
    table(run.turns, {
      Node: turn => link("nodes", turn.node_name),
      Step: turn => stepBadge(turn, run),
      Since: turn => turn.since_ms > 0 && when(turn.since_ms),
    }));
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The four steps of a node's maintenance. The step follows from the node's record, so any browser can go on with it.
import { action, guarded } from "../dialogs/command.js";
import { commandTask } from "../dialogs/dialog.js";
import { field, fields } from "../dialogs/fields.js";
import { moves, note, sentences } from "../dialogs/outcome.js";
import { h, redraw } from "../lib/dom.js";
import { detail, hasRole, isCurrent, model, vmsOn } from "../lib/model.js";
import { card, heading, hint, loaded, meter, nodeBadge, notice, path, row, table } from "../lib/parts.js";
import { count, duration } from "../lib/words.js";
import { operationsTable } from "./events.js";
import { VM_COLUMNS } from "./vms.js";

const STEPS = ["Plan", "Move the VMs", "Do your work", "Bring it back"];
const DEFAULTS = { shutdown: false, deadline: "" };
const choices = { ...DEFAULTS };
// The node that this visit has seen drained. After the resume, its record looks as before the first step.
let maintained = "";

async function begin(name, options) {
  const problem = await commandTask("node drain", [...options, "--no-wait"], [name]).go()
    .then(ran => ran.exit && sentences(ran), error => error.message);
  if (problem) note("bad", `Drain ${name}`, problem);
}

/** @param {Ran} ran */
function forecast(ran) {
  const plan = ran.result;
  if (!plan?.moves) return notice("bad", sentences(ran));
  const fate = choices.shutdown ? "is shut down" : "stays";
  return [moves(plan), plan.about_ms > 0 && hint(`${plan.partly ? "More than" : "About"} ${duration(plan.about_ms)} in total.`),
    plan.unplaced.map(({ vm, why }) => notice("warn", `${vm} cannot be moved and ${fate}: ${why}`)),
    plan.left.map(vm => notice("warn", `${vm} ${fate}: it has the setting drain=leave`)),
    ran.said && notice("warn", ran.said.trim())];
}

/** @param {BriefNode} node */
function planStep({ name, vms }) {
  const shutdown = choices.shutdown ? ["--shutdown"] : [];
  const options = [...shutdown, ...choices.deadline ? [`--deadline=${choices.deadline}`] : []];
  // Planning is costly, so only a change of this node's VMs or of the nodes' states repeats it.
  const answer = hasRole(model.commands.get("node drain").plan_role)
    ? detail({ do: "run", args: ["node", "drain", "--plan", ...shutdown, "--", name] }, `${vms} ${model.nodes.map(one => one.state_text)}`)
    : { error: "Your role is not allowed to view this plan." };
  return card("What would happen", null, loaded(answer, forecast),
    h("div", { oninput: redraw, mount: () => () => Object.assign(choices, DEFAULTS) }, fields(
      field(choices, "deadline", { help: "guests may be paused for longer to meet it",
        choices: [["", "None"], ["10m", "10 minutes"], ["30m", "30 minutes"], ["2h", "2 hours"]] }),
      field(choices, "shutdown", { type: "checkbox", title: "I will power the node off", help: "VMs that cannot move are shut down" }))),
    row(guarded(`Drain ${name}`, "node drain", () => begin(name, options),
      { look: "primary", unless: !answer.data?.result?.moves && "There is no plan yet." })));
}

const resume = (text, name, look = "") =>
  action(text, "node resume", [name], { look, values: { "--failback": true }, inputs: { "--failback": { title: "Bring its VMs back" } } });

/** @param {BriefNode} node */
const movingStep = ({ name, drain }) => card(drain ? "In progress" : "Not empty", resume("End the drain", name),
  drain ? meter("Moved", drain.vms - drain.left, drain.vms,
    `${drain.left} of ${count(drain.vms, "VM")} left${drain.about_ms ? `, about ${duration(drain.about_ms)}` : ""}`)
    : notice("warn", `These VMs are still on ${name}. Move them or shut them down before you power it off.`,
      action("Try again", "node drain", [name], { leaves: true })),
  table(vmsOn(name), VM_COLUMNS));

/** @param {BriefNode} node */
function emptyStep({ name, state }, isBack) {
  const { present, needed } = model.status.quorum;
  const say = () => {
    if (!isCurrent()) return notice("warn", `The current state of ${name} is unknown.`);
    if (state !== "up") return notice("busy", `${name} is not up. Resume it when it is up again.`);
    if (isBack) return notice("good", `${name} is up again. Resume it so that it accepts VMs.`);
    if (present <= needed)
      return notice("warn", `${name} is empty, but the cluster has no vote to spare: it may lose quorum without this node.`);
    return notice("good", `${name} is empty: you can update it, reboot it or power it off.`);
  };
  return card("Maintenance", null, say(), row(resume("Resume", name, "primary"), h("a", { href: path() }, "Back to the overview")));
}

/** @param {BriefNode} node */
const lastWord = ({ name, state }) => card("Maintenance is complete", h("a", { href: path() }, "Back to the overview"),
  state === "up" ? notice("good", `${name} accepts VMs again.`) : notice("warn", `${name} accepts VMs again once it is up.`),
  table(vmsOn(name), VM_COLUMNS, "It has no VMs yet."));

/** @param {BriefNode} node */
export function drainView(node) {
  const drain = node.drained && detail({ do: "operations" }).data?.findLast(one => one.kind === "drain" && one.node === node.id);
  const isBack = drain?.ended_ms > 0 && node.state === "up" && node.since_ms > drain.ended_ms;
  if (node.drained) maintained = node.name;
  const step = !node.drained && maintained === node.name ? STEPS.length
    : [!node.drained, Boolean(node.drain) || vmsOn(node.name).length > 0, !isBack, true].indexOf(true);
  return [
    heading(`Maintenance of ${node.name}`, nodeBadge(node)),
    h("ol.steps", { mount: () => () => { maintained = ""; } },
      STEPS.map((title, i) => h("li", { "aria-current": i === step && "step", class: i < step && "past" }, title))),
    h("div", { key: `step ${step}` }, [planStep, movingStep, emptyStep, emptyStep, lastWord][step](node, isBack)),
    drain && card("Moves", null, operationsTable(one => one.id > drain.id && one.vm > 0 && one.on_name === node.name)),
  ];
}

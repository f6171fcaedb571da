// SPDX-License-Identifier: GPL-2.0-or-later
// A button and a dialog for any command of clusterctl, made from what "describe" says of it.
import { hasRole, isCurrent, model } from "../lib/model.js";
import { button, hint } from "../lib/parts.js";
import { capital, label } from "../lib/words.js";
import { commandTask, openDialog } from "./dialog.js";
import { EFFECTS } from "./effects.js";
import { designOf, field, fields, folded, lines } from "./fields.js";
import { note } from "./outcome.js";

// The dialog sets these options itself, or they need a terminal or write a file.
const HIDDEN = ["plan", "yes", "ask-secret", "secret-stdin", "follow", "html", "snapshot", "print", "due", "if-due", "nagios", "output"];
const LEAVES = /^(vm (start|stop|reboot|pause|resume|backup now|disk move)|node resume|balance|consolidate)$/;
const SELECTION = /[,=*?[]/;
const FEW_FIELDS = 4;

function whyNot(command) {
  if (!hasRole(command.role)) return `This requires the ${command.role} role; ${model.me.user} has the ${model.me.role} role.`;
  if (model.lost) return "clusterd is not responding on this node.";
  return command.changes && !isCurrent() ? "Nothing can be changed without quorum." : "";
}

/** A button that needs the right to a command. A disabled one can still be reached and pressed, and then tells why. */
export function guarded(text, words, onclick, { unless = /** @type {string | false} */ (false), look = "" } = {}) {
  const command = model.commands.get(words);
  if (!command) return null;
  const why = whyNot(command) || unless;
  if (why) return button(text, () => note("idle", text, why), { "aria-disabled": "true", title: why });
  return button(text, onclick, { class: look, title: capital(command.brief) });
}

/** The inputs of a command. Each has an id in the values, and a prefix that its value gets on the command line. */
function inputsOf(command, given) {
  // An import asks only for some files, which its forecast names, so the answer is a field.
  const isAsked = name => name === "yes" && command.words === "vm import";
  const isOwn = ({ name }) => HIDDEN.includes(name) && !isAsked(name) || name === "now" && !command.args.length;
  const args = command.args.slice(given.length).flatMap(arg => {
    if (arg.kind === "keys" && command.keys) return command.keys.map(key => ({ ...key, id: `${key.name}=`, prefix: `${key.name}=` }));
    return { ...arg, ...arg.kind === "keys" && { name: "parameters", value: arg.name }, id: arg.name, prefix: "",
      needed: ["one", "many"].includes(arg.count), repeats: ["many", "some"].includes(arg.count) };
  });
  const options = command.options.filter(option => !isOwn(option))
    .map(option => ({ ...option, id: `--${option.name}`, prefix: `--${option.name}=` }));
  return { args, options };
}

function wordsOf(input, value) {
  if (value === true) return [input.id];
  return lines(value || "").map(text => input.prefix + (input.design.toWord?.(text) ?? text));
}

function secretOf(command) {
  if (!command.options.some(option => option.name === "secret-stdin")) return null;
  if (command.words.startsWith("notify"))
    return { prefix: "", title: "Secrets", rows: 2, help: "url=…, token=… or user=NAME:PASSWORD, one per line; stored encrypted" };
  if (command.words.startsWith("cluster")) return { prefix: "", title: "Passphrase", type: "password" };
  return { prefix: "password=", title: "Password", type: "password", help: "if required; stored encrypted" };
}

/**
 * @typedef {object} Way one use of a command, with only the fields that it takes
 * @property {Record<string, any>} [inputs] the designs of its fields, by their ids; toWord() in one turns its text into the command's
 * @property {string[]} [more] the ids of those that are folded away
 * @property {boolean} [hasSecret]
 * @property {string[]} [fixed] options that it always has
 */

/** Which inputs are in view, and which are folded away. */
function layoutOf(command, given, { inputs, values }, /** @type {Way | undefined} */ way) {
  const { args, options } = inputsOf(command, given);
  const secret = (!way || way.hasSecret) && secretOf(command);
  const designs = way?.inputs ?? inputs;
  const all = [...args, ...options].map(input => ({ ...input, isArg: args.includes(input),
    needed: input.needed || designs[input.id]?.needed, design: { ...designOf(input), ...designs[input.id] } }));
  const pick = ids => ids.flatMap(id => all.filter(input => input.id === id));
  if (way) return { usual: pick(Object.keys(designs)), rare: pick(way.more ?? []), fixed: way.fixed ?? [], secret };
  const isRare = input => all.length > FEW_FIELDS && !input.isArg && !input.needed && !(input.id in inputs || input.id in values);
  return { usual: all.filter(input => !isRare(input)), rare: all.filter(isRare), fixed: [], secret };
}

function taskOf(command, given, { usual, rare, fixed, secret }, values) {
  const all = [...usual, ...rare];
  const args = all.filter(input => input.isArg);
  const collect = list => list.flatMap(input => wordsOf(input, values[input.id]));
  // An empty argument before a filled one would give that one its place.
  const isGap = input => input.prefix === "" && collect(args.slice(args.indexOf(input))).length > 0;
  const missing = all.filter(input => (input.needed || isGap(input)) && !collect([input]).length);
  if (missing.length) return `Still needed: ${missing.map(input => input.design.title).join(", ")}.`;
  if (command.args.at(-1)?.count === "many" && args.length && !collect(args).length) return "Fill in at least one field.";
  const stdin = secret && values.secret ? `${secret.prefix}${values.secret}\n` : undefined;
  const options = [...fixed, ...collect(all.filter(input => !input.isArg)), ...stdin ? ["--secret-stdin"] : []];
  const task = commandTask(command.words, options, [...given, ...collect(args)], stdin);
  return SELECTION.test(task.name ?? "") ? "Enter only one name: each must be confirmed separately." : task;
}

/**
 * @param {string} words
 * @param {string[]} given its first arguments, which the form does not ask for
 * @param {any} design replaces parts of the dialog's design; `inputs` does so for fields, by their ids, and keeps them in view.
 *   `way` is the only Way, `ways` has several to choose from, by their titles.
 */
export function openCommand(words, given, { inputs = {}, values = {}, way, ways = {}, ...design }) {
  const command = model.commands.get(words);
  const choices = Object.keys(ways);
  const layout = now => layoutOf(command, given, { inputs, values }, way ?? ways[now.way]);
  openDialog({
    title: capital(command.brief),
    verb: command.role === "reader" ? "Show" : label(words.split(" ").at(-1)),
    values: { ...values, way: choices[0] },
    leaves: LEAVES.test(words),
    stays: !command.changes || words === "key add",
    form(now) {
      const { usual, rare, secret } = layout(now);
      const show = input => field(now, input.id, input.design);
      const needsHelp = !way && (usual.some(input => input.isArg) || !(words in EFFECTS));
      return [now.way ? field(now, "way", { title: "How", choices }) : needsHelp && hint(command.help),
        fields(usual.map(show), secret && field(now, "secret", secret)), rare.length > 0 && folded("More options", rare.map(show))];
    },
    task: now => taskOf(command, given, layout(now), now),
    ...design,
  });
}

/**
 * The button that opens the dialog of a command.
 * @param {string[]} given
 * @param {any} design as for openCommand() and guarded()
 */
export function action(text, words, given = [], design = {}) {
  const title = given.length ? `${text}: ${given.join(", ")}` : text;
  return guarded(text, words, () => openCommand(words, given, { title, verb: text, ...design }), design);
}

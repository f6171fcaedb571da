// SPDX-License-Identifier: GPL-2.0-or-later
// The fields of forms. Each writes to one member of an object of values.
import { h } from "../lib/dom.js";
import { model } from "../lib/model.js";
import { capital, label } from "../lib/words.js";

/**
 * @param {Record<string, any>} values
 * @param {string} name
 * @param {{title?: string, help?: string, type?: string, example?: string, choices?: any[], offers?: string[], rows?: number}} design
 *   choices: the only values, each a text or [value, text]; offers: suggestions; rows: a field of several lines
 */
export function field(values, name, { title = label(name), help, type, example, choices, offers, rows } = {}) {
  const id = `field-${name}`;
  const member = type === "checkbox" ? "checked" : "value";
  const props = {
    id, [member]: values[name] ?? "", "aria-describedby": help ? `${id}-help` : null,
    oninput: event => { values[name] = event.target[member]; },
  };
  const typed = { ...props, placeholder: example, spellcheck: "false", autocomplete: type === "password" ? "new-password" : "off" };
  const option = choice => Array.isArray(choice) ? h("option", { value: choice[0] }, choice[1]) : h("option", choice);
  const control = () => {
    if (choices) return h("select", props, choices.map(option));
    if (rows) return h("textarea", { ...typed, rows });
    return [h("input", { type, ...typed, list: offers && `${id}-list` }),
      offers && h("datalist", { id: `${id}-list` }, offers.map(option))];
  };
  return h("div.field", { key: name, class: rows ? "wide" : type }, h("label", { for: id }, title), control(),
    help && h("small.hint", { id: `${id}-help` }, capital(help)));
}

export const fields = (...items) => h("div.fields", items);
export const folded = (title, ...items) => h("details", h("summary", title), fields(items));
export const lines = text => (text ?? "").split("\n").map(line => line.trim()).filter(Boolean);

/** The design of the field for an argument, option or key of "describe". */
export function designOf({ name, value, help, kind, words, repeats }) {
  const base = { title: label(name), help };
  if (value === null) return { ...base, type: "checkbox" };
  if (repeats) return { ...base, help: `${help ? `${help}; ` : ""}one per line`, example: value, rows: 2 };
  const choices = words?.length ? words : /^[a-z0-9-]+(\|[a-z0-9-]+)+$/.test(value) && value.split("|");
  if (choices) return { ...base, choices: [["", "–"], ...choices] };
  return { ...base, example: value, offers: { vm: model.vms, node: model.nodes, volume: model.volumes }[kind]?.map(item => item.name) };
}

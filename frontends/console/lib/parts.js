// SPDX-License-Identifier: GPL-2.0-or-later
// The small parts that all views are made of.
import { h, redraw } from "./dom.js";
import { model } from "./model.js";
import { duration, percent } from "./words.js";

export const path = (...parts) => `#/${parts.map(encodeURIComponent).join("/")}`;
export const link = (kind, name) => name && h("a", { href: path(kind, name) }, name);
export const hint = (...text) => h("p.hint", text);
export const row = (...items) => h("div.row", items);
export const button = (text, onclick, props = {}) => h("button", { type: "button", onclick, ...props }, text);
export const heading = (title, beside, ...actions) => h("div.heading", h("h1", title), beside, h("div.row.end", actions));
export const card = (title, actions, ...body) => h("section.card", h("div.heading", h("h2", title), h("div.row.end", actions)), body);

const TONES = Object.entries({
  good: ["running", "up", "online", "done", "ready", "direct"],
  busy: ["starting", "stopping", "migrating", "saving", "restoring", "pending", "making", "merging"],
  warn: ["paused", "unknown", "daemon-down", "left", "maintenance", "warning"],
  bad: ["failed", "lost", "off", "error", "critical", "no-access", "fenced"],
});
export const toneOf = state => TONES.find(([, states]) => states.includes(state))?.[0] ?? "idle";

/** Each tone has a shape, too: colour alone tells nothing. */
export const badge = (text, tone = toneOf(text)) => h("span.badge.mark", { class: tone }, text);
export const notice = (tone, text, ...actions) => h("div.notice.mark", { class: tone }, h("div.text", text), actions);

/** @param {BriefVm} vm */
export const vmState = vm => vm.is_template ? "template" : vm.state;

/** @param {BriefNode} node */
export function nodeBadge(node) {
  if (node.state !== "up") return badge(node.state_text, toneOf(node.state));
  return badge(node.state_text, node.drain ? "busy" : node.state_text === "up" || node.witness && node.member ? "good" : "warn");
}

export function meter(name, part, whole, text = `${percent(part, whole)} %`) {
  const value = percent(part, whole);
  return h("div.meter", h("span", name), h("span.hint", text),
    h("div.bar", { role: "meter", "aria-label": name, "aria-valuenow": value, class: value >= 90 && "warn", vars: { part: `${value}%` } }));
}

/** @param {BriefVm} vm */
export function progress(vm, withText = true) {
  const now = model.progress.get(vm.id);
  if (!vm.op || !now && !vm.to_name) return null;
  const value = now ? percent(now.done, now.total) : 0;
  return [h("progress", { max: 100, value, "aria-label": `Progress of ${vm.name}` }),
    withText && h("span.hint", ` ${value} %`, now?.eta_ms ? `, about ${duration(now.eta_ms)} left` : "")];
}

/**
 * @template T
 * @param {T[]} items
 * @param {Record<string, (item: T) => any>} columns by their titles
 * @param {string} empty the text in place of a table without rows
 */
export function table(items, columns, empty = "None.", head = title => title) {
  if (!items.length) return h("p.empty", empty);
  const cells = Object.entries(columns);
  const keyOf = item => item.id ?? item.name;
  return h("table", h("thead", h("tr", cells.map(([title]) => h("th", title === "Actions" ? h("span.unseen", title) : head(title))))),
    h("tbody", items.map(item => h("tr", { key: keyOf(item) }, cells.map(([title, cell]) =>
      title === "Actions" ? h("td", { key: title }, h("div.row.end", cell(item)))
        : h("td", { key: title, "data-title": title }, cell(item)))))));
}

/** Facts without a value are left out. */
export const facts = pairs => h("dl", Object.entries(pairs).map(([name, value]) => value ? [h("dt", name), h("dd", value)] : null));

/** Shows an answer of detail() once it is there. */
export function loaded({ data = /** @type {any} */ (undefined), error = "" }, view) {
  return [error && notice("warn", error), data === undefined ? !error && h("p.empty.loading", "Loading…") : view(data)];
}

export const tabs = (name, base, titles, current) => h("nav.tabs", { "aria-label": name }, Object.entries(titles).map(([key, title]) =>
  h("a", { href: path(...base, key), "aria-current": key === current && "page" }, title)));

export function menu(title, ...items) {
  const close = element => {
    element.open = false;
    element.firstChild.focus();
  };
  return h("details.menu", {
    onkeydown: event => { if (event.key === "Escape") close(event.currentTarget); },
    mount: element => element.addEventListener("focusout", event => { element.open &&= element.contains(event.relatedTarget); }),
  }, h("summary", title), h("div", { tabindex: -1, onclick: event => close(event.currentTarget.parentNode) }, items));
}

/** A search field that writes to state.query. */
export const search = (state, name, placeholder = name) => h("input.search", {
  type: "search", "aria-label": name, placeholder, value: state.query,
  oninput(event) {
    state.query = event.target.value;
    redraw();
  },
});

export const contains = (query, ...texts) => query.toLowerCase().split(/\s+/).every(word => texts.join(" ").toLowerCase().includes(word));

// SPDX-License-Identifier: GPL-2.0-or-later
// Events and operations, newest first.
import { action } from "../dialogs/command.js";
import { h } from "../lib/dom.js";
import { jobProgress, runningJobs } from "../lib/jobs.js";
import { detail, model } from "../lib/model.js";
import { badge, card, contains, heading, hint, loaded, path, search, table, tabs, toneOf } from "../lib/parts.js";
import { duration, when } from "../lib/words.js";

const SEARCHED = 1000;
const SHOWN = 200;
const filter = { query: "" };

function subject(text) {
  const [kind, name] = text.split(" ");
  const exists = ["vm", "node", "volume"].includes(kind) && model[`${kind}s`].some(one => one.name === name);
  return exists ? h("a", { href: path(`${kind}s`, name) }, name) : h("strong", text);
}

const eventList = (limit, shown, matches) => loaded(detail({ do: "events", limit }), all => {
  const events = all.filter(matches).slice(-shown).reverse();
  return !events.length ? h("p.empty", "No recent events.") : h("ul.events", events.map(event =>
    h("li", { key: event.id }, h("time.hint", when(event.time_ms)),
      h("span", event.severity !== "info" && [badge(event.severity), " "], subject(event.subject), " ", event.text))));
});

export const recentEvents = (about, shown) => card("Recent events", h("a", { href: path("events") }, "All events"),
  eventList(about ? SEARCHED / 4 : shown, shown, event => !about || event.subject === about));

export const operationsTable = matches => loaded(detail({ do: "operations" }), all => table(all.filter(matches).slice(-SHOWN).reverse(), {
  Started: one => h("time", when(one.begun_ms)),
  Operation: one => [h("strong", one.subject), ` ${one.kind}`, ["live", "quick"].includes(one.kind) && " migration", hint(one.reason)],
  Status: one => [badge(one.outcome, one.ended_ms ? toneOf(one.outcome) : "busy"), hint(one.text),
    one.job && !one.ended_ms && runningJobs().filter(job => job.id === one.id).map(jobProgress)],
  Duration: one => one.ended_ms ? h("time", duration(one.ended_ms - one.begun_ms)) : "–",
  Actions: one => !one.ended_ms && action("Cancel operation", "operation cancel", [`${one.id}`]),
}));

export const jobsCard = () => runningJobs().length > 0 &&
  card("Running jobs", null, operationsTable(one => Boolean(one.job) && !one.ended_ms));

export const eventsView = tab => [
  heading("Events", null, search(filter, "Filter", "Filter: web1 warning")),
  tabs("Events", ["events"], { "": "Events", operations: "Operations" }, tab),
  h("div.card", tab ? operationsTable(one => contains(filter.query, one.subject, one.kind, one.outcome, one.text, one.reason))
    : eventList(filter.query ? SEARCHED : SHOWN, SHOWN, event => contains(filter.query, event.subject, event.severity, event.text))),
];

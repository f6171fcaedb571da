// SPDX-License-Identifier: GPL-2.0-or-later
// Each incident as a timeline: from the loss of a node over its fencing to the start of each VM.
import { action } from "../dialogs/command.js";
import { note } from "../dialogs/outcome.js";
import { h } from "../lib/dom.js";
import { detail, model } from "../lib/model.js";
import { badge, button, card, heading, hint, loaded, notice, path } from "../lib/parts.js";
import { count, duration, percent, when } from "../lib/words.js";

const KINDS = { "lost": "was lost", "daemon-down": "was running without clusterd", "storage-lost": "lost a volume" };
const titleOf = incident => `${incident.name} ${KINDS[incident.kind] ?? incident.kind} at ${when(incident.lost_ms)}`;

function summaryOf({ text, reason, vms, vms_more: more, budget_ms: budget }) {
  const back = vms.map(vm => vm.up_ms).filter(Boolean);
  return [reason, text,
    back.length > 0 && `${count(back.length, "VM")} back after ${duration(Math.max(...back))} at most (budget ${duration(budget)})`,
    back.length > 0 && "measured from when the failure was detected: the outage began earlier, and guests still have to boot",
    more > 0 && `${more} more are not listed`].filter(Boolean).join(" · ");
}

/** The lanes of the timeline, in ms since the incident began. */
function lanesOf(incident) {
  const now = incident.over ? incident.end_ms : Math.max(0, model.look.time_ms - incident.lost_ms);
  const tries = incident.tries.map(one => {
    const to = one.off ? Math.max(one.last_ms, incident.end_ms) : one.last_ms;
    return { name: one.device || "administrator", from: one.first_ms, to, tone: one.off ? "busy" : "bad",
      text: one.off ? `confirmed off after ${duration(to)}` : `${one.text || "no answer yet"} (${count(one.times, "attempt")})` };
  });
  return [...tries, ...incident.vms.map(({ name, free_ms: from, up_ms: to, ...vm }) => {
    if (vm.outage_ms) {
      const forecast = vm.forecast_ms ? `${vm.forecast_partial ? "at least " : ""}${duration(vm.forecast_ms)}` : "none";
      return { name, from, to: vm.ready_ms, tone: "good", text: `running on ${vm.node_name} after ${duration(to)}; `
        + `ready ${duration(vm.outage_ms)} after the failure (forecast: ${forecast})` };
    }
    if (to) return { name, from, to, tone: "good", text: `running on ${vm.node_name} after ${duration(to)}` };
    if (vm.awaited) return { name, from, to: now, tone: "warn", text: from ? "waiting to start" : "waiting for fencing" };
    return { name, from, to: from, tone: "idle", text: vm.stopped ? "was stopped" : "was not restarted" };
  })];
}

function timeline(lanes) {
  const end = Math.ceil(Math.max(1, ...lanes.map(lane => lane.to)) / 4000) * 4000;
  return h("div.timeline", h("span"), h("div.spread.hint", [0, 1, 2, 3, 4].map(i => h("span", i && duration(end * i / 4)))), h("span"),
    lanes.map(({ name, from, to, tone, text }) => [h("strong", name),
      h("div.lane", { class: tone, vars: { from: `${percent(from, end)}%`, part: `${percent(to - from, end)}%` } }), h("span", text)]));
}

async function copy(incident) {
  const report = [titleOf(incident), summaryOf(incident), ...lanesOf(incident).map(lane => `  ${lane.name}: ${lane.text}`)].join("\n");
  try {
    await navigator.clipboard.writeText(report);
    note("good", "The report was copied to the clipboard");
  } catch {
    note("warn", "The browser denied access to the clipboard. Copy the report from here:", report);
  }
}

function incidentCard(incident) {
  const lanes = lanesOf(incident);
  const isLost = incident.end === "open" && incident.kind === "lost";
  const answer = (text, word) => action(text, `incident ${word}`, [`${incident.id}`], { title: `${text} of ${incident.name}` });
  return h("div", { key: incident.id }, card(titleOf(incident),
    [incident.over ? badge("over", "good") : badge("open", "bad"),
      incident.end === "open" && [answer("Approve fencing", "approve"), answer("Deny fencing", "deny")],
      button("Copy report", () => copy(incident))],
    h("p", summaryOf(incident)), !incident.over && incident.why && notice("warn", incident.why), lanes.length > 0 && timeline(lanes),
    isLost && hint("If no fence device can confirm that the node is off, and you have verified it yourself, run: ",
      h("code", `clusterctl node confirm-dead ${incident.name}`))));
}

/** The failovers of one VM, the newest first. */
export const restartsOf = id => [...detail({ do: "incidents" }).data ?? []].reverse().flatMap(incident =>
  incident.vms.filter(one => one.vm === id && one.free_ms && one.up_ms).map(one =>
    notice("idle", `Restarted on ${one.node_name}, because ${titleOf(incident)}.`, h("a", { href: path("incidents") }, "Incident"))));

export const incidentsView = () => [heading("Incidents"), loaded(detail({ do: "incidents" }), all => all.length
  ? [...all].reverse().map(incidentCard)
  : h("p.card.empty", "No node has failed. When one does, this page shows how it was fenced and when each VM was restarted."))];

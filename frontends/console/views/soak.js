// SPDX-License-Identifier: GPL-2.0-or-later
// The last soak with test guests: its progress, or its result.
import { action } from "../dialogs/command.js";
import { h } from "../lib/dom.js";
import { model } from "../lib/model.js";
import { badge, card, hint, notice, path, row } from "../lib/parts.js";
import { count, duration, percent, when } from "../lib/words.js";

const TITLE = "Soak test";
// It reports every 10 s.
const SILENT_MS = 120000;
const TONES = { running: "busy", passed: "good", failed: "bad" };

const number = n => n.toLocaleString("en");
const ranFor = soak => Math.max(0, soak.at_ms - soak.begun_ms);
const stateOf = soak => soak.state === "running" && model.look.time_ms > soak.at_ms + SILENT_MS ? "silent" : soak.state;
const toneOf = soak => soak.figures.faults ? "bad" : TONES[stateOf(soak)] ?? "warn";
const figure = (title, value, text) => h("div.figure", hint(title), h("strong", value), hint(text));
const howToBegin = () => hint("To start a soak test, run as root on a node: ", h("code", "clusterctl validate guests --for 72h"));

const figures = ({ figures: found, pairs, cut, volume }) => h("div.grid.small",
  figure("Lost writes", number(found.lost_writes), `of ${number(found.writes)} on ${volume}`),
  figure("Moves", number(found.moves), pairs ? `${found.pairs} of ${pairs} pairs of nodes` : "not tested: only one node takes part"),
  figure("Longest migration pause", found.pause_max_ms ? duration(found.pause_max_ms) : "–",
    found.pause_max_ms > 0 && `median ${duration(found.pause_median_ms)}, 99 % ${duration(found.pause_p99_ms)}`),
  figure("Longest other pause", duration(found.stall_max_ms), "between two writes"),
  figure("Power cuts", number(found.cuts), found.cuts ? `guests back within ${duration(found.failover_max_ms)}`
    : cut.length ? "none so far" : "no node was selected"));

export function soakCard() {
  const { soak } = model.status;
  if (!soak) return card(TITLE, null, hint("Test guests check what they write while they move between all nodes."), howToBegin());
  const state = stateOf(soak);
  const { faults, findings } = soak.figures;
  const named = model.nodes.filter(node => soak.cut.includes(node.id)).map(node => node.name).join(", ");
  return card(TITLE, !soak.cleaned && action(state === "running" ? "Stop the soak test" : "Remove its guests", "validate guests stop"),
    row(badge(state, toneOf(soak)), `${duration(ranFor(soak))} of ${duration(soak.for_ms)}`,
      state === "running" && h("progress.grows", { max: 100, value: percent(ranFor(soak), soak.for_ms), "aria-label": "Progress" })),
    hint(`Started by ${soak.who}, ${when(soak.begun_ms)}.`, named && ` Nodes selected for power cuts: ${named}.`),
    state === "silent" && notice("warn", `Its command on ${soak.node_name} has not reported since ${when(soak.at_ms)}.`),
    figures(soak), hint("The writes of an --iso guest are never checked."),
    findings.map(text => notice("bad", text)), faults > findings.length && hint(`And ${count(faults - findings.length, "more fault")}.`),
    soak.cleaned && howToBegin());
}

/** Explains the test guests on the overview. */
export function soakLine() {
  const { soak } = model.status;
  return soak && !soak.cleaned && notice(toneOf(soak),
    `${TITLE}: ${stateOf(soak)}, ${duration(ranFor(soak))} of ${duration(soak.for_ms)}, ${count(soak.figures.faults, "fault")}.`,
    h("a", { href: path("validate") }, "Show the soak test"));
}

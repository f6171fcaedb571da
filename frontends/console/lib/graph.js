// SPDX-License-Identifier: GPL-2.0-or-later
// The load of a node or a VM over the last 24 hours.
import { h } from "./dom.js";
import { detail, every } from "./model.js";
import { card, loaded } from "./parts.js";
import { bytes, duration } from "./words.js";

const LEAST_STEPS = 12;
const share = value => `${Math.round(value / 10)} %`;
const rate = value => `${bytes(value * 1024)}/s`;
const SERIES = [
  { field: "cpu", title: "CPU", format: share, floor: 1000 },
  { field: "wait", title: "Waiting for a CPU", format: share, floor: 100 },
  { field: "disk_kib_s", title: "Disks", format: rate, floor: 1024 },
  { field: "network_kib_s", title: "Network", format: rate, floor: 128 },
];

function graph({ title, format, floor }, values, stepMs) {
  const steps = Math.max(values.length, LEAST_STEPS);
  const peak = Math.max(0, ...values);
  const last = values.findLast(value => value !== null);
  const bar = (value, i) => value === null ? "" : `M${steps - values.length + i} 100v${-2 - 98 * value / Math.max(peak, floor)}h1V100z`;
  return h("div.graph", h("div.spread", title, h("strong", last === undefined ? "no data yet" : format(last))),
    h("svg", { viewBox: `0 0 ${steps} 100`, preserveAspectRatio: "none", role: "img", "aria-label": `${title}, at most ${format(peak)}` },
      h("path", { d: values.map(bar).join("") })),
    h("div.spread.hint", h("span", `${duration(steps * stepMs)} ago`),
      h("span", `peak ${format(peak)}, scale ${format(Math.max(peak, floor))}`), h("span", "now")));
}

/** @param {{name?: string, node?: string}} subject */
export const graphs = subject => card("Load", null, loaded(detail({ do: "history", ...subject }, every(20)), history =>
  h("div.grid.small", SERIES.filter(({ field }) => subject.name || field !== "disk_kib_s")
    .map(series => graph(series, history[series.field] ?? [], history.step_ms)))));

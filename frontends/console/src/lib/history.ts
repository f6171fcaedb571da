// SPDX-License-Identifier: GPL-2.0-or-later
// Lays the series of the verb "history" on one axis of time.
import type { History, Measure } from "../api/activity";

/** The starts of the steps in a range, in seconds. The last one contains the history's end. */
export function timesOf({ step_ms: step, end_ms: end }: History, rangeS: number): number[] {
  const length = Math.ceil((rangeS * 1000) / step) + 1;
  return Array.from({ length }, (_, i) => ((Math.floor(end / step) - length + 1 + i) * step) / 1000);
}

/** A step that the history lacks is null, which leaves a gap. */
export function valuesAt(times: number[], history: History, measure: Measure): (number | null)[] {
  const values = history[measure] ?? [];
  const first = Math.floor(history.end_ms / history.step_ms) - values.length + 1;
  return times.map(s => values[Math.floor((s * 1000) / history.step_ms) - first] ?? null);
}

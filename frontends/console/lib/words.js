// SPDX-License-Identifier: GPL-2.0-or-later
// Numbers, times and names as people read them.

export const compare = new Intl.Collator("en", { numeric: true }).compare;
export const byName = (a, b) => compare(a.name, b.name);
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);
export const count = (n, noun) => `${n} ${noun}${n === 1 ? "" : "s"}`;
export const percent = (part, whole) => whole > 0 ? Math.max(0, Math.min(100, Math.round(100 * part / whole))) : 0;
export const sum = (items, value) => items.reduce((total, item) => total + value(item), 0);

/** "stop_timeout" becomes "Stop timeout". */
export const label = name =>
  capital(name.toLowerCase().replace(/[-_]/g, " ").replaceAll("|", " or "))
    .replace(/\b(vm|cpu|mac|vlan|mtu|os|ha|id|url|iops|lun)(?=s?\b)/gi, word => word.toUpperCase());

export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(n, 1)) / 10));
  const value = n / 1024 ** power;
  return `${Number(value.toFixed(value < 100 ? 1 : 0))} ${units[power]}`;
}

export const mib = n => bytes(n * 2 ** 20);

export function duration(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  if (ms < 120e3) return `${Number((ms / 1000).toFixed(1))} s`;
  if (ms < 7200e3) return `${Math.round(ms / 60e3)} min`;
  return ms < 172800e3 ? `${Math.round(ms / 3600e3)} h` : `${Math.round(ms / 86400e3)} days`;
}

// Swedish writes dates as ISO 8601 does.
const DATE = new Intl.DateTimeFormat("sv", { dateStyle: "short", timeStyle: "medium" });
export const when = ms => ms ? DATE.format(ms) : "never";

export const commandLine = args =>
  ["clusterctl", ...args].map(word => /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`).join(" ");

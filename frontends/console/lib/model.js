// SPDX-License-Identifier: GPL-2.0-or-later
// The page's knowledge of the cluster: the tables of "watch", and the details that the present view asks for.
import { isHidden, relay } from "./daemon.js";
import { redraw } from "./dom.js";
import { byName } from "./words.js";

const RETRY_MS = 2000;
// "watch" says something every 10 s. A daemon that hangs must not look like a cluster in which nothing happens.
const SILENCE_MS = 30000;
const ROLES = ["reader", "operator", "administrator"];

export const model = {
  /** @type {any} */ status: null,
  /** @type {BriefNode[]} */ nodes: [],
  /** @type {BriefVm[]} */ vms: [],
  /** @type {BriefVolume[]} */ volumes: [],
  /** @type {Problem[]} */ problems: [],
  /** @type {Map<number, Progress>} */ progress: new Map(),
  /** @type {Map<string, any>} */ commands: new Map(),
  me: { user: "", role: "reader" },
  look: { index: 0, time_ms: 0 },
  /** The reason why the daemon is not heard, or "". */
  lost: "",
};

export const isCurrent = () => !model.lost && Boolean(model.status?.current);
export const hasRole = role => ROLES.indexOf(model.me.role) >= ROLES.indexOf(role);
export const vmsOn = name => model.vms.filter(vm => vm.owner_name === name || vm.from_name === name || vm.to_name === name);

/** The warning for a node whose VMs would not fail over, or "". */
export function fenceWarning(name) {
  const isBare = model.nodes.length > 1 && model.nodes.some(node => node.name === name && !node.witness && !node.fenceable);
  return isBare ? `${name} cannot be fenced: if it fails, its VMs do not start elsewhere.` : "";
}

/** Most views show only the first problem, so a reminder must not come before a fault. */
function urgency({ severity, expected, key }) {
  if (severity === "critical") return 2;
  return expected || /^(cluster-backup|key)\b/.test(key) ? 0 : 1;
}

let silence = 0;

function expectLook() {
  clearTimeout(silence);
  silence = setTimeout(() => {
    model.lost ||= "clusterd on this node has stopped responding.";
    redraw();
  }, SILENCE_MS);
}

function publish(tables, look) {
  const rows = name => [...tables[name]?.values() ?? []];
  model.status = rows("status")[0];
  for (const name of ["nodes", "vms", "volumes"]) model[name] = rows(name).sort(byName);
  // A start has a destination, too, and keeps it if it fails. For the views, a destination means a move.
  for (const vm of model.vms) if (!vm.from_name) vm.to_name = "";
  model.problems = rows("problems").sort((a, b) => urgency(b) - urgency(a));
  model.progress = new Map(tables.progress);
  model.look = look;
  model.lost = "";
  expectLook();
  redraw();
}

export async function watch() {
  const tables = {};
  expectLook();
  try {
    const [me, { commands }] = await Promise.all([relay.ask({ do: "whoami" }), relay.ask({ do: "describe" })]);
    model.me = { ...me, user: me.user.replace(/\(\d+\)$/, "") };
    model.commands = new Map(commands.filter(command => command.remote).map(command => [command.words, command]));
    await relay.stream({ do: "watch" }, changes => {
      for (const { table, id, record } of changes) {
        if (table === "look") publish(tables, record);
        else if (record) (tables[table] ??= new Map()).set(id, record);
        else tables[table]?.delete(id);
      }
    });
  } catch (error) {
    model.lost = error.message;
  }
  refresh();
  setTimeout(watch, RETRY_MS);
}

const details = new Map();

async function load(entry, request) {
  const begun = performance.now();
  entry.busy = true;
  try {
    entry.data = await relay.ask(request);
    entry.error = "";
  } catch (error) {
    entry.error = error.message;
  }
  redraw();
  // The rest after an answer grows with its cost: the daemon's time belongs to failover.
  setTimeout(() => {
    entry.busy = false;
    redraw();
  }, Math.min(10000, 500 + 4 * (performance.now() - begun)));
}

/**
 * The last answer to a request. It is asked again when the stamp changes, by default with each change of the cluster.
 * @param {object} request
 * @param {number | string} stamp
 * @returns {{data?: any, error?: string}}
 */
export function detail(request, stamp = model.look.index) {
  const key = JSON.stringify(request);
  const entry = details.get(key) ?? {};
  details.set(key, entry);
  entry.used = true;
  if (entry.stamp !== stamp && !entry.busy && !model.lost && !(isHidden() && "data" in entry)) {
    entry.stamp = stamp;
    load(entry, request);
  }
  return entry;
}

/** Stamps for detail(). */
export const ONCE = "once";
export const every = seconds => Math.floor(model.look.time_ms / 1000 / seconds);

/** Some commands change what the cluster's index does not count, such as the files of a store. */
export function refresh() {
  for (const entry of details.values()) entry.stamp = null;
  redraw();
}

export function dropUnusedDetails() {
  for (const [key, entry] of details) {
    if (!entry.used) details.delete(key);
    entry.used = false;
  }
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The first line of every view: what is wrong, or that nothing is.
import { h } from "../lib/dom.js";
import { otherPages } from "../lib/elsewhere.js";
import { fenceWarning, isCurrent, model } from "../lib/model.js";
import { notice, path, toneOf } from "../lib/parts.js";
import { count, when } from "../lib/words.js";

/** @param {Problem} problem */
function placeOf({ key, subjects }) {
  const [kind, name] = key.split(" ");
  const hasDied = node => node.state === "lost" || (node.state === "off" && !node.drained);
  if (kind === "node" && model.nodes.some(node => node.name === name && hasDied(node))) return path("incidents");
  if (["file", "rule", "tuning"].includes(kind)) return path("vms", name);
  if (name && ["node", "volume", "vm"].includes(kind)) return path(`${kind}s`, name);
  if (kind === "vms-unprotected" && fenceWarning(model.vms.find(vm => vm.name === subjects[0])?.owner_name)) return path("nodes");
  if (kind.startsWith("vms")) return subjects.length === 1 ? path("vms", subjects[0]) : path("vms");
  if (kind === "channel") return path("settings", "notifications");
  if (kind === "key") return path("settings", "access");
  if (kind === "volume-full") return path("volumes");
  if (["fencing", "drained", "voters", "maintenance", "uplink", "room"].includes(kind)) return path("nodes");
  return /backup|site|peer/.test(kind) && path("backups");
}

/** @param {Problem} problem */
function problemLine(problem) {
  const href = placeOf(problem);
  const isDeath = href === path("incidents");
  return notice(problem.expected ? "busy" : isDeath ? "bad" : toneOf(problem.severity), problem.text,
    href && h("a", { href }, isDeath ? "Show the incident" : "Show"));
}

const isQuorum = problem => problem.key === "quorum";

function staleLine() {
  const asOf = model.status?.current ? model.look.time_ms : model.status?.as_of_ms;
  return notice("bad", [model.lost || model.problems.find(isQuorum)?.text || "This node has no quorum.",
    asOf > 0 && h("div", `The page shows the state as of ${when(asOf)}.`)],
    otherPages().slice(0, 3).map(({ node, url }) => h("a", { href: url, target: "_top" }, `Open on ${node.name}`)));
}

export function healthView(isOverview) {
  const problems = model.lost ? [] : model.problems.filter(problem => isCurrent() || !isQuorum(problem));
  const shown = isOverview ? 4 : 1;
  return h("div.health", { role: "status" },
    (model.lost || model.status?.cluster) && !isCurrent() && staleLine(),
    isCurrent() && !problems.length && notice("good", "All is well."),
    problems.slice(0, shown).map(problemLine),
    problems.length > shown &&
      h("details", h("summary", count(problems.length - shown, "more problem")), problems.slice(shown).map(problemLine)));
}

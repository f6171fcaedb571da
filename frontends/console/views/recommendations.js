// SPDX-License-Identifier: GPL-2.0-or-later
// The moves that the balancer recommends. Each row says what would happen, so its button does not ask again.
import { action, guarded } from "../dialogs/command.js";
import { commandTask, runAtOnce } from "../dialogs/dialog.js";
import { advice, brokenRuleOf } from "../lib/advice.js";
import { h } from "../lib/dom.js";
import { fenceWarning, model } from "../lib/model.js";
import { card, hint, link } from "../lib/parts.js";
import { count, percent } from "../lib/words.js";

const SHOWN = 5;

function fullness(name) {
  const node = model.nodes.find(one => one.name === name);
  const load = node?.load ? ` and ${percent(node.load.cpu, node.load.cpus * 1000)} % of its CPU capacity` : "";
  return `${name} uses ${percent(node?.memory_used_mib, node?.memory_mib)} % of its memory${load}`;
}

function reason(move, broken) {
  const rule = brokenRuleOf(move.vm, broken);
  if (move.reason === "clears-way") return "This frees capacity for other VMs that should move.";
  return `This balances the nodes: ${fullness(move.from)}; ${fullness(move.to)}.${rule ? ` Currently violated: ${rule}.` : ""}`;
}

export function recommendations() {
  const { moves, broken } = advice();
  const apply = ({ vm, to }) => runAtOnce(`Move ${vm}`, commandTask("vm migrate", ["--live"], [vm, to]));
  return moves.length > 0 && card("Recommendations", moves.length > 1 && action("Apply all", "balance"),
    moves.slice(0, SHOWN).map(move => h("div.row", { key: `${move.vm} ${move.to}` },
      h("div.grows", link("vms", move.vm), ` should be live-migrated from ${move.from} to ${move.to}.`, hint(reason(move, broken)),
        fenceWarning(move.to) && h("p.mark.warn", fenceWarning(move.to))),
      h("span.end", guarded(`Move to ${move.to}`, "vm migrate", () => apply(move))))),
    moves.length > SHOWN && hint(`And ${count(moves.length - SHOWN, "more move")}.`));
}

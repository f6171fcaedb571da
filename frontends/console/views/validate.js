// SPDX-License-Identifier: GPL-2.0-or-later
// The last validation of the cluster.
import { action } from "../dialogs/command.js";
import { h } from "../lib/dom.js";
import { detail, model } from "../lib/model.js";
import { badge, card, heading, hint, loaded, table } from "../lib/parts.js";
import { count, when } from "../lib/words.js";
import { soakCard } from "./soak.js";

const report = ({ passed, results, at_ms: at, who }) => card(`${count(passed, "check")} passed, ${results.length} did not`,
  hint(`${when(at)}, by ${who}`), table([...results].sort((a, b) => b.failed - a.failed), {
    Result: result => badge(result.failed ? "failed" : "warning"),
    Check: result => result.check,
    Nodes: result => model.nodes.filter(node => result.nodes.includes(node.id)).map(node => node.name).join(", "),
    Found: result => result.detail,
  }, "Nothing needs your attention."));

export const validateView = () => [
  heading("Validate", null, action("Validate now", "validate", [], { look: "primary", leaves: true,
    inputs: { KIND: { title: "Check categories", help: "one per line; leave empty for all" } } })),
  soakCard(),
  loaded(detail({ do: "validation" }), last => last ? report(last)
    : h("p.card.empty", "The cluster has never been validated. Validation checks nodes, network, storage and fencing while the VMs run.")),
];

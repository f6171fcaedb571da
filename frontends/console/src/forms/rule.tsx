// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that adds or changes a rule of placement.
import type { Rule } from "../api/cluster";
import { openDialog } from "../dialogs/stack";
import { commandTask } from "../dialogs/task";
import { ask } from "../lib/daemon";
import { model, namesOf } from "../lib/model";
import type { Action } from "../ui/actions";
import { Fields, Picks, Radios, Text, binder } from "../ui/fields";

export const RULE_KINDS = {
  apart: { title: "Keep apart", about: "The VMs never share a node, even if one must then stay off." },
  spread: { title: "Prefer apart", about: "They share a node only if capacity is short." },
  together: { title: "Keep together", about: "They always share a node." },
  near: { title: "Prefer together", about: "They share a node if capacity allows." },
};

async function open(members: string[], old?: Rule): Promise<void> {
  const taken = old ? [] : await ask<Rule[]>(["rule", "list"]);
  const cards = Object.entries(RULE_KINDS).map(([value, kind]) => ({ value, ...kind }));
  openDialog({
    title: old ? `${RULE_KINDS[old.kind].title}: ${old.label}` : "Add rule",
    verb: "Save",
    values: { kind: String(old?.kind ?? "apart"), label: old?.label ?? "", vms: members },
    form(bound) {
      const bind = binder(bound);
      return (
        <Fields>
          {!old && (
            <>
              <Text
                label="Name"
                isWide
                example="db"
                {...bind("label")}
                help="To keep VMs in different failure domains, write db/domain. To allow two on a node, write db:2."
              />
              <Radios label="Kind" cards={cards} {...bind("kind")} />
            </>
          )}
          <Picks label="VMs" choices={namesOf(model.vms.filter(vm => !vm.is_template))} {...bind("vms")} />
        </Fields>
      );
    },
    task({ kind, label, vms }) {
      if (!label.trim()) return "Give the rule a name.";
      if (taken.some(one => one.kind === kind && one.label === label.trim()))
        return "This rule exists already: choose another name.";
      return vms.length ? commandTask("rule set", [], [kind, label.trim(), ...vms]) : "Choose its VMs.";
    },
  });
}

export const addRule = (vms: string[] = []): Action => ({ text: "Add rule", words: "rule set", run: () => open(vms) });
export const changeRule = (rule: Rule): Action => ({
  text: "Change",
  words: "rule set",
  run: () => open(rule.vms, rule),
});

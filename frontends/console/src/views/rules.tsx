// SPDX-License-Identifier: GPL-2.0-or-later
// The rules of placement, and whether each one holds.
import type { Rule } from "../api/cluster";
import { command, primary } from "../dialogs/inputs";
import { RULE_KINDS, addRule, changeRule } from "../forms/rule";
import { useDetail } from "../lib/detail";
import { model, named } from "../lib/model";
import { Buttons } from "../ui/actions";
import { Badge, Heading, Hint, Link, Loaded, Panel } from "../ui/parts";
import { DataTable } from "../ui/table";

const MOST_NAMES = 12;

const Members = ({ names }: { names: string[] }) => (
  <div className="row">
    {names.slice(0, MOST_NAMES).map(name => (
      <span key={name}>
        <Link to="vms" name={name} /> <span className="hint">({named(model.vms, name)?.owner_name || "off"})</span>
      </span>
    ))}
    {names.length > MOST_NAMES && `and ${names.length - MOST_NAMES} more`}
  </div>
);

export const RulesView = () => (
  <>
    <Heading title="Rules" actions={<Buttons of={[primary(addRule())]} />} />
    <Panel>
      <Loaded answer={useDetail<Rule[]>(["rule", "list"], { pace: "list" })}>
        {rules => (
          <DataTable
            name="rules"
            prefix=""
            rows={rules}
            keyOf={rule => `${rule.kind} ${rule.label}`}
            search="db1"
            shown={2}
            actions={rule => [changeRule(rule), command("Remove", "rule remove", [rule.kind, rule.label])]}
            empty="There are no rules yet. A rule keeps VMs on different nodes, such as two database servers, or on the same one."
            columns={[
              { title: "Name", value: rule => rule.label },
              { title: "Kind", value: rule => RULE_KINDS[rule.kind].title },
              { title: "VMs", value: rule => rule.vms.join(), cell: rule => <Members names={rule.vms} /> },
              {
                title: "State",
                value: rule => Number(rule.holds),
                cell: rule =>
                  rule.holds ? (
                    <Badge tone="good" text="holds" />
                  ) : (
                    <>
                      <Badge tone="warn" text="violated" />
                      <Hint>{rule.text}</Hint>
                    </>
                  ),
              },
            ]}
          />
        )}
      </Loaded>
    </Panel>
  </>
);

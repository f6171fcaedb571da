// SPDX-License-Identifier: GPL-2.0-or-later
// The grants of roles: who may do what to which VMs, on all nodes.
import type { HeldGrant } from "../api/cluster";
import { command, primary } from "../dialogs/inputs";
import { useDetail } from "../lib/detail";
import { model } from "../lib/model";
import { person } from "../lib/words";
import { type Action, Buttons } from "../ui/actions";
import { Hint, Loaded, Panel, Time } from "../ui/parts";
import { DataTable } from "../ui/table";

const scopeOf = ({ tag }: { tag: string }) => (tag ? `tag=${tag}` : "all");

const grantRole = (): Action =>
  command("Grant a role", "access grant", [], {
    about: "An owner starts, stops, snapshots, backs up and restores VMs. An operator starts, stops and migrates them.",
    inputs: [
      { id: "who", label: "Who", example: "group:dba", help: "user:NAME, group:NAME or key:NAME", isNeeded: true },
      { id: "role", label: "Role", value: "owner", choices: ["reader", "owner", "operator", "administrator"] },
      {
        id: "--vms",
        label: "VMs",
        choices: [
          ["", "All VMs"],
          ...[...new Set(model.vms.flatMap(vm => vm.tags))].sort().map(tag => scopeOf({ tag })),
        ],
      },
    ],
  });

export const Grants = () => (
  <Panel title="Grants" actions={<Buttons of={[primary(grantRole())]} />}>
    <Hint>
      A grant holds on all nodes. It limits what somebody may change and whose screen they may open, and hides nothing.
    </Hint>
    <Loaded answer={useDetail<(HeldGrant & { added_ms: number; by: string })[]>({ do: "grants" })}>
      {grants => (
        <DataTable
          name="Grants"
          rows={grants}
          keyOf={grant => `${grant.who} ${grant.tag}`}
          actions={grant => [command("Revoke", "access revoke", [grant.who], { fixed: [`--vms=${scopeOf(grant)}`] })]}
          shown={1}
          columns={[
            { title: "Who", value: grant => grant.who },
            { title: "Role", value: grant => grant.role },
            { title: "VMs", value: scopeOf },
            { title: "Since", value: grant => grant.added_ms, cell: grant => <Time ms={grant.added_ms} /> },
            { title: "Granted by", value: grant => person(grant.by) },
          ]}
        />
      )}
    </Loaded>
  </Panel>
);

// SPDX-License-Identifier: GPL-2.0-or-later
// The first tab of a VM.
import { Places } from "../actions/vm";
import type { Rule } from "../api/cluster";
import type { BriefVm, Reach, WholeVm } from "../api/vm";
import { RULE_KINDS } from "../forms/rule";
import { Picture, whyClosed } from "../guest/screen";
import { every, useDetail } from "../lib/detail";
import { useSpec } from "../lib/lists";
import { nodeNames } from "../lib/model";
import { path } from "../lib/route";
import { scheduleText } from "../lib/schedule";
import { count, joined, mib, notesText, when } from "../lib/words";
import { Facts, Folded, Loaded, Meter, Panel, Tag } from "../ui/parts";
import { Graphs } from "./graphs";
import { Restarts } from "./incidents";
import { RehearsalScreen, rehearsalText } from "./rehearsal";
import { networkText } from "./vm_hardware";

function failoverOf({
  protected: { ok, applies, reason },
  no_ha: isPinned,
  unmanaged,
  is_template: isTemplate,
}: WholeVm): string {
  if (ok) return "restarts elsewhere if its node fails";
  return applies || isPinned || unmanaged || isTemplate ? reason : "enabled for when it runs";
}

const rulesOf = (vm: WholeVm) =>
  joined(
    [
      ...(Object.keys(RULE_KINDS) as Rule["kind"][]).map(kind => vm[kind] && `${RULE_KINDS[kind].title}: ${vm[kind]}`),
      vm.possible_owners.length > 0 && `Only on ${joined(nodeNames(vm.possible_owners))}`,
      vm.preferred_owners.length > 0 && `Prefers ${joined(nodeNames(vm.preferred_owners))}`,
      vm.after.length > 0 && `Starts after ${joined(vm.after)}`,
    ],
    "\n",
  );

export function VmSummary({ vm, whole }: { vm: BriefVm; whole: WholeVm }) {
  const {
    guest,
    protected: { power_loss_reason: powerLoss },
  } = whole;
  const spec = useSpec(whole).data?.spec;
  const reach = useDetail<Reach[]>(
    { do: "reach", name: vm.name },
    { stamp: `${vm.owner_name} ${rulesOf(whole)} ${every(30)}` },
  );
  return (
    <>
      <Restarts vm={vm.id} shown={1} />
      <div className="grid">
        <Panel title="Machine">
          <Facts
            of={{
              CPU: joined([vm.cpu_percent >= 0 && `${vm.cpu_percent} %`, count(vm.vcpus, "vCPU")], " of "),
              Memory: mib(vm.memory_mib),
              Disks: spec?.disks
                .map(({ target, size_mib: size, volume }) =>
                  joined([`${target}:`, size ? mib(size) : "size not known", volume && `on ${volume}`], " "),
                )
                .join("\n"),
              CD: spec?.cd?.split(/[:/]/).at(-1),
              Networks: (whole.live ?? whole.essence).nics.map(networkText).join("\n") || "none",
              Addresses: guest?.addresses.map(one => one.address).join("\n"),
              System: guest?.os,
              "Host name": guest?.host_name,
              Since: vm.state !== "paused" && when(whole.since_ms),
              Tags: vm.tags.length && vm.tags.map(tag => <Tag key={tag}>{tag}</Tag>),
              Notes: notesText(whole.notes),
            }}
          />
          {guest?.file_systems.map((one, i) => (
            <Meter key={i} name={one.mount} part={one.used_mib} whole={one.size_mib} />
          ))}
        </Panel>
        <Panel title="Protection">
          <Facts
            of={{
              Failover: failoverOf(whole),
              "Power loss": powerLoss && <Folded title="no failover">{powerLoss}</Folded>,
              Priority: whole.priority,
              Rules: rulesOf(whole),
              Backups: scheduleText(whole.backup?.schedule),
              "Last backup": when(vm.backup_ms),
              Rehearsed: rehearsalText(whole),
            }}
          />
        </Panel>
        <RehearsalScreen vm={whole} />
        {!whyClosed(vm) && (
          <Panel title="Console" actions={<a href={path("vms", vm.name, "screen")}>Open</a>}>
            <Picture name={vm.name} everyS={20} />
          </Panel>
        )}
      </div>
      <Graphs vm={vm} />
      <Panel title="Where it can run">
        <Loaded answer={reach}>{([one]) => <Places nodes={one?.nodes ?? []} />}</Loaded>
      </Panel>
    </>
  );
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog that migrates VMs: each node with its room, or with the reason why it cannot take the VM.
import type { BriefVm, Reach } from "../api/vm";
import { MORE } from "../dialogs/inputs";
import { openDialog } from "../dialogs/stack";
import { commandTask } from "../dialogs/task";
import { ONCE, useDetail } from "../lib/detail";
import { fenceWarning, hosts, namesOf } from "../lib/model";
import { count, mib, present } from "../lib/words";
import { type Bound, Check, Radios, binder } from "../ui/fields";
import { Badge, Folded, Hint, Meter } from "../ui/parts";

interface Values {
  to: string;
  quick: boolean;
  withDisks: boolean;
}

function Destinations({ vms, ...bound }: Bound<Values> & { vms: BriefVm[] }) {
  const bind = binder(bound);
  const reach = useDetail<Reach[]>(vms.length === 1 ? { do: "reach", name: vms[0].name } : null, { stamp: ONCE })
    .data?.[0]?.nodes;
  const best = {
    value: "",
    title: "Best node",
    about: <Hint>The cluster chooses based on capacity, load and rules.</Hint>,
  };
  const nodes = hosts()
    .filter(node => vms.some(vm => vm.owner_name !== node.name))
    .map(node => {
      const { name, memory_mib: memory, memory_used_mib: used } = node;
      const refusal = reach?.find(other => other.name === name && !other.ok)?.why;
      const why = refusal || fenceWarning(name);
      return {
        value: name,
        title: name,
        about: why ? (
          <Badge tone="warn" text={why} />
        ) : (
          <Meter name="Memory" part={used} whole={memory} text={`${mib(Math.max(0, memory - used))} free`} />
        ),
        // The answer is for a live migration without disks.
        isDisabled: Boolean(refusal) && !bound.value.quick && !bound.value.withDisks,
      };
    });
  return (
    <>
      <Radios label="Destination" cards={[best, ...nodes]} {...bind("to")} />
      <Folded title={MORE}>
        <Check label="Pause it during the migration" help="This works even for a busy guest." {...bind("quick")} />
        <Check label="Copy its local disks too" {...bind("withDisks")} />
      </Folded>
    </>
  );
}

export const openMigrate = (vms: BriefVm[], node = ""): void =>
  openDialog<Values>({
    title: `Migrate ${vms.length === 1 ? vms[0].name : count(vms.length, "VM")}`,
    verb: "Migrate",
    leaves: true,
    values: { to: node, quick: false, withDisks: false },
    form: bound => <Destinations vms={vms} {...bound} />,
    task: ({ to, quick, withDisks }) =>
      commandTask("vm migrate", [quick && "--quick", withDisks && "--with-disks"], present([namesOf(vms).join(), to])),
  });

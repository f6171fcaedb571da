// SPDX-License-Identifier: GPL-2.0-or-later
// The dialog for a new VM. It asks for the source first: an ISO, a disk image, or a template or other VM.
import type { Rule, WholeNode } from "../api/cluster";
import type { VmSpec } from "../api/vm";
import { openDialog } from "../dialogs/stack";
import { type Task, applyTask, whyNoApply } from "../dialogs/task";
import { ask } from "../lib/daemon";
import { ONCE, useDetail } from "../lib/detail";
import { askNetworks } from "../lib/lists";
import { fenceWarning, model, named, namesOf, stores, vmVolumes } from "../lib/model";
import { go, path } from "../lib/route";
import { grouped, some, split } from "../lib/words";
import { type Action, Buttons } from "../ui/actions";
import { type Bound, Check, Choice, Fields, Picks, Text, binder } from "../ui/fields";
import { Folded, Notice, Toggles } from "../ui/parts";
import { networksOf } from "./choices";
import { CloudInitFields, Disks, MACHINES, Nics, SYSTEMS, SizeFields, lackOf, nicOn, tidyCloudInit } from "./devices";
import { ImageField } from "./image";
import { RULE_KINDS } from "./rule";
import { ScheduleFields } from "./schedule";
import { importVm } from "./vm_import";
import { PRIORITIES } from "./vm_settings";

const SOURCES = { iso: "Install from an ISO", image: "Cloud or disk image", template: "Template" };

interface Values extends Partial<VmSpec> {
  name: string;
  source: string;
  iso: string;
  image: string;
  template: string;
  isLinked: boolean;
  starts: boolean;
  tagText: string;
  schedule: string;
  /** Each is the kind and the label of a rule, with a blank between them. */
  joins: string[];
}

const newDisk = () => ({ volume: vmVolumes()[0]?.name, size_mib: 32 * 1024 });

function RulesField(bound: Bound<string[]>) {
  const rules = useDetail<Rule[]>(["rule", "list"], { stamp: ONCE }).data ?? [];
  return (
    rules.length > 0 && (
      <Picks
        label="Rules"
        {...bound}
        choices={rules.map(({ kind, label, vms }) => [
          `${kind} ${label}`,
          `${RULE_KINDS[kind].title}: ${some(vms, 3)}`,
        ])}
      />
    )
  );
}

function TemplateFields({ value, onChange }: Bound<Values>) {
  const templates = model.vms.filter(vm => vm.is_template);
  const choose = (template: string) => {
    const { memory_mib, vcpus } = named(templates, template) ?? value;
    onChange({ ...value, template, memory_mib, vcpus });
  };
  return (
    <>
      <Choice
        label="Template"
        isWide
        choices={namesOf(templates)}
        value={value.template}
        onChange={choose}
        help={!templates.length && "There is none yet. The menu of a stopped VM has “Convert to template”."}
      />
      <Check
        label="Linked clone"
        help="It holds only its own changes, and always depends on the template."
        {...binder({ value, onChange })("isLinked")}
      />
    </>
  );
}

function form(bound: Bound<Values>) {
  const bind = binder(bound);
  const { source, disks = [], nics = [] } = bound.value;
  const unfenced = namesOf(model.nodes).filter(fenceWarning);
  const isClone = source === "template";
  return (
    <>
      <div className="row">
        <Toggles name="Source" titles={SOURCES} {...bind("source")} />
        <Buttons isQuiet of={[{ ...importVm(), text: "Import from another hypervisor" }]} />
      </div>
      <Fields>
        <Text label="Name" example="web1" {...bind("name")} />
        {!isClone && <Choice label="Operating system" choices={SYSTEMS} {...bind("os")} />}
        {source === "iso" && <ImageField label="ISO" kind="iso" none="None" {...bind("iso")} />}
        {source === "image" && <ImageField label="Image for the first disk" kind="image" {...bind("image")} />}
        {isClone && <TemplateFields {...bound} />}
        <SizeFields {...bound} />
      </Fields>
      {!isClone && (
        <>
          <Disks make={newDisk} {...bind("disks")} value={disks} />
          <Nics {...bind("nics")} value={nics} />
        </>
      )}
      {source !== "iso" && (
        <Folded key={source} startsOpen={source === "image"} title="Cloud-init: user, keys and address">
          <CloudInitFields {...bind("cloud_init")} />
        </Folded>
      )}
      <Folded title="Backups, tags, rules and firmware">
        <Fields>
          {stores().length > 0 && <ScheduleFields {...bind("schedule")} />}
          <Text label="Tags" help="Separated by commas" {...bind("tagText")} />
          <Choice label="Priority" choices={[["", "Default"], ...PRIORITIES]} {...bind("priority")} />
          <RulesField {...bind("joins")} />
          {!isClone && (
            <Choice
              label="Firmware"
              choices={[
                ["", "UEFI, if all nodes have it"],
                ["uefi", "UEFI"],
                ["bios", "BIOS"],
              ]}
              {...bind("firmware")}
            />
          )}
          {!isClone && <Choice label="Machine type" choices={MACHINES} {...bind("machine")} />}
        </Fields>
      </Folded>
      <Check label="Start it now" {...bind("starts")} />
      {unfenced.length > 0 && (
        <Notice tone="warn">{some(unfenced)} cannot be fenced: a VM there does not fail over.</Notice>
      )}
    </>
  );
}

function hardwareOf({ source, iso, image, os, firmware, machine, disks, nics }: Values): Partial<VmSpec> {
  const common = { os, firmware: firmware || undefined, machine, disks, nics };
  if (source === "iso") return { ...common, cd: iso || undefined };
  return source === "image" ? { ...common, disks: disks?.map((disk, i) => (i ? disk : { ...disk, image })) } : {};
}

/** The form has its own names for these fields, and those of a spec for the others. */
const MEMBERS: Record<string, string> = { NAME: "name", cd: "iso", "disks[0].image": "image", tags: "tagText" };
const memberOf = (field: string, path = field.replace(/^spec\./, "")) => MEMBERS[path] ?? path;

function task(values: Values): Task | string {
  const { name, source, template, schedule, tagText, joins } = values;
  if (!name.trim()) return "Give the VM a name.";
  if (source === "image" && !(values.image && values.disks?.length))
    return "Choose an image, and a disk to copy it to.";
  if (source === "template" && !template) return "Choose a template.";
  const rules = [
    ...grouped(
      joins.map(rule => rule.split(" ")),
      ([kind]) => [kind],
    ),
  ];
  const spec: Partial<VmSpec> = {
    power: values.starts ? "running" : "stopped",
    memory_mib: values.memory_mib,
    vcpus: values.vcpus,
    ...hardwareOf(values),
    cloud_init: (source !== "iso" && tidyCloudInit(values.cloud_init)) || undefined,
    priority: values.priority || undefined,
    ...(tagText && { tags: split(tagText) }),
    ...(schedule && { backup: { schedule } }),
    ...(rules.length > 0 && {
      rules: Object.fromEntries(rules.map(([kind, pairs]) => [kind, pairs.map(([, label]) => label)])),
    }),
  };
  const clone = source === "template" ? [`--clone-of=${template}`, values.isLinked && "--linked"] : [];
  return lackOf(spec) || { ...applyTask(name.trim(), spec, ["--create-only", ...clone]), memberOf };
}

async function open(preset: Partial<Values>): Promise<void> {
  const nics = networksOf(await ask<WholeNode[]>({ do: "nodes" }), await askNetworks())
    .slice(0, 1)
    .map(one => nicOn(one));
  const blank = { name: "", iso: "", image: "", template: "", tagText: "", schedule: "", joins: [], isLinked: false };
  openDialog<Values>({
    title: "New VM",
    verb: "Create VM",
    isWide: true,
    values: {
      ...blank,
      source: "iso",
      starts: true,
      os: "other",
      machine: "q35",
      memory_mib: 4096,
      vcpus: 2,
      disks: [newDisk()],
      nics,
      ...preset,
    },
    form,
    task,
    after: ({ name, starts }) => go(path("vms", name.trim(), starts ? "screen" : "")),
  });
}

export const newVm = (preset: Partial<Values> = {}): Action => ({
  text: "New VM",
  words: "vm apply",
  isPrimary: true,
  unless: whyNoApply() || (!vmVolumes().length && "Add a volume for its disk first, under Storage."),
  run: () => open(preset),
});

// SPDX-License-Identifier: GPL-2.0-or-later
// What can be done with one VM, and with several.
import type { BriefVm, Disk, Reach, Snapshot, WholeVm } from "../api/vm";
import { type FormDesign, type Input, MORE, command, primary, report } from "../dialogs/inputs";
import { openDialog } from "../dialogs/stack";
import { type Task, applyTask, commandTask, whyNoApply } from "../dialogs/task";
import { fileVolumeInput, netInput, volumeChoices } from "../forms/choices";
import { ImageField } from "../forms/image";
import { addRule } from "../forms/rule";
import { scheduleSeveral } from "../forms/schedule";
import { openHardware } from "../forms/vm_hardware";
import { openMigrate } from "../forms/vm_migrate";
import { newVm } from "../forms/vm_new";
import { vmSettings } from "../forms/vm_settings";
import { ask } from "../lib/daemon";
import { hasRole, isOff, model, named, namesOf } from "../lib/model";
import { go, path, route } from "../lib/route";
import { count, when } from "../lib/words";
import { type Action, type Actions, asking, inGroup } from "../ui/actions";
import { Badge, Hint } from "../ui/parts";
import { DataTable } from "../ui/table";
import { backUp } from "./backup";

const DESCRIPTIONS_LEVEL = 4;
const NEW_NAME: Input = { id: "new", label: "New name", isNeeded: true };
const NEXT_START: Input = { id: "--next-start", label: "Only at the VM's next start", type: "check", group: MORE };
const TRAY: Input = { id: "--force", label: "Even if the guest has locked the tray", type: "check", group: MORE };
const RATE: Input = {
  id: "--rate",
  label: "Rate limit",
  type: "number",
  unit: "MiB/s",
  example: "none",
  toWord: n => `${n}M`,
};

const showNew: FormDesign["after"] = values => go(path("vms", values.new.trim()));

/** A revert or a clone of a running VM begins with other requests, so these rows of the table count only for a stopped one. */
const ifStopped = (vm: BriefVm | WholeVm) => vm.state === "stopped" && vm;

export const editHardware = (name: string, vm = named(model.vms, name)): Action =>
  asking(vm, "edit", { text: "Edit hardware", words: "vm apply", unless: whyNoApply(), run: () => openHardware(name) });

const start = ({ name, state }: BriefVm) =>
  command("Start", "vm start", [name], async () => ({
    inputs: [
      state !== "stopped" && {
        id: "--cold",
        label: "Cold boot",
        type: "check",
        help: "Any saved memory is discarded.",
      },
      (await ask<WholeVm>({ do: "vm", name })).after.length > 0 && {
        id: "--now",
        label: "Skip the start order",
        type: "check",
      },
    ],
  }));

const clone = (
  { name, is_template: isTemplate, runs }: Pick<BriefVm, "name" | "is_template" | "runs">,
  snapshot?: string,
) =>
  command("Clone", "vm clone", [name], async () => ({
    ...(snapshot && { title: `Clone: ${name} as of ${snapshot}`, fixed: [`--snapshot=${snapshot}`] }),
    after: showNew,
    inputs: [
      NEW_NAME,
      fileVolumeInput("Automatic"),
      await netInput("As the original"),
      {
        id: "--stopped",
        label: "Leave the clone off",
        type: "check",
        value: snapshot || runs ? "yes" : "",
        help: "Its guest has the host name and any fixed IP addresses of the original.",
      },
      isTemplate &&
        !snapshot && {
          id: "--linked",
          label: "Linked clone",
          type: "check",
          help: "It always depends on the template's disks.",
        },
    ],
  }));

const remove = (name: string) =>
  command("Remove", "vm remove", [name], async () => ({
    inputs: [
      { id: "--with-disks", label: "Delete its disks", type: "check" },
      (await ask<WholeVm>({ do: "vm", name })).unmanaged && {
        id: "--force",
        label: "Even if it is running",
        type: "check",
      },
    ],
    after: () => route.value[1] === name && go(path("vms")),
  }));

export const Places = ({ nodes }: Reach) => (
  <DataTable
    name="Places"
    rows={nodes}
    keyOf={node => node.name}
    empty="There is no other node."
    columns={[
      { title: "Node", cell: node => node.name },
      { title: "Possible", cell: node => <Badge text={node.answer} tone={node.ok ? "good" : "warn"} /> },
      { title: "Why not", cell: node => node.why },
    ]}
  />
);

export const explain = (name: string): Action =>
  report<Reach & { notes: string[] }>(
    "Explain placement",
    `Where ${name} fits`,
    "why vm",
    [name],
    ({ nodes, notes }) => (
      <>
        <Places nodes={nodes} />
        <Hint>{notes.join(" ")}</Hint>
      </>
    ),
  );

export const takeSnapshot = (vm: BriefVm | WholeVm): Action => asking(vm, "snapshot", snapshotForm(vm));

const snapshotForm = ({ name, state }: BriefVm | WholeVm) =>
  command("Take snapshot", "vm snapshot add", [name], async () => ({
    inputs: [
      {
        id: "name",
        label: "Name",
        isNeeded: true,
        value: `at-${when(Date.now()).replace(" ", "-").replaceAll(":", "")}`,
      },
      (model.status?.cluster?.feature_level ?? 0) >= DESCRIPTIONS_LEVEL && {
        id: "--description",
        label: "Description",
        example: "before the update of the database",
      },
      !isOff({ state }) && {
        id: "--memory",
        label: "Include the memory",
        type: "check",
        help: "The guest pauses while it is saved.",
      },
      !isOff({ state }) && { id: "--no-freeze", label: "Do not freeze the file systems", type: "check", group: MORE },
    ],
  }));

export const snapshotActions = (vm: WholeVm, { name, image }: Snapshot): Actions => [
  asking(
    ifStopped(vm),
    "revert",
    command("Revert", "vm snapshot revert", [vm.name, name], {
      fixed: [vm.state !== "stopped" && "--stop"],
      inputs: [image && { id: "--cold", label: "Boot, without the saved memory", type: "check" }],
    }),
  ),
  // The form also offers to forget the snapshot, which less work stands against.
  asking(
    vm,
    "forget",
    command("Remove", "vm snapshot remove", [vm.name, name], {
      inputs: [
        hasRole("administrator") && {
          id: "--forget",
          label: "Only forget it, and leave its images as they are",
          type: "check",
          group: MORE,
        },
      ],
    }),
  ),
  clone({ ...vm, runs: vm.state !== "stopped" }, name),
];

/** The drive with the seed of cloud-init is not for CDs. */
export const isCdDrive = (disk: Disk): boolean => disk.cdrom && !/\/cloud-init[^/]*\.iso$/.test(disk.source);

export const insertCd = (name: string, drive?: Disk): Action =>
  command(drive?.source ? "Change CD" : "Insert CD", "vm cd insert", [name], {
    fixed: [drive && `--target=${drive.target}`],
    inputs: [
      { id: "iso", label: "ISO", isNeeded: true, field: bound => <ImageField label="ISO" kind="iso" {...bound} /> },
      TRAY,
      NEXT_START,
    ],
  });

export const ejectCd = (name: string, { target }: Disk): Action =>
  command("Eject", "vm cd eject", [name], { fixed: [`--target=${target}`], inputs: [TRAY, NEXT_START] });

export function diskActions(name: string, disk: Disk): Actions {
  const given = [name, disk.target];
  const vm = named(model.vms, name);
  const detach = command(disk.cdrom ? "Remove drive" : "Detach", "vm disk remove", given, { inputs: [NEXT_START] });
  if (disk.cdrom) return [insertCd(name, disk), disk.source && ejectCd(name, disk), detach];
  return [
    { ...editHardware(name), text: "Edit" },
    asking(
      vm,
      "disk-move",
      command("Move", "vm disk move", given, {
        inputs: [
          { id: "volume", label: "Volume", choices: volumeChoices(), isNeeded: true },
          { id: "--format", label: "Format", choices: [["", "Unchanged"], "qcow2", "raw"] },
          RATE,
        ],
      }),
    ),
    asking(
      vm,
      "disk-move",
      command("Track changes", "vm disk track", given, {
        about: "Backups then read only what has changed.",
        inputs: [RATE],
      }),
    ),
    detach,
  ];
}

export const attachDisk = (name: string): Action =>
  command("Attach existing disk", "vm disk add", [name], {
    inputs: [
      { id: "path", label: "Path", example: "/clusterstorage/data1/old/vdb.qcow2", isNeeded: true },
      { id: "--format", label: "Format", choices: [["", "Automatic"], "qcow2", "raw"] },
      { id: "--bus", label: "Bus", choices: [["", "Automatic"], "virtio", "scsi", "sata", "ide"] },
      { id: "--readonly", label: "Read-only", type: "check" },
      NEXT_START,
    ],
  });

/** A reboot keeps QEMU, and with it the old hardware, so only a stop and a start apply an edit. */
function restartTask(name: string): Task {
  const effect = `${name} would be shut down, and started with the changes.`;
  if (hasRole("administrator") && !whyNoApply())
    return { ...applyTask(name, {}, ["--restart"]), effect: async () => effect };
  // An operator, and a cluster at an older feature level, need two commands.
  const [stop, begin] = ["vm stop", "vm start"].map(words => commandTask(words, [], [name]));
  return {
    danger: true,
    line: `${stop.line} && ${begin.line}`,
    effect: async () =>
      `${effect} If it cannot start with them, it stays off. Keep this page open until it runs again.`,
    go: () => stop.go().then(ran => (ran.exit ? ran : begin.go())),
  };
}

export const restartToApply = (name: string, unless?: Action["unless"]): Action => ({
  text: "Restart to apply",
  words: "vm stop",
  vms: [name],
  unless,
  run: () =>
    openDialog({ title: `Restart to apply: ${name}`, verb: "Restart", values: {}, task: () => restartTask(name) }),
});

function powerActions(vm: BriefVm): Actions {
  const { name, memory_mib, vcpus, seen_reason: reason } = vm;
  if (vm.is_template) return [newVm({ source: "template", template: name, memory_mib, vcpus })];
  if (isOff(vm)) return [primary(asking(vm, "start", start(vm)))];
  const revive =
    reason === "crashed"
      ? asking(vm, "reset", command("Reset the crashed guest", "vm reset", [name]))
      : asking(vm, "resume", command(reason === "asleep" ? "Wake" : "Resume", "vm resume", [name]));
  return [
    vm.state === "paused" && reason !== "unresponsive" && primary(revive),
    asking(vm, ["stop", "stop-windows"], command("Shut down", "vm stop", [name])),
  ];
}

const migrateAll = (vms: BriefVm[]): Action => ({
  text: "Migrate",
  words: "vm migrate",
  vms: namesOf(vms),
  run: () => openMigrate(vms),
});

/** The whole record, where a view has it, also shows a queued migration and the move of a disk. */
export function vmActions(vm: BriefVm, whole?: WholeVm): Actions {
  const { name, state } = vm;
  const asItIs = `${name} is ${state}.`;
  const whileRunning = (text: string, words: string, request: string) =>
    asking(vm, request, command(text, words, [name], {}, state !== "running" && asItIs));
  const migrate = { ...migrateAll([vm]), unless: isOff(vm) && asItIs };
  const powerOff = command(
    "Power off",
    "vm stop",
    [name],
    { fixed: ["--force"] },
    state === "stopped" && !vm.detail && asItIs,
  );
  const convert = command("Convert to template", "vm set", [name, "template=yes"], {
    title: `Convert to template: ${name}`,
    about: "A template can be cloned, but never starts.",
  });
  // The first actions are the buttons of the VM's page. A menu opens under the pointer, so it begins with harmless ones.
  return [
    ...inGroup(2, ...powerActions(vm)),
    ...inGroup(
      1,
      vm.to_name || whole?.queued || whole?.disk_move
        ? command(whole?.disk_move ? "Cancel disk move" : "Cancel migration", "vm cancel", [name])
        : asking(vm, "migrate", migrate),
      editHardware(name, vm),
      vmSettings([name]),
    ),
    { text: "Open console", unless: isOff(vm) && asItIs, run: () => go(path("vms", name, "screen")) },
    explain(name),
    ...inGroup(
      2,
      whileRunning("Reboot", "vm reboot", "reset"),
      whileRunning("Pause", "vm pause", "pause"),
      whileRunning("Reset", "vm reset", "reset"),
      asking(vm, "stop-forced", powerOff),
    ),
    ...inGroup(
      3,
      takeSnapshot(vm),
      asking(vm, "backup", backUp([name])),
      asking(ifStopped(vm), "copy", clone(vm)),
      !vm.is_template && asking(ifStopped(vm), "copy", convert),
    ),
    ...inGroup(4, command("Rename", "vm rename", [name], { inputs: [NEW_NAME], after: showNew }), remove(name)),
  ];
}

export function bulkActions(vms: BriefVm[]): Actions {
  const names = namesOf(vms);
  const each = (text: string, words: string, ...fixed: string[]) =>
    command(text, words, [names.join()], { fixed, title: `${text}: ${count(vms.length, "VM")}` });
  return [
    each("Start", "vm start"),
    each("Shut down", "vm stop"),
    migrateAll(vms),
    each("Power off", "vm stop", "--force"),
    backUp(names),
    scheduleSeveral(vms),
    addRule(names),
    vmSettings(names),
  ];
}

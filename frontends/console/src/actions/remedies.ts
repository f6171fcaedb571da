// SPDX-License-Identifier: GPL-2.0-or-later
// The remedies of refusals as buttons, by the keys of lib/messages. Each button opens a dialog with its own forecast.
// A remedy that can destroy something (confirm-dead, --force, --format-anyway) has no row here, so it stays a sentence.
import type { Refusal } from "../api/commands";
import { command } from "../dialogs/inputs";
import { dialogs } from "../dialogs/stack";
import { addStore, addVolume } from "../forms/volume";
import { go, path } from "../lib/route";
import type { Action } from "../ui/actions";
import { restartToApply } from "./vm";

interface Remedy {
  text: string;
  actions: Action[];
}

type Maker = (args: Record<string, string>) => Remedy;

const say = (text: string, ...actions: Action[]): Remedy => ({ text, actions });

export const show = (text: string, ...parts: string[]): Action => ({
  text,
  run() {
    dialogs.set([]);
    go(path(...parts));
  },
});

const mustBeOff: Maker = ({ vm }) => say(`${vm} must be off for this.`, command("Shut down", "vm stop", [vm]));
const mustRun: Maker = ({ vm }) => say(`${vm} must be running for this.`, command("Start", "vm start", [vm]));
const migrates: Maker = ({ vm }) =>
  say(`A migration of ${vm} is in the way. Wait for it, or cancel it.`, command("Cancel migration", "vm cancel", [vm]));
const isTemplate: Maker = ({ vm }) =>
  say(`${vm} is a template.`, command("Convert to VM", "vm set", [vm, "template=no"]));
const isUnmanaged: Maker = ({ vm }) =>
  say(`The cluster does not manage ${vm}.`, command("Manage it", "vm set", [vm, "managed=yes"]));
const hasSnapshots: Maker = ({ vm }) =>
  say(`The snapshots of ${vm} must be removed first.`, show("Show snapshots", "vms", vm, "snapshots"));
const hasEdit: Maker = ({ vm }) =>
  say(`An edit of ${vm} waits for its next start.`, restartToApply(vm), command("Discard", "vm discard-edit", [vm]));
const mustBeDrained: Maker = ({ node }) => say(`${node} must be drained first.`, show("Drain", "nodes", node, "drain"));
const isHalted: Maker = () => say("The cluster is stopped.", command("Start cluster", "cluster start"));

export const REMEDIES: Record<string, Maker | undefined> = {
  "vm.remove-not-off": mustBeOff,
  "vm.rename-not-off": mustBeOff,
  "vm.template-not-off": mustBeOff,
  "snapshot.revert-runs": mustBeOff,
  "site.not-off": mustBeOff,
  "vm.reset-not-running": mustRun,
  "carry.not-running": mustRun,
  "vm.migrating": migrates,
  "vm.about-to-migrate": migrates,
  "vm.is-template": isTemplate,
  "snapshot.template": isTemplate,
  "vm.unmanaged": isUnmanaged,
  "vm.rename-unmanaged": isUnmanaged,
  "carry.has-snapshots": hasSnapshots,
  "disk-move.has-snapshots": hasSnapshots,
  "snapshot.other-hardware": hasEdit,
  "snapshot.disk-replaced": hasEdit,
  "node.drain-first": mustBeDrained,
  "power-test.takes-vms": mustBeDrained,
  "vm.cluster-is-stopped": isHalted,
  "power-test.stopped": isHalted,
  "vm.reset-paused": ({ vm }) => say(`${vm} is paused.`, command("Resume", "vm resume", [vm])),
  "backup.no-store": ({ vm }) => say(`There is no backup store for ${vm}.`, addStore()),
  "backup.under-way": ({ vm }) =>
    say(`A backup of ${vm} is running.`, command("Cancel backup", "vm backup cancel", [vm])),
  "disk-move.busy": ({ vm }) => say(`A disk of ${vm} is being moved.`, command("Cancel disk move", "vm cancel", [vm])),
  "replica.is-paused": ({ vm, peer }) =>
    say(
      `Replication of ${vm} to ${peer} is paused.`,
      command("Resume", "replica resume", [vm], { fixed: [`--to=${peer}`] }),
    ),
  "volume.not-online": ({ volume }) =>
    say(`${volume} must be online for this.`, command("Bring online", "volume online", [volume])),
  "volume.image-no-place": ({ vm }) => say(`No volume can hold the saved memory of ${vm}.`, addVolume()),
  "node.has-device": ({ device }) =>
    say(`The fence device ${device} still has this node.`, show("Show fence devices", "nodes")),
  "power-test.disarmed": () => say("Fencing is suspended.", command("Resume fencing", "arm")),
  "power-test.untested": ({ device, node }) =>
    say(`${device} must pass a test for ${node} first.`, command("Test", "fence test", [device, node])),
  "maintain.under-way": () => say("The last patching has not finished.", show("Show patching", "nodes")),
};

export const remedyOf = (refusal?: Refusal): Remedy | undefined =>
  REMEDIES[refusal?.message ?? ""]?.(refusal?.args ?? {});

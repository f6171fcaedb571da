// SPDX-License-Identifier: GPL-2.0-or-later
// The page's knowledge of the cluster: the tables of "watch". The frame draws the whole page again after each change.
import type { Progress } from "../api/activity";
import type { BriefNode, HeldGrant, Problem, Right, Role, Status } from "../api/cluster";
import type { Command } from "../api/commands";
import type { BriefVolume } from "../api/storage";
import type { BriefVm } from "../api/vm";
import { messageOf, relay } from "./daemon";
import { Store } from "./store";
import { byName, person, setZone } from "./words";

const RETRY_MS = 2000;
// "watch" says something every 10 s. A daemon that hangs must not look like a cluster in which nothing happens.
const SILENCE_MS = 30000;
const ROLES: Role[] = ["reader", "operator", "administrator"];

export const model = {
  status: null as Status | null,
  nodes: [] as BriefNode[],
  vms: [] as BriefVm[],
  volumes: [] as BriefVolume[],
  problems: [] as Problem[],
  progress: new Map<number, Progress>(),
  commands: new Map<string, Command>(),
  me: { user: "", role: "reader" } as { user: string; role: Role; grants?: HeldGrant[] },
  look: { index: 0, time_ms: 0 },
  /** The reason why the daemon is not heard, or "". */
  lost: "",
};

export const modelChanges = new Store(0);
const announce = () => modelChanges.set(modelChanges.value + 1);

/** The frame shows views only once there is a status. */
export function status(): Status {
  if (!model.status) throw new Error("the cluster has not answered yet");
  return model.status;
}

export const isCurrent = (): boolean => !model.lost && Boolean(model.status?.current);
export const hasRole = (role: Role): boolean => ROLES.indexOf(model.me.role) >= ROLES.indexOf(role);
export const named = <T extends { name: string }>(records: T[], name?: string): T | undefined =>
  records.find(one => one.name === name);
const RIGHTS: Record<string, Right[]> = { owner: ["use", "keep"], operator: ["use", "move"] };
/** Whether a grant gives the right for all these VMs, or without names for any. The daemon decides each request itself. */
export function isGranted(right: Right | "none" | undefined, names: string[] = []): boolean {
  const grants = (model.me.grants ?? []).filter(grant => RIGHTS[grant.role]?.some(one => one === right));
  const covers = (name: string) => grants.some(({ tag }) => !tag || named(model.vms, name)?.tags.includes(tag));
  return grants.length > 0 && names.every(covers);
}
/** The user's role for the whole cluster, or else the roles that they have for some VMs. */
export function myRoles(): string {
  const granted = (model.me.grants ?? []).filter(({ role }) => RIGHTS[role]);
  const roles = granted.map(({ role, tag }) => (tag ? `${role} of tag=${tag}` : role));
  return model.me.role === "reader" && roles.length > 0 ? [...new Set(roles)].join(", ") : model.me.role;
}
export const namesOf = (records: { name: string }[]): string[] => records.map(one => one.name);
export const nodeNames = (ids: number[]): string[] =>
  ids.flatMap(id => namesOf(model.nodes.filter(node => node.id === id)));
export const hosts = (): BriefNode[] => model.nodes.filter(node => !node.witness);
export const vmVolumes = (): BriefVolume[] => model.volumes.filter(volume => !volume.for_backups);
/** A daemon before 0.3.0 sends no properties of volumes, and has only these drivers with them. */
const OLD_DRIVERS = { is_directory: ["dir"], has_lun: ["gfs2", "lvm"], has_devices: ["lvm"] };
export const hasProperty = (volume: BriefVolume, name: keyof typeof OLD_DRIVERS): boolean =>
  volume[name] ?? OLD_DRIVERS[name].includes(volume.driver);
export const fileVolumes = (): BriefVolume[] => vmVolumes().filter(volume => !hasProperty(volume, "has_devices"));
export const stores = (): BriefVolume[] => model.volumes.filter(volume => volume.for_backups);
export const hasDied = (node: BriefNode): boolean =>
  (node.state === "lost" && !node.shut_down) || (node.state === "off" && !node.drained);
export const isOff = (vm: { state: string }): boolean => ["stopped", "failed", "saved"].includes(vm.state);

/** The VM should run and does not. An operation that has met no obstacle yet, such as a start, is given its time. */
export function isDown(vm: BriefVm): boolean {
  // A daemon before 0.3.0 does not say whether the VM is on its way.
  const isOnItsWay =
    vm.on_its_way ?? (!vm.tries && (["starting", "stopping"].includes(vm.state) || (vm.op > 0 && !vm.detail)));
  return vm.wanted === "running" && !vm.runs && !vm.unmanaged && !vm.last_known && !isOnItsWay;
}

export const nodeStates = (): string => model.nodes.map(node => `${node.state_text} ${node.fenceable}`).join();

export const vmsOn = (name: string): BriefVm[] =>
  model.vms.filter(vm => vm.owner_name === name || vm.from_name === name || vm.to_name === name);

/** The warning for a node whose VMs would not fail over, or "". */
export function fenceWarning(name?: string): string {
  const isBare = model.nodes.length > 1 && named(hosts(), name)?.fenceable === false;
  return isBare ? `${name} cannot be fenced: if it fails, its VMs do not start elsewhere.` : "";
}

/** Most views show only the first problem, so a reminder must not come before a fault. */
function urgency({ severity, expected, key, acknowledged }: Problem): number {
  if (acknowledged) return -1;
  if (severity === "critical") return 2;
  return expected || /^(cluster-backup|key)\b/.test(key) ? 0 : 1;
}

let silence = 0;

function expectLook(): void {
  clearTimeout(silence);
  silence = setTimeout(() => {
    model.lost ||= "clusterd on this node has stopped responding.";
    announce();
  }, SILENCE_MS);
}

type Tables = Record<string, Map<number, unknown> | undefined>;

function publish(tables: Tables, look: typeof model.look): void {
  const rows = <T>(name: string) => [...(tables[name]?.values() ?? [])] as T[];
  model.status = rows<Status>("status")[0] ?? null;
  model.nodes = rows<BriefNode>("nodes").sort(byName);
  model.vms = rows<BriefVm>("vms").sort(byName);
  model.volumes = rows<BriefVolume>("volumes").sort(byName);
  // A start has a destination, too, and keeps it if it fails. For the views, a destination means a migration.
  for (const vm of model.vms) if (!vm.from_name) vm.to_name = "";
  model.problems = rows<Problem>("problems").sort((a, b) => urgency(b) - urgency(a));
  model.progress = new Map(tables.progress as Map<number, Progress>);
  model.look = look;
  model.lost = "";
  expectLook();
  announce();
}

export async function watch(): Promise<void> {
  const tables: Tables = {};
  expectLook();
  try {
    const [me, { commands, zone }] = await Promise.all([
      relay.ask<typeof model.me>({ do: "whoami" }),
      relay.ask<{ commands: Command[]; zone: string | null }>({ do: "describe" }),
    ]);
    setZone(zone);
    model.me = { ...me, user: person(me.user) };
    model.commands = new Map(commands.filter(command => command.remote).map(command => [command.words, command]));
    await relay.stream<{ table: string; id: number; record: unknown }[]>({ do: "watch" }, changes => {
      for (const { table, id, record } of changes) {
        if (table === "look") publish(tables, record as typeof model.look);
        else if (record) (tables[table] ??= new Map()).set(id, record);
        else tables[table]?.delete(id);
      }
    });
  } catch (error) {
    model.lost = messageOf(error);
  }
  announce();
  setTimeout(watch, RETRY_MS);
}

// SPDX-License-Identifier: GPL-2.0-or-later
// What would come of a command, in words, if it has no --plan, or one that tells only whether the cluster agrees.
import type { Incident, Operation } from "../api/activity";
import type { Fence, Setting } from "../api/cluster";
import type { Options } from "../api/commands";
import type { BriefVm, WholeVm } from "../api/vm";
import { ask } from "../lib/daemon";
import { fenceWarning, model, named, namesOf, status } from "../lib/model";
import { keepsFewer } from "../lib/schedule";
import { type Maybe, count, joined, some, split } from "../lib/words";

type Sentences = string | Maybe<string>[];
type Effect = (args: string[], options: Options) => Sentences | Promise<Sentences>;

const FEWER = "A lower retention can permanently delete backups.";

const fences = () => ask<Fence[]>({ do: "fences" });
const names = (records: { name: string }[]) => namesOf(records).join(", ");
const lostNode = async (id: string) =>
  (await ask<Incident[]>({ do: "incidents" })).find(one => one.id === Number(id))?.name ?? `The node of incident ${id}`;
const peerOf = ({ to }: Options) => to ?? "its peer";
const gets: Effect = ([name, ...pairs]) => `${name} would get ${pairs.join(", ") || "a new secret"}.`;
const twice = ({ force }: Options) => force && "If the other site also has the VM, it may run at both sites.";
const tested = (options: Options) =>
  options["no-test"]
    ? "It would not be tested."
    : `It would be tested without powering anything off${options["test-first"] ? ", and saved only if it passes" : ""}.`;
const unmounted = (name: string) =>
  `${name} would be unmounted on all nodes, so no VM with a disk on it could start. ` +
  "That is refused while such a VM runs.";

export function retentionWarning(vms: BriefVm[], keep: string): string | false {
  const losers = namesOf(vms.filter(vm => vm.backup_ms && keepsFewer(vm.backup_keep ?? "", keep)));
  return (
    losers.length > 0 &&
    `The retention of ${some(losers)} would be lowered, which can permanently delete restore points.`
  );
}

function setVms([list, ...pairs]: string[]): Sentences {
  const chosen = new Set(split(list));
  const keep = pairs.find(pair => pair.startsWith("backup_keep="))?.split("=")[1];
  return [
    `${some([...chosen])} would get ${pairs.join(", ")}.`,
    keep !== undefined && /[=*?[]/.test(list) && FEWER,
    keep !== undefined &&
      retentionWarning(
        model.vms.filter(vm => chosen.has(vm.name)),
        keep,
      ),
  ];
}

function placed(name: string): string {
  const node = named(model.vms, name)?.owner_name;
  return node ? `${name} on ${node}` : name;
}

async function accept([name]: string[], options: Options): Promise<Sentences> {
  const vm = await ask<WholeVm>({ do: "vm", name });
  if (options["not-running"])
    return [
      `You would confirm that ${name} is not running on ${vm.not_looked.join(", ") || "the unchecked nodes"}.`,
      "If it is running there, it will run twice, and both guests will write to its disks. Check there first with virsh list.",
    ];
  return [
    `The cluster would accept the definition and disks of ${name} as they are now.`,
    vm.changed_outside && `Changed: ${vm.changed_outside}.`,
    vm.chain_seen &&
      "Its disks are not the ones it last ran with. If they are older, the guest loses everything written since.",
  ];
}

function cancel([name]: string[]): Sentences {
  const vm = named(model.vms, name);
  return vm?.to_name
    ? `${name} would stay on ${vm.from_name}, unless its move to ${vm.to_name} is about to finish.`
    : `${name} would stay where it is. A queued migration, a disk move or a snapshot merge would be cancelled.`;
}

async function cancelOperation([id]: string[]): Promise<Sentences> {
  const { job, subject } = await ask<Operation>({ do: "operation", operation: Number(id) });
  return [
    `Operation ${id} would be cancelled, unless it is too late, and`,
    job ? "its command would stop as it does after Ctrl-C." : `${subject} would stay where it is.`,
  ];
}

function importVm(files: string[], { from, warm, name, stopped }: Options): Sentences {
  if (warm || !files.length) return "";
  if (from)
    return (
      `The cluster would take over ${files[0]} from libvirt on ${from}. If it is running, it keeps running.` +
      (stopped ? "" : " If it is off, it is started.")
    );
  return `${files.join(", ")} would become ${name ? `the VM ${name}` : "a VM"}, which ${stopped ? "stays off" : "starts at once"}.`;
}

async function removeFence([name]: string[]): Promise<Sentences> {
  const all = await fences();
  const bare = named(all, name)?.node_names.filter(
    node => !all.some(one => one.name !== name && one.node_names.includes(node)),
  );
  return [
    `${name} and its password would be removed from the cluster.`,
    bare &&
      (bare.length
        ? `${bare.join(", ")} would have no fence device: VMs there fail over only if a watchdog or the storage can fence the node.`
        : "Each of its nodes has another fence device."),
  ];
}

function arm(): Sentences {
  const lost = names(model.nodes.filter(node => node.state === "lost"));
  return [
    "Fencing and failover would resume.",
    lost ? `${lost} would be fenced at once.` : "No node is lost, so none would be fenced.",
  ];
}

function upgrade(_: string[], options: Options): Sentences {
  const { name, feature_level: level = 0, feature_possible: possible = 0 } = status().cluster ?? {};
  const behind = options["leave-behind"];
  if (possible <= level && !behind)
    return `${name} would stay at feature level ${level}, the highest that all nodes support.`;
  return [
    `${name} would go from feature level ${level} to ${behind ? `the highest that all nodes but ${behind} support` : possible}.`,
    "Older versions of clusterd could no longer join the cluster. This cannot be undone.",
  ];
}

const validate: Effect = (_, options) => [
  `${count(model.nodes.length, "node")} would be checked while the VMs run.`,
  options.reset && `${options.reset} would be reset by its watchdog.`,
  options.switch && `${options.switch} would be powered off and on by each of its fence devices.`,
  options.speed && "The network between the nodes would be put under load.",
  options.device && `The LUN ${options.device} would be written to.`,
  options["move-owners"] && "Each node would own each volume in turn.",
];

async function set([name, value]: string[]): Promise<Sentences> {
  const old = named(await ask<Setting[]>({ do: "settings" }), name);
  const shown = (text: string) => (text === "" ? "empty" : `${text} ${(/^\d+$/.test(text) && old?.unit) || ""}`.trim());
  return [
    `${name} would change ${old ? `from ${shown(old.value)} ` : ""}to ${shown(value)}, on all nodes at once.`,
    name.endsWith(".keep") && old && keepsFewer(old.value, value) && FEWER,
  ];
}

export const EFFECTS: Record<string, Effect | undefined> = {
  "vm start": ([name], { cold }) => [
    cold
      ? `${name} would boot, and lose any saved memory.`
      : named(model.vms, name)?.state === "saved" && `${name} would resume from its saved memory.`,
  ],
  "vm stop": ([name], { force }) =>
    force
      ? `${placed(name)} would be powered off at once. Unsaved data would be lost.`
      : `${placed(name)} would be asked to shut down, and stay off until you start it. ` +
        "A non-Windows guest is powered off if it takes longer than its stop timeout.",
  "vm remove": ([name], options) => [
    `${name} would be removed from the cluster.`,
    options["with-disks"] ? "The disks in its directories are permanently deleted." : "Its disks are kept.",
  ],
  "vm set": setVms,
  "vm apply": ([name], options) => [
    options.restart && `${name} would be shut down and started again if a change needs that.`,
    options["delete-disks"] && "The data of the removed disks would be permanently deleted.",
  ],
  "vm rename": ([name, next]) => `${name} would be renamed to ${next}. Its disks keep their paths.`,
  "vm reboot": ([name]) => `The guest of ${placed(name)} would be asked to reboot. It may ignore the request.`,
  "vm reset": ([name]) => `${placed(name)} would restart at once, without a shutdown. Unsaved data would be lost.`,
  "vm pause": ([name]) =>
    `${placed(name)} would be paused and would not respond until you resume it. It stays in memory.`,
  "vm resume": ([name]) => `${placed(name)} would resume from where it was paused.`,
  "vm cancel": cancel,
  "vm accept": accept,
  "vm import": importVm,
  "vm cd eject": ([name]) => `The CD would be ejected from ${name}. The image file is kept.`,
  "vm discard-edit": ([name]) =>
    `The pending edit would be discarded, and ${name} would keep its current hardware. No file is deleted.`,
  "vm backup now": ([name], { full }) => `${name} would get a new ${full ? "full " : ""}backup.`,
  "vm backup cancel": ([name]) => `The running backup of ${name} would be cancelled. Earlier backups are kept.`,
  "vm backup mount": args =>
    `The files in a backup of ${args[0]} would appear read-only in ${args.at(-1)} on ${status().node.name}.`,
  "vm backup unmount": ([directory]) =>
    `${directory} on ${status().node.name} would no longer show the files of a backup.`,
  "operation cancel": cancelOperation,
  "node add": ([name], { address, replace }) => [
    `The cluster would expect ${name} at ${address}.`,
    replace && `It replaces ${replace}.`,
    "You must then copy the keys and start Corosync and clusterd there.",
  ],
  token: () =>
    "You would get a command that lets one server join. Keep it secret: a node can read all secrets of the cluster.",
  "node drain": ([name], { shutdown }) => [
    shutdown && `Each VM on ${name} that cannot be placed elsewhere, or has drain=leave, would be shut down.`,
  ],
  "node resume": ([name], { failback }) => [
    `${name} would accept VMs again.`,
    failback && "Its VMs move back.",
    fenceWarning(name),
  ],
  "node set": gets,
  "node remove": ([name]) => `${name} would no longer belong to the cluster.`,
  "volume add": ([name], options) => [
    `The nodes would use ${name} for ${options.for === "backups" ? "backups" : "the disks of VMs"}.`,
    options.format && !options["format-anyway"] && "The LUN would be formatted, unless it turns out to have data.",
    options["format-anyway"] && "All data on this LUN would be destroyed.",
  ],
  "image remove": ([file]) => `${file} would be permanently deleted. It may be the only copy of its data.`,
  "volume set": gets,
  "volume grow": ([name]) => `${name} would grow to the size of its LUN while its VMs run. It cannot shrink again.`,
  "volume move": ([name, node]) => `${node} would become the owner of ${name}. Its VMs are not affected.`,
  "volume offline": ([name]) => unmounted(name),
  "volume maintenance": ([name]) => [
    unmounted(name),
    "Its owner keeps the device so that you can check the file system.",
  ],
  "volume online": ([name], options) => [
    `${name} would be mounted on all nodes.`,
    options["take-over"] && "This forced cluster would take it over from the original cluster.",
  ],
  "volume remove": ([name]) =>
    `${name} would be removed from the cluster. Its data is kept, but is no longer protected.`,
  "fence add": ([name, agent], options) => [
    `The cluster would use ${name} (${agent}) to power off a lost node: ` +
      `${String(options.node ?? "its node").replace(/=([^,]+)/g, " (plug $1)")}.`,
    tested(options),
  ],
  "fence set": ([name], options) => [`${name} would get the values above. Its other values are kept.`, tested(options)],
  "fence test": async ([name, node]) =>
    `${name} would be asked whether ${node ?? named(await fences(), name)?.node_names[0] ?? "its first node"} has power. ` +
    "Nothing is powered off.",
  "fence remove": removeFence,
  disarm: (_, options) => `For ${options.for}, no lost node would be fenced, and its VMs would not start elsewhere.`,
  arm: arm,
  "balance pause": (_, options) =>
    `For ${options.for || "1h"}, the balancer would migrate no VMs. Failovers and drains continue to work.`,
  "balance resume": () => "A pause of the balancer would end now.",
  "incident approve": async ([id]) =>
    `${await lostNode(id)} would be powered off despite the safety limit, along with anything still running on it. ` +
    "Its VMs then start elsewhere.",
  "incident deny": async ([id]) =>
    `${await lostNode(id)} would not be powered off. Its VMs wait until it returns or is confirmed off.`,
  "peer remove": ([name]) => `The cluster would no longer send to ${name}, nor accept anything from it.`,
  "replica add": ([name], { to, every }) =>
    `${name} would be copied to ${to}, followed by its changes${every ? ` every ${every}` : ""}.`,
  "replica sync": ([name], options) => `The latest changes of ${name} would be sent to ${peerOf(options)} now.`,
  "replica pause": ([name], options) =>
    `Replication of ${name} to ${peerOf(options)} would be paused until you resume it.`,
  "replica resume": ([name], options) =>
    `Replication of ${name} to ${peerOf(options)} would resume and catch up on all changes.`,
  "replica remove": ([name], options) => [
    `At the source site, this stops replicating ${name}; at the other, it deletes the standby disks.`,
    "Restore points that were already received are kept.",
    twice(options),
  ],
  "replica failover": (_, options) => [twice(options)],
  "replica stay": ([name], options) => [
    `${name} could start here again, with the disks that it has here.`,
    twice(options),
  ],
  "replica protect": ([name]) =>
    `This site's copy of ${name} would become the authoritative one. The other site gives up its copy once that is stopped.`,
  validate: validate,
  "validate guests stop": () =>
    "The soak test would end, and its test guests and their disks would be removed. No other VM is touched.",
  "cluster backup": ([file]) =>
    `The cluster's records would be written to ${file} on ${status().node.name}, without disks or keys.`,
  "cluster backup disable": () =>
    "The cluster's records and keys would not be backed up, and you would get no warning about it.",
  "cluster backup unpack": ([from, to]) =>
    to
      ? `The records and keys in ${from} would be written to ${to} on ${status().node.name}.`
      : `The passphrase would be tried on ${from}. Nothing is written.`,
  "cluster stop": (_, { guests, deadline }) => [
    `${count(model.vms.filter(vm => vm.runs && !vm.unmanaged).length, "running VM")} would be`,
    `${{ save: "saved", shutdown: "shut down" }[String(guests)] ?? "stopped"}. You can then power off the nodes; none will be fenced.`,
    deadline && `Any VM still running after ${deadline} is powered off.`,
  ],
  "cluster start": () =>
    `The VMs that were stopped with ${status().cluster?.name} would start again; saved VMs would resume.`,
  "cluster upgrade": upgrade,
  "cluster ring": () =>
    `clusterd would write corosync.conf on ${names(model.nodes)} from now on. The old file is kept.`,
  "maintain pause": () => "Nodes that are being patched would finish, but no further node would start.",
  "maintain resume": (_, { skip, now }) =>
    skip
      ? "The failed node would be left as it is, and the next node would start."
      : `Patching would continue${now ? " at once" : ""}. A failed step is retried.`,
  "maintain cancel": () =>
    "No further step would start. A running command is not interrupted, and a drained node stays drained.",
  "notify add": ([name, kind]) => `The cluster would use the channel ${name} (${kind}) from now on.`,
  "notify set": gets,
  "notify remove": ([name]) => `${name} would get no more messages.`,
  "notify test": ([name]) => `${name} would get a test message from each participating node.`,
  "key add": ([name], { role, from }) =>
    `Whoever has the key ${name} could use the cluster over HTTPS${role ? ` as ${role}` : ""}, ` +
    `from ${from ?? "any address"}. Its secret is shown only once.`,
  "key remove": ([name]) => `Programs with the key ${name} would be locked out at once, on all nodes.`,
  "settings set": set,
};

export const effectOf = async (words: string, args: string[], options: Options): Promise<string> =>
  joined([await EFFECTS[words]?.(args, options)].flat(), " ");

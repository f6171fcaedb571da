// SPDX-License-Identifier: GPL-2.0-or-later
// What can be done with backups, replicas and peers.
import type { Peer, RestorePoint } from "../api/storage";
import type { Replica } from "../api/vm";
import { type FormDesign, type Input, MORE, type Way, command, report } from "../dialogs/inputs";
import { openDialog } from "../dialogs/stack";
import { netInput, times, volumeChoices, volumeInput } from "../forms/choices";
import { withoutStore } from "../forms/schedule";
import { ask } from "../lib/daemon";
import { hasRole, model, named, namesOf, stores } from "../lib/model";
import { some, when } from "../lib/words";
import type { Action, Actions } from "../ui/actions";
import { Copyable, Facts, Hint } from "../ui/parts";
import { GuestFiles } from "../views/guest_files";

const IN_PLACE = "In place of its current disks";
const AS_COPY = "As a new VM";
const FORCE: Input = { id: "--force", label: "Even if the other site may have the VM", type: "check", group: MORE };

const PASSPHRASE: Input = {
  id: "passphrase=",
  label: "Passphrase",
  help: "It is needed for an encrypted restore point whose key this cluster does not have.",
  type: "password",
  isSecret: true,
};

/** A removed VM goes by its UUID, because another VM may have its name by now. */
export const ownerOf = (point: RestorePoint): string => (point.in_cluster ? point.vm : point.uuid);

export const backUp = (names: string[]): Action =>
  command(
    "Back up now",
    "vm backup now",
    [names.join()],
    {
      title: `Back up now: ${some(names, 3)}`,
      inputs: [
        hasRole("administrator") && {
          id: "--full",
          label: "Copy everything, not only the changes",
          type: "check",
          group: MORE,
        },
        { id: "--no-freeze", label: "Do not freeze the file systems", type: "check", group: MORE },
      ],
    },
    withoutStore(),
  );

export const rehearse = (name: string): Action =>
  command(
    "Rehearse a failover",
    "vm rehearse",
    [name],
    {
      about: "The VM is backed up, and a copy of it boots without a network on the node where it would restart.",
      inputs: [{ id: "--no-freeze", label: "Do not freeze the file systems", type: "check", group: MORE }],
    },
    withoutStore(),
  );

function restoreWays(point: RestorePoint, net: Input | false): Record<string, Way> {
  const { vm, disks, encrypted, in_cluster: isInCluster } = point;
  const targets = disks.map(disk => disk.target);
  const volume = volumeInput("Where the disks were");
  const passphrase = encrypted && PASSPHRASE;
  const disk: Input = { id: "--disk", label: "Disk", choices: [["", "All disks of this restore point"], ...targets] };
  // An owner names no volume, file or new VM.
  if (!hasRole("administrator")) return { [IN_PLACE]: { fixed: ["--in-place"], inputs: [disk] } };
  return {
    ...(!named(model.vms, vm) && { "As the VM that it was": { inputs: [volume, passphrase] } }),
    [AS_COPY]: {
      about: `Its guest will have the host name and the IP addresses of ${vm}.`,
      inputs: [{ id: "--as", label: "New name", value: `${vm}-restored`, isNeeded: true }, volume, net, passphrase],
    },
    ...(isInCluster && { [IN_PLACE]: { fixed: ["--in-place"], inputs: [disk, volume, passphrase] } }),
    "One disk to a file": {
      inputs: [
        { id: "--disk", label: "Disk", choices: targets, isNeeded: true },
        { id: "--to", label: "File", isNeeded: true },
        passphrase,
      ],
    },
  };
}

export function pointActions(point: RestorePoint): Actions {
  const act = (text: string, word: string, design: FormDesign | (() => Promise<FormDesign>) = {}) =>
    command(text, `vm backup ${word}`, [ownerOf(point), point.point], async () => ({
      title: `${text}: ${point.vm} as of ${when(point.at_ms)}`,
      ...(typeof design === "function" ? await design() : design),
    }));
  return [
    act("Restore", "restore", async () => ({
      ways: restoreWays(point, await netInput("As in the restore point")),
      caution: ({ way }) => way === AS_COPY && `The guest has the same host name and IP addresses as ${point.vm}.`,
    })),
    {
      text: "Restore files",
      words: "vm backup mount",
      run: () =>
        openDialog({
          title: `Files: ${point.vm} as of ${when(point.at_ms)}`,
          body: () => <GuestFiles vm={ownerOf(point)} point={point} />,
        }),
    },
    act("Verify", "verify", {
      inputs: [
        { id: "--sums", label: "Only the checksums, without a test boot", type: "check" },
        point.encrypted && PASSPHRASE,
      ],
    }),
    point.pinned
      ? act("Unpin", "unpin")
      : act("Pin", "pin", {
          about: "Retention keeps a pinned restore point.",
          inputs: [{ id: "--note", label: "Note", value: point.note }],
        }),
    act("Remove", "remove"),
  ];
}

export const restoreFromElsewhere = (): Action =>
  command("Restore from a vault or directory", "vm backup restore", [], async () => {
    const vaults = namesOf((await ask<Peer[]>({ do: "peers" })).filter(peer => peer.vault));
    const from = (source: Input): Way => ({
      inputs: [
        { ...source, isNeeded: true },
        { id: "vm", label: "VM", help: "Its name in the backup", isNeeded: true },
        { id: "point", label: "Restore point", example: "the newest" },
        { id: "--as", label: "New name", help: "Without one, the VM gets its old identity back." },
        volumeInput("Where the disks were"),
        PASSPHRASE,
      ],
    });
    return {
      verb: "Restore",
      ways: {
        ...(vaults.length > 0 && {
          "From a vault": from({ id: "--vault", label: "Vault", choices: vaults, value: vaults[0] }),
        }),
        "From a directory": from({
          id: "--from",
          label: "Directory",
          help: "A backup store that is mounted on this node",
        }),
      },
    };
  });

export const enableClusterBackup = (): Action =>
  command(
    "Enable cluster backups",
    "cluster backup enable",
    [],
    {
      about:
        "The cluster's records and keys are backed up now and every day. Keep the passphrase outside of the cluster: a restore needs it.",
      inputs: [
        { id: "passphrase=", label: "Passphrase", type: "password", isSecret: true, isNeeded: true, isRepeated: true },
      ],
    },
    withoutStore(),
  );

export const addReplica = (name: string, peers: Peer[]): Action =>
  command(
    "Add replica",
    "replica add",
    [name],
    {
      inputs: [
        { id: "--to", label: "Peer", choices: namesOf(peers), value: peers[0]?.name },
        {
          id: "--every",
          label: "Every",
          choices: [["", "Default"], ...times("1m", "5m", "10m", "30m", "1h", "6h", "24h")],
        },
        { id: "--keep", label: "Restore points to keep there", type: "number", example: "24", group: MORE },
        { id: "--bridge", label: "Bridges with another name there", type: "lines", example: "br0=br1", group: MORE },
      ],
    },
    !peers.length && "Add the other site or a vault first, under Backups.",
  );

export const siteActions = (name: string): Actions => [
  command("Switch sites", "replica switch", [name], {
    about: "The VM is shut down here, and starts at the other site with all its data.",
  }),
  command("Keep it here", "replica stay", [name], { inputs: [FORCE] }),
  command("Protect again", "replica protect", [name]),
];

export function replicaActions(name: string, { peer, paused }: Replica): Actions {
  const act = (text: string, word: string, ...inputs: Input[]) =>
    command(text, `replica ${word}`, [name], { fixed: [`--to=${peer}`], inputs });
  return [
    act("Send now", "sync"),
    paused ? act("Resume", "resume") : act("Pause", "pause"),
    act("Remove", "remove", FORCE),
  ];
}

const siteToken = ({ name, addresses, token }: { name: string; addresses: string[]; token: string }) => (
  <>
    <Hint>Enter these under “Add peer” at the other site.</Hint>
    <Facts of={{ Name: name, Addresses: addresses.join(), Token: <Copyable what="token" text={token} /> }} />
  </>
);

export function peerActions(): Actions {
  const vm: Input = { id: "vm", label: "VM", help: "Its name at the other site", isNeeded: true };
  const arrival: Input[] = [
    vm,
    { id: "--point", label: "Restore point", example: "the newest" },
    volumeInput("As set for the replica"),
  ];
  return [
    command("Add peer", "peer add", [], {
      about: "Another cluster that you add can send VMs here, and have them started.",
      inputs: [
        { id: "name", label: "Name", isNeeded: true },
        { id: "addresses", label: "Addresses", help: "Separated by commas", isNeeded: true },
        { id: "--token", label: "Token", help: "From the other site", isNeeded: true },
        {
          id: "--store",
          label: "Store for its restore points",
          choices: [["", "The first one"], ...volumeChoices(stores())],
        },
        {
          id: "--room",
          label: "Space that it may use",
          type: "number",
          unit: "GiB",
          example: "all",
          toWord: n => `${n}G`,
          group: MORE,
        },
        { id: "--new-token", label: "This peer has replaced its keys", type: "check", group: MORE },
      ],
    }),
    report("Show this site's token", "The token of this site", "peer token", [], siteToken),
    report("List replicas", "Replicas", "replica list"),
    command("Test a replica", "replica test", [], {
      inputs: [
        ...arrival,
        { id: "--network", label: "Connect it to the bridge", example: "none" },
        { id: "--same-network", label: "Connect it to the networks of the real VM", type: "check", group: MORE },
      ],
    }),
    command("End a test", "replica test-end", [], { inputs: [vm] }),
    command("Fail over", "replica failover", [], {
      about: "The VM starts here. All that it has written since the restore point is lost.",
      inputs: [...arrival, FORCE],
    }),
  ];
}

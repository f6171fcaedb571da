// SPDX-License-Identifier: GPL-2.0-or-later
// The dialogs that add and change a volume.
import type { Lun, WholeVolume } from "../api/storage";
import { type FormDesign, type Input, MORE, type Way, YES_NO, command } from "../dialogs/inputs";
import { ask } from "../lib/daemon";
import { ONCE, useDetail } from "../lib/detail";
import { hosts, named, namesOf } from "../lib/model";
import { joined, mib, present, some } from "../lib/words";
import type { Action } from "../ui/actions";
import { type Bound, Radios } from "../ui/fields";
import { Badge, Empty, Hint, Loaded, Notice } from "../ui/parts";
import { storageFinder } from "./storage_finder";

const PASSWORD: Input = {
  id: "password=",
  label: "CHAP password",
  type: "password",
  isSecret: true,
  help: "Stored encrypted",
};

function LunField(bound: Bound<string>) {
  const card = ({ wwid, size_mib: size, vendor, model, content, what, nodes, no_reservations: isUnfit }: Lun) => ({
    value: wwid,
    title: mib(size),
    about: (
      <div>
        {joined([`${vendor} ${model}`, what || content, `seen by ${some(nodes.map(node => node.node_name))}`], " · ")}
        {isUnfit && <Badge tone="bad" text="no persistent reservations: it cannot be a volume" />}
        {content !== "volume" &&
          nodes.map(({ node_name: node, use }) => use && <Badge key={node} tone="warn" text={`${use} on ${node}`} />)}
        <Hint>{wwid}</Hint>
      </div>
    ),
  });
  return (
    <div className="stack wide">
      <Loaded answer={useDetail<{ devices: Lun[]; silent: string[] }>(["volume", "devices"], { stamp: ONCE })}>
        {({ devices, silent }) => (
          <>
            {silent.length > 0 && <Notice tone="warn">These nodes did not list their LUNs: {some(silent)}.</Notice>}
            <Hint>
              The nodes must connect to such a LUN by themselves. For the cluster to log in, choose an iSCSI target.
            </Hint>
            {devices.length ? (
              <Radios label="LUN" cards={devices.map(card)} {...bound} />
            ) : (
              <Empty>The nodes see no shared LUN.</Empty>
            )}
          </>
        )}
      </Loaded>
    </div>
  );
}

function ways(use: string): Record<string, Way> {
  const name: Input = { id: "name", label: "Name", example: use === "vms" ? "data1" : "store", isNeeded: true };
  const way = (...inputs: Input[]) => ({ fixed: [`--for=${use}`], inputs: [name, ...inputs] });
  const content = present<Input>([
    use === "vms" && {
      id: "--driver",
      label: "Layout",
      choices: [
        ["", "Default"],
        ["gfs2", "Files on GFS2"],
        ["lvm", "A logical volume for each disk"],
      ],
    },
    { id: "--format", label: "Create an empty volume on the blank LUN", type: "check" },
    { id: "--existing", label: "Keep the volume that is on the LUN", type: "check" },
    { id: "--nodes", label: "Only for these nodes", type: "picks", choices: namesOf(hosts()), group: MORE },
    { id: "--format-anyway", label: "Destroy any data on the LUN", type: "check", group: MORE },
  ]);
  return {
    "An NFS export": way(storageFinder("nfs"), {
      id: "nfs",
      label: "Export",
      example: "nas1:/export/data",
      help: "The cluster mounts it.",
      isNeeded: true,
      toWord: at => `nfs:${at}`,
    }),
    "A directory that all nodes already share": way(
      { id: "dir", label: "Directory", example: "/srv/data", isNeeded: true, toWord: at => `dir:${at}` },
      { id: "--declared-shared", label: "It is the same directory on all nodes", type: "check", isNeeded: true },
    ),
    "A SAN LUN that the nodes see": way(
      { id: "--device", label: "LUN", isNeeded: true, field: bound => <LunField {...bound} /> },
      ...content,
    ),
    "An iSCSI target": way(
      { id: "--user", label: "CHAP user" },
      PASSWORD,
      storageFinder("iscsi"),
      {
        id: "--iscsi",
        label: "Target and portals",
        example: "iqn.2026-01.org.example:san@192.0.2.5:3260",
        isNeeded: true,
        help: "One portal per path, separated by commas",
      },
      { id: "--lun", label: "LUN number", type: "number", example: "0" },
      { id: "--device", label: "WWID", help: "The array shows it as the NAA identifier of the LUN.", isNeeded: true },
      ...content,
    ),
  };
}

export const addVolume = (): Action => command("Add volume", "volume add", [], async () => ({ ways: ways("vms") }));
export const addStore = (): Action => command("Add store", "volume add", [], async () => ({ ways: ways("backups") }));

async function settingsOf(name: string): Promise<FormDesign> {
  const volume = named(await ask<WholeVolume[]>({ do: "volumes" }), name);
  if (!volume) throw new Error(`There is no volume called ${name}.`);
  const { iscsi, wwid } = volume;
  return {
    verb: "Save",
    needsChange: true,
    inputs: [
      !wwid && {
        id: "on_loss=",
        label: "If one node alone loses it",
        value: volume.fence_on_loss ? "fence" : "wait",
        choices: [
          ["wait", "Wait for it"],
          ["fence", "Power that node off"],
        ],
      },
      wwid && {
        id: "array_failover=",
        label: "The array may be away for",
        type: "number",
        unit: "s",
        value: `${volume.array_failover_s || ""}`,
      },
      wwid && {
        id: "witness=",
        label: "Disk witness for two nodes",
        choices: YES_NO,
        value: ["in-force", "suspended", "unneeded"].includes(volume.witness) ? "yes" : "no",
      },
      iscsi && { id: "portals=", label: "Portals", help: "Separated by commas", value: iscsi.portals.join() },
      iscsi && { id: "user=", label: "CHAP user", value: iscsi.user },
      iscsi && { ...PASSWORD, example: "unchanged" },
    ],
  };
}

export const volumeSettings = (name: string): Action =>
  command("Settings", "volume set", [name], () => settingsOf(name));

// SPDX-License-Identifier: GPL-2.0-or-later
// The lists that several forms choose from.
import type { WholeNode } from "../api/cluster";
import type { VolumeFile } from "../api/storage";
import type { Input } from "../dialogs/inputs";
import { fileVolumes, vmVolumes } from "../lib/model";
import { bytes, count, distinct, mib } from "../lib/words";
import type { Choices } from "../ui/fields";

const TIME_UNITS: Record<string, string> = { m: "minute", h: "hour", d: "day" };

export const times = (...words: string[]): Choices =>
  words.map(word => [word, count(parseInt(word), TIME_UNITS[word.slice(-1)])]);

export const volumeChoices = (volumes = vmVolumes()): Choices =>
  volumes.map(({ name, free_mib: free }) => [name, free ? `${name} (${mib(free)} free)` : name]);

export const volumeInput = (usual: string, volumes = vmVolumes()): Input => ({
  id: "--volume",
  label: "Volume",
  choices: [["", usual], ...volumeChoices(volumes)],
});

export const fileVolumeInput = (usual: string): Input => volumeInput(usual, fileVolumes());

export const fileChoices = (files: VolumeFile[] | undefined, kind: VolumeFile["kind"]): Choices =>
  (files ?? [])
    .filter(file => file.kind === kind)
    .map(file => [file.id, `${file.name} (${file.volume}, ${bytes(file.bytes)})`]);

export interface Network {
  kind: "bridge" | "network";
  name: string;
  missingOn: string[];
}

/** The bridges and libvirt networks of the nodes, those that all nodes have first. */
export function networksOf(nodes: WholeNode[]): Network[] {
  const hosts = nodes.filter(node => node.facts && !node.witness);
  return (["bridge", "network"] as const)
    .flatMap(kind => {
      const namesOn = (node: WholeNode) => node.facts?.[`${kind}s`] ?? [];
      return distinct(hosts.flatMap(namesOn)).map(name => ({
        kind,
        name,
        missingOn: hosts.filter(node => !namesOn(node).includes(name)).map(node => node.name),
      }));
    })
    .sort((a, b) => a.missingOn.length - b.missingOn.length);
}

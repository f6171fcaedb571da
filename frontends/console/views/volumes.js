// SPDX-License-Identifier: GPL-2.0-or-later
// The volumes: how full they are, and how each node reaches them.
import { action } from "../dialogs/command.js";
import { h } from "../lib/dom.js";
import { detail, model } from "../lib/model.js";
import { badge, card, facts, heading, hint, link, loaded, menu, meter, notice, table } from "../lib/parts.js";
import { mib } from "../lib/words.js";
import { recentEvents } from "./events.js";

function addWays(use) {
  const fixed = [`--for=${use}`];
  const NAME = { example: use === "vms" ? "data1" : "store" };
  const where = (kind, design) => ({ ...design, needed: true, toWord: text => `${kind}:${text}` });
  return {
    "An NFS export": { fixed,
      inputs: { NAME, WHERE: where("nfs", { title: "Export", example: "nas1:/export/data", help: "the cluster mounts it" }) } },
    "A directory that all nodes already share": { fixed,
      inputs: { NAME, "WHERE": where("dir", { title: "Directory", example: "/srv/data" }),
        "--declared-shared": { title: "It is the same directory on all nodes", help: "", needed: true } } },
    "A SAN LUN": { fixed, hasSecret: true,
      inputs: { NAME, "--device": { help: "its WWID, from Find LUNs under Volumes" }, "--format": {}, "--existing": {}, "--driver": {},
        "--iscsi": { title: "iSCSI target", help: "one portal per path, separated by commas" }, "--user": {} },
      more: ["--lun", "--nodes", "--format-anyway"] },
  };
}

export const addVolumeButton = (text, use) => action(text, "volume add", [], { look: "primary", ways: addWays(use) });

/** @param {BriefVolume} volume */
export const volumeMeter = ({ size_mib: size, free_mib: free, missing_on: missing }, title = "Used") => [
  size && free !== undefined ? meter(title, size - free, size, `${mib(free)} free of ${mib(size)}`) : meter(title, 0, 0, "not known"),
  missing.length > 0 && h("span.mark.warn", `missing on ${missing.join(", ")}`),
];

/** The cluster does not mount a plain directory, so its record says "offline" for ever. */
function volumeBadge({ driver, state, missing_on: missing }) {
  if (driver !== "dir") return badge(state);
  return missing.length ? badge("missing", "warn") : badge("declared shared", "good");
}

export const volumesView = () => [
  heading("Volumes", null, addVolumeButton("Add volume", "vms"), action("Find LUNs", "volume devices")),
  h("div.card", table(model.volumes, {
    Name: volume => [link("volumes", volume.name), volume.for_backups && h("span.tag", "backups")],
    State: volume => [volumeBadge(volume), hint(volume.reason)],
    Kind: volume => volume.driver,
    Directory: volume => volume.target,
    Space: volumeMeter,
  }, "There are no volumes yet. A volume is storage that all nodes can access: an NFS export, a LUN or a shared directory.")),
];

/** @param {BriefVolume} volume */
export function volumeView(volume) {
  const each = texts => Object.entries(texts).map(([word, text]) => action(text, `volume ${word}`, [volume.name]));
  const about = whole => whole && [
    facts({ "Kind": whole.driver, "Directory": whole.target, "Source": whole.source, "LUN": whole.wwid, "Owner": whole.owner_name,
      "Portals": whole.iscsi?.portals.join(", "), "Available on": whole.there_on.join(", ") }),
    whole.members.length > 0 && table(whole.members, { Node: one => one.node_name, Access: one => [badge(one.access), hint(one.reason)] })];
  return [
    heading(volume.name, volumeBadge(volume), each({ vms: "List its VMs", set: "Change" }), menu("More", each({ grow: "Grow",
      move: "Change owner", online: "Bring online", maintenance: "Start maintenance", offline: "Take offline", remove: "Remove" }))),
    volume.reason && notice("warn", volume.reason),
    card("Details", null, volumeMeter(volume), loaded(detail({ do: "volumes" }), all => about(all.find(one => one.id === volume.id)))),
    recentEvents(`volume ${volume.name}`, 10),
  ];
}

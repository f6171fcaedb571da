// SPDX-License-Identifier: GPL-2.0-or-later
// The records of volumes, their files, and backups. Only those without a schema are written out.
import type * as R from "./records";

export type { Peer, StoredRestorePoint as RestorePoint, VolumeContent, VolumeFile } from "./records";
type Property = "is_directory" | "has_lun" | "has_devices";
export type BriefVolume = R.Newer<R.BriefVolume, Property>;
export type WholeVolume = R.Newer<R.Volume, Property>;

export interface Lun {
  wwid: string;
  size_mib: number;
  vendor: string;
  model: string;
  content: string;
  what: string;
  no_reservations: boolean;
  nodes: { node_name: string; use: string }[];
}

export interface FoundLun extends Omit<Lun, "nodes"> {
  target: string;
  lun: number;
  /** The target with its portals, as `volume add` takes them. */
  iscsi: string;
  unreachable: string[];
  use: string;
}

export interface FoundExport {
  path: string;
  source: string;
  writable: boolean;
  size_mib: number;
  free_mib: number;
  use: string;
}

export interface FoundStorage {
  luns: FoundLun[];
  exports: FoundExport[];
  problems: string[];
}

/** A directory with disks that no VM has, as `volume vms` lists it. */
export interface FoundVm {
  folder: string;
  name: string;
  disks: string[];
  options: { firmware?: string; nvram?: string; bus?: string };
  obstacle: string;
}

/** An entry of a folder in a restore point. The name is for people, and the path for requests. */
export interface GuestFile {
  name: string;
  path: string;
  kind: "folder" | "file" | "link" | "other";
  bytes: number;
  modified_ms: number;
  target: string;
}

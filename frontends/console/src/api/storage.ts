// SPDX-License-Identifier: GPL-2.0-or-later
// The records of volumes, their files, and backups, as far as the page reads them.

export interface BriefVolume {
  id: number;
  name: string;
  state: string;
  reason: string;
  driver: string;
  is_directory?: boolean;
  has_lun?: boolean;
  has_devices?: boolean;
  target: string;
  for_backups: boolean;
  size_mib: number;
  free_mib?: number;
  missing_on: string[];
}

export interface WholeVolume extends BriefVolume {
  source: string;
  wwid: string;
  owner_name: string;
  witness: string;
  fence_on_loss: boolean;
  array_failover_s: number;
  iscsi: { portals: string[]; user: string } | null;
  there_on: string[];
  members: { node_name: string; access: string; reason: string }[];
}

export interface VolumeFile {
  id: string;
  volume: string;
  name: string;
  path: string;
  kind: "iso" | "image" | "disk" | "other";
  bytes: number;
  allocated_bytes?: number;
  modified_ms: number;
  used_by: string[];
  orphan?: boolean;
}

export interface VolumeContent {
  complete: boolean;
  files: VolumeFile[];
}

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

export interface RestorePoint {
  vm: string;
  uuid: string;
  store: string;
  point: string;
  path: string;
  at_ms: number;
  kind: string;
  stored_bytes: number;
  partial: boolean;
  pinned: boolean;
  received: boolean;
  encrypted: boolean;
  in_cluster: boolean;
  skipped: string;
  note: string;
  damage: string;
  disks: { target: string }[];
  verified: { at_ms: number; ok: boolean; text: string } | null;
}

export interface Peer {
  name: string;
  addresses: string[];
  vault: boolean;
  reached: boolean;
  problem: string;
}

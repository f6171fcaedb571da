// SPDX-License-Identifier: GPL-2.0-or-later
// The records of the cluster and its nodes. Only those without a schema are written out.
import type * as R from "./records";

export type {
  BackupPolicy,
  FenceDevice as Fence,
  Maintenance,
  Network as NamedNetwork,
  Problem,
  Survival,
  Switch,
} from "./records";
export type Status = R.Sure<R.BriefStatus, "node" | "standing" | "quorum" | "cluster_backup"> & { soak: Soak | null };
export type BriefNode = R.BriefNode & { drain: Required<R.Drain> | null };
export type Rule = R.Rule & { kind: "apart" | "spread" | "together" | "near" };
export type Soak = R.Sure<R.Soak, "figures">;
export type WholeNode = R.Newer<R.Node, "hardware">;
export type Setting = R.Newer<R.Setting, "choices">;
export type Channel = Omit<R.Channel, "params"> & { params: Record<string, string | undefined> };

export type Role = "reader" | "operator" | "administrator";
/** The rights that a grant can give for some VMs only. */
export type Right = "use" | "move" | "keep";
export interface HeldGrant {
  who: string;
  role: Role | "owner";
  tag: string;
}

export interface Updates {
  node: string;
  problem: string | null;
  lists_ms: number;
  reboot_required: boolean;
  count: number;
  packages: { name: string; from: string; to: string; security: boolean }[];
}

export interface AgentParameter {
  name: string;
  description: string;
  type: "string" | "integer" | "boolean" | "select" | "second";
  required: boolean;
  secret: boolean;
  default: string | null;
  choices: string[];
}

export interface FenceAgent {
  agent: string;
  description: string;
  parameters: AgentParameter[];
  has_plugs: boolean;
}

export interface HostDevice {
  node_name: string;
  id: string;
  name: string;
  kind: string;
  iommu_group: string;
  use: string;
  ready: boolean;
  obstacle: string;
  vms: { name: string; here: boolean }[];
}

export interface HostDevices {
  devices: HostDevice[];
  problems: string[];
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The records of the cluster and its nodes (doc/operator.md), as far as the page reads them.

export type Role = "reader" | "operator" | "administrator";

export interface BackupPolicy {
  tag: string;
  schedule: string;
  keep: string;
  store: string;
}

export interface Status {
  current: boolean;
  as_of_ms: number;
  cluster: {
    name: string;
    feature_level: number;
    feature_possible: number;
    halt: object | null;
    disarm: object | null;
    backup_policies?: BackupPolicy[];
  } | null;
  node: { name: string };
  standing: { leader_name: string };
  quorum: { present: number; needed: number };
  cluster_backup: { enabled: boolean; store: string; last_ms: number; warning: string };
  overdue_backups: { name: string; reason: string }[];
  maintenance: Maintenance | null;
  soak: Soak | null;
}

export interface Maintenance {
  state: "running" | "paused" | "stopped" | "done" | "cancelled";
  turns: { node_name: string; step: string; since_ms: number; reason: string }[];
  not_before_ms: number;
  who: string;
  begun_ms: number;
}

type SoakFigure =
  | "writes"
  | "lost_writes"
  | "moves"
  | "pairs"
  | "cuts"
  | "faults"
  | "pause_median_ms"
  | "pause_p99_ms"
  | "pause_max_ms"
  | "failover_max_ms"
  | "stall_max_ms";

export interface Soak {
  state: string;
  cleaned: boolean;
  volume: string;
  pairs: number;
  cut: number[];
  for_ms: number;
  who: string;
  node_name: string;
  begun_ms: number;
  at_ms: number;
  figures: Record<SoakFigure, number> & { findings: string[] };
}

export interface BriefNode {
  id: number;
  name: string;
  state: string;
  state_text: string;
  why: string;
  since_ms: number;
  address: string;
  web: string;
  member: boolean;
  ready: boolean;
  voter: boolean;
  witness: boolean;
  drained: boolean;
  fenceable: boolean;
  unprovable: string;
  vms: number;
  memory_used_mib: number;
  memory_mib: number;
  cpus: number;
  validated_ms: number;
  quarantine: object | null;
  load: { cpu: number; cpus: number } | null;
  drain: { op: number; vms: number; left: number; about_ms: number } | null;
}

export interface NodeFacts {
  cpus: number;
  cpu_vendor: string;
  cpu_model: string;
  bridges: string[];
  bridge_mtus: number[];
  vlan_bridges: string[];
  linked_bridges: string[];
  unlinked_bridges: string[];
  networks: string[];
  daemon_version: string;
  libvirt_version: string;
  qemu_version: string;
  kernel_version: string;
}

export interface WholeNode extends Omit<BriefNode, "memory_mib" | "cpus" | "fenceable"> {
  no_vote: boolean;
  gone: boolean;
  failure_domain: string;
  ignore_hardware: string[];
  hardware?: { part: string; state: "good" | "bad" | "not-watched"; reason: string }[];
  ring_links: string[];
  proofs: { name: string }[];
  links: { node: number; bytes_s: number }[];
  facts: NodeFacts | null;
  facts_current: boolean;
}

export interface Updates {
  node: string;
  problem: string | null;
  lists_ms: number;
  reboot_required: boolean;
  count: number;
  packages: { name: string; from: string; to: string; security: boolean }[];
}

export interface Problem {
  key: string;
  severity: "warning" | "critical";
  text: string;
  subjects: string[];
  expected: boolean;
  stops_patching: boolean;
}

export interface Fence {
  name: string;
  agent: string;
  params: { key: string; value: string }[];
  has_secret: boolean;
  targets: { plug: string; tested_ms: number; failed_ms: number }[];
  node_names: string[];
  test_result: string;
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

export interface Setting {
  name: string;
  value: string;
  default: string;
  unit: string;
  help: string;
  choices?: string[];
}

export interface Channel {
  name: string;
  kind: string;
  params: Record<string, string | undefined>;
  has_secret: boolean;
  waiting: number;
  problem: string;
  test_ms: number;
  tests: { node_name: string; problem: string }[];
}

export interface Survival {
  failure: string;
  kind: string;
  level: "ok" | "warning" | "critical";
  goes_on: boolean;
  note: string;
  back: number;
  late: number;
  back_ms: number;
  partial: boolean;
  lost: number;
  reasons: { reason: string; count: number; names: string[] }[];
  remedy: string;
}

export interface Rule {
  kind: "apart" | "spread" | "together" | "near";
  label: string;
  vms: string[];
  holds: boolean;
  text: string;
}

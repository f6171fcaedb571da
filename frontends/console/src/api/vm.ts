// SPDX-License-Identifier: GPL-2.0-or-later
// The three forms of a VM: brief in "watch", whole from the verb "vm", and typed from `clusterctl vm spec`.

export interface BriefVm {
  id: number;
  name: string;
  state: string;
  detail: string;
  seen_reason: string;
  runs: boolean;
  tags: string[];
  owner_name: string;
  from_name: string;
  to_name: string;
  op: number;
  memory_mib: number;
  vcpus: number;
  cpu_percent: number;
  protection: "yes" | "no" | "exempt";
  power_loss: boolean;
  is_template: boolean;
  unmanaged: boolean;
  backup_ms: number;
  // A daemon that has not been upgraded yet lacks the rest.
  /** Why the state may be outdated, or "". */
  doubt?: string;
  addresses?: string[];
  os?: string;
  started_ms?: number;
  pending_restart?: boolean;
  /** Each is "br0", or "br0/10" with a VLAN. */
  networks?: string[];
  volumes?: string[];
  backup_policy?: string;
  backup_schedule?: string;
  backup_keep?: string;
  backup_store?: string;
}

export interface Disk {
  target: string;
  source: string;
  format: string;
  readonly: boolean;
  cdrom: boolean;
}

export interface Nic {
  kind: string;
  source: string;
  mac: string;
  model: string;
  vlan: number;
  queues: number;
  mtu: number;
}

export interface Hardware {
  disks: Disk[];
  nics: Nic[];
  devices: string[];
  machine: string;
  digest: string;
}

export interface Snapshot {
  name: string;
  state: string;
  text: string;
  at_ms: number;
  who: string;
  image: string;
}

export interface Replica {
  peer: string;
  every_s: number;
  paused: boolean;
  late: boolean;
  problem: string;
  sent: { at_ms: number } | null;
}

type TextSetting =
  | "notes"
  | "priority"
  | "drain"
  | "on_hang"
  | "cpu"
  | "apart"
  | "spread"
  | "together"
  | "near"
  | "ready"
  | "max_slowdown";
type NumberSetting =
  | "stop_timeout_s"
  | "hang_timeout_s"
  | "max_blackout_ms"
  | "max_move_s"
  | "max_slowdown_s"
  | "back_s"
  | "max_cpu_wait"
  | "max_memory_wait";
type SwitchSetting =
  | "no_ha"
  | "unmanaged"
  | "is_template"
  | "no_balance"
  | "no_protect_network"
  | "is_windows"
  | "restart_on_shutdown"
  | "postcopy_if_needed"
  | "quick_if_needed"
  | "cold_start_on_lost_save";

export interface WholeVm
  extends Record<TextSetting, string>, Record<NumberSetting, number>, Record<SwitchSetting, boolean> {
  id: number;
  name: string;
  xml: string;
  state: string;
  since_ms: number;
  tags: string[];
  after: string[];
  possible_owners: number[];
  preferred_owners: number[];
  queued: object | null;
  disk_move: object | null;
  warnings: string[];
  pending: string;
  not_startable: string;
  changed_outside: string;
  chain_seen: string;
  not_looked: string[];
  protected: { ok: boolean; applies: boolean; reason: string; power_loss_reason: string };
  essence: Hardware;
  live: Hardware | null;
  in_force: { memory_now_mib: number; vcpus_now: number };
  at_next_start: { memory_now_mib: number; vcpus_now: number };
  snapshots: Snapshot[];
  site: { problem: string; replicas: Replica[] } | null;
  guest: {
    os: string;
    host_name: string;
    addresses: { address: string }[];
    file_systems: { mount: string; size_mib: number; used_mib: number }[];
  } | null;
  backup: {
    schedule: string;
    policy?: string;
    store: string;
    keep: string;
    skip: string;
    last: { at_ms: number } | null;
    job: { state: string; done: number; total: number } | null;
  } | null;
}

export interface Reach {
  nodes: { name: string; ok: boolean; answer: string; why: string }[];
}

export interface DiskSpec {
  target?: string;
  volume: string | null;
  size_mib?: number | null;
  image?: string;
  format?: string;
  readonly?: boolean;
  rate_kib_s?: number | null;
  iops?: number | null;
}

export interface NicSpec {
  mac?: string;
  model?: string;
  bridge: string | null;
  network: string | null;
  vlan?: number | null;
  link?: boolean;
  rate_kbit?: number | null;
  queues?: number;
  mtu?: number | null;
}

export interface CloudInit {
  user?: string;
  ssh_keys?: string[];
  hostname?: string;
  ip?: string;
  gateway?: string;
  dns?: string[];
  user_data?: string;
  network_config?: string;
}

export interface VmSpec {
  power: string;
  memory_mib: number;
  memory_max_mib: number | null;
  vcpus: number;
  vcpus_max: number | null;
  cpu: string;
  os: string;
  firmware: string;
  tpm: boolean;
  host_devices: string[];
  disks: DiskSpec[];
  nics: NicSpec[];
  cd: string | null;
  boot: string[];
  cloud_init: CloudInit | null;
  tags: string[];
  priority: string;
  ha: boolean;
  rules: Record<string, string[]>;
  backup: { schedule: string | null };
}

export interface TypedVm {
  name: string;
  etag: string;
  spec: VmSpec;
  status: { disks: { target: string; path: string; problem: string | null }[] };
}

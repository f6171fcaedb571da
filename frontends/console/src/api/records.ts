// SPDX-License-Identifier: GPL-2.0-or-later
// The schemas of the cluster's records, as types. doc/operator.md and doc/vm-spec.md explain the fields.

/** The fields K are neither missing nor null where the page gets the record, though its schema allows that. */
export type Sure<T, K extends keyof T> = Omit<T, K> & { [P in K]-?: NonNullable<T[P]> };
/** A daemon that has not been upgraded yet lacks the fields K. */
export type Newer<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>;

// <!-- tools/fill_fields writes what follows -->
export interface BriefStatus {
  current: boolean; as_of_ms: number; cluster: Cluster | null; node: AnsweringNode | null; standing: Standing | null;
  quorum: Quorum | null; room: string; cluster_backup: ClusterBackup | null; overdue_backups: UnprotectedVm[];
  site_problems: UnprotectedVm[]; stalled_disks: UnprotectedVm[]; channel_problems: UnprotectedVm[];
  uplink_problems: UnprotectedVm[]; maintenance: Maintenance | null; soak: Soak | null; network_problems: UnprotectedVm[];
  file_problems: UnprotectedVm[]; rule_problems: UnprotectedVm[]; tuning_problems: UnprotectedVm[]; stuck: StuckWork[];
  clock_problems: UnprotectedVm[]; switch_problems: UnprotectedVm[]; unfinished_networks: UnprotectedVm[];
  hardware_problems: UnprotectedVm[]; lost_volumes: UnprotectedVm[]; late_vms: UnprotectedVm[];
  failed_rehearsals: UnprotectedVm[]; key_problems: UnprotectedVm[]; expiries: Expiry[]; refused: RefusedRequests[];
  acknowledged: Acknowledgement[]; }
export interface BriefNode {
  id: number; name: string; state: "new" | "up" | "daemon-down" | "left" | "lost" | "off"; state_text: string; why: string;
  since_ms: number; current: boolean; member: boolean; ready: boolean; witness: boolean; voter: boolean; vms: number;
  memory_used_mib: number; load: NodeLoad | null; drained: boolean; drain: Drain | null; quarantine: Quarantine | null;
  unprovable: string; validated_ms: number; address: string; web: string; degraded: boolean; disk_hangs: boolean;
  shut_down: boolean; agent_ok: boolean; memory_mib: number; cpus: number; fenceable: boolean; self_fences: number; }
export interface BriefVm {
  id: number; name: string; state: string; last_known: string; wanted: "stopped" | "running" | "paused"; owner_name: string;
  from_name: string; to_name: string; op: number; tags: string[]; is_template: boolean; unmanaged: boolean; seen_reason: string;
  tries: number; pending_restart: boolean; doubt: string; refused: RefusedRequests[]; notes: string; detail?: string;
  detail_is_edit?: boolean; on_its_way?: boolean; memory_mib?: number; vcpus?: number; cpu_percent?: number; protection?: string;
  power_loss?: boolean; backup_ms?: number; runs?: boolean; started_ms?: number; os?: string; addresses?: string[];
  more_addresses?: string[]; macs?: string[]; volumes?: string[]; networks?: string[]; backup_policy?: string;
  backup_schedule?: string; backup_keep?: string; backup_store?: string; }
export interface BriefVolume {
  id: number; name: string; state: "offline" | "pending" | "online" | "maintenance" | "failed"; reason: string; driver: string;
  target: string; for_backups: boolean; size_mib: number; free_mib?: number; full_percent: number; missing_on: string[];
  there_on: string[]; unmarked_on: string[]; mark_state: string; mark_problem: string; is_directory: boolean; has_lun: boolean;
  has_devices: boolean; }
export interface Progress {
  name?: string; total: number; done: number; rate: number; pass: number; eta_ms: number; paused_ms: number; foreseen_ms: number;
  foreseen_pause_ms: number; held_ms: number; slowed_percent: number; slowed_ms: number; stall_ms: number; of_disks: boolean;
  domain?: Record<string, unknown> | null; }
export interface Problem {
  key: string; severity: string; text: string; subjects: string[]; count: number; since_ms: number; expected: boolean;
  stops_patching: boolean; id?: string; acknowledged?: Acknowledgement; remedies?: Remedy[]; message?: string;
  args?: Record<string, unknown>; }
export interface Node {
  id: number; name: string; state: "new" | "up" | "daemon-down" | "left" | "lost" | "off"; state_text: string; why: string;
  reason: string; disk_hangs: boolean; since_ms: number; last_up_ms: number; seen_ms: number; current: boolean; as_of_ms: number;
  member: boolean; ring: boolean; ready: boolean; left_out: string; voter: boolean; no_vote: boolean; witness: boolean;
  failure_domain: string; address: string; migration_address?: string; ring_links: string[];
  ring_file: CorosyncFileOfANode | null; vms: number; memory_used_mib: number; pages_2m_used_mib: number;
  pages_1g_used_mib: number; load: NodeLoad | null; drained: boolean; drain: Drain | null; until_boot: boolean;
  shut_down: boolean; quarantine: Quarantine | null; leaving: string; gone: boolean; replaced: boolean; degraded: boolean;
  hardware: HardwarePart[]; link_mbit: number; channels_mbit: number; ignore_hardware: string[]; certificates: Expiry[];
  stranded: LostVolume | null; web: string; held_back: string; unprovable: string; drain_warning: string; proofs: Proof[];
  self_fence: SelfFencing | null; rehearsal: PowerTest | null; reset_ms: number; unreset_ms: number; incarnation: number;
  facts: Facts | null; facts_current: boolean; facts_as_of_ms: number; links: Link[]; switch_proofs: SwitchProof[];
  feature_max: number; validated_ms: number; changes: string[]; kernel_boot_id?: string; boot_id?: string; disk_id?: string;
  new_links?: string[]; freeze_ms?: number; proven?: number; vouched?: boolean; told_agent?: boolean; pulse?: number | string;
  pulse_volume?: number; trusted_ms?: number; self_fences?: number; self_fenced_ms?: number; self_fenced?: number; }
export interface Vm {
  id: number; name: string; uuid: string; former_names: string[]; tags: string[]; notes: string; state: string; why: string;
  doubt: string; detail: string; last_known: string; current: boolean; as_of_ms: number; phase: "off" | "starting" | "run"
  | "stopping" | "copying" | "go" | "resuming" | "aborting" | "saving" | "saved" | "restoring" | "consumed" | "failed";
  since_ms: number; op: number; work: string[]; refused: RefusedRequests[]; owner: number; owner_name: string; from: number;
  from_name: string; to: number; to_name: string; queued: QueuedMigration | null; carries: MigrationWithDisks[]; seen: "nothing"
  | "active" | "suspended"; seen_reason: string; freeze: "thawed" | "thaw-owed" | "frozen"; is_ready: boolean;
  trouble: Trouble | null; guest: Guest | null; tries: number; retry: Retry | null; not_looked: string[]; cannot_look: string[];
  protected: Protection | null; warnings: string[]; not_live: string; not_startable: string; move_empties: string;
  load: VmLoad | null; wanted: "stopped" | "running" | "paused"; unmanaged: boolean; is_template: boolean; no_ha: boolean;
  priority: "medium" | "high" | "low"; possible_owners: number[]; preferred_owners: number[]; is_windows: boolean;
  overdue: boolean; stop_timeout_s: number; restart_on_shutdown: boolean; cold_start_on_lost_save: boolean; on_hang: string;
  hang_timeout_s: number; cpu: string; max_blackout_ms: number; max_move_s: number; max_slowdown: string; max_slowdown_s: number;
  postcopy_if_needed: boolean; quick_if_needed: boolean; drain: "live" | "quick" | "stop" | "leave"; yields: boolean;
  yielded: boolean; no_balance: boolean; no_protect_network: boolean; back_s: number; outage: OutageOfAVm | null;
  start_times: StartTimes | null; rehearsal: Rehearsal | null; max_cpu_wait: number; max_memory_wait: number; apart: string;
  spread: string; together: string; near: string; after: string[]; ready: string; xml?: string; essence: Hardware | null;
  live: Hardware | null; pending_restart: boolean; behind: boolean; pending: string; in_force: Size | null;
  at_next_start: Size | null; change: string; changed_outside: string; image: string; snapshots: Snapshot[];
  backup: BackupsOfAVm | null; site: SitesOfAVm | null; disk_move: DiskMove | null; unused: string[]; parked: boolean;
  needs: Needs | null; last_node: number; generation: number; maybe?: Holder[]; force?: boolean; cancel?: boolean;
  tried_nodes?: number | string; unpause?: boolean; action?: "no-action" | "reset" | "reboot" | "plan" | "change" | "snapshot";
  action_op?: number; chain_accepted?: string; chain_last?: string; chain_seen?: string; look?: number; looked?: number | string;
  looked_at?: number; vouched?: number | string; away_from?: number; called_back?: boolean; relieved?: Relieved | null;
  begun_ms?: number; start_ms?: number; hurried?: boolean; revision?: string; }
export interface Volume {
  id: number; name: string; state: "offline" | "pending" | "online" | "maintenance" | "failed"; reason: string; want: "online"
  | "offline" | "maintenance"; driver: string; is_directory: boolean; has_lun: boolean; has_devices: boolean; target: string;
  source: string; wwid: string; iscsi: Iscsi | null; trial: PortalTest | null; refusal: string; unlisted: boolean;
  for_backups: boolean; witness: string; fence_on_loss: boolean; disk_format: string; declared_shared: boolean; nodes: number[];
  there_on: string[]; missing_on: string[]; unmarked_on: string[]; mark: string; mark_state: string; mark_problem: string;
  members: VolumeOnANode[]; owner: number; owner_name: string; next: number; epoch: number; size_mib: number; free_mib?: number;
  full_percent: number; disks: LvmDisk[]; grow: number; grown: number; array_failover_s: number; waits_for: string;
  format?: "no-format" | "if-empty" | "whatever-is-there" | "take-over" | "existing"; lun_mib?: number; taken?: number;
  last_disk?: number; }
export interface Operation {
  id: number; kind: "none" | "start" | "stop" | "live" | "quick" | "pause" | "resume" | "reset" | "reboot" | "fence" | "restart"
  | "fence-test" | "plan" | "drain" | "change" | "halt" | "power-on" | "switch-test" | "reset-test" | "snapshot" | "merge"
  | "revert" | "disk-move" | "backup" | "import" | "clone" | "restore" | "verify" | "replica-test" | "replica-switch"
  | "replica-failover" | "upload" | "fetch"; outcome: "running" | "done" | "failed" | "cancelled" | "unknown"; text: string;
  reason: string; subject: string; on_name: string; begun_ms: number; ended_ms: number; vm: number; vm_name: string; node: number;
  node_name: string; to: number; to_name: string; device: number; device_name: string; status_only: boolean; marks: Step[];
  course: Progress | null; job: Job | null; cause: "unstated" | "uplink" | "drain" | "partner" | "administrator" | "failback"
  | "rule" | "memory" | "wait" | "load" | "headroom" | "preference" | "share"; relief: Relief | null; incarnation?: number;
  clock_ms?: number; index?: number; first?: boolean; message?: string; args?: Record<string, unknown>; }
export interface Event {
  id: number; time_ms: number; severity: "info" | "warning" | "error"; subject: string; text: string; op: number; vm: number;
  who: string; changes: ChangedValue[]; message?: string; args?: Record<string, unknown>; }
export interface Incident {
  id: number; kind: "lost" | "daemon-down" | "storage-lost"; node: number; name: string; lost_ms: number; notice_ms: number;
  reason: string; cause: string; ordered: boolean; last_words: LastWords | null; bmc_log: EventLogOfABmc | null; proven: string;
  shorter: string[]; why: string; over: boolean; end: "open" | "off" | "booted" | "returned" | "removed" | "forced" | "went-on";
  end_ms: number; text: string; tries: Attempt[]; proof: string; proof_ms: number; vms: VmOfAnIncident[]; vms_more: number;
  yielders: VmThatGaveWay[]; yielders_more: number; budget_ms: number; answer: "no-answer" | "approved" | "denied"; who: string;
  on_ms: number; pulse: string; pulse_ms: number; excused: boolean; volume: number; cut_ms: number; incarnation?: number;
  clock_ms?: number; message?: string; args?: Record<string, unknown>; }
export interface Balancer {
  mode: string; automatic: boolean; why_not_automatic: string; waits: string; pause: PausedBalancing | null; budget: number;
  budget_left: number; moves: PlannedMigration[]; findings: FindingOfTheBalancer[]; obstacles: string[]; recent: Operation[]; }
export interface FenceDevice {
  id: number; name: string; agent: string; params: Parameter[]; has_secret: boolean; targets: Target[]; node_names: string[];
  timeout_s: number; tested_ms: number; test_result: string; test_node: number; silent_to: number; }
export interface Setting {
  name: string; value: string; default: string; set: boolean; preset: boolean; unit: string; help: string; choices: string[];
  min: number; max: number; }
export interface Channel {
  name: string; kind: "mail" | "webhook" | "program" | "heartbeat"; params: Record<string, unknown> | null; has_secret: boolean;
  sent: number; waiting: number; failures: number; failing_ms: number; problem: string; test: number; test_ms: number;
  tests: ChannelTest[]; }
export interface Survival {
  failure: string; kind: string; level: string; goes_on: boolean; note: string; back: number; late: number; back_ms: number;
  expected_ms: number; partial: boolean; lost: number; uncertain: number; reasons: LostVms[]; yielding: number;
  yielders: string[]; remedy: string; remedies: Remedy[]; worsens: string[]; tried: boolean; advice: string; assumed: string;
  vms: FateOfAVm[]; }
export interface Rule {
  kind: string; label: string; vms: string[]; holds: boolean; text: string; message?: string; args?: Record<string, unknown>; }
export interface Peer {
  name: string; addresses: string[]; port: number; key: string; new_key: string; vault: boolean; store: string;
  room_bytes: number; reached: boolean; problem: string; since_ms: number; }
export interface MigrationTargetsOfAVm {
  name: string; state: string; owner_name: string; uuid: string; drain: "live" | "quick" | "stop" | "leave"; cpu: string;
  model: string; gain: string; nodes: MigrationTarget[]; }
export interface VolumeContent {
  volume: string; complete: boolean; files: VolumeFile[]; }
export interface StoredRestorePoint {
  vm: string; uuid: string; point: string; store: string; path: string; at_ms: number; kind: string; stored_bytes: number;
  frozen: boolean; verified: Verification | null; disks: StoredDisk[]; for_replica: boolean; partial: boolean;
  in_cluster: boolean; received: boolean; encrypted: boolean; pinned: boolean; note: string; skipped: string; damage: string; }
export interface TypedVm {
  name: string; etag: string; spec: VmSpec; status: VmStatus; }
export interface Switch {
  name: string; bridge: string; build: SettingsOfASwitch | null; networks: string[]; changing: boolean; stopped: string;
  nodes: SwitchOnANode[]; }
export interface Network {
  name: string; switch: string; bridge: string; vlan: number; proof: boolean; vms: number; behind: string[]; proven_on: string[];
  broken_on: string[]; unknown_on: string[]; }
export interface Cluster {
  name: string; uuid: string; born_ms: number; feature_level: number; feature_possible: number; halt: StoppedCluster | null;
  disarm: SuspendedFencing | null; balance_pause: PausedBalancing | null; ring: CorosyncConf | null; forced: ForcedCluster | null;
  backup_keys: EncryptionOfBackups | null; backup_policies: BackupPolicy[]; migration_network: string; }
export interface AnsweringNode {
  id: number; name: string; version: string; }
export interface Standing {
  open: boolean; why_not: string; leader: number; leader_name: string; epoch: number; index: number; committed: number;
  agent_ok: boolean; disputed: string; stalled: string; outside: string; lease: string; }
export interface Quorum {
  have: boolean; present: number; needed: number; voters: number[]; disk_witness: string; weak: string; }
export interface ClusterBackup {
  enabled: boolean; seal: string; store: string; keep: string; last_ms: number; due_ms: number; warning: string;
  restored_ms: number; restored_at_ms: number; }
export interface UnprotectedVm {
  name: string; reason: string; }
export interface Maintenance {
  state: "running" | "paused" | "stopped" | "done" | "cancelled"; problem: string; turns: Turn[]; packages: boolean;
  reboot: "auto" | "yes" | "no"; power_off: boolean; parallel: number; soak_s: number; not_before_ms: number; who: string;
  begun_ms: number; }
export interface Soak {
  uuid: string; state: "running" | "passed" | "failed" | "stopped" | "abandoned"; cleaned: boolean; volume: string;
  guests: number; pairs: number; cut: number[]; for_ms: number; who: string; node_name: string; begun_ms: number; at_ms: number;
  figures: SoakTestResults | null; }
export interface StuckWork {
  name: string; reason: string; critical: boolean; }
export interface Expiry {
  name: string; until_ms: number; own: boolean; }
export interface RefusedRequests {
  work: string; reason: string; requests: string[]; }
export interface Acknowledgement {
  problem: string; who: string; time_ms: number; reason: string; }
export interface NodeLoad {
  cpus: number; cpu: number; peak: number; cpu_wait: number; memory_wait: number; io_wait: number; free_mib: number;
  received_kib_s: number; sent_kib_s: number; }
export interface Drain {
  op: number; vms: number; left?: number; about_ms?: number; partly?: boolean; until_ms: number; hurry_ms: number;
  shutdown: boolean; }
export interface Quarantine {
  since_ms: number; until_ms: number; }
export interface Remedy {
  command: string[]; needs: string[]; }
export interface CorosyncFileOfANode {
  in_force: boolean; version: number; current: boolean; why: string; }
export interface HardwarePart {
  part: string; state: string; reason: string; }
export interface LostVolume {
  volume: number; op: number; incarnation: number; }
export interface Proof {
  name: string; shared: string; disks_only: boolean; }
export interface SelfFencing {
  lease_ms: number; watchdog_ms: number; weak: boolean; device: string; why: string; over: boolean; session?: number;
  voters?: number | string; silent?: number | string; }
export interface PowerTest {
  op: number; text: string; off: boolean; gone: boolean; left: boolean; until_ms?: number; told_ms?: number; ons?: number;
  on_ms?: number; ordered?: boolean; lives?: number; message?: string; args?: Record<string, unknown>; }
export interface Facts {
  memory_mib: number; pages_2m_mib: number; pages_1g_mib: number; cpus: number; max_vcpus: number; kvm: boolean; uefi: boolean;
  agent_ok: boolean; agent_reason: string; no_libvirt: boolean; no_key: boolean; volumes: string[]; lost_volumes: string[];
  written_volumes: string[]; hardware: HardwareFault[]; hardware_parts: HardwareWatch[]; channel_mbit: number;
  tls_channel_mbit: number; bridges: string[]; bridge_mtus: number[]; vlan_bridges: string[]; ovs_bridges: string[];
  cards: NetworkCardOfANode[]; linked_bridges: string[]; unlinked_bridges: string[]; guest_faults: GuestFault[];
  networks: string[]; addresses: Address[]; lacks: string[]; cpu_vendor: string; cpu_model: string; cpu_features: string;
  cpu_basic: string; cpu_models: string; cpu_known: string; address_bits: number; machines: string; emulator: string;
  host_uuid: string; libvirt_version: string; qemu_version: string; kernel_version: string; daemon_version: string; }
export interface Link {
  node: number; bytes_s: number; }
export interface SwitchProof {
  switch: string; proven: number[]; broken: number[]; small: number[]; barred: number[]; uplink: string; port: string; }
export interface QueuedMigration {
  to: number; how: "live" | "quick"; drain: boolean; with_disks: boolean; }
export interface MigrationWithDisks {
  id: number; from: number; from_name: string; to: number; to_name: string; step: "measure" | "make" | "copy" | "moved"
  | "stayed"; disks: CopiedDisk[]; plan: number; text: string; confirmed: boolean; keeps_both: boolean; message?: string;
  args?: Record<string, unknown>; }
export interface Trouble {
  state: "unwatched" | "well" | "hung"; hangs: number; climbed: number; next: string; found_ms: number; by_watchdog: boolean;
  capture: string; }
export interface Guest {
  told_ms: number; os: string; kernel: string; host_name: string; addresses: GuestAddress[]; file_systems: GuestFileSystem[];
  cut: boolean; }
export interface Retry {
  try: number; of: number; in_ms: number; }
export interface Protection {
  ok: boolean; applies: boolean; reason: string; power_loss: boolean; power_loss_reason: string; }
export interface VmLoad {
  vm: number; cpu: number; peak: number; wait: number; memory_wait: number; io_wait: number; resident_mib: number;
  balloon_mib: number; read_kib_s: number; written_kib_s: number; received_kib_s: number; sent_kib_s: number; }
export interface OutageOfAVm {
  failure: string; times: Outage | null; yielders: string; warning: string; }
export interface StartTimes {
  start_ms: number[]; boot_ms: number[]; since_ms: number; }
export interface Rehearsal {
  result: "unknown" | "passed" | "failed"; text: string; at_ms: number; node_name: string; on_failover_node: boolean;
  point: string; start_ms: number; boot_ms: number; is_estimate: boolean; screenshot: string; message?: string;
  args?: Record<string, unknown>; }
export interface Hardware {
  memory_mib: number; memory_now_mib: number; page_mib: number; vcpus: number; vcpus_now: number; pinned_cpus: string;
  disks: Disk[]; nics: NetworkCard[]; devices: string[]; virt_type: string; machine: string; cpu: string; emulator: string;
  loader: string; nvram_template: string; local_state: string[]; state: string[]; digest: string; }
export interface Size {
  memory_mib: number; vcpus: number; memory_now_mib: number; vcpus_now: number; }
export interface Snapshot {
  id: number; name: string; description: string; state: "ready" | "making" | "switching" | "merging"; stalled: boolean;
  partly_merged: boolean; text: string; at_ms: number; who: string; backup: number; frozen: boolean; image: string;
  definition: string; variables: string; layers: SnapshotLayer[]; message?: string; args?: Record<string, unknown>; }
export interface BackupsOfAVm {
  schedule: string; policy: string; store: string; keep: string; own_store: number; own_keep: string; skip: string;
  last: RestorePoint | null; spoilt: string; overdue: boolean; problem: string; job: BackupJob | null; }
export interface SitesOfAVm {
  state: "here" | "leaving" | "away"; term: number; handed: string; yielded: boolean; problem: string; replicas: Replica[]; }
export interface DiskMove {
  target: string; state: "copying" | "moved"; from: string; to: string; format: string; rate: number; stalled: boolean; }
export interface Needs {
  cpu_vendor: string; cpu_model: string; cpu_features: string; machine: string; ports: Ports | null; }
export interface Holder {
  node: number; incarnation: number; }
export interface Relieved {
  moved_ms: number; times: number; left: number | string; }
export interface Iscsi {
  target: string; portals: string[]; former: string[]; lun: number; user: string; has_secret: boolean; }
export interface PortalTest {
  number: number; portals: string[]; reason: string; passed?: number | string; }
export interface VolumeOnANode {
  node: number; node_name: string; access: string; reason: string; since_ms: number; refused: boolean; full: boolean;
  right: "none" | "admitted" | "cutting" | "cut"; lun_mib: number; sees_less: boolean; admission?: number; incarnation?: number;
  faults?: number | string; let_go?: boolean; works?: boolean; keeps?: boolean; }
export interface LvmDisk {
  id: number; name: string; size_mib: number; state: "wanted" | "made" | "there" | "going"; extends: number; total_mib: number;
  stretched?: boolean; }
export interface Step {
  what: string; at_ms: number; node: number; }
export interface Job {
  step: string; total: number; done: number; cancelled_by: string; lost: boolean; }
export interface Relief {
  measure: "none" | "cpu" | "cpu-wait" | "memory-wait" | "memory" | "broken" | "unprotected"; vm: number; before: number;
  expected: number; state: "awaited" | "measured" | "unknown"; measured: number; text: string; message?: string;
  args?: Record<string, unknown>; }
export interface ChangedValue {
  object: string; key: string; before: string; after: string; hidden: boolean; }
export interface LastWords {
  sign: "none" | "oops" | "machine-check" | "watchdog" | "out-of-memory" | "shutdown"; panicked: boolean; quote: string;
  pstore: Excerpt | null; journal: Excerpt | null; journal_end_ms: number; saved_late: boolean; dropped: boolean; }
export interface EventLogOfABmc {
  device: string; text: string; entries: Excerpt | null; others: boolean; full: boolean; clock_error_s: number; again: boolean;
  message?: string; args?: Record<string, unknown>; }
export interface Attempt {
  device: string; asked: boolean; first_ms: number; last_ms: number; times: number; off: boolean; text: string; message?: string;
  args?: Record<string, unknown>; }
export interface VmOfAnIncident {
  vm: number; name: string; free_ms: number; up_ms: number; ready_ms: number; boots: boolean; outage_ms: number;
  forecast_ms: number; forecast_partial: boolean; back_s: number; node: number; node_name: string; awaited: boolean;
  stopped: boolean; }
export interface VmThatGaveWay {
  vm: number; name: string; for_vm: number; begun_ms: number; off_ms: number; forced: boolean; text: string; message?: string;
  args?: Record<string, unknown>; }
export interface PausedBalancing {
  who: string; reason: string; since_ms: number; left_ms?: number; }
export interface PlannedMigration {
  vm: string; from: string; to: string; cause: string; why: string; }
export interface FindingOfTheBalancer {
  vm: string; node: string; text: string; message?: string; args?: Record<string, unknown>; }
export interface Parameter {
  key: string; value: string; }
export interface Target {
  node: number; plug: string; tested_ms: number; failed_ms: number; switched_ms: number; unswitched_ms: number; wrong_ms: number;
  told?: number[]; told_asked?: boolean; }
export interface ChannelTest {
  node: number; node_name: string; problem: string; }
export interface LostVms {
  reason: string; count: number; names: string[]; }
export interface FateOfAVm {
  name: string; to: string; reason: string; uncertain: boolean; late: boolean; outage: Outage | null; }
export interface MigrationTarget {
  name: string; ok: boolean; answer: string; why: string; cpu_why: string; }
export interface VolumeFile {
  id: string; volume: string; name: string; path: string; kind: string; bytes: number; allocated_bytes: number; orphan: boolean;
  doubt: string; modified_ms: number; used_by: string[]; }
export interface Verification {
  at_ms: number; ok: boolean; how: string | null; text: string | null; message?: string; args?: Record<string, unknown>; }
export interface StoredDisk {
  target: string; format: string; bytes: number; }
export interface VmSpec {
  power?: "running" | "stopped" | "paused"; memory_mib?: number; memory_max_mib?: number | null; vcpus?: number;
  vcpus_max?: number | null; cpu?: string; os?: "other" | "windows"; machine?: string; firmware?: "uefi" | "bios"; tpm?: boolean;
  disks?: VmSpecDisk[]; nics?: VmSpecNic[]; host_devices?: string[]; cd?: string | null; boot?: string[];
  cloud_init?: VmSpecCloudInit | null; tags?: string[]; notes?: string; priority?: "high" | "medium" | "low"; yield?: boolean;
  ha?: boolean; managed?: boolean; template?: boolean; balance?: boolean; drain?: "live" | "quick" | "stop" | "leave";
  on_guest_shutdown?: "stop" | "restart"; stop_timeout_s?: number | null; rules?: VmSpecRules; backup?: VmSpecBackup; }
export interface VmStatus {
  uuid: string; state: string; node: string | null; protected: boolean; unprotected_reason: string | null; addresses: string[];
  disks: VmDiskStatus[]; pending: VmFieldChange[]; }
export interface SettingsOfASwitch {
  uplinks: string[]; bond: string; mtu: number; }
export interface SwitchOnANode {
  node: string; state: string; problem: string; build: SettingsOfASwitch | null; own_uplinks: boolean; pending: boolean; }
export interface StoppedCluster {
  who: string; since_ms: number; over: boolean; save: boolean; op: number; for_s: number; booted: boolean; up: number | string; }
export interface SuspendedFencing {
  who: string; reason: string; since_ms: number; left_ms: number; }
export interface CorosyncConf {
  version: number; in_force: number; why: string; }
export interface ForcedCluster {
  time_ms: number; who: string; node: string; restore: boolean; before: string; last: number; last_ms: number; unheard: string[]; }
export interface EncryptionOfBackups {
  encrypts: boolean; exposed: boolean; keys: string[]; }
export interface BackupPolicy {
  tag: string; schedule: string; store: string; keep: string; }
export interface Turn {
  node: number; node_name: string; step: "waiting" | "preparing" | "draining" | "patching" | "rebooting" | "checking"
  | "returning" | "done" | "skipped"; since_ms: number; reason: string; waits_for: number; tries: number; was_drained: boolean; }
export interface SoakTestResults {
  writes: number; lost_writes: number; moves: number; pairs: number; cuts: number; pause_median_ms: number; pause_p99_ms: number;
  pause_max_ms: number; failover_max_ms: number; stall_max_ms: number; faults: number; findings: string[]; }
export interface HardwareFault {
  part: string; text: string; message?: string; args?: Record<string, unknown>; }
export interface HardwareWatch {
  part: string; watched: boolean; reason: string; }
export interface NetworkCardOfANode {
  name: string; max_mtu: number; has_address: boolean; user: string; bridge: string; }
export interface GuestFault {
  uuid: string; kind: "tpm-not-copied" | "late-write"; cause: string; }
export interface Address {
  address: string; prefix: number; fast: boolean; }
export interface CopiedDisk {
  target: string; file: string; format: string; size: number; used: number; room: number; }
export interface GuestAddress {
  interface: string; mac: string; address: string; prefix: number; }
export interface GuestFileSystem {
  mount: string; type: string; size_mib: number; used_mib: number; }
export interface Outage {
  notice_ms: number; proof_ms: number; after_ms: number; yield_ms: number; turn_ms: number; start_ms: number; boot_ms: number;
  total_ms: number; expected_ms: number; unknown: string[]; boot_is_estimate: boolean; }
export interface Disk {
  target: string; source: string; format: string; kind: string; bus: string; cache: string; readonly: boolean; cdrom: boolean;
  shareable: boolean; optional: boolean; chain: string[]; }
export interface NetworkCard {
  kind: string; source: string; mac: string; model: string; vlan: number; net: string; behind: boolean; queues: number;
  mtu: number; }
export interface SnapshotLayer {
  target: string; below: string; format: string; top: string; }
export interface RestorePoint {
  point: string; job: number; at_ms: number; kind: "full" | "compared" | "tracked"; frozen: boolean; read_bytes: number;
  stored_bytes: number; }
export interface BackupJob {
  id: number; op: number; state: "waiting" | "snapshot" | "copying" | "keeping" | "after" | "merging"; since_ms: number;
  node: number; node_name: string; done: number; total: number; }
export interface Replica {
  peer: string; vault: boolean; every_s: number; keep: number; volume: string; bridges: string; paused: boolean; pending: boolean;
  sent: RestorePoint | null; sent_ms: number; late: boolean; failures: number; problem: string; done: number; total: number;
  there: "none" | "away" | "off" | "runs" | "unknown"; there_term: number; }
export interface Ports {
  free: number; has_scsi: boolean; has_bridge: boolean; }
export interface Excerpt {
  lines: string[]; why: string; }
export interface VmSpecDisk {
  target?: string; bus?: string; volume?: string | null; size_mib?: number | null; format?: string; readonly?: boolean;
  rate_kib_s?: number | null; iops?: number | null; image?: string | null; thin?: boolean; file?: string | null; }
export interface VmSpecNic {
  mac?: string; model?: string; net?: string | null; bridge?: string | null; network?: string | null; vlan?: number | null;
  link?: boolean; rate_kbit?: number | null; queues?: number; mtu?: number | null; former_mac?: string | null; }
export interface VmSpecCloudInit {
  user?: string | null; ssh_keys?: string[]; hostname?: string | null; ip?: string | null; gateway?: string | null;
  dns?: string[]; search?: string[]; user_data?: string | null; network_config?: string | null; }
export interface VmSpecRules {
  apart?: string[]; spread?: string[]; together?: string[]; near?: string[]; owners?: string[]; prefer?: string[];
  after?: string[]; }
export interface VmSpecBackup {
  schedule?: string | null; store?: string | null; keep?: VmSpecKeep | null; skip?: string[]; }
export interface VmDiskStatus {
  target: string; path: string; problem: string | null; }
export interface VmFieldChange {
  field: string; from: unknown; to: unknown; when: "now" | "next-start"; }
export interface VmSpecKeep {
  last?: number; hourly?: number; daily?: number; weekly?: number; monthly?: number; yearly?: number; }

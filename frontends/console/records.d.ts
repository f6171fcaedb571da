// SPDX-License-Identifier: GPL-2.0-or-later
// The records of the verb "watch" (doc/operator.md), as far as the page reads them. Only the type checker loads this.
declare const cockpit: any;

interface BriefNode {
  id: number; name: string; state: string; state_text: string; why: string; since_ms: number; web: string;
  current: boolean; member: boolean; ready: boolean; witness: boolean; drained: boolean; agent_ok: boolean; fenceable: boolean;
  vms: number; memory_used_mib: number; memory_mib: number; cpus: number; quarantine: object | null; unprovable: string;
  load: { cpu: number; cpus: number } | null;
  drain: { op: number; vms: number; left: number; about_ms: number } | null;
}

interface BriefVm {
  id: number; name: string; state: string; detail: string; last_known: string; wanted: string; tags: string[];
  owner_name: string; from_name: string; to_name: string; op: number; memory_mib: number; vcpus: number; cpu_percent: number;
  protection: "yes" | "no" | "exempt"; is_template: boolean; unmanaged: boolean; backup_ms: number; runs: boolean;
  power_loss: boolean; seen_reason: string;
}

interface BriefVolume {
  id: number; name: string; state: string; reason: string; driver: string; target: string; for_backups: boolean;
  size_mib: number; free_mib?: number; missing_on: string[];
}

interface Problem { key: string; severity: "warning" | "critical"; text: string; subjects: string[]; expected: boolean; stops_patching: boolean }
interface Progress { name: string; total: number; done: number; eta_ms: number }

/** The options of a command by their names: true for a switch, else the values with commas. */
type Options = Record<string, any>;

/** The answer to "run". */
interface Ran { exit: number; result: any; said: string }

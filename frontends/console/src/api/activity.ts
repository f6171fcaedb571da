// SPDX-License-Identifier: GPL-2.0-or-later
// The records of what happens in the cluster (doc/operator.md), as far as the page reads them.

export interface Operation {
  id: number;
  kind: string;
  outcome: string;
  text: string;
  reason: string;
  subject: string;
  node_name: string;
  on_name: string;
  to_name: string;
  begun_ms: number;
  ended_ms: number;
  vm: number;
  node: number;
  marks: { what: string; at_ms: number }[];
  job: { step: string; total: number; done: number } | null;
  relief: { text: string } | null;
}

export interface ClusterEvent {
  id: number;
  time_ms: number;
  severity: string;
  subject: string;
  text: string;
  op: number;
}

export interface IncidentVm {
  vm: number;
  name: string;
  node_name: string;
  free_ms: number;
  up_ms: number;
  ready_ms: number;
  outage_ms: number;
  forecast_ms: number;
  forecast_partial: boolean;
  awaited: boolean;
  stopped: boolean;
}

export interface Incident {
  id: number;
  kind: string;
  name: string;
  lost_ms: number;
  reason: string;
  why: string;
  over: boolean;
  end: string;
  end_ms: number;
  text: string;
  tries: { device: string; first_ms: number; last_ms: number; times: number; off: boolean; text: string }[];
  vms: IncidentVm[];
  vms_more: number;
  budget_ms: number;
}

export interface Progress {
  total: number;
  done: number;
  eta_ms: number;
}

export type Measure = "cpu" | "wait" | "memory_wait" | "disk_kib_s" | "network_kib_s" | "resident_mib" | "free_mib";

export interface History extends Partial<Record<Measure, (number | null)[]>> {
  step_ms: number;
  end_ms: number;
  not_recorded?: string;
}

export interface Balancer {
  mode: string;
  why_not_automatic: string;
  waits: string;
  pause: { who: string; reason: string; left_ms: number } | null;
  budget: number;
  budget_left: number;
  moves: { vm: string; from: string; to: string; why: string }[];
  findings: { vm: string; node: string; text: string }[];
  recent: Operation[];
}

// SPDX-License-Identifier: GPL-2.0-or-later
// The three forms of a VM: brief in "watch", whole from the verb "vm", and typed from `clusterctl vm spec`.
import type * as R from "./records";

export type {
  Disk,
  NetworkCard as Nic,
  Replica,
  Snapshot,
  VmSpecCloudInit as CloudInit,
  VmSpecDisk as DiskSpec,
  VmSpecNic as NicSpec,
} from "./records";
type Later =
  | "doubt"
  | "refused"
  | "detail_is_edit"
  | "on_its_way"
  | "addresses"
  | "os"
  | "started_ms"
  | "pending_restart"
  | "networks"
  | "volumes"
  | `backup_${"policy" | "schedule" | "keep" | "store"}`;
export type BriefVm = R.Newer<Required<R.BriefVm>, Later> & { protection: "yes" | "no" | "exempt" };
export type WholeVm = R.Sure<R.Vm, "xml" | "protected" | "essence" | "in_force" | "at_next_start">;
/** `vm snapshot list` adds the size, which is null if this node cannot see the files. */
export type ListedSnapshot = R.Snapshot & { used_bytes: number | null };
export type Reach = Pick<R.MigrationTargetsOfAVm, "nodes">;
/** The form of a new VM has a `template` of its own: the name of the one to clone. */
export type VmSpec = Required<Omit<R.VmSpec, "template">>;
export type TypedVm = Omit<R.TypedVm, "spec"> & { spec: VmSpec };

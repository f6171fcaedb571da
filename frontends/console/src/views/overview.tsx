// SPDX-License-Identifier: GPL-2.0-or-later
// The overview: the cluster's figures, each node with its VMs, what it survives, and what is left to do.
import { clusterActions } from "../actions/cluster";
import type { Channel } from "../api/cluster";
import { editChannel } from "../forms/channel";
import { addFence } from "../forms/fence";
import { addNode } from "../forms/node_add";
import { newVm } from "../forms/vm_new";
import { addStore, addVolume } from "../forms/volume";
import { every, useDetail } from "../lib/detail";
import { useIncidents } from "../lib/lists";
import { hasRole, hosts, isCurrent, model, namesOf, status, stores, vmVolumes } from "../lib/model";
import { go, path } from "../lib/route";
import { count, mib, percent, present, sum } from "../lib/words";
import { type Action, Buttons } from "../ui/actions";
import { Copyable, Figure, Heading, Hint, Notice, Panel } from "../ui/parts";
import { VolumeMeter } from "../ui/states";
import { Recommendations } from "./balancing";
import { RecentEvents } from "./events";
import { Graphs } from "./graphs";
import { incidentTitle, isLate, recoveryOf } from "./incidents";
import { SoakLine } from "./soak";
import { SurvivalPanel } from "./survival";
import { NodeCard, Tiles, hasManyNodes } from "./tiles";

const DAY_MS = 86400e3;
const MOST_LINES = 8;

function Figures() {
  const { nodes } = model;
  const vms = model.vms.filter(vm => !vm.is_template);
  const up = hosts().filter(node => node.state === "up");
  const known = (items: unknown[]) => (isCurrent() ? items.length : "?");
  const covered = vms.filter(vm => vm.protection === "yes");
  const exposed = covered.filter(vm => !vm.power_loss).length;
  const [used, memory] = [sum(up, node => node.memory_used_mib), sum(up, node => node.memory_mib)];
  return (
    <Panel>
      <div className="figures">
        <Figure title="Nodes up" value={known(nodes.filter(node => node.state === "up"))} of={nodes.length}>
          quorum needs {count(status().quorum.needed, "vote")}
        </Figure>
        <Figure title="VMs running" value={known(vms.filter(vm => vm.runs))} of={vms.length}>
          with{" "}
          {count(
            sum(vms, vm => (vm.runs ? vm.vcpus : 0)),
            "vCPU",
          )}
        </Figure>
        <Figure
          title="Protected by failover"
          value={known(covered)}
          of={vms.filter(vm => vm.protection !== "exempt").length}
        >
          {exposed ? `${exposed} of them not on power loss of node and BMC` : "restart if their node fails"}
        </Figure>
        <Figure
          title="Backed up in 24 hours"
          value={known(vms.filter(vm => vm.backup_ms > model.look.time_ms - DAY_MS))}
          of={vms.length}
        >
          <a href={path("backups")}>{status().overdue_backups.length ? "Some are overdue" : "Backups by night"}</a>
        </Figure>
        <Figure title="Memory assigned" value={mib(used)}>
          {percent(used, memory)} % of {mib(memory)}
        </Figure>
      </div>
    </Panel>
  );
}

function NextSteps() {
  const channels = useDetail<Channel[]>({ do: "channels" }, { stamp: every(60) }).data;
  const fencing = model.nodes.some(node => node.unprovable)
    ? { text: "Check the fence devices", run: () => go(path("nodes")) }
    : addFence();
  const steps = present<[Action, string]>([
    model.nodes.length < 3 && [addNode(), "With three nodes, any one of them may fail."],
    model.nodes.length > 1 &&
      hosts().some(node => node.ready && !node.fenceable) && [
        fencing,
        "VMs fail over only when their node is confirmed off.",
      ],
    !vmVolumes().length && [addVolume(), "Every node needs access to the VM disks."],
    !stores().length && [addStore(), "Backups need a volume of their own."],
    !model.vms.length && [newVm(), "Install it from an ISO that you upload, or import it."],
    channels?.length === 0 && [editChannel(), "The cluster reports problems by mail or webhook."],
  ]);
  return (
    steps.length > 0 && (
      <Panel title="Next steps">
        <div className="grid">
          {steps.map(([action, why]) => (
            <div key={why}>
              <Buttons isQuiet of={[action]} />
              <Hint>{why}</Hint>
            </div>
          ))}
        </div>
      </Panel>
    )
  );
}

function LastIncident() {
  const last = useIncidents().data?.[0];
  return (
    last &&
    last.lost_ms > model.look.time_ms - 7 * DAY_MS && (
      <Notice
        tone={last.over && !last.vms.some(vm => isLate(vm, last)) ? "idle" : "warn"}
        actions={<a href={path("incidents", `${last.id}`)}>Timeline</a>}
      >
        Last incident: {incidentTitle(last)}. {recoveryOf(last)}
      </Notice>
    )
  );
}

export function Overview() {
  const homeless = model.vms.filter(vm => !vm.owner_name && !vm.is_template);
  const steps = hasRole("administrator") && isCurrent() && <NextSteps />;
  const graphed = namesOf(hosts()).slice(0, MOST_LINES);
  return (
    <>
      <Heading title="Overview" actions={<Buttons of={clusterActions()} shown={2} />}>
        {!hasManyNodes() && hasRole("operator") && model.vms.length > 0 && (
          <Hint>Drag a VM to another node to migrate it.</Hint>
        )}
      </Heading>
      <LastIncident />
      <SoakLine />
      {!model.vms.length && steps}
      <Figures />
      <div className={hasManyNodes() ? "grid compact" : "grid"}>
        {model.nodes.map(node => (
          <NodeCard key={node.id} node={node} />
        ))}
      </div>
      <Recommendations />
      {homeless.length > 0 && (
        <Panel title="Not running">
          <Tiles vms={homeless} />
        </Panel>
      )}
      <div className="columns">
        <SurvivalPanel />
        <Panel title="Storage" actions={<a href={path("volumes")}>All volumes</a>}>
          {model.volumes.map(volume => (
            <VolumeMeter key={volume.id} volume={volume} />
          ))}
          {!model.volumes.length && <Hint>There are no volumes yet.</Hint>}
        </Panel>
      </div>
      <Graphs nodes={graphed} title={hosts().length > MOST_LINES ? `Load of the first ${MOST_LINES} nodes` : "Load"} />
      <RecentEvents shown={6} />
      {model.vms.length > 0 && steps}
    </>
  );
}

export function NoClusterView() {
  if (!model.status && !model.lost) return <h1 className="loading">Connecting…</h1>;
  return (
    <>
      <Heading title="No cluster to show" />
      <Panel title="On a new server, run as root">
        <Hint>To create a cluster:</Hint>
        <Copyable what="command" text="clusterctl create NAME" />
        <Hint>To join one, click “Add node” in its web console, and run the command that it shows on this server.</Hint>
        <Hint>If this server is already a node:</Hint>
        <Copyable what="command" text="systemctl status clusterd" />
      </Panel>
    </>
  );
}

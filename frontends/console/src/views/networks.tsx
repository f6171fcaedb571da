// SPDX-License-Identifier: GPL-2.0-or-later
// The bridges of the nodes: where each one is, whether it has an uplink, and which VMs use it.
import type { WholeNode } from "../api/cluster";
import { type Network, networksOf } from "../forms/choices";
import { useWholeNodes } from "../lib/lists";
import { model, nodeNames } from "../lib/model";
import { vmSearchPath } from "../lib/route";
import { bytes, count, distinct, grouped, joined, some } from "../lib/words";
import { Badge, Heading, Hint, Link, Loaded, Panel, Tag } from "../ui/parts";
import { DataTable } from "../ui/table";

function OnNode({ network: { kind, name, missingOn }, node }: { network: Network; node: WholeNode }) {
  const { facts } = node;
  if (!facts || !node.facts_current) return <Badge tone="idle" text="not known" />;
  if (missingOn.includes(node.name)) return <Badge tone="warn" text="missing" />;
  if (kind === "network") return <Badge tone="good" text="active" />;
  const mtu = facts.bridge_mtus[facts.bridges.indexOf(name)];
  return (
    <>
      {facts.unlinked_bridges.includes(name) ? (
        <Badge tone="bad" text="uplink down" />
      ) : facts.linked_bridges.includes(name) ? (
        <Badge tone="good" text="uplink up" />
      ) : (
        <Badge tone="idle" text="no uplink" />
      )}
      <Hint>{joined([mtu > 0 && `MTU ${mtu}`, facts.vlan_bridges.includes(name) && "filters VLANs"])}</Hint>
    </>
  );
}

export const speedsOf = (node: WholeNode): string =>
  some(node.links.map(to => `${bytes(to.bytes_s)}/s to ${nodeNames([to.node])}`));

function Tables({ nodes }: { nodes: WholeNode[] }) {
  const users = grouped(model.vms, vm => distinct((vm.networks ?? []).map(network => network.split("/")[0])));
  const used = distinct(model.vms.flatMap(vm => vm.networks ?? [])).map(network => network.split("/"));
  const vlansOf = ({ name }: Network) => used.flatMap(([bridge, vlan]) => (bridge === name && vlan ? [vlan] : []));
  const vmsOf = ({ name }: Network) => users.get(name) ?? [];
  return (
    <>
      <Panel title="Networks for VMs">
        <DataTable<Network>
          name="Networks"
          rows={networksOf(nodes)}
          keyOf={one => `${one.kind} ${one.name}`}
          empty="No node has a bridge yet."
          columns={[
            {
              title: "Network",
              value: one => one.name,
              cell: one => (
                <>
                  {one.name}
                  {one.kind === "network" && <Tag>libvirt</Tag>}
                </>
              ),
            },
            {
              title: "Used by",
              value: one => vmsOf(one).length,
              cell: one => <a href={vmSearchPath(`network:${one.name}`)}>{count(vmsOf(one).length, "VM")}</a>,
            },
            { title: "VLANs in use", cell: one => some(vlansOf(one)) || "none" },
            ...nodes
              .filter(node => !node.witness)
              .map(node => ({ title: node.name, cell: (one: Network) => <OnNode network={one} node={node} /> })),
          ]}
        />
        <Hint>
          A bridge must have the same name on all nodes. You create it in the network configuration of each node.
        </Hint>
      </Panel>
      <Panel title="Between the nodes">
        <DataTable
          name="Links"
          rows={nodes}
          keyOf={node => node.name}
          columns={[
            { title: "Node", value: node => node.name, cell: node => <Link to="nodes" name={node.name} /> },
            { title: "Corosync links", cell: node => node.ring_links.join(", ") || node.address },
            { title: "Address", cell: node => node.address },
            { title: "Migration speed", cell: node => speedsOf(node) || "not measured yet" },
          ]}
        />
      </Panel>
    </>
  );
}

export const NetworksView = () => (
  <>
    <Heading title="Networks" />
    <Loaded answer={useWholeNodes()}>{nodes => <Tables nodes={nodes} />}</Loaded>
  </>
);

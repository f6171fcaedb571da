// SPDX-License-Identifier: GPL-2.0-or-later
// Which address shows which view.
import type { ReactNode } from "react";
import { model, named } from "../lib/model";
import { BackupsView } from "../views/backups";
import { BalancingView } from "../views/balancing";
import { DrainView } from "../views/drain";
import { EventsView } from "../views/events";
import { IncidentView } from "../views/incident";
import { IncidentsView } from "../views/incidents";
import { NetworksView } from "../views/networks";
import { NodeView, NodesView } from "../views/nodes";
import { NoClusterView, Overview } from "../views/overview";
import { RulesView } from "../views/rules";
import { SettingsView } from "../views/settings";
import { ValidateView } from "../views/validate";
import { VmView } from "../views/vm";
import { VmsView } from "../views/vms";
import { VolumeView, VolumesView } from "../views/volumes";

export const SECTIONS = {
  "": "Overview",
  vms: "VMs",
  nodes: "Nodes",
  volumes: "Storage",
  networks: "Networks",
  backups: "Backups",
  rules: "Rules",
  balancing: "Balancing",
  incidents: "Incidents",
  events: "Events",
  validate: "Validate",
  settings: "Settings",
};

export function Section({ parts: [section = "", name = "", tab = ""] }: { parts: string[] }) {
  function one<T extends { name: string }>(noun: string, records: T[], view: (record: T) => ReactNode) {
    const record = named(records, name);
    return record ? (
      view(record)
    ) : (
      <h1>
        There is no {noun} called {name}
      </h1>
    );
  }
  if (!model.status?.cluster) return <NoClusterView />;
  switch (section) {
    case "vms":
      return name ? one("VM", model.vms, vm => <VmView vm={vm} tab={tab} />) : <VmsView />;
    case "nodes":
      return name ? (
        one("node", model.nodes, node => (tab === "drain" ? <DrainView node={node} /> : <NodeView node={node} />))
      ) : (
        <NodesView />
      );
    case "volumes":
      return name ? one("volume", model.volumes, volume => <VolumeView volume={volume} />) : <VolumesView />;
    case "networks":
      return <NetworksView />;
    case "backups":
      return <BackupsView tab={name} />;
    case "rules":
      return <RulesView />;
    case "balancing":
      return <BalancingView />;
    case "incidents":
      return name ? <IncidentView id={name} /> : <IncidentsView />;
    case "events":
      return <EventsView tab={name} />;
    case "validate":
      return <ValidateView />;
    case "settings":
      return <SettingsView tab={name} />;
    default:
      return <Overview />;
  }
}

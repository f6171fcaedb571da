// SPDX-License-Identifier: GPL-2.0-or-later
// The frame of the page: its head, the line that says what is wrong, and the view that the address names.
import { dialogView } from "./dialogs/dialog.js";
import { notesView } from "./dialogs/outcome.js";
import { followTheme } from "./lib/daemon.js";
import { attach, h, redraw } from "./lib/dom.js";
import { leaveWhenDead } from "./lib/elsewhere.js";
import { dropUnusedDetails, isCurrent, model, watch } from "./lib/model.js";
import { notice, tabs } from "./lib/parts.js";
import { backupsView } from "./views/backups.js";
import { clusterView, noClusterView } from "./views/cluster.js";
import { drainView } from "./views/drain.js";
import { eventsView } from "./views/events.js";
import { healthView } from "./views/health.js";
import { incidentsView } from "./views/incidents.js";
import { nodeView, nodesView } from "./views/nodes.js";
import { settingsView } from "./views/settings.js";
import { validateView } from "./views/validate.js";
import { vmView } from "./views/vm.js";
import { vmsView } from "./views/vms.js";
import { volumeView, volumesView } from "./views/volumes.js";

const TITLES = { "": "Overview", vms: "VMs", nodes: "Nodes", volumes: "Volumes", backups: "Backups", incidents: "Incidents",
  events: "Events", validate: "Validate", settings: "Settings" };

function route() {
  try {
    return location.hash.split("?")[0].split("/").slice(1).map(decodeURIComponent);
  } catch {
    return [];
  }
}

/** @param {string[]} parts */
function content([section = "", name = "", tab = ""]) {
  const one = (noun, view) => {
    const record = model[section].find(other => other.name === name);
    return record ? view(record, tab) : h("h1", `There is no ${noun} called ${name}`);
  };
  if (!model.status?.cluster) return noClusterView();
  switch (section) {
    case "vms": return name ? one("VM", vmView) : vmsView();
    case "nodes": return name ? one("node", tab === "drain" ? drainView : nodeView) : nodesView();
    case "volumes": return name ? one("volume", volumeView) : volumesView();
    case "backups": return backupsView();
    case "incidents": return incidentsView();
    case "events": return eventsView(name);
    case "validate": return validateView();
    case "settings": return settingsView(name);
    default: return clusterView();
  }
}

// A view that fails must not freeze the page on a state that looks current.
function safely(view) {
  try {
    return view();
  } catch (error) {
    console.error(error);
    return notice("bad", `This part cannot be shown: ${error.message}. clusterctl has the same information.`);
  }
}

function page() {
  const { status, me } = model;
  const parts = route();
  dropUnusedDetails();
  return [
    status?.cluster && h("header", h("strong.brand", status.cluster.name), tabs("Cluster", [], TITLES, parts[0] ?? ""),
      h("span.hint.end", `${me.user} (${me.role}) on ${status.node.name}`)),
    h("main", safely(() => healthView(!parts[0])),
      h("div.view", { key: parts.slice(0, 2).join("/"), class: !isCurrent() && "stale" }, safely(() => content(parts)))),
    safely(dialogView),
    notesView(),
  ];
}

followTheme();
attach(document.getElementById("page"), page);
window.addEventListener("hashchange", () => {
  window.scrollTo(0, 0);
  redraw();
});
document.addEventListener("visibilitychange", redraw);
watch();
leaveWhenDead();

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/routes.h"

#define FIELDS(...) (const struct route_field[]){ __VA_ARGS__, { 0 } }
#define PLAN { "plan", "boolean", "only show what would happen" }
#define BRIEF { "brief", "boolean", "only the fields that a 'watch' request returns" }
#define READ(verb, ...) { "GET", "/v1/" verb, gate_serve_read, verb, __VA_ARGS__ }

static const struct route_field changing[] = {
	PLAN,
	{ "wait", "integer", "seconds to wait for the operation to finish" },
	{ 0 },
};

const struct route gate_routes[] = {
	READ("status", "the state of the cluster"),
	READ("problems", "current problems, the most severe first"),
	READ("whoami", "the name and the role of the key"),
	READ("nodes", "all nodes", FIELDS(BRIEF)),
	READ("vms", "all VMs", FIELDS(BRIEF, { "node", "string", "only those on this node" })),
	READ("volumes", "all volumes"),
	READ("operations", "recent operations"),
	READ("incidents", "recent incidents"),
	READ("survives", "what happens after each single failure"),
	READ("settings", "all settings"),
	{ "GET", "/v1/nodes/{name}", gate_serve_read, "node", "a node" },
	{ "GET", "/v1/operations/{name}", gate_serve_read, "operation", "an operation, by its id" },
	{ "GET", "/v1/settings/{name}", gate_serve_setting, NULL, "a setting" },
	{ "GET", "/v1/vms/{name}", gate_serve_vm, "vm",
	  "a VM; the ETag identifies its definition" },
	{ "GET", "/v1/events", gate_serve_feed, "events",
	  "events; a stream also delivers new events",
	  FIELDS({ "after", "integer", "the id of the last known event" },
		 { "limit", "integer", "the maximum number of events" }) },
	{ "GET", "/v1/watch", gate_serve_feed, "watch",
	  "all records; a stream also delivers changes" },

	{ "PUT", "/v1/vms/{name}", gate_serve_put_vm, NULL,
	  "add a VM, or update it to match the request",
	  changing,
	  FIELDS({ "definition", "string", "libvirt's XML" },
		 { "set", "object", "settings as for clusterctl vm set, with string values" },
		 { "size", "object", "memory_mib, vcpus" },
		 { "wanted", "string", "running, stopped or paused" }) },
	{ "DELETE", "/v1/vms/{name}", gate_serve_change, "vm_remove",
	  "remove a VM that is off; its disks are kept", changing },
	{ "POST", "/v1/vms/{name}/start", gate_serve_change, "vm_want", "start a VM", changing,
	  .fixed = "{\"wanted\": \"running\"}" },
	{ "POST", "/v1/vms/{name}/stop", gate_serve_change, "vm_want", "shut a VM down", changing,
	  FIELDS({ "force", "boolean", "power it off immediately" }),
	  .fixed = "{\"wanted\": \"stopped\"}" },
	{ "POST", "/v1/vms/{name}/restart", gate_serve_change, "vm_want", "ask a guest to reboot",
	  changing, .fixed = "{\"wanted\": \"running\", \"action\": \"reboot\"}" },
	{ "POST", "/v1/vms/{name}/move", gate_serve_change, "vm_move", "migrate a VM", changing,
	  FIELDS({ "to", "string", "the name of a node; default: the best one" },
		 { "how", "string", "live or quick" },
		 { "with_disks", "boolean", "copy its local disks" }) },
	{ "POST", "/v1/nodes/{name}/drain", gate_serve_change, "node_drain",
	  "move all VMs off a node",
	  changing, FIELDS({ "shutdown", "boolean", "shut down VMs that cannot move" }) },
	{ "POST", "/v1/nodes/{name}/resume", gate_serve_change, "node_resume",
	  "let a node accept VMs again", changing,
	  FIELDS({ "failback", "boolean", "bring back the VMs that the drain moved away" }) },
	{ "PUT", "/v1/settings/{name}", gate_serve_put_setting, "setting_set", "change a setting",
	  changing, FIELDS({ "value", "string", "in the unit of the setting" }) },

	{ "POST", "/v1/commands/{words}", gate_serve_command, NULL, "run a clusterctl command",
	  FIELDS(PLAN),
	  FIELDS({ "args", "array" }, { "options", "object" }, { "input", "string" }) },
	{ "POST", "/v1/request", gate_serve_request, NULL, "send a control protocol request",
	  .type = "application/x-ndjson", .takes_any_body = true },
	{ "GET", "/v1/openapi.json", gate_serve_openapi, NULL, "this description" },
	{ "GET", "/metrics", gate_serve_metrics, NULL, "metrics for Prometheus",
	  .type = "text/plain; version=0.0.4; charset=utf-8" },
	{ "GET", "/healthz", gate_serve_health, NULL,
	  "200 if this node is a member and has quorum, otherwise 503",
	  .needs_no_key = true },
	{ 0 },
};

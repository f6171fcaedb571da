/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/routes.h"

#define PLAN { "plan", "boolean", "only show what would happen", AS_OPTION }
#define WAIT { "wait", "integer", "seconds to wait for the operation to finish" }
#define ASSUME_UNUSED                                                                              \
	FLAG("assume_unused", "assume-unused", "delete even what is not known to be unused")
#define BRIEF { "brief", "boolean", "only the fields that a 'watch' request returns", AS_KEY }
#define PAGE                                                                                       \
	{ "limit", "integer", "the maximum number of records; default: all" },                     \
	{ "offset", "integer", "the number of matching records to skip" }
#define FILTER(name, type) { name, type, "only records with this `" name "`", AS_FILTER }
#define ONE_OF(name, all) { name, "string", "one of " all, AS_FILTER, .words = (all) }
#define WORD(name, help) { name, "string", help, AS_WORD, .required = true }
#define FLAG(name, option, help) { name, "boolean", help, AS_OPTION, option }
#define OPTION(name, help) { name, "string", help, AS_OPTION }
#define SECRETS(help) { "secrets", "string{}", help, AS_SECRETS }

#define NAME WORD("name", "its name")
#define VM WORD("name", "the name of the VM")
#define BACKED_UP WORD("name", "the name or the UUID of the VM, which may have been removed")
#define POLICY_TAG WORD("tag", "the tag of its VMs, or `*` for all VMs")
#define FREEZE                                                                                     \
	{ "freeze", "boolean", "freeze the guest's file systems; default: true", AS_NEGATION,      \
	  "no-freeze" }
#define CHECKSUM OPTION("checksum", "sha256:HEX or sha512:HEX; the file must match it")
#define FILES FILTER("kind", "string"), FILTER("used_by", "string")
#define POINTS FILTER("store", "string"), FILTER("pinned", "boolean")
#define FENCE_NODES "nodes", "string{}", "the plug of each node, or \"\"", AS_OPTION, "node"
#define FENCE_PARAMS                                                                               \
	{ "params", "Value{}", "the agent's parameters; \"\" removes one", AS_PAIRS },             \
	SECRETS("the agent's secret parameters, such as password")
#define CHANNEL_PARAMS                                                                             \
	{ "params", "Value{}", "to, from, url, format, ca or name; \"\" removes one", AS_PAIRS },  \
	SECRETS("url, token, user or sign; they replace all earlier secrets")

static const struct route_field named[] = { NAME, { 0 } };
static const struct route_field found[] = { { "name", "string", "its name", AS_FILTER }, { 0 } };
static const struct route_field snapshot[] = { VM, WORD("snapshot", "its name"), { 0 } };
static const struct route_field point[] = { BACKED_UP, WORD("point", "its name"), { 0 } };
static const struct route_field rule[] = {
	WORD("kind", "apart, spread, together or near"),
	WORD("label", "its name"),
	{ 0 },
};

static const struct route_field paged[] = { PAGE, { 0 } };
static const struct route_field planned[] = { PLAN, { 0 } };
static const struct route_field changing[] = { PLAN, WAIT, { 0 } };
static const struct route_field lasting[] = {
	PLAN,
	{ "wait", "integer", "seconds to wait for the operation; default: until it has finished",
	  AS_PRESENCE, "no-wait" },
	{ 0 },
};

const struct route gate_routes[] = {
	/* ---- the cluster ---- */
	{ "GET", "/v1/status", "getStatus", gate_serve_read,
	  "the state of the cluster", "Status", .verb = "status" },
	{ "GET", "/v1/problems", "listProblems", gate_serve_list,
	  "current problems, the most severe first", "Problem[]", .verb = "problems",
	  .query = FIELDS(FILTER("severity", "string"), FILTER("expected", "boolean"), PAGE) },
	{ "GET", "/v1/survives", "listSurvivals", gate_serve_list,
	  "what happens after each single failure", "Survival[]", .verb = "survives",
	  .query = paged },
	{ "GET", "/v1/operations", "listOperations", gate_serve_list,
	  "recent operations", "Operation[]", .verb = "operations",
	  .query = FIELDS(FILTER("kind", "string"), FILTER("outcome", "string"),
			  FILTER("subject", "string"), PAGE) },
	{ "GET", "/v1/operations/{name}", "getOperation", gate_serve_read,
	  "an operation, by its id", "Operation", .verb = "operation",
	  .params = FIELDS(WORD("name", "its id")) },
	{ "GET", "/v1/incidents", "listIncidents", gate_serve_list,
	  "recent incidents", "Incident[]", .verb = "incidents",
	  .query = FIELDS({ "node", "string", "only those of this node", AS_FILTER, "name" },
			  FILTER("over", "boolean"), PAGE) },
	{ "GET", "/v1/incidents/{id}", "getIncident", gate_serve_item,
	  "an incident", "Incident", .verb = "incidents",
	  .params = FIELDS({ "id", "integer", "its id", AS_FILTER }) },
	{ "GET", "/v1/settings", "listSettings", gate_serve_list,
	  "all settings", "Setting[]", .verb = "settings",
	  .query = FIELDS(FILTER("set", "boolean"), PAGE) },
	{ "GET", "/v1/settings/{name}", "getSetting", gate_serve_setting,
	  "a setting", "Setting", .params = named },
	{ "PUT", "/v1/settings/{name}", "putSetting", gate_serve_put_setting,
	  "change a setting", "Change", .verb = "setting_set", .params = named, .query = changing,
	  .body = FIELDS({ "value", "Value", "in the unit of the setting", .required = true }) },
	{ "GET", "/v1/events", "listEvents", gate_serve_feed,
	  "events; a stream also delivers new events", "Event[]", .verb = "events",
	  .query = FIELDS({ "after", "integer", "the id of the last known event" },
			  { "limit", "integer", "the maximum number of events" }) },
	{ "GET", "/v1/watch", "watch", gate_serve_feed,
	  "all records; a stream also delivers changes", "WatchUpdate[]", .verb = "watch" },

	/* ---- nodes ---- */
	{ "GET", "/v1/nodes", "listNodes", gate_serve_list,
	  "all nodes", "Node[]|BriefNode[]", .verb = "nodes",
	  .query = FIELDS(BRIEF, ONE_OF("state", "new,up,daemon-down,left,lost,off"), PAGE) },
	{ "GET", "/v1/nodes/{name}", "getNode", gate_serve_read,
	  "a node", "Node", .verb = "node", .params = named },
	{ "POST", "/v1/nodes/{name}/drain", "drainNode", gate_serve_change,
	  "move all VMs off a node", "Change", .verb = "node_drain", .params = named,
	  .query = changing,
	  .body = FIELDS({ "shutdown", "boolean", "shut down VMs that cannot move" }) },
	{ "POST", "/v1/nodes/{name}/resume", "resumeNode", gate_serve_change,
	  "let a node accept VMs again", "Change", .verb = "node_resume", .params = named,
	  .query = changing,
	  .body = FIELDS({ "failback", "boolean",
			   "bring back the VMs that the drain moved away" }) },
	{ "POST", "/v1/nodes/{name}/power-on", "powerOnNode", gate_serve_run,
	  "power a node on through its fence device", "Change", .command = "node power-on",
	  .params = named, .query = planned },

	/* ---- VMs ---- */
	{ "GET", "/v1/vms", "listVms", gate_serve_list,
	  "all VMs", "Vm[]|BriefVm[]", .verb = "vms",
	  .query = FIELDS(BRIEF, { "node", "string", "only those on this node", AS_KEY },
			  { "tag", "string", "only those with this tag", AS_FILTER, "tags" },
			  { "template", "boolean", "only templates, or only other VMs", AS_FILTER,
			    "is_template" },
			  ONE_OF("state", "stopped,starting,running,paused,stopping,migrating,"
					  "saving,saved,restoring,failed,unknown"), PAGE) },
	{ "GET", "/v1/vms/{name}", "getVm", gate_serve_vm,
	  "a VM's whole record; the ETag identifies its definition", "Vm", .verb = "vm",
	  .params = named },
	{ "PUT", "/v1/vms/{name}", "putVm", gate_serve_put_vm,
	  "add a VM from XML, or update it to match the request", "VmPut", .params = named,
	  .query = changing,
	  .body = FIELDS({ "definition", "string", "libvirt's XML" },
			 { "set", "Value{}",
			   "settings as for clusterctl vm set, except for boot and maximum sizes" },
			 { "size", "integer{}", "memory_mib, vcpus" },
			 { "wanted", "string", "running, stopped or paused" }) },
	{ "DELETE", "/v1/vms/{name}", "deleteVm", gate_serve_delete_vm,
	  "remove a VM that is off", "Change", .verb = "vm_remove", .command = "vm remove --yes",
	  .params = named,
	  .query = FIELDS(PLAN, WAIT, FLAG("disks", "with-disks",
					   "also delete the disks in the VM's own directories"),
			  ASSUME_UNUSED) },
	{ "GET", "/v1/vms/{name}/spec", "getVmSpec", gate_serve_spec,
	  "a VM's spec and status; the ETag identifies the spec", "TypedVm", .command = "vm spec",
	  .params = named },
	{ "PUT", "/v1/vms/{name}/spec", "putVmSpec", gate_serve_put_spec,
	  "create a VM, or change it to match the spec", "VmApplied", .command = "vm apply",
	  .params = named,
	  .query = FIELDS(PLAN, FLAG("restart", NULL, "restart the VM if a change needs that"),
			  FLAG("delete_disks", "delete-disks", "delete disks that are left out"),
			  { "clone_of", "string", "clone a new VM from this one", AS_OPTION,
			    "clone-of" },
			  FLAG("linked", NULL, "build the clone's disks on the template's")),
	  .body = FIELDS({ "spec", "VmSpec", .required = true }, { "name", "string", "ignored" },
			 { "etag", "string", "only warns if outdated; send it as If-Match" },
			 { "status", "VmStatus", "ignored" }) },
	{ "POST", "/v1/vms/{name}/start", "startVm", gate_serve_change,
	  "start a VM", "Change", .verb = "vm_want", .params = named, .query = changing,
	  .fixed = "{\"wanted\": \"running\"}" },
	{ "POST", "/v1/vms/{name}/stop", "stopVm", gate_serve_change,
	  "shut a VM down", "Change", .verb = "vm_want", .params = named, .query = changing,
	  .body = FIELDS({ "force", "boolean", "power it off immediately" }),
	  .fixed = "{\"wanted\": \"stopped\"}" },
	{ "POST", "/v1/vms/{name}/restart", "restartVm", gate_serve_change,
	  "ask a guest to reboot", "Change", .verb = "vm_want", .params = named, .query = changing,
	  .fixed = "{\"wanted\": \"running\", \"action\": \"reboot\"}" },
	{ "POST", "/v1/vms/{name}/move", "moveVm", gate_serve_change,
	  "migrate a VM", "Change", .verb = "vm_move", .params = named, .query = changing,
	  .body = FIELDS({ "to", "string", "the name of a node; default: the best one" },
			 { "how", "string", "live or quick" },
			 { "with_disks", "boolean", "copy its local disks" }) },

	/* ---- snapshots ---- */
	{ "GET", "/v1/snapshots", "listSnapshots", gate_serve_list,
	  "the snapshots of all VMs", "VmSnapshot[]", .command = "vm snapshot list",
	  .query = FIELDS(FILTER("vm", "string"), FILTER("name", "string"), PAGE) },
	{ "GET", "/v1/vms/{name}/snapshots", "listVmSnapshots", gate_serve_list,
	  "the snapshots of a VM", "VmSnapshot[]", .command = "vm snapshot list",
	  .params = FIELDS(VM), .query = paged },
	{ "POST", "/v1/vms/{name}/snapshots", "createSnapshot", gate_serve_run,
	  "take a snapshot", "Change", .command = "vm snapshot add", .params = FIELDS(VM),
	  .query = lasting, .created_by = "name", .is_job = true,
	  .body = FIELDS(NAME, FLAG("memory", NULL, "also save the VM's memory"), FREEZE) },
	{ "GET", "/v1/vms/{name}/snapshots/{snapshot}", "getSnapshot", gate_serve_item,
	  "a snapshot", "VmSnapshot", .command = "vm snapshot list",
	  .params = FIELDS(VM, { "snapshot", "string", "its name", AS_FILTER, "name" }) },
	{ "DELETE", "/v1/vms/{name}/snapshots/{snapshot}", "deleteSnapshot", gate_serve_run,
	  "remove a snapshot; the VM keeps its present data", "Change",
	  .command = "vm snapshot remove --yes", .params = snapshot, .query = lasting,
	  .is_job = true },
	{ "POST", "/v1/vms/{name}/snapshots/{snapshot}/revert", "revertSnapshot", gate_serve_run,
	  "discard all that the VM has written since a snapshot", "Change",
	  .command = "vm snapshot revert --yes", .params = snapshot, .query = planned,
	  .is_job = true,
	  .body = FIELDS(FLAG("stop", NULL, "power a running VM off, and start it afterwards"),
			 FLAG("cold", NULL, "do not restore the snapshot's memory")) },

	/* ---- restore points ---- */
	{ "GET", "/v1/restore-points", "listRestorePoints", gate_serve_points,
	  "all restore points, also those of removed VMs", "StoredRestorePoint[]",
	  .command = "vm backup list",
	  .query = FIELDS(FILTER("vm", "string"), FILTER("uuid", "string"), POINTS, PAGE) },
	{ "GET", "/v1/vms/{name}/restore-points", "listVmRestorePoints", gate_serve_points,
	  "the restore points of a VM", "StoredRestorePoint[]", .command = "vm backup list",
	  .params = FIELDS(BACKED_UP), .query = FIELDS(POINTS, PAGE) },
	{ "POST", "/v1/vms/{name}/restore-points", "createRestorePoint", gate_serve_backup,
	  "back a VM up", "BackupMade", .command = "vm backup now", .params = FIELDS(VM),
	  .query = lasting, .created_by = "point", .is_job = true,
	  .body = FIELDS(FLAG("full", NULL, "copy the disks in full"), FREEZE) },
	{ "GET", "/v1/vms/{name}/restore-points/{point}", "getRestorePoint", gate_serve_point,
	  "a restore point", "StoredRestorePoint", .command = "vm backup list",
	  .params = point },
	{ "DELETE", "/v1/vms/{name}/restore-points/{point}", "deleteRestorePoint",
	  gate_serve_use_point,
	  "delete a restore point", "RestorePointsRemoved", .command = "vm backup remove --yes",
	  .params = point, .query = planned, .is_job = true },
	{ "POST", "/v1/vms/{name}/restore-points/{point}/restore", "restoreVm",
	  gate_serve_use_point,
	  "restore a VM", "VmRestored", .command = "vm backup restore --yes", .params = point,
	  .query = planned, .is_job = true,
	  .body = FIELDS(OPTION("as", "create a second VM with this name"),
			 FLAG("in_place", "in-place", "replace the disks of the stopped VM"),
			 OPTION("disk", "with in_place: restore only this disk"),
			 OPTION("volume", "put the disks on this volume"),
			 SECRETS("passphrase, if the cluster cannot decrypt the point")) },

	/* ---- volumes and images ---- */
	{ "GET", "/v1/volumes", "listVolumes", gate_serve_list,
	  "all volumes", "Volume[]", .verb = "volumes",
	  .query = FIELDS(FILTER("driver", "string"), FILTER("for_backups", "boolean"), PAGE) },
	{ "POST", "/v1/volumes", "createVolume", gate_serve_run,
	  "add a volume", "VolumeAdded", .command = "volume add", .query = planned,
	  .created_by = "name",
	  .body = FIELDS(NAME, { "where", "string", "dir:PATH or nfs:SERVER:/EXPORT", AS_WORD },
			 OPTION("for", "vms (the default) or backups"),
			 FLAG("declared_shared", "declared-shared", "all nodes see this directory"),
			 OPTION("device", "the WWID of a LUN"),
			 OPTION("driver", "for a LUN: gfs2 (the default) or lvm"),
			 FLAG("format", NULL, "create an empty volume on a blank LUN"),
			 FLAG("existing", NULL, "keep the LUN's content"),
			 { "nodes", "string[]", "the nodes that use it; default: all", AS_OPTION },
			 OPTION("iscsi", "IQN@ADDRESS:PORT,... of the LUN's target"),
			 { "lun", "integer", "the number of the LUN in its target", AS_OPTION },
			 OPTION("user", "the CHAP user name"), SECRETS("password, for CHAP")) },
	{ "GET", "/v1/volumes/{name}", "getVolume", gate_serve_item,
	  "a volume", "Volume", .verb = "volumes", .params = found },
	{ "DELETE", "/v1/volumes/{name}", "deleteVolume", gate_serve_change,
	  "remove a volume; its data is kept", "Change", .verb = "volume_remove", .params = named,
	  .query = changing },
	{ "GET", "/v1/volumes/{name}/content", "getVolumeContent", gate_serve_list,
	  "the files on a volume, and the VMs that use them", "VolumeContent",
	  .command = "volume content", .member = "files", .params = named,
	  .query = FIELDS(FILES, FILTER("orphan", "boolean"), PAGE) },
	{ "POST", "/v1/volumes/{name}/upload", "uploadImage", gate_serve_upload,
	  "upload an ISO or a disk image", "NewImage", .command = "image upload", .params = named,
	  .created_by = "id", .created_in = "/v1/images",
	  .query = FIELDS({ "filename", "string", "ends with .iso, .qcow2, .img or .raw", AS_OPTION,
			    "name", .required = true }, CHECKSUM) },
	{ "POST", "/v1/volumes/{name}/fetch", "fetchImage", gate_serve_run,
	  "let the node download an ISO or a disk image", "NewImage",
	  .command = "image fetch", .params = named, .query = planned, .created_by = "id",
	  .created_in = "/v1/images", .is_job = true,
	  .body = FIELDS(WORD("url", "where the file is"), CHECKSUM,
			 { "filename", "string", "default: that of the URL", AS_OPTION, "name" }) },
	{ "GET", "/v1/images", "listImages", gate_serve_list,
	  "ISOs and disk images", "VolumeFile[]", .command = "image list",
	  .query = FIELDS({ "volume", "string", "only those on this volume", AS_WORD },
			  FILTER("name", "string"), FILES, PAGE) },
	{ "GET", "/v1/images/{id}", "getImage", gate_serve_item,
	  "an image", "VolumeFile", .command = "image list",
	  .params = FIELDS({ "id", "string", "VOLUME:FILE", AS_FILTER }) },
	{ "DELETE", "/v1/images/{id}", "deleteImage", gate_serve_run,
	  "delete an unused image, or an orphan of a volume's content", "Change",
	  .command = "image remove --yes", .params = FIELDS(WORD("id", "VOLUME:FILE")),
	  .query = FIELDS(PLAN, ASSUME_UNUSED) },

	/* ---- fence devices ---- */
	{ "GET", "/v1/fence-devices", "listFenceDevices", gate_serve_list,
	  "all fence devices", "FenceDevice[]", .verb = "fences",
	  .query = FIELDS({ "node", "string", "only those of this node", AS_FILTER, "node_names" },
			  FILTER("agent", "string"), PAGE) },
	{ "POST", "/v1/fence-devices", "createFenceDevice", gate_serve_run,
	  "test a fence device, and add it if it passes", "FenceDeviceSaved",
	  .command = "fence add --test-first", .created_by = "name",
	  .body = FIELDS(NAME, WORD("agent", "its agent, such as fence_ipmilan"),
			 { FENCE_NODES, .required = true }, FENCE_PARAMS) },
	{ "GET", "/v1/fence-devices/{name}", "getFenceDevice", gate_serve_item,
	  "a fence device", "FenceDevice", .verb = "fences", .params = found },
	{ "PATCH", "/v1/fence-devices/{name}", "updateFenceDevice", gate_serve_run,
	  "test a change of a fence device, and save it if it passes", "FenceDeviceSaved",
	  .command = "fence set --test-first", .params = named,
	  .body = FIELDS({ FENCE_NODES }, FENCE_PARAMS) },
	{ "DELETE", "/v1/fence-devices/{name}", "deleteFenceDevice", gate_serve_change,
	  "remove a fence device", "Change", .verb = "fence_remove", .params = named,
	  .query = changing },

	/* ---- placement rules ---- */
	{ "GET", "/v1/rules", "listRules", gate_serve_list,
	  "all placement rules", "Rule[]", .command = "rule list",
	  .query = FIELDS({ "vm", "string", "only those with this VM", AS_FILTER, "vms" },
			  ONE_OF("kind", "apart,spread,together,near"), FILTER("holds", "boolean"),
			  PAGE) },
	{ "GET", "/v1/rules/{kind}/{label}", "getRule", gate_serve_item,
	  "a rule", "Rule", .command = "rule list",
	  .params = FIELDS(FILTER("kind", "string"), FILTER("label", "string")) },
	{ "PUT", "/v1/rules/{kind}/{label}", "putRule", gate_serve_run,
	  "create a rule, or replace its VMs", "Change", .command = "rule set", .params = rule,
	  .query = planned,
	  .body = FIELDS({ "vms", "string[]", "all its VMs", AS_WORD, .required = true }) },
	{ "DELETE", "/v1/rules/{kind}/{label}", "deleteRule", gate_serve_run,
	  "remove a rule", "Change", .command = "rule remove", .params = rule, .query = planned },

	/* ---- backup policies ---- */
	{ "GET", "/v1/backup-policies", "listBackupPolicies", gate_serve_list,
	  "all backup policies", "BackupPolicy[]", .command = "backup-policy list",
	  .query = paged },
	{ "GET", "/v1/backup-policies/{tag}", "getBackupPolicy", gate_serve_item,
	  "a backup policy", "BackupPolicy", .command = "backup-policy list",
	  .params = FIELDS(FILTER("tag", "string")) },
	{ "PUT", "/v1/backup-policies/{tag}", "putBackupPolicy", gate_serve_run,
	  "create or change a backup policy", "Change", .command = "backup-policy set",
	  .params = FIELDS(POLICY_TAG), .query = planned,
	  .body = FIELDS(WORD("schedule", "such as 02:00; no: its VMs are exempt from `*`"),
			 OPTION("keep", "such as 3,7d,4w; omitted: unchanged"),
			 OPTION("store", "the backup store; omitted: unchanged")) },
	{ "DELETE", "/v1/backup-policies/{tag}", "deleteBackupPolicy", gate_serve_run,
	  "remove a backup policy", "Change", .command = "backup-policy remove",
	  .params = FIELDS(POLICY_TAG), .query = planned },

	/* ---- notification channels ---- */
	{ "GET", "/v1/channels", "listChannels", gate_serve_list,
	  "all notification channels", "Channel[]", .verb = "channels",
	  .query = FIELDS(ONE_OF("kind", "mail,webhook,program,heartbeat"), PAGE) },
	{ "POST", "/v1/channels", "createChannel", gate_serve_run,
	  "add a channel", "Change", .command = "notify add", .query = planned,
	  .created_by = "name",
	  .body = FIELDS(NAME, WORD("kind", "mail, webhook, program or heartbeat"),
			 CHANNEL_PARAMS) },
	{ "GET", "/v1/channels/{name}", "getChannel", gate_serve_item,
	  "a channel", "Channel", .verb = "channels", .params = found },
	{ "PATCH", "/v1/channels/{name}", "updateChannel", gate_serve_run,
	  "change a channel", "Change", .command = "notify set", .params = named, .query = planned,
	  .body = FIELDS(CHANNEL_PARAMS) },
	{ "DELETE", "/v1/channels/{name}", "deleteChannel", gate_serve_run,
	  "remove a channel", "Change", .command = "notify remove", .params = named,
	  .query = planned },

	/* ---- API keys ---- */
	{ "GET", "/v1/whoami", "getIdentity", gate_serve_read,
	  "the name and the role of the key", "Identity", .verb = "whoami" },
	{ "GET", "/v1/keys", "listKeys", gate_serve_list,
	  "all API keys; for administrators only", "Key[]", .verb = "keys",
	  .query = FIELDS(FILTER("role", "string"), PAGE) },
	{ "POST", "/v1/keys", "createKey", gate_serve_run,
	  "add an API key", "NewKey", .command = "key add", .created_by = "name",
	  .body = FIELDS(NAME, OPTION("role", "reader (the default), operator or administrator"),
			 { "valid_s", "integer", "its lifetime; default: 90 days", AS_SECONDS,
			   "for" },
			 { "networks", "string[]", "where it may be used from", AS_REPEATED,
			   "from" }) },
	{ "GET", "/v1/keys/{name}", "getKey", gate_serve_item,
	  "an API key", "Key", .verb = "keys", .params = found },
	{ "DELETE", "/v1/keys/{name}", "deleteKey", gate_serve_run,
	  "remove an API key", "Change", .command = "key remove", .params = named },

	/* ---- the rest ---- */
	{ "POST", "/v1/commands/{words}", "run", gate_serve_command,
	  "run a clusterctl command", "CommandResult", .query = planned,
	  .body = FIELDS({ "args", "array" }, { "options", "object" }, { "input", "string" }) },
	{ "POST", "/v1/request", "sendRequest", gate_serve_request,
	  "send a control protocol request", "ProtocolRecord", .type = "application/x-ndjson",
	  .takes_any_body = true },
	{ "GET", "/v1/openapi.json", "getOpenapi", gate_serve_openapi,
	  "this description", "any{}" },
	{ "GET", "/metrics", "getMetrics", gate_serve_metrics,
	  "metrics for Prometheus", "string", .type = "text/plain; version=0.0.4; charset=utf-8" },
	{ "GET", "/healthz", "getHealth", gate_serve_health,
	  "200 if this node is a member and has quorum, otherwise 503", "Health",
	  .needs_no_key = true },
	{ 0 },
};

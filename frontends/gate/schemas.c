/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/schemas.h"

#include <assert.h>

#include "api/vm_spec.h"
#include "frontends/gate/routes.h"

#define ALWAYS(name, type, help) { name, type, help, .required = true }

/* The answers that clusterctl or the gate make, and those of the daemon that have no table. */
static const struct shape {
	const char *name;
	const struct route_field *fields;
	const char *extends; /* an earlier schema, whose fields it has too */
} shapes[] = {
	{ "Consequence", FIELDS(
		ALWAYS("severity", "string", "loss, outage, warning, note or detail"),
		ALWAYS("text", "string", "what happens"),
		{ "time_ms", "integer", "the moment that the text names" }) },
	{ "Change", FIELDS(
		{ "text", "string", "what was done, or what a plan would do" },
		{ "op", "integer", "the id of the operation that was started; 0: none" },
		{ "record", "integer", "the id of the record that was changed" },
		{ "operation", "Operation", "that operation, if it was awaited" },
		{ "node", "integer|string", "the node on which a plan would run the VM" },
		{ "changed", "boolean", "the request differed from the present state" },
		{ "steps", "string[]", "the consequences, as sentences" },
		{ "consequences", "Consequence[]", "all that it tells, the worst first" },
		{ "forecast", "string", "where a plan would run the VM, and on which conditions" },
		{ "waits", "string", "why a plan would leave the VM waiting; else empty" },
		{ "answer", "string", "the text with which the planned change would be answered" },
		{ "not_started", "string[]", "why the VM has not started" },
		{ "warnings", "string[]", "what needs attention" }) },
	{ "Failure", FIELDS(
		ALWAYS("code", "string", "the kind of failure"),
		ALWAYS("text", "string", "what failed, why, and what to do"),
		{ "field", "string", "the option, key, argument or field that is wrong" },
		{ "op", "integer", "the id of the operation concerned; 0: none" },
		{ "record", "integer", "the id of the record concerned; 0: none" },
		{ "steps", "Change{}", "the parts of putVm that were applied before" }) },
	{ "VmPut", FIELDS(
		ALWAYS("changed", "boolean", "a part differed from the present state"),
		ALWAYS("steps", "Change{}", "the parts that were applied"),
		ALWAYS("op", "integer", "the id of the last part's operation; 0: none"),
		{ "operation", "Operation", "that operation, if it was awaited" }) },
	{ "CommandResult", FIELDS(
		ALWAYS("exit", "integer", "the command's exit status"),
		ALWAYS("result", "any", "what --json prints"),
		ALWAYS("said", "string", "human-readable text")) },
	{ "ProtocolRecord", FIELDS(
		ALWAYS("id", "integer|null", "the id of the request"),
		ALWAYS("seq", "integer", "the number of this record, from 0"),
		ALWAYS("last", "boolean", "no record follows"),
		ALWAYS("ok", "boolean", "it has data, and no error"),
		{ "data", "any", "see operator.md" },
		{ "error", "Failure" }) },
	{ "Health", FIELDS(ALWAYS("ok", "boolean", "always true")) },
	{ "Identity", FIELDS(
		ALWAYS("user", "string", "the key, as events name it"),
		ALWAYS("role", "string", "reader, operator or administrator"),
		ALWAYS("grants", "HeldGrant[]", "the grants that the key has")) },
	{ "HeldGrant", FIELDS(
		ALWAYS("who", "string", "the key, as the grant names it"),
		ALWAYS("role", "string", "reader, owner, operator or administrator"),
		ALWAYS("tag", "string", "the tag of the VMs for which it holds; empty: all")) },
	{ "Problem", FIELDS(
		ALWAYS("key", "string", "what it is about, such as `node n3`"),
		ALWAYS("severity", "string", "warning or critical"),
		ALWAYS("text", "string", "what is wrong"),
		ALWAYS("subjects", "string[]", "up to 100 of those that have the problem"),
		ALWAYS("count", "integer", "how many have it"),
		ALWAYS("since_ms", "integer", "when this node first saw it"),
		ALWAYS("expected", "boolean", "it results from a drain, disarm or cluster stop"),
		ALWAYS("stops_patching", "boolean", "patching waits until it is resolved"),
		{ "id", "string", "identifies it until it changes" },
		{ "acknowledged", "Acknowledgement", "present if the warning is acknowledged" },
		{ "remedies", "Remedy[]", "the commands that its text advises" }) },
	{ "Look", FIELDS(
		ALWAYS("index", "integer", "increases with every change in the cluster"),
		ALWAYS("time_ms", "integer", "when the round of updates ended"),
		ALWAYS("looks", "integer", "the number of rounds so far")) },
	{ "WatchUpdate", FIELDS(
		ALWAYS("table", "string", "the kind of record"),
		ALWAYS("id", "integer", "its id in that table"),
		ALWAYS("record",
		       "BriefStatus|BriefNode|BriefVm|BriefVolume|Progress|Problem|Look|null",
		       "null: it was removed")) },
	{ "VolumeAdded", FIELDS(
		{ "missing_on", "string[]", "the nodes that do not report it yet" }), "Change" },
	{ "VolumeFile", FIELDS(
		ALWAYS("id", "string", "VOLUME:FILE, as a VM's spec names it"),
		ALWAYS("volume", "string", "its volume"),
		ALWAYS("name", "string", "its file name"),
		ALWAYS("path", "string", "its path on the nodes"),
		ALWAYS("kind", "string", "iso or image; in a volume's content also disk or other"),
		ALWAYS("bytes", "integer", "its size"),
		ALWAYS("allocated_bytes", "integer", "the space that it takes"),
		ALWAYS("orphan", "boolean", "it is a disk that no VM uses"),
		ALWAYS("doubt", "string", "why a disk without a known user is no orphan, or empty"),
		ALWAYS("modified_ms", "integer", "when it was last written"),
		ALWAYS("used_by", "string[]", "the VMs that use it")) },
	{ "NewImage", FIELDS(
		{ "sha256", "string", "the checksum of the file as it arrived; a plan has none" },
		{ "unpacked", "string[]", "the wrappings that came off it, such as xz and vmdk" },
		ALWAYS("warnings", "string[]", "what needs attention")), "VolumeFile" },
	{ "VolumeContent", FIELDS(
		ALWAYS("volume", "string", "the volume's name"),
		ALWAYS("complete", "boolean", "the whole volume was read"),
		ALWAYS("files", "VolumeFile[]", "its files")) },
	{ "VmSnapshot", FIELDS(
		ALWAYS("vm", "string", "the name of its VM"),
		ALWAYS("used_bytes", "integer|null", "the space that it takes; null: unknown")),
	  "Snapshot" },
	{ "StoredDisk", FIELDS(
		ALWAYS("target", "string", "its name in the VM"),
		ALWAYS("format", "string", "its format in the VM"),
		ALWAYS("bytes", "integer", "its size as the guest sees it")) },
	{ "Verification", FIELDS(
		ALWAYS("at_ms", "integer", "when it was made"),
		ALWAYS("ok", "boolean", "it succeeded"),
		ALWAYS("how", "string|null", "what was checked"),
		ALWAYS("text", "string|null", "its result")) },
	{ "StoredRestorePoint", FIELDS(
		ALWAYS("vm", "string", "the name of its VM, which may have been removed"),
		ALWAYS("uuid", "string", "the UUID of its VM"),
		ALWAYS("point", "string", "its name"),
		ALWAYS("store", "string", "its backup store"),
		ALWAYS("path", "string", "its directory"),
		ALWAYS("at_ms", "integer", "when it was created"),
		ALWAYS("kind", "string", "`full` if it needs no other; empty if it is unreadable"),
		ALWAYS("stored_bytes", "integer", "the size of its files"),
		ALWAYS("frozen", "boolean", "the guest's file systems were frozen"),
		ALWAYS("verified", "Verification|null", "its last verification"),
		ALWAYS("disks", "StoredDisk[]", "its disks"),
		ALWAYS("for_replica", "boolean", "it was created for a replica"),
		ALWAYS("partial", "boolean", "it lacks a disk of the VM"),
		ALWAYS("in_cluster", "boolean", "the cluster has a VM with this UUID"),
		ALWAYS("received", "boolean", "it came from a peer"),
		ALWAYS("encrypted", "boolean", "it is encrypted"),
		ALWAYS("pinned", "boolean", "retention does not remove it"),
		ALWAYS("note", "string", "an administrator's note"),
		ALWAYS("skipped", "string", "the disks that backup_skip left out"),
		ALWAYS("damage", "string", "why it cannot be restored; empty: no known reason")) },
	{ "BackupMade", FIELDS(
		{ "point", "string", "the name of the restore point, once it is complete" }),
	  "Change" },
	{ "RestorePointsRemoved", FIELDS(
		ALWAYS("vm", "string", "the name of their VM"),
		ALWAYS("points", "string[]", "their names"),
		ALWAYS("steps", "string[]", "the consequences, as sentences")) },
	{ "RestoredFile", FIELDS(
		ALWAYS("target", "string", "what it is to the VM, such as vda"),
		ALWAYS("path", "string", "where it is written"),
		ALWAYS("format", "string", "its format")) },
	{ "VmRestored", FIELDS(
		{ "vm", "string", "the name of the restored VM" },
		{ "point", "string", "the name of the restore point" },
		{ "at_ms", "integer", "when that was created" },
		{ "files", "RestoredFile[]", "the files that are written" },
		{ "not_set", "string[]", "the settings that could not be restored" },
		{ "old_files", "string[]", "the files that in_place has replaced" },
		{ "xml", "string", "the VM's definition" }), "Change" },
	{ "FenceTest", FIELDS(
		ALWAYS("node", "string", "the node for which the device was tested"),
		ALWAYS("op", "integer", "the id of the test's operation"),
		{ "operation", "Operation", "that operation" }) },
	{ "FenceDeviceSaved", FIELDS(ALWAYS("tests", "FenceTest[]", "its tests")), "Change" },
	{ "Rule", FIELDS(
		ALWAYS("kind", "string", "apart, spread, together or near"),
		ALWAYS("label", "string", "its name"),
		ALWAYS("vms", "string[]", "its VMs"),
		ALWAYS("holds", "boolean", "the VMs run as it demands"),
		ALWAYS("text", "string", "its state, as a sentence")) },
	{ "NewKey", FIELDS(
		ALWAYS("key", "string", "the secret, which is shown only this once"),
		ALWAYS("until_ms", "integer", "when it expires")) },
};

static void add_schema(json_t *schemas, const char *name, json_t *schema)
{
	assert(!json_object_get(schemas, name));
	json_object_set_new(schemas, name, schema);
}

/* The fields are copied, because generators of clients differ in what they make of allOf. */
static void extend(json_t *schema, const json_t *base)
{
	assert(base);
	json_object_update_missing(json_object_get(schema, "properties"),
				   json_object_get(base, "properties"));
	json_array_extend(json_object_get(schema, "required"), json_object_get(base, "required"));
}

/* Any text of the daemon may have the key and the arguments of its message beside it. */
static void allow_messages(json_t *schema)
{
	json_t *properties = json_object_get(schema, "properties");

	json_object_set_new(schema, "patternProperties",
			    json_pack("{so so so}", "_message$", gate_type_schema("string", NULL),
				      "_args$", gate_type_schema("any{}", NULL),
				      "(^|_)remedies$|^consequences$",
				      gate_type_schema("any[]", NULL)));
	if (!json_object_get(properties, "text"))
		return;
	json_object_set_new(properties, "message",
			    gate_type_schema("string", "the key that identifies the text"));
	json_object_set_new(properties, "args",
			    gate_type_schema("any{}", "the values in the text"));
}

/* The command of a route may tell something, in words and as data. */
static void allow_said(json_t *schema)
{
	json_t *properties = json_object_get(schema, "properties");

	assert(schema);
	json_object_set_new(properties, "said",
			    gate_type_schema("string", "messages, such as which files were kept"));
	json_object_set_new(properties, "consequences",
			    gate_type_schema("Consequence[]", "what it tells, the worst first"));
}

json_t *gate_schemas(void)
{
	json_t *schemas = json_loads(gate_record_schemas, 0, NULL), *schema;
	json_auto_t *typed_vm = vm_spec_schemas();
	const char *name;

	for (const struct shape *shape = shapes; shape < shapes + ARRAY_SIZE(shapes); shape++) {
		schema = gate_fields_schema(shape->fields);
		if (shape->extends)
			extend(schema, json_object_get(schemas, shape->extends));
		add_schema(schemas, shape->name, schema);
	}
	json_object_foreach(schemas, name, schema)
		allow_messages(schema);
	json_object_foreach(typed_vm, name, schema)
		add_schema(schemas, name, json_incref(schema));
	for (const struct route *route = gate_routes; route->method; route++)
		if (gate_route_says(route))
			allow_said(json_object_get(schemas, route->answer));
	add_schema(schemas, "Scalar", gate_type_schema("string|number|boolean", NULL));
	add_schema(schemas, "Value",
		   gate_type_schema("Scalar|Scalar[]",
				    "a boolean means yes or no, and an array a list with commas"));
	return schemas;
}

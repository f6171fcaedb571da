/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/metrics/metrics.h"

#include "api/json_field.h"
#include "api/volume_kind.h"
#include "base/cleanup.h"
#include "frontends/metrics/exposition.h"

/* Sets of records. Each is an object, whose keys are the values of its label. */
enum records {
	STANDING, QUORUM, TALLY, OPERATIONS, OWN_NODE, NODE_USE, /* of each node */
	VMS, VM_USE,						  /* that this node tells of */
	LEADERS,						  /* the rest is the leader's */
	STATUS = LEADERS, CLUSTER, BACKUP, RUNNING, NODES, HOSTS, VOLUMES, CHANNELS, ALL_VMS,
	FAILURES, EXPIRIES,
	RECORDS_N
};

static const char *const label_of[RECORDS_N] = {
	[OPERATIONS] = "kind", [RUNNING] = "kind", [VMS] = "vm", [VM_USE] = "vm",
	[OWN_NODE] = "node", [NODE_USE] = "node", [NODES] = "node", [HOSTS] = "node",
	[VOLUMES] = "volume", [CHANNELS] = "channel", [FAILURES] = "failure", [EXPIRIES] = "kind",
};

struct look {
	json_t *sets[RECORDS_N];
	json_t *status;
	const char *node;
	bool leads;
	int warnings, criticals, acknowledged;
};

static int vm_wanted(const json_t *vm)
{
	return field_is(vm, "wanted", "running") && !field_true(vm, "unmanaged");
}

static int vm_protected(const json_t *vm)
{
	return !field_true(vm, "runs") || field_is(vm, "protection", "exempt")
		       ? -1 : field_is(vm, "protection", "yes");
}

static int vm_stalled(const json_t *vm)
{
	return field_is(vm, "seen_reason", "ioerror") || field_is(vm, "seen_reason", "nospace");
}

static int is_survived(const json_t *failure)
{
	return field_is(failure, "level", "ok");
}

static int has_room(const json_t *status)
{
	return !*field_text(status, "room");
}

static int volume_online(const json_t *volume)
{
	/* A directory has no state: the cluster does not mount it. */
	return volume_is_directory(volume) ? -1 : field_is(volume, "state", "online");
}

static const struct family {
	const char *name, *help;
	enum records records;
	const char *field;
	enum exposition_unit unit;
	const char *needs;		    /* there is no sample where this field is 0 */
	int (*value)(const json_t *record); /* in place of field; below 0: no sample */
} families[] = {
#include "frontends/metrics/families.def"
};

/* ---- who tells what ---- */

static void keep_named(json_t *set, json_t *record)
{
	json_object_set(set, field_text(record, "name"), record);
}

static void read_watch(struct look *look, const json_t *changes)
{
	json_t *change;
	size_t i;

	json_array_foreach(changes, i, change) {
		json_t *record = json_object_get(change, "record");

		if (!json_is_object(record))
			continue;
		if (field_is(change, "table", "status"))
			look->status = record;
		if (field_is(change, "table", "nodes"))
			keep_named(look->sets[NODES], record);
		if (field_is(change, "table", "nodes") && !field_true(record, "witness"))
			keep_named(look->sets[HOSTS], record);
		if (field_is(change, "table", "vms"))
			keep_named(look->sets[ALL_VMS], record);
		if (field_is(change, "table", "volumes"))
			keep_named(look->sets[VOLUMES], record);
		if (field_is(change, "table", "problems")) {
			look->warnings += field_is(record, "severity", "warning");
			look->criticals += field_is(record, "severity", "critical");
			look->acknowledged += json_object_get(record, "acknowledged") != NULL;
		}
	}
}

/* The leader stands in for an owner that is away, so that no VM vanishes with a fault. */
static void choose_vms(struct look *look)
{
	const char *name;
	json_t *vm;

	json_object_foreach(look->sets[ALL_VMS], name, vm) {
		json_t *owner = json_object_get(look->sets[NODES], field_text(vm, "owner_name"));

		if (field_true(owner, "member") ? field_is(owner, "name", look->node) : look->leads)
			json_object_set(look->sets[VMS], name, vm);
	}
}

static void read_answers(struct look *look, const json_t *answers)
{
	json_t *tally = json_object_get(answers, "tally"), **sets = look->sets, *standing, *item;
	size_t i;

	read_watch(look, json_object_get(answers, "watch"));
	standing = json_object_get(look->status, "standing");
	look->node = field_text(json_object_get(look->status, "node"), "name");
	if (field_true(standing, "open")) {
		look->leads = field_is(standing, "leader_name", look->node);
		choose_vms(look);
	}
	json_object_set(sets[STATUS], "", look->status);
	json_object_set(sets[STANDING], "", standing);
	json_object_set(sets[QUORUM], "", json_object_get(look->status, "quorum"));
	json_object_set(sets[CLUSTER], "", json_object_get(look->status, "cluster"));
	json_object_set(sets[BACKUP], "", json_object_get(look->status, "cluster_backup"));
	json_object_set(sets[TALLY], "", tally);
	json_object_set(sets[OWN_NODE], look->node, json_object_get(sets[NODES], look->node));
	json_object_update(sets[OPERATIONS], json_object_get(tally, "operations"));
	json_object_update(sets[RUNNING], sets[OPERATIONS]);
	json_array_foreach(json_object_get(look->status, "expiries"), i, item)
		keep_named(sets[EXPIRIES], item);
	json_array_foreach(json_object_get(answers, "channels"), i, item)
		keep_named(sets[CHANNELS], item);
	json_array_foreach(json_object_get(answers, "survives"), i, item)
		json_object_set(sets[FAILURES], field_text(item, "failure"), item);
	json_array_foreach(json_object_get(answers, "usage"), i, item)
		if (!*field_text(item, "vm"))
			json_object_set(sets[NODE_USE], look->node, item);
		else if (json_object_get(sets[VMS], field_text(item, "vm")))
			json_object_set(sets[VM_USE], field_text(item, "vm"), item);
}

/* ---- writing ---- */

static json_int_t as_number(const json_t *value)
{
	if (json_is_integer(value))
		return json_integer_value(value);
	if (json_is_array(value))
		return (json_int_t)json_array_size(value);
	return json_is_true(value) || json_string_length(value) || json_object_size(value);
}

static bool is_known(const struct family *family, const json_t *record)
{
	return !family->needs ||
	       (field_number(record, family->needs) && json_object_get(record, family->field));
}

static void write_family(struct exposition *out, const struct family *family, json_t *set)
{
	const char *label = label_of[family->records], *name;
	json_t *record;

	exposition_family(out, family->name, family->help);
	json_object_foreach(set, name, record) {
		json_int_t n = family->value ? family->value(record)
					     : as_number(json_object_get(record, family->field));

		if (n >= 0 && is_known(family, record))
			exposition_sample(out, label ? LABELS(label, name) : NULL, n, family->unit);
	}
}

static void write_up(struct exposition *out, bool up)
{
	exposition_family(out, "up", "1 if the daemon responds");
	exposition_sample(out, NULL, up, AS_IS);
}

static void write_own(struct exposition *out, const struct look *look, const json_t *tally)
{
	static const char *const waits[][2] = {
		{ "cpu", "cpu_wait_us" }, { "memory", "memory_wait_us" }, { "io", "io_wait_us" }
	};
	const char *version = field_text(json_object_get(look->status, "node"), "version");
	const json_t *cluster = json_object_get(look->status, "cluster");
	const json_t *use = json_object_get(look->sets[NODE_USE], look->node);

	exposition_family(out, "build_info", "The version of the daemon");
	exposition_sample(out, LABELS("node", look->node, "version", version), 1, AS_IS);
	exposition_family(out, "cluster_info", "The cluster that this node belongs to");
	exposition_sample(out, LABELS("name", field_text(cluster, "name"), "uuid",
				      field_text(cluster, "uuid")), 1, AS_IS);
	exposition_family(out, "leader", "1 if this node is the leader");
	exposition_sample(out, NULL, look->leads, AS_IS);
	exposition_family(out, "node_pressure_seconds_total",
			  "Time that processes waited for the resource");
	for (size_t i = 0; use && i < ARRAY_SIZE(waits); i++)
		exposition_sample(out, LABELS("node", look->node, "resource", waits[i][0]),
				  field_number(use, waits[i][1]), FROM_US);
	exposition_histogram(out, "failover_seconds",
			     "Time until a lost node's VM was running again",
			     json_object_get(tally, "failover"));
	exposition_histogram(out, "migration_pause_seconds", "Guest downtime during migration",
			     json_object_get(tally, "pause"));
}

static void write_states(struct exposition *out, const struct look *look)
{
	static const char *const of_nodes[] = { "new", "up", "daemon-down", "left", "lost", "off" };
	static const char *const of_vms[] = { "stopped", "starting", "running", "paused",
					      "stopping", "migrating", "saving", "saved",
					      "restoring", "failed", "unknown" };
	const char *name;
	json_t *record;

	exposition_family(out, "node_state", "1 for the state that the node is in");
	json_object_foreach(look->sets[NODES], name, record)
		for (size_t i = 0; i < ARRAY_SIZE(of_nodes); i++)
			exposition_sample(out, LABELS("node", name, "state", of_nodes[i]),
					  field_is(record, "state", of_nodes[i]), AS_IS);
	exposition_family(out, "vms", "VMs in each state");
	for (size_t i = 0; i < ARRAY_SIZE(of_vms); i++) {
		int n = 0;

		json_object_foreach(look->sets[ALL_VMS], name, record)
			n += field_is(record, "state", of_vms[i]);
		exposition_sample(out, LABELS("state", of_vms[i]), n, AS_IS);
	}
	exposition_family(out, "problems", "Problems that clusterctl status reports");
	exposition_sample(out, LABELS("severity", "warning"), look->warnings, AS_IS);
	exposition_sample(out, LABELS("severity", "critical"), look->criticals, AS_IS);
	exposition_family(out, "problems_acknowledged", "Those of them that are acknowledged");
	exposition_sample(out, LABELS("severity", "warning"), look->acknowledged, AS_IS);
}

static void write_fencing(struct exposition *out, const json_t *fences, const json_t *tally)
{
	json_t *fence, *value;
	const char *kind;
	size_t i, j;

	exposition_family(out, "incidents_open", "Open incidents");
	json_object_foreach(json_object_get(tally, "incidents_open"), kind, value)
		exposition_sample(out, LABELS("kind", kind), json_integer_value(value), AS_IS);
	exposition_family(out, "fence_tested_timestamp_seconds",
			  "Time of the last test; 0 if untested or failed");
	json_array_foreach(fences, i, fence)
		json_array_foreach(json_object_get(fence, "node_names"), j, value) {
			const json_t *target = json_array_get(json_object_get(fence, "targets"), j);

			if (json_string_length(value))
				exposition_sample(out, LABELS("device", field_text(fence, "name"),
							      "node", json_string_value(value)),
						  field_number(target, "tested_ms"), FROM_MS);
		}
}

char *metrics_text(const json_t *answers)
{
	const json_t *tally = json_object_get(answers, "tally");
	struct exposition out = { 0 };
	struct look look = { 0 };

	for (int i = 0; i < RECORDS_N; i++)
		look.sets[i] = json_object();
	read_answers(&look, answers);
	write_up(&out, true);
	write_own(&out, &look, tally);
	for (size_t i = 0; i < ARRAY_SIZE(families); i++)
		if (families[i].records < LEADERS || look.leads)
			write_family(&out, &families[i], look.sets[families[i].records]);
	if (look.leads) {
		write_states(&out, &look);
		write_fencing(&out, json_object_get(answers, "fences"), tally);
	}
	for (int i = 0; i < RECORDS_N; i++)
		json_decref(look.sets[i]);
	return buf_steal_str(&out.text);
}

char *metrics_text_down(void)
{
	struct exposition out = { 0 };

	write_up(&out, false);
	return buf_steal_str(&out.text);
}

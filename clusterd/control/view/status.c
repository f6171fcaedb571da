/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The status: what operators see first, of everything something. */
#include "config.h"

#include "clusterd/control/key_faults.h"
#include "clusterd/control/node_clocks.h"
#include "clusterd/control/node_faults.h"
#include "clusterd/control/survives/outage_view.h"
#include "clusterd/control/view/switch.h"
#include "clusterd/control/view/view.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/power_loss.h"
#include "clusterd/control/protection.h"
#include "clusterd/control/stuck.h"
#include "clusterd/control/view/backup.h"
#include "clusterd/control/view/disk_work.h"
#include "clusterd/control/view/network.h"
#include "clusterd/control/view/outside.h"
#include "clusterd/control/view/refused.h"
#include "clusterd/control/view/site.h"
#include "clusterd/control/view/test_boot.h"
#include "clusterd/control/vm_faults.h"
#include "clusterd/core/cluster/corosync_conf.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/network/vlan_proof.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/uplink.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/cluster.h"
#include "messages/network_proof.h"
#include "messages/vm.h"
#include "wire/json.h"

enum { LIST_MAX = 20, WARNINGS_MAX = 10, WORD_SIZE = 40 };

/* Totals over all VMs, gathered in one pass. */
struct status_vms {
	uint64_t protected, power_loss;
	json_t *phases, *states, *last_known, *unprotected, *backups, *sites;
	json_t *disks;
};

/* ---------------------------------------------------------------- the cluster */

static const struct view_field forced_fields[] = {
	{ "time_ms", NUMBER, "when" },
	{ "who", TEXT, "who forced the new cluster" },
	{ "node", TEXT, "the node on which it was forced" },
	{ "restore", BOOLEAN, "it was restored from a backup" },
	{ "before", TEXT, "the uuid of the old cluster" },
	{ "last", NUMBER, "the last entry of the old log" },
	{ "last_ms", NUMBER, "the time of that entry; 0: unknown" },
	{ "unheard", TEXTS, "old nodes that have neither joined nor been removed" },
	{ 0 },
};
static const struct view_table forced_table = { "Forced cluster", NULL, forced_fields };

static json_t *status_forced(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Forced *forced = state_cluster(state)->forced;
	json_t *json, *unheard;

	if (!forced || !forced->unheard)
		return json_null();
	json = json_object();
	unheard = json_array();
	view_set_number(json, "time_ms", forced->time_ms);
	view_set_text(json, "who", forced->who);
	view_set_text(json, "node", node_name(state, forced->node));
	view_set_bool(json, "restore", forced->restore);
	view_set_text(json, "before", forced->before);
	view_set_number(json, "last", forced->last);
	view_set_number(json, "last_ms", forced->last_ms);
	for (uint32_t id = 1; id <= 64; id++)
		if (node_is_unheard(state, id))
			json_array_append_new(unheard, view_text(node_name(state, id)));
	json_object_set_new(json, "unheard", unheard);
	return json;
}

static const struct view_field halt_fields[] = {
	{ "who", TEXT, "who stopped it" },
	{ "since_ms", NUMBER, "when" },
	{ "over", BOOLEAN, "all VMs are off, or cannot be stopped" },
	{ "save", BOOLEAN, "the memory of VMs is saved where that is possible" },
	{ "op", NUMBER, "the id of the operation" },
	{ "for_s", NUMBER, "its deadline, counted from `since_ms`; 0: none" },
	{ "booted", BOOLEAN, "a node has booted since" },
	{ "up", NUMBER, "the nodes that were up at that time, as a bitmask" },
	{ 0 },
};
static const struct view_table halt_table = { "Stopped cluster", &wire__halt__descriptor,
					      halt_fields };

static const struct view_field disarm_fields[] = {
	{ "who", TEXT, "who suspended it" },
	{ "reason", TEXT, "why" },
	{ "since_ms", NUMBER, "when" },
	{ "left_ms", NUMBER, "the time remaining" },
	{ 0 },
};
static const struct view_table disarm_table = { "Suspended fencing", NULL, disarm_fields };

static json_t *status_disarm(const struct view *view)
{
	const struct state *state = view->source->state;
	const Wire__Disarm *disarm = state_cluster(state)->disarm;
	uint64_t left_ms = disarm_left_ms(state, view->source->standing.clock_ms);
	json_t *json;

	if (!left_ms)
		return json_null();
	json = json_object();
	view_set_text(json, "who", disarm->who);
	view_set_text(json, "reason", disarm->reason);
	view_set_number(json, "since_ms", disarm->since_ms);
	view_set_number(json, "left_ms", left_ms);
	return json;
}

static json_t *status_balance_pause(const struct view *view)
{
	return view_balance_pause_json(view->source);
}

static const struct view_field ring_fields[] = {
	{ "version", NUMBER, "the latest version of corosync.conf" },
	{ "in_force", NUMBER, "the version that all nodes use" },
	{ "why", TEXT, "which nodes do not use the latest version, and why" },
	{ 0 },
};
static const struct view_table ring_table = { "corosync.conf", NULL, ring_fields };

static json_t *status_ring(const struct view *view)
{
	const Wire__Ring *ring = state_cluster(view->source->state)->ring;
	_cleanup_(freep) char *why = ring ? ring_why_not(view->source->state) : NULL;
	json_t *json;

	if (!ring)
		return json_null();
	json = json_object();
	view_set_number(json, "version", ring->version);
	view_set_number(json, "in_force", ring->in_force);
	view_set_text(json, "why", why);
	return json;
}

static json_t *status_feature(const struct view *view)
{
	return view_number(feature_level(view->source->state));
}

static json_t *status_feature_possible(const struct view *view)
{
	return view_number(feature_possible(view->source->state));
}

static json_t *status_migration_network(const struct view *view)
{
	return view_text(state_setting(view->source->state, SET_MIGRATION_NETWORK));
}

static const struct view_field cluster_fields[] = {
	{ "name", TEXT, "its name" },
	{ "uuid", TEXT, "its uuid" },
	{ "born_ms", NUMBER, "when it was created" },
	{ "feature_level", NUMBER, "its feature level", status_feature },
	{ "feature_possible", NUMBER, "the highest feature level that all nodes support",
	  status_feature_possible },
	{ "halt", OBJECT, "set while the cluster is stopped; else `null`", .of = &halt_table },
	{ "disarm", OBJECT, "set while fencing is suspended; else `null`", status_disarm,
	  &disarm_table },
	{ "balance_pause", OBJECT, "set while balancing is paused; else `null`",
	  status_balance_pause, &view_balance_pause },
	{ "ring", OBJECT,
	  "the rollout state of corosync.conf; `null`: administrators maintain that file "
	  "themselves",
	  status_ring, &ring_table },
	{ "forced", OBJECT,
	  "set after a new cluster was forced, until every old node has joined or been removed; "
	  "else `null`",
	  status_forced, &forced_table },
	{ "backup_keys", OBJECT, "the encryption of VM backups; `null`: it was never enabled",
	  .of = &view_backup_keys },
	{ "backup_policies", OBJECTS, "the backup schedules by tag, oldest first",
	  .of = &view_backup_policy },
	{ "migration_network", TEXT, "the setting `migration.network`", status_migration_network },
	{ 0 },
};
static const struct view_table cluster_table = { "Cluster", &wire__cluster__descriptor,
						 cluster_fields };

static json_t *status_cluster(const struct view *view)
{
	return view_part(&cluster_table, view, state_cluster(view->source->state));
}

/* ---------------------------------------------------------------- this node */

static const struct view_field self_fields[] = {
	{ "id", NUMBER, "its id" },
	{ "name", TEXT, "its name; if it was removed, its former one" },
	{ "version", TEXT, "the version of its clusterd" },
	{ 0 },
};
static const struct view_table self_table = { "Answering node", NULL, self_fields };

static json_t *status_node(const struct view *view)
{
	json_t *json = json_object();

	view_set_number(json, "id", view->source->node);
	view_set_text(json, "name", view->source->standing.name);
	view_set_text(json, "version", PACKAGE_VERSION);
	return json;
}

static const struct view_field standing_fields[] = {
	{ "open", BOOLEAN, "the node is a member, and there is a quorum" },
	{ "why_not", TEXT, "if not, why, and what to do" },
	{ "leader", NUMBER, "the id of the leader; 0: none" },
	{ "leader_name", TEXT, "the leader's name" },
	{ "epoch", NUMBER, "the current epoch" },
	{ "index", NUMBER, "the last log entry that the node has applied" },
	{ "committed", NUMBER, "the last log entry that is committed" },
	{ "agent_ok", BOOLEAN, "libvirt answers on the node" },
	{ "disputed", TEXT, "a warning if the records differ between nodes" },
	{ "stalled", TEXT, "a warning if Corosync delivers no messages to the node" },
	{ "outside", TEXT, "an explanation if the node is not in the cluster" },
	{ "lease", TEXT,
	  "with `fence.self` and without quorum: whether the node's VMs are still running or were "
	  "killed" },
	{ 0 },
};
static const struct view_table standing_table = { "Standing", NULL, standing_fields };

static json_t *status_standing(const struct view *view)
{
	const struct core_standing *standing = &view->source->standing;
	json_t *json = json_object();

	view_set_bool(json, "open", standing->open);
	view_set_text(json, "why_not", standing->why_not);
	view_set_number(json, "leader", standing->leader);
	view_set_text(json, "leader_name", derived_name(view->source->state, standing->leader));
	view_set_number(json, "epoch", standing->epoch);
	view_set_number(json, "index", standing->index);
	view_set_number(json, "committed", standing->committed);
	view_set_bool(json, "agent_ok", standing->agent_ok);
	view_set_text(json, "disputed", standing->disputed);
	view_set_text(json, "stalled", standing->stalled);
	view_set_text(json, "outside", standing->outside);
	view_set_text(json, "lease", standing->lease);
	return json;
}

static const struct view_field quorum_fields[] = {
	{ "have", BOOLEAN, "enough voters are present" },
	{ "present", NUMBER, "how many voters are present" },
	{ "needed", NUMBER, "how many are needed" },
	{ "voters", NUMBERS, "the ids of all voters" },
	{ "disk_witness", TEXT, "the volume that is in force as the disk witness; else `\"\"`" },
	{ "weak", TEXT,
	  "a warning, with cause and remedy, if neither of two nodes could continue alone, or only "
	  "one node votes" },
	{ 0 },
};
static const struct view_table quorum_table = { "Quorum", NULL, quorum_fields };

static json_t *status_quorum(const struct view *view)
{
	const struct core_standing *standing = &view->source->standing;
	const Wire__Cluster *cluster = state_cluster(view->source->state);
	const Wire__Volume *witness = witness_in_force(view->source->state);
	json_t *json = json_object(), *voters = json_array();
	uint64_t members = standing->members & ~standing->left_out;
	size_t present = 0, n = cluster ? cluster->n_voters : 0;
	size_t needed = standing->alone ? 1 : n / 2 + 1;
	char weak[JUDGE_WHY_SIZE];

	for (size_t i = 0; i < n; i++) {
		json_array_append_new(voters, view_number(cluster->voters[i]));
		present += members >> (cluster->voters[i] - 1) & 1;
	}
	protect_voters(view->source, weak, sizeof(weak));
	view_set_bool(json, "have", n > 0 && present >= needed);
	view_set_number(json, "present", present);
	view_set_number(json, "needed", needed);
	json_object_set_new(json, "voters", voters);
	view_set_text(json, "disk_witness", witness ? witness->name : "");
	view_set_text(json, "weak", weak);
	return json;
}

/* ---------------------------------------------------------------- nodes and VMs */

/* All records of a table, as far as the status has them. */
static json_t *status_records(const struct view *view, uint32_t table, const struct view_table *of)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, table); i++)
		json_array_append_new(list, view_part(of, view, state_at(state, table, i)));
	return list;
}

static json_t *status_nodes(const struct view *view)
{
	return status_records(view, WIRE__TABLE__TABLE_NODE, &view_node_brief);
}

static void status_count_word(json_t *counts, const char *word)
{
	view_set_number(counts, word,
			(uint64_t)json_integer_value(json_object_get(counts, word)) + 1);
}

static void status_list_vm(const struct view_source *source, const Wire__Vm *vm,
			   struct status_vms *vms)
{
	if (json_array_size(vms->backups) < LIST_MAX)
		view_backup_list_overdue(source, vm, vms->backups);
	if (json_array_size(vms->disks) < LIST_MAX)
		view_disk_work_list_stalled(source, vm, vms->disks);
	if (json_array_size(vms->sites) < LIST_MAX)
		view_site_list_vm(source, vm, vms->sites);
}

static void status_count_vm(const struct view_source *source, const Wire__Vm *vm,
			    struct status_vms *vms)
{
	char word[WORD_SIZE], why[JUDGE_WHY_SIZE];
	const char *phase =
		wire_enum_word(&wire__vm__phase__descriptor, (int)vm->phase, word, sizeof(word));
	enum protection protection = protect_judge(source, vm, why, sizeof(why));

	status_count_word(vms->phases, phase ? phase : "unknown");
	status_count_word(vms->states, derived_vm_state(source, vm));
	if (!derived_knows(source))
		status_count_word(vms->last_known, derived_vm_last_known(source, vm));
	if (protection == NOT_PROTECTED && json_array_size(vms->unprotected) < LIST_MAX)
		json_array_append_new(vms->unprotected,
				      json_pack("{s:s, s:s}", "name", vm->name, "reason", why));
	status_list_vm(source, vm, vms);
	if (protection != PROTECTED)
		return;
	vms->protected ++;
	vms->power_loss += power_loss_is_covered(source, vm, why, sizeof(why));
}

static const struct view_field vms_fields[] = {
	{ "total", NUMBER, "the total number of VMs" },
	{ "protected", NUMBER, "how many are protected" },
	{ "power_loss", NUMBER,
	  "how many are protected even if their node loses power together with its BMC" },
	{ "states", OBJECT, "how many are in each `state`" },
	{ "last_known", OBJECT,
	  "without quorum, how many were last known to be in each state; else `{}`" },
	{ "phases", OBJECT, "how many are in each `phase`" },
	{ 0 },
};
static const struct view_table vms_table = { "Number of VMs", NULL, vms_fields };

static json_t *status_vms(const struct view *view)
{
	const struct status_vms *vms = view->record;
	json_t *json = json_object();

	view_set_number(json, "total", state_count(view->source->state, WIRE__TABLE__TABLE_VM));
	view_set_number(json, "protected", vms->protected);
	view_set_number(json, "power_loss", vms->power_loss);
	json_object_set_new(json, "states", vms->states);
	json_object_set_new(json, "last_known", vms->last_known);
	json_object_set_new(json, "phases", vms->phases);
	return json;
}

static const struct view_field unprotected_fields[] = {
	{ "name", TEXT, "the VM" },
	{ "reason", TEXT, "what is missing" },
	{ 0 },
};
static const struct view_table unprotected_table = { "Unprotected VM", NULL, unprotected_fields };

static json_t *status_unprotected(const struct view *view)
{
	const struct status_vms *vms = view->record;

	return vms->unprotected;
}

static json_t *status_disks(const struct view *view)
{
	const struct status_vms *vms = view->record;

	return vms->disks;
}

static json_t *status_backups(const struct view *view)
{
	const struct status_vms *vms = view->record;

	return vms->backups;
}

static json_t *status_sites(const struct view *view)
{
	const struct status_vms *vms = view->record;

	return vms->sites;
}

/* ---------------------------------------------------------------- status */

/* Without quorum the records say nothing about headroom. */
static json_t *status_room(const struct view *view)
{
	const struct view_source *source = view->source;
	char why[WIRE_TEXT_MAX] = "";

	if (derived_knows(source))
		protect_room(source, why, sizeof(why));
	return view_text(why);
}

static json_t *status_power_loss(const struct view *view)
{
	char why[JUDGE_WHY_SIZE];

	power_loss_advise(view->source, why, sizeof(why));
	return view_text(why);
}

static json_t *status_operations(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *operation = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (operation->outcome == WIRE__OPERATION__OUTCOME__RUNNING &&
		    json_array_size(list) < LIST_MAX)
			json_array_append_new(list, view_part(&view_operation, view, operation));
	}
	return list;
}

static json_t *status_warnings(const struct view *view)
{
	const struct state *state = view->source->state;
	size_t i = state_count(state, WIRE__TABLE__TABLE_EVENT);
	json_t *list = json_array();

	while (i > 0 && json_array_size(list) < WARNINGS_MAX) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, --i);

		if (event->severity != WIRE__EVENT__SEVERITY__INFO)
			json_array_insert_new(list, 0, view_part(&view_event, view, event));
	}
	return list;
}

static const struct view_field acknowledgement_fields[] = {
	{ "problem", TEXT, "the `id` of the problem" },
	{ "who", TEXT, "who acknowledged it" },
	{ "time_ms", NUMBER, "when" },
	{ "reason", TEXT, "the reason given; `\"\"`: none" },
	{ 0 },
};
static const struct view_table acknowledgement_table = { "Acknowledgement",
							 &wire__acknowledgement__descriptor,
							 acknowledgement_fields };

static json_t *status_acknowledged(const struct view *view)
{
	json_t *list = json_array();

	for (int i = 0; i < OUTSIDE_ACKNOWLEDGEMENTS_MAX; i++) {
		const Wire__Acknowledgement *one = outside_acknowledgement(view->source->state, i);

		if (one)
			json_array_append_new(list, view_part(&acknowledgement_table, view, one));
	}
	return list;
}

static const char *lost_bridge(const struct state *state, const Wire__Node *node)
{
	const char *bridge = NULL;

	if (node->state != WIRE__NODE__STATE__UP || !node->facts ||
	    !node->facts->n_unlinked_bridges)
		return NULL;
	for (size_t i = 0; !bridge && i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		bridge = uplink_lost(state_at(state, WIRE__TABLE__TABLE_VM, i), node);
	return bridge;
}

static json_t *status_uplinks(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const char *bridge = lost_bridge(state, node);
		_cleanup_(freep) char *reason = NULL;

		if (!bridge)
			continue;
		reason = mem_printf(MSG_VM_UPLINK_LOST, bridge, node->name);
		json_array_append_new(list,
				      json_pack("{s:s,s:s}", "name", node->name, "reason", reason));
	}
	return list;
}

/* One problem for each node, with its first few faults. */
/* Such VMs are not moved by themselves, because their network may only lose large frames. */
static void name_cut_off_vms(const struct state *state, const Wire__Node *node, struct buf *reason)
{
	enum { NAMES_MAX = 5 };
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->owner == node->id && uplink_broken(state, vm, node) && n++ < NAMES_MAX)
			buf_printf(&names, "%s%s", names.len ? ", " : "", vm->name);
	}
	if (n > NAMES_MAX)
		buf_printf(&names, MSG_CLUSTER_AND_MORE, n - NAMES_MAX);
	if (n)
		buf_printf(reason, MSG_PROOF_AFFECTS, buf_str(&names), node->name);
}

static json_t *status_networks(const struct view *view)
{
	const struct state *state = view->source->state;
	json_t *list = json_array();

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		_cleanup_(buf_free) struct buf reason = { 0 };

		vlan_proof_explain_node(state, node, &reason);
		if (reason.len)
			name_cut_off_vms(state, node, &reason);
		if (reason.len)
			json_array_append_new(list, json_pack("{s:s,s:s}", "name", node->name,
							      "reason", buf_str(&reason)));
	}
	return list;
}

static const struct view_field stuck_fields[] = {
	{ "name", TEXT, "the VM, node or volume" },
	{ "reason", TEXT, "what it waits for, and what helps" },
	{ "critical", BOOLEAN, "it is a VM that should run, and may be paused meanwhile" },
	{ 0 },
};
static const struct view_table stuck_table = { "Stuck work", NULL, stuck_fields };

static json_t *status_stuck(const struct view *view)
{
	return stuck_list(view->source);
}

static json_t *status_soak(const struct view *view)
{
	const Wire__Cluster *cluster = state_cluster(view->source->state);

	return view_part(&view_soak, view, cluster ? cluster->soak : NULL);
}

static json_t *status_maintenance(const struct view *view)
{
	return view_part(&view_maintenance, view, maintenance_of(view->source->state));
}

static const struct view_field status_fields[] = {
	VIEW_AS_OF,
	{ "cluster", OBJECT, "the cluster; `null` until the node has found one", status_cluster,
	  &cluster_table },
	{ "node", OBJECT, "the node that answers", status_node, &self_table },
	{ "standing", OBJECT, "that node's membership state", status_standing, &standing_table },
	{ "quorum", OBJECT, "the voters and the quorum", status_quorum, &quorum_table },
	{ "nodes", OBJECTS, "all nodes", status_nodes, &view_node_brief },
	{ "vms", OBJECT, "how many VMs there are", status_vms, &vms_table },
	{ "unprotected", OBJECTS, "VMs that should be protected but are not, at most 20",
	  status_unprotected, &unprotected_table },
	{ "overdue_backups", OBJECTS,
	  "VMs without a good backup for twice their interval, or whose backups keep failing or "
	  "lack a disk, at most 20", status_backups, &unprotected_table },
	{ "stalled_disks", OBJECTS, "VMs with a stalled snapshot or disk move, at most 20",
	  status_disks, &unprotected_table },
	{ "cluster_backup", OBJECT, "the backup of the cluster's records and keys",
	  view_cluster_backup, &view_cluster_backup_table },
	{ "site_problems", OBJECTS,
	  "unreachable peers and VMs with replication problems, at most 20",
	  status_sites, &unprotected_table },
	{ "channel_problems", OBJECTS, "notification channels that have been failing for an hour",
	  view_channel_problems, &unprotected_table },
	{ "uplink_problems", OBJECTS, "nodes on which a bridge used by VMs has no uplink",
	  status_uplinks, &unprotected_table },
	{ "switch_problems", OBJECTS,
	  "switches that a node could not build, or whose change has stopped",
	  view_switch_problems, &unprotected_table },
	{ "network_problems", OBJECTS, "nodes that do not reach the others on a network",
	  status_networks, &unprotected_table },
	{ "hardware_problems", OBJECTS, "nodes that are degraded by failing hardware",
	  node_faults_of_hardware, &unprotected_table },
	{ "lost_volumes", OBJECTS,
	  "volumes that a node has lost while its VMs need them or it keeps locks, at most 20",
	  node_faults_of_volumes, &unprotected_table },
	{ "late_vms", OBJECTS, "VMs that would miss their `back` if their node failed, at most 20",
	  outage_view_late_vms, &unprotected_table },
	{ "failed_rehearsals", OBJECTS,
	  "VMs that did not come up in their last rehearsal, at most 20",
	  view_test_boot_problems, &unprotected_table },
	{ "file_problems", OBJECTS, "VMs for which a required file is missing, at most 20",
	  vm_faults_of_files, &unprotected_table },
	{ "rule_problems", OBJECTS,
	  "one VM for each violated `apart` or `together` rule, at most 20",
	  vm_faults_of_rules, &unprotected_table },
	{ "tuning_problems", OBJECTS,
	  "VMs that share pinned CPUs, or whose MTU is too large for their bridge, at most 20",
	  vm_faults_of_tuning, &unprotected_table },
	{ "unfinished_networks", OBJECTS,
	  "networks with cards that are still on their former VLAN or switch, at most 20",
	  view_unfinished_networks, &unprotected_table },
	{ "clock_problems", OBJECTS, "nodes whose clocks differ from those of other nodes",
	  node_clocks_problems, &unprotected_table },
	{ "key_problems", OBJECTS, "certificates and keys that expire, and a rekey that is stuck",
	  key_faults_list, &unprotected_table },
	{ "expiries", OBJECTS, "the earliest expiry of each kind of certificate or key",
	  key_faults_expiries, &view_expiry },
	{ "stuck", OBJECTS, "VMs, nodes and volumes on which work has stalled, at most 20",
	  status_stuck, &stuck_table },
	{ "refused", OBJECTS, "the requests for the cluster that its present work stands against",
	  view_cluster_refused, &view_refused_table },
	{ "maintenance", OBJECT, "the last maintenance; `null`: none", status_maintenance,
	  &view_maintenance },
	{ "soak", OBJECT, "the last run of `clusterctl validate guests`; `null`: none", status_soak,
	  &view_soak },
	{ "room", TEXT,
	  "a warning that names the VM and the remedy, if a VM would not fit anywhere after a node "
	  "fails (or `placement.losses` nodes). Always `\"\"` with `placement.admission=off`",
	  status_room },
	{ "power_loss", TEXT,
	  "a warning, with a remedy, if a server can be fenced only by its own BMC, which a power "
	  "failure would disable",
	  status_power_loss },
	{ "operations", OBJECTS, "operations in progress, at most 20", status_operations,
	  &view_operation },
	{ "warnings", OBJECTS,
	  "the last 10 events with the severity `warning` or `error`, oldest first",
	  status_warnings, &view_event },
	{ "acknowledged", OBJECTS, "the acknowledged warnings, at most 32", status_acknowledged,
	  &acknowledgement_table },
	{ 0 },
};
const struct view_table view_status_table = { "Status", NULL, status_fields };

json_t *view_status(const struct view_source *source)
{
	struct status_vms vms = { .phases = json_object(),
				  .states = json_object(),
				  .last_known = json_object(),
				  .unprotected = json_array(),
				  .backups = json_array(),
				  .disks = json_array(),
				  .sites = json_array() };

	view_site_list_peers(source, vms.sites);
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++)
		status_count_vm(source, state_at(source->state, WIRE__TABLE__TABLE_VM, i), &vms);
	return view_make(&view_status_table, source, &vms);
}

static const struct view_field watched_fields[] = {
	{ "current" }, { "as_of_ms" }, { "cluster" }, { "node" }, { "standing" }, { "quorum" },
	{ "room" }, { "cluster_backup" }, { "overdue_backups" }, { "site_problems" },
	{ "stalled_disks" },
	{ "channel_problems" }, { "uplink_problems" }, { "maintenance" }, { "soak" },
	{ "network_problems" },
	{ "file_problems" }, { "rule_problems" }, { "tuning_problems" }, { "stuck" },
	{ "clock_problems" }, { "switch_problems" }, { "unfinished_networks" },
	{ "hardware_problems" }, { "lost_volumes" }, { "late_vms" }, { "failed_rehearsals" },
	{ "key_problems" }, { "expiries" }, { "refused" }, { "acknowledged" },
	{ 0 },
};
const struct view_table view_status_watched = { "Brief status", NULL, watched_fields,
						.like = &view_status_table };

json_t *view_status_brief(const struct view_source *source)
{
	struct status_vms vms = { .backups = json_array(), .sites = json_array(),
				  .disks = json_array() };

	view_site_list_peers(source, vms.sites);
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++)
		status_list_vm(source, state_at(source->state, WIRE__TABLE__TABLE_VM, i), &vms);
	return view_make(&view_status_watched, source, &vms);
}

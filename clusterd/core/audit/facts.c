/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/audit/facts.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/audit/vm_history.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/record.h"
#include "wire/json.h"
#include "wire/limits.h"

/* The form says what a number or a byte string in a record stands for. */
enum form { AS_IS, NODE, VM, VOLUME, SWITCH, SECONDS, MILLISECONDS, PERCENT, BYTES, SEALED };

struct fact_row {
	const char *key;	/* NULL ends the table */
	const char *path;	/* of the field, with dots; NULL: the same as the key */
	enum form form;
	const char *words[2];	/* of a flag that is off and on; none: no and yes */
};
#define NEGATED .words = { "yes", "no" }

static const struct fact_row vm_rows[] = {
	{ "name" }, { "priority" }, { "ha", "no_ha", NEGATED }, { "managed", "unmanaged", NEGATED },
	{ "template", "is_template" }, { "balance", "no_balance", NEGATED },
	{ "back", "back_s", SECONDS }, { "max_cpu_wait", NULL, PERCENT },
	{ "max_memory_wait", NULL, PERCENT }, { "protect_network", "no_protect_network", NEGATED },
	{ "drain" }, { "owners", "possible_owners", NODE }, { "prefer", "preferred_owners", NODE },
	{ "stop_timeout", "stop_timeout_s", SECONDS },
	{ "os", "is_windows", .words = { "other", "windows" } },
	{ "on_guest_shutdown", "restart_on_shutdown", .words = { "stop", "restart" } },
	{ "on_hang" }, { "hang_timeout", "hang_timeout_s", SECONDS }, { "cold_start_on_lost_save" },
	{ "cpu" }, { "max_blackout", "max_blackout_ms", MILLISECONDS },
	{ "max_move", "max_move_s", SECONDS }, { "quick_if_needed" }, { "postcopy_if_needed" },
	{ "max_slowdown" }, { "max_slowdown_time", "max_slowdown_s", SECONDS },
	{ "apart" }, { "spread" }, { "together" }, { "near" }, { "after", NULL, VM }, { "ready" },
	{ "tags" }, { "notes" }, { "backup", "backup.schedule" },
	{ "backup_to", "backup.store", VOLUME }, { "backup_keep", "backup.keep" },
	{ "backup_skip", "backup.skip" }, { "yield", "yields" },
	{ 0 },
};
static const struct fact_row replica_rows[] = {
	{ "every", "every_s", SECONDS }, { "keep" }, { "volume" }, { "bridges" }, { "paused" },
	{ 0 },
};
static const struct fact_row node_rows[] = {
	{ "address" }, { "link", "ring_links" }, { "next link", "new_links" },
	{ "domain", "failure_domain" }, { "witness" }, { "vote", "no_vote", NEGATED },
	{ "placement", "drained", NEGATED }, { "gone" }, { "web" }, { "ignore_hardware" },
	{ 0 },
};
static const struct fact_row volume_rows[] = {
	{ "driver" }, { "path", "target" }, { "source" }, { "device", "wwid" },
	{ "nodes", NULL, NODE }, { "declared_shared" }, { "for_backups" }, { "mark" },
	{ "array_failover", "array_failover_s", SECONDS }, { "iscsi", "iscsi.target" },
	{ "lun", "iscsi.lun" }, { "user", "iscsi.user" }, { "password", "iscsi.secret", SEALED },
	{ "on_loss", "fence_on_loss", .words = { "wait", "fence" } },
	{ 0 },
};
static const struct fact_row fence_rows[] = {
	{ "agent" }, { "timeout", "timeout_s", SECONDS }, { "secrets", "secret", SEALED }, { 0 },
};
static const struct fact_row channel_rows[] = { { "secrets", "secret", SEALED }, { 0 } };
static const struct fact_row key_rows[] = { { "role" }, { 0 } };
static const struct fact_row cluster_rows[] = {
	{ "feature level", "feature_level" }, { "disk witness", "disk_witness.chosen", VOLUME },
	{ "backup encryption", "backup_keys.encrypts" }, { "token", "ring.token_ms", MILLISECONDS },
	{ 0 },
};
static const struct fact_row policy_rows[] = {
	{ "schedule" }, { "store", NULL, VOLUME }, { "keep" }, { 0 },
};
static const struct fact_row peer_rows[] = {
	{ "addresses" }, { "port" }, { "key" }, { "new key", "new_key" }, { "vault" },
	{ "store", NULL, VOLUME }, { "room", "room_bytes", BYTES },
	{ 0 },
};
static const struct fact_row switch_rows[] = {
	{ "bridge" }, { "uplinks", "build.uplinks" }, { "bond", "build.bond" },
	{ "mtu", "build.mtu" },
	{ 0 },
};
static const struct fact_row network_rows[] = {
	{ "switch", "switch_id", SWITCH }, { "vlan" }, { "proof", "no_proof", NEGATED }, { 0 },
};

struct listing {
	const struct state *state;
	struct audit_facts *facts;
	const Wire__Cluster *cluster;	/* the record, if it is that */
	char object[WIRE_STRING_MAX + 1];
};

/* ---------------------------------------------------------------- values */

static const char *switch_name_in(const Wire__Cluster *cluster, uint64_t id)
{
	for (size_t i = 0; cluster && i < cluster->n_switches; i++)
		if (cluster->switches[i]->id == id)
			return cluster->switches[i]->name;
	return "a removed switch";
}

static void say_number(const struct listing *listing, enum form form, uint64_t number,
		       struct buf *out)
{
	const struct state *state = listing->state;
	const Wire__Volume *volume = state_get(state, WIRE__TABLE__TABLE_VOLUME, number);
	const Wire__Vm *vm = state_vm(state, number);

	if (form == NODE)
		buf_append_str(out, node_name(state, (uint32_t)number));
	else if (form == VM)
		buf_append_str(out, (vm ? vm->name : vm_history_name_of_removed(state, number))
					    ?: "a removed VM");
	else if (form == VOLUME)
		buf_append_str(out, volume ? volume->name : "a removed volume");
	else if (form == SWITCH)
		buf_append_str(out, switch_name_in(listing->cluster, number));
	else
		buf_printf(out, "%" PRIu64 "%s", number,
			   form == SECONDS	  ? "s"
			   : form == MILLISECONDS ? "ms"
			   : form == PERCENT	  ? "%"
			   : form == BYTES	  ? " bytes"
						  : "");
}

/* Appends one value of a field, and returns whether it is the default. */
static bool say_value(const struct listing *listing, const struct fact_row *row,
		      const ProtobufCFieldDescriptor *field, const void *values, size_t i,
		      struct buf *out)
{
	const ProtobufCBinaryData *sealed = values;
	char word[WIRE_NAME_MAX + 1];
	uint64_t number;

	switch (field->type) {
	case PROTOBUF_C_TYPE_STRING:
		buf_append_str(out, ((char *const *)values)[i]);
		return !out->len;
	case PROTOBUF_C_TYPE_BYTES:
		if (sealed->len)
			buf_printf(out, "%" PRIx64, digest_bytes(sealed->data, sealed->len));
		return !sealed->len;
	case PROTOBUF_C_TYPE_BOOL:
		number = *(const protobuf_c_boolean *)values != 0;
		buf_append_str(out, row->words[number] ?: number ? "yes" : "no");
		return !number;
	case PROTOBUF_C_TYPE_ENUM:
		buf_append_str(out, wire_enum_word(field->descriptor, *(const int *)values, word,
						   sizeof(word)) ?: "?");
		return !*(const int *)values;
	default:
		number = field->type == PROTOBUF_C_TYPE_UINT64 ? ((const uint64_t *)values)[i]
							       : ((const uint32_t *)values)[i];
		if (number)
			say_number(listing, row->form, number, out);
		return !number;
	}
}

/* ---------------------------------------------------------------- facts */

static struct audit_fact *add_fact(struct listing *listing, const char *key, const char *value)
{
	struct audit_facts *facts = listing->facts;

	facts->items = mem_resize(facts->items, facts->n + 1, sizeof(*facts->items));
	facts->items[facts->n] = (struct audit_fact){ mem_strdup(listing->object), mem_strdup(key),
						      mem_strdup(value), !*value };
	return &facts->items[facts->n++];
}

static void add_row_fact(struct listing *listing, const struct fact_row *row,
			 const ProtobufCMessage *record)
{
	_cleanup_(freep) char *path = mem_strdup(row->path ?: row->key);
	_cleanup_(buf_free) struct buf value = { 0 };
	const ProtobufCFieldDescriptor *field;
	struct audit_fact *fact;
	bool is_default = true;
	const void *values;
	char *rest = path;
	size_t n = 1;

	for (;;) {
		field = protobuf_c_message_descriptor_get_field_by_name(record->descriptor,
									strsep(&rest, "."));
		assert(field);
		values = (const char *)record + field->offset;
		if (!rest)
			break;
		record = *(const ProtobufCMessage *const *)values;
		if (!record)
			return;
	}
	if (field->label == PROTOBUF_C_LABEL_REPEATED) {
		memcpy(&n, (const char *)record + field->quantifier_offset, sizeof(n));
		values = *(const void *const *)values;
	}
	for (size_t i = 0; i < n; i++) {
		buf_append_str(&value, i ? "," : "");
		is_default &= say_value(listing, row, field, values, i, &value);
	}
	fact = add_fact(listing, row->key, buf_str(&value));
	fact->is_default = is_default;
	fact->is_secret = row->form == SEALED;
}

/* The facts that follow are of that object; without a kind, of the record's own subject. */
static void add_object(struct listing *listing, const char *kind, const char *name,
		       const struct fact_row *rows, const void *record)
{
	record_linef(listing->object, sizeof(listing->object), "%s%s%s", kind, *name ? " " : "",
		     name);
	for (; rows->key; rows++)
		add_row_fact(listing, rows, record);
}

static void add_params(struct listing *listing, Wire__Param *const *params, size_t n,
		       bool are_secret)
{
	for (size_t i = 0; i < n; i++)
		add_fact(listing, params[i]->key, params[i]->value)->is_secret = are_secret;
}

static void add_texts(struct listing *listing, const char *key, char *const *texts, size_t n)
{
	_cleanup_(buf_free) struct buf value = { 0 };

	for (size_t i = 0; i < n; i++)
		buf_printf(&value, "%s%s", i ? "," : "", texts[i]);
	add_fact(listing, key, buf_str(&value));
}

/* ---------------------------------------------------------------- records */

static void list_vm(struct listing *listing, const Wire__Vm *vm)
{
	add_object(listing, "", "", vm_rows, vm);
	for (size_t i = 0; vm->site && i < vm->site->n_replicas; i++)
		add_object(listing, "replica at",
			   site_peer_name(listing->state, vm->site->replicas[i]), replica_rows,
			   vm->site->replicas[i]);
}

static void list_node(struct listing *listing, const Wire__Node *node)
{
	add_object(listing, "", "", node_rows, node);
	for (size_t i = 0; i < node->n_switches; i++) {
		const Wire__NodeSwitch *own = node->switches[i];
		const char *name = switch_name_in(state_cluster(listing->state), own->switch_id);
		_cleanup_(freep) char *key = mem_printf("uplinks of %s", name);

		add_texts(listing, key, own->uplinks, own->n_uplinks);
	}
}

/* An owner and portals take effect later, but are the user's choice as soon as they are wanted. */
static void list_volume(struct listing *listing, const Wire__Volume *volume)
{
	static const char *const wants[] = { "online", "offline", "maintenance" };
	uint32_t owner = volume->next ?: volume->owner;
	size_t want = volume->want;

	add_object(listing, "volume", volume->name, volume_rows, volume);
	add_fact(listing, "want", want < ARRAY_SIZE(wants) ? wants[want] : "?")->is_default = !want;
	add_fact(listing, "owner", owner ? node_name(listing->state, owner) : "");
	if (volume->trial && volume->trial->n_portals)
		add_texts(listing, "portals", volume->trial->portals, volume->trial->n_portals);
	else if (volume->iscsi)
		add_texts(listing, "portals", volume->iscsi->portals, volume->iscsi->n_portals);
}

static void list_fence(struct listing *listing, const Wire__Fence *fence)
{
	_cleanup_(buf_free) struct buf nodes = { 0 };

	add_object(listing, "fence device", fence->name, fence_rows, fence);
	add_params(listing, fence->params, fence->n_params, false);
	for (size_t i = 0; i < fence->n_targets; i++)
		buf_printf(&nodes, "%s%s%s%s", i ? "," : "",
			   node_name(listing->state, fence->targets[i]->node),
			   *fence->targets[i]->plug ? ":" : "", fence->targets[i]->plug);
	add_fact(listing, "nodes", buf_str(&nodes));
}

static void list_cluster(struct listing *listing, const Wire__Cluster *cluster)
{
	listing->cluster = cluster;
	add_object(listing, "", "", cluster_rows, cluster);
	for (size_t i = 0; i < cluster->n_backup_policies; i++)
		add_object(listing, "backup policy", cluster->backup_policies[i]->tag, policy_rows,
			   cluster->backup_policies[i]);
	for (size_t i = 0; i < cluster->n_peers; i++)
		add_object(listing, "peer", cluster->peers[i]->name, peer_rows, cluster->peers[i]);
	for (size_t i = 0; i < cluster->n_switches; i++)
		add_object(listing, "switch", cluster->switches[i]->name, switch_rows,
			   cluster->switches[i]);
	for (size_t i = 0; i < cluster->n_networks; i++)
		add_object(listing, "network", cluster->networks[i]->name, network_rows,
			   cluster->networks[i]);
}

/* A setting without a record has its default, which is named, too. */
static void list_setting(struct listing *listing, uint64_t id, const Wire__Setting *record)
{
	const struct setting *setting = id <= settings_n ? &settings[id - 1] : NULL;

	if (setting && setting->kind != SETTING_INTERNAL)
		add_fact(listing, setting->name, record ? record->value : setting->value);
	if (record && record->key)
		add_object(listing, "key", record->key->name, key_rows, record->key);
	if (record && record->channel) {
		add_object(listing, "channel", record->channel->name, channel_rows,
			   record->channel);
		/* Readers see events, and an address is often all that it takes to send to it. */
		add_params(listing, record->channel->params, record->channel->n_params, true);
	}
}

bool audit_table_has_facts(uint32_t table, uint64_t id)
{
	return table == WIRE__TABLE__TABLE_VM || table == WIRE__TABLE__TABLE_NODE ||
	       table == WIRE__TABLE__TABLE_VOLUME || table == WIRE__TABLE__TABLE_FENCE ||
	       table == WIRE__TABLE__TABLE_CLUSTER ||
	       (table == WIRE__TABLE__TABLE_SETTING && id < STATE_HISTORIES);
}

void audit_facts_add(const struct state *state, uint32_t table, uint64_t id, const void *record,
		     struct audit_facts *facts)
{
	struct listing listing = { state, facts };

	if (table == WIRE__TABLE__TABLE_SETTING)
		list_setting(&listing, id, record);
	else if (record && table == WIRE__TABLE__TABLE_VM)
		list_vm(&listing, record);
	else if (record && table == WIRE__TABLE__TABLE_NODE)
		list_node(&listing, record);
	else if (record && table == WIRE__TABLE__TABLE_VOLUME)
		list_volume(&listing, record);
	else if (record && table == WIRE__TABLE__TABLE_FENCE)
		list_fence(&listing, record);
	else if (record && table == WIRE__TABLE__TABLE_CLUSTER)
		list_cluster(&listing, record);
}

void audit_facts_free(struct audit_facts *facts)
{
	for (size_t i = 0; i < facts->n; i++) {
		free(facts->items[i].object);
		free(facts->items[i].key);
		free(facts->items[i].value);
	}
	free(facts->items);
	*facts = (struct audit_facts){ 0 };
}

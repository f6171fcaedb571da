/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of state.h that read records. */
#include "clusterd/core/state/state_private.h"

const ProtobufCMessageDescriptor *state_table_descriptor(uint32_t table)
{
	static const ProtobufCMessageDescriptor *const of[TABLES] = {
		[WIRE__TABLE__TABLE_CLUSTER] = &wire__cluster__descriptor,
		[WIRE__TABLE__TABLE_SETTING] = &wire__setting__descriptor,
		[WIRE__TABLE__TABLE_NODE] = &wire__node__descriptor,
		[WIRE__TABLE__TABLE_VM] = &wire__vm__descriptor,
		[WIRE__TABLE__TABLE_FENCE] = &wire__fence__descriptor,
		[WIRE__TABLE__TABLE_VOLUME] = &wire__volume__descriptor,
		[WIRE__TABLE__TABLE_OPERATION] = &wire__operation__descriptor,
		[WIRE__TABLE__TABLE_EVENT] = &wire__event__descriptor,
		[WIRE__TABLE__TABLE_REQUEST] = &wire__request__descriptor,
		[WIRE__TABLE__TABLE_INCIDENT] = &wire__incident__descriptor,
		[WIRE__TABLE__TABLE_MEASURE] = &wire__measure__descriptor,
	};

	return table < TABLES ? of[table] : NULL;
}

uint32_t state_table_of(const ProtobufCMessage *record)
{
	uint32_t table = 0;

	while (table < TABLES && state_table_descriptor(table) != record->descriptor)
		table++;
	return table;
}

uint64_t state_id_of(const ProtobufCMessage *record)
{
	size_t place =
		protobuf_c_message_descriptor_get_field_by_name(record->descriptor, "id")->offset;

	return *(const uint64_t *)(const void *)((const char *)record + place);
}

uint64_t state_index(const struct state *state)
{
	return state->index;
}

uint64_t state_epoch(const struct state *state)
{
	return state->epoch;
}

uint64_t state_digest(const struct state *state)
{
	return state->digest;
}

const void *state_get(const struct state *state, uint32_t table, uint64_t id)
{
	struct row *row = table < TABLES ? idmap_get(&state->tables[table], id) : NULL;

	return row ? state_row_record(row) : NULL;
}

size_t state_bytes(const struct state *state, uint32_t table)
{
	return table < TABLES ? state->bytes[table] : 0;
}

size_t state_count(const struct state *state, uint32_t table)
{
	return table < TABLES ? idmap_count(&state->tables[table]) : 0;
}

const void *state_at(const struct state *state, uint32_t table, size_t position)
{
	return state_row_record(idmap_at(&state->tables[table], position, NULL));
}

uint64_t state_id_at(const struct state *state, uint32_t table, size_t position)
{
	uint64_t id;

	idmap_at(&state->tables[table], position, &id);
	return id;
}

uint64_t state_digest_at(const struct state *state, uint32_t table, size_t position)
{
	const struct row *row = idmap_at(&state->tables[table], position, NULL);

	return row->digest;
}

size_t state_lower(const struct state *state, uint32_t table, uint64_t id)
{
	return table < TABLES ? idmap_lower_bound(&state->tables[table], id) : 0;
}

const struct buf *state_packed(const struct state *state, uint32_t table, size_t position,
			       uint64_t *ret_id)
{
	const struct row *row;

	if (position >= state_count(state, table))
		return NULL;
	row = idmap_at(&state->tables[table], position, ret_id);
	return state_row_pack(row, state->packed);
}

const Wire__Cluster *state_cluster(const struct state *state)
{
	return state_get(state, WIRE__TABLE__TABLE_CLUSTER, 1);
}

const Wire__Node *state_node(const struct state *state, uint32_t node)
{
	return state_get(state, WIRE__TABLE__TABLE_NODE, node);
}

static const void *get_named(const struct state *state, uint32_t table, const char *name)
{
	uint64_t id;

	return name_index_find(&state->names[table], name, &id) ? state_get(state, table, id)
								: NULL;
}

const Wire__Node *state_node_named(const struct state *state, const char *name)
{
	return get_named(state, WIRE__TABLE__TABLE_NODE, name);
}

const Wire__Vm *state_vm(const struct state *state, uint64_t vm)
{
	return state_get(state, WIRE__TABLE__TABLE_VM, vm);
}

const Wire__Vm *state_vm_named(const struct state *state, const char *name_or_uuid)
{
	return get_named(state, WIRE__TABLE__TABLE_VM, name_or_uuid);
}

const Wire__Fence *state_fence_named(const struct state *state, const char *name)
{
	return get_named(state, WIRE__TABLE__TABLE_FENCE, name);
}

const Wire__Volume *state_volume_named(const struct state *state, const char *name)
{
	return get_named(state, WIRE__TABLE__TABLE_VOLUME, name);
}

const Wire__Operation *state_operation(const struct state *state, uint64_t operation)
{
	return state_get(state, WIRE__TABLE__TABLE_OPERATION, operation);
}

size_t state_running_count(const struct state *state)
{
	return idmap_count(&state->running);
}

const Wire__Operation *state_running_at(const struct state *state, size_t position)
{
	return state_row_record(idmap_at(&state->running, position, NULL));
}

size_t state_misfiled(const struct state *state)
{
	return state->misfiled;
}

size_t state_request_count(const struct state *state)
{
	return idmap_count(&state->requests);
}

const Wire__Request *state_request_oldest(const struct state *state)
{
	return idmap_count(&state->requests) ? state_row_record(idmap_at(&state->requests, 0, NULL))
					     : NULL;
}

const char *state_setting(const struct state *state, enum setting_id setting)
{
	const Wire__Setting *record =
		state_get(state, WIRE__TABLE__TABLE_SETTING, (uint64_t)setting + 1);

	return record ? record->value : settings[setting].value;
}

uint64_t state_setting_number(const struct state *state, enum setting_id setting)
{
	return state->numbers[setting];
}

bool state_voter(const struct state *state, uint32_t node)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; cluster && i < cluster->n_voters; i++)
		if (cluster->voters[i] == node)
			return true;
	return false;
}

void state_voters(const struct state *state, struct voters *ret_voters)
{
	*ret_voters = state->voters;
}

const Wire__NodeGone *state_node_gone(const struct state *state, uint32_t node, uint64_t disk)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = cluster ? cluster->n_gone : 0; i-- > 0;)
		if (cluster->gone[i]->id == node && cluster->gone[i]->disk_id &&
		    cluster->gone[i]->disk_id == disk)
			return cluster->gone[i];
	return NULL;
}

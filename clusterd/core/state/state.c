/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/state/state_private.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/log/catch_up.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record_messages.h"
#include "messages/message.h"
#include "wire/limits.h"
#include "wire/message.h"

_Static_assert((size_t)STATE_BYTES_MAX <= SNAP_BYTES_MAX, "a snapshot can carry any state");

/* Keeps a setting as a number, so that readers need not parse it. */
static void note_setting(struct state *state, uint64_t id)
{
	if (id >= 1 && id <= SETTINGS)
		state->numbers[id - 1] =
			setting_number(state_setting(state, (enum setting_id)(id - 1)));
}

struct state *state_new(void)
{
	struct state *state = mem_new(struct state);

	state->packed = mem_new(struct buf);
	for (uint64_t id = 1; id <= SETTINGS; id++)
		note_setting(state, id);
	return state;
}

static bool is_borrowed(const struct state *state, uint32_t table, uint64_t id,
			const struct row *row)
{
	return state->lender && idmap_get(&state->lender->tables[table], id) == row;
}

static void free_rows(struct state *state, uint32_t table)
{
	for (size_t i = 0; i < idmap_count(&state->tables[table]); i++) {
		uint64_t id;
		struct row *row = idmap_at(&state->tables[table], i, &id);

		if (!is_borrowed(state, table, id, row))
			state_row_free(row);
	}
	idmap_free(&state->tables[table], NULL);
}

void state_free(struct state *state)
{
	if (!state)
		return;
	state_snap_end(state);
	for (uint32_t table = 0; table < TABLES; table++) {
		name_index_free(&state->names[table]);
		free_rows(state, table);
	}
	idmap_free(&state->running, NULL);
	idmap_free(&state->requests, NULL);
	state_end(state, false);
	buf_free(state->packed);
	free(state->packed);
	free(state->pasts);
	free(state->vms);
	free(state);
}

/* Keeps the voters, so that readers need not gather them. */
static void note_voters(struct state *state)
{
	const Wire__Cluster *cluster = state_cluster(state);
	uint64_t disks[VOTERS_MAX] = { 0 };
	size_t n = cluster ? cluster->n_voters : 0;

	state->voters = (struct voters){ 0 };
	if (n > VOTERS_MAX)
		return;
	/* A cluster that began before their disks were on record has them with its nodes. */
	for (size_t i = 0; i < n; i++) {
		const Wire__Node *node = state_node(state, cluster->voters[i]);

		disks[i] = cluster->n_voter_disks == n ? cluster->voter_disks[i] :
			   node			       ? node->disk_id :
							 0;
	}
	if (n)
		voters_fill(&state->voters, cluster->voters_index, cluster->voters, n, disks, n);
}

/* A record's share in the digest: what tells it apart, and its bytes. */
static uint64_t row_digest(uint32_t table, uint64_t id, const void *data, size_t size)
{
	uint64_t d = digest_start();

	d = digest_add_u64(d, table);
	d = digest_add_u64(d, id);
	d = digest_add(d, data, size);
	return digest_finish(d);
}

/* Adds the names of a record to their index, or removes them. */
static void note_names(struct state *state, uint32_t table, uint64_t id, struct row *row,
		       void (*note)(struct name_index *names, const char *text, uint64_t id))
{
	struct name_index *names = &state->names[table];

	switch (table) {
	case WIRE__TABLE__TABLE_NODE:
		note(names, ((const Wire__Node *)state_row_record(row))->name, id);
		break;
	case WIRE__TABLE__TABLE_VM:
		note(names, ((const Wire__Vm *)state_row_record(row))->name, id);
		note(names, ((const Wire__Vm *)state_row_record(row))->uuid, id);
		break;
	case WIRE__TABLE__TABLE_FENCE:
		note(names, ((const Wire__Fence *)state_row_record(row))->name, id);
		break;
	case WIRE__TABLE__TABLE_VOLUME:
		note(names, ((const Wire__Volume *)state_row_record(row))->name, id);
		break;
	default:
		break;
	}
}

static void copy_map(const struct idmap *from, struct idmap *to)
{
	for (size_t i = 0; i < idmap_count(from); i++)
		idmap_put(to, from->slots[i].id, from->slots[i].value);
}

struct state *state_borrow(const struct state *lender)
{
	struct state *state = state_new();

	for (uint32_t table = 0; table < TABLES; table++) {
		const struct idmap *rows = &lender->tables[table];

		copy_map(rows, &state->tables[table]);
		for (size_t i = 0; i < idmap_count(rows); i++)
			note_names(state, table, rows->slots[i].id, rows->slots[i].value,
				   name_index_add);
	}
	copy_map(&lender->running, &state->running);
	copy_map(&lender->requests, &state->requests);
	memcpy(state->bytes, lender->bytes, sizeof(state->bytes));
	memcpy(state->numbers, lender->numbers, sizeof(state->numbers));
	state->misfiled = lender->misfiled;
	state->voters = lender->voters;
	state->digest = lender->digest;
	state->lender = lender;
	state_set_position(state, lender->index, lender->epoch);
	return state;
}

static void note_change(struct state *state, uint32_t table, uint64_t id)
{
	/* Each change of a setting makes the leader look at all VMs again. */
	if (table == WIRE__TABLE__TABLE_SETTING && id >= STATE_HISTORIES)
		table = WIRE__TABLE__TABLE_EVENT;
	state->changed |= UINT64_C(1) << table;
	if (table == WIRE__TABLE__TABLE_CLUSTER || table == WIRE__TABLE__TABLE_NODE)
		note_voters(state);
	if (table != WIRE__TABLE__TABLE_VM)
		return;
	if (state->vms_n == state->vms_cap) {
		state->vms_cap = state->vms_cap ? state->vms_cap * 2 : 16;
		state->vms = mem_resize(state->vms, state->vms_cap, sizeof(*state->vms));
	}
	state->vms[state->vms_n++] = id;
}

/* A sound state does not have two requests at the same place: one of them is found. */
static void forget_place(struct state *state, struct row *row)
{
	uint64_t index = ((const Wire__Request *)state_row_record(row))->index;

	if (idmap_get(&state->requests, index) == row)
		idmap_remove(&state->requests, index);
}

/* The row has left its table, or is about to be replaced there. */
static void forget_row(struct state *state, uint32_t table, uint64_t id, struct row *row)
{
	if (!row)
		return;
	state->digest = digest_set_remove(state->digest, row->digest);
	state->bytes[table] -= row->size;
	state->misfiled -= row->misfiled;
	note_names(state, table, id, row, name_index_remove);
	if (table == WIRE__TABLE__TABLE_OPERATION)
		idmap_remove(&state->running, id);
	if (table == WIRE__TABLE__TABLE_REQUEST)
		forget_place(state, row);
	if (!is_borrowed(state, table, id, row))
		state_snap_take(&state->snap, row, table, id);
}

static void add_row(struct state *state, uint32_t table, uint64_t id, struct row *row,
		    const void *record)
{
	state->digest = digest_set_add(state->digest, row->digest);
	state->bytes[table] += row->size;
	state->misfiled += row->misfiled;
	idmap_put(&state->tables[table], id, row);
	note_names(state, table, id, row, name_index_add);
	if (table == WIRE__TABLE__TABLE_OPERATION &&
	    ((const Wire__Operation *)record)->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
		idmap_put(&state->running, id, row);
	if (table == WIRE__TABLE__TABLE_REQUEST)
		idmap_put(&state->requests, ((const Wire__Request *)record)->index, row);
	if (table == WIRE__TABLE__TABLE_SETTING)
		note_setting(state, id);
	note_change(state, table, id);
}

/* A record, and the same packed. */
static void set_row(struct state *state, uint32_t table, uint64_t id,
		    const ProtobufCMessage *record, const void *data, size_t size)
{
	struct row *row = state_row_new(table, data, size);

	/* Its slot stays: to remove it and put it back would move half of the table twice. */
	forget_row(state, table, id, idmap_get(&state->tables[table], id));
	row->digest = row_digest(table, id, data, size);
	row->since = state->snap.number;
	row->misfiled = id == 0 || state_id_of(record) != id;
	add_row(state, table, id, row, record);
}

int state_load(struct state *state, uint32_t table, uint64_t id, const void *data, size_t size)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	const ProtobufCMessageDescriptor *type = state_table_descriptor(table);
	const ProtobufCMessage *record = type ? wire_read(&room, type, data, size) : NULL;

	if (!record || wire_check(record, NULL) < 0)
		return -EBADMSG;
	set_row(state, table, id, record, data, size);
	return 0;
}

static void keep_past(struct state *state, uint32_t table, uint64_t id)
{
	const struct row *row = table < TABLES ? idmap_get(&state->tables[table], id) : NULL;
	struct undo_entry *past;

	if (!state->whole)
		return;
	if (state->pasts_n == state->pasts_cap) {
		state->pasts_cap = state->pasts_cap ? state->pasts_cap * 2 : 16;
		state->pasts = mem_resize(state->pasts, state->pasts_cap, sizeof(*state->pasts));
	}
	past = &state->pasts[state->pasts_n++];
	*past = (struct undo_entry){ .table = table, .id = id, .was = row != NULL };
	if (row)
		state_row_pack(row, &past->packed);
}

static void delete_row(struct state *state, uint32_t table, uint64_t id)
{
	forget_row(state, table, id, idmap_remove(&state->tables[table], id));
	if (table == WIRE__TABLE__TABLE_SETTING)
		note_setting(state, id);
	note_change(state, table, id);
}

/* In the same bytes; what a command put and then put again may have been beyond a limit. */
static void bring_back(struct state *state, const struct undo_entry *past)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	const struct buf *packed = &past->packed;

	if (past->was)
		set_row(state, past->table, past->id,
			wire_read(&room, state_table_descriptor(past->table), packed->data,
				  packed->len), packed->data, packed->len);
	else
		delete_row(state, past->table, past->id);
}

void state_begin(struct state *state)
{
	state_end(state, false);
	state->whole = true;
}

void state_end(struct state *state, bool undo)
{
	assert(undo || !state->beyond);
	while (state->pasts_n) {
		struct undo_entry *past = &state->pasts[--state->pasts_n];

		if (undo)
			bring_back(state, past);
		buf_free(&past->packed);
	}
	state->whole = state->beyond = false;
}

void state_put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record,
	       struct update *update)
{
	struct persist *persist = update_persist(update, PERSIST_PUT);
	_cleanup_(wire_freep) ProtobufCMessage *kept = NULL;
	const char *field = NULL;

	keep_past(state, table, id);
	persist->table = table;
	persist->id = id;
	wire_pack(record, &persist->data);
	if (message_any(buf_str(&persist->data), persist->data.len))
		kept = record_keep_messages(record, feature_level(state));
	if (kept) {
		buf_truncate(&persist->data, 0);
		wire_pack(kept, &persist->data);
		record = kept;
	}
	if (wire_check(record, &field) < 0) {
		/* Our own mistake, which is not to end the daemons of all nodes at this entry. */
		assert(state->whole);
		state->beyond = true;
		state->beyond_table = record->descriptor->short_name;
		state->beyond_field = field ? field : "?";
	}
	set_row(state, table, id, record, persist->data.data, persist->data.len);
}

bool state_beyond(const struct state *state, const char **ret_table, const char **ret_field)
{
	if (!state->beyond)
		return false;
	*ret_table = state->beyond_table;
	*ret_field = state->beyond_field;
	return true;
}

size_t state_write_count(const struct state *state)
{
	return state->pasts_n;
}

const struct buf *state_write_at(const struct state *state, size_t position, uint32_t *ret_table,
				 uint64_t *ret_id)
{
	const struct undo_entry *past = &state->pasts[position];

	*ret_table = past->table;
	*ret_id = past->id;
	return past->was ? &past->packed : NULL;
}

void state_del(struct state *state, uint32_t table, uint64_t id, struct update *update)
{
	struct persist *persist;

	if (!state_get(state, table, id))
		return;
	keep_past(state, table, id);
	persist = update_persist(update, PERSIST_DEL);
	persist->table = table;
	persist->id = id;
	delete_row(state, table, id);
}

void *state_open(const struct state *state, uint32_t table, uint64_t id)
{
	const struct row *row = table < TABLES ? idmap_get(&state->tables[table], id) : NULL;
	_cleanup_(buf_free) struct buf packed = { 0 };

	if (!row)
		return NULL;
	if (!row->gap)
		return wire_open(row->type, row->bytes, row->size);
	state_row_pack(row, &packed);
	return wire_open(row->type, packed.data, packed.len);
}

struct state_changes state_take_changes(struct state *state)
{
	struct state_changes changes = { state->changed, state->vms, state->vms_n };

	state->changed = 0;
	state->vms_n = 0;
	return changes;
}

void state_set_position(struct state *state, uint64_t index, uint64_t epoch)
{
	state->index = index;
	state->epoch = epoch;
}

/* ------------------------------------------------------------------ the pile */

void state_discard(struct state **pile, struct state *state)
{
	if (!state)
		return;
	state->below = *pile;
	*pile = state;
}

static size_t clear_last(struct idmap *rows)
{
	struct row *row;
	uint64_t id;
	size_t bytes;

	row = idmap_at(rows, idmap_count(rows) - 1, &id);
	bytes = sizeof(*row) + row->size;
	idmap_remove(rows, id);
	state_row_free(row);
	return bytes;
}

bool state_clear_away(struct state **pile, size_t bytes)
{
	size_t cleared = 0;

	while (*pile) {
		struct state *state = *pile;

		for (uint32_t table = 0; table < TABLES; table++)
			while (idmap_count(&state->tables[table]) > 0) {
				if (cleared >= bytes)
					return false;
				cleared += clear_last(&state->tables[table]);
			}
		*pile = state->below;
		state_free(state);
	}
	return true;
}

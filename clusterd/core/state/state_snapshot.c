/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Snapshots of the state: the records as of one entry, read while the state goes on changing. */
#include "clusterd/core/state/state_private.h"

#include <assert.h>

#include "base/cleanup.h"
#include "wire/message.h"

/* Is a row that goes still to be read? */
static bool snap_needs(const struct snap *snap, const struct row *row, uint32_t table, uint64_t id)
{
	return snap->on && row->since != snap->number &&
	       (table > snap->table || (table == snap->table && id >= snap->id));
}

void state_snap_take(struct snap *snap, struct row *row, uint32_t table, uint64_t id)
{
	if (!snap_needs(snap, row, table, id)) {
		state_row_free(row);
		return;
	}
	if (!row->gap)
		wire_free(steal_ptr(row->record));
	snap->kept_bytes += row->size;
	idmap_put(&snap->kept[table], id, row);
}

void state_snap_begin(struct state *state)
{
	state_snap_end(state);
	state->snap = (struct snap){
		.on = true,
		.number = state->snap.number + 1,
		.index = state->index,
		.epoch = state->epoch,
		.digest = state->digest,
	};
}

void state_snap_end(struct state *state)
{
	struct snap *snap = &state->snap;

	for (uint32_t table = 0; table < TABLES; table++)
		idmap_free(&snap->kept[table], state_row_free);
	snap->kept_bytes = 0;
	snap->on = false;
}

/* The first row of its table that is of the snapshot and was not read; NULL if there is none. */
static const struct row *snap_row(const struct state *state, uint64_t *ret_id)
{
	const struct snap *snap = &state->snap;
	const struct idmap *rows = &state->tables[snap->table], *kept = &snap->kept[snap->table];
	const struct row *first = idmap_count(kept) ? idmap_at(kept, 0, ret_id) : NULL;

	for (size_t at = idmap_lower_bound(rows, snap->id); at < idmap_count(rows); at++) {
		uint64_t id;
		const struct row *row = idmap_at(rows, at, &id);

		if (first && *ret_id <= id)
			break;
		if (row->since == snap->number)
			continue;
		*ret_id = id;
		return row;
	}
	return first;
}

const struct buf *state_snap_at(struct state *state, uint32_t *ret_table, uint64_t *ret_id)
{
	struct snap *snap = &state->snap;

	for (; snap->on && snap->table < TABLES; snap->table++, snap->id = 0) {
		uint64_t id;
		const struct row *row = snap_row(state, &id);

		if (!row)
			continue;
		snap->id = *ret_id = id;
		*ret_table = snap->table;
		return state_row_pack(row, state->packed);
	}
	return NULL;
}

void state_snap_next(struct state *state)
{
	struct snap *snap = &state->snap;
	struct row *kept;

	assert(snap->on && snap->table < TABLES);
	kept = idmap_remove(&snap->kept[snap->table], snap->id);
	if (kept) {
		snap->kept_bytes -= kept->size;
		state_row_free(kept);
	}
	/* Above the highest id there is none. */
	if (++snap->id == 0)
		snap->table++;
}

void state_snap_position(const struct state *state, uint64_t *ret_index, uint64_t *ret_epoch,
			 uint64_t *ret_digest)
{
	*ret_index = state->snap.index;
	*ret_epoch = state->snap.epoch;
	*ret_digest = state->snap.digest;
}

size_t state_snap_kept(const struct state *state)
{
	return state->snap.kept_bytes;
}

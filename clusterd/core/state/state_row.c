/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How the state holds one record in memory: packed, and decoded once it is read. */
#include "clusterd/core/state/state_private.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "wire/message.h"

/* Searching for a whole definition takes longer than decoding it. */
enum { DEFINITION_HEAD = 32 };

static const char *row_definition(const struct row *row)
{
	return ((const Wire__Vm *)row->record)->xml;
}

/* Any place with the same bytes will do. Without one, the row has no gap. */
static void find_gap(struct row *row, const uint8_t *data)
{
	const char *xml = row_definition(row);
	size_t length = strlen(xml), head = length < DEFINITION_HEAD ? length : DEFINITION_HEAD;
	const uint8_t *at = length ? memmem(data, row->size - length + head, xml, head) : NULL;

	if (at && memcmp(at, xml, length) == 0) {
		row->gap_at = (size_t)(at - data);
		row->gap = length;
	}
}

struct row *state_row_new(uint32_t table, const uint8_t *data, size_t size)
{
	struct row head = { .type = state_table_descriptor(table), .size = size }, *row;

	if (table == WIRE__TABLE__TABLE_VM) {
		head.record = wire_open(head.type, data, size);
		find_gap(&head, data);
	}
	row = mem_array(1, sizeof(*row) + size - head.gap);
	*row = head;
	if (size) {
		size_t after = row->gap_at + row->gap;

		memcpy(row->bytes, data, row->gap_at);
		memcpy(row->bytes + row->gap_at, data + after, size - after);
	}
	return row;
}

void state_row_free(void *row)
{
	wire_free(((struct row *)row)->record);
	free(row);
}

const void *state_row_record(struct row *row)
{
	if (!row->record)
		row->record = wire_open(row->type, row->bytes, row->size);
	return row->record;
}

const struct buf *state_row_pack(const struct row *row, struct buf *out)
{
	buf_truncate(out, 0);
	buf_reserve(out, row->size);
	buf_append(out, row->bytes, row->gap_at);
	if (row->gap)
		buf_append(out, row_definition(row), row->gap);
	buf_append(out, row->bytes + row->gap_at, row->size - row->gap_at - row->gap);
	return out;
}

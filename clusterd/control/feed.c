/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/feed.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"

enum { REMOVAL_KEPT_MS = 120000 };

struct item {
	char *text;
	uint64_t version, removed_ms;
	bool is_seen;
};

static const char *const names[FEED_TABLES] = { "status",   "nodes",    "vms", "volumes",
						"progress", "problems", "look" };

static void item_free(void *value)
{
	struct item *item = value;

	free(item->text);
	free(item);
}

static void item_set(struct feed *feed, enum feed_table table, uint64_t id, struct item *item,
		     const char *record)
{
	_cleanup_(freep) char *text = mem_printf(
		"{\"table\":\"%s\",\"id\":%" PRIu64 ",\"record\":%s}", names[table], id, record);

	if (item->text && strcmp(item->text, text) == 0)
		return;
	free(item->text);
	item->text = steal_ptr(text);
	item->version = ++feed->version;
}

void feed_put(struct feed *feed, enum feed_table table, uint64_t id, const json_t *record)
{
	_cleanup_(freep) char *text = json_dumps(record, JSON_COMPACT);
	struct item *item = idmap_get(&feed->tables[table], id);

	if (!item) {
		item = mem_new(struct item);
		idmap_put(&feed->tables[table], id, item);
	}
	item->is_seen = true;
	item->removed_ms = 0;
	item_set(feed, table, id, item, text ? text : "null");
}

void feed_keep(struct feed *feed, enum feed_table table, uint64_t id)
{
	struct item *item = idmap_get(&feed->tables[table], id);

	item->is_seen = true;
}

void feed_sweep(struct feed *feed, enum feed_table table, uint64_t now_ms)
{
	struct idmap *items = &feed->tables[table];

	for (size_t i = idmap_count(items); i-- > 0;) {
		uint64_t id;
		struct item *item = idmap_at(items, i, &id);

		if (item->is_seen) {
			item->is_seen = false;
		} else if (!item->removed_ms) {
			item->removed_ms = now_ms;
			item_set(feed, table, id, item, "null");
		} else if (now_ms > item->removed_ms + REMOVAL_KEPT_MS) {
			if (item->version > feed->forgotten)
				feed->forgotten = item->version;
			item_free(idmap_remove(items, id));
		}
	}
}

void feed_clear(struct feed *feed)
{
	for (size_t i = 0; i < FEED_TABLES; i++)
		idmap_free(&feed->tables[i], item_free);
	feed->forgotten = ++feed->version;
}

/* False: out is full. A record that has changed on the way comes again with the next round. */
static bool read_table(const struct idmap *items, struct feed_cursor *cursor, size_t max,
		       struct buf *out)
{
	for (size_t i = idmap_lower_bound(items, cursor->id); i < idmap_count(items); i++) {
		const struct item *item = idmap_at(items, i, &cursor->id);

		if (item->version <= cursor->since || (item->removed_ms && !cursor->since))
			continue;
		if (out->len > 1 && out->len + strlen(item->text) + 2 > max)
			return false;
		if (out->len > 1)
			buf_append_byte(out, ',');
		buf_append_str(out, item->text);
	}
	cursor->id = 0;
	return true;
}

int feed_read(const struct feed *feed, struct feed_cursor *cursor, size_t max, struct buf *out)
{
	if (cursor->since == feed->version)
		return -EAGAIN;
	if (!cursor->until)
		cursor->until = feed->version;
	if ((cursor->since ? cursor->since : cursor->until) < feed->forgotten)
		return -ESTALE;
	buf_append_byte(out, '[');
	while (cursor->table < FEED_TABLES &&
	       read_table(&feed->tables[cursor->table], cursor, max, out))
		cursor->table++;
	buf_append_byte(out, ']');
	if (cursor->table < FEED_TABLES)
		return 1;
	*cursor = (struct feed_cursor){ .since = cursor->until };
	return 0;
}

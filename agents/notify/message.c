/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/message.h"

#include <time.h>

#include "agents/notify/item_facts.h"
#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "wire/utf8.h"

/* A full notice must fit RUN_INPUT_MAX, with each text twice and escaped. */
enum { ITEM_TEXT_MAX = 850, GIST_MAX = 100 };

char *message_cut(const char *text, size_t max)
{
	char *cut = strlen(text) <= max
			    ? mem_strdup(text)
			    : mem_printf("%.*s...", (int)wire_text_fit(text, max - 3), text);

	wire_text_repair(cut);
	return cut;
}

json_t *message_item(const char *what, const char *key, bool critical, const char *text,
		     json_int_t since_ms)
{
	_cleanup_(freep) char *cut = message_cut(text, ITEM_TEXT_MAX);

	return json_pack("{s:s,s:s,s:b,s:s,s:I}", "what", what, "key", key, "critical", critical,
			 "text", cut, "since_ms", since_ms);
}

static const char *heading_of(const json_t *item)
{
	return field_is(item, "what", "ends")	    ? "RESOLVED"
	       : field_is(item, "what", "test")	    ? "TEST"
	       : field_true(item, "critical")	    ? "CRITICAL"
	       : field_is(item, "what", "failover") ? "FAILOVER" : "WARNING";
}

static int weight_of(const json_t *item)
{
	if (field_is(item, "what", "ends") || field_is(item, "what", "test"))
		return 0;
	return field_true(item, "critical") ? 2 : 1;
}

static char *title_of(const char *cluster, const json_t *worst, size_t items_n)
{
	const char *text = field_text(worst, "text");
	_cleanup_(freep) char *line = mem_strndup(text, strcspn(text, "\n"));
	_cleanup_(freep) char *gist = message_cut(line, GIST_MAX);
	struct buf title = { 0 };

	buf_printf(&title, "[%s] %s: %s", cluster, heading_of(worst), gist);
	if (items_n > 1)
		buf_printf(&title, " (and %zu more)", items_n - 1);
	wire_text_line((char *)title.data);
	return buf_steal_str(&title);
}

static void write_item(struct buf *text, const json_t *item)
{
	time_t since = (time_t)(field_number(item, "since_ms") / 1000);
	struct tm local = { 0 };
	char date[64] = "";

	localtime_r(&since, &local);
	strftime(date, sizeof(date), "%F %T %Z", &local);
	buf_printf(text, "%s%s%s: %s\nBegan: %s\n", text->len ? "\n" : "", heading_of(item),
		   field_is(item, "what", "changes") ? ", changed" : "", field_text(item, "text"),
		   date);
}

static json_t *compose(const json_t *outbox, const char *id, const json_t *notice)
{
	static const char *const severities[] = { "ok", "warning", "critical" };
	const char *cluster = field_text(outbox, "cluster");
	_cleanup_(buf_free) struct buf text = { 0 };
	const json_t *item, *worst = NULL;
	_cleanup_(freep) char *title = NULL;
	json_t *items = json_array();
	size_t i;

	json_array_foreach(json_object_get(notice, "items"), i, item) {
		const char *what = field_text(item, "what");
		json_t *shown = message_item(*what ? what : "begins", field_text(item, "key"),
					     field_true(item, "critical"), field_text(item, "text"),
					     field_number(item, "since_ms"));

		if (!worst || weight_of(item) > weight_of(worst))
			worst = shown;
		write_item(&text, item);
		item_facts_add(shown, item, outbox);
		json_array_append_new(items, shown);
	}
	title = title_of(cluster, worst, json_array_size(items));
	return json_pack("{s:s++,s:I,s:s,s:s,s:s,s:I,s:s,s:s,s:s,s:s,s:o}",
			 "id", field_text(outbox, "uuid"), ".", id,
			 "number", field_number(notice, "number"), "cluster", cluster,
			 "uuid", field_text(outbox, "uuid"), "node", field_text(outbox, "node"),
			 "time_ms", field_number(notice, "time_ms"),
			 "severity", severities[weight_of(worst)], "title", title,
			 "message", buf_str(&text), "url", field_text(worst, "url"),
			 "items", items);
}

json_t *message_of_notice(const json_t *outbox, const json_t *notice)
{
	_cleanup_(freep) char *id = mem_printf("%lld", field_number(notice, "number"));

	return compose(outbox, id, notice);
}

json_t *message_of_node(const json_t *outbox, const char *kind, json_int_t wall_ms, json_t *item)
{
	json_auto_t *notice = json_pack("{s:I,s:[o]}", "time_ms", wall_ms, "items", item);
	_cleanup_(freep) char *id =
		mem_printf("%s-%lld-%lld", kind, field_number(outbox, "node_id"), wall_ms);

	return compose(outbox, id, notice);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/item_facts.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "wire/limits.h"

#define PAGE "/clusterd"

enum { DUMP_FLAGS = JSON_COMPACT | JSON_ENSURE_ASCII };

void item_facts_store(json_t *told, json_t *details, const char *list)
{
	json_t *all = json_object_get(details, list), *kept = json_array(), *entry;
	json_auto_t *fitting = json_copy(details);
	_cleanup_(freep) char *text = NULL;
	size_t i;

	json_object_set_new(fitting, list, kept);
	json_array_foreach(all, i, entry) {
		json_array_append(kept, entry);
		if (json_dumpb(fitting, NULL, 0, DUMP_FLAGS) > WIRE_TEXT_MAX) {
			json_array_remove(kept, i);
			break;
		}
	}
	text = json_dumps(fitting, DUMP_FLAGS);
	json_object_set_new(told, "details", json_string(text));
}

/* The sending node is alive, so its page is the one to open. */
static void append_page(struct buf *url, const json_t *outbox)
{
	const char *web = field_text(outbox, "web");
	size_t len = strlen(web);

	while (len && web[len - 1] == '/')
		len--;
	/* A host may be called clusterd, too. */
	if (len > strlen(PAGE) && strncmp(web + len - strlen(PAGE), PAGE, strlen(PAGE)) == 0 &&
	    web[len - strlen(PAGE) - 1] != '/')
		len -= strlen(PAGE);
	if (len)
		buf_printf(url, "%.*s" PAGE "#/", (int)len, web);
	else
		buf_printf(url, "https://%s:9090" PAGE "#/", field_text(outbox, "node"));
}

static json_t *link_to(const json_t *outbox, const char *kind, const json_t *args)
{
	const json_t *first = json_array_get(json_object_get(args, "subjects"), 0);
	const char *name = field_text(args, "name"), *view = "";
	_cleanup_(buf_free) struct buf url = { 0 };

	if (strcmp(kind, "node") == 0 || strcmp(kind, "fencing") == 0) {
		view = "nodes";
	} else if (strncmp(kind, "volume", strlen("volume")) == 0) {
		view = "volumes";
	} else if (strncmp(kind, "vms-", strlen("vms-")) == 0) {
		view = "vms";
		if (field_number(args, "count") == 1 && !*name)
			name = json_string_value(first) ?: "";
	} else {
		name = "";
		if (strcmp(kind, "incident") == 0)
			view = "incidents";
		if (strcmp(kind, "backup") == 0)
			view = "backups";
	}
	append_page(&url, outbox);
	buf_append_str(&url, view);
	if (text_valid_name(name, WIRE_NAME_MAX))
		buf_printf(&url, "/%s", name);
	if (strcmp(kind, "incident") == 0 && field_number(args, "incident"))
		buf_printf(&url, "/%lld", field_number(args, "incident"));
	return json_string(buf_str(&url));
}

void item_facts_add(json_t *item, const json_t *told, const json_t *outbox)
{
	const char *key = field_text(item, "key"), *blank = strchr(key, ' ');
	_cleanup_(freep) char *kind = mem_strndup(key, strcspn(key, " "));
	json_auto_t *details = json_loads(field_text(told, "details"), 0, NULL);
	json_t *args, *message;

	if (strcmp(kind, "incident") == 0) {
		message = json_string(field_true(item, "critical") ? "failover.waiting"
								   : "failover.done");
		args = json_pack("{s:I}", "incident", field_number(told, "incident"));
	} else {
		message = field_is(item, "what", "test") ? json_string("channel.test")
							 : json_sprintf("problem.%s", kind);
		args = json_pack("{s:s*}", "name", blank ? blank + 1 : NULL);
	}
	json_object_update(args, details);
	json_object_set_new(item, "message", message);
	json_object_set_new(item, "url", link_to(outbox, kind, args));
	json_object_set_new(item, "args", args);
}

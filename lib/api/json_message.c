/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/json_message.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "messages/message.h"
#include "messages/released.h"

#include <string.h>

/* "args" for the field "text", "reason_args" for "reason" (clusterd/control/words.h). */
static json_t *get_beside(const json_t *record, const char *field, const char *what)
{
	_cleanup_(freep) char *name =
		strcmp(field, "text") == 0 ? mem_strdup(what) : mem_printf("%s_%s", field, what);

	return json_object_get(record, name);
}

/* ret points into marked. */
static bool restore_message(const json_t *record, const char *field, struct buf *marked,
			    struct message *ret)
{
	return released_restore(field_text(record, field), marked) &&
	       message_read(buf_str(marked), ret);
}

const char *field_message(const json_t *record, const char *field)
{
	const char *key = json_string_value(get_beside(record, field, "message"));
	_cleanup_(buf_free) struct buf marked = { 0 };
	struct message message;

	if (key)
		return key;
	return restore_message(record, field, &marked, &message) ? message.key : "";
}

char *field_message_arg(const json_t *record, const char *field, const char *name)
{
	_cleanup_(buf_free) struct buf marked = { 0 };
	struct message message;

	if (get_beside(record, field, "message") ||
	    !restore_message(record, field, &marked, &message))
		return mem_strdup(field_text(get_beside(record, field, "args"), name));
	for (size_t i = 0; i < message.args_n; i++) {
		const struct message_arg *arg = &message.args[i];

		if (strcspn(arg->name, " ") == strlen(name) &&
		    strncmp(arg->name, name, strlen(name)) == 0)
			return mem_printf("%.*s", (int)arg->size, arg->value);
	}
	return mem_strdup("");
}

bool field_message_mentions(const json_t *record, const char *field, const char *value)
{
	json_t *args = get_beside(record, field, "args"), *arg;
	const char *name;

	if (!get_beside(record, field, "message"))
		return released_mentions(field_text(record, field), value);
	json_object_foreach(args, name, arg)
		if (json_is_string(arg) && strstr(json_string_value(arg), value))
			return true;
	return false;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/said.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/state/state.h"
#include "messages/message.h"

enum { TEXTS = 8 };

const char *said_words(const char *text)
{
	static struct buf texts[TEXTS];
	static unsigned next;
	struct buf *out = &texts[next++ % TEXTS];

	buf_truncate(out, 0);
	message_released(text, out);
	return buf_str(out);
}

/* " vm=a node=n2 " */
static void list_args(const struct message *message, struct buf *out)
{
	for (size_t i = 0; i < message->args_n; i++) {
		const struct message_arg *arg = &message->args[i];
		char value[400];

		snprintf(value, sizeof(value), "%.*s", (int)arg->size, arg->value);
		buf_printf(out, " %.*s=%s", (int)strcspn(arg->name, " "), arg->name,
			   said_words(value));
	}
	buf_append_byte(out, ' ');
}

bool said_is(const char *text, const char *message, const char *args)
{
	_cleanup_(buf_free) struct buf has = { 0 }, wanted = { 0 };
	struct message read;

	if (!message_is(text, message))
		return false;
	if (!args)
		return true;
	if (!message_read(text, &read))
		return false;
	list_args(&read, &has);
	buf_printf(&wanted, " %s ", args);
	return strstr(buf_str(&has), buf_str(&wanted)) != NULL;
}

#define ANY_TEXT MESSAGE_TEXT "%s" MESSAGE_END_ARG

static void append_literal(const char *at, const char *end, struct buf *out)
{
	for (; at < end; at += 1 + (*at == '%'))
		buf_append_byte(out, (uint8_t)*at);
}

static void append_value(const char *value, struct buf *out)
{
	for (; *value; value++)
		if (*value == '*')
			buf_append_str(out, ANY_TEXT);
		else
			buf_append_byte(out, (uint8_t)*value);
}

static bool is_named(const struct message_arg *arg, const char *name)
{
	size_t size = strcspn(name, "=");

	return strcspn(arg->name, " ") == size && memcmp(arg->name, name, size) == 0;
}

/* The format of the first message, with its given arguments filled in. Returns the next message. */
static const char *const *fill_format(const char *const *said, struct buf *out)
{
	const size_t mark = strlen(MESSAGE_END);
	const char *format = *said++, *at = strchr(format, ':');
	struct buf values[MESSAGE_ARGS_MAX] = { 0 };
	bool is_given[MESSAGE_ARGS_MAX] = { 0 };
	struct message message;
	bool is_known = message_read(format, &message);

	assert(is_known);
	while (*said && !message_any(*said, strlen(*said))) {
		_cleanup_(buf_free) struct buf value = { 0 };
		const char *name = *said++, *equals = strchr(name, '=');

		if (equals)
			append_value(equals + 1, &value);
		else
			said = fill_format(said, &value);
		is_known = false;
		for (size_t i = 0; i < message.args_n; i++)
			if (is_named(&message.args[i], name)) {
				buf_append_str(&values[i], buf_str(&value));
				is_known = is_given[i] = true;
			}
		assert(is_known);
	}
	at++;
	for (size_t i = 0; i < message.args_n; i++) {
		append_literal(at, message.args[i].value - mark, out);
		buf_append_str(out, is_given[i] ? buf_str(&values[i]) : ANY_TEXT);
		at = message.args[i].value + message.args[i].size + mark;
		buf_free(&values[i]);
	}
	append_literal(at, at + strlen(at) - mark, out);
	return said;
}

static bool has_messages(const char *text, const char *const *said, bool all)
{
	_cleanup_(buf_free) struct buf released = { 0 };
	size_t wanted = 0, found = 0;

	message_released(text, &released);
	for (; *said; wanted++) {
		_cleanup_(buf_free) struct buf format = { 0 };

		buf_append_str(&format, MESSAGE_BEGIN "0:" ANY_TEXT);
		said = fill_format(said, &format);
		buf_append_str(&format, ANY_TEXT MESSAGE_END);
		found += message_is(buf_str(&released), buf_str(&format));
	}
	return all ? found == wanted : found > 0;
}

bool said_has(const char *text, const char *const *said)
{
	return has_messages(text, said, true);
}

bool said_has_any(const char *text, const char *const *said)
{
	return has_messages(text, said, false);
}

static size_t count_events(const struct state *state, const char *const *said, bool all)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);

		n += has_messages(event->text, said, all);
	}
	return n;
}

size_t said_events(const struct state *state, const char *const *said)
{
	return count_events(state, said, true);
}

size_t said_events_any(const struct state *state, const char *const *said)
{
	return count_events(state, said, false);
}

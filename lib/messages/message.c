/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "messages/message.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "messages/arbiter.h"
#include "messages/audit.h"
#include "messages/backup.h"
#include "messages/carry.h"
#include "messages/cause.h"
#include "messages/cluster.h"
#include "messages/device_call.h"
#include "messages/disk_move.h"
#include "messages/fence.h"
#include "messages/guest.h"
#include "messages/half_dead.h"
#include "messages/history.h"
#include "messages/job.h"
#include "messages/judge.h"
#include "messages/keys.h"
#include "messages/load.h"
#include "messages/maintain.h"
#include "messages/shutdown.h"
#include "messages/marks.h"
#include "messages/network.h"
#include "messages/network_proof.h"
#include "messages/outside.h"
#include "messages/plan.h"
#include "messages/ports.h"
#include "messages/quorum.h"
#include "messages/retention.h"
#include "messages/site.h"
#include "messages/snapshot.h"
#include "messages/snapshot_use.h"
#include "messages/soak.h"
#include "messages/spec.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/survive.h"
#include "messages/access.h"
#include "messages/switch.h"
#include "messages/test_boot.h"
#include "messages/trial.h"
#include "messages/tuning.h"
#include "messages/vm.h"
#include "messages/volume.h"
#include "messages/way_on.h"
#include "messages/yield.h"
#include "messages/witness.h"

enum {
	DEPTH_MAX = 32,		/* marks within marks; two for each message within another */
};

struct row {
	uint32_t number;
	const char *key;
	const char *args;	/* names, with blanks between */
	const char *released;	/* MSG_X */
	const char *words;	/* with {name}; NULL: the released ones */
};

static const struct row rows[] = {
#define MESSAGE(name, number, key, args, released, ...)                                            \
	{ number, key, args, MSG_##name, "" __VA_ARGS__ },
#include "messages/all.def"
#undef MESSAGE
};

/* Rows stand in the order of their numbers (tests/unit/messages/test_message.c). */
static const struct row *find_row(uint32_t number)
{
	size_t low = 0, high = ARRAY_SIZE(rows);

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (rows[middle].number == number)
			return &rows[middle];
		if (rows[middle].number < number)
			low = middle + 1;
		else
			high = middle;
	}
	return NULL;
}

/* ---------------------------------------------------------------- marks */

/* With the number behind it, and what ends that. 0: there is no mark. */
static size_t mark_size(const char *at, const char *end)
{
	if (is_mark(at, end, MESSAGE_BEGIN)) {
		size_t size = MARK + strspn(at + MARK, "0123456789");

		return size + (at[size] == ':' || at[size] == '=');
	}
	return is_arg(at, end) || is_mark(at, end, MESSAGE_END_ARG) || is_mark(at, end, MESSAGE_END)
		       ? MARK
		       : 0;
}

struct parsed {
	uint32_t number;	/* 0: none, as of text that was cut behind the mark */
	const struct row *row;	/* NULL: unknown here */
	const char *body, *close;
	bool has_words;
	struct message message;
};

static void name_args(struct parsed *parsed)
{
	const char *name = parsed->row ? parsed->row->args : "";

	for (size_t i = 0; i < parsed->message.args_n; i++) {
		parsed->message.args[i].name = name;
		name += strcspn(name, " ");
		name += *name == ' ';
	}
}

/* Parses the message that begins there; returns what follows it. */
static const char *message_parse(const char *at, const char *end, struct parsed *ret)
{
	const char *next = message_skip(at, end, &ret->close);
	struct message *message = &ret->message;

	message->begin = at;
	message->end = next;
	message->args_n = 0;
	ret->number = 0;
	for (at += MARK; at < ret->close && *at >= '0' && *at <= '9'; at++)
		ret->number = ret->number * 10 + (uint32_t)(*at - '0');
	ret->has_words = at < ret->close && *at == ':';
	if (!ret->has_words && (at == ret->close || *at != '='))
		ret->number = 0;
	ret->body = at + (at < ret->close);
	for (at = ret->body; at < ret->close;) {
		struct message_arg *arg = &message->args[message->args_n];
		const char *begin = at + MARK, *close;

		if (!is_arg(at, ret->close)) {
			at++;
			continue;
		}
		arg->is_number = is_mark(at, ret->close, MESSAGE_NUMBER);
		at = message_skip(at, ret->close, &close);
		arg->value = begin;
		arg->size = (size_t)(close - begin);
		message->args_n += message->args_n + 1 < MESSAGE_ARGS_MAX;
	}
	ret->row = find_row(ret->number);
	message->number = ret->number;
	message->key = ret->row ? ret->row->key : NULL;
	name_args(ret);
	return next;
}

/* ---------------------------------------------------------------- what is made of it */

typedef void say_fn(const struct parsed *parsed, struct buf *out);

static void message_walk(const char *at, size_t size, say_fn *say, struct buf *out)
{
	const char *end = at + size;

	while (at < end) {
		struct parsed parsed;

		if (is_mark(at, end, MESSAGE_BEGIN)) {
			const char *next = message_parse(at, end, &parsed);

			if (parsed.number) {
				say(&parsed, out);
				at = next;
			} else {
				at += mark_size(at, end);
			}
		} else if (is_arg(at, end) || is_mark(at, end, MESSAGE_END_ARG) ||
			   is_mark(at, end, MESSAGE_END)) {
			at += MARK;
		} else {
			const char *next = next_mark(at + 1, end);

			buf_append(out, at, (size_t)(next - at));
			at = next;
		}
	}
}

static void say_arg(const struct parsed *parsed, size_t i, say_fn *say, struct buf *out)
{
	if (i < parsed->message.args_n)
		message_walk(parsed->message.args[i].value, parsed->message.args[i].size, say, out);
}

static void say_packed(const struct parsed *parsed, struct buf *out)
{
	buf_printf(out, MESSAGE_BEGIN "%u=", parsed->number);
	for (size_t i = 0; i < parsed->message.args_n; i++) {
		buf_append_str(out, parsed->message.args[i].is_number ? MESSAGE_NUMBER
								      : MESSAGE_TEXT);
		say_arg(parsed, i, say_packed, out);
		buf_append_str(out, MESSAGE_END_ARG);
	}
	buf_append_str(out, MESSAGE_END);
}

/* A message of a later version: its arguments may still show what it is about. */
static void say_unknown(const struct parsed *parsed, say_fn *say, struct buf *out)
{
	buf_printf(out, "message %u of a later version", parsed->number);
	for (size_t i = 0; i < parsed->message.args_n; i++) {
		buf_append_str(out, i ? ", " : ": ");
		say_arg(parsed, i, say, out);
	}
}

/* By the format that printf was given. */
static void say_format(const struct parsed *parsed, say_fn *say, struct buf *out)
{
	const char *at = strchr(parsed->row->released, ':') + 1, *end = at + strlen(at), *close;

	for (size_t i = 0; at < end && !is_mark(at, end, MESSAGE_END);) {
		if (is_arg(at, end)) {
			say_arg(parsed, i++, say, out);
			at = message_skip(at, end, &close);
			continue;
		}
		at += at[0] == '%' && at[1] == '%';
		buf_append_byte(out, (uint8_t)*at++);
	}
}

static void say_released(const struct parsed *parsed, struct buf *out)
{
	if (parsed->has_words)
		message_walk(parsed->body, (size_t)(parsed->close - parsed->body), say_released,
			     out);
	else if (parsed->row)
		say_format(parsed, say_released, out);
	else
		say_unknown(parsed, say_released, out);
}

static void say_words(const struct parsed *parsed, struct buf *out);

static size_t find_arg(const struct message *message, const char *name, size_t size)
{
	size_t i = 0;

	while (i < message->args_n && (strcspn(message->args[i].name, " ") != size ||
				       memcmp(message->args[i].name, name, size) != 0))
		i++;
	return i;
}

static bool is_value(const struct message_arg *arg, const char *value)
{
	return arg->size == strlen(value) && memcmp(arg->value, value, arg->size) == 0;
}

/* The brace that closes the one before. */
static const char *closing_brace(const char *at, const char *end)
{
	for (int depth = 0; at < end; at++) {
		depth += (*at == '{') - (*at == '}');
		if (depth < 0)
			return at;
	}
	return end;
}

/* {name}, {name:one|many}, {name?words, if it has a value}. */
static void message_fill(const struct parsed *parsed, const char *at, const char *end,
			 struct buf *out)
{
	while (at < end) {
		const char *close, *name = at + 1;
		const struct message_arg *arg;
		size_t size, i;

		if (*at != '{') {
			buf_append_byte(out, (uint8_t)*at++);
			continue;
		}
		close = closing_brace(name, end);
		size = strcspn(name, ":?}");
		i = find_arg(&parsed->message, name, size);
		arg = &parsed->message.args[i];
		at = close + (close < end);
		if (i == parsed->message.args_n)
			continue;
		if (name[size] == ':') {
			const char *one = name + size + 1, *many = one + strcspn(one, "|");

			if (is_value(arg, "1"))
				message_fill(parsed, one, many, out);
			else
				message_fill(parsed, many + 1, close, out);
		} else if (name[size] == '?') {
			if (arg->size && !is_value(arg, "0"))
				message_fill(parsed, name + size + 1, close, out);
		} else {
			say_arg(parsed, i, say_words, out);
		}
	}
}

static void say_words(const struct parsed *parsed, struct buf *out)
{
	const struct row *row = parsed->row;

	if (!row && parsed->has_words)
		message_walk(parsed->body, (size_t)(parsed->close - parsed->body), say_words, out);
	else if (!row)
		say_unknown(parsed, say_words, out);
	else if (*row->words)
		message_fill(parsed, row->words, row->words + strlen(row->words), out);
	else
		say_format(parsed, say_words, out);
}

static size_t depth_of(const char *at, const char *end)
{
	size_t depth = 0, most = 0;

	for (; (at = next_mark(at, end)) < end; at++) {
		if (is_mark(at, end, MESSAGE_BEGIN) || is_arg(at, end))
			depth++;
		else if (is_mark(at, end, MESSAGE_END) || is_mark(at, end, MESSAGE_END_ARG))
			depth -= depth > 0;
		most = depth > most ? depth : most;
	}
	return most;
}

/* No real message nests so many marks, and they would take much time and stack. */
static void say_bare(const char *at, const char *end, struct buf *out)
{
	for (size_t size; at < end; at += size) {
		size = mark_size(at, end);
		if (!size)
			buf_append(out, at, size = 1);
	}
}

static void say_all(const char *text, say_fn *say, struct buf *out)
{
	const char *end = text + strlen(text);

	if (depth_of(text, end) > DEPTH_MAX)
		say_bare(text, end, out);
	else
		message_walk(text, (size_t)(end - text), say, out);
}

void message_pack(const char *text, struct buf *out)
{
	say_all(text, say_packed, out);
}

void message_released(const char *text, struct buf *out)
{
	say_all(text, say_released, out);
}

void message_words(const char *text, struct buf *out)
{
	say_all(text, say_words, out);
}

/* ---------------------------------------------------------------- reading */

bool message_any(const char *text, size_t size)
{
	const char *end = text + size, *at = text;

	while ((at = next_mark(at, end)) < end)
		if (is_mark(at++, end, MESSAGE_BEGIN))
			return true;
	return false;
}

bool message_has_marks(const char *text, size_t size)
{
	const char *end = text + size, *at = text;

	while ((at = memchr(at, MESSAGE_BEGIN[0], (size_t)(end - at))))
		if (mark_size(at++, end))
			return true;
	return false;
}

bool message_read(const char *text, struct message *ret)
{
	const char *end = text + strlen(text);
	struct parsed parsed;

	if (!is_mark(text, end, MESSAGE_BEGIN))
		return false;
	message_parse(text, end, &parsed);
	*ret = parsed.message;
	return parsed.row != NULL;
}

bool message_find(const char *text, struct message *ret)
{
	for (const char *at = text; (at = strstr(at, MESSAGE_BEGIN)); at++)
		if (message_read(at, ret))
			return true;
	return false;
}

bool message_is(const char *text, const char *message)
{
	_cleanup_(buf_free) struct buf restored = { 0 };
	const char *end = text + strlen(text);
	struct parsed one, other;

	if (!is_mark(text, end, MESSAGE_BEGIN))
		return message_restore(text, message, &restored);
	message_parse(text, end, &one);
	message_parse(message, message + strlen(message), &other);
	return one.number == other.number;
}

/* How much of the text makes up to max bytes of words. */
static size_t message_fitting_size(const char *text, size_t max)
{
	const char *end = text + strlen(text), *at = text;

	for (size_t size; at < end; at += size) {
		size = mark_size(at, end);
		if (size)
			continue;
		if (max-- == 0)
			break;
		size = 1;
	}
	if (at >= end)
		return (size_t)(end - text);
	while (at > text && ((unsigned char)*at & 0xc0) == 0x80)
		at--;
	return (size_t)(at - text);
}

/* Closes the marks that are left open in the text. */
static void close_marks(const char *at, const char *end, struct buf *out)
{
	const char *open[DEPTH_MAX];
	size_t n = 0;

	for (; at < end; at++)
		if (is_mark(at, end, MESSAGE_BEGIN) || is_arg(at, end)) {
			if (n == DEPTH_MAX)
				return;
			open[n++] = is_arg(at, end) ? MESSAGE_END_ARG : MESSAGE_END;
		} else if (is_mark(at, end, MESSAGE_END) || is_mark(at, end, MESSAGE_END_ARG)) {
			n -= n > 0;
		}
	while (n > 0)
		buf_append_str(out, open[--n]);
}

char *message_cut(const char *text, size_t max)
{
	struct buf out = { 0 };
	size_t size = message_fitting_size(text, max);

	buf_append(&out, text, size);
	close_marks(text, text + size, &out);
	return buf_steal_str(&out);
}

typedef void make_fn(const char *text, struct buf *out);

static bool makes_same(make_fn *make, const char *one, const char *other)
{
	_cleanup_(buf_free) struct buf a = { 0 }, b = { 0 };

	make(one, &a);
	make(other, &b);
	return strcmp(buf_str(&a), buf_str(&b)) == 0;
}

bool message_same(const char *one, const char *other)
{
	/* A message that was cut has other words when they are made from its packed form. */
	return strcmp(one, other) == 0 || makes_same(message_pack, one, other) ||
	       makes_same(message_released, one, other);
}

void message_clean(char *text)
{
	char *end = text + strlen(text);

	for (char *at = text; (at = memchr(at, MESSAGE_BEGIN[0], (size_t)(end - at))); at++)
		if (mark_size(at, end))
			memset(at, ' ', MARK);
}

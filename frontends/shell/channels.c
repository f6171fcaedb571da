/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/shell/channels.h"

#include <errno.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"

enum { WORDS_MAX = 7 };

static const char any_name[] = "NAME";

/* The calls of spawn() in frontends/console. Uploads are missing: only administrators make them. */
static const char *const programs[][WORDS_MAX] = {
	{ "clusterctl", "relay" },
	{ "clusterctl", "vm", "screen", "--", any_name },
	{ "clusterctl", "vm", "console", "--", any_name },
	{ "clusterctl", "vm", "console", "--force", "--", any_name },
	{ "getent", "group", "clusterd", "clusterd-operators", "clusterd-readers" },
};

static bool is_call_of(const json_t *spawn, const char *const *words)
{
	size_t n = 0;

	for (; words[n]; n++) {
		const char *given = json_string_value(json_array_get(spawn, n));

		if (!given || (words[n] != any_name && strcmp(given, words[n]) != 0))
			return false;
	}
	return n == json_array_size(spawn);
}

static bool is_program_of_page(const json_t *spawn)
{
	for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
		if (is_call_of(spawn, programs[i]))
			return true;
	return false;
}

static bool has_only(const json_t *message, const char *const *keys)
{
	size_t known = 0;

	for (; *keys; keys++)
		known += json_object_get(message, *keys) != NULL;
	return known == json_object_size(message);
}

static json_t *copy_keys(const json_t *message, const char *const *keys)
{
	json_t *copy = json_object();

	for (; *keys; keys++)
		if (json_object_get(message, *keys))
			json_object_set(copy, *keys, json_object_get(message, *keys));
	return copy;
}

#define KEYS(...) ((const char *const[]){ "command", __VA_ARGS__, NULL })
#define OPEN_KEYS(...) \
	KEYS("channel", "payload", "host", "group", "binary", "flow-control", __VA_ARGS__)

static bool may_open(const json_t *open)
{
	if (json_object_get(open, "host") && !field_is(open, "host", "localhost"))
		return false;
	if (field_is(open, "payload", "stream"))
		return has_only(open, OPEN_KEYS("spawn", "err", "batch", "latency")) &&
		       is_program_of_page(json_object_get(open, "spawn"));
	/* The web server fetches the files of the page in this way. */
	return field_is(open, "payload", "http-stream1") &&
	       field_is(open, "internal", "packages") &&
	       has_only(open, OPEN_KEYS("internal", "method", "path", "headers"));
}

/*
 * The bridge itself closes this channel with "access-denied", because it has no administrative
 * access. So the filter never has to write between the bridge's own frames.
 */
static json_t *refused_open(const json_t *open)
{
	return json_pack("{s:s,s:s,s:s,s:s}", "command", "open", "channel",
			 field_text(open, "channel"), "payload", "refused", "superuser", "require");
}

json_t *channels_filter(const json_t *message)
{
	static const char *const harmless[] = { "done", "close", "ping", "pong", "kill" };

	if (field_is(message, "command", "open"))
		return may_open(message) ? json_deep_copy(message) : refused_open(message);
	if (field_is(message, "command", "init"))
		return json_pack("{s:s,s:i,s:s,s:b}", "command", "init", "version", 1, "host",
				 "localhost", "superuser", false);
	for (size_t i = 0; i < ARRAY_SIZE(harmless); i++)
		if (field_is(message, "command", harmless[i]))
			return copy_keys(message, KEYS("channel", "problem", "sequence", "group"));
	return NULL;
}

/* A frame begins with its length in decimal and a line end. Returns 0 at the end of the input. */
static int read_length(FILE *from)
{
	int length = 0, c = getc(from);

	if (c == EOF)
		return 0;
	for (; c >= '0' && c <= '9'; c = getc(from)) {
		length = length * 10 + (c - '0');
		if (length > CHANNELS_FRAME_MAX)
			return -EMSGSIZE;
	}
	return c == '\n' && length ? length : -EBADMSG;
}

static int write_frame(FILE *to, const char *frame, size_t size)
{
	fprintf(to, "%zu\n", size);
	return fwrite(frame, 1, size, to) == size && fflush(to) == 0 ? 0 : -EPIPE;
}

static int pass_control(const char *text, size_t size, FILE *to)
{
	json_auto_t *message = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
	json_auto_t *passed = NULL;
	_cleanup_(freep) char *dumped = NULL, *frame = NULL;

	if (!json_is_object(message))
		return -EBADMSG;
	passed = channels_filter(message);
	if (!passed)
		return 0;
	dumped = json_dumps(passed, JSON_COMPACT);
	if (!dumped)
		return -ENOMEM;
	frame = mem_printf("\n%s", dumped);
	return write_frame(to, frame, strlen(frame));
}

/* The first line names the channel. An empty name marks a control message. */
static int pass_frame(const char *frame, size_t size, FILE *to)
{
	const char *end = memchr(frame, '\n', size);

	if (!end || memchr(frame, '\0', (size_t)(end - frame)))
		return -EBADMSG;
	return end == frame ? pass_control(frame + 1, size - 1, to) : write_frame(to, frame, size);
}

int channels_pass(FILE *from_server, FILE *to_bridge)
{
	int r;

	while ((r = read_length(from_server)) > 0) {
		size_t size = (size_t)r;
		_cleanup_(freep) char *frame = mem_array(size, 1);

		if (fread(frame, 1, size, from_server) != size)
			return -EBADMSG;
		r = pass_frame(frame, size, to_bridge);
		if (r < 0)
			break;
	}
	return r;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/stream.h"

#include <errno.h>

#include "api/json_field.h"
#include "base/text.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/routes.h"
#include "process/clock.h"

#define EVENT_STREAM "text/event-stream"
#define ID_MAX (1LL << 53)

enum { LOOK_MS = 500, SIGN_OF_LIFE_MS = 10000 };

/* They would change whose connection it is, pass a descriptor, or show a screen or a secret. */
static const char *const local_verbs[] = { "login", "backup", "screen", "console", "picture",
					   "as-root", "as-owner", "read-as-root", "channel-secret",
					   NULL };
static const char *const relay_verbs[] = { "run", "describe", "disk-new", "media", NULL };

static void end_stream(struct call *call)
{
	call->write_record = NULL;
	call_release(call);
}

/* The status is sent by now, so an error of the gate becomes the last record. */
static void end_with_error(struct call *call)
{
	json_auto_t *error = steal_ptr(call->error);

	call->write_record(call, &(struct client_record){ .last = true, .error = error });
	end_stream(call);
}

/* False: nothing came in that time. */
static bool pass_record(struct call *call, int wait_ms)
{
	_cleanup_(client_record_free) struct client_record record = { 0 };
	int r = client_next(call->daemon, wait_ms, &record);

	if (r == -ETIMEDOUT)
		return false;
	if (r < 0) {
		if (call->place == GATE_STREAM || call->place == GATE_STREAM_READER)
			call_fail(call, "no-daemon", "clusterd has closed the connection");
		else
			gate_fail_unanswered(call, r);
		end_with_error(call);
		return true;
	}
	call->write_record(call, &record);
	if (record.last)
		end_stream(call);
	return true;
}

void gate_stream_fill(struct call *call)
{
	uint64_t sign_ms = clock_ms() + SIGN_OF_LIFE_MS;

	while (!call->output.len && call->write_record) {
		if (call_is_abandoned(call, 0))
			end_stream(call);
		else if (clock_ms() >= sign_ms)
			call->write_record(call, NULL);
		else
			pass_record(call, LOOK_MS);
	}
}

static void write_events(struct call *call, const struct client_record *record)
{
	json_t *item;
	size_t i;

	if (!record) {
		buf_append_str(&call->output, ":\n\n");
		return;
	}
	if (record->error) {
		buf_append_str(&call->output, "event: error\ndata: ");
		call_write(call, json_incref(record->error));
		buf_append_byte(&call->output, '\n');
	}
	json_array_foreach(record->data, i, item) {
		if (strcmp(call->route->verb, "events") == 0)
			buf_printf(&call->output, "id: %lld\n", field_number(item, "id"));
		buf_append_str(&call->output, "data: ");
		call_write(call, json_incref(item));
		buf_append_byte(&call->output, '\n');
	}
}

void gate_serve_feed(struct call *call)
{
	const char *verb = call->route->verb, *last = call_header(call, "last-event-id");
	bool follows = strstr(call_header(call, "accept") ?: "", EVENT_STREAM) &&
		       strcmp(call->method, "HEAD") != 0;
	json_auto_t *request = json_pack("{ss sb}", "do", verb, "follow", follows);
	uint64_t after;

	json_object_update(request, call->query);
	if (last && strcmp(verb, "events") == 0) {
		if (text_parse_uint(last, 0, ID_MAX, &after) < 0) {
			call_fail(call, "bad-request", "Last-Event-ID must be an event id");
			return;
		}
		json_object_set_new(request, "after", json_integer((json_int_t)after));
	}
	if (!follows) {
		call_write(call, gate_ask(call, steal_ptr(request)));
	} else if (gate_move_to(call, GATE_STREAM) == 0 && gate_send(call, request) == 0) {
		call->type = EVENT_STREAM;
		call->write_record = write_events;
		write_events(call, NULL);
	}
}

static void write_line(struct call *call, const struct client_record *record)
{
	json_auto_t *nothing = json_array();
	const struct client_record empty = { .data = nothing };

	record = record ?: &empty;
	call_write(call, json_pack("{so sI sb sb sO* sO*}", "id",
				   call->id < 0 ? json_null() : json_integer(call->id), "seq",
				   call->seq++, "last", record->last, "ok", !record->error, "data",
				   record->data, "error", record->error));
}

static bool has_verb(const json_t *request, const char *const *verbs)
{
	while (*verbs && !field_is(request, "do", *verbs))
		verbs++;
	return *verbs;
}

static bool is_endless(const json_t *request)
{
	return field_true(request, "follow") ||
	       (field_is(request, "do", "watch") && !json_object_get(request, "follow"));
}

static void pass_to_relay(struct call *call)
{
	json_auto_t *data = gate_ask_relay(call, json_incref(call->body));

	if (!data)
		return;
	write_line(call, &(struct client_record){ .last = true, .data = data });
	end_stream(call);
}

/* The answer is collected first, so that a slow reader holds no place. */
static void pass_whole(struct call *call)
{
	gate_send(call, call->body);
	while (!call->error && call->write_record)
		if (call->output.len > GATE_ANSWER_MAX)
			call_fail(call, "limit", "the response is too large: request less data");
		else if (!pass_record(call, GATE_DAEMON_MS))
			gate_fail_unanswered(call, -ETIMEDOUT);
}

void gate_serve_request(struct call *call)
{
	json_t *request = call->body, *id = json_object_get(request, "id");

	call->write_record = write_line;
	call->id = json_integer_value(id);
	if (!json_is_integer(id) || call->id > ID_MAX)
		call->id = -1;
	if (call->id < 0)
		call_fail(call, "bad-request",
			  "a request must be a JSON object with 'do', and an 'id' from 0 to 2^53");
	else if (has_verb(request, local_verbs))
		call_fail(call, "denied",
			  "'%s' is not available over HTTPS", field_text(request, "do"));
	else if (has_verb(request, relay_verbs))
		pass_to_relay(call);
	else if (!is_endless(request))
		pass_whole(call);
	else if (gate_move_to(call, GATE_STREAM) == 0)
		gate_send(call, request);
	if (call->error)
		end_with_error(call);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/call.h"

#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/mem.h"

struct call *call_new(void)
{
	struct call *call = mem_new(struct call);

	call->headers = json_object();
	call->query = json_object();
	call->answer_headers = json_object();
	call->hangup = -1;
	return call;
}

void call_release(struct call *call)
{
	client_free(steal_ptr(call->daemon));
	gate_place_leave(call->place);
	call->place = GATE_NO_PLACE;
}

void call_free(struct call *call)
{
	call_release(call);
	if (call->hangup >= 0)
		close(call->hangup);
	json_decref(call->headers);
	json_decref(call->query);
	json_decref(call->body);
	json_decref(call->login);
	json_decref(call->answer_headers);
	json_decref(call->error);
	buf_free(&call->input);
	buf_free(&call->output);
	json_decref(call->params);
	free(call);
}

const char *call_header(const struct call *call, const char *name)
{
	return json_string_value(json_object_get(call->headers, name));
}

bool call_is_abandoned(const struct call *call, int wait_ms)
{
	struct pollfd hangup = { .fd = call->hangup, .events = POLLIN };

	return poll(&hangup, 1, wait_ms) > 0;
}

void call_write(struct call *call, json_t *json)
{
	_cleanup_(freep) char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);

	if (text)
		buf_printf(&call->output, "%s\n", text);
	json_decref(json);
}

void call_set_header(struct call *call, const char *name, json_t *text)
{
	json_object_set_new(call->answer_headers, name, text);
}

void call_append_encoded(struct buf *url, const char *text)
{
	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		buf_printf(url, isalnum(*at) || strchr("-._~:/", *at) ? "%c" : "%%%02X", *at);
}

int call_fail_with(struct call *call, json_t *error)
{
	if (!call->error)
		call->error = json_incref(error);
	return -EINVAL;
}

int call_fail(struct call *call, const char *code, const char *format, ...)
{
	json_auto_t *error = NULL;
	json_t *text;
	va_list args;

	va_start(args, format);
	/* It fails if it quotes what is not UTF-8. */
	text = json_vsprintf(format, args) ?: json_string(code);
	va_end(args);
	error = json_pack("{ss so}", "code", code, "text", text);
	return call_fail_with(call, error);
}

int call_fail_too_large(struct call *call)
{
	call->status = 413;
	return call_fail(call, "bad-request",
			 "a request must not exceed %d bytes", CLIENT_REQUEST_MAX);
}

unsigned call_status_of(const char *code)
{
	static const struct {
		const char *code;
		unsigned status;
	} statuses[] = {
		{ "bad-request", 400 }, { "usage", 400 },     { "denied", 403 },
		{ "no-such", 404 },     { "stale", 412 },     { "invalid", 422 },
		{ "limit", 429 },       { "no-daemon", 502 }, { "not-ready", 503 },
		{ "no-quorum", 503 },   { "timeout", 504 },   { "unknown-outcome", 504 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(statuses); i++)
		if (strcmp(code, statuses[i].code) == 0)
			return statuses[i].status;
	return 409;
}

void call_finish(struct call *call)
{
	if (call->error) {
		if (call->status < 400)
			call->status = call_status_of(field_text(call->error, "code"));
		call->type = NULL;
		call->write_record = NULL;
		buf_reset(&call->output);
		call_write(call, steal_ptr(call->error));
	}
	call->status = call->status ?: 200;
	call->type = call->type ?: "application/json";
	if (call->status == 429 || call->status == 503)
		call_set_header(call, "Retry-After", json_string("5"));
	if (!call->write_record)
		call_release(call);
}

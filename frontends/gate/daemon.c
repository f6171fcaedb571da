/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/daemon.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "api/json_field.h"
#include "api/program.h"
#include "base/mem.h"
#include "frontends/gate/routes.h"
#include "process/clock.h"

#define BEARER "Bearer"

enum { PLACE_WAIT_MS = 10000, BARRED_DELAY_MS = 1000, KEY_MAX = 256, COMPLAINT_MAX = 1000 };

static int take_place(struct call *call, enum gate_place place)
{
	uint64_t wait_ms = place == GATE_STREAM || place == GATE_UPLOAD ? 0 : PLACE_WAIT_MS;

	call_release(call);
	if (place == GATE_SLOW && call->is_reader)
		place = GATE_SLOW_READER;
	if (place == GATE_STREAM && call->is_reader)
		place = GATE_STREAM_READER;
	if (!gate_place_take(place, wait_ms))
		return call_fail(call, "limit",
				 "this gate is serving too many requests of this kind: try again "
				 "later, or use another node");
	call->place = place;
	return 0;
}

enum gate_place gate_slow_place(const struct call *call)
{
	bool copies = call->route->is_job || json_object_get(call->query, "clone_of");

	return copies && !call->plan && !call->is_reader ? GATE_JOB : GATE_SLOW;
}

static int open_socket(struct call *call)
{
	int r = client_open(call->socket, &call->daemon);

	return r < 0 ? call_fail(call, "no-daemon", "clusterd does not answer on this node: %s",
				 strerror(-r)) : 0;
}

int gate_move_to(struct call *call, enum gate_place place)
{
	json_auto_t *identity = NULL;
	json_t *request;

	if (call->place == place && call->daemon)
		return 0;
	if (take_place(call, place) < 0 || open_socket(call) < 0)
		return -EINVAL;
	request = json_pack("{ss}", "do", "login");
	json_object_update(request, call->login);
	identity = gate_ask(call, request);
	call->is_reader = field_is(identity, "role", "reader");
	if (!identity)
		call_release(call);
	return identity ? 0 : -EINVAL;
}

static void ask_for_key(struct call *call)
{
	call->status = 401;
	call_set_header(call, "WWW-Authenticate", json_string("Bearer"));
}

int gate_login(struct call *call)
{
	const char *given = call_header(call, "authorization") ?: "";
	bool is_barred = gate_wrong_key_bars(call->from, clock_ms());
	size_t scheme = strcspn(given, " \t"), skip = scheme + strspn(given + scheme, " \t");
	int r;

	if (scheme != strlen(BEARER) || strncasecmp(given, BEARER, scheme) != 0 || !given[skip] ||
	    strlen(given) > KEY_MAX) {
		ask_for_key(call);
		return call_fail(call, "denied",
				 "send the header 'Authorization: Bearer KEY'; to create a key, "
				 "run clusterctl key add");
	}
	call->login = json_pack("{ss ss}", "key", given + skip, "from", call->from);
	/* Good keys still pass: they may share the address with a program whose key has ended. */
	if (is_barred)
		clock_sleep(BARRED_DELAY_MS);
	r = gate_move_to(call, GATE_QUICK);
	if (!field_is(call->error, "code", "denied"))
		return r;
	if (is_barred) {
		json_decref(steal_ptr(call->error));
		return call_fail(call, "limit",
				 "this key is invalid, and too many invalid keys have come from %s",
				 call->from);
	}
	ask_for_key(call);
	gate_wrong_key_note(call->from, clock_ms());
	fprintf(stderr, "a key from %s was refused\n", call->from);
	return r;
}

int gate_send(struct call *call, json_t *request)
{
	int r = client_send(call->daemon, request);

	if (r == -E2BIG)
		return call_fail_too_large(call);
	return r < 0 ? call_fail(call, "no-daemon",
				 "the request could not be sent to clusterd: %s", strerror(-r))
		     : 0;
}

int gate_fail_unanswered(struct call *call, int error)
{
	return call_fail(call, "unknown-outcome", "clusterd has not answered (%s); a change may "
			 "or may not have been made", strerror(-error));
}

static void join(json_t *data, json_t *more)
{
	if (json_is_array(data))
		json_array_extend(data, more);
	else
		json_object_set_new(data, "xml", json_pack("s+", field_text(data, "xml"),
							   field_text(more, "xml")));
}

json_t *gate_ask(struct call *call, json_t *request)
{
	json_auto_t *data = NULL;
	int r = gate_send(call, request);

	json_decref(request);
	while (r == 0) {
		_cleanup_(client_record_free) struct client_record record = { 0 };

		r = client_next(call->daemon, GATE_DAEMON_MS, &record);
		if (r < 0)
			gate_fail_unanswered(call, r);
		else if (record.error)
			r = call_fail_with(call, record.error);
		else if (data)
			join(data, record.data);
		else
			data = json_incref(record.data);
		if (r == 0 && record.last)
			return steal_ptr(data);
	}
	return NULL;
}

int gate_start(struct call *call, enum gate_place place, const json_t *args, struct running **ret)
{
	_cleanup_(freep) char *program = api_clusterctl_path();
	_cleanup_(freep) char *login = json_dumps(call->login, JSON_COMPACT);
	_cleanup_(freep) char *variable = mem_printf("CLUSTERD_LOGIN=%s", login);
	_cleanup_(argv_free) struct argv argv = { 0 };
	/* An upload learns from the end of its input that the client is gone, and tidies up. */
	const struct run run = { .argv = &argv, .variable = variable, .death_signal = SIGTERM,
				 .output_max = GATE_ANSWER_MAX, .errors_max = COMPLAINT_MAX,
				 .stop_fds = { place == GATE_UPLOAD ? 0 : call->hangup } };
	const json_t *arg;
	size_t i;
	int r;

	if (take_place(call, place) < 0)
		return -EINVAL;
	argv_add_all(&argv, program, "--socket", call->socket, NULL);
	json_array_foreach(args, i, arg)
		argv_add(&argv, json_string_value(arg));
	r = run_start(&run, ret);
	if (r < 0)
		return call_fail(call, "not-ready", "%s cannot be run: %s", program, strerror(-r));
	return 0;
}

int gate_run(struct call *call, const char *word, const char *input, struct buf *ret_output)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	json_auto_t *args = json_pack("[s]", word);
	struct running *child = NULL;
	int r;

	if (strlen(input) > CLIENT_REQUEST_MAX)
		return call_fail_too_large(call);
	if (gate_start(call, gate_slow_place(call), args, &child) < 0)
		return -EINVAL;
	r = run_finish(child, input, strlen(input), RUN_FOREVER, &result);
	if (r < 0)
		return call_fail(call, "not-ready", "clusterctl cannot be run: %s", strerror(-r));
	if (!result.exited || !result.output.len || result.output.len >= GATE_ANSWER_MAX)
		return call_fail(call, "unknown-outcome",
				 "clusterctl returned an incomplete answer: %s",
				 buf_str(&result.errors));
	buf_append(ret_output, result.output.data, result.output.len);
	return 0;
}

json_t *gate_ask_relay(struct call *call, json_t *request)
{
	_cleanup_(freep) char *text = NULL, *line = NULL;
	_cleanup_(buf_free) struct buf output = { 0 };
	json_auto_t *record = NULL;

	json_object_set_new(request, "id", json_integer(1));
	text = json_dumps(request, JSON_COMPACT);
	line = mem_printf("%s\n", text);
	json_decref(request);
	if (gate_run(call, "relay", line, &output) < 0)
		return NULL;
	record = json_loads(buf_str(&output), 0, NULL);
	if (json_object_get(record, "error"))
		call_fail_with(call, json_object_get(record, "error"));
	else if (!json_object_get(record, "data"))
		gate_fail_unanswered(call, -EPROTO);
	return call->error ? NULL : json_incref(json_object_get(record, "data"));
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/read.h"

#include <pthread.h>

#include "api/event_export.h"
#include "api/json_field.h"
#include "base/text.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/routes.h"
#include "process/clock.h"

enum { HEALTH_KEPT_MS = 1000, HEALTH_WAIT_MS = 2000 };

json_t *gate_read_named(struct call *call, const char *verb, const char *name)
{
	return gate_ask(call, json_pack("{ss ss}", "do", verb, "name", name));
}

json_t *gate_read_operation(struct call *call, json_int_t id)
{
	return gate_ask(call, json_pack("{ss sI}", "do", "operation", "operation", id));
}

json_t *gate_read_setting(struct call *call)
{
	json_auto_t *settings = gate_ask(call, json_pack("{ss}", "do", "settings"));
	json_t *setting;
	size_t i;

	json_array_foreach(settings, i, setting)
		if (field_is(setting, "name", call->name))
			return json_incref(setting);
	call_fail(call, "no-such", "there is no setting '%s': see /v1/settings", call->name);
	return NULL;
}

json_t *gate_etag(const json_t *definition)
{
	return json_sprintf("\"%s\"", field_text(definition, "digest"));
}

void gate_serve_read(struct call *call)
{
	const char *verb = call->route->verb;
	uint64_t id;

	if (!call->name) {
		call_write(call, gate_ask(call, json_pack("{ss}", "do", verb)));
	} else if (strcmp(verb, "operation") != 0) {
		call_write(call, gate_read_named(call, verb, call->name));
	} else if (text_parse_uint(call->name, 1, INT64_MAX, &id) == 0) {
		call_write(call, gate_read_operation(call, (json_int_t)id));
	} else {
		call_fail(call, "no-such", "an operation id must be a number");
	}
}

void gate_serve_vm(struct call *call)
{
	/* First, so that a change in between makes the tag stale, and not the definition. */
	json_auto_t *definition = gate_read_named(call, "dumpxml", call->name);

	if (call->error)
		return;
	call_set_header(call, "ETag", gate_etag(definition));
	gate_serve_read(call);
}

void gate_serve_csv(struct call *call)
{
	json_auto_t *events = gate_read_named(call, call->route->verb, call->name);

	if (events)
		events_write_csv(events, &call->output);
}

void gate_serve_setting(struct call *call)
{
	call_write(call, gate_read_setting(call));
}

void gate_serve_metrics(struct call *call)
{
	gate_run(call, "metrics", "", &call->output);
}

static bool node_can_decide(const char *socket)
{
	_cleanup_(client_reply_free) struct client_reply reply = { 0 };
	_cleanup_(client_freep) struct client *daemon = NULL;
	json_auto_t *request = json_pack("{ss}", "do", "alive");

	return client_open(socket, &daemon) == 0 &&
	       client_ask(daemon, request, HEALTH_WAIT_MS, &reply) == 0 &&
	       field_true(json_array_get(reply.records, 0), "open");
}

/* Anybody may ask, so all share one look a second, and learn no reason. */
void gate_serve_health(struct call *call)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static uint64_t until_ms;
	static bool is_healthy;

	pthread_mutex_lock(&lock);
	if (clock_ms() >= until_ms) {
		is_healthy = node_can_decide(call->socket);
		until_ms = clock_ms() + HEALTH_KEPT_MS;
	}
	if (is_healthy)
		call_write(call, json_pack("{sb}", "ok", true));
	else
		call_fail(call, "not-ready",
			  "this node is not ready or has no quorum: try another node");
	pthread_mutex_unlock(&lock);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/change.h"

#include <inttypes.h>

#include "api/json_field.h"
#include "base/digest.h"
#include "base/mem.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/read.h"
#include "frontends/gate/routes.h"
#include "process/clock.h"

enum { LOOK_EVERY_MS = 200 };

json_t *gate_change_request(const struct call *call, const char *command, json_t *members)
{
	json_object_set_new(members, "name", json_string(call->name));
	return json_pack("{ss s{so}}", "do", "command", "command", command, members);
}

json_t *gate_change_await(struct call *call, json_int_t op, uint64_t wait_s)
{
	uint64_t end_ms = clock_ms() + wait_s * 1000;

	for (;;) {
		json_auto_t *operation = gate_read_operation(call, op);

		if (field_is(operation, "outcome", "done"))
			return steal_ptr(operation);
		if (!field_is(operation, "outcome", "running")) {
			bool is_known = !field_is(operation, "outcome", "unknown");

			call_fail(call, is_known ? "failed" : "unknown-outcome", "%s",
				  field_text(operation, "text"));
			json_object_set_new(call->error, "op", json_integer(op));
			return NULL;
		}
		if (clock_ms() >= end_ms || call_is_abandoned(call, LOOK_EVERY_MS))
			return steal_ptr(operation);
	}
}

void gate_change_follow(struct call *call, json_t *answer)
{
	json_int_t op = field_number(answer, "op");
	json_t *operation = op && call->wait_s ? gate_change_await(call, op, call->wait_s) : NULL;

	if (op && !field_is(operation, "outcome", "done")) {
		call->status = 202;
		call_set_header(call, "Location", json_sprintf("/v1/operations/%lld", op));
	}
	if (operation)
		json_object_set_new(answer, "operation", operation);
}

void gate_change_answer(struct call *call, json_t *answer)
{
	gate_change_follow(call, answer);
	call_write(call, answer);
}

/* The same on every node, and another for each key, because clients choose such texts alike. */
static json_t *request_number(struct call *call, const char *text)
{
	json_auto_t *identity = gate_ask(call, json_pack("{ss}", "do", "whoami"));
	_cleanup_(freep) char *both = mem_printf("%s\n%s", field_text(identity, "user"), text);

	return json_sprintf("0x%016" PRIx64, digest_bytes(both, strlen(both)) ?: 1);
}

static json_t *send_command(struct call *call)
{
	const char *once = call_header(call, "idempotency-key");
	json_auto_t *request = gate_change_request(call, call->route->verb, json_copy(call->body));

	if (call->plan)
		json_object_set_new(request, "plan", json_true());
	else if (once)
		json_object_set_new(request, "request", request_number(call, once));
	return call->error ? NULL : gate_ask(call, steal_ptr(request));
}

void gate_serve_change(struct call *call)
{
	json_auto_t *fixed = json_loads(call->route->fixed ?: "{}", 0, NULL);

	/* Before the change: a refusal for lack of a place must mean that nothing was done. */
	if (call->wait_s && gate_move_to(call, GATE_SLOW) < 0)
		return;
	if (json_object_get(call->body, "to")) {
		json_auto_t *node = gate_read_named(call, "node", field_text(call->body, "to"));

		if (!node)
			return;
		json_object_set(call->body, "to", json_object_get(node, "id"));
	}
	json_object_update(call->body, fixed);
	gate_change_answer(call, send_command(call));
}

/* Some settings say yes and no, and others on and off. */
static char *setting_text(const json_t *setting, const json_t *value)
{
	if (json_is_boolean(value) && !field_is(setting, "default", "yes") &&
	    !field_is(setting, "default", "no"))
		return mem_strdup(json_is_true(value) ? "on" : "off");
	return gate_text_of(value);
}

void gate_serve_put_setting(struct call *call)
{
	json_auto_t *setting = gate_read_setting(call);
	_cleanup_(freep) char *value = setting_text(setting, json_object_get(call->body, "value"));
	bool same = field_is(setting, "value", value);
	json_t *answer;

	json_object_set_new(call->body, "value", json_string(value));
	/* A plan still proves the quorum, without which the value may be an old one. */
	call->plan |= same;
	answer = call->error ? NULL : send_command(call);
	json_object_set_new(answer, "changed", json_boolean(!same));
	call_write(call, answer);
}

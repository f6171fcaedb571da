/* SPDX-License-Identifier: GPL-2.0-or-later */
/* PUT of a VM: definition, settings, size and state, in this order, and only what differs. */
#include <errno.h>

#include "api/json_field.h"
#include "base/text.h"
#include "frontends/gate/change.h"
#include "frontends/gate/commands.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/read.h"
#include "frontends/gate/routes.h"
#include "frontends/gate/stamp.h"

/* A change of memory takes longer for a larger guest, and ends by itself if it stalls. */
#define RESIZE_WAIT_S UINT32_MAX

struct put {
	struct call *call;
	json_t *steps; /* the daemon's answer to each part that differed */
	const json_t *described;
	json_int_t op; /* of the last step */
};

/* These two take the request. */
static int change(struct put *put, const char *part, json_t *request)
{
	json_t *answer;

	json_object_set_new(request, "plan", json_boolean(put->call->plan));
	answer = gate_ask(put->call, request);
	put->op = field_number(answer, "op");
	return answer ? json_object_set_new(put->steps, part, answer) : -EINVAL;
}

/* Only the cluster knows which spellings mean the same. */
static int change_unless_same(struct put *put, const char *part, json_t *request)
{
	json_auto_t *plan = NULL;

	json_object_set_new(request, "plan", json_true());
	plan = gate_ask(put->call, json_incref(request));
	if (plan && !field_is(plan, "message", "plan.same"))
		return change(put, part, request);
	json_decref(request);
	return plan ? 0 : -EINVAL;
}

/* Takes vm-add or vm-edit. The gate parses only XML that the daemon has accepted. */
static int define(struct put *put, json_t *taken)
{
	json_auto_t *request = taken, *plan = NULL;
	_cleanup_(freep) char *stamped = NULL;
	struct call *call = put->call;

	json_object_set(request, "xml", json_object_get(call->body, "definition"));
	json_object_set_new(request, "plan", json_true());
	plan = gate_ask(call, json_incref(request));
	if (!plan)
		return -EINVAL;
	stamped = gate_stamp_add(field_text(request, "xml"), call->name);
	if (!stamped)
		return call_fail(call, "invalid", "the <name> of the definition must be %s",
				 call->name);
	json_object_set_new(request, "xml", json_string(stamped));
	return change(put, "definition", steal_ptr(request));
}

/* It begins stopped, so that its settings hold from its first start. */
static int add(struct put *put)
{
	const json_t *set = json_object_get(put->call->body, "set");

	put->call->status = put->call->plan ? 200 : 201;
	return define(put, json_pack("{ss ss sb sb}", "do", "vm-add", "wanted", "stopped", "ha",
				     !field_is(set, "ha", "no"), "managed",
				     !field_is(set, "managed", "no")));
}

static int put_settings(struct put *put)
{
	json_t *set = json_object_get(put->call->body, "set"), *changes, *value;
	const char *key;

	if (!json_object_size(set))
		return 0;
	changes = json_array();
	json_object_foreach(set, key, value) {
		const json_t *known = gate_command_key(put->described, "vm set", key);
		const char *field = known ? field_text(known, "field") : key;

		json_array_append_new(changes, json_pack("{ss sO}", "key", field, "value", value));
	}
	return change_unless_same(put, "set", gate_change_request(put->call, "vm_set",
						json_pack("{so}", "changes", changes)));
}

static int put_size(struct put *put, const json_t *vm)
{
	json_t *size = json_object_get(put->call->body, "size"), *request;
	json_t *memory = json_object_get(size, "memory_mib");
	json_t *cpus = json_object_get(size, "vcpus");
	const json_t *has = json_object_get(vm, "at_next_start");

	if ((!memory || json_equal(memory, json_object_get(has, "memory_now_mib"))) &&
	    (!cpus || json_equal(cpus, json_object_get(has, "vcpus_now"))))
		return 0;
	request = json_pack("{ss ss}", "do", "vm-size", "name", put->call->name);
	json_object_update(request, size);
	return change(put, "size", request);
}

static int put_wanted(struct put *put, const json_t *vm)
{
	struct call *call = put->call;
	const char *wanted = json_string_value(json_object_get(call->body, "wanted"));

	if (!wanted)
		return 0;
	if (field_is(vm, "wanted", wanted) &&
	    !(field_is(vm, "state", "failed") && field_is(vm, "wanted", "running"))) {
		/* A repeated call waits for what the first one began. */
		if (!put->op && !call->plan && !field_is(vm, "state", wanted))
			put->op = field_number(vm, "op");
		return 0;
	}
	/* It would cancel the change of size. */
	if (put->op)
		json_decref(gate_change_await(call, put->op, RESIZE_WAIT_S));
	if (call->error)
		return -EINVAL;
	return change(put, "wanted",
		      gate_change_request(call, "vm_want", json_pack("{ss}", "wanted", wanted)));
}

static int put_parts(struct put *put)
{
	struct call *call = put->call;
	const char *xml = json_string_value(json_object_get(call->body, "definition"));
	const char *match = call_header(call, "if-match");
	json_auto_t *present = gate_read_named(call, "dumpxml", call->name);
	json_auto_t *tag = gate_etag(present), *vm = NULL;
	json_t *digest = json_object_get(present, "digest");
	int r = 0;

	if (xml && field_is(call->error, "code", "no-such"))
		json_decref(steal_ptr(call->error));
	if (call->error)
		return -EINVAL;
	if (match && (!digest || (strcmp(match, "*") && strcmp(match, json_string_value(tag)))))
		return call_fail(call, "stale", "the definition of %s has changed: read it again",
				 call->name);
	if (!digest)
		r = add(put);
	else if (xml && !gate_stamp_matches(field_text(present, "xml"), xml))
		r = define(put, json_pack("{ss ss sO sb}", "do", "vm-edit", "name", call->name,
					  "digest", digest, "as_new", true));
	if (r < 0 || (!digest && call->plan))
		return r;
	if (put_settings(put) < 0 || !(vm = gate_read_named(call, "vm", call->name)))
		return -EINVAL;
	if (!field_true(vm, "current"))
		return call_fail(call, "no-quorum", "this node has no quorum: try another node");
	return put_size(put, vm) ?: put_wanted(put, vm);
}

static int check_size(struct call *call, json_t *size)
{
	if (json_unpack_ex(size, NULL, JSON_VALIDATE_ONLY, "{s?i s?i !}", "memory_mib", "vcpus"))
		return call_fail(call, "bad-request",
				 "'size' accepts only the integers memory_mib and vcpus");
	return 0;
}

/* The daemon has a request of its own for sizes, so these keys move from "set" to "size". */
static void move_to_size(struct call *call, const char *key, const char *text)
{
	bool is_memory = strcmp(key, "memory") == 0;
	const char *field = is_memory ? "memory_mib" : "vcpus";
	json_t *size = json_object_get(call->body, "size");
	uint64_t number = 0;

	if (is_memory ? text_parse_mib(text, &number) < 0
		      : text_parse_uint(text, 1, UINT32_MAX, &number) < 0)
		call_fail(call, "invalid", "'set.%s' must be %s: set a maximum in %s/spec", key,
			  is_memory ? "one size, such as 4G" : "one number", call->path);
	if (json_object_get(size, field))
		call_fail(call, "bad-request", "send either 'set.%s' or 'size.%s'", key, field);
	if (!size) {
		size = json_object();
		json_object_set_new(call->body, "size", size);
	}
	json_object_set_new(size, field, json_integer((json_int_t)number));
}

/* Leaves in "set" only the settings that the daemon knows as such, as text. */
static int prepare_settings(struct call *call, const json_t *described)
{
	json_t *given = json_object_get(call->body, "set"), *set = json_object(), *value;
	const char *key;

	json_object_foreach(given, key, value) {
		const char *form = field_text(gate_command_key(described, "vm set", key), "value");
		_cleanup_(freep) char *text = gate_text_with_unit(value, form);

		if (strcmp(key, "memory") == 0 || strcmp(key, "vcpus") == 0)
			move_to_size(call, key, text);
		else if (strcmp(key, "boot") == 0)
			call_fail(call, "invalid", "'set' cannot change the boot order: set it in "
				  "the definition, or in %s/spec", call->path);
		else if (text_list_has("machine,firmware,bus,nic_model", key))
			call_fail(call, "invalid", "'set.%s' is hardware: change it in the "
				  "definition, or in %s/spec", key, call->path);
		else
			json_object_set_new(set, key, json_string(text));
	}
	json_object_set_new(call->body, "set", set);
	return call->error ? -EINVAL : 0;
}

void gate_serve_put_vm(struct call *call)
{
	json_auto_t *steps = json_object();
	struct put put = { call, steps, gate_commands_describe(call) };
	json_t *size;

	if (prepare_settings(call, put.described) < 0)
		return;
	size = json_object_get(call->body, "size");
	if (size && check_size(call, size) < 0)
		return;
	if (gate_move_to(call, call->wait_s || size ? GATE_SLOW : GATE_QUICK) < 0)
		return;
	if (put_parts(&put) == 0)
		gate_change_answer(call, json_pack("{sb sO sI}", "changed",
						   json_object_size(steps) > 0, "steps", steps,
						   "op", put.op));
	json_object_set(call->error, "steps", steps);
}

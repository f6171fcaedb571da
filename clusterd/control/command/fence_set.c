/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A fence device that changes: the whole of it, made of what is on record and what the request
 * says, goes into one command. So there always is one, the old or the new.
 */
#include "clusterd/control/command/private.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/secrets.h"
#include "fence/unsafe_param.h"
#include "messages/fence.h"

static void drop_param(Wire__Fence *fence, size_t i)
{
	wire_free(fence->params[i]);
	fence->n_params--;
	memmove(&fence->params[i], &fence->params[i + 1],
		(fence->n_params - i) * sizeof(*fence->params));
}

/* Drops parameters that were stored before they were refused; calls never get them anyway. */
static void drop_unsafe_params(Wire__Fence *fence)
{
	for (size_t i = fence->n_params; i > 0; i--)
		if (fence_param_risk(fence->params[i - 1]->key))
			drop_param(fence, i - 1);
}

/* Returns whether the device had the parameter, also by its other name. */
static bool forget_param(Wire__Fence *fence, const char *key)
{
	size_t before = fence->n_params;

	for (size_t i = fence->n_params; i > 0; i--)
		if (fence_param_same(fence->params[i - 1]->key, key))
			drop_param(fence, i - 1);
	return fence->n_params < before;
}

static int change_param(struct command_builder *builder, Wire__Fence *fence, const char *key,
			const json_t *value)
{
	bool is_gone = json_is_null(value) ||
		       (json_is_string(value) && json_string_length(value) == 0);
	Wire__Param *param;

	if (is_gone)
		return forget_param(fence, key)
			       ? 0
			       : REFUSE(builder, "invalid", MSG_FENCE_NO_PARAM, fence->name, key);
	if (command_fence_param(builder, key, value))
		return -EINVAL;
	forget_param(fence, key);
	param = wire_new(&wire__param__descriptor);
	wire_set(&param->key, key);
	wire_set(&param->value, json_string_value(value));
	fence->params = mem_resize(fence->params, fence->n_params + 1, sizeof(*fence->params));
	fence->params[fence->n_params++] = param;
	return 0;
}

static int change_params(struct command_builder *builder, Wire__Fence *fence)
{
	json_t *params = json_object_get(builder->request, "params"), *value;
	const char *key;
	int error = 0;

	if (params && !json_is_object(params))
		return REFUSE(builder, "bad-request", MSG_FENCE_PARAMS_NO_OBJECT);
	json_object_foreach(params, key, value)
		if (!error)
			error = change_param(builder, fence, key, value);
	return error;
}

/* Another plug for a node that it fences, or one more node. */
static int change_target(struct command_builder *builder, Wire__Fence *fence, const json_t *json)
{
	Wire__FenceTarget *target = wire_new(&wire__fence_target__descriptor);

	if (command_fence_target(builder, json, target)) {
		wire_free(target);
		return -EINVAL;
	}
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == target->node) {
			wire_free(fence->targets[i]);
			fence->targets[i] = target;
			return 0;
		}
	fence->targets = mem_resize(fence->targets, fence->n_targets + 1, sizeof(*fence->targets));
	fence->targets[fence->n_targets++] = target;
	return 0;
}

static int change_targets(struct command_builder *builder, Wire__Fence *fence)
{
	const json_t *targets = json_object_get(builder->request, "targets");
	int error = 0;

	if (targets && !json_is_array(targets))
		return REFUSE(builder, "bad-request", MSG_FENCE_BAD_TARGETS);
	for (size_t i = 0; !error && i < json_array_size(targets); i++)
		error = change_target(builder, fence, json_array_get(targets, i));
	return error;
}

/* ---------------------------------------------------------------- its secret */

static bool params_have_key(const char *lines, const char *key)
{
	while (*lines) {
		_cleanup_(freep) char *name = mem_strndup(lines, strcspn(lines, "=\n"));

		if (*name && fence_param_same(name, key))
			return true;
		lines = strchrnul(lines, '\n');
		lines += *lines == '\n';
	}
	return false;
}

/* Lines key=value, but for those without a value, and those whose key is in other lines, too. */
static void append_lines(struct buf *out, const char *lines, const char *but)
{
	while (*lines) {
		size_t len = strcspn(lines, "\n"), key_len = strcspn(lines, "=\n");
		_cleanup_(freep) char *key = mem_strndup(lines, key_len);

		if (key_len + 1 < len && !fence_param_risk(key) && !params_have_key(but, key)) {
			buf_append(out, lines, len);
			buf_append_byte(out, '\n');
		}
		lines += len + (lines[len] == '\n');
	}
}

/* The device's secret as text; "" if it has none. */
static int open_secret(struct command_builder *builder, const Wire__Fence *fence, struct buf *ret)
{
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	char why[WHY_SIZE] = "";
	uint8_t *clear = NULL;
	size_t size = 0;

	if (!fence->secret.len)
		return 0;
	if (secrets_load(builder->source->secret_key, &seal, why, sizeof(why)) < 0)
		return REFUSE(builder, "not-ready", "%s", *why ? why : MSG_FENCE_NO_KEY);
	if (secrets_open(seal, fence->name, fence->secret.data, fence->secret.len, &clear, &size))
		return REFUSE(builder, "not-ready", MSG_FENCE_OTHER_KEY, fence->name);
	buf_append(ret, clear, size);
	secrets_wipe(clear, size);
	return 0;
}

static void plaintext_wipe(struct buf *clear)
{
	if (clear->data)
		explicit_bzero(clear->data, clear->cap);
	buf_free(clear);
}

/* A new password leaves the other secrets as they are. */
static int change_secret(struct command_builder *builder, Wire__Fence *fence)
{
	/* All the room at once: a buf that grows leaves copies behind in freed memory. */
	_cleanup_(plaintext_wipe) struct buf old = { 0 }, all = { 0 };
	const char *given = NULL;

	if (command_fence_secret(builder, &given))
		return -EINVAL;
	if (!given)
		return 0;
	buf_reserve(&old, SEAL_CLEAR_MAX + 1);
	if (open_secret(builder, fence, &old))
		return -EINVAL;
	buf_reserve(&all, old.len + strlen(given) + 2);
	append_lines(&all, buf_str(&old), given);
	append_lines(&all, given, "");
	free(fence->secret.data);
	fence->secret = (ProtobufCBinaryData){ 0 };
	return all.len ? command_seal(builder, fence->name, buf_str(&all), &fence->secret) : 0;
}

/* ---------------------------------------------------------------- all of it */

static int find_device(struct command_builder *builder, const Wire__Fence **ret)
{
	_cleanup_(freep) char *shown = NULL;
	const char *name = NULL;

	if (command_need_text(builder, "name", &name))
		return -EINVAL;
	*ret = state_fence_named(builder->source->state, name);
	if (*ret)
		return 0;
	shown = mem_strndup(name, WIRE_NAME_MAX);
	return REFUSE(builder, "no-such", MSG_FENCE_NO_SUCH, shown);
}

int command_fence_set(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "params", "targets", "secret", "timeout_s",
					    "try", NULL };
	const Wire__Fence *record = NULL;
	Wire__FenceAdd *add;
	int error = command_only_keys(builder, keys);

	if (!error)
		error = find_device(builder, &record);
	if (error)
		return error;
	if (json_object_size(json_object_get(builder->request, "params")) == 0 &&
	    json_array_size(json_object_get(builder->request, "targets")) == 0 &&
	    !command_given(builder, "secret") && !command_given(builder, "timeout_s"))
		return REFUSE(builder, "invalid", MSG_FENCE_NOTHING_TO_CHANGE, record->name);
	add = builder->command->fence_add = wire_new(&wire__fence_add__descriptor);
	builder->command->body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	add->replaces = record->id;
	add->fence = wire_dup(&record->base);
	error = change_params(builder, add->fence);
	drop_unsafe_params(add->fence);
	if (!error)
		error = change_targets(builder, add->fence);
	if (!error)
		error = command_take_number(builder, "timeout_s", &add->fence->timeout_s);
	if (!error)
		error = command_fence_agent(builder, add->fence->agent);
	if (!error)
		error = change_secret(builder, add->fence);
	return error ?: command_fence_trial(builder);
}

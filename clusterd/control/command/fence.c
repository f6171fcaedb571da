/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence devices that operators hand in, with their secrets. */
#include "clusterd/control/command/private.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/secret_name.h"
#include "base/text.h"
#include "clusterd/secrets.h"
#include "fence/unsafe_param.h"
#include "messages/fence.h"

enum { PATH_SIZE = 256 };

static int check_param(struct command_builder *builder, const char *key)
{
	const char *lie = fence_param_risk(key);

	return lie ? REFUSE(builder, "invalid", MSG_FENCE_UNSAFE_PARAM, key, lie) : 0;
}

int command_fence_param(struct command_builder *builder, const char *key, const json_t *value)
{
	const char *text = json_string_value(value);

	if (!text_valid_name(key, WIRE_NAME_MAX) || !text ||
	    strlen(text) != json_string_length(value) || strchr(text, '\n'))
		return REFUSE(builder, "invalid", MSG_FENCE_BAD_PARAM, key);
	if (secret_name(key, strlen(key)))
		return REFUSE(builder, "invalid", MSG_FENCE_SECRET_PARAM, key);
	return check_param(builder, key);
}

static int take_params(struct command_builder *builder, Wire__Fence *fence)
{
	json_t *params = json_object_get(builder->request, "params"), *value;
	const char *key;
	int error = 0;

	if (!params)
		return 0;
	if (!json_is_object(params) || json_object_size(params) > WIRE_LIST_MAX)
		return REFUSE(builder, "bad-request", MSG_FENCE_BAD_PARAMS, WIRE_LIST_MAX);
	fence->params = mem_new_array(Wire__Param *, json_object_size(params));
	json_object_foreach(params, key, value) {
		error = command_fence_param(builder, key, value);
		if (error)
			return error;
		fence->params[fence->n_params] = wire_new(&wire__param__descriptor);
		wire_set(&fence->params[fence->n_params]->key, key);
		wire_set(&fence->params[fence->n_params++]->value, json_string_value(value));
	}
	return 0;
}

int command_fence_target(struct command_builder *builder, const json_t *json,
			 Wire__FenceTarget *target)
{
	const json_t *plug = json_object_get(json, "plug");

	if (plug && !json_is_null(plug) && !json_is_string(plug))
		return REFUSE(builder, "bad-request", MSG_FENCE_BAD_PLUG);
	wire_set(&target->plug, json_string_value(plug));
	return command_find_node(builder, json_string_value(json_object_get(json, "node")),
				 &target->node);
}

static int take_targets(struct command_builder *builder, Wire__Fence *fence)
{
	const json_t *targets = json_object_get(builder->request, "targets");
	int error = 0;

	if (!json_is_array(targets) || json_array_size(targets) > WIRE_LIST_MAX)
		return REFUSE(builder, "bad-request", MSG_FENCE_BAD_TARGETS);
	fence->targets = mem_new_array(Wire__FenceTarget *, json_array_size(targets));
	for (size_t i = 0; !error && i < json_array_size(targets); i++) {
		fence->targets[i] = wire_new(&wire__fence_target__descriptor);
		fence->n_targets++;
		error = command_fence_target(builder, json_array_get(targets, i),
					     fence->targets[i]);
	}
	return error;
}

/* Lines that are fine: a parameter that no device may have is none of a secret either. */
static int check_secret_params(struct command_builder *builder, const char *secret)
{
	int error = 0;

	while (*secret && !error) {
		_cleanup_(freep) char *key = mem_strndup(secret, strcspn(secret, "="));

		error = check_param(builder, key);
		secret = strchrnul(secret, '\n');
		secret += *secret == '\n';
	}
	return error;
}

/* Lines key=value; what it is must not appear in the refusal. */
static bool lines_are_fine(const char *secret)
{
	while (*secret) {
		const char *end = strchrnul(secret, '\n'), *equals = strchr(secret, '=');

		if (!equals || equals >= end || equals == secret)
			return false;
		for (; secret < equals; secret++)
			if (!isalnum((unsigned char)*secret) && *secret != '_' && *secret != '-')
				return false;
		secret = *end ? end + 1 : end;
	}
	return true;
}

int command_seal(struct command_builder *builder, const char *name, const char *secret,
		 ProtobufCBinaryData *ret)
{
	_cleanup_(secrets_freep) struct secrets *seal = NULL;
	struct buf sealed = { 0 };
	char why[WHY_SIZE] = "";
	int error;

	if (secrets_load(builder->source->secret_key, &seal, why, sizeof(why)) < 0)
		return REFUSE(builder, "not-ready", "%s", *why ? why : MSG_FENCE_NO_KEY);
	error = secrets_close(seal, name, secret, strlen(secret), &sealed);
	if (error) {
		buf_free(&sealed);
		return REFUSE(builder, "invalid", MSG_FENCE_SECRET_LONG, SEAL_CLEAR_MAX);
	}
	ret->data = sealed.data;
	ret->len = sealed.len;
	return 0;
}

int command_fence_secret(struct command_builder *builder, const char **ret_secret)
{
	const char *secret = command_text(builder, "secret");

	if (!command_given(builder, "secret"))
		return 0;
	if (!secret || !lines_are_fine(secret) ||
	    !wire_text_ok(secret, strlen(secret), true))
		return REFUSE(builder, "invalid", MSG_FENCE_BAD_SECRET);
	*ret_secret = secret;
	return check_secret_params(builder, secret);
}

/*
 * Looked for on this node only. Another one may be asked to fence and lack it all the same; its
 * test would show that.
 */
int command_fence_agent(struct command_builder *builder, const char *agent)
{
	const struct command_source *source = builder->source;
	const Wire__Node *node = state_node(source->state, source->node);
	char path[PATH_SIZE];

	/* Apply refuses an invalid agent name. */
	if (strncmp(agent, "fence_", 6) != 0 || !text_valid_name(agent, WIRE_NAME_MAX))
		return 0;
	for (const char *const *dir = source->fence_dirs; *dir; dir++) {
		snprintf(path, sizeof(path), "%s/%s", *dir, agent);
		if (access(path, X_OK) == 0)
			return 0;
	}
	return REFUSE(builder, "invalid", MSG_FENCE_NO_AGENT, agent,
		      node ? node->name : MSG_FENCE_THIS_NODE);
}

int command_fence_trial(struct command_builder *builder)
{
	Wire__Command *command = builder->command;
	Wire__FenceTest *test;

	if (!command_given(builder, "try"))
		return 0;
	test = wire_new(&wire__fence_test__descriptor);
	test->trial = command->fence_add;
	wire_set(&test->name, test->trial->fence->name);
	command->body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command->fence_test = test;
	return command_find_node(builder, command_text(builder, "try"), &test->node);
}

int command_fence_add(struct command_builder *builder)
{
	static const char *const keys[] = { "name", "agent", "params", "targets", "secret",
					    "timeout_s", "try", NULL };
	Wire__FenceAdd *add = wire_new(&wire__fence_add__descriptor);
	Wire__Fence *fence = add->fence = wire_new(&wire__fence__descriptor);
	const char *name = NULL, *agent = NULL, *secret = NULL;
	int error;

	builder->command->body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	builder->command->fence_add = add;
	error = command_only_keys(builder, keys);
	if (!error)
		error = command_need_text(builder, "name", &name);
	if (!error)
		error = command_need_text(builder, "agent", &agent);
	if (error)
		return error;
	wire_set(&fence->name, name);
	wire_set(&fence->agent, agent);
	error = take_params(builder, fence);
	if (!error)
		error = take_targets(builder, fence);
	if (!error)
		error = command_take_number(builder, "timeout_s", &fence->timeout_s);
	if (!error)
		error = command_fence_agent(builder, agent);
	if (!error)
		error = command_fence_secret(builder, &secret);
	if (!error && secret)
		error = command_seal(builder, fence->name, secret, &fence->secret);
	return error ?: command_fence_trial(builder);
}

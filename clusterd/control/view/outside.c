/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/outside.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/outside/outside.h"
#include "messages/outside.h"

enum { FAILING_MS = 3600000 };

static const struct view_field key_fields[] = {
	{ "name", TEXT, "its name, which the events show" },
	{ "role", WORD, "what it allows" },
	{ "until_ms", NUMBER, "when it expires" },
	{ "networks", TEXTS, "where it may be used from; empty: anywhere" },
	{ "added_ms", NUMBER, "when it was added" },
	{ "who", TEXT, "by whom" },
	{ 0 },
};
const struct view_table view_key = { "Key", &wire__api_key__descriptor, key_fields };

static const struct view_field grant_fields[] = {
	{ "who", TEXT, "who has it: `user:NAME`, `group:NAME` or `key:NAME`" },
	{ "role", WORD, "what it allows" },
	{ "tag", TEXT, "the tag of the VMs for which it holds; `\"\"`: all VMs" },
	{ "added_ms", NUMBER, "when it was granted" },
	{ "by", TEXT, "by whom" },
	{ 0 },
};
const struct view_table view_grant = { "Grant", &wire__grant__descriptor, grant_fields };

static json_t *channel_params(const struct view *view)
{
	const Wire__Channel *channel = view->record;
	json_t *params = json_object();

	for (size_t i = 0; i < channel->n_params; i++)
		view_set_text(params, channel->params[i]->key, channel->params[i]->value);
	return params;
}

static json_t *channel_has_secret(const struct view *view)
{
	const Wire__Channel *channel = view->record;

	return json_boolean(channel->secret.len);
}

static json_t *channel_waiting(const struct view *view)
{
	const Wire__Outbox *outbox = outside_outbox(view->source->state);
	const Wire__Channel *channel = view->record;

	return view_number(outbox && channel->kind != WIRE__CHANNEL__KIND__HEARTBEAT
				   ? outbox->last - channel->sent : 0);
}

static const struct view_field test_fields[] = {
	{ "node", NUMBER, "the id of the node that ran the test" },
	{ "node_name", NODE_NAME, "its name", .from = "node" },
	{ "problem", TEXT, "why the test failed; `\"\"`: it did not fail" },
	{ 0 },
};
static const struct view_table test_table = { "Channel test", &wire__channel__test__descriptor,
					      test_fields };

static const struct view_field channel_fields[] = {
	{ "name", TEXT, "its name" },
	{ "kind", WORD, "how it delivers notifications" },
	{ "params", OBJECT, "its parameters, without secrets; `{}` except for administrators",
	  channel_params },
	{ "has_secret", BOOLEAN, "it has a token or another secret", channel_has_secret },
	{ "sent", NUMBER, "the number of the last delivered message" },
	{ "waiting", NUMBER, "how many messages are waiting for delivery", channel_waiting },
	{ "failures", NUMBER, "how often it has failed" },
	{ "failing_ms", NUMBER, "when it started failing; 0: it is not failing" },
	{ "problem", TEXT, "why" },
	{ "test", NUMBER, "the number of its last test; 0: none" },
	{ "test_ms", NUMBER, "when that test was requested" },
	{ "tests", OBJECTS, "the results of that test", .of = &test_table },
	{ 0 },
};
const struct view_table view_channel = { "Channel", &wire__channel__descriptor, channel_fields };

json_t *view_channel_problems(const struct view *view)
{
	json_t *list = json_array();

	for (int i = 0; i < OUTSIDE_CHANNELS_MAX; i++) {
		const Wire__Channel *channel = outside_channel(view->source->state, i);
		_cleanup_(freep) char *reason = NULL;

		if (!channel || !*channel->problem ||
		    view->source->wall_ms < channel->failing_ms + FAILING_MS)
			continue;
		reason = mem_printf(MSG_CHANNEL_FAILS, channel->name, channel->problem);
		json_array_append_new(list, json_pack("{s:s, s:s}", "name", channel->name, "reason",
						      reason));
	}
	return list;
}

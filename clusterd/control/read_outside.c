/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The questions of pages, of monitoring and of the notifier. */
#include "clusterd/control/read_private.h"

#include <errno.h>

#include "clusterd/control/history.h"
#include "clusterd/control/overview.h"
#include "clusterd/control/tally.h"
#include "clusterd/control/usage_counters.h"
#include "clusterd/control/view/network.h"
#include "clusterd/control/view/switch.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/runtime.h"
#include "messages/cluster.h"
#include "messages/history.h"
#include "messages/outside.h"
#include "wire/json.h"

/* The next page of reading->rest. */
static int page_of_rest(struct read_request *reading, json_t **ret_data, bool *ret_last)
{
	size_t used = 1;
	json_t *item;

	*ret_data = json_array();
	for (; (item = json_array_get(reading->rest, reading->next)); reading->next++) {
		used += json_dumpb(item, NULL, 0, JSON_COMPACT) + 1;
		if (used > PAGE_MAX / 2 && json_array_size(*ret_data))
			break;
		json_array_append(*ret_data, item);
	}
	*ret_last = !item;
	return 0;
}

static int answer_whole(json_t *data, json_t **ret_data, bool *ret_last)
{
	*ret_data = data;
	*ret_last = true;
	return 0;
}

int read_switches(struct read_request *reading, const struct view_source *source,
		  json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	if (reading->rest)
		return page_of_rest(reading, ret_data, ret_last);
	reading->rest = json_array();
	for (size_t i = 0; cluster && i < cluster->n_switches; i++)
		json_array_append_new(reading->rest,
				      view_make(&view_switch, source, cluster->switches[i]));
	return page_of_rest(reading, ret_data, ret_last);
}

int read_networks(struct read_request *reading, const struct view_source *source,
		  json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	if (reading->rest)
		return page_of_rest(reading, ret_data, ret_last);
	reading->rest = json_array();
	for (size_t i = 0; cluster && i < cluster->n_networks; i++) {
		json_t *network = view_make(&view_network, source, cluster->networks[i]);

		read_make_fit(reading, network);
		json_array_append_new(reading->rest, network);
	}
	return page_of_rest(reading, ret_data, ret_last);
}

/* ---------------------------------------------------------------- the overview */

static uint64_t look_of(struct read_request *reading, const struct read_source *source)
{
	if (!reading->look)
		reading->look = overview_ask(source->overview, source);
	return reading->look;
}

bool read_request_is_watch(const struct read_request *reading)
{
	return !reading->verb->page;
}

int read_watch_page(struct read_request *reading, const struct read_source *source, struct buf *out,
		    bool *ret_last, struct api_error *ret_refusal)
{
	const struct feed *feed = overview_feed(source->overview, look_of(reading, source));
	int r = feed ? feed_read(feed, &reading->cursor, PAGE_MAX, out) : -EAGAIN;

	if (r == -ESTALE)
		refuse(ret_refusal, "stale", MSG_WATCH_BEHIND);
	if (r < 0)
		return r == -EAGAIN ? r : -ENOENT;
	*ret_last = r == 0 && reading->has_follow && !reading->follow;
	return 0;
}

int read_problems(struct read_request *reading, const struct view_source *source,
		  json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	if (!reading->rest)
		reading->rest = json_incref(overview_problems(reading->source->overview,
							      look_of(reading, reading->source)));
	return reading->rest ? page_of_rest(reading, ret_data, ret_last) : -EAGAIN;
}

/* ---------------------------------------------------------------- figures */

static int await_history(struct read_request *reading, const struct view_source *source,
			 const Wire__Node *node, const Wire__Vm *vm, json_t **ret_data,
			 bool *ret_last, struct api_error *ret_refusal)
{
	struct history *history = reading->source->history;
	json_t *data = NULL;
	int error;

	if (history && !reading->history)
		reading->history = history_query_new(history, source, node, vm, reading->range_s);
	error = history ? history_query_answer(reading->history, &data) : -ENODEV;
	if (!error)
		return answer_whole(data, ret_data, ret_last);
	if (error == -EAGAIN)
		return error;
	refuse(ret_refusal, "not-ready", MSG_HISTORY_SLOW);
	return -ENOENT;
}

int read_history(struct read_request *reading, const struct view_source *source,
		 json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Node *node = state_node_named(source->state, reading->node_name);
	const Wire__Vm *vm = state_vm_named(source->state, reading->name);

	if (!*reading->name == !*reading->node_name)
		refuse(ret_refusal, "bad-request", MSG_HISTORY_OF_WHAT);
	else if (*reading->name && !vm)
		refuse_vm(ret_refusal, reading->name);
	else if (*reading->node_name && !node)
		refuse(ret_refusal, "no-such", MSG_NODE_NO_SUCH, reading->node_name);
	else
		return await_history(reading, source, node, vm, ret_data, ret_last, ret_refusal);
	return -ENOENT;
}

int read_usage(struct read_request *reading, const struct view_source *source, json_t **ret_data,
	       bool *ret_last, struct api_error *ret_refusal)
{
	if (!reading->rest)
		reading->rest = usage_counters_show(source->usage, source->state, source->node);
	return page_of_rest(reading, ret_data, ret_last);
}

int read_tally(struct read_request *reading, const struct view_source *source, json_t **ret_data,
	       bool *ret_last, struct api_error *ret_refusal)
{
	json_t *json;

	tally_count(reading->source->tally, source);
	json = tally_show(reading->source->tally, source->state);
	view_set_number(json, "clients", reading->source->clients_n);
	view_set_number(json, "cpu_us", runtime_cpu_us());
	view_set_number(json, "resident_bytes", runtime_resident_bytes());
	return answer_whole(json, ret_data, ret_last);
}

/* ---------------------------------------------------------------- keys and notifications */

int read_grants(struct read_request *reading, const struct view_source *source, json_t **ret_data,
		bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Grants *grants = outside_grants(source->state);

	if (reading->rest)
		return page_of_rest(reading, ret_data, ret_last);
	reading->rest = json_array();
	for (size_t i = 0; i < grants->n_grants; i++)
		json_array_append_new(reading->rest,
				      view_make(&view_grant, source, grants->grants[i]));
	return page_of_rest(reading, ret_data, ret_last);
}

int read_keys(struct read_request *reading, const struct view_source *source, json_t **ret_data,
	      bool *ret_last, struct api_error *ret_refusal)
{
	if (reading->rest)
		return page_of_rest(reading, ret_data, ret_last);
	reading->rest = json_array();
	for (int i = 0; i < OUTSIDE_KEYS_MAX; i++) {
		const Wire__ApiKey *key = outside_key(source->state, i);

		if (key)
			json_array_append_new(reading->rest, view_make(&view_key, source, key));
	}
	return page_of_rest(reading, ret_data, ret_last);
}

int read_channels(struct read_request *reading, const struct view_source *source,
		  json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	if (reading->rest)
		return page_of_rest(reading, ret_data, ret_last);
	reading->rest = json_array();
	for (int i = 0; i < OUTSIDE_CHANNELS_MAX; i++) {
		json_t *channel =
			view_make(&view_channel, source, outside_channel(source->state, i));

		/* An address is often all that it takes to send to it. */
		if (reading->untrusted)
			json_object_clear(json_object_get(channel, "params"));
		if (json_is_object(channel))
			json_array_append_new(reading->rest, channel);
	}
	return page_of_rest(reading, ret_data, ret_last);
}

int read_outbox(struct read_request *reading, const struct view_source *source, json_t **ret_data,
		bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Cluster *cluster = state_cluster(source->state);
	const Wire__Outbox *outbox = outside_outbox(source->state);
	const struct core_standing *standing = &source->standing;
	const Wire__Node *self = state_node(source->state, source->node);
	uint64_t lower = (UINT64_C(1) << (source->node - 1)) - 1;
	json_t *json;

	if (!outbox || !cluster)
		return answer_whole(json_null(), ret_data, ret_last);
	json = wire_to_json(&outbox->base, true);
	view_set_text(json, "cluster", cluster->name);
	view_set_text(json, "uuid", cluster->uuid);
	view_set_text(json, "node", standing->name);
	view_set_text(json, "web", self ? self->web : "");
	view_set_bool(json, "takes_details", feature_level(source->state) >= FEATURE_WEBHOOKS);
	view_set_number(json, "node_id", source->node);
	view_set_bool(json, "open", standing->open);
	view_set_text(json, "why_not", standing->why_not);
	view_set_bool(json, "leads", standing->open && standing->leader == source->node);
	view_set_bool(json, "is_first", !standing->outside && !(standing->members & lower));
	view_set_bool(json, "halted", cluster->halt);
	view_set_number(json, "epoch", standing->epoch);
	view_set_number(json, "index", standing->index);
	view_set_number(json, "warning_s",
			state_setting_number(source->state, SET_NOTIFY_WARNING_S));
	return answer_whole(json, ret_data, ret_last);
}

int read_acknowledged(struct read_request *reading, const struct view_source *source,
		      json_t **ret_data, bool *ret_last, struct api_error *ret_refusal)
{
	json_t *ids = json_array();

	for (int i = 0; i < OUTSIDE_ACKNOWLEDGEMENTS_MAX; i++) {
		const Wire__Acknowledgement *one = outside_acknowledgement(source->state, i);

		if (one)
			json_array_append_new(ids, json_string(one->problem));
	}
	return answer_whole(json_pack("{s:o,s:b}", "ids", ids, "leads",
				      source->standing.open &&
					      source->standing.leader == source->node),
			    ret_data, ret_last);
}

int read_notice(struct read_request *reading, const struct view_source *source, json_t **ret_data,
		bool *ret_last, struct api_error *ret_refusal)
{
	const Wire__Notice *notice = outside_notice(source->state, reading->after + 1);

	return answer_whole(notice ? wire_to_json(&notice->base, true) : json_null(), ret_data,
			    ret_last);
}

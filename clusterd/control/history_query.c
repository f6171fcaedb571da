/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads one series of the load history, for a client or for another node. */
#include "clusterd/control/history_private.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/state/feature.h"
#include "process/clock.h"
#include "wire/limits.h"

enum { DISK_MS = 5000, PEERS_MS = 1000, PEERS_MAX = 3, CLOCK_SKEW_MAX_MS = 60000 };
enum { WANTED_SIZE = (HISTORY_STEPS_MAX + 7) / 8, ENTRY_SIZE = 2 + sizeof(struct history_point) };
/* Readers must not load Corosync: all nodes together get 200 frames or 250 KB a second. */
enum { FRAME_US = 5000, BYTE_US = 4, BURST_US = 1000000 };

_Static_assert(WANTED_SIZE <= (int)WIRE_STRING_MAX, "HistoryAsk.wanted");
_Static_assert(HISTORY_STEPS_MAX * ENTRY_SIZE <= 32 * 1024, "HistoryPart.points");

/* A span is the steps of a series up to the one that contains end_ms. */
struct span {
	uint64_t ticket, key, end_ms;
	enum history_tier_id tier;
	uint32_t steps;
	struct history_point points[HISTORY_STEPS_MAX];
};

struct span_job {
	struct history_job job;
	struct span span;
	uint8_t wanted[WANTED_SIZE];	/* by the node that asked */
};

struct history_query {
	struct history *history;
	bool of_node;
	bool is_read, is_filled;	/* from the own file; by another node */
	uint64_t peers;			/* that have not answered yet: bit n-1 = node n */
	struct runtime_timer timer;	/* runs until the query is over */
	struct span span;
};

/* ---------------------------------------------------------------- the files */

static uint64_t first_step(const struct span *span)
{
	return span->end_ms / history_tiers[span->tier].step_ms + 1 - span->steps;
}

static void run_read(void *job, struct ring_file *const files[HISTORY_TIERS])
{
	struct span *span = &((struct span_job *)job)->span;

	ring_file_read(files[span->tier], span->key, first_step(span), span->steps, span->points);
}

static void run_fill(void *job, struct ring_file *const files[HISTORY_TIERS])
{
	const struct span *span = &((struct span_job *)job)->span;

	ring_file_fill(files[span->tier], span->key, first_step(span), span->steps, span->points);
}

static bool submit_span(const struct history_query *query, struct history_job how)
{
	struct span_job *job = mem_new(struct span_job);

	job->job = (struct history_job){ how.run, how.done, sizeof(*job) };
	job->span = query->span;
	return history_worker_submit(query->history->worker, &job->job);
}

/* ---------------------------------------------------------------- answering other nodes */

static void send_part(void *data, void *context)
{
	const struct span_job *job = data;
	const struct history *history = context;
	_cleanup_(buf_free) struct buf entries = { 0 };
	Wire__HistoryPart part = WIRE__HISTORY_PART__INIT;
	Wire__Seen seen = WIRE__SEEN__INIT;

	for (size_t i = 0; i < job->span.steps; i++) {
		const struct history_point *point = &job->span.points[i];

		if (!(job->wanted[i / 8] >> i % 8 & 1) || !history_point_samples(point))
			continue;
		buf_append_byte(&entries, (uint8_t)i);
		buf_append_byte(&entries, (uint8_t)(i >> 8));
		buf_append(&entries, point, sizeof(*point));
	}
	part.ticket = job->span.ticket;
	part.points = (ProtobufCBinaryData){ entries.len, entries.data };
	seen.subject = WIRE__SURVEY__SUBJECT__HISTORY;
	seen.history = &part;
	history->ops->send(history->context, FRAME_SEEN, &seen.base);
}

static void hear_ask(struct history *history, const Wire__HistoryAsk *ask, uint64_t wall_ms)
{
	uint64_t skew_ms = ask->end_ms > wall_ms ? ask->end_ms - wall_ms : wall_ms - ask->end_ms;
	struct span_job *job;

	if (ask->tier >= HISTORY_TIERS || ask->steps > history_tiers[ask->tier].steps ||
	    !ask->steps || ask->wanted.len != (ask->steps + 7) / 8)
		return;
	job = mem_new(struct span_job);
	job->job = (struct history_job){ run_read, send_part, sizeof(*job) };
	/* With different clocks, the same step is not the same time: the answer stays empty. */
	job->span = (struct span){ ask->ticket, ask->series, ask->end_ms, ask->tier,
				   skew_ms <= CLOCK_SKEW_MAX_MS ? ask->steps : 0 };
	memcpy(job->wanted, ask->wanted.data, ask->wanted.len);
	history_worker_submit(history->worker, &job->job);
}

/* ---------------------------------------------------------------- asking other nodes */

/* The query may be freed by this. */
static void end_query(struct history_query *query)
{
	struct history *history = query->history;

	runtime_timer_stop(history->runtime, &query->timer);
	idmap_remove(&history->queries, query->span.ticket);
	if (query->is_filled)
		submit_span(query, (struct history_job){ run_fill });
	history->ops->news(history->context);
}

static void on_timeout(void *context)
{
	struct history_query *query = context;

	runtime_timer_fired(&query->timer);
	end_query(query);
}

/* The members that have been up for the longest time are the least likely to share a gap. */
static uint64_t choose_peers(const struct view_source *source)
{
	uint64_t chosen = 0;

	for (int n = 0; n < PEERS_MAX; n++) {
		const Wire__Node *oldest = NULL;

		for (uint64_t left = source->standing.members & ~chosen; left; left &= left - 1) {
			uint32_t id = (uint32_t)__builtin_ctzll(left) + 1;
			const Wire__Node *node = state_node(source->state, id);

			if (node && id != source->node && node->feature_max >= FEATURE_HISTORY &&
			    (!oldest || node->since_ms < oldest->since_ms))
				oldest = node;
		}
		if (oldest)
			chosen |= UINT64_C(1) << (oldest->id - 1);
	}
	return chosen;
}

/* A step counts as a gap if this node has missed more than a quarter of it. */
static bool is_gap(const struct span *span, size_t i)
{
	uint64_t step_ms = history_tiers[span->tier].step_ms;
	uint64_t passed_ms = i + 1 < span->steps ? step_ms : span->end_ms % step_ms;

	return UINT64_C(4) * history_point_samples(&span->points[i]) <
	       3 * (passed_ms / HISTORY_SAMPLE_MS);
}

static bool ask_peers(const struct history_query *query)
{
	struct history *history = query->history;
	const struct span *span = &query->span;
	Wire__HistoryAsk ask = WIRE__HISTORY_ASK__INIT;
	Wire__Survey survey = WIRE__SURVEY__INIT;
	uint8_t wanted[WANTED_SIZE] = { 0 };
	bool has_gaps = false;

	for (size_t i = 0; i < span->steps; i++)
		if (is_gap(span, i)) {
			wanted[i / 8] |= 1 << i % 8;
			has_gaps = true;
		}
	if (!has_gaps || !query->peers ||
	    rate_limit_delay_us(&history->traffic, 1, BURST_US, clock_us()))
		return false;
	ask.ticket = span->ticket;
	ask.nodes = query->peers;
	ask.series = span->key;
	ask.tier = span->tier;
	ask.end_ms = span->end_ms;
	ask.steps = span->steps;
	ask.wanted = (ProtobufCBinaryData){ (span->steps + 7) / 8, wanted };
	survey.subject = WIRE__SURVEY__SUBJECT__HISTORY;
	survey.history = &ask;
	return history->ops->send(history->context, FRAME_SURVEY, &survey.base);
}

static void hear_part(struct history *history, const Wire__HistoryPart *part, uint32_t sender)
{
	struct history_query *query = idmap_get(&history->queries, part->ticket);

	if (!query || !query->is_read)
		return;
	for (size_t at = 0; at + ENTRY_SIZE <= part->points.len; at += ENTRY_SIZE) {
		const uint8_t *entry = part->points.data + at;
		size_t i = entry[0] | (size_t)entry[1] << 8;
		struct history_point point;

		memcpy(&point, entry + 2, sizeof(point));
		if (i < query->span.steps &&
		    history_point_samples(&point) > history_point_samples(&query->span.points[i])) {
			query->span.points[i] = point;
			query->is_filled = true;
		}
	}
	query->peers &= ~(UINT64_C(1) << (sender - 1));
	if (!query->peers)
		end_query(query);
}

bool history_hear(struct history *history, const struct event_frame *frame, uint32_t own_node,
		  uint64_t wall_ms)
{
	const void *body = frame->body;
	bool asks = frame->header->type == FRAME_SURVEY;
	const Wire__HistoryAsk *ask = asks ? ((const Wire__Survey *)body)->history : NULL;
	const Wire__HistoryPart *part = asks ? NULL : ((const Wire__Seen *)body)->history;

	if (!ask && !part)
		return false;
	rate_limit_add(&history->traffic, 1, clock_us(),
		       FRAME_US + (part ? part->points.len * BYTE_US : 0));
	if (part)
		hear_part(history, part, frame->sender);
	else if (ask->nodes >> (own_node - 1) & 1)
		hear_ask(history, ask, wall_ms);
	return true;
}

/* ---------------------------------------------------------------- queries */

static void on_read(void *data, void *context)
{
	const struct span_job *job = data;
	struct history *history = context;
	struct history_query *query = idmap_get(&history->queries, job->span.ticket);

	if (!query)
		return;
	query->span = job->span;
	query->is_read = true;
	if (ask_peers(query))
		runtime_timer_arm(history->runtime, &query->timer, PEERS_MS, on_timeout, query);
	else
		end_query(query);
}

struct history_query *history_query_new(struct history *history, const struct view_source *source,
					const Wire__Node *node, const Wire__Vm *vm,
					uint64_t range_s)
{
	struct history_query *query = mem_new(struct history_query);
	struct span *span = &query->span;

	assert(range_s >= 1 && range_s <= HISTORY_RANGE_MAX_S);
	query->history = history;
	query->of_node = node != NULL;
	query->peers = choose_peers(source);
	span->ticket = runtime_random();
	span->key = history_key(source->state, node, vm);
	span->end_ms = source->wall_ms;
	for (span->tier = node ? HISTORY_DAY : HISTORY_WEEK;; span->tier++) {
		const struct history_tier *tier = &history_tiers[span->tier];

		span->steps = (uint32_t)((range_s * 1000 + tier->step_ms - 1) / tier->step_ms);
		if (span->steps <= tier->steps)
			break;
	}
	if (submit_span(query, (struct history_job){ run_read, on_read })) {
		idmap_put(&history->queries, span->ticket, query);
		runtime_timer_arm(history->runtime, &query->timer, DISK_MS, on_timeout, query);
	}
	return query;
}

/* A series starts with its first known step. */
static json_t *show_series(const struct span *span, enum history_kind kind)
{
	json_t *values = json_array();

	for (size_t i = 0; i < span->steps; i++) {
		json_int_t value = (json_int_t)history_point_value(&span->points[i], kind);

		if (history_point_samples(&span->points[i]))
			json_array_append_new(values, json_integer(value));
		else if (json_array_size(values))
			json_array_append_new(values, json_null());
	}
	return values;
}

int history_query_answer(const struct history_query *query, json_t **ret)
{
	const struct span *span = &query->span;
	json_t *json;

	if (query->timer.handle)
		return -EAGAIN;
	if (!query->is_read)
		return -ETIMEDOUT;
	json = json_object();
	view_set_number(json, "step_ms", history_tiers[span->tier].step_ms);
	view_set_number(json, "end_ms", span->end_ms);
	json_object_set_new(json, "cpu", show_series(span, HISTORY_CPU));
	json_object_set_new(json, "wait", show_series(span, HISTORY_WAIT));
	json_object_set_new(json, "disk_kib_s",
			    query->of_node ? json_array() : show_series(span, HISTORY_DISK));
	json_object_set_new(json, "network_kib_s", show_series(span, HISTORY_NETWORK));
	json_object_set_new(json, query->of_node ? "free_mib" : "resident_mib",
			    show_series(span, HISTORY_MEMORY));
	json_object_set_new(json, "memory_wait", show_series(span, HISTORY_MEMORY_WAIT));
	if (query->history->error)
		json_object_set_new(json, "not_recorded",
				    json_string(history_error_text(query->history->error)));
	*ret = json;
	return 0;
}

void history_query_free(struct history_query *query)
{
	if (!query)
		return;
	runtime_timer_stop(query->history->runtime, &query->timer);
	idmap_remove(&query->history->queries, query->span.ticket);
	free(query);
}

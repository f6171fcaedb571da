/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/lane.h"

#include <sys/param.h>

#include "agents/notify/message.h"
#include "api/json_field.h"
#include "base/mem.h"

enum { RETRY_MS = 1000, MINUTE_MS = 60000, TEST_FRESH_MS = 120000 };

static bool lane_report(const struct lane *lane, const struct lane_look *look, const char *of,
			json_int_t number, const char *problem)
{
	return field_true(look->outbox, "open") &&
	       daemon_commit(look->link, "channel_report",
			     json_pack("{s:s,s:I,s:s}", "name", field_text(lane->channel, "name"),
				       of, number, "problem", problem));
}

/* A node that comes back repeats no test, and makes none that nobody waits for. */
static bool test_is_past(const json_t *channel, const struct lane_look *look)
{
	const json_t *test;
	size_t i;

	json_array_foreach(json_object_get(channel, "tests"), i, test)
		if (field_number(test, "node") == field_number(look->outbox, "node_id"))
			return true;
	return look->wall_ms - field_number(channel, "test_ms") > TEST_FRESH_MS;
}

static void start_test(struct lane *lane, const struct lane_look *look)
{
	const char *node = field_text(look->outbox, "node");
	_cleanup_(freep) char *key = mem_printf("test %s", node);
	_cleanup_(freep) char *text =
		mem_printf("%s can send notifications through channel %s",
			   node, field_text(lane->channel, "name"));
	json_auto_t *message = message_of_node(look->outbox, "test", look->wall_ms,
		message_item("test", key, false, text, look->wall_ms));

	job_start(&lane->test_job, look->link->socket, lane->channel, message);
}

static void step_test(struct lane *lane, const struct lane_look *look)
{
	if (lane->test != field_number(lane->channel, "test")) {
		lane->test = field_number(lane->channel, "test");
		lane->owes_test = false;
		lane->retry_ms = 0; /* somebody may have repaired it */
		job_cancel(&lane->test_job);
		if (!test_is_past(lane->channel, look))
			start_test(lane, look);
	}
	if (job_has_ended(&lane->test_job) || lane->owes_test)
		lane->owes_test =
			!lane_report(lane, look, "test", lane->test, lane->test_job.problem);
}

static void hear_failure(struct lane *lane, const struct lane_look *look)
{
	lane->failures++;
	lane->retry_ms = look->now_ms + MIN(RETRY_MS << MIN(lane->failures, 6), MINUTE_MS);
	if (look->now_ms < lane->report_ms)
		return;
	lane->report_ms = look->now_ms + MINUTE_MS;
	/* The record of a channel says how the leader fares. */
	if (!field_true(look->outbox, "leads") ||
	    !lane_report(lane, look, "notice", lane->sending, lane->job.problem))
		fprintf(stderr, "clusterd-agent-notify: channel %s: %s\n",
			field_text(lane->channel, "name"), lane->job.problem);
}

static void hear_success(struct lane *lane, const struct lane_look *look)
{
	lane->failures = 0;
	lane->repeat_ms = look->now_ms + MINUTE_MS;
	if (lane->sends_own)
		lane_post(lane, NULL);
	if (lane->sending)
		lane->delivered = lane->sending;
	else if (*field_text(lane->channel, "problem") && field_true(look->outbox, "leads"))
		lane_report(lane, look, "notice", 0, "");
}

static void lane_send(struct lane *lane, const struct lane_look *look, const json_t *message,
		      json_int_t number)
{
	lane->sending = number;
	lane->sends_own = message && message == lane->own;
	job_start(&lane->job, look->link->socket, lane->channel, message);
}

static void send_notice(struct lane *lane, const struct lane_look *look, json_int_t after)
{
	json_auto_t *notice =
		daemon_ask(look->link, json_pack("{s:s,s:I}", "do", "notice", "after", after));
	json_auto_t *message = notice ? message_of_notice(look->outbox, notice) : NULL;

	if (message)
		lane_send(lane, look, message, after + 1);
}

/* Alertmanager forgets all alerts when it restarts. */
static void repeat_alerts(struct lane *lane, const struct lane_look *look)
{
	json_t *told = json_deep_copy(json_object_get(look->outbox, "told")), *item;
	json_auto_t *notice = json_pack("{s:I,s:o?}", "number", field_number(look->outbox, "last"),
					"items", told);
	json_auto_t *message = NULL;
	size_t i;

	json_array_foreach(told, i, item)
		json_object_del(item, "what");
	message = message_of_notice(look->outbox, notice);
	if (json_array_size(told) || *field_text(lane->channel, "problem"))
		lane_send(lane, look, message, 0);
}

static void send_next(struct lane *lane, const struct lane_look *look)
{
	bool leads = field_true(look->outbox, "open") && field_true(look->outbox, "leads");
	bool alerts = field_is(json_object_get(lane->channel, "params"), "format", "alertmanager");
	json_int_t sent = field_number(lane->channel, "sent");
	bool has_notice = leads && sent < field_number(look->outbox, "last");
	bool repeats = look->now_ms >= lane->repeat_ms;

	if (field_is(lane->channel, "kind", "heartbeat")) {
		if (leads && repeats)
			lane_send(lane, look, NULL, 0);
	} else if (lane->own && !(has_notice && lane->sends_own)) {
		/* After a failure it takes turns with the notices, so that it blocks none. */
		lane_send(lane, look, lane->own, 0);
	} else if (has_notice) {
		if (lane->delivered <= sent)
			send_notice(lane, look, sent);
	} else if (alerts && repeats && leads) {
		repeat_alerts(lane, look);
	} else if (alerts && repeats && look->no_quorum) {
		lane_send(lane, look, look->no_quorum, 0);
	}
}

void lane_step(struct lane *lane, json_t *channel, const struct lane_look *look)
{
	if (!json_equal(json_object_get(channel, "params"),
			json_object_get(lane->channel, "params")))
		lane->retry_ms = lane->repeat_ms = lane->report_ms = lane->failures = 0;
	json_incref(channel);
	json_decref(lane->channel);
	lane->channel = channel;
	step_test(lane, look);
	if (job_has_ended(&lane->job))
		(*lane->job.problem ? hear_failure : hear_success)(lane, look);
	/* If the report gets lost, it is repeated, and not the message. */
	if (lane->delivered == field_number(channel, "sent") + 1)
		lane_report(lane, look, "notice", lane->delivered, "");
	if (!lane->job.busy && look->now_ms >= lane->retry_ms)
		send_next(lane, look);
}

void lane_post(struct lane *lane, json_t *message)
{
	json_decref(lane->own);
	lane->own = json_incref(message);
	lane->sends_own = false;
	lane->retry_ms = 0;
}

void lane_close(struct lane *lane)
{
	job_cancel(&lane->job);
	job_cancel(&lane->test_job);
	json_decref(lane->channel);
	json_decref(lane->own);
	*lane = (struct lane){ 0 };
}

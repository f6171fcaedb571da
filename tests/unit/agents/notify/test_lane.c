/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A lane with a daemon and jobs of this file's making, which take the place of the real ones. */
#include "agents/notify/lane.h"
#include "api/json_field.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"

#define LEADER "{'open':true,'leads':true,'last':3}"

static struct world {
	json_t *channel;
	int tries, reports, sent;
	bool fails, loses_reports, refuses_own;
} world;

void job_start(struct job *job, const char *socket, const json_t *channel, const json_t *message)
{
	*job = (struct job){ .busy = true,
			     .problem = { world.fails || json_is_null(message) ? 'x' : 0 } };
	world.tries++;
}

bool job_has_ended(struct job *job)
{
	bool was_busy = job->busy;

	job->busy = false;
	return was_busy;
}

void job_cancel(struct job *job)
{
	job->busy = false;
}

json_t *daemon_ask(struct daemon_link *link, json_t *request)
{
	return request;
}

bool daemon_commit(struct daemon_link *link, const char *body, json_t *fields)
{
	world.reports++;
	if (!world.loses_reports && !world.fails && field_number(fields, "notice"))
		json_object_set(world.channel, "sent", json_object_get(fields, "notice"));
	json_decref(fields);
	return !world.loses_reports;
}

static void ten_minutes(const char *outbox_text, const char *channel_text, struct world how)
{
	json_auto_t *outbox = quoted_json(outbox_text), *channel = quoted_json(channel_text);
	struct lane_look look = { &(struct daemon_link){ 0 }, outbox };
	struct lane lane = { 0 };

	world = how;
	world.channel = channel;
	json_object_set_new(channel, "params", json_object());
	lane_post(&lane, how.refuses_own ? json_null() : NULL);
	for (look.now_ms = 1000; look.now_ms <= 600000; look.now_ms += 1000)
		lane_step(&lane, channel, &look);
	world.sent = (int)field_number(channel, "sent");
	lane_close(&lane);
}

static void test_notices(void)
{
	ten_minutes(LEADER, "{}", (struct world){ 0 });
	CU_ASSERT(world.tries == 3 && world.reports == 3);
	ten_minutes(LEADER, "{}", (struct world){ .loses_reports = true });
	CU_ASSERT(world.tries == 1 && world.reports > 1);
	ten_minutes(LEADER, "{}", (struct world){ .fails = true });
	CU_ASSERT(world.tries == 14 && world.reports == 10);
	ten_minutes(LEADER, "{}", (struct world){ .refuses_own = true });
	CU_ASSERT_EQUAL(world.sent, 3);
}

static void test_heartbeat(void)
{
	ten_minutes(LEADER, "{'kind':'heartbeat'}", (struct world){ 0 });
	CU_ASSERT(world.tries == 10 && world.reports == 0);
	ten_minutes("{'leads':true}", "{'kind':'heartbeat'}", (struct world){ 0 });
	CU_ASSERT_EQUAL(world.tries, 0);
}

static void test_follower(void)
{
	ten_minutes("{'open':true,'last':3}", "{'test':9}", (struct world){ 0 });
	CU_ASSERT(world.tries == 1 && world.reports == 1);
	ten_minutes("{'node_id':2}", "{'test':9,'tests':[{'node':2}]}", (struct world){ 0 });
	CU_ASSERT_EQUAL(world.tries, 0);
}

UNIT_MAIN("agents/notify/lane", { "notices", test_notices }, { "heartbeat", test_heartbeat },
	  { "a follower only tests", test_follower })

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/feature.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"
#include "wire/json.h"
#include "wire/message.h"

#define SET(what, name) say("{'channel_set':{'what':'" what "','channel':{'name':'" name "'}}}")
#define REPORT(name, of, n, problem) \
	say("{'channel_report':{'name':'" name "','" of "':%d,'problem':'" problem "'}}", (int)(n))
#define NOTICE(item, ...) \
	say("{'notice':{'number':%d,'items':[{" item "}]}}", (int)OUTBOX->last + 1, ##__VA_ARGS__)
#define OUTBOX outside_outbox(fixture->state)
#define FIRST outside_channel(fixture->state, 0)

static struct fixture *fixture;

static int __attribute__((format(printf, 1, 2))) say(const char *format, ...)
{
	ProtobufCMessage *command = NULL;
	json_auto_t *json = NULL;
	char text[2000];
	va_list args;
	int code;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	json = quoted_json(text);
	CU_ASSERT_FATAL(!wire_from_json(json, &wire__command__descriptor, &command, text, 2000));
	code = fixture_apply(fixture, 1, 101, (Wire__Command *)command);
	wire_free(command);
	return code;
}

static void raise_level(void)
{
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	struct update update;

	update_init(&update);
	cluster->feature_level = FEATURE_SECOND;
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, cluster->id, &cluster->base, &update);
	update_reset(&update);
	record_free(cluster);
}

/* With the channels a and b. Returns the number of the first notice. */
static uint64_t begin(void)
{
	if (fixture)
		fixture_free(fixture);
	fixture = fixture_new();
	raise_level();
	CU_ASSERT_FATAL(!SET("add", "a") && !SET("add", "b"));
	return OUTBOX->last + 1;
}

static void test_order(void)
{
	uint64_t n = begin();

	CU_ASSERT(!NOTICE("'key':'k'") && OUTBOX->n_told == 1);
	CU_ASSERT_EQUAL(say("{'notice':{'number':%d,'items':[{}]}}", (int)n), STALE);
	CU_ASSERT(!NOTICE("'key':'k','what':'ends'") && OUTBOX->n_told == 0);
	CU_ASSERT_EQUAL(REPORT("a", "notice", n + 1, ""), STALE);
	CU_ASSERT(!REPORT("a", "notice", n, "away") && FIRST->sent == n - 1 && FIRST->failing_ms);
	CU_ASSERT(!SET("change", "a") && FIRST->sent == n - 1);
	CU_ASSERT(!REPORT("a", "notice", n, "") && FIRST->sent == n && !FIRST->failing_ms);
	CU_ASSERT_PTR_NOT_NULL(outside_notice(fixture->state, n));
	CU_ASSERT(!REPORT("b", "notice", n, "") && !outside_notice(fixture->state, n));
}

static void test_channels(void)
{
	uint64_t n = begin();

	CU_ASSERT(SET("add", "a") && SET("add", "a b") && SET("remove", "c"));
	CU_ASSERT(!SET("test", "a") && REPORT("a", "test", FIRST->test - 1, "") == STALE);
	CU_ASSERT(!REPORT("a", "test", FIRST->test, "x") && !REPORT("a", "test", FIRST->test, ""));
	CU_ASSERT(FIRST->n_tests == 1 && !FIRST->failures);
	CU_ASSERT(!SET("test", "a") && !FIRST->n_tests);
	CU_ASSERT(!NOTICE("'key':'k'") && !SET("remove", "a") && !SET("remove", "b"));
	CU_ASSERT(!OUTBOX && !outside_notice(fixture->state, n));
	CU_ASSERT(!SET("add", "a") && OUTBOX->last > n);
}

static void test_limits(void)
{
	json_auto_t *json = NULL;
	uint64_t n = begin();

	for (int i = 1; i <= 300; i++)
		CU_ASSERT(!NOTICE("'what':'failover','incident':%d", i));
	CU_ASSERT(OUTBOX->n_reported == 256 && OUTBOX->reported[255] == 300 && !OUTBOX->n_told);
	CU_ASSERT(FIRST->sent == n + 43 && outside_notice(fixture->state, n + 44));
	for (int i = 0; i < 128; i++)
		CU_ASSERT(!NOTICE("'key':'%100d','text':'%1000d','since_ms':1798000000000", i, i));
	CU_ASSERT(NOTICE("'key':'more'") && OUTBOX->n_told == 128 && OUTBOX->last == n + 427);
	json = wire_to_json(&OUTBOX->base, true);
	CU_ASSERT(json_dumpb(json, NULL, 0, JSON_COMPACT) < 56 * 1024);
}

UNIT_MAIN("clusterd/core/outside/notify", { "order", test_order }, { "channels", test_channels },
	  { "limits", test_limits })

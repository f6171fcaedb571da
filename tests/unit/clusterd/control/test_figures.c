/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the history of loads, and the tally of operations. */
#include "api/json_field.h"
#include "base/cleanup.h"
#include "clusterd/control/history.h"
#include "clusterd/control/tally.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

enum { MINUTE_MS = 60000 };

static void sample(struct history *history, const struct core *core, uint32_t cpu, uint64_t minute)
{
	struct view_source source = control_fixture_source(core);
	_cleanup_(loads_free) struct loads loads = { 0 };
	Wire__Load load = WIRE__LOAD__INIT;

	load.cpus = 4;
	load.cpu = cpu;
	load.sent_kib_s = 12345678;
	loads_hear(&loads, source.state, 1, &load, 1000);
	source.busy = (struct balance_view){ source.state, &loads, .now_ms = 1000 };
	history_sample(history, &source, minute * MINUTE_MS);
}

static bool is(const json_t *json, const char *text)
{
	json_auto_t *expected = control_fixture_parse(text);

	return json_equal(json, expected);
}

static void test_history(void)
{
	_cleanup_(history_free) struct history history = { 0 };
	struct core *core = control_fixture_core(1, 100);
	json_auto_t *hour = NULL, *day = NULL;
	json_t *cpu;

	sample(&history, core, 400, 10);
	sample(&history, core, 1200, 10);
	sample(&history, core, 0, 12);
	hour = history_show(&history, true, 1, 13 * MINUTE_MS, 0);
	CU_ASSERT(is(json_object_get(hour, "cpu"), "[200, null, 0, null]"));
	CU_ASSERT(is(json_object_get(hour, "network_kib_s"), "[12345344, null, 12345344, null]"));

	sample(&history, core, 4000, 11 + 1440);
	day = history_show(&history, true, 1, (11 + 1440) * MINUTE_MS, 0);
	cpu = json_object_get(day, "cpu");
	CU_ASSERT_EQUAL(json_array_size(cpu), 1440);
	CU_ASSERT(json_is_integer(json_array_get(cpu, 0)));
	CU_ASSERT(json_is_null(json_array_get(cpu, 1438)));
	CU_ASSERT_EQUAL(json_integer_value(json_array_get(cpu, 1439)), 1000);
	core_free(core);
}

static void migrate(struct tally *tally, struct core *core, uint64_t id,
		    Wire__Operation__Outcome outcome, uint64_t ended_ms)
{
	const struct view_source source = control_fixture_source(core);
	Wire__Operation op = WIRE__OPERATION__INIT;
	Wire__Progress course = WIRE__PROGRESS__INIT;

	course.paused_ms = 2000;
	op.id = id;
	op.kind = WIRE__OPERATION__KIND__LIVE;
	op.outcome = outcome;
	op.ended_ms = ended_ms;
	op.course = &course;
	control_fixture_load(core, WIRE__TABLE__TABLE_OPERATION, id, &op.base);
	tally_count(tally, &source);
}

/* Each counts once, also one that ends after a later one; none from before the daemon does. */
static void test_tally(void)
{
	_cleanup_(tally_free) struct tally tally = { .since_ms = 1000 };
	struct core *core = control_fixture_core(1, 100);
	json_auto_t *shown = NULL;

	migrate(&tally, core, 101, WIRE__OPERATION__OUTCOME__DONE, 999);
	migrate(&tally, core, 102, WIRE__OPERATION__OUTCOME__RUNNING, 0);
	migrate(&tally, core, 103, WIRE__OPERATION__OUTCOME__FAILED, 2010);
	migrate(&tally, core, 102, WIRE__OPERATION__OUTCOME__DONE, 2100);
	migrate(&tally, core, 104, WIRE__OPERATION__OUTCOME__RUNNING, 0);
	shown = tally_show(&tally, core_state(core));
	CU_ASSERT(is(json_object_get(json_object_get(shown, "operations"), "live"),
		     "{'running': 1, 'ended': 2, 'failed': 1}"));
	CU_ASSERT(is(json_object_get(json_object_get(shown, "pause"), "counts"),
		     "[0, 1, 1, 1, 1, 1, 1]"));
	core_free(core);
}

UNIT_MAIN("clusterd/control/figures", { "history", test_history }, { "tally", test_tally })

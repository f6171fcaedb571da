/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the tally of operations. */
#include "api/json_field.h"
#include "base/cleanup.h"
#include "clusterd/control/tally.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static bool is(const json_t *json, const char *text)
{
	json_auto_t *expected = control_fixture_parse(text);

	return json_equal(json, expected);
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

UNIT_MAIN("clusterd/control/tally", { "tally", test_tally })

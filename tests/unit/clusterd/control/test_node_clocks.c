/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when the status names a node whose clock is off. */
#include "clusterd/control/node_clocks.h"

#include <string.h>

#include "api/json_field.h"
#include "clusterd/core/core.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#define YEAR_MS (INT64_C(365) * 86400000)

static struct node_clocks clocks;
static uint64_t now_ms;

/* Each of that many nodes tells its time so often. The clock of n2 is ahead, or seems to be. */
static void tell(unsigned times, uint32_t nodes, int64_t ahead_ms)
{
	for (unsigned i = 0; i < times; i++) {
		uint64_t wall_ms = (now_ms += 10000) + 57 * YEAR_MS;

		for (uint32_t id = 1; id <= nodes; id++)
			node_clocks_hear(&clocks, id, wall_ms + (id == 2 ? (uint64_t)ahead_ms : 0),
					 now_ms);
	}
}

/* words: of the last problem. */
static void expect(size_t n, const char *words)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	json_auto_t *list = NULL;

	for (uint32_t id = 1; id <= 3; id++)
		control_fixture_host(core, id, WIRE__NODE__STATE__UP, false);
	source.clocks = &clocks;
	list = node_clocks_problems(&(struct view){ .source = &source });
	CU_ASSERT_EQUAL(json_array_size(list), n);
	if (n && !strstr(said_words(field_text(json_array_get(list, n - 1), "reason")), words))
		CU_FAIL(words);
	core_free(core);
}

static void begin(uint32_t nodes)
{
	clocks = (struct node_clocks){ 0 };
	tell(3, nodes, 0);
	expect(0, NULL);
}

static void test_off_and_mended(void)
{
	begin(3);
	tell(3, 3, -3 * YEAR_MS);
	expect(1, "the clock of n2 is 1095 d behind");
	tell(1, 3, 3 * YEAR_MS);
	expect(1, "the clock of n2 is 1095 d ahead");
	tell(3, 3, 0);
	expect(0, NULL);
}

static void test_limit(void)
{
	begin(3);
	tell(3, 3, 59999);
	expect(0, NULL);
	tell(3, 3, 60000);
	expect(1, "n2 is 1 min");
	tell(3, 3, 50000);
	expect(1, "n2 is 50 s");
	tell(3, 3, 44000);
	expect(0, NULL);
}

static void test_late_messages(void)
{
	begin(3);
	tell(2, 3, -90000);
	expect(0, NULL);
}

static void test_two_nodes(void)
{
	begin(2);
	tell(3, 2, YEAR_MS);
	expect(2, "n2 is 365 d ahead");
	/* n2 has fallen silent, and n1 has nothing to be compared with. */
	tell(4, 1, 0);
	expect(0, NULL);
}

UNIT_MAIN("clusterd/control/node_clocks", { "off and mended", test_off_and_mended },
	  { "limit", test_limit }, { "late messages", test_late_messages },
	  { "two nodes", test_two_nodes })

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/lapse.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"

static size_t lapsed(json_t *missing, const char *ids, const char *problems, uint64_t now_ms)
{
	json_auto_t *known = quoted_json(ids), *there = quoted_json(problems);
	json_auto_t *found = lapse_find(missing, known, there, now_ms);

	return json_array_size(found);
}

static void test_missing_without_a_break(void)
{
	json_auto_t *missing = json_object();

	CU_ASSERT_EQUAL(lapsed(missing, "['a']", "[]", 1), 0);
	CU_ASSERT_EQUAL(lapsed(missing, "['a']", "[{'id':'a'}]", LAPSE_MS + 1), 0);
	CU_ASSERT_EQUAL(lapsed(missing, "['a']", "[{'id':'b'}]", 20000), 0);
	CU_ASSERT_EQUAL(lapsed(missing, "['a']", "[]", 20000 + LAPSE_MS - 1), 0);
	CU_ASSERT_EQUAL(lapsed(missing, "['a','c']", "[]", 20000 + LAPSE_MS), 1);
	CU_ASSERT_EQUAL(lapsed(missing, "[]", "[]", 40000), 0);
	CU_ASSERT_EQUAL(lapsed(missing, "['a']", "[]", 41000), 0);
}

UNIT_MAIN("agents/notify/lapse", { "missing without a break", test_missing_without_a_break })

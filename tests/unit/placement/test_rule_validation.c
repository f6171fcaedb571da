/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding conflicts between placement rules. */
#include "placement/rule_validation.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <stdio.h>

/* Rules by their numbers, VMs by their letters. */
static void test_conflicts(void)
{
	static const struct {
		const char *name, *rules;
		bool found;
		uint32_t apart, together;
		char vm, other;
	} cases[] = {
		{ .name = "none", .rules = "" },
		{ .name = "others", .rules = "ab/ cd+" },
		{ .name = "one in common", .rules = "ab/ bc+" },
		{ "both", "ab/ ab+", true, 0, 1, 'a', 'b' },
		{ "in the other order", "ab+ ab/", true, 1, 0, 'a', 'b' },
		{ "over a third", "ab+ bc+ acd/", true, 2, 1, 'a', 'c' },
		{ "the first one", "ad/ cd+ bc+ bd/", true, 3, 1, 'b', 'd' },
		{ .name = "apart is no must", .rules = "ab/? ab+" },
		{ .name = "together is no must", .rules = "ab/ ab+?" },
		{ "one that is with itself", "b+ ab+ ab/", true, 2, 1, 'a', 'b' },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct rules_conflict is = { 0 };
		bool found;

		planner_text(&made, "10", "1 1 1 1", cases[i].rules);
		found = rules_conflict(&made.cluster, &is);
		CU_ASSERT_EQUAL(found, cases[i].found);
		if (!found || !cases[i].found)
			continue;
		if (is.apart != cases[i].apart || is.together != cases[i].together)
			printf("%s: %u %u\n", cases[i].name, is.apart, is.together);
		CU_ASSERT_EQUAL(is.apart, cases[i].apart);
		CU_ASSERT_EQUAL(is.together, cases[i].together);
		CU_ASSERT_EQUAL('a' + (char)is.vm, cases[i].vm);
		CU_ASSERT_EQUAL('a' + (char)is.other, cases[i].other);
	}
}

UNIT_MAIN("placement/rule_validation", { "conflicts", test_conflicts })

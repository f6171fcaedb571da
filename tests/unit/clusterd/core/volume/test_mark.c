/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which mark of a directory volume gets on record, and when. */
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/mark.h"
#include "clusterd/core/volume/stranded.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/unit.h"

#define MARK "0123456789abcdef"
#define OTHER "fedcba9876543210"
#define INVALID WIRE__VERDICT__CODE__INVALID

static const Wire__Volume *volume_of(const struct fixture *fixture, const char *name)
{
	return state_volume_named(fixture->state, name);
}

static void report(struct fixture *fixture, uint32_t node, Wire__NodeFacts *facts)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport body = WIRE__NODE_REPORT__INIT;

	body.facts = facts;
	body.kernel_boot_id = (char *)"first boot";
	body.feature_max = FEATURE_VOLUME_MARKS;
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, node, 100 + node, &command), 0);
}

static void report_proven(struct fixture *fixture, const char *proof, const char *mark)
{
	_cleanup_(freep) char *told = mem_printf("%s=%s", proof, mark);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;

	facts.proven_marks = &told;
	facts.n_proven_marks = 1;
	report(fixture, 3, &facts);
}

static struct fixture *begin(uint32_t level)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;

	for (uint32_t node = 1; node <= 3; node++)
		report(fixture, node, NULL);
	raise.level = level;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "one", "/v/one"), 0);
	return fixture;
}

static int set_mark(struct fixture *fixture, const char *mark)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeSet set = WIRE__VOLUME_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes = &change;

	change.key = (char *)"mark";
	change.value = (char *)mark;
	set.name = (char *)"one";
	set.changes = &changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_SET;
	command.volume_set = &set;
	return fixture_apply(fixture, 1, 101, &command);
}

static int add_marked(struct fixture *fixture, const char *mark, bool for_backups)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd add = WIRE__VOLUME_ADD__INIT;
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.name = (char *)"two";
	volume.driver = (char *)"dir";
	volume.target = (char *)"/v/two";
	volume.declared_shared = true;
	volume.for_backups = for_backups;
	volume.mark = (char *)mark;
	add.volume = &volume;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &add;
	return fixture_apply(fixture, 1, 101, &command);
}

static void test_waits_for_the_level(void)
{
	struct fixture *fixture = begin(FEATURE_THIRD);

	CU_ASSERT_EQUAL(mark_provers(fixture->state, volume_of(fixture, "one"), 1), 0);
	CU_ASSERT_EQUAL(set_mark(fixture, MARK), WRONG_STATE);
	CU_ASSERT(mark_is_awaited(volume_of(fixture, "one")));
	fixture_free(fixture);
}

static void test_proof_marks_its_volume(void)
{
	struct fixture *fixture = begin(FEATURE_VOLUME_MARKS);
	char proof[MARK_SIZE];

	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "two", "/v/two"), 0);
	CU_ASSERT_EQUAL(mark_provers(fixture->state, volume_of(fixture, "one"), 1), 2);
	mark_proof_name(fixture->state, volume_of(fixture, "one"), proof);
	report_proven(fixture, OTHER, MARK);
	report_proven(fixture, proof, "../x");
	CU_ASSERT(mark_is_awaited(volume_of(fixture, "one")));
	report_proven(fixture, proof, MARK);
	CU_ASSERT_STRING_EQUAL(volume_of(fixture, "one")->mark, MARK);
	CU_ASSERT_EQUAL(mark_provers(fixture->state, volume_of(fixture, "one"), 1), 0);
	CU_ASSERT(mark_is_awaited(volume_of(fixture, "two")));
	fixture_free(fixture);
}

static void test_late_proof_replaces_no_mark(void)
{
	struct fixture *fixture = begin(FEATURE_VOLUME_MARKS);
	char proof[MARK_SIZE];

	CU_ASSERT_EQUAL(set_mark(fixture, MARK), 0);
	mark_proof_name(fixture->state, volume_of(fixture, "one"), proof);
	report_proven(fixture, proof, OTHER);
	CU_ASSERT_STRING_EQUAL(volume_of(fixture, "one")->mark, MARK);
	fixture_free(fixture);
}

static void test_bad_marks(void)
{
	static const char *const bad[] = { "abc", MARK "0", "../../etc/passwd", MARK "/" };
	struct fixture *fixture = begin(FEATURE_VOLUME_MARKS);

	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		CU_ASSERT_EQUAL(set_mark(fixture, bad[i]), INVALID);
		CU_ASSERT_EQUAL(add_marked(fixture, bad[i], false), INVALID);
	}
	CU_ASSERT_EQUAL(set_mark(fixture, ""), INVALID);
	CU_ASSERT_EQUAL(add_marked(fixture, MARK, true), INVALID);
	CU_ASSERT_EQUAL(add_marked(fixture, MARK, false), 0);
	CU_ASSERT_STRING_EQUAL(volume_of(fixture, "two")->mark, MARK);
	fixture_free(fixture);
}

static void test_missing_mark_is_no_loss(void)
{
	struct fixture *fixture = begin(FEATURE_VOLUME_MARKS);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	char *name = (char *)"one";

	facts.unmarked_volumes = &name;
	facts.n_unmarked_volumes = 1;
	report(fixture, 2, &facts);
	CU_ASSERT_FALSE(stranded_has_lost(volume_of(fixture, name), state_node(fixture->state, 2)));
	fixture_free(fixture);
}

UNIT_MAIN("core/volume/mark", { "waits for the level", test_waits_for_the_level },
	  { "a proof marks its volume", test_proof_marks_its_volume },
	  { "a late proof replaces no mark", test_late_proof_replaces_no_mark },
	  { "bad marks", test_bad_marks },
	  { "a missing mark is no loss", test_missing_mark_is_no_loss })

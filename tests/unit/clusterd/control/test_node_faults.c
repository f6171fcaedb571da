/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the warning of a drain that would cost the quorum. */
#include "clusterd/control/node_faults.h"

#include <stdlib.h>

#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static bool warns(const struct core *core, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;
	char *warning;
	bool does;

	drain.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	warning = node_faults_warning_of(core_state(core), &command);
	does = warning != NULL;
	free(warning);
	return does;
}

static void test_drain_costs_quorum(void)
{
	struct core *core = control_fixture_core(0, 10);

	for (uint32_t id = 1; id <= 4; id++)
		control_fixture_host(core, id, WIRE__NODE__STATE__UP, false);
	control_fixture_voters(core, 3);
	CU_ASSERT_FALSE(warns(core, "n1"));
	control_fixture_host(core, 2, WIRE__NODE__STATE__UP, true);
	CU_ASSERT_TRUE(warns(core, "n1"));
	CU_ASSERT_FALSE(warns(core, "n2"));
	control_fixture_host(core, 2, WIRE__NODE__STATE__OFF, false);
	CU_ASSERT_TRUE(warns(core, "n1"));
	CU_ASSERT_FALSE(warns(core, "n4"));
	CU_ASSERT_FALSE(warns(core, "unknown"));
	control_fixture_voters(core, 1);
	CU_ASSERT_TRUE(warns(core, "n1"));
	core_free(core);
}

/* Nodes of this version that are up; in the strings, 'x' at a node's position is yes. */
static struct core *cluster_of(size_t voters, const char *drained, const char *no_vote)
{
	struct core *core = control_fixture_core_empty();
	Wire__Cluster *cluster;

	control_fixture_voters(core, voters);
	cluster = record_copy(&state_cluster(core_state(core))->base);
	cluster->feature_level = FEATURE_FIRST;
	control_fixture_load(core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster->base);
	record_free(cluster);
	for (uint32_t id = 1; drained[id - 1]; id++) {
		Wire__Node node = WIRE__NODE__INIT;
		char name[] = { 'n', (char)('0' + id), 0 };

		node.id = node.disk_id = id;
		node.name = node.kernel_boot_id = name;
		node.state = WIRE__NODE__STATE__UP;
		node.feature_max = FEATURE_FOURTH;
		node.drained = drained[id - 1] == 'x';
		node.no_vote = no_vote[id - 1] == 'x';
		control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
	}
	return core;
}

static void test_hand_over_counts(void)
{
	static const struct {
		size_t voters;
		const char *drained, *no_vote;
		bool warns;
	} cases[] = {
		{ 3, "-x--", "----", false },	{ 3, "-x--", "---x", true },
		{ 3, "-x-x", "----", true },	{ 3, "-xx-", "----", true },
		{ 3, "-xx--", "-----", false }, { 1, "--", "--", false },
		{ 1, "--", "-x", true },	{ 1, "-", "-", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = cluster_of(cases[i].voters, cases[i].drained, cases[i].no_vote);

		CU_ASSERT_EQUAL(warns(core, "n1"), cases[i].warns);
		core_free(core);
	}
}

/* One of two voters goes on alone if a device can tell it that the other is off. */
static void test_two_voters(void)
{
	struct core *core = cluster_of(2, "--", "--");

	CU_ASSERT_TRUE(warns(core, "n1"));
	control_fixture_fence(core, 90, "bmc1", 1);
	CU_ASSERT_FALSE(warns(core, "n1"));
	control_fixture_host(core, 2, WIRE__NODE__STATE__UP, true);
	CU_ASSERT_TRUE(warns(core, "n1"));
	core_free(core);
}

UNIT_MAIN("clusterd/control/node_faults", { "a drain costs the quorum", test_drain_costs_quorum },
	  { "the hand-over counts", test_hand_over_counts }, { "two voters", test_two_voters })

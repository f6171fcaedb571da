/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a validation's findings are on record on all nodes until the next one. */
#include <string.h>

#include "messages/cluster.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static const Wire__Validation *kept(struct world *world, unsigned node)
{
	return state_cluster(core_state(world_core(world, node)))->validation;
}

/*
 * It fails for the nodes up to this one, and warns of those behind it, up to that one. Two that
 * follow each other, or all, take part.
 */
static void keep_from(struct world *world, const char *check, size_t failing, size_t all,
		      uint32_t first, size_t n)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ValidationKeep body = WIRE__VALIDATION_KEEP__INIT;
	Wire__Validation validation = WIRE__VALIDATION__INIT;
	Wire__CheckResult result = WIRE__CHECK_RESULT__INIT, *results[] = { &result };
	uint32_t nodes[] = { 1, 2, 3 };

	result.check = (char *)check;
	result.failed = failing > 0;
	result.nodes = result.failing = nodes;
	result.n_nodes = all;
	result.n_failing = failing;
	validation.results = results;
	validation.n_results = 1;
	validation.at_ms = 1;
	validation.who = (char *)"nobody";
	body.validation = &validation;
	body.nodes = nodes + first - 1;
	body.n_nodes = n;
	command.body_case = WIRE__COMMAND__BODY_VALIDATION_KEEP;
	command.validation_keep = &body;
	world_ask(world, 1, &command);
	world_settle(world, 1000);
}

static void keep_of(struct world *world, const char *check, size_t failing, size_t all)
{
	keep_from(world, check, failing, all, 1, 3);
}

static void keep(struct world *world, const char *check, bool failed)
{
	keep_of(world, check, failed, 1);
}

static void test_kept(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	CU_ASSERT_PTR_NULL(kept(world, 2));
	keep(world, "system.swap", false);
	keep(world, "system.clock", true);
	for (unsigned node = 1; node <= 3; node++) {
		const Wire__Validation *validation = kept(world, node);

		CU_ASSERT_PTR_NOT_NULL_FATAL(validation);
		CU_ASSERT_EQUAL_FATAL(validation->n_results, 1);
		CU_ASSERT_STRING_EQUAL(validation->results[0]->check, "system.clock");
		CU_ASSERT_TRUE(validation->results[0]->failed);
		/* Its time and its author come from the log. */
		CU_ASSERT_TRUE(validation->at_ms > 1);
		CU_ASSERT_STRING_NOT_EQUAL(validation->who, "nobody");
	}
	world_free(world);
}

/* An earlier finding is not new. */
static void test_news(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	keep(world, "system.swap", false);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 0);
	keep(world, "system.swap", false);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 0);
	keep(world, "system.swap", true);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED, "failed=1",
				     MSG_CLUSTER_VALIDATED_NEW, "checks=system.swap", "new",
				     MSG_CLUSTER_SINCE_LAST),
			1);
	keep(world, "system.swap", false);
	keep(world, "system.clock", false);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED_NEW, "checks=system.clock",
				     "new", MSG_CLUSTER_SINCE_LAST),
			1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 2);
	world_free(world);
}

/* The first validation has nothing to be compared with. */
static void test_first(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	keep(world, "system.clock", true);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED, "warn=0", "failed=1",
				     MSG_CLUSTER_VALIDATED_NEW, "checks=system.clock"),
			1);
	world_free(world);
}

/* A finding on one node is known; the same on another node is new. */
static void test_spreads(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	keep_of(world, "system.space", 1, 1);
	keep_of(world, "system.space", 1, 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 0);
	/* Another one is warned of, while the first one still fails; and then it fails as well. */
	keep_of(world, "system.space", 1, 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED_NEW, "checks=system.space",
				     "new", MSG_CLUSTER_SINCE_LAST),
			1);
	keep_of(world, "system.space", 2, 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 2);
	/* Less than it was. */
	keep_of(world, "system.space", 1, 2);
	keep_of(world, "system.space", 0, 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 2);
	/* Only a warning now, but on a node that had no finding. */
	keep_of(world, "system.space", 1, 1);
	keep_of(world, "system.space", 0, 3);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 4);
	world_free(world);
}

/* An old finding of the other nodes is not new when an added node has it from its first day. */
static void test_newcomer(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	keep_from(world, "system.swap", 0, 2, 1, 2);
	keep_of(world, "system.swap", 0, 3);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_SINCE_LAST), 0);
	/* It has not failed on any node yet. */
	keep_of(world, "system.swap", 1, 3);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED_NEW, "checks=system.swap*",
				     "new", MSG_CLUSTER_SINCE_LAST),
			1);
	world_free(world);
}

/* Nor is a finding that a node had before it was away for a time, though no other has it. */
static void test_back(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	keep_of(world, "system.swap", 1, 1);
	for (int i = 0; i < 2; i++) {
		const Wire__Validation *validation;

		keep_from(world, "system.clock", 0, 2, 2, 2);
		validation = kept(world, 2);
		CU_ASSERT_EQUAL_FATAL(validation->n_results, 2);
		CU_ASSERT_STRING_EQUAL(validation->results[1]->check, "system.swap");
		CU_ASSERT_TRUE(validation->results[1]->failed);
	}
	keep_of(world, "system.swap", 1, 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED_NEW, "checks=system.swap*",
				     "new", MSG_CLUSTER_SINCE_LAST),
			0);
	/* Now it was there, and well. */
	keep_of(world, "system.clock", 0, 2);
	keep_of(world, "system.swap", 1, 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_VALIDATED_NEW, "checks=system.swap*",
				     "new", MSG_CLUSTER_SINCE_LAST),
			1);
	world_free(world);
}

static void test_nothing(void)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ValidationKeep body = WIRE__VALIDATION_KEEP__INIT;
	struct world *world = world_new(3);

	world_settle(world, 5000);
	command.body_case = WIRE__COMMAND__BODY_VALIDATION_KEEP;
	command.validation_keep = &body;
	world_ask(world, 1, &command);
	world_settle(world, 1000);
	CU_ASSERT_PTR_NULL(kept(world, 1));
	world_free(world);
}

UNIT_MAIN("clusterd/core/cluster/validation", { "kept", test_kept }, { "news", test_news },
	  { "first", test_first },
	  { "spreads", test_spreads }, { "newcomer", test_newcomer },
	  { "back", test_back }, { "nothing", test_nothing })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a node reports drift from its baseline, once. */
#include <string.h>

#include "messages/cluster.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { TWO_LOOKS_MS = 150000, HOUR_MS = 3600000 };

static const Wire__Measure *measure(struct world *world, unsigned node)
{
	return state_get(core_state(world_core(world, 1)), WIRE__TABLE__TABLE_MEASURE, node);
}

static bool has_corosync(struct world *world, unsigned node, const char *version)
{
	const Wire__Measure *one = measure(world, node);

	for (size_t i = 0; i < one->n_traits; i++)
		if (strcmp(one->traits[i]->name, "corosync") == 0)
			return strcmp(one->traits[i]->value, version) == 0;
	return false;
}

/* The first n nodes have reported all their facts. */
static void validate_some(struct world *world, size_t n)
{
	uint32_t nodes[] = { 1, 2, 3, 4 };
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ValidationKeep body = WIRE__VALIDATION_KEEP__INIT;
	Wire__Validation validation = WIRE__VALIDATION__INIT;

	body.validation = &validation;
	body.nodes = nodes;
	body.n_nodes = n;
	command.body_case = WIRE__COMMAND__BODY_VALIDATION_KEEP;
	command.validation_keep = &body;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
	world_settle(world, 2000);
}

static void validate(struct world *world)
{
	validate_some(world, 4);
	world_settle(world, TWO_LOOKS_MS);
}

static void restart(struct world *world, unsigned node)
{
	world_stop_daemon(world, node);
	world_settle(world, 1000);
	world_start_daemon(world, node);
	world_settle(world, TWO_LOOKS_MS);
}

static struct world *validated(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	validate(world);
	return world;
}

static size_t drift_events(struct world *world)
{
	return world_events(world, 1, MSG_NODE_DRIFT);
}

static void test_measured(void)
{
	struct world *world = world_new(3);

	world_set_up(world, 2, "3.1.8");
	world_settle(world, HOUR_MS + TWO_LOOKS_MS);
	CU_ASSERT_PTR_NULL(measure(world, 2));
	validate(world);
	for (unsigned node = 1; node <= 3; node++) {
		const Wire__Measure *one = measure(world, node);

		CU_ASSERT_PTR_NOT_NULL_FATAL(one);
		CU_ASSERT_NOT_EQUAL(one->at_ms, 0);
		CU_ASSERT_EQUAL(one->next_ms, 0);
		CU_ASSERT_EQUAL(one->n_changes, 0);
		CU_ASSERT_TRUE(has_corosync(world, node, node == 2 ? "3.1.8" : "3.1.7"));
	}
	world_settle(world, HOUR_MS + TWO_LOOKS_MS);
	CU_ASSERT_EQUAL(drift_events(world), 0);
	world_free(world);
}

static void test_reported_once(void)
{
	struct world *world = validated();

	world_set_up(world, 2, "3.1.8");
	restart(world, 2);
	CU_ASSERT_EQUAL_FATAL(measure(world, 2)->n_changes, 1);
	CU_ASSERT_STRING_EQUAL(measure(world, 2)->changes[0], "Corosync 3.1.8 (was 3.1.7)");
	CU_ASSERT_EQUAL(
		world_events(world, 1, MSG_NODE_DRIFT, "changes=Corosync 3.1.8 (was 3.1.7)"), 1);
	restart(world, 2);
	CU_ASSERT_EQUAL(drift_events(world), 1);

	/* Nothing is restarted. */
	world_set_up(world, 3, "3.1.9");
	world_settle(world, HOUR_MS + TWO_LOOKS_MS);
	CU_ASSERT_EQUAL(drift_events(world), 2);
	world_set_up(world, 2, NULL);
	world_settle(world, HOUR_MS + TWO_LOOKS_MS);
	CU_ASSERT_EQUAL(measure(world, 2)->n_changes, 0);
	CU_ASSERT_EQUAL(drift_events(world), 2);
	world_free(world);
}

static void test_measured_again(void)
{
	struct world *world = validated();

	world_set_up(world, 2, "3.1.8");
	restart(world, 2);
	world_set_up(world, 3, "3.1.9");
	validate(world);
	CU_ASSERT_EQUAL(measure(world, 2)->n_changes, 0);
	world_settle(world, HOUR_MS + TWO_LOOKS_MS);
	/* The drift of n2 was reported before; that of n3 is not known yet. */
	CU_ASSERT_EQUAL(drift_events(world), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_NODE_VALIDATED_CHANGED), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_NODE_VALIDATED_CHANGED,
				     "changes=Corosync 3.1.9 (was 3.1.7)"),
			1);
	world_free(world);
}

/* A node that was away is compared with the validation in which it took part. */
static void test_away(void)
{
	struct world *world = validated();
	uint64_t first_ms = measure(world, 3)->at_ms;

	world_stop_daemon(world, 3);
	world_settle(world, 10000);
	validate(world);
	world_set_up(world, 3, "3.1.8");
	world_start_daemon(world, 3);
	world_settle(world, TWO_LOOKS_MS);
	CU_ASSERT_EQUAL(measure(world, 3)->at_ms, first_ms);
	CU_ASSERT_TRUE(measure(world, 2)->at_ms > first_ms);
	CU_ASSERT_EQUAL(drift_events(world), 1);
	world_free(world);
}

/* So is one that is up, and did not answer. */
static void test_silent(void)
{
	struct world *world = validated();
	uint64_t first_ms = measure(world, 3)->at_ms;

	validate_some(world, 2);
	world_settle(world, TWO_LOOKS_MS);
	CU_ASSERT_EQUAL(measure(world, 3)->at_ms, first_ms);
	CU_ASSERT_EQUAL(measure(world, 3)->next_ms, 0);
	CU_ASSERT_TRUE(measure(world, 2)->at_ms > first_ms);
	world_free(world);
}

/*
 * Its libvirt goes just after it was validated. Its state after libvirt's return was never
 * validated.
 */
static void test_late(void)
{
	struct world *world = validated();
	uint64_t first_ms = measure(world, 3)->at_ms;

	world_close_libvirt(world, 3, true);
	world_settle(world, 5000);
	validate(world);
	CU_ASSERT_NOT_EQUAL(measure(world, 3)->next_ms, 0);
	world_settle(world, HOUR_MS);
	world_set_up(world, 3, "3.1.8");
	world_close_libvirt(world, 3, false);
	world_settle(world, 2 * TWO_LOOKS_MS);
	CU_ASSERT_EQUAL(measure(world, 3)->at_ms, first_ms);
	CU_ASSERT_EQUAL(measure(world, 3)->next_ms, 0);
	CU_ASSERT_EQUAL(drift_events(world), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_NODE_VALIDATED_CHANGED), 0);
	world_free(world);
}

/* It does not matter which of two wall clocks is right. */
static void test_clocks(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	world_set_clock(world, 2, HOUR_MS);
	validate(world);
	CU_ASSERT_TRUE(has_corosync(world, 2, "3.1.7"));
	world_free(world);
}

/* Just after a validation all nodes are busy. */
static void test_busy_then(void)
{
	struct world *world = world_new(3);

	world_settle(world, 5000);
	world_set_up(world, 2, "");
	validate_some(world, 3);
	world_set_up(world, 2, NULL);
	world_settle(world, 2 * TWO_LOOKS_MS);
	CU_ASSERT_TRUE(has_corosync(world, 2, "3.1.7"));
	world_free(world);
}

/* A value that cannot be read for some time stays as it was reported. */
static void test_busy_later(void)
{
	struct world *world = validated();

	world_set_up(world, 2, "3.1.8");
	restart(world, 2);
	world_set_up(world, 2, "");
	restart(world, 2);
	CU_ASSERT_EQUAL(measure(world, 2)->n_changes, 1);
	world_set_up(world, 2, "3.1.8");
	restart(world, 2);
	CU_ASSERT_EQUAL(drift_events(world), 1);
	world_set_up(world, 2, NULL);
	restart(world, 2);
	CU_ASSERT_EQUAL(measure(world, 2)->n_changes, 0);
	world_free(world);
}

/* A report from another daemon, or about another validation, is ignored. */
static void test_stale(void)
{
	struct world *world = validated();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__MeasureReport report = WIRE__MEASURE_REPORT__INIT;
	char *change = (char *)"made up";

	report.at_ms = measure(world, 1)->at_ms - 1;
	report.changes = &change;
	report.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_MEASURE_REPORT;
	command.measure_report = &report;
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 1, &command), "older"));
	report.next_ms = ++report.at_ms;
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 1, &command), "older"));
	CU_ASSERT_EQUAL(measure(world, 1)->n_changes, 0);
	world_free(world);
}

static void test_removed(void)
{
	struct world *world = world_new(4);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove fence = WIRE__FENCE_REMOVE__INIT;
	Wire__NodeRemove node = WIRE__NODE_REMOVE__INIT;

	world_settle(world, 5000);
	validate(world);
	CU_ASSERT_PTR_NOT_NULL(measure(world, 4));
	world_kill_node(world, 4);
	world_settle(world, 60000);
	fence.name = (char *)"bmc-n4";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &fence;
	world_ask(world, 1, &command);
	node.name = (char *)"n4";
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &node;
	world_ask(world, 1, &command);
	world_settle(world, 10000);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 4));
	CU_ASSERT_PTR_NULL(measure(world, 4));
	world_free(world);
}

UNIT_MAIN("clusterd/core/cluster/baseline", { "measured", test_measured },
	  { "reported once", test_reported_once }, { "measured again", test_measured_again },
	  { "away", test_away }, { "silent", test_silent }, { "late", test_late },
	  { "clocks", test_clocks }, { "busy then", test_busy_then },
	  { "busy later", test_busy_later }, { "stale", test_stale }, { "removed", test_removed })

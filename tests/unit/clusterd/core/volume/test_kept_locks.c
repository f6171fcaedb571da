/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a node that is cut off from a GFS2 volume, and keeps its locks. */
#include <string.h>

#include "clusterd/control/node_faults.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/record.h"
#include "messages/fence.h"
#include "messages/survive.h"
#include "tests/trace/world.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"
#include "tests/unit/volume_fixture.h"

enum { LONG_MS = 600000 };

/* "hit" is on the volume, and "other" is not; both run on that node. */
static struct world *begin(unsigned nodes, unsigned node, uint32_t level)
{
	struct world *world = volume_fixture_fill(world_new(nodes), "gfs2");

	world_raise_level(world, level);
	world_add_vm_on(world, "hit", WORLD_LUN "hit.raw", NULL);
	volume_fixture_put(world, "hit", node);
	world_add_vm(world, "other", 512);
	volume_fixture_put(world, "other", node);
	return world;
}

static void pass(struct world *world, uint64_t ms)
{
	for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;)
		world_settle(world, 1000);
}

static void hang(struct world *world, unsigned node)
{
	world_keep_locks(world, node, true);
	world_lose_volume(world, node, true);
}

static bool status_says(struct world *world, const char *words)
{
	struct view_source source = control_fixture_source(world_core(world, 1));
	json_auto_t *list = node_faults_of_volumes(&(struct view){ .source = &source });
	const char *reason = json_string_value(json_object_get(json_array_get(list, 0), "reason"));

	return reason && strstr(reason, "still holds locks") && strstr(reason, words);
}

static const Wire__Incident *cut_off_of(struct world *world, unsigned node)
{
	return incident_open(core_state(world_core(world, 1)), node,
			     WIRE__INCIDENT__KIND__STORAGE_LOST,
			     volume_fixture_volume(world, 1)->id);
}

static void test_is_emptied_and_fenced(void)
{
	for (unsigned turn = 0; turn < 4; turn++) {
		unsigned node = 1 + turn % 2, survivor = 3 - node;
		struct world *world = begin(2 + turn / 2, node, 4);
		const Wire__Incident *incident;

		world_test_fences(world);
		hang(world, node);
		pass(world, 90000);
		CU_ASSERT_FALSE(world_has_power(world, node));
		CU_ASSERT(world_runs(world, "hit") && world_runs(world, "other"));
		incident = incident_of(core_state(world_core(world, survivor)), node);
		CU_ASSERT(incident && incident->ordered && incident->n_vms == 0);
		CU_ASSERT_EQUAL(world_events(world, survivor, MSG_STRANDED_LOCKS_BEGUN), 1);
		world_free(world);
	}
}

static void test_a_node_without_locks_stays(void)
{
	struct world *world = begin(3, 2, 4);

	world_test_fences(world);
	world_withdraw(world, 2);
	pass(world, LONG_MS);
	CU_ASSERT(world_has_power(world, 2) && world_runs(world, "other") == 2);
	CU_ASSERT_FALSE(status_says(world, ""));
	world_free(world);
}

static void test_status_says_what_is_missing(void)
{
	for (uint32_t level = 3; level <= 4; level++) {
		struct world *world = begin(3, 2, level);

		if (level == 3)
			world_test_fences(world);
		hang(world, 2);
		pass(world, LONG_MS);
		CU_ASSERT(world_has_power(world, 2) && world_runs(world, "other") == 2);
		CU_ASSERT(status_says(world, level == 3 ? "feature level 4" : "fence device"));
		world_free(world);
	}
}

static void test_late_release_calls_it_off(void)
{
	struct world *world = begin(3, 2, 4);

	world_test_fences(world);
	world_fail_moves(world, "no route");
	hang(world, 2);
	pass(world, LONG_MS);
	CU_ASSERT(status_says(world, "if that VM cannot migrate live"));
	world_keep_locks(world, 2, false);
	world_fail_moves(world, NULL);
	pass(world, LONG_MS);
	CU_ASSERT(world_has_power(world, 2) && world_runs(world, "other") == 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_STRANDED_OVER), 1);
	CU_ASSERT_PTR_NOT_NULL(cut_off_of(world, 2));
	world_free(world);
}

/* Five nodes keep their quorum without two; three nodes do not. */
static void test_two_nodes(void)
{
	for (unsigned nodes = 3; nodes <= 5; nodes += 2) {
		struct world *world = begin(nodes, 2, 4);

		world_test_fences(world);
		hang(world, 2);
		hang(world, 3);
		pass(world, LONG_MS);
		CU_ASSERT_EQUAL(world_has_power(world, 2) + world_has_power(world, 3), nodes == 3);
		CU_ASSERT_EQUAL(status_says(world, "quorum"), nodes == 3);
		world_free(world);
	}
}

static void test_is_fenced_once(void)
{
	struct world *world = begin(3, 2, 4);

	world_test_fences(world);
	hang(world, 2);
	pass(world, LONG_MS);
	CU_ASSERT_FALSE_FATAL(world_has_power(world, 2));
	world_start_node(world, 2);
	pass(world, LONG_MS);
	CU_ASSERT(world_has_power(world, 2));
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 2)->stranded);
	world_free(world);
}

UNIT_MAIN("clusterd/core/volume/kept_locks",
	  { "is-emptied-and-fenced", test_is_emptied_and_fenced },
	  { "a-node-without-locks-stays", test_a_node_without_locks_stays },
	  { "status-says-what-is-missing", test_status_says_what_is_missing },
	  { "late-release-calls-it-off", test_late_release_calls_it_off },
	  { "two-nodes", test_two_nodes }, { "is-fenced-once", test_is_fenced_once })

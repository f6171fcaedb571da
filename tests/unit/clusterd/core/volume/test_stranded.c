/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a node that alone loses an NFS volume, or that is cut off and keeps the locks of GFS2. */
#include <string.h>

#include "clusterd/control/node_faults.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/stranded.h"
#include "messages/fence.h"
#include "messages/survive.h"
#include "tests/trace/world.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"
#include "tests/unit/volume_fixture.h"

enum { LONG_MS = 4 * STRANDED_MS };

/* "hit" is on the volume, and "other" is not; both run on that node. */
static void add_vms(struct world *world, unsigned node)
{
	world_add_vm_on(world, "hit", WORLD_LUN "hit.raw", NULL);
	volume_fixture_put(world, "hit", node);
	world_add_vm(world, "other", 512);
	volume_fixture_put(world, "other", node);
}

static struct world *begin(unsigned nodes, unsigned node, const char *on_loss)
{
	struct world *world = volume_fixture_fill(world_new(nodes), "nfs");

	world_raise_level(world, 3);
	world_test_fences(world);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "on_loss", on_loss), "");
	add_vms(world, node);
	world_lose_volume(world, node, true);
	return world;
}

static void pass(struct world *world, uint64_t ms)
{
	for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;)
		world_settle(world, 1000);
}

static void expect_nothing(struct world *world, uint64_t ms)
{
	pass(world, ms);
	CU_ASSERT(world_has_power(world, 1) && world_has_power(world, 2));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_BEGUN), 0);
}

static void test_is_emptied_and_fenced(void)
{
	for (unsigned turn = 0; turn < 4; turn++) {
		unsigned node = 1 + turn % 2;
		struct world *world = begin(2 + turn / 2, node, "fence");
		const Wire__Incident *incident;

		expect_nothing(world, STRANDED_MS - 5000);
		CU_ASSERT_EQUAL(world_runs(world, "other"), node);
		pass(world, 40000);
		CU_ASSERT_FALSE(world_has_power(world, node));
		CU_ASSERT(world_runs(world, "hit") && world_runs(world, "other"));
		incident = incident_of(core_state(world_core(world, 3 - node)), node);
		CU_ASSERT(incident && incident->n_vms == 1 && incident->notice_ms > STRANDED_MS);
		CU_ASSERT_EQUAL(world_events(world, 3 - node, MSG_STRANDED_NOT_OFF), 0);
		world_free(world);
	}
}

static void test_needs_the_setting(void)
{
	struct world *world = begin(3, 2, "wait");

	expect_nothing(world, LONG_MS);
	world_free(world);
}

static void test_needs_a_place(void)
{
	struct world *world = begin(3, 2, "fence");

	world_set(world, "hit", "owners", "n2");
	expect_nothing(world, LONG_MS);
	CU_ASSERT_EQUAL(world_runs(world, "other"), 2);
	world_free(world);
}

static void test_second_loss_restarts_the_wait(void)
{
	struct world *world = begin(3, 2, "fence");

	pass(world, STRANDED_MS - 10000);
	world_lose_volume(world, 3, true);
	expect_nothing(world, LONG_MS);
	world_lose_volume(world, 3, false);
	expect_nothing(world, STRANDED_MS - 10000);
	pass(world, 40000);
	CU_ASSERT_FALSE(world_has_power(world, 2));
	world_free(world);
}

static void test_others_must_write(void)
{
	struct world *world = begin(3, 2, "fence");

	world_complain(world, 3, "root may not write");
	expect_nothing(world, LONG_MS);
	world_free(world);
}

static void test_bystander_holds_it_up(void)
{
	struct world *world = begin(3, 2, "fence");

	world_fail_moves(world, "no route");
	expect_nothing(world, LONG_MS);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_STRANDED_BEGUN), 1);
	world_lose_volume(world, 2, false);
	world_fail_moves(world, NULL);
	expect_nothing(world, LONG_MS);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_STRANDED_OVER), 1);
	CU_ASSERT_EQUAL(world_runs(world, "other"), 2);
	world_free(world);
}

static void test_one_node_only(void)
{
	struct world *world = begin(5, 2, "fence");
	unsigned next;

	pass(world, LONG_MS);
	next = world_runs(world, "hit");
	CU_ASSERT_FATAL(next && next != 2);
	world_lose_volume(world, next, true);
	pass(world, LONG_MS);
	CU_ASSERT(world_has_power(world, next));
	world_free(world);
}

/* The device reports a power-off, and the node runs on. */
static void test_wrong_device_frees_nothing(void)
{
	struct world *world = begin(3, 2, "fence");

	world_miswire(world, 2, true);
	pass(world, LONG_MS);
	CU_ASSERT_EQUAL(world_vm(world, "hit")->owner, 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_BEGUN), 1);
	CU_ASSERT_PTR_NULL(node_proving_device(core_state(world_core(world, 1)), 2));
	world_free(world);
}

/* ---------------------------------------------------------------- the locks of GFS2 */

static struct world *begin_on_gfs2(unsigned nodes, unsigned node, uint32_t level)
{
	struct world *world = volume_fixture_fill(world_new(nodes), "gfs2");

	world_raise_level(world, level);
	add_vms(world, node);
	return world;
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

static void test_locks_are_freed(void)
{
	for (unsigned turn = 0; turn < 4; turn++) {
		unsigned node = 1 + turn % 2, survivor = 3 - node;
		struct world *world = begin_on_gfs2(2 + turn / 2, node, 4);
		const Wire__Incident *incident;

		world_test_fences(world);
		world_set_cluster(world, "fence.after", "off");
		hang(world, node);
		expect_nothing(world, STRANDED_ON_LUN_MS + STRANDED_LOCKS_MS - 5000);
		CU_ASSERT_FALSE(world_runs(world, "hit") == survivor);
		pass(world, 60000);
		CU_ASSERT_FALSE(world_has_power(world, node));
		CU_ASSERT_EQUAL(state_node(core_state(world_core(world, survivor)), node)->state,
				WIRE__NODE__STATE__OFF);
		CU_ASSERT(world_runs(world, "hit") && world_runs(world, "other"));
		incident = incident_of(core_state(world_core(world, survivor)), node);
		CU_ASSERT(incident && incident->ordered && incident->n_vms == 0);
		CU_ASSERT_EQUAL(world_events(world, survivor, MSG_STRANDED_LOCKS_BEGUN), 1);
		world_free(world);
	}
}

static void test_a_node_without_locks_stays(void)
{
	struct world *world = begin_on_gfs2(3, 2, 4);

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
		struct world *world = begin_on_gfs2(3, 2, level);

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
	struct world *world = begin_on_gfs2(3, 2, 4);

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
static void test_two_nodes_keep_locks(void)
{
	for (unsigned nodes = 3; nodes <= 5; nodes += 2) {
		struct world *world = begin_on_gfs2(nodes, 2, 4);

		world_test_fences(world);
		hang(world, 2);
		hang(world, 3);
		pass(world, LONG_MS);
		CU_ASSERT_EQUAL(world_has_power(world, 2) + world_has_power(world, 3), nodes == 3);
		CU_ASSERT_EQUAL(status_says(world, "quorum"), nodes == 3);
		world_free(world);
	}
}

/* The unmount of n3 has only waited for n2. */
static void test_second_node_gets_its_time(void)
{
	struct world *world = begin_on_gfs2(5, 2, 4);

	world_test_fences(world);
	hang(world, 2);
	hang(world, 3);
	for (unsigned s = 0; s < LONG_MS / 1000 && world_has_power(world, 2); s++)
		pass(world, 1000);
	pass(world, STRANDED_LOCKS_MS / 2);
	world_keep_locks(world, 3, false);
	pass(world, LONG_MS);
	CU_ASSERT(!world_has_power(world, 2) && world_has_power(world, 3));
	world_free(world);
}

static void test_locks_cost_one_power_off(void)
{
	struct world *world = begin_on_gfs2(3, 2, 4);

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

UNIT_MAIN("clusterd/core/volume/stranded",
	  { "is-emptied-and-fenced", test_is_emptied_and_fenced },
	  { "needs-the-setting", test_needs_the_setting },
	  { "needs-a-place", test_needs_a_place },
	  { "second-loss-restarts-the-wait", test_second_loss_restarts_the_wait },
	  { "others-must-write", test_others_must_write },
	  { "bystander-holds-it-up", test_bystander_holds_it_up },
	  { "one-node-only", test_one_node_only },
	  { "wrong-device-frees-nothing", test_wrong_device_frees_nothing },
	  { "locks-are-freed", test_locks_are_freed },
	  { "a-node-without-locks-stays", test_a_node_without_locks_stays },
	  { "status-says-what-is-missing", test_status_says_what_is_missing },
	  { "late-release-calls-it-off", test_late_release_calls_it_off },
	  { "two-nodes-keep-locks", test_two_nodes_keep_locks },
	  { "second-node-gets-its-time", test_second_node_gets_its_time },
	  { "locks-cost-one-power-off", test_locks_cost_one_power_off })

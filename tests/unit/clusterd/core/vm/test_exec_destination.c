/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests migrations whose destination can no longer take the VM when they are under way. */
#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/stuck.h"
#include "messages/vm.h"
#include "tests/trace/world_private.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x
#define HOW(x) WIRE__VM_MOVE__HOW__##x

enum { RESTART_MS = 3000, GIVEN_UP_MS = 8000 };

static const Wire__Vm *web1(struct world *world)
{
	return world_vm(world, "web1");
}

static const Wire__Operation *operation(struct world *world, uint64_t id)
{
	return state_operation(core_state(world_core(world, 1)), id);
}

/* web1 is on its way from n1 to n2, which takes until the test lets it arrive. */
static struct world *world_moving(uint32_t level, Wire__VmMove__How how)
{
	struct world *world = world_new(3);

	if (level > FEATURE_FIRST)
		world_raise_level(world, level);
	world_add_vm(world, "web1", 512);
	world_settle(world, 2000);
	world_copy_slowly(world, true);
	host_hold_saves(world->machines[1].host, true);
	world_move(world, "web1", 2, how);
	world_settle(world, 2000);
	CU_ASSERT_EQUAL(web1(world)->phase, how == HOW(LIVE) ? PHASE(COPYING) : PHASE(SAVING));
	world_story(world);
	return world;
}

static void let_arrive(struct world *world)
{
	world_copy_slowly(world, false);
	host_hold_saves(world->machines[1].host, false);
	world_settle(world, 60000);
}

enum fault { STOPPED, KILLED, NO_LIBVIRT, DRAINED, NO_OWNER, FAULTS };

/* Returns the message that names the fault. */
static const char *strike(struct world *world, enum fault fault)
{
	switch (fault) {
	case STOPPED:
		world_stop_daemon(world, 2);
		return MSG_STUCK_DESTINATION_LEFT;
	case KILLED:
		world_kill_daemon(world, 2);
		return MSG_STUCK_DESTINATION_LEFT;
	case NO_LIBVIRT:
		world_hang_libvirt(world, 2, true);
		return MSG_PLACE_NO_LIBVIRT;
	case DRAINED:
		world_set_node(world, "n2", "placement", "no");
		return MSG_PLACE_DRAINED;
	default:
		world_set(world, "web1", "owners", "n1,n3");
		return MSG_PLACE_NO_OWNER;
	}
}

static void mend(struct world *world)
{
	if (!world_core(world, 2))
		world_start_daemon(world, 2);
	world_hang_libvirt(world, 2, false);
}

static void check_given_up(uint32_t level, Wire__VmMove__How how, enum fault fault)
{
	struct world *world = world_moving(level, how);
	uint64_t op = web1(world)->op;
	const char *why = strike(world, fault);

	world_settle(world, GIVEN_UP_MS);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_MIGRATION_FAILED, "stays=n1", why), 1);
	/* Below that level, the operation lasts until the destination has reported its copy. */
	if (level >= FEATURE_FOURTH)
		CU_ASSERT_EQUAL(operation(world, op)->outcome, OUTCOME(FAILED));
	let_arrive(world);
	CU_ASSERT_EQUAL(world_runs(world, "web1"), 1);
	mend(world);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "web1", 1));
	CU_ASSERT_EQUAL(web1(world)->phase, PHASE(RUN));
	CU_ASSERT_EQUAL(operation(world, op)->outcome, OUTCOME(FAILED));
	CU_ASSERT(said_has(operation(world, op)->text, SAID(why)));
	/* The reason does not outlive its migration. */
	world_move(world, "web1", 3, how);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "web1", 3));
	world_free(world);
}

static void test_given_up(void)
{
	for (enum fault fault = 0; fault < FAULTS; fault++)
		for (unsigned i = 0; i < 4; i++)
			check_given_up(i % 2 ? FEATURE_FOURTH : FEATURE_FIRST,
				       i / 2 ? HOW(QUICK) : HOW(LIVE), fault);
}

/* Short absences do not add up. */
static void test_restarts_are_survived(void)
{
	for (unsigned quick = 0; quick <= 1; quick++) {
		struct world *world = world_moving(FEATURE_FOURTH, quick ? HOW(QUICK) : HOW(LIVE));

		for (unsigned i = 0; i < 3; i++) {
			world_stop_daemon(world, 2);
			world_settle(world, RESTART_MS);
			world_start_daemon(world, 2);
			world_settle(world, RESTART_MS);
		}
		let_arrive(world);
		CU_ASSERT(world_has(world, "web1", 2));
		world_free(world);
	}
}

static void test_cancel_ends_without_destination(void)
{
	struct world *world = world_moving(FEATURE_FOURTH, HOW(LIVE));
	uint64_t op = web1(world)->op;

	world_stop_daemon(world, 2);
	world_settle(world, 1000);
	world_cancel(world, "web1");
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(operation(world, op)->outcome, OUTCOME(CANCELLED));
	CU_ASSERT_EQUAL(web1(world)->n_maybe, 2);
	world_free(world);
}

static void test_save_from_drained_node_goes_on(void)
{
	struct world *world = world_moving(FEATURE_FOURTH, HOW(QUICK));

	world_set_node(world, "n1", "placement", "no");
	world_stop_daemon(world, 2);
	world_settle(world, GIVEN_UP_MS);
	CU_ASSERT_EQUAL(web1(world)->phase, PHASE(SAVING));
	let_arrive(world);
	CU_ASSERT(world_has(world, "web1", 3));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/exec_destination", { "given_up", test_given_up },
	  { "restarts_are_survived", test_restarts_are_survived },
	  { "cancel_ends_without_destination", test_cancel_ends_without_destination },
	  { "save_from_drained_node_goes_on", test_save_from_drained_node_goes_on })

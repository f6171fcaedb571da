/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the power-off that an administrator or the leader orders for a node in the ring. */
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/half_dead.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "tests/unit/volume_fixture.h"

#define REFUSED(answer, message) CU_ASSERT(said_has(answer, SAID(message)))

static struct world *begin(unsigned nodes, unsigned owner)
{
	struct world *world = world_new(nodes);

	world_raise_level(world, FEATURE_HALF_DEAD);
	world_test_fences(world);
	world_add_vm(world, "web", 512);
	volume_fixture_put(world, "web", owner);
	return world;
}

static void pass(struct world *world, uint64_t ms)
{
	for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;)
		world_settle(world, 1000);
}

static const char *order(struct world *world, unsigned via, unsigned node, uint64_t lives_later)
{
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	test.node = node;
	test.off = true;
	test.incarnation =
		state_node(core_state(world_core(world, via)), node)->incarnation + lives_later;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	world_ask(world, via, &command);
	return world_verdict(world)->code == WIRE__VERDICT__CODE__OK ? ""
								     : world_verdict(world)->text;
}

static Wire__Operation__Outcome outcome_of_order(struct world *world, unsigned via)
{
	const struct state *state = core_state(world_core(world, via));

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->ordered)
			return op->outcome;
	}
	return WIRE__OPERATION__OUTCOME__UNKNOWN;
}

static void leave_alone(struct world *world, unsigned node)
{
}

static void test_frees_the_vms(void)
{
	static void (*const harms[])(struct world *world, unsigned node) = {
		leave_alone, world_stop_agent, world_kill_daemon, world_stop_daemon
	};

	/* Only the first two harms leave one of two nodes its quorum. */
	for (unsigned turn = 0; turn < 2 * (ARRAY_SIZE(harms) + 2); turn++) {
		unsigned node = 1 + turn % 2, other = 3 - node;
		struct world *world = begin(turn / 2 < ARRAY_SIZE(harms) ? 3 : 2, node);

		harms[turn / 2 % ARRAY_SIZE(harms)](world, node);
		pass(world, 20000);
		CU_ASSERT(world_has_power(world, node));
		CU_ASSERT_STRING_EQUAL(order(world, turn ? other : node, node, 0), "");
		pass(world, 30000);
		CU_ASSERT_EQUAL(world_runs(world, "web"), world_vm(world, "web")->owner);
		CU_ASSERT(world_runs(world, "web") && !world_has_power(world, node));
		CU_ASSERT_EQUAL(outcome_of_order(world, other), WIRE__OPERATION__OUTCOME__DONE);
		world_free(world);
	}
}

static void test_refusals(void)
{
	struct world *world = begin(3, 2);

	REFUSED(order(world, 1, 2, 1), MSG_ORDERED_BOOTED);
	world_stop_daemon(world, 3);
	pass(world, 2000);
	world_kill_node(world, 3);
	pass(world, 20000);
	REFUSED(order(world, 1, 3, 0), MSG_ORDERED_NOT_THERE);
	REFUSED(order(world, 1, 2, 0), MSG_ORDERED_QUORUM);
	pass(world, 20000);
	CU_ASSERT_EQUAL(world_runs(world, "web"), 2);
	world_free(world);
}

static void test_wrong_device_frees_nothing(void)
{
	struct world *world = begin(3, 2);

	world_kill_daemon(world, 2);
	world_miswire(world, 2, true);
	pass(world, 20000);
	CU_ASSERT_STRING_EQUAL(order(world, 1, 2, 0), "");
	pass(world, 30000);
	CU_ASSERT_EQUAL(outcome_of_order(world, 1), WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_EQUAL(world_vm(world, "web")->owner, 2);
	REFUSED(order(world, 1, 2, 0), MSG_ORDERED_NO_DEVICE);
	world_free(world);
}

/* The device of n2 controls n3, whose death must neither free the VM nor be repeated. */
static void test_other_node_is_hit(void)
{
	for (unsigned turn = 0; turn < 4; turn++) {
		struct world *world = begin(5, 2);

		if (turn & 1)
			world_kill_daemon(world, 2);
		pass(world, 40000);
		world_plug(world, 2, 3);
		/* In the last turns, the node that is hit calls the device. */
		order(world, turn & 2 ? 3 : 1, 2, 0);
		pass(world, 60000);
		CU_ASSERT(!world_has_power(world, 3));
		CU_ASSERT_EQUAL(outcome_of_order(world, 1), WIRE__OPERATION__OUTCOME__FAILED);
		CU_ASSERT(world_runs(world, "web") == 2 && world_vm(world, "web")->owner == 2);
		CU_ASSERT_PTR_NULL(node_proving_device(core_state(world_core(world, 1)), 2));
		world_free(world);
	}
}

static void test_counts_once(void)
{
	struct world *world = begin(3, 2);
	struct core_standing standing;

	CU_ASSERT_STRING_EQUAL(order(world, 1, 2, 0), "");
	pass(world, 30000);
	core_standing(world_core(world, 1), &standing);
	CU_ASSERT(fence_budget(core_state(world_core(world, 1)), standing.clock_ms).used <= 1);
	world_free(world);
}

/* ---------------------------------------------------------------- by fence.half_dead_s */

static void set_half_dead_s(struct world *world, unsigned via, const char *seconds)
{
	Wire__SettingSet set = WIRE__SETTING_SET__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	set.name = (char *)"fence.half_dead_s";
	set.value = (char *)seconds;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &set;
	world_ask(world, via, &command);
	CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
}

static void test_half_dead_only_by_choice(void)
{
	static void (*const harms[])(struct world *world, unsigned node) = { world_stop_agent,
									     world_kill_daemon };

	for (unsigned turn = 0; turn < 2 * ARRAY_SIZE(harms); turn++) {
		unsigned node = 1 + turn % 2;
		struct world *world = begin(3, node);

		harms[turn / 2](world, node);
		pass(world, 600000);
		CU_ASSERT(world_has_power(world, node));
		set_half_dead_s(world, 3, "120");
		pass(world, 110000);
		CU_ASSERT(world_has_power(world, node));
		pass(world, 40000);
		CU_ASSERT(!world_has_power(world, node));
		CU_ASSERT(world_runs(world, "web") && world_runs(world, "web") != node);
		CU_ASSERT_EQUAL(world_events(world, 3, MSG_HALF_BEGUN), 1);
		world_free(world);
	}
}

static void test_half_dead_recovers(void)
{
	struct world *world = begin(3, 2);

	set_half_dead_s(world, 1, "120");
	for (unsigned turn = 0; turn < 4; turn++) {
		world_kill_daemon(world, 2);
		pass(world, 100000);
		world_start_daemon(world, 2);
		pass(world, 10000);
	}
	CU_ASSERT(world_has_power(world, 2) && world_runs(world, "web") == 2);
	world_free(world);
}

/* The time begins anew when the other node is mended, because this one may be next. */
static void test_half_dead_not_alone(void)
{
	struct world *world = begin(5, 2);

	set_half_dead_s(world, 1, "120");
	world_stop_agent(world, 2);
	world_stop_agent(world, 3);
	pass(world, 600000);
	world_start_agent(world, 3);
	pass(world, 110000);
	CU_ASSERT(world_has_power(world, 2));
	pass(world, 40000);
	CU_ASSERT(!world_has_power(world, 2) && world_has_power(world, 3));
	world_free(world);
}

/* The first thing that an administrator tries must not keep the VM there for good. */
static void test_half_dead_in_migration(void)
{
	struct world *world = begin(3, 2);

	set_half_dead_s(world, 1, "120");
	world_copy_slowly(world, true);
	world_move(world, "web", 3, WIRE__VM_MOVE__HOW__LIVE);
	CU_ASSERT_EQUAL(world_vm(world, "web")->phase, WIRE__VM__PHASE__COPYING);
	world_kill_daemon(world, 2);
	pass(world, 200000);
	CU_ASSERT(!world_has_power(world, 2) && world_runs(world, "web"));
	world_free(world);
}

/* The guest's memory is on both nodes, and the copy goes on without the daemon. */
static void test_half_dead_in_postcopy(void)
{
	struct world *world = begin(3, 2);

	set_half_dead_s(world, 1, "120");
	world_fail_moves(world, "hopeless");
	world_set(world, "web", "postcopy_if_needed", "yes");
	world_move(world, "web", 3, WIRE__VM_MOVE__HOW__LIVE);
	for (int i = 0; i < 10000 && !world_vm(world, "web")->by_postcopy; i++)
		world_tick(world);
	world_copy_slowly(world, true);
	CU_ASSERT_FATAL(world_until(world, "switches to n3"));
	world_kill_daemon(world, 2);
	pass(world, 600000);
	CU_ASSERT(world_vm(world, "web")->by_postcopy && world_has_power(world, 2));
	world_free(world);
}

/*
 * The leader or the caller of the BMC dies at each step of the power-off. If that is early, the
 * device is suspected of having hit that node. It is then not called, or its answer frees no VM.
 */
static void test_half_dead_loses_helper(void)
{
	unsigned spared = 0, restarted = 0;

	for (unsigned turn = 0; turn < 2 * 12; turn++) {
		struct world *world = begin(5, 5);

		set_half_dead_s(world, 3, "120");
		world_kill_daemon(world, 5);
		pass(world, 110000);
		while (!world_events(world, 3, MSG_HALF_BEGUN) && world_now(world) < 3600000)
			if (!world_step(world))
				world_tick(world);
		for (unsigned step = 0; step < turn / 2 * 8; step++)
			world_step(world);
		world_kill_node(world, 1 + turn % 2);
		pass(world, 600000);
		CU_ASSERT(world_runs(world, "web") ||
			  !node_proving_device(core_state(world_core(world, 3)), 5));
		CU_ASSERT_EQUAL(world_runs(world, "web") == 5, world_has_power(world, 5));
		spared += world_has_power(world, 5);
		restarted += world_runs(world, "web") && !world_has_power(world, 5);
		world_free(world);
	}
	CU_ASSERT(spared > 0 && restarted > 0);
}

static void report_linked_disk(struct world *world, const char *vm)
{
	Wire__GuestLoad guest = WIRE__GUEST_LOAD__INIT, *guests[] = { &guest };
	Wire__Load load = WIRE__LOAD__INIT;

	guest.vm = world_vm(world, vm)->id;
	guest.own_disk = true;
	load.guests = guests;
	load.n_guests = 1;
	world_load(world, world_vm(world, vm)->owner, &load);
	world_settle(world, 1000);
}

static void test_half_dead_spares_guests(void)
{
	static const char *const bonds[][2] = { { "owners", "n2" }, { "ha", "no" } };

	for (unsigned turn = 0; turn < ARRAY_SIZE(bonds) + 3; turn++) {
		struct world *world = begin(3, 2);

		world_add_vm(world, "db", 512);
		volume_fixture_put(world, "db", 2);
		if (turn < ARRAY_SIZE(bonds))
			world_set(world, "db", bonds[turn][0], bonds[turn][1]);
		else if (turn == ARRAY_SIZE(bonds))
			world_set_cluster(world, "fence.budget", "0");
		else if (turn == ARRAY_SIZE(bonds) + 1)
			world_set_node(world, "n2", "placement", "no");
		else
			report_linked_disk(world, "db");
		set_half_dead_s(world, 1, "120");
		world_kill_daemon(world, 2);
		pass(world, 600000);
		CU_ASSERT(world_has_power(world, 2) && world_runs(world, "db") == 2);
		world_free(world);
	}
}

UNIT_MAIN("clusterd/core/fencing/ordered_off", { "frees the VMs", test_frees_the_vms },
	  { "refusals", test_refusals }, { "counts once", test_counts_once },
	  { "a wrong device frees nothing", test_wrong_device_frees_nothing },
	  { "another node is hit", test_other_node_is_hit },
	  { "a half-dead node is powered off only by choice", test_half_dead_only_by_choice },
	  { "a half-dead node recovers in time", test_half_dead_recovers },
	  { "a half-dead node is not the only one", test_half_dead_not_alone },
	  { "a half-dead node is the source of a migration", test_half_dead_in_migration },
	  { "a half-dead node is the source of a post-copy", test_half_dead_in_postcopy },
	  { "another node dies during the power-off", test_half_dead_loses_helper },
	  { "a guest could not restart elsewhere", test_half_dead_spares_guests })

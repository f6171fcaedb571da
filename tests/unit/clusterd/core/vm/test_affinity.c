/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the rules apart and together. */
#include "clusterd/core/vm/affinity.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/state/feature.h"
#include "messages/judge.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

static void test_valid(void)
{
	static const struct {
		const char *words;
		bool good;
	} cases[] = {
		{ "", true },
		{ "web", true },
		{ "web,db-1,x.y_z", true },
		{ "a,b,c,d,e,f,g,h", true },
		{ "a,b,c,d,e,f,g,h,i", false },
		{ "web,web", false },
		{ "web,", false },
		{ ",web", false },
		{ "web,,db", false },
		{ "web db", false },
		{ "-web", false },
		{ "abcdefghijklmnopqrstuvwxyz0123", true },
		{ "abcdefghijklmnopqrstuvwxyz01234", false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		for (int scoped = 0; scoped <= 1; scoped++)
			CU_ASSERT_EQUAL(affinity_valid(cases[i].words, scoped), cases[i].good);
}

static void test_scopes(void)
{
	static const char *const good[] = { "db/domain", "db:2", "db/domain:999,web",
					    "abcdefghijklmnopqrstuvwxyz0123/domain:999" };
	static const char *const bad[] = { "db/", "db/room", "db:", "db:0", "db:02", "db:1000",
					   "db:2/domain", "/domain", "db/domains", "db:2x" };

	for (size_t i = 0; i < ARRAY_SIZE(good); i++)
		CU_ASSERT(affinity_valid(good[i], true) && !affinity_valid(good[i], false));
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		CU_ASSERT_FALSE(affinity_valid(bad[i], true));
}

/* Off, with these words, and wanted to run from then on. */
static const char *start_with(struct world *world, const char *vm, const char *key,
			      const char *words)
{
	static char answer[1024];

	world_add_vm(world, vm, 512);
	world_want(world, vm, WIRE__VM__WANTED__STOPPED);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_set(world, vm, key, words), "");
	snprintf(answer, sizeof(answer), "%s", world_want(world, vm, WIRE__VM__WANTED__RUNNING));
	world_settle(world, 5000);
	return answer;
}

static void test_apart(void)
{
	struct world *world = world_new(3);

	start_with(world, "a", "apart", "x");
	start_with(world, "b", "apart", "x,y");
	start_with(world, "c", "apart", "z,x");
	CU_ASSERT_EQUAL(world_runs(world, "a") + world_runs(world, "b") + world_runs(world, "c"),
			6);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), world_runs(world, "b"));
	CU_ASSERT_PTR_NOT_NULL(strstr(start_with(world, "d", "apart", "x"),
				      "take d: n1 has a (apart=x); n2 has b (apart=x)"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_move(world, "a", world_runs(world, "b"),
						 WIRE__VM_MOVE__HOW__LIVE),
				      "has b, from which it must be apart (apart=x)"));
	/* One goes, and its place is free. */
	world_want(world, "b", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 5000);
	world_want(world, "d", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 5000);
	CU_ASSERT(world_runs(world, "d"));
	world_free(world);
}

/* Where there is no node of its own for one, it shares one. */
static void test_spread(void)
{
	struct world *world = world_new(3);

	start_with(world, "a", "spread", "x");
	start_with(world, "b", "spread", "x");
	start_with(world, "c", "spread", "x");
	CU_ASSERT_EQUAL(world_runs(world, "a") + world_runs(world, "b") + world_runs(world, "c"),
			6);
	start_with(world, "d", "spread", "x");
	CU_ASSERT(world_runs(world, "d"));
	world_free(world);
}

/* n1, n2 and n3 are in the east, n4 and n5 in the west. */
static struct world *world_with_rooms(void)
{
	static const char *const nodes[] = { "n1", "n2", "n3", "n4", "n5" };
	struct world *world = world_new(5);

	for (size_t i = 0; i < ARRAY_SIZE(nodes); i++)
		world_set_node(world, nodes[i], "domain", i < 3 ? "east" : "west");
	world_add_vm(world, "early", 512);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "early", "apart", "x/domain"), "not 'x/"));
	world_raise_level(world, FEATURE_SCOPED_RULES);
	return world;
}

static void test_spread_over_rooms(void)
{
	static const char *const vms[] = { "a", "b", "c", "d" };
	struct world *world = world_with_rooms();
	unsigned nodes = 0;

	for (size_t i = 0; i < ARRAY_SIZE(vms); i++) {
		start_with(world, vms[i], "spread", "x/domain");
		nodes |= 1u << world_runs(world, vms[i]);
	}
	CU_ASSERT_EQUAL(__builtin_popcount(nodes), 4);
	CU_ASSERT_EQUAL(nodes >> 4, 3);
	/* It is only a wish: they outlive their room. */
	world_kill_node(world, 4);
	world_kill_node(world, 5);
	world_settle(world, 60000);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		CU_ASSERT(world_runs(world, vms[i]) >= 1 && world_runs(world, vms[i]) <= 3);
	world_free(world);
}

static void test_apart_by_room(void)
{
	struct world *world = world_with_rooms();
	_cleanup_(buf_free) struct buf warning = { 0 };
	const char *western;
	unsigned node;

	start_with(world, "a", "apart", "x/domain");
	start_with(world, "b", "apart", "x/domain");
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a") > 3, world_runs(world, "b") > 3);
	CU_ASSERT_PTR_NOT_NULL(strstr(start_with(world, "c", "apart", "x/domain"),
				      "n1 is in the failure domain of"));
	western = world_runs(world, "a") > 3 ? "a" : "b";
	for (node = 1; node <= 3; node++)
		CU_ASSERT_PTR_NOT_NULL(
			strstr(world_move(world, western, node, WIRE__VM_MOVE__HOW__LIVE),
			       "is in the failure domain of"));
	/* It is no obstacle to itself. */
	node = world_runs(world, western) == 4 ? 5 : 4;
	world_move(world, western, node, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, western), node);

	CU_ASSERT_FALSE(affinity_warn_of_namesake(core_state(world_core(world, 1)),
						  world_vm(world, "a"), &warning));
	world_set(world, "early", "apart", "x");
	CU_ASSERT(affinity_warn_of_namesake(core_state(world_core(world, 1)), world_vm(world, "a"),
					    &warning));
	world_free(world);
}

static void test_at_most(void)
{
	static const char *const vms[] = { "a", "b", "c", "d", "e", "f" };
	struct world *world = world_new(3);
	unsigned on[4] = { 0 };

	world_raise_level(world, FEATURE_SCOPED_RULES);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++) {
		start_with(world, vms[i], "apart", "x:2");
		on[world_runs(world, vms[i])]++;
	}
	CU_ASSERT(on[1] == 2 && on[2] == 2 && on[3] == 2);
	CU_ASSERT_PTR_NOT_NULL(strstr(start_with(world, "g", "apart", "x:2"), "(apart=x:2)"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_move(world, "a", world_runs(world, "a") % 3 + 1,
						 WIRE__VM_MOVE__HOW__LIVE), "(apart=x:2)"));
	world_free(world);
}

/* They follow each other, also when their node dies. */
static void test_together(void)
{
	struct world *world = world_new(3);
	unsigned node;

	start_with(world, "a", "together", "x");
	start_with(world, "b", "together", "x");
	node = world_runs(world, "a");
	CU_ASSERT(node);
	CU_ASSERT_EQUAL(world_runs(world, "b"), node);
	world_kill_node(world, node);
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "a"));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), node);
	CU_ASSERT_EQUAL(world_runs(world, "a"), world_runs(world, "b"));
	world_free(world);
}

/* The others follow one that is moved, also through a chain of words; none follows a failure. */
static void test_follow(void)
{
	struct world *world = world_new(3);
	unsigned from, to;

	start_with(world, "a", "together", "x");
	start_with(world, "b", "together", "x,y");
	start_with(world, "c", "together", "y");
	from = world_runs(world, "a");
	to = from % 3 + 1;
	world_fail_moves(world, "the link broke");
	world_move(world, "a", to, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 30000);
	world_fail_moves(world, NULL);
	CU_ASSERT(world_has(world, "a", from) && world_has(world, "b", from));

	CU_ASSERT_STRING_EQUAL(world_move(world, "a", to, WIRE__VM_MOVE__HOW__LIVE), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(world_verdict(world)->warning),
				      "also move b, c"));
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", to) && world_has(world, "b", to));
	CU_ASSERT(world_has(world, "c", to));

	/* Without a node, the best one for all of them is chosen. */
	CU_ASSERT_STRING_EQUAL(world_move(world, "c", 0, WIRE__VM_MOVE__HOW__QUICK), "");
	world_settle(world, 30000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "c"), to);
	CU_ASSERT(world_has(world, "a", world_runs(world, "c")));
	CU_ASSERT(world_has(world, "b", world_runs(world, "c")));
	world_free(world);
}

/* One of them is bound to its node, which was away: the other one has left without it. */
static void test_together_with_bound(void)
{
	struct world *world = world_new(3);
	unsigned node;

	start_with(world, "a", "together", "x");
	start_with(world, "b", "together", "x");
	node = world_runs(world, "a");
	CU_ASSERT_EQUAL(world_runs(world, "b"), node);
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "ha", "no"), "");
	world_kill_node(world, node);
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "b"));
	world_start_node(world, node);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), node);
	CU_ASSERT(world_runs(world, "b"));
	world_free(world);
}

/* The node of a and b has died. a runs on another one, and b has failed there that often. */
static struct world *world_with_locked_partner(uint32_t level, unsigned tries)
{
	struct world *world = world_new(3);

	world_raise_level(world, level);
	start_with(world, "a", "together", "x");
	start_with(world, "b", "together", "x");
	CU_ASSERT(world_has(world, "a", 1) && world_has(world, "b", 1));
	world_fail_only(world, "b");
	for (unsigned node = 2; node <= 3; node++)
		world_fail_starts(world, node, "its disk is locked");
	world_kill_node(world, 1);
	while (world_vm(world, "b")->tries < tries && world_now(world) < 3600000)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "b")->tries, tries);
	for (unsigned node = 2; node <= 3; node++)
		world_fail_starts(world, node, NULL);
	world_settle(world, 100000);
	return world;
}

/* The last attempt is not kept for a node that the rule forbids. */
static void test_last_try_beside_partner(void)
{
	struct world *world = world_with_locked_partner(FEATURE_SECOND, 5);

	CU_ASSERT(world_runs(world, "a") && world_has(world, "b", world_runs(world, "a")));
	world_free(world);
}

/* The lock outlasts all tries, and the node that was not tried stays dead. */
static void test_tried_again_without_untried_node(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_SECOND);
	start_with(world, "a", "priority", "high");
	CU_ASSERT(world_has(world, "a", 1));
	for (unsigned node = 2; node <= 3; node++)
		world_fail_starts(world, node, "its disk is locked");
	world_kill_node(world, 1);
	while (world_vm(world, "a")->tries < 7 && world_now(world) < 3600000)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "a")->tries, 7);
	for (unsigned node = 2; node <= 3; node++)
		world_fail_starts(world, node, NULL);
	world_settle(world, 280000);
	CU_ASSERT_FALSE(world_runs(world, "a"));
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "a"));
	world_free(world);
}

static void test_last_try_beside_rival(void)
{
	struct world *world = world_new(2);

	start_with(world, "a", "apart", "x");
	world_fail_starts(world, 2, "its disk is locked");
	start_with(world, "b", "apart", "x");
	while (world_vm(world, "b")->tries < 5 && world_now(world) < 3600000)
		world_tick(world);
	world_fail_starts(world, 2, NULL);
	world_settle(world, 100000);
	CU_ASSERT_EQUAL(world_runs(world, "b"), 2);
	world_free(world);
}

/* It is given up as a single VM would be, and so tried again when a node or its partner comes. */
static void test_partner_given_up(void)
{
	for (int moves = 0; moves <= 1; moves++) {
		struct world *world = world_with_locked_partner(
			moves ? FEATURE_PARTNER_RETRIES : FEATURE_SECOND, 6);
		const char *why = moves ? MSG_JUDGE_PARTNER_ARRIVED : MSG_VM_NODE_CHANGED;

		CU_ASSERT_EQUAL(world_vm(world, "b")->phase, WIRE__VM__PHASE__FAILED);
		if (moves)
			world_move(world, "a", 0, WIRE__VM_MOVE__HOW__LIVE);
		else
			world_start_node(world, 1);
		world_settle(world, 100000);
		CU_ASSERT(world_runs(world, "a") && world_has(world, "b", world_runs(world, "a")));
		CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_TRIED_AGAIN, "why", why), 1);
		world_free(world);
	}
}

/* A node that can start none of them costs each member one attempt. */
static void test_group_tries_next_node(void)
{
	for (unsigned bad = 2; bad <= 3; bad++) {
		struct world *world = world_new(3);

		start_with(world, "a", "together", "x");
		start_with(world, "b", "together", "x");
		world_fail_starts(world, bad, "no such file");
		world_kill_node(world, 1);
		world_settle(world, 100000);
		CU_ASSERT(world_has(world, "a", 5 - bad) && world_has(world, "b", 5 - bad));
		CU_ASSERT(world_events(world, 2, MSG_VM_NOT_STARTED) <= 2);
		world_free(world);
	}
}

static void test_contradiction(void)
{
	struct world *world = world_new(2);

	world_add_vm(world, "a", 64);
	world_add_vm(world, "b", 64);
	world_add_vm(world, "c", 64);
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "together", "app"), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "b", "together", "app,db"), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "c", "together", "db"), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "apart", "x"), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "c", "apart", "x"),
			       "a and c would have to be apart (apart=x) and together "
			       "(together=db)");
	CU_ASSERT_STRING_EQUAL(world_vm(world, "c")->apart, "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "c", "spread", "x"), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "c", "apart", "x y"), "not 'x y'"));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/affinity", { "valid", test_valid }, { "apart", test_apart },
	  { "spread", test_spread }, { "together", test_together }, { "follow", test_follow },
	  { "together_with_bound", test_together_with_bound },
	  { "contradiction", test_contradiction }, { "scopes", test_scopes },
	  { "spread over rooms", test_spread_over_rooms }, { "apart by room", test_apart_by_room },
	  { "at most", test_at_most }, { "last try beside partner", test_last_try_beside_partner },
	  { "last try beside rival", test_last_try_beside_rival },
	  { "tried again without untried node", test_tried_again_without_untried_node },
	  { "partner given up", test_partner_given_up },
	  { "group tries next node", test_group_tries_next_node })

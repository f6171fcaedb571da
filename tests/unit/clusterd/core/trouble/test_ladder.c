/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what is done about a guest that hangs: clusterd/core/trouble/. */
#include "clusterd/core/trouble/ladder.h"

#include <string.h>

#include "clusterd/core/state/feature.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"

#define PULSE(x) WIRE__GUEST_PULSE__KIND__##x
#define TROUBLE(x) WIRE__TROUBLE__STATE__##x

enum { LONG_MS = HANG_TIMEOUT_DEFAULT_S * 1000, SETTLE_MS = 3000 };

static void test_words(void)
{
	static const char *const bad[] = {
		",", "reset,", ",reset", "Reset", "none,tell", "tell, reset", "rese",
		"tell,tell,tell,tell,tell,tell,tell,tell,tell",
	};
	struct ladder ladder;

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		CU_ASSERT_FALSE(ladder_parse(bad[i], &ladder));
	CU_ASSERT(ladder_parse("", &ladder) && ladder.n == 1 && ladder.rungs[0] == RUNG_TELL);
	CU_ASSERT(ladder_parse("none", &ladder) && ladder.n == 0);
	CU_ASSERT(ladder_parse("reset,reset,restart", &ladder) && ladder.n == 3 &&
		  ladder.rungs[2] == RUNG_RESTART);
}

static void pass(struct world *world, uint64_t ms)
{
	uint64_t until = world_now(world) + ms;

	while (world_now(world) < until)
		world_tick(world);
}

static void give_sign(struct world *world, Wire__GuestPulse *pulse)
{
	const Wire__Vm *vm = world_vm(world, "web");
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	ref.vm = vm->id;
	ref.uuid = vm->uuid;
	pulse->domain = &ref;
	news.body_case = WIRE__AGENT_NEWS__BODY_PULSE;
	news.pulse = pulse;
	world_news(world, vm->owner, &news);
	pulse->domain = NULL;
	pass(world, SETTLE_MS);
}

static void beat(struct world *world, Wire__GuestPulse__Kind kind, uint64_t silent_ms)
{
	Wire__GuestPulse pulse = WIRE__GUEST_PULSE__INIT;

	pulse.kind = kind;
	pulse.silent_ms = silent_ms;
	give_sign(world, &pulse);
}

static void fire(struct world *world, uint64_t fired, bool acted)
{
	Wire__GuestPulse pulse = WIRE__GUEST_PULSE__INIT;

	pulse.fired = fired;
	pulse.acted = acted;
	give_sign(world, &pulse);
}

static void hang(struct world *world)
{
	beat(world, PULSE(ANSWERS), 0);
	beat(world, PULSE(SILENT), LONG_MS);
}

static const Wire__Trouble *trouble(struct world *world)
{
	return ladder_trouble(world_vm(world, "web"));
}

/* Hangs, captures, resets and restarts, a digit for each. */
static size_t told(struct world *world)
{
	return 1000 * world_events(world, 1, MSG_VM_HANGS) +
	       100 * world_events(world, 1, MSG_VM_HANG_CAPTURED) +
	       10 * world_events(world, 1, MSG_VM_HANG_RESET) +
	       world_events(world, 1, MSG_VM_HANG_RESTART);
}

static struct world *begin(const char *on_hang)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_TROUBLE);
	world_add_vm(world, "web", 512);
	world_settle(world, SETTLE_MS);
	if (on_hang)
		CU_ASSERT_STRING_EQUAL(world_set(world, "web", "on_hang", on_hang), "");
	return world;
}

static void test_default(void)
{
	struct world *world = begin(NULL);

	hang(world);
	beat(world, PULSE(SILENT), 100 * LONG_MS);
	CU_ASSERT_EQUAL(told(world), 1000);
	CU_ASSERT_EQUAL(trouble(world)->state, TROUBLE(HUNG));
	beat(world, PULSE(ANSWERS), 0);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_HANG_OVER), 1);
	world_set(world, "web", "on_hang", "none");
	hang(world);
	CU_ASSERT_EQUAL(told(world), 1000);
	world_free(world);
}

static void test_each_rung_once(void)
{
	struct world *world = begin("tell,capture,reset,restart");
	unsigned first = world_runs(world, "web");

	world_set(world, "web", "prefer", (char[]){ 'n', (char)('0' + first), 0 });
	hang(world);
	CU_ASSERT_EQUAL(told(world), 1110);
	CU_ASSERT_EQUAL(trouble(world)->state, TROUBLE(UNWATCHED));

	beat(world, PULSE(ANSWERS), 0);
	world_kill_daemon(world, first);
	world_start_daemon(world, first);
	world_settle(world, SETTLE_MS);
	beat(world, PULSE(SILENT), LONG_MS);
	CU_ASSERT_EQUAL(told(world), 2111);
	CU_ASSERT(world_runs(world, "web") && world_runs(world, "web") != first);
	CU_ASSERT_EQUAL(world_vm(world, "web")->op, 0);

	hang(world);
	pass(world, 2 * LADDER_FORGET_MS);
	CU_ASSERT_EQUAL(told(world), 3111);

	beat(world, PULSE(ANSWERS), 0);
	pass(world, LADDER_FORGET_MS / 2);
	CU_ASSERT_EQUAL(trouble(world)->climbed, 4);
	pass(world, LADDER_FORGET_MS / 2);
	CU_ASSERT_EQUAL(trouble(world)->climbed, 0);
	hang(world);
	CU_ASSERT_EQUAL(told(world), 4221);
	world_free(world);
}

static void test_no_other_node(void)
{
	struct world *world = begin("restart");
	unsigned first = world_runs(world, "web");
	uint64_t generation = world_vm(world, "web")->generation;

	world_set(world, "web", "ha", "no");
	hang(world);
	CU_ASSERT_EQUAL(told(world), 1001);
	CU_ASSERT_EQUAL(world_runs(world, "web"), first);
	CU_ASSERT(world_vm(world, "web")->generation > generation);
	world_free(world);
}

static void test_no_false_alarm(void)
{
	struct world *world = begin("reset");

	beat(world, PULSE(SILENT), LONG_MS); /* it has never answered */
	beat(world, PULSE(ANSWERS), 0);
	beat(world, PULSE(SILENT), LONG_MS - 1);
	beat(world, PULSE(CLOSED), 0);
	beat(world, PULSE(SILENT), LONG_MS);

	beat(world, PULSE(ANSWERS), 0);
	world_want(world, "web", WIRE__VM__WANTED__PAUSED);
	beat(world, PULSE(SILENT), LONG_MS);
	world_want(world, "web", WIRE__VM__WANTED__RUNNING);
	pass(world, LONG_MS);

	beat(world, PULSE(ANSWERS), 0);
	world_fill_disk(world, "web", true);
	beat(world, PULSE(SILENT), LONG_MS);
	world_fill_disk(world, "web", false);
	pass(world, LONG_MS);

	world_copy_slowly(world, true);
	world_move(world, "web", world_runs(world, "web") % 3 + 1, WIRE__VM_MOVE__HOW__LIVE);
	beat(world, PULSE(SILENT), LONG_MS);
	world_copy_slowly(world, false);
	pass(world, LONG_MS);
	CU_ASSERT_EQUAL(trouble(world)->state, TROUBLE(WELL));

	world_guest_dies(world, "web", WIRE__VM_REPORT__CAUSE__CRASHED);
	pass(world, LONG_MS);
	beat(world, PULSE(SILENT), LONG_MS);
	CU_ASSERT_EQUAL(told(world), 0);
	world_free(world);
}

static void test_watchdog(void)
{
	struct world *world = begin("reset,reset");

	fire(world, 1, true);
	fire(world, 1, true);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_WATCHDOG_ACTED), 1);
	CU_ASSERT_EQUAL(told(world), 0);
	fire(world, 2, false);
	fire(world, 2, false);
	CU_ASSERT_EQUAL(told(world), 1010);
	fire(world, 3, false);
	fire(world, 4, false);
	CU_ASSERT_EQUAL(told(world), 3020);
	world_free(world);
}

static void test_answer_after_watchdog(void)
{
	struct world *world = begin("reset");
	Wire__GuestPulse pulse = WIRE__GUEST_PULSE__INIT;

	pulse.kind = PULSE(ANSWERS);
	pulse.fired = 1;
	give_sign(world, &pulse);
	CU_ASSERT_EQUAL(told(world), 1000);
	world_free(world);
}

static void test_flood(void)
{
	struct world *world = begin(NULL);
	uint64_t begun_ms = world_now(world);
	size_t events;

	for (uint64_t i = 1; i <= 60; i++)
		fire(world, i, true);
	events = world_events(world, 1, MSG_VM_WATCHDOG_ACTED);
	CU_ASSERT(events >= 10 && events <= 11 + (world_now(world) - begun_ms) / 60000);
	world_free(world);
}

static void test_settings(void)
{
	struct world *world = begin(NULL), *old = world_new(3);

	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "web", "on_hang", "kick"), "not 'kick'"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "web", "hang_timeout", "9s"), "not '9s'"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "web", "hang_timeout", "2h"), "not '2h'"));
	CU_ASSERT_STRING_EQUAL(world_set(world, "web", "hang_timeout", "2m"), "");
	CU_ASSERT_EQUAL(ladder_timeout_s(world_vm(world, "web")), 120);
	world_free(world);

	world_add_vm(old, "web", 512);
	world_settle(old, SETTLE_MS);
	CU_ASSERT_EQUAL(feature_level(core_state(world_core(old, 1))), FEATURE_FIRST);
	CU_ASSERT_STRING_NOT_EQUAL(world_set(old, "web", "on_hang", "reset"), "");
	hang(old);
	CU_ASSERT_PTR_NULL(world_vm(old, "web")->trouble);
	world_free(old);
}

static void test_no_way_on(void)
{
	struct world *world = begin("restart");
	unsigned first = world_runs(world, "web");

	world_fail_checks(world, first, "unfit: its kernel is missing");
	hang(world);
	pass(world, 60000);
	CU_ASSERT_EQUAL(told(world), 1000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_HANG_NO_RESTART), 1);
	world_fail_checks(world, first, "the check has no result");
	pass(world, 20000);
	CU_ASSERT_EQUAL(told(world), 1001);
	world_free(world);
}

UNIT_MAIN("clusterd/core/trouble/ladder", { "words", test_words }, { "default", test_default },
	  { "each rung once", test_each_rung_once }, { "no other node", test_no_other_node },
	  { "no false alarm", test_no_false_alarm }, { "watchdog", test_watchdog },
	  { "an answer after the watchdog", test_answer_after_watchdog },
	  { "flood", test_flood }, { "no way on", test_no_way_on }, { "settings", test_settings })

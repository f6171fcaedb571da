/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what the cluster makes of a guest that sleeps, crashes, is frozen or shuts itself down. */
#include "clusterd/core/trouble/guest_state.h"

#include "clusterd/core/placement/judge.h"
#include "messages/guest.h"
#include "messages/vm.h"
#include "tests/trace/world_private.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define FREEZE(x) WIRE__VM__FREEZE__##x
#define WANTED(x) WIRE__VM__WANTED__##x
#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x
#define SHUTDOWN WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN

enum { SETTLE_MS = 3000, BELOW = FEATURE_GUEST_STATES - 1 };

static struct world *begin(uint32_t level)
{
	struct world *world = world_with_images();

	if (level > FEATURE_SNAPSHOTS)
		world_raise_level(world, level);
	/* A new level causes a Watch, whose answer would replace what a test shows. */
	world_settle(world, SETTLE_MS);
	return world;
}

static Wire__DomainRef ref_of(struct world *world)
{
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	ref.vm = world_vm(world, VM)->id;
	ref.uuid = world_vm(world, VM)->uuid;
	return ref;
}

static void show_state(struct world *world, const char *reason)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainNews domain = WIRE__DOMAIN_NEWS__INIT;
	Wire__DomainRef ref = ref_of(world);

	domain.domain = &ref;
	domain.state = strcmp(reason, GUEST_CRASHED) == 0 ? WIRE__DOMAIN_NEWS__STATE__PAUSED
							  : WIRE__DOMAIN_NEWS__STATE__RUNNING;
	domain.reason = (char *)reason;
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &domain;
	world_news(world, world_vm(world, VM)->owner, &news);
	world_settle(world, SETTLE_MS);
}

/* clock: NULL, or why it was not set. */
static void show_upkeep(struct world *world, Wire__Vm__Freeze freeze, const char *clock)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__GuestUpkeep upkeep = WIRE__GUEST_UPKEEP__INIT;
	Wire__DomainRef ref = ref_of(world);

	upkeep.domain = &ref;
	upkeep.freeze = freeze;
	upkeep.is_behind = clock != NULL;
	upkeep.text = (char *)(clock ? clock : "");
	news.body_case = WIRE__AGENT_NEWS__BODY_UPKEEP;
	news.upkeep = &upkeep;
	world_news(world, world_vm(world, VM)->owner, &news);
	world_settle(world, SETTLE_MS);
}

static const char *act(struct world *world, const char *action)
{
	return request(world, "command",
		       json_pack("{s:{s:{s:s,s:s,s:s}}}", "command", "vm_want", "name", VM,
				 "wanted", "running", "action", action));
}

static void test_asleep(void)
{
	for (uint32_t level = BELOW; level <= FEATURE_GUEST_STATES; level++) {
		struct world *world = begin(level);

		show_state(world, GUEST_ASLEEP);
		CU_ASSERT(guest_state_is(world_vm(world, VM), GUEST_ASLEEP));
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_ASLEEP_ON), level != BELOW);
		if (level != BELOW)
			REFUSED(world_change(world, VM, "vdc", 64), MSG_VM_IS_ASLEEP);
		want(world, WANTED(RUNNING));
		CU_ASSERT_EQUAL(last_operation(world)->kind, WIRE__OPERATION__KIND__RESUME);
		CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(DONE));
		CU_ASSERT_EQUAL(world_vm(world, VM)->seen, WIRE__VM__SEEN__ACTIVE);
		world_free(world);
	}
}

/* The pause at the end of a disk's move must not outlast it. */
static void test_asleep_runs_after_work(void)
{
	struct world *world = begin(BELOW);

	show_state(world, GUEST_ASLEEP);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-disk-move",
				       json_pack("{s:s,s:s,s:s,s:s}", "name", VM, "target", "vda",
						 "volume", "shared", "format", "qcow2")), "");
	world_settle(world, SETTLE_MS);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(DONE));
	CU_ASSERT_EQUAL(world_runs(world, VM), 2);
	world_free(world);
}

static void test_crashed(void)
{
	struct world *world = begin(FEATURE_GUEST_STATES);

	show_state(world, GUEST_CRASHED);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_CRASHED_ON), 1);
	REFUSED(world_want(world, VM, WANTED(RUNNING)), MSG_VM_HAS_CRASHED);
	REFUSED(world_want(world, VM, WANTED(PAUSED)), MSG_VM_HAS_CRASHED);
	REFUSED(act(world, "reboot"), MSG_VM_HAS_CRASHED);
	CU_ASSERT_STRING_EQUAL(act(world, "reset"), "");
	world_settle(world, SETTLE_MS);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, OUTCOME(DONE));
	world_free(world);

	world = begin(BELOW);
	show_state(world, GUEST_CRASHED);
	REFUSED(act(world, "reset"), MSG_VM_RESET_PAUSED);
	want(world, WANTED(RUNNING));
	CU_ASSERT_STRING_EQUAL(act(world, "reset"), "");
	world_free(world);
}

static void test_crashed_cannot_move(void)
{
	struct world *world = begin(BELOW);
	struct judge judge = { .state = core_state(world_core(world, 1)), .ready = UINT64_MAX };
	struct judgement judged;

	show_state(world, GUEST_ASLEEP);
	CU_ASSERT(judge_alone(&judge, world_vm(world, VM), JUDGE_LIVE, state_node(judge.state, 3),
			      &judged));
	show_state(world, GUEST_CRASHED);
	for (enum judge_way way = JUDGE_BY_START; way <= JUDGE_LIVE; way++) {
		judge_alone(&judge, world_vm(world, VM), way, state_node(judge.state, 3), &judged);
		CU_ASSERT_EQUAL(message_is(judged.why, MSG_JUDGE_CRASHED), way != JUDGE_BY_START);
	}
	world_free(world);
}

static void test_unresponsive(void)
{
	for (uint32_t level = BELOW; level <= FEATURE_GUEST_STATES; level++) {
		struct world *world = begin(level);
		struct judge judge = { .state = core_state(world_core(world, 1)),
				       .ready = UINT64_MAX };
		struct judgement judged;

		show_state(world, GUEST_UNRESPONSIVE);
		CU_ASSERT(guest_state_is(world_vm(world, VM), GUEST_UNRESPONSIVE));
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_UNRESPONSIVE_ON), level != BELOW);
		judge_alone(&judge, world_vm(world, VM), JUDGE_LIVE, state_node(judge.state, 3),
			    &judged);
		CU_ASSERT(message_is(judged.why, MSG_JUDGE_UNRESPONSIVE));
		if (level != BELOW) {
			REFUSED(world_want(world, VM, WANTED(RUNNING)), MSG_VM_IS_UNRESPONSIVE);
			REFUSED(world_want(world, VM, WANTED(PAUSED)), MSG_VM_IS_UNRESPONSIVE);
			REFUSED(act(world, "reset"), MSG_VM_IS_UNRESPONSIVE);
		}
		show_state(world, "");
		CU_ASSERT_EQUAL(world_vm(world, VM)->seen, WIRE__VM__SEEN__ACTIVE);
		world_free(world);
	}
}

/* It can be neither shut down nor saved, so patience would never end. */
static void test_crashed_windows_stops(void)
{
	struct world *world = begin(BELOW);

	world_set(world, VM, "os", "windows");
	world_fail_stops(world, "it has crashed");
	show_state(world, GUEST_CRASHED);
	want(world, WANTED(STOPPED));
	CU_ASSERT_EQUAL(world_vm(world, VM)->phase, WIRE__VM__PHASE__OFF);
	world_free(world);
}

static void test_freeze(void)
{
	struct world *world = begin(FEATURE_GUEST_STATES);

	show_upkeep(world, FREEZE(THAW_OWED), NULL);
	world_kill_daemon(world, 2);
	world_start_daemon(world, 2);
	world_settle(world, SETTLE_MS);
	world_move(world, VM, 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, SETTLE_MS);
	CU_ASSERT(world_has(world, VM, 3));
	CU_ASSERT_EQUAL(world_vm(world, VM)->freeze, FREEZE(THAW_OWED));
	show_upkeep(world, FREEZE(THAWED), NULL);
	CU_ASSERT_EQUAL(world_vm(world, VM)->freeze, FREEZE(THAWED));
	show_upkeep(world, FREEZE(FROZEN), NULL);
	CU_ASSERT_EQUAL(world_vm(world, VM)->freeze, FREEZE(FROZEN));
	want(world, WANTED(STOPPED));
	want(world, WANTED(RUNNING));
	CU_ASSERT_EQUAL(world_vm(world, VM)->freeze, FREEZE(THAWED));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_THAW_OWED), 1);
	world_free(world);
}

static void test_events_below_the_level(void)
{
	struct world *world = begin(BELOW);

	show_upkeep(world, FREEZE(THAWED), "");
	show_upkeep(world, FREEZE(THAW_OWED), NULL);
	CU_ASSERT_EQUAL(world_vm(world, VM)->freeze, FREEZE(THAWED));
	show_upkeep(world, FREEZE(THAWED), "it is blocked");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_THAW_OWED), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_THAWED), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_CLOCK_NO_AGENT), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_CLOCK_NOT_SET), 1);
	world_free(world);
}

enum work { LIVE, QUICK, POSTCOPY, DISK_MOVE, SNAPSHOT, WORKS };

/* Returns the node on which the guest runs in the middle of it. */
static unsigned begin_work(struct world *world, enum work work)
{
	world_copy_slowly(world, work != POSTCOPY);
	world_save_slowly(world, true);
	images_answer(STEP(COPY), CODE(TIMEOUT));
	images_answer(STEP(MAKE), CODE(TIMEOUT));
	if (work == POSTCOPY) {
		world_fail_moves(world, "hopeless");
		world_set(world, VM, "postcopy_if_needed", "yes");
	}
	if (work == DISK_MOVE)
		request(world, "vm-disk-move",
			json_pack("{s:s,s:s,s:s,s:s}", "name", VM, "target", "vda", "volume",
				  "shared", "format", "qcow2"));
	else if (work == SNAPSHOT)
		request(world, "vm-snapshot-add",
			json_pack("{s:s,s:s}", "name", VM, "snapshot", "a"));
	else
		world_move(world, VM, 3,
			   work == QUICK ? WIRE__VM_MOVE__HOW__QUICK : WIRE__VM_MOVE__HOW__LIVE);
	for (int i = 0; work == POSTCOPY && i < 10000 && !world_vm(world, VM)->by_postcopy; i++)
		world_tick(world);
	world_copy_slowly(world, true);
	if (work == POSTCOPY)
		CU_ASSERT(world_until(world, "switches to n3"));
	for (int i = 0; work != QUICK && i < 1000 && world_step(world); i++)
		;
	return work == POSTCOPY ? 3 : 2;
}

static void shut_down_during(enum work work, uint32_t level, bool restarts)
{
	struct world *world = begin(level);
	bool stays_off = !restarts && (level != BELOW || work >= DISK_MOVE);
	const Wire__Operation *op;
	unsigned node;
	uint64_t id;

	if (restarts)
		world_set(world, VM, "on_guest_shutdown", "restart");
	node = begin_work(world, work);
	id = world_vm(world, VM)->op;
	world_copy_ends(world, VM, node, SHUTDOWN);
	world_copy_slowly(world, false);
	world_save_slowly(world, false);
	world_settle(world, 30000);
	op = state_operation(core_state(world_core(world, 1)), id);
	if ((world_runs(world, VM) == 0) != stays_off)
		printf("work %d at level %u:\n%s", (int)work, level, world_story(world));
	CU_ASSERT_EQUAL(world_runs(world, VM) == 0, stays_off);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_SHUT_DOWN_INSIDE), stays_off);
	if (level != BELOW) {
		CU_ASSERT(op && op->outcome == OUTCOME(FAILED));
		CU_ASSERT_EQUAL(world_vm(world, VM)->to, 0);
		CU_ASSERT(op && said_has(op->text, SAID(work >= DISK_MOVE
								? MSG_VM_SHUT_DOWN_MEANWHILE
								: MSG_VM_SHUT_DOWN_MIGRATING)));
		CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_VM_ENDED_MIGRATING,
						 MSG_VM_POSTCOPY_LOST), 0);
	}
	world_free(world);
}

static void test_shutdown_during_work(void)
{
	for (enum work work = 0; work < WORKS; work++) {
		shut_down_during(work, FEATURE_GUEST_STATES, false);
		shut_down_during(work, FEATURE_GUEST_STATES, true);
		shut_down_during(work, BELOW, false);
	}
}

/* The destination's agent keeps the cause of the guest's last end there until it has a new copy. */
static void test_earlier_shutdown(void)
{
	struct world *world = begin(FEATURE_GUEST_STATES);
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainNews domain = WIRE__DOMAIN_NEWS__INIT;
	Wire__DomainRef ref;

	world_fail_moves(world, "hopeless");
	world_set(world, VM, "postcopy_if_needed", "yes");
	world_move(world, VM, 3, WIRE__VM_MOVE__HOW__LIVE);
	for (int i = 0; i < 10000 && !world_vm(world, VM)->by_postcopy; i++)
		world_tick(world);
	CU_ASSERT(world_vm(world, VM)->by_postcopy);
	world_copy_slowly(world, true);
	world_copy_ends(world, VM, 2, WIRE__VM_REPORT__CAUSE__CRASHED);
	ref = ref_of(world);
	domain.domain = &ref;
	domain.state = WIRE__DOMAIN_NEWS__STATE__ABSENT;
	domain.cause = SHUTDOWN;
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &domain;
	world_news(world, 3, &news);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_vm(world, VM)->wanted, WANTED(RUNNING));
	CU_ASSERT_NOT_EQUAL(world_runs(world, VM), 0);
	world_free(world);
}

UNIT_MAIN("clusterd/core/trouble/guest_state", { "asleep", test_asleep },
	  { "asleep, and work on its disks", test_asleep_runs_after_work },
	  { "crashed", test_crashed }, { "a crashed Windows stops", test_crashed_windows_stops },
	  { "a crashed guest cannot move", test_crashed_cannot_move }, { "freeze", test_freeze },
	  { "a QEMU that does not respond", test_unresponsive },
	  { "events below the level", test_events_below_the_level },
	  { "a shutdown during other work", test_shutdown_during_work },
	  { "the shutdown of an earlier stay", test_earlier_shutdown })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests, in a whole cluster, what holds optional migrations back, and how order returns. */
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/balance.h"
#include "clusterd/core/balance/relief.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/arbiter.h"
#include "messages/vm.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"
#include "wire/json.h"
#include "wire/message.h"

enum { NODES = 3, STEP_MS = 10000, MINUTE_MS = 60000, VMS_MAX = 16 };

/* Each guest uses a hundredth of a CPU, but those named "hot…" use this many thousandths of 8. */
static uint32_t hot_cpu;

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 2));
}

static void report_load(struct world *world, unsigned node)
{
	Wire__GuestLoad guests[VMS_MAX], *list[VMS_MAX];
	Wire__Load load = WIRE__LOAD__INIT;

	load.cpus = 8;
	load.guests = list;
	load.free_mib = 4000;
	for (size_t i = 0; i < state_count(state_of(world), WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state_of(world), WIRE__TABLE__TABLE_VM, i);
		Wire__GuestLoad *guest = &guests[load.n_guests];

		if (vm->owner != node)
			continue;
		wire__guest_load__init(guest);
		guest->vm = vm->id;
		guest->cpu = guest->peak = strncmp(vm->name, "hot", 3) == 0 ? hot_cpu : 10;
		load.peak = load.cpu += guest->cpu;
		list[load.n_guests++] = guest;
	}
	world_load(world, node, &load);
}

static void pass(struct world *world, unsigned minutes)
{
	uint64_t until_ms = world_now(world) + (uint64_t)minutes * MINUTE_MS;

	while (world_now(world) < until_ms) {
		for (unsigned node = 1; node <= NODES; node++)
			if (world_core(world, node))
				report_load(world, node);
		world_settle(world, STEP_MS);
	}
}

/* Takes the body over. */
static Wire__Verdict__Code ask(struct world *world, const char *name, json_t *body)
{
	json_auto_t *json = json_pack("{s:o}", name, body);
	_cleanup_(wire_freep) ProtobufCMessage *message = NULL;
	Wire__Command command;
	char why[200];

	CU_ASSERT_FATAL(!wire_from_json(json, &wire__command__descriptor, &message, why,
					sizeof(why)));
	command = *(Wire__Command *)message;
	world_ask(world, 2, &command);
	return world_verdict(world)->code;
}

static void ask_of_node(struct world *world, const char *command, const char *node)
{
	CU_ASSERT(!ask(world, command, json_pack("{s:s}", "name", node)));
}

static void set_vm(struct world *world, const char *vm, const char *key, const char *value)
{
	world_set(world, vm, key, value);
	CU_ASSERT(!world_verdict(world)->code);
}

static void add_vm(struct world *world, const char *name, unsigned mib, unsigned node)
{
	world_add_vm(world, name, mib);
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(world_runs(world, name), node);
}

/* The VMs a, b, c, d, … are on n1, n2, n3, n1, … */
static struct world *world_with(unsigned vms)
{
	struct world *world = world_new(NODES);

	hot_cpu = 10;
	world_raise_level(world, FEATURE_ARBITER);
	CU_ASSERT_STRING_EQUAL(world_set_cluster(world, "balance.mode", "automatic"), "");
	for (unsigned i = 0; i < vms; i++)
		add_vm(world, (char[]){ (char)('a' + i), '\0' }, 256, i % NODES + 1);
	pass(world, 20);
	return world;
}

static unsigned count_on(struct world *world, unsigned node)
{
	unsigned n = 0;

	for (size_t i = 0; i < state_count(state_of(world), WIRE__TABLE__TABLE_VM); i++)
		n += vm_holds(state_at(state_of(world), WIRE__TABLE__TABLE_VM, i), node);
	return n;
}

static const Wire__Operation *last_move(struct world *world, Wire__VmMove__Cause cause)
{
	static const Wire__Relief no_relief = WIRE__RELIEF__INIT;
	static const Wire__Operation none = { .relief = (Wire__Relief *)&no_relief };

	for (size_t i = state_count(state_of(world), WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op =
			state_at(state_of(world), WIRE__TABLE__TABLE_OPERATION, i);

		if (op->cause == cause)
			return op;
	}
	return &none;
}

static const struct balance_decision *decision_of(struct world *world)
{
	static struct balance_decision decision;
	struct balance_view view = core_balance(world_core(world, 2));

	balance_decide(&view, true, &decision);
	return &decision;
}

static void test_rules(void)
{
	struct world *world = world_with(6);
	const Wire__Relief *relief;

	set_vm(world, "b", "prefer", "n3");
	set_vm(world, "a", "apart", "dc");
	set_vm(world, "d", "apart", "dc");
	pass(world, 4);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), world_runs(world, "d"));
	CU_ASSERT(world_has(world, "b", 3));
	CU_ASSERT(last_move(world, MOVE_CAUSE(RULE))->id <
		  last_move(world, MOVE_CAUSE(PREFERENCE))->id);
	relief = last_move(world, MOVE_CAUSE(RULE))->relief;
	CU_ASSERT(relief->before == 1 && relief->expected == 0 && relief->measured == 0);
	CU_ASSERT_EQUAL(relief->state, WIRE__RELIEF__STATE__MEASURED);
	set_vm(world, "c", "owners", "n1");
	pass(world, 200);
	CU_ASSERT(world_has(world, "c", 1));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_MIGRATES_LIVE), 3);
	world_free(world);
}

#define FINDS(i, ...) CU_ASSERT(said_has(decision_of(world)->findings[i].text, SAID(__VA_ARGS__)))

static void test_misplaced(void)
{
	struct world *world = world_with(4);

	ask(world, "balance_pause", json_pack("{s:i}", "for_s", 3600));
	set_vm(world, "a", "apart", "dc,kept");
	set_vm(world, "b", "apart", "kept");
	set_vm(world, "d", "apart", "dc");
	set_vm(world, "a", "owners", "n2,n3");
	set_vm(world, "b", "owners", "n2");
	set_vm(world, "b", "prefer", "n1");
	set_vm(world, "c", "prefer", "n2,n3");
	set_vm(world, "c", "near", "app");
	set_vm(world, "d", "near", "app");
	FINDS(0, MSG_ARBITER_MISPLACED, "vm=a", "rules=apart=dc, owners=n2,n3", "preferred=");
	FINDS(1, MSG_ARBITER_MISPLACED, "rules=", "preferred=n1", "why", MSG_ARBITER_FOR_OWNERS);
	FINDS(2, MSG_ARBITER_MISPLACED, "vm=c", "rules=near=app", "preferred=n2");
	world_free(world);
}

static void test_relief_of_load(void)
{
	struct world *world = world_with(0);
	const Wire__Relief *relief;

	add_vm(world, "hot1", 256, 1);
	add_vm(world, "b", 256, 2);
	add_vm(world, "c", 256, 3);
	add_vm(world, "hot2", 256, 1);
	set_vm(world, "hot1", "prefer", "n1");
	set_vm(world, "hot2", "prefer", "n1");
	hot_cpu = 3600;
	ask(world, "balance_pause", json_pack("{s:i}", "for_s", 1800));
	for (int i = 0; i < 60 && count_on(world, 1) == 2; i++)
		pass(world, 1);
	hot_cpu = 1600;
	pass(world, 10);
	relief = last_move(world, MOVE_CAUSE(LOAD))->relief;
	CU_ASSERT_EQUAL(relief->state, WIRE__RELIEF__STATE__MEASURED);
	CU_ASSERT(relief->before > 700 && relief->expected > 350 && relief->expected <= 450);
	CU_ASSERT(relief->measured >= 190 && relief->measured < 350);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_ARBITER_RESULT), 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_ARBITER_ADVICE), 1);
	/* A calm night does not bring it back to the node that it prefers. */
	hot_cpu = 10;
	pass(world, 600);
	CU_ASSERT_EQUAL(count_on(world, 1), 1);
	world_free(world);
}

static void test_pause(void)
{
	struct world *world = world_with(3);

	CU_ASSERT(ask(world, "balance_pause", json_pack("{s:i}", "for_s", 31 * 86400)));
	CU_ASSERT(!ask(world, "balance_pause", json_pack("{s:i}", "for_s", 3600)));
	set_vm(world, "b", "prefer", "n3");
	/* The failover goes on, and the next leader keeps the pause. */
	world_kill_node(world, 1);
	pass(world, 55);
	CU_ASSERT(world_runs(world, "a") > 1 && world_has(world, "b", 2));
	CU_ASSERT(message_is(decision_of(world)->waits, MSG_ARBITER_IN_PAUSE));
	pass(world, 8);
	CU_ASSERT(world_has(world, "b", 3));
	CU_ASSERT(!ask(world, "balance_pause", json_pack("{s:i}", "for_s", 3600)));
	set_vm(world, "c", "prefer", "n2");
	CU_ASSERT(!ask(world, "balance_pause", json_pack("{s:b}", "resume", true)));
	pass(world, 2);
	CU_ASSERT(world_has(world, "c", 2));
	world_free(world);
}

static void test_quiet(void)
{
	for (int drains = 0; drains < 2; drains++) {
		struct world *world = world_with(3);

		world_copy_slowly(world, true);
		world_fence_fails(world, "no route");
		if (drains)
			ask_of_node(world, "node_drain", "n3");
		else
			world_kill_node(world, 3);
		pass(world, 1);
		set_vm(world, "a", "prefer", "n2");
		pass(world, 20);
		CU_ASSERT(message_is(decision_of(world)->waits,
				     drains ? MSG_ARBITER_IN_DRAIN : MSG_ARBITER_IN_INCIDENT));
		world_copy_slowly(world, false);
		world_fence_fails(world, NULL);
		for (int i = 0; i < 30 && count_on(world, 3); i++)
			pass(world, 1);
		pass(world, 13);
		CU_ASSERT(world_has(world, "a", 1));
		pass(world, 4);
		CU_ASSERT(world_has(world, "a", 2));
		world_free(world);
	}
}

/* The quiet time counts from the last VM that is back, and not from the fencing. */
static void test_quiet_after_late_restart(void)
{
	struct world *world = world_with(3);

	set_vm(world, "c", "owners", "n3");
	world_kill_node(world, 3);
	pass(world, 10);
	set_vm(world, "a", "prefer", "n2");
	set_vm(world, "c", "owners", "n1,n3");
	pass(world, 13);
	CU_ASSERT(world_has(world, "c", 1) && world_has(world, "a", 1));
	pass(world, 4);
	CU_ASSERT(world_has(world, "a", 2));
	world_free(world);
}

/* A forced cluster advances its clock by days. */
static void test_forced_cluster(void)
{
	struct world *world = world_with(3);
	uint64_t clock_ms;

	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	CU_ASSERT(!ask(world, "balance_pause", json_pack("{s:i}", "for_s", 3600)));
	pass(world, 1);
	world_kill_daemon(world, 2);
	world_kill_node(world, 1);
	world_kill_node(world, 3);
	world_force(world, 2, false);
	world_start_daemon(world, 2);
	pass(world, 1);
	clock_ms = state_cluster(state_of(world))->clock_ms;
	CU_ASSERT(state_cluster(state_of(world))->forced != NULL);
	CU_ASSERT(arbiter_pause_left_ms(state_of(world), clock_ms) > 0);
	CU_ASSERT(arbiter_left_ms(state_of(world), SET_BALANCE_HOLD_S,
				  world_vm(world, "a")->held_ms, clock_ms) > 0);
	world_free(world);
}

static void test_hold(void)
{
	struct world *world = world_with(3);

	set_vm(world, "a", "prefer", "n1");
	set_vm(world, "b", "prefer", "n2");
	world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_move(world, "b", 3, WIRE__VM_MOVE__HOW__LIVE);
	pass(world, 60);
	CU_ASSERT(said_has(decision_of(world)->findings[0].text, SAID(MSG_ARBITER_VM_HELD)));
	world_fail_moves(world, "no route");
	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	pass(world, 1);
	world_fail_moves(world, NULL);
	set_vm(world, "b", "balance", "yes");
	pass(world, 22 * 60);
	CU_ASSERT(world_has(world, "a", 3) && world_has(world, "b", 2));
	pass(world, 65);
	CU_ASSERT(world_has(world, "a", 1));
	world_free(world);
}

static void test_only_precopy(void)
{
	struct world *world = world_with(3);
	char text[400];

	set_vm(world, "a", "quick_if_needed", "yes");
	set_vm(world, "a", "postcopy_if_needed", "yes");
	set_vm(world, "b", "drain", "quick");
	world_want(world, "c", WIRE__VM__WANTED__PAUSED);
	world_fail_moves(world, "hopeless");
	set_vm(world, "a", "prefer", "n2");
	set_vm(world, "b", "prefer", "n1");
	set_vm(world, "c", "prefer", "n1");
	pass(world, 50);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(world_events_any(world, 2, MSG_VM_MIGRATES_LIVE, MSG_VM_MIGRATES_QUICK), 1);
	CU_ASSERT_EQUAL(last_move(world, MOVE_CAUSE(PREFERENCE))->relief->state,
			WIRE__RELIEF__STATE__UNKNOWN);
	relief_say(state_of(world), last_move(world, MOVE_CAUSE(PREFERENCE)),
		   text, sizeof(text));
	CU_ASSERT(said_has(text, SAID(MSG_ARBITER_UNMOVED)));
	world_free(world);
}

enum disturbance { MOVE, PAUSE, DRAIN, OFF, EXCLUDE, RULE, COMMAND, DISTURBANCES };

static void disturb(struct world *world, enum disturbance how)
{
	if (how == MOVE)
		world_move(world, "d", 3, WIRE__VM_MOVE__HOW__LIVE);
	else if (how == PAUSE)
		ask(world, "balance_pause", json_pack("{s:i}", "for_s", 600));
	else if (how == DRAIN)
		ask_of_node(world, "node_drain", "n1");
	else if (how == OFF)
		world_set_cluster(world, "balance.mode", "off");
	else if (how == EXCLUDE)
		set_vm(world, "a", "balance", "no");
	else if (how == RULE)
		set_vm(world, "d", "owners", "n3");
	else
		world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	CU_ASSERT(!world_verdict(world)->code);
}

static void test_gives_way(void)
{
	for (enum disturbance how = 0; how < DISTURBANCES; how++) {
		struct world *world = world_with(4);

		world_copy_slowly(world, true);
		set_vm(world, "a", "prefer", "n2");
		pass(world, 2);
		CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__COPYING);
		world_only_plan(world, true);
		disturb(world, COMMAND);
		world_only_plan(world, false);
		world_want(world, "a", WIRE__VM__WANTED__RUNNING);
		CU_ASSERT_EQUAL(world_events(world, 2, MSG_ARBITER_GIVES_WAY), 0);
		disturb(world, how);
		pass(world, 3);
		CU_ASSERT_EQUAL(world_events(world, 2, MSG_ARBITER_GIVES_WAY), 1);
		CU_ASSERT_EQUAL(last_move(world, MOVE_CAUSE(PREFERENCE))->outcome,
				WIRE__OPERATION__OUTCOME__CANCELLED);
		world_copy_slowly(world, false);
		pass(world, 1);
		CU_ASSERT_EQUAL(world_runs(world, "d") != 1,
				how == MOVE || how == DRAIN || how == RULE);
		CU_ASSERT_EQUAL(!world_runs(world, "a"), how == COMMAND);
		world_free(world);
	}
}

static void test_broken_destination(void)
{
	struct world *world = world_with(9);

	ask_of_node(world, "node_drain", "n3");
	pass(world, 1);
	world_fail_moves(world, "no route");
	ask_of_node(world, "node_resume", "n3");
	pass(world, 120);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_MIGRATES_LIVE, "to=n3"), 3);
	CU_ASSERT(message_is(decision_of(world)->findings[0].text, MSG_ARBITER_KEEPS_FAILING));
	world_fail_moves(world, NULL);
	world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	pass(world, 5);
	CU_ASSERT_EQUAL(count_on(world, 3), 3);
	world_free(world);
}

static void test_firewall(void)
{
	struct world *world = world_with(9);

	ask_of_node(world, "node_drain", "n3");
	pass(world, 1);
	world_wall_off(world, 3, true);
	ask_of_node(world, "node_resume", "n3");
	pass(world, 120);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_MIGRATES_LIVE, "to=n3"), 1);
	CU_ASSERT(message_is(decision_of(world)->findings[0].text, MSG_ARBITER_KEEPS_FAILING));
	world_free(world);
}

static void test_too_large(void)
{
	struct world *world = world_with(1);

	world_set_cluster(world, "migration.bandwidth_mib_s", "1");
	world_set_cluster(world, "migration.max_total_s", "200");
	set_vm(world, "a", "prefer", "n2");
	pass(world, 5);
	CU_ASSERT(world_has(world, "a", 1));
	world_set_cluster(world, "migration.max_total_s", "300");
	pass(world, 5);
	CU_ASSERT(world_has(world, "a", 2));
	world_free(world);
}

static void test_drain_goes_first(void)
{
	struct world *world = world_with(4);

	set_vm(world, "c", "owners", "n2,n3");
	world_copy_slowly(world, true);
	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_move(world, "d", 2, WIRE__VM_MOVE__HOW__LIVE);
	ask_of_node(world, "node_drain", "n3");
	world_settle(world, 5000);
	ask_of_node(world, "vm_cancel", "a");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_vm(world, "c")->phase, WIRE__VM__PHASE__COPYING);
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "d")->queued);
	world_free(world);
}

static void test_budget(void)
{
	struct world *world = world_with(6);

	world_set_cluster(world, "balance.moves_per_hour", "4");
	ask_of_node(world, "node_drain", "n3");
	pass(world, 1);
	ask_of_node(world, "node_resume", "n3");
	/* The drain has used two, and the fourth is reserved. */
	pass(world, 30);
	CU_ASSERT_EQUAL(count_on(world, 3), 1);
	CU_ASSERT(message_is(decision_of(world)->waits, MSG_ARBITER_RESERVED));
	set_vm(world, "e", "owners", "n1");
	pass(world, 3);
	CU_ASSERT(world_has(world, "e", 1));
	CU_ASSERT(message_is(decision_of(world)->waits, MSG_ARBITER_NO_BUDGET));
	pass(world, 30);
	CU_ASSERT_EQUAL(count_on(world, 3), 2);
	world_free(world);
}

static void crash_n3(struct world *world)
{
	world_kill_node(world, 3);
	pass(world, 3);
	world_start_node(world, 3);
}

static void test_comeback(void)
{
	struct world *world = world_with(9);

	crash_n3(world);
	pass(world, 58);
	CU_ASSERT_EQUAL(count_on(world, 3), 0);
	CU_ASSERT(message_is(decision_of(world)->findings[0].text, MSG_ARBITER_PROBATION));
	world_copy_slowly(world, true);
	pass(world, 8);
	CU_ASSERT_EQUAL(count_on(world, 3), 1);
	world_copy_slowly(world, false);
	pass(world, 8);
	CU_ASSERT(count_on(world, 1) == 3 && count_on(world, 3) == 3);
	CU_ASSERT(!state_node(state_of(world), 3)->wants_share);
	crash_n3(world);
	pass(world, 240);
	CU_ASSERT_EQUAL(count_on(world, 3), 0);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_ARBITER_CRASHED_AGAIN), 1);
	ask_of_node(world, "node_resume", "n3");
	pass(world, 8);
	CU_ASSERT_EQUAL(count_on(world, 3), 3);
	world_free(world);
}

static void test_reboot_is_no_crash(void)
{
	struct world *world = world_with(6);

	ask(world, "node_drain", json_pack("{s:s,s:b}", "name", "n3", "shutdown", true));
	pass(world, 1);
	world_stop_daemon(world, 3);
	pass(world, 1);
	crash_n3(world);
	pass(world, 22);
	CU_ASSERT_EQUAL(count_on(world, 3), 2);
	world_free(world);
}

static void test_headroom(void)
{
	struct world *world = world_with(0);
	const Wire__Relief *relief;

	add_vm(world, "big", 3000, 1);
	add_vm(world, "b", 1000, 2);
	add_vm(world, "c", 1200, 3);
	pass(world, 30);
	/* A preference must not undo it when the VM has rested. */
	set_vm(world, "b", "prefer", "n2");
	pass(world, 300);
	CU_ASSERT(world_has(world, "b", 3));
	relief = last_move(world, MOVE_CAUSE(HEADROOM))->relief;
	CU_ASSERT(relief->before == 1 && relief->expected == 0 && relief->measured == 0);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_MIGRATES_LIVE), 1);
	world_free(world);
}

static void test_older_level(void)
{
	struct world *world = world_new(NODES);

	world_set_cluster(world, "balance.mode", "automatic");
	add_vm(world, "a", 256, 1);
	set_vm(world, "a", "prefer", "n2");
	pass(world, 30);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT(ask(world, "balance_pause", json_pack("{s:i}", "for_s", 60)));
	world_free(world);
}

UNIT_MAIN("clusterd/core/balance/arbiter", { "rules", test_rules },
	  { "misplaced", test_misplaced },
	  { "relief of load", test_relief_of_load }, { "pause", test_pause },
	  { "quiet", test_quiet }, { "hold", test_hold }, { "only pre-copy", test_only_precopy },
	  { "gives way", test_gives_way }, { "a drain goes first", test_drain_goes_first },
	  { "budget", test_budget }, { "comeback", test_comeback },
	  { "a reboot is no crash", test_reboot_is_no_crash }, { "headroom", test_headroom },
	  { "a broken destination", test_broken_destination }, { "too large", test_too_large },
	  { "a firewall", test_firewall },
	  { "quiet after a late restart", test_quiet_after_late_restart },
	  { "a forced cluster", test_forced_cluster }, { "older level", test_older_level })

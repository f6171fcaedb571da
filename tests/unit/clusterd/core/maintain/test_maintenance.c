/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the turns of a maintenance. The test plays the nodes' part. */
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/maintain/maintenance.h"
#include "messages/maintain.h"
#include "messages/shutdown.h"
#include "tests/trace/world.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"
#include "wire/json.h"
#include "wire/message.h"

#define STATE core_state(world_core(world, 2))
#define RUN maintenance_of(STATE)
#define OF(node) maintenance_turn(RUN, node)
#define ASK(fields, ...) say("{'maintain_ask':{" fields "}}", ##__VA_ARGS__)
#define STEP(node, fields, ...)                                                                    \
	say("{'maintain_step':{'node':%u,'entry':%d," fields "}}", node, (int)OF(node)->entry,     \
	    ##__VA_ARGS__)
#define TRY(node) STEP(node, "'what':'try'")
#define HAS_FAILED(node, message) said_has(OF(node)->reason, SAID(message))

enum { HOUR_MS = 3600000 };

static struct world *world;

/* Returns whether it was accepted. */
static bool __attribute__((format(printf, 1, 2))) say(const char *format, ...)
{
	ProtobufCMessage *command = NULL;
	json_auto_t *json = NULL;
	char text[1000];
	va_list args;
	bool ok;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	json = quoted_json(text);
	CU_ASSERT_FATAL(!wire_from_json(json, &wire__command__descriptor, &command, text, 1000));
	world_ask(world, 2, (Wire__Command *)command);
	ok = !world_verdict(world)->code;
	((Wire__Command *)command)->who = (char *)protobuf_c_empty_string;
	wire_free(command);
	world_settle(world, 2000);
	return ok;
}

static void begin(unsigned nodes, const char *order)
{
	if (world)
		world_free(world);
	world = world_new(nodes);
	world_raise_level(world, 2);
	world_set_cluster(world, "placement.losses", "2");
	CU_ASSERT_FATAL(ASK("'order':{'run':'true','turns':[{'node':3},{'node':2},{'node':1}]%s}",
			    order));
}

static void advance(unsigned node, Wire__Turn__Step to)
{
	while (OF(node)->step < to) {
		CU_ASSERT_FATAL(TRY(node));
		if (OF(node)->step == TURN(DRAINING))
			say("{'node_drain':{'name':'n%u'}}", node);
		if (OF(node)->step == TURN(RETURNING))
			say("{'node_resume':{'name':'n%u'}}", node);
		CU_ASSERT_FATAL(STEP(node, "'what':'next','next':'%s'",
				     maintenance_step_word(OF(node)->step + 1)));
	}
}

static void test_turns(void)
{
	begin(3, ",'soak_s':600");
	CU_ASSERT(!ASK("'order':{'run':'true','turns':[{'node':1}]}"));
	CU_ASSERT(!TRY(2) && !STEP(2, "'what':'next','next':'preparing'"));
	CU_ASSERT(TRY(3) && !STEP(3, "'what':'next','next':'patching'"));
	CU_ASSERT(!say("{'maintain_step':{'node':3,'entry':%d}}", (int)OF(3)->entry - 1));
	advance(3, TURN(DONE));
	world_settle(world, 300000);
	CU_ASSERT_EQUAL(OF(2)->step, TURN(WAITING));
	world_settle(world, 400000);
	CU_ASSERT(ASK("'what':'pause'"));
	advance(2, TURN(DONE));
	CU_ASSERT_EQUAL(OF(1)->step, TURN(WAITING));
	CU_ASSERT(!ASK("'what':'resume','skip':true") && ASK("'what':'resume'"));
	advance(1, TURN(DONE));
	CU_ASSERT(RUN->state == MAINTENANCE(DONE) && !ASK("'what':'cancel'"));
	CU_ASSERT(!ASK("'order':{'run':'true','turns':[{'node':1},{'node':1}]}"));
	CU_ASSERT(!ASK("'order':{'run':'true','turns':[{'node':99}]}"));
	CU_ASSERT(!ASK("'order':{'run':'true'}") && !ASK(""));
}

static void test_unsafe(void)
{
	begin(3, "");
	advance(3, TURN(REBOOTING));
	CU_ASSERT(!say("{'node_resume':{'name':'n3'}}"));
	world_set_node(world, "n3", "placement", "yes");
	CU_ASSERT(TRY(3) && HAS_FAILED(3, MSG_MAINTAIN_NOT_EMPTY) && !maintenance_has_work(RUN, 3));
	say("{'node_drain':{'name':'n3'}}");
	world_kill_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT(ASK("'what':'resume'") && TRY(3) && HAS_FAILED(3, MSG_MAINTAIN_NO_QUORUM));
	world_start_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT(ASK("'what':'resume'"));
	for (int i = 0; i < MAINTENANCE_TRIES_MAX; i++)
		CU_ASSERT(TRY(3) && maintenance_has_work(RUN, 3));
	CU_ASSERT(TRY(3) && HAS_FAILED(3, MSG_MAINTAIN_INTERRUPTED));
}

/* Whichever comes first, a reboot and a power test do not take two of three voters. */
static void test_power_test(void)
{
	begin(3, "");
	CU_ASSERT(say("{'node_drain':{'name':'n1'}}"));
	CU_ASSERT(say("{'fence_test':{'name':'bmc-n1','executor':2}}"));
	/* So n1 is still up during its test. */
	world_fence_fails(world, "no answer in time");
	advance(3, TURN(REBOOTING));
	CU_ASSERT(TRY(3) && !say("{'node_rehearse':{'name':'n1','device':'bmc-n1'}}"));
	CU_ASSERT(STEP(3, "'what':'fail','reason':'bad'"));
	CU_ASSERT(say("{'node_rehearse':{'name':'n1','device':'bmc-n1'}}"));
	CU_ASSERT(ASK("'what':'resume'") && TRY(3) && HAS_FAILED(3, MSG_MAINTAIN_NO_QUORUM));
	world_free(world);
	world = NULL;
}

static void test_node_stays_away(void)
{
	begin(5, "");
	advance(3, TURN(REBOOTING));
	world_kill_node(world, 3);
	world_kill_node(world, 1);
	world_settle(world, HOUR_MS + 60000);
	CU_ASSERT(HAS_FAILED(3, MSG_MAINTAIN_AWAY) && OF(2)->step == TURN(WAITING));
	CU_ASSERT(ASK("'what':'resume','skip':true") && OF(2)->step == TURN(PREPARING));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_MAINTAIN_STAYS_DRAINED), 1);
}

static void test_hook_hangs(void)
{
	begin(3, "");
	advance(3, TURN(RETURNING));
	CU_ASSERT(TRY(3));
	world_settle(world, HOUR_MS + 60000);
	CU_ASSERT(HAS_FAILED(3, MSG_MAINTAIN_TOO_LONG));
}

static void test_parallel(void)
{
	for (unsigned nodes = 3; nodes <= 5; nodes += 2) {
		begin(nodes, ",'parallel':2");
		CU_ASSERT_EQUAL(OF(2)->step, TURN(WAITING));
		advance(3, TURN(DONE));
		CU_ASSERT_EQUAL(OF(1)->step, nodes == 5 ? TURN(PREPARING) : TURN(WAITING));
	}
	CU_ASSERT(STEP(2, "'what':'fail','reason':'bad'") && !TRY(1));
}

static void test_versions(void)
{
	begin(3, "");
	advance(3, TURN(PATCHING));
	CU_ASSERT(TRY(3) && STEP(3, "'what':'versions','versions':'old'"));
	CU_ASSERT(TRY(3) && STEP(3, "'what':'versions','versions':'a 1'"));
	CU_ASSERT(STEP(3, "'what':'next','next':'checking'"));
	advance(3, TURN(DONE));
	advance(2, TURN(PATCHING));
	CU_ASSERT(TRY(2) && !STEP(2, "'what':'versions','versions':'a 2'"));
	CU_ASSERT_STRING_EQUAL(maintenance_versions(STATE, 0), "a 1");
	CU_ASSERT_PTR_NULL(maintenance_versions(STATE, 1));
	CU_ASSERT(ASK("'what':'cancel'") && !maintenance_versions(STATE, 0) && !TRY(2));
}

static void test_missed(void)
{
	begin(3, ",'not_before_ms':1");
	CU_ASSERT(HAS_FAILED(3, MSG_MAINTAIN_MISSED));
	CU_ASSERT(ASK("'what':'resume'") && OF(3)->step == TURN(PREPARING));
}

#define SHUT_DOWN(node) ASK("'order':{'power_off':true,'turns':[{'node':%u}]}", node)
#define REFUSAL(message) said_has(world_verdict(world)->text, SAID(message))

static void begin_shutdown(void)
{
	begin(3, "");
	CU_ASSERT_FATAL(ASK("'what':'cancel'") && !SHUT_DOWN(3));
	world_raise_level(world, 4);
	CU_ASSERT(!ASK("'order':{'power_off':true,'turns':[{'node':3},{'node':1}]}"));
	CU_ASSERT(!ASK("'order':{'power_off':true,'run':'true','turns':[{'node':3}]}"));
	CU_ASSERT_FATAL(SHUT_DOWN(3));
	advance(3, TURN(DRAINING));
	CU_ASSERT(TRY(3) && say("{'node_drain':{'name':'n3','shutdown':true}}"));
	CU_ASSERT(!STEP(3, "'what':'next','next':'patching'"));
	CU_ASSERT_FATAL(STEP(3, "'what':'next','next':'rebooting'"));
}

static void leave_for_long(unsigned node)
{
	world_stop_daemon(world, node);
	world_settle(world, 5000);
	world_kill_node(world, node);
	world_settle(world, HOUR_MS / 5);
}

static void test_shutdown(void)
{
	begin_shutdown();
	CU_ASSERT(TRY(3));
	leave_for_long(3);
	CU_ASSERT(RUN->state == MAINTENANCE(DONE) && state_node(STATE, 3)->shut_down);
	CU_ASSERT_PTR_NULL(incident_of(STATE, 3));
	CU_ASSERT(!SHUT_DOWN(3) && REFUSAL(MSG_SHUTDOWN_NOT_UP));
	CU_ASSERT(!SHUT_DOWN(1) && REFUSAL(MSG_SHUTDOWN_NO_QUORUM));
	world_start_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT(!state_node(STATE, 3)->shut_down && !state_node(STATE, 3)->drained);
	/* The next absence is not excused by this one. */
	leave_for_long(3);
	CU_ASSERT_PTR_NOT_NULL(incident_of(STATE, 3));
}

/* Only the try has made sure that the node is empty. */
static void test_leaves_before_its_try(void)
{
	begin_shutdown();
	leave_for_long(3);
	CU_ASSERT(!state_node(STATE, 3)->shut_down && incident_of(STATE, 3));
}

static void test_shutdown_ends_with_a_boot(void)
{
	begin_shutdown();
	world_kill_node(world, 3);
	world_start_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(RUN->state, MAINTENANCE(CANCELLED));
}

static void test_cancelled_shutdown(void)
{
	begin_shutdown();
	CU_ASSERT(state_node(STATE, 3)->until_boot && ASK("'what':'cancel'"));
	CU_ASSERT(state_node(STATE, 3)->drained && !state_node(STATE, 3)->until_boot);
	CU_ASSERT_PTR_NULL(state_node(STATE, 3)->drain);
}

UNIT_MAIN("clusterd/core/maintain/maintenance", { "turns", test_turns }, { "unsafe", test_unsafe },
	  { "node stays away", test_node_stays_away }, { "parallel", test_parallel },
	  { "versions", test_versions }, { "missed", test_missed },
	  { "hook hangs", test_hook_hangs }, { "power test", test_power_test },
	  { "a shutdown ends with a boot", test_shutdown_ends_with_a_boot },
	  { "a cancelled shutdown", test_cancelled_shutdown },
	  { "shutdown", test_shutdown }, { "leaves before its try", test_leaves_before_its_try })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what a node's objection to a definition does, and when the last one that ran is kept. */
#include "clusterd/core/vm/objections.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/placement/place.h"
#include "messages/trial.h"
#include "messages/way_on.h"
#include "tests/unit/clusterd/core/vm/images_world.h"
#include "wire/limits.h"

#define WEB(clock)                                                                                 \
	"<domain type='qemu'><name>web</name><uuid>00000000-0000-4000-8000-000000000049</uuid>"    \
	"<memory unit='MiB'>64</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>"       \
	"<clock offset='" clock "'/><devices>" DISK("vda") "</devices></domain>"

/* The VM runs on n1, and prefers n2 to n3. */
static struct world *world_with_web(uint32_t level)
{
	struct world *world = world_new(3);

	world_raise_level(world, level);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add",
				       json_pack("{s:s,s:[s,s]}", "xml", WEB("utc"),
						 "preferred_owners", "n1", "n2")), "");
	world_settle(world, 1000);
	CU_ASSERT_FATAL(world_has(world, "web", 1));
	return world;
}

static void node_objects(struct world *world, unsigned node, bool of_host, bool is_listed)
{
	Wire__Objection objection = WIRE__OBJECTION__INIT, *list = &objection;
	Wire__Objections objections = WIRE__OBJECTIONS__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	objection.vm = world_vm(world, "web")->id - !is_listed;
	objection.why = (char *)"no such model";
	objection.of_host = of_host;
	objections.list = &list;
	objections.n_list = 1;
	objections.unlisted = is_listed ? 0 : objection.vm + 1;
	command.body_case = WIRE__COMMAND__BODY_OBJECTIONS;
	command.objections = &objections;
	world_ask(world, node, &command);
	CU_ASSERT_FATAL(state_node(core_state(world_core(world, node)), node)->objections != NULL);
}

static unsigned node_after_failover(struct world *world)
{
	unsigned node;

	world_kill_node(world, 1);
	world_settle(world, 60000);
	node = world_runs(world, "web") ? world_vm(world, "web")->owner : 0;
	world_free(world);
	return node;
}

static void test_failover(void)
{
	struct world *world;

	CU_ASSERT_EQUAL(node_after_failover(world_with_web(FEATURE_TRIALS)), 2);
	for (int is_listed = 0; is_listed < 2; is_listed++) {
		world = world_with_web(FEATURE_TRIALS);
		node_objects(world, 2, false, is_listed);
		CU_ASSERT_EQUAL(node_after_failover(world), 3);
	}
	/* A trial that is wrong costs no failover. */
	world = world_with_web(FEATURE_TRIALS);
	node_objects(world, 2, false, true);
	world_fail_starts(world, 3, "it does not start");
	CU_ASSERT_EQUAL(node_after_failover(world), 2);
	world = world_with_web(FEATURE_TRIALS);
	node_objects(world, 2, false, true);
	node_objects(world, 3, true, true);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_TRIAL_FOUND), 1);
	CU_ASSERT_EQUAL(node_after_failover(world), 2);
}

static void test_arrival(void)
{
	struct world *world = world_with_web(FEATURE_TRIALS);

	node_objects(world, 2, true, true);
	node_objects(world, 3, false, true);
	REFUSED(world_move(world, "web", 2, WIRE__VM_MOVE__HOW__LIVE), MSG_TRIAL_OBJECTS);
	world_move(world, "web", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "web", 3));
	world_free(world);
}

static const char *change(struct world *world, const char *xml)
{
	return request(world, xml ? "vm-edit" : "vm-discard-edit",
		       json_pack("{s:s,s:s*}", "name", "web", "xml", xml));
}

static void set_power(struct world *world, Wire__Vm__Wanted wanted)
{
	world_want(world, "web", wanted);
	world_settle(world, 60000);
}

static void test_former(void)
{
	struct world *world = world_with_web(FEATURE_TRIALS);

	CU_ASSERT_STRING_EQUAL(change(world, WEB("localtime")), "");
	CU_ASSERT_STRING_EQUAL(change(world, WEB("variable")), "");
	set_power(world, WIRE__VM__WANTED__STOPPED);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "it does not start");
	set_power(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT(!world_runs(world, "web") && strstr(world_vm(world, "web")->xml, "variable"));
	set_power(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(change(world, NULL), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(world_vm(world, "web")->xml, "utc"));
	REFUSED(change(world, NULL), MSG_VM_NO_EDIT_WAITS);

	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, NULL);
	CU_ASSERT_STRING_EQUAL(change(world, WEB("localtime")), "");
	set_power(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT(world_runs(world, "web") && !world_vm(world, "web")->former_xml[0]);
	world_free(world);

	world = world_with_web(FEATURE_TRIALS - 1);
	CU_ASSERT_STRING_EQUAL(change(world, WEB("localtime")), "");
	CU_ASSERT_STRING_EQUAL(world_vm(world, "web")->former_xml, "");
	world_free(world);
}

static void test_edit_during_first_start(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_TRIALS);
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add", json_pack("{s:s}", "xml", WEB("utc"))), "");
	while (world_vm(world, "web")->phase != WIRE__VM__PHASE__STARTING &&
	       world_now(world) < 60000)
		world_tick(world);
	CU_ASSERT_EQUAL_FATAL(world_vm(world, "web")->phase, WIRE__VM__PHASE__STARTING);
	CU_ASSERT_STRING_EQUAL(change(world, WEB("localtime")), "");
	CU_ASSERT_EQUAL(world_vm(world, "web")->phase, WIRE__VM__PHASE__STARTING);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_vm(world, "web")->former_xml, "utc"));
	world_free(world);
}

static void test_no_way_back_to_what_never_ran(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_TRIALS);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "it does not start");
	CU_ASSERT_STRING_EQUAL(request(world, "vm-add", json_pack("{s:s}", "xml", WEB("utc"))), "");
	world_settle(world, 5000);
	set_power(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(change(world, WEB("localtime")), "");
	REFUSED(change(world, NULL), MSG_VM_NO_EDIT_WAITS);
	world_free(world);
}

static void test_latest_tpm_state(void)
{
	struct world *world = world_with_web(FEATURE_FOURTH);
	Wire__GuestFault fault = WIRE__GUEST_FAULT__INIT, *faults = &fault;
	Wire__NodeFacts *facts;
	const struct state *state;
	char room[WIRE_TEXT_MAX];

	set_power(world, WIRE__VM__WANTED__STOPPED);
	state = core_state(world_core(world, 1));
	facts = state_node(state, 1)->facts;
	fault.uuid = world_vm(world, "web")->uuid;
	facts->guest_faults = &faults;
	facts->n_guest_faults = 1;
	for (unsigned node = 1; node <= 2; node++)
		CU_ASSERT_EQUAL(!place_start_blocked(state, 7, world_vm(world, "web"),
						     state_node(state, node), room, sizeof(room)),
				node == 1);
	facts->guest_faults = NULL;
	facts->n_guest_faults = 0;
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/objections", { "failover", test_failover },
	  { "arrival", test_arrival }, { "former", test_former },
	  { "edit during first start", test_edit_during_first_start },
	  { "no way back to what never ran", test_no_way_back_to_what_never_ran },
	  { "latest TPM state", test_latest_tpm_state })

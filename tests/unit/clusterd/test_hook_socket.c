/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the answers to libvirt's hook: whether a guest may start here. */
#include <stdio.h>
#include <string.h>

#include "clusterd/core/executor_private.h"
#include "clusterd/hook_socket.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"

static enum hook_barrier pass_barrier(struct world *world, unsigned node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Noop noop = WIRE__NOOP__INIT;

	command.body_case = WIRE__COMMAND__BODY_NOOP;
	command.noop = &noop;
	world_ask(world, node, &command);
	return world->verdict->code == WIRE__VERDICT__CODE__OK ? HOOK_PASSED : HOOK_HELD;
}

static bool may_run(struct world *world, unsigned node, const char *vm, bool marked)
{
	char uuid[40], request[200], reply[HOOK_REPLY_MAX + 1];
	int size;
	size_t n;

	world_uuid(vm, uuid);
	size = snprintf(request, sizeof(request),
			"{\"do\":\"may-run\",\"uuid\":\"%s\",\"op\":\"start\",\"marked\":%s}", uuid,
			marked ? "true" : "false");
	n = hook_answer(world_core(world, node), request, (size_t)size, HOOK_NOT_ASKED, reply);
	if (n == 0)
		n = hook_answer(world_core(world, node), request, (size_t)size,
				pass_barrier(world, node), reply);
	reply[n] = '\0';
	return strstr(reply, "\"ok\":true") != NULL;
}

/*
 * An unmanaged guest may be started by hand, but a node that is out of step cannot know that it
 * still is unmanaged: it may be managed and run elsewhere by now.
 */
static void test_unmanaged(void)
{
	struct world *world = world_new(3);

	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_settle(world, 5000);
	CU_ASSERT_FALSE(may_run(world, 3, "web1", true));
	CU_ASSERT_STRING_EQUAL(world_set(world, "web1", "managed", "no"), "");
	world_settle(world, 5000);
	CU_ASSERT_TRUE(may_run(world, 3, "web1", true));
	world_split(world, 4);
	world_settle(world, 60000);
	CU_ASSERT_TRUE(may_run(world, 1, "web1", true));
	CU_ASSERT_STRING_EQUAL(world_set(world, "web1", "managed", "yes"), "");
	CU_ASSERT_FALSE(may_run(world, 3, "web1", true));
	/* Without the mark it is none of ours. */
	CU_ASSERT_TRUE(may_run(world, 3, "web1", false));
	world_split(world, 0);
	world_settle(world, 60000);
	CU_ASSERT_FALSE(may_run(world, 3, "web1", true));
	world_free(world);
}

/*
 * It is in the open epoch and knows no better than that the guest is managed=no; the others know
 * that it is managed again.
 */
static void test_lagging(void)
{
	/* Shorter and longer than the hook waits. */
	static const uint64_t lags_ms[] = { 500, 60000 };

	for (size_t i = 0; i < ARRAY_SIZE(lags_ms); i++) {
		struct world *world = world_new(3);
		size_t entries;

		CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
		world_settle(world, 5000);
		CU_ASSERT_STRING_EQUAL(world_set(world, "web1", "managed", "no"), "");
		world_settle(world, 5000);
		entries = state_count(core_state(world_core(world, 3)),
				      WIRE__TABLE__TABLE_REQUEST);
		CU_ASSERT_TRUE(may_run(world, 3, "web1", true));
		/* The question left no request on record. */
		CU_ASSERT_EQUAL(state_count(core_state(world_core(world, 3)),
					    WIRE__TABLE__TABLE_REQUEST), entries);
		world_lag(world, 3, lags_ms[i]);
		CU_ASSERT_STRING_EQUAL(world_set(world, "web1", "managed", "yes"), "");
		CU_ASSERT_FALSE(may_run(world, 3, "web1", true));
		CU_ASSERT_TRUE(may_run(world, 3, "web1", false) == (lags_ms[i] > 1500));
		world_free(world);
	}
}

/* By the node's own report no guest can be there: a new libvirt is reported before it has any. */
static void test_unchecked_node(void)
{
	struct world *world = world_new_led_by_witness(3);

	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_set(world, "web1", "managed", "no"), "");
	world_settle(world, 5000);
	CU_ASSERT_TRUE(may_run(world, 2, "web1", true));
	CU_ASSERT_FALSE(may_run(world, 1, "web1", true));
	CU_ASSERT_TRUE(may_run(world, 1, "web1", false));
	world_lack_libvirt(world, 1, false);
	world_kill_agent(world, 1);
	world_settle(world, 5000);
	CU_ASSERT_TRUE(may_run(world, 1, "web1", true));
	world_free(world);
}

/*
 * A node died while it was to start a guest, and another one runs that since. Its disk still shows
 * the right to start the guest, which counts for nothing until the start is requested again.
 */
static void test_right_of_before(void)
{
	struct world *world = world_new(3);
	const Wire__Vm *vm;
	unsigned owner;

	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	for (int i = 0; i < 2000 && (vm = world_vm(world, "web1"))->phase !=
				    WIRE__VM__PHASE__STARTING; i++)
		world_tick(world);
	owner = vm->owner;
	world_stop_agent(world, owner);
	for (uint64_t until = world_now(world) + 500; world_now(world) < until;)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__STARTING);
	world_kill_node(world, owner);
	world_settle(world, 60000);
	CU_ASSERT_TRUE(world_runs(world, "web1") != 0);
	CU_ASSERT_TRUE(world_runs(world, "web1") != owner);
	world_split(world, 1u << (owner - 1));
	world_start_node(world, owner);
	world_settle(world, 5000);
	CU_ASSERT_FALSE(may_run(world, owner, "web1", true));
	world_split(world, 0);
	world_settle(world, 60000);
	CU_ASSERT_FALSE(may_run(world, owner, "web1", true));
	world_free(world);
}

/*
 * The source was handed over and the copy is gone; its node has reported that, but no other knows
 * yet. A guest that libvirt creates now is not covered by the old right.
 */
static void test_right_given_up(void)
{
	struct world *world = world_new(3);
	char uuid[40], why[300];
	const struct core *core;

	world_uuid("web1", uuid);
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_move(world, "web1", 2, WIRE__VM_MOVE__HOW__LIVE), "");
	CU_ASSERT_TRUE(world_until(world, "n1: web1 copies to n2"));
	core = world_core(world, 2);
	CU_ASSERT_EQUAL(core_may_run(core, uuid, RIGHT_INCOMING, why, sizeof(why)), 1);
	world_copy_ends(world, "web1", 1, WIRE__VM_REPORT__CAUSE__HANDED_OVER);
	world_copy_ends(world, "web1", 2, WIRE__VM_REPORT__CAUSE__INCOMING_LOST);
	while (core_may_run(core, uuid, RIGHT_INCOMING, why, sizeof(why)) && world_step(world))
		;
	CU_ASSERT_EQUAL(state_vm_named(core_state(core), "web1")->phase,
			WIRE__VM__PHASE__COPYING);
	world_free(world);
}

/* It was asked to start the guest, and its libvirt has not answered yet; by now that is over. */
static void test_asked_before(void)
{
	struct world *world = world_new(3);
	const Wire__Vm *vm;
	struct exec_slot *slot, was;
	struct local_vm *duty;
	unsigned owner;

	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_settle(world, 5000);
	owner = world_runs(world, "web1");
	CU_ASSERT_FATAL(owner != 0);
	vm = world_vm(world, "web1");
	duty = idmap_get(&world->machines[owner].core->executor->vms, vm->id);
	slot = &duty->slots[SLOT_MAIN];
	was = *slot;
	*slot = (struct exec_slot){ .id = 1, .kind = ASK_START, .generation = vm->generation };
	CU_ASSERT_FALSE(may_run(world, owner, "web1", true));
	*slot = was;
	world_free(world);
}

static void test_return_during_the_last_move(void)
{
	struct world *world = world_new(3);
	char uuid[40], why[300];
	struct local_vm *local;
	struct core *core;

	world_uuid("web1", uuid);
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_move(world, "web1", 2, WIRE__VM_MOVE__HOW__LIVE), "");
	CU_ASSERT_TRUE(world_until(world, "n1: web1 copies to n2"));
	core = world->machines[2].core;
	local = idmap_get(&core->executor->vms, world_vm(world, "web1")->id);
	local->slots[SLOT_MAIN] = (struct exec_slot){ .id = 1, .kind = ASK_MIGRATE };
	CU_ASSERT_EQUAL(core_may_run(core, uuid, RIGHT_INCOMING, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "is already being removed"));
	local->slots[SLOT_MAIN] = (struct exec_slot){ 0 };
	CU_ASSERT_EQUAL(core_may_run(core, uuid, RIGHT_INCOMING, why, sizeof(why)), 1);
	world_free(world);
}

UNIT_MAIN("clusterd/hook_socket", { "a guest that is managed=no", test_unmanaged },
	  { "a node that lags", test_lagging }, { "unchecked node", test_unchecked_node },
	  { "a right of before", test_right_of_before },
	  { "asked before", test_asked_before },
	  { "return during the last move", test_return_during_the_last_move },
	  { "a right that was given up", test_right_given_up })

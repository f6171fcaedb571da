/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the texts on record about a VM: sentences at level 1, messages from level 2 on. */
#include "messages/vm.h"

#include "clusterd/control/words.h"
#include "clusterd/core/state/feature.h"
#include "tests/trace/world.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"
#include "wire/json.h"

/* Its node dies, the next one cannot start it, and at the end it is migrated and stopped. */
static struct world *tell_story(uint32_t level)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;
	struct world *world = world_new(3);

	raise.level = level;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	world_ask(world, 1, &command);
	world_add_vm(world, "a", 512);
	world_settle(world, 2000);
	world_fail_starts(world, 2, "unfit: no SPICE");
	world_kill_node(world, 1);
	world_settle(world, 10000);
	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__OFF);
	return world;
}

/* The level does not matter to the reader. */
static void check_failure(const Wire__Event *event)
{
	json_t *json = wire_to_json(&event->base, true), *args;

	words_show(json);
	args = json_object_get(json, "args");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(json, "text")),
			       "not started on n2: unfit: no SPICE");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(json, "message")),
			       "vm.not-started");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(args, "node")), "n2");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(args, "why")), "unfit: no SPICE");
	json_decref(json);
}

static void test_story(void)
{
	for (uint32_t level = FEATURE_FIRST; level <= FEATURE_SECOND; level++) {
		struct world *world = tell_story(level);
		const struct state *state = core_state(world_core(world, 2));
		size_t said = 0, failures = 0;

		for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
			const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);
			struct message message;

			if (strcmp(event->subject, "vm a") != 0)
				continue;
			said++;
			CU_ASSERT_EQUAL(message_read(event->text, &message),
					level >= FEATURE_MESSAGES);
			if (!message_is(event->text, MSG_VM_NOT_STARTED))
				continue;
			failures++;
			check_failure(event);
		}
		CU_ASSERT(said >= 5);
		CU_ASSERT_EQUAL(failures, 1);
		world_free(world);
	}
}

UNIT_MAIN("clusterd/core/vm/messages", { "story", test_story })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests apply's rules for leases: which node may arm one, and what silence proves. */
#include "clusterd/core/fencing/self_fence.h"

#include "base/cleanup.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/unit.h"

#define WHAT(x) WIRE__SELF_FENCE_SET__WHAT__##x

static int set(struct fixture *fixture, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SettingSet setting = WIRE__SETTING_SET__INIT;

	setting.name = (char *)"fence.self";
	setting.value = (char *)value;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &setting;
	return fixture_apply(fixture, 1, 101, &command);
}

static const Wire__SelfFence *fence_of(const struct fixture *fixture, uint32_t node)
{
	return state_node(fixture->state, node)->self_fence;
}

static int step(struct fixture *fixture, uint32_t node, Wire__SelfFenceSet__What what,
		uint64_t session, uint32_t lease_ms)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SelfFenceSet body = WIRE__SELF_FENCE_SET__INIT;
	Wire__SelfFence told = WIRE__SELF_FENCE__INIT;

	told.lease_ms = lease_ms;
	told.watchdog_ms = lease_ms ? 5000 : 0;
	told.why = (char *)(lease_ms ? "" : "no watchdog");
	body.what = what;
	body.session = session;
	body.state = what == WHAT(ARM) ? &told : NULL;
	command.body_case = WIRE__COMMAND__BODY_SELF_FENCE_SET;
	command.self_fence_set = &body;
	return fixture_apply(fixture, node, 100 + node, &command);
}

static int silent(struct fixture *fixture, uint32_t voter, uint64_t boot_id, uint64_t session)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SelfFenceSilent body = WIRE__SELF_FENCE_SILENT__INIT;

	body.node = 2;
	body.session = session;
	command.body_case = WIRE__COMMAND__BODY_SELF_FENCE_SILENT;
	command.self_fence_silent = &body;
	return fixture_apply(fixture, voter, boot_id, &command);
}

/* Node 2, which has VM a, holds a lease; returns its session. */
static uint64_t arm(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(set(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(fence_of(fixture, 2));
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(ARM), fence_of(fixture, 2)->session, 9000), 0);
	return fence_of(fixture, 2)->session;
}

static void test_steps(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t session;

	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), STALE);
	session = arm(fixture);
	CU_ASSERT_EQUAL(fence_of(fixture, 2)->voters, 7);
	CU_ASSERT_EQUAL(fence_of(fixture, 2)->lease_ms, 9000);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), STALE);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(ARM), session, 9000), STALE);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(END), session - 1, 0), STALE);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(END), session, 0), 0);
	CU_ASSERT_PTR_NULL(fence_of(fixture, 2));
	/* A command in flight when the session ended arms no other session. */
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), 0);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(ARM), session, 9000), STALE);
	session = fence_of(fixture, 2)->session;
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(ARM), session, 1000000), STALE);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(ARM), session, 0), 0);
	CU_ASSERT(fixture_has_event(
		fixture, "cannot end its guests itself when it is cut off: no watchdog"));
	CU_ASSERT_EQUAL(fence_of(fixture, 2)->lease_ms, 0);
	fixture_free(fixture);
}

static void test_proof(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t session = arm(fixture);

	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), STALE); /* it is up */
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session - 1), STALE);
	CU_ASSERT_EQUAL(silent(fixture, 1, 99, session), STALE); /* from an older daemon */
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), 0);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), 0);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2)); /* one of three, however often it says so */
	CU_ASSERT_EQUAL(silent(fixture, 3, 103, session), 0);
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT(fixture_has_event(fixture, "has ended its guests, proven: a majority of the "
					     "voters has heard nothing of it for 25.8 s"));
	/* Its machine may be on, and write to volumes. */
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->proven, 0);
	CU_ASSERT_EQUAL(silent(fixture, 3, 103, session), STALE);
	fixture_report_node(fixture, 2, 102, "first boot");
	CU_ASSERT_PTR_NULL(fence_of(fixture, 2));
	fixture_free(fixture);
}

/* Without its session armed, nothing can be concluded from its silence. */
static void test_not_armed(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(set(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, fence_of(fixture, 2)->session), STALE);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(ARM), fence_of(fixture, 2)->session, 9000), STALE);
	fixture_free(fixture);
}

/* A voter that has booted may repeat the node's heartbeats again, and so prolong its lease. */
static void test_forgetful_voter(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t session = arm(fixture);

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), 0);
	fixture_report_node(fixture, 1, 201, "second boot");
	CU_ASSERT_EQUAL(silent(fixture, 3, 103, session), 0);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	/* A daemon that restarted on the same kernel has what it needs. */
	fixture_report_node(fixture, 3, 303, "first boot");
	CU_ASSERT_EQUAL(silent(fixture, 1, 201, session), 0);
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2));
	fixture_free(fixture);
}

/* A guest that is not managed is not ended, and is still there. */
static void test_unmanaged(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t session = arm(fixture);

	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), 0);
	CU_ASSERT_EQUAL(silent(fixture, 3, 103, session), 0);
	CU_ASSERT(fence_of(fixture, 2)->over);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	fixture_free(fixture);
}

/* It was not managed when the node was cut off, so that had no reason to end it. */
static void test_managed_since(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t session = arm(fixture);

	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), 0);
	CU_ASSERT_EQUAL(silent(fixture, 3, 103, session), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	fixture_look(fixture, 1);
	fixture_look(fixture, 3);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	fixture_free(fixture);
}

static void resume(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeResume body = WIRE__NODE_RESUME__INIT;

	body.name = (char *)"n2";
	command.body_case = WIRE__COMMAND__BODY_NODE_RESUME;
	command.node_resume = &body;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

/* Node 2 is cut off, and ends its guests; the others say so. */
static void lose_lease(struct fixture *fixture)
{
	uint64_t session = arm(fixture);

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(silent(fixture, 1, 101, session), 0);
	CU_ASSERT_EQUAL(silent(fixture, 3, 103, session), 0);
	fixture_report_node(fixture, 2, 102, "first boot");
}

/* It was back before they were sure, and says so itself; more than once, perhaps. */
static int begin_after(struct fixture *fixture, uint64_t lost)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SelfFenceSet body = WIRE__SELF_FENCE_SET__INIT;

	body.lost = lost;
	command.body_case = WIRE__COMMAND__BODY_SELF_FENCE_SET;
	command.self_fence_set = &body;
	return fixture_apply(fixture, 2, 102, &command);
}

/* A node that fences itself repeatedly must not go on doing so for ever. */
static void test_brake(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t session;

	lose_lease(fixture);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 1);
	session = arm(fixture);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	fixture_report_node(fixture, 2, 102, "first boot");
	CU_ASSERT_EQUAL(begin_after(fixture, session), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 2);
	CU_ASSERT_PTR_NULL(fence_of(fixture, 2));
	CU_ASSERT(fixture_has_event(fixture,
				    "has ended its guests itself 2 times in a row, and does "
				    "not for 2 h: see to its network, then clusterctl node "
				    "resume n2"));
	resume(fixture);
	CU_ASSERT_EQUAL(begin_after(fixture, session), 0);
	CU_ASSERT_PTR_NOT_NULL(fence_of(fixture, 2));
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 0);
	fixture_free(fixture);
}

/* As node resume does. */
static void test_placement(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet set = WIRE__NODE_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };

	lose_lease(fixture);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 1);
	change.key = (char *)"placement";
	change.value = (char *)"yes";
	set.name = (char *)"n2";
	set.n_changes = 1;
	set.changes = changes;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 0);
	fixture_free(fixture);
}

/* The whole network was away: all have ended their guests, and none is at fault. */
static void test_outages(void)
{
	struct fixture *fixture = fixture_new();

	for (int i = 0; i < 3; i++) {
		uint64_t session = arm(fixture);

		CU_ASSERT_EQUAL(step(fixture, 2, WHAT(END), session, 0), 0);
		CU_ASSERT_EQUAL(begin_after(fixture, session), 0);
		CU_ASSERT_PTR_NOT_NULL_FATAL(fence_of(fixture, 2));
		CU_ASSERT_EQUAL(step(fixture, 2, WHAT(END), fence_of(fixture, 2)->session, 0), 0);
	}
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 0);
	fixture_free(fixture);
}

/* Without an administrator's action it is tried again after a time. */
static void test_pause_ends(void)
{
	struct fixture *fixture = fixture_new();

	lose_lease(fixture);
	lose_lease(fixture);
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), 0);
	CU_ASSERT_PTR_NULL(fence_of(fixture, 2));
	fixture->passed_ms += SELF_FENCES_PAUSE_MS + 60000;
	fixture_report_node(fixture, 1, 101, "first boot");
	CU_ASSERT_EQUAL(step(fixture, 2, WHAT(BEGIN), 0, 0), 0);
	CU_ASSERT_PTR_NOT_NULL(fence_of(fixture, 2));
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 0);
	fixture_free(fixture);
}

/* An hour later it is another fault. */
static void test_no_row(void)
{
	struct fixture *fixture = fixture_new();

	lose_lease(fixture);
	fixture->passed_ms += SELF_FENCES_WITHIN_MS + 60000;
	fixture_report_node(fixture, 1, 101, "first boot");
	lose_lease(fixture);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->self_fences, 1);
	fixture_free(fixture);
}

UNIT_MAIN("clusterd/core/fencing/self_fence", { "steps", test_steps }, { "proof", test_proof },
	  { "not armed", test_not_armed }, { "forgetful voter", test_forgetful_voter },
	  { "unmanaged", test_unmanaged }, { "managed since", test_managed_since },
	  { "brake", test_brake }, { "no row", test_no_row },
	  { "outages", test_outages }, { "placement", test_placement },
	  { "pause ends", test_pause_ends })

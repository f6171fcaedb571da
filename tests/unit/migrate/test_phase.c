/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the state machine of a VM's phases. */
#include "migrate/phase.h"
#include "tests/unit/unit.h"

#define BIT(n) (UINT64_C(1) << ((n)-1))
#define BOTH (BIT(1) | BIT(2))

static void test_table(void)
{
	unsigned state;

	CU_ASSERT_PTR_NULL(sm_check_table(vm_phases, VM_PHASES, SM_BIT(VM_PHASE_OFF), &state));
}

/* Every phase, every node that may go, and what becomes of it. */
static void test_gone(void)
{
	static const struct {
		struct vm_phase_state op;
		uint32_t node;
		bool handed_over;
		enum vm_phase_gone gone;
		enum vm_phase phase;
		uint32_t owner;
	} cases[] = {
		{ { VM_PHASE_OFF, 0, 0, 0, BIT(1) },
		  1,
		  false,
		  VM_PHASE_GONE_NOTHING,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_STARTING, 1, 0, 1, BIT(1) },
		  1,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_STARTING, 1, 0, 1, BIT(1) },
		  2,
		  false,
		  VM_PHASE_GONE_NOTHING,
		  VM_PHASE_STARTING,
		  1 },
		{ { VM_PHASE_RUN, 1, 0, 0, BIT(1) },
		  1,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_RUN, 1, 0, 0, BOTH },
		  2,
		  false,
		  VM_PHASE_GONE_NOTHING,
		  VM_PHASE_RUN,
		  1 },
		{ { VM_PHASE_STOPPING, 1, 0, 0, BIT(1) },
		  1,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_COPYING, 1, 1, 2, BOTH },
		  1,
		  true,
		  VM_PHASE_GONE_WAIT,
		  VM_PHASE_COPYING,
		  0 },
		{ { VM_PHASE_COPYING, 1, 1, 2, BOTH },
		  1,
		  false,
		  VM_PHASE_GONE_GIVE_UP,
		  VM_PHASE_ABORTING,
		  0 },
		{ { VM_PHASE_COPYING, 1, 1, 2, BOTH },
		  2,
		  false,
		  VM_PHASE_GONE_BACK,
		  VM_PHASE_RUN,
		  1 },
		{ { VM_PHASE_COPYING, 0, 1, 2, BIT(2) },
		  2,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_GO, 2, 1, 2, BOTH },
		  1,
		  true,
		  VM_PHASE_GONE_GO_ON,
		  VM_PHASE_RESUMING,
		  2 },
		{ { VM_PHASE_GO, 2, 1, 2, BOTH },
		  1,
		  false,
		  VM_PHASE_GONE_GIVE_UP,
		  VM_PHASE_ABORTING,
		  0 },
		{ { VM_PHASE_GO, 2, 1, 2, BOTH }, 2, false, VM_PHASE_GONE_BACK, VM_PHASE_RUN, 1 },
		{ { VM_PHASE_RESUMING, 2, 1, 2, BIT(2) },
		  2,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_ABORTING, 1, 1, 2, BOTH },
		  2,
		  false,
		  VM_PHASE_GONE_BACK,
		  VM_PHASE_RUN,
		  1 },
		{ { VM_PHASE_ABORTING, 1, 1, 2, BOTH },
		  1,
		  false,
		  VM_PHASE_GONE_GIVE_UP,
		  VM_PHASE_ABORTING,
		  0 },
		/* It was to stay, and the copy is being destroyed: the report comes too late. */
		{ { VM_PHASE_ABORTING, 1, 1, 2, BOTH },
		  1,
		  true,
		  VM_PHASE_GONE_GIVE_UP,
		  VM_PHASE_ABORTING,
		  0 },
		{ { VM_PHASE_ABORTING, 0, 1, 2, BIT(2) },
		  2,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_SAVING, 1, 1, 2, BIT(1) },
		  1,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_RESTORING, 2, 0, 2, BIT(2) },
		  2,
		  false,
		  VM_PHASE_GONE_IMAGE,
		  VM_PHASE_SAVED,
		  0 },
		{ { VM_PHASE_CONSUMED, 2, 0, 2, BIT(2) },
		  2,
		  false,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_GO, 2, 1, 2, BOTH }, 3, false, VM_PHASE_GONE_NOTHING, VM_PHASE_GO, 2 },
		/* Only the source can hand over. */
		{ { VM_PHASE_RUN, 1, 0, 0, BIT(1) },
		  1,
		  true,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
		{ { VM_PHASE_GO, 2, 1, 2, BOTH }, 2, true, VM_PHASE_GONE_BACK, VM_PHASE_RUN, 1 },
		{ { VM_PHASE_SAVING, 1, 1, 2, BIT(1) },
		  1,
		  true,
		  VM_PHASE_GONE_STOPPED,
		  VM_PHASE_OFF,
		  0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct vm_phase_state op = cases[i].op;

		CU_ASSERT_PTR_NULL(vm_phase_broken(&op));
		CU_ASSERT_EQUAL(vm_phase_node_gone(&op, cases[i].node, cases[i].handed_over),
				cases[i].gone);
		CU_ASSERT_EQUAL(op.phase, cases[i].phase);
		CU_ASSERT_EQUAL(op.owner, cases[i].owner);
		CU_ASSERT_EQUAL(op.maybe & BIT(cases[i].node), 0);
		CU_ASSERT_PTR_NULL(vm_phase_broken(&op));
	}
}

/* Each record of three nodes that the machine allows. */
static size_t each_allowed(void (*check)(const struct vm_phase_state *op))
{
	size_t n = 0;

	for (unsigned i = 0; i < VM_PHASES * 4 * 4 * 4 * 8; i++) {
		struct vm_phase_state op = { (enum vm_phase)(i / 512), i % 4, i / 4 % 4, i / 16 % 4,
					     i / 64 % 8 };

		if (vm_phase_broken(&op))
			continue;
		check(&op);
		n++;
	}
	return n;
}

static void go_and_turn_up(const struct vm_phase_state *op)
{
	for (uint32_t node = 1; node <= 3; node++)
		for (int handed_over = 0; handed_over < 2; handed_over++) {
			struct vm_phase_state gone = *op, found = *op;
			bool back;

			vm_phase_node_gone(&gone, node, handed_over);
			CU_ASSERT_PTR_NULL(vm_phase_broken(&gone));
			CU_ASSERT_EQUAL(gone.maybe, op->maybe & ~BIT(node));
			back = vm_phase_node_found(&found, node);
			CU_ASSERT_PTR_NULL(vm_phase_broken(&found));
			CU_ASSERT_EQUAL(found.maybe, op->maybe | BIT(node));
			CU_ASSERT_EQUAL(found.phase, back ? VM_PHASE_OFF : op->phase);
			CU_ASSERT_EQUAL(found.owner, back ? 0 : op->owner);
			/* A node that holds it by the record is no news. */
			CU_ASSERT_FALSE(back && (op->maybe & BIT(node)));
		}
}

static void test_each(void)
{
	CU_ASSERT(each_allowed(go_and_turn_up) > 1000);
}

/* A forbidden transition changes nothing. */
static void test_try(void)
{
	struct vm_phase_state op = { VM_PHASE_OFF, 0, 0, 0, 0 };

	CU_ASSERT_STRING_EQUAL(vm_phase_try(&op, VM_PHASE_GO), "no such change of phase");
	CU_ASSERT_STRING_EQUAL(vm_phase_try(&op, VM_PHASE_STARTING),
			       "the owner is one of those who may hold it");
	CU_ASSERT_EQUAL(op.phase, VM_PHASE_OFF);
	op.owner = 1;
	op.maybe = BIT(1);
	CU_ASSERT_PTR_NULL(vm_phase_try(&op, VM_PHASE_STARTING));
	CU_ASSERT_EQUAL(op.phase, VM_PHASE_STARTING);
}

/* No node runs it while the right changes hands. */
static void test_runner(void)
{
	CU_ASSERT_EQUAL(vm_phase_runner(&(struct vm_phase_state){ VM_PHASE_COPYING, 1, 1, 2,
								  BIT(1) | BIT(2) }),
			1);
	CU_ASSERT_EQUAL(
		vm_phase_runner(&(struct vm_phase_state){ VM_PHASE_GO, 2, 1, 2, BIT(1) | BIT(2) }),
		0);
	CU_ASSERT_EQUAL(
		vm_phase_runner(&(struct vm_phase_state){ VM_PHASE_RESUMING, 2, 1, 2, BIT(2) }), 2);
	CU_ASSERT_EQUAL(vm_phase_runner(&(struct vm_phase_state){ VM_PHASE_SAVED, 0, 1, 2, 0 }), 0);
	CU_ASSERT_EQUAL(
		vm_phase_runner(&(struct vm_phase_state){ VM_PHASE_RESTORING, 2, 0, 2, BIT(2) }),
		0);
}

static void forbidden(void *context)
{
	struct vm_phase_state op = { VM_PHASE_SAVED, 0, 1, 2, 0 };

	(void)context;
	op.owner = 2;
	op.maybe = BIT(2);
	vm_phase_move(&op, VM_PHASE_CONSUMED); /* an unrestored image cannot be consumed */
}

static void unowned(void *context)
{
	struct vm_phase_state op = { VM_PHASE_OFF, 0, 0, 0, 0 };

	(void)context;
	vm_phase_move(&op, VM_PHASE_STARTING); /* without an owner */
}

static void test_asserts(void)
{
	CU_ASSERT(unit_aborts(forbidden, NULL));
	CU_ASSERT(unit_aborts(unowned, NULL));
}

UNIT_MAIN("migrate/phase", { "table", test_table }, { "gone", test_gone }, { "each", test_each },
	  { "try", test_try }, { "runner", test_runner }, { "asserts", test_asserts })

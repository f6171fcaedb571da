/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that only commits change records, in their order. */
#include "clusterd/core/state/apply_edit.h"

#include "clusterd/core/state/apply_context.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/unit.h"

static struct apply begin(struct fixture *fixture, struct update *update)
{
	static const Wire__Command command = WIRE__COMMAND__INIT;

	update_init(update);
	state_begin(fixture->state);
	return (struct apply){ .state = fixture->state, .update = update, .command = &command };
}

static void end(struct fixture *fixture, struct apply *apply)
{
	apply_edits_free(apply);
	state_end(fixture->state, false);
	update_reset(apply->update);
	fixture_free(fixture);
}

static void test_commit(void)
{
	struct fixture *fixture = fixture_new();
	struct update update;
	struct apply apply = begin(fixture, &update);
	Wire__Node *first = apply_edit_node(&apply, 1), *second = apply_edit_node(&apply, 2);
	uint64_t digest = state_digest(fixture->state);

	first->drained = second->drained = true;
	CU_ASSERT_EQUAL(state_digest(fixture->state), digest);
	apply_commit(&apply, second);
	apply_commit(&apply, first);
	CU_ASSERT(state_node(fixture->state, 1)->drained && state_node(fixture->state, 2)->drained);
	CU_ASSERT_EQUAL(update.persists_n, 2);
	CU_ASSERT_EQUAL(update.persists[0].id, 2);
	CU_ASSERT_EQUAL(update.persists[1].id, 1);
	CU_ASSERT_STRING_EQUAL(first->name, "n1");
	end(fixture, &apply);
}

static void test_no_commit(void)
{
	struct fixture *fixture = fixture_new();
	struct update update;
	struct apply apply = begin(fixture, &update);

	apply_edit_node(&apply, 1)->drained = true;
	CU_ASSERT(!apply_edit_node(&apply, 1)->drained);
	CU_ASSERT_EQUAL(update.persists_n, 0);
	end(fixture, &apply);
}

static void test_none(void)
{
	struct fixture *fixture = fixture_new();
	struct update update;
	struct apply apply = begin(fixture, &update);

	CU_ASSERT_PTR_NULL(apply_edit_node(&apply, 9));
	CU_ASSERT_EQUAL(apply.code, WIRE__VERDICT__CODE__OK);
	CU_ASSERT_PTR_NULL(apply_edit_vm_named(&apply, "nobody"));
	CU_ASSERT_EQUAL(apply.code, WIRE__VERDICT__CODE__NO_SUCH);
	end(fixture, &apply);
}

static void test_broken_vm(void)
{
	struct fixture *fixture = fixture_new();
	struct update update;
	struct apply apply = begin(fixture, &update);
	Wire__Vm *vm = apply_edit_vm(&apply, fixture_vm(fixture)->id);

	vm->owner = 0;
	apply_commit(&apply, vm);
	CU_ASSERT(apply.broken[0] != '\0');
	CU_ASSERT_EQUAL(fixture_vm(fixture)->owner, 2);
	CU_ASSERT_EQUAL(update.persists_n, 0);
	end(fixture, &apply);
}

UNIT_MAIN("clusterd/core/state/apply_edit", { "commit", test_commit },
	  { "no commit", test_no_commit }, { "no such record", test_none },
	  { "a VM that breaks its invariant", test_broken_vm })

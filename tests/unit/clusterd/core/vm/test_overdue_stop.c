/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the mark of a Windows at both feature levels. */
#include "clusterd/core/vm/overdue_stop.h"

#include "clusterd/core/state/feature.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

static void test_mark(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "dc", 512);
	world_set(world, "dc", "os", "windows");
	CU_ASSERT(said_has(world_verdict(world)->text, SAID(MSG_VM_NO_SUCH_SETTING)));
	CU_ASSERT_FALSE(world_vm(world, "dc")->is_windows);
	world_raise_level(world, FEATURE_WINDOWS);
	CU_ASSERT_STRING_EQUAL(world_set(world, "dc", "os", "windows"), "");
	CU_ASSERT_TRUE(world_vm(world, "dc")->is_windows);
	CU_ASSERT_STRING_EQUAL(world_set(world, "dc", "os", "other"), "");
	CU_ASSERT_FALSE(world_vm(world, "dc")->is_windows);
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/overdue_stop", { "mark", test_mark })

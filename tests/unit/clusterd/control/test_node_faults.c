/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the warning of a drain that would cost the quorum. */
#include "clusterd/control/node_faults.h"

#include <stdlib.h>

#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

static bool warns(const struct core *core, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;
	char *warning;
	bool does;

	drain.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	warning = node_faults_warning_of(core_state(core), &command);
	does = warning != NULL;
	free(warning);
	return does;
}

static void test_drain_costs_quorum(void)
{
	struct core *core = control_fixture_core(0, 10);

	for (uint32_t id = 1; id <= 4; id++)
		control_fixture_host(core, id, WIRE__NODE__STATE__UP, false);
	control_fixture_voters(core, 3);
	CU_ASSERT_FALSE(warns(core, "n1"));
	control_fixture_host(core, 2, WIRE__NODE__STATE__UP, true);
	CU_ASSERT_TRUE(warns(core, "n1"));
	CU_ASSERT_FALSE(warns(core, "n2"));
	control_fixture_host(core, 2, WIRE__NODE__STATE__OFF, false);
	CU_ASSERT_TRUE(warns(core, "n1"));
	CU_ASSERT_FALSE(warns(core, "n4"));
	CU_ASSERT_FALSE(warns(core, "unknown"));
	control_fixture_voters(core, 1);
	CU_ASSERT_FALSE(warns(core, "n1"));
	core_free(core);
}

UNIT_MAIN("clusterd/control/node_faults", { "a drain costs the quorum", test_drain_costs_quorum })

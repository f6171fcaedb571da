/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the progress that operators see of a drain. */
#include "clusterd/control/drain_progress.h"
#include "tests/unit/said.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

enum { GIB = 1024 };
#define SPEED (UINT64_C(64) << 20)

/* n1 is emptied; memory goes from there to n2 with 64 MiB a second, and never went to n3. */
static void load_drained(struct core *core, bool shutdown)
{
	Wire__LinkSpeed link = WIRE__LINK_SPEED__INIT, *links[] = { &link };
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Drain drain = WIRE__DRAIN__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	link.node = 2;
	link.bytes_s = SPEED;
	drain.vms = 5;
	drain.shutdown = shutdown;
	facts.agent_ok = true;
	node.id = 1;
	node.name = (char *)"n1";
	node.state = WIRE__NODE__STATE__UP;
	node.drained = true;
	node.drain = &drain;
	node.facts = &facts;
	node.links = links;
	node.n_links = 1;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 1, &node.base);
}

/* One on n1 with so much memory, that waits to go there live; 0: nowhere yet. */
static void load_vm(struct core *core, uint64_t id, uint64_t memory_mib, uint32_t to,
		    Wire__Vm__Drain method)
{
	Wire__Holder holder = WIRE__HOLDER__INIT, *maybe[] = { &holder };
	Wire__Vm__Queued queued = WIRE__VM__QUEUED__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char name[] = "vmX";

	name[2] = (char)('0' + id % 10);
	holder.node = 1;
	queued.to = to;
	essence.memory_mib = memory_mib;
	vm.id = id;
	vm.name = name;
	vm.essence = &essence;
	vm.owner = 1;
	vm.maybe = maybe;
	vm.n_maybe = 1;
	vm.phase = WIRE__VM__PHASE__RUN;
	vm.queued = to ? &queued : NULL;
	vm.drain = method;
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, id, &vm.base);
}

static void test_progress(void)
{
	static const struct {
		uint32_t to;
		Wire__Vm__Drain method;
		uint64_t left, ms;
		bool partly, shutdown;
		const char *text;
	} cases[] = {
		{ 2, WIRE__VM__DRAIN__LIVE, 2, 70000, false, false,
		  "2 of 5 VMs have yet to leave it, which takes about 1 min 10 s" },
		/* Nothing is known of that way, or of what is yet to be sent. */
		{ 3, WIRE__VM__DRAIN__LIVE, 2, 34000, true, false,
		  "2 of 5 VMs have yet to leave it, which takes more than about 34 s" },
		{ 0, WIRE__VM__DRAIN__STOP, 2, 34000, true, false,
		  "2 of 5 VMs have yet to leave it, which takes more than about 34 s" },
		{ 0, WIRE__VM__DRAIN__LEAVE, 1, 34000, false, false,
		  "1 of 5 VMs has yet to leave it, which takes about 34 s" },
		{ 0, WIRE__VM__DRAIN__LEAVE, 2, 34000, true, true,
		  "2 of 5 VMs have yet to leave it, which takes more than about 34 s" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct core *core = control_fixture_core(0, 0);
		struct view_source source = control_fixture_source(core);
		struct drain_progress course = { 0 };
		char why[JUDGE_WHY_SIZE];

		load_drained(core, cases[i].shutdown);
		load_vm(core, 201, 2 * GIB, 2, WIRE__VM__DRAIN__LIVE);
		load_vm(core, 202, 2 * GIB, cases[i].to, cases[i].method);
		CU_ASSERT(drain_progress(&source, state_node(source.state, 1), &course));
		CU_ASSERT(course.vms == 5 && course.left == cases[i].left);
		CU_ASSERT_EQUAL(course.ms, cases[i].ms);
		CU_ASSERT_EQUAL(course.partly, cases[i].partly);
		derived_node_why(&source, state_node(source.state, 1), why, sizeof(why));
		CU_ASSERT_STRING_EQUAL(said_words(why), cases[i].text);
		CU_ASSERT_FALSE(drain_progress(&source, state_node(source.state, 2), &course));
		core_free(core);
	}
}

/* No figure is better than one that is made up. */
static void test_nothing_known(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	char why[JUDGE_WHY_SIZE];

	load_drained(core, false);
	load_vm(core, 201, 2 * GIB, 3, WIRE__VM__DRAIN__LIVE);
	derived_node_why(&source, state_node(source.state, 1), why, sizeof(why));
	CU_ASSERT_STRING_EQUAL(said_words(why), "1 of 5 VMs has yet to leave it");
	/* A bandwidth limit gives the highest possible speed. */
	control_fixture_setting(core, "migration.bandwidth_mib_s", "32");
	derived_node_why(&source, state_node(source.state, 1), why, sizeof(why));
	CU_ASSERT_STRING_EQUAL(said_words(why),
			       "1 of 5 VMs has yet to leave it, which takes about 1 min 10 s");
	core_free(core);
}

UNIT_MAIN("clusterd/control/drain_progress", { "progress", test_progress },
	  { "nothing_known", test_nothing_known })

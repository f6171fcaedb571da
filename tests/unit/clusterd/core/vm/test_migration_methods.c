/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which methods the default settings allow, and which switchover is expected. */
#include "clusterd/core/vm/migration_methods.h"

#include "clusterd/core/vm/migration_network.h"
#include "messages/vm.h"
#include "tests/unit/unit.h"

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

static void put_node(struct state *state, uint32_t id, const char *qemu, Wire__Drain *drain)
{
	Wire__NetAddress address = WIRE__NET_ADDRESS__INIT, *addresses = &address;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	node.address = address.address = (char *)"192.0.2.1";
	address.mbit = 25000;
	facts.addresses = &addresses;
	facts.n_addresses = 1;
	facts.qemu_version = (char *)qemu;
	facts.tls_channel_mbit = id == 1 ? 3200 : 4000;
	node.id = id;
	node.facts = &facts;
	node.drain = drain;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

static Wire__DomMigrate allowed(const char *from, const char *to, Wire__Carry *carry,
				Wire__Drain *drain)
{
	Wire__DomMigrate migrate = WIRE__DOM_MIGRATE__INIT;
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	struct state *state = state_new();

	cluster.id = 1;
	cluster.feature_level = 2;
	put(state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	put_node(state, 1, from, drain);
	put_node(state, 2, to, NULL);
	essence.memory_mib = 4096;
	vm.essence = &essence;
	vm.owner = 1;
	migrate.carry = carry;
	migration_methods_allow(state, &vm, 2, &migrate);
	state_free(state);
	return migrate;
}

static void test_multifd(void)
{
	Wire__Carry carry = WIRE__CARRY__INIT;

	CU_ASSERT_EQUAL(allowed("10.0.2", "10.1.0", NULL, NULL).link_mbit, 25000);
	CU_ASSERT_EQUAL(allowed("7.2.19", "10.0.2", NULL, NULL).link_mbit, 0);
	CU_ASSERT_EQUAL(allowed("10.0.2", "7.2.19", NULL, NULL).link_mbit, 0);
	CU_ASSERT_EQUAL(allowed("10.0.2", "", NULL, NULL).link_mbit, 0);
	CU_ASSERT_EQUAL(allowed("10.0.2", "10.0.2", &carry, NULL).link_mbit, 0);
}

/* The slower node counts, and one channel does not fill the link. */
static void test_expected_speed(void)
{
	CU_ASSERT_EQUAL(allowed("10.0.2", "10.0.2", NULL, NULL).channel_mbit, 3200);
	CU_ASSERT_EQUAL(allowed("10.0.2", "10.0.2", NULL, NULL).expected_speed,
			UINT64_C(2500) << 20);
	CU_ASSERT_EQUAL(allowed("10.0.2", "7.2.19", NULL, NULL).expected_speed, 400000000);
}

static void test_xbzrle(void)
{
	Wire__Drain drain = WIRE__DRAIN__INIT;
	Wire__Carry carry = WIRE__CARRY__INIT;

	CU_ASSERT_EQUAL(allowed("7.2.19", "7.2.19", &carry, NULL).cache_mib, 0);
	CU_ASSERT_EQUAL(allowed("7.2.19", "7.2.19", NULL, &drain).cache_mib, 1024);
	drain.until_ms = 1;
	CU_ASSERT_EQUAL(allowed("7.2.19", "7.2.19", NULL, &drain).cache_mib, 0);
}

static void test_slowdown(void)
{
	Wire__Operation op = WIRE__OPERATION__INIT;
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	struct state *state = state_new();

	CU_ASSERT_EQUAL(allowed("7.2.19", "7.2.19", NULL, NULL).max_slowdown, 0);
	cluster.id = 1;
	cluster.feature_level = 4;
	put(state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	CU_ASSERT_EQUAL(migration_methods_slowdown(state, &vm), 90);
	vm.max_slowdown = (char *)"0%";
	CU_ASSERT_EQUAL(migration_methods_slowdown(state, &vm), 0);
	vm.max_slowdown = (char *)"99%";
	vm.quick_if_needed = true;
	CU_ASSERT_EQUAL(migration_methods_slowdown(state, &vm), 0);
	vm.quick_if_needed = false;
	vm.op = op.id = 7;
	op.kind = WIRE__OPERATION__KIND__LIVE;
	op.cause = WIRE__VM_MOVE__CAUSE__DRAIN;
	put(state, WIRE__TABLE__TABLE_OPERATION, op.id, &op.base);
	CU_ASSERT_EQUAL(migration_methods_slowdown(state, &vm), 99);
	op.cause = WIRE__VM_MOVE__CAUSE__LOAD;
	put(state, WIRE__TABLE__TABLE_OPERATION, op.id, &op.base);
	CU_ASSERT_EQUAL(migration_methods_slowdown(state, &vm), 0);
	state_free(state);
}

static void test_live_save(void)
{
	Wire__Drain drain = WIRE__DRAIN__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	struct state *state = state_new();

	vm.owner = 1;
	put_node(state, 1, "", &drain);
	CU_ASSERT(migration_methods_save_live(state, &vm));
	vm.quick_if_needed = true;
	CU_ASSERT_FALSE(migration_methods_save_live(state, &vm));
	vm.quick_if_needed = false;
	drain.until_ms = 1;
	put_node(state, 1, "", &drain);
	CU_ASSERT_FALSE(migration_methods_save_live(state, &vm));
	state_free(state);
}

/* Records a migration that paused its guest at 1000 ms, and returns the forecast after it. */
static uint32_t switch_after(struct state *state, uint64_t ready_ms, uint64_t ended_ms)
{
	Wire__Mark mark = WIRE__MARK__INIT, *marks = &mark;
	Wire__Progress course = WIRE__PROGRESS__INIT;
	Wire__Operation op = WIRE__OPERATION__INIT;

	course.paused_ms = 1000;
	mark.what = (char *)MSG_VM_MARK_READY;
	mark.at_ms = ready_ms;
	op.id = state_count(state, WIRE__TABLE__TABLE_OPERATION) + 1;
	op.kind = WIRE__OPERATION__KIND__LIVE;
	op.outcome = WIRE__OPERATION__OUTCOME__DONE;
	op.course = &course;
	op.marks = &marks;
	op.n_marks = 1;
	op.ended_ms = ended_ms;
	put(state, WIRE__TABLE__TABLE_OPERATION, op.id, &op.base);
	return network_switch_ms(state);
}

static void test_switchover(void)
{
	struct state *state = state_new();

	CU_ASSERT_EQUAL(switch_after(state, 900, 1100), 0);
	CU_ASSERT_EQUAL(switch_after(state, 1100, 31000), 0);
	CU_ASSERT_EQUAL(switch_after(state, 6000, 6100), 300);
	for (int i = 0; i < 6; i++)
		CU_ASSERT_EQUAL(switch_after(state, 1100, 1400), 400);
	CU_ASSERT_EQUAL(switch_after(state, 1040, 1080), 400);
	CU_ASSERT_EQUAL(switch_after(state, 1040, 1090), 400);
	CU_ASSERT_EQUAL(switch_after(state, 1040, 1070), 90);
	state_free(state);
}

UNIT_MAIN("clusterd/core/vm/migration_methods", { "multifd", test_multifd },
	  { "expected speed", test_expected_speed },
	  { "xbzrle", test_xbzrle }, { "slowdown", test_slowdown },
	  { "live save", test_live_save },
	  { "switchover", test_switchover })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests balancing of nodes that stay too busy: what is recommended, moved, or left. */
#include <string.h>

#include "clusterd/core/balance/balance.h"
#include "clusterd/core/trouble/guest_state.h"
#include "messages/cluster.h"
#include "messages/load.h"
#include "messages/vm.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { CPUS = 8, MINUTE_MS = 60000 };

/* A VM's load, in thousandths of a processor, and how long it waits, wherever it is. */
struct work {
	const char *vm;
	uint32_t cpu, wait;
	uint64_t resident_mib;		/* 0: 512 */
	uint32_t io_wait;
};

static void tell(struct world *world, unsigned node, const struct work *works, size_t n)
{
	Wire__Load load = WIRE__LOAD__INIT;
	Wire__GuestLoad guests[8], *list[8];

	load.cpus = CPUS;
	load.guests = list;
	load.free_mib = 1000;
	for (size_t i = 0; i < n; i++) {
		if (world_runs(world, works[i].vm) != node)
			continue;
		guests[load.n_guests] = (Wire__GuestLoad)WIRE__GUEST_LOAD__INIT;
		list[load.n_guests] = &guests[load.n_guests];
		guests[load.n_guests].vm = world_vm(world, works[i].vm)->id;
		guests[load.n_guests].cpu = guests[load.n_guests].peak = works[i].cpu;
		guests[load.n_guests].resident_mib =
			works[i].resident_mib ? works[i].resident_mib : 512;
		guests[load.n_guests].io_wait = works[i].io_wait;
		guests[load.n_guests++].wait = works[i].wait;
		load.cpu += works[i].cpu;
	}
	load.peak = load.cpu;
	world_load(world, node, &load);
}

static void pass(struct world *world, unsigned minutes, const struct work *works, size_t n)
{
	for (unsigned m = 0; m < minutes; m++) {
		for (unsigned node = 1; node <= 3; node++)
			tell(world, node, works, n);
		world_settle(world, MINUTE_MS);
	}
}

static void setting(struct world *world, const char *name, const char *value)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command->setting_set = wire_new(&wire__setting_set__descriptor);
	wire_set(&command->setting_set->name, name);
	wire_set(&command->setting_set->value, value);
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, command), "");
	command->who = (char *)protobuf_c_empty_string;
	wire_free(command);
}

/* a and d on n1, b and e on n2, c on n3. */
static struct world *world_with_five(void)
{
	static const char *const names[] = { "a", "b", "c", "d", "e" };
	struct world *world = world_new(3);

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		world_add_vm(world, names[i], 512);
		world_settle(world, 3000);
		CU_ASSERT_EQUAL(world_runs(world, names[i]), i % 3 + 1);
	}
	return world;
}

static const struct work busy[] = { { "a", 4500, 0 }, { "d", 3000, 0 }, { "b", 500, 0 },
				    { "c", 1000, 0 } };

static const struct work calm[] = { { "a", 500, 0 }, { "d", 500, 0 }, { "b", 500, 0 },
				    { "e", 500, 0 }, { "c", 500, 0 } };

static void test_recommended(void)
{
	struct world *world = world_with_five();

	pass(world, 5, calm, ARRAY_SIZE(calm));
	/* Not for a spike of ten minutes. */
	pass(world, 10, busy, ARRAY_SIZE(busy));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_ADVICE), 0);
	pass(world, 12, busy, ARRAY_SIZE(busy));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_ADVICE, "vm=d", "node=n2", "more=", "why",
				     MSG_BALANCE_BUSY, "node=n1", "percent=93", "duration=15 min",
				     "without=56"),
			1);
	/* Once is enough. */
	pass(world, 60, busy, ARRAY_SIZE(busy));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_ADVICE), 1);
	CU_ASSERT(world_has(world, "d", 1));
	world_free(world);
}

static void test_moved(void)
{
	static const struct work back[] = { { "a", 100, 0 }, { "d", 4500, 0 }, { "b", 2500, 0 },
					    { "c", 6000, 0 } };
	struct world *world = world_with_five();

	setting(world, "balance.mode", "automatic");
	pass(world, 22, busy, ARRAY_SIZE(busy));
	CU_ASSERT(world_has(world, "d", 2));
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(world_vm(world, "d")->relieved->left, 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_MIGRATES_LIVE, "from=n1", "to=n2", "by",
				     MSG_VM_BALANCE, "why", MSG_BALANCE_BUSY, "node=n1",
				     "percent=93"),
			1);
	/* Now n2 is too busy. It stays for an hour, and does not go back. */
	pass(world, 30, back, ARRAY_SIZE(back));
	CU_ASSERT(world_has(world, "d", 2));
	CU_ASSERT_EQUAL(world_events_any(world, 2, MSG_VM_MIGRATES_LIVE, "by", MSG_VM_BALANCE,
					 MSG_VM_MIGRATES_QUICK, "by", MSG_VM_BALANCE),
			2);
	CU_ASSERT(world_has(world, "b", 1));
	world_free(world);
}

/* The leader does not wait for its next round, wherever in the minute the overload begins. */
static void test_severe(void)
{
	static const struct work full[] = { { "a", 4000, 300 }, { "d", 4000, 300 } };

	for (unsigned phase = 0; phase < 6; phase += 2) {
		struct world *world = world_with_five();

		setting(world, "balance.mode", "automatic");
		pass(world, 6, calm, ARRAY_SIZE(calm));
		for (unsigned i = 0; i < phase + 4; i++) {
			CU_ASSERT(world_has(world, "a", 1) && world_has(world, "d", 1));
			tell(world, 1, i <= phase ? calm : full, 2);
			world_settle(world, 10000);
		}
		CU_ASSERT(world_has(world, "a", 1) != world_has(world, "d", 1));
		world_free(world);
	}
}

static void test_left_alone(void)
{
	struct world *world = world_with_five();

	setting(world, "balance.mode", "automatic");
	CU_ASSERT_STRING_EQUAL(world_set(world, "d", "balance", "no"), "");
	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "balance", "no"), "");
	pass(world, 25, busy, ARRAY_SIZE(busy));
	CU_ASSERT(world_has(world, "d", 1) && world_has(world, "a", 1));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "d", "balance", "perhaps"), "balance"));
	CU_ASSERT_STRING_EQUAL(world_set(world, "d", "balance", "yes"), "");
	setting(world, "balance.moves_per_hour", "0");
	pass(world, 5, busy, ARRAY_SIZE(busy));
	CU_ASSERT(world_has(world, "d", 1));
	setting(world, "balance.moves_per_hour", "1");
	setting(world, "balance.mode", "off");
	pass(world, 5, busy, ARRAY_SIZE(busy));
	CU_ASSERT(world_has(world, "d", 1));
	setting(world, "balance.mode", "automatic");
	pass(world, 5, busy, ARRAY_SIZE(busy));
	CU_ASSERT(world_has(world, "d", 2));
	world_free(world);
}

/* Its load is still in the averages. */
static void test_crashed_stays(void)
{
	struct world *world = world_with_five();
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainNews domain = WIRE__DOMAIN_NEWS__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	pass(world, 5, calm, ARRAY_SIZE(calm));
	pass(world, 10, busy, ARRAY_SIZE(busy));
	ref.vm = world_vm(world, "d")->id;
	ref.uuid = world_vm(world, "d")->uuid;
	domain.domain = &ref;
	domain.state = WIRE__DOMAIN_NEWS__STATE__PAUSED;
	domain.reason = (char *)GUEST_CRASHED;
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &domain;
	world_news(world, 1, &news);
	pass(world, 12, busy, ARRAY_SIZE(busy));
	CU_ASSERT(guest_state_is(world_vm(world, "d"), GUEST_CRASHED));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_ADVICE, "vm=d"), 0);
	world_free(world);
}

/* Its node is not overloaded, but its VMs get in each other's way. */
static void test_waits(void)
{
	static const struct work waits[] = { { "a", 3500, 200 }, { "d", 1000, 400 },
					     { "b", 500, 0 }, { "c", 1000, 0 } };
	struct world *world = world_with_five();

	setting(world, "balance.mode", "automatic");
	pass(world, 22, waits, ARRAY_SIZE(waits));
	CU_ASSERT(world_has(world, "d", 2));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_BALANCE_WAITED, "node=n1", "percent=40",
				     "duration=15 min"),
			1);
	world_free(world);
}

static void test_slow_disk_hides_nothing(void)
{
	struct work works[] = { { "a", 100, .io_wait = 900 }, { "d", 100, 0 } };
	struct world *world = world_with_five();

	pass(world, 22, works, ARRAY_SIZE(works));
	works[1].wait = 600;
	pass(world, 22, works, ARRAY_SIZE(works));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_LOAD_SLOW_STORAGE), 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_LOAD_OWN_CPU), 1);
	world_free(world);
}

/* The next leader has all load reports that the last one had. */
static void test_next_leader(void)
{
	static const struct work works[] = { { "b", 4500, 0 }, { "e", 3000, 0 }, { "c", 500, 0 } };
	struct world *world = world_with_five();

	setting(world, "balance.mode", "automatic");
	pass(world, 5, calm, ARRAY_SIZE(calm));
	pass(world, 14, works, ARRAY_SIZE(works));
	CU_ASSERT(world_has(world, "e", 2));
	world_stop_daemon(world, 1);
	pass(world, 7, works, ARRAY_SIZE(works));
	CU_ASSERT(world_has(world, "e", 3));
	world_free(world);
}

/* n3 has the most memory left, and no processor: what n1 had starts elsewhere. */
static void test_restarted(void)
{
	static const struct work works[] = { { "a", 100, 0 }, { "d", 100, 0 }, { "c", 1900, 0 } };

	for (int measured = 0; measured < 2; measured++) {
		struct world *world = world_with_five();

		pass(world, 1, works, measured ? ARRAY_SIZE(works) : 0);
		world_kill_node(world, 1);
		world_settle(world, 3 * MINUTE_MS);
		CU_ASSERT_EQUAL(world_runs(world, "a"), measured ? 2 : 3);
		CU_ASSERT_EQUAL(world_runs(world, "d"), 2);
		world_free(world);
	}
}

/* Memory that a QEMU really uses is no room for others until it gives it back. */
static void test_waits_for_room(void)
{
	static const struct work grown = { "c", 100, 0, 1400 }, shrunk = { "c", 100, 0, 512 };
	struct world *world = world_with_five();

	pass(world, 1, &grown, 1);
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "big", 2800), "");
	pass(world, 2, &grown, 1);
	CU_ASSERT_EQUAL(world_runs(world, "big"), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_vm(world, "big")->detail,
				      "n3 has 2683 MiB free of the 3084 MiB it needs"));
	pass(world, 1, &shrunk, 1);
	CU_ASSERT_EQUAL(world_runs(world, "big"), 3);
	world_free(world);
}

UNIT_MAIN("clusterd/core/balance/balance", { "restarted", test_restarted },
	  { "waits_for_room", test_waits_for_room }, { "recommended", test_recommended },
	  { "moved", test_moved }, { "left_alone", test_left_alone }, { "waits", test_waits },
	  { "next_leader", test_next_leader }, { "severe", test_severe },
	  { "a slow disk hides nothing", test_slow_disk_hides_nothing },
	  { "a crashed guest stays", test_crashed_stays })

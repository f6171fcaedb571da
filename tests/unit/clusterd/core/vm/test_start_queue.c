/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that starts take turns: core/vm/start_queue.h. */
#include "clusterd/core/vm/start_queue.h"

#include <stdio.h>
#include <string.h>

#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { START_MS = 120000 };
#define PHASE(x) WIRE__VM__PHASE__##x
#define PRIORITY(x) WIRE__VM__PRIORITY__##x

static void load(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	_cleanup_(buf_free) struct buf packed = { 0 };

	wire_pack(record, &packed);
	CU_ASSERT_EQUAL(state_load(state, table, id, packed.data, packed.len), 0);
}

/* Volume data with two places, and n1. */
static struct state *begin(void)
{
	struct state *state = state_new();
	Wire__Setting starts = WIRE__SETTING__INIT;
	Wire__Volume volume = WIRE__VOLUME__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	starts.id = SET_VOLUME_STARTS + 1;
	starts.name = (char *)"volume.starts";
	starts.value = (char *)"2";
	load(state, WIRE__TABLE__TABLE_SETTING, starts.id, &starts.base);
	volume.id = 1;
	volume.name = (char *)"data";
	volume.target = (char *)"/data";
	load(state, WIRE__TABLE__TABLE_VOLUME, 1, &volume.base);
	node.id = 1;
	node.name = (char *)"n1";
	node.state = WIRE__NODE__STATE__UP;
	load(state, WIRE__TABLE__TABLE_NODE, 1, &node.base);
	return state;
}

/* Wanted, off, never tried, and with a disk on data. */
static Wire__Vm vm_off(uint64_t id)
{
	Wire__Vm vm = WIRE__VM__INIT;

	vm.id = id;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	return vm;
}

static void put(struct state *state, Wire__Vm vm)
{
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	char name[24], source[40];

	snprintf(name, sizeof(name), "v%u", (unsigned)vm.id);
	snprintf(source, sizeof(source), "/data/%s.raw", name);
	vm.name = vm.uuid = name;
	disk.source = source;
	essence.disks = &disks;
	essence.n_disks = 1;
	vm.essence = &essence;
	load(state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
}

static void put_starting(struct state *state, uint64_t id)
{
	Wire__Vm vm = vm_off(id);

	vm.phase = PHASE(STARTING);
	vm.owner = 1;
	vm.begun_ms = vm.start_ms = 1;
	put(state, vm);
}

/* Expects the reason that it waits; "": its turn has come. */
static void expect(const struct state *state, uint64_t clock_ms, uint64_t id, const char *text)
{
	struct start_order_view sight = { .clock_ms = clock_ms, .heard = UINT64_MAX };
	const Wire__Vm *vm = state_vm(state, id);
	struct start_queue turns;
	char said[300];

	start_queue_learn(state, sight, &turns);
	start_queue_say(&turns, vm, said, sizeof(said));
	CU_ASSERT_STRING_EQUAL(said_words(said), text);
	CU_ASSERT_EQUAL(!*text, !start_queue_later(&turns, vm) && !start_queue_full(&turns, vm, 1));
	start_queue_forget(&turns);
}

#define FULL "waits for its turn: other VMs on volume data are being started (volume.starts)"

#define BUSY "waits for its turn: nodes are starting more VMs than they have processors"
#define AT_LIMIT "waits for its turn: nodes are starting other VMs (vm.starts_per_node)"

static void put_node(struct state *state, uint32_t id, uint32_t cpus)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	facts.cpus = cpus;
	facts.agent_ok = true;
	node.id = id;
	node.name = (char *)(id == 1 ? "n1" : "n2");
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	load(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/* How many more VMs one placement gives to a node that began some starts at 1 ms. */
static unsigned count_places(uint32_t cpus, unsigned starting, uint64_t clock_ms, uint64_t wake_ms)
{
	struct start_order_view view = { .clock_ms = clock_ms, .heard = UINT64_MAX };
	struct state *state = state_new();
	struct start_queue turns;
	unsigned places = 0;

	put_node(state, 1, cpus);
	put(state, vm_off(1));
	for (unsigned i = 0; i < starting; i++)
		put_starting(state, 2 + i);
	start_queue_learn(state, view, &turns);
	CU_ASSERT_EQUAL(turns.until_ms, wake_ms);
	for (; !start_queue_full(&turns, state_vm(state, 1), 1); places++)
		start_queue_take(&turns, state_vm(state, 1), 1);
	expect(state, clock_ms, 1, places ? "" : starting < 8 ? BUSY : AT_LIMIT);
	start_queue_forget(&turns);
	state_free(state);
	return places;
}

static void test_few_processors(void)
{
	CU_ASSERT_EQUAL(count_places(2, 0, 1, 0), 8);
	CU_ASSERT_EQUAL(count_places(1, 1, 1, START_MS + 1), 1);
	CU_ASSERT_EQUAL(count_places(4, 1, 1, START_MS + 1), 7);
	CU_ASSERT_EQUAL(count_places(2, 7, 1, 5001), 0);
	CU_ASSERT_EQUAL(count_places(2, 3, 5000, 5001), 0);
	CU_ASSERT_EQUAL(count_places(2, 2, 1, START_MS + 1), 2);
	/* Starts that hang keep only their own places. */
	CU_ASSERT_EQUAL(count_places(2, 3, 5001, START_MS + 1), 5);
	CU_ASSERT_EQUAL(count_places(2, 8, 5001, START_MS + 1), 0);
	CU_ASSERT_EQUAL(count_places(8, 7, 1, START_MS + 1), 1);
	CU_ASSERT_EQUAL(count_places(0, 7, 1, START_MS + 1), 1);
}

static unsigned count_first_places(unsigned waiting)
{
	struct start_order_view view = { .clock_ms = 1, .heard = UINT64_MAX };
	struct state *state = state_new();
	struct start_queue turns;
	unsigned places = 0;

	put_node(state, 1, 2);
	for (unsigned id = 1; id <= waiting; id++)
		put(state, vm_off(id));
	start_queue_learn(state, view, &turns);
	for (; !start_queue_full(&turns, state_vm(state, 1), 1); places++)
		start_queue_take(&turns, state_vm(state, 1), 1);
	start_queue_forget(&turns);
	state_free(state);
	return places;
}

static void test_many_wait(void)
{
	CU_ASSERT_EQUAL(count_first_places(16), 8);
	CU_ASSERT_EQUAL(count_first_places(17), 4);
}

static void test_who_waits_for_processors(void)
{
	struct state *state = state_new();
	Wire__Vm vm = vm_off(1), later = vm_off(4);

	put_node(state, 1, 2);
	put_starting(state, 2);
	put_starting(state, 3);
	later.phase = PHASE(STARTING);
	later.owner = 1;
	later.begun_ms = later.start_ms = 1001;
	put(state, later);
	put(state, vm);
	expect(state, 999, 1, "");
	expect(state, 1000, 1, BUSY);
	vm.hurried = true;
	put(state, vm);
	expect(state, 1000, 1, "");
	vm.hurried = false;
	vm.priority = PRIORITY(HIGH);
	put(state, vm);
	expect(state, 1000, 1, "");
	/* One of its own priority is too few to hold it up. */
	later.priority = PRIORITY(HIGH);
	put(state, later);
	expect(state, 1000, 1, "");
	state_free(state);
}

static void test_waits_for_preferred(void)
{
	struct state *state = state_new();
	Wire__Vm vm = vm_off(1);
	uint32_t owners[] = { 3, 1, 2 };

	put_node(state, 1, 1);
	put_node(state, 2, 1);
	put_starting(state, 2);
	put_starting(state, 3);
	vm.preferred_owners = owners;
	vm.n_preferred_owners = ARRAY_SIZE(owners);
	put(state, vm);
	expect(state, 1, 1, BUSY);
	state_free(state);
}

static void test_volume(void)
{
	struct state *state = begin();
	Wire__Vm hurried = vm_off(4);

	put_starting(state, 1);
	put(state, vm_off(3));
	expect(state, 0, 3, "");
	put_starting(state, 2);
	expect(state, 0, 3, FULL);
	hurried.hurried = true;
	put(state, hurried);
	expect(state, 0, 4, FULL);
	/* They hang for an unknown time. */
	expect(state, START_MS, 3, FULL);
	expect(state, START_MS + 1, 3, "");
	state_free(state);
}

static void test_waves(void)
{
	struct state *state = begin();
	Wire__Vm high = vm_off(1), low = vm_off(3);

	high.priority = PRIORITY(HIGH);
	low.priority = PRIORITY(LOW);
	put(state, high);
	put(state, vm_off(2));
	put(state, low);
	expect(state, 0, 1, "");
	expect(state, 0, 2, "waits for its turn: v1 goes first, by its priority");
	/* There was no room for it. */
	high.begun_ms = 1;
	put(state, high);
	expect(state, 0, 2, "");
	expect(state, 0, 3, "waits for its turn: v2 goes first, by its priority");
	high.phase = PHASE(STARTING);
	high.owner = 1;
	high.start_ms = 1;
	put(state, high);
	expect(state, START_MS, 2, "waits for its turn: v1 goes first, by its priority");
	expect(state, START_MS + 1, 2, "");
	/* It has failed once. */
	high.tries = 1;
	put(state, high);
	expect(state, 0, 2, "");
	low.hurried = true;
	put(state, low);
	expect(state, 0, 3, "");
	state_free(state);
}

/* A VM inherits the priority of those that wait for it, and passes it on to those it waits for. */
static void test_inherited(void)
{
	static const char first[] = "waits for its turn: v1 goes first, by its priority or that of "
				    "VMs which wait for it";
	uint64_t one = 1, two = 2;
	struct state *state = begin();
	Wire__Vm low = vm_off(1), after = vm_off(2), high = vm_off(3);

	low.priority = after.priority = PRIORITY(LOW);
	high.priority = PRIORITY(HIGH);
	after.after = &one;
	high.after = &two;
	after.n_after = high.n_after = 1;
	put(state, low);
	put(state, after);
	put(state, high);
	put(state, vm_off(4));
	expect(state, 0, 1, "");
	expect(state, 0, 4, first);
	state_free(state);
}

/* ---------------------------------------------------------------- a cluster */

static size_t count_starting(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		n += ((const Wire__Vm *)state_at(state, WIRE__TABLE__TABLE_VM, i))->phase ==
		     PHASE(STARTING);
	return n;
}

/* n3 has six VMs, four with a priority set; one node is left, which starts two at a time. */
static void test_restart(void)
{
	static const char *const names[] = { "a", "b", "c", "d", "e", "f" };
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SettingSet setting = WIRE__SETTING_SET__INIT;
	struct world *world = world_new(3);
	const char *story;
	size_t most = 0;

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		world_add_vm(world, names[i], 256);
		world_settle(world, 3000);
		if (i < 2 || i > 3)
			world_set(world, names[i], "priority", i < 2 ? "low" : "high");
		world_set(world, names[i], "owners", "n2,n3");
		if (world_runs(world, names[i]) != 3)
			world_move(world, names[i], 3, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 3000);
	}
	setting.name = (char *)"vm.starts_per_node";
	setting.value = (char *)"2";
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &setting;
	world_ask(world, 1, &command);
	world_story(world);
	world_kill_node(world, 3);
	while (!world_runs(world, "a") || !world_runs(world, "b")) {
		world_tick(world);
		if (count_starting(world) > most)
			most = count_starting(world);
	}
	CU_ASSERT_EQUAL(most, 2);
	story = strstr(world_story(world), "n2: ");
	CU_ASSERT_PTR_NOT_NULL_FATAL(story);
	CU_ASSERT_STRING_EQUAL(story, "n2: e starts\nn2: f starts\nn2: c starts\nn2: d starts\n"
				      "n2: a starts\nn2: b starts\n");
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/start_queue", { "volume", test_volume }, { "waves", test_waves },
	  { "inherited", test_inherited }, { "restart", test_restart },
	  { "few processors", test_few_processors }, { "many wait", test_many_wait },
	  { "who waits for processors", test_who_waits_for_processors },
	  { "waits for preferred", test_waits_for_preferred })

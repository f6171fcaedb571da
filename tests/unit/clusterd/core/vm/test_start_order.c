/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which VM starts after which: core/vm/start_order.h, core/vm/readiness.h. */
#include "clusterd/core/vm/start_order.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/readiness.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { TIMEOUT_MS = 600000, MANY = 8000 };
#define PHASE(x) WIRE__VM__PHASE__##x

static void test_ready_words(void)
{
	static const struct {
		const char *text;
		bool good;
		enum ready_kind kind;
		const char *address;
		uint32_t port;
	} cases[] = {
		{ "", true, READY_STARTED, "", 0 },
		{ "started", true, READY_STARTED, "", 0 },
		{ "delay:30s", true, READY_DELAY, "", 0 },
		{ "delay:1h", true, READY_DELAY, "", 0 },
		{ "delay:2h", false, 0, "", 0 },
		{ "delay:30", false, 0, "", 0 },
		{ "agent", true, READY_AGENT, "", 0 },
		{ "agents", false, 0, "", 0 },
		{ "tcp:10.0.0.5:5432", true, READY_TCP, "10.0.0.5", 5432 },
		{ "tcp:[fd00::5]:80", true, READY_TCP, "fd00::5", 80 },
		{ "tcp:fd00::5:80", false, 0, "", 0 },
		{ "tcp:[10.0.0.5]:80", false, 0, "", 0 },
		{ "tcp:db1:5432", false, 0, "", 0 },
		{ "tcp:10.0.0.5", false, 0, "", 0 },
		{ "tcp:10.0.0.5:0", false, 0, "", 0 },
		{ "tcp:10.0.0.5:65536", false, 0, "", 0 },
		{ "tcp:", false, 0, "", 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct ready ready = { 0 };

		CU_ASSERT_EQUAL(ready_parse(cases[i].text, &ready), cases[i].good);
		CU_ASSERT_EQUAL(ready.kind, cases[i].kind);
		CU_ASSERT_STRING_EQUAL(ready.address, cases[i].address);
		CU_ASSERT_EQUAL(ready.port, cases[i].port);
	}
}

/* ---------------------------------------------------------------- records alone */

/* A VM that runs on n1, started after at most two others. */
static Wire__Vm vm_after(uint64_t id, uint64_t *after)
{
	Wire__Vm vm = WIRE__VM__INIT;

	vm.id = id;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	vm.phase = PHASE(RUN);
	vm.owner = 1;
	vm.begun_ms = 1;
	vm.after = after;
	vm.n_after = after[0] ? after[1] ? 2 : 1 : 0;
	return vm;
}

static void put(struct state *state, Wire__Vm *vm)
{
	_cleanup_(buf_free) struct buf packed = { 0 };
	char name[24];

	snprintf(name, sizeof(name), "v%u", (unsigned)vm->id);
	vm->name = vm->uuid = name;
	wire_pack(&vm->base, &packed);
	CU_ASSERT_EQUAL(state_load(state, WIRE__TABLE__TABLE_VM, vm->id, packed.data, packed.len),
			0);
	vm->name = vm->uuid = (char *)protobuf_c_empty_string;
}

static void put_after(struct state *state, uint64_t id, uint64_t first, uint64_t second)
{
	uint64_t after[] = { first, second };
	Wire__Vm vm = vm_after(id, after);

	put(state, &vm);
}

/* v2 starts after v1; how it stands with that. */
static enum order_standing stands(const Wire__Vm *first, uint64_t clock_ms, uint64_t heard)
{
	struct start_order_view sight = { .clock_ms = clock_ms, .heard = heard };
	struct state *state = state_new();
	uint64_t late_ms, until_ms = 0;
	enum order_standing standing;
	const Wire__Vm *awaited;
	Wire__Vm vm = *first;

	put(state, &vm);
	put_after(state, 2, 1, 0);
	standing = order_standing(state, state_vm(state, 1), sight, &late_ms);
	awaited = order_awaited(state, state_vm(state, 2), sight, &until_ms);
	CU_ASSERT_EQUAL(awaited != NULL, standing == ORDER_AWAITED);
	CU_ASSERT_EQUAL(until_ms, standing == ORDER_AWAITED ? late_ms : 0);
	state_free(state);
	return standing;
}

static void test_standing(void)
{
	uint64_t none[2] = { 0 };
	Wire__Vm vm = vm_after(1, none);

	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_READY);
	/* Its node is not here: it is unknown whether it runs, however long that lasts. */
	CU_ASSERT_EQUAL(stands(&vm, 10 * TIMEOUT_MS, 0), ORDER_AWAITED);
	vm.ready = (char *)"agent";
	CU_ASSERT_EQUAL(stands(&vm, TIMEOUT_MS - 1, 1), ORDER_AWAITED);
	CU_ASSERT_EQUAL(stands(&vm, TIMEOUT_MS, 1), ORDER_LATE);
	vm.ready = (char *)"delay:15m";
	CU_ASSERT_EQUAL(stands(&vm, 900000, 1), ORDER_AWAITED);
	CU_ASSERT_EQUAL(stands(&vm, 900000 + TIMEOUT_MS, 1), ORDER_LATE);
	vm.is_ready = true;
	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_READY);
	/* Moved, it is still the same. */
	vm.phase = PHASE(COPYING);
	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_READY);
	/* Saved, it is not there. */
	vm.phase = PHASE(SAVED);
	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_AWAITED);
	vm.is_ready = false;
	vm.phase = PHASE(OFF);
	vm.begun_ms = 0;
	/* Its own turn has not come. */
	CU_ASSERT_EQUAL(stands(&vm, 10 * TIMEOUT_MS, 1), ORDER_AWAITED);
	vm.begun_ms = 1;
	CU_ASSERT_EQUAL(stands(&vm, TIMEOUT_MS - 1, 1), ORDER_AWAITED);
	CU_ASSERT_EQUAL(stands(&vm, TIMEOUT_MS, 1), ORDER_LATE);
	vm.phase = PHASE(FAILED);
	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_GIVEN_UP);
	vm.wanted = WIRE__VM__WANTED__STOPPED;
	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_READY);
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	vm.unmanaged = true;
	CU_ASSERT_EQUAL(stands(&vm, 0, 1), ORDER_READY);
}

static void expect_circle(const struct state *state, uint64_t id, uint64_t first, uint64_t second,
			  const char *expected)
{
	uint64_t after[] = { first, second };
	Wire__Vm vm = vm_after(id, after);
	char why[300] = "";

	CU_ASSERT_EQUAL(order_has_cycle(state, &vm, why, sizeof(why)), *expected != '\0');
	CU_ASSERT_STRING_EQUAL(said_words(why), expected);
}

static void test_circle(void)
{
	struct state *state = state_new();

	put_after(state, 1, 0, 0);
	put_after(state, 2, 1, 0);
	put_after(state, 3, 1, 0);
	put_after(state, 4, 2, 3);
	/* A diamond is no cycle. */
	expect_circle(state, 4, 2, 3, "");
	expect_circle(state, 5, 4, 0, "");
	expect_circle(state, 1, 1, 0, "v1 would wait for itself: v1 starts after v1");
	expect_circle(state, 1, 4, 0,
		      "v1 would wait for itself: v1 starts after v4, v4 starts after v2, v2 starts "
		      "after v1");
	expect_circle(state, 3, 2, 4, "v3 would wait for itself: v3 starts after v4, v4 starts "
				      "after v3");
	/* Its earlier dependencies do not count. */
	expect_circle(state, 2, 0, 0, "");
	state_free(state);
}

static void test_levels(void)
{
	static const struct order_stop expected[] = { { 4, 0 }, { 6, 0 }, { 2, 1 }, { 3, 1 },
						      { 1, 2 } };
	uint64_t none[2] = { 0 };
	struct state *state = state_new();
	struct order_stop *stops;
	Wire__Vm off = vm_after(5, none);

	put_after(state, 1, 0, 0);
	put_after(state, 2, 1, 0);
	put_after(state, 3, 1, 0);
	put_after(state, 4, 2, 3);
	off.phase = PHASE(OFF);
	put(state, &off);
	put_after(state, 6, 5, 1);
	CU_ASSERT_EQUAL_FATAL(order_to_stop(state, &stops), ARRAY_SIZE(expected));
	for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
		CU_ASSERT_EQUAL(stops[i].vm, expected[i].vm);
		CU_ASSERT_EQUAL(stops[i].level, expected[i].level);
	}
	free(stops);
	state_free(state);
}

/* The longest chain that there can be. */
static void test_many(void)
{
	uint64_t after[] = { MANY, 0 };
	Wire__Vm first = vm_after(1, after);
	struct state *state = state_new();
	struct order_stop *stops;
	char why[100];

	for (uint64_t id = 1; id <= MANY; id++)
		put_after(state, id, id - 1, 0);
	CU_ASSERT_EQUAL_FATAL(order_to_stop(state, &stops), MANY);
	for (uint64_t i = 0; i < MANY; i++)
		CU_ASSERT(stops[i].vm == MANY - i && stops[i].level == i);
	CU_ASSERT(order_has_cycle(state, &first, why, sizeof(why)));
	free(stops);
	state_free(state);
}

/* ---------------------------------------------------------------- a cluster */

/* Three nodes; web after app after db, and none of them anywhere but on n2 and n3. */
static struct world *begin(void)
{
	static const char *const names[] = { "db", "app", "web" };
	struct world *world = world_new(3);

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		world_add_vm(world, names[i], 512);
		world_settle(world, 3000);
		CU_ASSERT_STRING_EQUAL(world_set(world, names[i], "owners", "n2,n3"), "");
		if (i)
			CU_ASSERT_STRING_EQUAL(world_set(world, names[i], "after", names[i - 1]),
					       "");
		if (world_runs(world, names[i]) != 3)
			world_move(world, names[i], 3, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 3000);
	}
	world_story(world);
	return world;
}

static void set(struct world *world, const char *name, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SettingSet setting = WIRE__SETTING_SET__INIT;

	setting.name = (char *)name;
	setting.value = (char *)value;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &setting;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
}

static void pass(struct world *world, uint64_t ms)
{
	uint64_t until = world_now(world) + ms;

	while (world_now(world) < until)
		world_tick(world);
}

static void test_restart(void)
{
	struct world *world = begin();

	world_set(world, "db", "ready", "tcp:10.0.0.5:5432");
	world_set(world, "app", "ready", "delay:30s");
	world_settle(world, 60000);
	CU_ASSERT(world_vm(world, "db")->is_ready && world_vm(world, "app")->is_ready);
	/* Moved, they are as ready as they were. */
	world_unready(world, "db");
	world_move(world, "db", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 3000);
	CU_ASSERT(world_has(world, "db", 2) && world_vm(world, "db")->is_ready);
	world_story(world);
	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_start_node(world, 2);
	world_settle(world, 20000);
	/* Half of the cluster was lost, so no node was powered off: it is seen that n3 is off. */
	CU_ASSERT(world_until(world, "n2: db starts"));
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "app starts"));
	pass(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "app"), 0);
	world_unready(world, NULL);
	CU_ASSERT(world_until(world, "n2: app starts"));
	CU_ASSERT(world_vm(world, "db")->is_ready);
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "web starts"));
	pass(world, 25000);
	CU_ASSERT_EQUAL(world_runs(world, "web"), 0);
	CU_ASSERT(world_until(world, "n2: web starts"));
	CU_ASSERT(world_vm(world, "app")->is_ready);
	world_free(world);
}

/* db never gets ready; its time is in the records, whichever node leads. */
static void test_late(void)
{
	struct world *world = begin();
	uint64_t begun_ms;

	world_unready(world, "db");
	world_set(world, "db", "ready", "agent");
	world_kill_node(world, 3);
	CU_ASSERT(world_until(world, "n2: db starts"));
	begun_ms = world_now(world);
	pass(world, TIMEOUT_MS / 2);
	world_kill_daemon(world, 1);
	world_start_daemon(world, 1);
	pass(world, TIMEOUT_MS / 2 - 30000);
	CU_ASSERT_EQUAL(world_runs(world, "app"), 0);
	CU_ASSERT(world_until(world, "n2: app starts"));
	/* The cluster's clock may be behind by what it was not told. */
	CU_ASSERT(world_now(world) >= begun_ms + TIMEOUT_MS);
	CU_ASSERT(world_now(world) <= begun_ms + TIMEOUT_MS + 30000);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_STARTS_WITHOUT, "vm=db", "why",
				     MSG_VM_AWAITED_LATE, "time=10 min"),
			1);
	CU_ASSERT(world_until(world, "n2: web starts"));
	world_free(world);
}

/* A VM that has itself failed meanwhile waits as long, and not for ever. */
static void test_late_for_a_failed_one(void)
{
	struct world *world = begin();

	world_unready(world, "db");
	world_set(world, "db", "ready", "agent");
	world_settle(world, 3000);
	world_guest_dies(world, "app", WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(world_runs(world, "app"), 0);
	world_settle(world, TIMEOUT_MS);
	CU_ASSERT(world_has(world, "app", 3));
	world_free(world);
}

static void test_given_up(void)
{
	struct world *world = begin();

	set(world, "restart.tries_total", "3");
	world_kill_node(world, 3);
	world_fail_starts(world, 2, "its disk is gone");
	world_settle(world, 120000);
	CU_ASSERT_EQUAL(world_vm(world, "db")->phase, PHASE(FAILED));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_STARTS_WITHOUT, "vm=db", "why",
				     MSG_VM_AWAITED_GIVEN_UP),
			1);
	world_free(world);
}

static void load(struct world *world, unsigned node, uint32_t cpu)
{
	Wire__Load load = WIRE__LOAD__INIT;

	load.cpus = 2;
	load.cpu = cpu;
	world_load(world, node, &load);
}

/* Room is kept for app, on one node or another; a VM that finds none is told so once. */
static void test_kept_room(void)
{
	struct world *world = world_new(2);
	char why[1000];

	world_add_vm(world, "app", 700);
	world_settle(world, 5000);
	world_want(world, "app", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 5000);
	world_add_vm(world, "db", 60000);
	CU_ASSERT_STRING_EQUAL(world_set(world, "app", "after", "db"), "");
	world_want(world, "app", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 5000);
	snprintf(why, sizeof(why), "%s", world_vm(world, "db")->detail);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "n1 has 3133 MiB free"));
	for (unsigned minute = 0; minute < 5; minute++) {
		load(world, 1, 1900);
		load(world, 2, 100);
		world_settle(world, 60000);
		CU_ASSERT_STRING_EQUAL(world_vm(world, "db")->detail, why);
	}
	CU_ASSERT_EQUAL(world_runs(world, "app"), 0);
	world_free(world);
}

enum { WAITING = 20 };

static void tell_resident(struct world *world, uint32_t mib)
{
	const Wire__Vm *vm = world_vm(world, "hog");
	Wire__GuestLoad guest = WIRE__GUEST_LOAD__INIT, *guests = &guest;
	Wire__Load load = WIRE__LOAD__INIT;

	guest.vm = vm->id;
	guest.resident_mib = mib;
	load.guests = &guests;
	load.n_guests = 1;
	world_load(world, vm->owner, &load);
	world_settle(world, 1000);
}

/* Their reasons do not fill the log, and a report of load alone can still give one a place. */
static void test_many_without_room(void)
{
	struct world *world = world_new(2);
	char name[16], why[1000];
	uint64_t index;

	world_add_vm(world, "other", 3000);
	world_settle(world, 1000);
	world_add_vm(world, "hog", 100);
	world_settle(world, 1000);
	tell_resident(world, 2000);
	for (unsigned i = 0; i < WAITING; i++) {
		snprintf(name, sizeof(name), "vm%u", i);
		world_add_vm(world, name, i ? 60000 : 3000);
	}
	world_settle(world, 1000);
	snprintf(why, sizeof(why), "%s", world_vm(world, "vm1")->detail);
	index = state_index(core_state(world_core(world, 1)));
	tell_resident(world, 2500);
	tell_resident(world, 3000);
	CU_ASSERT(state_index(core_state(world_core(world, 1))) < index + WAITING);
	world_settle(world, 61000);
	CU_ASSERT_STRING_NOT_EQUAL(world_vm(world, "vm1")->detail, why);
	tell_resident(world, 3000);
	CU_ASSERT_EQUAL(world_runs(world, "vm0"), 0);
	tell_resident(world, 100);
	CU_ASSERT(world_has(world, "vm0", world_vm(world, "hog")->owner));
	world_free(world);
}

static const char *start_now(struct world *world, const char *vm)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmWant want = WIRE__VM_WANT__INIT;

	want.name = (char *)vm;
	want.wanted = WIRE__VM__WANTED__RUNNING;
	want.now = true;
	command.body_case = WIRE__COMMAND__BODY_VM_WANT;
	command.vm_want = &want;
	return world_ask(world, 1, &command);
}

/* A VM that is asked to start waits, too, and the request with it; unless it is forced. */
static void test_asked(void)
{
	struct world *world = begin();
	const Wire__Operation *op;

	world_unready(world, "db");
	world_set(world, "db", "ready", "agent");
	world_want(world, "app", WIRE__VM__WANTED__STOPPED);
	world_want(world, "web", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 3000);
	world_want(world, "web", WIRE__VM__WANTED__RUNNING);
	/* app is not wanted, and holds up no VM. */
	CU_ASSERT(world_until(world, "web starts"));
	world_want(world, "app", WIRE__VM__WANTED__RUNNING);
	pass(world, 20000);
	CU_ASSERT_EQUAL(world_runs(world, "app"), 0);
	op = state_operation(core_state(world_core(world, 1)), world_vm(world, "app")->op);
	CU_ASSERT_PTR_NOT_NULL_FATAL(op);
	CU_ASSERT_EQUAL(op->outcome, WIRE__OPERATION__OUTCOME__RUNNING);
	start_now(world, "app");
	CU_ASSERT(world_until(world, "app starts"));
	world_settle(world, 3000);
	CU_ASSERT_FALSE(world_vm(world, "app")->hurried);
	world_free(world);
}

/* One that is wanted again while it stops is not what it was before. */
static void test_stopping(void)
{
	struct world *world = begin();

	pass(world, 2 * TIMEOUT_MS);
	world_want(world, "app", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 3000);
	world_want(world, "db", WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_EQUAL(world_vm(world, "db")->phase, PHASE(STOPPING));
	world_want(world, "db", WIRE__VM__WANTED__RUNNING);
	world_want(world, "app", WIRE__VM__WANTED__RUNNING);
	world_story(world);
	CU_ASSERT(world_until(world, "app starts"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_STARTS_WITHOUT, "vm=db"), 0);
	world_free(world);
}

static void test_settings(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(world_set(world, "db", "after", "web"),
			       "db would wait for itself: db starts after web, web starts after "
			       "app, app starts after db; take one of these back first");
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "db", "after", "net"),
				      "there is none called 'net'"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "db", "ready", "soon"), "not 'soon'"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "db", "ready", "agent"),
				      "no channel org.qemu.guest_agent.0"));
	CU_ASSERT_STRING_EQUAL(world_vm(world, "db")->ready, "agent");
	CU_ASSERT_STRING_EQUAL(world_set(world, "db", "ready", "started"), "");
	CU_ASSERT_STRING_EQUAL(world_vm(world, "db")->ready, "");
	CU_ASSERT_EQUAL(world_vm(world, "db")->n_after, 0);
	CU_ASSERT_STRING_EQUAL(world_set(world, "web", "after", "db,app,db"), "");
	CU_ASSERT_EQUAL(world_vm(world, "web")->n_after, 2);
	world_want(world, "db", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 3000);
	CU_ASSERT_STRING_EQUAL(world_remove_vm(world, "db"),
			       "db is removed; its disks stay. No longer started after it: app, "
			       "web");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_NOT_AFTER, "count=2", "others=app, web"), 1);
	CU_ASSERT_EQUAL(world_vm(world, "app")->n_after, 0);
	CU_ASSERT_EQUAL(world_vm(world, "web")->n_after, 1);
	CU_ASSERT_STRING_EQUAL(world_set(world, "web", "after", ""), "");
	CU_ASSERT_EQUAL(world_vm(world, "web")->n_after, 0);
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/start_order", { "ready words", test_ready_words },
	  { "standing", test_standing }, { "circle", test_circle }, { "levels", test_levels },
	  { "many", test_many }, { "restart", test_restart }, { "late", test_late },
	  { "late for a failed one", test_late_for_a_failed_one }, { "given up", test_given_up },
	  { "kept room", test_kept_room }, { "asked", test_asked }, { "stopping", test_stopping },
	  { "many without room", test_many_without_room }, { "settings", test_settings })

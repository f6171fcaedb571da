/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which migration follows from load reports, when, and what is said if none does. */
#include "clusterd/core/balance/pressure.h"

#include <string.h>

#include "clusterd/core/placement/place.h"
#include "messages/cluster.h"
#include "messages/load.h"
#include "tests/bench/fleet.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { MINUTE_MS = 60000, CPUS = 10, MEMORY_MIB = 65536, NEVER = -1 };

static struct fleet *fleet;
static uint64_t held;			/* VMs that may not move, by position */
static struct balance_move move;
static struct balance_finding finding;

static uint64_t unless_held(void *userdata, uint32_t vm)
{
	return vm < 64 && held >> vm & 1 ? 0 : UINT64_MAX;
}

/* vm0 and the smaller vm1 run on n1. n2 has some load of its own, and n3 none. */
static void begin(uint32_t first, uint32_t second)
{
	if (fleet)
		fleet_free(fleet);
	held = 0;
	fleet = fleet_new(3, CPUS, MEMORY_MIB);
	fleet_add(fleet, 1, 16384, first);
	fleet_add(fleet, 1, 2048, second);
	fleet->nodes[2].cpu = 1000;
}

static bool decide(void)
{
	struct pressure *pressure = pressure_new(&fleet->view);
	const struct movable movable = { unless_held, NULL };
	bool moves = pressure_next(pressure, &movable, &move);

	finding = (struct balance_finding){ 0 };
	pressure_unrelieved(pressure, &movable, &finding, 1);
	pressure_free(pressure);
	return moves;
}

/* Returns after how many of these reports a migration is planned. */
static int reports(int n, uint32_t ms)
{
	for (int i = 1; i <= n; i++) {
		fleet_report(fleet, ms);
		if (decide())
			return i;
	}
	return NEVER;
}

static int minutes(int n)
{
	return reports(n, MINUTE_MS);
}

static bool moves(uint32_t vm, uint32_t to, Wire__VmMove__Cause cause)
{
	return decide() && move.vm == vm + 1 && move.to == to && move.cause == cause;
}

#define MOVES(vm, to, cause) CU_ASSERT_FATAL(moves(vm, to, WIRE__VM_MOVE__CAUSE__##cause))
#define STAYS(...) CU_ASSERT(!decide() && said_has(finding.text, SAID(__VA_ARGS__)))

static void limit_waits(uint32_t v, uint32_t cpu, uint32_t memory)
{
	Wire__Vm *vm = fleet_open(fleet, v);

	vm->max_cpu_wait = cpu;
	vm->max_memory_wait = memory;
	fleet_put(fleet, vm);
}

/* ---- CPU load ---- */

static void test_spike(void)
{
	for (int phase = 0; phase < 5; phase++) {
		begin(3500, 3000);
		CU_ASSERT_EQUAL(minutes(20 + phase), NEVER);
		fleet->vms[0].cpu = 6400;
		CU_ASSERT_EQUAL(minutes(5), NEVER);
		fleet->vms[0].cpu = 3500;
		CU_ASSERT_EQUAL(minutes(60), NEVER);
	}
}

static void test_lasting(void)
{
	uint32_t measured = 0;

	begin(100, 100);
	minutes(600);
	fleet->vms[0].cpu = fleet->vms[1].cpu = 4200;
	CU_ASSERT_EQUAL(minutes(60), 15);
	MOVES(1, 3, LOAD);
	CU_ASSERT(said_has(move.why, SAID(MSG_BALANCE_BUSY, "percent=84", "duration=15 min")));
	CU_ASSERT(move.relief.before == 840 && move.relief.expected == 420);
	fleet_move(fleet, &move);
	CU_ASSERT_FALSE(decide());
	CU_ASSERT_EQUAL(minutes(6), NEVER);
	CU_ASSERT(pressure_measure(&fleet->view, &move.relief, 1, &measured) && measured == 420);
	CU_ASSERT_EQUAL(minutes(600), NEVER);
	fleet->view.now_ms += LOAD_WINDOW_MS;
	CU_ASSERT_FALSE(pressure_measure(&fleet->view, &move.relief, 1, &measured));
}

/* With the same mean, only the node whose load varies is relieved. */
static void test_risk(void)
{
	for (uint64_t deviation = 0; deviation <= 1000; deviation += 1000) {
		begin(3600, 3600);
		loads_seed(&fleet->loads, 1, 3600, deviation * deviation);
		loads_seed(&fleet->loads, 2, 3600, 0);
		CU_ASSERT_EQUAL(minutes(60) != NEVER, deviation != 0);
	}
	CU_ASSERT(said_has(move.why, SAID(MSG_LOAD_RISK, "node=n1", "limit=80")));
}

static void test_severe(void)
{
	begin(1000, 5000);
	minutes(60);
	fleet->vms[0].cpu = 6000;
	CU_ASSERT_EQUAL(reports(2, 10000), NEVER);
	fleet->vms[0].cpu = 1000;
	CU_ASSERT_EQUAL(minutes(2), NEVER);
	CU_ASSERT_EQUAL(loads_balance_ms(&fleet->loads, fleet->state, fleet->view.now_ms), 60000);
	fleet->vms[0].cpu = 6000;
	CU_ASSERT_EQUAL(reports(6, 10000), 3);
	CU_ASSERT_EQUAL(loads_balance_ms(&fleet->loads, fleet->state, fleet->view.now_ms), 5000);
	MOVES(1, 3, LOAD);
	fleet_move(fleet, &move);
	CU_ASSERT_FALSE(decide());
}

/* An overload that a migration has ended does not count as a spike. */
static void test_prone_to_spikes(void)
{
	for (int relieved = 0; relieved < 2; relieved++) {
		begin(1000, 3500);
		fleet_add(fleet, 1, 1024, 0);
		minutes(60);
		fleet->vms[2].cpu = 5500;
		held = UINT64_MAX;
		CU_ASSERT_EQUAL(minutes(5), NEVER);
		held = 0;
		if (relieved)
			fleet_move(fleet, &(struct balance_move){ .vm = 3, .to = 2 });
		fleet->vms[2].cpu = 0;
		minutes(60);
		fleet->vms[0].cpu = 6500;
		CU_ASSERT_EQUAL(minutes(20), relieved ? 1 : 11);
	}
}

/* One window at 81 % does not delay relief, but a second one does. */
static void test_busy_before(void)
{
	for (int times = 1; times <= 2; times++) {
		begin(1000, 3500);
		minutes(60);
		for (int i = 0; i < times; i++) {
			fleet->vms[0].cpu = 4600;
			CU_ASSERT_EQUAL(minutes(5), NEVER);
			fleet->vms[0].cpu = 1000;
			minutes(60);
		}
		fleet->vms[0].cpu = 6500;
		CU_ASSERT_EQUAL(minutes(20), times == 1 ? 1 : 11);
	}
}

static void test_boot(void)
{
	begin(3000, 2000);
	minutes(62);
	fleet_add(fleet, 1, 1024, 6000);
	CU_ASSERT_EQUAL(minutes(4), NEVER);
	fleet->vms[2].cpu = 100;
	CU_ASSERT_EQUAL(minutes(60), NEVER);
}

/* No single VM changes the node's chance of overload by much. */
static void test_many_small(void)
{
	int n = 0;

	begin(0, 0);
	for (int i = 0; i < 150; i++)
		fleet_add(fleet, 1, 128, 62);
	for (; minutes(20) != NEVER && n < 100; n++)
		fleet_move(fleet, &move);
	CU_ASSERT(n >= 21 && n <= 37);
}

static void test_no_help(void)
{
	begin(4500, 4500);
	fleet->nodes[2].cpu = fleet->nodes[3].cpu = 5000;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	STAYS(MSG_LOAD_NO_ROOM, "symptom", MSG_LOAD_NODE_BUSY, "node=n1", "percent=90");
	begin(4500, 4500);
	held = 3;
	minutes(20);
	STAYS(MSG_LOAD_NOT_MOVABLE);
	begin(0, 0);
	fleet->nodes[1].cpu = 9000;
	minutes(20);
	STAYS(MSG_LOAD_NO_USE);
}

/* n1 has an interface of that speed, and its last migration to n2 was slow. */
static void set_interface(uint32_t mbit)
{
	Wire__NetAddress address = WIRE__NET_ADDRESS__INIT, *addresses = &address;
	Wire__Node node = *state_node(fleet->state, 1);
	Wire__LinkSpeed link = *node.links[0], *links = &link;
	Wire__NodeFacts facts = *node.facts;
	struct update update;
	Wire__Node *copy;

	node.address = address.address = (char *)"192.0.2.1";
	address.mbit = mbit;
	facts.addresses = &addresses;
	facts.n_addresses = 1;
	link.bytes_s = 10 << 20;
	node.facts = &facts;
	node.links = &links;
	copy = wire_dup(&node.base);
	update_init(&update);
	state_put(fleet->state, WIRE__TABLE__TABLE_NODE, 1, &copy->base, &update);
	update_reset(&update);
	wire_free(copy);
}

static void test_huge_vm(void)
{
	if (fleet)
		fleet_free(fleet);
	held = 0;
	fleet = fleet_new(3, CPUS, 4 << 20);
	fleet_add(fleet, 1, 512 << 10, 4500);
	fleet_add(fleet, 1, 512 << 10, 4500);
	fleet->nodes[3].cpu = 1000;
	fleet_set(fleet, SET_MIGRATION_MAX_TOTAL_S, "0");
	set_interface(1000);
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	set_interface(100000);
	/* n2 is idler, but the copy would take 15 hours. */
	CU_ASSERT(balance_moves(&fleet->view, &move, 1) == 1 && move.to == 3);
	fleet_set(fleet, SET_MIGRATION_BANDWIDTH_MIB_S, "50");
	STAYS(MSG_LOAD_NO_USE);
	/* A generous limit makes no interface faster. */
	fleet_set(fleet, SET_MIGRATION_BANDWIDTH_MIB_S, "5000");
	set_interface(1000);
	STAYS(MSG_LOAD_NO_USE);
}

static void test_placement(void)
{
	for (uint32_t steady = 2; steady <= 3; steady++) {
		char why[1024];
		Wire__Vm *vm;

		begin(9000, 0);
		fleet->nodes[2].cpu = 0;
		fleet_add(fleet, steady, 1024, 4000);
		fleet_add(fleet, 5 - steady, 1024, 4000);
		loads_seed(&fleet->loads, 4, 4000, UINT64_C(2000) * 2000);
		minutes(1);
		vm = fleet_open(fleet, 1);
		wire_free(vm->maybe[--vm->n_maybe]);
		vm->owner = 0;
		vm->phase = WIRE__VM__PHASE__OFF;
		fleet_put(fleet, vm);
		CU_ASSERT_EQUAL(place_one(fleet->state, &fleet->loads, fleet->view.ready,
					  state_vm(fleet->state, 2), 0, why, sizeof(why)),
				steady);
	}
}

/* ---- waits ---- */

static void test_cheaper_one_moves(void)
{
	for (uint32_t sufferer = 0; sufferer < 2; sufferer++) {
		begin(3000, 3000);
		fleet->vms[0].wait = fleet->vms[1].wait = 80;
		CU_ASSERT_EQUAL(minutes(20), NEVER);
		limit_waits(sufferer, 5, 0);
		MOVES(1, 3, WAIT);
		CU_ASSERT(said_is(move.why, sufferer ? MSG_BALANCE_WAITED : MSG_LOAD_NEIGHBOUR,
				  NULL));
		CU_ASSERT(move.relief.vm == sufferer + 1 && move.relief.before == 80);
		held = 2;
		MOVES(0, 3, WAIT);
		fleet_move(fleet, &move);
		CU_ASSERT(!decide() && !finding.node);
	}
}

static void test_own_fault(void)
{
	begin(2000, 3000);
	fleet->vms[0].wait = 600;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	STAYS(MSG_LOAD_OWN_CPU, "symptom", MSG_LOAD_VM_CPU, "vm=vm0", "percent=60");
	begin(100, 100);
	fleet->vms[0].wait = fleet->vms[1].wait = 200;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	STAYS(MSG_LOAD_OWN_CPU, "symptom", MSG_LOAD_ALSO_OTHERS, "count=1");
	begin(100, 100);
	fleet->vms[0].memory_wait = fleet->nodes[1].memory_wait = 300;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	STAYS(MSG_LOAD_OWN_MEMORY);
}

static void test_many_wait(void)
{
	static struct balance_decision decision;

	begin(100, 100);
	for (uint32_t v = 2; v <= 302; v++) {
		fleet_add(fleet, v == 302 ? 2 : 1, 128, 0);
		limit_waits(v, 2, 0);
		fleet->vms[v].wait = v == 7 ? 90 : 50;
	}
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	balance_decide(&fleet->view, false, &decision);
	CU_ASSERT(decision.findings_n == 2 && decision.findings[1].node == 2);
	CU_ASSERT(said_has(decision.findings[0].text,
			   SAID(MSG_LOAD_ALSO_OTHERS, "count=299", MSG_LOAD_VM_CPU, "vm=vm7")));
}

static void test_slow_disks(void)
{
	static struct balance_decision decision;

	begin(4500, 4500);
	fleet->nodes[2].cpu = fleet->nodes[3].cpu = 5000;
	for (uint32_t v = 2; v < 2 + BALANCE_FINDINGS_MAX; v++) {
		fleet_add(fleet, 2, 128, 0);
		fleet->vms[v].io_wait = v == 7 ? 900 : 600;
	}
	fleet->vms[0].io_wait = 300;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	balance_decide(&fleet->view, false, &decision);
	CU_ASSERT_EQUAL(decision.findings_n, 2);
	CU_ASSERT(said_is(decision.findings[0].text, MSG_LOAD_NO_ROOM, NULL));
	CU_ASSERT(said_has(decision.findings[1].text,
			   SAID(MSG_LOAD_SLOW_STORAGE, "symptom", MSG_LOAD_VM_DISK, "vm=vm7")));
	limit_waits(0, 5, 0);
	balance_decide(&fleet->view, false, &decision);
	CU_ASSERT(decision.findings_n == 3 && decision.findings[1].vm == 1);
}

/* Two of its eight vCPUs run at half speed, so it needs two CPUs on another node. */
static void test_idle_vcpus(void)
{
	Wire__Vm *vm;

	begin(5500, 1000);
	held = 1;
	vm = fleet_open(fleet, 1);
	vm->essence->vcpus = 10;
	vm->essence->vcpus_now = 8;
	fleet_put(fleet, vm);
	fleet->vms[0].wait = 50;
	fleet->vms[1].wait = 125;
	fleet->nodes[2].cpu = fleet->nodes[3].cpu = 5100;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	fleet->nodes[3].cpu = 4900;
	minutes(1);
	MOVES(1, 3, WAIT);
	fleet->vms[0].cpu = 9000;
	minutes(1);
	CU_ASSERT_EQUAL(loads_last_of_vm(&fleet->loads, 2)->load.last.of[LOAD_CPU], 2000);
}

static void test_memory(void)
{
	begin(100, 100);
	fleet->nodes[1].memory_wait = 200;
	fleet->nodes[1].free_mib = 3000;
	fleet->nodes[3].free_mib = 5000;
	CU_ASSERT_EQUAL(minutes(20), 15);
	MOVES(1, 2, MEMORY);
	CU_ASSERT(move.relief.before == 200 && !move.relief.expected && !move.relief.vm);
	/* The effect is measured before the next one leaves. */
	fleet_move(fleet, &move);
	CU_ASSERT_EQUAL(minutes(20), 6);
	fleet->nodes[2].memory_wait = 150;
	minutes(1);
	STAYS(MSG_LOAD_NO_ROOM, "symptom", MSG_LOAD_NODE_MEMORY, "node=n1");
}

static void test_memory_of_vm(void)
{
	begin(100, 100);
	fleet->nodes[1].free_mib = 3000;
	fleet->vms[0].memory_wait = 50;
	CU_ASSERT_EQUAL(minutes(20), NEVER);
	limit_waits(0, 0, 2);
	MOVES(1, 3, MEMORY);
	limit_waits(0, 0, 0);
	fleet->nodes[1].memory_wait = 600;
	CU_ASSERT_EQUAL(reports(6, 10000), 3);
}

static void test_absurd_reports(void)
{
	begin(UINT32_MAX, UINT32_MAX);
	fleet->nodes[1].cpus = 4000000;
	fleet->nodes[2].cpus = 0;
	fleet->nodes[3].free_mib = UINT64_MAX;
	fleet->vms[0].resident_mib = UINT64_MAX;
	fleet->vms[0].memory_wait = fleet->nodes[1].memory_wait = UINT32_MAX;
	CU_ASSERT_EQUAL(minutes(30), NEVER);
}

UNIT_MAIN("clusterd/core/balance/pressure", { "spike", test_spike }, { "lasting", test_lasting },
	  { "risk", test_risk }, { "severe", test_severe },
	  { "prone to spikes", test_prone_to_spikes }, { "boot", test_boot },
	  { "many small", test_many_small }, { "no help", test_no_help },
	  { "placement", test_placement }, { "cheaper one moves", test_cheaper_one_moves },
	  { "own fault", test_own_fault }, { "memory", test_memory },
	  { "many wait", test_many_wait },
	  { "huge VM", test_huge_vm }, { "slow disks", test_slow_disks },
	  { "idle vCPUs", test_idle_vcpus }, { "busy before", test_busy_before },
	  { "memory of a VM", test_memory_of_vm }, { "absurd reports", test_absurd_reports })

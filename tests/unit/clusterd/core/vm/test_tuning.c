/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the queues and MTUs of network cards, and pinned CPUs, in a cluster. */
#include "base/mem.h"
#include "clusterd/core/vm/pins.h"
#include "domain/hardware.h"
#include "domain/pinned_cpus.h"
#include "messages/cluster.h"
#include "messages/tuning.h"
#include "tests/unit/clusterd/core/vm/images_world.h"

#define CARD(more)                                                                                 \
	"<devices><interface type='bridge'><source bridge='br0'/><model type='virtio'/>" more      \
	"</interface></devices>"
#define JUMBO CARD("<mtu size='9000'/><driver queues='2'/>")
#define PIN(vcpu, cpus) "<vcpupin vcpu='" #vcpu "' cpuset='" cpus "'/>"
#define LIVE WIRE__VM_MOVE__HOW__LIVE
#define DONE(answer) CU_ASSERT_STRING_EQUAL(answer, "")
#define WARNED(world, message) said_has(world_verdict(world)->warning, SAID(message))

static char *definition(const char *name, const char *more)
{
	return mem_printf("<domain type='qemu'><name>%s</name><memory unit='MiB'>64</memory>"
			  "<os><type arch='x86_64' machine='pc'>hvm</type></os>%s</domain>",
			  name, more);
}

static Wire__Essence *essence_with(const char *more)
{
	_cleanup_(freep) char *xml = definition("a", more);
	Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL(domain_essence_read(xml, strlen(xml), NULL, &essence, why, sizeof(why)), 0);
	return essence;
}

static void add(struct world *world, const char *name, const char *more, const char *node)
{
	_cleanup_(freep) char *xml = definition(name, more);

	DONE(request(world, "vm-add",
		     json_pack("{s:s,s:[s]}", "xml", xml, "preferred_owners", node)));
	world_settle(world, 1000);
}

static const char *set_card(struct world *world, const char *key, const char *value)
{
	return request(world, "vm-nic-set", json_pack("{s:s,s:s}", "name", "a", key, value));
}

/* Only the bridge of n2 passes large frames. */
static struct world *world_at(uint32_t level)
{
	struct world *world = world_new(3);

	world_raise_level(world, level);
	for (unsigned node = 1; node <= 3; node++)
		world_set_bridge(world, node, node == 2 ? 9000 : 1500);
	world_settle(world, 2000);
	return world;
}

static void test_cpusets(void)
{
	static const char *const cases[][2] = {
		{ "<vcpu cpuset='0-3, ^2,63-65'>2</vcpu>", "0-1,3,63-65" },
		{ "<vcpu cpuset='7'>2</vcpu><cputune>" PIN(0, "1") "</cputune>", "1,7" },
		{ "<vcpu cpuset='7'>1</vcpu><cputune>" PIN(0, "1") PIN(1, "2") "</cputune>", "1" },
		{ "<vcpu cpuset='4090-99999999999999999999999'>1</vcpu>", "4090-4095" },
		{ "<vcpu placement='auto' cpuset='1'>1</vcpu>", "" },
		{ "<cputune><emulatorpin cpuset='1'/></cputune>", "" },
		{ "<vcpu cpuset='1,3-2'>1</vcpu>", "" },
		{ "<vcpu cpuset='1,^'>1</vcpu>", "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__Essence *essence = essence_with(cases[i][0]);
		_cleanup_(freep) char *text = pinned_cpus_text(essence, essence);

		CU_ASSERT_STRING_EQUAL(text, cases[i][1]);
	}
}

static void test_digest(void)
{
	_cleanup_(wire_freep) Wire__Essence *plain = essence_with(CARD(""));
	_cleanup_(wire_freep) Wire__Essence *tuned =
		essence_with("<vcpu cpuset='1'>1</vcpu>" JUMBO);

	CU_ASSERT(domain_essence_equal(plain, tuned));
}

static void test_upgrade(void)
{
	struct world *world = world_at(2);
	const Wire__Essence *essence;

	add(world, "a", "<vcpu cpuset='1'>1</vcpu>" JUMBO, "n2");
	CU_ASSERT(feature_needed(&world_vm(world, "a")->base) <= 2);
	REFUSED(set_card(world, "mtu", "1500"), MSG_REQUEST_NEEDS_LEVEL);
	world_raise_level(world, FEATURE_TUNING);
	essence = world_vm(world, "a")->essence;
	CU_ASSERT(essence->nics[0]->mtu == 9000 && essence->nics[0]->queues == 2);
	CU_ASSERT(essence->n_pinned_cpus == 1 && essence->pinned_cpus[0] == 2);
	world_free(world);
}

static void test_pending(void)
{
	struct world *world = world_at(FEATURE_TUNING);

	add(world, "a", JUMBO, "n2");
	REFUSED(request(world, "vm-nic-set",
			json_pack("{s:s,s:s,s:s}", "name", "a", "queues", "4", "link", "down")),
		MSG_VM_NIC_ONLY_NEXT);
	DONE(set_card(world, "mtu", "1500"));
	CU_ASSERT(WARNED(world, MSG_MTU_LOWERS));
	CU_ASSERT(!WARNED(world, MSG_VM_NIC_IDLE_QUEUES));
	DONE(set_card(world, "queues", "4"));
	CU_ASSERT(WARNED(world, MSG_VM_NIC_IDLE_QUEUES));
	CU_ASSERT(world_vm(world, "a")->pending_restart);
	/* The guest still sends large frames. */
	REFUSED(world_move(world, "a", 3, LIVE), MSG_PLACE_SMALL_MTU);
	world_free(world);
}

static void test_small_bridges(void)
{
	struct world *world = world_at(FEATURE_TUNING);

	world_only_plan(world, true);
	add(world, "a", JUMBO, "n3");
	CU_ASSERT_EQUAL(world_verdict(world)->node, 2);
	world_only_plan(world, false);
	add(world, "a", JUMBO, "n3");
	CU_ASSERT(WARNED(world, MSG_MTU_TOO_LARGE));
	CU_ASSERT_EQUAL(world_runs(world, "a"), 2);
	REFUSED(request(world, "vm-nic-add",
			json_pack("{s:s,s:s,s:s}", "name", "a", "bridge", "br0", "mtu", "9001")),
		MSG_PLACE_SMALL_MTU);
	world_set_bridge(world, 2, 0);
	world_settle(world, 2000);
	REFUSED(world_move(world, "a", 3, LIVE), MSG_PLACE_SMALL_MTU);
	/* Without a better node it fails over anyway, and can move to one that is no worse. */
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_move(world, "a", 1, LIVE);
	CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
	world_free(world);
}

/* The other node with large frames is full, and the third has room for one VM. */
static void test_last_place(void)
{
	for (int dies = 0; dies < 2; dies++) {
		struct world *world = world_at(FEATURE_TUNING);

		world_set_bridge(world, 1, 9000);
		add(world, "a", JUMBO, "n2");
		add(world, "b", "", "n2");
		world_set(world, "a", "priority", "high");
		world_add_vm(world, "large", 3700);
		world_settle(world, 3000);
		world_add_vm(world, "smaller", 3300);
		world_settle(world, 3000);
		CU_ASSERT(world_has(world, "large", 1) && world_has(world, "smaller", 3));
		if (dies)
			world_kill_node(world, 2);
		else
			request(world, "command", json_pack("{s:{s:{s:s,s:b}}}", "command",
				"node_drain", "name", "n2", "shutdown", true));
		world_settle(world, 60000);
		CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
		world_free(world);
	}
}

static void test_pins(void)
{
	struct world *world = world_at(FEATURE_TUNING);

	add(world, "a", "<vcpu cpuset='0-1'>1</vcpu>", "n2");
	add(world, "b", "<vcpu cpuset='2'>1</vcpu>", "n2");
	CU_ASSERT_FALSE(WARNED(world, MSG_PINS_WOULD_SHARE));
	add(world, "c", "<vcpu cpuset='1'>1</vcpu>", "n3");
	CU_ASSERT_FALSE(WARNED(world, MSG_PINS_WOULD_SHARE));
	add(world, "d", "<vcpu cpuset='0'>1</vcpu>", "n2");
	CU_ASSERT(WARNED(world, MSG_PINS_WOULD_SHARE));
	world_want(world, "d", WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_FALSE(WARNED(world, MSG_PINS_WOULD_SHARE));
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(pins_rival_nodes(core_state(world_core(world, 1)), world_vm(world, "a")),
			1 << 2);
	world_want(world, "d", WIRE__VM__WANTED__RUNNING);
	CU_ASSERT(WARNED(world, MSG_PINS_WOULD_SHARE));
	world_move(world, "c", 2, LIVE);
	CU_ASSERT(WARNED(world, MSG_PINS_WOULD_SHARE));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/tuning", { "cpusets", test_cpusets }, { "digest", test_digest },
	  { "upgrade", test_upgrade }, { "pending", test_pending },
	  { "small bridges", test_small_bridges }, { "the last place", test_last_place },
	  { "pins", test_pins })

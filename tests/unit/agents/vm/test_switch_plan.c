/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands that build a switch, from copies of sysfs. The case switches runs them. */
#include "agents/vm/network/switch_plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static char root[FAKE_ROOT_SIZE];
static struct switch_plan plan;
static const char *addressed;

static void put(const char *name, const char *file, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("sys/class/net/%s/%s", name, file);

	fake_root_put(root, path, text);
}

static void stack(const char *upper, const char *lower)
{
	_cleanup_(freep) char *down = mem_printf("lower_%s", lower);
	_cleanup_(freep) char *up = mem_printf("upper_%s", upper);

	put(upper, down, "");
	put(lower, up, "");
}

static void own(const char *name)
{
	put(name, "netdev_group", "25452\n");
	put(name, "flags", "0x1003\n");
}

static void begin(void)
{
	static const char *const cards[] = { "eno1", "eno2", "eno3", "eno4" };

	fake_root_make(root);
	addressed = "eno1";
	for (size_t i = 0; i < ARRAY_SIZE(cards); i++) {
		put(cards[i], "device", "");
		put(cards[i], "type", "1\n");
	}
}

static void have_bond(void)
{
	put("guests", "bridge/stp_state", "0\n");
	put("guests-up", "bonding/mode", "active-backup 1\n");
	stack("guests", "guests-up");
	stack("guests-up", "eno2");
	stack("guests-up", "eno3");
	own("guests");
	own("guests-up");
	own("eno2");
	own("eno3");
}

static void end(void)
{
	switch_plan_free(&plan);
	fake_root_remove(root);
}

/* second may be NULL. */
static void plan_for(const char *first, const char *second, bool is_lacp, bool is_new)
{
	_cleanup_(argv_free) struct argv with_address = { 0 };
	char *uplinks[] = { (char *)first, (char *)second };
	Wire__SwitchOrder order = WIRE__SWITCH_ORDER__INIT;
	Wire__SwitchBuild build = WIRE__SWITCH_BUILD__INIT;
	Wire__NetCard **cards;
	size_t n;

	build.uplinks = uplinks;
	build.n_uplinks = second ? 2 : 1;
	build.bond = is_lacp ? WIRE__SWITCH_BUILD__BOND__LACP : 0;
	build.mtu = 9000;
	order.bridge = (char *)"guests";
	order.build = &build;
	argv_add(&with_address, addressed);
	switch_plan_cards(root, &with_address, &cards, &n);
	switch_plan_free(&plan);
	switch_plan_build(root, &order, cards, n, is_new, &plan);
	for (size_t i = 0; i < n; i++)
		wire_free(cards[i]);
	free(cards);
}

static const char *planned(const char *text)
{
	return strstr(buf_str(&plan.commands), text);
}

static bool is_planned_before(const char *first, const char *second)
{
	return planned(first) && planned(second) && planned(first) < planned(second);
}

static void test_after_a_boot(void)
{
	begin();
	plan_for("eno2", "eno3", true, true);
	CU_ASSERT_PTR_NOT_NULL(planned("name guests group 25452 type bridge vlan_filtering 1"));
	CU_ASSERT(is_planned_before("type bond mode 802.3ad", "dev eno2 master guests-up"));
	CU_ASSERT(is_planned_before("dev eno3 down group 25452", "dev eno3 master guests-up"));
	CU_ASSERT(is_planned_before("guests-up group 25452 mtu 9000", "guests-up master guests"));
	CU_ASSERT_PTR_NOT_NULL(planned("link set dev guests up"));
	CU_ASSERT_STRING_EQUAL(plan.uplink, "guests-up");
	CU_ASSERT_EQUAL(plan.problem.len, 0);
	end();
}

static void test_nothing_to_do(void)
{
	begin();
	have_bond();
	plan_for("eno2", "eno3", false, false);
	CU_ASSERT_EQUAL(plan.commands.len + plan.problem.len, 0);
	/* A new agent interrupts nothing. */
	plan_for("eno2", "eno3", false, true);
	CU_ASSERT(!planned("down") && !planned("nomaster"));
	CU_ASSERT(!planned("delete") && !planned("add"));
	end();
}

static void test_cards_of_the_node_are_never_touched(void)
{
	begin();
	put("bond0", "bonding/mode", "802.3ad 4\n");
	stack("bond0", "eno4");
	plan_for("eno1", NULL, false, true);
	CU_ASSERT(!planned("eno1") && strstr(buf_str(&plan.problem), "it has an address"));
	plan_for("eno2", "eno4", false, true);
	CU_ASSERT(!planned("eno4") && strstr(buf_str(&plan.problem), "bond0 is built on it"));
	CU_ASSERT_PTR_NOT_NULL(planned("dev eno2 master guests-up"));
	plan_for("eno2", "eno9", false, true);
	CU_ASSERT(!planned("eno9") && strstr(buf_str(&plan.problem), "no such card"));
	put("guests", "bridge/stp_state", "0\n");
	plan_for("eno2", NULL, false, true);
	CU_ASSERT(!plan.commands.len && strstr(buf_str(&plan.problem), "another interface"));
	end();
}

static void test_changes(void)
{
	begin();
	have_bond();
	plan_for("eno2", "eno4", false, true);
	CU_ASSERT(is_planned_before("eno4 master guests-up", "eno3 nomaster") && !planned("eno2"));
	plan_for("eno2", "eno3", true, true);
	CU_ASSERT(is_planned_before("delete dev guests-up", "mode 802.3ad"));
	CU_ASSERT(planned("eno2 master guests-up") && planned("guests-up master guests"));
	plan_for("eno3", NULL, false, true);
	CU_ASSERT(is_planned_before("delete dev guests-up", "dev eno3 master guests up"));
	/* Nothing is given up for cards that cannot be had. */
	plan_for("eno1", NULL, false, true);
	CU_ASSERT(!plan.commands.len && plan.problem.len);
	end();
}

static void test_card_with_address_is_given_back(void)
{
	begin();
	have_bond();
	addressed = "eno3";
	plan_for("eno2", "eno3", false, false);
	CU_ASSERT_STRING_EQUAL(buf_str(&plan.commands),
			       "link set dev eno3 nomaster\nlink set dev eno3 up group default\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&plan.problem), "it has an address"));
	end();
}

static void test_mtu_falls_first(void)
{
	begin();
	have_bond();
	put("guests-up", "mtu", "9600\n");
	plan_for("eno2", "eno4", false, true);
	CU_ASSERT(is_planned_before("dev guests-up mtu 9000", "eno4 master guests-up"));
	end();
}

static void test_only_vlans_in_use(void)
{
	Wire__SwitchOrder order = WIRE__SWITCH_ORDER__INIT;
	uint8_t trunk[512] = { 0x03, 0, 0x10, [511] = 0xc0 };

	order.bridge = (char *)"guests";
	order.trunk = (ProtobufCBinaryData){ sizeof(trunk), trunk };
	switch_plan_vlans(&order, "eno2", &plan.commands);
	CU_ASSERT_STRING_EQUAL(buf_str(&plan.commands),
			       "vlan add dev guests vid 1 self\nvlan del dev guests vid 1 self\n"
			       "vlan add dev eno2 vid 20\nvlan add dev eno2 vid 4094\n");
	switch_plan_free(&plan);
}

static void test_removal(void)
{
	begin();
	have_bond();
	switch_plan_removal(root, "guests", NULL, 0, &plan.commands);
	CU_ASSERT(planned("eno2 down mtu 1500 group default") && planned("delete dev guests\n"));
	switch_plan_free(&plan);
	put("vnet0", "tun_flags", "");
	stack("guests", "vnet0");
	switch_plan_removal(root, "guests", NULL, 0, &plan.commands);
	CU_ASSERT_EQUAL(plan.commands.len, 0);
	end();
}

static void test_what_carries_the_node_stays_up(void)
{
	begin();
	have_bond();
	stack("eno3.50", "eno3");
	plan_for("eno2", "eno4", false, true);
	CU_ASSERT(planned("eno3 nomaster") && planned("eno3 up") && !planned("eno3 down"));
	plan_for("eno2", "eno3", true, true);
	CU_ASSERT(planned("eno2 master guests-up") && !planned("eno3 down"));
	switch_plan_free(&plan);
	switch_plan_removal(root, "guests", NULL, 0, &plan.commands);
	CU_ASSERT(planned("delete dev guests\n") && !planned("eno3 down"));

	stack("guests-up.50", "guests-up");
	plan_for("eno2", NULL, false, true);
	CU_ASSERT(plan.problem.len && !plan.commands.len);
	switch_plan_removal(root, "guests", NULL, 0, &plan.commands);
	CU_ASSERT_EQUAL(plan.commands.len, 0);
	end();
}

UNIT_MAIN("agents/vm/switch_plan", { "after a boot", test_after_a_boot },
	  { "nothing to do", test_nothing_to_do },
	  { "cards of the node are never touched", test_cards_of_the_node_are_never_touched },
	  { "changes", test_changes }, { "only the VLANs in use", test_only_vlans_in_use },
	  { "a card with an address is given back", test_card_with_address_is_given_back },
	  { "what carries the node's traffic stays up", test_what_carries_the_node_stays_up },
	  { "the MTU falls first", test_mtu_falls_first }, { "removal", test_removal })

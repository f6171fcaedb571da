/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when the mode that clusterctl create chooses lets VMs move. */
#include "base/cleanup.h"
#include "clusterd/bootstrap.h"
#include "clusterd/core/apply.h"
#include "clusterd/core/balance/balance.h"
#include "clusterd/core/state/record.h"
#include "messages/arbiter.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static void carry_out(struct state *state, const Wire__Command *command)
{
	Wire__Verdict *verdict = apply_try(state, command);

	state_end(state, false);
	CU_ASSERT_EQUAL(verdict->code, WIRE__VERDICT__CODE__OK);
	record_free(verdict);
}

/* One node, whose interface has 1 Gbit/s. */
static struct state *cluster_with(const char *node, bool balances)
{
	static struct bootstrap genesis;
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	Wire__NetAddress address = WIRE__NET_ADDRESS__INIT, *addresses = &address;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	struct state *state = state_new();
	char why[300];

	genesis = (struct bootstrap){ .name = "c", .token_ms = 3000, .balances = balances };
	CU_ASSERT(!bootstrap_add_node(&genesis, node, why, sizeof(why)));
	if (bootstrap_command(&genesis, "00000000-0000-4000-8000-000000000001", 1, &command, why,
			      sizeof(why)) < 0) {
		CU_FAIL("no genesis");
		return state;
	}
	address.address = (char *)"10.0.0.1";
	address.mbit = 1000;
	facts.addresses = &addresses;
	facts.n_addresses = 1;
	command->genesis->nodes[0]->facts = wire_dup(&facts.base);
	carry_out(state, command);
	return state;
}

static bool moves_with(struct state *state, const char *name, const char *value)
{
	Wire__SettingSet set = WIRE__SETTING_SET__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	set.name = (char *)name;
	set.value = (char *)value;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &set;
	carry_out(state, &command);
	return !balance_why_not_automatic(state);
}

static void test_one_link(void)
{
	struct state *state = cluster_with("1=n1,10.0.0.1", true);

	CU_ASSERT(message_is(balance_why_not_automatic(state) ?: "", MSG_ARBITER_SHARED_LINK));
	CU_ASSERT(moves_with(state, "migration.bandwidth_mib_s", "100"));
	CU_ASSERT(!moves_with(state, "migration.bandwidth_mib_s", "115"));
	CU_ASSERT(!moves_with(state, "migration.bandwidth_mib_s", "0"));
	CU_ASSERT(moves_with(state, "migration.network", "10.9.0.0/24"));
	CU_ASSERT(!moves_with(state, "migration.network", "10.0.0.0/24"));
	CU_ASSERT(moves_with(state, "balance.mode", "automatic"));
	state_free(state);
}

static void test_two_links(void)
{
	for (int balances = 0; balances < 2; balances++) {
		struct state *state =
			cluster_with("1=n1,10.0.0.1,link=10.0.0.1,link=10.1.0.1", balances);

		CU_ASSERT_EQUAL(!balance_why_not_automatic(state), balances);
		state_free(state);
	}
}

UNIT_MAIN("clusterd/core/balance/preset", { "one link", test_one_link },
	  { "two links", test_two_links })

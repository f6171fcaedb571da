/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The proof of networks in a cluster: its orders, its verdicts, and what follows from them. */
#include "api/json_field.h"
#include "base/mem.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/network/vlan_proof.h"
#include "clusterd/core/network/proof_judge.h"
#include "clusterd/core/state/feature.h"
#include "messages/network.h"
#include "messages/network_proof.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define NOBODY(x) WIRE__SWITCH_HEARD__NOBODY__##x
#define DONE(answer) CU_ASSERT_STRING_EQUAL(answer, "")
#define LIVE WIRE__VM_MOVE__HOW__LIVE

enum { NODES = 3, VLANS = 3, REPORT_MS = 5000, VERDICT_MS = PROOF_HOLD_MS + 2 * REPORT_MS };

static const uint32_t vlans[VLANS] = { 0, 20, 30 };
/*
 * The report of each node's agent for these VLANs: a digit is the node that answers, s is an answer
 * to small frames only, - is silence, b is barred, and ? is untried. NULL: it reports nothing.
 * "": it cannot probe.
 */
static const char *hearing[NODES + 1];
static bool is_lossy, loses_jumbo_frames;
static const char *build_problem;
static Wire__SwitchOrder *orders[NODES + 1];

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 2) ?: world_core(world, 1));
}

static void report(struct world *world, unsigned node)
{
	Wire__SwitchHeard heard = WIRE__SWITCH_HEARD__INIT, *list = &heard;
	Wire__NetworkReport networks = WIRE__NETWORK_REPORT__INIT;
	uint32_t small[VLANS], large[VLANS];
	Wire__Load load = WIRE__LOAD__INIT;

	heard.n_vlans = heard.n_small = heard.n_large = strlen(hearing[node]);
	for (size_t i = 0; i < heard.n_vlans; i++) {
		char is = hearing[node][i];

		large[i] = is == 's' ? NOBODY(SILENT) : is >= '1' && is <= '9' ? is - '0' : 0;
		small[i] = is == 's'   ? node % NODES + 1
			   : is == '-' ? NOBODY(SILENT)
			   : is == 'b' ? NOBODY(BARRED)
				       : large[i];
		if (loses_jumbo_frames && orders[node]->full_mtu > 1500)
			large[i] = NOBODY(SILENT);
	}
	heard.stamp = orders[node]->stamp;
	heard.switch_id = switch_named(state_of(world), "lan")->id;
	heard.vlans = (uint32_t *)vlans;
	heard.small = small;
	heard.large = large;
	heard.uplink = (char *)"eno3";
	heard.port = (char *)"Gi1/0/7 of sw2";
	heard.lossy = is_lossy && node == 1;
	networks.switches = &list;
	networks.n_switches = 1;
	load.networks = &networks;
	world_load(world, node, &load);
}

static void pass(struct world *world, uint64_t for_ms)
{
	for (uint64_t end_ms = world_now(world) + for_ms; world_now(world) < end_ms;) {
		for (unsigned node = 1; node <= NODES; node++)
			if (hearing[node] && world_core(world, node))
				report(world, node);
		world_settle(world, REPORT_MS);
	}
}

static void hear(struct world *world, const char *n1, const char *n2, const char *n3,
		 uint64_t for_ms)
{
	hearing[1] = n1;
	hearing[2] = n2;
	hearing[3] = n3;
	pass(world, for_ms);
}

/* The verdicts on all nodes, in the letters of enum vlan_proof. */
static bool verdicts_are(struct world *world, const char *expected)
{
	const struct state *state = state_of(world);
	char seen[NODES * (VLANS + 1)], *at = seen;

	for (unsigned node = 1; node <= NODES; node++) {
		const Wire__SwitchProof *proof =
			vlan_proof_record(switch_named(state, "lan"), state_node(state, node));

		for (size_t i = 0; i < VLANS; i++)
			*at++ = "?ps-b"[vlan_proof_in(proof, vlans[i])];
		*at++ = node < NODES ? ' ' : '\0';
	}
	if (strcmp(seen, expected) != 0)
		fprintf(stderr, "the verdicts are %s, and not %s\n", seen, expected);
	return strcmp(seen, expected) == 0;
}

static void keep_order(unsigned node, const Wire__Watch *watch, Wire__NodeFacts *facts)
{
	if (!watch || !watch->n_switches)
		return;
	wire_free(orders[node]);
	orders[node] = wire_dup(&watch->switches[0]->base);
}

/* An agent with the card eno3, which builds what it is told to. */
static void build(unsigned node, const Wire__Watch *watch, Wire__NodeFacts *facts)
{
	static Wire__SwitchState states[NODES + 1], *lists[NODES + 1];
	static Wire__NetCard card = WIRE__NET_CARD__INIT, *cards = &card;

	keep_order(node, watch, facts);
	card.name = (char *)"eno3";
	card.max_mtu = 9000;
	facts->cards = &cards;
	facts->n_cards = 1;
	if (!orders[node])
		return;
	wire__switch_state__init(&states[node]);
	states[node].switch_id = orders[node]->switch_id;
	states[node].stamp = orders[node]->stamp;
	states[node].problem = (char *)build_problem;
	lists[node] = &states[node];
	facts->switches = &lists[node];
	facts->bridges = facts->linked_bridges = &orders[node]->bridge;
	facts->n_switches = facts->n_bridges = facts->n_linked_bridges = 1;
}

static void change(struct world *world, bool is_switch, bool adds, const char *name,
		   const char *key, const char *value)
{
	Wire__Param param = WIRE__PARAM__INIT, *params = &param;
	Wire__NetworkSet network = WIRE__NETWORK_SET__INIT;
	Wire__SwitchSet switch_ = WIRE__SWITCH_SET__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	param.key = (char *)key;
	param.value = (char *)value;
	network.name = switch_.name = (char *)name;
	network.changes = switch_.changes = &params;
	network.n_changes = switch_.n_changes = key != NULL;
	network.what = adds ? WIRE__NETWORK_SET__WHAT__ADD : WIRE__NETWORK_SET__WHAT__CHANGE;
	switch_.what = adds ? WIRE__SWITCH_SET__WHAT__ADD : WIRE__SWITCH_SET__WHAT__CHANGE;
	command.body_case =
		is_switch ? WIRE__COMMAND__BODY_SWITCH_SET : WIRE__COMMAND__BODY_NETWORK_SET;
	if (is_switch)
		command.switch_set = &switch_;
	else
		command.network_set = &network;
	world_ask(world, 2, &command);
	CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
	world_settle(world, 1000);
}

static struct world *begin_with_switch(bool is_built)
{
	struct world *world = world_new(NODES);

	world_raise_level(world, FEATURE_NETWORKS);
	world_test_fences(world);
	is_lossy = loses_jumbo_frames = false;
	build_problem = "";
	for (unsigned node = 1; node <= NODES; node++) {
		wire_free(steal_ptr(orders[node]));
		world_set_bridge(world, node, 1500);
		world_amend_facts(world, node, is_built ? build : keep_order);
	}
	world_settle(world, 2000);
	change(world, true, true, "lan", is_built ? "uplinks" : "bridge",
	       is_built ? "eno3" : "br0");
	change(world, false, true, "dmz", "vlan", "20");
	hear(world, "222", "333", "111", REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ppp"));
	return world;
}

static struct world *begin(void)
{
	return begin_with_switch(false);
}

static void set_mtus(struct world *world, uint32_t n1, uint32_t n2, uint32_t n3)
{
	world_set_bridge(world, 1, n1);
	world_set_bridge(world, 2, n2);
	world_set_bridge(world, 3, n3);
	pass(world, REPORT_MS);
}

static void test_orders(void)
{
	struct world *world = begin();

	CU_ASSERT(orders[1]->n_vlans == 1 && orders[1]->vlans[0] == 20);
	CU_ASSERT_EQUAL(orders[1]->full_mtu, 1500);
	CU_ASSERT_NOT_EQUAL(orders[1]->probe_mac, orders[2]->probe_mac);
	DONE(world_add_vm_on_bridge(world, "a"));
	world_settle(world, 2000);
	CU_ASSERT(orders[3]->n_vlans == 2 && orders[3]->vlans[0] == 0);
	change(world, false, true, "plain", NULL, NULL);
	change(world, false, false, "plain", "proof", "no");
	CU_ASSERT(orders[3]->n_vlans == 1 && orders[3]->vlans[0] == 20);
	set_mtus(world, 9000, 9000, 9000);
	CU_ASSERT_EQUAL(orders[3]->full_mtu, 9000);
	world_free(world);
}

static void test_full_mtu(void)
{
	struct world *world = begin();

	set_mtus(world, 9000, 1500, 1500);
	CU_ASSERT(orders[1]->full_mtu == 1500 && orders[2]->full_mtu == 1500);
	set_mtus(world, 9000, 1500, 9000);
	CU_ASSERT(orders[1]->full_mtu == 9000 && orders[2]->full_mtu == 1500);
	/* The 1500 bytes between n1 and n2 do not tell whether n1 or n3 loses 9000. */
	hear(world, "sss", "111", "sss", 2 * VERDICT_MS);
	CU_ASSERT(verdicts_are(world, "??? ppp ???"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_SMALL), 0);
	/* Larger frames of the others do testify. */
	hear(world, "333", "sss", "111", VERDICT_MS);
	CU_ASSERT(verdicts_are(world, "ppp sss ppp"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_SMALL, "node=n2", "mtu=1500"), 1);
	world_kill_node(world, 3);
	hear(world, "222", "111", NULL, 60000);
	CU_ASSERT_EQUAL(orders[1]->full_mtu, 1500);
	world_free(world);
}

/* The second node is the first that has a partner for the larger frames. */
static void test_raised_mtu(void)
{
	struct world *world = begin_with_switch(true);

	loses_jumbo_frames = true;
	change(world, true, false, "lan", "mtu", "9000");
	pass(world, 180000);
	CU_ASSERT(*switch_named(state_of(world), "lan")->stopped);
	CU_ASSERT_EQUAL(orders[1]->build->mtu, 9000);
	CU_ASSERT(orders[2]->build->mtu != 9000 && orders[3]->build->mtu != 9000);
	CU_ASSERT(verdicts_are(world, "ppp ppp ppp"));
	world_free(world);
}

static void test_vlan_that_is_no_longer_probed(void)
{
	struct world *world = begin_with_switch(true);

	hearing[1] = "2?2";
	change(world, true, false, "lan", "mtu", "9000");
	hear(world, "2?2", "3?3", "1?1", 120000);
	CU_ASSERT(*switch_named(state_of(world), "lan")->stopped);
	change(world, false, false, "dmz", "proof", "no");
	change(world, true, false, "lan", NULL, NULL);
	pass(world, 120000);
	CU_ASSERT_STRING_EQUAL(switch_named(state_of(world), "lan")->stopped, "");
	CU_ASSERT_EQUAL(orders[3]->build->mtu, 9000);
	world_free(world);
}

/* An agent reports a VLAN as untried after its full MTU has changed. */
static void test_fresh_in_turn(void)
{
	struct world *world = begin_with_switch(true);

	change(world, false, true, "plain", NULL, NULL);
	hearing[1] = "2??";
	change(world, true, false, "lan", "mtu", "9000");
	pass(world, 2 * REPORT_MS);
	hear(world, "?22", "333", "111", 2 * REPORT_MS);
	CU_ASSERT_EQUAL(switch_named(state_of(world), "lan")->turn, 1);
	hear(world, "222", "333", "111", 60000);
	CU_ASSERT_EQUAL(orders[3]->build->mtu, 9000);
	CU_ASSERT_EQUAL(switch_named(state_of(world), "lan")->turn, 0);
	world_free(world);
}

static void test_missing_card(void)
{
	struct world *world = begin_with_switch(true);

	build_problem = "eno4 cannot be an uplink";
	world_amend_facts(world, 3, build);
	pass(world, REPORT_MS);
	CU_ASSERT(*switch_state(state_node(state_of(world), 3), orders[3]->switch_id)->problem);
	CU_ASSERT_FALSE(orders[3]->unbuilt);
	change(world, false, true, "web", "vlan", "30");
	CU_ASSERT(said_has(world_marked_verdict(world)->warning, SAID(MSG_NETWORK_SWITCH_UNBUILT)));
	world_free(world);
}

static void test_fault_and_repair(void)
{
	struct world *world = begin();
	uint64_t index;

	hear(world, "222", "311", "s--", PROOF_HOLD_MS - 2 * REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ???"));
	pass(world, VERDICT_MS);
	/* n2 has heard n3 on the untagged network, so that one is in doubt. */
	CU_ASSERT(verdicts_are(world, "ppp ppp ?--"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_SILENT, "node=n3", "networks=*dmz*VLAN 30",
				     "port=*Gi1/0/7 of sw2*eno3*"), 1);
	hear(world, "222", "111", "sb-", VERDICT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp sb-"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_SMALL, "mtu=1500"), 1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_BARRED, "bridge=br0"), 1);
	/* The digest of the records is checked once after the last change. */
	pass(world, 120000);
	index = state_index(state_of(world));
	pass(world, 300000);
	CU_ASSERT_EQUAL(state_index(state_of(world)), index);
	hear(world, "222", "333", "111", REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ppp"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_WELL), 1);
	world_free(world);
}

/* The VLANs of one port fall silent one after the other, within a period of the agent. */
static void test_one_event(void)
{
	struct world *world = begin();

	hear(world, "222", "111", "-11", REPORT_MS);
	hear(world, "222", "111", "--1", 2 * REPORT_MS);
	hear(world, "222", "111", "---", VERDICT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ---"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_SILENT), 1);
	world_free(world);
}

static void test_no_alarm(void)
{
	struct world *world = begin();

	/* A VLAN goes and returns for all, who notice that one after the other. */
	hear(world, "222", "111", "1-1", 15000);
	hear(world, "2-2", "1-1", "1-1", 60000);
	CU_ASSERT(verdicts_are(world, "p?p p?p p?p"));
	hear(world, "222", "111", "1-1", 15000);
	hear(world, "222", "111", "111", REPORT_MS);
	/* A flood makes a node no witness. */
	is_lossy = true;
	hear(world, "222", "111", "---", 2 * VERDICT_MS);
	is_lossy = false;
	hear(world, "222", "111", "111", REPORT_MS);
	/* Two agents hang, so that the third gets no answer. */
	hear(world, NULL, NULL, "111", 30000);
	hear(world, NULL, NULL, "---", PROOF_KEEP_MS);
	CU_ASSERT(verdicts_are(world, "??? ??? ???"));
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_PROOF_SILENT, MSG_PROOF_WELL), 0);
	world_free(world);
}

static void test_restarts(void)
{
	struct world *world = begin();

	hear(world, "222", "111", "1-1", VERDICT_MS);
	for (unsigned node = 1; node <= NODES; node++) {
		const char *heard = hearing[node];

		world_stop_daemon(world, node);
		world_settle(world, 1000);
		world_start_daemon(world, node);
		world_settle(world, 3000);
		CU_ASSERT(verdicts_are(world, "ppp ppp p-p"));
		hearing[node] = "???";
		pass(world, 30000);
		CU_ASSERT(verdicts_are(world, "ppp ppp p-p"));
		hearing[node] = heard;
		pass(world, REPORT_MS);
	}
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_PROOF_SILENT), 1);
	world_kill_node(world, 1);
	hear(world, NULL, "3-3", "2-2", 2 * PROOF_KEEP_MS);
	CU_ASSERT(verdicts_are(world, "??? p?p p-p"));
	world_free(world);
}

static void test_boot(void)
{
	struct world *world = begin();

	hear(world, "222", "111", "1-1", VERDICT_MS);
	world_kill_node(world, 3);
	hear(world, "222", "111", NULL, 3 * PROOF_KEEP_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ???"));
	world_start_node(world, 3);
	pass(world, 2 * REPORT_MS);
	hear(world, "222", "111", "???", REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ?-?"));
	/* Its agent hangs. */
	hear(world, "222", "111", NULL, PROOF_KEEP_MS + 2 * REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ???"));
	world_free(world);
}

static void test_late_carrier(void)
{
	struct world *world = begin();

	hear(world, "222", "111", "1--", VERDICT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp p--"));
	/* The VLAN of dmz is in use, and the other broken one is not. */
	hear(world, "222", "111", "", 2 * PROOF_KEEP_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ?-?"));
	hear(world, "222", "111", "???", REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ?-?"));
	change(world, false, false, "dmz", "proof", "no");
	hear(world, "222", "111", "", 2 * REPORT_MS);
	CU_ASSERT(verdicts_are(world, "ppp ppp ???"));
	world_free(world);
}

/* Asks n1 as clusterctl does, and looks for a text in the answer. */
static bool answer_has(struct world *world, const char *question, const char *text)
{
	struct api_error refusal;
	size_t pages;
	json_auto_t *answer = control_fixture_read((struct core *)world_core(world, 1), question,
						   &pages, &refusal);
	_cleanup_(freep) char *dump = json_dumps(answer, JSON_ENCODE_ANY | JSON_COMPACT);

	return dump && strstr(dump, text);
}

static struct world *begin_with_vm(void)
{
	struct world *world = begin();

	DONE(world_add_vm_on_bridge(world, "a"));
	DONE(world_set(world, "a", "prefer", "n1,n3,n2"));
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	pass(world, REPORT_MS);
	if (world_runs(world, "a") != 1)
		DONE(world_move(world, "a", 1, LIVE));
	hear(world, "222", "111", "-11", VERDICT_MS);
	CU_ASSERT(world_has(world, "a", 1) && verdicts_are(world, "ppp ppp -pp"));
	return world;
}

static void test_moves(void)
{
	struct world *world = begin_with_vm();

	world_move(world, "a", 3, LIVE);
	CU_ASSERT(said_has(world_marked_verdict(world)->text, SAID(MSG_PROOF_AGAINST_MOVE)));
	DONE(world_set(world, "a", "protect_network", "no"));
	DONE(world_move(world, "a", 3, LIVE));
	pass(world, REPORT_MS);
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

static void drain_or_resume(struct world *world, const char *node, bool drains)
{
	Wire__NodeResume resume = WIRE__NODE_RESUME__INIT;
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	drain.name = resume.name = (char *)node;
	resume.failback = true;
	command.body_case =
		drains ? WIRE__COMMAND__BODY_NODE_DRAIN : WIRE__COMMAND__BODY_NODE_RESUME;
	if (drains)
		command.node_drain = &drain;
	else
		command.node_resume = &resume;
	world_ask(world, 2, &command);
	pass(world, 60000);
}

static void test_drain_and_failback(void)
{
	struct world *world = begin_with_vm();

	drain_or_resume(world, "n1", true);
	CU_ASSERT(world_has(world, "a", 2));
	hear(world, "-22", "333", "222", VERDICT_MS);
	drain_or_resume(world, "n1", false);
	CU_ASSERT(world_has(world, "a", 2));
	hear(world, "222", "333", "222", REPORT_MS);
	drain_or_resume(world, "n1", false);
	CU_ASSERT(world_has(world, "a", 1));
	world_free(world);
}

/* The balancer moves nothing without the loads of the nodes and of the VM. */
static void pass_with_loads(struct world *world, unsigned minutes)
{
	Wire__GuestLoad guest = WIRE__GUEST_LOAD__INIT, *guests = &guest;
	Wire__Load load = WIRE__LOAD__INIT;

	guest.vm = world_vm(world, "a")->id;
	guest.cpu = guest.peak = load.cpu = load.peak = 10;
	load.cpus = 8;
	load.free_mib = 4000;
	load.guests = &guests;
	for (unsigned step = 0; step < minutes * 60000 / REPORT_MS; step++) {
		for (unsigned node = 1; node <= NODES; node++) {
			load.n_guests = world_has(world, "a", node);
			world_load(world, node, &load);
		}
		pass(world, REPORT_MS);
	}
}

static void test_balancer(void)
{
	struct world *world = begin_with_vm();

	DONE(world_set_cluster(world, "balance.mode", "automatic"));
	DONE(world_set(world, "a", "prefer", "n3"));
	pass_with_loads(world, 30);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_MIGRATES_LIVE), 0);
	hear(world, "222", "333", "111", REPORT_MS);
	pass_with_loads(world, 30);
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

static void shut_down_n1(struct world *world)
{
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	drain.name = (char *)"n1";
	drain.shutdown = true;
	command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	world_ask(world, 2, &command);
	pass(world, 60000);
}

static void test_shutdown(void)
{
	for (unsigned to = 2; to <= 3; to++) {
		struct world *world = begin_with_vm();

		if (to == 3)
			DONE(world_set(world, "a", "owners", "n1,n3"));
		shut_down_n1(world);
		CU_ASSERT(world_has(world, "a", to));
		CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_MIGRATES_LIVE), 1);
		world_free(world);
	}
}

/* The VM prefers n3, which has no network, to n2, which only loses large frames. */
static void test_lesser_harm(void)
{
	for (unsigned dies = 0; dies <= 1; dies++) {
		struct world *world = begin_with_vm();

		/* An untried VLAN keeps its verdict, so n3 can testify against n2. */
		hear(world, "333", "s11", "?11", VERDICT_MS);
		CU_ASSERT(verdicts_are(world, "ppp spp -pp"));
		if (dies) {
			world_kill_node(world, 1);
			hear(world, NULL, "s33", "-22", 120000);
		} else {
			shut_down_n1(world);
		}
		CU_ASSERT(world_has(world, "a", 2));
		world_free(world);
	}
}

static void test_failover(void)
{
	static const char survives[] = "{'do':'survives','failure':'node/n1'}";

	for (unsigned to = 2; to <= 3; to++) {
		struct world *world = begin_with_vm();

		if (to == 3)
			DONE(world_set(world, "a", "owners", "n1,n3"));
		pass(world, REPORT_MS);
		CU_ASSERT(answer_has(world, "{'do':'status'}", "does not reach the other nodes"));
		CU_ASSERT(
			answer_has(world, survives, to == 2 ? "\"lost\":0" : "broken connection"));
		CU_ASSERT_EQUAL(answer_has(world, "{'do':'vms'}", "broken connection"), to == 3);
		world_kill_node(world, 1);
		hear(world, NULL, "-33", "-22", 120000);
		CU_ASSERT(world_has(world, "a", to));
		world_free(world);
	}
}

UNIT_MAIN("clusterd/core/network/proof", { "orders", test_orders },
	  { "fault and repair", test_fault_and_repair }, { "one event", test_one_event },
	  { "no alarm", test_no_alarm }, { "restarts", test_restarts }, { "boot", test_boot },
	  { "moves", test_moves }, { "drain and failback", test_drain_and_failback },
	  { "failover", test_failover }, { "full mtu", test_full_mtu },
	  { "raised mtu", test_raised_mtu }, { "fresh in turn", test_fresh_in_turn },
	  { "missing card", test_missing_card }, { "late carrier", test_late_carrier },
	  { "a VLAN that is no longer probed", test_vlan_that_is_no_longer_probed },
	  { "balancer", test_balancer }, { "shutdown", test_shutdown },
	  { "lesser harm", test_lesser_harm })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Switches in the log, and a change that goes from node to node. */
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/network/rollout.h"
#include "clusterd/core/state/feature.h"
#include "messages/switch.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define WHAT(x) WIRE__SWITCH_SET__WHAT__##x

enum { NODES = 3 };

/* An agent that builds what it is told to. eno1 has an address, eno4 no cable, eno5 is faulty. */
static struct agent {
	Wire__SwitchOrder *order;
	Wire__SwitchState state, *states;
	char *bridges;
} agents[NODES + 1];
static unsigned most_trying;
static bool is_slow; /* no link comes back */

static bool has_uplink(const Wire__SwitchOrder *order, const char *card)
{
	return order->build && strcmp(order->build->uplinks[0], card) == 0;
}

static void add_cards(Wire__NodeFacts *facts)
{
	static const char *const names[] = { "eno1", "eno2", "eno3", "eno4", "eno5" };
	static Wire__NetCard cards[ARRAY_SIZE(names)], *list[ARRAY_SIZE(names)];

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		wire__net_card__init(&cards[i]);
		cards[i].name = (char *)names[i];
		cards[i].max_mtu = 9000;
		cards[i].has_address = i == 0;
		list[i] = &cards[i];
	}
	facts->cards = list;
	facts->n_cards = ARRAY_SIZE(names);
}

static void build(unsigned node, const Wire__Watch *watch, Wire__NodeFacts *facts)
{
	struct agent *agent = &agents[node];

	if (watch && watch->node) {
		wire_free(agent->order);
		agent->order = watch->n_switches ? wire_dup(&watch->switches[0]->base) : NULL;
	}
	add_cards(facts);
	if (!agent->order || !agent->order->build)
		return;
	wire__switch_state__init(&agent->state);
	agent->state.switch_id = agent->order->switch_id;
	agent->state.stamp = agent->order->stamp;
	if (has_uplink(agent->order, "eno5"))
		agent->state.problem = (char *)"it burns";
	agent->states = &agent->state;
	agent->bridges = agent->order->bridge;
	facts->switches = &agent->states;
	facts->bridges = facts->linked_bridges = facts->unlinked_bridges = &agent->bridges;
	facts->n_switches = facts->n_bridges = 1;
	facts->n_unlinked_bridges = has_uplink(agent->order, "eno4") || is_slow;
	facts->n_linked_bridges = !facts->n_unlinked_bridges;
}

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

/* first and second are KEY=VALUE, or NULL. */
static Wire__Verdict__Code ask(struct world *world, Wire__SwitchSet__What what, const char *name,
			       const char *first, const char *second)
{
	Wire__Param changes[2] = { WIRE__PARAM__INIT, WIRE__PARAM__INIT };
	Wire__Param *list[] = { &changes[0], &changes[1] };
	Wire__SwitchSet set = WIRE__SWITCH_SET__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;
	const char *const pairs[] = { first, second };
	char texts[2][100];

	for (size_t i = 0; i < 2 && pairs[i]; i++, set.n_changes++) {
		snprintf(texts[i], sizeof(texts[i]), "%s", pairs[i]);
		changes[i].value = texts[i];
		changes[i].key = strsep(&changes[i].value, "=");
	}
	set.what = what;
	set.name = (char *)name;
	set.changes = list;
	command.body_case = WIRE__COMMAND__BODY_SWITCH_SET;
	command.switch_set = &set;
	world_ask(world, 1, &command);
	return world_verdict(world)->code;
}

static struct world *begin(void)
{
	struct world *world = world_new(NODES);

	world_raise_level(world, FEATURE_NETWORKS);
	for (unsigned node = 1; node <= NODES; node++)
		world_amend_facts(world, node, build);
	world_settle(world, 5000);
	most_trying = 0;
	return world;
}

static struct world *begin_with(const char *name)
{
	struct world *world = begin();

	CU_ASSERT_EQUAL(ask(world, WHAT(ADD), name, "uplinks=eno2", NULL), 0);
	world_settle(world, 5000);
	return world;
}

static void end(struct world *world)
{
	world_free(world);
	for (unsigned node = 1; node <= NODES; node++)
		wire_free(steal_ptr(agents[node].order));
}

/* The nodes that have that card as their uplink: bit n-1 = node n. */
static unsigned nodes_on(const char *card)
{
	unsigned nodes = 0;

	for (unsigned node = 1; node <= NODES; node++)
		if (agents[node].order && has_uplink(agents[node].order, card))
			nodes |= 1U << (node - 1);
	return nodes;
}

static void run_change(struct world *world, const char *card)
{
	for (uint64_t end_ms = world_now(world) + 4 * ROLLOUT_TURN_MS;
	     rollout_goes_on(state_of(world), state_cluster(state_of(world))->switches[0]) &&
	     world_now(world) < end_ms;
	     world_tick(world))
		if ((unsigned)__builtin_popcount(nodes_on(card)) > most_trying)
			most_trying = (unsigned)__builtin_popcount(nodes_on(card));
	world_settle(world, 5000);
}

static void test_bad_input_changes_nothing(void)
{
	static const struct {
		const char *name, *first, *second, *said;
	} cases[] = {
		{ "new", "uplinks=eno9", NULL, MSG_SWITCH_NO_CARD_THERE },
		{ "new", "uplinks=eno1", NULL, MSG_SWITCH_CARD_REFUSED },
		{ "new", "uplinks=eno3", "mtu=9001", MSG_SWITCH_CARD_REFUSED },
		{ "new", "uplinks=eno3", "uplinks=n3=eno1", MSG_SWITCH_CARD_REFUSED },
		{ "new", "uplinks=eno2,eno3", NULL, MSG_SWITCH_CARD_OF_OTHER },
		{ "new", "uplinks=eno3", "uplinks=eno4", MSG_SWITCH_UPLINKS_TWICE },
		{ "new", "uplinks=eno3,eno3", NULL, MSG_SWITCH_CARDS_INVALID },
		{ "new", "uplinks=eno3 up", NULL, MSG_SWITCH_CARDS_INVALID },
		{ "new", "uplinks=eno3", "uplinks=n9=eno3", MSG_SWITCH_NO_NODE },
		{ "new", "uplinks=eno3", "mtu=9k", MSG_SWITCH_MTU_INVALID },
		{ "new", "uplinks=eno3", "speed=1", MSG_SWITCH_KEY },
		{ "new", "mtu=9000", NULL, MSG_SWITCH_NEEDS_UPLINKS },
		{ "new", "bridge=br9", NULL, MSG_SWITCH_NO_BRIDGE },
		{ "new", "bridge=guests", NULL, MSG_SWITCH_BRIDGE_TAKEN },
		{ "new", "bridge=br0", "mtu=9000", MSG_SWITCH_LEFT_ALONE },
		{ "eno3", "uplinks=eno3", NULL, MSG_SWITCH_NAME_TAKEN },
		{ "guests", "uplinks=eno3", NULL, MSG_SWITCH_EXISTS },
		{ "guests-up", "uplinks=eno3", NULL, MSG_SWITCH_NAME_OF_BOND },
		{ "thirteen-long", "uplinks=eno3", NULL, MSG_SWITCH_NAME_INVALID },
	};
	struct world *world = begin_with("guests");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT(ask(world, WHAT(ADD), cases[i].name, cases[i].first, cases[i].second));
		CU_ASSERT(said_is(world_marked_verdict(world)->text, cases[i].said, NULL));
		CU_ASSERT_EQUAL(state_cluster(state_of(world))->n_switches, 1);
		CU_ASSERT_EQUAL(state_node(state_of(world), 3)->n_switches, 0);
	}
	CU_ASSERT(ask(world, WHAT(CHANGE), "guests", "uplinks=eno1", NULL));
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(nodes_on("eno2"), 7);
	end(world);
}

static void test_change_reaches_all(void)
{
	struct world *world = begin_with("guests");

	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=eno3", "uplinks=n2=eno2"), 0);
	run_change(world, "eno3");
	CU_ASSERT_EQUAL(nodes_on("eno3"), 5);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SWITCH_NODE_CHANGED), 2);
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=n2=", NULL), 0);
	run_change(world, "eno3");
	CU_ASSERT_EQUAL(nodes_on("eno3"), 7);
	CU_ASSERT_EQUAL(state_node(state_of(world), 2)->n_switches, 0);
	end(world);
}

static void stops_at_first_node(const char *change, const char *card)
{
	struct world *world = begin_with("guests");

	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", change, NULL), 0);
	run_change(world, card);
	CU_ASSERT_EQUAL(most_trying, 1);
	CU_ASSERT_EQUAL(nodes_on("eno2"), 7);
	CU_ASSERT(message_is(switch_named(state_of(world), "guests")->stopped, MSG_SWITCH_STOPPED));
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=eno2", NULL), 0);
	CU_ASSERT_FALSE(rollout_goes_on(state_of(world), switch_named(state_of(world), "guests")));
	CU_ASSERT_STRING_EQUAL(switch_named(state_of(world), "guests")->stopped, "");
	end(world);
}

static void test_wrong_change_stops(void)
{
	stops_at_first_node("uplinks=eno4", "eno4");
	stops_at_first_node("uplinks=eno5", "eno5");
}

/* The node that has tried has no link when the command is repeated. */
static void test_repeat_expects_as_much(void)
{
	struct world *world = begin_with("guests");

	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=n2=eno4", NULL), 0);
	while (rollout_has_link(switch_named(state_of(world), "guests"),
				state_node(state_of(world), 2)))
		world_tick(world);
	is_slow = true;
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", NULL, NULL), 0);
	run_change(world, "eno4");
	is_slow = false;
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SWITCH_NODE_CHANGED), 0);
	CU_ASSERT_EQUAL(nodes_on("eno2"), 7);
	end(world);
}

static void test_node_that_is_away(void)
{
	struct world *world = begin_with("guests");

	world_stop_daemon(world, 3);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=eno3", NULL), 0);
	CU_ASSERT(said_has(world_marked_verdict(world)->warning, SAID(MSG_SWITCH_NODES_AWAY)));
	run_change(world, "eno3");
	CU_ASSERT_EQUAL(nodes_on("eno3"), 3);
	world_start_daemon(world, 3);
	world_settle(world, 15000);
	CU_ASSERT_EQUAL(nodes_on("eno3"), 7);
	end(world);
}

/* The uplink with which a node that joins now is to begin. */
static const char *uplink_of_new(struct world *world, const char *name, const char *address)
{
	Wire__NodeAdd add = WIRE__NODE_ADD__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	add.name = (char *)name;
	add.address = (char *)address;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &add;
	world_ask(world, 1, &command);
	CU_ASSERT_EQUAL_FATAL(world_verdict(world)->code, 0);
	return switch_build_now(switch_named(state_of(world), "guests"),
				state_node_named(state_of(world), name)).uplinks[0];
}

static void test_node_that_joins(void)
{
	struct world *world = begin_with("guests");

	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=eno3", NULL), 0);
	run_change(world, "eno3");
	CU_ASSERT_STRING_EQUAL(uplink_of_new(world, "n4", "10.0.0.4"), "eno3");
	end(world);

	world = begin_with("guests");
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=eno5", NULL), 0);
	run_change(world, "eno5");
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "guests", "uplinks=eno4", NULL), 0);
	run_change(world, "eno4");
	CU_ASSERT_STRING_EQUAL(uplink_of_new(world, "n4", "10.0.0.4"), "eno2");
	end(world);
}

static void test_used_switch_stays(void)
{
	struct world *world = begin_with("br0");

	world_add_vm_on_bridge(world, "web");
	world_settle(world, 5000);
	CU_ASSERT(world_runs(world, "web"));
	CU_ASSERT(ask(world, WHAT(REMOVE), "br0", NULL, NULL));
	CU_ASSERT(said_is(world_marked_verdict(world)->text, MSG_SWITCH_HAS_VM, NULL));
	CU_ASSERT_EQUAL(ask(world, WHAT(CHANGE), "br0", "uplinks=n2=eno3", "mtu=9000"), 0);
	CU_ASSERT(said_has(world_marked_verdict(world)->warning, SAID(MSG_SWITCH_OUTAGE)));
	world_stop_by_force(world, "web");
	world_settle(world, 5000);
	world_remove_vm(world, "web");
	CU_ASSERT_EQUAL(ask(world, WHAT(REMOVE), "br0", NULL, NULL), 0);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(nodes_on("eno2") | nodes_on("eno3"), 0);
	CU_ASSERT_EQUAL(state_node(state_of(world), 2)->n_switches, 0);
	end(world);
}

UNIT_MAIN("core/network/switches", { "bad input changes nothing", test_bad_input_changes_nothing },
	  { "a change reaches all nodes", test_change_reaches_all },
	  { "a wrong change stops", test_wrong_change_stops },
	  { "a repeated change expects as much", test_repeat_expects_as_much },
	  { "a node that is away", test_node_that_is_away },
	  { "a node that joins gets no change that has stopped", test_node_that_joins },
	  { "a switch that is used stays", test_used_switch_stays })

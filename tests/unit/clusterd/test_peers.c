/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which ports of the other nodes a node must reach, according to their records. */
#include "clusterd/peers.h"

#include <string.h>

#include "base/buf.h"
#include "clusterd/core/state/record.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { SELF = 1, WITNESS = 4, AWAY = 5, MEMBERS = 0xf };

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

static void put_node(struct state *state, uint32_t id)
{
	char name[] = { 'n', (char)('0' + id), '\0' }, address[] = "10.0.0.?", fast[] = "10.9.0.?";
	char *links[] = { (char *)"10.1.0.3", (char *)"10.2.0.3" };
	Wire__NetAddress told = WIRE__NET_ADDRESS__INIT, *addresses[] = { &told };
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	address[7] = fast[7] = (char)('0' + id);
	told.address = fast;
	told.prefix = 24;
	facts.addresses = addresses;
	facts.n_addresses = id == 2;
	node.id = id;
	node.name = name;
	node.address = address;
	node.facts = &facts;
	node.witness = id == WITNESS;
	node.ring_links = links;
	node.n_ring_links = id == 3 ? 2 : 0;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

static void set(struct state *state, enum setting_id id, const char *value)
{
	Wire__Setting setting = WIRE__SETTING__INIT;

	setting.id = (uint64_t)id + 1;
	setting.value = (char *)value;
	put(state, WIRE__TABLE__TABLE_SETTING, setting.id, &setting.base);
}

static void put_volume(struct state *state, const char *driver)
{
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.id = 1;
	volume.driver = (char *)driver;
	put(state, WIRE__TABLE__TABLE_VOLUME, 1, &volume.base);
}

static void check(const struct state *state, uint32_t self, const char *expected)
{
	_cleanup_(wire_freep) Wire__Survey *survey = wire_new(&wire__survey__descriptor);
	_cleanup_(buf_free) struct buf seen = { 0 };

	peers_add(state, MEMBERS, self, survey);
	for (size_t i = 0; i < survey->n_peers; i++) {
		const Wire__SurveyPeer *peer = survey->peers[i];

		buf_printf(&seen, "%s%s", i ? "; " : "", peer->name);
		for (size_t k = 0; k < peer->n_ports; k++)
			buf_printf(&seen, " %s:%u", peer->ports[k]->address, peer->ports[k]->port);
	}
	CU_ASSERT_STRING_EQUAL(buf_str(&seen), expected);
}

static void test_ports(void)
{
	struct state *state = state_new();

	for (uint32_t id = 1; id <= AWAY; id++)
		put_node(state, id);
	check(state, SELF, "n2 10.0.0.2:16514 10.0.0.2:0; n3 10.0.0.3:16514 10.0.0.3:0; n4");
	/* It runs no VMs. */
	check(state, WITNESS, "n1; n2; n3");
	put_volume(state, "nfs");
	check(state, 2, "n1 10.0.0.1:16514 10.0.0.1:0; n3 10.0.0.3:16514 10.0.0.3:0; n4");
	put_volume(state, "gfs2");
	check(state, 2, "n1 10.0.0.1:16514 10.0.0.1:0 10.0.0.1:21064; "
			"n3 10.0.0.3:16514 10.0.0.3:0 10.1.0.3:21064; n4");
	put_volume(state, "nfs");
	/* Only n2 has an address there. */
	set(state, SET_MIGRATION_NETWORK, "10.9.0.0/24");
	set(state, SET_MIGRATION_CONNECT_URI, "qemu+tcp://%s/system");
	check(state, SELF, "n2 10.0.0.2:16509 10.9.0.2:0; n3 10.0.0.3:16509; n4");
	set(state, SET_MIGRATION_DATA_URI, "rdma://%s");
	check(state, SELF, "n2 10.0.0.2:16509; n3 10.0.0.3:16509; n4");
	state_free(state);
}

static void test_addresses(void)
{
	_cleanup_(wire_freep) Wire__Survey *survey = wire_new(&wire__survey__descriptor);
	struct state *state = state_new();

	for (uint32_t id = 1; id <= 3; id++)
		put_node(state, id);
	peers_add(state, MEMBERS, SELF, survey);
	CU_ASSERT_EQUAL_FATAL(survey->n_peers, 2);
	CU_ASSERT_EQUAL_FATAL(survey->peers[0]->n_addresses, 2);
	CU_ASSERT_STRING_EQUAL(survey->peers[0]->addresses[1], "10.9.0.2");
	CU_ASSERT_EQUAL_FATAL(survey->peers[1]->n_addresses, 3);
	CU_ASSERT_STRING_EQUAL(survey->peers[1]->addresses[2], "10.2.0.3");
	state_free(state);
}

/* Each that runs VMs sends to one, and gets from one. */
static void test_next(void)
{
	static const struct { uint32_t self; const char *next; } cases[] = {
		{ 1, "n2" }, { 2, "n3" }, { 3, "n1" }, { WITNESS, "" },
	};
	struct state *state = state_new();

	for (uint32_t id = 1; id <= AWAY; id++)
		put_node(state, id);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(wire_freep) Wire__Survey *survey = wire_new(&wire__survey__descriptor);
		_cleanup_(buf_free) struct buf next = { 0 };

		peers_add(state, MEMBERS, cases[i].self, survey);
		for (size_t k = 0; k < survey->n_peers; k++)
			if (survey->peers[k]->is_next)
				buf_append_str(&next, survey->peers[k]->name);
		CU_ASSERT_STRING_EQUAL(buf_str(&next), cases[i].next);
	}
	state_free(state);
}

UNIT_MAIN("clusterd/peers", { "ports", test_ports }, { "addresses", test_addresses },
	  { "next", test_next })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the first entry of a new cluster's log. */
#include "clusterd/bootstrap.h"
#include "clusterd/core/core.h"
#include "clusterd/core/state/settings.h"
#include "messages/message.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static void test_node_texts(void)
{
	static const struct {
		const char *text;
		int result;
	} cases[] = {
		{ "1=n1,10.0.0.1", 0 },
		{ "64=n64,fd00::1,domain=rack1,learner", 0 },
		{ "2=n2,host.example,witness", 0 },
		{ "0=n0,10.0.0.9", -EINVAL },
		{ "65=n65,10.0.0.9", -EINVAL },
		{ "3=n3", -EINVAL },
		{ "3=,10.0.0.9", -EINVAL },
		{ "3=n3,", -EINVAL },
		{ "3=n3,10.0.0.9,", 0 },
		{ "4=n4,bad address", -EINVAL },
		{ "4=n4,10.0.0.10,what", -EINVAL },
		{ "4=n4,10.0.0.10,domain=", -EINVAL },
		{ "4=n/4,10.0.0.10", -EINVAL },
		{ "n4", -EINVAL },
		{ "=n4,10.0.0.10", -EINVAL },
		{ "", -EINVAL },
		{ "1=other,10.0.0.11", -EINVAL },
		{ "5=n1,10.0.0.11", -EINVAL },
		{ "5=n5,10.0.0.1", -EINVAL },
		{ "5=n5,::ffff:10.0.0.1", -EINVAL },
		{ "5=n5,localhost", -EINVAL },
		{ "5=n5,0.0.0.0", -EINVAL },
	};
	struct bootstrap genesis = { 0 };
	char why[400];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		int result = bootstrap_add_node(&genesis, cases[i].text, why, sizeof(why));

		CU_ASSERT_EQUAL(result, cases[i].result);
		if (result != cases[i].result)
			printf("case %zu: %d\n", i, result);
	}
	CU_ASSERT_EQUAL_FATAL(genesis.nodes_n, 4);
	CU_ASSERT_EQUAL(genesis.nodes[1].id, 2);
	CU_ASSERT_TRUE(genesis.nodes[1].witness);
	CU_ASSERT_TRUE(genesis.nodes[3].learner);
	CU_ASSERT_STRING_EQUAL(genesis.nodes[3].domain, "rack1");
}

static void fill(struct bootstrap *genesis, const char *kinds)
{
	*genesis = (struct bootstrap){ .name = "demo" };
	for (uint32_t i = 0; kinds[i]; i++) {
		char text[100], why[400];

		snprintf(text, sizeof(text), "%u=n%u,10.0.0.%u%s", i + 1, i + 1, i + 1,
			 kinds[i] == 'l'   ? ",learner"
			 : kinds[i] == 'w' ? ",witness"
					   : "");
		CU_ASSERT_EQUAL(bootstrap_add_node(genesis, text, why, sizeof(why)), 0);
	}
}

static void test_ring_of_one(void)
{
	struct bootstrap genesis = { .name = "demo" };
	Wire__Command *command;
	char why[400];

	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "1=n1,10.0.0.1", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_set_ring(&genesis, "lan", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(bootstrap_command(&genesis, "u", 1, &command, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(command->genesis->cluster->ring->idle_rounds, 10);
	wire_free(command);
}

/* Without --ring nothing of it is on record. */
static void test_ring(void)
{
	struct bootstrap genesis = { .name = "demo" };
	Wire__Command *command;
	char why[400];

	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "1=n1,10.0.0.1,link=10.1.0.1,link=10.2.0.1",
					   why, sizeof(why)),
			0);
	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "2=n2,10.0.0.2", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "3=n3,10.0.0.3,link=", why, sizeof(why)),
			-EINVAL);
	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "3=n3,10.0.0.3,link=a,link=b,link=c", why,
					   sizeof(why)),
			-EINVAL);
	CU_ASSERT_EQUAL(bootstrap_command(&genesis, "u", 1, &command, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NULL(command->genesis->cluster->ring);
	CU_ASSERT_EQUAL(command->genesis->nodes[0]->n_ring_links, 0);
	wire_free(command);

	CU_ASSERT_EQUAL(bootstrap_set_ring(&genesis, "wan", why, sizeof(why)), -EINVAL);
	CU_ASSERT_EQUAL(bootstrap_set_ring(&genesis, "100ms", why, sizeof(why)), -EINVAL);
	CU_ASSERT_EQUAL(bootstrap_set_ring(&genesis, "10s", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(genesis.token_ms, 10000);
	CU_ASSERT_EQUAL(bootstrap_set_ring(&genesis, "lan", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_command(&genesis, "u", 1, &command, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(command->genesis->cluster->ring);
	CU_ASSERT_EQUAL(command->genesis->cluster->ring->token_ms, 3000);
	CU_ASSERT_EQUAL(command->genesis->cluster->ring->idle_rounds, 0);
	CU_ASSERT_EQUAL_FATAL(command->genesis->nodes[0]->n_ring_links, 2);
	CU_ASSERT_STRING_EQUAL(command->genesis->nodes[0]->ring_links[1], "10.2.0.1");
	CU_ASSERT_STRING_EQUAL(command->genesis->nodes[1]->ring_links[0], "10.0.0.2");
	wire_free(command);
	/* Corosync refuses a file with both kinds in one link, or a name that it cannot look up. */
	CU_ASSERT_EQUAL(
		bootstrap_add_node(&genesis, "3=n3,n3.example,link=fd00::3", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_command(&genesis, "u", 1, &command, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "n3 has fd00::3"));
	genesis.nodes[2].links_n = 0;
	CU_ASSERT_EQUAL(bootstrap_command(&genesis, "u", 1, &command, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "n3 has n3.example"));
}

/* It is set from the first entry on. */
static void test_network(void)
{
	struct bootstrap genesis = { .name = "hall1" };
	Wire__Command *command = NULL;
	struct update update;
	bool is_kept = false;
	char why[300];

	CU_ASSERT_EQUAL(bootstrap_add_node(&genesis, "1=n1,10.0.0.1", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(bootstrap_set_network(&genesis, "10.9", why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "like 10.9.0.0/24"));
	CU_ASSERT_FALSE(message_has_marks(why, strlen(why)));
	CU_ASSERT_EQUAL(bootstrap_set_network(&genesis, "10.9.0.0/24", why, sizeof(why)), 0);
	CU_ASSERT_EQUAL_FATAL(bootstrap_command(&genesis, "u", 1, &command, why, sizeof(why)), 0);
	CU_ASSERT_EQUAL(command->genesis->n_settings, 1);
	update_init(&update);
	CU_ASSERT_EQUAL(core_genesis(command, &update), 0);
	for (size_t i = 0; i < update.persists_n; i++)
		is_kept |= update.persists[i].kind == PERSIST_PUT &&
			   update.persists[i].table == WIRE__TABLE__TABLE_SETTING &&
			   update.persists[i].id == SET_MIGRATION_NETWORK + 1;
	CU_ASSERT_TRUE(is_kept);
	update_reset(&update);
	wire_free(command);
}

static void test_place(void)
{
	static const struct {
		uint32_t node;
		const char *host, *why; /* NULL: it may begin here */
	} cases[] = {
		{ 1, "n1", NULL },
		{ 2, "n2.example.org", NULL },
		{ 2, "kvm7", NULL },
		{ 2, "", NULL },
		{ 0, "n9", NULL },
		{ 3, "n3",
		  "This node's Corosync id is 3, but no --node has that id: create the cluster on "
		  "one of its nodes, and give each node the nodeid that it has in corosync.conf" },
		{ 1, "n2",
		  "This node's Corosync id is 1, which --node assigns to n1, but this host is n2, "
		  "listed with id 2: give each node the nodeid that it has in corosync.conf" },
	};
	struct bootstrap genesis;

	fill(&genesis, "dd");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char why[400] = "";
		int result = bootstrap_check_place(&genesis, cases[i].node, cases[i].host, why,
						   sizeof(why));

		CU_ASSERT_EQUAL(result, cases[i].why ? -EXDEV : 0);
		CU_ASSERT_STRING_EQUAL(why, cases[i].why ? cases[i].why : "");
	}
}

static void test_voters(void)
{
	static const struct {
		const char *kinds, *voters; /* NULL: refused */
	} cases[] = {
		{ "", NULL },		  { "d", "1" },		    { "dd", "1" },
		{ "ddw", "1 2 3" },	  { "ddd", "1 2 3" },	    { "dddd", "1 2 3" },
		{ "ddddd", "1 2 3 4 5" }, { "dddddd", "1 2 3 4 5" }, { "l", NULL },
		{ "ldll", "2" },	  { "ddl", "1" },	    { "dldld", "1 3 5" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct bootstrap genesis;
		uint32_t voters[GENESIS_VOTERS_MAX];
		char why[400] = "", text[50] = "";
		size_t n = 0;
		int result;

		fill(&genesis, cases[i].kinds);
		result = bootstrap_voters(&genesis, voters, &n, why, sizeof(why));
		CU_ASSERT_EQUAL(result, cases[i].voters ? 0 : -EINVAL);
		for (size_t k = 0; k < n; k++)
			snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%u",
				 k ? " " : "", voters[k]);
		CU_ASSERT_STRING_EQUAL(text, cases[i].voters ? cases[i].voters : "");
		CU_ASSERT_EQUAL(bootstrap_is_of_two(&genesis),
				strcmp(cases[i].kinds, "dd") == 0 ||
					strcmp(cases[i].kinds, "ddl") == 0);
	}
}

static void test_command(void)
{
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	struct bootstrap genesis;
	char why[400];

	fill(&genesis, "ddwl");
	CU_ASSERT_EQUAL_FATAL(bootstrap_command(&genesis, "u-u-i-d", 7, &command, why, sizeof(why)),
			      0);
	CU_ASSERT_EQUAL_FATAL(command->body_case, WIRE__COMMAND__BODY_GENESIS);
	CU_ASSERT_EQUAL(command->genesis->cluster->id, 1);
	CU_ASSERT_STRING_EQUAL(command->genesis->cluster->uuid, "u-u-i-d");
	CU_ASSERT_STRING_EQUAL(command->genesis->cluster->name, "demo");
	CU_ASSERT_EQUAL(command->genesis->cluster->n_voters, 3);
	CU_ASSERT_EQUAL_FATAL(command->genesis->n_nodes, 4);
	CU_ASSERT_STRING_EQUAL(command->genesis->nodes[2]->name, "n3");
	CU_ASSERT_TRUE(command->genesis->nodes[2]->witness);
	genesis.name = "bad name";
	CU_ASSERT_EQUAL(bootstrap_command(&genesis, "u", 7, &command, why, sizeof(why)), -EINVAL);
	genesis.name = NULL;
	CU_ASSERT_EQUAL(bootstrap_command(&genesis, "u", 7, &command, why, sizeof(why)), -EINVAL);
}

UNIT_MAIN("clusterd/bootstrap", { "node texts", test_node_texts }, { "place", test_place },
	  { "voters", test_voters }, { "command", test_command }, { "ring", test_ring },
	  { "ring of one", test_ring_of_one }, { "network", test_network })

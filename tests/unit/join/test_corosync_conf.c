/* SPDX-License-Identifier: GPL-2.0-or-later */
/* corosync.conf as it is written, and what is found out about one that is there. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "join/corosync_conf.h"
#include "tests/unit/unit.h"

static const struct ring two = {
	.version = 7,
	.name = "first",
	.token_ms = RING_TOKEN_LAN_MS,
	.coefficient_ms = RING_COEFFICIENT_MS,
	.nodes = { { .id = 1, .name = "n1", .links = { "192.0.2.1", "10.9.0.1" }, .links_n = 2 },
		   { .id = 3, .name = "n3", .links = { "192.0.2.3", "10.9.0.3" }, .links_n = 2 } },
	.nodes_n = 2,
};

/* To the byte: what nodes of another version compare with. */
static void test_text(void)
{
	static const char expected[] =
		"# clusterd: version 7, sum SUM\n"
		"# Written anew when nodes or their links change: clusterctl(8), NODES. If you "
		"change\n"
		"# it, clusterd leaves it alone, and nothing new is put in force until you move it "
		"away.\n"
		"totem {\n"
		"\tversion: 2\n"
		"\tcluster_name: first\n"
		"\ttransport: knet\n"
		"\tcrypto_cipher: aes256\n"
		"\tcrypto_hash: sha256\n"
		"\ttoken: 3000\n"
		"\ttoken_coefficient: 125\n"
		"}\n"
		"nodelist {\n"
		"\tnode {\n"
		"\t\tnodeid: 1\n"
		"\t\tname: n1\n"
		"\t\tring0_addr: 192.0.2.1\n"
		"\t\tring1_addr: 10.9.0.1\n"
		"\t}\n"
		"\tnode {\n"
		"\t\tnodeid: 3\n"
		"\t\tname: n3\n"
		"\t\tring0_addr: 192.0.2.3\n"
		"\t\tring1_addr: 10.9.0.3\n"
		"\t}\n"
		"}\n"
		"quorum {\n"
		"\tprovider: corosync_votequorum\n"
		"\ttwo_node: 1\n"
		"}\n"
		"logging {\n"
		"\tto_stderr: no\n"
		"\tto_syslog: yes\n"
		"}\n";
	char *text = ring_render(&two), *sum = strstr(text, ", sum ");

	CU_ASSERT_PTR_NOT_NULL_FATAL(sum);
	CU_ASSERT_NSTRING_EQUAL(text, expected, (size_t)(sum - text));
	CU_ASSERT_STRING_EQUAL(strchr(text, '\n'), strchr(expected, '\n'));
	free(text);
}

/* Corosync refuses a file in which one node has fewer links than another. */
static void test_links_of_all(void)
{
	struct ring ring = two;
	char *text;

	ring.nodes[1].links_n = 1;
	CU_ASSERT_EQUAL(ring_links(&ring), 1);
	text = ring_render(&ring);
	CU_ASSERT_PTR_NULL(strstr(text, "ring1_addr"));
	free(text);
}

static enum ring_origin origin_of(char *text, uint64_t *version)
{
	enum ring_origin origin = ring_origin(text, version);

	free(text);
	return origin;
}

static void test_origin(void)
{
	uint64_t version = 9;
	char *text = ring_render(&two);

	CU_ASSERT_EQUAL(ring_origin(text, &version), RING_OURS);
	CU_ASSERT_EQUAL(version, 7);
	strstr(text, "3000")[0] = '4';
	CU_ASSERT_EQUAL(origin_of(text, &version), RING_CHANGED);
	CU_ASSERT_EQUAL(version, 7);
	text = ring_render(&two);
	CU_ASSERT_EQUAL(origin_of(mem_printf("%s# mine\n", text), &version), RING_CHANGED);
	/* Cut off anywhere, as by a full disk. */
	for (size_t len = strlen(text); len-- > 0;) {
		text[len] = '\0';
		CU_ASSERT_NOT_EQUAL(ring_origin(text, &version), RING_OURS);
	}
	free(text);
	CU_ASSERT_EQUAL(ring_origin("totem {\n}\n", &version), RING_FOREIGN);
	CU_ASSERT_EQUAL(version, 0);
	CU_ASSERT_EQUAL(ring_origin("", &version), RING_FOREIGN);
}

static void test_same(void)
{
	struct ring other = two;

	other.version = 8;
	CU_ASSERT_TRUE(ring_same(&two, &other));
	other.nodes[1].links[1] = "10.9.0.4";
	CU_ASSERT_FALSE(ring_same(&two, &other));
	other = two;
	other.token_ms++;
	CU_ASSERT_FALSE(ring_same(&two, &other));
	other = two;
	other.nodes_n = 1;
	CU_ASSERT_FALSE(ring_same(&two, &other));
	other = two;
	other.nodes[0].links_n = 1;
	CU_ASSERT_FALSE(ring_same(&two, &other));
	other = two;
	other.foreign = true;
	CU_ASSERT_FALSE(ring_same(&two, &other));
	other = two;
	other.idle_rounds = RING_IDLE_ROUNDS;
	CU_ASSERT_FALSE(ring_same(&two, &other));
}

static void test_idle_rounds(void)
{
	struct ring ring = two;
	char *text;

	ring.idle_rounds = 12;
	text = ring_render(&ring);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "\n\tseqno_unchanged_const: 12\n}\nnodelist {\n"));
	free(text);
}

UNIT_MAIN("join/corosync_conf", { "text", test_text }, { "links_of_all", test_links_of_all },
	  { "origin", test_origin }, { "same", test_same },
	  { "idle_rounds", test_idle_rounds })

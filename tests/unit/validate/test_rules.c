/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each check by what it says of small clusters, and the table itself. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/unit.h"
#include "validate/check.h"

enum { FACTS = 8 };

/* "n1 swap = 2000", "n2 space /var/log = 12"; a node's name in capitals is that of a witness. */
struct scene {
	const char *check;
	const char *facts[FACTS];
	enum check_result result;
	uint64_t nodes;
	const char *detail;
};

static struct node_findings *node_of(struct cluster_facts *site, const char *name)
{
	for (size_t i = 0; i < site->nodes_n; i++)
		if (strcmp(site->nodes[i].name, name) == 0)
			return &site->nodes[i];
	return NULL;
}

static void add(struct cluster_facts *site, const char *fact)
{
	char node[8], peer[8], name[40], of[80] = "";
	struct findings *findings;
	long link;
	const char *value = strstr(fact, " = ");
	int end = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(value);
	CU_ASSERT_EQUAL_FATAL(sscanf(fact, "%7s %39s%n", node, name, &end), 2);
	if (fact + end < value)
		snprintf(of, sizeof(of), "%.*s", (int)(value - fact) - end - 1, fact + end + 1);
	findings = strcmp(node, "all") == 0 ? &site->findings : &node_of(site, node)->findings;
	findings_add(findings, name, of, "%s", value + 3);
	if (sscanf(of, "link %ld to %7s", &link, peer) == 2)
		findings_set_peer(findings, peer, link);
	else if (strcmp(name, "port") == 0 && sscanf(of, "%7[^:]", peer) == 1)
		findings_set_peer(findings, peer, FINDING_NO_LINK);
}

static const struct check *check_named(const char *id)
{
	for (size_t i = 0; i < checks_n; i++)
		if (strcmp(checks[i].id, id) == 0)
			return &checks[i];
	return NULL;
}

/* Three nodes that run VMs, and a witness. */
static void scenario(const struct scene *scene)
{
	static const char *const names[] = { "n1", "n2", "n3", "w" };
	struct cluster_facts site = { .nodes_n = ARRAY_SIZE(names) };
	const struct check *check = check_named(scene->check);
	struct check_verdict verdict;

	CU_ASSERT_PTR_NOT_NULL_FATAL(check);
	site.nodes = mem_new_array(struct node_findings, site.nodes_n);
	for (size_t i = 0; i < site.nodes_n; i++)
		site.nodes[i].name = names[i];
	site.nodes[3].is_witness = true;
	for (size_t i = 0; i < FACTS && scene->facts[i]; i++)
		add(&site, scene->facts[i]);
	check_judge(check, &site, &verdict);
	if (verdict.result != scene->result || verdict.nodes[verdict.result] != scene->nodes ||
	    strcmp(buf_str(&verdict.detail), scene->detail) != 0) {
		printf("%s with '%s': %s, nodes %llx: '%s'\n", scene->check, scene->facts[0],
		       check_word(verdict.result),
		       (unsigned long long)verdict.nodes[verdict.result],
		       buf_str(&verdict.detail));
		CU_FAIL("verdict");
	}
	check_verdict_free(&verdict);
	cluster_facts_free(&site);
}

static void test_verdicts(void)
{
	static const struct scene scenes[] = {
		{ "system.answer", { "n1 answer = yes", "n3 answer = no answer in time" },
		  CHECK_WARN, 4, "n3: no answer in time" },

		{ "system.pstore", { "n1 pstore = yes", "n2 pstore = no backend" }, CHECK_WARN, 2,
		  "n2: no backend" },
		{ "system.journal", { "n1 journal = in memory", "n2 journal = yes" }, CHECK_WARN, 1,
		  "n1: in memory" },
		{ "system.swap", { "n1 swap = 0", "n2 swap = 1023" }, CHECK_PASS, 0, "" },
		{ "system.swap", { "n1 swap = 0", "n2 swap = 1024" }, CHECK_WARN, 2,
		  "n2: 1024 MiB are swapped out" },
		{ "system.memory-killer", { "n1 memory-killer = it may", "n2 memory-killer = yes",
					    "n3 memory-killer = it may" },
		  CHECK_WARN, 5, "n1, n3: it may" },
		{ "system.swap", { NULL }, CHECK_NONE, 0, "" },
		{ "system.space", { "n1 space / = 513", "n2 space /var/log = 64",
				    "w space / = 512" },
		  CHECK_FAIL, 2, "n2: /var/log: 64 MiB are left; w: /: 512 MiB are left" },

		{ "system.clock", { "n1 clock = 100000", "n2 clock = 101999" }, CHECK_PASS, 0, "" },
		{ "system.clock", { "n1 clock = 100000" }, CHECK_NONE, 0, "" },
		{ "system.clock", { "n1 clock = 100000", "n2 clock = 102500" }, CHECK_WARN, 3,
		  "n1 is 2.5 s behind; n2 is 2.5 s ahead" },
		{ "system.clock", { "n1 clock = 100000", "n2 clock = 100010", "n3 clock = 40010" },
		  CHECK_WARN, 4, "n3 is 59.9 s behind" },
		{ "system.clock", { "n1 clock = 100000", "n2 clock = 100010", "n3 clock = 160001" },
		  CHECK_WARN, 4, "n3 is 59.9 s ahead" },
		{ "system.clock", { "n1 clock = 100000", "n2 clock = 100010", "n3 clock = 160010" },
		  CHECK_FAIL, 4, "n3 is 60.0 s ahead" },

		{ "system.autostart", { "n2 autostart = web1", "all vm = db1" }, CHECK_PASS, 0,
		  "" },
		{ "system.autostart", { "n2 autostart = web1", "all vm = db1", "all vm = web1" },
		  CHECK_FAIL, 2, "n2: libvirt starts web1 at boot" },

		{ "inventory.kernel", { "n1 kernel = 6.1", "n2 kernel = 6.1", "n3 kernel = 6.1",
					"w kernel = 6.1" },
		  CHECK_PASS, 0, "6.1" },
		{ "inventory.kernel", { "n1 kernel = 6.1", "w kernel = 6.1" }, CHECK_PASS, 0,
		  "6.1 on n1, w" },
		{ "inventory.kernel", { "n1 kernel = 6.1", "n2 kernel = 5.10", "n3 kernel = 6.1" },
		  CHECK_WARN, 2, "6.1 on n1, n3; 5.10 on n2" },
		{ "inventory.kernel", { "n1 kernel = 6.1", "n2 kernel = 5.10" }, CHECK_WARN, 3,
		  "6.1 on n1; 5.10 on n2" },
		/* What a witness has for guests matters to none. */
		{ "inventory.qemu", { "n1 qemu = 7.2", "w qemu = 5.1" }, CHECK_PASS, 0,
		  "7.2 on n1" },
		/* For libvirt two of them are one machine. */
		{ "inventory.host-uuid", { "n1 host-uuid = a", "n2 host-uuid = b",
					   "w host-uuid = a" }, CHECK_PASS, 0, "" },
		{ "inventory.host-uuid", { "n1 host-uuid = a", "n2 host-uuid = b",
					   "n3 host-uuid = a" }, CHECK_FAIL, 5, "n1, n3: a" },
		{ "inventory.guest-firmware", { "n1 guest-firmware = A B",
						"n2 guest-firmware = A" },
		  CHECK_WARN, 2, "n2 lacks B" },
		/* Each of two processor models has its own microcode. */
		{ "inventory.microcode", { "n1 microcode A = 1", "n2 microcode B = 2" }, CHECK_PASS,
		  0, "" },
		{ "inventory.microcode", { "n1 microcode A = 1", "n2 microcode A = 2",
					   "n3 microcode B = 3" },
		  CHECK_WARN, 3, "A: 1 on n1; A: 2 on n2" },
		/* Two cards of a kind that differ, on all nodes; and a third one. */
		{ "inventory.adapters", { "n1 adapter X = 1", "n1 adapter X = 2",
					  "n2 adapter X = 1", "n2 adapter X = 2" },
		  CHECK_PASS, 0, "" },
		{ "inventory.adapters", { "n1 adapter X = 1", "n1 adapter X = 2",
					  "n2 adapter X = 1", "n2 adapter X = 3" },
		  CHECK_WARN, 3, "X: 2 on n1; X: 3 on n2" },
		{ "inventory.memory", { "n1 memory = 4", "n2 memory = 8" }, CHECK_PASS, 0,
		  "4 MiB on n1; 8 MiB on n2" },

		{ "inventory.kvm", { "n1 kvm = yes", "n2 kvm = yes", "w kvm = no" }, CHECK_PASS, 0,
		  "" },
		{ "inventory.kvm", { "n1 kvm = yes", "n2 kvm = no" }, CHECK_FAIL, 2,
		  "n2: no KVM, so guests are emulated, which is very slow" },
		{ "inventory.kvm", { "n1 kvm = no", "n2 kvm = no" }, CHECK_WARN, 3,
		  "n1, n2: no KVM, so guests are emulated, which is very slow" },

		{ "network.bridges", { "n1 bridges = br0 br1", "n2 bridges = br1 br0" }, CHECK_PASS,
		  0, "" },
		{ "network.bridges", { "n1 bridges = br0 br10", "n2 bridges = br1 br0",
				       "n3 bridges = " },
		  CHECK_WARN, 7, "n1 lacks br1; n2 lacks br10; n3 lacks br0 br10 br1" },

		{ "cpu.left-out", { "n1 cpu-baseline = EPYC", "n2 cpu-left-out = avx2" },
		  CHECK_PASS, 0, "avx2 on n2" },

		{ "fencing.own", { "n1 fence bmc1 = yes" }, CHECK_NONE, 0, "" },
		{ "fencing.own", { "n1 fence-owner bmc1 = yes", "n2 fence-owner bmc2 = it switches "
				   "n1" }, CHECK_FAIL, 2, "n2: bmc2: it switches n1" },
		{ "fencing.switched", { "n1 fence bmc1 = yes" }, CHECK_NONE, 0, "" },
		{ "fencing.switched", { "n1 switched bmc1 = 2026-12-22", "n3 fence bmc3 = yes" },
		  CHECK_PASS, 0, "n1: bmc1 2026-12-22; never tested: n2, n3" },
		{ "fencing.switched", { "n1 switched bmc1 = 2026-12-22",
					"n2 switched bmc2 = it did not on 2026-12-21" },
		  CHECK_FAIL, 2, "n2: bmc2: it did not on 2026-12-21" },
		{ "system.watchdog-reset", { "n2 reset = 2026-12-22" },
		  CHECK_PASS, 0, "n2: 2026-12-22; never tested: n1, n3" },

		{ "fencing.proofs", { "n1 proof bmc1 = 10.0.0.1", "n1 proof strip = 10.0.0.9",
				      "n2 proof bmc2 = 10.0.0.2", "n2 proof strip2 = 10.0.0.2",
				      "n3 proof bmc3 = 10.0.0.3", "n3 proof its own watchdog = self"
				    },
		  CHECK_WARN, 2, "n2: only bmc2" },
		{ "fencing.proofs", { "n1 proof bmc1 = 1", "n1 proof b = 2", "n2 proof c = 1" },
		  CHECK_FAIL, 4, "n2: only c; n3: none" },

		{ "network.latency", { "n1 token = 1000", "n1 latency link 0 to n2 = 24999" },
		  CHECK_PASS, 0, "" },
		/* With two nodes it is unknown which one is slow. */
		{ "network.latency", { "n1 token = 1000", "n1 latency link 0 to n2 = 25000" },
		  CHECK_WARN, 3,
		  "n1, link 0: 25 ms, with a token timeout of 1000 ms; n2, link 0: 25 ms, with a "
		  "token timeout of 1000 ms" },
		/* No token, no measure. */
		{ "network.latency", { "n1 latency link 0 to n2 = 25000" }, CHECK_NONE, 0, "" },

		{ "network.gaps", { "n1 token = 1000", "n1 gap link 0 to n2 = 499999" },
		  CHECK_PASS, 0, "" },
		{ "network.gaps", { "n1 token = 1000", "n1 gap link 0 to n2 = 1000",
				    "n1 gap link 0 to n3 = 500000", "n2 token = 1000",
				    "n2 gap link 0 to n3 = 900000" },
		  CHECK_WARN, 4, "n3, link 0: 900 ms, with a token timeout of 1000 ms" },

		{ "network.loss", { "n1 loss link 0 to n2 = 14", "n2 loss link 0 to n1 = 0" },
		  CHECK_PASS, 0, "" },
		/* The node whose ways are all bad, on that link. */
		{ "network.loss", { "n1 loss link 0 to n2 = 0", "n1 loss link 0 to n3 = 20",
				    "n2 loss link 0 to n1 = 5", "n2 loss link 0 to n3 = 99",
				    "n3 loss link 0 to n1 = 0", "n3 loss link 1 to n1 = 0" },
		  CHECK_WARN, 4, "n3, link 0: 99 of 1000 packets are lost" },
		/* The way between two. */
		{ "network.loss", { "n1 loss link 1 to n2 = 100", "n1 loss link 1 to n3 = 0",
				    "n2 loss link 1 to n3 = 0" },
		  CHECK_FAIL, 3, "n1, link 1 to n2: 100 of 1000 packets are lost" },

		/* However many: it may be a firewall. */
		{ "network.pings", { "n1 pings link 0 to n2 = 0", "n1 pings link 0 to n3 = 970",
				     "n2 pings link 0 to n3 = 960" },
		  CHECK_WARN, 4, "n3, link 0: 970 of 1000 pings get no reply" },

		{ "network.ports", { "n1 port n2: TCP 1, a = yes", "n2 port n1: TCP 1, a = yes" },
		  CHECK_PASS, 0, "" },
		/* Nobody gets in there, … */
		{ "network.ports", { "n1 port n2: TCP 1, a = yes", "n3 port n2: TCP 1, a = yes",
				     "n1 port n3: TCP 1, a = no answer",
				     "n2 port n3: TCP 1, a = no answer" },
		  CHECK_FAIL, 4, "n3: TCP 1, a: no answer to n1, n2" },
		/* … or one does not get out. */
		{ "network.ports", { "n1 port n2: TCP 1, a = refused", "n3 port n2: TCP 1, a = yes",
				     "n2 port n3: TCP 1, a = yes" },
		  CHECK_FAIL, 1, "n2: TCP 1, a: refused to n1" },

		{ "network.speed", { "n1 speed n2 = 1100 MiB/s", "n2 speed n1 = 96 MiB/s" },
		  CHECK_PASS, 0, "n1 to n2: 1100 MiB/s; n2 to n1: 96 MiB/s" },
		{ "network.speed", { "n1 speed n2 = 1100 MiB/s", "n2 speed n1 = 95 MiB/s" },
		  CHECK_WARN, 2, "n2: n1: 95 MiB/s" },
		/* What is too slow to be measured is not good, nor is what nobody could measure. */
		{ "network.speed", { "n1 speed n2 = less than 1 MiB/s", "n2 speed n3 = 96 MiB/s",
				     "n3 speed n1 = not measured, no answer on TCP port 16523" },
		  CHECK_WARN, 5,
		  "n1: n2: less than 1 MiB/s; n3: n1: not measured, no answer on TCP port 16523" },

		{ "network.names", { "n1 name n2 = not found", "n3 name n2 = not found",
				     "n1 name n3 = yes" },
		  CHECK_PASS, 0, "" },
		{ "network.names", { "n1 name n2 = no answer in time", "n3 name n2 = not found" },
		  CHECK_PASS, 0, "" },
		{ "network.names", { "n1 name n2 = no answer in time", "n3 name n2 = yes" },
		  CHECK_WARN, 1, "n1: n2: no answer in time" },
		{ "network.names", { "n1 name n2 = not found", "n3 name n2 = yes",
				     "n1 name n3 = resolves to 10.0.0.9, which is not an address "
				     "of that node" },
		  CHECK_WARN, 1,
		  "n1: n2: not found; n1: n3: resolves to 10.0.0.9, which is not an address of "
		  "that node" },
		{ "network.twins", { "n1 twin = yes", "n2 twin = yes",
				     "n2 twin 10.0.0.2 = also used by 02:00:00:00:00:07 on eth0" },
		  CHECK_FAIL, 2, "n2: 10.0.0.2: also used by 02:00:00:00:00:07 on eth0" },
		{ "network.bridge-ways", { "n1 bridge br0 = MTU 1500, VLAN 7",
					   "n2 bridge br0 = MTU 1500, VLAN 7",
					   "n3 bridge br0 = MTU 1500, VLAN 8" },
		  CHECK_WARN, 4,
		  "br0: MTU 1500, VLAN 7 on n1, n2; br0: MTU 1500, VLAN 8 on n3" },

		{ "network.mtu", { "n1 mtu link 0 to n2 = 1397", "n2 mtu link 0 to n1 = 1397",
				   "n1 mtu link 1 to n2 = 8900", "n2 mtu link 1 to n1 = 8900" },
		  CHECK_PASS, 0, "" },
		/* A node that is small to all is the one to look at, … */
		{ "network.mtu", { "n1 mtu link 0 to n2 = 1397", "n2 mtu link 0 to n1 = 1397",
				   "n1 mtu link 0 to n3 = 1100", "n3 mtu link 0 to n1 = 1100" },
		  CHECK_FAIL, 4, "n3, link 0 to n1: 1100 bytes, elsewhere 1397" },
		/* … and without one, the way between two is. */
		{ "network.mtu", { "n1 mtu link 0 to n2 = 1397", "n3 mtu link 0 to n2 = 1397",
				   "n1 mtu link 0 to n3 = 1100", "n3 mtu link 0 to n1 = 1100" },
		  CHECK_FAIL, 5, "n1, link 0 to n3: 1100 bytes, elsewhere 1397; "
				 "n3, link 0 to n1: 1100 bytes, elsewhere 1397" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(scenes); i++)
		scenario(&scenes[i]);
}

static bool is_told_of(const char *page, const char *id)
{
	_cleanup_(freep) char *quoted = mem_printf("`%s`", id);

	return strstr(page, quoted) != NULL;
}

/* Each warning says what to do, and doc/validate.md says what it is about. */
static void test_table(void)
{
	_cleanup_(freep) char *path = mem_printf("%s/doc/validate.md",
						 getenv("srcdir") ? getenv("srcdir") : ".");
	static char page[32 * 1024];
	FILE *file = fopen(path, "r");
	size_t of_kinds = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	CU_ASSERT_TRUE(fread(page, 1, sizeof(page) - 1, file) > 0);
	fclose(file);

	for (size_t i = 0; i < checks_n; i++) {
		const struct check *check = &checks[i];

		CU_ASSERT_TRUE(*check->title && *check->why);
		CU_ASSERT_TRUE(*check->remedy || check->level == CHECK_PASS);
		CU_ASSERT_PTR_EQUAL(check_named(check->id), check);
		CU_ASSERT_TRUE(is_told_of(page, check->id));
		for (size_t k = 0; check_kind(k); k++)
			of_kinds += check_is_of(check, check_kind(k));
	}
	CU_ASSERT_EQUAL(of_kinds, checks_n);
}

UNIT_MAIN("validate/rules", { "verdicts", test_verdicts }, { "table", test_table })

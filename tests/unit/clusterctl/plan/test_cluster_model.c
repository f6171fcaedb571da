/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Snapshots as people and programs write them: what is taken for what, and what is refused how. */
#include "clusterctl/plan/cluster_model.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/buf.h"
#include "tests/unit/unit.h"

#define NODES "\"nodes\":[{\"name\":\"n1\",\"memory_mib\":8192}," \
	      "{\"name\":\"n2\",\"memory_mib\":4096}]"

/* Behind something good, one more of it; of the n2 and b that are meant, the rest. */
#define NODE(node) "{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":8192}," node "]}"
#define N2(fields) NODE("{\"name\":\"n2\",\"memory_mib\":4096," fields "}")
#define VM(vm) "{" NODES ",\"vms\":[{\"name\":\"a\",\"memory_mib\":1,\"group\":\"g\"}," vm "]}"
#define B(fields) VM("{\"name\":\"b\",\"memory_mib\":1," fields "}")
#define RULES(rules) VM("{\"name\":\"b\",\"memory_mib\":1}],\"rules\":[" rules)
#define RULE(fields) RULES("{\"name\":\"r\",\"kind\":\"apart\"," fields "}")
#define SETTINGS(fields) "{" NODES ",\"settings\":{" fields "}}"

/* From a file, as it is with clusterctl. */
static struct cluster_model *load(const char *text, size_t size, char *why)
{
	int fd = memfd_create("snapshot", MFD_CLOEXEC);
	struct cluster_model *snapshot;
	char path[40];

	CU_ASSERT_EQUAL_FATAL(write(fd, text, size), (ssize_t)size);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	snapshot = cluster_model_load(path, why);
	close(fd);
	return snapshot;
}

static const struct bad {
	const char *text, *why;
} bad[] = {
	/* ---- as a whole ---- */
	{ "", "the file is empty" },
	{ "[]", "expected an object, {…}" },
	{ "{}", "no nodes are defined" },
	{ "{\"nodes\":[]}", "no nodes are defined" },
	{ "{\"nodes\":{}}", "nodes must be a list, […]" },
	{ "{\"nodes\":[[[[[{}]]]]]}", "nodes[0]: expected an object, {…}" },
	{ "{\"nodse\":[]}", "unknown field 'nodse'; did you mean 'nodes'?" },
	{ "{\"xyzzy\":1}", "unknown field 'xyzzy'" },
	{ "{\"\":1}", "unknown field ''" },
	{ "{\"n\\u001b[2J\":1}", "unknown field 'n [2J'" },
	{ "{\"version\":2,\"new\":1}",
	  "the format version is 2, but this clusterctl only supports versions up to 1" },
	{ "{\"version\":\"1\"}", "version must be a whole number from 1 to 2147483647, not \"1\"" },
	/* ---- settings ---- */
	{ "{" NODES ",\"settings\":7}", "settings: expected an object, {…}" },
	{ SETTINGS("\"vcpu_ratoi\":1"),
	  "settings: unknown field 'vcpu_ratoi'; did you mean 'vcpu_ratio'?" },
	{ SETTINGS("\"overhead\":1"),
	  "settings: unknown field 'overhead'; did you mean 'overhead_mib'?" },
	{ SETTINGS("\"overhead_mib\":-1"),
	  "settings: overhead_mib must be a whole number from 0 to 1073741824, not -1" },
	{ SETTINGS("\"high_percent\":100.5"),
	  "settings: high_percent must be a number from 0 to 100, not 100.5" },
	{ SETTINGS("\"losses\":0"), "settings: losses must be a whole number from 1 to 64, not 0" },
	{ SETTINGS("\"make_room\":\"mvoe\""),
	  "settings: make_room must be none, move or stop, not 'mvoe'; did you mean 'move'?" },
	{ SETTINGS("\"make_room\":[7]"),
	  "settings: make_room must be none, move or stop, not '[7]'" },
	{ SETTINGS("\"vcpu_ratio\":4"),
	  "nodes[0] (n1): cpus is missing; it is required when settings contains vcpu_ratio" },
	/* ---- nodes ---- */
	{ NODE("{\"memory_mib\":1}"), "nodes[1]: name is missing" },
	{ NODE("{\"name\":\"n1\",\"memory_mib\":1}"),
	  "nodes[1] (n1): another node has the same name" },
	{ NODE("{\"name\":\"n2,n3\",\"memory_mib\":1}"),
	  "nodes[1] (n2,n3): a node name must not contain commas or spaces" },
	{ NODE("{\"name\":\"n\\u001b[2J\",\"memory_mib\":1}"),
	  "nodes[1] (n [2J): name: \"n\\u001B[2J\" is not a string of 1 to 255 bytes without "
	  "control characters" },
	{ NODE("{\"name\":\"n\\u0085\",\"memory_mib\":1}"),
	  "nodes[1] (n  ): name: \"n  \" is not a string of 1 to 255 bytes without control "
	  "characters" },
	{ NODE("{\"name\":\"n2\"}"), "nodes[1] (n2): memory_mib is missing" },
	{ NODE("{\"name\":\"n2\",\"memory_mib\":256}"),
	  "nodes[1] (n2): memory_mib is 256, but the node itself needs 2048; the unit is MiB, so "
	  "256 GiB is 262144" },
	{ NODE("{\"name\":\"n2\",\"memory_mib\":\"8G\"}"),
	  "nodes[1] (n2): memory_mib must be a whole number from 0 to 1073741824, not \"8G\"" },
	{ NODE("{\"name\":\"n2\",\"memory_mib\":-5}"),
	  "nodes[1] (n2): memory_mib must be a whole number from 0 to 1073741824, not -5" },
	{ NODE("{\"name\":\"n2\",\"memory_mib\":9223372036854775807}"),
	  "nodes[1] (n2): memory_mib must be a whole number from 0 to 1073741824, not "
	  "9223372036854775807" },
	{ N2("\"memory\":1"),
	  "nodes[1] (n2): unknown field 'memory'; did you mean 'memory_mib'?" },
	{ N2("\"pages_2m_mib\":4096,\"pages_1g_mib\":1024"),
	  "nodes[1] (n2): pages_2m_mib and pages_1g_mib add up to 5120 MiB, but memory_mib, which "
	  "includes them, is only 4096" },
	{ N2("\"id\":1"), "nodes[1] (n2): id must be greater than the previous entry's id, 1" },
	{ N2("\"id\":65"), "nodes[1] (n2): id must be a whole number from 1 to 64, not 65" },
	{ N2("\"id\":64},{\"name\":\"n3\""),
	  "nodes[2] (n3): the previous entry already has the highest possible id, 64" },
	{ N2("\"up\":\"yes\""), "nodes[1] (n2): up must be true or false, not \"yes\"" },
	{ N2("\"cpu_mask\":\"31\""),
	  "nodes[1] (n2): cpu_mask must be a mask of up to 64 bits, like 31 or \"0x1f\", not "
	  "\"31\"" },
	{ N2("\"links\":[]"), "nodes[1] (n2): links must be an object, {\"NODE\": SPEED}" },
	{ N2("\"links\":{\"n7\":5}"), "nodes[1] (n2): links: there is no node 'n7'" },
	{ N2("\"links\":{\"n1\":-1}"),
	  "nodes[1] (n2): n1 must be a whole number from 0 to 10000000, not -1" },
	{ N2("\"moves_at_once\":0"),
	  "nodes[1] (n2): moves_at_once must be a whole number from 1 to 16, not 0" },
	{ N2("\"has\":\"br0\""), "nodes[1] (n2): has must be a list, […]" },
	{ N2("\"has\":[\"br0\",5]"),
	  "nodes[1] (n2): has: 5 is not a string of 1 to 255 bytes without control characters" },
	/* ---- VMs ---- */
	{ VM("3"), "vms[1]: expected an object, {…}" },
	{ VM("{\"memory_mib\":1}"), "vms[1]: name is missing" },
	{ VM("{\"name\":\"a\",\"memory_mib\":1}"),
	  "vms[1] (a): another VM has the same name" },
	{ VM("{\"name\":\"b\"}"), "vms[1] (b): memory_mib is missing" },
	{ VM("{\"name\":\"b\",\"memory_mib\":0}"),
	  "vms[1] (b): memory_mib must be a whole number from 1 to 1073741824, not 0" },
	{ B("\"id\":1"), "vms[1] (b): id must be greater than the previous entry's id, 1" },
	{ B("\"id\":9223372036854775807},{\"name\":\"c\""),
	  "vms[2] (c): the previous entry already has the highest possible id, "
	  "9223372036854775807" },
	{ B("\"node\":\"n9\""), "vms[1] (b): node: there is no node 'n9'" },
	{ B("\"also\":[\"n9\"]"), "vms[1] (b): also: there is no node 'n9'" },
	{ B("\"owners\":[\"n1\",\"n9\"]"), "vms[1] (b): owners: there is no node 'n9'" },
	{ B("\"preferred\":[\"n9\"]"), "vms[1] (b): preferred: there is no node 'n9'" },
	{ B("\"preferred\":[1,2,3,4,5,6,7,8,9]"),
	  "vms[1] (b): preferred has 9 elements, but the maximum is 8" },
	{ B("\"ownres\":[]"), "vms[1] (b): unknown field 'ownres'; did you mean 'owners'?" },
	{ B("\"priority\":\"hihg\""),
	  "vms[1] (b): priority must be low, medium or high, not 'hihg'; did you mean 'high'?" },
	{ B("\"priority\":1.5"),
	  "vms[1] (b): priority must be a whole number from -1000 to 1000, not 1.5" },
	{ B("\"pages\":\"4k\""), "vms[1] (b): pages must be 2m or 1g, not '4k'" },
	{ B("\"cpu_load\":8193"),
	  "vms[1] (b): cpu_load must be a number from 0 to 8192, not 8193" },
	{ B("\"barred\":[\"n1\"]"),
	  "vms[1] (b): barred must be an object, {\"NODE\": \"WHY\"}" },
	{ B("\"barred\":{\"n9\":\"x\"}"), "vms[1] (b): barred: there is no node 'n9'" },
	{ B("\"drain\":\"lvie\""),
	  "vms[1] (b): drain must be live, quick, stop or leave, not 'lvie'; did you mean "
	  "'live'?" },
	{ B("\"used_mib\":-1"),
	  "vms[1] (b): used_mib must be a whole number from 0 to 1073741824, not -1" },
	{ B("\"barred_moves\":{\"n1\":true}"),
	  "vms[1] (b): barred_moves: the reason for node n1 must be a string" },
	{ B("\"barred\":{\"n1\":\"\\u0007\"}"),
	  "vms[1] (b): n1: \"\\u0007\" is not a string of 1 to 2000 bytes without control "
	  "characters" },
	/* ---- rules ---- */
	{ RULES("{\"kind\":\"apart\"}"), "rules[0]: name is missing" },
	{ RULES("{\"name\":\"r\"}"), "rules[0] (r): kind is missing: apart or together" },
	{ RULES("{\"name\":\"r\",\"kind\":\"aprat\"}"),
	  "rules[0] (r): kind must be apart or together, not 'aprat'; did you mean 'apart'?" },
	{ RULE("\"must\":1"), "rules[0] (r): must must be true or false, not 1" },
	{ RULE("\"vms\":[\"z\"]"), "rules[0] (r): vms: there is no VM 'z'" },
	{ RULE("\"groups\":[\"g\",\"z\"]"), "rules[0] (r): groups: no VM is in the group 'z'" },
	{ RULE("\"vms\":[]},{\"name\":\"r\",\"kind\":\"apart\""),
	  "rules[1] (r): another rule has the same name" },
	{ RULE("\"vms\":[\"a\",\"b\"]},"
	       "{\"name\":\"s\",\"kind\":\"together\",\"vms\":[\"b\",\"a\"]"),
	  "rule 'r' keeps a and b apart, but rule 's' keeps them together" },
};

static void check_refused(const char *text, size_t size, const char *expected)
{
	char why[SNAPSHOT_WHY_SIZE] = "";
	struct cluster_model *snapshot = load(text, size, why);

	CU_ASSERT_PTR_NULL(snapshot);
	if (snapshot || strcmp(why, expected) != 0) {
		printf("%.200s\n\tis refused with:  %s\n\tand not with:     %s\n", text, why,
		       expected);
		CU_FAIL("sentence");
	}
	if (snapshot)
		cluster_model_free(snapshot);
}

static void test_refused(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		check_refused(bad[i].text, strlen(bad[i].text), bad[i].why);
}

static void test_together_with_one_port(void)
{
	static const char text[] =
		RULES("{\"name\":\"port=5950\",\"kind\":\"apart\",\"vms\":[\"a\",\"b\"]},"
		      "{\"name\":\"s\",\"kind\":\"together\",\"vms\":[\"a\",\"b\"]}");
	char why[SNAPSHOT_WHY_SIZE] = "";
	_cleanup_(cluster_model_freep) struct cluster_model *model = load(text, strlen(text), why);

	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT(model && model->cluster.rules_n == 2);
}

/* In what is no JSON the library finds the fault. */
static void test_no_json(void)
{
	static const char *const texts[] = {
		" ", "null", "3", "NaN", "{\"nodes\":NaN}", "{\"nodes\":Infinity}", "{\"nodes\":[",
		"{} x", "\xff", "\xef\xbb\xbf{}", "{\"a\":\"\\ud800\"}", "{\"a\":1,\"a\":2}",
		"{'a':1}", "{\"a\":99999999999999999999}", "{\"a\":1e999}", "{\"a\":01}",
		"{\"a\":\"\x1b\"}", "{,}",
	};
	_cleanup_(buf_free) struct buf deep = { 0 };
	char why[SNAPSHOT_WHY_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		CU_ASSERT_PTR_NULL(load(texts[i], strlen(texts[i]), why));
		CU_ASSERT_EQUAL(strncmp(why, "line 1 is not valid JSON: ", 26), 0);
	}
	for (int i = 0; i < 100 * 1000; i++)
		buf_append_byte(&deep, '[');
	CU_ASSERT_PTR_NULL(load(buf_str(&deep), deep.len, why));
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "depth"));
	CU_ASSERT_PTR_NULL(cluster_model_load("/", why));
	CU_ASSERT_STRING_EQUAL(why, "the file cannot be read");
	CU_ASSERT_PTR_NULL(cluster_model_load("/nonexistent/x", why));
	CU_ASSERT_STRING_EQUAL(why, "No such file or directory");
}

/* More than the planner can count with, though each of them is within its limits. */
static void test_too_much(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	buf_append_str(&text, "{" NODES ",\"vms\":[");
	for (int i = 0; i < 4096; i++)
		buf_printf(&text, "%s{\"name\":\"v%d\",\"memory_mib\":1073741824}", i ? "," : "",
			   i);
	buf_append_str(&text, "]}");
	check_refused(buf_str(&text), text.len,
		      "the VMs together have more memory than the planner can handle");
}

/* Groups make much of little: 1000 rules of 2000 VMs each. */
static void test_too_many_members(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	buf_append_str(&text, "{" NODES ",\"vms\":[");
	for (int i = 0; i < 2000; i++)
		buf_printf(&text, "%s{\"name\":\"v%d\",\"memory_mib\":1,\"group\":\"g\"}",
			   i ? "," : "", i);
	buf_append_str(&text, "],\"rules\":[");
	for (int i = 0; i < 1000; i++)
		buf_printf(&text, "%s{\"name\":\"r%d\",\"kind\":\"together\",\"groups\":[\"g\"]}",
			   i ? "," : "", i);
	buf_append_str(&text, "]}");
	check_refused(buf_str(&text), text.len,
		      "rules[131] (r131): this rule brings the total number of rule members above "
		      "262144: use fewer or smaller rules");
}

static void test_too_large(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	while (text.len <= SNAPSHOT_BYTES)
		buf_append_str(&text, "                                                        ");
	check_refused(buf_str(&text), text.len,
		      "the file is larger than 64 MiB, too large for a cluster description: is it "
		      "the right file?");
}

/* ---- what is taken ---- */

static struct cluster_model *taken(const char *text)
{
	char why[SNAPSHOT_WHY_SIZE] = "";
	struct cluster_model *snapshot = load(text, strlen(text), why);

	CU_ASSERT_STRING_EQUAL(why, "");
	CU_ASSERT_PTR_NOT_NULL_FATAL(snapshot);
	return snapshot;
}

/* All optional fields are left out; null is as good. */
static void test_defaults(void)
{
	static const char *const texts[] = {
		"{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":10240},"
		"{\"name\":\"n2\",\"memory_mib\":102400}],"
		"\"vms\":[{\"name\":\"a\",\"memory_mib\":1000}]}",
		"{\"settings\":null,\"rules\":null,\"nodes\":[{\"name\":\"n1\",\"memory_mib\":"
		"10240,\"up\":null,\"has\":null,\"cpu_mask\":null,\"id\":null},{\"name\":\"n2\","
		"\"memory_mib\":102400}],\"vms\":[{\"name\":\"a\",\"memory_mib\":1000,\"node\":"
		"null,\"priority\":null,\"pages\":null,\"owners\":null,\"barred\":null,"
		"\"barred_moves\":null,\"movable\":null,\"group\":null,\"needs\":null,"
		"\"drain\":null,\"used_mib\":null}]}",
	};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
		struct cluster_model *snapshot = taken(texts[i]);
		const struct plan_node *nodes = snapshot->cluster.nodes;
		const struct plan_vm *vm = snapshot->cluster.vms;

		CU_ASSERT_EQUAL(nodes[0].has[PLAN_MEMORY], 10240 - 2048);
		CU_ASSERT_EQUAL(nodes[1].has[PLAN_MEMORY], 102400 - 5120);
		CU_ASSERT_EQUAL(nodes[1].has[PLAN_VCPUS], PLAN_ANY);
		CU_ASSERT_EQUAL(vm->takes[PLAN_MEMORY], 1000 + 256 + 10);
		CU_ASSERT_EQUAL(vm->takes[PLAN_VCPUS], 1);
		CU_ASSERT_EQUAL(vm->priority, 1);
		CU_ASSERT_EQUAL(vm->on, 0);
		CU_ASSERT_EQUAL(vm->starts, 3);
		CU_ASSERT_EQUAL(vm->moves, 3);
		CU_ASSERT_EQUAL(snapshot->high, 800);
		CU_ASSERT_EQUAL(snapshot->losses, 1);
		cluster_model_free(snapshot);
	}
}

static void test_huge_pages(void)
{
	struct cluster_model *snapshot = taken(
		"{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":65536,\"reserve_mib\":1024,"
		"\"pages_2m_mib\":2048,\"pages_1g_mib\":32768}],\"vms\":["
		"{\"name\":\"a\",\"memory_mib\":1024,\"pages\":\"1g\",\"overhead_mib\":100}]}");
	const struct plan_node *node = snapshot->cluster.nodes;
	const struct plan_vm *vm = snapshot->cluster.vms;

	CU_ASSERT_EQUAL(node->has[PLAN_MEMORY], 65536 - 1024 - 2048 - 32768);
	CU_ASSERT_EQUAL(node->has[PLAN_PAGES_2M], 2048);
	CU_ASSERT_EQUAL(vm->takes[PLAN_MEMORY], 100);
	CU_ASSERT_EQUAL(vm->takes[PLAN_PAGES_1G], 1024);
	CU_ASSERT_EQUAL(vm->takes[PLAN_PAGES_2M], 0);
	cluster_model_free(snapshot);
}

/* A node's load is measured with its VMs; what remains without them is its own. */
static void test_host_load(void)
{
	struct cluster_model *snapshot =
		taken("{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":4096,\"cpus\":8,\"load\":5},"
		      "{\"name\":\"n2\",\"memory_mib\":4096,\"cpus\":8,\"load\":9},"
		      "{\"name\":\"n3\",\"memory_mib\":4096,\"cpus\":8}],\"vms\":["
		      "{\"name\":\"a\",\"memory_mib\":1,\"node\":\"n1\",\"cpu_load\":3.5}]}");
	const struct plan_node *nodes = snapshot->cluster.nodes;

	CU_ASSERT_EQUAL(nodes[0].uses[PLAN_CPU], 1500);
	CU_ASSERT_EQUAL(nodes[1].uses[PLAN_CPU], 9000);
	CU_ASSERT_EQUAL(nodes[2].uses[PLAN_CPU], 0);
	/* For placement, the processors count as full at 80 %. */
	CU_ASSERT_EQUAL(nodes[0].has[PLAN_CPU], 6400);
	cluster_model_fill_processors(snapshot);
	CU_ASSERT_EQUAL(nodes[0].has[PLAN_CPU], 8000);
	cluster_model_free(snapshot);
}

static void test_migrating(void)
{
	struct cluster_model *snapshot =
		taken("{\"nodes\":[{\"name\":\"n1\",\"memory_mib\":4096},"
		      "{\"name\":\"n2\",\"memory_mib\":4096}],\"vms\":[{\"name\":\"a\","
		      "\"memory_mib\":1,\"node\":\"n1\",\"also\":[\"n2\"],"
		      "\"migrates_to\":\"n2\"}]}");

	CU_ASSERT_EQUAL(snapshot->cluster.vms[0].on, 3);
	cluster_model_for_balance(snapshot);
	CU_ASSERT(snapshot->cluster.vms[0].on == 2 && !snapshot->cluster.vms[0].moves);
	cluster_model_free(snapshot);
}

/* With balance.mode=off the cluster places VMs by room alone. */
static void test_load_aside(void)
{
	struct cluster_model *snapshot =
		taken("{\"settings\":{\"load_for\":\"balance\"},\"nodes\":["
		      "{\"name\":\"n1\",\"memory_mib\":4096,\"cpus\":8,\"load\":5}],\"vms\":[]}");
	const struct plan_node *nodes = snapshot->cluster.nodes;

	CU_ASSERT_EQUAL(nodes[0].has[PLAN_CPU], 0);
	cluster_model_fill_processors(snapshot);
	CU_ASSERT_EQUAL(nodes[0].has[PLAN_CPU], 8000);
	cluster_model_free(snapshot);
}

/* What bars a VM from a node is in the masks, and can be said. */
static void test_barred(void)
{
	struct cluster_model *snapshot = taken(
		"{\"nodes\":[{\"name\":\"down\",\"memory_mib\":4096,\"up\":false},"
		"{\"name\":\"drained\",\"memory_mib\":4096,\"takes_vms\":false},"
		"{\"name\":\"strange\",\"memory_mib\":4096,\"cpu_mask\":7},"
		"{\"name\":\"old\",\"memory_mib\":4096,\"cpu_mask\":1},"
		"{\"name\":\"bare\",\"memory_mib\":4096,\"cpu_mask\":7,\"has\":[\"v\"]},"
		"{\"name\":\"told\",\"memory_mib\":4096,\"cpu_mask\":7,\"has\":[\"v\",\"w\"]},"
		"{\"name\":\"good\",\"memory_mib\":4096,\"cpu_mask\":\"0x7\","
		"\"has\":[\"w\",\"v\"]}],"
		"\"vms\":[{\"name\":\"a\",\"memory_mib\":1,\"cpu_mask\":\"0x3\","
		"\"needs\":[\"v\",\"w\"],\"barred\":{\"told\":\"no licence\"},\"barred_moves\":{},"
		"\"owners\":[\"down\",\"drained\",\"old\",\"bare\",\"told\",\"good\"]},"
		"{\"name\":\"b\",\"memory_mib\":1,\"movable\":false}]}");
	static const char *const why[] = {
		"not up", "accepts no VMs", "not among the VM's owners",
		"the CPU lacks a feature that the VM needs", "no w", "no licence",
	};
	const struct plan_vm *vms = snapshot->cluster.vms;
	char room[SNAPSHOT_WHY_SIZE];

	for (uint32_t n = 1; n <= ARRAY_SIZE(why); n++)
		CU_ASSERT_STRING_EQUAL(cluster_model_barred(snapshot, 0, n, false, room),
				       why[n - 1]);
	CU_ASSERT_PTR_NULL(cluster_model_barred(snapshot, 0, 7, false, room));
	CU_ASSERT_PTR_NULL(cluster_model_barred(snapshot, 0, 6, true, room));
	CU_ASSERT_STRING_EQUAL(cluster_model_barred(snapshot, 1, 7, true, room),
			       "the VM cannot be moved while it runs");
	CU_ASSERT_EQUAL(vms[0].starts, 1 << 6);
	CU_ASSERT_EQUAL(vms[0].moves, 3 << 5);
	CU_ASSERT_EQUAL(vms[1].moves, 0);
	cluster_model_free(snapshot);
}

static void test_rules(void)
{
	struct cluster_model *snapshot = taken(
		RULE("\"vms\":[\"b\",\"b\"],\"groups\":[\"g\"]},{\"name\":\"s\",\"must\":false,"
		     "\"kind\":\"together\",\"vms\":[\"a\",\"b\"]"));
	const struct plan_rule *rules = snapshot->cluster.rules;

	CU_ASSERT_EQUAL_FATAL(snapshot->cluster.rules_n, 2);
	CU_ASSERT_EQUAL_FATAL(rules[0].vms_n, 2);
	CU_ASSERT_TRUE(rules[0].apart && rules[0].must);
	CU_ASSERT_EQUAL(rules[0].vms[0], 0);
	CU_ASSERT_EQUAL(rules[0].vms[1], 1);
	CU_ASSERT_FALSE(rules[1].apart || rules[1].must);
	cluster_model_free(snapshot);
}

/* A VM that would stay on a node is shut down for the shutdown of that node. */
static void test_shutdown(void)
{
	static const char text[] = B("\"node\":\"n1\",\"drain\":\"leave\"");
	char why[SNAPSHOT_WHY_SIZE];
	struct cluster_model *snapshot = load(text, sizeof(text) - 1, why);

	CU_ASSERT_PTR_NOT_NULL_FATAL(snapshot);
	cluster_model_for_drain(snapshot, 0, false);
	CU_ASSERT_EQUAL(snapshot->drains[1], SNAPSHOT_LEAVE);
	cluster_model_for_drain(snapshot, 0, true);
	CU_ASSERT_EQUAL(snapshot->drains[1], SNAPSHOT_STOP);
	cluster_model_free(snapshot);
}

static void test_shutdown_of_unmanaged(void)
{
	static const char text[] = B("\"node\":\"n1\",\"drain\":\"leave\",\"may_stop\":false");
	char why[SNAPSHOT_WHY_SIZE];
	struct cluster_model *snapshot = load(text, sizeof(text) - 1, why);

	CU_ASSERT_PTR_NOT_NULL_FATAL(snapshot);
	cluster_model_for_drain(snapshot, 0, true);
	CU_ASSERT_NOT_EQUAL(snapshot->cluster.vms[1].starts, 0);
	CU_ASSERT_EQUAL(snapshot->cluster.vms[1].moves, 0);
	cluster_model_free(snapshot);
}

UNIT_MAIN("clusterctl/plan/cluster_model", { "shutdown", test_shutdown },
	  { "shutdown of unmanaged", test_shutdown_of_unmanaged },
	  { "refused", test_refused }, { "no-json", test_no_json },
	  { "too-much", test_too_much },
	  { "too many members", test_too_many_members }, { "too large", test_too_large },
	  { "defaults", test_defaults },
	  { "huge-pages", test_huge_pages }, { "host-load", test_host_load },
	  { "load-aside", test_load_aside }, { "migrating", test_migrating },
	  { "barred", test_barred }, { "rules", test_rules },
	  { "together with one port", test_together_with_one_port })

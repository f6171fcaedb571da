/* SPDX-License-Identifier: GPL-2.0-or-later */
/* From what the daemon says to a document and a page; and the command itself. */
#include "clusterctl/validate/report.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/validate/facts.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define HOSTS                                                                                      \
	"[{'node_name':'n1','answered':true,'why':'','findings':["                                \
	"{'name':'swap','of':'','value':'0'},{'name':'autostart','of':'','value':'web1'},"        \
	"{'name':'bridge','of':'br1','value':'MTU 1500, no VLAN'}]},"                             \
	"{'node_name':'n2','answered':false},"                                                    \
	"{'node_name':'n3','answered':true,'why':'killed by signal 9','findings':[]}]"

#define SITE_NODES                                                                                 \
	"[{'id':1,'name':'n1','member':true,'state':'up','facts':{'agent_ok':true,"               \
	"'kernel_version':'6.1','bridges':['br0'],'kvm':true}},"                                  \
	"{'id':2,'name':'n2','member':true,'state':'up','facts':{'agent_ok':false,"               \
	"'kernel_version':'6.1','bridges':[]}},"                                                  \
	"{'id':3,'name':'n3','member':true,'state':'up','self_fence':{'lease_ms':9000},"          \
	"'proofs':[{'name':'bmc3','shared':'10.0.0.3'},"                                          \
	"{'name':'its own watchdog','shared':'self'}]},"                                          \
	"{'id':4,'name':'n4','member':false,'state_text':'off','validated_ms':5,"                 \
	"'facts':{'kernel_version':'5'}}]"

/* JSON with ' for ". */
static json_t *parse(const char *text)
{
	_cleanup_(freep) char *copy = mem_strdup(text);
	json_t *json;

	for (char *c = copy; *c; c++)
		*c = *c == '\'' ? '"' : *c;
	json = json_loads(copy, 0, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(json);
	return json;
}

static json_t *validate(const char *node)
{
	_cleanup_(facts_sources_free) struct facts_sources sources = {
		.nodes = parse(SITE_NODES),
		.settings = parse("[{'name':'fence.self','value':'yes'}]"),
		.hosts = parse(HOSTS),
		.links = parse("[{'node_name':'n1','answered':true,'findings':["
			       "{'name':'link','of':'link 0 to 2','value':'no answer'},"
			       "{'name':'link','of':'link 0 to 4','value':'no answer'},"
			       "{'name':'links','of':'','value':'2'}]},"
			       "{'node_name':'n2','answered':true,'why':'killed by signal 9'},"
			       "{'node_name':'n3','answered':false}]"),
		.devices = parse("[{'node_name':'n1','answered':true},"
				 "{'node_name':'n2','answered':true,"
				 "'why':'the disks of this node do not answer'},"
				 "{'node_name':'n3','answered':false}]"),
		.vms = parse("[{'name':'web1'},{'name':'own','unmanaged':true}]"),
		.fences = parse("[{'name':'bmc3','params':[{'key':'ip','value':'10.0.0.3'}],"
				"'targets':[{'node':3,'tested_ms':5,'failed_ms':0}]},"
				"{'name':'bmc1','params':[],"
				"'targets':[{'node':1,'failed_ms':5}]}]"),
		.trials = parse("[{'device':'bmc3','node':'n3','from':'n1','good':true},"
				"{'device':'bmc1','node':'n1','from':'n2','good':false,"
				"'text':'no\\n<route>'}]"),
	};
	struct cluster_facts site;
	json_t *validation;

	facts_make(&sources, &site);
	validation = validation_judge(&site, NULL, node);
	cluster_facts_free(&site);
	return validation;
}

static void check(const json_t *validation, const char *id, const char *result, const char *detail)
{
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(validation, "checks"), i, one) {
		if (!field_is(one, "check", id))
			continue;
		if (!field_is(one, "result", result) || !field_is(one, "detail", detail)) {
			printf("%s: %s, '%s'\n", id, field_text(one, "result"),
			       field_text(one, "detail"));
			CU_FAIL("result");
		}
		return;
	}
	CU_FAIL("there is no such check");
}

/* By VM, file and node; of nodes that may have to run it, and for its first start alone. */
static void test_firmware(void)
{
	static const struct {
		const char *vm, *result, *detail;
	} cases[] = {
		{ "'essence':{'loader':'/fw/CODE.fd'}", "warn",
		  "n2: web1: its firmware /fw/CODE.fd is missing" },
		{ "'essence':{'loader':'/fw/CODE.fd'},'possible_owners':[1]", "pass", "" },
		{ "'essence':{'loader':'/fw/CODE.fd'},'no_ha':true,'owner':1", "pass", "" },
		{ "'essence':{'loader':'/fw/CODE.fd'},'unmanaged':true", "pass", "" },
		{ "'essence':{'loader':'/fw/OTHER.fd'}", "pass", "" },
		{ "'essence':{},'live':{'loader':'/fw/CODE.fd'}", "warn",
		  "n2: web1: the firmware that it is running with, /fw/CODE.fd, is missing" },
		{ "'essence':{'nvram_template':'/fw/VARS.fd'}", "warn",
		  "n2: web1: /fw/VARS.fd is missing; the VM's first start needs it to create the "
		  "UEFI variables" },
		{ "'essence':{'nvram_template':'/fw/VARS.fd'},'last_node':1", "pass", "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *vms = mem_printf("[{'name':'web1',%s}]", cases[i].vm);
		_cleanup_(facts_sources_free) struct facts_sources sources = {
			.nodes = parse("[{'id':1,'name':'n1','member':true,'facts':{'lacks':[]}},"
				       "{'id':2,'name':'n2','member':true,'facts':{'lacks':"
				       "['/fw/CODE.fd','/fw/VARS.fd']}}]"),
			.vms = parse(vms),
		};
		struct cluster_facts site;
		json_t *validation;

		facts_make(&sources, &site);
		validation = validation_judge(&site, NULL, NULL);
		cluster_facts_free(&site);
		check(validation, "inventory.vm-firmware", cases[i].result, cases[i].detail);
		json_decref(validation);
	}
}

static void test_judged(void)
{
	json_t *validation = validate(NULL);

	check(validation, "system.answer", "warn",
	      "n2: no answer in time; n3: killed by signal 9; n4: the node could not be queried: "
	      "it is off");
	check(validation, "system.swap", "pass", "");
	check(validation, "system.watchdog", "fail", "n1, n2: the watchdog is not armed");
	check(validation, "system.autostart", "fail", "n1: libvirt starts web1 at boot");
	/* What n4 was before it went is nobody's trouble, nor is the way to it. */
	check(validation, "inventory.kernel", "pass", "6.1 on n1, n2");
	check(validation, "network.links", "fail", "n1: link 0 to n2: no answer");
	/* The nodes that were asked and did not answer; none was asked about ports. */
	check(validation, "network.answer", "warn",
	      "n2: its links: killed by signal 9; n3: its links: no answer in time");
	/* It is the one with the sick disks that tells nothing of them. */
	check(validation, "storage.answer", "warn",
	      "n2: its disks: the disks of this node do not answer; "
	      "n3: its disks: no answer in time");
	/* n1 has made another one since it has told the cluster what it has. */
	check(validation, "network.bridges", "warn", "n2 lacks br1");
	check(validation, "inventory.kvm", "pass", "");
	check(validation, "fencing.answer", "fail", "n1: bmc1 queried from n2: no <route>");
	check(validation, "fencing.proofs", "fail", "n1: none; n2: none; n4: none");
	json_decref(validation);

	validation = validate("n3");
	check(validation, "system.autostart", "pass", "");
	check(validation, "system.answer", "warn",
	      "n2: no answer in time; n3: killed by signal 9; n4: the node could not be queried: "
	      "it is off");
	json_decref(validation);
}

static void test_compared(void)
{
	json_t *validation = validate(NULL), *nodes = parse(SITE_NODES), *last, *brief;
	json_t *kept = parse("{'at_ms':1,'who':'root','results':[{'check':'system.swap'},"
			     "{'check':'system.answer','nodes':[2,3,4]},"
			     "{'check':'fencing.answer','nodes':[1]},"
			     "{'check':'fencing.proofs','failed':true,'nodes':[1,2,4],"
			     "'failing':[1,2,4]}]}");

	validation_compare(validation, kept, nodes, NULL);
	last = json_object_get(validation, "last");
	CU_ASSERT_TRUE(field_lists(json_object_get(last, "gone"), "system.swap"));
	CU_ASSERT_EQUAL(json_array_size(json_object_get(last, "gone")), 1);
	CU_ASSERT_TRUE(field_lists(json_object_get(last, "new"), "network.links"));
	/* It has only warned then. */
	CU_ASSERT_TRUE(field_lists(json_object_get(last, "new"), "fencing.answer"));
	CU_ASSERT_FALSE(field_lists(json_object_get(last, "new"), "fencing.proofs"));
	CU_ASSERT_FALSE(field_lists(json_object_get(last, "new"), "system.answer"));
	json_decref(kept);

	/* Beside what was kept of itself, nothing is new. */
	brief = validation_brief(validation, nodes);
	validation_compare(validation, brief, nodes, NULL);
	last = json_object_get(validation, "last");
	CU_ASSERT_EQUAL(json_array_size(json_object_get(last, "new")), 0);
	CU_ASSERT_EQUAL(json_array_size(json_object_get(last, "gone")), 0);
	json_decref(brief);

	/*
	 * A node that was well then is: n4; n3 was never looked at before. Findings that only n4
	 * had are unknown while it is away.
	 */
	kept = parse("{'results':[{'check':'system.answer','nodes':[2,3]},"
		     "{'check':'network.answer','nodes':[2]},"
		     "{'check':'system.swap','nodes':[4]}]}");
	validation_compare(validation, kept, nodes, NULL);
	last = json_object_get(validation, "last");
	CU_ASSERT_TRUE(field_lists(json_object_get(last, "new"), "system.answer"));
	CU_ASSERT_FALSE(field_lists(json_object_get(last, "new"), "network.answer"));
	CU_ASSERT_EQUAL(json_array_size(json_object_get(last, "gone")), 0);
	json_decref(kept);
	json_decref(nodes);
	json_decref(validation);
}

/* What does not concern a node may still be as it was. */
static void test_compared_one(void)
{
	json_t *validation = validate("n3"), *nodes = parse(SITE_NODES), *gone;
	json_t *kept = parse("{'results':[{'check':'system.autostart','nodes':[1]},"
			     "{'check':'system.swap','nodes':[1,3]}]}");

	validation_compare(validation, kept, nodes, "n3");
	gone = json_object_get(json_object_get(validation, "last"), "gone");
	CU_ASSERT_EQUAL(json_array_size(gone), 1);
	CU_ASSERT_TRUE(field_lists(gone, "system.swap"));
	json_decref(kept);
	json_decref(nodes);
	json_decref(validation);
}

static void check_ids(const json_t *ids, const char *expected)
{
	json_t *list = parse(expected);

	CU_ASSERT_TRUE(json_equal(ids, list));
	json_decref(list);
}

/* It fails for one and warns of another, and both are kept. */
static void test_brief(void)
{
	struct node_findings nodes_of[] = { { .name = "n1" }, { .name = "n2" }, { .name = "n3" } };
	struct cluster_facts site = { .nodes = nodes_of, .nodes_n = 3 };
	json_t *validation, *brief, *result, *nodes = parse(SITE_NODES);

	findings_add(&nodes_of[0].findings, "space", "/var/log", "900");
	findings_add(&nodes_of[1].findings, "space", "/var/log", "400");
	findings_add(&nodes_of[2].findings, "space", "/var/log", "50");
	validation = validation_judge(&site, "system", NULL);
	brief = validation_brief(validation, nodes);
	result = json_array_get(json_object_get(brief, "results"), 0);
	CU_ASSERT_STRING_EQUAL(field_text(result, "check"), "system.space");
	check_ids(json_object_get(result, "nodes"), "[2,3]");
	check_ids(json_object_get(result, "failing"), "[3]");
	json_decref(brief);
	json_decref(validation);
	json_decref(nodes);
	for (size_t i = 0; i < site.nodes_n; i++)
		findings_free(&nodes_of[i].findings);
}

/* n2 gave no answer, n3 only a part of it, n4 is away, and of n5 libvirt is. */
static void test_seen(void)
{
	json_t *nodes = parse(SITE_NODES), *hosts = parse(HOSTS), *seen;

	json_array_append_new(nodes, parse("{'id':5,'name':'n5','facts':{'agent_ok':false}}"));
	json_array_append_new(nodes, parse("{'id':6,'name':'n6','facts':{'no_libvirt':true}}"));
	json_array_append_new(hosts, parse("{'node_name':'n5','answered':true,'why':''}"));
	json_array_append_new(hosts, parse("{'node_name':'n6','answered':true,'why':''}"));
	seen = validation_seen(nodes, hosts);
	CU_ASSERT_EQUAL_FATAL(json_array_size(seen), 2);
	CU_ASSERT_EQUAL(json_integer_value(json_array_get(seen, 0)), 1);
	CU_ASSERT_EQUAL(json_integer_value(json_array_get(seen, 1)), 6);
	json_decref(seen);
	json_decref(hosts);
	json_decref(nodes);
}

static void test_page(void)
{
	json_t *validation = validate(NULL);
	json_t *status = parse("{'cluster':{'name':'a & b','uuid':'u'},'nodes':[{'name':'n1'},"
			       "{'name':'n2'}]}");
	char *page = NULL;
	size_t size = 0;
	FILE *out = open_memstream(&page, &size);

	validation_compare(validation, NULL, NULL, NULL);
	validation_write_page(validation, status, out);
	fclose(out);
	CU_ASSERT_PTR_NOT_NULL(strstr(page, "<h1>a &amp; b</h1>"));
	CU_ASSERT_PTR_NOT_NULL(strstr(page, "n1, n2"));
	CU_ASSERT_PTR_NOT_NULL(strstr(page, "no &lt;route&gt;"));
	CU_ASSERT_PTR_NULL(strstr(page, "<route>"));
	/* It needs nothing from anywhere. */
	CU_ASSERT_PTR_NULL(strstr(page, "http"));
	CU_ASSERT_PTR_NULL(strstr(page, "src="));
	CU_ASSERT_PTR_NOT_NULL(strstr(page, "</html>"));
	free(page);
	json_decref(status);
	json_decref(validation);
}

#define FINDING(name, value) "{\"name\":\"" name "\",\"of\":\"\",\"value\":\"" value "\"}"
#define TWO                                                                                        \
	"[{\"id\":1,\"name\":\"n1\",\"member\":true,\"state\":\"up\"},"                            \
	"{\"id\":2,\"name\":\"n2\",\"member\":true,\"state\":\"up\"}]"
#define PROVEN                                                                                     \
	"[{\"id\":1,\"name\":\"n1\",\"member\":true,\"state\":\"up\","                             \
	"\"proofs\":[{\"name\":\"strip\",\"shared\":\"strip\"}]},"                                 \
	"{\"id\":2,\"name\":\"n2\",\"member\":true,\"state\":\"up\"}]"
#define TRIED                                                                                      \
	"[{\"id\":2,\"name\":\"n2\",\"member\":true,\"state\":\"up\","                            \
	"\"unreset_ms\":1700000000000}]"
#define HOST(name, value)                                                                          \
	"{\"node_name\":\"" name "\",\"answered\":true,\"why\":\"\",\"findings\":["                \
	FINDING("swap", value) "]}"
#define SPEED                                                                                      \
	"{\"node_name\":\"n1\",\"answered\":true,\"why\":\"\",\"findings\":["                    \
	"{\"name\":\"speed\",\"of\":\"n2\",\"value\":\"1100 MiB/s\"}]}"
#define DEVICE                                                                                     \
	"[{\"name\":\"strip\",\"params\":[],\"targets\":[{\"node\":1,\"tested_ms\":9}]}]"

#define FAILED(text) OK("{\"outcome\":\"failed\",\"text\":\"" text "\"}")

static void test_command(void)
{
	static const struct scene scenes[] = {
		{ .line = "validate nothing",
		  .exit = 2,
		  .err = "there are no checks of the kind 'nothing'; choose from: all, system, "
			 "inventory, cpu, fencing, storage, network" },
		{ .line = "validate cpu --speed",
		  .exit = 2,
		  .err = "--speed tests the network, and is not part of the 'cpu' checks" },
		{ .line = "validate system --node n7",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"nodes\"}", { OK(TWO) } } },
		  .exit = 3,
		  .err = "there is no node 'n7'" },
		{ .line = "validate system",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"settings\"}",
				{ OK("[{\"name\":\"fence.self\",\"value\":\"no\"}]") } },
			      { "{\"do\":\"vms\"}", { OK("[]") } },
			      { "{\"do\":\"grants\"}", { OK("[]") } },
			      { "{\"do\":\"hosts\"}",
				{ MORE("[" HOST("n1", "0") "]"), OK("[" HOST("n2", "5000") "]") } },
			      { "{\"do\":\"validation\"}",
				{ OK("{\"at_ms\":1500000000000,\"results\":[]}") } } },
		  .out = "n2     n2: 5000 MiB are swapped out\n" },
		{ .line = "validate cpu --switch n1",
		  .exit = 2,
		  .err = "--switch tests fencing, and is not part of the 'cpu' checks: run "
			 "clusterctl validate fencing --switch n1" },
		{ .line = "validate fencing --switch n9",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"nodes\"}", { OK(TWO) } } },
		  .exit = 3,
		  .err = "there is no node 'n9'" },
		{ .line = "validate fencing --switch n1 --yes n2",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } } },
		  .exit = 2,
		  .err = "--yes must be followed by 'n1', not 'n2'" },
		{ .line = "validate fencing --switch n2 --yes n2",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"fences\"}", { OK(DEVICE) } } },
		  .exit = 3,
		  .err = "n2 has no fence device" },
		/* It is asked first, then switches, and what came of that is judged. */
		{ .line = "validate fencing --switch n1 --yes n1",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"fences\"}", { OK(DEVICE) } },
			      { "{\"do\":\"command\",\"command\":{\"fence_test\":{\"name\":"
				"\"strip\",\"node\":1,\"executor\":2,\"first\":true}}}",
				{ OK("{\"op\":7}") } },
			      { "{\"do\":\"operation\",\"operation\":7}",
				{ OK("{\"outcome\":\"done\",\"text\":\"on\"}") } },
			      { "{\"do\":\"command\",\"command\":{\"node_rehearse\":{\"name\":"
				"\"n1\",\"device\":\"strip\"}}}",
				{ NO("wrong-state", "n1 takes VMs") } } },
		  .exit = 1,
		  .err = "n1 takes VMs" },
		/* In this order, for after a boot a watchdog is not armed at once. */
		{ .line = "validate --switch n1 --reset n1 --yes n1",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"command\",\"command\":{\"node_rehearse\":{\"name\":"
				"\"n1\",\"device\":\"\"}}}", { OK("{\"op\":9}") } },
			      { "{\"do\":\"operation\",\"operation\":9}",
				{ OK("{\"outcome\":\"done\",\"text\":\"was reset\"}") } },
			      { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"fences\"}", { OK("[]") } } },
		  .exit = 3,
		  .err = "n1 has no fence device" },
		{ .line = "validate system --reset n2 --yes n2",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"command\",\"command\":{\"node_rehearse\":{\"name\":"
				"\"n2\",\"device\":\"\"}}}", { OK("{\"op\":9}") } },
			      { "{\"do\":\"operation\",\"operation\":9}",
				{ OK("{\"outcome\":\"failed\",\"text\":\"was not reset\"}") } },
			      { "{\"do\":\"nodes\"}", { OK(TRIED) } },
			      { "{\"do\":\"settings\"}", { OK("[]") } },
			      { "{\"do\":\"vms\"}", { OK("[]") } },
			      { "{\"do\":\"grants\"}", { OK("[]") } },
			      { "{\"do\":\"hosts\"}", { OK("[" HOST("n1", "0") "]") } },
			      { "{\"do\":\"validation\"}", { OK("null") } } },
		  .exit = 1,
		  .out = "n2     n2: the test failed on ",
		  .err = "n2 was not reset" },
		/* What loads the network is only done when somebody wants it. */
		{ .line = "validate network --speed",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"settings\"}", { OK("[]") } },
			      { "{\"do\":\"links\"}", { OK("[]") } },
			      { "{\"do\":\"ports\"}", { OK("[]") } },
			      { "{\"do\":\"echo\"}", { OK("[]") } },
			      { "{\"do\":\"speed\"}", { OK("[" SPEED "]") } },
			      { "{\"do\":\"validation\"}", { OK("null") } } },
		  .out = "n1 to n2: 1100 MiB/s\n" },
		{ .line = "validate network",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"settings\"}", { OK("[]") } },
			      { "{\"do\":\"links\"}", { OK("[]") } },
			      { "{\"do\":\"ports\"}", { OK("[]") } },
			      { "{\"do\":\"echo\"}", { OK("[]") } },
			      { "{\"do\":\"validation\"}", { OK("null") } } },
		  .out = "0 failed\n" },
		/* What was found is told, also where the page cannot be written. */
		{ .line = "validate network --html /nowhere/page.html",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"settings\"}", { OK("[]") } },
			      { "{\"do\":\"links\"}", { OK("[]") } },
			      { "{\"do\":\"ports\"}", { OK("[]") } },
			      { "{\"do\":\"echo\"}", { OK("[]") } },
			      { "{\"do\":\"validation\"}", { OK("null") } },
			      { "{\"do\":\"status\"}", { OK("{}") } } },
		  .exit = 1,
		  .out = "0 failed\n",
		  .err = "/nowhere/page.html cannot be written: No such file" },
		/* A device is asked from another node than its own, and what it said is told. */
		{ .line = "validate fencing",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"hosts\"}", { OK("[]") } },
			      { "{\"do\":\"fences\"}", { OK(DEVICE) } },
			      { "{\"do\":\"command\",\"command\":{\"fence_test\":{\"name\":"
				"\"strip\",\"node\":1,\"executor\":2,\"first\":true}}}",
				{ OK("{\"op\":7}") } },
			      { "{\"do\":\"operation\",\"operation\":7}", { FAILED("busy") } },
			      { "{\"do\":\"command\",\"command\":{\"fence_test\":{\"name\":"
				"\"strip\",\"node\":1,\"executor\":2,\"first\":false}}}",
				{ OK("{\"op\":8}") } },
			      { "{\"do\":\"operation\",\"operation\":8}", { FAILED("no route") } },
			      { "{\"do\":\"nodes\"}", { OK(PROVEN) } },
			      { "{\"do\":\"validation\"}", { OK("null") } } },
		  .exit = 1,
		  .out = "n1     n1: strip queried from n2: no route\n" },
		/* It was busy for a moment. */
		{ .line = "validate fencing",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"hosts\"}", { OK("[]") } },
			      { "{\"do\":\"fences\"}", { OK(DEVICE) } },
			      { "{\"do\":\"command\"}", { OK("{\"op\":7}") } },
			      { "{\"do\":\"operation\",\"operation\":7}", { FAILED("busy") } },
			      { "{\"do\":\"command\"}", { OK("{\"op\":8}") } },
			      { "{\"do\":\"operation\",\"operation\":8}",
				{ OK("{\"outcome\":\"done\",\"text\":\"on\"}") } },
			      { "{\"do\":\"nodes\"}", { OK(PROVEN) } },
			      { "{\"do\":\"validation\"}", { OK("null") } } },
		  .exit = 1,
		  .out = "n2: none",
		  .not_out = "strip queried from" },
		/* One that is slow is waited for, and not asked a second time beside that. */
		{ .line = "validate fencing",
		  .script = { { "{\"do\":\"nodes\"}", { OK(TWO) } },
			      { "{\"do\":\"hosts\"}", { OK("[]") } },
			      { "{\"do\":\"fences\"}", { OK(DEVICE) } },
			      { "{\"do\":\"command\"}", { OK("{\"op\":7}") } },
			      { "{\"do\":\"operation\",\"operation\":7}", { RUNNING("7") } },
			      { "{\"do\":\"operation\",\"operation\":7}", { DONE("7") } },
			      { "{\"do\":\"nodes\"}", { OK(PROVEN) } },
			      { "{\"do\":\"validation\"}", { OK("null") } } },
		  .exit = 1,
		  .out = "n2: none",
		  .not_out = "strip queried from" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

#define NO_SOAK { "{\"do\":\"status\"}", { OK("{\"soak\":null}") } }
#define NIGHTLY(value)                                                                             \
	{ "{\"do\":\"settings\"}",                                                                \
	  { OK("[{\"name\":\"validate.nightly\",\"value\":\"" value "\"}]") } }

/* This node is n1. */
#define LEADER(id)                                                                                 \
	{ "{\"do\":\"status\"}", { OK("{\"node\":{\"id\":1},\"standing\":{\"leader\":" id "}}") } }

static void date(char ret[100], long long ago_s)
{
	snprintf(ret, 100, OK("{\"at_ms\":%lld}"), ((long long)time(NULL) - ago_s) * 1000);
}

/* What the timer of every node runs: one does it, and a check that fails is no failure of that. */
static void test_if_due(void)
{
	static char hour_ago[100], soon[100], day_ago[100], two_days_ago[100];
	const struct scene scenes[] = {
		{ .line = "validate system --if-due",
		  .exit = 2,
		  .err = "--if-due runs all checks on all nodes: omit system" },
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("no") },
		  .err = "nothing to do: validate.nightly is not set to yes" },
		{ .line = "validate --if-due --json",
		  .script = { NO_SOAK, NIGHTLY("no") },
		  .out = "{\n  \"not_due\": \"validate.nightly is not set to yes\"\n}\n",
		  .err = "nothing to do" },
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("yes"), LEADER("1"),
			      { "{\"do\":\"validation\"}", { hour_ago } } },
		  .err = "nothing to do: the last validation is less than 12 hours old" },
		/* By the clock of another node. */
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("yes"), LEADER("1"),
			      { "{\"do\":\"validation\"}", { soon } } },
		  .err = "nothing to do: the last validation is less than 12 hours old" },
		/* Two nodes at the same time are one too many; none is one too few. */
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("yes"), LEADER("2"),
			      { "{\"do\":\"validation\"}", { day_ago } } },
		  .err = "nothing to do: only the leader runs the nightly validation" },
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("yes"), LEADER("1"),
			      { "{\"do\":\"validation\"}", { day_ago } },
			      { "{\"do\":\"nodes\"}", { NO("busy", "it was asked") } } },
		  .exit = 1,
		  .err = "it was asked" },
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("yes"), LEADER("1"),
			      { "{\"do\":\"validation\"}", { OK("null") } },
			      { "{\"do\":\"nodes\"}", { NO("busy", "it was asked") } } },
		  .exit = 1,
		  .err = "it was asked" },
		{ .line = "validate --if-due",
		  .script = { NO_SOAK, NIGHTLY("yes"), LEADER("2"),
			      { "{\"do\":\"validation\"}", { two_days_ago } },
			      { "{\"do\":\"nodes\"}", { NO("busy", "it was asked") } } },
		  .exit = 1,
		  .err = "it was asked" },
	};

	date(hour_ago, 3600);
	date(soon, -60);
	date(day_ago, 24 * 3600);
	date(two_days_ago, 48 * 3600);
	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

UNIT_MAIN("clusterctl/validate/report", { "judged", test_judged },
	  { "firmware", test_firmware },
	  { "compared", test_compared },
	  { "compared one", test_compared_one }, { "brief", test_brief },
	  { "seen", test_seen }, { "page", test_page }, { "command", test_command },
	  { "if due", test_if_due })

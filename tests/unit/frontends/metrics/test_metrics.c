/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/metrics/metrics.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"

/* n1 leads, n3 is lost. */
static bool tells(const char *node, bool open, const char *part)
{
	_cleanup_(freep) char *source = mem_printf(
		"{'watch':[{'table':'status','record':{'node':{'name':'%s'},"
		" 'cluster':{'name':'a\\'\\\\\\n<b>','halt':null,'disarm':{'who':'x'}},"
		" 'quorum':{'voters':[1,2,3]},'standing':{'open':%s,'leader_name':'n1'}}},"
		"{'table':'nodes','record':{'name':'n1','member':true}},"
		"{'table':'nodes','record':{'name':'n2','member':true}},"
		"{'table':'nodes','record':{'name':'n3','state':'lost'}},"
		"{'table':'vms','record':{'name':'a','owner_name':'n2','runs':true,"
		" 'protection':'no','backup_ms':1798000000500,'memory_mib':8192}},"
		"{'table':'vms','record':{'name':'b','owner_name':'n3','backup_ms':0}},"
		"{'table':'volumes','record':{'name':'full','size_mib':1,'free_mib':0}},"
		"{'table':'volumes','record':{'name':'unknown','driver':'dir','size_mib':1}}],"
		"'usage':[{'vm':'','cpu_us':7},{'vm':'a','cpu_us':1050000}],"
		"'tally':{'pause':{'limits_ms':[30],'counts':[1],'count':2,'sum_ms':90}}}",
		node, open ? "true" : "false");
	json_auto_t *answers = quoted_json(source);
	_cleanup_(freep) char *text = metrics_text(answers);

	return strstr(text, part) != NULL;
}

static void test_one_teller(void)
{
	CU_ASSERT(tells("n2", true, "_vm_running{vm=\"a\"} 1\n") && !tells("n1", true, "vm=\"a\""));
	CU_ASSERT(tells("n1", true, "_vm_running{vm=\"b\"} 0\n") && !tells("n2", true, "vm=\"b\""));
	CU_ASSERT(tells("n1", true, "\"n3\",state=\"lost\"} 1\n") && !tells("n2", true, "state="));
}

static void test_no_quorum(void)
{
	CU_ASSERT(tells("n1", false, "\nclusterd_quorate 0\n") && !tells("n1", false, "volume="));
	CU_ASSERT(tells("n2", false, "{node=\"n2\"} 0.000007\n") && !tells("n2", false, "vm="));
}

static void test_values(void)
{
	CU_ASSERT(tells("n2", true, "_cpu_seconds_total{vm=\"a\"} 1.05\n"));
	CU_ASSERT(tells("n2", true, "} 1798000000.5\n") && tells("n2", true, "} 8589934592\n"));
	CU_ASSERT(tells("n2", true, "{le=\"0.03\"} 1\n") && tells("n2", true, "{le=\"+Inf\"} 2\n"));
	CU_ASSERT(tells("n1", true, "_halted 0\n") && tells("n1", true, "_disarmed 1\n"));
	CU_ASSERT(tells("n1", true, "{name=\"a\\\"\\\\\\n<b>\",uuid"));
}

static void test_unknown(void)
{
	CU_ASSERT(tells("n1", true, "free_bytes{volume=\"full\"} 0\n"));
	CU_ASSERT(!tells("n1", true, "free_bytes{volume=\"unknown\""));
	CU_ASSERT(!tells("n1", true, "vm_backup") && !tells("n1", true, "vm_protected"));
	CU_ASSERT(!tells("n1", true, "online{volume=\"unknown"));
	free(metrics_text(NULL));
}

UNIT_MAIN("metrics/metrics", { "one node tells each fact", test_one_teller },
	  { "no quorum", test_no_quorum }, { "values and labels", test_values },
	  { "unknown is not 0", test_unknown })

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/notify/decide.h"
#include "agents/notify/quorum.h"
#include "api/json_field.h"
#include "base/buf.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"

#define NODE "{'key':'node n3','severity':'warning','subjects':['n3']}"
#define ROOM "{'key':'room','severity':'warning'}"
#define DOWN(vm) "{'key':'vms-down','severity':'critical','subjects':['" vm "']}"
#define INCIDENT(end, vm) "{'id':5,'kind':'lost','name':'n3','lost_ms':1000,'end':'" end "'," \
			  "'vms':[{'name':'a'" vm "}]}"
#define LOST INCIDENT("open", "")
#define OVER INCIDENT("off", ",'free_ms':1,'up_ms':11200,'node_name':'n1'")
#define TELLS(seconds, problems, incidents, expected) \
	CU_ASSERT_STRING_EQUAL(pass(seconds, "[" problems "]", "[" incidents "]"), expected)

static struct decide_memory memory;
static struct buf heard, texts;
static json_t *outbox;
static uint64_t now_ms;
static int notices;
static bool refuses;

static void begin(void)
{
	decide_forget(&memory);
	json_decref(outbox);
	outbox = quoted_json("{'told':[],'reported':[],'incident':4,'warning_s':120}");
	now_ms = notices = 0;
}

/* As apply_notice() does. */
static void commit_item(json_t *item)
{
	json_t *told = json_object_get(outbox, "told"), *old;
	size_t i;

	json_array_foreach(told, i, old)
		if (field_is(old, "key", field_text(item, "key")))
			json_array_remove(told, i);
	if (field_is(item, "what", "failover") && !field_true(item, "critical"))
		json_array_append(json_object_get(outbox, "reported"),
				  json_object_get(item, "incident"));
	else if (!field_is(item, "what", "ends"))
		json_array_append(told, item);
	CU_ASSERT(json_array_size(told) <= 128);
}

/* The notices of so many seconds, each as "(what key, ...)"; '!' marks what is critical. */
static const char *pass(int seconds, const char *problems_text, const char *incidents_text)
{
	json_auto_t *problems = quoted_json(problems_text), *lost = quoted_json(incidents_text);
	json_t *item;
	size_t i;

	buf_reset(&heard);
	while (seconds--) {
		uint64_t ms = now_ms += 1000;
		json_auto_t *notice = decide_notice(&memory, &(struct decide_input){
			outbox, problems, lost, ms, ms });

		if (!notice || refuses)
			continue;
		json_array_foreach(json_object_get(notice, "items"), i, item) {
			buf_printf(&heard, "%s%s %s%s", i ? ", " : "(", field_text(item, "what"),
				   field_text(item, "key"),
				   field_true(item, "critical") ? "!" : "");
			buf_append_str(&texts, field_text(item, "text"));
			commit_item(item);
		}
		CU_ASSERT(i <= 16);
		buf_append_str(&heard, ")");
		notices++;
	}
	return buf_str(&heard);
}

static void test_warnings(void)
{
	begin();
	TELLS(100, NODE, "", "");
	now_ms += 30000;
	TELLS(100, NODE, "", "");
	TELLS(300, "{'key':'halt','severity':'critical','expected':true}", "", "");
	TELLS(5, NODE, "", "");
	TELLS(9000, NODE "," ROOM, "", "(begins node n3, begins room)");
	TELLS(5, NODE, "", "");
	TELLS(60, "", "", "(ends node n3, ends room)");
}

/* Below feature level 3, the cluster would refuse a notice that has details. */
static void test_details(void)
{
	for (int takes = 0; takes < 2; takes++) {
		const json_t *told;

		begin();
		json_object_set_new(outbox, "takes_details", json_boolean(takes));
		TELLS(4, DOWN("a") "," DOWN("b"), "", "(begins vms-down!)");
		told = json_array_get(json_object_get(outbox, "told"), 0);
		CU_ASSERT(takes ? strstr(field_text(told, "details"), "[\"a\",\"b\"]") != NULL
				: !json_object_get(told, "details"));
	}
}

static void test_changes(void)
{
	begin();
	TELLS(121, "{'key':'vms-down','subjects':['a']}", "", "(begins vms-down)");
	TELLS(4, DOWN("a"), "", "(worsens vms-down!)");
	TELLS(100, DOWN("a") "," DOWN("b"), "", "");
	TELLS(200, DOWN("a") "," DOWN("c"), "", "(changes vms-down!)");
	TELLS(9000, DOWN("c','a"), "", "");
	TELLS(100, "{'key':'vms-down','expected':true}", "", "");
}

static void test_flapping(void)
{
	begin();
	for (int i = 0; i < 30; i++) {
		pass(20, "[" DOWN("a") "]", "[]");
		pass(100, "[]", "[]");
	}
	CU_ASSERT_EQUAL(notices, 5);
	TELLS(1000, "", "", "(ends vms-down!)");
}

static void test_failover(void)
{
	begin();
	TELLS(2, DOWN("a"), "", "");
	TELLS(40, DOWN("a") "," NODE, LOST, "");
	TELLS(900, NODE "," ROOM, OVER, "(failover incident 5, begins node n3, begins room)");
	CU_ASSERT(strstr(buf_str(&texts), "n3 died; 1 VM is running again after 11") != NULL);
	begin();
	TELLS(8, DOWN("a"), OVER, "(failover incident 5)");
	TELLS(8, DOWN("a"), OVER, "(begins vms-down!)");
	begin();
	TELLS(4, DOWN("a") "," DOWN("other"), LOST, "(begins vms-down!)");
	begin();
	TELLS(20, DOWN("a") "," NODE, LOST, "");
	TELLS(200, "", INCIDENT("returned", ""), "");
}

static void test_slow_failover(void)
{
	begin();
	TELLS(59, DOWN("a"), LOST, "");
	TELLS(900, DOWN("a"), LOST, "(failover incident 5!, begins vms-down!)");
	TELLS(900, "", OVER, "(failover incident 5, ends vms-down!)");
	begin();
	TELLS(70, "", LOST, "(failover incident 5!)");
	TELLS(70, "", "", "(ends incident 5!)");
}

static void test_new_leader(void)
{
	begin();
	json_object_set_new(outbox, "warning_s", json_integer(1));
	refuses = true;
	TELLS(9, NODE, OVER, "");
	refuses = false;
	TELLS(99, NODE, OVER, "(failover incident 5, begins node n3)");
	decide_forget(&memory);
	TELLS(14, "", OVER, "");
	TELLS(99, NODE, OVER, "");
	json_object_set_new(outbox, "epoch", json_integer(9));
	TELLS(14, "", OVER, "");
	TELLS(2, "", OVER, "(ends node n3)");
}

static void test_room(void)
{
	_cleanup_(buf_free) struct buf list = { 0 };

	begin();
	for (int i = 0; i < 400; i++) {
		buf_printf(&list, "%c{'key':'k%d','severity':'%s'}]", i ? ',' : '[', i,
			   i < 200 ? "warning" : "critical");
		if (i == 199 || i == 399)
			pass(140, buf_str(&list), "[]");
		if (i == 200)
			CU_ASSERT_STRING_EQUAL(pass(4, buf_str(&list), "[]"), "(begins k200!)");
		if (i < 399)
			buf_truncate(&list, list.len - 1);
	}
	CU_ASSERT_STRING_EQUAL(pass(70, buf_str(&list), "[" LOST "]"), "(failover incident 5!)");
}

static int quorum_messages(struct quorum_memory *quorum, int seconds, const char *standing)
{
	json_auto_t *box = quoted_json(standing);
	int n = 0;

	while (seconds--) {
		json_auto_t *message = quorum_message(quorum, box, now_ms += 1000, 0);

		n += message != NULL;
	}
	return n;
}

static void test_quorum(void)
{
	struct quorum_memory quorum = { 0 };

	CU_ASSERT_EQUAL(quorum_messages(&quorum, 100, "{'is_first':true}"), 0);
	CU_ASSERT_EQUAL(quorum_messages(&quorum, 9, "{'open':true}"), 0);
	CU_ASSERT_EQUAL(quorum_messages(&quorum, 9, "{'is_first':true}"), 0);
	CU_ASSERT_EQUAL(quorum_messages(&quorum, 999, "{}"), 0);
	CU_ASSERT_EQUAL(quorum_messages(&quorum, 999, "{'is_first':true,'halted':true}"), 0);
	CU_ASSERT_EQUAL(quorum_messages(&quorum, 999, "{'is_first':true}"), 1);
	CU_ASSERT_EQUAL(quorum_messages(&quorum, 999, "{'open':true}"), 1);
}

UNIT_MAIN("agents/notify/decide", { "warnings", test_warnings }, { "changes", test_changes },
	  { "flapping", test_flapping }, { "a failover is one message", test_failover },
	  { "slow failover", test_slow_failover }, { "new leader", test_new_leader },
	  { "room in the outbox", test_room }, { "quorum", test_quorum },
	  { "details", test_details })

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/event_export.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"

static void test_rows(void)
{
	json_auto_t *events = quoted_json(
		"[{'id':0,'text':'gap'},{'id':7,'time_ms':1700000000999,'severity':'info',"
		"'subject':'vm a','who':'al','text':'t','changes':[{'key':'k','before':'1',"
		"'after':'2'},{'object':'o','key':'s','hidden':true}]}]");
	_cleanup_(buf_free) struct buf csv = { 0 };

	events_write_csv(events, &csv);
	CU_ASSERT_STRING_EQUAL(
		buf_str(&csv),
		"\xef\xbb\xbfid,time,severity,subject,user,event,object,key,before,after\r\n"
		"0,,\"\",\"\",\"\",\"gap\",\"\",\"\",\"\",\"\"\r\n"
		"7,2023-11-14T22:13:20Z,\"info\",\"vm a\",\"al\",\"t\",\"\",\"k\",\"1\",\"2\"\r\n"
		"7,2023-11-14T22:13:20Z,\"info\",\"vm a\",\"al\",\"t\",\"o\",\"s\","
		"\"(not recorded)\",\"(not recorded)\"\r\n");
}

static void test_no_formula(void)
{
	static const char *const cases[][2] = {
		{ "=1+1", "'=1+1" },	 { "+web", "'+web" },	    { "-2", "'-2" },
		{ "@SUM(1)", "'@SUM(1)" }, { "  =1", "  '=1" },	    { "\t=1", "\t'=1" },
		{ "a;=1", "a;'=1" },	 { "a\n=1", "a\n'=1" },	    { "a;\"=1", "a;\"\"'=1" },
		{ "a=b, -c", "a=b, -c" },  { "\",=1", "\"\",=1" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		json_auto_t *events = json_pack("[{s:s}]", "text", cases[i][0]);
		_cleanup_(freep) char *cell = mem_printf(",\"%s\",", cases[i][1]);
		_cleanup_(buf_free) struct buf csv = { 0 };

		events_write_csv(events, &csv);
		CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&csv), cell));
	}
}

UNIT_MAIN("api/event_export", { "rows", test_rows }, { "no formula", test_no_formula })

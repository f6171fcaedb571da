/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which requests of a confined user's browser reach Cockpit's bridge. */
#include "frontends/shell/channels.h"

#include <errno.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define OPEN(more) "{'command':'open','channel':'1'," more "}"
#define SPAWN(words, more) OPEN("'payload':'stream','spawn':[" words "]" more)
#define RELAY(more) SPAWN("'clusterctl','relay'", more)
#define REFUSED OPEN("'payload':'refused','superuser':'require'")

/* JSON with ' for ". */
static json_t *parse(const char *text)
{
	_cleanup_(freep) char *copy = mem_strdup(text);
	json_t *json;

	for (char *c = copy; (c = strchr(c, '\''));)
		*c = '"';
	json = json_loads(copy, 0, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(json);
	return json;
}

static void check_becomes(const char *given, const char *expected)
{
	json_auto_t *message = parse(given), *passed = channels_filter(message);
	json_auto_t *wanted = expected ? parse(expected) : NULL;

	if (wanted ? json_equal(passed, wanted) : !passed)
		return;
	printf("%s did not become %s\n", given, expected ?: "nothing");
	CU_FAIL("filter");
}

static void test_page(void)
{
	static const char *const opens[] = {
		RELAY(",'binary':'raw','err':'message','batch':65536,'latency':5,"
		      "'flow-control':true,'host':'localhost','group':'a'"),
		SPAWN("'clusterctl','vm','screen','--','web1'", ""),
		SPAWN("'clusterctl','vm','console','--','web1'", ""),
		SPAWN("'clusterctl','vm','console','--force','--','web1'", ""),
		OPEN("'payload':'http-stream1','internal':'packages','method':'GET',"
		     "'path':'/clusterd/main.js','headers':{'Host':'n1'}"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(opens); i++)
		check_becomes(opens[i], opens[i]);
}

static void test_refusals(void)
{
	static const char *const opens[] = {
		SPAWN("'bash'", ""),
		SPAWN("", ""),
		SPAWN("'clusterctl'", ""),
		SPAWN("'/tmp/clusterctl','relay'", ""),
		SPAWN("'clusterctl','relay','--socket=/tmp/s'", ""),
		SPAWN("'clusterctl','vm','edit','--','web1'", ""),
		SPAWN("'clusterctl','vm','screen','--socket=/tmp/s','web1'", ""),
		SPAWN("'clusterctl','vm','screen','--',7", ""),
		RELAY(",'environ':['PATH=/tmp']"),
		RELAY(",'directory':'/tmp'"),
		RELAY(",'pty':true"),
		RELAY(",'superuser':'try'"),
		RELAY(",'host':'n2'"),
		RELAY(",'host':null"),
		RELAY(",'port':22"),
		OPEN("'payload':'stream','unix':'/run/s'"),
		OPEN("'payload':'fsread1','path':'/etc/passwd'"),
		OPEN("'payload':'dbus-json3','bus':'internal'"),
		OPEN("'payload':'http-stream1','port':80,'method':'GET','path':'/'"),
		OPEN("'payload':'http-stream1','internal':'packages','address':'n2','port':80"),
		OPEN("'payload':'http-stream1','internal':'ssh-agent'"),
	};

	for (size_t i = 0; i < ARRAY_SIZE(opens); i++)
		check_becomes(opens[i], REFUSED);
}

static void test_other_commands(void)
{
	check_becomes("{'command':'init','version':1,'host':'localhost','superuser':{'id':'any'}}",
		      "{'command':'init','version':1,'host':'localhost','superuser':false}");
	check_becomes("{'command':'pong','channel':'1','sequence':9,'spawn':['sh']}",
		      "{'command':'pong','channel':'1','sequence':9}");
	check_becomes("{'command':'authorize','cookie':'1','response':'x'}", NULL);
	check_becomes("{'command':'options','channel':'1'}", NULL);
	check_becomes("{}", NULL);
}

static void check_frames(const char *given, size_t size, int expected, const char *passed)
{
	_cleanup_(freep) char *input = mem_dup(given, size), *output = NULL;
	size_t output_size;
	FILE *from = fmemopen(input, size, "r"), *to = open_memstream(&output, &output_size);

	CU_ASSERT_EQUAL(channels_pass(from, to), expected);
	fclose(from);
	fclose(to);
	CU_ASSERT_STRING_EQUAL(output, passed);
}
#define CHECK_FRAMES(given, ...) check_frames(given, sizeof(given) - 1, __VA_ARGS__)

static void test_frames(void)
{
	CHECK_FRAMES("5\n1\na\nb20\n\n{\"command\": \"ping\"}3\n\n{}2\n1\n", 0,
		     "5\n1\na\nb19\n\n{\"command\":\"ping\"}2\n1\n");
	CHECK_FRAMES("36\n\n{\"command\":\"open\",\"command\":\"ping\"}", -EBADMSG, "");
	CHECK_FRAMES("25\n\n{\"command\":\"ping\\u0000\"}", -EBADMSG, "");
	CHECK_FRAMES("4\n\0\n{}", -EBADMSG, "");
	CHECK_FRAMES("3\n\n[]", -EBADMSG, "");
	CHECK_FRAMES("2\nab", -EBADMSG, "");
	CHECK_FRAMES("9\n1\nab", -EBADMSG, "");
	CHECK_FRAMES("0\n", -EBADMSG, "");
	CHECK_FRAMES("-2\n1\n", -EBADMSG, "");
	CHECK_FRAMES("99999999999\n", -EMSGSIZE, "");
}

UNIT_MAIN("frontends/shell/channels", { "page", test_page }, { "refusals", test_refusals },
	  { "other commands", test_other_commands }, { "frames", test_frames })

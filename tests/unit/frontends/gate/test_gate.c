/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what the gate decides without a daemon: routes, command lines and limits. */
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/json_field.h"
#include "frontends/gate/commands.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/list.h"
#include "frontends/gate/resource.h"
#include "frontends/gate/routes.h"
#include "frontends/gate/schemas.h"
#include "frontends/gate/stamp.h"
#include "frontends/gate/upload.h"
#include "process/clock.h"
#include "tests/unit/unit.h"

DEFINE_CLEANUP(struct call *, call_free);

/* JSON is written with ' here. */
static json_t *parse(const char *text)
{
	_cleanup_(buf_free) struct buf json = { 0 };

	for (; *text; text++)
		buf_append_byte(&json, *text == '\'' ? '"' : (uint8_t)*text);
	return json_loads(buf_str(&json), 0, NULL);
}

static void test_routes(void)
{
	static const struct {
		unsigned status;
		const char *method, *path, *query, *body;
	} cases[] = {
		{ 200, "GET", "/v1/vms", "{'brief': '1', 'node': '1'}" },
		{ 200, "POST", "/v1/vms/a/stop", "{'wait': '3600'}", "{\"force\": true}" },
		{ 200, "POST", "/v1/commands/vm/disk/add" },
		{ 404, "GET", "/v1/vms/" },
		{ 404, "GET", "/v1/vms/a/screen" },
		{ 404, "POST", "/v1/vms/a/b/stop" },
		{ 405, "GET", "/v1/vms/a/stop" },
		{ 200, "HEAD", "/healthz" },
		{ 405, "HEAD", "/v1/vms/a/stop" },
		{ 204, "OPTIONS", "/v1/vms/a" },
		{ 404, "OPTIONS", "/v1/none" },
		{ 400, "GET", "/v1/vms/\xff" },
		{ 400, "GET", "/v1/vms", "{'do': 'login'}" },
		{ 400, "DELETE", "/v1/vms/a", "{'plan': ''}" },
		{ 400, "DELETE", "/v1/vms/a", "{'wait': '3601'}" },
		{ 400, "DELETE", "/v1/vms/a", "{'wait': '-1'}" },
		{ 400, "POST", "/v1/vms/a/stop", NULL, "{\"name\": \"b\"}" },
		{ 400, "POST", "/v1/vms/a/stop", NULL, "{\"force\": 1}" },
		{ 400, "POST", "/v1/vms/a/stop", NULL, "[]" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(call_freep) struct call *call = call_new();
		json_auto_t *query = parse(cases[i].query ?: "{}");

		call->method = cases[i].method;
		call->path = cases[i].path;
		json_object_update(call->query, query);
		buf_append_str(&call->input, cases[i].body ?: "");
		if (gate_route_find(call) == 0)
			gate_route_read(call);
		call_finish(call);
		CU_ASSERT_EQUAL(call->status, cases[i].status);
	}
}

static void test_key_is_needed(void)
{
	for (const struct route *route = gate_routes; route->method; route++) {
		_cleanup_(call_freep) struct call *call = call_new();

		if (strcmp(route->path, "/healthz") == 0)
			continue;
		call->method = route->method;
		call->path = route->path;
		gate_serve(call);
		CU_ASSERT_EQUAL(call->status, 401);
	}
}

static void test_command_line(void)
{
	static const struct {
		const char *body, *line;
		bool plan;
	} cases[] = {
		{ "{'args': ['--yes']}", "['vm', 'add', '--', '--yes']" },
		{ "{'options': {'set': ['a=1', '-b'], 'stopped': false, 'no-wait': true}}",
		  "['vm', 'add', '--set=a=1', '--set=-b', '--no-wait', '--']" },
		{ "{'options': {'socket': 'x'}}" },
		{ "{'options': {'stopped': 'no'}}" },
		{ "{'options': {'set': [1], 'timeout': 5}, 'args': [2, true, ['a', 'b']]}",
		  "['vm', 'add', '--set=1', '--timeout=5s', '--', '2', 'yes', 'a,b']" },
		{ "{'options': {'set': [{}]}}" },
		{ "{'options': {'timeout': true}}" },
		{ "{'args': [null]}" },
		{ "{}", NULL, true }, /* without --plan it would be carried out */
	};
	json_auto_t *command = parse("{'words': 'vm add', 'changes': true, 'options': [{'name': "
				     "'set', 'value': 'K', 'repeats': true}, "
				     "{'name': 'stopped'}]}");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(call_freep) struct call *call = call_new();
		json_auto_t *expected = parse(cases[i].line ?: ""), *line = NULL;

		call->body = parse(cases[i].body);
		call->plan = cases[i].plan;
		line = gate_command_line(call, command);
		CU_ASSERT(expected ? json_equal(line, expected) : !line && call->error);
	}
}

static struct call *call_to(const char *method, const char *path, const char *query,
			    const char *body)
{
	json_auto_t *given = parse(query), *json = parse(body);
	_cleanup_(freep) char *text = json_dumps(json, 0);
	struct call *call = call_new();

	call->method = method;
	call->path = path;
	json_object_update(call->query, given);
	buf_append_str(&call->input, text);
	CU_ASSERT_FATAL(gate_route_find(call) == 0);
	gate_route_read(call);
	return call;
}

static void test_resource_lines(void)
{
	static const struct {
		const char *method, *path, *query, *body, *line, *input;
	} cases[] = {
		{ "DELETE", "/v1/images/v:iso/a.iso", "{'plan': '1'}", "{}",
		  "['image', 'remove', '--yes', '--plan', '--', 'v:iso/a.iso']" },
		{ "DELETE", "/v1/vms/a/restore-points/--all", "{'plan': '0'}", "{}",
		  "['vm', 'backup', 'remove', '--yes', '--', 'a', '--all']" },
		{ "POST", "/v1/vms/a/snapshots", "{'wait': '0'}", "{'name': 's', 'freeze': false}",
		  "['vm', 'snapshot', 'add', '--no-wait', '--no-freeze', '--', 'a', 's']" },
		{ "PATCH", "/v1/fence-devices/f", "{}",
		  "{'nodes': {'a': '', 'b': '2'}, 'params': {'p': 3}, 'secrets': {'s': 'x=y'}}",
		  "['fence', 'set', '--test-first', '--node=a', '--node=b=2', '--secret-stdin', "
		  "'--', 'f', 'p=3']", "s=x=y\n" },
		{ "PATCH", "/v1/channels/c", "{}", "{'secrets': {'token': 'a\\nurl=b'}}" },
		{ "PATCH", "/v1/channels/c", "{}", "{'params': {'a=b': 'c'}}" },
		{ "PATCH", "/v1/channels/c", "{}", "{'params': {'to': null}}" },
		{ "POST", "/v1/channels", "{}", "{'kind': 'mail'}" },
		{ "POST", "/v1/volumes", "{}", "{'name': 'v', 'nodes': ['a,b']}" },
		{ "PUT", "/v1/rules/apart/db", "{}", "{'vms': [1]}" },
		{ "DELETE", "/v1/vms/*", "{'disks': '1'}", "{}" },
		{ "POST", "/v1/vms/tag=db/snapshots/s/revert", "{}", "{}" },
		{ "POST", "/v1/vms/a,b/restore-points", "{}", "{}" },
		{ "PUT", "/v1/vms/w?/spec", "{}", "{'spec': {}}" },
		{ "GET", "/v1/vms/[ab]/snapshots", "{}", "{}" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(call_freep) struct call *call =
			call_to(cases[i].method, cases[i].path, cases[i].query, cases[i].body);
		_cleanup_(gate_line_free) struct resource_line line = { 0 };
		json_auto_t *expected = parse(cases[i].line ?: ""), *args = NULL;

		if (!call->error && gate_line_make(call, &line) == 0)
			args = gate_line_args(&line);
		CU_ASSERT(cases[i].line ? json_equal(args, expected) : !args);
		CU_ASSERT_STRING_EQUAL(buf_str(&line.input), cases[i].input ?: "");
	}
}

static void test_pages(void)
{
	static const struct {
		const char *query, *total, *link;
		size_t count;
	} cases[] = {
		{ "{}", "3", "", 3 },
		{ "{'limit': '3'}", "3", "", 3 },
		{ "{'tag': 'a&b', 'limit': '1'}", "2",
		  "</v1/vms?offset=1&tag=a%26b&limit=1>; rel=\"next\"", 1 },
		{ "{'template': '1'}", "1", "", 1 },
		{ "{'offset': '2', 'limit': '9223372036854775807'}", "3", "", 1 },
		{ "{'offset': '9'}", "3", "", 0 },
		{ "{'limit': '0'}", "", "", 0 },
	};
	json_auto_t *vms = parse("[{'tags': ['a&b']}, {'tags': ['a'], 'is_template': true}, "
				 "{'tags': ['c', 'a&b'], 'is_template': false}]");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(call_freep) struct call *call =
			call_to("GET", "/v1/vms", cases[i].query, "{}");
		json_auto_t *page = gate_list_page(call, vms);

		CU_ASSERT_EQUAL(json_array_size(page), cases[i].count);
		CU_ASSERT(field_is(call->answer_headers, "X-Total-Count", cases[i].total));
		CU_ASSERT(field_is(call->answer_headers, "Link", cases[i].link));
	}
}

static void check_references(const json_t *schemas, json_t *json)
{
	const char *name = strrchr(field_text(json, "$ref"), '/'), *key;
	json_t *part;
	size_t i;

	CU_ASSERT(!name || json_object_get(schemas, name + 1));
	json_object_foreach(json, key, part)
		check_references(schemas, part);
	json_array_foreach(json, i, part)
		check_references(schemas, part);
}

/* A filter on a field that its records lack would match nothing, and say nothing. */
static void check_filters(const json_t *schemas, const struct route *route,
			  const struct route_field *field)
{
	const char *type = route->member ? "VolumeFile" : route->answer;
	const json_t *record = json_object_getn(schemas, type, strcspn(type, "["));

	for (; field && field->name; field++)
		CU_ASSERT(field->use != AS_FILTER ||
			  json_object_get(json_object_get(record, "properties"),
					  field->target ?: field->name));
}

static void test_schemas(void)
{
	json_auto_t *schemas = gate_schemas();

	check_references(schemas, schemas);
	for (const struct route *route = gate_routes; route->method; route++) {
		json_auto_t *answer = gate_type_schema(route->answer, NULL);

		check_references(schemas, answer);
		check_filters(schemas, route, route->params);
		check_filters(schemas, route, route->query);
	}
}

static void test_stamp(void)
{
	const char *text = "<domain><name>a</name></domain>";
	_cleanup_(freep) char *once = gate_stamp_add(text, "a"), *twice = gate_stamp_add(once, "a");

	CU_ASSERT_TRUE(gate_stamp_matches(once, text));
	CU_ASSERT_TRUE(gate_stamp_matches(twice, once));
	CU_ASSERT_FALSE(gate_stamp_matches(twice, text));
	CU_ASSERT_PTR_NULL(gate_stamp_add(text, "b"));
	CU_ASSERT_PTR_NULL(gate_stamp_add("<", "a"));
}

static void test_wrong_keys(void)
{
	for (int i = 0; i < GATE_WRONG_KEYS_MAX; i++) {
		CU_ASSERT_FALSE(gate_wrong_key_bars("192.0.2.1", 0));
		gate_wrong_key_note("192.0.2.1", 0);
	}
	CU_ASSERT_TRUE(gate_wrong_key_bars("192.0.2.1", GATE_WRONG_KEYS_MS - 1));
	CU_ASSERT_FALSE(gate_wrong_key_bars("192.0.2.2", 0));
	gate_wrong_key_note("192.0.2.1", GATE_WRONG_KEYS_MS);
	CU_ASSERT_FALSE(gate_wrong_key_bars("192.0.2.1", GATE_WRONG_KEYS_MS));
}

static void test_places(void)
{
	for (int i = 0; i < GATE_PLACES; i++)
		CU_ASSERT_TRUE(gate_place_take(GATE_STREAM, 0));
	CU_ASSERT_FALSE(gate_place_take(GATE_STREAM, 1));
	for (int i = 0; i < GATE_PLACES; i++)
		CU_ASSERT_EQUAL(gate_place_take(GATE_SLOW_READER, 0), i < GATE_SLOW_READER_PLACES);
	CU_ASSERT_TRUE(gate_place_take(GATE_SLOW, 0));
	gate_place_leave(GATE_STREAM);
	CU_ASSERT_TRUE(gate_place_take(GATE_STREAM, 0));
}

static void test_jobs_have_own_places(void)
{
	static const struct {
		const char *method, *path, *query;
		enum gate_place place;
	} cases[] = {
		{ "POST", "/v1/vms/a/restore-points", "{}", GATE_JOB },
		{ "POST", "/v1/vms/a/restore-points/p/restore", "{}", GATE_JOB },
		{ "POST", "/v1/vms/a/snapshots", "{}", GATE_JOB },
		{ "POST", "/v1/volumes/v/fetch", "{}", GATE_JOB },
		{ "PUT", "/v1/vms/a/spec", "{'clone_of': 'b'}", GATE_JOB },
		{ "POST", "/v1/vms/a/restore-points", "{'plan': '1'}", GATE_SLOW },
		{ "DELETE", "/v1/keys/k", "{}", GATE_SLOW },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(call_freep) struct call *call =
			call_to(cases[i].method, cases[i].path, cases[i].query, "{}");

		CU_ASSERT_EQUAL(gate_slow_place(call), cases[i].place);
	}
	for (int i = 0; i <= GATE_JOB_PLACES; i++)
		CU_ASSERT_EQUAL(gate_place_take(GATE_JOB, 0), i < GATE_JOB_PLACES);
	CU_ASSERT_TRUE(gate_place_take(GATE_SLOW, 0));
}

/* The child of this upload reads nothing, and ends after that many seconds. */
static struct call *upload_to_sleeper(const char *seconds, uint64_t size, int stall_ms)
{
	struct call *call = call_to("POST", "/v1/volumes/v/upload", "{'filename': 'a.iso'}", "{}");
	_cleanup_(argv_free) struct argv argv = { 0 };
	const struct run run = { .argv = &argv };
	struct running *child = NULL;

	signal(SIGPIPE, SIG_IGN);
	argv_add_all(&argv, "sleep", seconds, NULL);
	CU_ASSERT_FATAL(run_start(&run, &child) == 0);
	gate_upload_begin(call, child, size, stall_ms);
	return call;
}

static void test_failed_upload(void)
{
	_cleanup_(call_freep) struct call *call = upload_to_sleeper("0", UINT32_MAX, 60000);
	static char part[2 << 20];
	uint64_t deadline_ms;

	gate_upload_feed(call, part, sizeof(part));
	deadline_ms = gate_upload_deadline(call);
	while (clock_ms() + GATE_UPLOAD_STEP_MS <= deadline_ms)
		clock_sleep(1);
	gate_upload_feed(call, part, sizeof(part));
	CU_ASSERT_EQUAL(gate_upload_deadline(call), deadline_ms);
	gate_upload_end(call);
}

static void test_stalled_upload(void)
{
	_cleanup_(call_freep) struct call *call = upload_to_sleeper("10", 1, 1);

	gate_upload_feed(call, "x", 1);
	gate_upload_end(call);
	CU_ASSERT_EQUAL(call->status, 504);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&call->output), "after its last byte"));
}

static void test_arrival(void)
{
	int pair[2];
	char byte;

	CU_ASSERT_FATAL(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair) == 0);
	gate_arrival_expect(pair[0], 100);
	gate_arrival_enforce(99);
	gate_arrival_expect(pair[0], 0);
	gate_arrival_enforce(100);
	CU_ASSERT_EQUAL(read(pair[1], &byte, 1), -1);
	gate_arrival_expect(pair[0], 200);
	gate_arrival_enforce(200);
	CU_ASSERT_EQUAL(read(pair[1], &byte, 1), 0);
	close(pair[0]);
	close(pair[1]);
}

UNIT_MAIN("gate", { "routes", test_routes }, { "key is needed", test_key_is_needed },
	  { "command line", test_command_line }, { "wrong keys", test_wrong_keys },
	  { "places", test_places }, { "arrival", test_arrival }, { "stamp", test_stamp },
	  { "resource lines", test_resource_lines }, { "pages", test_pages },
	  { "schemas", test_schemas }, { "jobs have own places", test_jobs_have_own_places },
	  { "failed upload", test_failed_upload }, { "stalled upload", test_stalled_upload })

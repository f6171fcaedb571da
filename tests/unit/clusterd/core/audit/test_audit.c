/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the users and values in events, the histories of VMs, and acknowledged warnings. */
#include <inttypes.h>

#include "api/event_export.h"
#include "api/json_field.h"
#include "base/mem.h"
#include "clusterd/control/read_private.h"
#include "clusterd/core/audit/vm_history.h"
#include "clusterd/core/outside/outside.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/revision.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"
#include "wire/json.h"
#include "wire/limits.h"
#include "wire/message.h"

#define ALICE "alice.smith@ad.example.org(1234567890) via n1"
#define SET_VM "{'vm_set':{'name':'%s','changes':[{'key':'%s','value':'%s'}]}}"
#define ACKNOWLEDGE \
	"{'acknowledgement_set':{'what':'%s','problem':'%08x','text':'t','reason':'%s'}}"

enum { KEPT_EVENTS = 5000 };

static struct fixture *fixture;
static const char *user;	/* NULL: a daemon proposes */
static uint64_t seen;		/* the last event before the last command */

static uint64_t last_event(void)
{
	size_t n = state_count(fixture->state, WIRE__TABLE__TABLE_EVENT);

	return n ? state_id_at(fixture->state, WIRE__TABLE__TABLE_EVENT, n - 1) : 0;
}

static int propose(Wire__Command *command)
{
	int code;

	wire_set(&command->who, user ?: "clusterd");
	command->asked = user != NULL;
	seen = last_event();
	code = fixture_apply(fixture, 1, 101, command);
	wire_free(command);
	return code;
}

static Wire__Command *command_of(const char *text)
{
	json_auto_t *json = quoted_json(text);
	ProtobufCMessage *command = NULL;
	char why[2000] = "";

	if (wire_from_json(json, &wire__command__descriptor, &command, why, sizeof(why)) < 0)
		fprintf(stderr, "%s: %s\n", text, why);
	CU_ASSERT_FATAL(command != NULL);
	return (Wire__Command *)command;
}

static int __attribute__((format(printf, 1, 2))) say(const char *format, ...)
{
	_cleanup_(freep) char *text = NULL;
	va_list args;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	return propose(command_of(text));
}

static void set_level(uint32_t level)
{
	_cleanup_(wire_freep) Wire__Cluster *cluster =
		record_copy(&state_cluster(fixture->state)->base);
	struct update update;

	update_init(&update);
	cluster->feature_level = level;
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, cluster->id, &cluster->base, &update);
	update_reset(&update);
}

static void begin(uint32_t level)
{
	if (fixture)
		fixture_free(fixture);
	fixture = fixture_new();
	set_level(level);
	user = ALICE;
	CU_ASSERT(!say("{'volume_add':{'volume':{'name':'store','driver':'dir','target':'/store',"
		       "'declared_shared':true,'for_backups':true}}}"));
}

static void add_vm(const char *name)
{
	CU_ASSERT_FATAL(!say("{'vm_add':{'vm':{'name':'%s','xml':'<domain/>',"
			     "'uuid':'00000000-0000-4000-8000-1%011d',"
			     "'essence':{'memory_mib':1,'virt_type':'qemu'}}}}",
			     name, (int)fixture->index));
}

/* The events of the last command are "SUBJECT [CHANGE] [CHANGE]; …", and each names the user. */
static void expect_events(const char *expected)
{
	_cleanup_(buf_free) struct buf all = { 0 };

	for (uint64_t id = seen + 1; id <= last_event(); id++) {
		const Wire__Event *event = state_get(fixture->state, WIRE__TABLE__TABLE_EVENT, id);

		CU_ASSERT_STRING_EQUAL(event->who, user ?: "");
		buf_printf(&all, "%s%s", all.len ? "; " : "", event->subject);
		for (size_t i = 0; i < event->n_changes; i++) {
			json_auto_t *change = wire_to_json(&event->changes[i]->base, true);

			buf_append_str(&all, " [");
			event_say_change(change, &all);
			buf_append_str(&all, "]");
		}
	}
	if (strcmp(buf_str(&all), expected) != 0)
		fprintf(stderr, "expected: %s\n    seen: %s (%s)\n", expected, buf_str(&all),
			fixture->text);
	CU_ASSERT_STRING_EQUAL(buf_str(&all), expected);
}

/* ---- who changed what ---- */

static void test_settings_of_vms(void)
{
	static const char *const cases[][4] = {
		{ "priority", "high", "medium" }, { "ha", "no", "yes" }, { "balance", "no", "yes" },
		{ "back", "90s" }, { "max_cpu_wait", "20%" }, { "max_memory_wait", "30%" },
		{ "protect_network", "no", "yes" }, { "drain", "stop", "live" },
		{ "owners", "n1,n2" }, { "prefer", "n2,n1" },
		{ "stop_timeout", "2m", NULL, "120s" },
		{ "os", "windows", "other" }, { "on_guest_shutdown", "restart", "stop" },
		{ "on_hang", "reset" }, { "hang_timeout", "300s" }, { "cpu", "off" },
		{ "cold_start_on_lost_save", "yes", "no" }, { "max_blackout", "1500ms" },
		{ "max_move", "600s" }, { "quick_if_needed", "yes", "no" },
		{ "postcopy_if_needed", "yes", "no" }, { "max_slowdown", "50%" },
		{ "max_slowdown_time", "60s" }, { "apart", "w" }, { "spread", "x" },
		{ "together", "y" }, { "near", "z" }, { "after", "a" }, { "ready", "agent" },
		{ "tags", "+web", NULL, "web" }, { "tags", "+db", "web", "db,web" },
		{ "notes", "=1+1" }, { "backup", "02:00" }, { "backup_keep", "3,7d" },
		{ "backup_to", "store" },
		{ "backup", "no", "02:00", "(none)" }, { "managed", "no", "yes" },
	};

	begin(FEATURE_AUDIT);
	add_vm("b");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const char *const *one = cases[i];
		_cleanup_(freep) char *expected = mem_printf("vm b [%s: %s -> %s]", one[0],
							     one[2] ?: "(none)", one[3] ?: one[1]);

		CU_ASSERT(!say(SET_VM, "b", one[0], one[1]));
		expect_events(expected);
	}
	CU_ASSERT(!say("{'vm_set':{'name':'a','changes':[{'key':'notes','value':'n'},"
		       "{'key':'priority','value':'low'},{'key':'ha','value':'yes'}]}}"));
	expect_events("vm a [notes: (none) -> n]; vm a [priority: medium -> low]; vm a");
	CU_ASSERT(say(SET_VM, "a", "priority", "highest"));
	expect_events("");
}

static void test_other_records(void)
{
	static const char *const cases[][2] = {
		{ "{'setting_set':{'name':'fence.budget','value':'8'}}",
		  "settings [fence.budget: 3 -> 8]" },
		{ "{'setting_set':{'name':'fence.budget','value':'9'}}",
		  "settings [fence.budget: 8 -> 9]" },
		{ "{'node_set':{'name':'n3','changes':[{'key':'domain','value':'rack4'}]}}",
		  "node n3 [domain: (none) -> rack4]" },
		{ "{'volume_add':{'volume':{'name':'v','driver':'dir','target':'/v',"
		  "'declared_shared':true}}}",
		  "storage [volume v, driver: (none) -> dir] [volume v, path: (none) -> /v] "
		  "[volume v, declared_shared: (none) -> yes]" },
		{ "{'volume_set':{'name':'v','changes':[{'key':'on_loss','value':'fence'}]}}",
		  "storage [volume v, on_loss: wait -> fence]" },
		{ "{'backup_policy_set':{'tag':'t',"
		  "'changes':[{'key':'schedule','value':'02:00'}]}}",
		  "cluster [backup policy t, schedule: (none) -> 02:00]" },
		{ "{'backup_policy_set':{'tag':'t',"
		  "'changes':[{'key':'schedule','value':'03:00'}]}}",
		  "cluster [backup policy t, schedule: 02:00 -> 03:00]" },
		{ "{'backup_policy_set':{'tag':'t','remove':true}}",
		  "cluster [backup policy t, schedule: 03:00 -> (none)]" },
		{ "{'channel_set':{'channel':{'name':'c','params':[{'key':'to','value':'a@b'}]}}}",
		  "cluster [channel c, to: changed (not recorded)]" },
		{ "{'channel_set':{'what':'test','channel':{'name':'c'}}}", "cluster" },
		{ "{'vm_move':{'name':'a','to':3}}", "vm a" },
	};
	Wire__Command *command;

	begin(FEATURE_AUDIT);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT(!say("%s", cases[i][0]));
		expect_events(cases[i][1]);
	}
	command = command_of("{'channel_set':{'what':'change','channel':{'name':'c',"
			     "'params':[{'key':'to','value':'c@d'}]}}}");
	command->channel_set->channel->secret = (ProtobufCBinaryData){ 4, mem_dup("hush", 4) };
	CU_ASSERT(!propose(command));
	expect_events("cluster [channel c, secrets: changed (not recorded)] "
		      "[channel c, to: changed (not recorded)]");
}

static void test_changes_that_follow(void)
{
	begin(FEATURE_AUDIT);
	add_vm("b");
	CU_ASSERT(!say(SET_VM, "a", "after", "b"));
	CU_ASSERT(!say("{'vm_remove':{'name':'b'}}"));
	expect_events("vm b; vm b; vm a [after: b -> (none)]");
}

static void test_nobody_asked(void)
{
	begin(FEATURE_AUDIT);
	user = NULL;
	CU_ASSERT(!say(SET_VM, "a", "priority", "high"));
	expect_events("vm a");
	begin(FEATURE_THIRD);
	CU_ASSERT(!say(SET_VM, "a", "priority", "high"));
	user = NULL;
	expect_events("vm a");
}

/* ---- histories ---- */

static void make_noise(const char *subject, int events)
{
	for (int i = 0; i < events; i++)
		CU_ASSERT_FATAL(!say("{'note':{'subject':'%s','text':'%d'}}", subject, i));
}

/* NULL: it is refused. */
static json_t *history_in(const struct state *state, const char *name)
{
	const struct view_source source = { .state = state };
	struct read_request reading = { 0 };
	json_t *all = json_array();
	struct api_error refusal;
	bool is_last = false;

	snprintf(reading.name, sizeof(reading.name), "%s", name);
	while (all && !is_last) {
		json_auto_t *page = NULL;

		if (read_vm_history(&reading, &source, &page, &is_last, &refusal) < 0)
			json_decref(steal_ptr(all));
		CU_ASSERT(json_dumpb(page, NULL, 0, JSON_COMPACT) <= PAGE_MAX);
		json_array_extend(all, page);
	}
	return all;
}

static void expect_history(const char *name, const char *expected)
{
	json_auto_t *history = history_in(fixture->state, name);
	_cleanup_(buf_free) struct buf keys = { 0 };
	const json_t *event;
	size_t i;

	json_array_foreach(history, i, event)
		buf_printf(&keys, "%s%s", i ? " " : "", field_text(event, "message"));
	if (strcmp(buf_str(&keys), expected) != 0)
		fprintf(stderr, "expected: %s\n    seen: %s\n", expected, buf_str(&keys));
	CU_ASSERT_STRING_EQUAL(buf_str(&keys), expected);
}

/* A node that joins gets the records in this way. */
static struct state *copy_by_snapshot(void)
{
	struct state *copy = state_new();
	const struct buf *packed;
	uint32_t table;
	uint64_t id;

	state_snap_begin(fixture->state);
	for (; (packed = state_snap_at(fixture->state, &table, &id));
	     state_snap_next(fixture->state)) {
		CU_ASSERT(packed->len <= WIRE_RECORD_MAX);
		CU_ASSERT(!state_load(copy, table, id, packed->data, packed->len));
	}
	state_snap_end(fixture->state);
	return copy;
}

static void test_history_outlasts_others(void)
{
	const char *whole = "vm.added vm.setting-changed vm.renamed vm.renamed";
	json_auto_t *here = NULL, *there = NULL;
	struct state *joined;

	begin(FEATURE_AUDIT);
	add_vm("b");
	CU_ASSERT(!say(SET_VM, "b", "priority", "high"));
	CU_ASSERT(!say("{'vm_edit':{'name':'b','new_name':'c','xml':'<domain></domain>',"
		       "'essence':{'memory_mib':1,'virt_type':'qemu'}}}"));
	expect_events("vm b [name: b -> c]; vm c");
	add_vm("b");
	expect_history("c", whole);
	make_noise("vm a", KEPT_EVENTS);
	state_take_changes(fixture->state);
	make_noise("node n1", 10);
	CU_ASSERT(!(state_take_changes(fixture->state).tables >> WIRE__TABLE__TABLE_SETTING & 1));
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_EVENT), KEPT_EVENTS);
	expect_history("c", whole);
	expect_history("b", "vm.added");
	CU_ASSERT_PTR_NULL(history_in(fixture->state, "d"));

	joined = copy_by_snapshot();
	here = history_in(fixture->state, "c");
	there = history_in(joined, "c");
	CU_ASSERT(json_equal(here, there));
	CU_ASSERT(field_is(json_array_get(there, 1), "who", ALICE));
	CU_ASSERT_EQUAL(json_array_size(json_object_get(json_array_get(there, 1), "changes")), 1);
	state_free(joined);
}

/* The events that are listed and those that the first one admits to be missing are all. */
static void expect_admitted(const char *name, size_t events, json_int_t limit_kib)
{
	json_auto_t *history = history_in(fixture->state, name);
	const json_t *gap = json_array_get(history, 0), *args = json_object_get(gap, "args");

	CU_ASSERT(field_is(gap, "message", "audit.dropped"));
	CU_ASSERT(field_is(gap, "severity", "warning"));
	CU_ASSERT_EQUAL(field_number(args, "limit_kib"), limit_kib);
	CU_ASSERT_EQUAL((size_t)field_number(args, "count") + json_array_size(history) - 1, events);
	for (size_t i = 1; i < json_array_size(history); i++)
		CU_ASSERT(field_number(json_array_get(history, i), "id") ==
			  field_number(json_array_get(history, i - 1), "id") + 1);
	CU_ASSERT(state_bytes(fixture->state, WIRE__TABLE__TABLE_SETTING) <
		  (size_t)(limit_kib + 1) * 1024);
}

static void test_history_admits_its_limit(void)
{
	begin(FEATURE_AUDIT);
	add_vm("b");
	make_noise("vm b", 1000);
	make_noise("cluster", KEPT_EVENTS - 100);
	expect_admitted("b", 1001, 56);
	make_noise("cluster", 100);
	for (int i = 0; i < 511; i++) {
		_cleanup_(freep) char *name = mem_printf("v%d", i);

		add_vm(name);
	}
	expect_admitted("b", 1001, 32);
	state_free(copy_by_snapshot());
	for (size_t vms_n = 1; vms_n <= STATE_VMS_MAX; vms_n++)
		CU_ASSERT_FATAL(vms_n * vm_history_limit(vms_n) <= (size_t)32 * 1024 * 1024);
}

static void test_history_admits_the_upgrade(void)
{
	begin(FEATURE_THIRD);
	add_vm("b");
	make_noise("cluster", KEPT_EVENTS);
	CU_ASSERT_EQUAL(state_lower(fixture->state, WIRE__TABLE__TABLE_SETTING, STATE_HISTORIES),
			state_count(fixture->state, WIRE__TABLE__TABLE_SETTING));
	CU_ASSERT(!say(SET_VM, "b", "priority", "high"));
	set_level(FEATURE_AUDIT);
	make_noise("cluster", KEPT_EVENTS);
	expect_history("b", "audit.not-kept vm.setting-changed");
}

static void test_history_of_removed(void)
{
	begin(FEATURE_AUDIT);
	for (int i = 0; i < VM_HISTORY_REMOVED_MAX; i++) {
		_cleanup_(freep) char *name = mem_printf("v%d", i);

		add_vm(name);
		CU_ASSERT(!say("{'vm_remove':{'name':'%s'}}", name));
	}
	make_noise("cluster", KEPT_EVENTS);
	expect_history("v0", "vm.added vm.removed");
	add_vm("last");
	CU_ASSERT(!say("{'vm_remove':{'name':'last'}}"));
	CU_ASSERT_PTR_NULL(history_in(fixture->state, "v0"));
	expect_history("v1", "vm.added vm.removed");
	/* These are the list, the history of VM a, and those of all removed VMs but the last. */
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_SETTING),
			2 + VM_HISTORY_REMOVED_MAX - 1);
}

/* ---- the rest ---- */

static void test_guarded_removal(void)
{
	static const char removal[] = "{'vm_remove':{'name':'b'},'also':{'settings':[{"
				      "'set':{'name':'b'},'revision':'0x%016" PRIx64 "'}]}}";
	uint64_t before;

	begin(FEATURE_VM_APPLY);
	add_vm("b");
	before = vm_revision(state_vm_named(fixture->state, "b"));
	CU_ASSERT(!say(SET_VM, "b", "tags", "keep"));
	CU_ASSERT_EQUAL(say(removal, before), STALE);
	CU_ASSERT_PTR_NOT_NULL_FATAL(state_vm_named(fixture->state, "b"));
	CU_ASSERT(!say(removal, vm_revision(state_vm_named(fixture->state, "b"))));
	CU_ASSERT_PTR_NULL(state_vm_named(fixture->state, "b"));
}

static void test_acknowledgements(void)
{
	_cleanup_(freep) char *too_long = mem_printf("%0201d", 0);

	begin(FEATURE_THIRD);
	CU_ASSERT(say(ACKNOWLEDGE, "add", 1, ""));
	begin(FEATURE_ACKNOWLEDGEMENTS);
	CU_ASSERT(say(ACKNOWLEDGE, "add", 1, too_long) && say(ACKNOWLEDGE, "withdraw", 1, ""));
	CU_ASSERT(say("{'acknowledgement_set':{'problem':'node n1!'}}"));
	CU_ASSERT(!outside_has_acknowledgements(fixture->state));
	for (unsigned i = 0; i < OUTSIDE_ACKNOWLEDGEMENTS_MAX; i++)
		CU_ASSERT(!say(ACKNOWLEDGE, "add", i, ""));
	CU_ASSERT_EQUAL(say(ACKNOWLEDGE, "add", 99, ""), WIRE__VERDICT__CODE__LIMIT);
	CU_ASSERT(!say(ACKNOWLEDGE, "add", 0, "again"));
	CU_ASSERT_STRING_EQUAL(outside_acknowledgement(fixture->state, 0)->reason, "again");
	CU_ASSERT_STRING_EQUAL(outside_acknowledgement(fixture->state, 0)->who, ALICE);
	CU_ASSERT(!say(ACKNOWLEDGE, "withdraw", 0, ""));
	expect_events("cluster");
	CU_ASSERT(!say(ACKNOWLEDGE, "lapse", 1, ""));
	user = NULL;
	expect_events("cluster");
	CU_ASSERT(!outside_acknowledgement(fixture->state, 1));
	CU_ASSERT(outside_has_acknowledgements(fixture->state));
}

UNIT_MAIN("clusterd/core/audit", { "settings of VMs", test_settings_of_vms },
	  { "other records", test_other_records },
	  { "changes that follow", test_changes_that_follow },
	  { "nobody asked", test_nobody_asked },
	  { "history outlasts others", test_history_outlasts_others },
	  { "history admits its limit", test_history_admits_its_limit },
	  { "history admits the upgrade", test_history_admits_the_upgrade },
	  { "history of removed", test_history_of_removed },
	  { "guarded removal", test_guarded_removal },
	  { "acknowledgements", test_acknowledgements })

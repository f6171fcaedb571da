/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests operators' queries: which are understood, which are refused, and lists in pages. */
#include "tests/unit/control_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterd/control/read_private.h"
#include "clusterd/control/view/refused.h"
#include "clusterd/control/vm_brief.h"
#include "clusterd/control/vm_faults.h"
#include "clusterd/core/maintain/maintenance.h"
#include "messages/arbiter.h"
#include "placement/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static void test_pages(void)
{
	struct core *core = control_fixture_core(700, 100);
	struct api_error refusal;
	size_t pages;
	json_t *vms = control_fixture_read(core, "{'do':'vms'}", &pages, &refusal);

	CU_ASSERT_PTR_NOT_NULL_FATAL(vms);
	CU_ASSERT_EQUAL(json_array_size(vms), 700);
	CU_ASSERT_TRUE(pages > 5);
	for (size_t i = 0; i < 700; i++) {
		const json_t *vm = json_array_get(vms, i);

		CU_ASSERT_EQUAL(json_integer_value(json_object_get(vm, "id")),
				(json_int_t)(100 + 3 * i));
		CU_ASSERT_PTR_NULL(json_object_get(vm, "xml"));
	}
	json_decref(vms);
	vms = control_fixture_read(core, "{'do':'operations'}", &pages, &refusal);
	CU_ASSERT_EQUAL(json_array_size(vms), 0);
	CU_ASSERT_EQUAL(pages, 1);
	json_decref(vms);
	core_free(core);
}

static void test_xml_in_parts(void)
{
	/* Every character of it needs two in JSON. */
	struct core *core = control_fixture_core(1, 40000);
	struct api_error refusal;
	size_t pages, total = 0;
	json_t *parts =
		control_fixture_read(core, "{'do':'dumpxml','name':'web0'}", &pages, &refusal);
	json_t *vm;

	CU_ASSERT_PTR_NOT_NULL_FATAL(parts);
	CU_ASSERT_EQUAL(pages, 2);
	for (size_t i = 0; i < pages; i++)
		total += json_string_length(json_object_get(json_array_get(parts, i), "xml"));
	CU_ASSERT_EQUAL(total, 40000);
	json_decref(parts);
	vm = control_fixture_read(core, "{'do':'vm','name':'web0'}", &pages, &refusal);
	CU_ASSERT_PTR_NULL(json_object_get(json_array_get(vm, 0), "xml"));
	CU_ASSERT_TRUE(json_is_true(json_object_get(json_array_get(vm, 0), "xml_left_out")));
	json_decref(vm);
	core_free(core);
}

static void test_bad_questions(void)
{
	static const struct {
		const char *text, *code;
	} cases[] = {
		{ "{'do':'vm'}", "bad-request" },
		{ "{'do':'vm','name':7}", "bad-request" },
		{ "{'do':'vm','name':''}", "bad-request" },
		{ "{'do':'vm','name':'nope'}", "no-such" },
		{ "{'do':'vm','name':'web0','x':1}", "bad-request" },
		{ "{'do':'vms','name':'web0'}", "bad-request" },
		{ "{'do':'node','name':'n9'}", "no-such" },
		{ "{'do':'balance','name':'web0'}", "bad-request" },
		{ "{'do':'balance','name':'nope','node':'n2'}", "no-such" },
		{ "{'do':'balance','name':'web0','node':'n9'}", "no-such" },
		{ "{'do':'dumpxml','name':'nope'}", "no-such" },
		{ "{'do':'progress','name':'nope'}", "no-such" },
		{ "{'do':'operation'}", "bad-request" },
		{ "{'do':'operation','operation':-1}", "bad-request" },
		{ "{'do':'operation','operation':12}", "no-such" },
		{ "{'do':'events','limit':-1}", "bad-request" },
		{ "{'do':'events','follow':1}", "bad-request" },
		{ "{'do':'events','after':'x'}", "bad-request" },
	};
	struct core *core = control_fixture_core(1, 10);

	control_fixture_voters(core, 3);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct api_error refusal;
		size_t pages;

		CU_ASSERT_PTR_NULL(control_fixture_read(core, cases[i].text, &pages, &refusal));
		CU_ASSERT_STRING_EQUAL(refusal.code, cases[i].code);
	}
	CU_ASSERT_FALSE(read_request_knows("vm-add"));
	core_free(core);
}

static void test_events(void)
{
	static const struct {
		const char *text;
		int64_t first, last;
	} cases[] = {
		{ "{'do':'events'}", 901, 1000 },
		{ "{'do':'events','limit':3}", 998, 1000 },
		{ "{'do':'events','limit':5000}", 1, 1000 },
		{ "{'do':'events','after':10,'limit':4}", 11, 14 },
		{ "{'do':'events','after':998}", 999, 1000 },
		{ "{'do':'events','after':1000}", 0, -1 },
		{ "{'do':'events','limit':0}", 0, -1 },
	};
	struct core *core = control_fixture_core(0, 0);

	control_fixture_events(core, 1, 1000);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct api_error refusal;
		size_t pages;
		json_t *all = control_fixture_read(core, cases[i].text, &pages, &refusal);

		CU_ASSERT_EQUAL((int64_t)json_array_size(all), cases[i].last - cases[i].first + 1);
		CU_ASSERT_EQUAL(pages, json_array_size(all) > 600 ? 3 : 1);
		CU_ASSERT_EQUAL(json_integer_value(json_object_get(json_array_get(all, 0), "id")),
				(json_int_t)cases[i].first);
		json_decref(all);
	}
	core_free(core);
}

static void test_events_of_vm(void)
{
	static const char *const subjects[] = { "vm web1", "vm web1", "vm web10", "node web1",
						"vm web1" };
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;
	json_auto_t *found = NULL;
	size_t pages;

	for (size_t i = 0; i < ARRAY_SIZE(subjects); i++) {
		Wire__Event event = WIRE__EVENT__INIT;

		event.id = i + 1;
		event.subject = (char *)subjects[i];
		control_fixture_load(core, WIRE__TABLE__TABLE_EVENT, event.id, &event.base);
	}
	control_fixture_events(core, 6, 1000);
	found = control_fixture_read(core, "{'do':'events','name':'web1','limit':2}", &pages,
				     &refusal);
	CU_ASSERT_EQUAL(json_array_size(found), 2);
	CU_ASSERT_EQUAL(field_number(json_array_get(found, 0), "id"), 2);
	CU_ASSERT_EQUAL(field_number(json_array_get(found, 1), "id"), 5);
	core_free(core);
}

static bool is_refused(const json_t *record, const char *request, const char *work)
{
	const char *found = "";
	const json_t *group;
	size_t i;

	json_array_foreach(json_object_get(record, "refused"), i, group)
		if (field_lists(json_object_get(group, "requests"), request))
			found = field_text(group, "work");
	return strcmp(found, work) == 0;
}

/* The work "" stands for a request that is not refused. */
static bool vm_refuses(const struct core *core, const Wire__Vm *vm, const char *request,
		       const char *work)
{
	const struct view_source source = control_fixture_source(core);
	json_auto_t *brief = vm_brief_make(&source, vm);

	return is_refused(brief, request, work);
}

static void test_refused(void)
{
	struct core *core = control_fixture_core(1, 10);
	Wire__Vm vm = *state_vm(core_state(core), 100);
	Wire__Operation op = WIRE__OPERATION__INIT;
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders[] = { &holder };

	holder.node = vm.owner;
	vm.maybe = holders;
	vm.n_maybe = 1;
	CU_ASSERT(vm_refuses(core, &vm, "migrate", ""));
	vm.action = WIRE__VM__ACTION__SNAPSHOT;
	CU_ASSERT(vm_refuses(core, &vm, "migrate", "image-job"));
	CU_ASSERT(vm_refuses(core, &vm, "backup", ""));
	CU_ASSERT(vm_refuses(core, &vm, "stop-windows", ""));
	vm.is_windows = true;
	CU_ASSERT(vm_refuses(core, &vm, "stop-windows", "image-job"));
	vm.action = WIRE__VM__ACTION__NO_ACTION;
	vm.phase = WIRE__VM__PHASE__SAVED;
	CU_ASSERT(vm_refuses(core, &vm, "edit", "saved"));
	CU_ASSERT(vm_refuses(core, &vm, "start", ""));
	vm.phase = WIRE__VM__PHASE__RESUMING;
	vm.since_ms = control_fixture_source(core).wall_ms;
	CU_ASSERT(vm_refuses(core, &vm, "stop-forced", "migrating"));
	vm.since_ms -= 60000;
	CU_ASSERT(vm_refuses(core, &vm, "stop-forced", ""));
	CU_ASSERT(vm_refuses(core, &vm, "pause", "migrating"));
	op.id = vm.op = 7;
	op.cause = WIRE__VM_MOVE__CAUSE__LOAD;
	control_fixture_load(core, WIRE__TABLE__TABLE_OPERATION, op.id, &op.base);
	CU_ASSERT(vm_refuses(core, &vm, "pause", ""));
	core_free(core);
}

/* The record of a VM stays as it is when the cluster is stopped, but "watch" must send it again. */
static void test_refused_by_cluster(void)
{
	struct core *core = control_fixture_core(1, 10);
	const struct view_source source = control_fixture_source(core);
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Halt halt = WIRE__HALT__INIT;
	const Wire__Vm *vm = state_vm(source.state, 100);
	uint64_t stamp = view_vm_refused_stamp(&source, vm);
	json_auto_t *status = NULL;

	cluster.id = 1;
	cluster.halt = &halt;
	control_fixture_load(core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	status = view_status_brief(&source);
	CU_ASSERT(is_refused(status, "power-test", "cluster-stop"));
	CU_ASSERT(is_refused(status, "balance", ""));
	CU_ASSERT(vm_refuses(core, vm, "snapshot", "cluster-stop"));
	CU_ASSERT_NOT_EQUAL(view_vm_refused_stamp(&source, vm), stamp);
	core_free(core);
}

static void test_detail_is_edit(void)
{
	struct core *core = control_fixture_core(1, 10);
	const struct view_source source = control_fixture_source(core);
	Wire__Vm vm = *state_vm(source.state, 100);

	for (int i = 0; i < 3; i++) {
		json_auto_t *brief = NULL;

		vm.pending_restart = i > 0;
		vm.detail = (char *)(i == 2 ? "something else" : "");
		brief = vm_brief_make(&source, &vm);
		CU_ASSERT_EQUAL(field_true(brief, "detail_is_edit"), i == 1);
	}
	core_free(core);
}

static void test_follow(void)
{
	struct core *core = control_fixture_core(0, 0);
	const struct read_source source = { core, 1 };
	json_t *request = json_pack("{s:s, s:b, s:i}", "do", "events", "follow", 1, "limit", 2);
	struct read_request *reading = NULL;
	struct api_error refusal;
	json_t *data = NULL;
	bool last = true;

	control_fixture_events(core, 1, 10);
	CU_ASSERT_EQUAL_FATAL(read_request_new("events", request, &reading, &refusal), 0);
	CU_ASSERT_EQUAL_FATAL(read_request_page(reading, &source, &data, &last, &refusal), 0);
	CU_ASSERT_EQUAL(json_array_size(data), 2);
	CU_ASSERT_FALSE(last);
	json_decref(data);
	CU_ASSERT_EQUAL(read_request_page(reading, &source, &data, &last, &refusal), -EAGAIN);
	control_fixture_events(core, 11, 13);
	CU_ASSERT_EQUAL_FATAL(read_request_page(reading, &source, &data, &last, &refusal), 0);
	CU_ASSERT_EQUAL(json_array_size(data), 3);
	CU_ASSERT_FALSE(last);
	json_decref(data);
	CU_ASSERT_EQUAL(read_request_page(reading, &source, &data, &last, &refusal), -EAGAIN);
	read_request_free(reading);
	json_decref(request);
	core_free(core);
}

static void test_no_secrets(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct api_error refusal;
	size_t pages;
	json_t *fences = control_fixture_read(core, "{'do':'fences'}", &pages, &refusal);
	json_t *fence = json_array_get(fences, 0);

	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(fence, "name")), "bmc1");
	CU_ASSERT_PTR_NULL(json_object_get(fence, "secret"));
	CU_ASSERT_TRUE(json_is_true(json_object_get(fence, "has_secret")));
	json_decref(fences);
	core_free(core);
}

static void load_volume_report(struct core *core, uint32_t id, bool agent_ok, const char *volume)
{
	_cleanup_(freep) char *name = mem_printf("n%u", id);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char *volumes[] = { (char *)volume };

	facts.agent_ok = agent_ok;
	facts.volumes = volumes;
	facts.n_volumes = 1;
	node.id = id;
	node.name = name;
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/* A node that is gone is not said to reach a volume, whatever it said last. */
static void test_volume_of_gone_nodes(void)
{
	static const struct {
		Wire__Node__State state;
		Wire__VolumeMember__Right right;
		const char *access;
	} cases[] = {
		{ WIRE__NODE__STATE__UP, WIRE__VOLUME_MEMBER__RIGHT__ADMITTED, "direct" },
		{ WIRE__NODE__STATE__DAEMON_DOWN, WIRE__VOLUME_MEMBER__RIGHT__ADMITTED, "direct" },
		{ WIRE__NODE__STATE__DAEMON_DOWN, WIRE__VOLUME_MEMBER__RIGHT__CUT, "fenced" },
		{ WIRE__NODE__STATE__LOST, WIRE__VOLUME_MEMBER__RIGHT__ADMITTED, "unknown" },
		{ WIRE__NODE__STATE__LOST, WIRE__VOLUME_MEMBER__RIGHT__CUT, "fenced" },
		{ WIRE__NODE__STATE__OFF, WIRE__VOLUME_MEMBER__RIGHT__NONE, "detached" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		Wire__Volume volume = WIRE__VOLUME__INIT;
		Wire__VolumeMember member = WIRE__VOLUME_MEMBER__INIT, *members = &member;
		struct api_error refusal;
		json_t *volumes, *shown;
		size_t pages;

		member.node = 5;
		member.right = cases[i].right;
		member.access = WIRE__VOLUME_MEMBER__ACCESS__DIRECT;
		volume.id = 95;
		volume.name = (char *)"data";
		volume.members = &members;
		volume.n_members = 1;
		control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, 95, &volume.base);
		control_fixture_silent(core, 5, cases[i].state);
		volumes = control_fixture_read(core, "{'do':'volumes'}", &pages, &refusal);
		shown = json_array_get(json_object_get(json_array_get(volumes, 0), "members"), 0);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(shown, "access")),
				       cases[i].access);
		json_decref(volumes);
		core_free(core);
	}
}

/* The nodes that can check report whether they have a volume; a witness is not asked. */
static void test_volume_nodes(void)
{
	struct core *core = control_fixture_core(0, 0);
	Wire__Volume volume = WIRE__VOLUME__INIT;
	Wire__Leftover leftover = WIRE__LEFTOVER__INIT, *leftovers = &leftover;
	json_t *volumes, *there = json_pack("[s]", "n1"), *missing = json_pack("[s]", "n2");
	struct api_error refusal;
	size_t pages;

	volume.id = 95;
	volume.name = (char *)"data";
	leftover.name = (char *)"db.sav";
	volume.leftovers = &leftovers;
	volume.n_leftovers = 1;
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, 95, &volume.base);
	load_volume_report(core, 1, true, "data");
	load_volume_report(core, 2, true, "other");
	load_volume_report(core, 4, false, "other");
	control_fixture_silent(core, 5, WIRE__NODE__STATE__LOST);
	volumes = control_fixture_read(core, "{'do':'volumes'}", &pages, &refusal);
	CU_ASSERT_TRUE(json_equal(json_object_get(json_array_get(volumes, 0), "there_on"), there));
	CU_ASSERT_TRUE(
		json_equal(json_object_get(json_array_get(volumes, 0), "missing_on"), missing));
	CU_ASSERT_PTR_NULL(json_object_get(json_array_get(volumes, 0), "leftovers"));
	json_decref(volumes);
	json_decref(there);
	json_decref(missing);
	core_free(core);
}

/* Reservation tests run only on LUNs of no volume, under any name, and not for every user. */
static void test_reservation_test(void)
{
	static const struct {
		const char *text, *code;
	} cases[] = {
		{ "{'do':'drill'}", "bad-request" },
		{ "{'do':'drill','drill':{'nothing':1}}", "bad-request" },
		{ "{'do':'drill','drill':{'wwid':'36001000000000001','what':'look'}}", "invalid" },
		/* A volume has to wait for that. */
		{ "{'do':'drill','drill':{'wwid':'naa.6001000000000001','what':'leave'}}",
		  "no-quorum" },
		/* It would be done if there were a quorum. */
		{ "{'do':'drill','drill':{'wwid':'naa.2','what':'look'}}", "no-quorum" },
	};
	struct core *core = control_fixture_core(0, 0);
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.id = 95;
	volume.name = (char *)"data";
	volume.wwid = (char *)"naa.6001000000000001";
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, 95, &volume.base);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct api_error refusal;
		size_t pages;

		CU_ASSERT_PTR_NULL(control_fixture_read(core, cases[i].text, &pages, &refusal));
		CU_ASSERT_STRING_EQUAL(refusal.code, cases[i].code);
	}
	CU_ASSERT_FALSE(read_request_is_for_all("drill"));
	CU_ASSERT_TRUE(read_request_is_for_all("devices"));
	core_free(core);
}

/* Without an epoch the answers date from the last one; every view says so. */
static void test_as_of(void)
{
	struct core *core = control_fixture_core(1, 10);
	struct view_source source = control_fixture_source(core);
	json_t *view;

	CU_ASSERT_EQUAL(derived_as_of(&source), 0);
	source.standing.open = false;
	CU_ASSERT_EQUAL(derived_as_of(&source), 0);
	control_fixture_events(core, 1, 3);
	CU_ASSERT_EQUAL(derived_as_of(&source), 4003);
	source.closed_ms = 8000;
	CU_ASSERT_EQUAL(derived_as_of(&source), 8000);
	view = json_pack("[o, o, o]", view_status(&source),
			 view_make(&view_node, &source, state_node(source.state, 2)),
			 view_make(&view_vm, &source, state_vm_named(source.state, "web0")));
	for (size_t i = 0; i < 3; i++) {
		const json_t *part = json_array_get(view, i);

		CU_ASSERT_TRUE(json_is_false(json_object_get(part, "current")));
		CU_ASSERT_EQUAL(json_integer_value(json_object_get(part, "as_of_ms")), 8000);
	}
	json_decref(view);
	core_free(core);
}

/* Every kind of operation names its subject and its place in the same words. */
static void test_operations(void)
{
	static const struct {
		Wire__Operation__Kind kind;
		uint64_t vm;
		uint32_t node, to;
		const char *subject, *on;
	} cases[] = {
		{ WIRE__OPERATION__KIND__STOP, 100, 1, 0, "web0", "n1" },
		{ WIRE__OPERATION__KIND__LIVE, 100, 1, 2, "web0", "n1" },
		{ WIRE__OPERATION__KIND__START, 100, 0, 0, "web0", "n2" },
		{ WIRE__OPERATION__KIND__RESTART, 100, 1, 0, "web0", "n2" },
		{ WIRE__OPERATION__KIND__STOP, 77, 1, 0, "old (removed)", "n1" },
		{ WIRE__OPERATION__KIND__FENCE, 0, 1, 2, "n1", "n2" },
		{ WIRE__OPERATION__KIND__FENCE_TEST, 0, 1, 2, "n1", "n2" },
	};
	struct core *core = control_fixture_core(1, 10);
	const struct view_source source = control_fixture_source(core);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Wire__Operation operation = WIRE__OPERATION__INIT;
		Wire__Mark first = WIRE__MARK__INIT, last = WIRE__MARK__INIT;
		Wire__Mark *marks[] = { &first, &last };
		json_t *view;

		first.what = last.what = (char *)"placed";
		first.node = 1;
		last.node = 2;
		operation.kind = cases[i].kind;
		operation.vm = cases[i].vm;
		operation.vm_name = (char *)(cases[i].vm == 77 ? "old" : "web0");
		operation.node = cases[i].node;
		operation.to = cases[i].to;
		operation.marks = marks;
		operation.n_marks = 2;
		view = view_make(&view_operation, &source, &operation);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(view, "subject")),
				       cases[i].subject);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(view, "on_name")),
				       cases[i].on);
		json_decref(view);
	}
	core_free(core);
}

/* Checks the size that a pending edit gives at the next start. */
static void check_size(const json_t *size, json_int_t memory_mib, json_int_t vcpus)
{
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(size, "memory_mib")), memory_mib);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(size, "vcpus")), vcpus);
}

/* A pending edit is never shown as the present state. */
static void test_pending(void)
{
	struct core *core = control_fixture_core(1, 10);
	const struct view_source source = control_fixture_source(core);
	Wire__Vm vm = *state_vm_named(source.state, "web0");
	Wire__Essence live = *vm.essence, edited = *vm.essence;
	json_t *view;

	live.vcpus = 2;
	edited.memory_mib = 1024;
	edited.vcpus = 4;
	vm.essence = &edited;
	vm.live = &live;
	for (int pending = 0; pending <= 1; pending++) {
		vm.pending_restart = pending;
		view = view_make(&view_vm, &source, &vm);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(view, "pending")),
				       pending ? "memory 512 -> 1024 MiB; vcpus 2 -> 4" : "");
		check_size(json_object_get(view, "in_force"), 512, 2);
		check_size(json_object_get(view, "at_next_start"), 1024, 4);
		json_decref(view);
	}
	/* Off, it has nothing but what it will start with. */
	vm.phase = WIRE__VM__PHASE__OFF;
	view = view_make(&view_vm, &source, &vm);
	check_size(json_object_get(view, "in_force"), 1024, 4);
	json_decref(view);
	/* The record that most of it was copied from goes by this. */
	vm.phase = WIRE__VM__PHASE__RUN;
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	view = view_make(&view_node, &source, state_node(source.state, 1));
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(view, "memory_used_mib")), 512);
	json_decref(view);
	core_free(core);
}

/* Validated again, a node is as it was validated, though it has yet to say how that is. */
static void test_validated(void)
{
	char *change = (char *)"QEMU 8.2.0 (was 7.2.9)";
	Wire__Measure measure = WIRE__MEASURE__INIT;
	struct core *core = control_fixture_core(0, 0);
	const struct view_source source = control_fixture_source(core);
	Wire__Node node = *state_node(source.state, 2);

	measure.id = 2;
	measure.at_ms = 5;
	measure.changes = &change;
	measure.n_changes = 1;
	node.boot_id = 7;
	for (uint64_t boot_id = 6; boot_id <= 8; boot_id++) {
		json_t *view;

		measure.next_ms = boot_id == 6 ? 0 : 9;
		measure.boot_id = boot_id;
		control_fixture_load(core, WIRE__TABLE__TABLE_MEASURE, 2, &measure.base);
		view = view_make(&view_node, &source, &node);
		CU_ASSERT_EQUAL(json_array_size(json_object_get(view, "changes")), boot_id != 7);
		json_decref(view);
	}
	core_free(core);
}

/* Right after a boot, the daemon may not know its own name yet. */
static void test_turn_after_boot(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	Wire__Turn turn = WIRE__TURN__INIT, *turns = &turn;
	Wire__Maintenance run = WIRE__MAINTENANCE__INIT;
	Wire__Setting record = WIRE__SETTING__INIT;
	json_auto_t *answer = NULL;
	struct api_error refusal;
	bool last;

	turn.node = source.node;
	turn.step = TURN(CHECKING);
	run.state = MAINTENANCE(RUNNING);
	run.turns = &turns;
	run.n_turns = 1;
	record.id = MAINTENANCE_RECORD;
	record.maintenance = &run;
	control_fixture_load(core, WIRE__TABLE__TABLE_SETTING, record.id, &record.base);
	source.standing.name = "";
	CU_ASSERT_EQUAL(read_turn(NULL, &source, &answer, &last, &refusal), 0);
	CU_ASSERT_STRING_EQUAL(field_text(answer, "name"), "n1");
	core_free(core);
}

static bool any_says(const json_t *texts, const char *message)
{
	const json_t *text;
	size_t i;

	json_array_foreach(texts, i, text)
		if (said_has(json_string_value(text), SAID(message)))
			return true;
	return false;
}

static bool is_obstacle(struct core *core, const char *message)
{
	struct read_request reading = { .name = "web0", .node_name = "n2" };
	struct view_source source = control_fixture_source(core);
	json_auto_t *answer = NULL;
	struct api_error refusal;
	bool last;

	source.busy = core_balance(core);
	source.busy.clock_ms = 2000;
	CU_ASSERT_EQUAL(read_balance(&reading, &source, &answer, &last, &refusal), 0);
	return any_says(json_object_get(answer, "obstacles"), message);
}

static void test_obstacles(void)
{
	const char *const messages[] = { MSG_ARBITER_IN_PAUSE,	MSG_ARBITER_VM_RESTS,
					 MSG_ARBITER_NO_RETURN, MSG_ARBITER_LEFT_PREFERRED,
					 MSG_ARBITER_TOO_LONG,	MSG_ARBITER_PROBATION };
	struct core *core = control_fixture_core(1, 10);
	Wire__Cluster cluster;
	Wire__Vm vm = *state_vm_named(core_state(core), "web0");
	Wire__Node node = *state_node(core_state(core), 2);
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__Relieved relieved = WIRE__RELIEVED__INIT;
	Wire__Disarm pause = WIRE__DISARM__INIT;

	control_fixture_voters(core, 3);
	cluster = *state_cluster(core_state(core));
	CU_ASSERT(is_obstacle(core, MSG_ARBITER_RECOMMENDS));
	for (size_t i = 0; i < ARRAY_SIZE(messages); i++)
		CU_ASSERT_FALSE(is_obstacle(core, messages[i]));
	pause.until_ms = 60000;
	cluster.balance_pause = &pause;
	relieved.moved_ms = 1000;
	relieved.left = plan_bit(2);
	node.crashes = holder.node = relieved.times = vm.max_move_s = 1;
	vm.relieved = &relieved;
	vm.maybe = &holders;
	vm.preferred_owners = (uint32_t[]){ 2 };
	vm.n_maybe = vm.n_preferred_owners = 1;
	control_fixture_load(core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 2, &node.base);
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	for (size_t i = 0; i < ARRAY_SIZE(messages); i++)
		CU_ASSERT(is_obstacle(core, messages[i]));
	core_free(core);
}

static bool setting_warns(struct core *core, const char *key, const char *value)
{
	Wire__Param change = { .key = (char *)key, .value = (char *)value }, *changes = &change;
	Wire__VmSet set = { .name = (char *)"web0", .n_changes = 1, .changes = &changes };
	Wire__Command command = { .body_case = WIRE__COMMAND__BODY_VM_SET, .vm_set = &set };
	_cleanup_(freep) char *warning = vm_faults_warning_of(core_state(core), &command);

	return warning != NULL;
}

static void test_preference_in_vain(void)
{
	struct core *core = control_fixture_core(1, 10);
	Wire__Vm vm = *state_vm_named(core_state(core), "web0");
	json_auto_t *warnings = json_array();

	vm.possible_owners = (uint32_t[]){ 1 };
	vm.preferred_owners = (uint32_t[]){ 2 };
	vm.n_possible_owners = vm.n_preferred_owners = 1;
	vm_faults_warn(core_state(core), &vm, warnings);
	CU_ASSERT(any_says(warnings, MSG_ARBITER_PREFERS_IN_VAIN));
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	CU_ASSERT(setting_warns(core, "owners", "n1"));
	CU_ASSERT(setting_warns(core, "prefer", "n1,n2"));
	CU_ASSERT_FALSE(setting_warns(core, "owners", "n1,n2"));
	CU_ASSERT_FALSE(setting_warns(core, "owners", ""));
	CU_ASSERT_FALSE(setting_warns(core, "prefer", "n1"));
	CU_ASSERT_FALSE(setting_warns(core, "priority", "low"));
	core_free(core);
}

UNIT_MAIN("clusterd/control/read", { "pages", test_pages },
	  { "reservation_test", test_reservation_test }, { "xml in parts", test_xml_in_parts },
	  { "bad questions", test_bad_questions }, { "events", test_events },
	  { "events of a VM", test_events_of_vm }, { "refused", test_refused },
	  { "refused by the cluster", test_refused_by_cluster },
	  { "detail is edit", test_detail_is_edit },
	  { "follow", test_follow }, { "no secrets", test_no_secrets },
	  { "volume nodes", test_volume_nodes },
	  { "volume of gone nodes", test_volume_of_gone_nodes }, { "as of", test_as_of },
	  { "operations", test_operations }, { "pending", test_pending },
	  { "obstacles", test_obstacles }, { "preference in vain", test_preference_in_vain },
	  { "validated", test_validated }, { "turn after boot", test_turn_after_boot })

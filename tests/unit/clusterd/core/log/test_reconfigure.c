/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests changing a VM's hardware: its definition and its guest change, both or neither. */
#include <stdio.h>
#include <string.h>

#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/revision.h"
#include "messages/vm.h"
#include "tests/trace/world_private.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

#define BUSY   WIRE__VERDICT__CODE__BUSY
#define SAYS(x) WIRE__VM_REPORT__WHAT__##x

/* ---------------------------------------------------------------- what is asked and reported */

struct wish {
	bool running, waits;
	const char *disk;		/* its source */
	unsigned memory_mib;
	uint64_t digest;
	Wire__VmAlso *also;		/* the change is one of vm apply, with a second step */
};

static int change(struct fixture *fixture, const struct wish *wish)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmChange body = WIRE__VM_CHANGE__INIT;
	Wire__DomChange how = WIRE__DOM_CHANGE__INIT, *later = &how;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;

	disk.target = (char *)"vdb";
	disk.source = (char *)(wish->disk ? wish->disk : "");
	essence.memory_mib = wish->memory_mib ? wish->memory_mib : 512;
	essence.digest = 700 + essence.memory_mib;
	essence.disks = &disks;
	essence.n_disks = wish->disk ? 1 : 0;
	body.name = (char *)"a";
	body.digest = wish->digest;
	body.xml = (char *)"<domain>new</domain>";
	body.essence = &essence;
	body.how = wish->running ? &how : NULL;
	body.waits = wish->waits;
	body.text = (char *)"has the disk vdb";
	body.at_once = wish->also != NULL;
	body.later = &later;
	body.n_later = wish->also && wish->running;
	command.also = wish->also;
	command.body_case = WIRE__COMMAND__BODY_VM_CHANGE;
	command.vm_change = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* runs: the digest of its running definition, as its owner reports it; 0: not reported. */
static int report(struct fixture *fixture, Wire__VmReport__What what, uint64_t op, uint64_t runs)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmReport body = WIRE__VM_REPORT__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;

	essence.memory_mib = 512;
	essence.digest = runs;
	live.live = &essence;
	live.adopt = true;
	live.xml = (char *)"<domain>new, with addresses</domain>";
	body.vm = fixture_vm(fixture)->id;
	body.generation = fixture_vm(fixture)->generation;
	body.what = what;
	body.op = op;
	body.text = (char *)(what == SAYS(ACTION_FAILED) ? "the guest did not let it go" : "");
	body.live = runs ? &live : NULL;
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = &body;
	return fixture_apply(fixture, 2, 102, &command);
}

static const struct wish disk = { .running = true, .disk = "/v/b.raw" };

static const Wire__Operation *operation(const struct fixture *fixture, uint64_t id)
{
	return state_operation(fixture->state, id);
}

/* ---------------------------------------------------------------- one after the other */

static void test_done(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(operation(fixture, op)->kind, WIRE__OPERATION__KIND__CHANGE);
	CU_ASSERT_STRING_NOT_EQUAL(fixture_vm(fixture)->xml, "<domain>new</domain>");
	/* A report on another operation, which nothing waits for. */
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), op + 1, 0), STALE);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), op, 1212), 0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->xml, "<domain>new, with addresses</domain>");
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->change);
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->live);
	CU_ASSERT_FALSE(fixture_vm(fixture)->pending_restart);
	CU_ASSERT_EQUAL(operation(fixture, op)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	CU_ASSERT_STRING_EQUAL(operation(fixture, op)->text, "a has the disk vdb");
	CU_ASSERT_FALSE(fixture_has_event(fixture, "changed outside"));
	/* It is reported once more. */
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), op, 1212), STALE);
	fixture_free(fixture);
}

static void test_failed(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_FAILED), op, 0), 0);
	CU_ASSERT_STRING_NOT_EQUAL(fixture_vm(fixture)->xml, "<domain>new</domain>");
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->change);
	CU_ASSERT_EQUAL(operation(fixture, op)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_STRING_EQUAL(operation(fixture, op)->text, "the guest did not let it go");
	fixture_free(fixture);
}

/* The requested change is not on record, whatever became of it in the guest. */
static void test_cut_short(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(operation(fixture, op)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(operation(fixture, op)->text, "is defined as it was"));
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->change);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), op, 0), STALE);
	CU_ASSERT_STRING_NOT_EQUAL(fixture_vm(fixture)->xml, "<domain>new</domain>");
	fixture_free(fixture);

	fixture = fixture_new();
	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__STOPPED, WIRE__VM__ACTION__NO_ACTION), 0);
	CU_ASSERT_EQUAL(operation(fixture, op)->outcome, WIRE__OPERATION__OUTCOME__CANCELLED);
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->change);
	fixture_free(fixture);
}

/* One thing at a time. */
static void test_busy(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	CU_ASSERT_EQUAL(change(fixture, &disk), BUSY);
	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .waits = true }), BUSY);
	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__LIVE, ""), BUSY);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "the hardware of a is being changed"));
	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__PAUSED, WIRE__VM__ACTION__NO_ACTION), BUSY);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__RESET),
			BUSY);
	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__NO_ACTION), 0);
	CU_ASSERT_PTR_NOT_NULL(fixture_vm(fixture)->change);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), fixture_vm(fixture)->op, 0), 0);
	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__LIVE, ""), 0);
	CU_ASSERT_EQUAL(change(fixture, &disk), BUSY);
	fixture_free(fixture);
}

static void test_stale(void)
{
	struct fixture *fixture = fixture_new();

	/* Seen off, and it runs; of another definition. */
	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .memory_mib = 1024 }), STALE);
	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .running = true, .digest = 5 }), STALE);
	/* A change request without a change is invalid. */
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__CHANGE),
			WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->action, WIRE__VM__ACTION__NO_ACTION);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	CU_ASSERT_EQUAL(change(fixture, &disk), WIRE__VERDICT__CODE__NOT_READY);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->op, 0);
	fixture_free(fixture);
}

/* It waits for a start with more memory; meanwhile it gets a disk, and is to have less again. */
static void test_waiting(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .waits = true, .memory_mib = 1024 }), 0);
	CU_ASSERT(fixture_vm(fixture)->pending_restart);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->essence->memory_mib, 1024);
	CU_ASSERT_PTR_NOT_NULL(fixture_vm(fixture)->live);

	CU_ASSERT_EQUAL(
		change(fixture,
		       &(struct wish){ .running = true, .memory_mib = 1024, .disk = "/v/b.raw" }),
		0);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), fixture_vm(fixture)->op, 99), 0);
	CU_ASSERT(fixture_vm(fixture)->pending_restart);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->xml, "<domain>new</domain>");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->live->digest, 99);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->essence->n_disks, 1);

	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .running = true }), 0);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), fixture_vm(fixture)->op, 1212), 0);
	CU_ASSERT_FALSE(fixture_vm(fixture)->pending_restart);
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->live);
	fixture_free(fixture);
}

/* A VM that has a disk, is about to, or has it as long as it runs, is its only writer. */
static int add_vm(struct fixture *fixture, const char *source)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmAdd add = WIRE__VM_ADD__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk of = WIRE__DISK__INIT, *disks = &of;

	of.target = (char *)"vda";
	of.source = (char *)source;
	essence.memory_mib = 512;
	essence.disks = &disks;
	essence.n_disks = 1;
	vm.name = (char *)"b";
	vm.uuid = (char *)"00000000-0000-4000-8000-0000000000bb";
	vm.xml = (char *)"<domain/>";
	vm.essence = &essence;
	add.vm = &vm;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &add;
	return fixture_apply(fixture, 1, 101, &command);
}

static void test_one_writer(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), fixture_vm(fixture)->op, 0), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), WIRE__VERDICT__CODE__INVALID);
	/* Its definition no longer has it, but the guest does. */
	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .waits = true, .memory_mib = 600 }), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->essence->n_disks, 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), 0);
	fixture_free(fixture);
}

/* Its owner says as what it runs: a disk, and what is below it. */
static int runs_as(struct fixture *fixture, const char *source, const char *below)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmLive body = WIRE__VM_LIVE__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk of = WIRE__DISK__INIT, *disks = &of;

	of.target = (char *)"vda";
	of.source = (char *)source;
	of.chain = (char **)&below;
	of.n_chain = 1;
	essence.memory_mib = 512;
	essence.digest = strlen(source);
	essence.disks = &disks;
	essence.n_disks = 1;
	body.vm = fixture_vm(fixture)->id;
	body.generation = fixture_vm(fixture)->generation;
	body.live = &essence;
	body.adopt = true;
	body.xml = (char *)"<domain>as it runs</domain>";
	command.body_case = WIRE__COMMAND__BODY_VM_LIVE;
	command.vm_live = &body;
	return fixture_apply(fixture, 2, 102, &command);
}

/* Whether the guest has got its new disk is not known, until its owner reports or it is off. */
static void test_may_have(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_FAILED), fixture_vm(fixture)->op, 0), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(runs_as(fixture, "/v/a.qcow2", "/v/base"), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), 0);
	fixture_free(fixture);

	fixture = fixture_new();
	CU_ASSERT_EQUAL(change(fixture, &disk), 0);
	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__STOPPED, WIRE__VM__ACTION__NO_ACTION), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(add_vm(fixture, "/v/b.raw"), 0);
	fixture_free(fixture);
}

/*
 * It is to start with other disks: of these nothing is known, so they are no reason to refuse that.
 * A new backing file under one of its present disks is a reason.
 */
static void test_other_disks(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(runs_as(fixture, "/v/a.qcow2", "/v/base"), 0);
	CU_ASSERT_STRING_NOT_EQUAL(fixture_vm(fixture)->chain_last, "");
	CU_ASSERT_EQUAL(change(fixture, &(struct wish){ .waits = true, .disk = "/v/b.raw" }), 0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->chain_last, "");
	CU_ASSERT_EQUAL(runs_as(fixture, "/v/a.qcow2", "/v/base"), 0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->chain_last, "");
	CU_ASSERT_EQUAL(runs_as(fixture, "/v/a.snapshot", "/v/a.qcow2"), 0);
	CU_ASSERT_STRING_NOT_EQUAL(fixture_vm(fixture)->chain_last, "");
	fixture_free(fixture);
}

/* ---------------------------------------------------------------- in a cluster */

enum { STEPS = 12 };

static struct world *with_guest(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "web1", 512);
	world_settle(world, 2000);
	TRACE_EXPECT(world, "n1: web1 starts\n");
	return world;
}

static void is_changed(struct world *world, const char *how_it_went)
{
	TRACE_EXPECT(world, how_it_went);
	CU_ASSERT_STRING_EQUAL(world_vm(world, "web1")->xml, "<domain>vdb</domain>");
	CU_ASSERT_PTR_NULL(world_vm(world, "web1")->change);
	CU_ASSERT_EQUAL(world_vm(world, "web1")->op, 0);
}

static void test_story(void)
{
	struct world *world = with_guest();

	CU_ASSERT_STRING_EQUAL(world_change(world, "web1", "vdb", 512), "");
	world_settle(world, 3000);
	is_changed(world, "n1: web1 gets vdb\n");
	world_fail_changes(world, 1, "no room on its bus");
	CU_ASSERT_STRING_EQUAL(world_change(world, "web1", "vdc", 512), "");
	world_settle(world, 3000);
	is_changed(world, "");
	CU_ASSERT_EQUAL(
		world_events(world, 1, MSG_VM_HARDWARE_NOT_CHANGED, "why=no room on its bus"), 1);
	world_free(world);
}

/* n1 reports the running definition of its guest. */
static void tell_live(struct world *world, uint64_t digest)
{
	const Wire__Vm *vm = world_vm(world, "web1");
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__DomainNews domain = WIRE__DOMAIN_NEWS__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	Wire__Essence live = WIRE__ESSENCE__INIT;

	ref.vm = vm->id;
	ref.generation = vm->generation;
	ref.uuid = vm->uuid;
	live.digest = digest;
	domain.domain = &ref;
	domain.state = WIRE__DOMAIN_NEWS__STATE__RUNNING;
	domain.live = &live;
	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = &domain;
	world_news(world, 1, &news);
}

/*
 * A disk that it did not get is not held against it for as long as its owner reported nothing new.
 */
static void test_failed_again(void)
{
	struct world *world = with_guest();

	tell_live(world, 7);
	world_settle(world, 3000);
	world_fail_changes(world, 1, "no such file");
	for (int i = 0; i < 3; i++) {
		CU_ASSERT_STRING_EQUAL(world_change(world, "web1", "vdb", 512), "");
		world_settle(world, 1000);
		CU_ASSERT_PTR_NOT_NULL_FATAL(world_vm(world, "web1")->live);
		CU_ASSERT_EQUAL(world_vm(world, "web1")->live->digest, 0);
		tell_live(world, 7);
		world_settle(world, 1000);
		CU_ASSERT_EQUAL(world_vm(world, "web1")->live->digest, 7);
	}
	world_free(world);
}

/* Any process may die in the middle: the change is done once, and then on record. */
static void test_deaths(void)
{
	enum { OWNER, AGENT, LEADER, WAYS };

	for (unsigned way = 0; way < WAYS; way++)
		for (unsigned steps = 0; steps < STEPS; steps++) {
			struct world *world = with_guest();

			if (way == LEADER) {
				/* So that n1 leads and n2 has it. */
				world_move(world, "web1", 2, WIRE__VM_MOVE__HOW__LIVE);
				world_settle(world, 2000);
				world_story(world);
			}
			world_change(world, "web1", "vdb", 512);
			for (unsigned i = 0; i < steps; i++)
				world_step(world);
			if (way == AGENT)
				world_kill_agent(world, 1);
			else
				world_kill_daemon(world, 1);
			world_settle(world, 3000);
			if (way != AGENT)
				world_start_daemon(world, 1);
			world_settle(world, 10000);
			is_changed(world, way == LEADER ? "n2: web1 gets vdb\n"
							: "n1: web1 gets vdb\n");
			world_free(world);
		}
}

/* It starts elsewhere as it was, or as it was to be, and the client is told which. */
static void test_node_dies(void)
{
	unsigned done = 0;

	for (unsigned steps = 0; steps < STEPS; steps++) {
		struct world *world = with_guest();
		const Wire__Operation *op;
		uint64_t id;

		world_change(world, "web1", "vdb", 512);
		id = world->verdict->op;
		for (unsigned i = 0; i < steps; i++)
			world_step(world);
		world_kill_node(world, 1);
		world_settle(world, 60000);
		CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 0);
		CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 1);
		CU_ASSERT_PTR_NULL(world_vm(world, "web1")->change);
		op = state_operation(core_state(world_core(world, 2)), id);
		CU_ASSERT_STRING_EQUAL(world_vm(world, "web1")->xml,
				       op->outcome == WIRE__OPERATION__OUTCOME__DONE
					       ? "<domain>vdb</domain>"
					       : "<domain/>");
		CU_ASSERT_NOT_EQUAL(op->outcome, WIRE__OPERATION__OUTCOME__RUNNING);
		done += op->outcome == WIRE__OPERATION__OUTCOME__DONE;
		world_free(world);
	}
	CU_ASSERT(done > 0 && done < STEPS);
}

/* Room that the node does not have is not promised. */
static void test_room(void)
{
	struct world *world = with_guest();
	const char *text = world_change(world, "web1", "more", 1000000);

	CU_ASSERT_PTR_NOT_NULL(strstr(text, "no other node has the room for it either"));
	CU_ASSERT_PTR_NULL(world_vm(world, "web1")->change);
	world_free(world);
}

/* ---------------------------------------------------------------- together with settings */

static struct fixture *fixture_with_vm_apply(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	struct update update;

	update_init(&update);
	cluster->feature_level = FEATURE_VM_APPLY;
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, cluster->id, &cluster->base, &update);
	update_reset(&update);
	record_free(cluster);
	return fixture;
}

static int change_all(struct fixture *fixture, const char *priority, uint64_t revision,
		      bool restarts)
{
	Wire__VmAlso__Settings entry = WIRE__VM_ALSO__SETTINGS__INIT, *entries = &entry;
	Wire__Param param = WIRE__PARAM__INIT, *params = &param;
	Wire__VmAlso also = WIRE__VM_ALSO__INIT;
	Wire__VmWant want = WIRE__VM_WANT__INIT;
	Wire__VmSet set = WIRE__VM_SET__INIT;

	param.key = (char *)"priority";
	param.value = (char *)priority;
	set.name = want.name = (char *)"a";
	set.changes = &params;
	set.n_changes = also.n_settings = 1;
	entry.set = &set;
	entry.revision = revision;
	want.wanted = WIRE__VM__WANTED__RUNNING;
	also.settings = &entries;
	also.want = restarts ? &want : NULL;
	also.restarts = restarts;
	return change(fixture, &(struct wish){ !restarts, restarts, "/v/b.raw", .also = &also });
}

static void test_all_or_nothing(void)
{
	struct fixture *fixture = fixture_with_vm_apply();
	uint64_t revision = vm_revision(fixture_vm(fixture));

	CU_ASSERT_EQUAL(change_all(fixture, "urgent", revision, false),
			WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(change_all(fixture, "high", revision + 1, false), STALE);
	CU_ASSERT_EQUAL(vm_revision(fixture_vm(fixture)), revision);
	CU_ASSERT_PTR_NULL(fixture_vm(fixture)->change);
	CU_ASSERT_FALSE(fixture_has_event(fixture, "has the disk vdb"));

	CU_ASSERT_EQUAL(change_all(fixture, "high", revision, true), 0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->xml, "<domain>new</domain>");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->priority, WIRE__VM__PRIORITY__HIGH);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__STOPPING);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, WIRE__VM__WANTED__RUNNING);
	fixture_free(fixture);
}

static void test_catch_up(void)
{
	for (int fails = 0; fails <= 1; fails++) {
		struct fixture *fixture = fixture_with_vm_apply();
		Wire__VmReport__What first = fails ? SAYS(ACTION_FAILED) : SAYS(ACTION_DONE);
		uint64_t op;

		CU_ASSERT_EQUAL(change_all(fixture, "high", 0, false), 0);
		op = fixture_vm(fixture)->op;
		CU_ASSERT(fixture_vm(fixture)->pending_restart);
		CU_ASSERT_EQUAL(report(fixture, first, op, 0), 0);
		/* A repeat of that report must not count for the second step. */
		CU_ASSERT_EQUAL(report(fixture, first, op, 0), STALE);
		CU_ASSERT_EQUAL(report(fixture, SAYS(ACTION_DONE), fixture_vm(fixture)->action_op,
				       1212),
				0);
		CU_ASSERT_FALSE(fixture_vm(fixture)->pending_restart);
		CU_ASSERT_EQUAL(fixture_vm(fixture)->behind, fails);
		CU_ASSERT_EQUAL(operation(fixture, op)->outcome,
				fails ? WIRE__OPERATION__OUTCOME__FAILED
				      : WIRE__OPERATION__OUTCOME__DONE);
		fixture_free(fixture);
	}
}

UNIT_MAIN("clusterd/core/log/reconfigure", { "done", test_done }, { "failed", test_failed },
	  { "failed_again", test_failed_again },
	  { "may have", test_may_have }, { "cut short", test_cut_short }, { "busy", test_busy },
	  { "stale", test_stale }, { "waiting", test_waiting }, { "one writer", test_one_writer },
	  { "other disks", test_other_disks }, { "story", test_story },
	  { "deaths", test_deaths }, { "node dies", test_node_dies }, { "room", test_room },
	  { "all-or-nothing", test_all_or_nothing },
	  { "catch-up", test_catch_up })

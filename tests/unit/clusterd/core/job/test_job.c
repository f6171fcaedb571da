/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the record of jobs. The test plays the command, which runs on n3. */
#include "base/mem.h"
#include "clusterd/core/job/job.h"
#include "clusterd/core/maintain/maintenance.h"
#include "messages/job.h"
#include "messages/maintain.h"
#include "tests/trace/host.h"
#include "tests/trace/world.h"
#include "tests/unit/frontends/metrics/quoted_json.h"
#include "tests/unit/unit.h"
#include "wire/json.h"
#include "wire/message.h"

#define STATE core_state(world_core(world, 2))
#define JOB job_with_key(STATE, "k")
#define IS(end) (JOB->outcome == WIRE__OPERATION__OUTCOME__##end)
#define SAY(outcome) ask(3, mem_strdup(JOB_STATE("k", outcome)))
#define JOB_STATE(key, outcome)                                                                    \
	"{'job_state':{'key':'" key "','kind':'clone','subject':'web2','text':'why',"              \
	"'outcome':'" outcome "'}}"

static struct world *world;

/* Frees the text, and returns whether the command was accepted. */
static bool ask(unsigned node, char *text)
{
	json_auto_t *json = quoted_json(text);
	ProtobufCMessage *command = NULL;
	char why[200];

	free(text);
	CU_ASSERT_FATAL(!wire_from_json(json, &wire__command__descriptor, &command, why, 200));
	world_ask(world, node, (Wire__Command *)command);
	((Wire__Command *)command)->who = (char *)protobuf_c_empty_string;
	wire_free(command);
	world_settle(world, 100);
	return !world_verdict(world)->code;
}

static void report_from(unsigned node, uint64_t done)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Progress progress = WIRE__PROGRESS__INIT;

	progress.operation = JOB->id;
	progress.done = done;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	news.progress = &progress;
	world_news(world, node, &news);
	world_settle(world, 100);
}

static void work_for(uint64_t ms)
{
	for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;) {
		report_from(3, 7);
		world_settle(world, 10000);
	}
}

static const Wire__Event *last_event(void)
{
	return state_at(STATE, WIRE__TABLE__TABLE_EVENT,
			state_count(STATE, WIRE__TABLE__TABLE_EVENT) - 1);
}

static void begin(void)
{
	if (world)
		world_free(world);
	world = world_new(3);
	world_raise_level(world, 2);
	CU_ASSERT(!SAY("running") && !JOB);
	world_raise_level(world, 3);
	CU_ASSERT_FATAL(SAY("running") && JOB && JOB->node == 3);
}

static void test_life(void)
{
	const struct job_report *report;

	begin();
	CU_ASSERT(SAY("running") && state_running_count(STATE) == 1);
	work_for(300000);
	report_from(1, 9);
	report = idmap_get(core_job_reports(world_core(world, 2)), JOB->id);
	CU_ASSERT(IS(RUNNING) && report && report->done == 7);
	CU_ASSERT(ask(1, mem_printf("{'job_cancel':{'operation':%d}}", (int)JOB->id)));
	CU_ASSERT(IS(RUNNING) && *JOB->job->cancelled_by);
	CU_ASSERT(SAY("failed") && IS(FAILED));
	CU_ASSERT(last_event()->severity == WIRE__EVENT__SEVERITY__ERROR);
	CU_ASSERT_STRING_EQUAL(last_event()->subject, "vm web2");
	CU_ASSERT(!SAY("running") && !SAY("done") && IS(FAILED));
	CU_ASSERT(!ask(1, mem_printf("{'job_cancel':{'operation':%d}}", (int)JOB->id)));
}

static void test_silence(void)
{
	begin();
	world_settle(world, 100000);
	CU_ASSERT(IS(UNKNOWN) && said_has(JOB->text, SAID(MSG_JOB_SILENT)));
	report_from(3, 1);
	CU_ASSERT(SAY("running") && IS(RUNNING) && !JOB->ended_ms);
	world_settle(world, 100000);
	CU_ASSERT(IS(UNKNOWN) && SAY("done") && IS(DONE));
}

static void test_failures_of_nodes(void)
{
	begin();
	world_kill_daemon(world, 3);
	world_start_daemon(world, 3);
	work_for(100000);
	CU_ASSERT(IS(RUNNING));
	world_scatter(world);
	world_settle(world, 100000);
	world_split(world, 0);
	world_settle(world, 5000);
	CU_ASSERT(IS(RUNNING));
	world_kill_node(world, 3);
	world_settle(world, 100000);
	CU_ASSERT(IS(UNKNOWN));
}

static void test_limits(void)
{
	begin();
	CU_ASSERT(!ask(3, mem_strdup("{'job_state':{'key':'f','kind':'fence','subject':'a'}}")));
	CU_ASSERT(!ask(3, mem_strdup(JOB_STATE("", "running"))));
	for (int i = 1; i <= JOBS_MAX; i++)
		CU_ASSERT_EQUAL(ask(3, mem_printf(JOB_STATE("%d", "running"), i)), i < JOBS_MAX);
}

static void test_patching_waits(void)
{
#define TURN_OF_N3 maintenance_turn(maintenance_of(STATE), 3)
	begin();
	world_set_cluster(world, "maintain.step_s", "600");
	CU_ASSERT_FATAL(ask(2, mem_strdup("{'maintain_ask':{'order':{'run':'true',"
					  "'turns':[{'node':3}]}}}")));
	work_for(1000000);
	CU_ASSERT(maintenance_awaited_job(STATE, TURN_OF_N3) == JOB);
	CU_ASSERT(SAY("done") && !maintenance_awaited_job(STATE, TURN_OF_N3));
	CU_ASSERT_STRING_EQUAL(TURN_OF_N3->reason, "");
	world_settle(world, 700000);
	CU_ASSERT(said_has(TURN_OF_N3->reason, SAID(MSG_MAINTAIN_TOO_LONG)));
}

static void test_window_is_kept(void)
{
	begin();
	CU_ASSERT_FATAL(ask(2, mem_printf("{'maintain_ask':{'order':{'run':'true','turns':"
					  "[{'node':3}],'not_before_ms':%" PRIu64 "}}}",
					  world_wall_ms(world) + 5000)));
	work_for(3700000);
	CU_ASSERT(said_has(TURN_OF_N3->reason, SAID(MSG_MAINTAIN_MISSED)));
}

UNIT_MAIN("clusterd/core/job/job", { "life", test_life }, { "silence", test_silence },
	  { "failures of nodes", test_failures_of_nodes }, { "limits", test_limits },
	  { "patching waits", test_patching_waits }, { "window is kept", test_window_is_kept })

/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests a cluster query on one node, with the real agent; its frames come back as from the group.
 */
#include "clusterd/cluster_query.h"

#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/mem.h"
#include "process/clock.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { SELF = 2, OTHER = 3, PATIENCE_MS = 60000 };
#define LUNS WIRE__SURVEY__SUBJECT__LUNS
#define HOST WIRE__SURVEY__SUBJECT__HOST
#define PORTS WIRE__SURVEY__SUBJECT__PORTS
#define DRILL WIRE__SURVEY__SUBJECT__DRILL

#define BIT(node) (UINT64_C(1) << ((node) - 1))

static struct stage {
	struct runtime runtime;
	struct cluster_query *survey;
	unsigned sent, news;
	bool is_cut_off;
	bool is_at_work;
} stage;

/* Replaces libc's: a process stuck in the kernel takes minutes to die, and the loop goes on. */
pid_t waitpid(pid_t pid, int *status, int options)
{
	if (stage.is_at_work && !(options & WNOHANG))
		CU_FAIL("the loop waits for a process");
	return wait4(pid, status, options, NULL);
}

static void deliver(uint32_t sender, uint16_t type, const ProtobufCMessage *body)
{
	const struct frame_header header = { .type = type };
	const struct event_frame frame = { .sender = sender, .header = &header, .body = body };

	CU_ASSERT_EQUAL(cluster_query_hear(stage.survey, &frame),
			type == FRAME_SURVEY || type == FRAME_SEEN);
}

static bool on_send(void *context, uint16_t type, const ProtobufCMessage *body)
{
	(void)context;
	if (stage.is_cut_off)
		return false;
	stage.sent++;
	deliver(SELF, type, body);
	return true;
}

static const char *on_cluster(void *context)
{
	(void)context;
	return "5c0ffee5-0000-4000-8000-00000000beef";
}

static uint32_t on_node(void *context)
{
	(void)context;
	return SELF;
}

/* This machine by another name. */
static void on_peers(void *context, Wire__Survey *survey)
{
	Wire__SurveyPeer *peer = wire_new(&wire__survey_peer__descriptor);

	(void)context;
	wire_set(&peer->name, "n3");
	survey->peers = mem_new_array(Wire__SurveyPeer *, 1);
	survey->peers[survey->n_peers++] = peer;
}

static void on_news(void *context)
{
	(void)context;
	stage.news++;
	qb_loop_stop(stage.runtime.loop);
}

static void on_too_late(void *context)
{
	(void)context;
	CU_FAIL("no answer came");
	qb_loop_stop(stage.runtime.loop);
}

static void begin(const char *dir)
{
	static const struct cluster_query_ops ops = { on_send, on_cluster, on_node, on_peers,
						      on_news };

	stage = (struct stage){ .runtime.loop = qb_loop_create() };
	stage.survey = cluster_query_new(&stage.runtime, dir, "/tmp", &ops, NULL);
	stage.is_at_work = true;
}

static void wait_for_answer(void)
{
	struct runtime_timer patience = { 0 };

	runtime_timer_arm(&stage.runtime, &patience, PATIENCE_MS, on_too_late, NULL);
	qb_loop_run(stage.runtime.loop);
	runtime_timer_stop(&stage.runtime, &patience);
}

static const Wire__Seen *ask_and_wait(Wire__Survey__Subject subject, uint64_t *ret_since_ms)
{
	*ret_since_ms = cluster_query_begin(stage.survey, subject);
	CU_ASSERT_NOT_EQUAL_FATAL(*ret_since_ms, 0);
	wait_for_answer();
	return cluster_query_answer(stage.survey, subject, *ret_since_ms, SELF);
}

static void end(void)
{
	stage.is_at_work = false;
	cluster_query_free(stage.survey);
	qb_loop_destroy(stage.runtime.loop);
}

static void test_answer(void)
{
	const Wire__Seen *seen;
	uint64_t since_ms;

	begin("agents");
	seen = ask_and_wait(LUNS, &since_ms);
	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	CU_ASSERT_STRING_EQUAL(seen->why, "");
	CU_ASSERT_TRUE(cluster_query_is_over(stage.survey, LUNS, since_ms, BIT(SELF)));
	CU_ASSERT_PTR_NULL(cluster_query_answer(stage.survey, LUNS, since_ms, OTHER));
	/* A report from before the question is no answer to it. */
	CU_ASSERT_PTR_NULL(cluster_query_answer(stage.survey, LUNS, clock_ms() + 1, SELF));
	end();
}

/* Another agent answers, and what it says is no answer about LUNs. */
static void test_host(void)
{
	const Wire__Seen *seen;
	uint64_t since_ms;

	begin("agents");
	seen = ask_and_wait(HOST, &since_ms);
	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	CU_ASSERT_STRING_EQUAL(seen->why, "");
	CU_ASSERT_EQUAL(seen->subject, HOST);
	CU_ASSERT_TRUE(seen->n_findings > 0);
	CU_ASSERT_PTR_NULL(cluster_query_answer(stage.survey, LUNS, since_ms, SELF));
	CU_ASSERT_TRUE(cluster_query_is_over(stage.survey, HOST, since_ms, BIT(SELF)));
	CU_ASSERT_FALSE(cluster_query_is_over(stage.survey, LUNS, since_ms, BIT(SELF)));
	end();
}

/* The agent that checks the ports of the other nodes is given their list. */
static void test_ports(void)
{
	const Wire__Seen *seen;
	bool is_told = false;
	uint64_t since_ms;

	begin("agents");
	seen = ask_and_wait(PORTS, &since_ms);
	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	CU_ASSERT_STRING_EQUAL(seen->why, "");
	for (size_t i = 0; i < seen->n_findings; i++)
		is_told |= strcmp(seen->findings[i]->name, "name") == 0 &&
			   strcmp(seen->findings[i]->of, "n3") == 0;
	CU_ASSERT_TRUE(is_told);
	end();
}

/* An agent that has answered does not exit at once, and answers no second question. */
static void test_again(void)
{
	uint64_t since_ms;

	begin("agents");
	for (int i = 0; i < 3; i++) {
		CU_ASSERT_PTR_NOT_NULL(ask_and_wait(HOST, &since_ms));
		/* The next question is a later one by the clock, too. */
		for (uint64_t now_ms = clock_ms(); now_ms == clock_ms();)
			;
	}
	end();
}

/* A missing LUN: the real agent reports that, on the nodes that were named. */
static void test_reservation_test(void)
{
	uint32_t nodes[] = { OTHER };
	Wire__Drill drill = WIRE__DRILL__INIT;
	const Wire__Seen *seen;
	uint64_t since_ms;

	drill.wwid = (char *)"naa.0000000000000000";
	drill.what = (char *)"join";
	drill.turn = 7;
	drill.nodes = nodes;
	drill.n_nodes = 1;
	begin("agents");
	CU_ASSERT_NOT_EQUAL(cluster_query_begin_drill(stage.survey, &drill), 0);
	nodes[0] = SELF;
	since_ms = cluster_query_begin_drill(stage.survey, &drill);
	wait_for_answer();
	/* Two questions, and one answer. */
	CU_ASSERT_EQUAL(stage.sent, 3);
	seen = cluster_query_answer(stage.survey, DRILL, since_ms, SELF);
	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	CU_ASSERT_EQUAL_FATAL(seen->n_findings, 3);
	CU_ASSERT_STRING_EQUAL(seen->findings[0]->value, "unfit");
	CU_ASSERT_STRING_EQUAL(seen->findings[1]->value, "7");
	CU_ASSERT_PTR_NOT_NULL(strstr(seen->findings[2]->value, "does not see the LUN naa.0000"));
	end();
}

/* A step that hangs may still write, so there is no other one; and nothing waits for it. */
static void test_hangs(void)
{
	static const char agent[] = "clusterd-agent-volume";
	uint32_t nodes[] = { SELF };
	Wire__Drill drill = WIRE__DRILL__INIT;
	_cleanup_(freep) char *path = NULL;
	const Wire__Seen *seen;
	char dir[FAKE_ROOT_SIZE];
	uint64_t since_ms;

	fake_root_make(dir);
	fake_root_put(dir, agent, "#!/bin/sh\nexec sleep 1000\n");
	path = mem_printf("%s/%s", dir, agent);
	CU_ASSERT_EQUAL_FATAL(chmod(path, 0700), 0);
	drill.wwid = drill.what = (char *)"write";
	drill.nodes = nodes;
	drill.n_nodes = 1;
	begin(dir);
	CU_ASSERT_NOT_EQUAL(cluster_query_begin_drill(stage.survey, &drill), 0);
	CU_ASSERT_EQUAL(stage.sent, 1);
	since_ms = cluster_query_begin_drill(stage.survey, &drill);
	seen = cluster_query_answer(stage.survey, DRILL, since_ms, SELF);
	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	CU_ASSERT_PTR_NOT_NULL(strstr(seen->why, "is stuck on this node"));
	end();
	fake_root_remove(dir);
}

/* Nodes are at one drill at a time, and all at the same one. */
static void test_two_drills(void)
{
	uint32_t nodes[] = { OTHER };
	Wire__Drill drill = WIRE__DRILL__INIT, other = WIRE__DRILL__INIT;

	drill.wwid = drill.what = other.wwid = other.what = (char *)"look";
	drill.nodes = other.nodes = nodes;
	drill.n_nodes = other.n_nodes = 1;
	drill.run = 1;
	other.run = 2;
	begin("agents");
	CU_ASSERT_TRUE(cluster_query_may_drill(stage.survey, &other));
	CU_ASSERT_NOT_EQUAL(cluster_query_begin_drill(stage.survey, &drill), 0);
	CU_ASSERT_FALSE(cluster_query_may_drill(stage.survey, &other));
	/* It was asked for at the same moment: no node answers, and it changes nothing. */
	nodes[0] = SELF;
	CU_ASSERT_NOT_EQUAL(cluster_query_begin_drill(stage.survey, &other), 0);
	CU_ASSERT_EQUAL(stage.sent, 2);
	CU_ASSERT_TRUE(cluster_query_may_drill(stage.survey, &drill));
	CU_ASSERT_FALSE(cluster_query_may_drill(stage.survey, &other));
	end();
}

static void test_no_agent(void)
{
	const Wire__Seen *seen;
	uint64_t since_ms;

	begin("/nonexistent");
	seen = ask_and_wait(LUNS, &since_ms);
	CU_ASSERT_PTR_NOT_NULL_FATAL(seen);
	CU_ASSERT_STRING_NOT_EQUAL(seen->why, "");
	/* The question, and one answer. */
	CU_ASSERT_EQUAL(stage.sent, 2);
	end();
}

/* Unprivileged users get another client's recent result; an administrator gets a new one. */
static void test_join(void)
{
	uint64_t since_ms, joined_ms;

	begin("/nonexistent");
	ask_and_wait(LUNS, &since_ms);
	joined_ms = cluster_query_join(stage.survey, LUNS);
	CU_ASSERT_EQUAL(joined_ms, since_ms);
	CU_ASSERT_EQUAL(stage.sent, 2);
	CU_ASSERT_PTR_NOT_NULL(cluster_query_answer(stage.survey, LUNS, joined_ms, SELF));
	ask_and_wait(LUNS, &since_ms);
	CU_ASSERT_EQUAL(stage.sent, 4);
	end();
}

static void test_cut_off(void)
{
	begin("agents");
	stage.is_cut_off = true;
	CU_ASSERT_EQUAL(cluster_query_begin(stage.survey, LUNS), 0);
	end();
}

/* No epoch is open when the answer is ready: it goes with the next one. */
static void test_answer_waits(void)
{
	Wire__Survey asked = WIRE__SURVEY__INIT;
	uint64_t since_ms = clock_ms();

	begin("/nowhere");
	stage.is_cut_off = true;
	asked.subject = HOST;
	deliver(OTHER, FRAME_SURVEY, &asked.base);
	CU_ASSERT_PTR_NULL(cluster_query_answer(stage.survey, HOST, since_ms, SELF));
	stage.is_cut_off = false;
	wait_for_answer();
	CU_ASSERT_PTR_NOT_NULL(cluster_query_answer(stage.survey, HOST, since_ms, SELF));
	CU_ASSERT_EQUAL(stage.sent, 1);
	end();
}

UNIT_MAIN("clusterd/cluster_query", { "answer", test_answer }, { "host", test_host },
	  { "ports", test_ports }, { "again", test_again },
	  { "reservation_test", test_reservation_test }, { "hangs", test_hangs },
	  { "two drills", test_two_drills }, { "no agent", test_no_agent }, { "join", test_join },
	  { "cut off", test_cut_off }, { "answer waits", test_answer_waits })

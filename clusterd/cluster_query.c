/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/cluster_query.h"

#include <errno.h>
#include <signal.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "clusterd/log.h"
#include "process/clock.h"
#include "wire/message.h"

enum { NODES = 64, SUBJECTS = WIRE__SURVEY__SUBJECT__HOST_DEVICES + 1, LOOKS_MAX = 4 };
/* An answer waits for an open epoch as long as it can still count. */
enum { AGAIN_MS = 50, AGAIN_FOR_MS = SURVEY_MS - SURVEY_LOOK_MS };

/*
 * One process for one question. It exists until the process is dead, which may take as long as its
 * disk hangs; nothing waits for that.
 */
struct look {
	struct look *next;
	struct subject *subject;
	struct agent_process *child;
	bool has_answered;
	struct runtime_timer timer;
};

struct subject {
	struct cluster_query *survey;
	Wire__Survey__Subject id;
	struct look *looks;			/* the last one is first; others have answered */
	struct runtime_timer end_timer;
	uint64_t asked_ms;			/* by this node, last; 0: never */
	Wire__Seen *unsent;			/* this node's answer; NULL: none waits */
	uint64_t unsent_until_ms;
	struct runtime_timer unsent_timer;
	struct {
		uint64_t at_ms;
		Wire__Seen *seen;
	} answers[NODES + 1];			/* by node */
};

struct cluster_query {
	const struct runtime *runtime;
	const char *dir, *state_dir;
	const struct cluster_query_ops *ops;
	void *context;
	struct subject subjects[SUBJECTS];
	uint32_t run;				/* the current drill, the same on all nodes */
	uint64_t run_ms;			/* when its last step was asked for; 0: none */
};

struct cluster_query *cluster_query_new(const struct runtime *runtime, const char *dir,
					const char *state_dir, const struct cluster_query_ops *ops,
					void *context)
{
	struct cluster_query *survey = mem_new(struct cluster_query);

	survey->runtime = runtime;
	survey->dir = dir;
	survey->state_dir = state_dir;
	survey->ops = ops;
	survey->context = context;
	for (size_t i = 0; i < SUBJECTS; i++) {
		survey->subjects[i].survey = survey;
		survey->subjects[i].id = (Wire__Survey__Subject)i;
	}
	return survey;
}

static void look_free(struct look *look)
{
	struct look **at = &look->subject->looks;

	while (*at != look)
		at = &(*at)->next;
	*at = look->next;
	runtime_timer_stop(look->subject->survey->runtime, &look->timer);
	/* The agent is dead, or clusterd ends. */
	agent_process_leave(look->child);
	free(look);
}

static void drop_unsent(struct subject *subject)
{
	runtime_timer_stop(subject->survey->runtime, &subject->unsent_timer);
	wire_free(steal_ptr(subject->unsent));
}

static void subject_close(struct subject *subject)
{
	drop_unsent(subject);
	runtime_timer_stop(subject->survey->runtime, &subject->end_timer);
	while (subject->looks)
		look_free(subject->looks);
	for (size_t i = 0; i <= NODES; i++)
		wire_free(subject->answers[i].seen);
}

void cluster_query_free(struct cluster_query *survey)
{
	if (!survey)
		return;
	for (size_t i = 0; i < SUBJECTS; i++)
		subject_close(&survey->subjects[i]);
	free(survey);
}

/* ---------------------------------------------------------------- this node's part */

static void send_unsent(void *context)
{
	struct subject *subject = context;
	const struct cluster_query *survey = subject->survey;

	runtime_timer_fired(&subject->unsent_timer);
	if (survey->ops->send(survey->context, FRAME_SEEN, &subject->unsent->base) ||
	    clock_ms() + AGAIN_MS >= subject->unsent_until_ms)
		drop_unsent(subject);
	else
		runtime_timer_arm(survey->runtime, &subject->unsent_timer, AGAIN_MS, send_unsent,
				  subject);
}

/* A test of the network may itself cost Corosync its token, and so close the epoch for a moment. */
static void query_send_answer(struct subject *subject, const Wire__Seen *seen)
{
	drop_unsent(subject);
	subject->unsent = wire_dup(&seen->base);
	subject->unsent_until_ms = clock_ms() + AGAIN_FOR_MS;
	send_unsent(subject);
}

static void tell_why(struct subject *subject, const char *why)
{
	Wire__Seen seen = WIRE__SEEN__INIT;

	log_error("agent kind=survey failed reason=\"%s\"", why);
	seen.subject = subject->id;
	seen.why = (char *)why;
	query_send_answer(subject, &seen);
}

static void on_query_frame(void *context, const struct frame_header *header,
			   const ProtobufCMessage *body)
{
	struct look *look = context;
	const Wire__AgentReply *reply = (const void *)body;

	if (header->type != FRAME_AGENT_REPLY || !reply->seen || look->has_answered)
		return;
	look->has_answered = true;
	query_send_answer(look->subject, reply->seen);
	/* The agent has done its job; its hung children end with it when they can. */
	agent_process_signal(look->child, SIGKILL);
}

static void on_query_agent_exit(void *context, const char *how)
{
	struct look *look = context;
	struct subject *subject = look->subject;
	bool has_answered = look->has_answered;

	look_free(look);
	if (!has_answered)
		tell_why(subject, how);
}

static void on_child_time(void *context)
{
	struct look *look = context;

	runtime_timer_fired(&look->timer);
	agent_process_signal(look->child, SIGKILL);
}

static int query_spawn_agent(struct look *look)
{
	static const struct agent_process_ops ops = { on_query_frame, on_query_agent_exit };
	const struct subject *subject = look->subject;
	const struct cluster_query *survey = subject->survey;
	_cleanup_(argv_free) struct argv argv = { 0 };

	if (subject->id == WIRE__SURVEY__SUBJECT__LUNS ||
	    subject->id == WIRE__SURVEY__SUBJECT__DRILL) {
		argv_addf(&argv, "%s/clusterd-agent-volume", survey->dir);
	} else {
		argv_addf(&argv, "%s/clusterd-agent-probe", survey->dir);
		argv_add_all(&argv, "--state-dir", survey->state_dir, NULL);
	}
	return agent_process_spawn(survey->runtime, &argv, &ops, look, &look->child);
}

/* NULL: the probe could not be started, which has been reported. */
static struct look *query_begin_probe(struct subject *subject)
{
	const struct cluster_query *survey = subject->survey;
	struct look *look = mem_new(struct look);
	int error;

	look->subject = subject;
	error = query_spawn_agent(look);
	if (error) {
		free(look);
		tell_why(subject, strerror(-error));
		return NULL;
	}
	look->next = subject->looks;
	subject->looks = look;
	runtime_timer_arm(survey->runtime, &look->timer, SURVEY_LOOK_MS, on_child_time, look);
	return look;
}

/*
 * A query that arrives during a probe shares its answer. But each step of a drill is a question of
 * its own, and there is none while the one before may still write.
 */
static bool is_at_it(struct subject *subject)
{
	const struct look *look = subject->looks;
	size_t n = 0;

	if (look && !look->has_answered) {
		if (subject->id == WIRE__SURVEY__SUBJECT__DRILL)
			tell_why(subject,
				 "a test step is stuck on this node and may still write: wait "
				 "until the node's disks respond, or reboot it");
		return true;
	}
	for (; look; look = look->next)
		n++;
	if (n >= LOOKS_MAX)
		tell_why(subject, "the disks of this node do not respond: earlier disk checks are "
			 "still stuck");
	return n >= LOOKS_MAX;
}

static void look_into(struct subject *subject, const Wire__Survey *asked)
{
	const struct cluster_query *survey = subject->survey;
	_cleanup_(wire_freep) Wire__Survey *body = NULL;
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;
	struct look *look;

	/* It would be taken for the answer to this question. */
	drop_unsent(subject);
	look = is_at_it(subject) ? NULL : query_begin_probe(subject);
	if (!look)
		return;
	body = wire_new(&wire__survey__descriptor);
	wire_set(&body->cluster, survey->ops->cluster(survey->context));
	body->subject = subject->id;
	/* All nodes receive the query within a few milliseconds. */
	body->heard_ms = clock_wall_ms();
	if (subject->id == WIRE__SURVEY__SUBJECT__PORTS ||
	    subject->id == WIRE__SURVEY__SUBJECT__SPEED)
		survey->ops->add_peers(survey->context, body);
	body->drill = asked->drill ? wire_dup(&asked->drill->base) : NULL;
	if (subject->id == WIRE__SURVEY__SUBJECT__LOG)
		body->log = wire_dup(&asked->log->base);
	if (subject->id == WIRE__SURVEY__SUBJECT__IMAGES)
		body->images = wire_dup(&asked->images->base);
	body->node = survey->ops->node(survey->context);
	request.deadline_ms = SURVEY_LOOK_MS;
	request.body_case = WIRE__AGENT_REQUEST__BODY_SURVEY;
	request.survey = body;
	/* An agent that takes no request is about to exit, which is reported. */
	agent_process_send(look->child, FRAME_AGENT_REQUEST, 1, &request.base);
}

/* ---------------------------------------------------------------- asking */

static void on_end(void *context)
{
	struct subject *subject = context;

	runtime_timer_fired(&subject->end_timer);
	subject->survey->ops->news(subject->survey->context);
}

static uint64_t query_broadcast(struct cluster_query *survey, Wire__Survey__Subject subject,
				Wire__Drill *drill, Wire__LogAsk *log, Wire__ImagesAsk *images)
{
	Wire__Survey body = WIRE__SURVEY__INIT;

	body.subject = subject;
	body.drill = drill;
	body.log = log;
	body.images = images;
	if (!survey->ops->send(survey->context, FRAME_SURVEY, &body.base))
		return 0;
	/* Two overlapping queries both end when the later one does. */
	runtime_timer_arm(survey->runtime, &survey->subjects[subject].end_timer, SURVEY_MS, on_end,
			  &survey->subjects[subject]);
	survey->subjects[subject].asked_ms = clock_ms();
	return survey->subjects[subject].asked_ms;
}

uint64_t cluster_query_begin(struct cluster_query *survey, Wire__Survey__Subject subject)
{
	return query_broadcast(survey, subject, NULL, NULL, NULL);
}

uint64_t cluster_query_join(struct cluster_query *survey, Wire__Survey__Subject subject)
{
	uint64_t asked_ms = survey->subjects[subject].asked_ms;

	return asked_ms && clock_ms() < asked_ms + SURVEY_SHARED_MS
		       ? asked_ms
		       : cluster_query_begin(survey, subject);
}

/* Two at once would take each other's keys away, and hold the array to be at fault. */
bool cluster_query_may_drill(const struct cluster_query *survey, const Wire__Drill *drill)
{
	return !survey->run_ms || survey->run == drill->run ||
	       clock_ms() >= survey->run_ms + SURVEY_RUN_MS;
}

uint64_t cluster_query_begin_drill(struct cluster_query *survey, Wire__Drill *drill)
{
	return query_broadcast(survey, WIRE__SURVEY__SUBJECT__DRILL, drill, NULL, NULL);
}

uint64_t cluster_query_begin_log(struct cluster_query *survey, Wire__LogAsk *log)
{
	return query_broadcast(survey, WIRE__SURVEY__SUBJECT__LOG, NULL, log, NULL);
}

uint64_t cluster_query_begin_images(struct cluster_query *survey, Wire__ImagesAsk *images)
{
	return query_broadcast(survey, WIRE__SURVEY__SUBJECT__IMAGES, NULL, NULL, images);
}

bool cluster_query_images_ask(const Wire__ImagesAsk *images, uint32_t node)
{
	for (size_t i = 0; images && i < images->n_nodes; i++)
		if (images->nodes[i] == node)
			return true;
	return false;
}

const Wire__Seen *cluster_query_answer(const struct cluster_query *survey,
				       Wire__Survey__Subject subject, uint64_t since_ms,
				       uint32_t node)
{
	const struct subject *about = &survey->subjects[subject];
	bool there = node <= NODES && about->answers[node].at_ms >= since_ms;

	return there ? about->answers[node].seen : NULL;
}

bool cluster_query_is_over(const struct cluster_query *survey, Wire__Survey__Subject subject,
			   uint64_t since_ms, uint64_t nodes)
{
	if (clock_ms() >= since_ms + SURVEY_MS)
		return true;
	for (uint32_t node = 1; node <= NODES; node++)
		if ((nodes >> (node - 1) & 1) &&
		    !cluster_query_answer(survey, subject, since_ms, node))
			return false;
	return true;
}

static void query_store_answer(struct cluster_query *survey, uint32_t node, const Wire__Seen *seen)
{
	struct subject *subject;

	/* A newer version may know more of them. */
	if (node < 1 || node > NODES || (unsigned)seen->subject >= SUBJECTS)
		return;
	subject = &survey->subjects[seen->subject];
	wire_free(subject->answers[node].seen);
	subject->answers[node].seen = wire_dup(&seen->base);
	subject->answers[node].at_ms = clock_ms();
	survey->ops->news(survey->context);
}

/*
 * A drill is for the nodes that it names. If two begin at once, all nodes receive the same one
 * first.
 */
static bool is_for_us(struct cluster_query *survey, const Wire__Survey *asked)
{
	const Wire__Drill *drill = asked->drill;

	if ((unsigned)asked->subject >= SUBJECTS)
		return false;
	if (asked->subject == WIRE__SURVEY__SUBJECT__LOG)
		return asked->log && asked->log->node == survey->ops->node(survey->context);
	if (asked->subject == WIRE__SURVEY__SUBJECT__IMAGES)
		return cluster_query_images_ask(asked->images, survey->ops->node(survey->context));
	if (asked->subject != WIRE__SURVEY__SUBJECT__DRILL)
		return true;
	if (!drill || !cluster_query_may_drill(survey, drill))
		return false;
	survey->run = drill->run;
	survey->run_ms = clock_ms();
	for (size_t i = 0; i < drill->n_nodes; i++)
		if (drill->nodes[i] == survey->ops->node(survey->context))
			return true;
	return false;
}

bool cluster_query_hear(struct cluster_query *survey, const struct event_frame *frame)
{
	const Wire__Survey *asked = (const void *)frame->body;

	if (frame->header->type == FRAME_SURVEY) {
		if (is_for_us(survey, asked))
			look_into(&survey->subjects[asked->subject], asked);
		return true;
	}
	if (frame->header->type != FRAME_SEEN)
		return false;
	query_store_answer(survey, frame->sender, (const void *)frame->body);
	return true;
}

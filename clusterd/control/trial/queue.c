/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/trial/queue.h"

#include <signal.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "wire/limits.h"
#include "wire/utf8.h"

/* A trial exists until its process is dead. */
struct trial {
	struct trial *next;		/* the one that was asked for after it */
	struct trial_queue *queue;
	char *xml;
	struct agent_process *child;	/* NULL: it waits for its turn */
	struct runtime_timer timer;
	trial_fn *done;			/* NULL: nobody waits for its answer */
	void *context;
};

struct trial_queue {
	const struct runtime *runtime;
	const char *dir, *libvirt_uri;
	struct trial *trials;
};

struct trial_queue *trial_queue_new(const struct runtime *runtime, const char *dir,
				    const char *libvirt_uri)
{
	struct trial_queue *queue = mem_new(struct trial_queue);

	*queue = (struct trial_queue){ runtime, dir, libvirt_uri, NULL };
	return queue;
}

static void trial_free(struct trial_queue *queue, struct trial *trial)
{
	struct trial **at = &queue->trials;

	while (*at != trial)
		at = &(*at)->next;
	*at = trial->next;
	runtime_timer_stop(queue->runtime, &trial->timer);
	agent_process_leave(trial->child);
	free(trial->xml);
	free(trial);
}

void trial_queue_free(struct trial_queue *queue)
{
	while (queue && queue->trials)
		trial_free(queue, queue->trials);
	free(queue);
}

void trial_queue_forget(struct trial_queue *queue, const void *context)
{
	for (struct trial *at = queue ? queue->trials : NULL; at; at = at->next)
		if (at->context == context)
			at->done = NULL;
}

static void trial_tell(struct trial *trial, enum trial_outcome outcome, const char *why)
{
	_cleanup_(freep) char *line = mem_strndup(why, wire_text_fit(why, WIRE_STRING_MAX));
	trial_fn *done = trial->done;

	trial->done = NULL;
	wire_text_line(line);
	if (done)
		done(trial->context, outcome, line);
}

static void on_trial_frame(void *context, const struct frame_header *header,
			   const ProtobufCMessage *body)
{
	struct trial *trial = context;
	const Wire__AgentReply *reply = (const void *)body;

	if (header->type != FRAME_AGENT_REPLY)
		return;
	agent_process_signal(trial->child, SIGKILL);
	trial_tell(trial,
		   reply->code == WIRE__AGENT_REPLY__CODE__OK       ? TRIAL_PASSED
		   : reply->code == WIRE__AGENT_REPLY__CODE__UNFIT  ? TRIAL_OBJECTED
		   : reply->code == WIRE__AGENT_REPLY__CODE__ABSENT ? TRIAL_HOST_LACKS
								    : TRIAL_UNKNOWN,
		   reply->text);
}

static void start_trials(struct trial_queue *queue);

static void on_trial_exit(void *context, const char *how)
{
	struct trial *trial = context;
	struct trial_queue *queue = trial->queue;

	trial_tell(trial, TRIAL_UNKNOWN, how);
	trial_free(queue, trial);
	start_trials(queue);
}

static void on_trial_time(void *context)
{
	struct trial *trial = context;

	runtime_timer_fired(&trial->timer);
	if (!trial->child) {
		on_trial_exit(trial, "no process was free for the trial in time");
		return;
	}
	agent_process_signal(trial->child, SIGKILL);
	trial_tell(trial, TRIAL_UNKNOWN, "libvirt did not answer in time");
}

/* Without a process the trial keeps waiting. A process that takes no request is about to exit. */
static void start_trial(struct trial *trial)
{
	static const struct agent_process_ops ops = { on_trial_frame, on_trial_exit };
	const struct trial_queue *queue = trial->queue;
	_cleanup_(argv_free) struct argv argv = { 0 };
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;
	Wire__Trial body = WIRE__TRIAL__INIT;

	argv_addf(&argv, "%s/clusterd-agent-probe", queue->dir);
	if (agent_process_spawn(queue->runtime, &argv, &ops, trial, &trial->child) < 0)
		return;
	body.xml = trial->xml;
	body.libvirt_uri = (char *)queue->libvirt_uri;
	request.deadline_ms = TRIAL_MS;
	request.body_case = WIRE__AGENT_REQUEST__BODY_TRIAL;
	request.trial = &body;
	agent_process_send(trial->child, FRAME_AGENT_REQUEST, 1, &request.base);
}

static void start_trials(struct trial_queue *queue)
{
	size_t running = 0;

	for (struct trial *at = queue->trials; at && running < TRIALS_AT_ONCE; at = at->next) {
		if (!at->child && at->done)
			start_trial(at);
		running += at->child != NULL;
	}
}

void trial_queue_ask(struct trial_queue *queue, const char *xml, trial_fn *done, void *context)
{
	struct trial *trial = mem_new(struct trial), **last = &queue->trials;

	*trial = (struct trial){ .queue = queue, .xml = mem_strdup(xml), .done = done,
				 .context = context };
	while (*last)
		last = &(*last)->next;
	*last = trial;
	runtime_timer_arm(queue->runtime, &trial->timer, TRIAL_MS, on_trial_time, trial);
	start_trials(queue);
}

bool trial_is_pointless(const Wire__NodeFacts *facts, const Wire__Essence *essence)
{
	return !essence || (strcmp(essence->virt_type, "kvm") == 0 && !facts->kvm);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/agents.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/idmap.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "clusterd/log.h"
#include "clusterd/volume_agents.h"
#include "messages/message.h"
#include "process/clock.h"
#include "wire/deadline.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	RESTART_MIN_MS = 100,
	RESTART_MAX_MS = 5000,
	SETTLED_MS = 30000,	/* lived so long: the next restart is quick again */
	HELLO_MS = 10000,
	SILENT_MS = 60000,
	TERM_MS = 1000,		/* between SIGTERM and SIGKILL */
	BACKUPS_MAX = 8,
	STANDBYS_MAX = 4,
	PEERS_MAX = 14,		/* a listener, greetings, sends, and some that are ending */
	CHECK_MS = 5000,	/* at most between two looks at the clock */
};

/* An ask whose answer is still owed to the core. */
struct owed {
	uint64_t id;
	enum agent_kind kind;
	uint64_t due_ms;	/* then it is answered with NULL … */
	char *text;		/* … or with FAILED and this */
};

/*
 * One call, for a fence, corosync.conf or a look at this node; its ask may be answered before its
 * process has ended.
 */
struct fence {
	enum agent_kind kind;
	struct agents *agents;
	uint64_t ask, end_ms;	/* SIGTERM then, SIGKILL TERM_MS later */
	bool terminated;
	char stands_by_for[WIRE_NAME_MAX + 1]; /* a node, until a call about it comes */
	struct agent_process *child;
};

struct agents {
	const struct runtime *runtime;
	char *dir, *uri, *secret_key;
	struct idmap owed;	/* by ask: struct owed */
	struct idmap fences;	/* by ask: struct fence, while the process lives */
	struct volume_agents *volumes;
	struct runtime_timer check_timer;
	uint64_t check_ms;	/* when it fires */

	struct agent_process *vm;
	bool up, started;
	uint64_t born_ms, heard_ms, restart_ms, overdue_ms;
	bool sends_signs;	/* of life, as the VM agent of an older version does not */
	struct runtime_timer restart_timer;
};

static void agents_check_deadlines(void *context);
static void start_vm(void *context);

/* ---------------------------------------------------------------- asks and answers */

/* Or sooner, if that was wanted: what is due is not put off by what comes later. */
static void check_in(struct agents *agents, uint64_t in_ms)
{
	uint64_t at_ms = clock_ms() + in_ms;

	if (agents->check_timer.handle && agents->check_ms <= at_ms)
		return;
	agents->check_ms = at_ms;
	runtime_timer_arm(agents->runtime, &agents->check_timer, in_ms, agents_check_deadlines,
			  agents);
}

static void owed_free(void *value)
{
	struct owed *owed = value;

	if (owed)
		free(owed->text);
	free(owed);
}

static void reply_expect(struct agents *agents, uint64_t id, enum agent_kind kind, uint64_t due_ms)
{
	struct owed *owed = mem_new(struct owed);

	*owed = (struct owed){ .id = id, .kind = kind, .due_ms = due_ms };
	owed_free(idmap_put(&agents->owed, id, owed));
}

/* To be answered as soon as the loop is back: nothing may be answered from within. */
static void queue_failure(struct agents *agents, uint64_t id, enum agent_kind kind,
			  const char *text)
{
	struct owed *owed;

	reply_expect(agents, id, kind, 0);
	owed = idmap_get(&agents->owed, id);
	owed->text = mem_strndup(text, WIRE_TEXT_MAX);
	/* A path in it may be anything; the log takes clean text alone. */
	for (char *c = owed->text; *c; c++)
		if (*c < ' ' || *c > '~')
			*c = '?';
}

static void reply_deliver(struct agents *agents, uint64_t ask, const Wire__AgentReply *reply)
{
	struct event event = { .kind = EVENT_AGENT_REPLY, .reply = { ask, reply } };
	struct owed *owed = idmap_remove(&agents->owed, ask);

	if (!owed)
		return;
	owed_free(owed);
	agents->runtime->event(agents->runtime->context, &event);
}

static void answer_failed(struct agents *agents, uint64_t ask, const char *text)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;

	reply.code = WIRE__AGENT_REPLY__CODE__FAILED;
	reply.text = (char *)text;
	reply_deliver(agents, ask, &reply);
}

static void agents_raise_event(struct agents *agents, enum event_kind kind)
{
	struct event event = { .kind = kind };

	agents->runtime->event(agents->runtime->context, &event);
}

static void wipe_request(Wire__AgentRequest *request)
{
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_FENCE && request->fence->secret.data)
		explicit_bzero(request->fence->secret.data, request->fence->secret.len);
	if (request->body_case == WIRE__AGENT_REQUEST__BODY_VOLUME && request->volume->secret.data)
		explicit_bzero(request->volume->secret.data, request->volume->secret.len);
	wire_free(request);
}

/* ---------------------------------------------------------------- vm agent */

/* Only the fence agent that was asked may report a machine off. */
static void hear_vm_reply(struct agents *agents, uint64_t ask, const Wire__AgentReply *reply)
{
	const struct owed *owed = idmap_get(&agents->owed, ask);

	if (owed && owed->kind != AGENT_VM)
		log_error("agent kind=vm ask=%" PRIu64 " unexpected-reply", ask);
	else
		reply_deliver(agents, ask, reply);
}

static void hear_hello(struct agents *agents, const Wire__AgentHello *hello)
{
	if (agents->up || strcmp(hello->kind, "vm") != 0) {
		log_error("agent kind=vm unexpected-hello=%s", hello->kind);
		agent_process_signal(agents->vm, SIGKILL);
		return;
	}
	log_info("agent kind=vm up pid=%d version=%s", (int)agent_process_pid(agents->vm),
		 hello->version);
	agents->up = true;
	agents_raise_event(agents, EVENT_AGENT_UP);
}

static char *clean_agent_text(const char *text, void *context)
{
	(void)context;
	message_clean((char *)text);
	return NULL;
}

/* These agents send no messages: any marks come from libvirt, a device or a guest. */
static void take_marks_out(const ProtobufCMessage *body)
{
	wire_map_text((ProtobufCMessage *)body, clean_agent_text, NULL);
}

static void on_vm_frame(void *context, const struct frame_header *header,
			const ProtobufCMessage *body)
{
	struct agents *agents = context;
	const Wire__AgentNews *news = (const void *)body;
	struct event event = { .kind = EVENT_AGENT_NEWS, .news = news };

	agents->heard_ms = clock_ms();
	take_marks_out(body);
	if (header->type == FRAME_AGENT_REPLY) {
		hear_vm_reply(agents, header->request, (const void *)body);
		return;
	}
	if (header->type != FRAME_AGENT_NEWS)
		return;
	if (news->body_case == WIRE__AGENT_NEWS__BODY_HELLO)
		hear_hello(agents, news->hello);
	else if (news->body_case == WIRE__AGENT_NEWS__BODY__NOT_SET)
		agents->sends_signs = true;
	else if (agents->up)
		agents->runtime->event(agents->runtime->context, &event);
}

static void forget_vm_asks(struct agents *agents)
{
	for (size_t i = idmap_count(&agents->owed); i > 0; i--) {
		struct owed *owed = idmap_at(&agents->owed, i - 1, NULL);

		if (owed->kind == AGENT_VM)
			owed_free(idmap_remove(&agents->owed, owed->id));
	}
}

static void restart_later(struct agents *agents)
{
	uint64_t lived = agents->born_ms ? clock_ms() - agents->born_ms : 0;

	if (agents->restart_ms == 0 || lived >= SETTLED_MS)
		agents->restart_ms = RESTART_MIN_MS;
	else
		agents->restart_ms *= 2;
	if (agents->restart_ms > RESTART_MAX_MS)
		agents->restart_ms = RESTART_MAX_MS;
	runtime_timer_arm(agents->runtime, &agents->restart_timer, agents->restart_ms, start_vm,
			  agents);
}

static void on_vm_dead(void *context, const char *how)
{
	struct agents *agents = context;
	bool was_up = agents->up;

	log_warning("agent kind=vm down reason=\"%s\"", how);
	agent_process_free(agents->vm);
	agents->vm = NULL;
	agents->up = agents->sends_signs = false;
	agents->overdue_ms = 0;
	restart_later(agents);
	if (!was_up)
		return;
	forget_vm_asks(agents);
	agents_raise_event(agents, EVENT_AGENT_DOWN);
}

static void start_vm(void *context)
{
	static const struct agent_process_ops ops = { on_vm_frame, on_vm_dead };
	struct agents *agents = context;
	_cleanup_(argv_free) struct argv argv = { 0 };
	int error;

	runtime_timer_fired(&agents->restart_timer);
	argv_addf(&argv, "%s/clusterd-agent-vm", agents->dir);
	argv_add_all(&argv, "--uri", agents->uri, "--key", agents->secret_key, NULL);
	agents->born_ms = agents->heard_ms = clock_ms();
	error = agent_process_spawn(agents->runtime, &argv, &ops, agents, &agents->vm);
	if (error) {
		log_error("agent kind=vm not-started reason=\"%s\"", strerror(-error));
		agents->vm = NULL;
		restart_later(agents);
	}
	check_in(agents, CHECK_MS);
}

static void ask_vm_agent(struct agents *agents, uint64_t id, uint32_t deadline_ms,
			 const Wire__AgentRequest *request)
{
	uint64_t now = clock_ms();
	int error = agents->up ? 0 : -EPIPE;

	if (!error)
		error = agent_process_send(agents->vm, FRAME_AGENT_REQUEST, id, &request->base);
	if (error)
		log_warning("agent kind=vm ask=%" PRIu64 " not-sent reason=\"%s\"", id,
			    strerror(-error));
	/* A passing error is retried; these two would repeat for ever. */
	if (error == -EMSGSIZE || error == -EBADMSG)
		queue_failure(agents, id, AGENT_VM,
			      "the request is too large for clusterd's vm agent: make the VM's "
			      "definition smaller");
	else
		reply_expect(agents, id, AGENT_VM,
			     error ? now : now + deadline_span_ms(deadline_ms) + AGENTS_OVERDUE_MS);
}

/* ---------------------------------------------------------------- one process for each ask */

static const char *agent_kind_name(enum agent_kind kind)
{
	return kind == AGENT_RING     ? "ring"
	       : kind == AGENT_PROBE  ? "probe"
	       : kind == AGENT_BACKUP ? "backup"
	       : kind == AGENT_PEER   ? "peer"
				      : "fence";
}

static void on_fence_frame(void *context, const struct frame_header *header,
			   const ProtobufCMessage *body)
{
	struct fence *fence = context;
	struct event event = { .kind = EVENT_AGENT_NEWS, .news = (const void *)body };

	if ((fence->kind == AGENT_BACKUP || fence->kind == AGENT_PEER) &&
	    header->type == FRAME_AGENT_NEWS &&
	    event.news->body_case == WIRE__AGENT_NEWS__BODY_PROGRESS)
		fence->agents->runtime->event(fence->agents->runtime->context, &event);
	if (header->type != FRAME_AGENT_REPLY || header->request != fence->ask)
		return;
	/* The probe would run until its socket closes; its hung children end with it. */
	if (fence->kind == AGENT_PROBE)
		agent_process_signal(fence->child, SIGKILL);
	take_marks_out(body);
	reply_deliver(fence->agents, fence->ask, (const void *)body);
}

static void on_fence_dead(void *context, const char *how)
{
	struct fence *fence = context;
	struct agents *agents = fence->agents;
	bool terminated = fence->terminated;
	const char *name = agent_kind_name(fence->kind);
	uint64_t ask = fence->ask;
	char text[300];

	if (idmap_get(&agents->owed, ask))
		log_warning("agent kind=%s ask=%" PRIu64 " no-answer reason=\"%s\"", name, ask,
			    how);
	snprintf(text, sizeof(text), "%.150s/clusterd-agent-%s %.80s and gave no answer",
		 agents->dir, name, how);
	agent_process_free(fence->child);
	idmap_remove(&agents->fences, ask);
	free(fence);
	if (terminated)
		reply_deliver(agents, ask, NULL);
	else
		answer_failed(agents, ask, text);
}

/*
 * An agent that hangs in the kernel outlives its deadline: a hung disk must not use up the
 * processes that fence calls need.
 */
static bool is_busy(const struct agents *agents, enum agent_kind kind)
{
	/* The next backup may begin while the agent of one that was cancelled ends. */
	size_t room = kind == AGENT_BACKUP ? BACKUPS_MAX : kind == AGENT_PEER ? PEERS_MAX : 1;

	for (size_t i = 0; kind != AGENT_FENCE && i < idmap_count(&agents->fences); i++) {
		const struct fence *fence = idmap_at(&agents->fences, i, NULL);

		if (fence->kind == kind &&
		    (fence->terminated || idmap_get(&agents->owed, fence->ask)) && --room == 0)
			return true;
	}
	return idmap_count(&agents->fences) >= AGENTS_FENCE_MAX;
}

static int start_fence(struct agents *agents, uint64_t id, enum agent_kind kind,
		       uint32_t deadline_ms, const Wire__AgentRequest *request)
{
	static const struct agent_process_ops ops = { on_fence_frame, on_fence_dead };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct fence *fence;
	int error;

	if (is_busy(agents, kind) || idmap_get(&agents->fences, id))
		return -EBUSY;
	argv_addf(&argv, "%s/clusterd-agent-%s", agents->dir, agent_kind_name(kind));
	if (kind == AGENT_PEER || kind == AGENT_BACKUP)
		argv_add_all(&argv, "--key", agents->secret_key, NULL);
	fence = mem_new(struct fence);
	*fence = (struct fence){
		.kind = kind, .agents = agents, .ask = id,
		.end_ms = clock_ms() + deadline_span_ms(deadline_ms),
	};
	error = agent_process_spawn(agents->runtime, &argv, &ops, fence, &fence->child);
	if (!error)
		error = agent_process_send(fence->child, FRAME_AGENT_REQUEST, id, &request->base);
	/* The agent has ended already: its exit reports how. */
	if (error == -EPIPE)
		error = 0;
	if (error) {
		agent_process_free(fence->child);
		free(fence);
		return error;
	}
	idmap_put(&agents->fences, id, fence);
	return 0;
}

static struct fence *find_standby(const struct agents *agents, const char *node)
{
	for (size_t i = 0; *node && i < idmap_count(&agents->fences); i++) {
		struct fence *fence = idmap_at(&agents->fences, i, NULL);

		if (!fence->terminated && strcmp(fence->stands_by_for, node) == 0)
			return fence;
	}
	return NULL;
}

/* One for a node until its deadline, so a link that flaps does not flood the device. */
static void start_standby(struct agents *agents, uint64_t id, uint32_t deadline_ms,
			  const Wire__AgentRequest *request)
{
	const char *node = request->fence->node_name;
	struct fence *fence;
	size_t n = 0;

	idmap_each (&agents->fences, i, fence)
		n += fence->kind == AGENT_FENCE;
	if (n >= STANDBYS_MAX || find_standby(agents, node) ||
	    start_fence(agents, id, AGENT_FENCE, deadline_ms, request) < 0)
		return;
	fence = idmap_get(&agents->fences, id);
	snprintf(fence->stands_by_for, sizeof(fence->stands_by_for), "%s", node);
	log_info("agent kind=fence stands-by node=%s", node);
}

static bool give_to_standby(struct agents *agents, uint64_t id, uint32_t deadline_ms,
			    const Wire__AgentRequest *request)
{
	struct fence *fence = request->body_case == WIRE__AGENT_REQUEST__BODY_FENCE &&
					      !request->fence->inquiry
				      ? find_standby(agents, request->fence->node_name)
				      : NULL;

	if (!fence || idmap_get(&agents->fences, id) ||
	    agent_process_send(fence->child, FRAME_AGENT_REQUEST, id, &request->base) < 0)
		return false;
	idmap_remove(&agents->fences, fence->ask);
	fence->ask = id;
	fence->end_ms = clock_ms() + deadline_ms;
	fence->stands_by_for[0] = '\0';
	idmap_put(&agents->fences, id, fence);
	return true;
}

static void ask_fence(struct agents *agents, uint64_t id, enum agent_kind kind,
		      uint32_t deadline_ms, const Wire__AgentRequest *request)
{
	int error = give_to_standby(agents, id, deadline_ms, request)
			    ? 0
			    : start_fence(agents, id, kind, deadline_ms, request);
	char text[300];

	if (!error) {
		reply_expect(agents, id, kind,
			     clock_ms() + deadline_span_ms(deadline_ms) + AGENTS_OVERDUE_MS);
		return;
	}
	log_warning("agent kind=%s ask=%" PRIu64 " not-started reason=\"%s\"",
		    agent_kind_name(kind), id, strerror(-error));
	snprintf(text, sizeof(text), "%.150s/clusterd-agent-%s could not be started: %s",
		 agents->dir, agent_kind_name(kind),
		 error == -EBUSY ? "too many agents are running" : strerror(-error));
	queue_failure(agents, id, kind, text);
}

/* ---------------------------------------------------------------- the clock */

/* First by asking it, so that it can end what it has started. */
static void end_fence(struct fence *fence, uint64_t now)
{
	agent_process_signal(fence->child, fence->terminated ? SIGKILL : SIGTERM);
	fence->terminated = true;
	fence->end_ms = now + TERM_MS;
}

static uint64_t check_fences(struct agents *agents, uint64_t now, uint64_t next)
{
	for (size_t i = 0; i < idmap_count(&agents->fences); i++) {
		struct fence *fence = idmap_at(&agents->fences, i, NULL);

		if (now >= fence->end_ms)
			end_fence(fence, now);
		if (fence->end_ms < next)
			next = fence->end_ms;
	}
	return next;
}

/* One at a time, because an answer may bring new asks. */
static struct owed *find_overdue(struct agents *agents, uint64_t now, uint64_t *next)
{
	for (size_t i = 0; i < idmap_count(&agents->owed); i++) {
		struct owed *owed = idmap_at(&agents->owed, i, NULL);

		if (owed->due_ms <= now)
			return owed;
		if (owed->due_ms < *next)
			*next = owed->due_ms;
	}
	return NULL;
}

static void check_vm(struct agents *agents, uint64_t now)
{
	if (!agents->vm)
		return;
	if (!agents->up && now - agents->born_ms >= HELLO_MS) {
		log_error("agent kind=vm pid=%d no-hello", (int)agent_process_pid(agents->vm));
		agent_process_signal(agents->vm, SIGKILL);
		agents->born_ms = now;
	}
	/* A reply is overdue, and the agent has been silent since. */
	if (agents->up && agents->overdue_ms && now - agents->heard_ms >= SILENT_MS) {
		log_error("agent kind=vm pid=%d silent_ms=%" PRIu64,
			  (int)agent_process_pid(agents->vm), now - agents->heard_ms);
		agent_process_signal(agents->vm, SIGKILL);
		agents->heard_ms = now;
	}
	if (agents->heard_ms > agents->overdue_ms)
		agents->overdue_ms = 0;
	/* A sign of life is overdue. It may be unread, so only the next look kills the agent. */
	if (agents->up && agents->sends_signs && !agents->overdue_ms &&
	    now - agents->heard_ms >= SILENT_MS - CHECK_MS)
		agents->overdue_ms = now;
}

static void agents_check_deadlines(void *context)
{
	struct agents *agents = context;
	uint64_t now = clock_ms(), next = now + CHECK_MS;
	struct owed *owed;

	runtime_timer_fired(&agents->check_timer);
	next = check_fences(agents, now, next);
	while ((owed = find_overdue(agents, now, &next))) {
		_cleanup_(freep) char *text = steal_ptr(owed->text);

		if (text) {
			answer_failed(agents, owed->id, text);
			continue;
		}
		if (owed->kind == AGENT_VM && agents->up) {
			log_warning("agent kind=vm ask=%" PRIu64 " no-answer", owed->id);
			agents->overdue_ms = now;
		}
		reply_deliver(agents, owed->id, NULL);
	}
	check_vm(agents, now);
	now = clock_ms();
	check_in(agents, next > now ? next - now : 0);
}

void agents_ask(struct agents *agents, uint64_t id, enum agent_kind kind, uint32_t deadline_ms,
		Wire__AgentRequest *request)
{
	if (kind == AGENT_VOLUME)
		volume_agents_order(agents->volumes, id, request);
	else if (request->body_case == WIRE__AGENT_REQUEST__BODY_FENCE &&
		 request->fence->action == WIRE__FENCE_CALL__ACTION__STAND_BY)
		start_standby(agents, id, deadline_ms, request);
	else if (idmap_count(&agents->owed) >= AGENTS_ASKS_MAX)
		reply_expect(agents, id, kind, 0);
	else if (kind == AGENT_VM)
		ask_vm_agent(agents, id, deadline_ms, request);
	else
		ask_fence(agents, id, kind, deadline_ms, request);
	wipe_request(request);
	/* From here, because nothing may be answered from within. */
	check_in(agents, 0);
}

void agents_refuse(struct agents *agents, uint64_t id, enum agent_kind kind, const char *text)
{
	queue_failure(agents, id, kind, text);
	check_in(agents, 0);
}

void agents_cancel(struct agents *agents, uint64_t id)
{
	struct fence *fence = idmap_get(&agents->fences, id);

	owed_free(idmap_remove(&agents->owed, id));
	if (!fence || fence->terminated)
		return;
	log_notice("agent kind=%s ask=%" PRIu64 " ended reason=\"no longer wanted\"",
		   agent_kind_name(fence->kind), id);
	end_fence(fence, clock_ms());
	check_in(agents, TERM_MS);
}

/* ---------------------------------------------------------------- life */

struct agents *agents_new(const struct runtime *runtime, const char *dir, const char *libvirt_uri,
			  const char *secret_key)
{
	struct agents *agents = mem_new(struct agents);

	agents->runtime = runtime;
	agents->dir = mem_strdup(dir);
	agents->uri = mem_strdup(libvirt_uri);
	agents->secret_key = mem_strdup(secret_key);
	agents->volumes = volume_agents_new(runtime, agents->dir);
	return agents;
}

void agents_start(struct agents *agents)
{
	if (!agents->started)
		runtime_timer_arm(agents->runtime, &agents->restart_timer, 0, start_vm, agents);
	agents->started = true;
}

static void free_fence(void *value)
{
	struct fence *fence = value;

	agent_process_free(fence->child);
	free(fence);
}

void agents_free(struct agents *agents)
{
	if (!agents)
		return;
	runtime_timer_stop(agents->runtime, &agents->check_timer);
	runtime_timer_stop(agents->runtime, &agents->restart_timer);
	agent_process_free(agents->vm);
	volume_agents_free(agents->volumes);
	idmap_free(&agents->fences, free_fence);
	idmap_free(&agents->owed, owed_free);
	free(agents->dir);
	free(agents->uri);
	free(agents->secret_key);
	free(agents);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/volume_agents.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/idmap.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "clusterd/log.h"
#include "messages/message.h"
#include "process/clock.h"

enum { RESTART_MIN_MS = 100, RESTART_MAX_MS = 5000, SETTLED_MS = 30000 };

struct volume_agent {
	struct volume_agents *agents;
	uint64_t volume;
	struct agent_process *child;		/* NULL: it is to be started again */
	uint64_t born_ms, restart_ms;
	struct runtime_timer restart_timer;
};

struct volume_agents {
	const struct runtime *runtime;
	const char *dir;
	struct idmap all;		/* by volume */
};

static void volume_agent_restart(void *context);

struct volume_agents *volume_agents_new(const struct runtime *runtime, const char *dir)
{
	struct volume_agents *agents = mem_new(struct volume_agents);

	agents->runtime = runtime;
	agents->dir = dir;
	return agents;
}

static void free_agent(void *value)
{
	struct volume_agent *agent = value;

	if (!agent)
		return;
	runtime_timer_stop(agent->agents->runtime, &agent->restart_timer);
	agent_process_free(agent->child);
	free(agent);
}

void volume_agents_free(struct volume_agents *agents)
{
	if (!agents)
		return;
	idmap_free(&agents->all, free_agent);
	free(agents);
}

/* ---------------------------------------------------------------- what it says */

static void volume_news_deliver(struct volume_agent *agent, const Wire__AgentNews *news)
{
	struct event event = { .kind = EVENT_AGENT_NEWS, .news = news };

	agent->agents->runtime->event(agent->agents->runtime->context, &event);
}

static void log_refusal(uint64_t volume, const char *text)
{
	_cleanup_(buf_free) struct buf words = { 0 };

	message_words(text, &words);
	log_error("agent kind=volume volume=%" PRIu64 " refused reason=\"%s\"", volume,
		  buf_str(&words));
}

static void on_volume_frame(void *context, const struct frame_header *header,
			    const ProtobufCMessage *body)
{
	struct volume_agent *agent = context;
	const Wire__AgentReply *reply = (const void *)body;
	const Wire__AgentNews *news = (const void *)body;

	if (header->type == FRAME_AGENT_REPLY && reply->code != WIRE__AGENT_REPLY__CODE__OK)
		log_refusal(agent->volume, reply->text);
	/* An agent reports on its own volume, and for nothing else. */
	if (header->type == FRAME_AGENT_NEWS && news->body_case == WIRE__AGENT_NEWS__BODY_VOLUME &&
	    news->volume->volume == agent->volume)
		volume_news_deliver(agent, news);
}

/* ---------------------------------------------------------------- its life */

static void restart_later(struct volume_agent *agent)
{
	bool settled = agent->born_ms && clock_ms() - agent->born_ms >= SETTLED_MS;

	agent->restart_ms = settled || !agent->restart_ms ? RESTART_MIN_MS : agent->restart_ms * 2;
	if (agent->restart_ms > RESTART_MAX_MS)
		agent->restart_ms = RESTART_MAX_MS;
	runtime_timer_arm(agent->agents->runtime, &agent->restart_timer, agent->restart_ms,
			  volume_agent_restart, agent);
}

static void on_volume_agent_exit(void *context, const char *how)
{
	struct volume_agent *agent = context;

	log_warning("agent kind=volume volume=%" PRIu64 " down reason=\"%s\"", agent->volume, how);
	agent_process_free(agent->child);
	agent->child = NULL;
	restart_later(agent);
}

static void volume_agent_start(struct volume_agent *agent)
{
	static const struct agent_process_ops ops = { on_volume_frame, on_volume_agent_exit };
	_cleanup_(argv_free) struct argv argv = { 0 };
	int error;

	argv_addf(&argv, "%s/clusterd-agent-volume", agent->agents->dir);
	agent->born_ms = clock_ms();
	error = agent_process_spawn(agent->agents->runtime, &argv, &ops, agent, &agent->child);
	if (!error)
		return;
	log_error("agent kind=volume volume=%" PRIu64 " not-started reason=\"%s\"", agent->volume,
		  strerror(-error));
	agent->child = NULL;
	restart_later(agent);
}

static void volume_agent_restart(void *context)
{
	struct volume_agent *agent = context;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__VolumeNews volume = WIRE__VOLUME_NEWS__INIT;

	runtime_timer_fired(&agent->restart_timer);
	volume_agent_start(agent);
	if (!agent->child)
		return;
	volume.volume = agent->volume;
	news.body_case = WIRE__AGENT_NEWS__BODY_VOLUME;
	news.volume = &volume;
	volume_news_deliver(agent, &news);
}

/* ---------------------------------------------------------------- orders */

static struct volume_agent *agent_of(struct volume_agents *agents, uint64_t volume)
{
	struct volume_agent *agent = idmap_get(&agents->all, volume);

	if (agent)
		return agent;
	agent = mem_new(struct volume_agent);
	agent->agents = agents;
	agent->volume = volume;
	idmap_put(&agents->all, volume, agent);
	volume_agent_start(agent);
	return agent;
}

void volume_agents_order(struct volume_agents *agents, uint64_t id,
			 const Wire__AgentRequest *request)
{
	const Wire__Volume *volume = request->volume->volume;
	struct volume_agent *agent;
	int error;

	if (!volume->driver[0]) {
		free_agent(idmap_remove(&agents->all, volume->id));
		return;
	}
	agent = agent_of(agents, volume->id);
	/* Once it is back it says that it knows none. */
	error = agent->child
			? agent_process_send(agent->child, FRAME_AGENT_REQUEST, id, &request->base)
			: 0;
	if (error)
		log_warning("agent kind=volume volume=%" PRIu64 " not-sent reason=\"%s\"",
			    volume->id, strerror(-error));
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/token_watcher.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/agent_process.h"
#include "clusterd/log.h"
#include "process/clock.h"

/* The pause doubles with each early death: one that cannot start must not fill the log. */
enum { RESTART_MIN_MS = 1000, RESTART_MAX_MS = 64000 };

struct token_watcher {
	const struct runtime *runtime;
	struct argv argv;
	struct agent_process *child;
	struct runtime_timer timer;
	uint32_t restart_ms;
	uint64_t started_ms;
};

static void start_watcher(void *context);

static void on_watcher_frame(void *context, const struct frame_header *header,
			     const ProtobufCMessage *body)
{
	const struct token_watcher *watcher = context;
	struct event event = { .kind = EVENT_AGENT_NEWS, .news = (const void *)body };

	if (header->type == FRAME_AGENT_NEWS &&
	    event.news->body_case == WIRE__AGENT_NEWS__BODY_SILENT)
		watcher->runtime->event(watcher->runtime->context, &event);
}

static void on_watcher_dead(void *context, const char *how)
{
	struct token_watcher *watcher = context;

	log_warning("agent kind=ring down reason=\"%s\"", how);
	agent_process_free(steal_ptr(watcher->child));
	if (clock_ms() >= watcher->started_ms + RESTART_MAX_MS)
		watcher->restart_ms = RESTART_MIN_MS;
	runtime_timer_arm(watcher->runtime, &watcher->timer, watcher->restart_ms, start_watcher,
			  watcher);
	if (watcher->restart_ms < RESTART_MAX_MS)
		watcher->restart_ms *= 2;
}

static void start_watcher(void *context)
{
	static const struct agent_process_ops ops = { on_watcher_frame, on_watcher_dead };
	struct token_watcher *watcher = context;
	int r;

	runtime_timer_fired(&watcher->timer);
	watcher->started_ms = clock_ms();
	r = agent_process_spawn(watcher->runtime, &watcher->argv, &ops, watcher, &watcher->child);
	if (r < 0)
		on_watcher_dead(watcher, strerror(-r));
}

struct token_watcher *token_watcher_new(const struct runtime *runtime, const char *dir)
{
	struct token_watcher *watcher = mem_new(struct token_watcher);

	watcher->runtime = runtime;
	watcher->restart_ms = RESTART_MIN_MS;
	argv_addf(&watcher->argv, "%s/clusterd-agent-ring", dir);
	argv_add(&watcher->argv, "--watch");
	runtime_timer_arm(runtime, &watcher->timer, 0, start_watcher, watcher);
	return watcher;
}

void token_watcher_free(struct token_watcher *watcher)
{
	if (!watcher)
		return;
	runtime_timer_stop(watcher->runtime, &watcher->timer);
	agent_process_free(watcher->child);
	argv_free(&watcher->argv);
	free(watcher);
}

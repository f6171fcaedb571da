/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/selffence_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "clusterd/log.h"
#include "base/mem.h"
#include "conf/state_file.h"
#include "wire/message.h"

enum { LOOK_MS = 500, PATH_SIZE = 300 };

struct selffence {
	const struct runtime *runtime;
	const char *run_dir;
	struct runtime_timer timer;
	Wire__BeatsState *state;	/* as last passed to the core */
};

static void poll_selffence_state(void *context)
{
	struct selffence *selffence = context;
	struct event event = { .kind = EVENT_AGENT_NEWS };
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__BeatsState *state = state_file_read(selffence->run_dir, NOTE_BEATS_STATE,
						  &wire__beats_state__descriptor);

	runtime_timer_fired(&selffence->timer);
	runtime_timer_arm(selffence->runtime, &selffence->timer, LOOK_MS, poll_selffence_state,
			  selffence);
	if (!state)
		return;
	/* The deadline changes twice a second, and clusterd does not read it. */
	state->deadline_ms = 0;
	if (selffence->state && wire_equal(&state->base, &selffence->state->base)) {
		wire_free(state);
		return;
	}
	wire_free(selffence->state);
	selffence->state = state;
	news.body_case = WIRE__AGENT_NEWS__BODY_BEATS;
	news.beats = state;
	event.news = &news;
	selffence->runtime->event(selffence->runtime->context, &event);
}

struct selffence *selffence_files_new(const struct runtime *runtime, const char *run_dir)
{
	struct selffence *selffence = mem_new(struct selffence);

	selffence->runtime = runtime;
	selffence->run_dir = run_dir;
	return selffence;
}

void selffence_files_free(struct selffence *selffence)
{
	if (!selffence)
		return;
	runtime_timer_stop(selffence->runtime, &selffence->timer);
	wire_free(selffence->state);
	free(selffence);
}

int selffence_files_tell(struct selffence *selffence, const Wire__BeatsOrder *order)
{
	char path[PATH_SIZE];
	int error;

	if (order->on && !selffence->timer.handle)
		runtime_timer_arm(selffence->runtime, &selffence->timer, LOOK_MS,
				  poll_selffence_state, selffence);
	snprintf(path, sizeof(path), "%s/" NOTE_LEASE_OVER, selffence->run_dir);
	/* An agent that lost a lease may have been stopped since; this node has none any more. */
	if (!order->session)
		unlink(path);
	error = state_file_write(selffence->run_dir, NOTE_BEATS_ORDER, &order->base);
	snprintf(path, sizeof(path), "%s/" NOTE_BEATS_ORDER, selffence->run_dir);
	/* Where nothing is to be held, and nothing was, nothing waits for the file. */
	if (!error || order->on || order->session || access(path, F_OK) == 0)
		return error;
	log_warning("beats reason=\"%s cannot be written: %s\"", path, strerror(-error));
	return 0;
}

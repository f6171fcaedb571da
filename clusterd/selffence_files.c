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

struct beating {
	const struct runtime *shell;
	const char *run_dir;
	struct runtime_timer timer;
	Wire__BeatsState *state;	/* as last passed to the core */
};

static void poll_selffence_state(void *context)
{
	struct beating *beating = context;
	struct event event = { .kind = EVENT_AGENT_NEWS };
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__BeatsState *state =
		state_file_read(beating->run_dir, NOTE_BEATS_STATE, &wire__beats_state__descriptor);

	runtime_timer_fired(&beating->timer);
	runtime_timer_arm(beating->shell, &beating->timer, LOOK_MS, poll_selffence_state, beating);
	if (!state)
		return;
	/* The deadline changes twice a second, and clusterd does not read it. */
	state->deadline_ms = 0;
	if (beating->state && wire_equal(&state->base, &beating->state->base)) {
		wire_free(state);
		return;
	}
	wire_free(beating->state);
	beating->state = state;
	news.body_case = WIRE__AGENT_NEWS__BODY_BEATS;
	news.beats = state;
	event.news = &news;
	beating->shell->event(beating->shell->context, &event);
}

struct beating *selffence_files_new(const struct runtime *shell, const char *run_dir)
{
	struct beating *beating = mem_new(struct beating);

	beating->shell = shell;
	beating->run_dir = run_dir;
	return beating;
}

void selffence_files_free(struct beating *beating)
{
	if (!beating)
		return;
	runtime_timer_stop(beating->shell, &beating->timer);
	wire_free(beating->state);
	free(beating);
}

int selffence_files_tell(struct beating *beating, const Wire__BeatsOrder *order)
{
	char path[PATH_SIZE];
	int error;

	if (order->on && !beating->timer.handle)
		runtime_timer_arm(beating->shell, &beating->timer, LOOK_MS, poll_selffence_state,
				  beating);
	snprintf(path, sizeof(path), "%s/" NOTE_LEASE_OVER, beating->run_dir);
	/* An agent that lost a lease may have been stopped since; this node has none any more. */
	if (!order->session)
		unlink(path);
	error = state_file_write(beating->run_dir, NOTE_BEATS_ORDER, &order->base);
	snprintf(path, sizeof(path), "%s/" NOTE_BEATS_ORDER, beating->run_dir);
	/* Where nothing is to be held, and nothing was, nothing waits for the file. */
	if (!error || order->on || order->session || access(path, F_OK) == 0)
		return error;
	log_warning("beats reason=\"%s cannot be written: %s\"", path, strerror(-error));
	return 0;
}

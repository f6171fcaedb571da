/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-agent-notify SOCKET: tells people of problems and failovers (README.md). The daemon of
 * each node runs it while there is a channel or an acknowledged warning.
 */
#include <signal.h>

#include "agents/notify/decide.h"
#include "agents/notify/lane.h"
#include "agents/notify/lapse.h"
#include "agents/notify/quorum.h"
#include "api/json_field.h"
#include "process/clock.h"

enum { LANES = 16 /* OUTSIDE_CHANNELS_MAX */ };

struct notifier {
	struct daemon_link link;
	struct lane lanes[LANES];
	struct decide_memory memory;
	struct quorum_memory quorum;
	json_t *last_of_quorum;
	json_t *incidents; /* a long list, so it is read only when the log has grown */
	json_int_t incidents_index;
	json_t *missing; /* of lapse_find() */
};

/* Returns whether the outbox has a new notice. */
static bool commit_news(struct notifier *notifier, const json_t *outbox)
{
	json_auto_t *problems = daemon_read(&notifier->link, "problems");
	json_t *notice;

	if (!notifier->incidents || notifier->incidents_index != field_number(outbox, "index")) {
		json_decref(notifier->incidents);
		notifier->incidents = daemon_read(&notifier->link, "incidents");
		notifier->incidents_index = field_number(outbox, "index");
	}
	/* A missing answer must not look like the end of all problems. */
	if (!problems || !notifier->incidents)
		return false;
	notice = decide_notice(&notifier->memory, &(struct decide_input){
		outbox, problems, notifier->incidents, clock_ms(), clock_wall_ms() });
	return notice && daemon_commit(&notifier->link, "notice", notice);
}

static void end_acknowledgements(struct notifier *notifier)
{
	json_auto_t *known = daemon_read(&notifier->link, "acknowledged");
	json_t *ids = json_object_get(known, "ids"), *id;
	json_auto_t *problems = NULL, *lapsed = NULL;
	size_t i;

	if (field_true(known, "leads") && json_array_size(ids))
		problems = daemon_read(&notifier->link, "problems");
	if (problems)
		lapsed = lapse_find(notifier->missing, ids, problems, clock_ms());
	else
		json_object_clear(notifier->missing);
	json_array_foreach(lapsed, i, id)
		daemon_commit(&notifier->link, "acknowledgement_set",
			      json_pack("{s:s,s:O}", "what", "lapse", "problem", id));
}

/* Removes the channel with that name (NULL: any) from the list, and returns it; or NULL. */
static json_t *take_channel(json_t *channels, const char *name)
{
	json_t *channel;
	size_t i;

	json_array_foreach(channels, i, channel)
		if (!name || field_is(channel, "name", name)) {
			json_incref(channel);
			json_array_remove(channels, i);
			return channel;
		}
	return NULL;
}

static void step_lanes(struct notifier *notifier, const json_t *outbox, json_t *channels)
{
	struct lane_look look = { &notifier->link, outbox, NULL, clock_ms(),
				  (json_int_t)clock_wall_ms() };
	json_t *news = quorum_message(&notifier->quorum, outbox, look.now_ms, look.wall_ms);
	json_t *channel_of[LANES];

	if (news) {
		json_decref(notifier->last_of_quorum);
		notifier->last_of_quorum = news;
	}
	look.no_quorum = notifier->quorum.told ? notifier->last_of_quorum : NULL;
	for (int i = 0; i < LANES; i++) {
		struct lane *lane = &notifier->lanes[i];

		channel_of[i] = take_channel(channels, field_text(lane->channel, "name"));
		if (!channel_of[i])
			lane_close(lane);
	}
	/* The channels that are left are new, and get the free lanes. */
	for (int i = 0; i < LANES; i++) {
		json_auto_t *channel = channel_of[i] ?: take_channel(channels, NULL);

		if (channel && news)
			lane_post(&notifier->lanes[i], news);
		if (channel)
			lane_step(&notifier->lanes[i], channel, &look);
	}
}

int main(int argc, char **argv)
{
	static struct notifier notifier;
	sigset_t child;

	if (argc != 2 || argv[1][0] == '-') {
		fputs("usage: clusterd-agent-notify SOCKET; clusterd starts it\n", stderr);
		return 2;
	}
	notifier.link.socket = argv[1];
	notifier.missing = json_object();
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_SETMASK, &child, NULL);
	for (;;) {
		json_auto_t *channels = daemon_read(&notifier.link, "channels");
		json_auto_t *outbox = daemon_read(&notifier.link, "outbox");

		end_acknowledgements(&notifier);
		if (outbox && channels)
			step_lanes(&notifier, outbox, channels);
		if (!field_true(outbox, "open") || !field_true(outbox, "leads") ||
		    !commit_news(&notifier, outbox))
			sigtimedwait(&child, NULL, &(struct timespec){ .tv_sec = 1 });
	}
}

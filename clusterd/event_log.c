/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/event_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <systemd/sd-daemon.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/log.h"
#include "messages/message.h"

enum { EVENTS_AT_ONCE = 64, WHY_SIZE = 200 };

struct event_log {
	uint64_t last_event;
	bool open, told;
	bool waits;			/* and has not said why */
	uint64_t epoch;
	uint32_t leader;
	char why_not[WHY_SIZE];
};

/* ---------------------------------------------------------------- events */

static const Wire__Event *event_at(const struct state *state, size_t position)
{
	return state_at(state, WIRE__TABLE__TABLE_EVENT, position);
}

static void tell_event(const Wire__Event *event)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	int level = event->severity == WIRE__EVENT__SEVERITY__ERROR ? LOG_ERR
		    : event->severity == WIRE__EVENT__SEVERITY__WARNING ? LOG_WARNING
									: LOG_INFO;

	message_words(event->text, &text);
	log_line(level, __func__, __FILE__, __LINE__,
		 "event id=%" PRIu64 " subject=\"%s\" op=%" PRIu64 " text=\"%s\"", event->id,
		 event->subject, event->op, buf_str(&text));
}

/* A snapshot brings many old ones at once; the last of them will do. */
static bool tell_events(struct event_log *event_log, const struct state *state)
{
	size_t count = state_count(state, WIRE__TABLE__TABLE_EVENT);
	size_t at = state_lower(state, WIRE__TABLE__TABLE_EVENT, event_log->last_event + 1);

	if (at >= count)
		return false;
	if (count - at > EVENTS_AT_ONCE) {
		log_info("events skipped=%zu", count - at - EVENTS_AT_ONCE);
		at = count - EVENTS_AT_ONCE;
	}
	for (; at < count; at++)
		tell_event(event_at(state, at));
	event_log->last_event = event_at(state, count - 1)->id;
	return true;
}

/* ---------------------------------------------------------------- standing */

static void tell_open(struct event_log *event_log, const struct core_standing *standing,
		      const struct state *state)
{
	const Wire__Node *leader = standing->leader ? state_node(state, standing->leader) : NULL;
	const char *name = leader ? leader->name : "";

	log_notice("epoch=%" PRIu64 " open leader=%u(%s) index=%" PRIu64, standing->epoch,
		   standing->leader, name, standing->index);
	sd_notifyf(0, "STATUS=Epoch %" PRIu64 " is open, leader %s", standing->epoch, name);
}

static void tell_closed(struct event_log *event_log, bool was_open)
{
	if (was_open)
		log_warning("epoch=%" PRIu64 " closed reason=\"%s\"", event_log->epoch,
			    event_log->why_not);
	else
		log_debug("waiting reason=\"%s\"", event_log->why_not);
	event_log->waits = true;
	sd_notifyf(0, "STATUS=%s", event_log->why_not);
}

bool event_log_is_waiting(const struct event_log *event_log)
{
	return event_log->waits && !event_log->open;
}

void event_log_waiting(struct event_log *event_log)
{
	if (event_log_is_waiting(event_log))
		log_info("waiting reason=\"%s\"", event_log->why_not);
	event_log->waits = false;
}

static const char *event_words(const char *text, struct buf *words)
{
	message_words(text ? text : "", words);
	return buf_str(words);
}

static void tell_standing(struct event_log *event_log, const struct core_standing *standing,
			  const struct state *state)
{
	_cleanup_(buf_free) struct buf words = { 0 };
	const char *why = event_words(standing->why_not, &words);
	bool opened = standing->open && (!event_log->open || standing->epoch != event_log->epoch ||
					 standing->leader != event_log->leader);
	bool was_open = event_log->open;
	bool closed = !standing->open && (was_open || !event_log->told ||
					  strncmp(why, event_log->why_not, WHY_SIZE - 1) != 0);

	event_log->open = standing->open;
	event_log->leader = standing->leader;
	snprintf(event_log->why_not, sizeof(event_log->why_not), "%s", why);
	if (closed)
		tell_closed(event_log, was_open);
	event_log->epoch = standing->epoch;
	if (opened)
		tell_open(event_log, standing, state);
	event_log->told = true;
}

/* ---------------------------------------------------------------- life */

struct event_log *event_log_new(const struct core *core)
{
	struct event_log *event_log = mem_new(struct event_log);
	const struct state *state = core_state(core);
	size_t count = state_count(state, WIRE__TABLE__TABLE_EVENT);

	if (count > 0)
		event_log->last_event = event_at(state, count - 1)->id;
	return event_log;
}

void event_log_free(struct event_log *event_log)
{
	free(event_log);
}

bool event_log_step(struct event_log *event_log, const struct core *core)
{
	struct core_standing standing;

	core_standing(core, &standing);
	tell_standing(event_log, &standing, core_state(core));
	return tell_events(event_log, core_state(core));
}

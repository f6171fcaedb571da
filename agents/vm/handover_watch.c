/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The source of a live move, watched from the moment at which the move stopped it. A guest that
 * stood still to its end has handed over, whatever ended it: libvirt, which says so 200 ms later,
 * or something that the move has nothing to do with, which would cost it its memory otherwise.
 * Where libvirtd itself went away in that moment, its log and status file replace the missing
 * event. Where the agent did, they do so by way of its note.
 */
#include <stdlib.h>
#include <sys/resource.h>

#include "agents/vm/vm.h"
#include "base/mem.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/departure.h"
#include "migrate/libvirt/source_stopped.h"

/* For our event loop to deliver pending events; libvirt's own comes after 200 ms. */
enum { TAKE_MS = 100 };

struct watch {
	struct agent *agent;
	struct guest *guest; /* is there as long as the agent */
	virConnectPtr events; /* the connection that events come from */
	struct vm_move move; /* as it was when it began */
};

static bool goes_on_locked(const struct watch *w)
{
	return guest_events_show_standstill(w->agent, w->guest) &&
	       w->guest->move.suspended_ms == w->move.suspended_ms;
}

static bool goes_on(void *context)
{
	struct watch *w = context;
	bool on;

	pthread_mutex_lock(&w->agent->lock);
	on = goes_on_locked(w);
	pthread_mutex_unlock(&w->agent->lock);
	return on;
}

/*
 * If libvirt has let it go on just before its end, the event is on its way: libvirtd sends pending
 * events before it answers on the same connection, the second time at the latest.
 */
static bool hear_out(virConnectPtr events)
{
	unsigned long version;

	for (int i = 0; i < 2; i++) {
		if (virConnectGetLibVersion(events, &version) < 0)
			return false;
	}
	return connection_loop_wait(TAKE_MS) == 0;
}

static void end_watch(struct watch *w)
{
	virConnectClose(w->events);
	free(w);
}

static void *handover_watch_thread(void *context)
{
	struct watch *w = context;
	bool stood;

	/* For this thread alone, which does next to nothing, but has to do it in time. */
	setpriority(PRIO_PROCESS, 0, -20);
	stood = source_stopped_to_end(w->move.pid, &w->move.vcpus, goes_on, w);
	stood = stood && hear_out(w->events);
	pthread_mutex_lock(&w->agent->lock);
	if (stood && goes_on_locked(w))
		w->guest->handed_over = true;
	pthread_mutex_unlock(&w->agent->lock);
	end_watch(w);
	return NULL;
}

void guest_watch_standstill(struct agent *agent, struct guest *guest, virConnectPtr events)
{
	struct watch *w = mem_new(struct watch);
	pthread_t thread;

	w->agent = agent;
	w->guest = guest;
	w->events = events;
	virConnectRef(events);
	pthread_mutex_lock(&agent->lock);
	w->move = guest->move;
	pthread_mutex_unlock(&agent->lock);
	/* Without the thread the hand-over waits for libvirt's event. */
	if (pthread_create(&thread, NULL, handover_watch_thread, w) == 0)
		pthread_detach(thread);
	else
		end_watch(w);
}

/* ---------------------------------------------------------------- missed events */

/* Empty: every event was received, or there was no move since it was seen to run. */
static struct final_status copy_unheard(const struct agent *agent, const struct guest *guest)
{
	const struct final_status *word = &guest->last_word;
	bool heard = agent->connected && !agent->lost && agent->life == guest->move.life;

	if (heard || guest->move.resumed || !word->log)
		return (struct final_status){ 0 };
	return (struct final_status){ .log = mem_strdup(word->log),
				      .record = mem_strdup(word->record),
				      .pid = word->pid,
				      .from = word->from };
}

bool guest_read_last_word(struct agent *agent, struct guest *guest)
{
	_cleanup_(final_status_forget) struct final_status mark = { 0 };
	bool migrated, handed_over, is_inherited;

	pthread_mutex_lock(&agent->lock);
	mark = copy_unheard(agent, guest);
	/* The last agent may have begun a move of the first life that this one knows of. */
	is_inherited = !guest->move.number && !atomic_load(&guest->was_absent);
	pthread_mutex_unlock(&agent->lock);
	migrated = is_inherited ? departure_is_confirmed(guest->uuid)
				: mark.log && final_status_is_migrated(&mark);
	pthread_mutex_lock(&agent->lock);
	guest->handed_over |= migrated && (is_inherited || guest->last_word.log);
	handed_over = guest->handed_over;
	pthread_mutex_unlock(&agent->lock);
	return handed_over;
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The domains that the agent knows: looks at one, and reports its true state. */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "agents/vm/device/tpm_keeper.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "migrate/libvirt/block_inactive.h"
#include "migrate/libvirt/copy_sockets.h"
#include "migrate/libvirt/departure.h"
#include "migrate/libvirt/network_disk.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	STOPPED_TRIES = 60, /* of 5 ms: the event with the reason is on its way */
	MAKING_LOOK_MS = 1000, /* for a look of another thread to end */
	PANIC_AGAIN_MS = 60000, /* a guest that panics at each boot must not fill the log */
};

/* ---------------------------------------------------------------- the table */

static struct guest *find_locked(struct agent *agent, const char *uuid)
{
	for (size_t i = 0; i < agent->guests_n; i++) {
		if (strcasecmp(agent->guests[i]->uuid, uuid) == 0)
			return agent->guests[i];
	}
	return NULL;
}

struct guest *guest_find(struct agent *agent, const char *uuid)
{
	struct guest *guest;

	pthread_mutex_lock(&agent->lock);
	guest = find_locked(agent, uuid);
	pthread_mutex_unlock(&agent->lock);
	return guest;
}

static struct guest *new_guest(const char *uuid)
{
	struct guest *guest = mem_new(struct guest);
	pthread_condattr_t clock;

	snprintf(guest->uuid, sizeof(guest->uuid), "%s", uuid);
	pthread_mutex_init(&guest->order, NULL);
	pthread_mutex_init(&guest->upkeep.talk, NULL);
	pthread_condattr_init(&clock);
	pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
	pthread_cond_init(&guest->changed, &clock);
	pthread_condattr_destroy(&clock);
	guest->stopped = guest->shutdown = -1;
	guest->present_id = guest->arrived_id = guest->ran_id = guest->torn_id = -1;
	guest->state = DOMAIN_STATE_UNKNOWN;
	guest->last = (struct domain_state){ .state = DOMAIN_STATE_UNKNOWN,
					     .reason = "",
					     .libvirt_id = -1 };
	return guest;
}

static bool uuid_ok(const char *uuid)
{
	static const char form[] = "00000000-0000-0000-0000-000000000000";
	size_t n = 0;

	static_assert(sizeof(form) == DOMAIN_UUID_SIZE, "a uuid");
	while (form[n] && (form[n] == '0' ? isxdigit((unsigned char)uuid[n]) : uuid[n] == '-'))
		n++;
	return !form[n] && !uuid[n];
}

/* The name of a domain that others made from a guest of ours may be too long for a report. */
static char *fit_name(const char *name)
{
	char *fit = mem_strndup(name, wire_text_fit(name, WIRE_NAME_MAX));

	wire_text_line(fit);
	return fit;
}

struct guest *guest_of(struct agent *agent, const Wire__DomainRef *ref)
{
	struct guest *guest;

	if (!uuid_ok(ref->uuid))
		return NULL;
	pthread_mutex_lock(&agent->lock);
	guest = find_locked(agent, ref->uuid);
	if (!guest && agent->guests_n == VM_DOMAINS_MAX) {
		fprintf(stderr, "agent kind=vm ended reason=\"it has seen %d guests\"\n",
			VM_DOMAINS_MAX);
		_exit(1);
	}
	if (!guest)
		guest = agent->guests[agent->guests_n++] = new_guest(ref->uuid);
	guest->vm = ref->vm;
	guest->generation = ref->generation;
	free(guest->name);
	guest->name = fit_name(ref->name);
	pthread_mutex_unlock(&agent->lock);
	return guest;
}

/* ---------------------------------------------------------------- looking */

int guest_lock(struct guest *guest, uint64_t timeout_ms)
{
	struct timespec until = clock_deadline(timeout_ms);

	return pthread_mutex_clocklock(&guest->order, CLOCK_MONOTONIC, &until) == 0 ? 0 : -EBUSY;
}

void guest_unlock(struct guest *guest)
{
	pthread_mutex_unlock(&guest->order);
}

/* The evidence about its end: libvirt's last event, and our own action. */
struct ending {
	int stopped, shutdown;
	bool ordered, handed_over, copy_lost;
};

static struct ending read_ending(struct agent *agent, struct guest *guest)
{
	struct ending ending;

	pthread_mutex_lock(&agent->lock);
	ending = (struct ending){ guest->stopped, guest->shutdown, guest->ending,
				  guest->handed_over };
	pthread_mutex_unlock(&agent->lock);
	return ending;
}

static bool is_explained(const struct ending *ending)
{
	return ending->stopped >= 0 || ending->ordered || ending->handed_over;
}

/*
 * libvirt says MIGRATED of a source only when it confirms a move that the destination has finished.
 * It ends it then without having let it run.
 */
static Wire__VmReport__Cause judge_cause(const struct ending *ending)
{
	if (ending->handed_over || ending->stopped == VIR_DOMAIN_EVENT_STOPPED_MIGRATED)
		return WIRE__VM_REPORT__CAUSE__HANDED_OVER;
	if (ending->ordered)
		return WIRE__VM_REPORT__CAUSE__KILLED;
	/* A migration that breaks by it may be the first to end the domain, as a failure. */
	if (ending->shutdown == VIR_DOMAIN_EVENT_SHUTDOWN_GUEST)
		return WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN;
	if (ending->copy_lost)
		return WIRE__VM_REPORT__CAUSE__INCOMING_LOST;
	switch (ending->stopped) {
	case VIR_DOMAIN_EVENT_STOPPED_SHUTDOWN:
		/* libvirt says the same of a QEMU that has ended by a signal. */
		return ending->shutdown == VIR_DOMAIN_EVENT_SHUTDOWN_HOST
			       ? WIRE__VM_REPORT__CAUSE__OUTSIDE
			       : WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN;
	case VIR_DOMAIN_EVENT_STOPPED_DESTROYED:
		return WIRE__VM_REPORT__CAUSE__OUTSIDE;
	case VIR_DOMAIN_EVENT_STOPPED_CRASHED:
	case VIR_DOMAIN_EVENT_STOPPED_FAILED:
		return WIRE__VM_REPORT__CAUSE__CRASHED;
	case VIR_DOMAIN_EVENT_STOPPED_SAVED:
		return WIRE__VM_REPORT__CAUSE__KILLED;
	default:
		return WIRE__VM_REPORT__CAUSE__UNKNOWN;
	}
}

/* It is gone. The event that says why may be some milliseconds behind. */
static void note_absent(struct agent *agent, struct guest *guest)
{
	bool fresh = guest->present_id >= 0;
	struct ending ending;

	if (fresh || !atomic_load(&guest->was_absent))
		guest_read_last_word(agent, guest);
	atomic_store(&guest->was_absent, true);
	ending = read_ending(agent, guest);

	for (int i = 0; i < STOPPED_TRIES && fresh && !is_explained(&ending); i++) {
		clock_sleep(5);
		ending = read_ending(agent, guest);
	}
	if (atomic_exchange(&guest->has_fault, false))
		vm_facts_queue(agent, false);
	/* Another node may start it as soon as its end is reported. */
	if (!ending.handed_over)
		tpm_keeper_settle(guest->uuid);
	if (fresh)
		guest->copy_lost = guest->last.state == DOMAIN_STATE_INCOMING;
	ending.copy_lost = guest->copy_lost;
	guest->cause = judge_cause(&ending);
	if (fresh && guest->cause == WIRE__VM_REPORT__CAUSE__HANDED_OVER)
		departure_confirm(guest->uuid);
	guest->present_id = guest->arrived_id = guest->ran_id = guest->torn_id = -1;
	atomic_store(&guest->unresponsive_id, 0);
	guest->live_told = false;
}

/* The guest runs, so it is not at the end of a move, whatever the last one came to. */
static void note_ran(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	guest->has_run |= !guest->jobs;
	if (!guest->move.active)
		final_status_forget(&guest->last_word);
	pthread_mutex_unlock(&agent->lock);
}

static void note_postcopy(struct agent *agent, struct guest *guest,
			  const struct domain_state *observed)
{
	pid_t pid;

	pthread_mutex_lock(&agent->lock);
	guest->handed_over |= observed->state == DOMAIN_STATE_PAUSED;
	pthread_mutex_unlock(&agent->lock);
	if (observed->state == DOMAIN_STATE_RUNNING && qemu_process_find(guest->uuid, &pid) == 0)
		copy_sockets_limit_accepted(pid, COPY_SOCKETS_POSTCOPY_MS);
}

static bool may_arrive_by_postcopy(const struct domain_state *observed)
{
	return observed->state == DOMAIN_STATE_INCOMING ||
	       (observed->state == DOMAIN_STATE_RUNNING && domain_state_is_postcopy(observed));
}

/* libvirt has reset the guest by itself (on_crash), so its state shows nothing of the crash. */
static void note_restart(struct guest *guest)
{
	uint64_t now_ms = clock_ms();

	if (!atomic_exchange(&guest->has_panicked, false) ||
	    (guest->panic_told_ms && now_ms < guest->panic_told_ms + PANIC_AGAIN_MS))
		return;
	guest->panic_told_ms = now_ms;
	guest->cause = WIRE__VM_REPORT__CAUSE__CRASHED;
	guest->told = false;
}

static void note_present(struct agent *agent, struct guest *guest,
			 const struct domain_state *observed)
{
	if (observed->libvirt_id != guest->present_id) {
		/* A new life: the end of the last one is no evidence about it. */
		pthread_mutex_lock(&agent->lock);
		guest->stopped = guest->shutdown = -1;
		guest->ending = guest->handed_over = false;
		guest->look_live = true;
		final_status_forget(&guest->last_word);
		pthread_mutex_unlock(&agent->lock);
		departure_seen(guest->uuid, observed->libvirt_id);
		guest->present_id = observed->libvirt_id;
		guest->live_told = false;
		guest->copy_lost = guest->stream_attended = guest->arrival_noted = false;
	}
	if (!guest->stream_attended && may_arrive_by_postcopy(observed))
		guest->stream_attended = postcopy_stream_attend(guest->uuid);
	if (domain_state_is_postcopy(observed))
		note_postcopy(agent, guest, observed);
	if (observed->state == DOMAIN_STATE_INCOMING) {
		guest->arrived_id = observed->libvirt_id;
	} else if (observed->state == DOMAIN_STATE_RUNNING) {
		guest->arrived_id = guest->torn_id = -1;
		guest->ran_id = observed->libvirt_id;
		note_ran(agent, guest);
	}
	guest->cause = WIRE__VM_REPORT__CAUSE__UNKNOWN;
	if (observed->follows_crash)
		note_restart(guest);
}

bool guest_is_being_made(struct agent *agent, struct guest *guest)
{
	bool made;

	pthread_mutex_lock(&agent->lock);
	made = guest->making > 0;
	pthread_mutex_unlock(&agent->lock);
	return made;
}

static void take_domain_state(struct agent *agent, struct guest *guest,
			      struct libvirt_connection *link, struct domain_state *ret)
{
	struct domain_state_hint hint = { .arrived_id = guest->arrived_id,
					  .unresponsive_id = atomic_load(&guest->unresponsive_id) };
	char why[VM_WHY_SIZE];
	virConnectPtr conn = NULL;

	pthread_mutex_lock(&agent->lock);
	hint.job = guest->jobs > 0 || guest->making > 0;
	pthread_mutex_unlock(&agent->lock);
	if (agent_connect(agent, link, &conn, why) < 0)
		conn = NULL;
	domain_state_take(conn, why, guest->uuid, &hint, ret);
}

static bool same_domain_state(const struct domain_state *a, const struct domain_state *b)
{
	return a->state == b->state && a->job == b->job && strcmp(a->reason, b->reason) == 0 &&
	       strcmp(a->text, b->text) == 0;
}

/* It may be there in the next moment. */
static struct domain_state being_made(void)
{
	return (struct domain_state){ .state = DOMAIN_STATE_UNKNOWN,
				      .reason = "",
				      .libvirt_id = -1,
				      .text = "libvirt is about to create the domain" };
}

static struct domain_state not_there(void)
{
	return (struct domain_state){ .state = DOMAIN_STATE_ABSENT,
				      .reason = "",
				      .libvirt_id = -1 };
}

/*
 * libvirt takes a moment to notice that a process has ended, or seconds if that has much memory to
 * free, and reports it until then as it was. After a hand-over that would be a second copy.
 */
static bool is_only_remembered(struct agent *agent, struct guest *guest,
			       const struct domain_state *observed)
{
	pid_t pid;

	return observed->state != DOMAIN_STATE_ABSENT && observed->state != DOMAIN_STATE_UNKNOWN &&
	       read_ending(agent, guest).handed_over &&
	       qemu_process_find(guest->uuid, &pid) == -ESRCH;
}

void guest_look_locked(struct agent *agent, struct guest *guest, struct libvirt_connection *link)
{
	Wire__VmReport__Cause cause = guest->cause;
	bool made = guest_is_being_made(agent, guest);
	struct domain_state observed;

	/* QEMU flushes its disks before a hand-over, and the guest is paused until it is absent. */
	if (read_ending(agent, guest).handed_over)
		network_disk_forget(guest->uuid);
	take_domain_state(agent, guest, link, &observed);
	if (is_only_remembered(agent, guest, &observed))
		observed = not_there();
	if (observed.state == DOMAIN_STATE_ABSENT && (made || guest_is_being_made(agent, guest)))
		observed = being_made();
	if (observed.state == DOMAIN_STATE_ABSENT)
		note_absent(agent, guest);
	else if (observed.state != DOMAIN_STATE_UNKNOWN)
		note_present(agent, guest, &observed);
	if (!same_domain_state(&observed, &guest->last) || cause != guest->cause)
		guest->told = false;
	guest->last = observed;
	upkeep_seen(agent, guest, &observed);
}

bool guest_events_show_standstill(const struct agent *agent, const struct guest *guest)
{
	return guest->move.active && guest->move.suspended && !guest->move.resumed &&
	       !guest->ending && agent->connected && !agent->lost &&
	       agent->life == guest->move.life;
}

bool guest_awaits_hand_over_locked(struct agent *agent, struct guest *guest)
{
	bool stands;

	pthread_mutex_lock(&agent->lock);
	stands = guest_events_show_standstill(agent, guest) && guest->stopped < 0 &&
		 !guest->move.is_answered;
	pthread_mutex_unlock(&agent->lock);
	return stands && guest->last.state == DOMAIN_STATE_PAUSED;
}

void guest_mend_disks_locked(struct agent *agent, struct guest *guest,
			     struct libvirt_connection *link)
{
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	/* A move gives up the disks on purpose, and a snapshot's pause must not be undone. */
	if (guest->last.state == DOMAIN_STATE_RUNNING && !guest->last.job &&
	    !domain_state_is_unresponsive(&guest->last) &&
	    !read_ending(agent, guest).handed_over && !atomic_load(&guest->in_snapshot) &&
	    agent_connect(agent, link, &conn, why) == 0)
		inactive_mend(conn, guest->uuid);
}

int guest_making(struct agent *agent, struct guest *guest)
{
	if (guest_lock(guest, MAKING_LOOK_MS) < 0)
		return -EBUSY;
	pthread_mutex_lock(&agent->lock);
	guest->making++;
	guest->making_ms = clock_ms();
	/* The new life may end before any look has seen it. */
	if (guest->present_id < 0) {
		guest->stopped = guest->shutdown = -1;
		guest->ending = guest->copy_lost = false;
	}
	pthread_mutex_unlock(&agent->lock);
	if (guest->present_id < 0) {
		atomic_store(&guest->was_absent, true);
		departure_forget(guest->uuid);
	}
	if (guest->last.state == DOMAIN_STATE_ABSENT || guest->last.state == DOMAIN_STATE_UNKNOWN) {
		guest->last = being_made();
		guest_tell_locked(agent, guest, true);
	}
	guest_unlock(guest);
	return 0;
}

void guest_made(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	guest->making--;
	pthread_mutex_unlock(&agent->lock);
}

void guest_gone_locked(struct agent *agent, struct guest *guest)
{
	note_absent(agent, guest);
	guest->last = not_there();
	upkeep_seen(agent, guest, &guest->last);
	guest->told = false;
}

void guest_doubt_locked(struct guest *guest, const char *why)
{
	guest->last = (struct domain_state){ .state = DOMAIN_STATE_UNKNOWN,
					     .reason = "",
					     .libvirt_id = -1 };
	snprintf(guest->last.text, sizeof(guest->last.text), "%s", why);
	guest->told = false;
}

/* ---------------------------------------------------------------- reports */

static const Wire__DomainNews__State states[] = {
	[DOMAIN_STATE_ABSENT] = WIRE__DOMAIN_NEWS__STATE__ABSENT,
	[DOMAIN_STATE_RUNNING] = WIRE__DOMAIN_NEWS__STATE__RUNNING,
	[DOMAIN_STATE_PAUSED] = WIRE__DOMAIN_NEWS__STATE__PAUSED,
	[DOMAIN_STATE_INCOMING] = WIRE__DOMAIN_NEWS__STATE__INCOMING,
	[DOMAIN_STATE_COMPLETE] = WIRE__DOMAIN_NEWS__STATE__COMPLETE,
	[DOMAIN_STATE_SHUTTING] = WIRE__DOMAIN_NEWS__STATE__SHUTTING,
	[DOMAIN_STATE_UNKNOWN] = WIRE__DOMAIN_NEWS__STATE__UNKNOWN,
};

static const char *absent_text(const struct guest *guest, int stopped)
{
	switch (guest->cause) {
	case WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN:
		return "the guest shut down";
	case WIRE__VM_REPORT__CAUSE__CRASHED:
		return stopped == VIR_DOMAIN_EVENT_STOPPED_CRASHED ? "the guest crashed"
								   : "its QEMU process died";
	case WIRE__VM_REPORT__CAUSE__OUTSIDE:
		return "it was powered off by a tool other than clusterd";
	case WIRE__VM_REPORT__CAUSE__KILLED:
		return stopped == VIR_DOMAIN_EVENT_STOPPED_SAVED ? "saved" : "";
	case WIRE__VM_REPORT__CAUSE__HANDED_OVER:
		return "handed over";
	case WIRE__VM_REPORT__CAUSE__INCOMING_LOST:
		return "its memory did not arrive";
	default:
		return "";
	}
}

void agent_expect_event(struct agent *agent)
{
	pthread_mutex_lock(&agent->lock);
	if (!agent->has_events) {
		agent->event_is_due = true;
		pthread_cond_signal(&agent->lost_cond);
	}
	pthread_mutex_unlock(&agent->lock);
}

static bool change_has_event(enum domain_state_kind before, enum domain_state_kind after)
{
	return before != DOMAIN_STATE_UNKNOWN && after != DOMAIN_STATE_UNKNOWN &&
	       (before == DOMAIN_STATE_RUNNING) != (after == DOMAIN_STATE_RUNNING);
}

static void note_told(struct agent *agent, struct guest *guest)
{
	bool has_event;

	guest->told = true;
	pthread_mutex_lock(&agent->lock);
	has_event = change_has_event(guest->state, guest->last.state);
	guest->state = guest->last.state;
	guest->in_postcopy = domain_state_is_postcopy(&guest->last);
	pthread_cond_broadcast(&guest->changed);
	pthread_mutex_unlock(&agent->lock);
	if (has_event)
		agent_expect_event(agent);
}

Wire__DomainNews *guest_news_about(struct agent *agent, struct guest *guest)
{
	Wire__DomainNews *news = wire_new(&wire__domain_news__descriptor);

	news->domain = wire_new(&wire__domain_ref__descriptor);
	wire_set(&news->domain->uuid, guest->uuid);
	pthread_mutex_lock(&agent->lock);
	news->domain->vm = guest->vm;
	news->domain->generation = guest->generation;
	wire_set(&news->domain->name, guest->name);
	pthread_mutex_unlock(&agent->lock);
	return news;
}

Wire__DomainNews *guest_news_locked(struct agent *agent, struct guest *guest)
{
	Wire__DomainNews *news = guest_news_about(agent, guest);
	int stopped;

	pthread_mutex_lock(&agent->lock);
	stopped = guest->stopped;
	pthread_mutex_unlock(&agent->lock);
	news->state = states[guest->last.state];
	news->job = guest->last.job;
	wire_set(&news->reason, guest->last.reason);
	if (guest->last.follows_crash) {
		/* Each report with this cause is an event. */
		news->cause = guest->cause;
		guest->cause = WIRE__VM_REPORT__CAUSE__UNKNOWN;
	}
	if (guest->last.state == DOMAIN_STATE_ABSENT) {
		news->cause = guest->cause;
		vm_set_text(&news->text, absent_text(guest, stopped));
	} else {
		vm_set_text(&news->text, guest->last.text);
	}
	note_told(agent, guest);
	return news;
}

void guest_send_news(struct agent *agent, Wire__DomainNews *domain)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;

	news.body_case = WIRE__AGENT_NEWS__BODY_DOMAIN;
	news.domain = domain;
	agent_send_news(agent, &news);
}

void guest_tell_locked(struct agent *agent, struct guest *guest, bool forced)
{
	_cleanup_(wire_freep) Wire__DomainNews *news = NULL;

	if (guest->told && !forced)
		return;
	news = guest_news_locked(agent, guest);
	guest_send_news(agent, news);
}

bool guest_wait_absent(struct agent *agent, struct guest *guest, uint64_t until_ms)
{
	uint64_t now_ms = clock_ms(), wait_ms = until_ms > now_ms ? until_ms - now_ms : 0;
	struct timespec until = clock_deadline(wait_ms);
	int r = 0;
	bool absent;

	pthread_mutex_lock(&agent->lock);
	while (guest->state != DOMAIN_STATE_ABSENT && r == 0)
		r = pthread_cond_timedwait(&guest->changed, &agent->lock, &until);
	absent = guest->state == DOMAIN_STATE_ABSENT;
	pthread_mutex_unlock(&agent->lock);
	return absent;
}

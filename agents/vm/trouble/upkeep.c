/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/trouble/upkeep.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "agents/vm/trouble/guest_agent.h"
#include "agents/vm/trouble/owed.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/guest_channel.h"
#include "migrate/libvirt/lifecycle.h"
#include "migrate/libvirt/other_backup.h"
#include "process/clock.h"
#include "wire/message.h"

#define FREEZE(x) WIRE__VM__FREEZE__##x

enum {
	VISITORS_MAX = 3, /* a silent guest holds one of libvirtd's workers for seconds */
	AGAIN_MS = 1000,
	TALK_MS = 15000,	 /* for a visit to end */
	OTHER_FREEZE_MS = 30000, /* another tool's freeze may last so long without a word */
	CHANNEL_MS = 5000,	 /* after a restore the channel is closed for a moment */
	CLOCK_MS = 60000,	 /* so long a guest agent is asked to set the clock */
	FAR_BEHIND_MS = 5000,	 /* a clock that cannot be set is worth an event */
	WHY_SIZE = 200,
};

/* ---------------------------------------------------------------- signs */

static void call_visit(struct upkeep_signs *signs)
{
	signs->due_ms = clock_ms();
}

void upkeep_seen(struct agent *agent, struct guest *guest, const struct domain_state *seen)
{
	struct upkeep_signs *signs = &guest->upkeep.signs;
	int id = seen->libvirt_id > 0 ? seen->libvirt_id : 0;

	pthread_mutex_lock(&agent->lock);
	if (seen->state != DOMAIN_STATE_UNKNOWN && id != signs->libvirt_id) {
		*signs = (struct upkeep_signs){ .life = signs->life + 1, .libvirt_id = id };
		call_visit(signs);
	}
	if (seen->state != DOMAIN_STATE_UNKNOWN && id)
		pauses_seen(&signs->pauses, seen, clock_ms());
	signs->can_answer = seen->state == DOMAIN_STATE_RUNNING && !*seen->reason;
	pthread_mutex_unlock(&agent->lock);
}

void upkeep_event(struct agent *agent, struct guest *guest, int event, int detail)
{
	struct upkeep_signs *signs = &guest->upkeep.signs;

	pthread_mutex_lock(&agent->lock);
	if (event == VIR_DOMAIN_EVENT_SUSPENDED || event == VIR_DOMAIN_EVENT_PMSUSPENDED)
		pauses_begin(&signs->pauses, clock_ms());
	else if (event == VIR_DOMAIN_EVENT_RESUMED ||
		 (event == VIR_DOMAIN_EVENT_STARTED && detail == VIR_DOMAIN_EVENT_STARTED_WAKEUP))
		pauses_end(&signs->pauses, clock_ms());
	pthread_mutex_unlock(&agent->lock);
}

void upkeep_new_boot(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	guest->upkeep.signs.has_booted = true;
	guest->upkeep.signs.booted_ms = clock_ms();
	/* A guest can reset itself a thousand times a second. */
	if (!guest->upkeep.signs.due_ms)
		guest->upkeep.signs.due_ms = clock_ms() + AGAIN_MS;
	pthread_mutex_unlock(&agent->lock);
}

bool upkeep_has_just_booted(struct agent *agent, struct guest *guest)
{
	uint64_t booted_ms;

	pthread_mutex_lock(&agent->lock);
	booted_ms = guest->upkeep.signs.booted_ms;
	pthread_mutex_unlock(&agent->lock);
	return booted_ms && clock_ms() < booted_ms + AGAIN_MS;
}

void upkeep_seems_frozen(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	guest->upkeep.signs.seems_frozen = true;
	call_visit(&guest->upkeep.signs);
	pthread_mutex_unlock(&agent->lock);
}

/* ---------------------------------------------------------------- debts */

/* One thread's talk with a guest. */
struct talk {
	struct agent *agent;
	struct guest *guest;
	virDomainPtr domain;
	struct upkeep_debts *debts;
	bool is_leaving; /* libvirt lets nothing of the guest change meanwhile */
};

/* The destination's statistics have the time from the source's pause to the copy's end. */
static uint64_t arrival_pause_ms(virDomainPtr domain)
{
	virTypedParameterPtr params = NULL;
	unsigned long long pause_ms = 0;
	int n = 0, type;

	if (virDomainGetJobStats(domain, &type, &params, &n,
				 VIR_DOMAIN_JOB_STATS_COMPLETED |
					 VIR_DOMAIN_JOB_STATS_KEEP_COMPLETED) < 0)
		return 0;
	virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_DOWNTIME, &pause_ms);
	virTypedParamsFree(params, n);
	return pause_ms;
}

static void owe_clock(struct upkeep_debts *debts, bool is_far_behind)
{
	debts->is_far_behind = is_far_behind || (debts->owed & OWED_CLOCK && debts->is_far_behind);
	debts->owed |= OWED_CLOCK;
	debts->clock_ms = clock_ms();
}

/* Turns what has happened since the last talk into debts. */
static void take_signs(struct talk *talk)
{
	struct upkeep_signs *signs = &talk->guest->upkeep.signs, taken;
	struct upkeep_debts *debts = talk->debts;

	pthread_mutex_lock(&talk->agent->lock);
	taken = *signs;
	if (pauses_are_long(&signs->pauses) || signs->pauses.has_arrived)
		pauses_take(&signs->pauses);
	signs->has_booted = signs->seems_frozen = false;
	talk->is_leaving = talk->guest->jobs > 0;
	pthread_mutex_unlock(&talk->agent->lock);
	if (taken.has_booted)
		debts->owed &= ~(unsigned)OWED_THAW;
	if (taken.has_booted || (taken.seems_frozen && !debts->frozen_ms))
		debts->frozen_ms = taken.has_booted ? 0 : clock_ms();
	debts->is_clock_unsure |= taken.pauses.has_arrived;
	if (taken.pauses.has_arrived && !talk->is_leaving)
		taken.pauses.sum_ms += arrival_pause_ms(talk->domain);
	if (pauses_are_long(&taken.pauses))
		owe_clock(debts,
			  taken.pauses.is_unmeasured || taken.pauses.sum_ms >= FAR_BEHIND_MS);
}

/* The debts that an earlier agent or another node has left are read once in each life. */
static int read_debts(struct talk *talk)
{
	unsigned life, noted;

	pthread_mutex_lock(&talk->agent->lock);
	life = talk->guest->upkeep.signs.life;
	pthread_mutex_unlock(&talk->agent->lock);
	if (life && talk->debts->life == life)
		return 0;
	if (owed_read(talk->domain, &noted) < 0)
		return -1;
	*talk->debts = (struct upkeep_debts){ .life = life, .owed = noted, .noted = noted };
	if (noted & OWED_CLOCK)
		owe_clock(talk->debts, true);
	return 0;
}

static struct talk talk_with(struct agent *agent, struct guest *guest, virDomainPtr domain)
{
	return (struct talk){ agent, guest, domain, &guest->upkeep.debts };
}

static bool talk_begin(struct talk *talk, uint64_t wait_ms)
{
	struct timespec until = clock_deadline(wait_ms);

	if (pthread_mutex_clocklock(&talk->guest->upkeep.talk, CLOCK_MONOTONIC, &until) != 0)
		return false;
	if (read_debts(talk) < 0) {
		pthread_mutex_unlock(&talk->guest->upkeep.talk);
		return false;
	}
	take_signs(talk);
	return true;
}

static bool note_debts(struct talk *talk)
{
	struct upkeep_debts *debts = talk->debts;

	if (debts->noted != debts->owed && !talk->is_leaving &&
	    owed_write(talk->domain, debts->owed) == 0)
		debts->noted = debts->owed;
	return debts->noted == debts->owed;
}

static Wire__Vm__Freeze freeze_of(const struct upkeep_debts *debts)
{
	if (debts->owed & OWED_THAW)
		return FREEZE(THAW_OWED);
	return debts->frozen_ms && clock_ms() >= debts->frozen_ms + OTHER_FREEZE_MS
		       ? FREEZE(FROZEN)
		       : FREEZE(THAWED);
}

/* Under the lock, so that nothing is said about a life whose end was reported. */
static void tell_upkeep(struct talk *talk, bool is_behind, const char *why)
{
	_cleanup_(wire_freep) Wire__GuestUpkeep *upkeep = wire_new(&wire__guest_upkeep__descriptor);
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;

	upkeep->domain = wire_new(&wire__domain_ref__descriptor);
	wire_set(&upkeep->domain->uuid, talk->guest->uuid);
	upkeep->freeze = talk->debts->told = freeze_of(talk->debts);
	upkeep->is_behind = is_behind;
	vm_set_text(&upkeep->text, why);
	talk->debts->is_told = true;
	news.body_case = WIRE__AGENT_NEWS__BODY_UPKEEP;
	news.upkeep = upkeep;
	pthread_mutex_lock(&talk->agent->lock);
	upkeep->domain->vm = talk->guest->vm;
	if (talk->guest->upkeep.signs.life == talk->debts->life)
		agent_send_news(talk->agent, &news);
	pthread_mutex_unlock(&talk->agent->lock);
}

static void visit_again(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	if (!guest->upkeep.signs.due_ms)
		guest->upkeep.signs.due_ms = clock_ms() + AGAIN_MS;
	pthread_mutex_unlock(&agent->lock);
}

static void talk_end(struct talk *talk)
{
	struct upkeep_debts *debts = talk->debts;

	if (!note_debts(talk) || debts->owed || debts->frozen_ms || debts->is_clock_unsure)
		visit_again(talk->agent, talk->guest);
	if (!debts->is_told || debts->told != freeze_of(debts))
		tell_upkeep(talk, false, "");
	pthread_mutex_unlock(&talk->guest->upkeep.talk);
}

/* ---------------------------------------------------------------- visits */

static void pay_thaw(struct talk *talk)
{
	if (!(talk->debts->owed & OWED_THAW) || !guest_agent_thaw_confirmed(talk->domain))
		return;
	talk->debts->owed &= ~(unsigned)OWED_THAW;
	talk->debts->frozen_ms = 0;
}

static enum guest_channel channel_of(virDomainPtr domain)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);

	return xml ? domain_guest_channel(xml) : GUEST_CHANNEL_UNKNOWN;
}

/* Only a clock that is seen to be behind becomes a debt, so a silent guest is asked just once. */
static void check_clock(struct talk *talk)
{
	struct upkeep_debts *debts = talk->debts;

	if (debts->is_clock_unsure && !(debts->owed & OWED_CLOCK) &&
	    channel_of(talk->domain) == GUEST_CHANNEL_OPEN &&
	    guest_agent_clock_is_behind(talk->domain))
		owe_clock(debts, false);
	debts->is_clock_unsure = false;
}

static void pay_clock(struct talk *talk)
{
	struct upkeep_debts *debts = talk->debts;
	enum guest_channel channel = channel_of(talk->domain);
	uint64_t limit_ms = channel == GUEST_CHANNEL_CLOSED ? CHANNEL_MS : CLOCK_MS;
	bool has_agent = channel != GUEST_CHANNEL_NONE && channel != GUEST_CHANNEL_CLOSED;
	char why[WHY_SIZE] = "";

	if (has_agent && guest_agent_set_clock(talk->domain, why, sizeof(why)) == 0) {
		debts->owed &= ~(unsigned)OWED_CLOCK;
		return;
	}
	if (has_agent && guest_agent_status(talk->domain) == GUEST_AGENT_FROZEN) {
		debts->frozen_ms = clock_ms();
		return;
	}
	if (channel != GUEST_CHANNEL_NONE && clock_ms() < debts->clock_ms + limit_ms)
		return;
	debts->owed &= ~(unsigned)OWED_CLOCK;
	if (debts->is_far_behind)
		tell_upkeep(talk, true, why);
}

static void visit_guest(struct agent *agent, struct guest *guest, virDomainPtr domain)
{
	struct talk talk = talk_with(agent, guest, domain);
	struct upkeep_debts *debts = talk.debts;

	if (!talk_begin(&talk, 0)) {
		visit_again(agent, guest);
		return;
	}
	/* The freeze of an agent that has died can keep the next call waiting for long. */
	if (!debts->is_told && debts->owed & OWED_THAW)
		tell_upkeep(&talk, false, "");
	pay_thaw(&talk);
	if (debts->frozen_ms && !(debts->owed & OWED_THAW) &&
	    guest_agent_status(domain) != GUEST_AGENT_FROZEN)
		debts->frozen_ms = 0;
	/* A frozen guest refuses to set its clock. */
	if (debts->owed & OWED_THAW || debts->frozen_ms || talk.is_leaving) {
		debts->clock_ms = clock_ms();
	} else {
		check_clock(&talk);
		if (debts->owed & OWED_CLOCK)
			pay_clock(&talk);
	}
	talk_end(&talk);
}

static struct guest *next_to_visit_locked(struct agent *agent, uint64_t now_ms)
{
	struct guest *first = NULL;

	for (size_t i = 0; agent->connected && i < agent->guests_n; i++) {
		struct guest *guest = agent->guests[i];
		struct upkeep_signs *signs = &guest->upkeep.signs;

		if (!signs->can_answer || guest->upkeep.is_visited)
			continue;
		if (!signs->due_ms && pauses_are_long(&signs->pauses))
			signs->due_ms = now_ms;
		if (signs->due_ms && signs->due_ms <= now_ms &&
		    (!first || signs->due_ms < first->upkeep.signs.due_ms))
			first = guest;
	}
	return first;
}

/* Ends the visit to one guest, and begins the next; NULL: none. */
static struct guest *change_visit(struct agent *agent, struct guest *last)
{
	struct guest *next;

	pthread_mutex_lock(&agent->lock);
	if (last)
		last->upkeep.is_visited = false;
	next = next_to_visit_locked(agent, clock_ms());
	if (next) {
		next->upkeep.is_visited = true;
		next->upkeep.signs.due_ms = 0;
	}
	pthread_mutex_unlock(&agent->lock);
	return next;
}

struct visitor {
	struct job job;
	struct agent *agent;
};

static void run_visitor(struct job *job, struct libvirt_connection *link)
{
	struct agent *agent = ((struct visitor *)job)->agent;
	struct guest *guest = NULL;

	while ((guest = change_visit(agent, guest))) {
		_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
		char why[VM_WHY_SIZE];
		virConnectPtr conn;

		if (agent_connect(agent, link, &conn, why) == 0 &&
		    connection_domain(conn, guest->uuid, &domain) == 0)
			visit_guest(agent, guest, domain);
		else
			visit_again(agent, guest);
	}
}

static void visitor_is_late(struct job *job)
{
}

static void free_visitor(struct job *job)
{
	struct agent *agent = ((struct visitor *)job)->agent;

	pthread_mutex_lock(&agent->lock);
	agent->visitors--;
	pthread_mutex_unlock(&agent->lock);
	free(job);
}

void upkeep_check(struct agent *agent, uint64_t now_ms)
{
	struct visitor *visitor;
	bool is_due;

	pthread_mutex_lock(&agent->lock);
	is_due = agent->visitors < VISITORS_MAX && next_to_visit_locked(agent, now_ms);
	agent->visitors += is_due;
	pthread_mutex_unlock(&agent->lock);
	if (!is_due)
		return;
	visitor = mem_new(struct visitor);
	*visitor = (struct visitor){
		.job = { .run = run_visitor, .late = visitor_is_late, .free = free_visitor },
		.agent = agent,
	};
	if (pool_submit(agent->pool, POOL_LONG, &visitor->job) < 0)
		free_visitor(&visitor->job);
}

/* ---------------------------------------------------------------- a freeze */

static bool may_freeze(struct talk *talk, struct buf *remarks)
{
	struct upkeep_debts *debts = talk->debts;
	enum guest_agent_status status;

	pay_thaw(talk);
	if (debts->owed & OWED_THAW) {
		buf_append_str(remarks,
			       "the guest has not confirmed the thaw after its last freeze");
		return false;
	}
	status = guest_agent_status(talk->domain);
	if (status == GUEST_AGENT_SILENT) {
		buf_printf(remarks,
			   "the guest agent is not responding: %.200s", connection_error());
		return false;
	}
	if (status == GUEST_AGENT_FROZEN) {
		buf_append_str(remarks, "another tool has frozen the guest's file systems, and may "
			       "thaw them at any time");
		debts->frozen_ms = debts->frozen_ms ? debts->frozen_ms : clock_ms();
		return false;
	}
	debts->owed |= OWED_THAW;
	if (note_debts(talk))
		return true;
	buf_printf(remarks, "libvirt could not record the freeze: %.200s", connection_error());
	debts->owed &= ~(unsigned)OWED_THAW;
	return false;
}

struct upkeep_freeze upkeep_freeze(struct agent *agent, struct guest *guest, virDomainPtr domain,
				   unsigned timeout_s, struct buf *remarks)
{
	struct upkeep_freeze freeze = { .file_systems = -1 };
	struct talk talk = talk_with(agent, guest, domain);

	if (!talk_begin(&talk, TALK_MS)) {
		buf_append_str(remarks, "the guest agent could not be contacted in time");
		return freeze;
	}
	if (!may_freeze(&talk, remarks)) {
		talk_end(&talk);
		return freeze;
	}
	freeze.is_ordered = true;
	freeze.file_systems = guest_agent_freeze(domain, timeout_s);
	if (freeze.file_systems < 0)
		buf_printf(remarks, "the guest agent did not freeze the file systems: %.200s",
			   connection_error());
	return freeze;
}

/*
 * Windows lets writes go on after 10 s, and tells that only by an error of the first thaw. A guest
 * with nothing to thaw has booted, or another tool has thawed it.
 */
static bool has_held(struct talk *talk, int frozen, struct buf *remarks)
{
	int thawed = guest_agent_thaw(talk->domain);

	if (thawed < 0) {
		buf_printf(remarks,
			   "the file systems may not have stayed frozen: %.200s",
			   connection_error());
		return false;
	}
	talk->debts->owed &= ~(unsigned)OWED_THAW;
	if (frozen && !thawed)
		buf_append_str(remarks, "the file systems were thawed too early");
	return thawed || !frozen;
}

bool upkeep_thaw(struct agent *agent, struct guest *guest, virDomainPtr domain,
		 struct upkeep_freeze freeze, struct buf *remarks)
{
	struct talk talk = talk_with(agent, guest, domain);
	bool held;

	if (!freeze.is_ordered)
		return false;
	held = freeze.file_systems >= 0 && has_held(&talk, freeze.file_systems, remarks);
	pay_thaw(&talk);
	talk_end(&talk);
	return held;
}

/* ---------------------------------------------------------------- before other work */

void upkeep_before_shutdown(struct guest *guest, virConnectPtr conn)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;

	if (connection_domain(conn, guest->uuid, &domain) == 0 &&
	    guest_agent_status(domain) == GUEST_AGENT_FROZEN)
		guest_agent_thaw(domain);
}

/* The destination cannot know of the pauses here. */
static void pass_clock_on(struct agent *agent, struct guest *guest, virDomainPtr domain,
			  bool is_stopped)
{
	struct talk talk = talk_with(agent, guest, domain);

	if (!talk_begin(&talk, is_stopped ? TALK_MS : AGAIN_MS))
		return;
	if (is_stopped)
		owe_clock(talk.debts, true);
	talk_end(&talk);
}

/* A post-copy is taken up again by a second request. QEMU is not asked then: it may hang. */
static bool is_on_its_way(virDomainPtr domain, int state, int reason)
{
	virDomainJobInfo job;

	if (state == VIR_DOMAIN_PAUSED)
		return reason != VIR_DOMAIN_PAUSED_USER && reason != VIR_DOMAIN_PAUSED_IOERROR &&
		       reason != VIR_DOMAIN_PAUSED_WATCHDOG && reason != VIR_DOMAIN_PAUSED_CRASHED;
	return state != VIR_DOMAIN_RUNNING &&
	       (virDomainGetJobInfo(domain, &job) < 0 ||
		(job.type != VIR_DOMAIN_JOB_NONE && !other_backup_runs(domain)));
}

bool upkeep_before_leaving(struct agent *agent, struct guest *guest, virConnectPtr conn,
			   struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int state, reason;

	/* If the guest is gone, cannot be asked or is on its way, the move finds that out. */
	if (connection_domain(conn, guest->uuid, &domain) < 0 ||
	    virDomainGetState(domain, &state, &reason, 0) < 0 ||
	    is_on_its_way(domain, state, reason))
		return true;
	/* It would be resumed wherever it arrives, and count as running. */
	if (domain_state_has_crashed(state, reason)) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "the guest has crashed, and is preserved for a dump (on_crash): stop "
			    "it, or reboot it with clusterctl vm reset %s",
			    virDomainGetName(domain));
		return false;
	}
	if (!lifecycle_wake(domain, ret))
		return false;
	pass_clock_on(agent, guest, domain, state != VIR_DOMAIN_RUNNING);
	return true;
}

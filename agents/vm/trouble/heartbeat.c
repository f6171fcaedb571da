/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * At most one guest in each lane is asked at a time, so that silent guests hold no more than two
 * workers of libvirtd. libvirt has a job of its own for a guest agent, which keeps no migration
 * waiting. The definition says whether a program in the guest has the channel open; it is read only
 * where no answer came last, for that costs more than a ping.
 */
#include "agents/vm/trouble/heartbeat.h"

#include <stdlib.h>
#include <string.h>

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>

#include "agents/vm/trouble/guest_answers.h"
#include "agents/vm/vm.h"
#include "base/mem.h"
#include "domain/guest_channel.h"
#include "process/clock.h"
#include "wire/message.h"

#define PULSE(x) WIRE__GUEST_PULSE__KIND__##x

enum {
	ANSWER_S = 5,	       /* for which libvirt waits */
	SILENT_MIN_MS = 4000,  /* a call that fails sooner has not waited for the guest */
	ANSWERING_MS = 10000,  /* between two pings */
	SILENT_MS = 1000,
	DOUBT_MS = 500,	       /* for the look that an event has caused */
	SELDOM_MS = 60000,     /* without a guest agent; facts; news that has not changed */
	FIRST_FACTS = 3,       /* so many come with each ping: a guest gets its addresses late */
};

struct ping {
	struct job job;
	struct agent *agent;
	enum heartbeat_lane lane;
};

/* One visit to a guest. */
struct visit {
	struct guest *guest;
	uint64_t vm;
	unsigned turn;
	bool wants_facts;
	Wire__GuestPulse__Kind before, kind;
	bool has_no_channel;
	struct silence_sample sample;
};

/* ---------------------------------------------------------------- news */

/* Under the lock, so that the news about one guest is in order. */
static void tell_pulse_locked(struct agent *agent, struct guest *guest)
{
	struct heartbeat *heartbeat = &guest->heartbeat;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__GuestPulse pulse = WIRE__GUEST_PULSE__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	ref.vm = guest->vm;
	ref.uuid = guest->uuid;
	pulse.domain = &ref;
	pulse.kind = heartbeat->kind;
	pulse.silent_ms = heartbeat->silence.counted_ms;
	pulse.fired = heartbeat->fired;
	pulse.acted = heartbeat->acted;
	news.body_case = WIRE__AGENT_NEWS__BODY_PULSE;
	news.pulse = &pulse;
	heartbeat->told_ms = clock_ms();
	agent_send_news(agent, &news);
}

static void begin_anew_locked(struct agent *agent, struct guest *guest, Wire__GuestPulse__Kind kind,
			      uint64_t fired)
{
	struct heartbeat *heartbeat = &guest->heartbeat;
	bool is_news = heartbeat->kind != kind || heartbeat->fired != fired;

	heartbeat->kind = kind;
	heartbeat->fired = fired;
	heartbeat->silence = (struct silence){ 0 };
	heartbeat->turn++;
	heartbeat->due_ms = clock_ms() + DOUBT_MS;
	if (is_news)
		tell_pulse_locked(agent, guest);
}

void heartbeat_doubt(struct agent *agent, struct guest *guest)
{
	pthread_mutex_lock(&agent->lock);
	begin_anew_locked(agent, guest, PULSE(UNKNOWN), guest->heartbeat.fired);
	pthread_mutex_unlock(&agent->lock);
}

void heartbeat_new_boot(struct agent *agent, struct guest *guest)
{
	struct heartbeat *heartbeat = &guest->heartbeat;

	pthread_mutex_lock(&agent->lock);
	heartbeat->facts = 0;
	/* A watchdog that has caused this boot may not be on record yet. */
	begin_anew_locked(agent, guest, PULSE(UNKNOWN), heartbeat->acted ? heartbeat->fired : 0);
	pthread_mutex_unlock(&agent->lock);
}

void heartbeat_resumed(struct agent *agent, struct guest *guest)
{
	struct heartbeat *heartbeat = &guest->heartbeat;

	pthread_mutex_lock(&agent->lock);
	begin_anew_locked(agent, guest, PULSE(UNKNOWN), heartbeat->paused ? 0 : heartbeat->fired);
	pthread_mutex_unlock(&agent->lock);
}

void heartbeat_fired(struct agent *agent, struct guest *guest, bool acted, bool paused)
{
	pthread_mutex_lock(&agent->lock);
	guest->heartbeat.paused = paused;
	guest->heartbeat.acted = acted;
	begin_anew_locked(agent, guest, PULSE(UNKNOWN), clock_wall_ms());
	pthread_mutex_unlock(&agent->lock);
}

/* ---------------------------------------------------------------- asking */

/* True: the channel is open. Else the visit has its result. */
static bool channel_is_open(virDomainPtr domain, struct visit *visit)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);
	enum guest_channel channel = xml ? domain_guest_channel(xml) : GUEST_CHANNEL_UNKNOWN;

	visit->has_no_channel = channel == GUEST_CHANNEL_NONE;
	if (channel == GUEST_CHANNEL_CLOSED)
		visit->kind = PULSE(CLOSED);
	return channel == GUEST_CHANNEL_OPEN;
}

/* Not if libvirtd was lost, nor if another call had the guest agent all the time. */
static bool has_waited_for_guest(uint64_t begun_ms)
{
	return clock_ms() >= begun_ms + SILENT_MIN_MS && !connection_error_is_loss() &&
	       connection_error_code() != VIR_ERR_OPERATION_TIMEOUT;
}

static void ping_guest(virDomainPtr domain, struct visit *visit)
{
	_cleanup_(freep) char *answer = NULL;
	uint64_t begun_ms;
	bool has_waited;

	if (visit->before != PULSE(ANSWERS) && visit->before != PULSE(SILENT) &&
	    !channel_is_open(domain, visit))
		return;
	begun_ms = clock_ms();
	answer = virDomainQemuAgentCommand(domain, "{\"execute\":\"guest-ping\"}", ANSWER_S, 0);
	if (answer) {
		visit->kind = PULSE(ANSWERS);
		return;
	}
	has_waited = has_waited_for_guest(begun_ms);
	/* The definition comes from libvirtd, so it also shows that libvirtd does not hang. */
	if (channel_is_open(domain, visit) && has_waited &&
	    silence_sample_read(visit->guest->uuid, &visit->sample) == 0)
		visit->kind = PULSE(SILENT);
}

/* A guest agent may refuse any question, and all of them while its file systems are frozen. */
static void tell_guest_facts(struct agent *agent, virDomainPtr domain, const struct visit *visit)
{
	_cleanup_(wire_freep) Wire__GuestFacts *facts = wire_new(&wire__guest_facts__descriptor);
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Load load = WIRE__LOAD__INIT;
	uint64_t begun_ms = clock_ms();
	bool any = false;

	for (enum guest_question question = 0; question < GUEST_QUESTIONS; question++) {
		_cleanup_(freep) char *answer = NULL;

		if (clock_ms() >= begun_ms + SILENT_MIN_MS)
			return;
		answer = virDomainQemuAgentCommand(domain, guest_question_text(question), ANSWER_S,
						   0);
		if (answer)
			guest_answer_read(question, answer, facts);
		any |= answer != NULL;
	}
	facts->vm = visit->vm;
	facts->told_ms = clock_wall_ms();
	load.facts = facts;
	news.body_case = WIRE__AGENT_NEWS__BODY_LOAD;
	news.load = &load;
	if (any)
		agent_send_news(agent, &news);
	else
		upkeep_seems_frozen(agent, visit->guest);
}

/* ---------------------------------------------------------------- whose turn it is */

static bool can_answer_locked(const struct agent *agent, const struct guest *guest)
{
	return agent->connected && guest->state == DOMAIN_STATE_RUNNING && !guest->jobs &&
	       !guest->making && !guest->pressed && !atomic_load(&guest->in_snapshot);
}

static struct guest *most_due_locked(struct agent *agent, enum heartbeat_lane lane, uint64_t now_ms)
{
	struct guest *first = NULL;

	for (size_t i = 0; i < agent->guests_n; i++) {
		struct guest *guest = agent->guests[i];
		const struct heartbeat *heartbeat = &guest->heartbeat;

		if ((heartbeat->kind == PULSE(SILENT)) == (lane == HEARTBEAT_SILENT) &&
		    !heartbeat->asked && heartbeat->due_ms <= now_ms &&
		    can_answer_locked(agent, guest) &&
		    (!first || heartbeat->due_ms < first->heartbeat.due_ms))
			first = guest;
	}
	return first;
}

static bool visit_begin(struct agent *agent, enum heartbeat_lane lane, struct visit *ret)
{
	uint64_t now_ms = clock_ms();
	struct guest *guest;

	pthread_mutex_lock(&agent->lock);
	guest = most_due_locked(agent, lane, now_ms);
	if (guest) {
		struct heartbeat *heartbeat = &guest->heartbeat;

		heartbeat->asked = true;
		*ret = (struct visit){ .guest = guest,
				       .vm = guest->vm,
				       .turn = heartbeat->turn,
				       .before = heartbeat->kind,
				       .wants_facts = heartbeat->facts < FIRST_FACTS ||
						      now_ms >= heartbeat->facts_due_ms };
	}
	pthread_mutex_unlock(&agent->lock);
	return guest != NULL;
}

static uint64_t visit_pause_ms(const struct visit *visit)
{
	if (visit->has_no_channel || visit->kind == PULSE(CLOSED))
		return SELDOM_MS;
	return visit->kind == PULSE(SILENT) ? SILENT_MS : ANSWERING_MS;
}

static void take_visit_locked(struct agent *agent, const struct visit *visit)
{
	struct heartbeat *heartbeat = &visit->guest->heartbeat;
	uint64_t now_ms = clock_ms();

	heartbeat->kind = visit->kind;
	heartbeat->due_ms = now_ms + visit_pause_ms(visit);
	if (visit->kind == PULSE(SILENT))
		silence_add(&heartbeat->silence, &visit->sample);
	else
		heartbeat->silence = (struct silence){ 0 };
	if (visit->kind == PULSE(ANSWERS) && visit->wants_facts) {
		heartbeat->facts += heartbeat->facts < FIRST_FACTS;
		heartbeat->facts_due_ms = now_ms + SELDOM_MS;
	}
	if (visit->kind != visit->before || visit->kind == PULSE(SILENT) ||
	    (visit->kind != PULSE(UNKNOWN) && now_ms >= heartbeat->told_ms + SELDOM_MS))
		tell_pulse_locked(agent, visit->guest);
}

/* False: something has happened to the guest meanwhile, and the result is void. */
static bool visit_end(struct agent *agent, const struct visit *visit)
{
	struct guest *guest = visit->guest;
	bool counts;

	pthread_mutex_lock(&agent->lock);
	guest->heartbeat.asked = false;
	counts = guest->heartbeat.turn == visit->turn && can_answer_locked(agent, guest);
	if (counts)
		take_visit_locked(agent, visit);
	pthread_mutex_unlock(&agent->lock);
	return counts;
}

static void run_pings(struct job *job, struct libvirt_connection *link)
{
	struct ping *ping = (struct ping *)job;
	struct visit visit;

	while (visit_begin(ping->agent, ping->lane, &visit)) {
		_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
		char why[VM_WHY_SIZE];
		virConnectPtr conn;

		if (agent_connect(ping->agent, link, &conn, why) == 0 &&
		    connection_domain(conn, visit.guest->uuid, &domain) == 0)
			ping_guest(domain, &visit);
		if (visit_end(ping->agent, &visit) && visit.kind == PULSE(ANSWERS) &&
		    visit.wants_facts)
			tell_guest_facts(ping->agent, domain, &visit);
	}
}

static void pings_are_late(struct job *job)
{
}

static void free_pings(struct job *job)
{
	struct ping *ping = (struct ping *)job;

	pthread_mutex_lock(&ping->agent->lock);
	ping->agent->pinging[ping->lane] = false;
	pthread_mutex_unlock(&ping->agent->lock);
	free(ping);
}

static void queue_pings(struct agent *agent, enum heartbeat_lane lane, uint64_t now_ms)
{
	struct ping *ping;
	bool is_due;

	pthread_mutex_lock(&agent->lock);
	is_due = !agent->pinging[lane] && most_due_locked(agent, lane, now_ms);
	agent->pinging[lane] |= is_due;
	pthread_mutex_unlock(&agent->lock);
	if (!is_due)
		return;
	ping = mem_new(struct ping);
	*ping = (struct ping){
		.job = { .run = run_pings, .late = pings_are_late, .free = free_pings },
		.agent = agent,
		.lane = lane,
	};
	if (pool_submit(agent->pool, POOL_LONG, &ping->job) < 0)
		free_pings(&ping->job);
}

/* A silence does not last through a time in which the guest could not be asked. */
static void drop_old_signs(struct agent *agent)
{
	uint64_t wall_ms = clock_wall_ms();

	pthread_mutex_lock(&agent->lock);
	for (size_t i = 0; i < agent->guests_n; i++) {
		struct guest *guest = agent->guests[i];
		const struct heartbeat *heartbeat = &guest->heartbeat;

		if (heartbeat->acted && heartbeat->fired && wall_ms - heartbeat->fired > SELDOM_MS)
			begin_anew_locked(agent, guest, PULSE(UNKNOWN), 0);
		else if (heartbeat->kind != PULSE(UNKNOWN) && !can_answer_locked(agent, guest))
			begin_anew_locked(agent, guest, PULSE(UNKNOWN), heartbeat->fired);
	}
	pthread_mutex_unlock(&agent->lock);
}

void heartbeat_check(struct agent *agent, uint64_t now_ms)
{
	drop_old_signs(agent);
	queue_pings(agent, HEARTBEAT_ANSWERING, now_ms);
	queue_pings(agent, HEARTBEAT_SILENT, now_ms);
}

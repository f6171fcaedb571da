/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When domains are looked at: queued looks, the answer to a Watch, domains that turn up. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/capabilities.h"
#include "agents/vm/device/drives.h"
#include "agents/vm/disk_identity.h"
#include "agents/vm/vm.h"
#include "base/digest.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/device/medium.h"
#include "domain/hardware.h"
#include "domain/running.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/network_disk.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stable_name.h"
#include "migrate/libvirt/start_mark.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	SETTLE_TRIES = 200, /* of a millisecond */
	WATCH_LOOK_MS = 3000, /* for another look to end: the other guests wait, too */
	STARTED_LOOK_MS = 1000, /* the same: the answer to a start waits */
	SLOW_START_MS = 5000, /* a quicker one needs only the look at its end */
};

/* ---------------------------------------------------------------- what runs */

/*
 * The canonical form of what would be started again; the raw one if it is none of the cluster's.
 * Only that names the processor's model as it was defined: what runs always has one.
 */
static char *inactive_xml(virDomainPtr domain, const char *live_xml, Wire__Essence *live)
{
	_cleanup_(freep) char *stored =
		drives_xml_as_defined(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
	_cleanup_(freep) char *xml = stored ? domain_running_definition(live_xml, stored) : NULL;
	_cleanup_(domain_freep) struct domain *parsed = NULL;
	struct domain_rules rules = { .runs = true };
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	wire_set(&live->cpu, "");
	if (!xml)
		return NULL;
	if (domain_read(xml, strlen(xml), &rules, &parsed, why, sizeof(why)) < 0)
		return strlen(xml) <= WIRE_XML_MAX ? steal_ptr(xml) : NULL;
	wire_set(&live->cpu, domain_essence(parsed)->cpu);
	domain_canonical(parsed, &out);
	return buf_steal_str(&out);
}

/* Digest of the definition and of the images below its disks. */
static uint64_t live_digest(const Wire__Essence *live)
{
	char chain[DOMAIN_CHAIN_DIGEST_SIZE];

	domain_chain_digest(live->disks, live->n_disks, chain);
	return live->digest ^ strtoull(chain, NULL, 16);
}

/*
 * For the sweep (poll.c). libvirt keeps what the balloon leaves a guest in its definition, and
 * asks QEMU for it only when it is asked for statistics.
 */
static void note_cards(struct agent *agent, struct guest *guest, const char *xml,
		       const Wire__Essence *live)
{
	struct domain_nic *cards;
	size_t n = domain_cards(xml, strlen(xml), &cards);

	pthread_mutex_lock(&agent->lock);
	free(guest->cards);
	guest->cards = cards;
	guest->cards_n = n;
	guest->balloon_mib = live->memory_now_mib;
	wire_free(guest->live);
	guest->live = wire_dup(&live->base);
	pthread_mutex_unlock(&agent->lock);
}

/*
 * No guest is started with io_uring (domain/disk_policy.h), but one that was found, or has run for
 * long, may use it.
 */
static void note_writes(const char *uuid, const char *xml)
{
	pid_t pid;

	if (strstr(xml, "io_uring") && qemu_process_find(uuid, &pid) == 0)
		late_write_note(uuid, pid);
	network_disk_note(uuid, xml);
}

/* Reports the hardware of the guest, if it differs from the last report. */
static void report_live_locked(struct agent *agent, struct guest *guest,
			       struct libvirt_connection *link)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL, *next_xml = NULL, *defined = NULL;
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	_cleanup_(wire_freep) Wire__DomainNews *news = NULL;
	char why[DOMAIN_WHY_SIZE];
	virConnectPtr conn;
	uint64_t raw;

	if (agent_connect(agent, link, &conn, why) < 0 ||
	    connection_domain(conn, guest->uuid, &domain) < 0)
		return;
	/* It may replace the stored definition, whose screen must keep its password. */
	xml = virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_SECURE);
	if (!xml)
		return;
	raw = digest_bytes(xml, strlen(xml));
	if (guest->live_told && guest->live_raw == raw)
		return;
	defined = domain_medium_put_back(xml) ?: mem_strdup(xml);
	if (domain_essence_read(defined, strlen(defined), NULL, &live, why, sizeof(why)) < 0)
		return;
	guest->live_raw = raw;
	note_writes(guest->uuid, xml);
	/* The sweep has it tried again. */
	if (!disk_identity_note(DISK_MEMORY_DIR, "", guest->uuid, live->disks, live->n_disks))
		guest->live_raw = 0;
	note_cards(agent, guest, xml, live);
	/* The digest does not show which drives run empty. */
	if (guest->live_told && guest->live_digest == live_digest(live) &&
	    strcmp(defined, xml) == 0)
		return;
	guest->live_told = true;
	guest->live_digest = live_digest(live);
	news = guest_news_locked(agent, guest);
	news->live = steal_ptr(live);
	news->needs = capabilities_needs(conn, xml);
	drives_tell_emptied(domain, xml, news);
	next_xml = inactive_xml(domain, defined, news->live);
	if (next_xml)
		wire_set(&news->live_xml, next_xml);
	guest_send_news(agent, news);
}

static void tell_live_locked(struct agent *agent, struct guest *guest,
			     struct libvirt_connection *link)
{
	if (guest->last.state == DOMAIN_STATE_RUNNING || guest->last.state == DOMAIN_STATE_PAUSED)
		report_live_locked(agent, guest, link);
}

/* The daemon waits for this after work on a guest, also on one that has arrived paused. */
void guest_tell_live(struct agent *agent, struct guest *guest, struct libvirt_connection *link)
{
	if (guest_lock(guest, VM_LOOK_MS) < 0)
		return;
	guest->live_told = false;
	if (guest->last.state == DOMAIN_STATE_COMPLETE)
		report_live_locked(agent, guest, link);
	else
		tell_live_locked(agent, guest, link);
	guest_unlock(guest);
}

void guest_tell_started(struct agent *agent, struct guest *guest, struct libvirt_connection *link)
{
	if (guest_lock(guest, STARTED_LOOK_MS) < 0) {
		guest_queue_look(agent, guest, (struct guest_look){ .live = true });
		return;
	}
	guest_look_locked(agent, guest, link);
	tell_live_locked(agent, guest, link);
	guest_unlock(guest);
}

/* ---------------------------------------------------------------- queued looks */

struct look_job {
	struct job job;
	struct agent *agent;
	struct guest *guest;
};

static struct guest_look take_look_request(struct agent *agent, struct guest *guest)
{
	struct guest_look how;

	pthread_mutex_lock(&agent->lock);
	how = (struct guest_look){ guest->look_forced, guest->look_live, guest->look_settle };
	/* From here on an event queues another look: this one may be too early for it. */
	guest->look_queued = guest->look_forced = guest->look_live = guest->look_settle = false;
	pthread_mutex_unlock(&agent->lock);
	return how;
}

static void note_switch(struct agent *agent, struct guest *guest, bool in_switch)
{
	pthread_mutex_lock(&agent->lock);
	guest->in_switch = in_switch;
	pthread_mutex_unlock(&agent->lock);
}

/* A migration outlives the agent that began it, and so does its stuck cancel. */
static void watch_stray_switch(struct agent *agent, struct guest *guest,
			       struct libvirt_connection *link)
{
	char why[VM_WHY_SIZE];
	virConnectPtr conn;
	bool is_ours;

	if (guest->last.state != DOMAIN_STATE_PAUSED || !guest->last.job ||
	    strcmp(guest->last.reason, "migration") != 0) {
		guest->stuck = (struct stuck_cancel){ 0 };
		return;
	}
	pthread_mutex_lock(&agent->lock);
	is_ours = guest->jobs || guest->making;
	pthread_mutex_unlock(&agent->lock);
	if (!is_ours && agent_connect(agent, link, &conn, why) == 0)
		stuck_cancel_watch(&guest->stuck, conn, guest->uuid);
	note_switch(agent, guest, true);
}

/* The facts by which this node was chosen are seconds old, so the daemon compares once more. */
static void tell_opened_disks(struct agent *agent, struct guest *guest, const Wire__Essence *live)
{
	_cleanup_(wire_freep) Wire__DomainNews *news = NULL;

	for (size_t i = 0; i < live->n_disks; i++) {
		const char *source = live->disks[i]->source;
		_cleanup_(freep) char *lasting = NULL;

		if (!domain_disk_needs_identity(live->disks[i]))
			continue;
		if (!news) {
			news = guest_news_locked(agent, guest);
			news->disk_names = mem_new_array(char *, live->n_disks);
		}
		lasting = stable_name_name("", source);
		news->disk_names[news->n_disk_names++] = mem_printf("%s=%s", source, lasting ?: "");
	}
	if (news)
		guest_send_news(agent, news);
}

/* After a restart of libvirtd, a complete copy may look like any guest that a user has paused. */
static bool may_be_arriving(const struct guest *guest)
{
	const struct domain_state *last = &guest->last;

	return last->state == DOMAIN_STATE_INCOMING || last->state == DOMAIN_STATE_COMPLETE ||
	       (last->state == DOMAIN_STATE_PAUSED && !last->job &&
		strcmp(last->reason, "user") == 0 && guest->ran_id != last->libvirt_id);
}

/*
 * The node can die as soon as it owns a guest that has arrived, and one that stays paused has no
 * report of its hardware. As a rule this is done while the memory is copied, outside of the pause.
 */
static void note_arriving_disks(struct agent *agent, struct guest *guest,
				struct libvirt_connection *link)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	_cleanup_(freep) char *xml = NULL;
	char why[DOMAIN_WHY_SIZE];
	virConnectPtr conn;

	if (!may_be_arriving(guest) || guest->arrival_noted ||
	    agent_connect(agent, link, &conn, why) < 0 ||
	    connection_domain(conn, guest->uuid, &domain) < 0)
		return;
	xml = virDomainGetXMLDesc(domain, 0);
	if (!xml || domain_essence_read(xml, strlen(xml), NULL, &live, why, sizeof(why)) < 0)
		return;
	guest->arrival_noted =
		disk_identity_note(DISK_MEMORY_DIR, "", guest->uuid, live->disks, live->n_disks);
	tell_opened_disks(agent, guest, live);
}

static void run_look(struct job *job, struct libvirt_connection *link)
{
	struct look_job *look = (struct look_job *)job;
	struct agent *agent = look->agent;
	struct guest *guest = look->guest;
	struct guest_look how = take_look_request(agent, guest);
	bool is_leaving;

	/* QEMU is silent during a long switch: more looks would only fill the pool. */
	note_switch(agent, guest, false);
	if (guest_lock(guest, VM_LOOK_MS) < 0) {
		guest_queue_look(agent, guest, how);
		return;
	}
	if (!guest_awaits_hand_over_locked(agent, guest))
		guest_look_locked(agent, guest, link);
	/* "Suspended" at the destination comes before libvirt has ended its job. */
	for (int i = 0;
	     i < SETTLE_TRIES && how.settle && guest->last.state == DOMAIN_STATE_INCOMING; i++) {
		clock_sleep(1);
		guest_look_locked(agent, guest, link);
	}
	note_arriving_disks(agent, guest, link);
	guest_tell_locked(agent, guest, how.forced);
	watch_stray_switch(agent, guest, link);
	/* A move may have been cancelled while libvirtd or the agent was away. */
	if (how.forced || !guest->live_told)
		guest_mend_disks_locked(agent, guest, link);
	is_leaving = guest_awaits_hand_over_locked(agent, guest);
	pthread_mutex_lock(&agent->lock);
	how.live |= guest->look_live;
	guest->look_live = how.live && is_leaving;
	pthread_mutex_unlock(&agent->lock);
	/* The definition is not final before the guest runs: QEMU may lack CPU features. */
	if ((how.live || !guest->live_told) && !is_leaving &&
	    (guest->last.state == DOMAIN_STATE_RUNNING || !guest_is_being_made(agent, guest)))
		tell_live_locked(agent, guest, link);
	guest_unlock(guest);
}

/* A look that hangs reports nothing; the node's facts show that. It may never have begun. */
static void look_is_late(struct job *job)
{
	struct look_job *look = (struct look_job *)job;

	take_look_request(look->agent, look->guest);
}

static void free_look(struct job *job)
{
	free(job);
}

void guest_queue_look(struct agent *agent, struct guest *guest, struct guest_look how)
{
	struct look_job *look;
	bool queued;

	pthread_mutex_lock(&agent->lock);
	queued = guest->look_queued;
	guest->look_queued = true;
	guest->look_forced |= how.forced;
	guest->look_live |= how.live;
	guest->look_settle |= how.settle;
	pthread_mutex_unlock(&agent->lock);
	if (queued)
		return;
	look = mem_new(struct look_job);
	*look = (struct look_job){
		.job = { .due_ms = clock_ms() + VM_LOOK_MS,
			 .run = run_look,
			 .late = look_is_late,
			 .free = free_look },
		.agent = agent,
		.guest = guest,
	};
	if (pool_submit(agent->pool, POOL_SHORT, &look->job) < 0) {
		free(look);
		take_look_request(agent, guest);
	}
}

void guest_queue_event(struct agent *agent, struct guest *guest, struct guest_look how)
{
	if (!guest_is_being_made(agent, guest))
		guest_queue_look(agent, guest, how);
}

static bool is_unsure(const struct guest *guest)
{
	if (guest->making)
		return clock_ms() >= guest->making_ms + SLOW_START_MS;
	return guest->state == DOMAIN_STATE_UNKNOWN || guest->state == DOMAIN_STATE_SHUTTING ||
	       guest->in_postcopy || (guest->in_switch && !guest->jobs);
}

/* Those that a filter takes. The table only grows, so it can be walked without the lock. */
static void queue_some(struct agent *agent, bool (*filter)(const struct guest *),
		       struct guest_look how)
{
	for (size_t i = 0;; i++) {
		struct guest *guest = NULL;
		bool wanted = false;

		pthread_mutex_lock(&agent->lock);
		if (i < agent->guests_n) {
			guest = agent->guests[i];
			wanted = filter(guest);
		}
		pthread_mutex_unlock(&agent->lock);
		if (!guest)
			return;
		if (wanted)
			guest_queue_look(agent, guest, how);
	}
}

static bool match_any_guest(const struct guest *guest)
{
	return true;
}

void guest_queue_all(struct agent *agent, struct guest_look how)
{
	queue_some(agent, match_any_guest, how);
}

void guest_queue_unsure(struct agent *agent)
{
	queue_some(agent, is_unsure, (struct guest_look){ 0 });
}

/* ---------------------------------------------------------------- a Watch */

/*
 * The guest cannot be read: another thread holds it. That one may find nothing new, and the daemon
 * does nothing with the guest until it hears more, so a report is owed. The sweep sees to that; a
 * look that is queued here would keep a worker waiting for the lock, one more with each Watch.
 */
static void tell_unknown(struct agent *agent, struct guest *guest)
{
	_cleanup_(wire_freep) Wire__DomainNews *news = guest_news_about(agent, guest);

	news->state = WIRE__DOMAIN_NEWS__STATE__UNKNOWN;
	wire_set(&news->text, "libvirt hung when queried about this VM");
	guest_send_news(agent, news);
	guest->told = false;
}

void guest_tell_watch(struct agent *agent, struct guest *guest, uint64_t watch,
		      struct libvirt_connection *link)
{
	_cleanup_(wire_freep) Wire__DomainNews *news = NULL;

	if (guest_lock(guest, WATCH_LOOK_MS) < 0) {
		tell_unknown(agent, guest);
		return;
	}
	if (!guest_awaits_hand_over_locked(agent, guest))
		guest_look_locked(agent, guest, link);
	guest->arrival_noted = false;
	note_arriving_disks(agent, guest, link);
	news = guest_news_locked(agent, guest);
	news->watch = watch;
	guest_send_news(agent, news);
	guest_unlock(guest);
	/* Its live definition is reported again, too. */
	if (news->state != WIRE__DOMAIN_NEWS__STATE__ABSENT)
		guest_queue_look(agent, guest, (struct guest_look){ .live = true });
}

/* ---------------------------------------------------------------- strangers */

/* Makes a domain known if it bears our mark. */
static struct guest *domain_adopt(struct agent *agent, virDomainPtr domain)
{
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;
	struct domain_mark mark;

	if (start_mark_of(domain, &mark) < 0)
		return NULL;
	ref.vm = mark.vm;
	ref.generation = mark.generation;
	ref.uuid = mark.uuid;
	ref.name = (char *)virDomainGetName(domain);
	return guest_of(agent, &ref);
}

int guest_adopt_all(struct agent *agent, virConnectPtr conn, struct libvirt_connection *link)
{
	virDomainPtr *domains = NULL;
	int n = virConnectListAllDomains(conn, &domains, VIR_CONNECT_LIST_DOMAINS_ACTIVE);

	for (int i = 0; i < n; i++) {
		char uuid[VIR_UUID_STRING_BUFLEN];
		struct guest *guest = NULL;

		if (virDomainGetUUIDString(domains[i], uuid) == 0 && !guest_find(agent, uuid))
			guest = domain_adopt(agent, domains[i]);
		if (guest && link)
			guest_tell_watch(agent, guest, 0, link);
		else if (guest)
			guest_queue_look(agent, guest, (struct guest_look){ .forced = true });
		virDomainFree(domains[i]);
	}
	free(domains);
	return n < 0 ? -EIO : 0;
}

struct stranger_job {
	struct job job;
	struct agent *agent;
	char uuid[VIR_UUID_STRING_BUFLEN];
};

static void run_stranger(struct job *job, struct libvirt_connection *link)
{
	struct stranger_job *stranger = (struct stranger_job *)job;
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	struct guest *guest = guest_find(stranger->agent, stranger->uuid);
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (!guest && agent_connect(stranger->agent, link, &conn, why) == 0 &&
	    connection_domain(conn, stranger->uuid, &domain) == 0)
		guest = domain_adopt(stranger->agent, domain);
	if (guest)
		guest_queue_look(stranger->agent, guest, (struct guest_look){ .settle = true });
}

static void stranger_is_late(struct job *job)
{
}

void guest_queue_stranger(struct agent *agent, const char *uuid)
{
	struct stranger_job *stranger = mem_new(struct stranger_job);

	*stranger = (struct stranger_job){
		.job = { .due_ms = clock_ms() + VM_LOOK_MS,
			 .run = run_stranger,
			 .late = stranger_is_late,
			 .free = free_look },
		.agent = agent,
	};
	snprintf(stranger->uuid, sizeof(stranger->uuid), "%s", uuid);
	if (pool_submit(agent->pool, POOL_SHORT, &stranger->job) < 0)
		free(stranger);
}

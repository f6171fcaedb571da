/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sweep: every ten seconds, is each guest still as reported, and what has it used? One call to
 * libvirt and one pass over /proc for all of them; only those that look otherwise are looked at.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agents/vm/net_counters.h"
#include "agents/vm/trouble/unresponsive.h"
#include "agents/vm/usage_delta.h"
#include "agents/vm/vm.h"
#include "base/digest.h"
#include "base/mem.h"
#include "migrate/libvirt/migrate.h"
#include "process/clock.h"
#include "wire/limits.h"
#include "wire/message.h"

enum {
	SWEEP_MS = 10000,
	SWEEP_MIN_MS = 1000,
	REPORT_MS = 60000,   /* unless a Watch says otherwise */
	REPORT_SWEEPS = 6,   /* at least so many make a report */
	SWEEP_LATE_MS = 30000,
	LOAD_GUESTS_MAX = 1024, /* in a report, wire/limits.c … */
	SNAPSHOT_BYTES = 8 * 1024, /* … which has room for so much of their names */
	FIELD_BYTES = 4,	   /* tag and length */
	/* Each guest's definition is compared once in so many sweeps, … */
	DEFINITION_TURNS = 3,
	DEFINITIONS_MAX = 24, /* … or in more: no more than these are in one */
};

struct vm_sweep {
	pthread_mutex_t lock; /* one sweep at a time */
	atomic_bool queued;
	atomic_uint report_ms;
	uint64_t queued_ms; /* when the last one was queued; of the main thread */
	/* under lock */
	struct usage_delta node;
	struct node_waits waits;
	uint64_t reported_ms;
	unsigned turn;
};

/* A guest that is known, as a sweep finds it. */
struct found {
	struct guest *guest;
	uint64_t vm;
	const virDomainStatsRecord *record; /* NULL: libvirt has it not running */
	pid_t pid;                          /* 0: it has no process */
};

struct pass {
	struct agent *agent;
	struct found *found; /* in the order of the table */
	size_t found_n;
	unsigned turn;
	struct net_counters traffic; /* of the node, if any guest's is counted in this sweep */
};

struct vm_sweep *vm_sweep_new(void)
{
	struct vm_sweep *sweep = mem_new(struct vm_sweep);

	pthread_mutex_init(&sweep->lock, NULL);
	sweep->report_ms = REPORT_MS;
	return sweep;
}

/* ---------------------------------------------------------------- the guests */

static struct found *pass_find_guest(const struct pass *pass, const char *uuid)
{
	for (size_t i = 0; i < pass->found_n; i++)
		if (strncasecmp(pass->found[i].guest->uuid, uuid, DOMAIN_UUID_SIZE - 1) == 0)
			return &pass->found[i];
	return NULL;
}

static void note_process(void *context, const char *uuid, pid_t pid)
{
	struct found *found = pass_find_guest(context, uuid);

	if (found)
		found->pid = pid;
}

static void list_guests(struct pass *pass)
{
	struct agent *agent = pass->agent;

	pthread_mutex_lock(&agent->lock);
	pass->found = mem_new_array(struct found, agent->guests_n);
	for (size_t i = 0; i < agent->guests_n; i++) {
		struct guest *guest = agent->guests[i];

		if (guest->listed || guest->state != DOMAIN_STATE_ABSENT || !guest->told)
			pass->found[pass->found_n++] =
				(struct found){ .guest = guest, .vm = guest->vm };
	}
	pthread_mutex_unlock(&agent->lock);
}

/* ---------------------------------------------------------------- is it as reported? */

static int state_of(const virDomainStatsRecord *record, const char *name)
{
	int value = -1;

	virTypedParamsGetInt(record->params, record->nparams, name, &value);
	return value;
}

static bool is_same_state(const struct domain_state *told, const virDomainStatsRecord *record)
{
	int state = state_of(record, "state.state");

	if (told->job || told->libvirt_id != (int)virDomainGetID(record->dom))
		return false;
	if (state == VIR_DOMAIN_RUNNING || state == VIR_DOMAIN_BLOCKED ||
	    state == VIR_DOMAIN_PMSUSPENDED)
		return told->state == DOMAIN_STATE_RUNNING &&
		       !domain_state_is_unresponsive(told) &&
		       domain_state_is_asleep(told) == (state == VIR_DOMAIN_PMSUSPENDED);
	/* A guest that lacks space is looked at each time: libvirt calls that an I/O error, too. */
	return state == VIR_DOMAIN_PAUSED && told->state == DOMAIN_STATE_PAUSED &&
	       strcmp(told->reason, domain_state_pause_reason(state_of(record, "state.reason"))) ==
		       0;
}

/*
 * libvirt sends no event for an external snapshot, so the definition is compared, too. That costs
 * more than all else together, so not for all guests at once.
 */
static bool is_same_definition(const struct guest *guest, const virDomainStatsRecord *record)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(record->dom, 0);

	return xml && guest->live_told && digest_bytes(xml, strlen(xml)) == guest->live_raw;
}

/* As seldom: libvirt moves no guest live that has one, and writes that down nowhere else. */
static void note_snapshot(struct guest *guest, const virDomainStatsRecord *record)
{
	free(guest->snapshot);
	guest->snapshot = migrate_snapshot(record->dom);
	if (!guest->snapshot)
		return;
	wire_text_line(guest->snapshot);
	guest->snapshot[wire_text_fit(guest->snapshot, WIRE_NAME_MAX)] = '\0';
}

static bool is_definition_due(const struct pass *pass, size_t i)
{
	size_t turns = (pass->found_n + DEFINITIONS_MAX - 1) / DEFINITIONS_MAX;

	return (i + pass->turn) % (turns > DEFINITION_TURNS ? turns : DEFINITION_TURNS) == 0;
}

static bool is_as_told(const struct pass *pass, size_t i)
{
	const struct found *found = &pass->found[i];
	struct guest *guest = found->guest;
	bool same;

	if (found->record && found->pid &&
	    unresponsive_update(pass->agent, guest, found->record->dom, found->pid,
				is_definition_due(pass, i)))
		return false;
	/* Another thread is looking at the guest. */
	if (guest_lock(guest, 0) < 0)
		return true;
	if (found->record && is_definition_due(pass, i) &&
	    !guest_awaits_hand_over_locked(pass->agent, guest))
		note_snapshot(guest, found->record);
	if (!found->record && !found->pid)
		same = guest->told && guest->last.state == DOMAIN_STATE_ABSENT;
	else
		same = guest->told && found->record && found->pid &&
		       is_same_state(&guest->last, found->record) &&
		       (!is_definition_due(pass, i) ||
			is_same_definition(guest, found->record));
	guest_unlock(guest);
	return same;
}

/* ---------------------------------------------------------------- what it uses */

static uint32_t kib_s(const struct usage_delta *delta, uint64_t first, uint64_t last)
{
	return (uint32_t)(usage_delta_rate(delta, first, last) * UINT64_C(1000) / 1024);
}

/*
 * The same for a network. A guest's cards may have been learnt only since the first reading, and
 * what went through them before was not in that time.
 */
static uint32_t traffic_kib_s(const struct usage_delta *delta, uint64_t first, uint64_t last)
{
	return first ? kib_s(delta, first, last) : 0;
}

/* The average over all its virtual CPUs. */
static uint32_t wait_of(const struct usage_delta *delta)
{
	unsigned cpus = delta->last.cpus;

	return usage_delta_rate(delta, delta->first.cpu_wait_us, delta->last.cpu_wait_us) /
	       (cpus ? cpus : 1);
}

static uint64_t balloon_mib(struct agent *agent, const struct guest *guest)
{
	uint64_t mib;

	pthread_mutex_lock(&agent->lock);
	mib = guest->balloon_mib;
	pthread_mutex_unlock(&agent->lock);
	return mib;
}

static void tell_snapshot(const struct guest *guest, size_t *room, Wire__GuestLoad *load)
{
	size_t size = guest->snapshot ? strlen(guest->snapshot) + FIELD_BYTES : 0;

	if (!size || size > *room)
		return;
	wire_set(&load->snapshot, guest->snapshot);
	*room -= size;
}

/* room: bytes for what few guests have: names of snapshots, and own disks. */
static Wire__GuestLoad *guest_load(struct agent *agent, const struct found *found, size_t *room)
{
	Wire__GuestLoad *load = wire_new(&wire__guest_load__descriptor);
	const struct usage_delta *delta = &found->guest->delta;

	load->vm = found->vm;
	load->cpu = usage_delta_rate(delta, delta->first.cpu_us, delta->last.cpu_us);
	load->peak = delta->peak > load->cpu ? delta->peak : load->cpu;
	load->wait = wait_of(delta);
	load->memory_wait =
		usage_delta_rate(delta, delta->first.memory_wait_us, delta->last.memory_wait_us);
	load->io_wait = usage_delta_rate(delta, delta->first.io_wait_us, delta->last.io_wait_us);
	load->resident_mib = delta->last.memory_mib;
	load->read_kib_s = kib_s(delta, delta->first.read_bytes, delta->last.read_bytes);
	load->written_kib_s = kib_s(delta, delta->first.written_bytes, delta->last.written_bytes);
	load->received_kib_s = traffic_kib_s(delta, delta->first.received_bytes,
					     delta->last.received_bytes);
	load->sent_kib_s = traffic_kib_s(delta, delta->first.sent_bytes, delta->last.sent_bytes);
	load->balloon_mib = balloon_mib(agent, found->guest);
	load->own_disk = *room >= FIELD_BYTES && atomic_load(&found->guest->has_own_disk);
	*room -= load->own_disk ? FIELD_BYTES : 0;
	tell_snapshot(found->guest, room, load);
	return load;
}

static Wire__Load *node_load(const struct usage_delta *delta)
{
	Wire__Load *load = wire_new(&wire__load__descriptor);
	const struct usage *first = &delta->first, *last = &delta->last;

	load->cpus = last->cpus;
	load->cpu = usage_delta_rate(delta, first->cpu_us, last->cpu_us);
	load->peak = delta->peak > load->cpu ? delta->peak : load->cpu;
	load->cpu_wait = usage_delta_rate(delta, first->cpu_wait_us, last->cpu_wait_us);
	load->memory_wait = usage_delta_rate(delta, first->memory_wait_us, last->memory_wait_us);
	load->io_wait = usage_delta_rate(delta, first->io_wait_us, last->io_wait_us);
	load->free_mib = last->memory_mib;
	load->received_kib_s = traffic_kib_s(delta, first->received_bytes, last->received_bytes);
	load->sent_kib_s = traffic_kib_s(delta, first->sent_bytes, last->sent_bytes);
	return load;
}

static void count_node(struct pass *pass, struct usage_delta *delta, uint64_t now_ms)
{
	struct usage usage;

	if (usage_of_node(&usage) < 0)
		return;
	net_counters_of_node(&pass->traffic, &usage.received_bytes, &usage.sent_bytes);
	usage_delta_add(delta, &usage, now_ms);
}

static void count_guest(struct pass *pass, const struct found *found, uint64_t now_ms)
{
	struct guest *guest = found->guest;
	struct usage usage;

	if (!found->pid || usage_of_guest(found->pid, true, &usage) < 0) {
		guest->delta = (struct usage_delta){ 0 };
		return;
	}
	pthread_mutex_lock(&pass->agent->lock);
	net_counters_of_guest(&pass->traffic, guest->cards, guest->cards_n,
			      &usage.received_bytes, &usage.sent_bytes);
	pthread_mutex_unlock(&pass->agent->lock);
	guest_waits_count(&guest->waits, &pass->agent->sweep->waits, found->pid, &usage);
	usage_delta_add(&guest->delta, &usage, now_ms);
}

static void pass_count_usage(struct pass *pass, struct vm_sweep *sweep, uint64_t now_ms)
{
	net_counters_read(&pass->traffic);
	count_node(pass, &sweep->node, now_ms);
	node_waits_read(&sweep->waits, "", sweep->node.last.memory_wait_us, now_ms);
	for (size_t i = 0; i < pass->found_n; i++)
		count_guest(pass, &pass->found[i], now_ms);
	net_counters_free(&pass->traffic);
}

static void pass_report_load(struct pass *pass, struct vm_sweep *sweep)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	_cleanup_(wire_freep) Wire__Load *load = node_load(&sweep->node);
	size_t room = SNAPSHOT_BYTES;

	load->guests = mem_new_array(Wire__GuestLoad *, LOAD_GUESTS_MAX);
	for (size_t i = 0; i < pass->found_n && load->n_guests < LOAD_GUESTS_MAX; i++) {
		struct usage_delta *delta = &pass->found[i].guest->delta;

		if (usage_delta_is_known(delta))
			load->guests[load->n_guests++] =
				guest_load(pass->agent, &pass->found[i], &room);
		usage_delta_begin(delta);
	}
	usage_delta_begin(&sweep->node);
	news.body_case = WIRE__AGENT_NEWS__BODY_LOAD;
	news.load = load;
	agent_send_news(pass->agent, &news);
}

static void add_counters(Wire__Usage *usage, uint64_t vm, const struct usage_delta *delta)
{
	const struct usage *last = &delta->last;
	Wire__Counters *counters;

	if (!delta->last_ms)
		return;
	counters = usage->counters[usage->n_counters++] = wire_new(&wire__counters__descriptor);
	counters->vm = vm;
	counters->cpu_us = last->cpu_us;
	counters->cpu_wait_us = last->cpu_wait_us;
	counters->memory_wait_us = last->memory_wait_us;
	counters->io_wait_us = last->io_wait_us;
	counters->read_bytes = last->read_bytes;
	counters->written_bytes = last->written_bytes;
	counters->received_bytes = last->received_bytes;
	counters->sent_bytes = last->sent_bytes;
	counters->memory_mib = last->memory_mib;
}

static void pass_report_counters(struct pass *pass, const struct vm_sweep *sweep)
{
	size_t i = 0;

	do {
		_cleanup_(wire_freep) Wire__Usage *usage = wire_new(&wire__usage__descriptor);
		Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;

		usage->counters = mem_new_array(Wire__Counters *, WIRE_LIST_MAX);
		if (i == 0) {
			add_counters(usage, 0, &sweep->node);
			vm_facts_add_rooms(pass->agent, usage);
		}
		for (; i < pass->found_n && usage->n_counters < WIRE_LIST_MAX; i++)
			if (pass->found[i].vm)
				add_counters(usage, pass->found[i].vm,
					     &pass->found[i].guest->delta);
		news.body_case = WIRE__AGENT_NEWS__BODY_USAGE;
		news.usage = usage;
		agent_send_news(pass->agent, &news);
	} while (i < pass->found_n);
}

static void count_and_report(struct pass *pass, struct vm_sweep *sweep)
{
	uint64_t now_ms = clock_ms();
	bool due = now_ms >= sweep->reported_ms + sweep->report_ms;

	pass_count_usage(pass, sweep, now_ms);
	pass_report_counters(pass, sweep);
	if (!due && !usage_delta_is_urgent(&sweep->node))
		return;
	sweep->reported_ms = now_ms;
	if (usage_delta_is_known(&sweep->node))
		pass_report_load(pass, sweep);
}

/* ---------------------------------------------------------------- the sweep */

struct sweep_job {
	struct job job;
	struct agent *agent;
};

static void poll_queue_look(struct agent *agent, struct guest *guest)
{
	guest_queue_look(agent, guest, (struct guest_look){ .live = true });
}

static void sweep_with(struct pass *pass, virConnectPtr conn)
{
	virDomainStatsRecordPtr *records = NULL;
	int n = virConnectGetAllDomainStats(conn, VIR_DOMAIN_STATS_STATE, &records,
					    VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE);
	bool whole = qemu_process_each(note_process, pass);

	for (int i = 0; i < n; i++) {
		char uuid[VIR_UUID_STRING_BUFLEN];
		struct found *found = virDomainGetUUIDString(records[i]->dom, uuid) == 0
					      ? pass_find_guest(pass, uuid)
					      : NULL;

		if (found)
			found->record = records[i];
	}
	for (size_t i = 0; i < pass->found_n; i++)
		if (n < 0 || !whole || !is_as_told(pass, i))
			poll_queue_look(pass->agent, pass->found[i].guest);
	if (n >= 0)
		virDomainStatsRecordListFree(records);
}

static void run_sweep(struct job *job, struct libvirt_connection *link)
{
	struct agent *agent = ((struct sweep_job *)job)->agent;
	struct vm_sweep *sweep = agent->sweep;
	struct pass pass = { .agent = agent };
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	sweep->queued = false;
	if (pthread_mutex_trylock(&sweep->lock) != 0)
		return;
	pass.turn = sweep->turn++;
	list_guests(&pass);
	if (agent_connect(agent, link, &conn, why) == 0) {
		sweep_with(&pass, conn);
	} else {
		qemu_process_each(note_process, &pass);
		for (size_t i = 0; i < pass.found_n; i++)
			poll_queue_look(agent, pass.found[i].guest);
	}
	if (pass.found_n && pass.turn % DEFINITION_TURNS == 0)
		vm_own_disks_queue(agent);
	count_and_report(&pass, sweep);
	free(pass.found);
	pthread_mutex_unlock(&sweep->lock);
}

static void sweep_is_late(struct job *job)
{
	/* It may never have begun. */
	((struct sweep_job *)job)->agent->sweep->queued = false;
}

static void free_sweep(struct job *job)
{
	free(job);
}

void vm_sweep_report_every(struct agent *agent, uint32_t ms)
{
	agent->sweep->report_ms = ms ? ms : REPORT_MS;
}

void vm_sweep_check(struct agent *agent, uint64_t now_ms)
{
	struct vm_sweep *sweep = agent->sweep;
	uint64_t every_ms = sweep->report_ms / REPORT_SWEEPS;
	struct sweep_job *job;

	every_ms = every_ms < SWEEP_MIN_MS ? SWEEP_MIN_MS : every_ms;
	every_ms = every_ms < SWEEP_MS ? every_ms : SWEEP_MS;
	/* A shorter interval holds at once, because the balancer's first window begins with it. */
	if ((sweep->queued_ms && now_ms < sweep->queued_ms + every_ms) || sweep->queued)
		return;
	sweep->queued_ms = now_ms;
	sweep->queued = true;
	job = mem_new(struct sweep_job);
	*job = (struct sweep_job){
		.job = { .due_ms = now_ms + SWEEP_LATE_MS,
			 .run = run_sweep,
			 .late = sweep_is_late,
			 .free = free_sweep },
		.agent = agent,
	};
	if (pool_submit(agent->pool, POOL_SHORT, &job->job) < 0) {
		free(job);
		sweep->queued = false;
	}
}

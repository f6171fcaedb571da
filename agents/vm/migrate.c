/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that take a running domain to another node: live, or by way of a file. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "agents/common/addresses.h"
#include "agents/vm/cpu_restart.h"
#include "agents/vm/device/drives.h"
#include "agents/vm/image_files.h"
#include "agents/vm/qemu_version.h"
#include "agents/vm/save_watch.h"
#include "agents/vm/snapshot/start.h"
#include "agents/vm/trouble/unresponsive.h"
#include "agents/vm/vm.h"
#include "agents/vm/way_on.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "migrate/libvirt/block_inactive.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/departure.h"
#include "migrate/libvirt/handover.h"
#include "migrate/libvirt/lifecycle.h"
#include "migrate/libvirt/migrate.h"
#include "migrate/libvirt/other_backup.h"
#include "migrate/libvirt/postcopy.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/saved_memory.h"
#include "migrate/libvirt/vcpu_time.h"
#include "migrate/libvirt/write_lock.h"
#include "process/clock.h"
#include "wire/limits.h"

enum {
	DROPS_MAX = POOL_STUCK_MAX / 2, /* they are asked for again and again, and may all hang */
	GONE_MS = 10000,
	START_MS = 120000, /* for the destination's QEMU, if an older daemon does not say */
	LOCK_MS = 20,   /* a look that takes longer is held up by libvirt */
	STOOD_TRIES = 30, /* of 1 ms: the standstill watcher lags only by its events */
	CLOSING_MS = 35000, /* a libvirtd that ends takes 30 s at most for what it has begun */
	NEAR_MS = 5000,     /* a move that has no more to go than this is worth waiting for */
	NOTICE_MS = 2000,   /* for the loss of the other connection to show, too */
	CLOSING_LOOK_MS = 20,
	SAVE_STALL_MINUTES = 10, /* outlasts the failover of an array or a file server */
	MOVES_INACTIVE = 10, /* QEMU's version, see migrate/libvirt/block_inactive.h */
};

static void migrate_request_finish(struct request *request, struct libvirt_connection *link,
				   const struct outcome *outcome)
{
	request_finish(request, link, request_code(outcome->code), outcome->text, NULL);
}

/* Everything but drop_image and cancel is done on a connection. NULL: answered. */
static virConnectPtr connect_or_finish(struct request *request, struct libvirt_connection *link)
{
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) == 0)
		return conn;
	request_finish(request, link, WIRE__AGENT_REPLY__CODE__FAILED, why, NULL);
	return NULL;
}

/* The guest's state before its memory is taken away. */
struct guest_state {
	bool paused, runs;
	bool by_disk; /* a disk has paused it */
	bool ran;  /* in this life, certainly */
	bool torn; /* see struct guest */
	bool held; /* it cannot be told: another look hangs */
};

static struct guest_state look_how_it_stands(struct request *request,
					     struct libvirt_connection *link)
{
	struct guest *guest = request->guest;
	struct guest_state guest_state = { 0 };

	if (guest_lock(guest, VM_LOOK_MS) < 0) {
		guest_state.held = true;
		return guest_state;
	}
	guest_look_locked(request->agent, guest, link);
	guest_mend_disks_locked(request->agent, guest, link);
	guest_state.paused = guest->last.state == DOMAIN_STATE_PAUSED;
	guest_state.runs = guest->last.state == DOMAIN_STATE_RUNNING;
	guest_state.by_disk = guest_state.paused && (strcmp(guest->last.reason, "ioerror") == 0 ||
						     strcmp(guest->last.reason, "nospace") == 0);
	guest_state.ran = guest->ran_id >= 0 && guest->ran_id == guest->last.libvirt_id;
	/* A guest that cannot be seen now has not run, as far as is known. */
	guest_state.torn = guest->torn_id >= 0 && (guest->last.state == DOMAIN_STATE_UNKNOWN ||
						   guest->torn_id == guest->last.libvirt_id);
	guest_unlock(guest);
	return guest_state;
}

/* Newer QEMUs handle inactive disks. But none moves the source of a failed move again. */
static bool would_end(virConnectPtr conn, const char *uuid)
{
	pid_t pid;

	return inactive_is(conn, uuid) &&
	       (qemu_process_find(uuid, &pid) < 0 ||
		qemu_version_of(pid) < QEMU_VERSION(MOVES_INACTIVE, 0, 0));
}

static const char *why_inactive(struct guest_state guest_state)
{
	return guest_state.torn ? "the VM was left paused by a failed live migration"
				: "the VM was live-migrated here while paused";
}

/* libvirt 11.3 has QEMU 10 activate the disks of a guest that a migration leaves paused. */
static bool libvirt_activates_disks(virConnectPtr conn, const char *uuid)
{
	unsigned long version;
	pid_t pid;

	return virConnectGetLibVersion(conn, &version) == 0 && version >= QEMU_VERSION(11, 3, 0) &&
	       qemu_process_find(uuid, &pid) == 0 &&
	       qemu_version_of(pid) >= QEMU_VERSION(MOVES_INACTIVE, 0, 0);
}

bool guest_may_write_disks(struct request *request, struct libvirt_connection *link,
			   virDomainPtr domain, struct outcome *ret_refusal)
{
	struct guest_state guest_state = look_how_it_stands(request, link);
	virConnectPtr conn = virDomainGetConnect(domain);
	const char *uuid = request->guest->uuid;

	if ((!guest_state.torn && (guest_state.ran || !inactive_is(conn, uuid))) ||
	    libvirt_activates_disks(conn, uuid))
		return true;
	outcome_set(ret_refusal, OUTCOME_REFUSED,
		    "%s, and has not run since: QEMU cannot write to its disks until the VM runs; "
		    "resume it first: clusterctl vm resume %s",
		    why_inactive(guest_state), request->body->domain->name);
	return false;
}

/*
 * The connection for a move or a save, taken after the look, which may have opened another one.
 * NULL: answered, also if QEMU would end the guest instead.
 */
static virConnectPtr connect_if_active(struct request *request, struct libvirt_connection *link,
				       struct guest_state guest_state)
{
	virConnectPtr conn = connect_or_finish(request, link);
	struct outcome outcome;

	if (!conn)
		return NULL;
	if (guest_state.held) {
		outcome_set(&outcome, OUTCOME_FAILED, "libvirt did not report the VM's state");
		migrate_request_finish(request, link, &outcome);
		return NULL;
	}
	if (!unresponsive_allows_leaving(request, conn, &outcome) ||
	    !upkeep_before_leaving(request->agent, request->guest, conn, &outcome)) {
		migrate_request_finish(request, link, &outcome);
		return NULL;
	}
	if (!guest_state.torn && (guest_state.ran || !would_end(conn, request->guest->uuid)))
		return conn;
	outcome_set(&outcome, OUTCOME_REFUSED,
		    "%s, and has not run since: another migration would crash its QEMU; resume it "
		    "first: clusterctl vm resume %s",
		    why_inactive(guest_state), request->body->domain->name);
	migrate_request_finish(request, link, &outcome);
	return NULL;
}

/*
 * The guest is taken for a move or a save. -EBUSY: another one has it. -ETIMEDOUT: it was given up
 * meanwhile; the daemon may have called it off since, and must not see it begin after all.
 */
static int begin_job_locked(struct request *request)
{
	struct guest *guest = request->guest;

	if (atomic_load(&request->answered))
		return -ETIMEDOUT;
	if (guest->jobs)
		return -EBUSY;
	guest->jobs++;
	guest->cancels_before_job = request->cancels;
	/* A cancel may have overtaken the request while that waited for libvirt. */
	atomic_store(&guest->cancel, atomic_load(&guest->cancels) != request->cancels);
	return 0;
}

/* ---------------------------------------------------------------- live */

/* paused_ms: wall clock, see Progress. */
static void send_progress(struct request *request, const struct vm_move *move, uint64_t paused_ms)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Progress progress = WIRE__PROGRESS__INIT;
	char method[COPY_METHOD_NAME_SIZE];

	if (channel_is_backlogged(request->agent->channel))
		return;
	progress.domain = request->body->domain;
	progress.total = move->last.total;
	progress.done = paused_ms ? move->last.total : move->last.done;
	progress.rate = paused_ms ? move->last.link_rate : move->last.rate;
	progress.pass = move->last.pass;
	progress.eta_ms = paused_ms ? 0 : move->last.eta_ms;
	progress.paused_ms = paused_ms;
	progress.foreseen_ms = move->ahead.copy_ms;
	if (move->ahead.copy_ms || move->ahead.pause_ms)
		progress.foreseen_pause_ms = forecast_standstill_ms(&move->ahead);
	progress.method = (char *)copy_method_name(method, move->method);
	progress.held_ms = move->last.held_ms;
	progress.slowed_percent = move->last.slowed_percent;
	progress.slowed_ms = move->last.slowed_ms;
	progress.of_disks = move->last.of_disks && !paused_ms;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	news.progress = &progress;
	agent_send_news(request->agent, &news);
}

static void tell_progress(void *context, const struct migrate_progress *p)
{
	struct request *request = context;
	struct vm_move move;

	pthread_mutex_lock(&request->agent->lock);
	request->guest->move.last = *p;
	move = request->guest->move;
	pthread_mutex_unlock(&request->agent->lock);
	/* Progress is reported at the hand-over; this report would overwrite it. */
	if (!move.suspended)
		send_progress(request, &move, 0);
}

/* Called before the guest's end is reported, because that report includes the move's figures. */
static void report_progress(struct request *request)
{
	uint64_t now_ms = clock_ms();
	struct vm_move move;

	pthread_mutex_lock(&request->agent->lock);
	move = request->guest->move;
	pthread_mutex_unlock(&request->agent->lock);
	if (!move.suspended || !move.active)
		return;
	send_progress(request, &move, clock_wall_ms() - (now_ms - move.suspended_ms));
}

/* From here on the event loop notes what the hand-over has to know. As begin_job_locked(). */
static int begin_move(struct request *request, virConnectPtr conn, bool paused)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(final_status_forget) struct final_status mark = { 0 };
	struct guest *guest = request->guest;
	struct vm_move move = { .active = true, .paused_before = paused };
	int libvirt_id = -1, r = qemu_process_find(guest->uuid, &move.pid);

	if (r < 0)
		return r;
	qemu_process_vcpus_read(move.pid, &move.vcpus);
	move.could_write = write_lock_is_held(move.pid) == 1;
	if (connection_domain(conn, guest->uuid, &domain) == 0) {
		final_status_mark(&mark, virDomainGetName(domain), move.pid);
		libvirt_id = (int)virDomainGetID(domain);
	}
	pthread_mutex_lock(&request->agent->lock);
	r = begin_job_locked(request);
	if (r == 0) {
		move.life = request->agent->life;
		move.number = ++request->agent->moves;
		guest->move = move;
		guest->handed_over = false;
		/* The note is in memory, so this does not block. */
		departure_begin(guest->uuid, libvirt_id, &mark);
		final_status_forget(&guest->last_word);
		guest->last_word = mark;
		mark = (struct final_status){ 0 };
	}
	pthread_mutex_unlock(&request->agent->lock);
	return r;
}

/* over: libvirt has finished it and ended the guest here. Gives whether it was handed over. */
static bool end_move(struct request *request, bool over)
{
	struct guest *guest = request->guest;
	bool handed_over;

	pthread_mutex_lock(&request->agent->lock);
	guest->jobs--;
	guest->move.active = false;
	guest->handed_over |= over;
	handed_over = guest->handed_over;
	pthread_mutex_unlock(&request->agent->lock);
	return handed_over;
}

/*
 * A move is held while the allowed number of earlier moves still copy. They have the link to
 * themselves until the last of their memory is there, for then their guests stand still.
 */
static bool is_held(void *context)
{
	struct request *request = context;
	struct agent *agent = request->agent;
	uint32_t at_once = request->body->migrate->at_once, before = 0;

	pthread_mutex_lock(&agent->lock);
	for (size_t i = 0; i < agent->guests_n; i++) {
		const struct guest *guest = agent->guests[i];

		before += guest->move.active && !guest->handed_over &&
			  guest->move.number < request->guest->move.number;
	}
	pthread_mutex_unlock(&agent->lock);
	return at_once && before >= at_once;
}

/* libvirt binds no address: the routes decide, and must not lead through another network. */
static bool leaves_by(const Wire__DomMigrate *ask, struct outcome *ret)
{
	char source[INTERFACE_ADDRESS_SIZE];

	if (!*ask->network || addresses_source(ask->target, source) < 0 ||
	    text_in_network(source, ask->network))
		return true;
	outcome_set(ret, OUTCOME_REFUSED,
		    "the migration would use the source address %s, which is not in "
		    "migration.network (%s): check the routes to %s (ip route get %s)",
		    source, ask->network, ask->target,
		    ask->target);
	return false;
}

static bool could_be_restored(struct request *request, virConnectPtr conn, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;

	if (connection_domain(conn, request->guest->uuid, &domain) == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	if (!xml)
		outcome_set(ret, OUTCOME_FAILED, "%s", connection_error());
	return xml && way_on_may_leave(request, conn, xml, false, ret);
}

bool vm_may_leave(struct request *request, virConnectPtr conn,
		  const struct migration_method *method, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *xml = NULL;
	char why[sizeof(ret->text) - 20];

	if (connection_domain(conn, request->guest->uuid, &domain) == 0)
		xml = virDomainGetXMLDesc(domain, 0);
	if (xml && !way_on_may_leave(request, conn, xml, method->live, ret))
		return false;
	/* If the guest is gone or cannot be asked, the move itself finds that out. */
	if (!xml || ((method->with_disks ||
		      migrate_judge_own(conn, xml, (const char *const *)method->shared,
					method->shared_n, why, sizeof(why)) != -EPERM) &&
		     image_files_can_leave(xml, request->guest->uuid,
					   (const char *const *)method->shared, method->shared_n,
					   why, sizeof(why)) &&
		     migrate_judge_awake(domain, why, sizeof(why)) == 0 &&
		     (!method->live || migrate_judge_snapshots(domain, why, sizeof(why)) == 0)))
		return true;
	outcome_set(ret, OUTCOME_REFUSED, "the VM cannot leave its node: %s", why);
	return false;
}

/*
 * After a try in vain: one channel where several broke; XBZRLE where whole pages were too many, and
 * after that a slowdown. speed: as the first try has measured it.
 */
static bool take_next_method(struct request *request, virConnectPtr conn, uint64_t speed,
			     struct migration *move, const struct outcome *outcome)
{
	struct copy_means means = vm_copy_means(request->body->migrate, request->guest->uuid);
	uint64_t cache = move->method.cache ? 0 : copy_method_cache(&means, move->stuck_at);

	if ((outcome->code == OUTCOME_FAILED || outcome->code == OUTCOME_UNREACHED) &&
	    move->method.channels && !move->was_aborted) {
		move->method.channels = 0;
		return true;
	}
	if (outcome->code != OUTCOME_HOPELESS || !move->stuck_at || move->slow_from)
		return false;
	if (cache)
		move->method = (struct copy_method){ .cache = cache };
	else if (move->slow_limit.percent)
		vm_choose_slowdown(request, conn, speed, move);
	return cache || move->slow_from;
}

/* Once the guest has stood still, a copy may be complete: that is for the hand-over to settle. */
static bool may_try_again(struct request *request, virConnectPtr conn)
{
	const struct vm_move *move = &request->guest->move;
	bool has_run;

	pthread_mutex_lock(&request->agent->lock);
	has_run = !move->suspended && !move->paused_before && !request->agent->lost &&
		  move->life == request->agent->life;
	pthread_mutex_unlock(&request->agent->lock);
	return has_run && !request->body->migrate->carry && virConnectIsAlive(conn) == 1 &&
	       !atomic_load(&request->answered);
}

static void try_methods(struct request *request, virConnectPtr conn, struct migration *move,
			struct forecast ahead, struct outcome *ret)
{
	int counter = vcpu_time_prepare();
	uint64_t speed = 0;

	do {
		pthread_mutex_lock(&request->agent->lock);
		request->guest->move.ahead = ahead;
		request->guest->move.method = move->method;
		pthread_mutex_unlock(&request->agent->lock);
		migrate_run(conn, move, ret);
		ahead = (struct forecast){ 0 };
		pthread_mutex_lock(&request->agent->lock);
		speed = speed ?: request->guest->move.last.link_rate;
		pthread_mutex_unlock(&request->agent->lock);
	} while (may_try_again(request, conn) &&
		 take_next_method(request, conn, speed, move, ret) && may_try_again(request, conn));
	closep(&counter);
}

static struct migration migration_of(struct request *request)
{
	const Wire__DomMigrate *ask = request->body->migrate;

	return (struct migration){
		.libvirt_uri = request->agent->uri,
		.uuid = request->guest->uuid,
		.connect_uri = ask->connect_uri,
		.data_uri = ask->data_uri,
		.target = ask->target,
		.host = ask->host,
		.tls = ask->tls,
		.to_older = ask->to_older,
		.start_ms = ask->start_ms ? ask->start_ms : START_MS,
		.bandwidth_mib_s = ask->bandwidth_mib_s,
		.speed = ask->speed,
		.max_blackout_ms = ask->max_blackout_ms,
		.max_total_ms = ask->max_total_ms,
		.slow_limit = { ask->max_slowdown, ask->max_slowdown_ms },
		.stall_ms = ask->stall_ms,
		.due_ms = request->job.due_ms,
		.shared_paths = (const char *const *)ask->shared_paths,
		.shared_n = ask->n_shared_paths,
		.carry = ask->carry,
		/* libvirt cannot raise the speed of the disks' copy afterwards. */
		.is_held = ask->carry ? NULL : is_held,
		.cancel = &request->guest->cancel,
		.progress = tell_progress,
		.context = request,
	};
}

/* The agent itself cancels a move whose guest falls asleep or crashes (libvirt_events.c). */
static void settle_cancel(struct request *request, virConnectPtr conn, struct outcome *outcome)
{
	bool has_panicked;

	pthread_mutex_lock(&request->agent->lock);
	has_panicked = outcome->code == OUTCOME_CANCELLED && request->guest->move.has_panicked;
	if (outcome->code == OUTCOME_CANCELLED && request->guest->move.upset)
		outcome_set(outcome, OUTCOME_FAILED, "%s", request->guest->move.upset);
	pthread_mutex_unlock(&request->agent->lock);
	if (has_panicked)
		lifecycle_keep_crashed(conn, request->guest->uuid);
}

/* False: it did not even begin. */
static bool run_move(struct request *request, virConnectPtr conn, struct outcome *ret)
{
	const Wire__DomMigrate *ask = request->body->migrate;
	struct migration_method method = { true, ask->shared_paths, ask->n_shared_paths,
					   ask->carry != NULL };
	struct forecast ahead = { 0 };
	struct migration move = migration_of(request);

	if (!leaves_by(ask, ret) || !vm_may_leave(request, conn, &method, ret) ||
	    !other_backup_spares(conn, move.uuid, ask->ends_backup, ret) ||
	    !vm_look_ahead(request, conn, &ahead, &move, ret) ||
	    !drives_eject_gone(conn, request->body, ret) ||
	    (ask->carry && !vm_carry_begin(request, conn, ret)))
		return false;
	/* The forecast is that of the memory alone. */
	if (ask->carry)
		ahead.copy_ms = 0;
	move.max_downtime_ms = ahead.verdict == FORECAST_LONGER_PAUSE ? (uint32_t)ahead.pause_ms
								      : ask->max_downtime_ms;
	try_methods(request, conn, &move, ahead, ret);
	way_on_judge_failure(request, conn, ret);
	return ret->code != OUTCOME_REFUSED;
}

/*
 * Its memory may have been complete there: then its block devices are inactive, see
 * migrate/libvirt/block_inactive.h.
 */
static void note_failed(struct request *request, struct libvirt_connection *link, bool paused)
{
	struct guest *guest = request->guest;

	if (guest_lock(guest, VM_LOOK_MS) < 0)
		return;
	guest_look_locked(request->agent, guest, link);
	guest_mend_disks_locked(request->agent, guest, link);
	if (guest->last.state == DOMAIN_STATE_PAUSED)
		guest->torn_id = guest->last.libvirt_id;
	else if (guest->last.state == DOMAIN_STATE_UNKNOWN && paused)
		guest->torn_id = guest->present_id;
	guest_unlock(guest);
}

/*
 * libvirtd waits for a move that is under way before it goes, and takes no orders meanwhile. So
 * only a move that is about to end gets there; the destination drops what has come of the others.
 * Gives how long it is waited for, 0: it is not. The rest of a pass does not show how many follow,
 * and a short move may be over before anything is known of its speed.
 */
static uint64_t worth_ms(struct request *request)
{
	const struct vm_move *move = &request->guest->move;
	uint64_t left_ms;
	bool suspended;

	pthread_mutex_lock(&request->agent->lock);
	suspended = move->suspended;
	left_ms = move->last.rate ? move->last.eta_ms : move->ahead.copy_ms;
	pthread_mutex_unlock(&request->agent->lock);
	if (suspended)
		return CLOSING_MS;
	return left_ms < NEAR_MS && !is_held(request) ? 2 * NEAR_MS : 0;
}

/* Has libvirtd closed its connections, so that it may be ending the move all the same? */
static bool is_closing(struct agent *agent, unsigned life, uint64_t since_ms)
{
	bool closing;

	pthread_mutex_lock(&agent->lock);
	if (agent->life != life)
		closing = false; /* the next one answers */
	else if (agent->lost || !agent->connected)
		closing = agent->closed;
	else
		closing = clock_ms() < since_ms + NOTICE_MS;
	pthread_mutex_unlock(&agent->lock);
	return closing;
}

/*
 * A libvirtd that is stopped closes its connections, and then ends what it has begun. So the move
 * is under way until another one answers, which has called off what was not at its end by then.
 * Gives whether it went away. A libvirtd that hangs ends nothing. The next one removes the status
 * file, so that is read in time.
 */
static bool outlast_libvirtd(struct request *request, virConnectPtr conn)
{
	uint64_t begun_ms = clock_ms();
	struct agent *agent = request->agent;
	struct guest *guest = request->guest;
	unsigned life = guest->move.life;

	if (virConnectIsAlive(conn) == 1)
		return false;
	while (!guest_read_last_word(agent, guest) && clock_ms() < begun_ms + worth_ms(request) &&
	       !atomic_load(&request->answered) && is_closing(agent, life, begun_ms))
		clock_sleep(CLOSING_LOOK_MS);
	guest_read_last_word(agent, guest);
	return true;
}

/* There is no hand-over, so the events of the move are not noted. */
static void do_postcopy(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome = { OUTCOME_FAILED, "the VM is already being migrated or saved" };
	virConnectPtr conn = connect_or_finish(request, link);
	struct migration move = migration_of(request);
	struct outcome refusal;
	int r;

	if (!conn)
		return;
	if (!upkeep_before_leaving(request->agent, request->guest, conn, &refusal)) {
		/* Only a guest that has not left can sleep or crash here. */
		refusal.code = OUTCOME_RAN_ON;
		migrate_request_finish(request, link, &refusal);
		return;
	}
	pthread_mutex_lock(&request->agent->lock);
	r = begin_job_locked(request);
	if (r == 0)
		request->guest->move = (struct vm_move){ 0 };
	pthread_mutex_unlock(&request->agent->lock);
	if (r == 0) {
		move.stream = &request->guest->stream;
		postcopy_run(conn, &move, &outcome);
		end_move(request, outcome.code == OUTCOME_OK);
	}
	migrate_request_finish(request, link, &outcome);
}

static void do_precopy(struct request *request, struct libvirt_connection *link)
{
	bool begun, outlasted = false;
	struct outcome outcome;
	struct guest_state guest_state;
	virConnectPtr conn;
	int r;

	guest_state = look_how_it_stands(request, link);
	conn = connect_if_active(request, link, guest_state);
	if (!conn)
		return;
	r = begin_move(request, conn, guest_state.paused);
	if (r < 0) {
		outcome_set(&outcome, r == -ESRCH ? OUTCOME_ABSENT : OUTCOME_REFUSED, "%s",
			    r == -ESRCH   ? "the VM is not on this node"
			    : r == -EBUSY ? "the VM is already being migrated or saved"
					  : strerror(-r));
		migrate_request_finish(request, link, &outcome);
		return;
	}
	begun = run_move(request, conn, &outcome);
	if (begun && outcome.code != OUTCOME_OK)
		outlasted = outlast_libvirtd(request, conn);
	settle_cancel(request, conn, &outcome);
	/* libvirt calls it a failure when we ended the source before it could. */
	if (end_move(request, outcome.code == OUTCOME_OK) &&
	    (outcome.code == OUTCOME_ABSENT || outlasted))
		outcome_set(&outcome, OUTCOME_OK, "handed over");
	/* libvirt refuses a guest that a disk has paused before it copies anything. */
	if (begun && outcome.code != OUTCOME_OK &&
	    !(guest_state.by_disk && look_how_it_stands(request, link).by_disk))
		note_failed(request, link, guest_state.paused);
	migrate_request_finish(request, link, &outcome);
}

void vm_do_migrate(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomMigrate *ask = request->body->migrate;
	struct agent *agent = request->agent;
	struct outcome outcome;

	/* A post-copy must not wait. If its guest no longer fits, the destination refuses it. */
	if (!cpu_restart_before_leaving(request, link, ask->postcopy ? NULL : ask->topology,
					&outcome)) {
		migrate_request_finish(request, link, &outcome);
		return;
	}
	if (ask->postcopy)
		do_postcopy(request, link);
	else
		do_precopy(request, link);
	cpu_restart_allow(agent);
}

/* ---------------------------------------------------------------- hand-over */

/* It stands still, and is killed if there is no doubt: its end may be seen before we are back. */
static bool ran_on(void *context, bool has_stood)
{
	struct request *request = context;
	struct agent *agent = request->agent;
	const struct vm_move *move = &request->guest->move;
	bool doubt;

	pthread_mutex_lock(&agent->lock);
	doubt = !has_stood && (move->resumed || !move->active || !agent->connected ||
			       move->life != agent->life);
	request->guest->handed_over = !doubt;
	pthread_mutex_unlock(&agent->lock);
	return doubt;
}

static void run_hand_over(struct request *request, virConnectPtr conn, struct outcome *ret)
{
	struct agent *agent = request->agent;
	struct guest *guest = request->guest;
	struct handover handover = {
		.uuid = guest->uuid,
		.guard_ms = request->body->hand_over->guard_ms,
		.timeout_ms = GONE_MS,
		.ran_on = ran_on,
		.context = request,
	};
	bool was_away;

	pthread_mutex_lock(&agent->lock);
	was_away = guest->move.number && guest->move.life != agent->life;
	if (!guest->move.asked_ms)
		guest->move.asked_ms = clock_ms();
	handover.pid = guest->move.pid;
	handover.suspended = guest->move.suspended && guest->move.active;
	handover.paused_before = guest->move.paused_before && guest->move.active;
	handover.suspended_ms = guest->move.suspended_ms;
	handover.asked_ms = guest->move.asked_ms;
	handover.vcpus = guest->move.vcpus;
	handover.could_write = guest->move.could_write;
	pthread_mutex_unlock(&agent->lock);
	handover_run(conn, &handover, ret);
	if (ret->code != OUTCOME_RAN_ON)
		return;
	if (was_away)
		outcome_set(ret, OUTCOME_RAN_ON,
			    "the source VM was left untouched: libvirtd exited before the "
			    "migration finished, and may have resumed it");
	pthread_mutex_lock(&agent->lock);
	guest->handed_over = false;
	pthread_mutex_unlock(&agent->lock);
}

/* It was seen to stand still until it ended, or was ending. */
static bool has_stood(struct agent *agent, struct guest *guest, pid_t *ret_pid)
{
	bool stood = false;

	for (int i = 0; i < STOOD_TRIES && !stood; i++) {
		if (i > 0)
			clock_sleep(1);
		stood = guest_read_last_word(agent, guest);
		pthread_mutex_lock(&agent->lock);
		*ret_pid = guest->move.pid;
		pthread_mutex_unlock(&agent->lock);
	}
	return stood;
}

/*
 * Mostly libvirt has begun to end it by now. The rest of the process does nothing any more, and
 * libvirt is too busy with it to answer.
 */
static bool has_ended(struct request *request)
{
	pid_t pid;

	return has_stood(request->agent, request->guest, &pid) &&
	       handover_clear(request->guest->uuid, pid, GONE_MS);
}

/*
 * Only a libvirtd that answers is believed to have resumed the source. One that has gone may have
 * ended the move instead, or be about to: the next one settles the result.
 */
static void doubt_refusal(struct request *request, virConnectPtr conn, struct outcome *outcome)
{
	struct agent *agent = request->agent;
	bool heard, handed_over;

	pthread_mutex_lock(&agent->lock);
	heard = agent->connected && !agent->lost;
	handed_over = request->guest->handed_over;
	pthread_mutex_unlock(&agent->lock);
	if (handed_over)
		outcome_set(outcome, OUTCOME_TIMEOUT, "the source QEMU process is still exiting");
	else if (!heard || virConnectIsAlive(conn) != 1)
		outcome_set(outcome, OUTCOME_TIMEOUT,
			    "libvirtd exited; it is not yet known whether it resumed the source "
			    "VM");
}

/* An absent libvirtd cannot be asked, but may not be needed. */
static void end_source(struct request *request, struct libvirt_connection *link,
		       struct outcome *ret)
{
	char why[VM_WHY_SIZE];
	virConnectPtr conn;

	if (agent_connect(request->agent, link, &conn, why) < 0)
		conn = NULL;
	run_hand_over(request, conn, ret);
	/* Or the source has ended while libvirt was asked. */
	if (ret->code != OUTCOME_OK && has_ended(request))
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else if (ret->code == OUTCOME_RAN_ON)
		doubt_refusal(request, conn, ret);
	if (!conn && ret->code != OUTCOME_OK)
		outcome_set(ret, OUTCOME_FAILED, "%s", why);
}

void vm_do_hand_over(struct request *request, struct libvirt_connection *link)
{
	struct outcome outcome = { .code = OUTCOME_OK };

	report_progress(request);
	if (!has_ended(request))
		end_source(request, link, &outcome);
	/* A source that was gone before may have been ended by libvirt, which then reports how. */
	if (outcome.code != OUTCOME_OK) {
		migrate_request_finish(request, link, &outcome);
		return;
	}
	/*
	 * The destination waits for this answer, so libvirt is not asked: it keeps the domain
	 * locked for 200 ms while it ends a process that is gone already.
	 */
	if (guest_lock(request->guest, LOCK_MS) == 0) {
		guest_gone_locked(request->agent, request->guest);
		request_finish_locked(request, WIRE__AGENT_REPLY__CODE__OK, outcome.text);
		guest_unlock(request->guest);
	} else {
		request_finish_told(request, WIRE__AGENT_REPLY__CODE__OK, outcome.text, NULL);
	}
	pthread_mutex_lock(&request->agent->lock);
	request->guest->move.is_answered = true;
	pthread_mutex_unlock(&request->agent->lock);
	guest_queue_look(request->agent, request->guest, (struct guest_look){ 0 });
}

/* A migration of this agent has a watcher of its own. The lock keeps the brief stop unreported. */
static void watch_stray_cancel(struct agent *agent, struct guest *guest, virConnectPtr conn)
{
	bool is_ours;

	pthread_mutex_lock(&agent->lock);
	is_ours = guest->jobs > 0;
	pthread_mutex_unlock(&agent->lock);
	if (is_ours || guest_lock(guest, VM_LOOK_MS) < 0)
		return;
	missed_cancel_watch(&guest->missed, conn, guest->uuid);
	guest_unlock(guest);
}

void vm_do_cancel(struct request *request, struct libvirt_connection *link)
{
	virConnectPtr conn = connect_or_finish(request, link);
	struct outcome outcome;
	bool is_overtaken;

	if (!conn)
		return;
	if (request->body->cancel->only_look) {
		migrate_request_finish(request, link, &(struct outcome){ .code = OUTCOME_OK });
		return;
	}
	pthread_mutex_lock(&request->agent->lock);
	/* While it waited for libvirt, its move may have ended, and the next one begun. */
	is_overtaken = request->guest->cancels_before_job > request->cancels;
	if (!is_overtaken)
		atomic_store(&request->guest->cancel, true);
	pthread_mutex_unlock(&request->agent->lock);
	if (is_overtaken) {
		outcome_set(&outcome, OUTCOME_OK, "the job has already ended");
	} else {
		migrate_abort(conn, request->guest->uuid, &outcome);
		watch_stray_cancel(request->agent, request->guest, conn);
	}
	migrate_request_finish(request, link, &outcome);
}

/* ---------------------------------------------------------------- by way of a file */

/*
 * After it was saved it went on, and ended in another way: the image is older than its disks. A
 * live save destroys or kills the guest itself, and an earlier agent may have ordered that.
 */
static bool ended_otherwise(struct agent *agent, struct guest *guest)
{
	bool otherwise;

	pthread_mutex_lock(&agent->lock);
	if (guest->save_was_live || guest->stopped == VIR_DOMAIN_EVENT_STOPPED_DESTROYED)
		otherwise = guest->has_run;
	else
		otherwise = guest->stopped >= 0;
	otherwise &= guest->stopped != VIR_DOMAIN_EVENT_STOPPED_SAVED;
	pthread_mutex_unlock(&agent->lock);
	return otherwise;
}

/* The daemon then cancels the save, as it does at the deadline. */
static void give_up_save(void *context)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	_cleanup_(freep) char *text =
		mem_printf("saving the VM's memory made no progress for %d minutes: check the "
			   "volume that it is written to", SAVE_STALL_MINUTES);

	reply.code = WIRE__AGENT_REPLY__CODE__TIMEOUT;
	reply.text = text;
	request_answer(context, &reply);
}

static bool saved_guest_has_panicked(void *context)
{
	struct request *request = context;
	bool has_panicked;

	pthread_mutex_lock(&request->agent->lock);
	has_panicked = request->guest->move.has_panicked;
	pthread_mutex_unlock(&request->agent->lock);
	return has_panicked;
}

/* libvirt's event does not tell which client has destroyed the guest. */
static void note_end_by_save(void *context)
{
	struct request *request = context;

	pthread_mutex_lock(&request->agent->lock);
	request->guest->ending = true;
	pthread_mutex_unlock(&request->agent->lock);
}

/* The guest has run since the live save, which does not make the next image stale. */
static bool fall_back_to_ordinary_save(void *context)
{
	struct request *request = context;

	pthread_mutex_lock(&request->agent->lock);
	request->guest->save_was_live = false;
	pthread_mutex_unlock(&request->agent->lock);
	return !atomic_load(&request->answered);
}

static void run_save(struct request *request, virConnectPtr conn, bool live, struct outcome *ret)
{
	struct live_save save = { .has_panicked = saved_guest_has_panicked,
				  .before_end = note_end_by_save,
				  .falls_back = fall_back_to_ordinary_save,
				  .context = request,
				  .due_ms = request->job.due_ms };
	struct guest *guest = request->guest;
	struct save_watch *watch = NULL;
	pid_t pid;

	if (qemu_process_find(guest->uuid, &pid) == 0)
		watch = save_watch_begin(pid, SAVE_STALL_MINUTES * 60000, give_up_save, request);
	saved_memory_save(conn, guest->uuid, request->body->save->path, live ? &save : NULL,
			  &guest->cancel, ret);
	save_watch_end(watch);
	/* The image may be complete, on a share that was unmounted during the save. */
	if (ret->code == OUTCOME_ABSENT &&
	    vm_facts_lacks_mark(request->agent, request->body->save->path))
		outcome_set(ret, OUTCOME_TIMEOUT, VM_LACKS_MARK, request->body->save->path);
	if (live)
		settle_cancel(request, conn, ret);
}

/* As begin_job_locked(). */
static int begin_save(struct request *request, bool live)
{
	struct guest *guest = request->guest;
	pid_t pid;
	bool is_gone = !live && qemu_process_find(guest->uuid, &pid) == -ESRCH;
	int r;

	pthread_mutex_lock(&request->agent->lock);
	r = begin_job_locked(request);
	/* Without a guest, the order only asks what has become of the last save. */
	if (r == 0 && !is_gone)
		guest->save_was_live = live;
	if (r == 0)
		guest->move.halted_ms = 0;
	if (r == 0 && live) {
		guest->move.is_live_save = true;
		guest->move.upset = NULL;
		guest->move.has_panicked = guest->has_run = false;
	}
	pthread_mutex_unlock(&request->agent->lock);
	return r;
}

static void tell_pause_of_save(struct request *request)
{
	uint64_t halted_ms;

	pthread_mutex_lock(&request->agent->lock);
	halted_ms = request->guest->move.halted_ms;
	pthread_mutex_unlock(&request->agent->lock);
	if (halted_ms)
		send_progress(request, &(struct vm_move){ 0 },
			      clock_wall_ms() - (clock_ms() - halted_ms));
}

/* No other node could restore a file below a missing mount, and the mount would hide it. */
static bool may_save_there(struct request *request, struct outcome *ret)
{
	const char *path = request->body->save->path;
	pid_t pid;

	/* Without a guest, the order only asks what has become of the last save. */
	if (qemu_process_find(request->guest->uuid, &pid) < 0 ||
	    !vm_facts_lacks_mark(request->agent, path))
		return true;
	outcome_set(ret, OUTCOME_REFUSED, VM_LACKS_MARK, path);
	return false;
}

void vm_do_save(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomSave *ask = request->body->save;
	struct migration_method method = { false, ask->shared_paths, ask->n_shared_paths, false };
	struct guest_state guest_state = look_how_it_stands(request, link);
	virConnectPtr conn = connect_if_active(request, link, guest_state);
	bool live = ask->live && guest_state.runs;
	struct agent *agent = request->agent;
	struct guest *guest = request->guest;
	struct outcome outcome;

	if (!conn)
		return;
	if (!may_save_there(request, &outcome) ||
	    (ask->leaves && !vm_may_leave(request, conn, &method, &outcome)) ||
	    (ask->checks && !could_be_restored(request, conn, &outcome)) ||
	    !other_backup_spares(conn, guest->uuid, ask->ends_backup, &outcome) ||
	    (ask->leaves && !drives_eject_gone(conn, request->body, &outcome))) {
		migrate_request_finish(request, link, &outcome);
		return;
	}
	if (begin_save(request, live) < 0) {
		outcome_set(&outcome, OUTCOME_TIMEOUT,
			    "the VM is still being migrated or saved; the result is not known yet");
		migrate_request_finish(request, link, &outcome);
		return;
	}
	run_save(request, conn, live, &outcome);
	if (outcome.code == OUTCOME_OK && ended_otherwise(agent, guest))
		outcome_set(&outcome, OUTCOME_ABSENT,
			    "the VM stopped without being saved");
	if (outcome.code == OUTCOME_OK && guest_state.runs)
		tell_pause_of_save(request);
	pthread_mutex_lock(&agent->lock);
	guest->jobs--;
	guest->move.is_live_save = false;
	pthread_mutex_unlock(&agent->lock);
	if (live && (outcome.code == OUTCOME_FAILED || outcome.code == OUTCOME_CANCELLED))
		note_failed(request, link, false);
	migrate_request_finish(request, link, &outcome);
}

/* No source has checked the disks of a guest that was saved for a stop of the cluster. */
static bool restore_has_data(struct request *request, virConnectPtr conn, struct outcome *ret)
{
	const Wire__DomStart *data = request->body->restore->data;
	char why[WIRE_TEXT_MAX + 1];

	if (!data)
		return true;
	if (vm_has_latest_data(request, conn, data, why, sizeof(why)) &&
	    !(data->elsewhere &&
	      image_files_have_own(data->disks, data->n_disks,
				   (const char *const *)data->shared_paths, data->n_shared_paths,
				   false, why, sizeof(why))))
		return true;
	outcome_set(ret, OUTCOME_FAILED,
		    "%.500s; the saved memory needs the original disk under its original name; if "
		    "you change the disk, use vm start --cold", why);
	return false;
}

void vm_do_restore(struct request *request, struct libvirt_connection *link)
{
	const Wire__DomRestore *ask = request->body->restore;
	virConnectPtr conn = connect_or_finish(request, link);
	_cleanup_(freep) char *xml = NULL;
	struct outcome outcome;

	if (!conn)
		return;
	/* After a revert, the top images are there only for the second check. */
	if (!restore_has_data(request, conn, &outcome) ||
	    (ask->files && !(snapshot_before_restore(conn, ask, &xml, &outcome) &&
			     restore_has_data(request, conn, &outcome)))) {
		migrate_request_finish(request, link, &outcome);
		return;
	}
	drives_before_restore(conn, request->body, &xml);
	if (guest_making(request->agent, request->guest) < 0) {
		outcome_set(&outcome, OUTCOME_FAILED, "libvirt did not report the VM's state");
	} else {
		struct topology_target target = cpu_restart_target(ask->topology);

		saved_memory_restore(conn, request->guest->uuid, ask->path, xml,
				     ask->topology ? &target : NULL, &outcome);
		guest_made(request->agent, request->guest);
	}
	migrate_request_finish(request, link, &outcome);
	guest_queue_look(request->agent, request->guest, (struct guest_look){ .live = true });
}

void vm_do_drop_image(struct request *request, struct libvirt_connection *link)
{
	struct agent *agent = request->agent;
	struct outcome outcome;
	bool busy;

	pthread_mutex_lock(&agent->lock);
	busy = agent->drops >= DROPS_MAX;
	agent->drops += !busy;
	pthread_mutex_unlock(&agent->lock);
	if (busy) {
		outcome_set(&outcome, OUTCOME_FAILED, "%d removals are already in progress",
			    DROPS_MAX);
		migrate_request_finish(request, link, &outcome);
		return;
	}
	saved_memory_drop(request->body->drop_image->path, &outcome);
	pthread_mutex_lock(&agent->lock);
	agent->drops--;
	pthread_mutex_unlock(&agent->lock);
	migrate_request_finish(request, link, &outcome);
}

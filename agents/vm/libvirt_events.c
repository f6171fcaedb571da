/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The event connection: kept open by a thread of its own, opened anew when it breaks.
 *
 * An event only says where to look: a report always holds what a look finds afterwards. The one
 * exception is what cannot be found out later: why a guest stopped, and the moment at which a move
 * suspended it.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>

#include "agents/vm/vm.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

enum { BACKOFF_MIN_MS = 200, BACKOFF_MAX_MS = 2000, EVENT_LATE_MS = 1000 };

/* ---------------------------------------------------------------- callbacks */

/* The move has stopped its virtual CPUs: from here on they must not have run. */
static void note_suspended(struct agent *agent, struct guest *guest, virConnectPtr conn)
{
	uint64_t now_ms = clock_ms();
	struct qemu_process_vcpus vcpus = { 0 };
	pid_t pid;
	bool active;

	pthread_mutex_lock(&agent->lock);
	active = guest->move.active;
	pid = guest->move.pid;
	pthread_mutex_unlock(&agent->lock);
	if (!active || qemu_process_vcpus_read(pid, &vcpus) < 0)
		return;
	pthread_mutex_lock(&agent->lock);
	guest->move.suspended = true;
	guest->move.suspended_ms = now_ms;
	guest->move.vcpus = vcpus;
	pthread_mutex_unlock(&agent->lock);
	guest_watch_standstill(agent, guest, conn);
}

/*
 * libvirt's migration of a sleeping guest never ends, and cannot be cancelled once the memory is
 * copied. A crashed one would be resumed at the destination.
 */
static void cancel_upset_move_locked(struct guest *guest, bool has_panicked)
{
	if (!guest->move.is_live_save && (!guest->move.active || guest->move.suspended))
		return;
	guest->move.has_panicked = has_panicked;
	guest->move.upset = has_panicked ? "the guest crashed during the migration"
					 : "the guest went to sleep during the migration: try "
					   "again (this wakes the guest), and disable sleep in the "
					   "guest";
	atomic_store(&guest->cancel, true);
}

static void note_event(struct agent *agent, struct guest *guest, virConnectPtr conn, int event,
		       int detail)
{
	if (event == VIR_DOMAIN_EVENT_SUSPENDED && detail == VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED)
		note_suspended(agent, guest, conn);
	pthread_mutex_lock(&agent->lock);
	if (event == VIR_DOMAIN_EVENT_STOPPED)
		guest->stopped = detail;
	if (event == VIR_DOMAIN_EVENT_SHUTDOWN)
		guest->shutdown = detail;
	if (event == VIR_DOMAIN_EVENT_PMSUSPENDED)
		cancel_upset_move_locked(guest, false);
	if (event == VIR_DOMAIN_EVENT_CRASHED && detail == VIR_DOMAIN_EVENT_CRASHED_PANICKED) {
		cancel_upset_move_locked(guest, true);
		atomic_store(&guest->has_panicked, true);
	}
	if (event == VIR_DOMAIN_EVENT_STARTED || event == VIR_DOMAIN_EVENT_RESUMED) {
		guest->stopped = guest->shutdown = -1; /* a late event of an earlier life */
		guest->handed_over = false;
	}
	if (event == VIR_DOMAIN_EVENT_SUSPENDED && !guest->move.halted_ms)
		guest->move.halted_ms = clock_ms();
	if (event == VIR_DOMAIN_EVENT_RESUMED) {
		guest->move.resumed = guest->has_run = true;
		guest->move.halted_ms = 0;
	}
	pthread_mutex_unlock(&agent->lock);
}

static int on_lifecycle(virConnectPtr conn, virDomainPtr domain, int event, int detail,
			void *context)
{
	struct agent *agent = context;
	struct guest_look how = {
		.settle = event == VIR_DOMAIN_EVENT_SUSPENDED,
		.live = event == VIR_DOMAIN_EVENT_RESUMED,
	};
	char uuid[VIR_UUID_STRING_BUFLEN];
	struct guest *guest;

	pthread_mutex_lock(&agent->lock);
	agent->has_events = true;
	pthread_mutex_unlock(&agent->lock);
	if (virDomainGetUUIDString(domain, uuid) < 0)
		return 0;
	guest = guest_find(agent, uuid);
	if (guest) {
		note_event(agent, guest, conn, event, detail);
		upkeep_event(agent, guest, event, detail);
		if (event == VIR_DOMAIN_EVENT_STARTED || event == VIR_DOMAIN_EVENT_STOPPED)
			heartbeat_new_boot(agent, guest);
		else if (event == VIR_DOMAIN_EVENT_RESUMED)
			heartbeat_resumed(agent, guest);
		else
			heartbeat_doubt(agent, guest);
		guest_queue_event(agent, guest, how);
	} else if (event != VIR_DOMAIN_EVENT_STOPPED && event != VIR_DOMAIN_EVENT_UNDEFINED) {
		guest_queue_stranger(agent, uuid);
	}
	return 0;
}

/* The definition of a guest that runs may have changed. */
static void look_at_live(struct agent *agent, virDomainPtr domain)
{
	char uuid[VIR_UUID_STRING_BUFLEN];
	struct guest *guest =
		virDomainGetUUIDString(domain, uuid) < 0 ? NULL : guest_find(agent, uuid);

	if (guest)
		guest_queue_look(agent, guest, (struct guest_look){ .live = true });
}

static void on_device(virConnectPtr conn, virDomainPtr domain, const char *alias, void *context)
{
	look_at_live(context, domain);
}

static void on_block_job(virConnectPtr conn, virDomainPtr domain, const char *disk, int type,
			 int status, void *context)
{
	look_at_live(context, domain);
}

static void on_balloon(virConnectPtr conn, virDomainPtr domain, unsigned long long actual,
		       void *context)
{
	look_at_live(context, domain);
}

static void on_metadata(virConnectPtr conn, virDomainPtr domain, int type, const char *uri,
			void *context)
{
	look_at_live(context, domain);
}

static struct guest *guest_of_event(struct agent *agent, virDomainPtr domain)
{
	char uuid[VIR_UUID_STRING_BUFLEN];

	return virDomainGetUUIDString(domain, uuid) < 0 ? NULL : guest_find(agent, uuid);
}

static void on_reboot(virConnectPtr conn, virDomainPtr domain, void *context)
{
	struct guest *guest = guest_of_event(context, domain);

	if (!guest)
		return;
	heartbeat_new_boot(context, guest);
	upkeep_new_boot(context, guest);
}

static void on_guest_agent(virConnectPtr conn, virDomainPtr domain, int state, int reason,
			   void *context)
{
	struct guest *guest = guest_of_event(context, domain);

	if (guest)
		heartbeat_doubt(context, guest);
}

static void on_watchdog(virConnectPtr conn, virDomainPtr domain, int action, void *context)
{
	struct guest *guest = guest_of_event(context, domain);

	if (guest)
		heartbeat_fired(context, guest,
				action == VIR_DOMAIN_EVENT_WATCHDOG_RESET ||
					action == VIR_DOMAIN_EVENT_WATCHDOG_POWEROFF ||
					action == VIR_DOMAIN_EVENT_WATCHDOG_SHUTDOWN,
				action == VIR_DOMAIN_EVENT_WATCHDOG_PAUSE);
}

/*
 * libvirt handles a panic only after a migration, and takes the pause that follows it for the end
 * of the copy. QEMU's own event comes at once, and before that of the pause.
 */
static void on_panic(virConnectPtr conn, virDomainPtr domain, const char *event, long long seconds,
		     unsigned micros, const char *details, void *context)
{
	struct agent *agent = context;
	struct guest *guest = guest_of_event(agent, domain);

	if (!guest)
		return;
	pthread_mutex_lock(&agent->lock);
	cancel_upset_move_locked(guest, true);
	pthread_mutex_unlock(&agent->lock);
}

static void on_close(virConnectPtr conn, int reason, void *context)
{
	struct agent *agent = context;

	pthread_mutex_lock(&agent->lock);
	agent->lost = true;
	agent->closed = reason == VIR_CONNECT_CLOSE_REASON_EOF ||
			reason == VIR_CONNECT_CLOSE_REASON_ERROR;
	pthread_cond_signal(&agent->lost_cond);
	pthread_mutex_unlock(&agent->lock);
}

/* By way of the one type that stands for any function: clang warns of a direct cast. */
#define CALLBACK(function) VIR_DOMAIN_EVENT_CALLBACK((void (*)(void))(function))

static const struct {
	int id;
	virConnectDomainEventGenericCallback call;
} callbacks[] = {
	{ VIR_DOMAIN_EVENT_ID_LIFECYCLE, CALLBACK(on_lifecycle) },
	{ VIR_DOMAIN_EVENT_ID_REBOOT, CALLBACK(on_reboot) },
	{ VIR_DOMAIN_EVENT_ID_AGENT_LIFECYCLE, CALLBACK(on_guest_agent) },
	{ VIR_DOMAIN_EVENT_ID_WATCHDOG, CALLBACK(on_watchdog) },
	{ VIR_DOMAIN_EVENT_ID_DEVICE_ADDED, CALLBACK(on_device) },
	{ VIR_DOMAIN_EVENT_ID_DEVICE_REMOVED, CALLBACK(on_device) },
	{ VIR_DOMAIN_EVENT_ID_BLOCK_JOB_2, CALLBACK(on_block_job) },
	{ VIR_DOMAIN_EVENT_ID_BALLOON_CHANGE, CALLBACK(on_balloon) },
	{ VIR_DOMAIN_EVENT_ID_METADATA_CHANGE, CALLBACK(on_metadata) },
};

enum { CALLBACKS = sizeof(callbacks) / sizeof(callbacks[0]) };

/* ---------------------------------------------------------------- the keeper */

/* The ids of the registered callbacks; -1: none. */
struct subscription {
	int ids[CALLBACKS], panics;
};

static int events_subscribe(struct agent *agent, virConnectPtr conn, struct subscription *ret)
{
	memset(ret, -1, sizeof(*ret));
	for (size_t i = 0; i < CALLBACKS; i++) {
		ret->ids[i] = virConnectDomainEventRegisterAny(conn, NULL, callbacks[i].id,
							       callbacks[i].call, agent, NULL);
		if (ret->ids[i] < 0)
			return -ENOTCONN;
	}
	/* Only the QEMU driver has these events. */
	ret->panics = virConnectDomainQemuMonitorEventRegister(conn, NULL, "GUEST_PANICKED",
							       on_panic, agent, NULL, 0);
	return 0;
}

static void events_unsubscribe(virConnectPtr conn, const struct subscription *subscription)
{
	if (subscription->panics >= 0)
		virConnectDomainQemuMonitorEventDeregister(conn, subscription->panics);
	for (size_t i = 0; i < CALLBACKS; i++)
		if (subscription->ids[i] >= 0)
			virConnectDomainEventDeregisterAny(conn, subscription->ids[i]);
}

/* Everything that was known from events is in doubt now: life changes, and all is looked at. */
static void set_connected(struct agent *agent, bool connected, const char *why)
{
	bool before;

	pthread_mutex_lock(&agent->lock);
	before = agent->connected;
	agent->connected = connected;
	agent->life += connected;
	snprintf(agent->why, sizeof(agent->why), VM_LIBVIRT_IS_SILENT, agent->uri, why);
	pthread_mutex_unlock(&agent->lock);
	if (before || connected)
		guest_queue_all(agent, (struct guest_look){ .forced = connected });
	vm_facts_queue(agent, connected);
	if (write(agent->wakeup, &(uint64_t){ 1 }, sizeof(uint64_t)) < 0)
		return; /* the counter is full: it is ringing */
}

/* Returns true if the first event is overdue, or false once the connection is lost. */
static bool await_missing_event(struct agent *agent)
{
	bool is_missing = false;

	pthread_mutex_lock(&agent->lock);
	while (!agent->lost && !is_missing) {
		struct timespec until = clock_deadline(EVENT_LATE_MS);

		if (!agent->event_is_due) {
			pthread_cond_wait(&agent->lost_cond, &agent->lock);
			continue;
		}
		while (!agent->lost && pthread_cond_clockwait(&agent->lost_cond, &agent->lock,
							      CLOCK_MONOTONIC, &until) == 0)
			;
		agent->event_is_due = false;
		is_missing = !agent->lost && !agent->has_events;
	}
	pthread_mutex_unlock(&agent->lock);
	return is_missing;
}

/*
 * An event that libvirtd queues just as its last subscriber leaves blocks the queue, until all
 * subscribers leave once more (migrate/libvirt/README.md). Leaving can cause the same block, so it
 * is no use as a precaution.
 */
static void listen_until_lost(struct agent *agent, virConnectPtr conn,
			      struct subscription *subscription)
{
	while (await_missing_event(agent)) {
		fprintf(stderr, "agent kind=vm no-events reason=\"libvirtd sends no events, so the "
				"agent subscribes again; if this repeats, restart libvirtd\"\n");
		events_unsubscribe(conn, subscription);
		if (events_subscribe(agent, conn, subscription) < 0)
			return;
		guest_queue_all(agent, (struct guest_look){ 0 });
	}
}

/* One life of the connection. True if there was one. */
static bool keep_once(struct agent *agent)
{
	struct libvirt_connection link = { .uri = agent->uri };
	struct subscription subscription;
	virConnectPtr conn;

	pthread_mutex_lock(&agent->lock);
	agent->lost = agent->has_events = agent->event_is_due = false;
	pthread_mutex_unlock(&agent->lock);
	if (connection_get(&link, &conn) < 0) {
		set_connected(agent, false, connection_error());
		return false;
	}
	if (events_subscribe(agent, conn, &subscription) == 0 &&
	    virConnectRegisterCloseCallback(conn, on_close, agent, NULL) == 0) {
		if (!agent->status_watched)
			vm_status_watch(agent);
		set_connected(agent, true, "");
		guest_adopt_all(agent, conn, NULL);
		listen_until_lost(agent, conn, &subscription);
		set_connected(agent, false, "the connection was lost");
	} else {
		set_connected(agent, false, connection_error());
	}
	events_unsubscribe(conn, &subscription);
	virConnectUnregisterCloseCallback(conn, on_close);
	connection_close(&link);
	return true;
}

static void *event_connection_thread(void *context)
{
	long backoff_ms = BACKOFF_MIN_MS;

	for (;;) {
		if (keep_once(context))
			backoff_ms = BACKOFF_MIN_MS;
		else if (backoff_ms < BACKOFF_MAX_MS)
			backoff_ms *= 2;
		if (backoff_ms > BACKOFF_MAX_MS)
			backoff_ms = BACKOFF_MAX_MS;
		clock_sleep(backoff_ms);
	}
	return NULL;
}

int vm_link_start(struct agent *agent)
{
	pthread_t thread;
	int r = connection_loop_start();

	if (r == 0)
		r = -pthread_create(&thread, NULL, event_connection_thread, agent);
	if (r == 0)
		pthread_detach(thread);
	return r;
}

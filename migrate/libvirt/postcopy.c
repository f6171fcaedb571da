/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/postcopy.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include <libvirt/virterror.h>

#include "base/mem.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/copy_sockets.h"
#include "migrate/libvirt/dirty_rate.h"
#include "migrate/libvirt/other_backup.h"
#include "migrate/libvirt/postcopy_stream.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stuck_cancel.h"
#include "migrate/libvirt/tls_limit.h"
#include "process/clock.h"

enum {
	CRAWL_MIB_S = 1,
	CRAWL_PAUSE_MS = 1, /* at that speed not even one page fits into it */
	SWITCH_LOOK_MS = 20,
	LOOK_MS = 250,
	HUGE_PAGE_MIB_S = 1024,
	HUGE_PAGE_LEFT_MIB = 1536, /* a page of 1 GiB, and more than is sent until the switch */
};

enum source_stage {
	SOURCE_UNSURE,
	SOURCE_BUSY,	/* the guest is here, with a job */
	SOURCE_STAYS,	/* and without one */
	SOURCE_LEFT,
};

static enum source_stage source_stage(virDomainPtr domain)
{
	virDomainJobInfo job;
	/* First: without a job, no migration changes the state any more. */
	bool idle = virDomainGetJobInfo(domain, &job) == 0 &&
		    (job.type == VIR_DOMAIN_JOB_NONE || other_backup_runs(domain));
	int state, reason;

	if (virDomainGetState(domain, &state, &reason, 0) < 0 || state == VIR_DOMAIN_SHUTOFF ||
	    state == VIR_DOMAIN_SHUTDOWN)
		return SOURCE_UNSURE;
	if (state != VIR_DOMAIN_PAUSED)
		return idle ? SOURCE_STAYS : SOURCE_BUSY;
	switch (reason) {
	case VIR_DOMAIN_PAUSED_POSTCOPY:
	case VIR_DOMAIN_PAUSED_POSTCOPY_FAILED:
		return SOURCE_LEFT;
	case VIR_DOMAIN_PAUSED_USER:
	case VIR_DOMAIN_PAUSED_IOERROR:
	case VIR_DOMAIN_PAUSED_WATCHDOG:
		return idle ? SOURCE_STAYS : SOURCE_UNSURE;
	default:
		return SOURCE_UNSURE;
	}
}

/* ---------------------------------------------------------------- the second thread */

struct postcopy_watch {
	const struct migration *move;
	struct libvirt_connection link;
	virDomainPtr domain;
	struct copy_sockets sockets;
	struct stuck_cancel stuck;
	uint64_t begun_ms;
	uint64_t left; /* of the memory, at the last look */
	bool switched;
	bool resumes;    /* by postcopy_stream.h, and not by libvirt */
	bool is_limited; /* by TLS, so it must not switch */
	atomic_bool ended;
};

static uint64_t job_number(virTypedParameterPtr params, int n, const char *name)
{
	unsigned long long value = 0;

	virTypedParamsGetULLong(params, n, name, &value);
	return value;
}

/* False: QEMU has not begun to copy, or does not say. */
static bool tell_job(struct postcopy_watch *w)
{
	struct migrate_progress progress = { .pass = 1 };
	virTypedParameterPtr params = NULL;
	int n = 0, type;

	if (virDomainGetJobStats(w->domain, &type, &params, &n, 0) < 0)
		return false;
	progress.total = job_number(params, n, VIR_DOMAIN_JOB_MEMORY_TOTAL);
	progress.rate = job_number(params, n, VIR_DOMAIN_JOB_MEMORY_BPS);
	w->left = job_number(params, n, VIR_DOMAIN_JOB_MEMORY_REMAINING);
	virTypedParamsFree(params, n);
	progress.done = progress.total > w->left ? progress.total - w->left : 0;
	progress.eta_ms = progress.rate ? w->left * 1000 / progress.rate : 0;
	if (progress.total)
		w->move->progress(w->move->context, &progress);
	return progress.total != 0;
}

/*
 * A restarted libvirtd has no figures, and a copy that goes on must not count as stalled. Whole MiB
 * leave out what idle connections send.
 */
static void tell_sent(const struct postcopy_watch *w)
{
	struct migrate_progress progress = { .pass = 1 };

	progress.done = copy_sockets_sent(w->sockets.pid) >> 20 << 20;
	if (progress.done)
		w->move->progress(w->move->context, &progress);
}

/*
 * QEMU switches only between two pages of the host, and one of 1 GiB would crawl for 17 minutes.
 * The speed is raised only while so much is left that the copy cannot end before the switch.
 */
static bool order_switch(struct postcopy_watch *w)
{
	uint32_t limit = w->move->bandwidth_mib_s;

	w->is_limited = w->is_limited || !tls_limit_is_lifted(w->move);
	if (w->is_limited || virDomainMigrateStartPostCopy(w->domain, 0) < 0)
		return false;
	if (w->left >> 20 > HUGE_PAGE_LEFT_MIB && qemu_process_huge_bytes(w->sockets.pid))
		virDomainMigrateSetMaxSpeed(
			w->domain, limit && limit < HUGE_PAGE_MIB_S ? limit : HUGE_PAGE_MIB_S, 0);
	return true;
}

/* libvirt refuses to abort once the guest has left. */
static void watch_look(struct postcopy_watch *w)
{
	bool copies;

	copy_sockets_limit(&w->sockets, COPY_SOCKETS_POSTCOPY_MS);
	if (w->resumes && !postcopy_stream_look(w->move->stream, w->sockets.pid) && w->switched)
		postcopy_stream_resume(w->move->stream, w->domain);
	copies = tell_job(w);
	stuck_cancel_watch(&w->stuck, w->link.conn, w->move->uuid);
	if (w->switched && !copies)
		tell_sent(w);
	if (w->switched)
		return;
	w->switched = copies && order_switch(w);
	if (!w->switched && (copies || clock_ms() > w->begun_ms + w->move->start_ms))
		virDomainAbortJob(w->domain);
	/* Unable to switch or abort, it could end as a pre-copy. The agent's end aborts it. */
	if (!w->switched && virConnectIsAlive(w->link.conn) != 1 && !atomic_load(&w->ended)) {
		fprintf(stderr,
			"agent kind=vm ended reason=\"libvirtd disconnected before post-copy\"\n");
		_exit(1);
	}
}

static void *postcopy_watch_thread(void *context)
{
	struct postcopy_watch *w = context;

	do {
		watch_look(w);
		clock_sleep(w->switched ? LOOK_MS : SWITCH_LOOK_MS);
	} while (!atomic_load(&w->ended));
	return NULL;
}

/* ---------------------------------------------------------------- the call */

static int postcopy_call(virDomainPtr domain, virConnectPtr there, const struct migration *move,
			 unsigned flags)
{
	_cleanup_(connection_domain_freep) virDomainPtr arrived = NULL;
	virTypedParameterPtr params = NULL;
	int n = 0, max = 0, r = migrate_add_route(domain, move, &params, &n, &max);

	flags |= VIR_MIGRATE_LIVE | VIR_MIGRATE_POSTCOPY | (move->tls ? VIR_MIGRATE_TLS : 0);
	if (r == 0)
		r = virTypedParamsAddULLong(&params, &n, &max, VIR_MIGRATE_PARAM_BANDWIDTH,
					    CRAWL_MIB_S);
	if (r == 0)
		r = virTypedParamsAddULLong(&params, &n, &max, VIR_MIGRATE_PARAM_BANDWIDTH_POSTCOPY,
					    move->bandwidth_mib_s);
	if (r == 0)
		arrived = virDomainMigrate3(domain, there, params, (unsigned)n, flags);
	virTypedParamsFree(params, n);
	return arrived ? 0 : -EIO;
}

static void call_failed(const struct migration *move, struct outcome *ret)
{
	const char *error = connection_error();
	const char *advice = strcasestr(error, "postcopy is not supported")
				     ? "the destination may need sysctl "
				       "vm.unprivileged_userfaultfd=1: "
				     : migrate_tls_advice(move->tls, error);

	/* Without the link that the hook makes, QEMU cannot create its second monitor. */
	if (strstr(error, "postcopy.sock: No such file"))
		outcome_set(ret, OUTCOME_FAILED,
			    "post-copy is not used: libvirt on the destination has not run "
			    "clusterd's hook; check /etc/libvirt/hooks/qemu.d/clusterd there, or "
			    "save and restore the VM (vm migrate --quick)");
	else
		outcome_set(ret, OUTCOME_FAILED, "post-copy failed: %s%s", advice, error);
}

static void call_and_judge(virDomainPtr domain, virConnectPtr there, const struct migration *move,
			   bool has_left, struct outcome *ret)
{
	unsigned flags = has_left ? VIR_MIGRATE_POSTCOPY_RESUME : 0;
	int r = has_left ? 0 : virDomainMigrateSetMaxDowntime(domain, CRAWL_PAUSE_MS, 0);

	if (r == 0)
		r = postcopy_call(domain, there, move, flags);
	if (r < 0 && connection_error_code() == VIR_ERR_MIGRATE_UNSAFE) {
		if (migrate_overrule_unsafe(domain, move, ret) < 0)
			return;
		r = postcopy_call(domain, there, move, flags | VIR_MIGRATE_UNSAFE);
	}
	if (r < 0)
		call_failed(move, ret);
	else
		outcome_set(ret, OUTCOME_OK, "%s", "");
}

/* Gluster's bricks have the ports of migrations, so their connections would pass for the stream. */
static bool uses_gluster(virDomainPtr domain)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);

	return xml && strstr(xml, " protocol='gluster'");
}

/* libvirt's resume is left for an older destination, and a stream that this agent cannot find. */
static void reach_and_call(virDomainPtr domain, const struct migration *move, bool has_left,
			   bool knows_stream, struct outcome *ret)
{
	_cleanup_(connection_close) struct libvirt_connection link = { .uri = move->connect_uri };
	_cleanup_(connection_domain_freep) virDomainPtr copy = NULL;
	virConnectPtr there;

	if (connection_get(&link, &there) < 0)
		call_failed(move, ret);
	else if (has_left && connection_domain(there, move->uuid, &copy) == -ENOENT)
		outcome_set(ret, OUTCOME_HOPELESS, "the VM no longer exists on the destination");
	else if (has_left && knows_stream)
		outcome_set(ret, OUTCOME_FAILED,
			    "not all of the VM's memory has been transferred yet");
	else
		call_and_judge(domain, there, move, has_left, ret);
}

static void run_watched(virDomainPtr domain, const struct migration *move, bool has_left,
			struct outcome *ret)
{
	struct postcopy_watch w = { .move = move, .link.uri = move->libvirt_uri,
				    .begun_ms = clock_ms(), .switched = has_left };
	virConnectPtr conn;
	pthread_t thread;
	bool knows_stream;
	pid_t pid;

	if (qemu_process_find(move->uuid, &pid) == 0)
		copy_sockets_begin(&w.sockets, pid);
	w.resumes = !move->to_older && !uses_gluster(domain);
	if (has_left && w.resumes)
		postcopy_stream_look(move->stream, w.sockets.pid);
	else
		*move->stream = (struct postcopy_stream){ 0 };
	knows_stream = *move->stream->uri;
	if (connection_get(&w.link, &conn) < 0 ||
	    connection_domain(conn, move->uuid, &w.domain) < 0) {
		call_failed(move, ret);
	} else if (pthread_create(&thread, NULL, postcopy_watch_thread, &w) != 0) {
		outcome_set(ret, OUTCOME_FAILED, "cannot create a thread for post-copy");
	} else {
		reach_and_call(domain, move, has_left, knows_stream, ret);
		atomic_store(&w.ended, true);
		pthread_join(thread, NULL);
		if (w.is_limited && ret->code != OUTCOME_OK)
			tls_limit_say(TLS_LIMIT_POSTCOPY, move->to_older, OUTCOME_FAILED, ret);
	}
	connection_domain_freep(&w.domain);
	connection_close(&w.link);
	copy_sockets_free(&w.sockets);
}

/* Once begun it cannot be given up, so its limit is judged by the forecast. */
static bool may_begin(virDomainPtr domain, const struct migration *move, struct outcome *ret)
{
	uint64_t limit = (uint64_t)move->bandwidth_mib_s << 20;
	uint64_t speed = limit && (limit < move->speed || !move->speed) ? limit : move->speed;
	int state, reason;

	if (virDomainGetState(domain, &state, &reason, 0) < 0 || state != VIR_DOMAIN_RUNNING)
		outcome_set(ret, OUTCOME_FAILED, "post-copy requires a running guest");
	else if (move->tls && move->to_older)
		tls_limit_say(TLS_LIMIT_POSTCOPY, true, OUTCOME_FAILED, ret);
	else if (speed && move->max_total_ms &&
		 dirty_rate_memory(domain) / (speed / 1000 + 1) > move->max_total_ms)
		outcome_set(ret, OUTCOME_FAILED,
			    "even post-copy would take longer than migration_timeout allows; raise "
			    "the limit (clusterctl vm set %s migration_timeout=TIME)",
			    virDomainGetName(domain));
	else
		return other_backup_spares(virDomainGetConnect(domain), move->uuid, false, ret);
	return false;
}

void postcopy_run(virConnectPtr conn, const struct migration *move, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int r = connection_domain(conn, move->uuid, &domain);

	outcome_set(ret, r == -ENOENT ? OUTCOME_ABSENT : OUTCOME_FAILED,
		    "libvirt did not report the progress of the post-copy migration");
	switch (r < 0 ? SOURCE_UNSURE : source_stage(domain)) {
	case SOURCE_UNSURE:
		break;
	case SOURCE_BUSY:
		virDomainAbortJob(domain);
		break;
	case SOURCE_LEFT:
		/* libvirt refuses that while QEMU still copies; the progress is told anyway. */
		run_watched(domain, move, true, ret);
		break;
	case SOURCE_STAYS:
		if (may_begin(domain, move, ret))
			run_watched(domain, move, false, ret);
		if (ret->code != OUTCOME_OK)
			ret->code = source_stage(domain) == SOURCE_STAYS ? OUTCOME_RAN_ON
									 : OUTCOME_FAILED;
		break;
	}
}

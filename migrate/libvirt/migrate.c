/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/migrate.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>

#include <libvirt/virterror.h>

#include "base/mem.h"
#include "base/text.h"
#include "domain/arrival_options.h"
#include "domain/hardware.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/copy_sockets.h"
#include "migrate/libvirt/disk_error.h"
#include "migrate/libvirt/local_disk.h"
#include "migrate/libvirt/monitor.h"
#include "migrate/libvirt/mount_list.h"
#include "migrate/libvirt/other_backup.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/stale_arrival.h"
#include "migrate/libvirt/stuck_cancel.h"
#include "migrate/libvirt/tls_limit.h"
#include "migrate/libvirt/unreached.h"
#include "migrate/migration_forecast.h"
#include "migrate/phase.h"
#include "migrate/tls_policy.h"
#include "process/clock.h"
#include "wire/message.h"

enum {
	PUT_AWAY_MS = 10000,
	POLL_MS = 50,
	CONNECT_LOOK_MS = 1000,
	TELL_MS = 250, /* between two progress reports */
	LAST_WORD_MS = 1000, /* the abort comes this long before the deadline */
	MAX_PARAMS = 8,
	HELD_MIB_S = 1,
	TLS_ASK_MIB = 1024,
	DISK_RATE_MS = 1000,
	DISK_SILENCE_MS = 20000, /* a silent destination may hold the guest for so long */
	OUTLIVED_MS = 5000, /* longer than keepalives take to find out that libvirtd hangs */
};
/* The most that libvirt takes, and what it has by itself: no limit. */
static const unsigned long any_mib_s = INT64_MAX >> 20;

/* Why the watcher aborted the job; libvirt does not tell. */
enum abort_reason {
	ABORT_NONE, ABORT_CANCEL, ABORT_STALL, ABORT_LATE, ABORT_HOPELESS, ABORT_TOO_LONG,
	ABORT_TLS_LIMIT, ABORT_SLOW_TOO_LONG,
};

struct watcher {
	bool sees_backup; /* another tool has begun one just before the move */
	const struct migration *move;
	virConnectPtr call; /* the connection of the call that is watched */
	struct libvirt_connection link;
	virDomainPtr domain; /* on link; NULL: not looked up yet */
	uint64_t lost_ms; /* when link was found to be gone; 0: it is there */
	pthread_t thread, connect_thread;
	atomic_bool has_memory_gone; /* so all connections are open */
	pthread_mutex_t lock;
	pthread_cond_t ended_cond;
	bool ended;

	enum abort_reason aborted;
	uint64_t aborted_ms; /* when the abort was last sent */
	uint64_t moved_ms;   /* when the figures last changed */
	uint64_t processed, remaining;
	uint64_t sent;       /* of memory and disks */
	struct tls_question *tls;
	uint64_t disk_done;
	uint64_t disk_rate, disk_rate_done, disk_rate_ms; /* and when that was last computed */
	struct copy_sockets sockets;
	struct stuck_cancel stuck;
	struct missed_cancel missed;

	uint64_t begun_ms, told_ms;
	bool held;
	uint64_t held_ms;
	struct migration_progress_speed speed;
	struct migration_progress progress;
	uint32_t pass;
	uint64_t pause_ms; /* that it needs to end */
	uint64_t left;     /* at the beginning of the last pass */
	struct progress_pause pause; /* that QEMU may make */
	struct slowdown slowdown;
};

/* The file systems that libvirt itself takes for shared between hosts. */
static bool is_shared_fs(const char *path)
{
	static const unsigned long magics[] = {
		NFS_SUPER_MAGIC,       SMB_SUPER_MAGIC,
		SMB2_SUPER_MAGIC,      CIFS_SUPER_MAGIC,
		CEPH_SUPER_MAGIC,      AFS_SUPER_MAGIC,
		OCFS2_SUPER_MAGIC,     0x01161970 /* GFS2 */,
		0x47504653 /* GPFS */, 0x7461636f /* OCFS2, as libvirt has it */,
	};
	struct statfs fs;

	if (statfs(path, &fs) < 0)
		return false;
	for (size_t i = 0; i < sizeof(magics) / sizeof(magics[0]); i++) {
		if ((unsigned long)fs.f_type == magics[i])
			return true;
	}
	return false;
}

static bool lies_on_shared_path(const char *source, const char *const *paths, size_t n)
{
	_cleanup_(freep) char *real = realpath(source, NULL);

	return real && mount_list_is_on(real, paths, n);
}

static bool skips_page_cache(const Wire__Disk *disk)
{
	return strcmp(disk->cache, "none") == 0 || strcmp(disk->cache, "directsync") == 0;
}

/* The only obstacle to a live move that does not hinder a quick one, which ends the process. */
static const char cached[] =
	"does not have cache='none', so the other node might read stale data";

/* The obstacle to moving this disk, which is at path here; NULL: none. */
static const char *judge_disk(const Wire__Disk *disk, const char *path, const char *const *paths,
			      size_t n)
{
	bool pool = strcmp(disk->kind, "volume") == 0, file = pool || !strcmp(disk->kind, "file");
	struct stat st;

	if (!disk->source[0] || disk->readonly || disk->cdrom || strcmp(disk->kind, "network") == 0)
		return NULL;
	if (pool && path && stat(path, &st) == 0)
		file = !S_ISBLK(st.st_mode);
	if (!path || (!file && !pool && strcmp(disk->kind, "block") != 0))
		return "is of a type that two nodes cannot use at once";
	if (file && stat(path, &st) < 0 && errno == ENOENT)
		return "is missing on this node, and QEMU hands over only a file that it finds";
	if (file && !is_shared_fs(path) && !lies_on_shared_path(path, paths, n))
		return "is not on a volume that is declared shared";
	return skips_page_cache(disk) || disk->shareable ? NULL : cached;
}

/* "disk vda (/v/a.raw) does not …", and the ways out if there are any. */
static void say_against(const char *name, const Wire__Disk *disk, const char *against,
			char *ret_why, size_t size)
{
	int used = snprintf(ret_why, size, "disk %s (%s) %s", disk->target, disk->source, against);

	if (against == cached && used > 0 && (size_t)used < size)
		snprintf(ret_why + used, size - (size_t)used,
			 "; use clusterctl vm migrate %s --quick instead, or set cache='none' in "
			 "the disk's <driver> (clusterctl vm edit %s), which takes effect at the "
			 "next start", name, name);
}

static void say_own(virConnectPtr conn, const Wire__Disk *own, char *ret_why, size_t why_size)
{
	bool unknown;
	_cleanup_(freep) char *path = local_disk_path(conn, own->source, &unknown);
	char advice[OWN_ADVICE_SIZE];

	local_disk_advise(path ? path : own->source, advice, sizeof(advice));
	snprintf(ret_why, why_size,
		 "its disk %s (%s) is local to this node, and the same path on other nodes holds "
		 "different data; move it with the VM (clusterctl vm migrate --with-disks), or %s",
		 own->target, own->source, advice);
}

int migrate_judge_own(virConnectPtr conn, const char *live_xml, const char *const *shared_paths,
		      size_t n, char *ret_why, size_t why_size)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	int r = domain_essence_read(live_xml, strlen(live_xml), NULL, &essence, ret_why, why_size);
	const Wire__Disk *own;

	if (r < 0)
		return r;
	own = local_disk_first(conn, essence->disks, essence->n_disks, shared_paths, n);
	if (!own)
		return 0;
	say_own(conn, own, ret_why, why_size);
	return -EPERM;
}

char *migrate_snapshot(virDomainPtr domain)
{
	virDomainSnapshotPtr *snapshots = NULL;
	int n = virDomainListAllSnapshots(domain, &snapshots, 0);
	char *name = n > 0 ? mem_strdup(virDomainSnapshotGetName(snapshots[0])) : NULL;

	for (int i = 0; i < n; i++)
		virDomainSnapshotFree(snapshots[i]);
	free(snapshots);
	return name;
}

int migrate_judge_snapshots(virDomainPtr domain, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *snapshot = migrate_snapshot(domain);
	const char *guest = virDomainGetName(domain);

	if (!snapshot)
		return 0;
	snprintf(ret_why, why_size,
		 "the VM has the libvirt snapshot '%.100s', which prevents live migration: use "
		 "clusterctl vm migrate %s --quick instead; or run virsh snapshot-delete %s "
		 "'%.100s' --metadata on the VM's node, which drops the snapshot's record and "
		 "leaves the disks unchanged", snapshot, guest, guest, snapshot);
	return -EPERM;
}

int migrate_judge_awake(virDomainPtr domain, char *ret_why, size_t why_size)
{
	int state, reason;

	if (virDomainGetState(domain, &state, &reason, 0) < 0 || state != VIR_DOMAIN_PMSUSPENDED)
		return 0;
	snprintf(ret_why, why_size,
		 "the guest has gone to sleep: wake it with clusterctl vm resume %s, and disable "
		 "sleep in the guest",
		 virDomainGetName(domain));
	return -EPERM;
}

static bool is_carried(const Wire__Carry *carry, const Wire__Disk *disk)
{
	for (size_t i = 0; carry && i < carry->n_disks; i++)
		if (strcmp(carry->disks[i]->target, disk->target) == 0)
			return true;
	return false;
}

static int judge_uncarried(virConnectPtr conn, const char *name, const char *live_xml,
			   const Wire__Carry *carry, const char *const *shared_paths, size_t n,
			   char *ret_why, size_t why_size)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	int r = domain_essence_read(live_xml, strlen(live_xml), NULL, &essence, ret_why, why_size);

	if (r < 0)
		return r;
	for (size_t i = 0; i < essence->n_disks; i++) {
		bool unknown;
		_cleanup_(freep) char *path =
			local_disk_path(conn, essence->disks[i]->source, &unknown);
		const char *against = judge_disk(essence->disks[i], path, shared_paths, n);

		if (against && !is_carried(carry, essence->disks[i])) {
			say_against(name, essence->disks[i], against, ret_why, why_size);
			return -EPERM;
		}
	}
	return 0;
}

int migrate_judge_unsafe(virConnectPtr conn, const char *name, const char *live_xml,
			 const char *const *shared_paths, size_t n, char *ret_why, size_t why_size)
{
	return judge_uncarried(conn, name, live_xml, NULL, shared_paths, n, ret_why, why_size);
}

/* libvirt refuses to abort an incoming migration, but only after a wait of 30 s. */
static bool is_incoming(virDomainPtr domain)
{
	virDomainJobInfo job;

	return virDomainGetJobInfo(domain, &job) < 0 &&
	       connection_error_code() == VIR_ERR_OPERATION_UNSUPPORTED;
}

void migrate_abort(virConnectPtr conn, const char *uuid, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	int r = connection_domain(conn, uuid, &domain);

	if (r == -ENOENT)
		outcome_set(ret, OUTCOME_ABSENT, "the domain does not exist in libvirt");
	else if (r < 0)
		outcome_set(ret, OUTCOME_FAILED, "%s", connection_error());
	else if (is_incoming(domain) || other_backup_runs(domain) || virDomainAbortJob(domain) == 0)
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else if (connection_error_code() == VIR_ERR_OPERATION_INVALID)
		outcome_set(ret, OUTCOME_OK, "no job was running");
	else
		outcome_set(ret, OUTCOME_FAILED, "%s", connection_error());
}

static uint64_t param_u64(virTypedParameterPtr params, int n, const char *name)
{
	unsigned long long value = 0;
	int number = 0;

	if (virTypedParamsGetULLong(params, n, name, &value) == 1)
		return value;
	virResetLastError();
	return virTypedParamsGetInt(params, n, name, &number) == 1 ? (uint64_t)number : 0;
}

/* In MiB/s. */
static unsigned long full_speed(const struct migration *move)
{
	return move->bandwidth_mib_s ? move->bandwidth_mib_s : any_mib_s;
}

/* If libvirt refuses, QEMU keeps its present downtime limit. */
static void set_pause(struct watcher *w, virDomainPtr domain, uint64_t pause_ms)
{
	virDomainMigrateSetMaxDowntime(domain, pause_ms, 0);
	w->pause.ms = pause_ms;
	w->pause.since_ms = clock_ms();
}

/*
 * At the beginning of a pass: will it come to an end by itself? The pause is that of whole pages,
 * also with XBZRLE: the guest may rewrite them at any time, and the last copy cannot be called off.
 */
static void judge_progress(struct watcher *w, virDomainPtr domain, uint64_t remaining,
			   uint64_t now_ms)
{
	const struct migration *move = w->move;
	/* It has begun since the last look: half of that time has gone by, as a rule. */
	uint64_t left = remaining + w->speed.now / 1000 * POLL_MS / 2;
	enum progress_verdict verdict = migration_progress_pass(
		&w->progress, now_ms, left, w->speed.now, move->max_blackout_ms, &w->pause_ms);
	/* XBZRLE is the last try, and its passes differ so much that one may still fit. */
	uint32_t due_ms = move->method.cache ? move->max_blackout_ms : move->max_downtime_ms;

	w->left = left;
	/* The guest will be slower yet, which spares it a longer pause. */
	if (move->slow_from && !slowdown_is_exhausted(&w->slowdown, move->slow_limit) &&
	    verdict == PROGRESS_HOPELESS)
		return;
	/* Before anything else it has to have had the pause that is due to it. */
	if (verdict != PROGRESS_GOES_ON && w->pause.ms < due_ms) {
		set_pause(w, domain, due_ms);
		w->progress.least_ms = now_ms;
		return;
	}
	switch (verdict) {
	case PROGRESS_GOES_ON:
		break;
	case PROGRESS_NEEDS_PAUSE:
		if (w->pause_ms > w->pause.ms)
			set_pause(w, domain, w->pause_ms);
		break;
	case PROGRESS_HOPELESS:
		if (move->max_blackout_ms && w->aborted == ABORT_NONE)
			w->aborted = ABORT_HOPELESS;
		break;
	}
}

static void note_progress(struct watcher *w, virDomainPtr domain, virTypedParameterPtr params,
			  int n, uint64_t now_ms)
{
	struct migrate_progress p = {
		.total = param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_TOTAL),
		.rate = param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_BPS),
		.pass = (uint32_t)param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_ITERATION),
	};
	uint64_t remaining = param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_REMAINING);
	uint64_t processed = param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_PROCESSED);
	uint64_t pause_ms;

	if (processed != w->processed || remaining != w->remaining)
		w->moved_ms = now_ms;
	w->processed = processed;
	w->remaining = remaining;
	if (p.rate)
		p.rate = migration_progress_speed(&w->speed, now_ms, p.rate);
	slowdown_note(&w->slowdown, now_ms,
		      (uint32_t)param_u64(params, n, VIR_DOMAIN_JOB_AUTO_CONVERGE_THROTTLE),
		      p.total && p.pass != w->pass);
	/* Numbers are not begun anew for the next migration of a guest. */
	if (p.total && p.pass != w->pass) {
		w->pass = p.pass;
		judge_progress(w, domain, remaining, now_ms);
		if (w->progress.passes > 1)
			migration_progress_pause_pass(&w->pause, now_ms, remaining, w->speed.now);
	}
	pause_ms = migration_progress_pause_next(&w->pause, now_ms);
	if (pause_ms != w->pause.ms)
		set_pause(w, domain, pause_ms);
	if (w->progress.passes == 1)
		migration_progress_speed_link(&w->speed);
	/* Writes to the disks take a part of the link, so such a move does not measure it. */
	p.link_rate = w->move->carry ? 0 : w->speed.link;
	p.held_ms = w->held_ms;
	p.slowed_percent = w->slowdown.percent;
	p.slowed_ms = slowdown_lasted_ms(&w->slowdown, now_ms);
	if (now_ms < w->told_ms + TELL_MS)
		return;
	w->told_ms = now_ms;
	p.done = p.total > remaining ? p.total - remaining : 0;
	p.eta_ms = p.rate ? remaining * 1000 / p.rate : 0;
	if (p.total && w->move->progress)
		w->move->progress(w->move->context, &p);
}

/* The disks come first, and the time that the memory may take begins after them. */
static void note_disk_progress(struct watcher *w, virTypedParameterPtr params, int n,
			       uint64_t now_ms)
{
	struct migrate_progress p = {
		.total = param_u64(params, n, VIR_DOMAIN_JOB_DISK_TOTAL),
		.done = param_u64(params, n, VIR_DOMAIN_JOB_DISK_PROCESSED),
		.of_disks = true,
	};

	if (p.done != w->disk_done)
		w->moved_ms = now_ms;
	w->disk_done = p.done;
	w->begun_ms = w->pause.since_ms = now_ms;
	if (now_ms >= w->disk_rate_ms + DISK_RATE_MS) {
		uint64_t more = p.done > w->disk_rate_done ? p.done - w->disk_rate_done : 0;
		uint64_t rate = w->disk_rate_ms ? more * 1000 / (now_ms - w->disk_rate_ms) : 0;

		w->disk_rate = w->disk_rate ? w->disk_rate / 2 + rate / 2 : rate;
		w->disk_rate_done = p.done;
		w->disk_rate_ms = now_ms;
	}
	if (now_ms < w->told_ms + TELL_MS || !p.total || !w->move->progress)
		return;
	w->told_ms = now_ms;
	p.rate = w->disk_rate;
	p.eta_ms = p.rate && p.total > p.done ? (p.total - p.done) * 1000 / p.rate : 0;
	w->move->progress(w->move->context, &p);
}

/*
 * The progress of a held move means nothing yet, and its time has not begun. A speed that is set
 * before libvirt hands its own to QEMU, with which the copy begins, would be forgotten for that.
 */
static void migration_hold(struct watcher *w, virDomainPtr domain, virTypedParameterPtr params,
			   int n, uint64_t now_ms)
{
	uint64_t processed = param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_PROCESSED);

	w->held_ms += now_ms - w->begun_ms;
	w->begun_ms = now_ms;
	if (processed != w->processed)
		w->moved_ms = now_ms;
	w->processed = processed;
	if (!processed || w->move->is_held(w->move->context))
		return;
	w->held = virDomainMigrateSetMaxSpeed(domain, full_speed(w->move), 0) < 0;
	w->speed.let_go_ms = clock_ms();
}

static void look_at_job(struct watcher *w, virDomainPtr domain)
{
	virTypedParameterPtr params = NULL;
	int n = 0, type = VIR_DOMAIN_JOB_NONE, r;
	uint64_t asked_ms = clock_ms(), now_ms;

	/* While the guest is paused at the end QEMU does not answer: this thread may wait. */
	r = virDomainGetJobStats(domain, &type, &params, &n, 0);
	now_ms = clock_ms();
	/* Meanwhile the last of its memory went, for all that is known: that was no stall. */
	w->moved_ms += now_ms - asked_ms;
	w->sees_backup = r == 0 && param_u64(params, n, VIR_DOMAIN_JOB_OPERATION) ==
					   VIR_DOMAIN_JOB_OPERATION_BACKUP;
	if (r == 0 && type != VIR_DOMAIN_JOB_NONE && !w->sees_backup) {
		w->sent = param_u64(params, n, VIR_DOMAIN_JOB_DATA_PROCESSED);
		if (w->held)
			migration_hold(w, domain, params, n, now_ms);
		else if (w->move->carry && !w->processed &&
			 !param_u64(params, n, VIR_DOMAIN_JOB_MEMORY_TOTAL))
			note_disk_progress(w, params, n, now_ms);
		else
			note_progress(w, domain, params, n, now_ms);
	}
	virTypedParamsFree(params, n);
	/* Setting the pause or the speed waits, too, if QEMU has just begun its last copy. */
	w->moved_ms += clock_ms() - now_ms;
}

/*
 * Before the first figures the destination's QEMU is started, which takes as long as it takes to
 * allocate the guest's memory there. Whether that node still answers is libvirt's to notice.
 * Disks have that limit, too: QEMU shows no progress while it zeroes or flushes their copies.
 */
static uint32_t stall_limit_ms(const struct watcher *w)
{
	uint32_t limit_ms = w->move->stall_ms, start_ms = w->move->start_ms;

	return w->processed || w->remaining || limit_ms > start_ms ? limit_ms : start_ms;
}

/* A small migration need not ask the destination; a large one has the answer long before. */
static void watch_tls_limit(struct watcher *w)
{
	uint64_t speed = w->speed.now > w->disk_rate ? w->speed.now : w->disk_rate;

	if (!w->move->tls || w->aborted != ABORT_NONE || w->sent >> 20 < TLS_ASK_MIB)
		return;
	if (!w->tls)
		w->tls = tls_question_ask(w->move);
	else if (!tls_question_says_lifted(w->tls) &&
		 tls_policy_limit_is_near(w->sent, speed, w->pause.ms))
		w->aborted = ABORT_TLS_LIMIT;
}

static enum abort_reason must_abort(const struct watcher *w, uint64_t now_ms)
{
	const struct migration *move = w->move;

	if (w->aborted != ABORT_NONE)
		return w->aborted;
	if (atomic_load(move->cancel))
		return ABORT_CANCEL;
	if (move->due_ms && now_ms + LAST_WORD_MS > move->due_ms)
		return ABORT_LATE;
	if (move->max_total_ms && now_ms > w->begun_ms + move->max_total_ms)
		return ABORT_TOO_LONG;
	if (move->slow_from && slowdown_lasted_ms(&w->slowdown, now_ms) > move->slow_limit.ms)
		return ABORT_SLOW_TOO_LONG;
	if (move->stall_ms && now_ms > w->moved_ms + stall_limit_ms(w))
		return ABORT_STALL;
	return ABORT_NONE;
}

static void watcher_disconnect(struct watcher *w)
{
	if (w->domain)
		virDomainFree(steal_ptr(w->domain));
	connection_close(&w->link);
}

/*
 * The call that is watched ends with its own connection. Ours may be lost while that lives on, and
 * is opened anew; but only when the other one has outlived it, for to open one to a libvirtd that
 * hangs has no end, and we are waited for. Sharing the other one does not work: when libvirtd
 * hangs, libvirt 9.0 ends but one of two calls on a connection.
 */
static bool reaches_libvirt(struct watcher *w, virConnectPtr *ret_conn)
{
	uint64_t now_ms = clock_ms();

	if (w->domain && virDomainGetConnect(w->domain) != w->link.conn)
		virDomainFree(steal_ptr(w->domain));
	if (w->link.conn && virConnectIsAlive(w->link.conn) != 1) {
		watcher_disconnect(w);
		w->lost_ms = now_ms;
	}
	if (virConnectIsAlive(w->call) != 1 || (w->lost_ms && now_ms < w->lost_ms + OUTLIVED_MS) ||
	    connection_get(&w->link, ret_conn) < 0)
		return false;
	w->lost_ms = 0;
	return true;
}

static void watch_once(struct watcher *w)
{
	virConnectPtr conn;
	uint64_t now_ms;

	copy_sockets_limit(&w->sockets, DISK_SILENCE_MS);
	if (!reaches_libvirt(w, &conn) ||
	    (!w->domain && connection_domain(conn, w->move->uuid, &w->domain) < 0))
		return;
	look_at_job(w, w->domain);
	atomic_store(&w->has_memory_gone, w->processed != 0);
	watch_tls_limit(w);
	now_ms = clock_ms();
	w->aborted = must_abort(w, now_ms);
	/* An abort before the job began has no effect: send it again. */
	if (w->aborted != ABORT_NONE && now_ms > w->aborted_ms + 500) {
		if (!w->sees_backup)
			virDomainAbortJob(w->domain);
		w->aborted_ms = now_ms;
		missed_cancel_watch(&w->missed, conn, w->move->uuid);
	}
	w->stuck.is_aborted = w->aborted != ABORT_NONE && !w->sees_backup;
	stuck_cancel_watch(&w->stuck, conn, w->move->uuid);
}

static bool wait_for_end(struct watcher *w, uint64_t ms)
{
	struct timespec until = clock_deadline(ms);
	bool ended;

	pthread_mutex_lock(&w->lock);
	if (!w->ended)
		pthread_cond_clockwait(&w->ended_cond, &w->lock, CLOCK_MONOTONIC, &until);
	ended = w->ended;
	pthread_mutex_unlock(&w->lock);
	return ended;
}

static void *migration_watch_thread(void *context)
{
	struct watcher *w = context;

	while (!wait_for_end(w, POLL_MS))
		watch_once(w);
	watcher_disconnect(w);
	return NULL;
}

/* The other thread waits for libvirt's lock for as long as libvirtd connects. */
static void *connect_watch_thread(void *context)
{
	struct watcher *w = context;

	while (!wait_for_end(w, CONNECT_LOOK_MS) && !atomic_load(&w->has_memory_gone))
		unreached_limit_wait(w->move->uuid);
	return NULL;
}

/* Tells both threads to end, and waits for the one that never blocks. */
static void watcher_announce_end(struct watcher *w)
{
	pthread_mutex_lock(&w->lock);
	w->ended = true;
	pthread_cond_broadcast(&w->ended_cond);
	pthread_mutex_unlock(&w->lock);
	pthread_join(w->connect_thread, NULL);
}

static int watcher_start_threads(struct watcher *w)
{
	int r = pthread_create(&w->connect_thread, NULL, connect_watch_thread, w);

	if (r != 0)
		return r;
	r = pthread_create(&w->thread, NULL, migration_watch_thread, w);
	if (r != 0)
		watcher_announce_end(w);
	return r;
}

static int watcher_start(struct watcher *w, const struct migration *move, bool held,
			 virDomainPtr domain)
{
	virConnectPtr conn;
	pid_t pid;
	int r;

	*w = (struct watcher){
		.move = move,
		.call = virDomainGetConnect(domain),
		.link.uri = move->libvirt_uri,
		.begun_ms = clock_ms(),
		.moved_ms = clock_ms(),
		.held = held,
		.progress.has_cache = move->method.cache != 0,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.ended_cond = PTHREAD_COND_INITIALIZER,
	};
	w->pause.most_ms = move->max_downtime_ms;
	/* Should libvirtd hang now, nothing has begun yet. */
	if (connection_get(&w->link, &conn) < 0)
		w->lost_ms = w->begun_ms;
	if (w->pause.most_ms)
		set_pause(w, domain, migration_progress_pause_next(&w->pause, w->begun_ms));
	/* An abort does not reach a channel of multifd that waits for a silent destination. */
	if ((move->carry || move->method.channels) && qemu_process_find(move->uuid, &pid) == 0)
		copy_sockets_begin(&w->sockets, pid);
	r = watcher_start_threads(w);
	if (r != 0) {
		connection_close(&w->link);
		copy_sockets_free(&w->sockets);
	}
	return -r;
}

static void watcher_stop(struct watcher *w)
{
	watcher_announce_end(w);
	pthread_join(w->thread, NULL);
	tls_question_free(w->tls);
	copy_sockets_free(&w->sockets);
}

/*
 * Disks go without SYNCHRONOUS_WRITES: with it each write of the guest would wait for the network,
 * and QEMU would keep no dirty bitmap while the mirror starts.
 */
static unsigned move_flags(const struct migration *move, bool unsafe)
{
	return VIR_MIGRATE_LIVE | VIR_MIGRATE_PEER2PEER | VIR_MIGRATE_PAUSED |
	       VIR_MIGRATE_ABORT_ON_ERROR | (move->tls ? VIR_MIGRATE_TLS : 0) |
	       (unsafe ? VIR_MIGRATE_UNSAFE : 0) | (move->carry ? VIR_MIGRATE_NON_SHARED_DISK : 0) |
	       (move->method.channels ? VIR_MIGRATE_PARALLEL : 0) |
	       (move->method.cache ? VIR_MIGRATE_COMPRESSED : 0) |
	       (move->slow_from ? VIR_MIGRATE_AUTO_CONVERGE : 0);
}

static int add_method(struct copy_method method, virTypedParameterPtr *params, int *n, int *max)
{
	if (method.channels)
		return virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_PARALLEL_CONNECTIONS,
					    (int)method.channels);
	if (!method.cache)
		return 0;
	if (virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_COMPRESSION, "xbzrle") < 0)
		return -1;
	return virTypedParamsAddULLong(params, n, max, VIR_MIGRATE_PARAM_COMPRESSION_XBZRLE_CACHE,
				       method.cache);
}

static int add_slowdown(uint32_t percent, virTypedParameterPtr *params, int *n, int *max)
{
	if (virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INITIAL,
				 (int)percent) < 0)
		return -1;
	return virTypedParamsAddInt(params, n, max, VIR_MIGRATE_PARAM_AUTO_CONVERGE_INCREMENT,
				    SLOWDOWN_STEP_PERCENT);
}

/* Without a name libvirt would copy all disks, and the shared ones onto themselves. */
static int add_disks(const Wire__Carry *carry, virTypedParameterPtr *params, int *n, int *max)
{
	int r = carry->n_disks ? 0 : -1;

	for (size_t i = 0; r == 0 && i < carry->n_disks; i++)
		r = virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_MIGRATE_DISKS,
					    carry->disks[i]->target);
	return r;
}

char *migrate_next_definition(virDomainPtr domain, bool with_monitor)
{
	_cleanup_(freep) char *xml =
		virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_SECURE | VIR_DOMAIN_XML_MIGRATABLE);
	_cleanup_(freep) char *plain = xml ? domain_arrival_options_drop(xml) : NULL;

	if (plain && with_monitor)
		return domain_monitor_add(plain);
	return plain && strcmp(plain, xml) != 0 ? mem_strdup(plain) : NULL;
}

int migrate_add_route(virDomainPtr domain, const struct migration *move,
		      virTypedParameterPtr *params, int *n, int *max)
{
	_cleanup_(freep) char *xml =
		migrate_next_definition(domain, move->stream && !move->to_older);
	int r;

	r = virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_URI, move->data_uri);
	if (r == 0 && xml)
		r = virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_DEST_XML, xml);
	if (r == 0 && *move->target)
		r = virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_LISTEN_ADDRESS,
					    move->target);
	if (r == 0 && move->tls && *move->host)
		r = virTypedParamsAddString(params, n, max, VIR_MIGRATE_PARAM_TLS_DESTINATION,
					    move->host);
	return r;
}

static int migration_call(virDomainPtr domain, const struct migration *move, bool held, bool unsafe)
{
	virTypedParameterPtr params = NULL;
	int n = 0, max = 0, r;

	r = migrate_add_route(domain, move, &params, &n, &max);
	if (r == 0)
		r = virTypedParamsAddULLong(&params, &n, &max, VIR_MIGRATE_PARAM_BANDWIDTH,
					    held ? HELD_MIB_S : full_speed(move));
	if (r == 0)
		r = add_method(move->method, &params, &n, &max);
	if (r == 0 && move->slow_from)
		r = add_slowdown(move->slow_from, &params, &n, &max);
	if (r == 0 && move->carry)
		r = add_disks(move->carry, &params, &n, &max);
	if (r == 0)
		r = virDomainMigrateToURI3(domain, move->connect_uri, params, (unsigned)n,
					   move_flags(move, unsafe));
	virTypedParamsFree(params, n);
	return r;
}

#define UNENDED_MIGRATION "duplicate yank instance"

/*
 * A guest that comes back at once to where it just was: libvirt there may still be putting away
 * what it left, and refuses for 200 ms, before anything is copied. No code of its own tells that.
 * Our hook refuses for as long as the last move's call lasts. QEMU reports a broken channel of
 * multifd before its threads have ended, and refuses the next try until they have.
 */
static bool still_put_away(void)
{
	return strstr(connection_error(), VM_PHASE_LEAVING) ||
	       strstr(connection_error(), "is already being started") ||
	       strstr(connection_error(), UNENDED_MIGRATION);
}

static int migrate_patiently(virDomainPtr domain, const struct migration *move, bool held,
			     bool unsafe)
{
	uint64_t end_ms = clock_ms() + PUT_AWAY_MS;
	int r;

	while ((r = migration_call(domain, move, held, unsafe)) < 0 && still_put_away() &&
	       clock_ms() < end_ms && !atomic_load(move->cancel))
		clock_sleep(50);
	return r;
}

int migrate_overrule_unsafe(virDomainPtr domain, const struct migration *move, struct outcome *ret)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);
	char why[sizeof(ret->text)];

	if (!xml) {
		outcome_set(ret, OUTCOME_REFUSED, "%s", connection_error());
		return -EIO;
	}
	if (judge_uncarried(virDomainGetConnect(domain), virDomainGetName(domain), xml, move->carry,
			    move->shared_paths, move->shared_n, why, sizeof(why)) < 0) {
		outcome_set(ret, OUTCOME_REFUSED, "the VM cannot be live-migrated: %s", why);
		return -EPERM;
	}
	return 0;
}

const char *migrate_tls_advice(bool tls, const char *error)
{
	/*
	 * Words in errors of the monitor and the stream; libvirt's own TLS (connect_uri) has
	 * neither.
	 */
	static const char *const signs[] = { "'object-add'", "TLS channel" };

	for (size_t i = 0; tls && i < ARRAY_SIZE(signs); i++) {
		if (strstr(error, signs[i]))
			return "migration.tls requires QEMU certificates on both nodes, each "
			       "issued for its node's address (clusterd(8), CERTIFICATES): ";
	}
	/* libvirt's own: it looks for these files before it connects. */
	if (strstr(error, "/etc/pki/CA/") || strstr(error, "/etc/pki/libvirt/"))
		return "libvirt requires certificates on both nodes, each issued for its node's "
		       "address (clusterd(8), CERTIFICATES): ";
	if (strstr(error, ":16514") && strstr(error, "Connection refused"))
		return "libvirtd on the destination is not listening for TLS (clusterd(8), "
		       "CERTIFICATES), or a firewall rejects TCP port 16514: ";
	return "";
}

/* The guest's disks are open here, so a disk that cannot be opened is at the destination. */
static void say_failed(virDomainPtr domain, const struct migration *move, const char *error,
		       struct outcome *ret)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);
	char text[sizeof(ret->text)];

	/* Before QEMU 11, a channel that breaks at the end of a round can hang a thread. */
	if (strstr(error, UNENDED_MIGRATION)) {
		outcome_set(ret, OUTCOME_FAILED,
			    "the guest runs on, but its QEMU has not finished an earlier migration "
			    "that failed, and refuses another one; if this lasts, stop and start "
			    "the VM before you move it: %s", error);
		return;
	}
	disk_error_explain_xml(xml, "the destination", error, text, sizeof(text));
	outcome_set(ret, OUTCOME_FAILED, "%s%s", migrate_tls_advice(move->tls, error), text);
}

/* The guest changes its memory as fast as it is carried away, or faster. */
static void say_endless(virDomainPtr domain, const struct watcher *w, struct outcome *ret)
{
	char pause[TEXT_QUANTITY_SIZE], limit[TEXT_QUANTITY_SIZE], speed[TEXT_QUANTITY_SIZE];
	const char *name = virDomainGetName(domain);

	text_format_bytes(speed, w->speed.now);
	/* XBZRLE leaves the link idle, so its speed does not tell which pause would do. */
	if (w->aborted == ABORT_HOPELESS && w->move->method.cache)
		outcome_set(ret, OUTCOME_HOPELESS,
			    "the guest changes its memory as fast as it is copied: even with "
			    "XBZRLE the pause could be longer than downtime= allows (%s); raise "
			    "the limit as vm migrate --plan suggests (clusterctl vm set %s "
			    "downtime=TIME), or save and restore the VM (vm migrate --quick)",
			    text_format_ms(limit, w->move->max_blackout_ms), name);
	else if (w->aborted == ABORT_HOPELESS)
		outcome_set(ret, OUTCOME_HOPELESS,
			    "the guest changes its memory as fast as it is copied: the migration "
			    "needs a pause of %s at %s/s, more than downtime= allows (%s); raise "
			    "the limit (clusterctl vm set %s downtime=%" PRIu64 "s), or save and "
			    "restore the VM (vm migrate --quick)",
			    text_format_ms(pause, w->pause_ms), speed,
			    text_format_ms(limit, w->move->max_blackout_ms), name,
			    w->pause_ms / 1000 + 1);
	else
		outcome_set(ret, OUTCOME_HOPELESS,
			    "the migration did not finish within migration_timeout (%s) at %s/s; "
			    "raise the limit (clusterctl vm set %s migration_timeout=%um)",
			    text_format_ms(limit, w->move->max_total_ms), speed, name,
			    w->move->max_total_ms / 30000 + 1);
}

static void say_slowed_in_vain(virDomainPtr domain, const struct watcher *w, struct outcome *ret)
{
	char lasted[TEXT_QUANTITY_SIZE], why[sizeof(ret->text)];

	if (w->aborted == ABORT_SLOW_TOO_LONG) {
		snprintf(why, sizeof(why),
			 "the migration did not finish within max_slowdown_time, or the time that "
			 "a drain's deadline leaves; raise the limit (clusterctl vm set %s "
			 "max_slowdown_time=%um), or save and restore the VM (vm migrate --quick)",
			 virDomainGetName(domain), w->move->slow_limit.ms / 30000 + 1);
	} else {
		say_endless(domain, w, ret);
		memcpy(why, ret->text, sizeof(why));
	}
	outcome_set(ret, OUTCOME_HOPELESS,
		    "although the guest was slowed down by up to %u %% for %s, %s",
		    w->slowdown.percent,
		    text_format_ms(lasted, slowdown_lasted_ms(&w->slowdown, w->aborted_ms)), why);
}

/* The API has returned; what is true? */
static void judge_end(virDomainPtr domain, const struct watcher *w, int r, const char *error,
		      struct outcome *ret)
{
	bool active = virDomainIsActive(domain) == 1;
	/* The thread that cancels may have aborted the job itself, before the watcher. */
	bool cancelled = w->aborted == ABORT_CANCEL || atomic_load(w->move->cancel);
	pid_t pid;
	bool process = qemu_process_find(w->move->uuid, &pid) != -ESRCH;

	if (!active && !process)
		outcome_set(ret, r == 0 ? OUTCOME_OK : OUTCOME_ABSENT, "%s", error);
	else if (r == 0)
		outcome_set(ret, OUTCOME_FAILED,
			    "libvirt reports that the VM has migrated, but it is still on this "
			    "node as process %d",
			    process ? (int)pid : 0);
	else if (cancelled)
		outcome_set(ret, OUTCOME_CANCELLED, "libvirt's job was cancelled");
	else if (unreached_is_error(error))
		outcome_set(ret, OUTCOME_UNREACHED, "%s", error);
	else if (w->aborted == ABORT_STALL)
		outcome_set(ret, OUTCOME_FAILED,
			    "nothing was transferred for %u ms (%.300s)",
			    stall_limit_ms(w), error);
	else if (w->aborted == ABORT_SLOW_TOO_LONG ||
		 (w->aborted == ABORT_HOPELESS && w->slowdown.percent))
		say_slowed_in_vain(domain, w, ret);
	else if (w->aborted == ABORT_HOPELESS || w->aborted == ABORT_TOO_LONG)
		say_endless(domain, w, ret);
	else if (w->aborted == ABORT_TLS_LIMIT)
		tls_limit_say(TLS_LIMIT_SIZE, w->move->to_older, OUTCOME_HOPELESS, ret);
	else if (w->aborted == ABORT_LATE)
		outcome_set(ret, OUTCOME_TIMEOUT,
			    "the migration did not finish before its deadline");
	else if (strstr(error, "' is already active"))
		outcome_set(ret, OUTCOME_FAILED,
			    "%.200s. If the VM has no QEMU process on the "
			    "destination, " STALE_ARRIVAL_REMEDY,
			    error, virDomainGetName(domain));
	else
		say_failed(domain, w->move, error, ret);
}

void migrate_run(virConnectPtr conn, struct migration *move, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *error = NULL;
	bool held = move->is_held && move->is_held(move->context);
	struct watcher watcher;
	int r = connection_domain(conn, move->uuid, &domain);

	if (r < 0) {
		outcome_set(ret, r == -ENOENT ? OUTCOME_ABSENT : OUTCOME_FAILED, "%s",
			    connection_error());
		return;
	}
	if (move->slow_from && !qemu_limit_slowdown(domain, move->slow_limit.percent)) {
		outcome_set(ret, OUTCOME_FAILED,
			    "the guest would have to be slowed down, and its QEMU did not accept "
			    "the limit for that (max_slowdown)");
		return;
	}
	r = watcher_start(&watcher, move, held, domain);
	if (r < 0) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "cannot create a thread for the migration: %s", strerror(-r));
		return;
	}
	r = migrate_patiently(domain, move, held, false);
	if (r < 0 && connection_error_code() == VIR_ERR_MIGRATE_UNSAFE) {
		if (migrate_overrule_unsafe(domain, move, ret) < 0) {
			watcher_stop(&watcher);
			return;
		}
		r = migrate_patiently(domain, move, held, true);
	}
	error = mem_strdup(r < 0 ? connection_error() : "");
	watcher_stop(&watcher);
	move->stuck_at = watcher.aborted == ABORT_HOPELESS ? watcher.left : 0;
	move->was_aborted = watcher.aborted != ABORT_NONE;
	judge_end(domain, &watcher, r, error, ret);
}

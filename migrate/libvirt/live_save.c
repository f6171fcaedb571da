/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/live_save.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <libvirt/virterror.h>

#include "base/buf.h"
#include "base/mem.h"
#include "domain/definition.h"
#include "domain/hardware.h"
#include "file/file.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/migrate.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"
#include "wire/message.h"

enum {
	LOOK_MS = 20,
	REST_MS = 30, /* QEMU pauses the guest by itself if the rest takes no longer */
	FLUSH_MIB = 16,
	BACKLOG_MIB = 64, /* that QEMU should be ahead of the storage */
	SLOWEST_MIB_S = 8,
	ANY_MIB_S = 1 << 20,
	SPARE_MIB = 1024, /* for devices, video memory, and a pause that comes late */
	RESERVE_MIB = 512, /* that stays free for the disks of other guests */
};

/* The thread that steers libvirt's job, over a connection of its own. */
struct pacer {
	struct live_save *save;
	virDomainPtr domain;
	const char *draft;
	const atomic_bool *cancel;
	uint64_t size_limit;
	atomic_bool is_over;
	bool has_begun, is_limited, has_paused, lacks_space;
	int fd;
	off_t flushed;
};

/* ---------------------------------------------------------------- while it is written */

static bool is_draft_writer(const char *pid, const char *draft)
{
	char path[64], words[2 * PATH_MAX];
	size_t len;

	snprintf(path, sizeof(path), "/proc/%.12s/cmdline", pid);
	len = qemu_process_read_file(path, words, sizeof(words) - 2);
	words[len] = words[len + 1] = '\0';
	return strstr(words, "/libvirt_iohelper") && strcmp(words + strlen(words) + 1, draft) == 0;
}

/*
 * The job outlives our process, and a busy guest that nobody pauses would fill the volume. So the
 * kernel ends libvirt's writer at the limit: the job fails, and the guest runs on.
 */
static bool limit_draft_writer(const struct pacer *pacer)
{
	const struct rlimit size = { pacer->size_limit, pacer->size_limit }, no_core = { 0, 0 };
	DIR *proc = opendir("/proc");
	struct dirent *entry;
	bool is_limited = false;

	if (!proc)
		return false;
	while ((entry = readdir(proc))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0 && is_draft_writer(entry->d_name, pacer->draft))
			is_limited = prlimit(pid, RLIMIT_CORE, &no_core, NULL) == 0 &&
				     prlimit(pid, RLIMIT_FSIZE, &size, NULL) == 0;
	}
	closedir(proc);
	return is_limited;
}

/*
 * libvirt writes a snapshot into the page cache, and syncs it while the guest is paused. So the
 * draft is flushed as it grows, and QEMU is held to about the speed of the storage. A write error
 * reaches libvirt's own sync, too.
 */
static void flush_draft(struct pacer *pacer)
{
	uint64_t begun_ms = clock_ms(), mib, mib_s;
	struct stat st;

	if (pacer->fd < 0)
		pacer->fd = open(pacer->draft, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	if (pacer->fd < 0 || fstat(pacer->fd, &st) < 0 ||
	    st.st_size < pacer->flushed + (FLUSH_MIB << 20) || fdatasync(pacer->fd) < 0)
		return;
	mib = (uint64_t)(st.st_size - pacer->flushed) >> 20;
	mib_s = mib * 1000 / (clock_ms() - begun_ms + 1);
	mib_s = mib < BACKLOG_MIB ? 2 * mib_s : mib_s * 3 / 4;
	pacer->flushed = st.st_size;
	posix_fadvise(pacer->fd, 0, st.st_size, POSIX_FADV_DONTNEED);
	if (!pacer->has_paused)
		virDomainMigrateSetMaxSpeed(pacer->domain,
					    mib_s > SLOWEST_MIB_S ? mib_s : SLOWEST_MIB_S, 0);
}

/* Returns QEMU's pass over the memory, from 1; 0: no snapshot is being written. */
static unsigned long long note_progress(struct live_save *save, virDomainPtr domain)
{
	virTypedParameterPtr params = NULL;
	unsigned long long pass = 0, total = 0, rest = 0;
	int n = 0, type, operation = 0;

	if (virDomainGetJobStats(domain, &type, &params, &n, 0) < 0)
		return 0;
	virTypedParamsGetInt(params, n, VIR_DOMAIN_JOB_OPERATION, &operation);
	virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_ITERATION, &pass);
	virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_TOTAL, &total);
	virTypedParamsGetULLong(params, n, VIR_DOMAIN_JOB_MEMORY_REMAINING, &rest);
	virTypedParamsFree(params, n);
	if (operation != VIR_DOMAIN_JOB_OPERATION_SNAPSHOT)
		return 0;
	if (pass && rest < total)
		save->written_percent = pass > 1 ? 100 : (unsigned)((total - rest) * 100 / total);
	return pass;
}

/* The space that was free at the start is not reserved: other nodes may be saving, too. */
static bool volume_is_nearly_full(int fd)
{
	struct statvfs fs;

	return fd >= 0 && fstatvfs(fd, &fs) == 0 &&
	       (uint64_t)fs.f_bavail * fs.f_frsize >> 20 < RESERVE_MIB;
}

static bool domain_runs(virDomainPtr domain)
{
	int state, reason;

	return virDomainGetState(domain, &state, &reason, 0) == 0 && state == VIR_DOMAIN_RUNNING;
}

/* libvirt also reports success for a guest that was paused already. */
static void pause_for_rest(struct pacer *pacer)
{
	bool was_running = domain_runs(pacer->domain);

	if (virDomainSuspend(pacer->domain) < 0)
		return;
	pacer->has_paused = true;
	pacer->save->has_suspended = was_running;
	virDomainMigrateSetMaxSpeed(pacer->domain, ANY_MIB_S, 0);
}

/* The guest runs for one pass only: the destination reads every further one during the pause. */
static void pace_once(struct pacer *pacer)
{
	unsigned long long pass = note_progress(pacer->save, pacer->domain);

	if (!pass)
		return;
	if (!pacer->has_begun)
		pacer->is_limited = limit_draft_writer(pacer);
	pacer->has_begun = true;
	pacer->lacks_space |= volume_is_nearly_full(pacer->fd);
	if (atomic_load(pacer->cancel) || pacer->lacks_space) {
		virDomainAbortJob(pacer->domain);
		return;
	}
	if (!pacer->has_paused && (pass > 1 || !pacer->is_limited))
		pause_for_rest(pacer);
	flush_draft(pacer);
}

static void *pacer_thread(void *context)
{
	struct pacer *pacer = context;

	for (clock_sleep(LOOK_MS); !atomic_load(&pacer->is_over); clock_sleep(LOOK_MS))
		pace_once(pacer);
	pacer->lacks_space |= volume_is_nearly_full(pacer->fd);
	closep(&pacer->fd);
	return NULL;
}

/* ---------------------------------------------------------------- the call */

/* NULL: the guest has no disk that could keep it paused, or the path is no plain text in XML. */
static char *memory_snapshot_xml(virDomainPtr domain, const char *draft)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);
	_cleanup_(wire_freep) Wire__Essence *live = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };

	if (!xml || strpbrk(draft, "<&'\t\r\n") ||
	    domain_essence_read(xml, strlen(xml), NULL, &live, why, sizeof(why)) < 0 ||
	    !live->n_disks)
		return NULL;
	buf_printf(&out, "<domainsnapshot><memory snapshot='external' file='%s'/><disks>", draft);
	for (size_t i = 0; i < live->n_disks; i++)
		buf_printf(&out, "<disk name='%s' snapshot='%s'/>", live->disks[i]->target,
			   i ? "no" : "manual");
	buf_append_str(&out, "</disks></domainsnapshot>");
	return buf_steal_str(&out);
}

/*
 * QEMU before 9.0 misses writes of an emulated guest during a live copy, if it can read the marks
 * of written pages 64 at a time. It does so when the size of the memory is a multiple of that.
 */
bool live_save_may_miss_writes(const char *xml, unsigned long qemu_version, const char *cmdline,
			       size_t len)
{
	enum { FIXED_VERSION = 9000000, WORD_KIB = 64 * 4 };
	static const char option[] = "\0-m\0";
	const char *size = memmem(cmdline, len, option, sizeof(option) - 1);
	char *unit;

	if ((xml && strstr(xml, "<domain type='kvm'") == xml) || qemu_version >= FIXED_VERSION)
		return false;
	size = size ? strpbrk(size + sizeof(option) - 1, "0123456789") : NULL;
	return !size || strtoull(size, &unit, 10) % WORD_KIB == 0 || (*unit != 'k' && *unit != 'K');
}

static bool may_miss_writes(virDomainPtr domain, const char *uuid)
{
	_cleanup_(freep) char *xml = virDomainGetXMLDesc(domain, 0);
	char path[64], words[16384] = "";
	unsigned long version;
	size_t len = 0;
	pid_t pid;

	if (virConnectGetVersion(virDomainGetConnect(domain), &version) < 0)
		version = 0;
	if (qemu_process_find(uuid, &pid) == 0) {
		snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
		len = qemu_process_read_file(path, words, sizeof(words) - 1);
	}
	return live_save_may_miss_writes(xml, version, words, len);
}

/* -1: the guest is not paused, or has panicked. */
static int pause_reason_of(const struct live_save *save, virDomainPtr domain)
{
	int state, reason;

	if (virDomainGetState(domain, &state, &reason, 0) < 0 || state != VIR_DOMAIN_PAUSED)
		return -1;
	return save->has_panicked(save->context) ? -1 : reason;
}

bool live_save_is_undisturbed(const struct live_save *save, virDomainPtr domain)
{
	int reason = pause_reason_of(save, domain);

	return reason == VIR_DOMAIN_PAUSED_UNKNOWN || reason == VIR_DOMAIN_PAUSED_SNAPSHOT;
}

/* During the job, libvirt gives the reason "snapshot" to a pause that any client has ordered. */
bool live_save_has_paused(const struct live_save *save, virDomainPtr domain)
{
	int reason = pause_reason_of(save, domain);

	return reason == VIR_DOMAIN_PAUSED_UNKNOWN ||
	       (reason == VIR_DOMAIN_PAUSED_SNAPSHOT && save->has_suspended);
}

bool live_save_leaves_time(const struct live_save *save, uint64_t now_ms)
{
	uint64_t spent_ms = now_ms - save->begun_ms;
	uint64_t left_ms = save->due_ms > now_ms ? save->due_ms - now_ms : 0;

	/* A short attempt tells little about the speed, and leaves nearly all of the time. */
	if (!save->due_ms || spent_ms < left_ms / 10)
		return true;
	return spent_ms * 100 < left_ms * save->written_percent;
}

bool live_save_recover(const struct live_save *save, virDomainPtr domain, uint64_t free_bytes)
{
	uint64_t memory = (uint64_t)virDomainGetMaxMemory(domain) << 10;
	virDomainJobInfo job;

	/* The guest must not be paused for a save that will run out of time. */
	if (!live_save_leaves_time(save, clock_ms()))
		return false;
	if (!save->has_broken || !memory ||
	    free_bytes < memory + memory / 128 + ((uint64_t)RESERVE_MIB << 20) ||
	    virDomainGetJobInfo(domain, &job) < 0 || job.type != VIR_DOMAIN_JOB_NONE ||
	    !domain_runs(domain))
		return false;
	/*
	 * QEMU 7.2 may run the guest with inactive disks after a job that ended at its switch, and
	 * would then crash in the next save. A resume activates disks of every kind.
	 */
	return virDomainSuspend(domain) == 0 && !save->has_panicked(save->context) &&
	       virDomainResume(domain) == 0;
}

static enum live_save_result write_draft(virDomainPtr domain, const char *xml, struct pacer *pacer,
					 char **ret_error)
{
	/* With REUSE_EXT a disk that was plugged meanwhile fails the call, and gets no overlay. */
	const unsigned flags = VIR_DOMAIN_SNAPSHOT_CREATE_LIVE |
			       VIR_DOMAIN_SNAPSHOT_CREATE_NO_METADATA |
			       VIR_DOMAIN_SNAPSHOT_CREATE_REUSE_EXT;
	_cleanup_(freep) char *error = NULL;
	virDomainSnapshotPtr snapshot;
	pthread_t thread;
	bool is_aborted;

	if (virDomainMigrateSetMaxDowntime(domain, REST_MS, 0) < 0 || atomic_load(pacer->cancel) ||
	    pthread_create(&thread, NULL, pacer_thread, pacer) != 0)
		return LIVE_SAVE_UNFIT;
	snapshot = virDomainSnapshotCreateXML(domain, xml, flags);
	atomic_store(&pacer->is_over, true);
	pthread_join(thread, NULL);
	if (snapshot) {
		virDomainSnapshotFree(snapshot);
		return LIVE_SAVE_DONE;
	}
	error = mem_strdup(pacer->lacks_space ? "the volume for the VM's memory is nearly full: "
						"free some space, and try again"
					      : connection_error());
	is_aborted = connection_error_code() == VIR_ERR_OPERATION_ABORTED;
	if (!pacer->has_begun && !is_aborted && domain_runs(domain)) {
		fprintf(stderr, "agent kind=vm no-live-save name=%s reason=\"%s\"\n",
			virDomainGetName(domain), error);
		return LIVE_SAVE_UNFIT;
	}
	/* Something else is filling the volume, and an ordinary save would not stop for that. */
	pacer->save->has_broken = !pacer->lacks_space && !is_aborted;
	*ret_error = steal_ptr(error);
	return LIVE_SAVE_FAILED;
}

/* A snapshot, unlike a save, takes no definition for the next QEMU. */
static enum live_save_result finish_draft(struct live_save *save, virDomainPtr domain,
					  const char *draft, const char *next_xml, char **ret_error)
{
	save->has_broken = next_xml &&
			   virDomainSaveImageDefineXML(virDomainGetConnect(domain), draft, next_xml,
						       VIR_DOMAIN_SAVE_RUNNING) < 0;
	if (save->has_broken)
		*ret_error = mem_strdup(connection_error());
	else if (!live_save_is_undisturbed(save, domain))
		*ret_error = mem_strdup(LIVE_SAVE_DISTURBED);
	else
		return LIVE_SAVE_DONE;
	return LIVE_SAVE_FAILED;
}

enum live_save_result live_save_run(struct live_save *save, virDomainPtr domain, const char *draft,
				    uint64_t free_bytes, const atomic_bool *cancel,
				    char **ret_error)
{
	_cleanup_(freep) char *uri = virConnectGetURI(virDomainGetConnect(domain));
	_cleanup_(freep) char *xml = memory_snapshot_xml(domain, draft);
	_cleanup_(freep) char *next_xml = migrate_next_definition(domain, false);
	_cleanup_(connection_close) struct libvirt_connection link = { .uri = uri };
	uint64_t memory = (uint64_t)virDomainGetMaxMemory(domain) << 10;
	/* With a timely pause, a page is written twice at most, with a header of 8 bytes. */
	struct pacer pacer = { .save = save, .draft = draft, .cancel = cancel, .fd = -1,
			       .size_limit = 2 * memory + memory / 128 +
					     ((uint64_t)SPARE_MIB << 20) };
	char uuid[VIR_UUID_STRING_BUFLEN];
	enum live_save_result result;
	virConnectPtr conn;

	if (!uri || !xml || !memory || free_bytes < pacer.size_limit || !domain_runs(domain) ||
	    virDomainGetUUIDString(domain, uuid) < 0 || may_miss_writes(domain, uuid) ||
	    connection_get(&link, &conn) < 0 ||
	    connection_domain(conn, uuid, &pacer.domain) < 0)
		return LIVE_SAVE_UNFIT;
	save->begun_ms = clock_ms();
	result = write_draft(domain, xml, &pacer, ret_error);
	virDomainFree(pacer.domain);
	if (result != LIVE_SAVE_DONE)
		return result;
	save->written_percent = 100;
	return finish_draft(save, domain, draft, next_xml, ret_error);
}

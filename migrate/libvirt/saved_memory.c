/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/saved_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/mem.h"
#include "domain/device/genid.h"
#include "file/file.h"
#include "migrate/libvirt/connection.h"
#include "migrate/libvirt/disk_error.h"
#include "migrate/libvirt/domain_state.h"
#include "migrate/libvirt/migrate.h"
#include "migrate/libvirt/late_write.h"
#include "migrate/libvirt/qemu_process.h"
#include "migrate/libvirt/saved_cpu.h"
#include "process/clock.h"

/* As libvirt writes it when all is written (qemu_saveimage.h); before, it is LibvirtQemudPart. */
static const char magic_complete[] = "LibvirtQemudSave";
enum {
	MAGIC_SIZE = 16,
	PATH_SIZE = PATH_MAX,
	END_MS = 5000, /* for the process of a guest that has been saved */
};

static const char state_dir[] = "/.clusterd/state/";

bool saved_memory_path_ok(const char *path)
{
	const char *at = strstr(path, state_dir), *name;

	if (path[0] != '/' || !at || at == path || strlen(path) >= PATH_SIZE - sizeof(".consumed"))
		return false;
	name = at + strlen(state_dir);
	return *name && !strchr(name, '/') && name[0] != '.' && !strstr(path, "/../") &&
	       !strstr(path, "/./");
}

int saved_memory_look(const char *path, enum saved_memory_state *ret)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	char magic[MAGIC_SIZE];
	ssize_t n;

	if (fd < 0 && errno == ENOENT) {
		*ret = IMAGE_NONE;
		return 0;
	}
	n = fd < 0 ? -1 : pread(fd, magic, sizeof(magic), 0);
	if (n < 0)
		return -errno;
	*ret = n == MAGIC_SIZE && memcmp(magic, magic_complete, MAGIC_SIZE) == 0 ? IMAGE_COMPLETE
										 : IMAGE_PARTIAL;
	return 0;
}

/* The directory that path is in. */
static void parent_of(const char *path, char *out)
{
	snprintf(out, PATH_SIZE, "%.*s", (int)(strrchr(path, '/') - path), path);
}

static int sync_parent(const char *path)
{
	char dir[PATH_SIZE];

	parent_of(path, dir);
	return file_sync_with(dir, O_DIRECTORY);
}

/* Durable, as what is in it will have to be. */
static int make_dir(const char *dir)
{
	if (mkdir(dir, 0700) < 0)
		return errno == EEXIST ? 0 : -errno;
	return sync_parent(dir);
}

/* The two directories of ours on the volume; not the volume's own, or we would fill a mount point.
 */
static int make_dirs(const char *path)
{
	char dir[PATH_SIZE], above[PATH_SIZE];
	int r;

	parent_of(path, dir);
	parent_of(dir, above);
	r = make_dir(above);
	return r < 0 ? r : make_dir(dir);
}

/* The name for a file that is not the image: no version restores it, and each one removes it. */
static const char *draft_of(const char *path, char *out)
{
	snprintf(out, PATH_SIZE, "%.*s.direct", PATH_SIZE - 8, path);
	return out;
}

/* Not every file system can be written past the page cache; libvirt fails where one cannot. */
static bool can_write_direct(const char *path)
{
	char probe[PATH_SIZE];
	int fd;

	unlink(draft_of(path, probe));
	fd = open(probe, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_DIRECT, 0600);
	if (fd >= 0)
		close(fd);
	unlink(probe);
	return fd >= 0;
}

/* 0: it is there; -ENOENT: nothing of it is; -EIO: cannot be told. */
static int guest_is_present(virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	pid_t pid;
	int r = connection_domain(conn, uuid, &domain),
	    active = r == 0 ? virDomainIsActive(domain) : 0;

	if (r == -EIO || active < 0)
		return -EIO;
	if (active == 1)
		return 0;
	r = qemu_process_find(uuid, &pid);
	return r == -ESRCH ? -ENOENT : r == 0 ? 0 : -EIO;
}

/* The guest is gone: was the image finished, and will it survive a power cut? */
static void judge_saved(const char *path, const char *error, struct outcome *ret)
{
	enum saved_memory_state state = IMAGE_NONE;
	struct stat st;
	int r = saved_memory_look(path, &state);

	if (r == 0 && state == IMAGE_COMPLETE) {
		r = file_sync_with(path, 0);
		if (r == 0)
			r = sync_parent(path);
		if (r == 0 && stat(path, &st) < 0)
			r = -errno;
		if (r == 0)
			outcome_set(ret, OUTCOME_OK, "%lld MiB",
				    (long long)(st.st_size + (1 << 20) - 1) >> 20);
		else /* This is final: a second sync could succeed although pages were lost. */
			outcome_set(ret, OUTCOME_ABSENT,
				    "the memory image is complete, but could not be synced to "
				    "storage: %s", strerror(-r));
		return;
	}
	if (r < 0)
		outcome_set(ret, OUTCOME_FAILED,
			    "the VM has stopped, and its memory image cannot be read: %s",
			    strerror(-r));
	else
		outcome_set(ret, OUTCOME_ABSENT,
			    "the VM has stopped, and its memory image is %s: %.400s",
			    state == IMAGE_NONE ? "missing" : "incomplete", error);
}

/* Causes that a user can mend come first. */
static void judge_failed(const char *path, const char *error, uint64_t free_before, bool cancelled,
			 struct outcome *ret)
{
	char dir[PATH_SIZE];

	parent_of(path, dir);
	if (cancelled)
		outcome_set(ret, OUTCOME_CANCELLED, "libvirt's job was cancelled");
	else if (strstr(error, strerror(ENOSPC)))
		outcome_set(ret, OUTCOME_FAILED,
			    "no space left in %.300s: %llu MiB were free, but the VM's memory "
			    "needs more; the VM is still on this node",
			    dir, (unsigned long long)(free_before >> 20));
	else
		outcome_set(ret, OUTCOME_FAILED, "%s", error);
}

static uint64_t free_bytes(const char *path)
{
	char dir[PATH_SIZE];
	struct statvfs fs;

	parent_of(path, dir);
	return statvfs(dir, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

/* The life of the guest in which we paused it, if we did. */
struct halt {
	bool ours;
	unsigned id;
	const struct live_save *live; /* that may have paused it; NULL: pause_first() has */
};

/*
 * Pauses the guest by a separate call. A libvirtd that dies when the image is complete, and before
 * it has ended the guest, lets it go on when it is back if it was stopped for being saved, and the
 * image would be older than its disks; a guest that was paused before stays so.
 */
static int pause_first(virDomainPtr domain, struct halt *ret)
{
	int state, reason;

	if (virDomainGetState(domain, &state, &reason, 0) < 0)
		return -EIO;
	if (state != VIR_DOMAIN_RUNNING && state != VIR_DOMAIN_BLOCKED)
		return 0;
	if (virDomainSuspend(domain) < 0)
		return -EIO;
	*ret = (struct halt){ .ours = true, .id = virDomainGetID(domain) };
	return 0;
}

static int memory_save(virDomainPtr domain, const char *path)
{
	_cleanup_(freep) char *xml = migrate_next_definition(domain, false);
	virTypedParameterPtr params = NULL;
	int n = 0, max = 0, r;
	unsigned flags = VIR_DOMAIN_SAVE_RUNNING;

	if (can_write_direct(path))
		flags |= VIR_DOMAIN_SAVE_BYPASS_CACHE;
	r = virTypedParamsAddString(&params, &n, &max, VIR_DOMAIN_SAVE_PARAM_FILE, path);
	if (r == 0 && xml)
		r = virTypedParamsAddString(&params, &n, &max, VIR_DOMAIN_SAVE_PARAM_DXML, xml);
	if (r == 0)
		r = virDomainSaveParams(domain, params, n, flags);
	virTypedParamsFree(params, n);
	return r;
}

/*
 * The draft becomes the image while the guest is paused and libvirt has no job, so that only an
 * order can resume it. Ending the guest first would lose its memory if we died in between.
 */
static enum live_save_result save_live(struct live_save *live, virDomainPtr domain,
				       const char *path, const atomic_bool *cancel,
				       char **ret_error)
{
	enum { HUGE_END_MS = 9 * 60 * 1000 };
	char draft[PATH_SIZE], uuid[VIR_UUID_STRING_BUFLEN];
	enum live_save_result result = live_save_run(live, domain, draft_of(path, draft),
						     free_bytes(path), cancel, ret_error);
	int r;

	if (result != LIVE_SAVE_DONE)
		return result;
	if (atomic_load(cancel)) {
		*ret_error = mem_strdup("the save was cancelled");
		return LIVE_SAVE_FAILED;
	}
	if (rename(draft, path) < 0) {
		*ret_error = mem_printf("%.300s cannot be renamed: %s", draft, strerror(errno));
		return LIVE_SAVE_FAILED;
	}
	r = file_sync_with(path, 0) ?: sync_parent(path);
	if (r < 0) {
		*ret_error = mem_printf("%.300s cannot be synced: %s", path, strerror(-r));
		return LIVE_SAVE_FAILED;
	}
	/* The storage may have taken long, and no job has kept others from resuming the guest. */
	if (virDomainGetUUIDString(domain, uuid) < 0 || !live_save_is_undisturbed(live, domain)) {
		*ret_error = mem_strdup(LIVE_SAVE_DISTURBED);
		return LIVE_SAVE_FAILED;
	}
	live->before_end(live->context);
	/* After an error QEMU may be ending, and must not be taken for a guest that can go on. */
	if (virDomainDestroy(domain) < 0)
		qemu_process_kill(uuid, HUGE_END_MS);
	return LIVE_SAVE_DONE;
}

/* True: the image was written, and the guest was told to end. Else *ret_error may say why not. */
static bool save_and_end(virDomainPtr domain, const char *path, struct live_save *live,
			 const atomic_bool *cancel, struct halt *ret_halt, char **ret_error)
{
	enum live_save_result result =
		live ? save_live(live, domain, path, cancel, ret_error) : LIVE_SAVE_UNFIT;
	int r;

	if (result == LIVE_SAVE_FAILED)
		*ret_halt = (struct halt){ true, virDomainGetID(domain), live };
	if (result != LIVE_SAVE_UNFIT || atomic_load(cancel))
		return result == LIVE_SAVE_DONE;
	r = pause_first(domain, ret_halt);
	/* libvirt may have hung meanwhile, and the caller given up. */
	if (r == 0 && atomic_load(cancel))
		return false;
	if (r == 0 && memory_save(domain, path) == 0)
		return true;
	*ret_error = mem_strdup(connection_error());
	return false;
}

/* The guest is gone. The file of a failed save is of no use, and may be large. */
static void remove_partial(const char *path)
{
	enum saved_memory_state state;
	char draft[PATH_SIZE];

	unlink(draft_of(path, draft));
	if (saved_memory_look(path, &state) == 0 && state == IMAGE_PARTIAL)
		unlink(path);
}

/* Once it is saved, its process only has to end. As guest_is_present(). */
static int await_end(virConnectPtr conn, const char *uuid)
{
	uint64_t end_ms = clock_ms() + END_MS;
	int r;

	while ((r = guest_is_present(conn, uuid)) == 0 && clock_ms() < end_ms)
		clock_sleep(20);
	return r;
}

/*
 * Complete or not, the image must be gone for good before the guest runs on, and its disks with it.
 * If it cannot go on, the code that wants it running sees that. A save may come back very late: the
 * guest here may be another life by then, which is not ours to resume. False: the image may be
 * left, or the guest is not the one that we have halted.
 */
static bool go_on(virConnectPtr conn, const char *uuid, const char *path,
		  const struct halt *halt)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	char draft[PATH_SIZE];

	unlink(draft_of(path, draft));
	if ((unlink(path) < 0 && errno != ENOENT) || sync_parent(path) < 0 || !halt->ours)
		return false;
	if (connection_domain(conn, uuid, &domain) < 0 || virDomainGetID(domain) != halt->id)
		return false;
	/* The reason is read last, because removing a large file takes long. */
	if (!halt->live || live_save_has_paused(halt->live, domain))
		virDomainResume(domain);
	return true;
}

static bool was_begun(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

/* The guest is still here. If a save was begun and failed, QEMU may not survive another one. */
static void judge_begun(virConnectPtr conn, virDomainPtr domain, const char *uuid,
			const char *path, struct outcome *ret)
{
	virDomainJobInfo job;

	if (virDomainGetJobInfo(domain, &job) < 0 || job.type != VIR_DOMAIN_JOB_NONE) {
		outcome_set(ret, OUTCOME_TIMEOUT, "the VM is still being saved");
		return;
	}
	go_on(conn, uuid, path, &(struct halt){ .ours = false });
	outcome_set(ret, OUTCOME_FAILED, "an earlier attempt to save the VM did not stop it");
}

/* True: a live save has failed, and the guest is ready for an ordinary one. */
static bool try_save(virConnectPtr conn, const char *uuid, const char *path, struct live_save *live,
		     const atomic_bool *cancel, struct outcome *ret)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	_cleanup_(freep) char *error = NULL;
	char draft[PATH_SIZE];
	uint64_t free_before;
	struct halt halt = { .ours = false };
	bool saved = false;
	int r;

	free_before = free_bytes(path);
	r = connection_domain(conn, uuid, &domain);
	if (r == 0 && virDomainIsActive(domain) == 1) {
		if (was_begun(draft_of(path, draft)) || was_begun(path)) {
			judge_begun(conn, domain, uuid, path, ret);
			return false;
		}
		saved = save_and_end(domain, path, live, cancel, &halt, &error);
	}
	if (!error)
		error = mem_strdup(r < 0 ? connection_error() : "");
	r = saved ? await_end(conn, uuid) : guest_is_present(conn, uuid);
	if (r == -ENOENT) {
		judge_saved(path, error, ret);
		remove_partial(path);
	} else if (r < 0) {
		/* It may be gone, and its memory in the file: once libvirtd is back it knows. */
		outcome_set(ret, OUTCOME_TIMEOUT,
			    "the connection to libvirtd was lost while the VM was being saved: %s",
			    connection_error());
	} else if (saved) {
		outcome_set(ret, OUTCOME_TIMEOUT,
			    "the VM's memory was saved, but its QEMU process has not exited");
	} else {
		judge_failed(path, error, free_before, atomic_load(cancel), ret);
		return go_on(conn, uuid, path, &halt) && halt.live && !atomic_load(cancel) &&
		       live_save_recover(halt.live, domain, free_bytes(path)) &&
		       halt.live->falls_back(halt.live->context);
	}
	return false;
}

void saved_memory_save(virConnectPtr conn, const char *uuid, const char *path,
		       struct live_save *live, const atomic_bool *cancel, struct outcome *ret)
{
	int r;

	if (!saved_memory_path_ok(path)) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "%.300s is not a valid path for saved memory", path);
		return;
	}
	r = make_dirs(path);
	if (r < 0) {
		outcome_set(ret, OUTCOME_REFUSED, "the directory of %.300s cannot be created: %s",
			    path, strerror(-r));
		return;
	}
	if (!try_save(conn, uuid, path, live, cancel, ret))
		return;
	fprintf(stderr, "agent kind=vm live-save-failed uuid=%s reason=\"%s\"\n", uuid, ret->text);
	try_save(conn, uuid, path, NULL, cancel, ret);
}

static int memory_restore(virConnectPtr conn, const char *path, const char *xml)
{
	_cleanup_(freep) char *saved =
		virDomainSaveImageGetXMLDesc(conn, path, VIR_DOMAIN_SAVE_IMAGE_XML_SECURE);
	_cleanup_(freep) char *pinned = saved ? genid_pinned(saved) : NULL;
	virTypedParameterPtr params = NULL;
	int n = 0, max = 0, r;

	if (!saved)
		return -1;
	r = virTypedParamsAddString(&params, &n, &max, VIR_DOMAIN_SAVE_PARAM_FILE, path);
	if (r == 0 && (xml || pinned))
		r = virTypedParamsAddString(&params, &n, &max, VIR_DOMAIN_SAVE_PARAM_DXML,
					    xml ? xml : pinned);
	if (r == 0)
		r = virDomainRestoreParams(conn, params, n, VIR_DOMAIN_SAVE_PAUSED);
	virTypedParamsFree(params, n);
	return r;
}

/* QEMU reports an early end of the file as an I/O error; libvirt reads what precedes the memory. */
static bool is_about_image(const char *said)
{
	static const char *const signs[] = { "load of migration failed: Input/output error",
					     "failed to read qemu header",
					     "failed to read domain XML", "failed to read cookie" };

	for (size_t i = 0; i < ARRAY_SIZE(signs); i++)
		if (strstr(said, signs[i]))
			return true;
	return false;
}

/* Reports libvirt's error, and the image or the disk if it is about one. */
static void say_not_restored(virConnectPtr conn, const char *path, struct outcome *ret)
{
	_cleanup_(freep) char *said = mem_strdup(connection_error());
	_cleanup_(freep) char *xml = virDomainSaveImageGetXMLDesc(conn, path, 0);

	ret->code = OUTCOME_FAILED;
	if (is_about_image(said))
		outcome_set(ret, OUTCOME_FAILED,
			    "its saved memory in %.250s is incomplete or cannot be read (%.280s)",
			    path, said);
	else
		disk_error_explain_xml(xml, "this node", said, ret->text, sizeof(ret->text));
}

/* Ends what a restore left when it failed half way. */
static void end_remains(virConnectPtr conn, const char *uuid)
{
	_cleanup_(connection_domain_freep) virDomainPtr domain = NULL;
	pid_t pid;

	if (qemu_process_find(uuid, &pid) == 0)
		late_write_note(uuid, pid);
	if (connection_domain(conn, uuid, &domain) == 0)
		virDomainDestroy(domain);
	qemu_process_kill(uuid, 5000);
}

/* From here on the image must never count as fresh, even if this process dies. */
static void image_consume(const char *path, const char *consumed, struct outcome *ret)
{
	int r = 0;

	if (rename(path, consumed) < 0 && errno != ENOENT)
		r = -errno;
	if (r == 0)
		r = sync_parent(path);
	if (r == 0)
		outcome_set(ret, OUTCOME_OK, "%s", "");
	else
		outcome_set(ret, OUTCOME_FAILED, "the image cannot be marked as used: %s",
			    strerror(-r));
}

static int choose_image(const char *path, const char *consumed, const char **ret,
			struct outcome *outcome)
{
	enum saved_memory_state state = IMAGE_NONE;
	int r = saved_memory_look(path, &state);

	*ret = path;
	if (r == 0 && state == IMAGE_NONE) {
		r = saved_memory_look(consumed, &state);
		*ret = consumed;
	}
	if (r < 0)
		outcome_set(outcome, OUTCOME_FAILED, "the image %.300s cannot be read: %s", *ret,
			    strerror(-r));
	else if (state != IMAGE_COMPLETE)
		outcome_set(outcome, OUTCOME_FAILED, "the image %.300s is %s", path,
			    state == IMAGE_NONE ? "missing" : "incomplete");
	return r < 0 ? r : state == IMAGE_COMPLETE ? 0 : -ENODATA;
}

/*
 * The guest was restored here before. A guest that has run is newer than any image, and must not be
 * ended for one. A guest that has neither run nor been restored is a copy that a move left behind.
 */
static bool was_restored(virConnectPtr conn, const char *uuid)
{
	const struct domain_state_hint hint = { .arrived_id = -1 };
	struct qemu_process_vcpus vcpus;
	struct domain_state observed;
	pid_t pid;

	domain_state_take(conn, "", uuid, &hint, &observed);
	if (observed.state == DOMAIN_STATE_RUNNING)
		return true;
	if (qemu_process_find(uuid, &pid) < 0 || qemu_process_vcpus_read(pid, &vcpus) < 0)
		return false;
	return vcpus.ran || (observed.state == DOMAIN_STATE_PAUSED && !observed.job &&
			     strcmp(observed.reason, "migration") == 0);
}

void saved_memory_restore(virConnectPtr conn, const char *uuid, const char *path, const char *xml,
			  const struct topology_target *target, struct outcome *ret)
{
	char consumed[PATH_SIZE];
	const char *from;
	int r;

	if (!saved_memory_path_ok(path)) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "%.300s is not a valid path for saved memory", path);
		return;
	}
	snprintf(consumed, sizeof(consumed), "%s.consumed", path);
	r = guest_is_present(conn, uuid);
	if (r == -EIO) {
		outcome_set(ret, OUTCOME_FAILED,
			    "cannot determine whether the VM is on this node: %s",
			    connection_error());
		return;
	}
	if (r == -ENOENT) {
		if (choose_image(path, consumed, &from, ret) < 0)
			return;
		/* Whether the guest can do without the change is for libvirt to say. */
		r = target ? saved_cpu_fit(from, *target) : 0;
		if (r < 0)
			fprintf(stderr, "agent kind=vm saved-cpu-unchanged uuid=%s reason=\"%s\"\n",
				uuid, strerror(-r));
		if (memory_restore(conn, from, xml) < 0) {
			say_not_restored(conn, from, ret);
			end_remains(conn, uuid);
			return;
		}
	} else if (!was_restored(conn, uuid)) {
		outcome_set(ret, OUTCOME_FAILED,
			    "this node already has an instance of the VM that was not restored "
			    "from saved memory");
		return;
	}
	image_consume(path, consumed, ret);
	if (ret->code != OUTCOME_OK)
		end_remains(conn, uuid);
}

int saved_memory_make_place(const char *path)
{
	return saved_memory_path_ok(path) ? make_dirs(path) : -EINVAL;
}

int saved_memory_keep(const char *path)
{
	enum saved_memory_state state = IMAGE_NONE;
	int r = saved_memory_look(path, &state);

	if (r == 0 && state != IMAGE_COMPLETE)
		r = -ENODATA;
	if (r == 0)
		r = file_sync_with(path, 0);
	return r < 0 ? r : sync_parent(path);
}

int saved_memory_link(const char *kept, const char *path)
{
	_cleanup_(freep) char *consumed = mem_printf("%s.consumed", path);

	if (!saved_memory_path_ok(kept) || !saved_memory_path_ok(path))
		return -EINVAL;
	return was_begun(consumed) || link(kept, path) == 0 || errno == EEXIST ? 0 : -errno;
}

/* NAME.direct is the draft of a live save, or the probe of can_write_direct(). */
static const char *const forms[] = { "", ".consumed", ".direct" };

void saved_memory_drop(const char *path, struct outcome *ret)
{
	char name[PATH_SIZE + 16];
	bool found = false;
	int r = 0;

	if (!saved_memory_path_ok(path)) {
		outcome_set(ret, OUTCOME_REFUSED,
			    "%.300s is not a valid path for saved memory", path);
		return;
	}
	/* In this order: a restore that is late may still rename the first to the second. */
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		snprintf(name, sizeof(name), "%s%s", path, forms[i]);
		if (unlink(name) == 0)
			found = true;
		else if (errno != ENOENT)
			r = -errno;
	}
	if (r == 0)
		r = sync_parent(path);
	if (r < 0 && (found || r != -ENOENT))
		outcome_set(ret, OUTCOME_FAILED, "%.300s cannot be removed: %s", path,
			    strerror(-r));
	else
		outcome_set(ret, found ? OUTCOME_OK : OUTCOME_ABSENT, "%s", "");
}

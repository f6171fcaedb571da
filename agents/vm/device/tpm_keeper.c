/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/device/tpm_keeper.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/device/tpm_copies.h"
#include "agents/vm/device/tpm_stand_in.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/device/tpm.h"
#include "domain/metadata.h"
#include "migrate/libvirt/qemu_process.h"
#include "process/clock.h"

#define STATE_DIRECTORY "/var/lib/libvirt/swtpm/%s/tpm2"
#define LINKS TPM_STAND_IN_DIR

enum {
	LOOK_MS = 50,
	RETRY_MS = 1000,
	SETTLE_MS = 5000,
	STAND_IN_MS = 200, /* between its looks for an agent */
	GUESTS_LOOKS = 10, /* of those between two looks for guests */
	IDLE_MS = 600000, /* a thread outlasts its guest, and waits for one that starts */
};

struct keeper {
	struct keeper *next;
	char uuid[DOMAIN_UUID_SIZE];
	char *local;
	_Atomic uint64_t copied; /* the digest of the state that is on the volume */
	atomic_bool has_thread;
	atomic_bool is_new; /* libvirt is making the TPM, and may fail half way */
	_Atomic uint64_t behind_ms; /* since when a change is not on the volume; 0: all are */
	atomic_int error;	    /* of the last try, as logged */

	pthread_mutex_t lock; /* held while the volume is written */
	char *copy;	      /* NULL: it has claimed none */
	uint64_t needed_ms;   /* when it was last claimed, or its guest seen */
	_Atomic pid_t pid;    /* of the QEMU for which it was claimed; 0: not known */
};

static pthread_mutex_t keepers_lock = PTHREAD_MUTEX_INITIALIZER;
static struct keeper *keepers; /* they stay, as the agent's guests do */

static struct keeper *keeper_of(const char *uuid, bool make)
{
	struct keeper *keeper;

	pthread_mutex_lock(&keepers_lock);
	for (keeper = keepers; keeper && strcmp(keeper->uuid, uuid) != 0; keeper = keeper->next)
		;
	if (!keeper && make) {
		keeper = mem_new(struct keeper);
		snprintf(keeper->uuid, sizeof(keeper->uuid), "%s", uuid);
		keeper->local = mem_printf(STATE_DIRECTORY "/tpm2-00.permall", uuid);
		pthread_mutex_init(&keeper->lock, NULL);
		keeper->next = keepers;
		keepers = keeper;
	}
	pthread_mutex_unlock(&keepers_lock);
	return keeper;
}

/*
 * The stand-in of an earlier agent may be in the middle of a copy, which must not land after a
 * later one. Returns a descriptor that holds the lock, or -errno.
 */
static int lock_against_stand_in(const struct keeper *keeper)
{
	_cleanup_(freep) char *path = mem_printf(LINKS "/%s.lock", keeper->uuid);
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return -errno;
	while (flock(fd, LOCK_EX) < 0 && errno == EINTR)
		continue;
	return fd;
}

static int store_state(struct keeper *keeper, uint64_t *ret_digest)
{
	int fd = lock_against_stand_in(keeper), r;

	if (fd < 0)
		return fd;
	if (tpm_stand_in_is_relieved())
		_exit(0);
	r = tpm_copies_store(keeper->local, keeper->copy, ret_digest);
	close(fd);
	return r;
}

/* The file's times would not do: they are too coarse to tell two quick changes apart. */
static int copy_if_changed(struct keeper *keeper)
{
	uint64_t digest = tpm_copies_digest(keeper->local);
	int r;

	if (!keeper->copy || keeper->is_new || !digest || digest == keeper->copied) {
		keeper->behind_ms = 0;
		return 0;
	}
	if (!keeper->behind_ms)
		keeper->behind_ms = clock_ms();
	r = store_state(keeper, &digest);
	if (r == 0) {
		keeper->copied = digest;
		keeper->behind_ms = 0;
	}
	if (r < 0 && r != keeper->error)
		fprintf(stderr, "agent kind=vm tpm-not-copied uuid=%s reason=\"%s\"\n",
			keeper->uuid, strerror(-r));
	keeper->error = r;
	return r;
}

static char *link_path(const char *uuid)
{
	return mem_printf(LINKS "/%s", uuid);
}

static bool keeper_retires(struct keeper *keeper)
{
	_cleanup_(freep) char *link = NULL;
	pid_t pid;
	int r;

	if (clock_ms() < keeper->needed_ms + IDLE_MS)
		return false;
	keeper->needed_ms = clock_ms();
	if (qemu_process_find(keeper->uuid, &pid) != -ESRCH)
		return false;
	/* The guest may have ended just now. A change waits for as long as the volume is full. */
	r = copy_if_changed(keeper);
	if (r == -ENOSPC || r == -EDQUOT)
		return false;
	link = link_path(keeper->uuid);
	unlink(link);
	free(steal_ptr(keeper->copy));
	keeper->behind_ms = 0;
	keeper->has_thread = false;
	return true;
}

static void *keeper_thread(void *context)
{
	struct keeper *keeper = context;

	for (;;) {
		bool retires;
		int r;

		pthread_mutex_lock(&keeper->lock);
		r = copy_if_changed(keeper);
		retires = keeper_retires(keeper);
		pthread_mutex_unlock(&keeper->lock);
		if (retires)
			return NULL;
		clock_sleep(r < 0 ? RETRY_MS : LOOK_MS);
	}
}

/* Takes the path of the copy. */
static int keeper_begin(struct keeper *keeper, char *copy)
{
	pthread_t thread;
	int r;

	free(keeper->copy);
	keeper->copy = copy;
	keeper->copied = 0;
	keeper->needed_ms = clock_ms();
	tpm_stand_in_start();
	if (keeper->has_thread)
		return 0;
	r = -pthread_create(&thread, NULL, keeper_thread, keeper);
	if (r == 0)
		pthread_detach(thread);
	keeper->has_thread = r == 0;
	return r;
}

static int keeper_claim(struct keeper *keeper, const char *directory)
{
	_cleanup_(freep) char *link = link_path(keeper->uuid), *fresh = mem_printf("%s.new", link);
	_cleanup_(freep) char *copy = NULL;
	int r = tpm_copies_claim(directory, &copy);

	if (r < 0)
		return r;
	mkdir(LINKS, 0700);
	unlink(fresh);
	if (symlink(copy, fresh) < 0 || rename(fresh, link) < 0)
		return -errno;
	return keeper_begin(keeper, steal_ptr(copy));
}

void tpm_keeper_take_up(void)
{
	DIR *dir = opendir(LINKS);
	const struct dirent *entry;

	while (dir && (entry = readdir(dir))) {
		char copy[PATH_MAX];
		ssize_t n = readlinkat(dirfd(dir), entry->d_name, copy, sizeof(copy));
		struct keeper *keeper;

		if (n <= 0 || strlen(entry->d_name) != DOMAIN_UUID_SIZE - 1)
			continue;
		keeper = keeper_of(entry->d_name, true);
		pthread_mutex_lock(&keeper->lock);
		if (keeper_begin(keeper, mem_strndup(copy, (size_t)n)) < 0)
			fprintf(stderr,
				"agent kind=vm tpm-not-copied uuid=%s reason=\"no thread\"\n",
				keeper->uuid);
		pthread_mutex_unlock(&keeper->lock);
	}
	if (dir)
		closedir(dir);
}

static int keeper_explain(int error, const char *directory, char *ret_why, size_t why_size)
{
	if (error == -ENODATA)
		snprintf(ret_why, why_size,
			 "%.300s has no copy of the TPM state, and the VM last ran on another "
			 "node: the VM waits for that node, because here it would get an empty TPM",
			 directory);
	else if (error == -EBADMSG)
		snprintf(ret_why, why_size,
			 "the latest copy of the TPM state in %.300s is damaged: restore it from a "
			 "backup, or remove it to use the previous copy", directory);
	else if (error < 0)
		snprintf(ret_why, why_size, "the TPM state cannot be stored in %.300s: %s",
			 directory, strerror(-error));
	return error;
}

static int keeper_prepare(struct keeper *keeper, const char *directory, bool ran_elsewhere)
{
	/* The last run here may have left a change that is not copied yet. */
	int r = copy_if_changed(keeper);
	bool is_fetched;

	/* A directory that was removed, with a VM of this uuid, wants no more copies. */
	if (r < 0 && r != -ENOENT)
		return r;
	free(steal_ptr(keeper->copy));
	r = tpm_copies_fetch(directory, keeper->local);
	if (r < 0 && (r != -ENODATA || ran_elsewhere))
		return r;
	is_fetched = r >= 0;
	r = keeper_claim(keeper, directory);
	keeper->is_new = r == 0 && access(keeper->local, F_OK) < 0 && errno == ENOENT;
	if (r < 0)
		return r;
	r = copy_if_changed(keeper);
	/* The volume has this state already, so its being full must not prevent a failover. */
	if (!is_fetched || (r != -ENOSPC && r != -EDQUOT))
		return r;
	keeper->copied = tpm_copies_digest(keeper->local);
	keeper->behind_ms = 0;
	return 0;
}

int tpm_keeper_before_start(const char *uuid, const char *xml, bool ran_elsewhere, char *ret_why,
			    size_t why_size)
{
	_cleanup_(freep) char *directory = tpm_directory_in(xml);
	struct keeper *keeper;
	int r;

	if (!directory)
		return 0;
	keeper = keeper_of(uuid, true);
	pthread_mutex_lock(&keeper->lock);
	r = keeper_prepare(keeper, directory, ran_elsewhere);
	pthread_mutex_unlock(&keeper->lock);
	return keeper_explain(r, directory, ret_why, why_size);
}

void tpm_keeper_after_start(const char *uuid, bool started)
{
	struct keeper *keeper = keeper_of(uuid, false);
	pid_t pid;

	if (!keeper)
		return;
	/* libvirt makes a TPM only in an empty directory. */
	if (keeper->is_new && !started && qemu_process_find(uuid, &pid) == -ESRCH) {
		_cleanup_(freep) char *lock = mem_printf(STATE_DIRECTORY "/.lock", uuid);

		unlink(keeper->local);
		unlink(lock);
	}
	keeper->is_new = false;
	if (started && qemu_process_find(uuid, &pid) == 0)
		keeper->pid = pid;
	tpm_keeper_settle(uuid);
}

/* The guest stands still meanwhile, so the copy itself is left to the thread. */
int tpm_keeper_before_resume(const char *uuid, const char *xml, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *directory = tpm_directory_in(xml);
	struct keeper *keeper;
	pid_t pid;
	int r;

	if (!directory)
		return 0;
	keeper = keeper_of(uuid, true);
	pthread_mutex_lock(&keeper->lock);
	r = keeper_claim(keeper, directory);
	keeper->pid = r == 0 && qemu_process_find(uuid, &pid) == 0 ? pid : 0;
	pthread_mutex_unlock(&keeper->lock);
	return keeper_explain(r, directory, ret_why, why_size);
}

bool tpm_keeper_has_claim(const char *uuid)
{
	const struct keeper *keeper = keeper_of(uuid, false);
	pid_t pid;

	return keeper && keeper->has_thread && qemu_process_find(uuid, &pid) == 0 &&
	       pid == keeper->pid;
}

static bool keeper_is_behind(const struct keeper *keeper)
{
	uint64_t digest = keeper && keeper->has_thread && !keeper->is_new
				  ? tpm_copies_digest(keeper->local)
				  : 0;

	return digest && digest != keeper->copied;
}

void tpm_keeper_settle(const char *uuid)
{
	const struct keeper *keeper = keeper_of(uuid, false);
	uint64_t until_ms = clock_ms() + SETTLE_MS;

	while (keeper_is_behind(keeper) && clock_ms() < until_ms)
		clock_sleep(LOOK_MS / 5);
}

void tpm_keeper_each_behind(void (*tell)(void *context, const char *uuid, const char *cause),
			    void *context)
{
	pthread_mutex_lock(&keepers_lock);
	for (const struct keeper *keeper = keepers; keeper; keeper = keeper->next) {
		uint64_t behind_ms = keeper->behind_ms;
		int error = keeper->error;

		if (behind_ms && clock_ms() >= behind_ms + SETTLE_MS)
			tell(context, keeper->uuid,
			     error ? strerror(-error) : "the volume is not responding");
	}
	pthread_mutex_unlock(&keepers_lock);
}

/* In the stand-in no keeper is added any more, so the list needs no lock. */
static bool any_has_work(void)
{
	pid_t pid;

	for (const struct keeper *keeper = keepers; keeper; keeper = keeper->next)
		if (qemu_process_find(keeper->uuid, &pid) != -ESRCH || keeper_is_behind(keeper))
			return true;
	return false;
}

void tpm_keeper_stand_in(void)
{
	tpm_stand_in_wait();
	if (tpm_stand_in_is_relieved())
		return;
	tpm_keeper_take_up();
	for (unsigned n = 1; !tpm_stand_in_is_relieved() && (n % GUESTS_LOOKS || any_has_work());
	     n++)
		clock_sleep(STAND_IN_MS);
}

/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/store_watch.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/client/job.h"
#include "process/clock.h"

enum {
	FIRST_ANSWER_S = 20,	/* disks of a NAS may have to spin up */
	STALL_S = 120,		/* longer than a restart of an NFS server, with its grace period */
	PAUSE_MS = 5000,
};

/* Signals are for the main thread, whose waits they end. */
static int thread_start(void *(*run)(void *context), void *context, pthread_t *ret)
{
	sigset_t all, before;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	r = pthread_create(ret, NULL, run, context);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return -r;
}

/* Frees the path. NFS caches directories, but asks its server for each statfs(). */
static void *probe_thread(void *path)
{
	struct statfs st;
	DIR *list = statfs(path, &st) < 0 ? NULL : opendir(path);
	intptr_t error = list ? 0 : errno;

	if (list)
		closedir(list);
	free(path);
	return (void *)error;
}

static int probe(const char *path, int limit_s)
{
	char *own = mem_strdup(path);
	const struct timespec end = clock_deadline((uint64_t)limit_s * 1000);
	pthread_t thread;
	void *error;
	int r = thread_start(probe_thread, own, &thread);

	if (r < 0) {
		free(own);
		return r;
	}
	if (pthread_clockjoin_np(thread, &error, CLOCK_MONOTONIC, &end) == 0)
		return -(int)(intptr_t)error;
	pthread_detach(thread);
	return -ETIMEDOUT;
}

static struct ctl_error error_of_silence(const char *path, int limit_s)
{
	return ctl_error_make(EXIT_FAILED, "not-ready",
			      "%s has not answered for %d s: check its server and the network, "
			      "and repeat the command", path, limit_s);
}

bool store_answers(const char *path, struct ctl_error *ret_error)
{
	int r = probe(path, FIRST_ANSWER_S);

	if (r == -ETIMEDOUT)
		*ret_error = error_of_silence(path, FIRST_ANSWER_S);
	else if (r == -EACCES)
		*ret_error = ctl_error_make(EXIT_DENIED, "denied", "%s: %s; %s", path, strerror(-r),
					    geteuid() ? "backups contain secrets, so only root can "
							"read them"
						      : "the file server must allow root access "
							"(no_root_squash)");
	else if (r < 0)
		*ret_error = ctl_error_make(EXIT_FAILED, "not-ready", "%s: %s", path, strerror(-r));
	return r == 0;
}

/* The thread frees it, once it has been ended. */
struct store_watch {
	char *path;
	bool json;
	atomic_bool is_ended;
};

static void *watch_thread(void *context)
{
	struct store_watch *watch = context;

	while (!watch->is_ended) {
		if (probe(watch->path, STALL_S) == -ETIMEDOUT && !watch->is_ended) {
			struct ctl_error error = error_of_silence(watch->path, STALL_S);
			int exit = ctl_fail(&(struct ctl){ .json = watch->json }, &error);

			fflush(stdout);
			job_end(exit);
			_exit(exit);
		}
		clock_sleep(PAUSE_MS);
	}
	free(watch->path);
	free(watch);
	return NULL;
}

struct store_watch *store_watch_begin(const struct ctl *ctl, const char *path)
{
	struct store_watch *watch = mem_new(struct store_watch);
	pthread_t thread;

	watch->path = mem_strdup(path);
	watch->json = ctl->json;
	if (thread_start(watch_thread, watch, &thread) == 0) {
		pthread_detach(thread);
		return watch;
	}
	free(watch->path);
	free(watch);
	return NULL;
}

void store_watch_end(struct store_watch *watch)
{
	if (watch)
		watch->is_ended = true;
}

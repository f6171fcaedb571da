/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/history/worker.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include "base/mem.h"
#include "process/clock.h"

enum { PENDING_BYTES_MAX = 4 << 20, CLOSE_MS = 1000 };

struct history_worker {
	const struct runtime *runtime;
	void *context;
	size_t pending_bytes;
	char *dir;
	int event;
	pthread_t thread;
	pthread_cond_t work;
	pthread_mutex_t lock;		/* for what follows; never held during I/O */
	struct history_job *waiting, *finished;
	bool closing;
};

static void append_job(struct history_worker *worker, struct history_job **list,
		       struct history_job *job)
{
	job->next = NULL;
	pthread_mutex_lock(&worker->lock);
	while (*list)
		list = &(*list)->next;
	*list = job;
	pthread_mutex_unlock(&worker->lock);
}

static struct history_job *take_job(struct history_worker *worker, struct history_job **list,
				    bool waits)
{
	struct history_job *job;

	pthread_mutex_lock(&worker->lock);
	while (waits && !*list && !worker->closing)
		pthread_cond_wait(&worker->work, &worker->lock);
	job = *list;
	if (job)
		*list = job->next;
	pthread_mutex_unlock(&worker->lock);
	return job;
}

static void *run_jobs(void *context)
{
	struct history_worker *worker = context;
	struct ring_file *files[HISTORY_TIERS];
	struct history_job *job;

	for (int tier = 0; tier < HISTORY_TIERS; tier++)
		files[tier] = ring_file_new(worker->dir, &history_tiers[tier]);
	while ((job = take_job(worker, &worker->waiting, true))) {
		job->run(job, files);
		append_job(worker, &worker->finished, job);
		eventfd_write(worker->event, 1);
	}
	for (int tier = 0; tier < HISTORY_TIERS; tier++)
		ring_file_free(files[tier]);
	return NULL;
}

/* The event is a semaphore, so the loop serves others between two jobs. */
static int32_t on_finished(int32_t fd, int32_t revents, void *context)
{
	struct history_worker *worker = context;
	struct history_job *job;
	eventfd_t one;

	if (eventfd_read(fd, &one) < 0 || !(job = take_job(worker, &worker->finished, false)))
		return 0;
	worker->pending_bytes -= job->size;
	if (job->done)
		job->done(job, worker->context);
	free(job);
	return 0;
}

bool history_worker_submit(struct history_worker *worker, struct history_job *job)
{
	if (worker->pending_bytes >= PENDING_BYTES_MAX) {
		free(job);
		return false;
	}
	worker->pending_bytes += job->size;
	append_job(worker, &worker->waiting, job);
	pthread_cond_signal(&worker->work);
	return true;
}

static int start_thread(struct history_worker *worker)
{
	sigset_t all, before;
	int error = qb_loop_poll_add(worker->runtime->loop, QB_LOOP_HIGH, worker->event, POLLIN,
				     worker, on_finished);

	if (error)
		return error;
	/* Signals are the loop's. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = -pthread_create(&worker->thread, NULL, run_jobs, worker);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (error)
		qb_loop_poll_del(worker->runtime->loop, worker->event);
	return error;
}

static void release(struct history_worker *worker)
{
	while (worker->finished)
		free(take_job(worker, &worker->finished, false));
	runtime_close_fd(&worker->event);
	pthread_cond_destroy(&worker->work);
	pthread_mutex_destroy(&worker->lock);
	free(worker->dir);
	free(worker);
}

int history_worker_new(const struct runtime *runtime, const char *dir, void *context,
		       struct history_worker **ret)
{
	struct history_worker *worker = mem_new(struct history_worker);
	int error;

	worker->runtime = runtime;
	worker->context = context;
	worker->dir = mem_strdup(dir);
	pthread_mutex_init(&worker->lock, NULL);
	pthread_cond_init(&worker->work, NULL);
	worker->event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK | EFD_SEMAPHORE);
	error = worker->event < 0 ? -errno : start_thread(worker);
	if (error)
		release(worker);
	else
		*ret = worker;
	return error;
}

void history_worker_free(struct history_worker *worker)
{
	const struct timespec until = clock_deadline(CLOSE_MS);

	qb_loop_poll_del(worker->runtime->loop, worker->event);
	pthread_mutex_lock(&worker->lock);
	worker->closing = true;
	pthread_mutex_unlock(&worker->lock);
	pthread_cond_signal(&worker->work);
	if (pthread_clockjoin_np(worker->thread, NULL, CLOCK_MONOTONIC, &until) == 0)
		release(worker);
	else
		pthread_detach(worker->thread);
}

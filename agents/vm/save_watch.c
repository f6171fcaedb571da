/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/save_watch.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "process/clock.h"

/* QEMU's threads also write to wake each other, 8 bytes at a time. */
enum { PROGRESS_BYTES = 1 << 20, LOOKS_IN_STALL = 10 };

struct save_watch {
	pid_t pid;
	uint64_t stall_ms;
	void (*stalled)(void *context);
	void *context;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t ended;
	bool is_over;
};

static bool save_read_written(pid_t pid, uint64_t *ret_bytes)
{
	_cleanup_(freep) char *path = mem_printf("/proc/%d/io", (int)pid);
	FILE *file = fopen(path, "re");
	bool is_read = file && fscanf(file, "rchar: %*u wchar: %" SCNu64, ret_bytes) == 1;

	if (file)
		fclose(file);
	return is_read;
}

/* False: the save is over. */
static bool save_await_look(struct save_watch *watch)
{
	struct timespec until = clock_deadline(watch->stall_ms / LOOKS_IN_STALL);
	bool is_over;

	pthread_mutex_lock(&watch->lock);
	if (!watch->is_over)
		pthread_cond_clockwait(&watch->ended, &watch->lock, CLOCK_MONOTONIC, &until);
	is_over = watch->is_over;
	pthread_mutex_unlock(&watch->lock);
	return !is_over;
}

static void *save_run_watch(void *context)
{
	struct save_watch *watch = context;
	uint64_t mark = 0, mark_ms = clock_ms(), written = 0;

	while (save_read_written(watch->pid, &written)) {
		if (written - mark >= PROGRESS_BYTES) {
			mark = written;
			mark_ms = clock_ms();
		} else if (clock_ms() >= mark_ms + watch->stall_ms) {
			watch->stalled(watch->context);
			break;
		}
		if (!save_await_look(watch))
			break;
	}
	return NULL;
}

struct save_watch *save_watch_begin(pid_t pid, uint64_t stall_ms, void (*stalled)(void *context),
				    void *context)
{
	struct save_watch *watch = mem_new(struct save_watch);

	*watch = (struct save_watch){ .pid = pid,
				      .stall_ms = stall_ms,
				      .stalled = stalled,
				      .context = context,
				      .lock = PTHREAD_MUTEX_INITIALIZER,
				      .ended = PTHREAD_COND_INITIALIZER };
	if (pthread_create(&watch->thread, NULL, save_run_watch, watch) == 0)
		return watch;
	free(watch);
	return NULL;
}

void save_watch_end(struct save_watch *watch)
{
	if (!watch)
		return;
	pthread_mutex_lock(&watch->lock);
	watch->is_over = true;
	pthread_cond_signal(&watch->ended);
	pthread_mutex_unlock(&watch->lock);
	pthread_join(watch->thread, NULL);
	free(watch);
}

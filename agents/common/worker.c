/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/common/worker.h"

#include <errno.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "process/clock.h"
#include "wire/schema.pb-c.h"

enum { TICK_MS = 1000 };

int worker_fork(struct worker *worker)
{
	pid_t parent = getpid();

	worker->pid = fork();
	if (worker->pid < 0)
		return -errno;
	/* In both processes, because either may run first. */
	if (worker->has_group)
		setpgid(worker->pid, worker->pid);
	if (worker->pid > 0) {
		worker->pidfd = pidfd_open(worker->pid, 0);
		return worker->pidfd < 0 ? -errno : 1;
	}
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (getppid() != parent)
		_exit(1);
	/* The daemon sees the agent's end by the socket, so a worker must not hold that. */
	close_range(CHANNEL_FD, ~0U, 0);
	umask(077);
	return 0;
}

void worker_signal(const struct worker *worker, int number, int wait_ms)
{
	if (worker->pid <= 0)
		return;
	kill(worker->has_group ? -worker->pid : worker->pid, number);
	poll(&(struct pollfd){ worker->pidfd, POLLIN, 0 }, 1, wait_ms);
}

int worker_tell_progress(struct worker_watch *watch)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Progress progress = WIRE__PROGRESS__INIT;

	progress.job = watch->job;
	progress.to_peer = watch->to_peer;
	progress.done = *watch->done;
	progress.total = *watch->total;
	if ((progress.done == watch->told_done && progress.total == watch->told_total) ||
	    channel_is_backlogged(watch->channel))
		return 0;
	watch->told_done = progress.done;
	watch->told_total = progress.total;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	news.progress = &progress;
	return channel_send(watch->channel, FRAME_AGENT_NEWS, 0, &news.base);
}

int worker_await(const struct worker *worker, struct worker_watch *watch)
{
	uint64_t tick_ms = clock_ms() + TICK_MS, steps = 0;
	int r = 0;

	watch->begun_ms = watch->moved_ms = clock_ms();
	while (r == 0 && !watch->is_overdue(watch)) {
		struct pollfd fds[5] = { [2] = { worker->pidfd, POLLIN, 0 },
					 { watch->stop_fds[0], POLLIN, 0 },
					 { watch->stop_fds[1], POLLIN, 0 } };

		channel_poll_fds(watch->channel, fds);
		fds[0].events = (short)((fds[0].events & POLLOUT) | POLLRDHUP);
		poll(fds, ARRAY_SIZE(fds), clock_until(tick_ms));
		if (fds[0].revents & ~POLLOUT)
			return -EPIPE;
		if (fds[2].revents)
			return WORKER_ENDED;
		if (fds[3].revents || fds[4].revents)
			return fds[3].revents ? WORKER_FIRST_STOP : WORKER_SECOND_STOP;
		r = channel_flush(watch->channel);
		if (r == 0 && !clock_until(tick_ms)) {
			tick_ms = clock_ms() + TICK_MS;
			r = worker_tell_progress(watch);
		}
		if (steps != *watch->steps) {
			steps = *watch->steps;
			watch->moved_ms = clock_ms();
		}
	}
	return r < 0 ? r : WORKER_OVERDUE;
}

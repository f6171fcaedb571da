/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/step_process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/common/channel.h"
#include "agents/common/subreaper.h"
#include "agents/volume/kill_guests.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/lun_path.h"
#include "messages/volume.h"
#include "process/activity.h"
#include "wire/utf8.h"

enum { ERRNO_MAX = 4095 };

struct volume_call {
	struct reconcile_step step;
	pid_t keeper;
	int pidfd, answer;
	uint64_t timeout_ms, due_ms; /* due: to be killed, and then to be late */
	uint64_t activity;
	bool is_killed, is_late;
};

/*
 * The result that goes through the pipe, in one write of less than PIPE_BUF. A bool could have odd
 * values.
 */
struct answer {
	int32_t error;
	uint8_t attached, formatted, mounted, owned, lacks_path;
	uint32_t faults, paths, paths_up, write_us;
	uint64_t key, size_mib, free_mib, lun_mib;
	uint64_t heartbeats[HEARTBEAT_NODES];
	struct vm_lease_holders rivals;
	char wwid[VOLUME_WWID_SIZE], why[VOLUME_WHY_SIZE];
};
_Static_assert(sizeof(struct answer) < PIPE_BUF, "it is written whole");

/* ---------------------------------------------------------------- the worker */

/* A step that this kind of volume does not need counts as done. */
static int call_driver(const struct volume_driver *driver, const struct volume_spec *spec,
		       const struct reconcile_step *step, struct volume_status *status,
		       struct vm_lease_holders *rivals, char *why)
{
	int (*const plain[RECONCILE_COUNT])(const struct volume_spec *, char *) = {
		[RECONCILE_ATTACH] = driver->attach, [RECONCILE_ADMIT] = driver->admit,
		[RECONCILE_MOUNT] = driver->mount,   [RECONCILE_OWN] = driver->own,
		[RECONCILE_DETACH] = driver->detach, [RECONCILE_SYNC_USAGE] = driver->sync_usage,
	};

	if (step->what == RECONCILE_LOOK)
		return driver->look(spec, status, why);
	if (step->what == RECONCILE_FORMAT)
		return driver->format ? driver->format(spec, step->force, why) : -ENOTSUP;
	if (step->what == RECONCILE_GROW)
		return driver->grow ? driver->grow(spec, step->fill, why) : -ENOTSUP;
	if (step->what == RECONCILE_MAKE)
		return driver->make ? driver->make(spec, step->disk, why) : -ENOTSUP;
	if (step->what == RECONCILE_CUT)
		return driver->cut ? driver->cut(spec, step->victim, why) : -ENOTSUP;
	if (step->what == RECONCILE_LEASE)
		return driver->lease ? driver->lease(spec, rivals, why) : 0;
	if (step->what == RECONCILE_EVICT && driver->give_up)
		driver->give_up(spec);
	if (step->what == RECONCILE_EVICT)
		return volume_evict(driver, spec, why);
	if (step->what == RECONCILE_UNMOUNT)
		return driver->unmount ? driver->unmount(spec, step->force, why) : 0;
	return plain[step->what] ? plain[step->what](spec, why) : 0;
}

static void step_worker_run(const struct volume_driver *driver, const struct volume_spec *spec,
			    const struct reconcile_step *step, int out)
{
	struct volume_status status = { 0 };
	struct answer answer = { 0 };

	answer.error = call_driver(driver, spec, step, &status, &answer.rivals, answer.why);
	answer.attached = status.attached;
	answer.formatted = status.formatted;
	answer.mounted = status.mounted;
	answer.owned = status.owned;
	answer.lacks_path = status.lacks_path;
	answer.faults = status.faults;
	answer.paths = status.paths;
	answer.paths_up = status.paths_up;
	answer.write_us = status.write_us;
	answer.key = status.key;
	answer.size_mib = status.size_mib;
	answer.free_mib = status.free_mib;
	answer.lun_mib = status.lun_mib;
	memcpy(answer.heartbeats, status.heartbeats, sizeof(answer.heartbeats));
	memcpy(answer.wwid, status.wwid, sizeof(answer.wwid));
	_exit(write(out, &answer, sizeof(answer)) == sizeof(answer) ? 0 : 1);
}

/* ---------------------------------------------------------------- its keeper */

/* Until the worker has ended, or SIGTERM says that its time is over. Returns its wait status. */
static int await_worker(pid_t worker, const sigset_t *set)
{
	int status = 0, number;

	while (waitpid(worker, &status, WNOHANG) == 0)
		if (sigwait(set, &number) == 0 && number == SIGTERM)
			return SIGTERM;
	return status;
}

/*
 * A process that may hang but blocks nothing keeps no descriptor of the agent: by its lock the next
 * agent would take it for a change that hangs.
 */
static void let_go_of_all_but(int fd)
{
	if (fd > STDERR_FILENO + 1)
		close_range(STDERR_FILENO + 1, (unsigned)fd - 1, 0);
	close_range((unsigned)fd + 1, ~0U, 0);
}

static void step_worker_supervise(const struct volume_driver *driver,
				  const struct volume_spec *spec, const struct reconcile_step *step,
				  int out, pid_t agent)
{
	sigset_t set, none;
	pid_t worker;
	int status;

	/* A copy of the channel would keep the daemon from seeing that the agent has gone. */
	close(CHANNEL_FD);
	if (step->what == RECONCILE_SYNC_USAGE)
		let_go_of_all_but(out);
	sigemptyset(&none);
	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_SETMASK, &set, NULL);
	setpgid(0, 0);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != agent)
		_exit(1);
	worker = fork();
	if (worker == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		sigprocmask(SIG_SETMASK, &none, NULL);
		step_worker_run(driver, spec, step, out);
	}
	close(out);
	status = worker < 0 ? -1 : await_worker(worker, &set);
	subreaper_end(PATH_READER);
	_exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : status ? 1 : 0);
}

/* ---------------------------------------------------------------- the agent's side */

int volume_call_start(const struct volume_driver *driver, const struct volume_spec *spec,
		      const struct reconcile_step *step, uint64_t timeout_ms, uint64_t now_ms,
		      struct volume_call **ret)
{
	struct volume_call *call;
	pid_t agent = getpid(), pid;
	int pipe[2], pidfd;

	if (pipe2(pipe, O_CLOEXEC | O_NONBLOCK) < 0)
		return -errno;
	pid = fork();
	if (pid == 0)
		step_worker_supervise(driver, spec, step, pipe[1], agent);
	close(pipe[1]);
	pidfd = pid < 0 ? -1 : pidfd_open(pid, 0);
	if (pidfd < 0) {
		int r = -errno;

		if (pid > 0) {
			kill(pid, SIGTERM);
			waitpid(pid, NULL, 0);
		}
		close(pipe[0]);
		return r;
	}
	call = mem_new(struct volume_call);
	*call = (struct volume_call){ .step = *step,
				      .keeper = pid,
				      .pidfd = pidfd,
				      .answer = pipe[0],
				      .timeout_ms = timeout_ms,
				      .due_ms = now_ms + timeout_ms };
	*ret = call;
	return 0;
}

int volume_call_fd(const struct volume_call *call)
{
	return call->pidfd;
}

const struct reconcile_step *volume_call_step(const struct volume_call *call)
{
	return &call->step;
}

/* Copies a text, ended within its room, and cleans it for a report. */
static bool step_copy_text(char *to, const char *from, size_t size)
{
	if (strnlen(from, size) == size || text_copy(to, size, from) < 0)
		return false;
	wire_text_line(to);
	return true;
}

static bool step_copy_answer(const struct answer *from, struct reconcile_end *ret)
{
	struct reconcile_end end = {
		.error = from->error,
		.status = {
			.attached = from->attached == 1,
			.formatted = from->formatted == 1,
			.mounted = from->mounted == 1,
			.owned = from->owned == 1,
			.lacks_path = from->lacks_path == 1,
			.faults = from->faults,
			.paths = from->paths,
			.paths_up = from->paths_up,
			.write_us = from->write_us,
			.key = from->key,
			.size_mib = from->size_mib,
			.free_mib = from->free_mib,
			.lun_mib = from->lun_mib,
		},
	};

	if (from->error > 0 || from->error < -ERRNO_MAX || from->attached > 1 ||
	    from->formatted > 1 || from->mounted > 1 || from->owned > 1 || from->lacks_path > 1 ||
	    from->paths_up > from->paths || from->free_mib > from->size_mib)
		return false;
	if (!step_copy_text(end.status.wwid, from->wwid, sizeof(from->wwid)) ||
	    !step_copy_text(end.why, from->why, sizeof(from->why)))
		return false;
	if (from->rivals.n > LEASE_RIVALS_MAX)
		return false;
	end.rivals = from->rivals;
	memcpy(end.status.heartbeats, from->heartbeats, sizeof(from->heartbeats));
	if (end.error)
		end.status = (struct volume_status){ 0 };
	if (end.error && !end.why[0])
		snprintf(end.why, sizeof(end.why), "%s", strerror(-end.error));
	*ret = end;
	return true;
}

static void step_set_error(struct reconcile_end *end, int error, const char *what, const char *how)
{
	*end = (struct reconcile_end){ .error = error };
	snprintf(end->why, sizeof(end->why), MSG_VOLUME_STEP_FAILED, what, how);
}

static void step_process_reap(struct volume_call *call, struct reconcile_end *ret)
{
	const char *what = reconcile_name(call->step.what);
	char room[sizeof(struct answer) + 1], how[160];
	struct answer answer;
	ssize_t n = read(call->answer, room, sizeof(room));
	int status = 0;

	while (waitpid(call->keeper, &status, 0) < 0 && errno == EINTR)
		;
	if (n == (ssize_t)sizeof(answer)) {
		memcpy(&answer, room, sizeof(answer));
		if (!step_copy_answer(&answer, ret))
			step_set_error(ret, -EPROTO, what, MSG_VOLUME_STEP_NO_SENSE);
	} else if (n > 0) {
		step_set_error(ret, -EPROTO, what, MSG_VOLUME_STEP_NO_LENGTH);
	} else if (call->is_killed) {
		snprintf(how, sizeof(how), MSG_VOLUME_STEP_TIMED_OUT,
			 (unsigned)((call->timeout_ms + 999) / 1000));
		step_set_error(ret, -ETIMEDOUT, what, how);
	} else {
		snprintf(how, sizeof(how), MSG_VOLUME_STEP_DIED,
			 WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
		step_set_error(ret, -EIO, what, how);
	}
}

/* These write to each part of a LUN, so their time grows with its size. */
static bool step_goes_on(struct volume_call *call)
{
	return (call->step.what == RECONCILE_FORMAT || call->step.fill) &&
	       activity_has_moved(call->keeper, &call->activity);
}

void volume_call_kill(struct volume_call *call, uint64_t now_ms)
{
	kill(call->keeper, SIGTERM);
	call->is_killed = true;
	call->due_ms = now_ms + VOLUME_CALL_GRACE_MS;
}

enum volume_call_state volume_call_check(struct volume_call *call, uint64_t now_ms,
					 uint64_t *ret_when_ms, struct reconcile_end *ret_end)
{
	struct pollfd fd = { .fd = call->pidfd, .events = POLLIN };

	if (poll(&fd, 1, 0) > 0) {
		step_process_reap(call, ret_end);
		return VOLUME_CALL_ENDED;
	}
	if (now_ms >= call->due_ms && !call->is_killed && step_goes_on(call)) {
		call->due_ms = now_ms + call->timeout_ms;
	} else if (now_ms >= call->due_ms && !call->is_killed) {
		volume_call_kill(call, now_ms);
	} else if (now_ms >= call->due_ms) {
		call->is_late = true;
		call->due_ms = UINT64_MAX;
	}
	*ret_when_ms = call->due_ms;
	return call->is_late ? VOLUME_CALL_LATE : VOLUME_CALL_RUNS;
}

void volume_call_free(struct volume_call *call)
{
	if (!call)
		return;
	close(call->pidfd);
	close(call->answer);
	free(call);
}

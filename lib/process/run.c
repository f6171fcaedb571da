/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum {
	CHUNK = 4096,
	DRAIN_TURNS = 32, /* twice what a full pipe takes */
};

static char plain_path[] = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";
static char plain_locale[] = "LC_ALL=C.UTF-8";

struct running {
	struct run run;
	pid_t pid;
	int pidfd;
	int in, out, err; /* our ends; -1: closed */
};

/* ---------------------------------------------------------------- birth */

enum group { OWN_GROUP, OWN_SESSION, OUR_GROUP };

static int rlimit_set(int resource, uint64_t value)
{
	const struct rlimit limit = { .rlim_cur = value, .rlim_max = value };

	return value ? setrlimit((__rlimit_resource_t)resource, &limit) : 0;
}

/*
 * The child, which has our memory until it is the program: it makes system calls, and writes to
 * *ret_error. fds become its stdin, stdout and stderr.
 */
static void __attribute__((noreturn))
execute(const struct run *run, char *const *words, enum group group, const int fds[3], pid_t parent,
	volatile int *ret_error)
{
	char *const environment[] = { plain_path, plain_locale, run->variable, NULL };
	const struct sigaction plain = { .sa_handler = SIG_DFL };
	sigset_t none;
	bool ok = true;

	for (int i = 1; i < NSIG; i++)
		sigaction(i, &plain, NULL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (group == OWN_SESSION)
		setsid();
	else if (group == OWN_GROUP)
		setpgid(0, 0);
	if (run->death_signal) {
		prctl(PR_SET_PDEATHSIG, run->death_signal);
		ok = getppid() == parent;
	}
	if (run->is_private)
		umask(077);
	for (int i = 0; ok && i < 3; i++)
		ok = dup2(fds[i], i) == i && fcntl(i, F_SETFD, 0) == 0;
	close_range(3, ~0U, 0);
	if (ok && rlimit_set(RLIMIT_AS, run->memory_bytes) == 0 &&
	    rlimit_set(RLIMIT_CPU, run->cpu_s) == 0 &&
	    (!run->directory || chdir(run->directory) == 0))
		execvpe(words[0], words, run->keeps_environment ? environ : environment);
	*ret_error = errno;
	_exit(127);
}

/* No signal is handled in a child that has our memory. */
static int child_spawn(const struct run *run, enum group group, const int fds[3], pid_t *ret_pid)
{
	char *const *words = argv_items(run->argv);
	volatile int error = 0;
	pid_t parent = getpid(), pid;
	sigset_t all, before;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pid = vfork();
	if (pid == 0)
		execute(run, words, group, fds, parent, &error);
	if (pid < 0)
		error = errno;
	else if (error)
		waitpid(pid, NULL, 0);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	*ret_pid = pid;
	return -error;
}

static void close_pair(int pair[2])
{
	closep(&pair[0]);
	closep(&pair[1]);
}

int run_start(const struct run *run, struct running **ret)
{
	int in[2] = { -1, -1 }, out[2] = { -1, -1 }, err[2] = { -1, -1 }, pidfd = -1, r = 0;
	struct running *child;
	pid_t pid = 0;

	if (pipe2(in, O_CLOEXEC) < 0 || pipe2(out, O_CLOEXEC) < 0 || pipe2(err, O_CLOEXEC) < 0)
		r = -errno;
	if (r == 0)
		r = child_spawn(run, OWN_GROUP,
				(int[]){ in[0], out[1], run->joins_errors ? out[1] : err[1] },
				&pid);
	if (r == 0 && (pidfd = pidfd_open(pid, 0)) < 0) {
		r = -errno;
		kill(-pid, SIGKILL);
		waitpid(pid, NULL, 0);
	}
	if (r < 0) {
		close_pair(in);
		close_pair(out);
		close_pair(err);
		return r;
	}
	close(in[0]);
	close(out[1]);
	close(err[1]);
	child = mem_new(struct running);
	*child = (struct running){ *run, pid, pidfd, in[1], out[0], err[0] };
	*ret = child;
	return 0;
}

/* ---------------------------------------------------------------- life */

static void pipe_read_text(int *fd, struct buf *to, size_t max)
{
	char chunk[CHUNK];
	ssize_t n = read(*fd, chunk, sizeof(chunk));

	if (n < 0 && errno == EINTR)
		return;
	if (n <= 0) {
		closep(fd);
		return;
	}
	if (to->len < max)
		buf_append(to, chunk, (size_t)n < max - to->len ? (size_t)n : max - to->len);
}

static void take_output(struct running *child, const struct pollfd fds[2],
			struct run_result *result)
{
	const struct run *run = &child->run;
	_cleanup_(buf_free) struct buf heard = { 0 };

	if (fds[0].revents && run->heard) {
		pipe_read_text(&child->out, &heard, CHUNK);
		run->heard(run->context, buf_str(&heard));
	} else if (fds[0].revents) {
		pipe_read_text(&child->out, &result->output, run->output_max);
	}
	if (fds[1].revents)
		pipe_read_text(&child->err, &result->errors, run->errors_max);
}

/*
 * Reads the output from before its end. A process that still holds a pipe open is not waited for,
 * nor read for ever if it goes on writing.
 */
static void child_drain_output(struct running *child, struct run_result *result)
{
	for (int i = 0; i < DRAIN_TURNS; i++) {
		struct pollfd fds[2] = {
			{ .fd = child->out, .events = POLLIN },
			{ .fd = child->err, .events = POLLIN },
		};

		if (poll(fds, 2, 0) <= 0)
			return;
		take_output(child, fds, result);
	}
}

static int stop_fd(const struct running *child, int i)
{
	return child->run.stop_fds[i] > 0 ? child->run.stop_fds[i] : -1;
}

/* Until it ended; -ETIMEDOUT, -ECANCELED. */
static int child_supervise(struct running *child, uint64_t end_ms, bool stoppable,
			   struct run_result *result)
{
	for (;;) {
		int left_ms = clock_until(end_ms);
		struct pollfd fds[5] = {
			{ .fd = child->out, .events = POLLIN },
			{ .fd = child->err, .events = POLLIN },
			{ .fd = child->pidfd, .events = POLLIN },
			{ .fd = stoppable ? stop_fd(child, 0) : -1, .events = POLLIN },
			{ .fd = stoppable ? stop_fd(child, 1) : -1, .events = POLLIN },
		};

		if (!left_ms)
			return -ETIMEDOUT;
		if (poll(fds, 5, left_ms) < 0) {
			if (errno != EINTR)
				return -errno;
			continue;
		}
		take_output(child, fds, result);
		if (fds[2].revents) {
			child_drain_output(child, result);
			return 0;
		}
		if (fds[3].revents || fds[4].revents)
			return -ECANCELED;
	}
}

static void child_reap(struct running *child, struct run_result *result)
{
	siginfo_t info = { 0 };

	while (waitid(P_PIDFD, (id_t)child->pidfd, &info, WEXITED) < 0 && errno == EINTR)
		;
	result->exited = info.si_code == CLD_EXITED;
	result->status = info.si_status;
}

/* Its whole group: the processes that it started would be left without a parent. */
static void end_and_free(struct running *child, struct run_result *result)
{
	if (result->timed_out || !child->run.leaves_processes)
		kill(-child->pid, SIGKILL);
	child_reap(child, result);
	closep(&child->in);
	closep(&child->out);
	closep(&child->err);
	closep(&child->pidfd);
	free(child);
}

/*
 * A pipe takes that much without blocking. A program that does not read its input gives the reason
 * elsewhere: this is no error, and the signal must not reach our caller.
 */
static int give_input(struct running *child, const void *input, size_t len)
{
	const struct timespec no_time = { 0 };
	sigset_t broken_pipe, before;
	int r = 0;

	if (len > RUN_INPUT_MAX)
		return -EIO;
	sigemptyset(&broken_pipe);
	sigaddset(&broken_pipe, SIGPIPE);
	pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
	if (len && write(child->in, input, len) != (ssize_t)len) {
		r = errno == EPIPE ? 0 : -EIO;
		sigtimedwait(&broken_pipe, NULL, &no_time);
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	closep(&child->in);
	return r;
}

static bool told_to_stop(const struct running *child)
{
	struct pollfd fds[2] = {
		{ .fd = stop_fd(child, 0), .events = POLLIN },
		{ .fd = stop_fd(child, 1), .events = POLLIN },
	};

	return poll(fds, 2, 0) > 0;
}

static int pipe_take(int *end)
{
	int fd = *end;

	*end = -1;
	return fd;
}

int run_take_input(struct running *child)
{
	return pipe_take(&child->in);
}

int run_take_output(struct running *child)
{
	return pipe_take(&child->out);
}

int run_finish(struct running *child, const void *input, size_t len, uint64_t timeout_ms,
	       struct run_result *ret)
{
	struct run_result result = { 0 };
	uint64_t begun_ms = clock_ms();
	uint64_t end_ms = timeout_ms == RUN_FOREVER ? UINT64_MAX : begun_ms + timeout_ms;
	bool stop = told_to_stop(child);
	int r = stop || child->in < 0 ? 0 : give_input(child, input, len);

	if (r < 0) {
		run_drop(child);
		return r;
	}
	/* One that has no input yet has done nothing that it could want to tidy up. */
	if (stop) {
		result.timed_out = true;
	} else if (child_supervise(child, end_ms, true, &result) < 0) {
		result.timed_out = true;
		kill(-child->pid, child->run.stop_signal ?: SIGTERM);
		child_supervise(
			child, clock_ms() + (child->run.term_ms ? child->run.term_ms : RUN_TERM_MS),
			false, &result);
	}
	end_and_free(child, &result);
	result.took_ms = clock_ms() - begun_ms;
	*ret = result;
	return 0;
}

bool run_has_ended(const struct running *child)
{
	struct pollfd end = { .fd = child->pidfd, .events = POLLIN };

	return poll(&end, 1, 0) > 0;
}

void run_drop(struct running *child)
{
	struct run_result result = { .timed_out = true };

	if (child)
		end_and_free(child, &result);
}

int run_program(const struct run *run, const void *input, size_t len, uint64_t timeout_ms,
		struct run_result *ret)
{
	struct running *child;
	int r = run_start(run, &child);

	return r < 0 ? r : run_finish(child, input, len, timeout_ms, ret);
}

int run_at_terminal(const struct argv *argv)
{
	const struct run run = { .argv = argv, .keeps_environment = true };
	const struct sigaction ignore = { .sa_handler = SIG_IGN };
	struct sigaction before;
	int status = 0, r;
	pid_t pid;

	sigaction(SIGINT, &ignore, &before);
	r = child_spawn(&run, OUR_GROUP, (int[]){ 0, 1, 2 }, &pid);
	while (r == 0 && waitpid(pid, &status, 0) < 0)
		r = errno == EINTR ? 0 : -errno;
	sigaction(SIGINT, &before, NULL);
	return r < 0 ? r : WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : -ECHILD;
}

int run_detached(const struct argv *argv, size_t max, struct buf *ret_output)
{
	const struct run run = { .argv = argv, .keeps_environment = true };
	int null = open("/dev/null", O_RDONLY | O_CLOEXEC), out[2] = { -1, -1 }, r;
	pid_t pid;

	r = null < 0 || pipe2(out, O_CLOEXEC) < 0 ? -errno : 0;
	if (r == 0)
		r = child_spawn(&run, OWN_SESSION, (int[]){ null, out[1], out[1] }, &pid);
	closep(&null);
	closep(&out[1]);
	while (r == 0 && out[0] >= 0)
		pipe_read_text(&out[0], ret_output, max);
	closep(&out[0]);
	return r;
}

void run_result_free(struct run_result *result)
{
	buf_free(&result->output);
	buf_free(&result->errors);
}

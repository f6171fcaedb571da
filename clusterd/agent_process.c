/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/agent_process.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/log.h"

enum { AGENT_FD = 3, SOCKET_BYTES = 1024 * 1024, FRAMES_A_TURN = 64 };

struct waiting {
	struct waiting *next;
	struct buf frame;
};

struct agent_process {
	const struct runtime *runtime;
	const struct agent_process_ops *ops;
	void *context;
	pid_t pid;
	int pidfd, fd;
	bool polled, watched;
	struct waiting *outbox, **outbox_tail;
	size_t outbox_bytes;
};

/* ---------------------------------------------------------------- birth */

/*
 * Only async-signal-safe calls between fork and exec: the storage thread may hold locks. The kernel
 * ends the child with the daemon, since an agent is useless without it.
 */
static void become_agent(int fd, int stdio, pid_t daemon, char *const *argv,
			 char *const *environment)
{
	struct sigaction plain = { .sa_handler = SIG_DFL };
	sigset_t none;

	sigemptyset(&none);
	for (int i = 1; i < NSIG; i++)
		sigaction(i, &plain, NULL);
	sigprocmask(SIG_SETMASK, &none, NULL);
	setpgid(0, 0);
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (stdio >= 0 && (dup2(stdio, STDIN_FILENO) < 0 || dup2(stdio, STDOUT_FILENO) < 0))
		_exit(126);
	if (getppid() != daemon || dup2(fd, AGENT_FD) < 0)
		_exit(126);
	/* dup2 of a descriptor onto itself would keep its close-on-exec flag. */
	fcntl(AGENT_FD, F_SETFD, 0);
	close_range(AGENT_FD + 1, ~0U, 0);
	execve(argv[0], argv, environment);
	_exit(127);
}

static char *const *agent_environment(void)
{
	static char path[] = "PATH=/usr/sbin:/usr/bin:/sbin:/bin", locale[] = "LC_ALL=C.UTF-8";
	static char home[300];
	static char *const environment[] = { path, locale, home, NULL };
	const char *own = getenv("HOME");

	snprintf(home, sizeof(home), "HOME=%s", own && own[0] == '/' ? own : "/");
	return environment;
}

static int start_process(const struct argv *argv, int stdio, pid_t *ret_pid, int *ret_fd)
{
	char *const *environment = agent_environment();
	pid_t daemon = getpid();
	int pair[2], size = SOCKET_BYTES;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) < 0)
		return -errno;
	for (int i = 0; i < 2; i++)
		if (setsockopt(pair[i], SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)) < 0)
			setsockopt(pair[i], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	/* Agents read their end in the simple way. */
	fcntl(pair[1], F_SETFL, 0);
	*ret_pid = fork();
	if (*ret_pid == 0)
		become_agent(pair[1], stdio, daemon, argv_items(argv), environment);
	if (*ret_pid < 0) {
		int error = -errno;

		close(pair[0]);
		close(pair[1]);
		return error;
	}
	/* The parent does this too, so that a signal to the group never comes too early. */
	setpgid(*ret_pid, *ret_pid);
	close(pair[1]);
	*ret_fd = pair[0];
	return 0;
}

/* ---------------------------------------------------------------- frames */

static void stop_talking(struct agent_process *child)
{
	if (child->polled)
		qb_loop_poll_del(child->runtime->loop, child->fd);
	child->polled = false;
	runtime_close_fd(&child->fd);
	while (child->outbox) {
		struct waiting *waiting = child->outbox;

		child->outbox = waiting->next;
		/* Requests to fence agents hold secrets. */
		explicit_bzero(waiting->frame.data, waiting->frame.len);
		buf_free(&waiting->frame);
		free(waiting);
	}
	child->outbox_tail = &child->outbox;
	child->outbox_bytes = 0;
}

/* False: nothing more to read now, or never. */
static bool agent_receive_frame(struct agent_process *child)
{
	static uint8_t data[FRAME_HEADER_SIZE + FRAME_BODY_MAX + 1];
	struct frame_header header;
	ProtobufCMessage *body = NULL;
	ssize_t size = recv(child->fd, data, sizeof(data), MSG_DONTWAIT);
	int error;

	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (size <= 0) {
		stop_talking(child);
		return false;
	}
	error = frame_decode(data, (size_t)size, &header, &body);
	if (error) {
		log_warning("agent bad-frame pid=%d reason=\"%s\"", (int)child->pid,
			    strerror(-error));
		return true;
	}
	child->ops->frame(child->context, &header, body);
	frame_body_free(body);
	return true;
}

static bool agent_send_frame(struct agent_process *child, const struct buf *frame)
{
	return send(child->fd, frame->data, frame->len, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
}

static void agent_flush_outbox(struct agent_process *child)
{
	while (child->outbox) {
		struct waiting *waiting = child->outbox;

		if (!agent_send_frame(child, &waiting->frame)) {
			if (errno != EAGAIN && errno != EINTR)
				stop_talking(child);
			return;
		}
		child->outbox = waiting->next;
		if (!child->outbox)
			child->outbox_tail = &child->outbox;
		child->outbox_bytes -= waiting->frame.len;
		explicit_bzero(waiting->frame.data, waiting->frame.len);
		buf_free(&waiting->frame);
		free(waiting);
	}
}

static int32_t on_socket(int32_t fd, int32_t revents, void *context);

static void want_write(struct agent_process *child, bool write)
{
	qb_loop_poll_mod(child->runtime->loop, QB_LOOP_HIGH, child->fd,
			 write ? POLLIN | POLLOUT : POLLIN, child, on_socket);
}

static int32_t on_socket(int32_t fd, int32_t revents, void *context)
{
	struct agent_process *child = context;

	if (revents & POLLOUT) {
		agent_flush_outbox(child);
		if (child->fd >= 0 && !child->outbox)
			want_write(child, false);
	}
	for (int n = 0; n < FRAMES_A_TURN && child->fd >= 0; n++)
		if (!agent_receive_frame(child))
			break;
	return 0;
}

int agent_process_send(struct agent_process *child, uint16_t type, uint64_t request,
		       const ProtobufCMessage *body)
{
	const struct frame_header header = { .type = type, .request = request,
					     .protocol = FRAME_PROTOCOL_ALWAYS };
	struct waiting *waiting;
	struct buf frame = { 0 };
	int error;

	if (child->fd < 0)
		return -EPIPE;
	if (child->outbox_bytes > CHILD_OUTBOX_MAX)
		return -ENOBUFS;
	error = frame_encode(&header, body, &frame);
	if (error) {
		buf_free(&frame);
		return error;
	}
	waiting = mem_new(struct waiting);
	waiting->frame = frame;
	*child->outbox_tail = waiting;
	child->outbox_tail = &waiting->next;
	child->outbox_bytes += frame.len;
	if (child->outbox == waiting)
		agent_flush_outbox(child);
	if (child->fd < 0)
		return -EPIPE;
	if (child->outbox)
		want_write(child, true);
	return 0;
}

/* ---------------------------------------------------------------- death */

static void agent_describe_exit(const siginfo_t *info, char *how, size_t size)
{
	if (info->si_code != CLD_EXITED)
		snprintf(how, size, "was killed by signal %d", info->si_status);
	else if (info->si_status == 127)
		snprintf(how, size, "could not be run");
	else
		snprintf(how, size, "exited with status %d", info->si_status);
}

static int32_t on_death(int32_t fd, int32_t revents, void *context)
{
	struct agent_process *child = context;
	siginfo_t info = { 0 };
	char how[80];

	/* Read the agent's last frames first. */
	for (int n = 0; n < FRAMES_A_TURN && child->fd >= 0; n++)
		if (!agent_receive_frame(child))
			break;
	if (waitid(P_PIDFD, (id_t)child->pidfd, &info, WEXITED | WNOHANG) < 0 || info.si_pid == 0)
		return 0;
	agent_describe_exit(&info, how, sizeof(how));
	stop_talking(child);
	qb_loop_poll_del(child->runtime->loop, child->pidfd);
	child->watched = false;
	runtime_close_fd(&child->pidfd);
	/* Its children are orphans now. */
	kill(-child->pid, SIGKILL);
	child->pid = 0;
	child->ops->dead(child->context, how);
	return 0;
}

int agent_process_spawn(const struct runtime *runtime, const struct argv *argv,
			const struct agent_process_ops *ops, void *context,
			struct agent_process **ret)
{
	return agent_process_spawn_on(runtime, argv, -1, ops, context, ret);
}

int agent_process_spawn_on(const struct runtime *runtime, const struct argv *argv, int stdio,
			   const struct agent_process_ops *ops, void *context,
			   struct agent_process **ret)
{
	struct agent_process *child = mem_new(struct agent_process);
	int error;

	*child = (struct agent_process){ .runtime = runtime,
					 .ops = ops,
					 .context = context,
					 .pidfd = -1,
					 .fd = -1,
					 .outbox_tail = &child->outbox };
	error = start_process(argv, stdio, &child->pid, &child->fd);
	if (error) {
		free(child);
		return error;
	}
	child->pidfd = pidfd_open(child->pid, 0);
	if (child->pidfd < 0)
		error = -errno;
	if (!error)
		error = qb_loop_poll_add(runtime->loop, QB_LOOP_HIGH, child->pidfd, POLLIN, child,
					 on_death);
	child->watched = !error;
	if (!error)
		error = qb_loop_poll_add(runtime->loop, QB_LOOP_HIGH, child->fd, POLLIN, child,
					 on_socket);
	child->polled = !error;
	if (error) {
		agent_process_free(child);
		return error;
	}
	*ret = child;
	return 0;
}

static void agent_kill_and_free(struct agent_process *child, int how_to_wait)
{
	if (!child)
		return;
	stop_talking(child);
	if (child->watched)
		qb_loop_poll_del(child->runtime->loop, child->pidfd);
	runtime_close_fd(&child->pidfd);
	if (child->pid > 0) {
		kill(-child->pid, SIGKILL);
		waitpid(child->pid, NULL, how_to_wait);
	}
	free(child);
}

void agent_process_free(struct agent_process *child)
{
	agent_kill_and_free(child, 0);
}

void agent_process_leave(struct agent_process *child)
{
	agent_kill_and_free(child, WNOHANG);
}

pid_t agent_process_pid(const struct agent_process *child)
{
	return child->pid;
}

void agent_process_signal(struct agent_process *child, int number)
{
	if (child->pid > 0)
		kill(-child->pid, number);
}

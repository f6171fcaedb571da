/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clusterd-watchdog: feeds the machine's watchdog, as the only process.
 *
 * It must not be late while the machine is busy, nor hang, nor want for memory: so it is locked
 * into memory, runs before all ordinary processes, allocates nothing, uses no library but libc, and
 * knows nothing of clusters. Its child clusterd-beat orders until when to feed. The child may hang
 * or die: then it is restarted, and if no order comes in time the machine is reset. The daemon may
 * come and go meanwhile.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agents/selffence/watchdog_pipe.h"
#include "process/clock.h"

enum { AGAIN_MS = 100, PROGRAM_FD = 10 };

struct feeder {
	int device;			/* -1: not open */
	struct watchdog_facts facts;
	uint64_t until_ms;
	bool logged_unfed;
	int program;			/* the file that was there at the beginning */
	pid_t child;			/* 0: none */
	int socket;
	uint64_t ended_ms;		/* when it ended */
	bool is_over;
};

static volatile sig_atomic_t stop;

static void feeder_on_stop(int number)
{
	(void)number;
	stop = 1;
}

/* False: there is none. */
static bool take_program(struct feeder *feeder, const char *path)
{
	int fd = open(path, O_PATH | O_CLOEXEC);

	/* Out of the way of WATCHDOG_FD; and left open, as a script is opened again by it. */
	feeder->program = fd < 0 ? fd : fcntl(fd, F_DUPFD, PROGRAM_FD);
	if (feeder->program < 0)
		fprintf(stderr, "watchdog ended reason=\"%s: %s\"\n", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return feeder->program >= 0;
}

static void become_beat(int program, int socket)
{
	char *const argv[] = { (char *)"clusterd-beat", NULL };
	int r = socket == WATCHDOG_FD ? fcntl(socket, F_SETFD, 0) : dup2(socket, WATCHDOG_FD);

	if (r >= 0)
		fexecve(program, argv, environ);
	_exit(127);
}

static void start_child(struct feeder *feeder)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0)
		return;
	feeder->child = fork();
	if (feeder->child == 0)
		become_beat(feeder->program, ends[1]);
	close(ends[1]);
	feeder->socket = ends[0];
	if (feeder->child > 0)
		return;
	feeder->child = 0;
	close(feeder->socket);
	feeder->ended_ms = clock_ms();
}

static void switch_off(struct feeder *feeder)
{
	if (feeder->device >= 0)
		watchdog_device_close(feeder->device);
	feeder->device = -1;
	feeder->facts = (struct watchdog_facts){ 0 };
}

/* The last order stays in force, which gives a restarted child its time. */
static void reap_child(struct feeder *feeder)
{
	int status = 0;

	if (waitpid(feeder->child, &status, WNOHANG) != feeder->child)
		return;
	feeder->is_over = stop && WIFEXITED(status) && WEXITSTATUS(status) == WATCHDOG_EXIT_DONE;
	if (!feeder->is_over)
		fprintf(stderr, "watchdog child-ended status=%d reason=\"restarting it\"\n",
			status);
	close(feeder->socket);
	feeder->child = 0;
	feeder->ended_ms = clock_ms();
}

static void feeder_apply_order(struct feeder *feeder, const struct watchdog_order *order)
{
	feeder->until_ms = order->until_ms;
	feeder->logged_unfed = false;
	if (!order->timeout_s)
		switch_off(feeder);
	else if (feeder->device < 0)
		feeder->device = watchdog_device_open(order->timeout_s, &feeder->facts);
}

/* In one step: between two orders the child could hang, and a node that is not armed be reset. */
static void feeder_try_device(struct feeder *feeder, uint32_t timeout_s)
{
	int device = feeder->device < 0 ? watchdog_device_open(timeout_s, &feeder->facts) : -1;

	if (device >= 0)
		watchdog_device_close(device);
}

static void hear_child(struct feeder *feeder)
{
	struct watchdog_order order;

	while (recv(feeder->socket, &order, sizeof(order), 0) == sizeof(order)) {
		if (order.is_trial)
			feeder_try_device(feeder, order.timeout_s);
		else
			feeder_apply_order(feeder, &order);
		if (send(feeder->socket, &feeder->facts, sizeof(feeder->facts), MSG_NOSIGNAL) < 0)
			return;
	}
}

static void feeder_feed_watchdog(struct feeder *feeder)
{
	if (feeder->device < 0)
		return;
	if (clock_ms() < feeder->until_ms) {
		watchdog_device_feed(feeder->device);
		return;
	}
	if (!feeder->logged_unfed)
		fprintf(stderr, "watchdog not-fed reason=\"this node has lost its lease, and its "
			"guests may still be running: the machine will be reset\"\n");
	feeder->logged_unfed = true;
}

/* Takes precedence for processor and memory; a failure here makes it weaker, not wrong. */
static void come_first(void)
{
	const struct sched_param first = { .sched_priority = 1 };

	if (mlockall(MCL_CURRENT | MCL_FUTURE) < 0)
		fprintf(stderr, "watchdog memory-not-locked reason=\"%s\"\n", strerror(errno));
	if (sched_setscheduler(0, SCHED_RR | SCHED_RESET_ON_FORK, &first) < 0)
		fprintf(stderr, "watchdog no-priority reason=\"%s\"\n", strerror(errno));
}

static void feeder_turn(struct feeder *feeder)
{
	struct pollfd p = { .fd = feeder->child ? feeder->socket : -1, .events = POLLIN };

	poll(&p, 1, feeder->child ? WATCHDOG_FEED_MS : AGAIN_MS);
	if (feeder->child && (p.revents & POLLIN))
		hear_child(feeder);
	feeder_feed_watchdog(feeder);
	if (feeder->child)
		reap_child(feeder);
	else if (clock_ms() >= feeder->ended_ms + AGAIN_MS)
		start_child(feeder);
	/* A socket whose other end is gone wakes us at once, until its process can be reaped. */
	if (feeder->child && (p.revents & POLLHUP))
		poll(NULL, 0, 1);
	/* Repeated, as the child may just have started; it ends when it may. */
	if (stop && feeder->child)
		kill(feeder->child, SIGTERM);
}

int main(int argc, char **argv)
{
	struct feeder feeder = {
		.device = -1,
	};
	struct sigaction action = { .sa_handler = feeder_on_stop };

	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGINT, &action, NULL);
	if (!take_program(&feeder, argc > 1 ? argv[1] : CLUSTERD_AGENT_DIR "/clusterd-beat"))
		return 1;
	come_first();
	while (!feeder.is_over)
		feeder_turn(&feeder);
	switch_off(&feeder);
	return 0;
}

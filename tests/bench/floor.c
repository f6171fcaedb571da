/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures this machine's lower bounds: a Corosync message back to its sender, an fdatasync, and
 * the combination that any replicated commit needs. One line for each, in microseconds. See
 * tests/bench/README.md.
 */
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <corosync/cpg.h>

enum {
	PAGE = 4096,
	PAGES = 3,		/* that a small transaction of SQLite appends */
	LOG_PAGES = 2,		/* and one that only appends to a table */
	REQUEST = 200,		/* bytes of a message that asks for a commit */
	NODES = 3,
	WINDOW_MAX = 256,
	ROOM = 1024 * 1024,
};

static unsigned delivered;

static uint64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void say(uint64_t begun)
{
	printf("%.1f\n", (double)(now_ns() - begun) / 1e3);
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
		       uint32_t pid, void *message, size_t size)
{
	uint32_t own = 0;

	if (cpg_local_get(handle, &own) == CS_OK && node == own && pid == (uint32_t)getpid())
		delivered++;
}

static void on_change(cpg_handle_t handle, const struct cpg_name *group,
		      const struct cpg_address *members, size_t members_n,
		      const struct cpg_address *left, size_t left_n,
		      const struct cpg_address *joined, size_t joined_n)
{
}

static int measure_cpg(unsigned times)
{
	static const struct cpg_name group = { .length = 14, .value = "clusterd-bench" };
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = on_deliver,
				      .cpg_confchg_fn = on_change };
	char bytes[REQUEST] = "";
	struct iovec message = { bytes, sizeof(bytes) };
	cpg_handle_t handle;

	if (cpg_initialize(&handle, &callbacks) != CS_OK || cpg_join(handle, &group) != CS_OK)
		return -1;
	for (unsigned i = 0; i < times; i++) {
		unsigned before = delivered;
		uint64_t begun = now_ns();

		if (cpg_mcast_joined(handle, CPG_TYPE_AGREED, &message, 1) != CS_OK)
			return -1;
		while (delivered == before)
			if (cpg_dispatch(handle, CS_DISPATCH_ONE) != CS_OK)
				return -1;
		say(begun);
	}
	return cpg_finalize(handle) == CS_OK ? 0 : -1;
}

/* Appends, as into a write-ahead log. */
static int measure_sync(const char *path, unsigned times)
{
	static char bytes[PAGES * PAGE];
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return -1;
	for (unsigned i = 0; i < times; i++) {
		uint64_t begun = now_ns();

		memset(bytes, (int)i, sizeof(bytes));
		if (pwrite(fd, bytes, sizeof(bytes), (off_t)(i * sizeof(bytes))) !=
			    (ssize_t)sizeof(bytes) ||
		    fdatasync(fd) < 0)
			return -1;
		say(begun);
	}
	close(fd);
	return unlink(path);
}

/* ---------------------------------------------------------------- commits */

struct log {
	cpg_handle_t handle;
	int fd;
	size_t at, members;
	bool over;
	uint64_t appended, synced;		/* requests */
	uint64_t acked[NODES];			/* by node, ids from 1 */
};

static void on_log_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node,
			   uint32_t pid, void *message, size_t size)
{
	struct log *log = NULL;

	cpg_context_get(handle, (void **)&log);
	if (size == sizeof(uint64_t) && node >= 1 && node <= NODES)
		memcpy(&log->acked[node - 1], message, size);
	else if (size >= REQUEST)
		log->appended += size / REQUEST;
	else
		log->over = true;
}

static void on_log_change(cpg_handle_t handle, const struct cpg_name *group,
			  const struct cpg_address *members, size_t members_n,
			  const struct cpg_address *left, size_t left_n,
			  const struct cpg_address *joined, size_t joined_n)
{
	struct log *log = NULL;

	cpg_context_get(handle, (void **)&log);
	log->members = members_n;
}

static int tell(struct log *log, void *bytes, size_t size)
{
	struct iovec message = { bytes, size };
	cs_error_t error;

	do
		error = cpg_mcast_joined(log->handle, CPG_TYPE_AGREED, &message, 1);
	while (error == CS_ERR_TRY_AGAIN);
	return error == CS_OK ? 0 : -1;
}

/* Into room that is there already, as the store does: of a file that grows, a sync is slower. */
static int make_room(struct log *log, const char *path)
{
	static char zeros[ROOM];

	log->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (log->fd < 0 || pwrite(log->fd, zeros, ROOM, 0) != ROOM)
		return -1;
	return fdatasync(log->fd);
}

/* All that came in since the last time. */
static int sync_new(struct log *log)
{
	static char bytes[ROOM];
	size_t size = LOG_PAGES * PAGE + (log->appended - log->synced) * REQUEST;

	if (log->appended == log->synced)
		return 0;
	if (log->at + size > ROOM)
		log->at = 0;
	memset(bytes, (int)log->appended, size);
	if (pwrite(log->fd, bytes, size, (off_t)log->at) != (ssize_t)size ||
	    fdatasync(log->fd) < 0)
		return -1;
	log->at += size;
	log->synced = log->appended;
	return tell(log, &log->synced, sizeof(log->synced));
}

/* The last index that a majority has. */
static uint64_t committed(const struct log *log)
{
	const uint64_t *acked = log->acked;
	uint64_t low = acked[0] < acked[1] ? acked[0] : acked[1];
	uint64_t high = acked[0] < acked[1] ? acked[1] : acked[0];

	return acked[2] < low ? low : acked[2] > high ? high : acked[2];
}

static int turn(struct log *log)
{
	if (cpg_dispatch(log->handle, CS_DISPATCH_ONE) != CS_OK ||
	    cpg_dispatch(log->handle, CS_DISPATCH_ALL) != CS_OK)
		return -1;
	return sync_new(log);
}

/* So many requests are always on their way; each is a line. */
static int ask_for_commits(struct log *log, unsigned window, unsigned times)
{
	static uint64_t begun[WINDOW_MAX];
	static char requests[WINDOW_MAX * REQUEST];
	uint64_t sent = 0, done = 0;

	while (done < times) {
		uint64_t from = sent;

		for (; sent < done + window; sent++)
			begun[sent % window] = now_ns();
		if (sent > from && tell(log, requests, (sent - from) * REQUEST) < 0)
			return -1;
		if (turn(log) < 0)
			return -1;
		for (; done < committed(log); done++)
			say(begun[done % window]);
	}
	return tell(log, requests, 1);
}

/* On all nodes at once: one with a window, which asks, and the others until it is over. */
static int measure_commit(unsigned window, unsigned times, const char *path)
{
	static const struct cpg_name group = { .length = 12, .value = "clusterd-log" };
	cpg_callbacks_t callbacks = { .cpg_deliver_fn = on_log_message,
				      .cpg_confchg_fn = on_log_change };
	struct log log = { 0 };
	int r = 0;

	if (window > WINDOW_MAX || make_room(&log, path) < 0 ||
	    cpg_initialize(&log.handle, &callbacks) != CS_OK ||
	    cpg_context_set(log.handle, &log) != CS_OK || cpg_join(log.handle, &group) != CS_OK)
		return -1;
	while (r == 0 && log.members < NODES)
		r = turn(&log);
	if (r == 0 && window > 0)
		r = ask_for_commits(&log, window, times);
	while (r == 0 && !log.over)
		r = turn(&log);
	cpg_finalize(log.handle);
	close(log.fd);
	return r == 0 ? unlink(path) : r;
}

int main(int argc, char **argv)
{
	int r = -1;

	if (argc == 3 && strcmp(argv[1], "cpg") == 0)
		r = measure_cpg((unsigned)strtoul(argv[2], NULL, 10));
	else if (argc == 4 && strcmp(argv[1], "sync") == 0)
		r = measure_sync(argv[3], (unsigned)strtoul(argv[2], NULL, 10));
	else if (argc == 5 && strcmp(argv[1], "commit") == 0)
		r = measure_commit((unsigned)strtoul(argv[2], NULL, 10),
				   (unsigned)strtoul(argv[3], NULL, 10), argv[4]);
	else
		fprintf(stderr, "usage: floor cpg TIMES\n       floor sync TIMES FILE\n"
				"       floor commit WINDOW TIMES FILE\n");
	return r < 0 ? EXIT_FAILURE : EXIT_SUCCESS;
}

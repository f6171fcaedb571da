/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/peer/listen.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/peer/serve_connection.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum {
	STRANGERS_MAX = 64, /* connections whose key is not known yet */
	STRANGERS_OF_ONE_HOST_MAX = 16,
	HUNG_MS = 15 * 60 * 1000,
	TICK_MS = 1000,
	PAUSE_MS = 100,
	HOST_SIZE = 64,
};

struct child {
	pid_t pid;
	uint64_t since_ms;
	char host[HOST_SIZE];
};

struct listener {
	const struct peer_site *site;
	int fd;
	struct peer_seat *seats;
	struct child children[PEER_SEATS];
};

static int listen_at(const char *address, uint16_t port)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
					.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
	struct addrinfo *at = NULL;
	char service[8];
	int fd, r;

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(address, service, &hints, &at) != 0)
		return -EADDRNOTAVAIL;
	r = fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int));
		setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){ 0 }, sizeof(int));
	}
	if (fd < 0 || bind(fd, at->ai_addr, at->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0) {
		r = -errno;
		closep(&fd);
	}
	freeaddrinfo(at);
	return r;
}

int peer_listen_open(const char *address, uint16_t port, int *ret_fd, struct buf *why)
{
	int fd = listen_at(address ?: "::", port);

	if (!address && (fd == -EAFNOSUPPORT || fd == -EADDRNOTAVAIL))
		fd = listen_at("0.0.0.0", port);
	if (fd < 0)
		return backup_fail(why, fd, "port %u cannot be opened: %s", port, strerror(-fd));
	*ret_fd = fd;
	return 0;
}

static void look_after_children(struct listener *listener)
{
	for (size_t i = 0; i < PEER_SEATS; i++) {
		struct child *child = &listener->children[i];

		if (child->pid && waitpid(child->pid, NULL, WNOHANG) != 0) {
			child->pid = 0;
			listener->seats[i].holder = PEER_SEAT_FREE;
		}
		if (child->pid && listener->seats[i].moved_ms + HUNG_MS < clock_ms())
			kill(child->pid, SIGKILL);
	}
}

/* Strangers who only wait must not keep a peer out, so the oldest one gives way. */
static void make_room(struct listener *listener, const char *host)
{
	size_t all = 0, same = 0, oldest = 0, oldest_same = 0;
	const struct child *children = listener->children;
	unsigned stranger = PEER_SEAT_STRANGER;

	for (size_t i = 0; i < PEER_SEATS; i++) {
		if (listener->seats[i].holder != PEER_SEAT_STRANGER)
			continue;
		if (!all++ || children[i].since_ms < children[oldest].since_ms)
			oldest = i;
		if (strcmp(children[i].host, host) == 0 &&
		    (!same++ || children[i].since_ms < children[oldest_same].since_ms))
			oldest_same = i;
	}
	if (same >= STRANGERS_OF_ONE_HOST_MAX)
		oldest = oldest_same;
	else if (all < STRANGERS_MAX)
		return;
	if (atomic_compare_exchange_strong(&listener->seats[oldest].holder, &stranger,
					   PEER_SEAT_ENDED))
		kill(children[oldest].pid, SIGKILL);
}

static void take_connection(struct listener *listener)
{
	struct sockaddr_storage from;
	socklen_t len = sizeof(from);
	_cleanup_(closep) int fd =
		accept4(listener->fd, (struct sockaddr *)&from, &len, SOCK_CLOEXEC);
	struct child child = { .since_ms = clock_ms() };
	pid_t parent = getpid();
	struct peer_seat *seat;
	size_t i = 0;

	if (fd < 0) {
		clock_sleep(errno == EAGAIN || errno == ECONNABORTED ? 0 : PAUSE_MS);
		return;
	}
	getnameinfo((struct sockaddr *)&from, len, child.host, HOST_SIZE, NULL, 0, NI_NUMERICHOST);
	make_room(listener, child.host);
	while (i < PEER_SEATS && listener->children[i].pid)
		i++;
	if (i == PEER_SEATS)
		return;
	seat = &listener->seats[i];
	seat->uses_store = false;
	seat->moved_ms = child.since_ms;
	seat->holder = PEER_SEAT_STRANGER;
	child.pid = fork();
	if (child.pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		close(listener->fd);
		if (getppid() == parent)
			peer_visit_serve(listener->site, listener->seats, seat, fd);
		_exit(0);
	}
	if (child.pid > 0)
		listener->children[i] = child;
	else
		seat->holder = PEER_SEAT_FREE;
}

int peer_listen(const struct peer_site *site, int fd, struct buf *why)
{
	_cleanup_(freep) struct listener *listener = mem_new(struct listener);

	listener->site = site;
	listener->fd = fd;
	listener->seats = mmap(NULL, PEER_SEATS * sizeof(struct peer_seat), PROT_READ | PROT_WRITE,
			       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (listener->seats == MAP_FAILED)
		return backup_fail(why, -errno,
				   "cannot allocate shared memory: %s", strerror(errno));
	umask(077);
	for (;;) {
		int n = poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, TICK_MS);

		look_after_children(listener);
		if (n > 0)
			take_connection(listener);
	}
}

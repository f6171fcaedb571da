/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/tcp_probe.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

/* The connection is there, or was refused, by then. 0, or -errno. */
static int connect_wait(int fd, int timeout_ms)
{
	struct pollfd wait = { .fd = fd, .events = POLLOUT };
	socklen_t size = sizeof(int);
	int error = 0, n = poll(&wait, 1, timeout_ms);

	if (n <= 0)
		return n < 0 ? -errno : -ETIMEDOUT;
	return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0 ? -errno : -error;
}

int tcp_probe(const char *address, uint32_t port, int timeout_ms)
{
	struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
				  .ai_socktype = SOCK_STREAM }, *to = NULL;
	char service[12];
	int fd, r = 0;

	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(address, service, &hints, &to) != 0)
		return -EINVAL;
	fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, to->ai_addr, to->ai_addrlen) < 0)
		r = -errno;
	if (r == -EINPROGRESS)
		r = connect_wait(fd, timeout_ms);
	if (fd >= 0)
		close(fd);
	freeaddrinfo(to);
	return r;
}

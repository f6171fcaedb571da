/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/copy_sockets.h"

#include <dirent.h>
#include <linux/filter.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"

enum { PROBE_S = 2, FIRST_PORT = 49152, LAST_PORT = 49215, CONNECT_REPEATS = 2 };
/* The kernel's states of TCP. libc has them in a header that conflicts with linux/tcp.h. */
enum { STATE_ESTABLISHED = 1, STATE_CONNECTING = 2, STATE_LISTENING = 10 };

static bool socket_was_seen(const struct copy_sockets *sockets, ino_t inode)
{
	for (size_t i = 0; i < sockets->seen_n; i++)
		if (sockets->seen[i] == inode)
			return true;
	return false;
}

/* The probes find a silence while an answer is awaited and nothing is left to send. */
static void socket_limit(int pidfd, int number, unsigned silence_ms)
{
	int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0), on = 1, probe_s = PROBE_S;

	if (fd < 0)
		return;
	if (setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms, sizeof(silence_ms)) == 0) {
		setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &probe_s, sizeof(probe_s));
		setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_s, sizeof(probe_s));
		setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	}
	close(fd);
}

/* The number of the next socket that the process did not have before; -1: there is none. */
static int next_new_socket(const struct copy_sockets *sockets, DIR *dir, ino_t *ret_inode)
{
	struct dirent *entry;

	while ((entry = readdir(dir))) {
		char link[40] = "";

		/* A link is only read: its file may lie on a mount that hangs. */
		if (readlinkat(dirfd(dir), entry->d_name, link, sizeof(link) - 1) < 0 ||
		    strncmp(link, "socket:[", strlen("socket:[")) != 0)
			continue;
		*ret_inode = strtoull(link + strlen("socket:["), NULL, 10);
		if (!socket_was_seen(sockets, *ret_inode))
			return (int)strtol(entry->d_name, NULL, 10);
	}
	return -1;
}

static DIR *open_descriptors(pid_t pid)
{
	char path[40];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	return opendir(path);
}

void copy_sockets_begin(struct copy_sockets *sockets, pid_t pid)
{
	DIR *dir = open_descriptors(pid);
	ino_t inode;

	*sockets = (struct copy_sockets){ .pid = dir ? pid : 0 };
	if (!dir)
		return;
	while (next_new_socket(sockets, dir, &inode) >= 0) {
		sockets->seen = mem_resize(sockets->seen, sockets->seen_n + 1, sizeof(inode));
		sockets->seen[sockets->seen_n++] = inode;
	}
	closedir(dir);
}

void copy_sockets_limit(const struct copy_sockets *sockets, unsigned silence_ms)
{
	int pidfd = sockets->pid ? (int)syscall(SYS_pidfd_open, sockets->pid, 0) : -1, number;
	DIR *dir;
	ino_t inode;

	if (pidfd < 0)
		return;
	dir = open_descriptors(sockets->pid);
	while (dir && (number = next_new_socket(sockets, dir, &inode)) >= 0)
		socket_limit(pidfd, number, silence_ms);
	if (dir)
		closedir(dir);
	close(pidfd);
}

/* 0: it has none. */
static uint16_t socket_port(int pidfd, int number, int *ret_listens)
{
	int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
	struct sockaddr_in6 address = { 0 }; /* IPv4 has its port in the same place */
	socklen_t size = sizeof(address), int_size = sizeof(*ret_listens);
	bool is_ip;

	if (fd < 0)
		return 0;
	is_ip = getsockname(fd, (struct sockaddr *)&address, &size) == 0 &&
		(address.sin6_family == AF_INET || address.sin6_family == AF_INET6) &&
		getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, ret_listens, &int_size) == 0;
	close(fd);
	return is_ip ? address.sin6_port : 0;
}

/* An array by port, for free(). The directory can be read again afterwards. */
static bool *served_ports(int pidfd, DIR *dir)
{
	bool *is_served = mem_new_array(bool, UINT16_MAX + 1);
	const struct copy_sockets none = { 0 };
	int number, listens = 0;
	ino_t inode;

	while ((number = next_new_socket(&none, dir, &inode)) >= 0) {
		uint16_t port = socket_port(pidfd, number, &listens);

		is_served[port] |= port && listens;
	}
	rewinddir(dir);
	return is_served;
}

static void limit_accepted(int pidfd, DIR *dir, unsigned silence_ms)
{
	_cleanup_(freep) bool *is_served = served_ports(pidfd, dir);
	const struct copy_sockets none = { 0 };
	int number, listens = 0;
	ino_t inode;

	while ((number = next_new_socket(&none, dir, &inode)) >= 0)
		if (is_served[socket_port(pidfd, number, &listens)] && !listens)
			socket_limit(pidfd, number, silence_ms);
}

void copy_sockets_limit_accepted(pid_t pid, unsigned silence_ms)
{
	int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	DIR *dir;

	if (pidfd < 0)
		return;
	dir = open_descriptors(pid);
	if (dir) {
		limit_accepted(pidfd, dir, silence_ms);
		closedir(dir);
	}
	close(pidfd);
}

bool copy_sockets_is_data_port(unsigned long port)
{
	return port >= FIRST_PORT && port <= LAST_PORT;
}

static bool address_to_uri(const struct sockaddr_in6 *address, socklen_t size, char *ret_uri)
{
	char host[64];
	unsigned port = ntohs(address->sin6_port);

	if (!copy_sockets_is_data_port(port) ||
	    getnameinfo((const struct sockaddr *)address, size, host, sizeof(host), NULL, 0,
			NI_NUMERICHOST) != 0)
		return false;
	snprintf(ret_uri, COPY_SOCKETS_URI_SIZE,
		 address->sin6_family == AF_INET6 ? "tcp:[%s]:%u" : "tcp:%s:%u", host, port);
	return true;
}

static bool socket_is_stream(int fd, enum copy_sockets_end end, const bool *is_served,
			     char *ret_uri)
{
	struct sockaddr_in6 address = { 0 };
	struct tcp_info info = { 0 };
	socklen_t size = sizeof(address), info_size = sizeof(info);
	int repeats = CONNECT_REPEATS;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &info_size) < 0 ||
	    getsockname(fd, (struct sockaddr *)&address, &size) < 0)
		return false;
	if (end == COPY_SOCKETS_LISTENING)
		return info.tcpi_state == STATE_LISTENING &&
		       address_to_uri(&address, size, ret_uri);
	/* The client of a console can have any port. getpeername() refuses while it connects. */
	if ((info.tcpi_state != STATE_ESTABLISHED && info.tcpi_state != STATE_CONNECTING) ||
	    is_served[address.sin6_port] ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &address, &size) < 0 ||
	    !address_to_uri(&address, size, ret_uri))
		return false;
	/* A new try is quicker than TCP, whose waits grow to a minute. */
	setsockopt(fd, IPPROTO_TCP, TCP_SYNCNT, &repeats, sizeof(repeats));
	return true;
}

static int stream_among(int pidfd, DIR *dir, enum copy_sockets_end end, char *ret_uri)
{
	_cleanup_(freep) bool *is_served = served_ports(pidfd, dir);
	const struct copy_sockets none = { 0 };
	ino_t inode;
	int number;

	while ((number = next_new_socket(&none, dir, &inode)) >= 0) {
		int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);

		if (fd >= 0 && socket_is_stream(fd, end, is_served, ret_uri))
			return fd;
		if (fd >= 0)
			close(fd);
	}
	return -1;
}

/* A copy of the socket's descriptor; -1: there is none. */
static int stream_open(pid_t pid, enum copy_sockets_end end, char *ret_uri)
{
	int pidfd = (int)syscall(SYS_pidfd_open, pid, 0), fd = -1;
	DIR *dir;

	if (pidfd < 0)
		return -1;
	dir = open_descriptors(pid);
	if (dir) {
		fd = stream_among(pidfd, dir, end, ret_uri);
		closedir(dir);
	}
	close(pidfd);
	return fd;
}

bool copy_sockets_find_stream(pid_t pid, enum copy_sockets_end end,
			      char ret_uri[COPY_SOCKETS_URI_SIZE])
{
	int fd = stream_open(pid, end, ret_uri);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static void limit_connect(int pidfd, int number, enum copy_sockets_ports ports)
{
	int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0), repeats = CONNECT_REPEATS;
	struct sockaddr_in6 address = { 0 };
	struct tcp_info info = { 0 };
	socklen_t size = sizeof(address), info_size = sizeof(info);

	if (fd < 0)
		return;
	/* SO_PEERNAME takes only the exact size of the address, which getsockname() gives. */
	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &info_size) == 0 &&
	    info.tcpi_state == STATE_CONNECTING &&
	    getsockname(fd, (struct sockaddr *)&address, &size) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &address, &size) == 0 &&
	    (ports == COPY_SOCKETS_ANY_PORT || copy_sockets_is_data_port(ntohs(address.sin6_port))))
		setsockopt(fd, IPPROTO_TCP, TCP_SYNCNT, &repeats, sizeof(repeats));
	close(fd);
}

void copy_sockets_limit_connects(pid_t pid, enum copy_sockets_ports ports)
{
	int pidfd = (int)syscall(SYS_pidfd_open, pid, 0), number;
	const struct copy_sockets none = { 0 };
	ino_t inode;
	DIR *dir;

	if (pidfd < 0)
		return;
	dir = open_descriptors(pid);
	while (dir && (number = next_new_socket(&none, dir, &inode)) >= 0)
		limit_connect(pidfd, number, ports);
	if (dir)
		closedir(dir);
	close(pidfd);
}

/* The connections that it has taken already do not get the filter. */
void copy_sockets_deafen_listener(pid_t pid)
{
	struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
	const struct sock_fprog filter = { .len = 1, .filter = &drop };
	char uri[COPY_SOCKETS_URI_SIZE];
	int fd = stream_open(pid, COPY_SOCKETS_LISTENING, uri);

	if (fd < 0)
		return;
	setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
	close(fd);
}

static uint64_t socket_sent(int pidfd, int number)
{
	int fd = (int)syscall(SYS_pidfd_getfd, pidfd, number, 0);
	struct tcp_info info = { 0 };
	socklen_t size = sizeof(info);

	if (fd < 0)
		return 0;
	getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
	close(fd);
	return info.tcpi_bytes_acked;
}

uint64_t copy_sockets_sent(pid_t pid)
{
	int pidfd = (int)syscall(SYS_pidfd_open, pid, 0), number;
	const struct copy_sockets none = { 0 };
	uint64_t sent = 0;
	ino_t inode;
	DIR *dir;

	if (pidfd < 0)
		return 0;
	dir = open_descriptors(pid);
	while (dir && (number = next_new_socket(&none, dir, &inode)) >= 0)
		sent += socket_sent(pidfd, number);
	if (dir)
		closedir(dir);
	close(pidfd);
	return sent;
}

void copy_sockets_free(struct copy_sockets *sockets)
{
	free(sockets->seen);
}

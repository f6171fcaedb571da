/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/copy_sockets.h"

#include <dirent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/mem.h"

enum { PROBE_S = 2 };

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

void copy_sockets_free(struct copy_sockets *sockets)
{
	free(sockets->seen);
}
